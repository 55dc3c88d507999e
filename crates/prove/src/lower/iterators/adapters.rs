//! Iterator adapters, and the positions and lengths that they need.
//!
//! The position of an item is the number of items before it: a difference in a span without gaps,
//! and otherwise a cardinality.
//!
//! Worked example: `a.iter().zip(b).take_while(|(x, y)| x == y)` has the span `0 < k ≤ end − 1`,
//! where the axiom of `end` says that it is the first place at which the sequences differ or one
//! has ended.

use super::segment::{greatest, least};
use super::{Segment, Span, Stream, entries};
use crate::lower::arithmetic::Operation;
use crate::lower::eval::{Eval, closure};
use crate::lower::members::{Candidates, Side};
use crate::lower::substitute::{minus, sum};
use crate::lower::value::{Piece, Sequence, Value, is_place, is_true};
use crate::lower::world::Lowered;
use crate::term::{Sort, Term, Terms, Var};
use heardof_core::ir::Pos;
use heardof_core::typed::{AdapterOp, Builtin, Expr, Node};

/// A segment, divided at the first item that satisfies a test.
pub(in crate::lower) struct Split {
    /// Whether there is such an item.
    pub(in crate::lower) found: Term,
    /// Its keys.
    pub(in crate::lower) binding: Vec<(Var, Term)>,
    pub(in crate::lower) before: Segment,
    /// That item and the later ones.
    rest: Segment,
}

impl<'a> Eval<'_, 'a> {
    pub(super) fn adapter(&mut self, at: Pos, op: AdapterOp, args: &'a [Expr]) -> Lowered<Stream> {
        // Directly before `take`, a range needs a bound only on the items that are taken.
        let mut stream = match &args[0].node {
            Node::Builtin(Builtin::Source(source), operands) if op == AdapterOp::Take => {
                Stream::from_iter(self.source(*source, operands)?)
            }
            _ => self.stream(&args[0])?,
        };
        match op {
            AdapterOp::Map => {
                for segment in &mut stream {
                    segment.item = self.applied(segment, &args[1])?;
                }
            }
            AdapterOp::Filter => {
                for segment in &mut stream {
                    let holds = self.tested(segment, &args[1])?;
                    segment.retain(self.terms(), holds);
                }
            }
            AdapterOp::FilterMap => return self.filter_map(stream, &args[1]),
            AdapterOp::Enumerate => {
                for (offset, segment) in self.offsets(at, &stream)?.into_iter().zip(&mut stream) {
                    let position = self.position(at, segment)?;
                    let position = Value::Scalar(sum(self.terms(), [offset, position]));
                    segment.item = Value::Tuple(vec![position, segment.item.clone()]);
                }
            }
            AdapterOp::Take | AdapterOp::Skip => {
                let count = self.number(&args[1])?;
                self.settle_all(&mut stream, false);
                for (offset, segment) in self.offsets(at, &stream)?.into_iter().zip(&mut stream) {
                    self.cut(at, op, segment, count, offset)?;
                }
                if op == AdapterOp::Take {
                    self.demand_items(&args[0], &stream);
                }
            }
            AdapterOp::StepBy => return self.step_by(at, stream, &args[1]),
            AdapterOp::TakeWhile | AdapterOp::SkipWhile => {
                return self.cut_while(at, op, stream, &args[1]);
            }
            AdapterOp::Rev => {
                stream.reverse();
                for segment in &mut stream {
                    segment.rank.iter_mut().for_each(|part| *part = self.terms().times(-1, *part));
                    segment.span =
                        segment.span.map(|span| Span { descends: !span.descends, ..span });
                }
            }
            AdapterOp::Zip => {
                let other = self.stream(&args[1])?;
                return self.zip(at, [stream, other]);
            }
            AdapterOp::Chain => stream.extend(self.stream(&args[1])?),
            AdapterOp::FlatMap => {
                let function = closure(&args[1])?;
                let inner = &mut |eval: &mut Self, item| {
                    eval.within_closure(at, function, vec![item], |eval| {
                        eval.stream(&function.body)
                    })
                };
                return self.flat_map(at, stream, false, inner);
            }
        }
        Ok(stream)
    }

    fn filter_map(&mut self, stream: Stream, function: &'a Expr) -> Lowered<Stream> {
        let mut kept = vec![];
        for mut segment in stream {
            let option = self.applied(&mut segment, function)?;
            let (some, content) = self.option_parts(function.at, &option)?;
            segment.retain(self.terms(), some);
            match content {
                Some(item) => kept.push(Segment { item, ..segment }),
                None => self.settle_all(&mut vec![segment], false),
            }
        }
        Ok(kept)
    }

    /// The items that `inner` returns for each item. `is_exhausted`: the consumer takes all of
    /// them.
    pub(in crate::lower) fn flat_map(
        &mut self,
        at: Pos,
        mut stream: Stream,
        is_exhausted: bool,
        inner: &mut dyn FnMut(&mut Self, Value) -> Lowered<Stream>,
    ) -> Lowered<Stream> {
        let mut flat = vec![];
        for outer in &mut stream {
            let (mut parts, duties) =
                self.about_item(outer, |eval| inner(eval, outer.item.clone()))?;
            outer.duties.extend(duties);
            if parts.len() > 1 && !outer.keys.is_empty() {
                self.require_extended(at)?;
                let joined = Segment::joined(self.terms(), &parts);
                parts = vec![self.fit(at, joined)?.0];
            }
            let terms = self.terms();
            let guard = outer.guard(terms);
            for mut part in parts {
                part.excuse(terms, guard);
                if !outer.keys.is_empty() {
                    (part.filter, part.implied, part.span) =
                        (part.guard(terms), terms.bool(true), None);
                    part.keys.splice(..0, outer.keys.iter().copied());
                    part.rank.splice(..0, outer.rank.iter().copied());
                }
                part.filter = terms.and([guard, part.filter]);
                flat.push(part);
            }
        }
        self.settle_all(&mut stream, is_exhausted);
        Ok(flat)
    }

    /// `take(count)` or `skip(count)` on a segment that `offset` items precede.
    fn cut(
        &mut self,
        at: Pos,
        op: AdapterOp,
        segment: &mut Segment,
        count: Term,
        offset: Term,
    ) -> Lowered<()> {
        let (zero, remaining) = (self.terms().int(0), minus(self.terms(), count, offset));
        let Some(span) = segment.without_gaps(self.terms()) else {
            let (position, terms) = (self.position(at, segment)?, self.terms());
            let is_kept = if op == AdapterOp::Take {
                terms.lt(position, remaining)
            } else {
                terms.le(remaining, position)
            };
            segment.retain(terms, is_kept);
            return Ok(());
        };
        let terms = self.terms();
        let remaining = if offset == zero { remaining } else { greatest(terms, zero, remaining) };
        segment.span = Some(if op == AdapterOp::Take {
            let len = span.len(terms);
            let taken = least(terms, remaining, len);
            let end = span.key_at(terms, taken);
            span.before(terms, end)
        } else {
            let start = span.key_at(terms, remaining);
            span.from(terms, start)
        });
        Ok(())
    }

    /// `take_while` or `skip_while`.
    fn cut_while(
        &mut self,
        at: Pos,
        op: AdapterOp,
        stream: Stream,
        test: &'a Expr,
    ) -> Lowered<Stream> {
        let (mut kept, mut goes_on) = (vec![], self.terms().bool(true));
        for mut segment in stream {
            let upstream = segment.duties.len();
            let holds = self.tested(&mut segment, test)?;
            let terms = self.terms();
            let all_earlier = segment.all_earlier(terms, holds);
            let is_tested = terms.and([goes_on, all_earlier]);
            let unaffected = if op == AdapterOp::SkipWhile { upstream } else { 0 };
            segment.duties[unaffected..]
                .iter_mut()
                .for_each(|duty| duty.formula = terms.implies(is_tested, duty.formula));
            let fails = terms.not(holds);
            let Split { found, mut before, mut rest, .. } = self.split(at, &segment, fails)?;
            let terms = self.terms();
            if op == AdapterOp::TakeWhile {
                before.retain(terms, goes_on);
                kept.push(before);
            } else if kept.is_empty() {
                kept.push(rest);
            } else {
                let is_left = rest.guard(terms);
                let is_kept = terms.implies(goes_on, is_left);
                rest = segment;
                rest.retain(terms, is_kept);
                kept.push(rest);
            }
            let none_fails = terms.not(found);
            goes_on = terms.and([goes_on, none_fails]);
        }
        Ok(kept)
    }

    /// Divides a segment at the first item that satisfies `test`.
    pub(in crate::lower) fn split(
        &mut self,
        at: Pos,
        segment: &Segment,
        test: Term,
    ) -> Lowered<Split> {
        let (mut before, mut rest) = (segment.clone(), segment.clone());
        if let Some(span) = segment.without_gaps(self.terms()) {
            let end = self.end_of(at, segment.keys[0], span, test)?;
            let terms = self.terms();
            (before.span, rest.span) = (Some(span.before(terms, end)), Some(span.from(terms, end)));
            return Ok(Split {
                found: span.contains(terms, end),
                binding: vec![(segment.keys[0], end)],
                before,
                rest,
            });
        }
        let mut passing = segment.clone();
        passing.retain(self.terms(), test);
        let (found, binding) = self.extreme_item(at, "first", &passing, None, Side::Smallest)?;
        let terms = self.terms();
        let is_before = segment.precedes(terms, &[], &binding);
        let is_before = terms.implies(found, is_before);
        let is_rest = terms.not(is_before);
        before.retain(terms, is_before);
        rest.retain(terms, is_rest);
        Ok(Split { found, binding, before, rest })
    }

    /// The first number of a span that satisfies `test`, or else the one directly behind the span.
    /// It exists for any bounds.
    fn end_of(&mut self, at: Pos, key: Var, span: Span, test: Term) -> Lowered<Term> {
        let terms = self.terms();
        let (k, zero) = (terms.var(key), terms.int(0));
        let len = Span { is_proper: false, ..span }.len(terms);
        let (first, behind) = (span.key_at(terms, zero), span.key_at(terms, len));
        let (low, high, side) = if span.descends {
            (behind, first, Side::Largest)
        } else {
            (first, behind, Side::Smallest)
        };
        let is_behind = terms.eq(k, behind);
        let parts = [terms.le(low, k), terms.le(k, high), terms.or([is_behind, test])];
        let (guard, always) = (terms.and(parts), terms.bool(true));
        let candidates =
            Candidates { variables: &[key], guard, rank: Some((&Value::Scalar(k), side)) };
        Ok(self.choose_given(at, "end", candidates, always)?[0].1)
    }

    fn step_by(&mut self, at: Pos, mut stream: Stream, step: &'a Expr) -> Lowered<Stream> {
        let step = self.number(step)?;
        let Some(step) = self.literal(step).filter(|step| *step > 0) else {
            self.require_extended(at)?;
            return self.step_by_variable(at, stream, step);
        };
        self.settle_all(&mut stream, false);
        let all = self.sequence_of(at, &stream)?;
        let terms = self.terms();
        let [ahead, back] = [step - 1, 1 - step].map(|k| terms.int(k));
        let rounded_up = sum(terms, [all.len, ahead]);
        let len = self.floor_quotient(rounded_up, step);
        let terms = self.terms();
        let stepped = Sequence::build(terms, len, |terms, place| {
            let multiple = terms.times(step, place);
            let place = sum(terms, [multiple, back]);
            Ok(all.at(terms, place))
        });
        let stepped = self.fit(at, stepped)?;
        Ok(entries(self.terms(), &stepped).into_iter().collect())
    }

    /// Keeps the items whose position is a multiple of `step`.
    fn step_by_variable(&mut self, at: Pos, mut stream: Stream, step: Term) -> Lowered<Stream> {
        let zero = self.terms().int(0);
        let is_positive = self.terms().lt(zero, step);
        self.demand("step", at, is_positive);
        self.settle_all(&mut stream, false);

        for (offset, segment) in self.offsets(at, &stream)?.into_iter().zip(&mut stream) {
            let position = self.position(at, segment)?;
            let position = sum(self.terms(), [offset, position]);
            let remainder = self.uninterpreted(at, Operation::Remainder, &[position, step])?;
            let is_kept = self.terms().eq(remainder, zero);
            segment.retain(self.terms(), is_kept);
        }
        Ok(stream)
    }

    fn zip(&mut self, at: Pos, mut streams: [Stream; 2]) -> Lowered<Stream> {
        streams.iter_mut().for_each(|stream| self.settle_all(stream, false));
        let (a, b) = (self.sequence_of(at, &streams[0])?, self.sequence_of(at, &streams[1])?);
        let terms = self.terms();
        let len = least(terms, a.len, b.len);
        let pair = |terms: &mut Terms, place| {
            Ok(a.at(terms, place).zip(b.at(terms, place)).map(|(a, b)| Value::Tuple(vec![a, b])))
        };
        let pairs = Sequence::build(terms, len, pair);
        let pairs = self.fit(at, pairs)?;
        Ok(entries(self.terms(), &pairs).into_iter().collect())
    }

    /// The number of items.
    pub(in crate::lower) fn length(&mut self, at: Pos, segment: &Segment) -> Lowered<Term> {
        let terms = self.terms();
        let Some(span) = segment.span else {
            let guard = segment.guard(terms);
            return self.how_many(at, &segment.keys, guard);
        };
        let (most, zero) = (span.len(terms), terms.int(0));
        if !terms.free(segment.filter).contains(&segment.keys[0]) {
            return Ok(terms.ite(segment.filter, most, zero));
        }
        let guard = segment.guard(terms);
        let count = self.how_many(at, &segment.keys, guard)?;
        // The engine does not know the cardinality of a span.
        Ok(least(self.terms(), count, most))
    }

    /// The number of items before that at the keys.
    fn position(&mut self, at: Pos, segment: &Segment) -> Lowered<Term> {
        let (earlier, _) = segment.earlier(self.terms());
        self.length(at, &earlier)
    }

    /// For each segment, the number of items in those before it.
    fn offsets(&mut self, at: Pos, stream: &Stream) -> Lowered<Vec<Term>> {
        let mut offsets = vec![self.terms().int(0)];
        for (k, segment) in stream.iter().enumerate().take(stream.len().saturating_sub(1)) {
            let len = self.length(at, segment)?;
            offsets.push(sum(self.terms(), [offsets[k], len]));
        }
        Ok(offsets)
    }

    /// The items as a sequence.
    pub(super) fn sequence_of(&mut self, at: Pos, stream: &Stream) -> Lowered<Sequence> {
        let empty = Sequence::of(self.terms(), vec![]);
        let mut all = self.fit(at, empty)?;
        for segment in stream {
            let (len, variable) =
                (self.length(at, segment)?, self.terms().variable("k", Sort::Int));
            let binding = self.keys_at(at, segment, variable)?;
            let terms = self.terms();
            let entry = segment.item.substituted(terms, &binding);
            let mut part = Sequence::new(len, variable, Some(entry));
            if segment.span.is_none() && is_true(terms, segment.implied) {
                let Segment { keys, filter: guard, item, rank, .. } = segment.clone();
                part.origin.push(Piece::Collected { keys, guard, item, rank, len });
            }
            let longer = all.concat(terms, &part);
            all = self.fit(at, longer)?;
        }
        Ok(all)
    }

    /// The keys of the item at a place. Places count from 1.
    fn keys_at(&mut self, at: Pos, segment: &Segment, place: Var) -> Lowered<Vec<(Var, Term)>> {
        let terms = self.terms();
        let (place, one) = (terms.var(place), terms.int(1));
        let wanted = minus(terms, place, one);
        match segment.span {
            _ if segment.keys.is_empty() => return Ok(vec![]),
            Some(span) if !terms.free(segment.filter).contains(&segment.keys[0]) => {
                return Ok(vec![(segment.keys[0], span.key_at(terms, wanted))]);
            }
            _ => {}
        }
        // The axiom must hold for improper spans too, so it counts without their lengths.
        let counted = Segment { span: None, filter: segment.guard(terms), ..segment.clone() };
        let (position, count) = (self.position(at, &counted)?, self.length(at, &counted)?);
        let terms = self.terms();
        let is_there = terms.eq(position, wanted);
        let (guard, exists) =
            (terms.and([counted.filter, is_there]), is_place(terms, place, count));
        self.choose_given(
            at,
            "nth",
            Candidates { variables: &segment.keys, guard, rank: None },
            exists,
        )
    }
}
