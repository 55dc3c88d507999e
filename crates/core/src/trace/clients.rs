//! Follows the operations of a replay, for the property `linearizable`.
//!
//! Example: a recording in which a read misses a write of an earlier phase violates it.

use super::model::Model;
use crate::Pid;
use crate::history::{History, Object, View};
use crate::ir::Algorithm;
use crate::semantics::Stuck;
use crate::typed::Typed;

pub(super) struct Clients {
    object: Object,
    history: History,
    views: Vec<View>,
}

impl Clients {
    /// In the first state of `model`. `None` if the operations cannot be followed.
    pub(super) fn start(algorithm: &Algorithm, model: &dyn Model, n: usize) -> Option<Clients> {
        algorithm.linearizable()?;
        let object = Object::of(&Typed::new(algorithm).ok()?).ok()??;
        let history = History::new(&object, n).ok()?;
        Some(Clients { views: views(&object, model, n).ok()?, history, object })
    }

    /// Whether the run is linearizable after one more round.
    pub(super) fn advance(&mut self, model: &dyn Model) -> Result<bool, Stuck> {
        let now = views(&self.object, model, self.views.len())?;
        let changes = self.views.iter().zip(&now).map(|(old, new)| self.object.change(old, new));

        self.history =
            self.history.after(&self.object, &changes.collect::<Result<Vec<_>, _>>()?)?;
        self.views = now;
        Ok(self.history.is_linearizable())
    }
}

fn views(object: &Object, model: &dyn Model, n: usize) -> Result<Vec<View>, Stuck> {
    Pid::all(n).map(|p| object.view(&|field| model.output(p, field))).collect()
}
