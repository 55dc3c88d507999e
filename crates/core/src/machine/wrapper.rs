//! A machine that passes its calls on to another one.
//!
//! Example: a wrapper that counts messages implements [`Wrapper::inner`] and [`Wrapper::on_send`]. All
//! other calls, `restart` too, reach the inner machine as they are.

use crate::ir::Algorithm;
use crate::ir::sorts::SortError;
use crate::mailbox::{Mailbox, Outbox, Tape};
use crate::process::{Faults, Progress};
use crate::semantics::{Machine, Moment, Stuck, Subject};
use crate::typed::Typed;
use crate::{Datum, Phase, Pid};
use std::sync::Arc;

/// A call that is about to reach the inner machine, with the values that it passes.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Call<'a> {
    /// With the input.
    Init(&'a Datum),
    /// With the state.
    Restart(&'a Datum),
    /// Whether a process has halted.
    Halted,
    /// The coordinator of a phase.
    Coordinator,
    /// With the mailbox.
    Ready(&'a Mailbox<Datum>),
}

/// Every type with this trait is a [`Machine`]. The methods that a wrapper may replace have other
/// names than those of the machine, so that no call is ambiguous.
pub trait Wrapper: Send + Sync {
    /// The machine that gets the calls.
    fn inner(&self) -> &dyn Machine;

    /// Observes a call that has no method of its own here.
    fn before(&self, _call: Call<'_>) {}

    /// Executes [`Machine::send`].
    fn on_send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
        self.inner().send(k, state, at)
    }

    /// Executes [`Machine::update`].
    fn on_update(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        self.inner().update(k, state, mailbox, at)
    }

    /// Executes [`Machine::holds`].
    fn on_holds(&self, spec: usize, of: Subject<'_>) -> Result<bool, Stuck> {
        self.inner().holds(spec, of)
    }
}

#[deny(
    clippy::missing_trait_methods,
    reason = "a default method would hide that of the inner machine"
)]
impl<W: Wrapper> Machine for W {
    fn algorithm(&self) -> &Algorithm {
        self.inner().algorithm()
    }
    fn typed_program(&self) -> Result<Arc<Typed>, SortError> {
        self.inner().typed_program()
    }
    fn init(&self, input: &Datum, at: &Moment<'_>) -> Result<Datum, Stuck> {
        self.before(Call::Init(input));
        self.inner().init(input, at)
    }
    fn halted(&self, state: &Datum) -> Result<bool, Stuck> {
        self.before(Call::Halted);
        self.inner().halted(state)
    }
    fn coordinator(&self, phase: Phase, n: usize, parameters: &Datum) -> Result<Pid, Stuck> {
        self.before(Call::Coordinator);
        self.inner().coordinator(phase, n, parameters)
    }
    fn faults(&self, parameters: &Datum) -> Result<Faults, Stuck> {
        self.inner().faults(parameters)
    }
    fn send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
        self.on_send(k, state, at)
    }
    fn update(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        self.on_update(k, state, mailbox, at)
    }
    fn restart(
        &self,
        state: &Datum,
        choices: Option<&Arc<Tape>>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        self.before(Call::Restart(state));
        self.inner().restart(state, choices, at)
    }
    fn ready(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Progress, Stuck> {
        self.before(Call::Ready(mailbox));
        self.inner().ready(k, state, mailbox, at)
    }
    fn holds(&self, spec: usize, of: Subject<'_>) -> Result<bool, Stuck> {
        self.on_holds(spec, of)
    }
}
