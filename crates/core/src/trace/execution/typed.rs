//! Starts executions on the typed states of an algorithm. For example, the oracle of the simulator
//! evaluates compiled properties on them.

use super::{Execution, Setup};
use crate::datum::Datum;
use crate::machine::{Compiled, Moment, Native};
use crate::process::Process;
use crate::spec::{Spec, Specified};
use crate::trace::model::InPlace;
use crate::trace::report::ReplayError;
use crate::typed::{Effects, Typed};
use std::sync::Arc;

/// Executes recordings on the states of `P`. It is made once for many runs.
#[derive(Debug)]
pub struct TypedModel<P: Process> {
    machine: Native<P>,
    specs: Arc<[Spec<P>]>,
    may_choose: bool,
}

impl<P: Specified> TypedModel<P> {
    /// Without the `text` of `P`, each `update` is taken to call `choose_from`.
    pub fn new(text: Option<&Typed>) -> Self {
        let may_choose = text.is_none_or(|typed| {
            typed.rounds.iter().any(|round| round.update.effects().contains(Effects::CHOICE))
        });
        TypedModel { machine: Native::without_text(), specs: P::specs().into(), may_choose }
    }

    /// The machine for a [`Setup`].
    pub fn machine(&self) -> &dyn Compiled {
        &self.machine
    }

    /// The first states of a run.
    ///
    /// # Errors
    /// If `init` is stuck, or the first round cannot be read.
    pub fn start<'a>(&self, setup: Setup<'a>) -> Result<Execution<'a>, ReplayError> {
        let start = |processes: &[(&Datum, &Moment<'_>)]| {
            InPlace::<P>::with(self.specs.clone(), self.may_choose, processes)
        };
        Execution::start(setup, &start)
    }
}
