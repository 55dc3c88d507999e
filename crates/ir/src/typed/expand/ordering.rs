//! The expansions of `cmp`, of the methods of `Ordering`, and of operations with a comparator.
//!
//! Rust does not specify how it sorts with a comparator that is no total order. So `sort_by` takes
//! only comparisons of keys. Example: `|a, b| b.term.cmp(&a.term).then(a.id.cmp(&b.id))` is the key
//! `|a| (Reverse(a.term), a.id)`.

use super::Expanded;
use super::build::{Site, parts};
use super::sort_keys::{cancel_reversals, is_total, unreversed};
use crate::sorts::ordering::{ORDERING, VARIANTS};
use crate::typed::{
    Constructor, ConsumerOp, Expr, Node, Pattern, StdIterator, StdOrdering, StdVec, Ty, Variable,
};
use heardof_model::ir::Op;
use std::cmp::Ordering;

// An expansion begins with the `let` of one of these variables, by which `keys` recognises it.
const COMPARED: &str = "compared";
const INVERTED: &str = "inverted";
const DECISIVE: &str = "decisive";

impl Site<'_> {
    /// `left.cmp(&right)`
    pub(super) fn compare(&mut self, mut left: Expr, mut right: Expr) -> Expr {
        cancel_reversals(&mut left, &mut right);
        let left = self.bind_as(COMPARED, left);
        let right = self.bind(right);

        let is_less = self.op(left.clone(), Op::Lt, right.clone());
        let is_equal = self.op(left, Op::Eq, right);
        self.three_way(is_less, is_equal)
    }

    pub(super) fn of_ordering(&mut self, op: StdOrdering, mut operands: Vec<Expr>) -> Expr {
        let first = operands.remove(0);
        match op {
            StdOrdering::IsEq => self.test(first, Op::Eq, Ordering::Equal),
            StdOrdering::IsNe => self.test(first, Op::Ne, Ordering::Equal),
            StdOrdering::IsLt => self.test(first, Op::Eq, Ordering::Less),
            StdOrdering::IsGe => self.test(first, Op::Ne, Ordering::Less),
            StdOrdering::IsGt => self.test(first, Op::Eq, Ordering::Greater),
            StdOrdering::IsLe => self.test(first, Op::Ne, Ordering::Greater),
            StdOrdering::Reverse => {
                let first = self.bind_as(INVERTED, first);
                let is_less = self.test(first.clone(), Op::Eq, Ordering::Greater);
                let is_equal = self.test(first, Op::Eq, Ordering::Equal);
                self.three_way(is_less, is_equal)
            }
            StdOrdering::Then | StdOrdering::ThenWith => {
                let first = self.bind_as(DECISIVE, first);
                let second = if op == StdOrdering::Then {
                    self.bind(operands.remove(0))
                } else {
                    parts(&operands[0]).1
                };
                let is_tie = self.test(first.clone(), Op::Eq, Ordering::Equal);
                self.choice(is_tie, second, first)
            }
        }
    }

    /// The result of `sort_by` or `sort_unstable_by`.
    pub(super) fn sorted_by(&mut self, op: StdVec, v: Expr, comparator: &Expr) -> Expanded {
        let (parameter, keys) = self.keys_of(comparator).ok_or(
            "the tools cannot tell that this closure is a total order; compare the same key of \
             both elements, as in `|a, b| b.x.cmp(&a.x).then(a.y.cmp(&b.y))`, or write `sort_by_key`",
        )?;

        let is_element = |key: &Expr| matches!(&parameter.0, Pattern::Bind(element) if unreversed(key).unwrap_or(key).variable() == Some(element));
        if op == StdVec::SortUnstableBy && !keys.iter().any(is_element) {
            return Err(
                "the order of elements with equal keys is unspecified; write `sort_by`".into()
            );
        }

        let key = self.lambda(vec![parameter], self.joined(keys));
        Ok(self.sorted_by_key(v, &key))
    }

    /// `max_by` keeps the last of equal items, and `min_by` the first.
    pub(super) fn extreme_by(
        &mut self,
        op: StdIterator,
        items: Expr,
        comparator: &Expr,
        ty: &Ty,
    ) -> Expanded {
        let is_max = op == StdIterator::MaxBy;
        // Unlike a comparator, a key is evaluated for a single item too.
        if let Some((parameter, keys)) = self.keys_of(comparator)
            && keys.iter().all(is_total)
        {
            let key = self.lambda(vec![parameter], self.joined(keys));
            let op = if is_max { ConsumerOp::MaxByKey } else { ConsumerOp::MinByKey };
            return self.extreme_by_key(op.into(), vec![items, key]);
        }

        let (written, order) = parts(comparator);
        let mut params = vec![];
        let body = self.nested(|site| {
            let mut pair = vec![];
            for (pattern, ty) in written {
                let (parameter, item) = site.fresh("item", &ty);
                site.run(site.node(Node::Let(pattern, Box::new(item.clone())), Ty::Unit));
                params.push((parameter, ty));
                pair.push(item);
            }
            let keeps_earlier =
                site.test(order, if is_max { Op::Eq } else { Op::Ne }, Ordering::Greater);
            site.choice(keeps_earlier, pair.remove(0), pair.remove(0))
        });
        Ok(self.reduce(items, &self.lambda(params, body), ty))
    }

    /// The first parameter of a comparator, and the keys of it that are compared, in order.
    fn keys_of(&self, comparator: &Expr) -> Option<((Pattern, Ty), Vec<Expr>)> {
        let lambda = comparator.closure()?;
        let [first, second] = lambda.params.as_slice() else { return None };
        let twins = twins(&first.0, &second.0)?;
        Some((first.clone(), self.keys(&lambda.body, &twins)?))
    }

    fn keys(&self, order: &Expr, twins: &[Twin<'_>]) -> Option<Vec<Expr>> {
        let Node::Block(statements) = &order.node else { return None };
        let [first, second, ..] = statements.as_slice() else { return None };
        let Node::Let(Pattern::Bind(mark), first) = &first.node else { return None };

        let rest = match (mark.name.strip_prefix('$')?, &second.node) {
            (COMPARED, Node::Let(_, second)) => return self.compared_keys(first, second, twins),
            (INVERTED, _) => {
                return Some(
                    self.keys(first, twins)?.iter().map(|key| self.reversed(key)).collect(),
                );
            }
            (DECISIVE, Node::Let(_, eager)) => self.keys(eager, twins)?,
            // A key is evaluated for every element, and `then_with` only after a tie.
            (DECISIVE, Node::If(_, lazy, _)) => {
                self.keys(lazy, twins).filter(|keys| keys.iter().all(is_total))?
            }
            _ => return None,
        };
        Some([self.keys(first, twins)?, rest].concat())
    }

    fn compared_keys(&self, left: &Expr, right: &Expr, twins: &[Twin<'_>]) -> Option<Vec<Expr>> {
        if are_mirrored(left, right, twins) {
            return Some(vec![left.clone()]);
        }
        if are_mirrored(right, left, twins) {
            return Some(vec![self.reversed(right)]);
        }

        let (Node::Tuple(left), Node::Tuple(right)) = (&left.node, &right.node) else {
            return None;
        };
        let mut keys = vec![];
        for (left, right) in left.iter().zip(right) {
            keys.extend(self.compared_keys(left, right, twins)?);
        }
        Some(keys)
    }

    fn joined(&self, mut keys: Vec<Expr>) -> Expr {
        if keys.len() == 1 { keys.remove(0) } else { self.tuple(keys) }
    }

    fn three_way(&self, is_less: Expr, is_equal: Expr) -> Expr {
        let otherwise =
            self.choice(is_equal, self.ordering(Ordering::Equal), self.ordering(Ordering::Greater));
        self.choice(is_less, self.ordering(Ordering::Less), otherwise)
    }

    fn test(&mut self, order: Expr, op: Op, value: Ordering) -> Expr {
        self.op(order, op, self.ordering(value))
    }

    fn ordering(&self, value: Ordering) -> Expr {
        let index = usize::from(value.is_ge()) + usize::from(value.is_gt());
        let variant = Constructor::Variant { of: ORDERING, index, name: VARIANTS[index] };
        self.node(Node::Construct(variant, vec![], None), Ty::Named(ORDERING))
    }
}

/// The variables for one part of the first element and of the second.
type Twin<'a> = (&'a Variable, &'a Variable);

/// The variables of two patterns that have the same shape.
fn twins<'a>(first: &'a Pattern, second: &'a Pattern) -> Option<Vec<Twin<'a>>> {
    match (first, second) {
        (Pattern::Wild, Pattern::Wild) => Some(vec![]),
        (Pattern::Bind(first), Pattern::Bind(second)) => Some(vec![(first, second)]),
        (Pattern::Tuple(first), Pattern::Tuple(second)) => {
            let mut all = vec![];
            for (first, second) in first.iter().zip(second) {
                all.extend(twins(first, second)?);
            }
            Some(all)
        }
        _ => None,
    }
}

/// Whether `key` is a function of the first element, and `other` the same function of the second.
fn are_mirrored(key: &Expr, other: &Expr, twins: &[Twin<'_>]) -> bool {
    let mirrored = key.clone().rewritten(&mut |e| match twins
        .iter()
        .find(|(first, _)| e.variable() == Some(first))
    {
        Some((_, second)) => Expr::new(Node::Var((*second).clone()), e.ty, e.at),
        None => e,
    });
    mirrored == *other && !twins.iter().any(|(_, second)| key.mentions(second))
}
