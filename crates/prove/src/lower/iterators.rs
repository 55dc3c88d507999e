//! The formulas of iterator chains.
//!
//! A chain is a list of [`Segment`]s, and a segment has one item for each valuation of its keys
//! that satisfies its guard. Sources make segments, `adapters` change them, and `consumers`
//! quantify over them or choose from them. A closure is evaluated once, for all items.
//!
//! Worked example: `(0..commit).all(|k| log[k] == other[k])` has one segment with the key x, the
//! guard `0 < x ≤ commit` and the item `x − 1`. Its formula is
//! `∀x. 0 < x ≤ commit ⇒ log_at(x) = other_at(x)`.
//!
//! Chains are lazy, so the obligations of a closure stay with the segment until a consumer says
//! which items Rust evaluates. Where an adapter makes that depend on positions, they are demanded
//! for all items, and a counterexample to them shows nothing.

mod adapters;
mod consumers;
mod segment;
mod sorted;

use segment::MAX_UNROLLED;
pub(super) use segment::{Segment, Span};

use super::eval::{Eval, Obligation, closure, trouble};
use super::nested::is_extended;
use super::substitute::{as_terms, for_all, fresh, minus, substitute, sum};
use super::symbols::scalar;
use super::value::{Sequence, Value};
use super::words::is_signed;
use super::world::Lowered;
use crate::term::{Sort, Term, Terms};
use heardof_core::Sort as Data;
use heardof_core::typed::{Builtin, Expr, Lambda, NewOp, Node, SourceOp};

/// The items of an iterator: those of the first segment, then those of the second, and so on.
pub(super) type Stream = Vec<Segment>;

impl<'a> Eval<'_, 'a> {
    /// The items of an expression that is an iterator.
    pub(super) fn stream(&mut self, e: &'a Expr) -> Lowered<Stream> {
        match &e.node {
            Node::Builtin(Builtin::Source(op), args) => {
                let stream = Stream::from_iter(self.source(*op, args)?);
                self.demand_items(e, &stream);
                Ok(stream)
            }
            Node::Builtin(Builtin::Adapter(op), args) => {
                self.nested(e.at, |eval| eval.adapter(e.at, *op, args))
            }
            Node::Block(items) if let Some((last, statements)) = items.split_last() => {
                self.scoped(|eval| {
                    statements.iter().try_for_each(|statement| eval.eval(statement).map(drop))?;
                    eval.stream(last)
                })
            }
            _ => self.loose_iterator(e),
        }
    }

    /// Demands a bound on the items that `source` yields, if it is a range.
    fn demand_items(&mut self, source: &Expr, items: &Stream) {
        let is_unbounded = self.has_forgeries() || self.world.ranges.forged.decides_size(source);
        if source.has_size() && is_unbounded {
            for span in items.iter().filter_map(|segment| segment.span) {
                let size = minus(self.terms(), span.last, span.after);
                self.demand_size(source, size);
            }
        }
    }

    /// The segment as one for each item, if it has few.
    pub(super) fn unrolled(&mut self, segment: &Segment) -> Option<Stream> {
        segment.unrolled(self.terms(), MAX_UNROLLED)
    }

    /// The error for an iterator that is not part of a chain.
    pub(super) fn loose_iterator<T>(&self, e: &Expr) -> Lowered<T> {
        trouble(
            e.at,
            "an iterator outside of a chain is unsupported; write its source, its adapters and \
             its consumer as one expression",
        )
    }

    fn source(&mut self, op: SourceOp, args: &'a [Expr]) -> Lowered<Option<Segment>> {
        let (at, of) = (args[0].at, self.eval(&args[0])?);
        Ok(match op {
            SourceOp::Range | SourceOp::RangeInclusive => {
                let (start, end) = (self.as_scalar(at, of)?, self.number(&args[1])?);
                let (data, terms) = (self.data(at, &args[0].ty)?, self.terms());
                let past = terms.int(i64::from(op == SourceOp::RangeInclusive));
                let end = sum(terms, [end, past]);
                Some(range(terms, &data, start, end))
            }
            SourceOp::Vec => {
                let Value::Sequence(sequence) = &of else {
                    return trouble(at, of.is_not("a sequence"));
                };
                entries(self.terms(), sequence)
            }
            SourceOp::Option => {
                let (some, content) = self.option_parts(at, &of)?;
                let some = self.here(some);
                content.map(|content| Segment::new(self.terms(), vec![], some, content))
            }
            SourceOp::Set | SourceOp::Map => self.members(at, &of)?.map(|members| {
                let item = if op == SourceOp::Set {
                    members.key
                } else {
                    Value::Tuple(vec![members.key, members.payload])
                };
                Segment::new(self.terms(), members.variables, members.guard, item)
            }),
            SourceOp::Mailbox => {
                let Value::Mailbox(mailbox) = &of else {
                    return trouble(at, of.is_not("a mailbox"));
                };
                let (guard, terms) = (self.here(mailbox.guard), self.terms());
                let (keys, renaming) = fresh(terms, &[mailbox.sender]);
                let item = vec![
                    Value::Scalar(as_terms(terms, &keys)[0]),
                    mailbox.payload.substituted(terms, &renaming),
                ];
                let guard = substitute(terms, guard, &renaming);
                Some(Segment::new(terms, keys, guard, Value::Tuple(item)))
            }
        })
    }

    /// Evaluates something about an item. The obligations speak of the keys, and are not demanded
    /// yet.
    pub(super) fn about_item<T>(
        &mut self,
        of: &Segment,
        work: impl FnOnce(&mut Self) -> Lowered<T>,
    ) -> Lowered<(T, Vec<Obligation>)> {
        let (always, guard) = (self.terms().bool(true), of.guard(self.terms()));
        self.about_member(&of.keys, always, |eval| {
            eval.deferring(|eval| eval.about_member(&[], guard, work))
        })
    }

    /// The result of a closure for an item. The segment gets its obligations, and may get other
    /// keys.
    fn applied(&mut self, segment: &mut Segment, function: &'a Expr) -> Lowered<Value> {
        if is_extended(self.terms()) && names_process(closure(function)?) {
            segment.key_by_process(self.terms());
        }
        let item = segment.item.clone();
        let (result, duties) = self.about_item(segment, |eval| {
            Ok(match eval.apply(function.at, closure(function)?, vec![item])? {
                Value::Scalar(t) => Value::Scalar(eval.here(t)),
                other => other,
            })
        })?;
        segment.duties.extend(duties);
        Ok(segment.align(self.terms(), result))
    }

    /// As [`Eval::applied`], for a predicate.
    fn tested(&mut self, segment: &mut Segment, test: &'a Expr) -> Lowered<Term> {
        let result = self.applied(segment, test)?;
        self.as_scalar(test.at, result)
    }

    /// Demands the obligations of a segment for the keys that Rust evaluates, which are those that
    /// satisfy `pulled`.
    pub(super) fn settle(&mut self, segment: &mut Segment, pulled: Term) {
        for duty in std::mem::take(&mut segment.duties) {
            let terms = self.terms();
            let body = terms.implies(pulled, duty.formula);
            let formula = for_all(terms, &segment.keys, body);
            self.owe(Obligation { formula, ..duty });
        }
    }

    /// Demands the obligations of all items, of which Rust evaluates all if `exact`, and otherwise
    /// some.
    fn settle_all(&mut self, stream: &mut Stream, exact: bool) {
        let always = self.terms().bool(true);
        for segment in stream {
            segment.duties.iter_mut().for_each(|duty| duty.exact &= exact);
            self.settle(segment, always);
        }
    }
}

/// Whether a closure passes its parameter to `Pid::new`.
fn names_process(function: &Lambda) -> bool {
    let parameters = function.params[0].0.variables();
    function.body.any(&|e| {
        let number = e.call_of(NewOp::Pid).and_then(|args| args[0].variable());
        number.is_some_and(|number| parameters.contains(&number))
    })
}

/// `start..end`. The key of a range of `usize` is the place that its item indexes.
fn range(terms: &mut Terms, data: &Data, start: Term, end: Term) -> Segment {
    let variable = terms.variable("k", scalar(data).unwrap_or(Sort::Int));
    let (key, back, zero) = (terms.var(variable), terms.int(-1), terms.int(0));
    let [after, last, item] = if *data == Data::Nat {
        [start, end, sum(terms, [key, back])]
    } else {
        [sum(terms, [start, back]), sum(terms, [end, back]), key]
    };
    Segment::dense(
        terms,
        variable,
        Span { after, last, is_proper: start == zero && !is_signed(data), descends: false },
        Value::Scalar(item),
    )
}

/// The entries of a sequence; none for the literal empty one.
fn entries(terms: &mut Terms, sequence: &Sequence) -> Option<Segment> {
    let variable = terms.variable("k", Sort::Int);
    let (place, after) = (terms.var(variable), terms.int(0));
    let item = sequence.at(terms, place)?;
    Some(Segment::dense(
        terms,
        variable,
        Span { after, last: sequence.len, is_proper: true, descends: false },
        item,
    ))
}
