//! The operations of the clients in a run of a `Linearizable` algorithm.
//!
//! Example: after an edit of round 7, the history of the first seven rounds is reused.

use heardof_core::history::{Calls, History, Object, Timeline};
use heardof_core::machine::{Machine, Stuck};
use heardof_core::round::{Act, Round};
use heardof_core::system::SystemData;
use heardof_core::typed::Typed;
use heardof_core::{Datum, Mailbox, Pid, Set};
use std::cell::RefCell;

/// A state of a run, and the round that has led to it.
pub(crate) type Point<'a> = (&'a SystemData, Option<Taken<'a>>);

/// A round that was taken.
pub(crate) struct Taken<'a> {
    pub(super) coordinator: Pid,
    /// The processes that have got a next state.
    pub(super) active: Set<Pid>,
    pub(super) acts: Vec<Act>,
    pub(super) mailboxes: &'a [Mailbox<Datum>],
}

/// What the calls of a round depend on, besides the rounds before it.
type Key = (Vec<Datum>, Vec<Act>);

pub(crate) struct Clients {
    object: Result<Object, Stuck>,
    /// The points of the run that was judged last, each with the history up to it.
    known: RefCell<Vec<(Key, History)>>,
}

impl Clients {
    /// `None` unless the algorithm claims the problem.
    pub(crate) fn of(typed: &Typed) -> Option<Clients> {
        Some(Clients { object: Object::of(typed).transpose()?, known: RefCell::default() })
    }

    /// Whether a run is linearizable. `None` if it begins in a given state, whose past is unknown.
    pub(crate) fn judge(
        &self,
        machine: &dyn Machine,
        run: &[Point<'_>],
    ) -> Option<Result<bool, Stuck>> {
        run.first().filter(|(start, _)| start.round == 0 && start.now == start.first)?;
        Some(self.is_linearizable(machine, run))
    }

    fn is_linearizable(&self, machine: &dyn Machine, run: &[Point<'_>]) -> Result<bool, Stuck> {
        let object = self.object.as_ref().map_err(Stuck::clone)?;
        let mut known = self.known.borrow_mut();
        let common = known.iter().zip(run).take_while(|((old, _), new)| *old == key(new)).count();
        known.truncate(common);

        for k in common..run.len() {
            let history = match known.last() {
                Some((_, history)) => {
                    history.after(object, &calls(object, machine, run[k - 1].0, &run[k])?)?
                }
                None => History::new(object, run[k].0.now.len())?,
            };
            known.push((key(&run[k]), history));
        }
        Ok(known.last().is_none_or(|(_, history)| history.is_linearizable()))
    }

    /// The calls of each round, unless a method of the problem is stuck.
    pub(crate) fn calls(
        &self,
        machine: &dyn Machine,
        run: &[Point<'_>],
    ) -> Option<Vec<Vec<Calls>>> {
        let object = self.object.as_ref().ok()?;
        let of = |[(before, _), after]: &[Point<'_>; 2]| calls(object, machine, before, after).ok();
        run.array_windows().map(of).collect()
    }

    /// The same as a time line.
    pub(crate) fn timeline(&self, machine: &dyn Machine, run: &[Point<'_>]) -> Option<Timeline> {
        Some(Timeline::of(run.first()?.0.round, &self.calls(machine, run)?))
    }
}

fn key((state, taken): &Point<'_>) -> Key {
    (state.now.clone(), taken.as_ref().map_or(vec![], |it| it.acts.clone()))
}

fn calls(
    object: &Object,
    machine: &dyn Machine,
    before: &SystemData,
    (after, taken): &Point<'_>,
) -> Result<Vec<Calls>, Stuck> {
    let of = |(p, state): (Pid, &Datum)| {
        let Some(taken) = taken.as_ref().filter(|it| it.active.contains(&p)) else {
            return Ok(Calls::default());
        };
        let SystemData { parameters, round, now, .. } = before;
        let round = Round::led_by(taken.coordinator, machine, parameters, *round, now);
        let (act, mailbox) = (&taken.acts[p.index()], &taken.mailboxes[p.index()]);
        Calls::in_round(object, round, (p, act), mailbox, state)
    };
    Pid::all(after.now.len()).zip(&after.now).map(of).collect()
}
