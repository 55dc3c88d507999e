//! The ends of iterator chains.
//!
//! `all` and `any` are quantifiers. `next`, `last`, `max` and the like choose keys, in the order of
//! the iterator where Rust breaks ties by it. `fold` and `sum` are loops.
//!
//! Worked example: `log.iter().position(|e| e.term == t)` is `Some(c − 1)` if there is such an
//! entry, where the axiom of c says that it is the smallest place with that term.

use super::{Segment, Stream};
use crate::lower::eval::{Eval, closure, trouble};
use crate::lower::members::{Candidates, Side};
use crate::lower::substitute::{defined, for_some, minus, substitute, sum};
use crate::lower::value::{Members, Value, less};
use crate::lower::world::Lowered;
use crate::term::{Term, Var};
use heardof_core::Sort as Data;
use heardof_core::ir::Pos;
use heardof_core::typed::{Builtin, ConsumerOp, Expr};

/// An item that may exist, and the key by which it was chosen.
struct Best {
    exists: Term,
    item: Value,
    key: Value,
}

impl<'a> Eval<'_, 'a> {
    pub(in crate::lower) fn of_consumer(
        &mut self,
        e: &'a Expr,
        op: ConsumerOp,
        args: &'a [Expr],
    ) -> Lowered<Value> {
        let (at, mut stream) = (e.at, self.stream(&args[0])?);
        if !matches!(op, ConsumerOp::ToVec | ConsumerOp::Fold | ConsumerOp::Sum) {
            stream = stream
                .into_iter()
                .flat_map(|whole| self.unrolled(&whole).unwrap_or_else(|| vec![whole]))
                .collect();
        }
        if !matches!(op, ConsumerOp::All | ConsumerOp::Any | ConsumerOp::Next) {
            self.settle_all(&mut stream, true);
        }
        match op {
            ConsumerOp::All | ConsumerOp::Any => {
                self.all_or_any(op == ConsumerOp::All, stream, &args[1]).map(Value::Scalar)
            }
            ConsumerOp::Count => self.item_count(at, &stream).map(Value::Scalar),
            ConsumerOp::Next => {
                let (mut alive, always) = (self.terms().bool(true), self.terms().bool(true));
                stream
                    .iter_mut()
                    .for_each(|segment| alive = self.settle_until(segment, alive, always));
                self.best(e, op, stream, None, Side::Smallest)
            }
            ConsumerOp::Last | ConsumerOp::Max => self.best(e, op, stream, None, Side::Largest),
            ConsumerOp::Min => self.best(e, op, stream, None, Side::Smallest),
            ConsumerOp::MaxByKey => self.best(e, op, stream, Some(&args[1]), Side::Largest),
            ConsumerOp::MinByKey => self.best(e, op, stream, Some(&args[1]), Side::Smallest),
            ConsumerOp::Sum => {
                let zero = Value::Scalar(self.integer_literal(e, 0)?);
                self.fold(e, stream, zero, &mut |eval, total, item| {
                    let (total, item) = (eval.as_scalar(at, total)?, eval.as_scalar(at, item)?);
                    eval.added(e, total, item).map(Value::Scalar)
                })
            }
            ConsumerOp::Fold => {
                let (start, step) = (self.eval(&args[1])?, closure(&args[2])?);
                self.fold(e, stream, start, &mut |eval, state, item| {
                    eval.apply(at, step, vec![state, item])
                })
            }
            ConsumerOp::ToVec => self.sequence_of(at, &stream).map(Value::Sequence),
            ConsumerOp::ToSet | ConsumerOp::ToMap => self.collected(e, &stream),
        }
    }

    fn item_count(&mut self, at: Pos, stream: &Stream) -> Lowered<Term> {
        let lengths =
            stream.iter().map(|segment| self.length(at, segment)).collect::<Lowered<Vec<_>>>()?;
        Ok(sum(self.terms(), lengths))
    }

    /// Demands the obligations up to the first item that satisfies `stops`, if `alive`. Returns
    /// whether the iteration goes on.
    fn settle_until(&mut self, segment: &mut Segment, alive: Term, stops: Term) -> Term {
        let terms = self.terms();
        let passes = terms.not(stops);
        if !segment.duties.is_empty() {
            let all_earlier = segment.all_earlier(terms, passes);
            let pulled = terms.and([alive, all_earlier]);
            self.settle(segment, pulled);
        }
        let all = segment.all(self.terms(), passes);
        self.terms().and([alive, all])
    }

    fn all_or_any(&mut self, is_all: bool, stream: Stream, test: &'a Expr) -> Lowered<Term> {
        let (mut alive, mut found) = (self.terms().bool(true), vec![]);
        for mut segment in stream {
            let holds = self.tested(&mut segment, test)?;
            let stops = if is_all { self.terms().not(holds) } else { holds };
            alive = self.settle_until(&mut segment, alive, stops);
            let terms = self.terms();
            let guard = segment.guard(terms);
            let body = terms.and([guard, stops]);
            found.push(for_some(terms, &segment.keys, body));
        }
        let result = if is_all { alive } else { self.terms().or(found) };
        Ok(self.here(result))
    }

    /// The item at one end of the order by key, and then by position. The key of `max` and `min` is
    /// the item.
    fn best(
        &mut self,
        e: &Expr,
        op: ConsumerOp,
        stream: Stream,
        key: Option<&'a Expr>,
        side: Side,
    ) -> Lowered<Value> {
        let (at, mut best) = (e.at, None);
        for mut segment in stream {
            let by = match key {
                Some(key) => Some(self.applied(&mut segment, key)?),
                None => {
                    matches!(op, ConsumerOp::Max | ConsumerOp::Min).then(|| segment.item.clone())
                }
            };
            let always = self.terms().bool(true);
            self.settle(&mut segment, always);
            let (exists, binding) =
                self.extreme_item(at, Builtin::from(op).name(), &segment, by.as_ref(), side)?;
            let [item, key] = [segment.item, by.unwrap_or(Value::Unit)]
                .map(|value| value.substituted(self.terms(), &binding));
            let later = Best { exists, item, key };
            best = Some(match best {
                Some(earlier) => self.better(at, earlier, later, side)?,
                None => later,
            });
        }
        let Some(Best { exists, item, .. }) = best else { return Ok(Value::none(self.terms())) };
        let (exists, item) = (
            self.here(exists),
            if let Value::Scalar(t) = item { Value::Scalar(self.typed(&e.ty, t)) } else { item },
        );
        Ok(Value::where_some(self.terms(), &e.ty, exists, item))
    }

    fn better(&mut self, at: Pos, earlier: Best, later: Best, side: Side) -> Lowered<Best> {
        let descends = less(self.terms(), &later.key, &earlier.key);
        let (descends, terms) = (self.fit(at, descends)?, self.terms());
        let stays = if side == Side::Largest { descends } else { terms.not(descends) };
        let stays = terms.implies(later.exists, stays);
        let (stays, exists) =
            (terms.and([earlier.exists, stays]), terms.or([earlier.exists, later.exists]));
        Ok(Best {
            exists,
            item: self.merged(at, stays, earlier.item, later.item)?,
            key: self.merged(at, stays, earlier.key, later.key)?,
        })
    }

    /// Whether there is an item, and the keys of that at one end of the order by `key`, and then by
    /// position.
    pub(super) fn extreme_item(
        &mut self,
        at: Pos,
        name: &str,
        segment: &Segment,
        key: Option<&Value>,
        side: Side,
    ) -> Lowered<(Term, Vec<(Var, Term)>)> {
        let terms = self.terms();
        let guard = segment.guard(terms);
        let (open, mut fixed) = defined(terms, &segment.keys, guard);
        let guard = substitute(terms, guard, &fixed);
        if open.is_empty() {
            return Ok((guard, fixed));
        }
        let exists = segment.without_gaps(terms).map(|span| terms.lt(span.after, span.last));
        if let (Some(span), Some(exists), None) = (segment.span, exists, key) {
            let before = terms.int(-1);
            let first = minus(terms, span.after, before);
            return Ok((
                exists,
                vec![(
                    segment.keys[0],
                    if (side == Side::Largest) == span.descends { first } else { span.last },
                )],
            ));
        }
        // Equal items need no order among them.
        let order = segment
            .rank
            .iter()
            .filter(|_| key != Some(&segment.item))
            .map(|part| Value::Scalar(*part));
        let mut parts: Vec<Value> = key.cloned().into_iter().chain(order).collect();
        let rank = if parts.len() == 1 { parts.remove(0) } else { Value::Tuple(parts) }
            .substituted(terms, &fixed);
        let some = exists.unwrap_or_else(|| for_some(terms, &open, guard));
        let chosen = self.choose_given(
            at,
            name,
            Candidates { variables: &open, guard, rank: Some((&rank, side)) },
            some,
        )?;
        let terms = self.terms();
        fixed.iter_mut().for_each(|(_, value)| *value = substitute(terms, *value, &chosen));
        // The chosen keys are the witness that there is an item, so the engine needs no other.
        Ok((exists.unwrap_or_else(|| substitute(terms, guard, &chosen)), [fixed, chosen].concat()))
    }

    /// The set of the items, or the map with the first value of each key.
    fn collected(&mut self, e: &Expr, stream: &Stream) -> Lowered<Value> {
        let (at, data, mut all) = (e.at, self.data(e.at, &e.ty)?, Value::Set(None));
        for segment in stream {
            let guard = segment.guard(self.terms());
            let part = match (&data, &segment.item) {
                (Data::Set(element), item) => {
                    self.set_from(at, element, &segment.keys, guard, item)?
                }
                (Data::Map(sort, _), Value::Tuple(pair)) if let [key, payload] = &pair[..] => {
                    let members = Members {
                        variables: segment.keys.clone(),
                        guard,
                        key: key.clone(),
                        payload: payload.clone(),
                    };
                    let rank = Value::Tuple(
                        segment.rank.iter().map(|part| Value::Scalar(*part)).collect(),
                    );
                    self.map_from(at, "collect", sort, &members, Some((&rank, Side::Smallest)))?
                }
                (_, item) => return trouble(at, item.is_not("an element or an entry")),
            };
            all = match (all, part) {
                (Value::Set(Some(a)), Value::Set(Some(b))) => {
                    Value::Set(Some(self.terms().union(a, b)))
                }
                (all, part) => self.united(at, all, part)?,
            };
        }
        Ok(all)
    }
}
