//! Evaluates the liveness predicates on the rounds of a replayed run.
//!
//! They range over all running processes. So one that has retired, crashed or never joined gets the
//! heard-of set of another process, and no process hears its messages.

use crate::task::is_true;
use heardof_core::heard_of::HeardOfData;
use heardof_core::process::Process;
use heardof_core::spec::Spec;
use heardof_core::trace::execution::Execution;
use heardof_core::{HeardOf, Pid, Set};

/// The heard-of sets of the next round of an execution, and of the round before.
pub(super) struct Heard<P: Process> {
    now: Option<HeardOf<P>>,
    before: Option<HeardOf<P>>,
}

impl<P: Process> Heard<P> {
    pub(super) fn new() -> Self {
        Heard { now: None, before: None }
    }

    /// Call it once before each step.
    pub(super) fn advance(&mut self, execution: &Execution<'_>) {
        self.before = self.now.take();
        self.now = execution.heard_of().cloned().and_then(|mut sets| {
            add_absent(&mut sets, execution);
            HeardOf::from_data(sets)
        });
    }

    /// The same, if each of the `listeners` had heard all of `senders`.
    pub(super) fn with(&self, listeners: &[Pid], senders: &Set<Pid>) -> Self {
        let mut now = self.now.clone();
        for sets in now.iter_mut().map(HeardOf::data_mut) {
            for p in listeners {
                sets.heard[p.index()].clone_from(senders);
                sets.safe[p.index()].clone_from(senders);
            }
        }
        Heard { now, before: self.before.clone() }
    }

    pub(super) fn satisfies(&self, predicate: &Spec<P>, execution: &Execution<'_>) -> bool {
        let Some(now) = &self.now else { return true };
        let system = execution.system::<P>();
        is_true(|| predicate.run.of_round(Some(system), self.before.as_ref(), now).unwrap_or(true))
    }
}

fn add_absent(sets: &mut HeardOfData, execution: &Execution<'_>) {
    let Some(stand_in) = sets.active.first().map(|p| p.index()) else { return };
    for p in Pid::all(sets.heard.len()) {
        if execution.is_running(p) && !sets.active.contains(&p) {
            sets.heard[p.index()] = sets.heard[stand_in].clone();
            sets.safe[p.index()] = sets.safe[stand_in].clone();
            sets.active.insert(p);
        }
    }
}
