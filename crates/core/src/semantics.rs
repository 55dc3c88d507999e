//! The [`Machine`] trait, its arguments and its errors. The public path is `machine`.

pub(crate) mod arithmetic;

use crate::datum::Datum;
use crate::ir::Algorithm;
use crate::ir::sorts::SortError;
use crate::mailbox::{Mailbox, Outbox, Tape};
use crate::process::{Faults, Progress};
use crate::typed::Typed;
use crate::{Phase, Pid};
use std::sync::Arc;

pub(crate) use heardof_model::native::caught;
pub use heardof_model::{Moment, Stuck, Subject};

/// What belongs to process `p`; a text may ask for one that does not exist, as a rotation over too
/// many processes gives it.
pub(crate) fn of_process<T>(list: &[T], p: Pid) -> Result<&T, Stuck> {
    list.get(p.index()).ok_or_else(|| Stuck::Panic(format!("there is no process {p}")))
}

/// The meaning of an algorithm on untyped values.
pub trait Machine: Send + Sync {
    /// Its text.
    fn algorithm(&self) -> &Algorithm;
    /// Its typed program. The machines of Heardof build it once.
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
    /// What [`Process::restart`](crate::Process::restart) leaves of a state, for the comparison
    /// with compiled code. `choices` resolves `choose_from`.
    fn restart(
        &self,
        state: &Datum,
        _choices: Option<&Arc<Tape>>,
        _at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        Ok(state.clone())
    }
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
