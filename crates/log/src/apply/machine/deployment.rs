//! How the machine follows its [lineage](crate::deployment::lineage) while it runs. For example, it
//! asks an authority for the hash of its answers, and then lets the own answers pass.

use super::Machine;
use crate::apply::entries::first_index;
use crate::apply::executor::{Executor, Replicated};
use crate::deployment::gate::Intake;
use crate::deployment::lineage::succession::{Decision, Succession};
use crate::deployment::lineage::{Access, Fidelity, Takeover};
use crate::injected_bug::{Bug, injected};
use crate::machine::digests::{Digest, DigestError};
use crate::machine::programs::{
    Attestation, Deployment, Needs, Origin, ProgramReport, ProgramSurvey, Query, Rank, Reply,
};
use crate::obstacle::Obstacle;
use crate::platform::environment::Job;
use crate::request::questions::Barrier;
use crate::state::command::Record;
use crate::state::digest::pair;
use crate::state::fault::{StateFault, message};
use std::panic::{AssertUnwindSafe, catch_unwind};

const MAX_REFUSAL_CHARS: usize = 512;

/// What a replica has under way because of its lineage.
#[derive(Default)]
pub(super) struct Dealings {
    succession: Succession,
    bid: Bid,
    /// All that was answered before this run is before it.
    arrival: Option<Barrier>,
    /// The digest of the own state at the last takeover, while the present one descends from that.
    origin: Origin,
    origin_job: Option<(Job<Result<Digest, DigestError>>, u64)>,
    /// The members that can attest, and the position for which they have been asked.
    authorities: Vec<usize>,
    asked: Option<u64>,
    /// The state is about to be replaced.
    awaits_copy: bool,
    /// It has become an authority since the last review.
    is_promoted: bool,
    /// The number of members; 0 before the first review.
    pub(super) members: usize,
}

/// How far an own takeover is.
#[derive(Default)]
enum Bid {
    #[default]
    None,
    /// The commands before it may show that another replica is better suited.
    Barrier(Barrier),
    Proposed,
}

impl Dealings {
    /// The state was replaced, or found to be wrong.
    pub(super) fn forget_state(&mut self) {
        self.bid = Bid::None;
        self.awaits_copy = false;
        self.origin = Origin::Unknown;
        self.origin_job = None;
    }

    fn collect_origin(&mut self) {
        if let Some((job, answers)) = self.origin_job.take_if(|(job, _)| job.is_finished()) {
            let digest = job.join().ok().and_then(Result::ok);
            self.origin =
                digest.map_or(Origin::Unknown, |it| Origin::Digest(pair(it.value, answers)));
        }
    }
}

/// Why this program cannot decode the command.
pub(super) fn refusal_of<S: Replicated>(command: &[u8]) -> Option<String> {
    let decoded = catch_unwind(|| super::decode::<S>(command).map(drop));
    let why = match decoded {
        Ok(result) => result.err()?.to_string(),
        Err(panic) => format!("decoding has panicked: {}", message(&*panic)),
    };
    Some(why.chars().take(MAX_REFUSAL_CHARS).collect())
}

impl<S: Replicated> Machine<S> {
    pub(super) fn report(&self) -> ProgramReport {
        ProgramReport {
            id: self.lineage.program().id,
            term: self.lineage.term_number(),
            rank: self.lineage.rank(),
            origin: self.dealings.origin,
        }
    }

    /// Passes a change of the lineage on to the requests of this program.
    pub(super) fn follow_lineage(&mut self) {
        self.has_exceptions |= self.lineage.is_dependent();
        let access = self.lineage.access();
        let intake = if access == Access::Closed || self.dealings.awaits_copy {
            Intake::Nothing
        } else if self.lineage.takes_commands() {
            Intake::All
        } else {
            Intake::Reads
        };

        let mut requests = self.requests.borrow_mut();
        if requests.set_access(access, intake) {
            drop(requests);
            self.release_entries();
        }
    }

    /// The log has a takeover in this record.
    #[cold]
    pub(super) fn take_over(
        &mut self,
        record: &Record<'_>,
        bytes: &[u8],
    ) -> Result<(), StateFault> {
        let takeover = Takeover::from_bytes(bytes).filter(|_| !S::Executor::IS_ON_DISK);
        let takeover = takeover.ok_or(StateFault::UnknownRecord)?;
        let is_own = record.incarnation == self.requests.borrow().incarnation
            && matches!(std::mem::take(&mut self.dealings.bid), Bid::Proposed);
        let Some(term) = takeover.term(self.lineage.term(), self.index, self.head.time) else {
            return Ok(());
        };

        let before = self.lineage.rank();
        let unchecked = self.lineage.unchecked();
        let earlier = self.lineage.term().map(|term| term.program);
        self.lineage.begin_term(term, is_own, self.last_command);
        self.dealings.forget_state();
        self.requests.borrow_mut().doubts.note_takeover(record.incarnation, record.number);

        if !self.is_replaying {
            self.warnings.reference(takeover.program, self.lineage.program().id);
        }
        if let Some(earlier) = earlier.filter(|_| self.lineage.is_authority()) {
            self.dealings.is_promoted = true;
            self.warnings.took_over(earlier, before, unchecked);
        }
        if earlier.is_some() && self.lineage.has_reference_program() && !self.lineage.is_wrong() {
            self.start_origin();
        }
        self.follow_lineage();
        Ok(())
    }

    fn start_origin(&mut self) {
        let outer = self.activity.suspend();
        let job = catch_unwind(AssertUnwindSafe(|| self.executor.digest())).ok().flatten();
        self.activity.resume(outer);

        if let Some(job) = job {
            self.dealings.origin = Origin::Pending;
            self.dealings.origin_job = Some((self.env.spawn(job), self.lineage.answers()));
        }
    }

    /// Compares the answers with an attestation that this replica has reached.
    #[inline]
    pub(super) fn compare_answers(&mut self) {
        let before = self.lineage.fidelity();
        let confirmed = self.lineage.compare(self.index);
        let fidelity = self.lineage.fidelity();
        if confirmed.is_none() && fidelity == before {
            return;
        }

        confirmed.inspect(|position| self.requests.borrow_mut().release_answers(*position));
        if let Fidelity::Differs(index) = fidelity {
            self.warnings.answers_differ(index, self.lineage.program().id);
        }
        self.follow_lineage();
    }

    /// A replica that began the term with the same state as an authority, and has the same program,
    /// needs no copy. Returns whether that is still open.
    fn compare_origins(&mut self, survey: &ProgramSurvey<'_>) -> bool {
        let term = self.lineage.term_number();
        let reports = survey.peers.iter().map(|peer| peer.report);
        let mut theirs = reports.filter(|it| it.term == term && it.rank == Rank::Authority);

        match self.dealings.origin {
            _ if !self.lineage.is_dependent() => false,
            Origin::Unknown => false,
            Origin::Pending => true,
            own if theirs.clone().any(|it| it.origin == own) || injected(Bug::OriginUnchecked) => {
                self.lineage.become_exact();
                self.dealings.is_promoted = true;
                false
            }
            Origin::Digest(_) => theirs.any(|it| it.origin == Origin::Pending),
        }
    }

    /// Returns whether the program has something new to submit.
    fn review_succession(&mut self, survey: &ProgramSurvey<'_>, now: u64) -> bool {
        let mut requests = self.requests.borrow_mut();
        let Dealings { succession, bid, .. } = &mut self.dealings;

        // An inquiry decides first which commands count, and no authority attests meanwhile.
        let is_settled = requests.doubts.is_empty();
        succession.note_wait(self.lineage.question(self.last_command).filter(|_| is_settled), now);
        let decision = succession.review(&self.lineage, survey, now);
        if let (Decision::GiveUp, Fidelity::Spoiled(id)) = (decision, self.lineage.fidelity()) {
            self.fault.set(StateFault::ExecutedHere(id));
        }

        let is_current = self.lineage.term().is_none() || self.lineage.rank() == Rank::Compared;
        match bid {
            Bid::Proposed => return false,
            _ if decision != Decision::TakeOver || !is_settled => {
                *bid = Bid::None;
                return false;
            }
            Bid::None if !is_current => *bid = Bid::Barrier(Barrier::ask(&mut requests.questions)),
            Bid::Barrier(barrier) if !barrier.has_passed() => return false,
            Bid::None | Bid::Barrier(_) => {
                let program = self.lineage.program();
                requests.put_takeover(Takeover {
                    previous: self.lineage.term_number(),
                    program: program.id,
                    hashes_answers: program.hashes_answers,
                    is_replayed: self.lineage.rank() < Rank::Compared,
                });
                *bid = Bid::Proposed;
            }
        }
        true
    }

    /// Readiness does not tell that all earlier commands are executed: after a kill of all members,
    /// the last acknowledged slots may be decided again.
    fn review_arrival(&mut self, is_ready: bool) {
        if !is_ready || self.lineage.rank() < Rank::Compared || self.lineage.has_joined() {
            return;
        }

        let ask = || Barrier::ask(&mut self.requests.borrow_mut().questions);
        let arrival = &mut self.dealings.arrival;
        if !self.lineage.is_dependent() || arrival.get_or_insert_with(ask).has_passed() {
            self.lineage.join();
        }
    }

    fn review_lineage(&mut self, survey: &ProgramSurvey<'_>, now: u64) -> Needs {
        self.review_arrival(survey.is_ready);
        self.dealings.collect_origin();
        let awaits_origin = self.compare_origins(survey);
        let has_requests = self.review_succession(survey, now);

        let term = self.lineage.term_number();
        let authorities = survey.peers.iter().filter(|peer| peer.report.is_authority_since(term));
        self.dealings.authorities = authorities.map(|peer| peer.who).collect();
        self.dealings.asked = None;

        let is_dependent = self.lineage.is_dependent();
        let is_stranger = is_dependent && !self.lineage.has_reference_program();
        if is_stranger && !self.lineage.hashes_answers() && !self.dealings.authorities.is_empty() {
            self.warnings.answers_uncompared();
        }

        // The copy may be from before a command whose inquiry is open here.
        let is_settled = self.requests.borrow().doubts.is_empty();
        let needs_copy = self.lineage.needs_copy() && !awaits_origin && is_settled;
        self.dealings.awaits_copy = needs_copy && !self.dealings.authorities.is_empty();
        self.follow_lineage();

        let unix_time = self.env.system.unix_time();
        Needs {
            sources: if needs_copy { self.dealings.authorities.clone() } else { vec![] },
            obstacle: self.obstacle(now),
            is_undecided: !self.lineage.takes_commands(),
            has_way_back: self.lineage.term().is_some_and(|it| it.way_back(unix_time).is_some()),
            wants_snapshot: std::mem::take(&mut self.dealings.is_promoted),
            has_queries: is_dependent,
            has_requests,
        }
    }

    fn obstacle(&self, now: u64) -> Option<Obstacle> {
        let program = self.lineage.program().id;
        match self.lineage.fidelity() {
            Fidelity::Differs(index) => Some(Obstacle::OtherAnswers { index, program }),
            _ if self.lineage.rank() < Rank::Compared => Some(Obstacle::Confirmation),
            _ => self.dealings.succession.is_overdue(now).then_some(Obstacle::Confirmation),
        }
    }
}

impl<S: Replicated> Deployment for Machine<S> {
    fn review(&mut self, survey: &ProgramSurvey<'_>) -> Needs {
        let now = self.env.system.monotonic_time();
        let held_commands = self.requests.borrow().holds_commands();
        self.dealings.members = survey.members;

        let needs = if S::Executor::IS_ON_DISK {
            Needs::default()
        } else {
            self.review_lineage(survey, now)
        };
        self.record_progress();
        if let Some(records) = &mut self.records {
            records.progress.note_health(survey.is_ready, self.index, now);
            records.review_space(first_index(survey.stored_slots), survey.lacks_space);
        }

        let mut requests = self.requests.borrow_mut();
        requests.vetting.review(self.lineage.program().id, survey.peers, survey.is_serving, now);
        Needs {
            has_queries: needs.has_queries || requests.vetting.is_needed(),
            has_requests: needs.has_requests
                || held_commands && !requests.holds_commands()
                || requests.questions.has_unasked(),
            ..needs
        }
    }

    fn ask(&mut self, send: &mut dyn FnMut(usize, Query<'_>)) {
        self.requests.borrow_mut().vetting.ask(send);

        let Dealings { authorities, asked: asked @ None, .. } = &mut self.dealings else { return };
        *asked = self.lineage.question(self.last_command);
        if let Some(position) = *asked {
            authorities.iter().for_each(|who| send(*who, Query::Answers { position }));
        }
    }

    fn attest(&self, position: u64) -> Option<Attestation> {
        let is_final = self.lineage.is_authority() && self.requests.borrow().doubts.is_empty();
        let attestation = self.lineage.attestation(self.last_command);
        (is_final && attestation.position >= position).then_some(attestation)
    }

    fn try_command(&self, command: &[u8]) -> Option<String> {
        refusal_of::<S>(command)
    }

    fn may_have_wrong_state(&self) -> bool {
        self.lineage.is_wrong()
    }

    fn has_waiting_callers(&self) -> bool {
        self.requests.borrow().waits_for_peers()
    }

    fn hear(&mut self, reply: Reply<'_>) {
        match reply {
            Reply::Trial { number, refusal } => {
                self.requests.borrow_mut().vetting.hear(number, refusal)
            }
            Reply::Answers(attestation) => {
                self.dealings.asked.take_if(|asked| *asked <= attestation.position);
                self.lineage.hear(attestation);
                self.compare_answers();
            }
        }
    }
}
