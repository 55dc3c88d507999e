//! The expansions of the methods of `Vec`, slices and arrays.

use super::Expanded;
use super::build::Site;
use super::iterators::item;
use crate::typed::{
    AdapterOp, ConsumerOp, Expr, IntegerOp, NewOp, PanicOp, SourceOp, StdVec, Ty, ValueOp, VecOp,
};
use heardof_model::ir::Op;

impl Site<'_> {
    pub(super) fn of_vec(&mut self, op: StdVec, operands: &[Expr]) -> Expanded {
        let (v, arg) = (|| operands[0].clone(), |k: usize| operands[k].clone());
        let len = self.call(VecOp::Len, [v()]);
        let zero = self.usize(0);
        Ok(match op {
            StdVec::IsEmpty => self.op(len, Op::Eq, zero),
            StdVec::First => self.call(VecOp::Get, [v(), zero]),
            StdVec::Contains => {
                let (items, is_it) = (
                    self.iterate(v())?,
                    self.closure("e", &item(&v()), |site, e| site.op(e, Op::Eq, arg(1))),
                );
                self.call(ConsumerOp::Any, [items, is_it])
            }
            StdVec::EndsWith => {
                let other = self.call(VecOp::Len, [arg(1)]);
                let (fits, from) =
                    (self.op(other.clone(), Op::Le, len.clone()), self.op(len, Op::Sub, other));
                let end = self.suffix(v(), from);
                let is_equal = self.op(end, Op::Eq, arg(1));
                self.op(fits, Op::And, is_equal)
            }
            StdVec::IsSorted => {
                let one = self.usize(1);
                let (later, in_order) =
                    (self.call(SourceOp::Range, [one, len]), self.neighbours(v(), Op::Le));
                self.call(ConsumerOp::All, [later, in_order])
            }
            StdVec::ToVec | StdVec::AsSlice => v(),
            StdVec::Iter | StdVec::IntoIter => self.iterate(v())?,
            StdVec::Keys => self.call(SourceOp::Range, [zero, len]),
            StdVec::Element => self.element(v(), arg(1)),
            StdVec::Windows => self.windows(v(), arg(1)),
            StdVec::SplitAt => {
                let halves = [self.prefix(v(), arg(1)), self.suffix(v(), arg(1))];
                self.tuple(halves)
            }
            StdVec::SplitFirst | StdVec::SplitLast => {
                let (one, last) = (self.usize(1), self.op_number(len.clone(), Op::Sub, 1));
                let pair = if op == StdVec::SplitFirst {
                    [self.call(VecOp::At, [v(), zero.clone()]), self.suffix(v(), one)]
                } else {
                    [self.call(VecOp::At, [v(), last.clone()]), self.prefix(v(), last)]
                };
                let has_elements = self.op(len, Op::Gt, zero);
                self.some_if(has_elements, self.tuple(pair))
            }
            StdVec::SliceFrom => self.suffix(v(), arg(1)),
            StdVec::GetSlice | StdVec::GetSliceFrom => {
                let to = operands.get(2).cloned().unwrap_or(len.clone());
                let (ordered, inside) =
                    (self.op(arg(1), Op::Le, to.clone()), self.op(to.clone(), Op::Le, len));
                let (exists, slice) =
                    (self.op(ordered, Op::And, inside), self.call(VecOp::Slice, [v(), arg(1), to]));
                self.some_if(exists, slice)
            }
            StdVec::GetSliceInclusive => {
                let to = self.op_number(arg(2), Op::Add, 1);
                let inside = self.op(arg(2), Op::Lt, len);
                let ordered = self.op(arg(1), Op::Le, to.clone());
                let exists = self.op(inside, Op::And, ordered);
                let slice = self.call(VecOp::Slice, [v(), arg(1), to]);
                self.some_if(exists, slice)
            }
            StdVec::Pop => {
                let one = self.usize(1);
                let shorter = self.call(IntegerOp::SaturatingSub, [len, one]);
                let (last, rest) = (self.call(VecOp::Last, [v()]), self.prefix(v(), shorter));
                self.exchange(last, v(), rest)
            }
            StdVec::Remove => {
                let next = self.op_number(arg(1), Op::Add, 1);
                let (removed, rest) =
                    (self.call(VecOp::At, [v(), arg(1)]), self.without(v(), arg(1), next));
                self.exchange(removed, v(), rest)
            }
            StdVec::SplitOff => {
                let (tail, head) = (self.suffix(v(), arg(1)), self.prefix(v(), arg(1)));
                self.exchange(tail, v(), head)
            }
            StdVec::Drain | StdVec::DrainFrom => {
                let to = operands.get(2).cloned().unwrap_or(len);
                let (drained, rest) = (
                    self.call(VecOp::Slice, [v(), arg(1), to.clone()]),
                    self.without(v(), arg(1), to),
                );
                let drained = self.exchange(drained, v(), rest);
                self.iterate(drained)?
            }
            StdVec::Push => {
                let single = self.call(NewOp::Vec, [arg(1)]);
                self.replace_by(VecOp::Concat, v(), single)
            }
            StdVec::Extend | StdVec::ExtendFromSlice => {
                let more = self.collect(arg(1), &v().ty)?;
                self.replace_by(VecOp::Concat, v(), more)
            }
            StdVec::Insert => {
                let (before, single, after) = (
                    self.prefix(v(), arg(1)),
                    self.call(NewOp::Vec, [arg(2)]),
                    self.suffix(v(), arg(1)),
                );
                let before = self.call(VecOp::Concat, [before, single]);
                let all = self.call(VecOp::Concat, [before, after]);
                self.assign(v(), all)
            }
            StdVec::Truncate => {
                let kept = self.call(ValueOp::Min, [arg(1), len]);
                let kept = self.prefix(v(), kept);
                self.assign(v(), kept)
            }
            StdVec::Clear => {
                let empty = self.call_as(NewOp::Vec, vec![], v().ty);
                self.assign(v(), empty)
            }
            StdVec::Resize => {
                let (kept, missing) = (
                    self.call(ValueOp::Min, [arg(1), len.clone()]),
                    self.call(IntegerOp::SaturatingSub, [arg(1), len]),
                );
                let parts = [self.prefix(v(), kept), self.call(NewOp::Repeat, [arg(2), missing])];
                let all = self.call(VecOp::Concat, parts);
                self.assign(v(), all)
            }
            StdVec::Swap => {
                let (a, b) =
                    (self.call(VecOp::At, [v(), arg(1)]), self.call(VecOp::At, [v(), arg(2)]));
                let half = self.call(VecOp::With, [v(), arg(1), b]);
                let swapped = self.call(VecOp::With, [half, arg(2), a]);
                self.assign(v(), swapped)
            }
            StdVec::Retain | StdVec::Reverse => {
                let (items, adapter) = (
                    self.iterate(v())?,
                    if op == StdVec::Retain { AdapterOp::Filter } else { AdapterOp::Rev },
                );
                let items =
                    self.call(adapter, std::iter::once(items).chain(operands.get(1).cloned()));
                let all = self.call(ConsumerOp::ToVec, [items]);
                self.assign(v(), all)
            }
            StdVec::Dedup => self.dedup(v())?,
            StdVec::Sort | StdVec::SortUnstable | StdVec::SortByKey => {
                let key = operands
                    .get(1)
                    .cloned()
                    .unwrap_or_else(|| self.closure("e", &item(&v()), |_, e| e));
                let sorted = self.sorted_by_key(v(), &key);
                self.assign(v(), sorted)
            }
            StdVec::SortBy | StdVec::SortUnstableBy => {
                let sorted = self.sorted_by(op, v(), &operands[1])?;
                self.assign(v(), sorted)
            }
        })
    }

    /// `place = op(place, argument)`
    fn replace_by(&mut self, op: VecOp, place: Expr, argument: Expr) -> Expr {
        let value = self.call(op, [place.clone(), argument]);
        self.assign(place, value)
    }

    /// `v[..to]`
    fn prefix(&mut self, v: Expr, to: Expr) -> Expr {
        let zero = self.usize(0);
        self.call(VecOp::Slice, [v, zero, to])
    }

    /// `v[from..]`
    fn suffix(&mut self, v: Expr, from: Expr) -> Expr {
        let len = self.call(VecOp::Len, [v.clone()]);
        self.call(VecOp::Slice, [v, from, len])
    }

    /// `v` without `v[from..to]`
    fn without(&mut self, v: Expr, from: Expr, to: Expr) -> Expr {
        let parts = [self.prefix(v.clone(), from), self.suffix(v, to)];
        self.call(VecOp::Concat, parts)
    }

    /// `|k| v[k - 1] op v[k]`
    fn neighbours(&mut self, v: Expr, op: Op) -> Expr {
        self.closure("k", &Ty::Nat, |site, k| {
            let before = site.op_number(k.clone(), Op::Sub, 1);
            let (a, b) = (site.call(VecOp::At, [v.clone(), before]), site.call(VecOp::At, [v, k]));
            site.op(a, op, b)
        })
    }

    /// `{ assert!(size > 0); (size..=v.len()).map(|end| v[end - size..end]) }`
    fn windows(&mut self, v: Expr, size: Expr) -> Expr {
        let (is_positive, failure) =
            (self.op_number(size.clone(), Op::Gt, 0), self.call(PanicOp::Assertion, []));
        self.run(self.choice(is_positive, self.unit(), failure));
        // The closure is lazy, and the body of a loop may change the variables that these are read
        // from.
        let (v, size) = (self.bind(v), self.bind(size));
        let len = self.call(VecOp::Len, [v.clone()]);
        let ends = self.call(SourceOp::RangeInclusive, [size.clone(), len]);
        let window = self.closure("end", &Ty::Nat, |site, end| {
            let start = site.op(end.clone(), Op::Sub, size);
            site.call(VecOp::Slice, [v, start, end])
        });
        self.call(AdapterOp::Map, [ends, window])
    }

    /// `v = v.iter().take(1).chain((1..v.len()).filter(|k| v[k - 1] != v[k]).map(|k|
    /// v[k])).collect()`
    fn dedup(&mut self, v: Expr) -> Expanded {
        let (one, len, items) =
            (self.usize(1), self.call(VecOp::Len, [v.clone()]), self.iterate(v.clone())?);
        let first = self.call(AdapterOp::Take, [items, one.clone()]);
        let (later, differs) =
            (self.call(SourceOp::Range, [one, len]), self.neighbours(v.clone(), Op::Ne));
        let element = self.closure("k", &Ty::Nat, |site, k| site.call(VecOp::At, [v.clone(), k]));
        let later = self.call(AdapterOp::Filter, [later, differs]);
        let later = self.call(AdapterOp::Map, [later, element]);
        let all = self.call(AdapterOp::Chain, [first, later]);
        let all = self.call(ConsumerOp::ToVec, [all]);
        Ok(self.assign(v, all))
    }
}
