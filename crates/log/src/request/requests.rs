//! Requests of this program that have no answer yet. They are in the thread that has the state: the
//! state machine answers, the queue submits.

mod holding;
mod relay;
#[cfg(test)]
mod tests;

pub(crate) use relay::Route;

use super::Reply;
use super::answering::Answering;
use super::claim::{Claim, Claimant};
use super::clock::{AttemptClock, Moment};
use super::questions::{Freshness, Question, Questions, View};
use super::request_id::{Attempt, Tag};
use super::retained::Retained;
use super::timer::{self, Timer};
use super::version::ProposedVersion;
use crate::deployment::gate::Gate;
use crate::deployment::panics::{Delivery, Doubts, Facts, Undecidable, Verdict};
use crate::injected_bug::{Bug, injected};
use crate::machine::FaultCell;
use crate::meters::Meters;
use crate::platform::environment::System;
use crate::state::command::{CommandId, FORGOTTEN, PART, Record, RecordKind, parts};
use crate::state::fault::StateFault;
use crate::state::group;
use crate::strings::Strings;
use crate::{Error, Health, RequestError, Role};
use relay::Relay;
use std::collections::VecDeque;
use std::sync::Arc;

/// The memory that a request takes besides its command, roughly.
pub(crate) const REQUEST_BYTES: usize = 128;
/// How often requests that were given up are looked for, in milliseconds.
const SWEEP_INTERVAL: u64 = 200;
/// More open inquiries than this only make a cache repeat itself.
const MAX_DOUBTED: usize = 4096;

/// Whether this replica has caught up since it last lacked a majority. One that is far behind would
/// date a fresh attempt far back, and get it refused.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CatchUp {
    Unknown,
    /// It has the slots that the others report, and the log keeps no id that could have expired. So a
    /// read needs no time. An attempt does: any slot before its own may move the clock far ahead.
    Level,
    /// An attempt waits for a read barrier, which is still to be put, or is under way.
    Needed,
    Asked,
    /// The barrier has passed, and the attempt is still to be released.
    Passed,
    Done,
}

/// A record that is not executed yet.
struct Part<A> {
    kind: RecordKind,
    version: u16,
    number: u64,
    /// The last part of a command has it.
    answer: Option<Reply<A>>,
    /// It is the only part of its command.
    is_whole: bool,
}

/// What goes with an encoded command until it has its numbers.
pub(crate) struct Proposal<A> {
    /// That of its last part.
    pub(crate) kind: RecordKind,
    /// The first version that understands it.
    pub(crate) required: u16,
    pub(crate) reply: Reply<A>,
}

/// What the machine has done since the start, for the metrics.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counters {
    pub(crate) commands: u64,
    pub(crate) panicked: u64,
    pub(crate) repeated: u64,
    pub(crate) reads: u64,
    pub(crate) snapshots: u64,
    /// How many request ids are kept now.
    pub(crate) ids: u64,
}

/// What this program has asked for.
pub(crate) struct Requests<A> {
    /// Which run of which program this is.
    pub(crate) incarnation: u64,
    pub(crate) version: ProposedVersion,
    /// Commands that can still be cancelled or have no version yet, and those that came after them.
    held: Strings<Proposal<A>>,
    parts: Strings<Part<A>>,
    /// How many of `parts`, from the front, the replica has.
    submitted: usize,
    /// The last part that any replica was given. It may be executed even if this one has forgotten
    /// it.
    last_submitted: u64,
    next_part: u64,
    pub(crate) questions: Questions,
    pub(crate) doubts: Doubts,
    gate: Gate,
    relay: Relay<A>,
    /// Commands do not go straight into the log.
    is_diverted: bool,
    /// The outcomes of passed commands, each with the index that this replica has to reach.
    arrived: VecDeque<(u64, Delivery)>,
    /// The last commands on which this run has spoken as a cache.
    doubted: VecDeque<CommandId>,
    /// This run has had an attempt with a request id.
    pub(crate) has_attempts: bool,
    /// That of the machine.
    pub(crate) fault: FaultCell,
    pub(crate) counters: Counters,
    pub(crate) meters: Arc<Meters>,
    pub(crate) clock: AttemptClock,
    pub(crate) catch_up: CatchUp,
    pub(crate) retained: Retained,
    pub(crate) timer: Timer,
    /// The number of the last timer step that this run has proposed.
    last_step: u64,
    /// Why no caller gets anything from the state.
    refusal: Option<Error>,
    /// Memory for the record that is submitted.
    record: Vec<u8>,
    sweep_at: u64,
    /// The real ones are [in another thread](crate::apply::machine::Lender), and these only hold
    /// their place.
    pub(crate) are_lent: bool,
}

/// The command in the bytes of a proposal.
pub(crate) fn without_tag(bytes: &[u8], is_tagged: bool) -> &[u8] {
    is_tagged.then(|| Tag::read(bytes)).flatten().map_or(bytes, |(_, command)| command)
}

impl<A: Send + 'static> Requests<A> {
    pub(crate) fn new(system: Arc<dyn System>, version: ProposedVersion) -> Requests<A> {
        Requests::of_run(system.random(), system, version)
    }

    /// What holds the place of lent requests.
    pub(crate) fn placeholder(system: Arc<dyn System>) -> Requests<A> {
        Requests { are_lent: true, ..Requests::of_run(0, system, ProposedVersion::new(0, None)) }
    }

    fn of_run(incarnation: u64, system: Arc<dyn System>, version: ProposedVersion) -> Requests<A> {
        Requests {
            incarnation,
            version,
            held: Strings::default(),
            parts: Strings::default(),
            submitted: 0,
            last_submitted: 0,
            next_part: 1,
            questions: Questions::new(incarnation),
            doubts: Doubts::default(),
            gate: Gate::default(),
            relay: Relay::new(incarnation),
            is_diverted: false,
            arrived: VecDeque::new(),
            doubted: VecDeque::new(),
            has_attempts: false,
            fault: FaultCell::default(),
            counters: Counters::default(),
            meters: Arc::default(),
            clock: AttemptClock::new(system),
            catch_up: CatchUp::Unknown,
            retained: Retained::default(),
            timer: Timer::default(),
            last_step: 0,
            refusal: None,
            record: vec![],
            sweep_at: 0,
            are_lent: false,
        }
    }

    /// The memory that the open requests take.
    #[inline]
    pub(crate) fn size(&self) -> usize {
        self.held.total_length()
            + self.parts.total_length()
            + REQUEST_BYTES * (self.held.len() + self.parts.len() + self.questions.len())
            + if self.is_diverted {
                self.relay.bytes() + REQUEST_BYTES * self.relay.len()
            } else {
                0
            }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn put_record(
        &mut self,
        kind: RecordKind,
        version: u16,
        bytes: &[u8],
        answer: Option<Reply<A>>,
        is_whole: bool,
    ) {
        let part = Part { kind, version, number: self.next_part, answer, is_whole };
        self.parts.push(part, |out| out.extend_from_slice(bytes));
        self.next_part += 1;
    }

    fn put_verdict(&mut self, verdict: Verdict, command: CommandId) {
        self.put_record(RecordKind::Verdict, 0, &verdict.to_bytes(command), None, true);
    }

    /// Says once that a cache has shown nothing of the command.
    pub(crate) fn put_doubt(&mut self, command: CommandId) {
        if !self.doubted.contains(&command) {
            self.doubted.truncate(MAX_DOUBTED);
            self.doubted.push_front(command);
            self.put_verdict(Verdict::Doubt, command);
        }
    }

    /// Takes a command that another replica has passed on.
    pub(crate) fn put_guest(&mut self, command: &[u8], proposal: Proposal<A>) {
        match &self.refusal {
            Some(why) => proposal.reply.fail(why.clone()),
            None => self.put_command(command, proposal),
        }
    }

    /// Proposes what this run has to say about the commands that have panicked.
    #[cold]
    pub(crate) fn review_doubts(&mut self, health: &Health) {
        let roles = || health.replicas.iter().map(|replica| replica.role);
        let answering = roles().filter(|role| *role != Role::Silent).count();
        let facts = Facts {
            own: self.incarnation,
            now: self.clock.monotonic_time(),
            members: roles().filter(|role| *role != Role::Learner).count(),
            // A replica without a state has nothing to object, and gets no copy before the verdict.
            answering: answering.saturating_sub(health.stateless),
        };

        match self.doubts.review(facts) {
            Ok(due) => due.into_iter().for_each(|(verdict, id)| self.put_verdict(verdict, id)),
            Err(Undecidable(id)) => {
                self.fault.set(StateFault::MayBeAnswered { index: self.doubts.index_of(id) })
            }
        }
    }

    /// Proposes a timer step if it is time for one. Otherwise returns in how many milliseconds it
    /// will be, unless that depends on more than the time.
    pub(crate) fn review_timer(&mut self, log_time: u64, leads: bool) -> Option<u64> {
        let is_open = self.parts.get(0).is_some_and(|(_, first)| first.number <= self.last_step);
        // Like a command, a step comes only from the reference program, and not during an inquiry.
        if is_open || self.is_diverted || self.refusal.is_some() || !self.doubts.is_empty() {
            return None;
        }

        let facts = timer::Facts { log_time, monotonic_time: self.clock.monotonic_time(), leads };
        let wait = self.timer.wait(facts)?;
        if wait > 0 {
            return Some(wait);
        }

        let version = self.version.current()?;
        self.last_step = self.next_part;
        self.put_record(RecordKind::Timer, version, &[], None, true);
        None
    }

    /// An answer depends on the outcome of all commands before it.
    #[inline]
    fn answering(&self) -> Answering {
        if self.may_answer() { Answering::Now } else { Answering::Later }
    }

    /// While there is a reason, requests fail with it. Open commands lose their answers.
    #[cold]
    pub(crate) fn set_refusal(&mut self, why: Option<Error>) {
        if let Some(why) = &why {
            self.held.drain(|_, proposal| proposal.reply.reject(why.clone(), &self.meters));
        }
        self.refusal = why;
    }

    pub(crate) fn is_refusing(&self) -> bool {
        self.refusal.is_some()
    }

    /// Takes all of these commands.
    #[inline]
    pub(crate) fn put_commands(&mut self, commands: &mut Strings<Proposal<A>>) {
        if commands.len() == 0 {
            return;
        }
        if let Some(why) = &self.refusal {
            return commands.drain(|_, proposal| proposal.reply.reject(why.clone(), &self.meters));
        }

        let suits_all = |version: &u16| {
            commands.skip(0).all(|(command, Proposal { required, reply, .. })| {
                reply.claim().is_none() && command.len() <= PART && required <= version
            })
        };
        let Some(version) = self.unheld_version().filter(suits_all) else {
            return commands.drain(|command, proposal| self.put_command(command, proposal));
        };

        commands.move_to(&mut self.parts, |Proposal { kind, reply, .. }| {
            let number = self.next_part;
            self.next_part += 1;
            Part { kind, version, number, answer: Some(reply), is_whole: true }
        });
    }

    /// The version of the next command, unless that has to wait.
    #[inline]
    fn unheld_version(&self) -> Option<u16> {
        self.version.current().filter(|_| self.held.len() == 0 && !self.is_diverted)
    }

    fn put_command(&mut self, command: &[u8], proposal: Proposal<A>) {
        match self.unheld_version().filter(|_| proposal.reply.claim().is_none()) {
            Some(version) => self.put_parts(command, version, proposal),
            None => self.held.push(proposal, |out| out.extend_from_slice(command)),
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn put_parts(&mut self, command: &[u8], version: u16, proposal: Proposal<A>) {
        let Proposal { kind: last, required, reply } = proposal;
        if required > version {
            return reply.reject(self.version.refusal(required), &self.meters);
        }

        let (leading, rest) = parts(command);
        leading.for_each(|bytes| self.put_record(RecordKind::Part, version, bytes, None, false));
        self.put_record(last, version, rest, Some(reply), rest.len() == command.len());
    }

    /// Drops the cancelled commands at the front. If the replica has all earlier commands, it
    /// numbers those of the next record; a cancellable one only if the replica `is_ready`.
    #[inline]
    pub(crate) fn release(&mut self, is_ready: bool) {
        if self.held.len() > 0 {
            self.release_held(is_ready);
        }
    }

    fn release_held(&mut self, is_ready: bool) {
        let Some(version) = self.version.current() else { return };
        if *self.route() == Route::Hold {
            return;
        }

        // The group that the commands of this call form. Those of later records stay cancellable.
        let mut group = (!self.has_commands()).then_some(group::Size::EMPTY);

        while let Some((command, Proposal { reply, kind, .. })) = self.held.get(0) {
            let claim = reply.claim();
            let is_withdrawn = claim.is_some_and(|claim| claim.is_withdrawn());
            if !is_withdrawn {
                group.take_if(|group| *kind != RecordKind::Last || !group.admits(command));
                if self.has_commands() && group.is_none() || claim.is_some() && !is_ready {
                    return;
                }
            }
            let is_attempt = !is_withdrawn && *kind == RecordKind::Tagged;
            self.has_attempts |= is_attempt;
            if is_attempt && (self.catch_up != CatchUp::Done || self.clock.asks_for_slot()) {
                if matches!(self.catch_up, CatchUp::Unknown | CatchUp::Level | CatchUp::Done) {
                    self.catch_up = CatchUp::Needed;
                }
                return;
            }

            let command = claim
                .is_none_or(|claim| claim.take(Claimant::Log) || injected(Bug::CancelIgnored))
                .then(|| match claim.and_then(|claim| claim.submitted().get()) {
                    Some(submitted) => self.dated(command, *submitted),
                    None => command.to_vec(),
                });
            let proposal = self.held.pop_front_if(|_| true).expect("it was just looked at");
            match command {
                Some(bytes) if self.is_diverted && proposal.required <= version => {
                    self.relay.push(relay::Command { bytes, version, proposal })
                }
                Some(command) => self.put_parts(&command, version, proposal),
                None => proposal.reply.reject(RequestError::Cancelled, &self.meters),
            }
        }
    }

    /// Puts the time of the attempt into the tag of a command.
    fn dated(&self, tagged: &[u8], submitted: Moment) -> Vec<u8> {
        let (tag, command) = Tag::read(tagged).expect("the handle has written the tag");
        let submitted = self.clock.log_time_at(submitted);
        // The log executes no attempt from before everything that it has forgotten.
        let submitted = if self.retained.must_not_run(&tag, submitted) { 0 } else { submitted };
        let attempt = tag.attempt.map(|attempt| {
            let max_keys =
                attempt.max_keys.map(|it| it.saturating_sub(self.retained.surplus_keys()));
            Attempt { submitted, max_keys, ..attempt }
        });

        let mut bytes = Vec::with_capacity(tagged.len());
        Tag { attempt, ..tag }.write(&mut bytes);
        bytes.extend_from_slice(command);
        bytes
    }

    /// The error for an own attempt that the log has found too late. An earlier one may have been
    /// executed, and another one is useful only within the lifetime of the id.
    pub(crate) fn late(&self, number: u64, lifetime: u64) -> RequestError {
        let part = self.parts.get(self.parts.partition_point(|part| part.number < number));
        match part.and_then(|(_, part)| Some(part.answer.as_ref()?.claim()?.submitted().get())) {
            Some(Some(at)) if self.clock.least_age(*at) < lifetime => RequestError::Unknown,
            // The replica that has passed it on knows its age.
            Some(None) => RequestError::Unknown,
            _ => RequestError::TooOld,
        }
    }

    /// Frees the requests that were given up. During an outage they would fill the queue.
    #[inline]
    pub(crate) fn sweep(&mut self) {
        if self.held.len() + self.questions.len() > 0
            && self.clock.monotonic_time() >= self.sweep_at
        {
            self.sweep_now();
        }
    }

    #[cold]
    fn sweep_now(&mut self) {
        self.questions.sweep();

        let is_withdrawn =
            |proposal: &Proposal<A>| proposal.reply.claim().is_some_and(Claim::is_withdrawn);
        if (0..).map_while(|k| self.held.get(k)).any(|(_, proposal)| is_withdrawn(proposal)) {
            std::mem::take(&mut self.held).drain(|command, proposal| {
                if is_withdrawn(&proposal) {
                    proposal.reply.reject(RequestError::Cancelled, &self.meters);
                } else {
                    self.held.push(proposal, |out| out.extend_from_slice(command));
                }
            });
        }
        self.sweep_at = self.clock.monotonic_time() + SWEEP_INTERVAL;
    }

    /// The next record for the replica: a part, or a group of them.
    pub(crate) fn submit(&mut self) -> Option<&[u8]> {
        let (bytes, &Part { kind, version, number, .. }) = self.parts.get(self.submitted)?;
        // The incarnation changes only when no part is open.
        let first = Record { kind, version, incarnation: self.incarnation, number, bytes };

        let mut count = 0;
        if self.parts.len() > self.submitted + 1 {
            self.record.clear();
            Record { kind: RecordKind::Group, bytes: &[], ..first }.write(&mut self.record);
            // The numbers of the parts are consecutive.
            let parts = self.parts.skip(self.submitted);
            let commands = parts.map_while(|(bytes, part)| {
                (part.kind == RecordKind::Last && part.version == version).then_some(bytes)
            });
            count = group::fill(&mut self.record, commands);
        }
        if count < 2 {
            self.record.clear();
            first.write(&mut self.record);
            count = 1;
        }

        self.submitted += count;
        self.last_submitted = self.last_submitted.max(number + count as u64 - 1);
        Some(&self.record)
    }

    /// How many parts the replica has taken and not executed.
    pub(crate) fn submitted(&self) -> u64 {
        self.submitted as u64
    }

    /// How many commands and parts of commands are not executed.
    pub(crate) fn open_records(&self) -> usize {
        let diverted = if self.is_diverted { self.relay.len() + self.arrived.len() } else { 0 };
        self.held.len() + self.parts.len() + diverted
    }

    pub(crate) fn has_commands(&self) -> bool {
        self.submitted < self.parts.len()
    }

    /// The replica has forgotten what is not executed: it gets everything again. The state ignores
    /// what it has executed already.
    pub(crate) fn submit_again(&mut self) {
        self.submitted = 0;
        self.questions.ask_again();
    }

    /// Empties the commands whose callers have given up since the log got them. Returns whether there
    /// were any; the replica then gets all records again.
    ///
    /// The numbers must stay consecutive, and an empty leading part changes no state. A command in
    /// several parts goes on, because the log may have some of them already.
    ///
    /// Nothing is withdrawn while a wanted record may be in the log. Its copy would have another
    /// session, and would be executed again once the state has [forgotten](FORGOTTEN) this program.
    #[cold]
    pub(crate) fn withdraw(&mut self) -> bool {
        let is_given_up =
            |part: &Part<A>| part.is_whole && part.answer.as_ref().is_some_and(Reply::is_given_up);
        let may_repeat = |(bytes, part): (&[u8], &Part<A>)| {
            let is_emptied = part.kind == RecordKind::Part && bytes.is_empty();
            let is_harmless = is_emptied || part.kind == RecordKind::Timer;
            part.number <= self.last_submitted && !is_harmless && !is_given_up(part)
        };
        if !self.parts.skip(0).any(|(_, part)| is_given_up(part))
            || self.parts.skip(0).any(may_repeat)
        {
            return false;
        }

        std::mem::take(&mut self.parts).drain(|bytes, mut part| {
            if !is_given_up(&part) {
                return self.parts.push(part, |out| out.extend_from_slice(bytes));
            }
            self.meters.abandoned.add(1);
            part.answer.take().into_iter().for_each(|it| it.reject(Error::Unknown, &self.meters));
            self.parts.push(Part { kind: RecordKind::Part, ..part }, |_| ());
        });
        self.submitted = 0;
        true
    }

    /// A part was executed; with the last one of a command comes its answer.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn executed(&mut self, number: u64, answer: Option<Result<A, RequestError>>) {
        if self.parts.get(0).is_some_and(|(_, part)| part.number < number) {
            self.forget_before(number);
        }
        if let Some(part) = self.parts.pop_front_if(|part| part.number == number) {
            self.submitted = self.submitted.saturating_sub(1);
            let answer = if self.refusal.is_some() {
                answer.and(Some(Err(RequestError::Unknown)))
            } else {
                answer
            };
            if let Some(Err(error)) = &answer {
                error.count(&self.meters);
            }
            if let (Some(sender), Some(answer)) = (part.answer, answer)
                && let Some(delivery) = self.answering().send(sender, answer)
            {
                self.hold(delivery);
            }
        }
    }

    /// The state of another replica was taken over, in which commands up to `last` are executed:
    /// their answers are lost.
    pub(crate) fn took_over(&mut self, last: u64) {
        self.forget_before(last + 1);
        self.questions.ask_again();
    }

    /// A state was taken over that is so many milliseconds later, and does not know this program.
    /// If it may have forgotten it, nothing tells which of the open commands were executed. They
    /// must not be submitted again, and the numbers begin anew under another incarnation.
    pub(crate) fn took_over_as_stranger(&mut self, skipped: u64) {
        // Half of the period leaves a margin for clocks that differ.
        let is_old = self.clock.greatest_age(self.clock.started) > FORGOTTEN / 2;
        if skipped > FORGOTTEN && is_old && !injected(Bug::ForgottenResubmitted) {
            self.forget_before(self.next_part);
            self.incarnation = self.incarnation.wrapping_add(1);
            self.questions.incarnation = self.incarnation;
        }
    }

    /// The log has the parts before this number, and their answers are lost.
    pub(crate) fn forget_before(&mut self, number: u64) {
        while let Some(part) = self.parts.pop_front_if(|part| part.number < number) {
            self.submitted = self.submitted.saturating_sub(1);
            if let Some(sender) = part.answer {
                sender.reject(Error::Unknown, &self.meters);
            }
        }
    }

    /// Answers a question from the state.
    pub(crate) fn answer(&mut self, number: u64, view: View<'_>) {
        // It waits for a copy of the state. A barrier shows nothing.
        if self.gate.holds_reads() && self.questions.has_caller(number) {
            return self.questions.park(number, view.last_index);
        }
        let Some(question) = self.questions.take(number) else { return };

        // A stale read has passed no barrier.
        if question.freshness != Freshness::Applied {
            self.catch_up = match self.catch_up {
                CatchUp::Unknown | CatchUp::Done => CatchUp::Done,
                CatchUp::Level => CatchUp::Level,
                CatchUp::Needed | CatchUp::Asked | CatchUp::Passed => CatchUp::Passed,
            };
        }

        let is_early = question.freshness == Freshness::Committed && view.has_open_batch;
        if is_early && !injected(Bug::ViewBeforeCommit) {
            self.questions.await_commit(question);
        } else {
            self.respond(question, view);
        }
    }

    /// The storage has committed or installed a state, which includes the earlier open batch.
    pub(crate) fn answer_awaiting(&mut self, view: View<'_>) {
        self.questions.take_awaiting().for_each(|question| self.respond(question, view));
    }

    fn respond(&mut self, question: Question, view: View<'_>) {
        let Some(question) = self.questions.admit(question, view, &self.clock) else { return };
        if let Some(why) = self.refusal.as_ref().filter(|_| question.claim.is_some()) {
            return question.fail(why.clone());
        }

        self.counters.reads += u64::from(question.claim.is_some());
        if let Some(delivery) = (question.read)(Ok(view), self.answering()) {
            self.hold(delivery);
        }
    }

    /// The replica has ended: what it had may be executed by the others.
    pub(crate) fn end(&mut self, why: &Error) {
        while let Some(part) = self.parts.pop_front_if(|_| true) {
            if let Some(sender) = part.answer {
                sender.fail(if part.number <= self.last_submitted {
                    Error::Unknown
                } else {
                    why.clone()
                });
            }
        }
        self.relay.lose(|_| true).into_iter().for_each(|it| it.proposal.reply.fail(Error::Unknown));
        self.relay.drain().for_each(|command| command.proposal.reply.fail(why.clone()));
        self.deliver_arrived(u64::MAX);
        self.held.drain(|_, proposal| proposal.reply.fail(why.clone()));
        self.questions.fail(why);
        self.doubts = Doubts::default();
        self.gate.drop_answers();
    }
}
