//! Linearizable reads that need no slot in the log.
//!
//! ```text
//!   read ──► how far has a majority come? ──► so far is applied here ──► answer from the own state
//! ```
//!
//! A command that was answered before the read began was decided, so a majority voted in its slot.
//! That majority intersects the one that the read asks. So a replica misses nothing once it has
//! applied all slots in which the asked replicas may have voted. This needs no leader and no clock.
//!
//! An algorithm does not say who has voted. In its segments a read [polls](super::poll) all
//! members. If that fails, it waits for a marker that was created after the read began, and therefore
//! follows every entry that was committed before.
//!
//! In each session commands are answered in order. A read that follows a command in the log goes
//! through the log, too, and a command that follows a read is held back until that is answered.

use super::Replica;
use super::poll::{Polls, RunEnd, Subject};
use crate::batch::{Record, Records, put_command};
use crate::injected_bug::{Bug, injected};
use crate::machine::StateMachine;
use heardof_core::Pid;

/// The maximum lag of the log's clock for reads that [need it](StateMachine::reads_need_time), in
/// nanoseconds. If the log is idle for longer, one read goes through it.
pub const CLOCK: u64 = 10_000_000;

/// A member waits so many time-outs for its own marker before it asks the others for one.
const OWN_MARKER_TIMEOUTS: u64 = 8;

/// Reads of own clients, as records.
#[derive(Debug, Default)]
pub(super) struct Reads {
    /// Reads that have come since the last question.
    fresh: Vec<u8>,
    /// Reads that wait for the answers to the question, or for the log.
    asked: Vec<u8>,
    /// Other commands that follow a read in their session.
    held: Vec<u8>,
    /// What waits, by session.
    sessions: Vec<Waits>,
    question: Question,
    barriers: Barriers,
    polls: Polls,
    /// What this member reports to its own poll in this turn.
    own_end: Option<RunEnd>,
    poll_timeout: u64,
}

/// A read without a command. When it has passed, this replica has applied every command that was
/// answered anywhere before its request. It is valid only in the epoch of its request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Barrier(u64);

/// The last barrier in each stage.
#[derive(Debug, Default)]
struct Barriers {
    requested: Barrier,
    asked: Barrier,
    passed: Barrier,
}

/// How many commands of a session wait.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
struct Waits {
    reads: u32,
    held: u32,
}

impl Waits {
    const NONE: Waits = Waits { reads: 0, held: 0 };
}

/// What the other replicas are asked: in which slots may you have voted?
#[derive(Debug, Default)]
struct Question {
    /// No other incarnation has asked a question with this number.
    number: u64,
    /// The replicas that have answered.
    answered: Vec<Pid>,
    /// The furthest answer.
    reach: u64,
    /// When the others were last asked.
    asked_at: u64,
    /// The replicas that are to be asked now.
    ask: Vec<Pid>,
    /// A marker with its number was applied.
    is_marked: bool,
    /// Such a marker was asked for.
    awaits_marker: bool,
    /// The log was idle when its reads began, so they cannot rely on its clock.
    is_clock_stale: bool,
}

impl Reads {
    /// `first`: the number of the first question, from which on no other incarnation has asked any.
    pub(super) fn new(first: u64) -> Reads {
        Reads { question: Question { number: first, ..Question::default() }, ..Reads::default() }
    }

    pub(super) fn note_marker(&mut self, question: u64) {
        self.question.is_marked |= question == self.question.number;
    }

    /// Whether any wait.
    pub(super) fn wait(&self) -> bool {
        !self.fresh.is_empty()
            || !self.asked.is_empty()
            || self.barriers.requested > self.barriers.passed
    }

    /// Whether any wait for the present question.
    fn is_asking(&self) -> bool {
        !self.asked.is_empty() || self.barriers.asked > self.barriers.passed
    }
}

impl<S: StateMachine> Replica<S> {
    /// Takes a command if it is a read that needs no slot, or follows such a read in its session.
    #[inline]
    pub(super) fn takes_read(&mut self, session: u32, command: &[u8]) -> bool {
        let waits = self.reads.sessions.get(session as usize).copied().unwrap_or(Waits::NONE);
        // Nearly all commands end here.
        if waits == Waits::NONE && !self.machine.is_read(command) {
            return false;
        }
        self.wait_for_read(session, command, waits.held)
    }

    fn wait_for_read(&mut self, session: u32, command: &[u8], held: u32) -> bool {
        let is_read = held == 0 && self.machine.is_read(command);
        let own = self.sessions.of(self.incarnation);
        if self.next(session).wrapping_sub(1) != self.sessions.last(own, session) {
            // A command before it is in the log.
            return false;
        }
        if self.reads.sessions.len() <= session as usize {
            self.reads.sessions.resize(session as usize + 1, Waits::NONE);
        }
        let waits = &mut self.reads.sessions[session as usize];
        let list = if is_read {
            waits.reads += 1;
            &mut self.reads.fresh
        } else {
            waits.held += 1;
            &mut self.reads.held
        };
        put_command(list, session, 0, command);
        true
    }

    pub(crate) fn request_barrier(&mut self) -> Barrier {
        self.reads.barriers.requested.0 += 1;
        self.reads.barriers.requested
    }

    pub(crate) fn has_passed(&self, barrier: Barrier) -> bool {
        barrier <= self.reads.barriers.passed
    }

    /// Before which slot this replica may have voted, if it remembers that. The one that asks waits
    /// for these slots, so they are to be decided soon.
    pub fn reach(&mut self) -> Option<u64> {
        if !self.is_member() || self.has_left_epoch() {
            return None;
        }
        self.forwarded.is_urgent = true;
        self.forwarded.awaited = self.voting.end.max(self.applied);
        Some(self.forwarded.awaited)
    }

    /// Which replicas to ask for their [reach](Replica::reach) now. The number of the question
    /// comes back with the answer.
    pub fn questions(&mut self) -> (u64, Vec<Pid>) {
        (self.reads.question.number, std::mem::take(&mut self.reads.question.ask))
    }

    /// Another replica has answered.
    pub fn reached(&mut self, who: Pid, question: u64, reach: u64) {
        let asked = &mut self.reads.question;
        if question == asked.number && !asked.answered.contains(&who) {
            asked.answered.push(who);
            asked.reach = asked.reach.max(reach);
        }
    }

    /// Is called before each turn, with the end of this member's run.
    #[inline]
    pub(crate) fn prepare_polls(&mut self, own_end: Option<RunEnd>, timeout: u64) {
        self.reads.own_end = own_end;
        self.reads.poll_timeout = timeout;
    }

    /// The question, if all members are to be polled now.
    #[inline]
    pub(crate) fn take_poll(&mut self) -> Option<u64> {
        self.reads.polls.take_unsent()
    }

    /// A member has answered a poll.
    pub(crate) fn hear_report(&mut self, who: Pid, question: u64, report: Option<RunEnd>) {
        self.reads.polls.hear(who, question, report);
    }

    /// The client of this session has gone.
    pub fn forget_reads(&mut self, session: u32) {
        let Some(waits) =
            self.reads.sessions.get_mut(session as usize).filter(|waits| **waits != Waits::NONE)
        else {
            return;
        };
        *waits = Waits::NONE;
        for list in [&mut self.reads.fresh, &mut self.reads.asked, &mut self.reads.held] {
            let mut kept = vec![];
            for record in Records(list) {
                if let Record::Command { session: of, bytes, .. } = record
                    && of != session
                {
                    put_command(&mut kept, of, 0, bytes);
                }
            }
            *list = kept;
        }
    }

    /// Reads wait until all slots before this one are applied.
    pub(super) fn read_to(&self) -> u64 {
        if self.reads.is_asking() { self.reads.question.reach } else { 0 }
    }

    /// Asks the others, asks again, and answers reads.
    #[inline]
    pub(super) fn read(&mut self, now: u64, patience: u64) {
        self.reads.polls.turn(now);
        if self.reads.wait() {
            self.reads.polls.advance_deadline(now + self.reads.poll_timeout);
            self.answer_or_ask(now, patience);
        }
    }

    fn answer_or_ask(&mut self, now: u64, patience: u64) {
        let has_algorithm = self.has_algorithm() && !injected(Bug::ReadWithoutMarker);
        if !self.reads.is_asking() {
            self.take_fresh_reads(now);
            if !self.reads.is_asking() {
                return;
            }
            self.begin_question(now, has_algorithm);
        }

        let Reads { question, polls, .. } = &self.reads;
        let is_member = self.is_member();
        let is_reached = if has_algorithm {
            polls.allows(self.subject(), self.applied)
        } else {
            let has_majority = question.answered.len() + usize::from(is_member)
                > self.membership.n / 2
                || injected(Bug::ReadAtOnce);
            has_majority && self.applied >= question.reach
        };
        if question.is_marked || is_reached {
            return self.answer_reads();
        }

        let patience =
            if has_algorithm && is_member { OWN_MARKER_TIMEOUTS * patience } else { patience };
        if has_algorithm && !question.awaits_marker {
            if !polls.is_awaited(self.subject(), now) {
                self.ask_for_marker(now);
            }
        } else if now.saturating_sub(question.asked_at) > patience {
            self.ask_again(now, has_algorithm);
        }
    }

    /// Whether all members answer and vote.
    fn is_healthy(&self) -> bool {
        self.voters().len() + usize::from(injected(Bug::ReadOmitsMember)) >= self.membership.n
    }

    fn subject(&self) -> Subject {
        Subject { question: self.reads.question.number, segment: self.segment().first }
    }

    fn take_fresh_reads(&mut self, now: u64) {
        std::mem::swap(&mut self.reads.fresh, &mut self.reads.asked);
        let is_clock_stale = now > self.clock.applied_at + CLOCK;
        self.reads.question.is_clock_stale = is_clock_stale;

        // In an idle log only a command replaces a dead leader, for which each read would wait.
        if is_clock_stale && (self.machine.reads_need_time() || !self.is_healthy()) {
            self.go_through_log();
        }
        // A barrier does not depend on the clock of the log.
        self.reads.barriers.asked = self.reads.barriers.requested;
    }

    fn begin_question(&mut self, now: u64, has_algorithm: bool) {
        let peers = self.membership.n / 2 + usize::from(!self.is_member());
        self.reads.question.ask = if has_algorithm { vec![] } else { self.first_peers(peers) };

        let question = &mut self.reads.question;
        question.number = question.number.wrapping_add(1);
        question.answered.clear();
        question.reach = self.voting.end.max(self.applied);
        question.asked_at = now;
        question.is_marked = false;
        question.awaits_marker = false;

        // A replica that has skipped an epoch knows other members than those of its segment.
        if has_algorithm && self.is_healthy() && self.knows_epoch() {
            let subject = self.subject();
            let is_learner = self.is_learner();
            let Reads { polls, own_end, poll_timeout, .. } = &mut self.reads;
            polls.begin(subject, self.membership.n, now + *poll_timeout);
            if !is_learner {
                polls.hear(self.me, subject.question, *own_end);
            }
            polls.turn(now);
        }
    }

    /// So many other members, the leader among them: it knows first what is decided.
    fn first_peers(&self, count: usize) -> Vec<Pid> {
        let (me, n) = self.place();
        let first = if self.leader() == me { me.index() + 1 } else { self.leader().index() };
        (0..n).map(|k| Pid::new((first + k) % n)).filter(|p| *p != me).take(count).collect()
    }

    /// A member offers its marker itself. Any other replica asks a member for one.
    fn ask_for_marker(&mut self, now: u64) {
        self.reads.question.ask = self.first_peers(usize::from(!self.is_member()));
        self.reads.question.asked_at = now;
        self.reads.question.awaits_marker = true;
        self.offer_barrier(self.reads.question.number);
    }

    fn ask_again(&mut self, now: u64, has_algorithm: bool) {
        let (me, n) = self.place();
        let question = &mut self.reads.question;
        question.asked_at = now;

        // A marker may be lost in a snapshot, so an answer does not suffice.
        let is_needed = |p: &Pid| has_algorithm || !question.answered.contains(p);
        question.ask = Pid::all(n).filter(|p| *p != me).filter(is_needed).collect();
        self.offer_barrier(self.reads.question.number);
    }

    fn answer_reads(&mut self) {
        let Barriers { requested, asked, passed } = self.reads.barriers;
        assert!(self.reads.is_asking(), "reads are answered after their question");
        assert!(passed <= asked, "barriers pass in order");
        assert!(asked <= requested, "a question covers only barriers that precede it");

        self.reads.barriers.passed = asked;
        let Question { is_clock_stale, is_marked, .. } = self.reads.question;
        if is_clock_stale
            && !is_marked
            && !self.reads.asked.is_empty()
            && self.machine.reads_need_time()
        {
            // The need has arisen during the question. Later reads follow, to keep their order.
            self.reads.asked.append(&mut self.reads.fresh);
            return self.go_through_log();
        }

        let asked = std::mem::take(&mut self.reads.asked);
        let outer = self.activity.enter_read();
        for record in Records(&asked) {
            let Record::Command { session, bytes, .. } = record else { continue };
            let from = self.answers.bytes.len();
            if !self.answers.is_dropped(session) {
                self.machine.read(bytes, &mut self.answers.bytes);
            }
            self.answers.push(session, self.commands.next_number(session), from);
            self.reads.sessions[session as usize].reads -= 1;
        }
        self.activity.resume(outer);
        self.done_with(asked);
    }

    /// No command has moved the clock of the log for long: these reads do.
    fn go_through_log(&mut self) {
        let asked = std::mem::take(&mut self.reads.asked);
        for record in Records(&asked) {
            if let Record::Command { session, bytes, .. } = record {
                self.commands.push(session, bytes);
                self.reads.sessions[session as usize].reads -= 1;
            }
        }
        self.done_with(asked);
    }

    /// What was held after these reads has its turn.
    fn done_with(&mut self, mut asked: Vec<u8>) {
        asked.clear();
        self.reads.asked = asked;
        if self.reads.held.is_empty() {
            return;
        }
        let held = std::mem::take(&mut self.reads.held);
        self.reads.sessions.iter_mut().for_each(|waits| waits.held = 0);
        for record in Records(&held) {
            if let Record::Command { session, bytes, .. } = record {
                self.submit(session, bytes);
            }
        }
    }
}
