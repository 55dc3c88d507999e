//! A compiled `Sequential` object and its claims as an algorithm.
//!
//! The tools derive the same algorithm as text, in `heardof_ir::objects::claims`. `prove` compares
//! the two: for example, it serves `Timed<Lock, Op, bool>` for a lock that has `advance`.

use crate::objects::Sequential;
use heardof_macros::Data;
use heardof_model::declarations::Declarations;
use heardof_model::ir::SpecKind;
use heardof_model::object::{Claim, NEVER_PANICS, ONE_OBJECT};
use heardof_model::spec::{Source, Spec, SpecFn, Specified};
use heardof_model::{Context, Mailbox, Outbox, Process, Round, Sort, System, Value, silent};
use std::any::Any;
use std::sync::Arc;

/// The code of a claim. Each form ends with the time.
pub enum Code<O, Op, A> {
    /// Of one object.
    State(fn(&O, u64) -> bool),
    /// Of the objects before and after a step.
    Step(fn(&O, &O, u64) -> bool),
    /// Of those around `apply`, its operation and its answer.
    Call(fn(&O, &O, &Op, &A, u64) -> bool),
}

impl<O: Sequential<Op, A>, Op: Value, A: Value> Code<O, Op, A> {
    /// For [`Claim::code`].
    pub fn erased(self) -> Option<Arc<dyn Any + Send + Sync>> {
        Some(Arc::new(self))
    }
}

/// The state of an object without `advance`.
pub type Untimed<O, Op, A> = untimed::HeardofObject<O, Op, A>;
/// The state of an object with `advance`.
pub type Timed<O, Op, A> = timed::HeardofObject<O, Op, A>;

// The comparison includes the name of the state, which is the same for both.
mod untimed {
    #[derive(heardof_macros::State)]
    #[requests(Op)]
    pub struct HeardofObject<O, Op, A> {
        pub(super) object: O,
        #[ghost]
        pub(super) operation: Option<Op>,
        #[ghost]
        pub(super) answer: Option<A>,
    }
}

mod timed {
    #[derive(heardof_macros::State)]
    #[requests(super::HeardofStep<Op>)]
    pub struct HeardofObject<O, Op, A> {
        pub(super) object: O,
        pub(super) time: u64,
        #[ghost]
        pub(super) before: O,
        #[ghost]
        pub(super) operation: Option<Op>,
        #[ghost]
        pub(super) answer: Option<A>,
    }
}

/// The request of an object with `advance`.
#[derive(Data)]
pub struct HeardofStep<Op> {
    elapsed: u64,
    operation: Option<Op>,
}

/// The only round.
pub struct Step;

impl<O: Sequential<Op, A>, Op: Value, A: Value> Process for Untimed<O, Op, A> {
    type Input = ();
    type Rounds = (Step,);
    const TRANSFERABLE: bool = false;

    fn init(_: (), _: &Context<(), Op>) -> Self {
        Untimed { object: O::default(), operation: None, answer: None }
    }
}

impl<O: Sequential<Op, A>, Op: Value, A: Value> Round<Untimed<O, Op, A>> for Step {
    type Message = ();

    fn send(_: &Untimed<O, Op, A>, _: &Context<(), Op>) -> Outbox<()> {
        silent()
    }

    fn update(p: &mut Untimed<O, Op, A>, _: &Mailbox<()>, ctx: &Context<(), Op>) {
        p.object.due();
        p.operation = ctx.request().cloned();
        p.answer = ctx.request().map(|operation| p.object.apply(operation));
    }
}

impl<O: Sequential<Op, A>, Op: Value, A: Value> Process for Timed<O, Op, A> {
    type Input = ();
    type Rounds = (Step,);
    const TRANSFERABLE: bool = false;

    fn init(_: (), _: &Context<(), HeardofStep<Op>>) -> Self {
        Timed { object: O::default(), time: 0, before: O::default(), operation: None, answer: None }
    }
}

impl<O: Sequential<Op, A>, Op: Value, A: Value> Round<Timed<O, Op, A>> for Step {
    type Message = ();

    fn send(_: &Timed<O, Op, A>, _: &Context<(), HeardofStep<Op>>) -> Outbox<()> {
        silent()
    }

    fn update(p: &mut Timed<O, Op, A>, _: &Mailbox<()>, ctx: &Context<(), HeardofStep<Op>>) {
        p.object.due();
        p.time += ctx.request().map_or(0, |step| step.elapsed);
        p.before = p.object.clone();
        p.object.advance(p.time);

        p.operation = ctx.request().and_then(|step| step.operation.clone());
        p.answer = p.operation.as_ref().map(|operation| {
            p.before = p.object.clone();
            p.object.apply(operation)
        });
    }
}

/// What the claims see of a round.
struct View<'a, O, Op, A> {
    /// `None` if the object has taken no step.
    before: Option<&'a O>,
    object: &'a O,
    call: Option<(&'a Op, &'a A)>,
    time: u64,
}

/// Takes the states before and after a round.
type Viewer<P, O, Op, A> = for<'a> fn(&'a P, &'a P) -> View<'a, O, Op, A>;

impl<O: Sequential<Op, A>, Op: Value, A: Value> Specified for Untimed<O, Op, A> {
    fn specs() -> Vec<Spec<Self>> {
        specs::<Self, O, Op, A>(|old, new| View {
            before: new.operation.is_some().then_some(&old.object),
            object: &new.object,
            call: new.operation.as_ref().zip(new.answer.as_ref()),
            time: 0,
        })
    }

    fn sources() -> Vec<Source> {
        vec![]
    }

    fn problems() -> Vec<&'static str> {
        vec![]
    }
}

impl<O: Sequential<Op, A>, Op: Value, A: Value> Specified for Timed<O, Op, A> {
    fn specs() -> Vec<Spec<Self>> {
        specs::<Self, O, Op, A>(|_, new| View {
            before: Some(&new.before),
            object: &new.object,
            call: new.operation.as_ref().zip(new.answer.as_ref()),
            time: new.time,
        })
    }

    fn sources() -> Vec<Source> {
        vec![]
    }

    fn problems() -> Vec<&'static str> {
        vec![]
    }
}

fn specs<P: Process, O: Value, Op: Value, A: Value>(view: Viewer<P, O, Op, A>) -> Vec<Spec<P>> {
    let spec = |name, kind, run| {
        let source = Source { text: "", helpers: vec![] };
        Spec { name, kind, problem: None, doc: "", source, run }
    };
    let mut specs = vec![
        spec(ONE_OBJECT, SpecKind::Resilience, SpecFn::Size(Box::new(|n, _| n == 1))),
        spec(NEVER_PANICS, SpecKind::Property, SpecFn::State(Box::new(|_| true))),
    ];

    let mut declarations = Declarations::default();
    O::declare(&mut declarations);
    let (Sort::Struct(name, _) | Sort::Enum(name, _)) = O::sort() else { return specs };
    for claim in declarations.claims.remove(name).unwrap_or_default() {
        specs.push(spec(claim.name, claim.kind.clone(), lifted(&claim, view)));
    }
    specs
}

fn lifted<P: Process, O: Value, Op: Value, A: Value>(
    claim: &Claim,
    view: Viewer<P, O, Op, A>,
) -> SpecFn<P> {
    let of_step = |holds: Box<dyn Fn(View<'_, O, Op, A>) -> Option<bool> + Send + Sync>| {
        let without_step = claim.kind != SpecKind::Sometimes;
        SpecFn::Step(Box::new(move |old: &System<P>, new: &System<P>| {
            new.forall(|i| holds(view(&old[i], &new[i])).unwrap_or(without_step))
        }))
    };

    let code = claim.code.as_ref().and_then(|code| code.downcast_ref::<Code<O, Op, A>>());
    match *code.expect("`#[spec]` has compiled the claim with the types of `Sequential`") {
        Code::State(holds) => SpecFn::State(Box::new(move |s| {
            s.forall(|i| {
                let View { object, time, .. } = view(&s[i], &s[i]);
                holds(object, time)
            })
        })),
        Code::Step(holds) => {
            of_step(Box::new(move |it| Some(holds(it.before?, it.object, it.time))))
        }
        Code::Call(holds) => of_step(Box::new(move |it| {
            let (operation, answer) = it.call?;
            Some(holds(it.before?, it.object, operation, answer, it.time))
        })),
    }
}
