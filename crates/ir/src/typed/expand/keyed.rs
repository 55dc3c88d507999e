//! The expansions of the methods of `Set`, `Map`, `BTreeSet` and `BTreeMap`.

use super::Expanded;
use super::build::{Site, parts};
use super::iterators::item;
use crate::typed::{
    AdapterOp, Builtin, ConsumerOp, Expr, MapOp, OptionOp, Pattern, SetOp, StdBTreeMap,
    StdBTreeSet, StdMap, StdSet,
};
use crate::typed::{Derived, Node, PanicOp, Parameter, Ty, Type};
use heardof_model::ir::Op;

impl Site<'_> {
    pub(super) fn of_set(&mut self, op: StdSet, operands: &[Expr]) -> Expanded {
        let (set, arg) = (|| operands[0].clone(), || operands[1].clone());
        let changed = match op {
            StdSet::Iter | StdSet::IntoIter => return self.iterate(set()),
            StdSet::Last => return self.end(ConsumerOp::Max, set()),
            StdSet::IsSuperset => return Ok(self.call(SetOp::IsSubset, [arg(), set()])),
            StdSet::IsDisjoint => {
                let common = self.call(SetOp::Intersection, [set(), arg()]);
                return Ok(self.call(SetOp::IsEmpty, [common]));
            }
            StdSet::Clear => self.empty(&set().ty).ok_or("not a set")?,
            StdSet::Retain => self.call(SetOp::Filter, [set(), arg()]),
            StdSet::Extend => {
                let more = self.collect(arg(), &set().ty)?;
                self.call(SetOp::Union, [set(), more])
            }
        };
        Ok(self.assign(set(), changed))
    }

    pub(super) fn of_map(&mut self, op: StdMap, operands: &[Expr]) -> Expanded {
        let (map, arg) = (|| operands[0].clone(), || operands[1].clone());
        let changed = match op {
            StdMap::Iter | StdMap::IntoIter => return self.iterate(map()),
            StdMap::BorrowedKeys => {
                let keys = self.call(MapOp::Keys, [map()]);
                return self.iterate(keys);
            }
            StdMap::Element => {
                let value = self.element(map(), arg());
                return Ok(self.tuple([arg(), value]));
            }
            StdMap::FirstKeyValue => return self.end(ConsumerOp::Next, map()),
            StdMap::LastKeyValue => return self.end(ConsumerOp::Last, map()),
            StdMap::ContainsKey => {
                let found = self.call(MapOp::Get, [map(), arg()]);
                return Ok(self.call(OptionOp::IsSome, [found]));
            }
            StdMap::Clear => self.empty(&map().ty).ok_or("not a map")?,
            StdMap::Retain => {
                let (params, test) = parts(&operands[1]);
                let pair = Pattern::Tuple(params.into_iter().map(|(pattern, _)| pattern).collect());
                let (entries, test) =
                    (self.iterate(map())?, self.lambda(vec![(pair, item(&map()))], test));
                let kept = self.call(AdapterOp::Filter, [entries, test]);
                self.collect(kept, &map().ty)?
            }
            StdMap::Extend => {
                // Later entries overwrite earlier ones, as in a `BTreeMap`.
                let mut more = self.contents(arg());
                if more.ty != map().ty {
                    let entries = self.iterate(more)?;
                    let latest_first = self.all_backwards(entries);
                    more = self.collect(latest_first, &map().ty)?;
                }
                self.call(MapOp::Merge, [more, map()])
            }
        };
        Ok(self.assign(map(), changed))
    }

    pub(super) fn of_btree_set(&mut self, op: StdBTreeSet, operands: &[Expr]) -> Expanded {
        let operands = self.unwrapped(
            operands,
            Derived::from(op).signature().parameters
                == [Parameter::Arg(Type::Ref(&Type::BTreeSet(&Type::A)))],
        );
        let primitive = |site: &mut Self, op: SetOp| site.call(op, operands.iter().cloned());
        let iterated = |site: &mut Self, op: SetOp| {
            let set = primitive(site, op);
            site.iterate(set)
        };
        match op {
            StdBTreeSet::Len => Ok(primitive(self, SetOp::Len)),
            StdBTreeSet::IsEmpty => Ok(primitive(self, SetOp::IsEmpty)),
            StdBTreeSet::Contains => Ok(primitive(self, SetOp::Contains)),
            StdBTreeSet::First => Ok(primitive(self, SetOp::First)),
            StdBTreeSet::IsSubset => Ok(primitive(self, SetOp::IsSubset)),
            StdBTreeSet::Union => iterated(self, SetOp::Union),
            StdBTreeSet::Intersection => iterated(self, SetOp::Intersection),
            StdBTreeSet::Difference => iterated(self, SetOp::Difference),
            StdBTreeSet::Between => self.range(&operands, &[Op::Ge, Op::Le]),
            StdBTreeSet::From => self.range(&operands, &[Op::Ge]),
            StdBTreeSet::Until => self.range(&operands, &[Op::Le]),
            StdBTreeSet::Last => self.of_set(StdSet::Last, &operands),
            StdBTreeSet::Iter | StdBTreeSet::IntoIter => self.of_set(StdSet::Iter, &operands),
            StdBTreeSet::IsSuperset => self.of_set(StdSet::IsSuperset, &operands),
            StdBTreeSet::IsDisjoint => self.of_set(StdSet::IsDisjoint, &operands),
            StdBTreeSet::Clear => self.of_set(StdSet::Clear, &operands),
            StdBTreeSet::Retain => self.of_set(StdSet::Retain, &operands),
            StdBTreeSet::Extend => self.of_set(StdSet::Extend, &operands),
            StdBTreeSet::Insert => {
                let was_there = primitive(self, SetOp::Contains);
                Ok(self.before_change(self.not(was_there), SetOp::Insert, &operands))
            }
            StdBTreeSet::Remove => {
                let was_there = primitive(self, SetOp::Contains);
                Ok(self.before_change(was_there, SetOp::Remove, &operands))
            }
            StdBTreeSet::PopFirst => {
                let first = primitive(self, SetOp::First);
                Ok(self.popped(first, |site, element| {
                    site.change(SetOp::Remove, operands[0].clone(), &[element])
                }))
            }
        }
    }

    pub(super) fn of_btree_map(&mut self, op: StdBTreeMap, operands: &[Expr]) -> Expanded {
        let operands = self.unwrapped(operands, false);
        let primitive =
            |site: &mut Self, op: MapOp| site.call(op, operands.iter().take(2).cloned());
        match op {
            StdBTreeMap::Len => Ok(primitive(self, MapOp::Len)),
            StdBTreeMap::IsEmpty => Ok(primitive(self, MapOp::IsEmpty)),
            StdBTreeMap::Get => Ok(primitive(self, MapOp::Get)),
            StdBTreeMap::Between => self.range(&operands, &[Op::Ge, Op::Le]),
            StdBTreeMap::From => self.range(&operands, &[Op::Ge]),
            StdBTreeMap::Until => self.range(&operands, &[Op::Le]),
            StdBTreeMap::ContainsKey => self.of_map(StdMap::ContainsKey, &operands),
            StdBTreeMap::FirstKeyValue => self.of_map(StdMap::FirstKeyValue, &operands),
            StdBTreeMap::LastKeyValue => self.of_map(StdMap::LastKeyValue, &operands),
            StdBTreeMap::Iter | StdBTreeMap::IntoIter => self.of_map(StdMap::Iter, &operands),
            StdBTreeMap::Clear => self.of_map(StdMap::Clear, &operands),
            StdBTreeMap::Retain => self.of_map(StdMap::Retain, &operands),
            StdBTreeMap::Extend => self.of_map(StdMap::Extend, &operands),
            StdBTreeMap::Keys | StdBTreeMap::IntoKeys | StdBTreeMap::BorrowedKeys => {
                self.of_map(StdMap::BorrowedKeys, &operands)
            }
            StdBTreeMap::Element => self.of_map(StdMap::Element, &operands),
            StdBTreeMap::Values | StdBTreeMap::IntoValues => {
                let entries = self.iterate(operands[0].clone())?;
                Ok(self.column(entries, 1))
            }
            StdBTreeMap::Insert | StdBTreeMap::Remove => {
                let old = primitive(self, MapOp::Get);
                Ok(self.before_change(
                    old,
                    if op == StdBTreeMap::Insert { MapOp::Insert } else { MapOp::Remove },
                    &operands,
                ))
            }
            StdBTreeMap::PopFirst => {
                let first = self.of_map(StdMap::FirstKeyValue, &operands)?;
                Ok(self.popped(first, |site, entry| {
                    site.change(MapOp::Remove, operands[0].clone(), &[site.item(entry, 0)])
                }))
            }
        }
    }

    /// `range`, as a filter. `sides` has the comparison of a key with each bound, if that is
    /// included.
    fn range(&mut self, operands: &[Expr], sides: &[Op]) -> Expanded {
        let mut tests = vec![];
        for (side, bound) in sides.iter().zip(operands[1..].chunks(2)) {
            let op = match (side, &bound[1].node) {
                (_, Node::Bool(true)) => *side,
                (Op::Ge, Node::Bool(false)) => Op::Gt,
                (_, Node::Bool(false)) => Op::Lt,
                _ => return Err("the kind of a bound must be written in the call".into()),
            };
            // The filter runs later, and the code in between may change a variable in the bound.
            tests.push((op, self.bind(bound[0].clone())));
        }

        if let [(after, start), (before, end)] = tests.as_slice() {
            let order = if (*after, *before) == (Op::Gt, Op::Lt) { Op::Lt } else { Op::Le };
            let is_ordered = self.op(start.clone(), order, end.clone());
            // The operand tells this assertion from those of the user.
            let failure = self.call(PanicOp::Assertion, [self.unit()]);
            self.run(self.choice(is_ordered, self.unit(), failure));
        }

        let is_map = matches!(operands[0].ty, Ty::Map(..));
        let items = self.iterate(operands[0].clone())?;
        let is_inside = self.closure("item", &item(&items), |site, item| {
            let key = if is_map { site.item(item, 0) } else { item };
            let mut parts = vec![];
            for (op, bound) in tests {
                parts.push(site.op(key.clone(), op, bound));
            }
            let all = parts.into_iter().reduce(|first, second| site.op(first, Op::And, second));
            all.expect("each row of `range` has a bound")
        });
        Ok(self.call(AdapterOp::Filter, [items, is_inside]))
    }

    /// The operands with the contents of the receiver, and with those of the argument if it is a
    /// collection of the same type.
    fn unwrapped(&self, operands: &[Expr], has_other: bool) -> Vec<Expr> {
        let unwrap = |(k, operand): (usize, &Expr)| {
            if k == 0 || has_other { self.contents(operand.clone()) } else { operand.clone() }
        };
        operands.iter().enumerate().map(unwrap).collect()
    }

    fn end(&mut self, consumer: ConsumerOp, collection: Expr) -> Expanded {
        let items = self.iterate(collection)?;
        Ok(self.call(consumer, [items]))
    }

    /// The value that `result` has before `op` changes the first operand.
    fn before_change(&mut self, result: Expr, op: impl Into<Builtin>, operands: &[Expr]) -> Expr {
        let result = self.bind(result);
        let change = self.change(op, operands[0].clone(), &operands[1..]);
        self.run(change);
        result
    }

    /// The option `first`, after `remove` has run for its value.
    fn popped(&mut self, first: Expr, remove: impl FnOnce(&mut Self, Expr) -> Expr) -> Expr {
        let first = self.bind(first);
        let (pattern, value) = self.fresh("first", &item(&first));
        let removal = self.nested(|site| remove(site, value));
        self.run(self.if_some(first.clone(), pattern, removal, self.unit()));
        first
    }
}
