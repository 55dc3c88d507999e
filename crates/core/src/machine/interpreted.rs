//! [`Interpreted`]: the evaluator ([`Program`]) behind a constructor that cannot fail.

use crate::datum::Datum;
use crate::ir::Algorithm;
use crate::ir::sorts::SortError;
use crate::machine::{Compiled, Machine, Moment, Stuck, Subject};
use crate::mailbox::{Mailbox, Outbox, Tape};
use crate::process::{Faults, Progress};
use crate::program::Program;
use crate::typed::Typed;
use crate::{Phase, Pid};
use std::sync::Arc;

/// The IR of an algorithm as a [`Machine`]. If its types do not fit, every step is stuck with
/// [`Stuck::Sort`].
#[derive(Clone, Debug)]
pub struct Interpreted {
    program: Result<Program, (Algorithm, SortError)>,
}

impl Interpreted {
    /// The machine of an algorithm.
    pub fn new(algorithm: Algorithm) -> Self {
        Interpreted { program: Program::new(&algorithm).map_err(|error| (algorithm, error)) }
    }

    /// The machine that interprets the typed program of another one.
    pub fn of(machine: &dyn Machine) -> Self {
        let program = machine
            .typed_program()
            .map(Program::of_typed)
            .map_err(|error| (machine.algorithm().clone(), error));
        Interpreted { program }
    }

    /// The evaluator.
    ///
    /// # Errors
    /// If the types of the algorithm do not fit.
    pub fn program(&self) -> Result<&Program, Stuck> {
        self.program.as_ref().map_err(|(_, error)| Stuck::Sort(error.to_string()))
    }
}

impl Machine for Interpreted {
    fn typed_program(&self) -> Result<Arc<Typed>, SortError> {
        self.program.as_ref().map_err(|(_, error)| error.clone())?.typed_program()
    }
    fn algorithm(&self) -> &Algorithm {
        self.program.as_ref().map_or_else(|(algorithm, _)| algorithm, Machine::algorithm)
    }
    fn init(&self, input: &Datum, at: &Moment<'_>) -> Result<Datum, Stuck> {
        self.program()?.init(input, at)
    }
    fn halted(&self, state: &Datum) -> Result<bool, Stuck> {
        self.program()?.halted(state)
    }
    fn coordinator(&self, phase: Phase, n: usize, parameters: &Datum) -> Result<Pid, Stuck> {
        self.program()?.coordinator(phase, n, parameters)
    }
    fn faults(&self, parameters: &Datum) -> Result<Faults, Stuck> {
        self.program()?.faults(parameters)
    }
    fn send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
        self.program()?.send(k, state, at)
    }
    fn update(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        self.program()?.update(k, state, mailbox, at)
    }
    fn restart(
        &self,
        state: &Datum,
        choices: Option<&Arc<Tape>>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        self.program()?.restart(state, choices, at)
    }
    fn ready(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Progress, Stuck> {
        self.program()?.ready(k, state, mailbox, at)
    }
    fn holds(&self, spec: usize, of: Subject<'_>) -> Result<bool, Stuck> {
        self.program()?.holds(spec, of)
    }
}

impl Compiled for Interpreted {
    fn digest_state(&self, state: &Datum) -> Result<u64, Stuck> {
        self.program()?.digest_state(state)
    }
    fn digest_message(&self, k: usize, message: &Datum) -> Result<u64, Stuck> {
        self.program()?.digest_message(k, message)
    }
}
