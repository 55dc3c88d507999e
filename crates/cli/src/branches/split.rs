//! Tells the branches that only the samples of a search take from those that its levels take.
//!
//! Example: no run of three rounds has a conflict between two logs, but a sampled run has.

use super::Recorder;
use heardof_core::Datum;
use heardof_core::machine::wrapper::Wrapper;
use heardof_core::machine::{Machine, Moment, Stuck};
use heardof_core::mailbox::{Mailbox, Outbox};
use heardof_core::program::branches::Branch;

/// The machine of the exhaustive levels.
pub(crate) struct SplitRecorder<'a> {
    levels: Recorder<'a>,
    /// It gets the calls of the samples, and those of the levels that take a new branch.
    all: &'a Recorder<'a>,
}

impl<'a> SplitRecorder<'a> {
    pub(crate) fn new(all: &'a Recorder<'a>, interpret: bool) -> Result<Self, crate::Failure> {
        Ok(SplitRecorder { levels: Recorder::new(all.entry, interpret)?, all })
    }

    pub(crate) fn for_samples(&self) -> &dyn Machine {
        self.all.machine()
    }

    /// How many branches only samples have taken, without those that are nested in them.
    pub(crate) fn only_sampled(&self) -> usize {
        let is_same = |a: &Branch, b: &Branch| {
            (&a.function, &a.round, a.at, a.way) == (&b.function, &b.round, b.at, b.way)
        };
        let is_taken = |own: &&Branch| !self.all.untaken().any(|other| is_same(own, other));
        self.levels.untaken().filter(is_taken).count()
    }

    /// The result of `call`, and whether it may have taken a new branch.
    fn watch<T>(&self, is_open: bool, call: impl FnOnce(&dyn Machine) -> T) -> (T, bool) {
        // A new branch leaves the list, and only later ones, which are nested in it, may enter it.
        let state = || {
            let untaken = self.levels.branches.untaken().map(|it| std::ptr::from_ref(it).addr());
            untaken.fold(0, |hash: usize, address| hash.wrapping_mul(31).wrapping_add(address))
        };
        let before = is_open.then(state);
        let result = call(self.levels.machine());
        (result, before.is_some_and(|before| before != state()))
    }
}

impl Wrapper for SplitRecorder<'_> {
    fn inner(&self) -> &dyn Machine {
        self.levels.machine()
    }
    fn on_send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
        let is_open = self.levels.branches.is_send_open(k);
        let (outbox, is_new) = self.watch(is_open, |machine| machine.send(k, state, at));
        if is_new {
            let _ = self.all.program.send(k, state, &at.clone());
        }
        outbox
    }
    fn on_update(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        let is_open = self.levels.branches.is_update_open(k);
        let (next, is_new) = self.watch(is_open, |machine| machine.update(k, state, mailbox, at));
        if is_new {
            self.all.repeat_update(k, state, mailbox, at);
        }
        next
    }
}
