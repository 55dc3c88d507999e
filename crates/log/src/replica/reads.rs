//! Linearizable reads that need no slot in the log.
//!
//! ```text
//!   read ──► `queue` ──► `question`: how far is the log? ──► so far is applied here ──► answer from the own state
//! ```
//!
//! In each session commands are answered in order. A read that follows a command in the log goes
//! through the log, too, and a command that follows a read is held back until that is answered. A
//! read also goes through an idle log if it needs the time, or if a member does not vote. At a replica
//! that reaches a majority only through a relay, all reads go through the log.

mod poll;
mod question;
mod queue;

pub(crate) use poll::RunEnd;
pub(super) use question::Question;
pub(crate) use queue::{Barrier, ReadQueue};

use super::{Access, Replica};
use crate::activity::Activity;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use heardof_core::Pid;
use question::{Facts, Step};

/// The maximum lag of the log's clock for reads that [need it](InnerMachine::reads_need_time), in
/// nanoseconds. If the log is idle for longer, one read goes through it.
const CLOCK: u64 = 10_000_000;

impl<S: InnerMachine> Replica<S> {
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
        self.question.take_unasked()
    }

    /// Another replica has answered.
    pub fn reached(&mut self, who: Pid, question: u64, reach: u64) {
        self.question.hear_reach(who, question, reach);
    }

    /// The client of this session has gone.
    pub fn forget_reads(&mut self, session: u32) {
        self.reads.forget(session);
    }

    /// Reads the state as it is. After a failure it may have a part of a slot, and is not read.
    pub(crate) fn read_applied(&mut self, read: &[u8]) {
        if !self.has_failed() {
            self.machine.read(read, &mut vec![]);
        }
    }

    /// Takes a command if it is a read that needs no slot, or follows such a read in its session.
    #[inline]
    pub(super) fn takes_read(&mut self, session: u32, command: &[u8], is_read: bool) -> bool {
        // Nearly all commands end at the first condition.
        (self.reads.has_session(session) || is_read) && self.queue_read(session, command, is_read)
    }

    fn queue_read(&mut self, session: u32, command: &[u8], is_read: bool) -> bool {
        if self.has_open_commands(session) {
            // A command before it is in the log.
            return false;
        }

        self.reads.push(session, command, is_read);
        true
    }

    /// Reads wait until all slots before this one are applied.
    pub(super) fn read_to(&self) -> u64 {
        if self.reads.is_asking() { self.question.reach() } else { 0 }
    }

    /// Asks the others, asks again, and answers reads.
    #[inline]
    pub(super) fn read(&mut self, now: u64, timeout: u64) {
        let has_reads = self.reads.wait();
        self.question.turn(now, has_reads);
        if has_reads {
            self.answer_or_ask(now, timeout);
        }
    }

    fn answer_or_ask(&mut self, now: u64, timeout: u64) {
        if matches!(self.access(), Access::Spoke(_)) && !self.has_algorithm() {
            self.go_through_log();
        }

        let (me, n) = self.place();
        let do_all_vote =
            self.membership.voters().len() + usize::from(injected(Bug::ReadOmitsMember)) >= n;
        let has_algorithm = self.has_algorithm() && !injected(Bug::ReadWithoutMarker);
        let facts = Facts {
            me,
            n,
            leader: self.leader(),
            is_member: self.is_member(),
            segment: has_algorithm.then_some(self.segment().first),
            // A replica that has skipped an epoch knows other members than those of its segment.
            may_poll: do_all_vote && self.membership.knows_epoch(),
            applied: self.applied,
            votes_end: self.voting.end,
            now,
            timeout,
        };

        if !self.reads.is_asking() {
            let lacks_time = self.clock.log == 0 || self.clock.is_outdated();
            let is_idle = now > self.clock.applied_at + CLOCK || lacks_time;
            self.reads.ask(is_idle);
            // In an idle log only a command replaces a dead leader, for which each read would wait.
            if is_idle && (self.machine.reads_need_time() || !do_all_vote) {
                self.go_through_log();
            }
            // Barriers may remain, because they do not depend on the clock of the log.
            if !self.reads.is_asking() {
                return;
            }
            self.question.begin(&facts, &self.asked_last());
        }

        if let Some(holders) = self.membership.current_holders() {
            self.question.drop_superseded(holders);
        }
        match self.question.step(&facts) {
            Step::Wait => {}
            Step::OfferMarker(number) => self.offer_barrier(number),
            // The need has arisen during the question.
            Step::Answer if self.reads.lacks_time() && self.machine.reads_need_time() => {
                self.reads.pass_barriers();
                self.go_through_log();
            }
            Step::Answer | Step::AnswerAtMarker => self.answer_reads(),
        }
    }

    /// The other members that may answer late, and then those that do not vote, and so never answer.
    fn asked_last(&self) -> Vec<Pid> {
        let (me, n) = self.place();
        let votes = |who: &Pid| self.membership.voters().contains(who);
        let is_avoided =
            |who: &Pid| self.advice.as_ref().is_some_and(|it| it.avoided.contains(who));

        let others = Pid::all(n).filter(|who| *who != me);
        let mut last = Vec::from_iter(others.filter(|who| is_avoided(who) || !votes(who)));
        last.sort_by_key(|who| !votes(who));
        last
    }

    fn answer_reads(&mut self) {
        self.reads.pass_barriers();

        let outer = self.activity.unless_lent().map(Activity::enter_read);
        self.reads.drain_asked(|session, read| {
            let from = self.answers.bytes.len();
            if !self.answers.is_dropped(session) {
                self.machine.read(read, &mut self.answers.bytes);
            }
            self.answers.push(session, self.commands.next_number(session), from);
        });
        outer.into_iter().for_each(|outer| self.activity.resume(outer));
        self.submit_held();
    }

    /// Makes the reads of the question commands. Later reads follow, to keep their order.
    fn go_through_log(&mut self) {
        self.reads.drain_all(|session, read| self.commands.push(session, read));
        self.submit_held();
    }

    fn submit_held(&mut self) {
        for (session, command) in queue::commands(&self.reads.take_held()) {
            self.submit(session, command);
        }
    }
}
