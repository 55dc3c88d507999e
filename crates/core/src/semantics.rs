//! The [`Machine`] trait, its arguments and its errors. The public path is `machine`.

pub(crate) mod arithmetic;

use crate::datum::Datum;
use crate::heard_of::HeardOfData;
use crate::ir::sorts::SortError;
use crate::ir::{Algorithm, Speaks};
use crate::mailbox::{Mailbox, Outbox};
use crate::process::{Faults, Progress};
use crate::system::SystemData;
use crate::typed::Typed;
use crate::{Phase, Pid};
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

pub use heardof_model::Stuck;

/// What belongs to process `p`; a text may ask for one that does not exist, as a rotation over too
/// many processes gives it.
pub(crate) fn of_process<T>(list: &[T], p: Pid) -> Result<&T, Stuck> {
    list.get(p.index()).ok_or_else(|| Stuck::Panic(format!("there is no process {p}")))
}

/// Where and when a process takes a step.
#[derive(Clone, Debug)]
pub struct Moment<'a> {
    /// The process.
    pub id: Pid,
    /// The number of processes.
    pub n: usize,
    /// The number of the round, from 0, over all phases.
    pub round: usize,
    /// The phase.
    pub phase: Phase,
    /// Its coordinator.
    pub coordinator: Pid,
    /// The parameters.
    pub parameters: &'a Datum,
    /// The coin of this process in this round.
    pub coin: bool,
    /// What the application asks for.
    pub request: Option<&'a Datum>,
    /// Set when the coin is looked at.
    pub drew: Cell<bool>,
}

/// The meaning of an algorithm on untyped values.
pub trait Machine: Send + Sync {
    /// Its text.
    fn algorithm(&self) -> &Algorithm;
    /// Its typed program. The machines of Heardof build it once. **No stable API.**
    #[doc(hidden)]
    fn typed_program(&self) -> Result<Arc<Typed>, SortError> {
        Typed::new(self.algorithm()).map(Arc::new)
    }
    /// The first state.
    fn init(&self, input: &Datum, at: &Moment<'_>) -> Result<Datum, Stuck>;
    /// Whether the process has stopped.
    fn halted(&self, state: &Datum) -> Result<bool, Stuck>;
    /// The coordinator of a phase.
    fn coordinator(&self, phase: Phase, n: usize, parameters: &Datum) -> Result<Pid, Stuck>;
    /// The faults it is made for.
    fn faults(&self, parameters: &Datum) -> Result<Faults, Stuck>;
    /// What is sent in round `k` of the phase.
    fn send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck>;
    /// The state after round `k` of the phase.
    fn update(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck>;
    /// When round `k` of the phase may be left.
    fn ready(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Progress, Stuck>;
    /// The specification function number `spec` of [`Algorithm::specs`], given what it speaks of.
    fn holds(&self, spec: usize, of: Subject<'_>) -> Result<bool, Stuck>;
}

/// A machine that knows the canonical bytes of its values: recordings have digests of them.
pub trait Compiled: Machine {
    /// The digest of a state.
    fn digest_state(&self, state: &Datum) -> Result<u64, Stuck>;
    /// The digest of a message of round `k` of the phase.
    fn digest_message(&self, k: usize, message: &Datum) -> Result<u64, Stuck>;
}

/// The arguments of a specification function.
#[derive(Clone, Copy, Debug)]
pub enum Subject<'a> {
    /// One state.
    State(&'a SystemData),
    /// A state and the state one round later.
    Step(&'a SystemData, &'a SystemData),
    /// The heard-of sets of a round.
    Heard(&'a HeardOfData),
    /// The state before a round and its heard-of sets.
    StateHeard(&'a SystemData, &'a HeardOfData),
    /// The heard-of sets of a round and of the next.
    HeardTwice(&'a HeardOfData, &'a HeardOfData),
    /// The number of processes and the parameters.
    Size(usize, &'a Datum),
}

impl<'a> Subject<'a> {
    /// The arguments of a predicate in the round `now`, which begins in `state` and follows
    /// `before`. `None` if it needs others.
    pub fn of_round(
        speaks: Speaks,
        state: Option<&'a SystemData>,
        before: Option<&'a HeardOfData>,
        now: &'a HeardOfData,
    ) -> Option<Self> {
        match speaks {
            Speaks::Heard => Some(Subject::Heard(now)),
            Speaks::StateHeard => Some(Subject::StateHeard(state?, now)),
            Speaks::HeardTwice => Some(Subject::HeardTwice(before?, now)),
            Speaks::State | Speaks::Step | Speaks::Size => None,
        }
    }
}

/// Runs native code; a panic of the algorithm (an underflow, say) is a result like any other.
pub(crate) fn caught<T>(run: impl FnOnce() -> T) -> Result<T, Stuck> {
    let (mut run, mut result) = (Some(run), None);
    guarded(&mut || result = run.take().map(|run| run()))?;
    Ok(result.expect("it has run"))
}

/// Compiled once, not for every function of every algorithm.
fn guarded(run: &mut dyn FnMut()) -> Result<(), Stuck> {
    catch_unwind(AssertUnwindSafe(run)).map_err(|payload| {
        let text = payload
            .downcast_ref::<String>()
            .cloned()
            .or_else(|| payload.downcast_ref::<&str>().map(|s| s.to_string()));
        match text.unwrap_or_default() {
            text if text.contains("subtract with overflow") => Stuck::Underflow,
            text if text.contains("divide by zero") || text.contains("divisor of zero") => {
                Stuck::DivisionByZero
            }
            text if text.contains("with overflow") => Stuck::Overflow,
            text => Stuck::Panic(text),
        }
    })
}
