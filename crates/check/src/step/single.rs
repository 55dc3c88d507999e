//! The round of one process, for a search that has no rows. The rule must restrict each process by
//! itself, and read no state.
//!
//! Example: given the messages of three clients, a server has the same outcomes as in every row in
//! which they send these.

use super::draw::Sent;
use super::{Draws, STUCK, Situation, Stepper, Summary, Viewed};
use crate::numbered::Numbered;
use heardof_core::Pid;
use heardof_core::machine::Stuck;

/// Why a process has no outcomes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Failure {
    /// A function has no result.
    Stuck,
    /// The rule admits no heard-of set.
    DeadEnd,
    /// Late messages give it too many mailboxes.
    TooLarge,
}

impl From<Stuck> for Failure {
    fn from(_: Stuck) -> Failure {
        Failure::Stuck
    }
}

/// One process in one round.
pub(crate) struct Single<'a, 'm> {
    stepper: &'a mut Stepper<'m>,
    rule: &'a Numbered,
    round: usize,
    p: Pid,
}

const NO_STATE: Viewed<'static> = Viewed { system: None };

impl<'a, 'm> Single<'a, 'm> {
    pub(crate) fn new(
        stepper: &'a mut Stepper<'m>,
        rule: &'a Numbered,
        round: usize,
        p: usize,
    ) -> Self {
        assert!(rule.rule.is_local() && !rule.rule.reads_state, "the rule is on single processes");
        Single { stepper, rule, round, p: Pid::new(p) }
    }

    /// All that it may send with this process number; `None` if it has halted.
    pub(crate) fn sendings(&mut self, proc: u32) -> Result<Option<Vec<Sent>>, Stuck> {
        let word = self.stepper.word(self.p, self.round, self.stepper.now(proc))?;
        let mut all = self.stepper.situations.sendings(word);

        if let Some(adversary) = &mut self.stepper.situations.adversary
            && self.rule.rule.is_trivial()
        {
            for (messages, _) in all.iter_mut().flatten() {
                *messages = messages.iter().map(|it| adversary.first_equivalent(*it)).collect();
            }
        }
        Ok(all)
    }

    /// Whether it has the same outcomes with all messages.
    pub(crate) fn is_deaf(&mut self, proc: u32, draws: Draws) -> bool {
        if !self.rule.rule.is_trivial() || self.may_panic_in_ready() {
            return false;
        }

        let Numbered { rule, number, .. } = self.rule;
        let s = self.situation(draws, self.stepper.following(), &vec![0; self.stepper.set.n]);
        let proc = self.stepper.seat_representative(self.round % self.stepper.rounds, proc);
        let next = self.stepper.next_locals(self.p, &s, proc, rule, *number, &NO_STATE);
        next.is_ok_and(|next| next.is_deaf)
    }

    /// Its next local states, in ascending order, if the `active` processes send it `incoming`.
    pub(crate) fn outcomes(
        &mut self,
        proc: u32,
        draws: Draws,
        active: u64,
        incoming: &[u32],
    ) -> Result<Vec<u32>, Failure> {
        if self.stepper.situations.adversary.iter().any(|it| it.excess(incoming).is_some()) {
            return Err(Failure::TooLarge);
        }

        let s = self.situation(draws, active, incoming);
        if self.may_panic_in_ready() {
            self.stepper.blocking(self.p, &s, self.stepper.now(proc))?;
        }

        let Numbered { rule, number, .. } = self.rule;
        let next = self.stepper.next_locals(self.p, &s, proc, rule, *number, &NO_STATE)?;
        if next.summary == Summary::Assignments(0) || next.locals.is_empty() {
            return Err(Failure::DeadEnd);
        }
        Ok(next.locals.to_vec())
    }

    /// Fails unless the rule admits that the processes outside `active` hear nothing.
    pub(crate) fn admits_silence(&mut self, active: u64) -> Result<(), Failure> {
        let s = self.situation(Draws::ALL, active, &vec![0; self.stepper.set.n]);
        match self.stepper.admits_silence(&s, self.rule, &NO_STATE) {
            Ok(true) => Ok(()),
            Ok(false) => Err(Failure::DeadEnd),
            Err(_) => Err(Failure::Stuck),
        }
    }

    /// The process number after `proc`, if its [representative](Stepper::seat_representative) has
    /// the outcome `local`.
    pub(crate) fn moved(&mut self, proc: u32, local: u32) -> u32 {
        if local == STUCK {
            return STUCK;
        }
        let fields = self.stepper.seat_dependence(self.round % self.stepper.rounds).fields;
        let local = self.stepper.locals.patched(self.stepper.now(proc), fields, local);
        self.stepper.moved(proc, local)
    }

    fn may_panic_in_ready(&self) -> bool {
        self.stepper.set.facts.ready_may_panic >> (self.round % self.stepper.rounds) & 1 == 1
    }

    /// A situation in which every process has these draws and messages. Only this one is asked.
    fn situation(&mut self, draws: Draws, active: u64, incoming: &[u32]) -> Situation {
        let n = self.stepper.set.n;
        Situation {
            round: self.round,
            active,
            kernel: (1 << n) - 1,
            incoming: vec![incoming.into(); n],
            incoming_numbers: vec![self.stepper.situations.list_number(incoming); n],
            signed_forgeries: None,
            draws: vec![draws; n],
        }
    }
}
