//! The rounds that the peers of a long-lived instance have entered, and whether that ends its rest.
//! For example, if one of four processes may lie, its message of round 1 000 000 wakes the others
//! for two phases, and not until they are there.

use heardof_core::Pid;

#[derive(Debug)]
pub(crate) struct Entries {
    /// For each peer, the highest round that it is known to have entered.
    entered: Vec<Option<u64>>,
    /// How many of these may be forged.
    pub(crate) faulty: usize,
    /// The highest round in which a single peer needs this process, if rounds may be forged.
    called_to: Option<u64>,
}

impl Entries {
    pub(super) fn new(n: usize) -> Entries {
        Entries { entered: vec![None; n], faulty: 0, called_to: None }
    }

    #[inline]
    pub(super) fn note(&mut self, q: Pid, round: u64) {
        self.entered[q.index()] = self.entered[q.index()].max(Some(round));
    }

    /// Makes the instance join the phases up to that of `round`. A peer with a request may be the
    /// only one that has begun a phase.
    pub(crate) fn call(&mut self, round: u64) {
        self.called_to = self.called_to.max(Some(round));
    }

    #[inline]
    pub(super) fn has_entered(&self, q: Pid, round: u64) -> bool {
        self.entered[q.index()] >= Some(round)
    }

    /// Whether the phase that begins with `first_round` is under way.
    #[inline]
    pub(super) fn has_begun(&self, first_round: u64) -> bool {
        let mut witnesses = self.entered.iter().filter(|round| **round >= Some(first_round));
        witnesses.nth(self.faulty).is_some() || self.called_to >= Some(first_round)
    }
}
