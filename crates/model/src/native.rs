//! Calls the compiled functions of an algorithm on untyped values.
//!
//! For example, `halted::<P>(&state)` converts the state to a `P`, and returns a panic as an error.

use crate::heard_of::HeardOfData;
use crate::spec::{Spec, SpecFn};
use crate::{
    Context, Datum, Faults, HeardOf, Mailbox, Moment, Outbox, Phase, Pid, Process, Progress, Round,
    RoundVisitor, Rounds, Stuck, Subject, System, Value,
};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// [`Process::init`].
pub fn init<P: Process>(input: &Datum, at: &Moment<'_>) -> Result<Datum, Stuck> {
    let (input, context) = (typed(input)?, context::<P>(at)?);
    let state = caught(|| P::init(input, &context))?;
    at.drew.set(at.drew.get() || context.drew_coin());
    without_choice(state.to_datum(), &context)
}

/// [`Process::halted`].
pub fn halted<P: Process>(state: &Datum) -> Result<bool, Stuck> {
    let state: P = typed(state)?;
    caught(|| state.halted())
}

/// [`Process::coordinator`].
pub fn coordinator<P: Process>(phase: Phase, n: usize, parameters: &Datum) -> Result<Pid, Stuck> {
    let parameters = typed(parameters)?;
    caught(|| P::coordinator(phase, n, &parameters))
}

/// [`Process::faults`].
pub fn faults<P: Process>(parameters: &Datum) -> Result<Faults, Stuck> {
    let parameters = typed(parameters)?;
    caught(|| P::faults(&parameters))
}

/// [`Round::send`] of round `k` of the phase.
pub fn send<P: Process>(k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
    let (state, context) = (typed::<P>(state)?, context::<P>(at)?);
    let outbox =
        caught(|| P::Rounds::visit(k, &mut Default::default(), Sending(&state, &context)))?;
    at.drew.set(at.drew.get() || context.drew_coin());
    without_choice(outbox, &context)
}

/// [`Round::update`] of round `k` of the phase. Returns the new state.
pub fn update<P: Process>(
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

/// [`Round::ready`] of round `k` of the phase.
pub fn ready<P: Process>(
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

/// Evaluates a function of the specification on its subject.
pub fn holds<P: Process>(spec: &Spec<P>, of: Subject<'_>) -> Result<bool, Stuck> {
    let system = |data| {
        System::<P>::from_data(data)
            .ok_or_else(|| Stuck::Sort("a system of another algorithm".into()))
    };
    let heard = |data: &HeardOfData| {
        HeardOf::<P>::from_data(data.clone())
            .ok_or_else(|| Stuck::Sort("heard-of sets of another algorithm".into()))
    };
    match (&spec.run, of) {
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
        (_, of) => Err(Stuck::Sort(format!("`{}` cannot be evaluated on {of:?}", spec.name))),
    }
}

/// The typed value of `datum`, or an error that names both sorts.
pub fn typed<T: Value>(datum: &Datum) -> Result<T, Stuck> {
    T::from_datum(datum).ok_or_else(|| Stuck::Sort(format!("{datum} is not a {}", T::sort())))
}

/// The typed context of a moment.
pub fn context<P: Process>(at: &Moment<'_>) -> Result<Context<P::Parameters, P::Request>, Stuck> {
    let request = at.request.map(typed::<P::Request>).transpose()?;
    let context =
        Context::new(at.id, at.n, at.round, at.phase, at.coordinator, typed(at.parameters)?);
    let faults = caught(|| P::faults(context.parameters()))?;
    Ok(context.with_faults(faults).with_coin(at.coin).with_request(request))
}

/// No tool explores the choices of any function but `update`. Only a `#[native]` function gets this
/// far with one.
pub fn without_choice<T, Q, C>(result: T, context: &Context<Q, C>) -> Result<T, Stuck> {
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

/// Runs native code; a panic of the algorithm (an underflow, say) is a result like any other.
pub fn caught<T>(run: impl FnOnce() -> T) -> Result<T, Stuck> {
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
