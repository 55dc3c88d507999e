//! The machine that runs the compiled functions of an algorithm.

use crate::datum::Datum;
use crate::describe::{DescribeError, Described, describe, outline};
use crate::ir::Algorithm;
use crate::ir::sorts::SortError;
use crate::mailbox::Tape;
use crate::mailbox::{Mailbox, Outbox};
use crate::process::{Faults, Process, Progress, Round, RoundVisitor, Rounds};
use crate::semantics::{Compiled, Machine, Moment, Stuck, Subject};
use crate::spec::{Spec, Specified};
use crate::typed::Typed;
use crate::value::digest;
use crate::{Phase, Pid};
use heardof_model::native::{self, typed};
use std::sync::{Arc, OnceLock};

/// The compiled algorithm `P`.
#[derive(Debug)]
pub struct Native<P: Process> {
    algorithm: Algorithm,
    specs: Vec<Spec<P>>,
    typed: OnceLock<Result<Arc<Typed>, SortError>>,
}

impl<P: Described> Native<P> {
    /// The machine of `P`.
    pub fn new() -> Result<Self, DescribeError> {
        Ok(Native { algorithm: describe::<P>()?, specs: P::specs(), typed: OnceLock::new() })
    }
}

impl<P: Specified> Native<P> {
    /// The same without the text: it runs, and nothing else is known of it.
    pub fn without_text() -> Self {
        Native { algorithm: outline::<P>(), specs: P::specs(), typed: OnceLock::new() }
    }
}

struct Digesting<'a>(&'a Datum);
impl<P: Process> RoundVisitor<P> for Digesting<'_> {
    type Output = Result<u64, Stuck>;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Self::Output {
        Ok(digest(&typed::<R::Message>(self.0)?))
    }
}

impl<P: Process> Compiled for Native<P> {
    fn digest_state(&self, state: &Datum) -> Result<u64, Stuck> {
        Ok(digest(&typed::<P>(state)?))
    }
    fn digest_message(&self, k: usize, message: &Datum) -> Result<u64, Stuck> {
        P::Rounds::visit(k, &mut Default::default(), Digesting(message))
    }
}

impl<P: Process> Machine for Native<P> {
    fn typed_program(&self) -> Result<Arc<Typed>, SortError> {
        self.typed.get_or_init(|| Typed::new(&self.algorithm).map(Arc::new)).clone()
    }
    fn algorithm(&self) -> &Algorithm {
        &self.algorithm
    }
    fn init(&self, input: &Datum, at: &Moment<'_>) -> Result<Datum, Stuck> {
        native::init::<P>(input, at)
    }
    fn halted(&self, state: &Datum) -> Result<bool, Stuck> {
        native::halted::<P>(state)
    }
    fn coordinator(&self, phase: Phase, n: usize, parameters: &Datum) -> Result<Pid, Stuck> {
        native::coordinator::<P>(phase, n, parameters)
    }
    fn faults(&self, parameters: &Datum) -> Result<Faults, Stuck> {
        native::faults::<P>(parameters)
    }
    fn send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
        native::send::<P>(k, state, at)
    }
    fn update(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        native::update::<P>(k, state, mailbox, at)
    }
    fn restart(
        &self,
        state: &Datum,
        choices: Option<&Arc<Tape>>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        let mut state = native::typed::<P>(state)?;
        let context = native::context::<P>(at)?.with_choices(choices.cloned());
        native::caught(|| P::restart(&mut state, &context))?;
        at.drew.set(at.drew.get() || context.drew_coin());
        Ok(state.to_datum())
    }
    fn ready(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Progress, Stuck> {
        native::ready::<P>(k, state, mailbox, at)
    }
    fn holds(&self, spec: usize, of: Subject<'_>) -> Result<bool, Stuck> {
        native::holds(&self.specs[spec], of)
    }
}
