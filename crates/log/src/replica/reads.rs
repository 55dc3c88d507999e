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
//! An algorithm does not say who has voted. In its segments a read waits for a marker that was
//! created after the read began, and therefore follows every entry that was committed before.
//!
//! In each session commands are answered in order. A read that follows a command in the log goes
//! through the log, too, and a command that follows a read is held back until that is answered.

use super::Replica;
use crate::batch::{Record, Records, put_command};
use crate::injected_bug::{Bug, injected};
use crate::machine::StateMachine;
use heardof_core::Pid;

/// The maximum lag of the log's clock for reads, in nanoseconds. If the log is idle for longer, one
/// read goes through it.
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
        if self.reads.wait() {
            self.answer_or_ask(now, patience);
        }
    }

    fn answer_or_ask(&mut self, now: u64, patience: u64) {
        let (n, me, is_member) = (self.membership.n, self.me, self.is_member());
        let has_algorithm = self.has_algorithm() && !injected(Bug::ReadWithoutMarker);
        let patience =
            if has_algorithm && is_member { OWN_MARKER_TIMEOUTS * patience } else { patience };

        if !self.reads.is_asking() {
            std::mem::swap(&mut self.reads.fresh, &mut self.reads.asked);
            if now > self.clock.applied_at + CLOCK {
                self.go_through_log();
            }
            // A barrier does not depend on the clock of the log.
            self.reads.barriers.asked = self.reads.barriers.requested;
            if !self.reads.is_asking() {
                return;
            }
            // As many as it takes, the leader among them: it knows first what is decided.
            let first = if self.leader() == me { me.index() + 1 } else { self.leader().index() };
            let others = (0..n).map(|k| Pid::new((first + k) % n)).filter(|p| *p != me);
            let question = &mut self.reads.question;
            question.number = question.number.wrapping_add(1);
            question.answered.clear();
            (question.reach, question.asked_at) = (self.voting.end.max(self.applied), now);
            question.is_marked = false;
            let peers = if has_algorithm { 0 } else { n / 2 };
            question.ask = others.take(peers + usize::from(!is_member)).collect();
            self.offer_barrier(self.reads.question.number);
        } else if now.saturating_sub(self.reads.question.asked_at) > patience {
            let question = &mut self.reads.question;
            question.asked_at = now;
            // A marker may be lost in a snapshot, so an answer does not suffice.
            let is_needed = |p: &Pid| has_algorithm || !question.answered.contains(p);
            question.ask = Pid::all(n).filter(|p| *p != me).filter(is_needed).collect();
            self.offer_barrier(self.reads.question.number);
        }
        let has_majority = self.reads.question.answered.len() + usize::from(is_member) > n / 2
            || injected(Bug::ReadAtOnce);
        let is_reached = has_majority && self.applied >= self.reads.question.reach;
        if self.reads.question.is_marked || is_reached && !has_algorithm {
            self.answer_reads();
        }
    }

    fn answer_reads(&mut self) {
        let Barriers { requested, asked, passed } = self.reads.barriers;
        assert!(self.reads.is_asking(), "reads are answered after their question");
        assert!(passed <= asked, "barriers pass in order");
        assert!(asked <= requested, "a question covers only barriers that precede it");

        self.reads.barriers.passed = asked;
        let asked = std::mem::take(&mut self.reads.asked);
        for record in Records(&asked) {
            let Record::Command { session, bytes, .. } = record else { continue };
            let from = self.answers.bytes.len();
            if !self.answers.is_dropped(session) {
                self.machine.read(bytes, &mut self.answers.bytes);
            }
            self.answers.push(session, self.commands.next_number(session), from);
            self.reads.sessions[session as usize].reads -= 1;
        }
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
