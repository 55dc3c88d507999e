//! The operations of the clients in a run of a `Linearizable` algorithm.
//!
//! Example: after an edit of round 7, the history of the first seven rounds is reused.

use heardof_core::Datum;
use heardof_core::history::{History, Object, Timeline};
use heardof_core::machine::Stuck;
use heardof_core::system::SystemData;
use heardof_core::typed::Typed;
use std::cell::RefCell;

pub(crate) struct Clients {
    object: Result<Object, Stuck>,
    /// The states of the run that was judged last, each with the history up to it.
    known: RefCell<Vec<(Vec<Datum>, History)>>,
}

impl Clients {
    /// `None` unless the algorithm claims the problem.
    pub(crate) fn of(typed: &Typed) -> Option<Clients> {
        Some(Clients { object: Object::of(typed).transpose()?, known: RefCell::default() })
    }

    /// Whether a run is linearizable. `None` if it begins in a given state, whose past is unknown.
    pub(crate) fn judge(&self, run: &[&SystemData]) -> Option<Result<bool, Stuck>> {
        run.first().filter(|start| start.round == 0 && start.now == start.first)?;
        Some(self.is_linearizable(run))
    }

    fn is_linearizable(&self, run: &[&SystemData]) -> Result<bool, Stuck> {
        let object = self.object.as_ref().map_err(Stuck::clone)?;
        let mut known = self.known.borrow_mut();
        let common = known.iter().zip(run).take_while(|((old, _), new)| *old == new.now).count();
        known.truncate(common);

        for state in &run[common..] {
            let history = match known.last() {
                Some((old, history)) => history.after(object, &object.changes(old, &state.now)?)?,
                None => History::new(object, state.now.len())?,
            };
            known.push((state.now.clone(), history));
        }
        Ok(known.last().is_none_or(|(_, history)| history.is_linearizable()))
    }

    /// The operations of a run, unless a method of the problem is stuck.
    pub(crate) fn timeline(&self, run: &[&SystemData]) -> Option<Timeline> {
        let states = Vec::from_iter(run.iter().map(|state| &state.now[..]));
        Timeline::of(self.object.as_ref().ok()?, run.first()?.round, &states).ok()
    }
}
