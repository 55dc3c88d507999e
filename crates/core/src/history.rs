//! Whether a lock-step run is linearizable, round by round.
//!
//! An operation precedes those that start in a later round than its answer, and the later ones of
//! its process. A [`History`] keeps only what the future depends on: the possible states of the
//! object, each with the open operations that have taken effect in it.
//!
//! Example: while `Write(1)` is pending, a read that returns 1 leaves one possibility: the register
//! is 1, and the write has taken effect.

mod calls;
mod service;
mod timeline;

pub use crate::program::object::{Change, End, MAX_POSSIBILITIES, Object, View, is_limit};
pub use calls::{Calls, Intake, has_effect};
pub use service::{ANY_KIND, Past, Service, kinds};
pub use timeline::{Span, Timeline};

use crate::Datum;
use crate::program::object::limit;
use crate::semantics::Stuck;
use std::collections::{BTreeMap, VecDeque};

/// What the operations of a run so far leave possible.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct History(Vec<Possibility>);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Possibility {
    object: Datum,
    /// By process.
    slots: Vec<Slot>,
    /// The abandoned operations that may still take effect, sorted.
    abandoned: Vec<Datum>,
}

/// The operation of one process.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Slot {
    Idle,
    /// It has not taken effect.
    Waiting(Datum),
    /// The same, but the current round answers it.
    Due(Datum),
    /// It has taken effect with this answer.
    Done(Datum),
}

impl History {
    /// Before the first round of `n` processes. No client has asked for anything yet.
    pub fn new(object: &Object, n: usize) -> Result<History, Stuck> {
        let slots = vec![Slot::Idle; n];
        Ok(History(vec![Possibility { object: object.initial()?, slots, abandoned: vec![] }]))
    }

    /// After the first rounds of `n` processes.
    pub fn of_run(object: &Object, n: usize, rounds: &[Vec<Calls>]) -> Result<History, Stuck> {
        rounds
            .iter()
            .try_fold(History::new(object, n)?, |history, calls| history.after(object, calls))
    }

    /// How many possibilities it has.
    pub fn size(&self) -> usize {
        self.0.len()
    }

    /// Whether some order of the operations explains all answers so far.
    pub fn is_linearizable(&self) -> bool {
        !self.0.is_empty()
    }

    /// Without these abandoned operations, which must be unable to change the object.
    pub fn without(self, reads: &[Datum]) -> Result<History, Stuck> {
        if !self.0.iter().flat_map(|it| &it.abandoned).any(|operation| reads.contains(operation)) {
            return Ok(self);
        }

        let mut kept = Maximal::default();
        for mut possibility in self.0 {
            possibility.abandoned.retain(|operation| !reads.contains(operation));
            kept.insert(&possibility)?;
        }
        Ok(History(kept.settled()))
    }

    /// After one more round and its restarts, with the calls of each process.
    ///
    /// # Errors
    /// If `execute` cannot be evaluated, or beyond [`MAX_POSSIBILITIES`]: see [`is_limit`].
    pub fn after(&self, object: &Object, calls: &[Calls]) -> Result<History, Stuck> {
        if calls.iter().any(Calls::is_invented) {
            return Ok(History(vec![]));
        }

        let history = self.after_step(object, calls)?;
        if !calls.iter().any(|calls| calls.is_lost) {
            return Ok(history);
        }
        let abandoned = |lost: &Calls| {
            let mut calls = Calls::default();
            calls.change.end = lost.is_lost.then_some(End::Abandoned);
            calls
        };
        history.after_step(object, &Vec::from_iter(calls.iter().map(abandoned)))
    }

    fn after_step(&self, object: &Object, calls: &[Calls]) -> Result<History, Stuck> {
        let mut queue: VecDeque<_> = self.0.iter().filter_map(|it| it.entering(calls)).collect();
        let mut seen = Maximal::default();

        // An operation takes effect only while an answer is due. Any other can wait for the next one.
        while let Some(current) = queue.pop_front() {
            if !seen.insert(&current)? || !is_due(&current.slots) {
                continue;
            }
            for (p, Calls { change, .. }) in calls.iter().enumerate() {
                queue.extend(current.with_pending(object, p, change)?);
            }
            for k in 0..current.abandoned.len() {
                let Some((next, _)) = object.attempt(&current.object, &current.abandoned[k])?
                else {
                    continue;
                };
                let mut later = Possibility { object: next, ..current.clone() };
                later.abandoned.remove(k);
                queue.extend((!seen.covers(&later)).then_some(later));
            }
        }
        Ok(History(seen.settled()))
    }
}

fn is_due(slots: &[Slot]) -> bool {
    slots.iter().any(|slot| matches!(slot, Slot::Due(_)))
}

fn started(change: &Change) -> Slot {
    change.start.clone().map_or(Slot::Idle, Slot::Waiting)
}

impl Possibility {
    /// At the beginning of a round. `None` if one of its answers contradicts this possibility.
    fn entering(&self, calls: &[Calls]) -> Option<Possibility> {
        let mut next = self.clone();
        for (slot, Calls { change, served, .. }) in next.slots.iter_mut().zip(calls) {
            *slot = match (&change.end, &*slot) {
                (None, _) if change.start.is_none() => continue,
                // A refused operation must not have taken effect.
                (Some(End::Answered(_)), Slot::Waiting(_)) if served.is_none() => started(change),
                (Some(End::Answered(_)), _) if served.is_none() => return None,
                (Some(End::Answered(_)), Slot::Waiting(operation)) => Slot::Due(operation.clone()),
                (Some(End::Answered(given)), Slot::Done(answer)) if given == answer => {
                    started(change)
                }
                (Some(End::Answered(_)), _) => return None,
                (Some(End::Abandoned), Slot::Waiting(operation)) => {
                    let place = next.abandoned.partition_point(|other| other < operation);
                    next.abandoned.insert(place, operation.clone());
                    started(change)
                }
                (Some(End::Abandoned) | None, _) => started(change),
            };
        }
        Some(next)
    }

    /// After the operation of process `p` has taken effect, if it can.
    fn with_pending(
        &self,
        object: &Object,
        p: usize,
        change: &Change,
    ) -> Result<Option<Possibility>, Stuck> {
        let (Slot::Waiting(operation) | Slot::Due(operation)) = &self.slots[p] else {
            return Ok(None);
        };

        let Some((state, answer)) = object.attempt(&self.object, operation)? else {
            return Ok(None);
        };
        let slot = match (&self.slots[p], &change.end) {
            (Slot::Waiting(_), _) => Slot::Done(answer),
            (_, Some(End::Answered(given))) if *given == answer => started(change),
            _ => return Ok(None),
        };

        let mut next = Possibility { object: state, ..self.clone() };
        next.slots[p] = slot;
        Ok(Some(next))
    }
}

/// A set of possibilities. An abandoned operation need never take effect, so one that differs from
/// another only by having fewer of them is left out.
#[derive(Default)]
struct Maximal {
    abandoned: BTreeMap<(Datum, Vec<Slot>), Vec<Vec<Datum>>>,
    inserted: usize,
}

impl Maximal {
    fn covers(&self, new: &Possibility) -> bool {
        let known = self.abandoned.get(&(new.object.clone(), new.slots.clone()));
        known.is_some_and(|known| known.iter().any(|more| includes(more, &new.abandoned)))
    }

    /// Returns whether it is new.
    fn insert(&mut self, new: &Possibility) -> Result<bool, Stuck> {
        if self.covers(new) {
            return Ok(false);
        }

        self.inserted += 1;
        if self.inserted > MAX_POSSIBILITIES {
            return Err(limit());
        }

        let known = self.abandoned.entry((new.object.clone(), new.slots.clone())).or_default();
        known.retain(|fewer| !includes(&new.abandoned, fewer));
        known.insert(known.partition_point(|other| *other < new.abandoned), new.abandoned.clone());
        Ok(true)
    }

    /// Those in which no answer is due, sorted.
    fn settled(self) -> Vec<Possibility> {
        let mut all = vec![];
        for ((object, slots), known) in self.abandoned {
            for abandoned in known.into_iter().filter(|_| !is_due(&slots)) {
                all.push(Possibility { object: object.clone(), slots: slots.clone(), abandoned });
            }
        }
        all
    }
}

/// Inclusion of sorted multisets.
fn includes(more: &[Datum], fewer: &[Datum]) -> bool {
    let mut rest = more.iter();
    fewer.iter().all(|wanted| rest.any(|found| found == wanted))
}
