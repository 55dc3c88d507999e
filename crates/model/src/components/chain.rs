//! Concatenates two lists of rounds: round 1 of `Chain<(A,), (B, C)>` is `B`.

use crate::declarations::Declarations;
use crate::registration::{ComponentVisitor, RoundSource, RoundTexts};
use crate::{PooledVisitor, Process, RoundVisitor, Rounds, Sort};
use std::any::TypeId;
use std::marker::PhantomData;

/// The rounds `A`, then the rounds `B`, in every phase.
#[derive(Debug)]
pub struct Chain<A, B>(PhantomData<(A, B)>);

#[diagnostic::do_not_recommend]
impl<P: Process, A: Rounds<P>, B: Rounds<P>> Rounds<P> for Chain<A, B> {
    const LEN: usize = A::LEN + B::LEN;
    type Boxes = (A::Boxes, B::Boxes);
    type Pools = (A::Pools, B::Pools);

    fn names() -> Vec<&'static str> {
        [A::names(), B::names()].concat()
    }

    fn messages() -> Vec<Sort> {
        [A::messages(), B::messages()].concat()
    }

    fn visit<W: RoundVisitor<P>>(k: usize, boxes: &mut Self::Boxes, visitor: W) -> W::Output {
        match k.checked_sub(A::LEN) {
            None => A::visit(k, &mut boxes.0, visitor),
            Some(k) => B::visit(k, &mut boxes.1, visitor),
        }
    }

    fn visit_pooled<W: PooledVisitor<P>>(
        k: usize,
        boxes: &mut Self::Boxes,
        pools: &mut Self::Pools,
        visitor: W,
    ) -> W::Output {
        match k.checked_sub(A::LEN) {
            None => A::visit_pooled(k, &mut boxes.0, &mut pools.0, visitor),
            Some(k) => B::visit_pooled(k, &mut boxes.1, &mut pools.1, visitor),
        }
    }

    fn heardof_position(component: TypeId) -> Option<usize> {
        A::heardof_position(component).or_else(|| Some(A::LEN + B::heardof_position(component)?))
    }
}

#[diagnostic::do_not_recommend]
impl<P, A: RoundTexts<P>, B: RoundTexts<P>> RoundTexts<P> for Chain<A, B> {
    fn texts() -> Vec<RoundSource> {
        [A::texts(), B::texts()].concat()
    }

    fn declare_messages(declarations: &mut Declarations) {
        A::declare_messages(declarations);
        B::declare_messages(declarations);
    }

    fn visit_components<V: ComponentVisitor>(visitor: &mut V) {
        A::visit_components(visitor);
        B::visit_components(visitor);
    }
}
