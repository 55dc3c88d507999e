//! Runs copies of a component. The message `{p0: a, p2: b}` carries `a` for the copy `p0`, `b` for
//! the copy `p2`, and nothing for the others.
//!
//! `crates/ir/src/components/rounds.rs` writes the same functions as IR.

use super::{ContextOf, Copies, round_names, within};
use crate::registration::{ComponentVisitor, Described, RoundSource, RoundText, RoundTexts};
use crate::{
    Mailbox, Map, Outbox, PooledVisitor, Process, Progress, Round, RoundVisitor, Rounds, Sort,
    Value, each,
};
use std::any::{Any, TypeId};
use std::collections::BTreeMap;
use std::marker::PhantomData;

/// The rounds of the [`Copies`] `C`.
#[derive(Debug)]
pub struct CopiesOf<C>(PhantomData<C>);

type Inner<P, C> = <<C as Copies<P>>::Algorithm as Process>::Rounds;

/// A mailbox or a pool for each round. Only a visitor learns its type.
#[derive(Debug, Default)]
pub struct PerRound(BTreeMap<usize, Box<dyn Any + Send>>);

impl PerRound {
    fn get<T: Any + Default + Send>(&mut self, round: usize) -> &mut T {
        let stored = self.0.entry(round).or_insert_with(|| Box::new(T::default()));
        stored.downcast_mut().expect("a round has one type of messages")
    }
}

#[diagnostic::do_not_recommend]
impl<P: Process, C: Copies<P>> Rounds<P> for CopiesOf<C> {
    const LEN: usize = Inner::<P, C>::LEN;
    type Boxes = PerRound;
    type Pools = PerRound;

    fn names() -> Vec<&'static str> {
        round_names::<C, C::Algorithm>()
    }

    fn messages() -> Vec<Sort> {
        let keyed = |message| Sort::Map(Box::new(C::Key::sort()), Box::new(message));
        Inner::<P, C>::messages().into_iter().map(keyed).collect()
    }

    fn visit<W: RoundVisitor<P>>(round: usize, boxes: &mut PerRound, visitor: W) -> W::Output {
        let adapter = Adapter { visitor, round, boxes, pools: (), types: PhantomData::<(P, C)> };
        Inner::<P, C>::visit(round, &mut Default::default(), adapter)
    }

    fn visit_pooled<W: PooledVisitor<P>>(
        round: usize,
        boxes: &mut PerRound,
        pools: &mut PerRound,
        visitor: W,
    ) -> W::Output {
        let adapter = Adapter { visitor, round, boxes, pools, types: PhantomData::<(P, C)> };
        Inner::<P, C>::visit(round, &mut Default::default(), adapter)
    }

    fn heardof_position(component: TypeId) -> Option<usize> {
        (component == TypeId::of::<C>()).then_some(0)
    }
}

#[diagnostic::do_not_recommend]
impl<P: Process, C: Copies<P, Algorithm: Described> + RoundText<P>> RoundTexts<P> for CopiesOf<C> {
    fn texts() -> Vec<RoundSource> {
        vec![RoundSource::new::<P, C>(Sort::Unit)]
    }

    fn visit_components<V: ComponentVisitor>(visitor: &mut V) {
        visitor.declared::<C::Algorithm>();
    }
}

/// Passes a round of the component to a visitor of the rounds of `P`.
struct Adapter<'a, P, C, W, Pools> {
    visitor: W,
    round: usize,
    boxes: &'a mut PerRound,
    pools: Pools,
    types: PhantomData<(P, C)>,
}

impl<P: Process, C: Copies<P>, W: RoundVisitor<P>> RoundVisitor<C::Algorithm>
    for Adapter<'_, P, C, W, ()>
{
    type Output = W::Output;

    fn visit<R: Round<C::Algorithm>>(self, _: &mut Mailbox<R::Message>) -> W::Output {
        self.visitor.visit::<Keyed<C, R>>(self.boxes.get(self.round))
    }
}

impl<P: Process, C: Copies<P>, W: PooledVisitor<P>> RoundVisitor<C::Algorithm>
    for Adapter<'_, P, C, W, &mut PerRound>
{
    type Output = W::Output;

    fn visit<R: Round<C::Algorithm>>(self, _: &mut Mailbox<R::Message>) -> W::Output {
        self.visitor.visit::<Keyed<C, R>>(self.boxes.get(self.round), self.pools.get(self.round))
    }
}

struct Keyed<C, R>(PhantomData<(C, R)>);

#[diagnostic::do_not_recommend]
impl<P: Process, C: Copies<P>, R: Round<C::Algorithm>> Round<P> for Keyed<C, R> {
    type Message = Map<C::Key, R::Message>;
    const MAY_BLOCK: bool = false;

    fn send(p: &P, ctx: &ContextOf<P>) -> Outbox<Self::Message> {
        let outboxes = of_each::<P, C, _>(p, ctx, |_, state, inner| R::send(state, inner));

        each(&ctx.processes(), |receiver| {
            let messages: Self::Message = outboxes
                .iter()
                .filter_map(|(key, sent)| Some((key.clone(), sent.message_to(receiver)?.clone())))
                .collect();
            (!messages.is_empty()).then_some(messages)
        })
    }

    fn update(p: &mut P, mailbox: &Mailbox<Self::Message>, ctx: &ContextOf<P>) {
        *C::state_mut(p) = of_each::<P, C, _>(p, ctx, |key, state, inner| {
            let mut state = state.clone();
            R::update(&mut state, &mailbox.map(|messages| messages.get(key).cloned()), inner);
            state
        });

        C::update(p, ctx);
    }

    fn ready(p: &P, mailbox: &Mailbox<Self::Message>, ctx: &ContextOf<P>) -> Progress {
        let are_ready = of_each::<P, C, _>(p, ctx, |key, state, inner| {
            match R::ready(state, &mailbox.map(|messages| messages.get(key).cloned()), inner) {
                Progress::GoAhead => true,
                Progress::Deadline => false,
                Progress::Block | Progress::Sync(_) => panic!("a copy must not block in `ready`"),
            }
        });

        if are_ready.iter().all(|(_, is)| *is) { Progress::GoAhead } else { Progress::Deadline }
    }
}

/// Calls `work` on the state of each copy, or on its initial state before its first update.
fn of_each<P: Process, C: Copies<P>, T: Clone>(
    p: &P,
    ctx: &ContextOf<P>,
    work: impl Fn(&C::Key, &C::Algorithm, &ContextOf<C::Algorithm>) -> T,
) -> Map<C::Key, T> {
    Map::on(&C::keys(&ctx.processes(), ctx.parameters()), |key| {
        let parameters = C::parameters(ctx.parameters(), key);
        within::<P, C, C::Algorithm, _>(ctx, parameters, None, |inner| match C::state(p).get(key) {
            Some(state) => work(key, state, inner),
            None => work(key, &Process::init(C::input(p, key), inner), inner),
        })
    })
}
