//! The expansions of the methods of iterators and mailboxes, and the conversions between
//! collections and iterators.

use super::Expanded;
use super::build::{Site, parts};
use crate::sorts::item_of;
use crate::typed::{
    AdapterOp, Builtin, ConsumerOp, Expr, MailboxOp, MapOp, Node, OptionOp, Pattern, SetOp,
    SourceOp, StdIterator, StdMailbox, Ty,
};
use heardof_model::ir::Op;

/// The type of the items of an iterator or a collection.
pub(super) fn item(of: &Expr) -> Ty {
    item_of(&of.ty).unwrap_or(Ty::Unit)
}

impl Site<'_> {
    /// `IntoIterator::into_iter`
    pub(in crate::typed) fn iterate(&mut self, e: Expr) -> Expanded {
        let e = self.contents(e);
        let source = match &e.ty {
            ty if ty.as_iterator().is_some() => return Ok(e),
            ty if ty.as_sequence().is_some() => SourceOp::Vec,
            ty if ty.as_result().is_some() => {
                let value = self.ok(e);
                return self.iterate(value);
            }
            Ty::Option(_) => SourceOp::Option,
            Ty::Set(_) => SourceOp::Set,
            Ty::Map(..) => SourceOp::Map,
            Ty::Mailbox(_) => SourceOp::Mailbox,
            other => return Err(format!("`{other}` is neither a collection nor an iterator")),
        };
        Ok(self.call(source, [e]))
    }

    /// The receiver of a `method` of iterators that is called on a set. Refuses the calls whose
    /// result would differ from that with the collections of std.
    pub(in crate::typed) fn set_as_iterator(
        &mut self,
        set: Expr,
        method: &str,
        result: Option<&Ty>,
    ) -> Expanded {
        let mut origin = &set;
        while let Some([unfiltered, _]) = origin.call_of(SetOp::Filter) {
            origin = unfiltered;
        }

        let ignores_repeats =
            method == "collect" && result.is_some_and(|ty| ty.as_sequence().is_none());
        let refusal = match origin.node {
            Node::Builtin(Builtin::Map(MapOp::Values), _) if !ignores_repeats => {
                "`values` of a `Map` is a set, which has equal values only once; write \
                 `iter().map(|(_, value)| value)` instead"
            }
            Node::Builtin(Builtin::Set(SetOp::Map), _) if !ignores_repeats => {
                "`map` of a `Set` is a set, which has equal results only once; write \
                 `iter().map(..)` instead"
            }
            _ if method == "next" && set.variable().is_some() => {
                "`next` does not advance a set; write `first()`"
            }
            _ => return self.iterate(set),
        };
        Err(refusal.into())
    }

    /// The collection of type `ty` with the items of `e`. Of several values for one key, a `Map`
    /// keeps the first and a `BTreeMap` the last.
    pub(super) fn collect(&mut self, e: Expr, ty: &Ty) -> Expanded {
        let inner = ty.as_btree().unwrap_or(ty);
        let e = self.contents(e);
        let collected = if e.ty == *inner {
            e
        } else {
            let items = self.iterate(e)?;
            match inner {
                _ if inner.as_sequence().is_some() => self.call(ConsumerOp::ToVec, [items]),
                Ty::Set(_) => self.call(ConsumerOp::ToSet, [items]),
                _ => {
                    let items =
                        if ty.as_btree().is_some() { self.all_backwards(items) } else { items };
                    self.call_as(ConsumerOp::ToMap, vec![items], inner.clone())
                }
            }
        };
        Ok(if ty.as_btree().is_some() { self.btree(collected) } else { collected })
    }

    /// The items of a chain that Rust consumes forwards, from the last to the first.
    pub(super) fn all_backwards(&mut self, mut items: Expr) -> Expr {
        if self.depends_on_direction(&items) {
            let all = self.call(ConsumerOp::ToVec, [items]);
            items = self.call(SourceOp::Vec, [all]);
        }
        self.call(AdapterOp::Rev, [items])
    }

    /// Whether the reversed chain may call its closures for other items, and so miss a panic.
    pub(super) fn depends_on_direction(&self, chain: &Expr) -> bool {
        let may_call = |e: &Expr| {
            e.closure().is_some() || e.variable().is_some() && e.ty.as_iterator().is_some()
        };
        chain.any(&|e| match &e.node {
            Node::Var(variable) => self.builder.directed.contains(variable),
            Node::Builtin(
                Builtin::Adapter(
                    AdapterOp::Skip | AdapterOp::Take | AdapterOp::StepBy | AdapterOp::Zip,
                ),
                _,
            ) => e.any(&may_call),
            _ => false,
        })
    }

    /// A statement whose value is dropped. An iterator is made, but yields nothing.
    pub(super) fn discarded(&mut self, statement: Expr) -> Expr {
        if statement.ty.as_iterator().is_none() {
            return statement;
        }
        let zero = self.usize(0);
        let nothing = self.call(AdapterOp::Take, [statement, zero]);
        self.call(ConsumerOp::Count, [nothing])
    }

    /// `pairs.map(|pair| pair.index)`
    pub(super) fn column(&mut self, pairs: Expr, index: usize) -> Expr {
        let part = self.closure("pair", &item(&pairs), |site, pair| site.item(pair, index));
        self.call(AdapterOp::Map, [pairs, part])
    }

    pub(super) fn of_iterator(
        &mut self,
        op: StdIterator,
        operands: Vec<Expr>,
        ty: &Ty,
    ) -> Expanded {
        let mut operands = operands.into_iter();
        let (items, argument) = (
            operands.next().unwrap_or_else(|| self.unit()),
            operands.next().unwrap_or_else(|| self.unit()),
        );
        Ok(match op {
            StdIterator::IntoIter | StdIterator::Copied => items,
            StdIterator::MaxBy | StdIterator::MinBy => self.extreme_by(op, items, &argument, ty)?,
            StdIterator::Zip | StdIterator::Chain => {
                let other = self.iterate(argument)?;
                self.call(
                    if op == StdIterator::Zip { AdapterOp::Zip } else { AdapterOp::Chain },
                    [items, other],
                )
            }
            StdIterator::FlatMap => {
                let (params, body) = parts(&argument);
                let body = self.iterate(body)?;
                self.call(AdapterOp::FlatMap, [items, self.lambda(params, body)])
            }
            StdIterator::Flatten => {
                let (pattern, inner) = self.fresh("inner", &item(&items));
                let params = vec![(pattern, inner.ty.clone())];
                if matches!(inner.ty, Ty::Option(_)) {
                    self.call(AdapterOp::FilterMap, [items, self.lambda(params, inner)])
                } else {
                    let body = self.iterate(inner)?;
                    self.call(AdapterOp::FlatMap, [items, self.lambda(params, body)])
                }
            }
            StdIterator::Find => self.first_after(AdapterOp::Filter, vec![items, argument]),
            StdIterator::FindMap => self.first_after(AdapterOp::FilterMap, vec![items, argument]),
            StdIterator::Nth => self.first_after(AdapterOp::Skip, vec![items, argument]),
            StdIterator::NextBack => self.first_after(AdapterOp::Rev, vec![items]),
            StdIterator::Position | StdIterator::Rposition => {
                let numbered = self.call(AdapterOp::Enumerate, [items]);
                let numbered = if op == StdIterator::Rposition {
                    self.call(AdapterOp::Rev, [numbered])
                } else {
                    numbered
                };
                let (params, test) = parts(&argument);
                let pattern = Pattern::Tuple(
                    std::iter::once(Pattern::Wild)
                        .chain(params.into_iter().map(|(pattern, _)| pattern))
                        .collect(),
                );
                let test = self.lambda(vec![(pattern, item(&numbered))], test);
                let matching = self.call(AdapterOp::Filter, [numbered, test]);
                let positions = self.column(matching, 0);
                self.call(ConsumerOp::Next, [positions])
            }
            StdIterator::Reduce => self.reduce(items, &argument, ty),
            StdIterator::Collect => self.collect(items, ty)?,
            StdIterator::Contains | StdIterator::IsEmpty => self.of_range(op, items, argument)?,
        })
    }

    fn first_after(&mut self, adapter: AdapterOp, operands: Vec<Expr>) -> Expr {
        let adapted = self.call(adapter, operands);
        self.call(ConsumerOp::Next, [adapted])
    }

    /// `items.fold(None, |so_far, next| Some(match so_far { Some(a) => { let b = next; body }, None
    /// => next }))`
    pub(super) fn reduce(&mut self, items: Expr, closure: &Expr, ty: &Ty) -> Expr {
        let (mut params, body) = parts(closure);
        let ((right, item), (left, _)) = (params.remove(1), params.remove(0));
        let ((so_far_pattern, so_far), (next_pattern, next)) =
            (self.fresh("so_far", ty), self.fresh("next", &item));
        let combined = self.nested(|site| {
            site.run(site.node(Node::Let(right, Box::new(next.clone())), Ty::Unit));
            body
        });
        let step = self.some(self.if_some(so_far, left, combined, next));
        self.call(
            ConsumerOp::Fold,
            [
                items,
                self.none(ty),
                self.lambda(vec![(so_far_pattern, ty.clone()), (next_pattern, item)], step),
            ],
        )
    }

    fn of_range(&mut self, op: StdIterator, range: Expr, argument: Expr) -> Expanded {
        let (below, bounds) = match range.node {
            Node::Builtin(Builtin::Source(SourceOp::Range), bounds) => (Op::Lt, bounds),
            Node::Builtin(Builtin::Source(SourceOp::RangeInclusive), bounds) => (Op::Le, bounds),
            _ => return Err("only a range `a..b` has this method; write `any(..)`".into()),
        };
        let operands = self.evaluated(bounds.into_iter().chain([argument]).collect(), &[])?;
        let [from, to, value] = [0, 1, 2].map(|k| operands[k].clone());
        if op == StdIterator::IsEmpty {
            let has_items = self.op(from, below, to);
            return Ok(self.not(has_items));
        }
        let (lower, upper) = (self.op(from, Op::Le, value.clone()), self.op(value, below, to));
        Ok(self.op(lower, Op::And, upper))
    }

    pub(super) fn of_mailbox(&mut self, op: StdMailbox, mut operands: Vec<Expr>) -> Expanded {
        let mailbox = operands.remove(0);
        Ok(match op {
            StdMailbox::Get => self.call(MailboxOp::From, [mailbox, operands.remove(0)]),
            StdMailbox::ContainsKey => {
                let message = self.call(MailboxOp::From, [mailbox, operands.remove(0)]);
                self.call(OptionOp::IsSome, [message])
            }
            StdMailbox::Iter => self.iterate(mailbox)?,
            StdMailbox::Values => {
                let pairs = self.iterate(mailbox)?;
                self.column(pairs, 1)
            }
            StdMailbox::Filter => {
                let (mut params, test) = parts(&operands[0]);
                let (pattern, ty) = params.remove(0);
                let kept = self.closure("m", &ty, |site, message| {
                    site.run(site.node(Node::Let(pattern, Box::new(message.clone())), Ty::Unit));
                    site.some_if(test, message)
                });
                self.call(MailboxOp::Map, [mailbox, kept])
            }
        })
    }
}
