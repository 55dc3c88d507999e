//! Removes `Reverse` from keys and comparisons. Any `Reverse` that remains is an error.
//!
//! Example: `v.sort_by_key(|e| Reverse(e.term))` reverses `v`, sorts it by `e.term`, and reverses
//! it again, so that equal elements keep their order.

use super::Expanded;
use super::build::{Site, member, parts};
use crate::typed::{
    AdapterOp, Builtin, Constructor, ConsumerOp, Effects, Expr, MailboxOp, MapOp, Node, OptionOp,
    PhaseOp, PidOp, SetOp, SourceOp, VecOp,
};

/// `Reverse(key)`, until an expansion removes it.
pub(in crate::typed) const REVERSED: Constructor = Constructor::Struct("$reverse");

#[derive(Clone, Copy, PartialEq)]
enum Direction {
    Ascending,
    Descending,
}

impl Site<'_> {
    /// The key with the opposite order.
    pub(super) fn reversed(&self, key: &Expr) -> Expr {
        unreversed(key).cloned().unwrap_or_else(|| {
            self.node(
                Node::Construct(REVERSED, vec![(member(0), key.clone())], None),
                key.ty.clone(),
            )
        })
    }

    /// The result of `sort_by_key`.
    pub(super) fn sorted_by_key(&mut self, mut v: Expr, key: &Expr) -> Expr {
        let (key, directions) = without_reversals(key);
        if let [direction] = directions[..] {
            return self.sorted(v, key, direction);
        }

        // Each pass is stable, so the most significant part of the key comes last.
        let (params, tuple) = parts(&key);
        for (index, direction) in directions.into_iter().enumerate().rev() {
            let part = self.lambda(params.clone(), self.item(tuple.clone(), index));
            v = self.sorted(v, part, direction);
        }
        v
    }

    /// `max_by_key` of an iterator or a mailbox, or `min_by_key` of an iterator.
    pub(super) fn extreme_by_key(&mut self, op: Builtin, mut operands: Vec<Expr>) -> Expanded {
        let items = operands.remove(0);
        let (key, directions) = without_reversals(&operands[0]);
        let is_max = op == ConsumerOp::MaxByKey.into();

        Ok(match (op, directions.as_slice()) {
            (_, [Direction::Ascending]) => self.call(op, [items, key]),
            (Builtin::Mailbox(_), [Direction::Descending]) => {
                self.call(MailboxOp::MinByKey, [items, key])
            }
            (Builtin::Mailbox(_), _) => {
                return Err("a mailbox takes `Reverse` only around the whole key; write \
                            `values().max_by_key(..)`"
                    .into());
            }
            // Of equal keys, the maximum is the last and the minimum the first.
            (_, [Direction::Descending]) => {
                let items = self.all_backwards(items);
                self.call(
                    if is_max { ConsumerOp::MinByKey } else { ConsumerOp::MaxByKey },
                    [items, key],
                )
            }
            _ => {
                let all = self.call(ConsumerOp::ToVec, [items]);
                let sorted = self.sorted_by_key(all, &operands[0]);
                let mut sorted = self.call(SourceOp::Vec, [sorted]);
                if is_max {
                    sorted = self.call(AdapterOp::Rev, [sorted]);
                }

                // Sorting does not evaluate the key of a single item, which may panic.
                let one = self.usize(1);
                let best = self.call(AdapterOp::Take, [sorted, one]);
                self.call(op, [best, key])
            }
        })
    }

    fn sorted(&mut self, v: Expr, key: Expr, direction: Direction) -> Expr {
        let v = self.directed(v, direction);
        let sorted = self.call(VecOp::Sorted, [v, key]);
        self.directed(sorted, direction)
    }

    fn directed(&mut self, v: Expr, direction: Direction) -> Expr {
        if direction == Direction::Ascending {
            return v;
        }
        let items = self.call(SourceOp::Vec, [v]);
        let backwards = self.call(AdapterOp::Rev, [items]);
        self.call(ConsumerOp::ToVec, [backwards])
    }
}

/// Whether the call needs [`Site::extreme_by_key`].
pub(super) fn selects_by_reversed_key(op: Builtin, operands: &[Expr]) -> bool {
    matches!(
        op,
        Builtin::Consumer(ConsumerOp::MaxByKey | ConsumerOp::MinByKey)
            | Builtin::Mailbox(MailboxOp::MaxByKey)
    ) && operands[1].any(&|e| unreversed(e).is_some())
}

/// Turns `(a, Reverse(b)) < (c, Reverse(d))` into `(a, d) < (c, b)`.
pub(super) fn cancel_reversals(left: &mut Expr, right: &mut Expr) {
    // The exchange alters the order of evaluation.
    let is_ordered = |e: &Expr| e.effects().intersects(Effects::ASSIGNS.union(Effects::CHOICE));
    if is_ordered(left) || is_ordered(right) {
        return;
    }

    if let (Some(first), Some(second)) = (unreversed(left), unreversed(right)) {
        (*left, *right) = (second.clone(), first.clone());
    } else if let (Node::Tuple(first), Node::Tuple(second)) = (&mut left.node, &mut right.node) {
        first.iter_mut().zip(second).for_each(|(first, second)| cancel_reversals(first, second));
        // The effects of a tuple are those of its parts.
        for tuple in [left, right] {
            *tuple = Expr::new(tuple.node.clone(), tuple.ty.clone(), tuple.at);
        }
    }
}

/// The `key` of `Reverse(key)`.
pub(super) fn unreversed(e: &Expr) -> Option<&Expr> {
    if let Node::Construct(REVERSED, fields, _) = &e.node { Some(&fields[0].1) } else { None }
}

/// Whether a key certainly does not panic.
pub(super) fn is_total(key: &Expr) -> bool {
    let is_own_total = match key.node {
        Node::Var(_) | Node::Field(..) | Node::Tuple(_) | Node::Not(_) | Node::Construct(..) => {
            true
        }
        Node::Builtin(op, _) => matches!(
            op,
            Builtin::Vec(VecOp::Len | VecOp::Last)
                | Builtin::Set(SetOp::Len)
                | Builtin::Map(MapOp::Len | MapOp::Get)
                | Builtin::Option(OptionOp::IsSome | OptionOp::IsNone)
                | Builtin::Pid(PidOp::Index)
                | Builtin::Phase(PhaseOp::Number)
        ),
        _ => false,
    };
    is_own_total && key.children().into_iter().all(is_total)
}

/// The closure without `Reverse` in its result. There is one direction for the whole result, or
/// one for each part of the tuple if they differ.
fn without_reversals(closure: &Expr) -> (Expr, Vec<Direction>) {
    fn strip(key: &mut Expr) -> Direction {
        let Some(inner) = unreversed(key) else { return Direction::Ascending };
        *key = inner.clone();
        Direction::Descending
    }

    fn of_result(e: &mut Expr) -> Vec<Direction> {
        match &mut e.node {
            Node::Lambda(lambda) => of_result(&mut lambda.body),
            Node::Block(statements) => {
                statements.last_mut().map_or(vec![Direction::Ascending], of_result)
            }
            Node::Tuple(keys) if !keys.is_empty() => keys.iter_mut().map(strip).collect(),
            _ => vec![strip(e)],
        }
    }

    let mut closure = closure.clone();
    let mut directions = of_result(&mut closure);
    if directions.iter().all(|direction| *direction == directions[0]) {
        directions.truncate(1);
    }
    (closure, directions)
}
