//! The machine that runs the compiled functions of an algorithm.

use crate::datum::Datum;
use crate::describe::{DescribeError, Described, describe, outline};
use crate::heard_of::{HeardOf, HeardOfData};
use crate::ir::Algorithm;
use crate::ir::sorts::SortError;
use crate::mailbox::{Mailbox, Outbox};
use crate::process::{Faults, Process, Progress, Round, RoundVisitor, Rounds};
use crate::semantics::{Compiled, Machine, Moment, Stuck, Subject, caught};
use crate::spec::{Spec, SpecFn, Specified};
use crate::system::System;
use crate::typed::Typed;
use crate::value::{Value, digest};
use crate::{Context, Phase, Pid};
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

pub(crate) fn typed<T: Value>(datum: &Datum) -> Result<T, Stuck> {
    T::from_datum(datum).ok_or_else(|| Stuck::Sort(format!("{datum} is not a {}", T::sort())))
}

pub(crate) fn context<P: Process>(
    at: &Moment<'_>,
) -> Result<Context<P::Parameters, P::Request>, Stuck> {
    let request = at.request.map(typed::<P::Request>).transpose()?;
    let context =
        Context::new(at.id, at.n, at.round, at.phase, at.coordinator, typed(at.parameters)?);
    let faults = caught(|| P::faults(context.parameters()))?;
    Ok(context.with_faults(faults).with_coin(at.coin).with_request(request))
}

/// No tool explores the choices of any function but `update`. Only a `#[native]` function gets this
/// far with one.
pub(crate) fn without_choice<T, Q, C>(result: T, context: &Context<Q, C>) -> Result<T, Stuck> {
    if context.has_chosen() {
        Err(Stuck::Sort("only `update` may call `choose_from`".into()))
    } else {
        Ok(result)
    }
}

struct Sending<'a, P: Process>(&'a P, &'a Context<P::Parameters, P::Request>);
impl<P: Process> RoundVisitor<P> for Sending<'_, P> {
    type Output = Outbox<Datum>;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Outbox<Datum> {
        R::send(self.0, self.1).map(R::Message::to_datum)
    }
}

fn typed_mailbox<M: Value>(mailbox: &Mailbox<Datum>) -> Result<Mailbox<M>, Stuck> {
    let messages =
        mailbox.iter().map(|(q, m)| Ok((q, typed::<M>(m)?))).collect::<Result<Vec<_>, Stuck>>()?;
    let typed: Mailbox<M> = messages.into_iter().collect();
    Ok(match mailbox.tape() {
        Some(tape) => typed.with_ties(tape.clone()),
        None => typed,
    })
}

struct Updating<'a, P: Process>(
    &'a mut P,
    &'a Mailbox<Datum>,
    &'a Context<P::Parameters, P::Request>,
);
impl<P: Process> RoundVisitor<P> for Updating<'_, P> {
    type Output = Result<(), Stuck>;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Self::Output {
        R::update(self.0, &typed_mailbox(self.1)?, self.2);
        Ok(())
    }
}

struct Asking<'a, P: Process>(&'a P, &'a Mailbox<Datum>, &'a Context<P::Parameters, P::Request>);
impl<P: Process> RoundVisitor<P> for Asking<'_, P> {
    type Output = Result<Progress, Stuck>;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Self::Output {
        Ok(R::ready(self.0, &typed_mailbox(self.1)?, self.2))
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
        let (input, context) = (typed(input)?, context::<P>(at)?);
        let state = caught(|| P::init(input, &context))?;
        at.drew.set(at.drew.get() || context.drew_coin());
        without_choice(state.to_datum(), &context)
    }
    fn halted(&self, state: &Datum) -> Result<bool, Stuck> {
        let state: P = typed(state)?;
        caught(|| state.halted())
    }
    fn coordinator(&self, phase: Phase, n: usize, parameters: &Datum) -> Result<Pid, Stuck> {
        let parameters = typed(parameters)?;
        caught(|| P::coordinator(phase, n, &parameters))
    }
    fn faults(&self, parameters: &Datum) -> Result<Faults, Stuck> {
        let parameters = typed(parameters)?;
        caught(|| P::faults(&parameters))
    }
    fn send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
        let (state, context) = (typed::<P>(state)?, context::<P>(at)?);
        let outbox =
            caught(|| P::Rounds::visit(k, &mut Default::default(), Sending(&state, &context)))?;
        at.drew.set(at.drew.get() || context.drew_coin());
        without_choice(outbox, &context)
    }
    fn update(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        let (mut state, context) =
            (typed::<P>(state)?, context::<P>(at)?.with_choices(mailbox.tape().cloned()));
        caught(|| {
            P::Rounds::visit(k, &mut Default::default(), Updating(&mut state, mailbox, &context))
        })??;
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
        let (state, context) = (typed::<P>(state)?, context::<P>(at)?);
        let progress = caught(|| {
            P::Rounds::visit(k, &mut Default::default(), Asking(&state, mailbox, &context))
        })??;
        without_choice(progress, &context)
    }
    fn holds(&self, spec: usize, of: Subject<'_>) -> Result<bool, Stuck> {
        let system = |data| {
            System::<P>::from_data(data)
                .ok_or_else(|| Stuck::Sort("a system of another algorithm".into()))
        };
        let heard = |data: &HeardOfData| {
            HeardOf::<P>::from_data(data.clone())
                .ok_or_else(|| Stuck::Sort("heard-of sets of another algorithm".into()))
        };
        match (&self.specs[spec].run, of) {
            (SpecFn::State(f), Subject::State(s)) => system(s).and_then(|s| caught(|| f(&s))),
            (SpecFn::Step(f), Subject::Step(old, new)) => {
                let (old, new) = (system(old)?, system(new)?);
                caught(|| f(&old, &new))
            }
            (SpecFn::Heard(f), Subject::Heard(ho)) => heard(ho).and_then(|ho| caught(|| f(&ho))),
            (SpecFn::StateHeard(f), Subject::StateHeard(s, ho)) => {
                let (s, ho) = (system(s)?, heard(ho)?);
                caught(|| f(&s, &ho))
            }
            (SpecFn::HeardTwice(f), Subject::HeardTwice(before, now)) => {
                let (before, now) = (heard(before)?, heard(now)?);
                caught(|| f(&before, &now))
            }
            (SpecFn::Size(f), Subject::Size(n, parameters)) => {
                let parameters = typed(parameters)?;
                caught(|| f(n, &parameters))
            }
            (_, of) => Err(Stuck::Sort(format!(
                "`{}` cannot be evaluated on {of:?}",
                self.specs[spec].name
            ))),
        }
    }
}
