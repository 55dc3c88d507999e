//! Runs one instance of a component: its round `Collect` becomes `Embedded<Agree, Collect>`.
//!
//! `crates/ir/src/components/rounds.rs` writes the same functions as IR.

use super::{Component, ContextOf, round_names, within};
use crate::registration::{ComponentVisitor, Described, RoundSource, RoundText, RoundTexts};
use crate::{
    Mailbox, Outbox, Pool, PooledVisitor, Process, Progress, Round, RoundVisitor, Rounds, Sort,
};
use std::any::TypeId;
use std::marker::PhantomData;

/// The rounds of the [`Component`] `C`.
#[derive(Debug)]
pub struct RoundsOf<C>(PhantomData<C>);

type Inner<P, C> = <<C as Component<P>>::Algorithm as Process>::Rounds;

#[diagnostic::do_not_recommend]
impl<P: Process, C: Component<P>> Rounds<P> for RoundsOf<C> {
    const LEN: usize = Inner::<P, C>::LEN;
    type Boxes = <Inner<P, C> as Rounds<C::Algorithm>>::Boxes;
    type Pools = <Inner<P, C> as Rounds<C::Algorithm>>::Pools;

    fn names() -> Vec<&'static str> {
        round_names::<C, C::Algorithm>()
    }

    fn messages() -> Vec<Sort> {
        Inner::<P, C>::messages()
    }

    fn visit<W: RoundVisitor<P>>(k: usize, boxes: &mut Self::Boxes, visitor: W) -> W::Output {
        Inner::<P, C>::visit(k, boxes, Adapter::<P, C, W>(visitor, PhantomData))
    }

    fn visit_pooled<W: PooledVisitor<P>>(
        k: usize,
        boxes: &mut Self::Boxes,
        pools: &mut Self::Pools,
        visitor: W,
    ) -> W::Output {
        Inner::<P, C>::visit_pooled(k, boxes, pools, Adapter::<P, C, W>(visitor, PhantomData))
    }

    fn heardof_position(component: TypeId) -> Option<usize> {
        (component == TypeId::of::<C>()).then_some(0)
    }
}

#[diagnostic::do_not_recommend]
impl<P: Process, C: Component<P, Algorithm: Described> + RoundText<P>> RoundTexts<P>
    for RoundsOf<C>
{
    fn texts() -> Vec<RoundSource> {
        vec![RoundSource::new::<P, C>(Sort::Unit)]
    }

    fn visit_components<V: ComponentVisitor>(visitor: &mut V) {
        visitor.declared::<C::Algorithm>();
    }
}

/// Passes a round of the component to a visitor of the rounds of `P`.
struct Adapter<P, C, W>(W, PhantomData<(P, C)>);

impl<P: Process, C: Component<P>, W: RoundVisitor<P>> RoundVisitor<C::Algorithm>
    for Adapter<P, C, W>
{
    type Output = W::Output;

    fn visit<R: Round<C::Algorithm>>(self, mailbox: &mut Mailbox<R::Message>) -> W::Output {
        self.0.visit::<Embedded<C, R>>(mailbox)
    }
}

impl<P: Process, C: Component<P>, W: PooledVisitor<P>> PooledVisitor<C::Algorithm>
    for Adapter<P, C, W>
{
    type Output = W::Output;

    fn visit<R: Round<C::Algorithm>>(
        self,
        mailbox: &mut Mailbox<R::Message>,
        pool: &mut Pool<R::Message>,
    ) -> W::Output {
        self.0.visit::<Embedded<C, R>>(mailbox, pool)
    }
}

struct Embedded<C, R>(PhantomData<(C, R)>);

#[diagnostic::do_not_recommend]
impl<P: Process, C: Component<P>, R: Round<C::Algorithm>> Round<P> for Embedded<C, R> {
    type Message = R::Message;
    const MAY_BLOCK: bool = R::MAY_BLOCK;

    fn send(p: &P, ctx: &ContextOf<P>) -> Outbox<R::Message> {
        read::<P, C, _>(p, ctx, R::send)
    }

    fn update(p: &mut P, mailbox: &Mailbox<R::Message>, ctx: &ContextOf<P>) {
        let parameters = C::parameters(ctx.parameters());
        within::<P, C, C::Algorithm, _>(ctx, parameters, C::request(p), |inner| {
            let started = C::state_mut(p).take();
            let state = started.unwrap_or_else(|| Process::init(C::input(p), inner));
            R::update(C::state_mut(p).insert(state), mailbox, inner);
        });

        if ctx.has_inert_ghosts() {
            C::heardof_update_without_copies(p, ctx);
        } else {
            C::update(p, ctx);
        }
    }

    fn ready(p: &P, mailbox: &Mailbox<R::Message>, ctx: &ContextOf<P>) -> Progress {
        read::<P, C, _>(p, ctx, |state, inner| R::ready(state, mailbox, inner))
    }
}

/// Calls `work` on the component's state, or on its initial state before its first update.
fn read<P: Process, C: Component<P>, T>(
    p: &P,
    ctx: &ContextOf<P>,
    work: impl FnOnce(&C::Algorithm, &ContextOf<C::Algorithm>) -> T,
) -> T {
    let parameters = C::parameters(ctx.parameters());
    within::<P, C, C::Algorithm, _>(ctx, parameters, C::request(p), |inner| match C::state(p) {
        Some(state) => work(state, inner),
        None => work(&Process::init(C::input(p), inner), inner),
    })
}
