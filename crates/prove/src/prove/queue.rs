//! The order in which the stages of all conditions are worked on.
//!
//! Every condition of a problem gets its first stage before any gets its second, so a quick
//! counterexample does not wait for a slow proof. An idle thread may run ahead. What it finds
//! beyond the stage of a refutation is discarded, so that no verdict depends on the threads.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// One stage of one condition. Turns are taken in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Turn {
    pub problem: usize,
    pub stage: usize,
    /// Orders the conditions of a problem.
    pub rank: usize,
    pub condition: usize,
}

/// The conditions that no thread works on, each with what its earlier stages have left.
pub(super) struct Queue<T>(Mutex<State<T>>);

struct State<T> {
    waiting: BTreeMap<Turn, Option<T>>,
    /// The earliest stage at which a condition was refuted, by problem.
    refuted: BTreeMap<usize, usize>,
}

impl<T> Queue<T> {
    pub(crate) fn new(turns: impl IntoIterator<Item = Turn>) -> Queue<T> {
        Queue(Mutex::new(State {
            waiting: turns.into_iter().map(|turn| (turn, None)).collect(),
            refuted: BTreeMap::new(),
        }))
    }
    /// Takes the next turn, after giving one back. Without one to give back, call it once for each
    /// turn of [`Queue::new`].
    pub(crate) fn next(&self, back: Option<(Turn, T)>) -> (Turn, Option<T>) {
        let mut state = self.lock();
        state.waiting.extend(back.map(|(turn, task)| (turn, Some(task))));
        state.waiting.pop_first().expect("there is a turn for every call")
    }
    /// Notes that this turn has refuted its condition.
    pub(crate) fn refuted(&self, turn: Turn) {
        self.lock()
            .refuted
            .entry(turn.problem)
            .and_modify(|stage| *stage = turn.stage.min(*stage))
            .or_insert(turn.stage);
    }
    /// Whether an earlier stage has refuted a condition of the same problem.
    pub(crate) fn is_late(&self, turn: Turn) -> bool {
        self.lock().refuted.get(&turn.problem).is_some_and(|&stage| stage < turn.stage)
    }

    fn lock(&self) -> MutexGuard<'_, State<T>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
