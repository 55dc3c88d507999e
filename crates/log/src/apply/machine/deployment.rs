//! How the machine follows its [lineage](crate::deployment::lineage) while it runs. For example, it
//! passes its commands to an authority, and hands over when a majority has another program.

use super::Machine;
use super::guests::{Guests, try_command};
use crate::SnapshotReader;
use crate::apply::entries::first_index;
use crate::apply::executor::{Executor, Replicated};
use crate::deployment::lineage::succession::{Decision, Succession, common_program};
use crate::deployment::lineage::{Access, Comparison, ProgramTerm, Takeover};
use crate::deployment::overdue::{Awaited, Overdue};
use crate::deployment::panics::respite::Respite;
use crate::injected_bug::{Bug, injected};
use crate::machine::FaultCell;
use crate::machine::programs::{
    Bequest, Deployment, Details, Letter, Needs, Notice, Peer, ProgramReport, ProgramSurvey, Query,
    Rank, Reply,
};
use crate::obstacle::Obstacle;
use crate::program_id::ProgramStatus;
use crate::request::questions::Barrier;
use crate::request::requests::Route;
use crate::state::command::Record;
use crate::state::fault::StateFault;
use heardof_net::ClientId;
use heardof_node::lineage::is_majority;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// These count in milliseconds. Commands wait so long after the start for the reports of the members.
const SURVEY_TIMEOUT: u64 = 1000;
/// Differences are reported at most once in this time.
const REPORT_INTERVAL: u64 = 10_000;

/// What a replica has under way because of its lineage.
pub(super) struct Dealings<S: Replicated> {
    succession: Succession,
    bid: Bid,
    /// The term that begins with the next slot.
    pub(super) pending: Option<ProgramTerm>,
    pub(super) bequest: Option<Bequest>,
    /// The program has changed. Commands wait until a majority stores the state up to this index.
    pub(super) unstored: Option<u64>,

    /// What the last review has found.
    pub(super) survey: ProgramSurvey,
    unsurveyed_since: Option<u64>,
    /// All that was answered before this run is before it.
    arrival: Option<Barrier>,
    overdue: Overdue,
    respite: Respite,

    guests: Guests<S>,
    /// The questions for answers that this authority has not reached.
    questions: BTreeMap<ClientId, (u64, Option<u64>)>,
    /// From which index on it has asked, and a reply for an index that this replica has not reached.
    asked: Option<u64>,
    ahead: Option<(u64, Reply)>,
    differences: u64,
    report_at: u64,
    /// Why this program cannot read the last copy.
    unreadable: Option<String>,
    /// The commands that subscribers are to get may include one that has panicked elsewhere.
    pub(super) has_doubtful_entries: bool,
}

/// How far an own takeover is.
enum Bid {
    None,
    /// The commands before it may show that the own state is not the last one.
    Barrier(Barrier),
    Proposed(Takeover),
}

impl<S: Replicated> Dealings<S> {
    pub(super) fn new(succession: Succession, now: u64) -> Self {
        Dealings {
            succession,
            bid: Bid::None,
            pending: None,
            bequest: None,
            unstored: None,
            survey: ProgramSurvey::default(),
            unsurveyed_since: Some(now),
            arrival: None,
            overdue: Overdue::default(),
            respite: Respite::default(),
            guests: Guests::new(),
            questions: BTreeMap::new(),
            asked: None,
            ahead: None,
            differences: 0,
            report_at: 0,
            unreadable: None,
            has_doubtful_entries: false,
        }
    }

    /// The state was replaced.
    pub(super) fn forget_state(&mut self) {
        self.bid = Bid::None;
        self.pending = None;
        self.asked = None;
        self.ahead = None;
        self.unreadable = None;
        self.overdue.note_copy();
    }
}

impl<S: Replicated> Machine<S> {
    pub(super) fn report(&self) -> ProgramReport {
        let Machine { lineage, dealings, .. } = self;
        // Without a member that can take the bequest, the others have to see a replayed state.
        let has_heir = dealings.survey.heirs(lineage.reference()).next().is_some();
        let rank = match lineage.rank() {
            rank if rank >= Rank::Exact => rank,
            _ if self.stored_ahead().is_some() => Rank::Exact,
            rank if dealings.bequest.is_some() && (has_heir || rank == Rank::Cache) => {
                Rank::Predecessor
            }
            rank => rank,
        };
        let details = Details {
            base: lineage.base(self.last_command).max(self.stored_ahead().unwrap_or(0)),
            has_joined: lineage.has_joined && dealings.unreadable.is_none(),
            is_stored: dealings.unstored.is_none_or(|index| self.has_stored(index)),
            was_closed: lineage.was_closed,
        };
        let (reference, differences) = (lineage.reference(), dealings.differences);
        let status = ProgramStatus { id: lineage.id, reference, differences };
        ProgramReport { status, term: lineage.term_number(), rank, details: Some(details) }
    }

    /// Whether a majority runs this program, and an authority can hand over to it.
    fn is_successor(&self, own: &ProgramReport) -> bool {
        let survey = &self.dealings.survey;
        common_program(survey.reports().chain([own]), survey.members) == Some(self.lineage.id)
            && survey.authorities(own.term).any(|peer| peer.report.details.is_some())
    }

    fn route(&self) -> Route {
        let Machine { lineage, dealings, .. } = self;
        if dealings.unsurveyed_since.is_some() || dealings.respite.holds_commands() {
            return Route::Hold;
        }
        if S::Executor::IS_ON_DISK {
            let mut others = dealings.survey.peers.clone();
            others.retain(|peer| peer.report.status.id != lineage.id);
            others.sort_by_key(|peer| peer.report.status.id);
            others.dedup_by_key(|peer| peer.report.status.id);
            return if others.is_empty() { Route::Log } else { Route::Trial(others) };
        }

        let term = lineage.term_number();
        if lineage.is_authority() {
            let yields = matches!(dealings.bid, Bid::Proposed(it) if it.program != lineage.id);
            let is_behind =
                dealings.survey.authorities(term + 1).any(|it| it.report.status.id != lineage.id);
            let renews = dealings.succession.needs_renewal(lineage, &dealings.survey);
            let holds = yields || renews || is_behind || dealings.unstored.is_some();
            return if holds { Route::Hold } else { Route::Log };
        }

        // An answer here may be the signal to stop the last member that has the state.
        if !dealings.survey.is_ready && self.is_successor(&self.report()) {
            return Route::Hold;
        }

        let mut authorities = dealings.survey.authorities(term).filter(|_| term > 0);
        let takers = authorities.clone().filter(|peer| peer.report.details.is_some());
        let takers = Vec::from_iter(takers.map(|peer| peer.who));
        let answers = lineage.has_joined && lineage.access(self.last_command) != Access::Closed;
        match authorities.next() {
            Some(_) if answers && injected(Bug::CommandsUnpassed) => Route::Log,
            _ if !takers.is_empty() => Route::Pass(takers),
            Some(earlier) if answers => Route::Trial(vec![earlier.clone()]),
            _ => Route::Hold,
        }
    }

    /// Passes a change of the lineage on to the requests of this program.
    pub(super) fn follow_lineage(&mut self) {
        self.has_exceptions |= self.lineage.is_watchful();
        if self.lineage.was_closed && self.lineage.is_authority() && !self.is_replaying {
            self.record_progress();
        }

        let route = self.route();
        if route != Route::Log {
            self.dealings.guests.decline();
        }
        let mut requests = self.requests.borrow_mut();
        requests.set_route(route);
        let is_reopened = requests.set_access(self.lineage.access(self.last_command));
        drop(requests);

        if is_reopened {
            self.serve(|requests, view| requests.answer_parked(view));
            self.release_entries();
        }
    }

    /// Gives the cache up. `why` is the difference that the operator learns of.
    pub(super) fn discard(&mut self, why: Option<&str>) {
        let was_open = self.lineage.access(0) != Access::Closed;
        self.lineage.discard();
        if let Some(why) = why.filter(|_| was_open) {
            self.note_difference(self.index, why);
        }
        if !self.requests.borrow().holds_reads() {
            self.follow_lineage();
        }
    }

    fn note_difference(&mut self, index: u64, why: &str) {
        self.dealings.differences += 1;
        let now = self.env.system.monotonic_time();
        if now >= self.dealings.report_at {
            self.dealings.report_at = now + REPORT_INTERVAL;
            self.warnings.answers_differ(index, self.dealings.differences, why);
        }
    }

    /// The log has a takeover in this record.
    #[cold]
    pub(super) fn take_over(
        &mut self,
        record: &Record<'_>,
        bytes: &[u8],
    ) -> Result<(), StateFault> {
        let read = Takeover::read(bytes, record.version, self.index);
        let (takeover, term) =
            read.filter(|_| !S::Executor::IS_ON_DISK).ok_or(StateFault::UnknownRecord)?;
        let is_own = record.incarnation == self.requests.borrow().incarnation
            && matches!(self.dealings.bid, Bid::Proposed(bid) if bid == takeover);
        if takeover.previous != self.lineage.term_number() || self.dealings.pending.is_some() {
            return Ok(());
        }

        self.requests.borrow_mut().doubts.note_takeover(record.incarnation);
        if !takeover.is_replayed {
            self.dealings.pending = Some(term);
            return Ok(());
        }

        let is_adopted = is_own && self.lineage.rank() >= Rank::Replayed;
        let replayed = self.lineage.gap().commands;
        if is_adopted && self.lineage.has_consent && replayed > 0 {
            self.warnings.results_changed(self.index);
        }
        // Each program may have left out other commands that it cannot execute.
        let is_foreign = term.program != self.lineage.id;
        self.dealings.has_doubtful_entries |= is_foreign && self.lineage.is_tentative();
        self.lineage.adopt(term, (!is_adopted).then(|| self.occasion()), self.last_command);
        self.dealings.bequest = None;
        self.begin_term(Some(self.index));
        Ok(())
    }

    /// `unstored` is `None` if the same program goes on with the same state.
    fn begin_term(&mut self, unstored: Option<u64>) {
        self.dealings.bid = Bid::None;
        if unstored.is_some() {
            self.dealings.unstored = unstored;
            self.lineage.keep_tally(!self.is_replaying, self.last_command);
        }
        if let Some(program) = self.lineage.reference().filter(|_| !self.is_replaying) {
            self.dealings.succession.note_term();
            self.warnings.reference(program, self.lineage.id);
        }
        self.follow_lineage();
    }

    /// Compares the answers with those of an authority, once this replica has come so far.
    pub(super) fn compare_answers(&mut self) {
        let reached = self.dealings.ahead.take_if(|(position, _)| *position <= self.index);
        let Some((_, reply)) = reached else { return };
        self.dealings.asked = None;

        match self.lineage.compare(&reply) {
            None => return,
            Some(Comparison::Equal(position)) => {
                self.requests.borrow_mut().release_answers(position)
            }
            Some(Comparison::Different(position)) => {
                self.note_difference(position, "the reference program has given another answer");
                self.lineage.discard();
            }
            Some(Comparison::Impossible) => self.lineage.discard(),
        }
        self.follow_lineage();
    }

    /// Returns whether the program has something new to submit.
    fn review_succession(&mut self, own: &ProgramReport, now: u64) -> bool {
        let mut requests = self.requests.borrow_mut();
        let Dealings { succession, bid, survey, .. } = &mut self.dealings;
        let decision = succession.review(&self.lineage, (own, survey), requests.has_held(), now);

        let (program, is_replayed) = match (decision, &*bid) {
            (_, Bid::Proposed(_)) => return false,
            // An inquiry decides first which commands count.
            (Decision::HandOver(program), _) if requests.doubts.is_empty() => (program, false),
            (Decision::Adopt, _) if requests.doubts.is_empty() => (self.lineage.id, true),
            _ => {
                if decision == Decision::GiveUp {
                    self.fault.set(StateFault::Unreplayable(self.lineage.gap()));
                }
                *bid = Bid::None;
                return false;
            }
        };
        match bid {
            Bid::None if self.lineage.is_dependent() && own.rank != Rank::Compared => {
                *bid = Bid::Barrier(Barrier::ask(&mut requests.questions))
            }
            Bid::Barrier(barrier) if !barrier.has_passed() => return false,
            _ => {
                let takeover = Takeover { previous: own.term, program, is_replayed };
                requests.put_takeover(takeover);
                *bid = Bid::Proposed(takeover);
            }
        }
        true
    }

    /// Takes what the members report.
    fn review_peers(&mut self) {
        let own = self.report();
        let Machine { lineage, dealings, .. } = self;
        let survey @ ProgramSurvey { members, is_serving, has_strangers, .. } = &dealings.survey;
        let all = survey.reports().chain([&own]);

        let has_authority = survey.authorities(own.term).next().is_some();
        if has_authority && own.term > 0 || lineage.is_authority() && *is_serving {
            lineage.meet_authority();
        }
        let is_closed = |it: &&ProgramReport| it.details.is_some_and(|it| it.was_closed);
        lineage.were_all_closed = all.clone().filter(is_closed).count() >= *members
            && all.clone().all(|it| it.base() <= own.base());

        // Readiness does not tell that all earlier commands are executed: after a kill of all
        // members, the last acknowledged slots may be decided again.
        if *is_serving && lineage.is_exact() && own.term > 0 && !lineage.has_joined {
            let ask = || Barrier::ask(&mut self.requests.borrow_mut().questions);
            lineage.has_joined =
                lineage.is_authority() || dealings.arrival.get_or_insert_with(ask).has_passed();
        }

        let is_stored = |it: &&ProgramReport| {
            it.term >= own.term && it.details.is_none_or(|details| details.is_stored)
        };
        let is_safe = is_majority(all.filter(is_stored).count(), *members);
        if is_stored(&&own) && (is_safe || self.last_command > own.term) {
            dealings.unstored = None;
        }

        // A further heir needs the bequest if the first authority fails.
        if survey.authorities(own.term).any(|peer| is_stored(&&peer.report))
            && survey.heirs(lineage.reference()).all(|heir| heir.is_authority_since(own.term))
        {
            dealings.bequest = None;
        }
        if lineage.is_authority() {
            dealings.differences = 0;
        }
        lineage.keep_tally(*has_strangers || dealings.unstored.is_some(), self.last_command);
    }

    fn review_lineage(&mut self, now: u64) -> Needs {
        self.review_peers();
        let own = self.report();
        let has_requests = self.review_succession(&own, now);
        self.follow_lineage();

        let Machine { lineage, dealings, .. } = self;
        let mut sources =
            Vec::from_iter(dealings.survey.authorities(own.term).map(|peer| peer.who));
        if sources.is_empty() && lineage.reference() == Some(lineage.id) {
            let gives =
                |it: &&Peer| it.report.rank >= Rank::Predecessor && it.report.term >= own.term;
            sources.extend(dealings.survey.peers.iter().filter(gives).map(|peer| peer.who));
        }

        // The copy may be from before a command whose inquiry is open here.
        let is_settled = self.requests.borrow().doubts.is_empty();
        let is_heir = lineage.reference() == Some(lineage.id) && !lineage.is_exact();
        let is_closed = lineage.access(self.last_command) == Access::Closed;
        Needs {
            lacks_state: (is_heir || is_closed) && is_settled && own.rank != Rank::Exact,
            is_dependent: lineage.is_dependent(),
            keeps_journals: lineage.is_dependent() || self.last_command < own.term,
            bequest: dealings.bequest.clone(),
            obstacle: self.obstacle(&own, sources.is_empty(), now),
            sources,
            has_letters: false,
            has_requests,
        }
    }

    fn obstacle(&mut self, own: &ProgramReport, lacks_source: bool, now: u64) -> Option<Obstacle> {
        let is_successor = self.is_successor(own);
        let Machine { lineage, dealings, .. } = self;
        if let Some(why) = &dealings.unreadable {
            return Some(Obstacle::Unreadable(why[..].into()));
        }

        let survey = &dealings.survey;
        let is_arriving = if lineage.is_authority() {
            // It may be stopped next, so it waits for a second member with the state.
            survey.authorities(own.term).next().is_none()
                && survey.heirs(lineage.reference()).any(ProgramReport::has_joined)
        } else {
            // The member that completes a majority waits until its program is the reference.
            is_successor || !lineage.has_joined
        };
        let is_held = *self.requests.borrow().route() == Route::Hold;

        let awaited = match lineage.access(self.last_command) {
            _ if own.term == 0 => None,
            _ if is_held || is_arriving && !survey.is_ready => Some(Awaited::Reference),
            Access::Closed => Some(Awaited::Copy),
            _ => dealings.asked.map(Awaited::Confirmation),
        };
        if !dealings.overdue.review(awaited, survey.is_ready, now) {
            return None;
        }

        // A member that has yet to report this term may be freezing its state.
        let are_current = survey.reports().all(|report| report.term >= own.term);
        let is_lost = lacks_source && are_current && own.rank == Rank::Cache;
        Some(if is_lost {
            Obstacle::Unreplayable(self.lineage.gap().into())
        } else {
            Obstacle::Confirmation
        })
    }

    fn hear_query(&mut self, from: ClientId, query: Query) {
        let Dealings { guests, questions, .. } = &mut self.dealings;
        match query {
            Query::Pass { ticket, is_first, is_tagged, command } => {
                let requests = &mut self.requests.borrow_mut();
                guests.take((from, ticket, is_first), (&command, is_tagged), requests);
            }
            Query::Trial { ticket, command } => {
                let refusal = try_command::<S>(&command).err().unwrap_or_default().into();
                guests.replies.push((from, Reply::Trial { ticket, refusal }));
            }
            Query::Answers { position, since } => _ = questions.insert(from, (position, since)),
        }
    }

    fn lose(&mut self, is_lost: impl Fn(usize) -> bool) {
        self.dealings.survey.peers.retain(|peer| !is_lost(peer.who));
        self.requests.borrow_mut().lose_commands(is_lost);
        self.follow_lineage();
    }
}

impl<S: Replicated> Deployment for Machine<S> {
    fn review(&mut self, survey: ProgramSurvey) -> Needs {
        let now = self.env.system.monotonic_time();
        let was_held = *self.requests.borrow().route() == Route::Hold;
        let is_over = |since: &mut u64| survey.is_serving || now >= *since + SURVEY_TIMEOUT;
        self.dealings.unsurveyed_since.take_if(is_over);

        let is_silent = |who| survey.peers.iter().all(|peer| peer.who != who);
        self.requests.borrow_mut().lose_commands(is_silent);
        self.dealings.survey = survey;
        self.dealings.respite.review(self.requests.borrow().doubts.open(), now);
        self.review_records(now);

        let needs = if S::Executor::IS_ON_DISK {
            self.follow_lineage();
            Needs::default()
        } else {
            self.review_lineage(now)
        };
        // A question may have gone to a member that is no authority any more.
        self.dealings.asked.take_if(|_| self.dealings.ahead.is_none());

        let requests = self.requests.borrow();
        let is_held = *requests.route() == Route::Hold;
        Needs {
            has_letters: *requests.route() != Route::Log
                || self.dealings.survey.has_strangers
                || self.has_waiting_callers(),
            has_requests: needs.has_requests
                || was_held && !is_held
                || requests.questions.has_unasked(),
            ..needs
        }
    }

    fn hear(&mut self, notice: Notice) {
        match notice {
            Notice::Query(from, query) => self.hear_query(from, query),
            Notice::Reply(_, reply @ Reply::Growth { position, .. }) => {
                self.dealings.ahead = Some((position, reply))
            }
            Notice::Reply(_, Reply::Answers(it)) => {
                self.dealings.ahead.get_or_insert((it.position, Reply::Answers(it)));
            }
            Notice::Reply(who, reply) => {
                let decode = S::Executor::CODEC.0.map(|codec| codec.decode);
                let mut requests = self.requests.borrow_mut();
                requests.hear(who, reply, decode.unwrap_or(|_| None));
                requests.deliver_arrived(self.index);
            }
            Notice::CallerGone(caller) => {
                self.dealings.questions.remove(&caller);
                self.dealings.guests.forget(|it| it == caller);
            }
            Notice::LinkLost(who) => self.lose(|it| it == who),
            Notice::Reset => {
                self.dealings.questions.clear();
                self.dealings.guests.forget(|_| true);
                self.lose(|_| true);
            }
        }
        self.compare_answers();
    }

    fn send(&mut self, is_closing: bool, send: &mut dyn FnMut(Letter)) {
        let Machine { lineage, dealings, .. } = self;
        let mut requests = self.requests.borrow_mut();
        requests.send_commands(&mut |who, query| send(Letter::Query(who, query)));
        requests.deliver_arrived(self.index);
        dealings.guests.send(self.last_command, is_closing, send);

        if lineage.is_authority() && requests.doubts.is_empty() {
            let reached = dealings.questions.extract_if(.., |_, (at, _)| *at <= self.index);
            for (to, (position, since)) in reached {
                send(Letter::Reply(to, lineage.reply(position, since, self.last_command)));
            }
        }
        if let Some(query @ Query::Answers { since, .. }) = &lineage.question(self.last_command)
            && dealings.asked.is_none()
        {
            dealings.asked = *since;
            let authorities = dealings.survey.authorities(lineage.term_number());
            authorities.for_each(|peer| send(Letter::Query(peer.who, query.clone())));
        }
    }

    fn end_takeover(&mut self, head: Option<Vec<u8>>) {
        let Some(term) = self.dealings.pending.take() else { return };
        let is_change = self.lineage.reference().is_some_and(|program| program != term.program);
        let is_heir = term.program == self.lineage.id;
        self.lineage.hand_over(term, self.last_command);

        // Commands that were under way may follow, and would make this state a cache.
        self.dealings.bequest = None;
        if let Some(head) = head.filter(|_| is_change && self.lineage.is_exact() && !is_heir) {
            let fault = FaultCell::default();
            let outer = self.activity.suspend();
            let state = catch_unwind(AssertUnwindSafe(|| self.writer(fault.clone())));
            self.activity.resume(outer);
            let slot = self.slot + 1;
            self.dealings.bequest = state.ok().map(|state| Bequest { slot, head, state, fault });
        }
        self.begin_term(is_change.then_some(self.last_command));
    }

    fn replace(&mut self, slot: u64, reader: Box<dyn SnapshotReader>) -> bool {
        let installed = self.executor.install(reader, slot);
        self.dealings.unreadable = installed.as_ref().err().map(ToString::to_string);
        let Ok(head) = installed else { return false };

        (self.slot, self.index) = (slot, first_index(slot));
        self.take_head(head, true);
        self.requests.borrow_mut().counters.snapshots += 1;
        true
    }

    fn may_have_wrong_state(&self) -> bool {
        !self.lineage.is_exact()
    }

    fn has_waiting_callers(&self) -> bool {
        self.requests.borrow().waits_for_peers() || !self.dealings.guests.is_empty()
    }
}
