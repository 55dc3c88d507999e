//! Follows the operations of a replay, for the property `linearizable`.
//!
//! Example: a recording in which a read misses a write of an earlier phase violates it.

use super::model::Model;
use crate::Pid;
use crate::history::{Calls, History, Object, View};
use crate::ir::Algorithm;
use crate::semantics::Stuck;
use crate::typed::Typed;

pub(super) struct Clients {
    object: Object,
    history: History,
    views: Vec<View>,
    /// The processes that take no further round.
    halted: Vec<bool>,
}

impl Clients {
    /// In the first state of `model`. `None` if the operations cannot be followed.
    pub(super) fn start(algorithm: &Algorithm, model: &dyn Model, n: usize) -> Option<Clients> {
        algorithm.linearizable()?;
        let object = Object::of(&Typed::new(algorithm).ok()?).ok()??;
        let history = History::new(&object, n).ok()?;
        Some(Clients {
            views: views(&object, model, n).ok()?,
            halted: halted(model, n).ok()?,
            history,
            object,
        })
    }

    /// Whether the run is linearizable after one more round.
    pub(super) fn advance(&mut self, model: &dyn Model) -> Result<bool, Stuck> {
        let now = views(&self.object, model, self.views.len())?;

        // A node stops at an operation that it has not read, and offers no request during one.
        let calls = |((old, new), has_halted): ((&View, &View), &bool)| match has_halted {
            true => Ok(Calls::default()),
            false => Calls::between(&self.object, [old, new, new]),
        };
        let calls: Vec<Calls> =
            self.views.iter().zip(&now).zip(&self.halted).map(calls).collect::<Result<_, _>>()?;

        self.history = self.history.after(&self.object, &calls)?;
        self.halted = halted(model, now.len())?;
        self.views = now;
        Ok(self.history.is_linearizable())
    }
}

fn halted(model: &dyn Model, n: usize) -> Result<Vec<bool>, Stuck> {
    Pid::all(n).map(|p| model.halted(p)).collect()
}

fn views(object: &Object, model: &dyn Model, n: usize) -> Result<Vec<View>, Stuck> {
    Pid::all(n).map(|p| object.view(&|field| model.output(p, field))).collect()
}
