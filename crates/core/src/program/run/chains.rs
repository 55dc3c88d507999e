//! Runs iterator chains as lazily as Rust does, so that a closure panics only where compiled code
//! calls it.
//!
//! A chain is consumed from one end only. So `rev` is no cursor: it opens its source in the other
//! direction.

use super::{AnyValue, Bare, Frame, Step, wrong};
use crate::datum::Sort;
use crate::ir::Op;
use crate::program::code::{Adapter, Chain, Consumer, Filter, Lambda, Pattern};
use crate::program::parts::{entries, fields, integer, number, sequence_len};
use crate::semantics::Stuck;
use crate::semantics::arithmetic;
use std::sync::Arc;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Forward,
    Backward,
}

/// An iterator that runs.
enum Cursor<'a> {
    Numbers {
        remaining: std::ops::Range<i128>,
        is_signed: bool,
        direction: Direction,
    },
    Items {
        items: Arc<[AnyValue]>,
        remaining: std::ops::Range<usize>,
        direction: Direction,
    },
    Map(Box<Cursor<'a>>, &'a Lambda),
    Filter(Box<Cursor<'a>>, &'a Filter),
    FilterMap(Box<Cursor<'a>>, &'a Lambda),
    Take(Box<Cursor<'a>>, u128),
    /// Skips `next` items before the next one, and `later` before each later one.
    Skip {
        inner: Box<Cursor<'a>>,
        next: u128,
        later: u128,
    },
    TakeWhile(Box<Cursor<'a>>, &'a Filter),
    /// The test is gone once it has failed.
    SkipWhile(Box<Cursor<'a>>, Option<&'a Filter>),
    /// If both sides know their length, Rust may or may not ask the first for an item that the
    /// second has no partner for.
    Zip {
        both: Box<[Cursor<'a>; 2]>,
        may_stop_early: bool,
    },
    Chain(Box<[Cursor<'a>; 2]>),
    FlatMap {
        outer: Box<Cursor<'a>>,
        pattern: &'a Pattern,
        chain: &'a Chain,
        inner: Box<Cursor<'a>>,
        direction: Direction,
    },
    Exhausted,
}

impl<'a> Cursor<'a> {
    fn items(items: Arc<[AnyValue]>, direction: Direction) -> Self {
        Cursor::Items { remaining: 0..items.len(), items, direction }
    }

    fn skip(self, count: u128) -> Self {
        Cursor::Skip { inner: Box::new(self), next: count, later: 0 }
    }

    /// The number of items. It is exact if the chain is, and otherwise an upper bound.
    fn len(&self) -> u128 {
        match self {
            Cursor::Numbers { remaining, .. } => {
                (remaining.end - remaining.start).max(0).unsigned_abs()
            }
            Cursor::Items { remaining, .. } => remaining.len() as u128,
            Cursor::Map(inner, _) | Cursor::Filter(inner, _) | Cursor::FilterMap(inner, _) => {
                inner.len()
            }
            Cursor::TakeWhile(inner, _) | Cursor::SkipWhile(inner, _) => inner.len(),
            Cursor::Take(inner, count) => inner.len().min(*count),
            Cursor::Skip { inner, next, later } => {
                inner.len().saturating_sub(*next).div_ceil(later + 1)
            }
            Cursor::Zip { both, .. } => both[0].len().min(both[1].len()),
            Cursor::Chain(both) => both[0].len().saturating_add(both[1].len()),
            Cursor::FlatMap { .. } => u64::MAX.into(),
            Cursor::Exhausted => 0,
        }
    }
}

/// The error for a failure in an item of `zip` that has no partner.
fn in_surplus_item(why: Stuck) -> Stuck {
    if matches!(why, Stuck::Native(_) | Stuck::Sort(_)) {
        return why;
    }
    Stuck::unspecified(&format!(
        "whether `zip` evaluates an item beyond the end of its second iterator, and that item \
         fails ({why}); write `map` after `zip`"
    ))
}

fn pair(a: AnyValue, b: AnyValue) -> AnyValue {
    AnyValue::bare(Bare::Fields([a, b].into()))
}

impl<'a> Frame<'a> {
    pub(super) fn consume(&mut self, chain: &'a Chain, consumer: &'a Consumer) -> Step<AnyValue> {
        match consumer {
            Consumer::Test { all, test: Filter { params, body } } => {
                let pattern = params.first().unwrap_or(&Pattern::Wild);
                let decides = |frame: &mut Self| {
                    frame.count_instance()?;
                    Ok(frame.test(body)? != *all)
                };
                Ok(AnyValue::bool(self.repeat(chain, pattern, decides)? != *all))
            }
            Consumer::Loop { pattern, body, until } => {
                self.repeat(chain, pattern, |frame| {
                    frame.eval(body)?;
                    until.as_ref().map_or(Ok(false), |until| frame.test(until))
                })?;
                Ok(AnyValue::UNIT)
            }
            _ => self.reduce(chain, consumer),
        }
    }

    /// Binds each item and runs `step`, until that returns `true`. Returns whether it did.
    #[inline]
    fn repeat(
        &mut self,
        chain: &'a Chain,
        pattern: &'a Pattern,
        mut step: impl FnMut(&mut Self) -> Step<bool>,
    ) -> Step<bool> {
        // `for (k, item) in items.iter().enumerate()` makes no pairs.
        let (source, number, pattern) = match (chain, pattern) {
            (Chain::Adapted(of), Pattern::Fields(parts))
                if let (source, Adapter::Enumerate) = &**of
                    && let [(0, number), (1, item)] = &**parts =>
            {
                (source, number, item)
            }
            _ => (chain, &Pattern::Wild, pattern),
        };

        let cursor = &mut self.open(source, Direction::Forward)?;
        let mut count = 0;
        while let Some(item) = self.next(cursor)? {
            self.bind_owned(number, AnyValue::nat(count))?;
            self.bind_owned(pattern, item)?;
            if step(self)? {
                return Ok(true);
            }
            count += 1;
        }
        Ok(false)
    }

    /// The result of a consumer that takes its items as values.
    fn reduce(&mut self, chain: &'a Chain, consumer: &'a Consumer) -> Step<AnyValue> {
        let cursor = &mut self.open(chain, Direction::Forward)?;
        Ok(match consumer {
            Consumer::Test { .. } | Consumer::Loop { .. } => return wrong("not a value of items"),
            Consumer::Count => AnyValue::nat(self.fold(cursor, 0, |_, count, _| Ok(count + 1))?),
            Consumer::Next => AnyValue::option(self.next(cursor)?),
            Consumer::Last => self.fold(cursor, AnyValue::NONE, |_, _, item| Ok(item.some()))?,
            Consumer::Extreme { is_max, key } => {
                let best =
                    self.fold(cursor, None, |frame, best: Option<(AnyValue, AnyValue)>, item| {
                        let key = key
                            .as_ref()
                            .map_or_else(|| Ok(item.clone()), |key| frame.apply(key, [&item]))?;
                        Ok(best.filter(|(best, _)| (key < *best) == *is_max).or(Some((key, item))))
                    })?;
                AnyValue::option(best.map(|(_, item)| item))
            }
            Consumer::Sum(sort) => self.sum(cursor, sort)?,
            Consumer::Fold(first, step) => {
                let first = self.eval(first)?;
                self.fold(cursor, first, |frame, so_far, item| frame.apply(step, [&so_far, &item]))?
            }
            Consumer::ToVec => AnyValue::fields(self.remaining(cursor)?),
            Consumer::ToSet => AnyValue::set(self.remaining(cursor)?),
            Consumer::ToMap => {
                let entry =
                    |item: &AnyValue| fields(item).map(|pair| (pair[0].clone(), pair[1].clone()));
                let mut entries =
                    self.remaining(cursor)?.iter().map(entry).collect::<Step<Vec<_>>>()?;
                // The sort is stable, so the first value of a key stays.
                entries.sort_by(|(a, _), (b, _)| a.cmp(b));
                entries.dedup_by(|(later, _), (first, _)| later == first);
                AnyValue::bare(Bare::Map(entries.into()))
            }
        })
    }

    fn fold<T>(
        &mut self,
        cursor: &mut Cursor<'a>,
        mut so_far: T,
        mut step: impl FnMut(&mut Self, T, AnyValue) -> Step<T>,
    ) -> Step<T> {
        while let Some(item) = self.next(cursor)? {
            so_far = step(self, so_far, item)?;
        }
        Ok(so_far)
    }

    fn sum(&mut self, cursor: &mut Cursor<'a>, sort: &Sort) -> Step<AnyValue> {
        let add = |a, b| Ok(number(arithmetic::calculate(sort, Op::Add, a, b)?));
        self.fold(cursor, add(0, 0)?, |_, sum, item| add(integer(&sum)?, integer(&item)?))
    }

    fn remaining(&mut self, cursor: &mut Cursor<'a>) -> Step<Vec<AnyValue>> {
        self.fold(cursor, vec![], |_, mut items, item| {
            items.push(item);
            sequence_len(items.len()).map(|_| items)
        })
    }

    fn open(&mut self, chain: &'a Chain, direction: Direction) -> Step<Cursor<'a>> {
        let items: Arc<[AnyValue]> = match chain {
            Chain::Range { from, to, is_inclusive } => {
                let (from, to) = (self.eval(from)?, self.eval(to)?);
                let remaining = integer(&from)?..integer(&to)? + i128::from(*is_inclusive);
                return Ok(Cursor::Numbers {
                    remaining,
                    is_signed: matches!(from.bare, Bare::Int(_)),
                    direction,
                });
            }
            Chain::Collection(of) => match self.eval(of)?.bare {
                Bare::Fields(items) | Bare::Set(items) => items,
                Bare::Map(entries) => {
                    entries.iter().map(|(key, value)| pair(key.clone(), value.clone())).collect()
                }
                _ => return wrong("not a collection"),
            },
            Chain::Option(of) => self.eval(of)?.inside().into_iter().collect(),
            Chain::Mailbox(of) => self
                .messages(of)?
                .iter()
                .map(|(sender, message)| pair(AnyValue::pid(sender), message.clone()))
                .collect(),
            Chain::Messages(of) => self.messages(of)?.values().cloned().collect(),
            Chain::Values(of) => self.look(of, |map| {
                Ok(entries(map)?.iter().map(|(_, value)| value.clone()).collect())
            })?,
            Chain::After(statements, inner) => {
                statements.iter().try_for_each(|statement| self.eval(statement).map(drop))?;
                return self.open(inner, direction);
            }
            Chain::Adapted(of) => {
                let is_reversible = match of.1 {
                    Adapter::Map(_)
                    | Adapter::Filter(_)
                    | Adapter::FilterMap(_)
                    | Adapter::Rev
                    | Adapter::Chain(_)
                    | Adapter::FlatMap(..) => true,
                    _ => chain.is_exact(),
                };
                if direction == Direction::Forward || is_reversible {
                    return self.adapted(&of.0, &of.1, direction);
                }
                // Rust cannot reverse this chain. Only expansions do, and they consume all of it.
                let forward = &mut self.open(chain, Direction::Forward)?;
                self.remaining(forward)?.into()
            }
        };
        Ok(Cursor::items(items, direction))
    }

    fn adapted(
        &mut self,
        source: &'a Chain,
        adapter: &'a Adapter,
        direction: Direction,
    ) -> Step<Cursor<'a>> {
        let is_forward = direction == Direction::Forward;
        let opposite = if is_forward { Direction::Backward } else { Direction::Forward };
        let inner =
            self.open(source, if matches!(adapter, Adapter::Rev) { opposite } else { direction })?;
        let len = inner.len();
        Ok(match adapter {
            Adapter::Map(lambda) => Cursor::Map(Box::new(inner), lambda),
            Adapter::Filter(test) => Cursor::Filter(Box::new(inner), test),
            Adapter::FilterMap(lambda) => Cursor::FilterMap(Box::new(inner), lambda),
            Adapter::TakeWhile(test) => Cursor::TakeWhile(Box::new(inner), test),
            Adapter::SkipWhile(test) => Cursor::SkipWhile(Box::new(inner), Some(test)),
            Adapter::Rev => inner,
            Adapter::Enumerate => {
                // Forward, the source alone decides where the items end.
                let remaining = 0..if is_forward { u64::MAX.into() } else { len as i128 };
                let numbers = Cursor::Numbers { remaining, is_signed: false, direction };
                Cursor::Zip { both: Box::new([numbers, inner]), may_stop_early: false }
            }
            Adapter::Take(count) | Adapter::Skip(count) => {
                let count = u128::from(self.count(count)?);
                let count = if is_forward { count } else { len.saturating_sub(count) };
                if matches!(adapter, Adapter::Take(_)) == is_forward {
                    Cursor::Take(Box::new(inner), count)
                } else {
                    inner.skip(count)
                }
            }
            Adapter::StepBy(step) => {
                let step = u128::from(self.count(step)?);
                let later =
                    step.checked_sub(1).ok_or_else(|| Stuck::Panic("`step_by(0)`".into()))?;
                Cursor::Skip {
                    inner: Box::new(inner),
                    next: if is_forward { 0 } else { len.saturating_sub(1) % step },
                    later,
                }
            }
            Adapter::Zip(other) => {
                let may_stop_early = source.is_exact() && other.is_exact();
                let other = self.open(other, direction)?;
                let common = len.min(other.len());
                let aligned = |side: Cursor<'a>| {
                    let surplus = if is_forward { 0 } else { side.len() - common };
                    side.skip(surplus)
                };
                Cursor::Zip { both: Box::new([inner, other].map(aligned)), may_stop_early }
            }
            Adapter::Chain(other) => {
                let other = self.open(other, direction)?;
                Cursor::Chain(Box::new(if is_forward { [inner, other] } else { [other, inner] }))
            }
            Adapter::FlatMap(pattern, chain) => Cursor::FlatMap {
                outer: Box::new(inner),
                pattern,
                chain,
                inner: Box::new(Cursor::Exhausted),
                direction,
            },
        })
    }

    /// The next item. A cursor is not asked again after it has returned `None`, except for one that
    /// is exhausted.
    #[inline]
    fn next(&mut self, cursor: &mut Cursor<'a>) -> Step<Option<AnyValue>> {
        if let Cursor::Items { items, remaining, direction: Direction::Forward } = cursor {
            self.count_instance()?;
            return Ok(remaining.next().map(|k| items[k].clone()));
        }
        self.advance(cursor)
    }

    fn advance(&mut self, cursor: &mut Cursor<'a>) -> Step<Option<AnyValue>> {
        fn step<T>(
            range: &mut impl DoubleEndedIterator<Item = T>,
            direction: Direction,
        ) -> Option<T> {
            if direction == Direction::Forward { range.next() } else { range.next_back() }
        }
        macro_rules! next {
            ($cursor:expr) => {
                match self.next($cursor)? {
                    Some(item) => item,
                    None => return Ok(None),
                }
            };
        }
        Ok(match cursor {
            Cursor::Numbers { remaining, is_signed, direction } => {
                self.count_instance()?;
                step(remaining, *direction).map(|k| {
                    AnyValue::bare(if *is_signed {
                        Bare::Int(k as i64)
                    } else {
                        Bare::Nat(k as u64)
                    })
                })
            }
            Cursor::Items { items, remaining, direction } => {
                self.count_instance()?;
                step(remaining, *direction).map(|k| items[k].clone())
            }
            Cursor::Map(inner, lambda) => {
                let item = next!(inner);
                Some(self.apply(lambda, [&item])?)
            }
            Cursor::Filter(inner, test) => loop {
                let item = next!(inner);
                if self.holds(test, [&item])? {
                    break Some(item);
                }
            },
            Cursor::FilterMap(inner, lambda) => loop {
                let item = next!(inner);
                if let Some(made) = self.apply(lambda, [&item])?.inside() {
                    break Some(made);
                }
            },
            Cursor::Take(_, 0) | Cursor::Exhausted => None,
            Cursor::Take(inner, count) => {
                *count -= 1;
                self.next(inner)?
            }
            Cursor::Skip { inner, next, later } => {
                for _ in 0..std::mem::replace(next, *later) {
                    next!(inner);
                }
                self.next(inner)?
            }
            Cursor::TakeWhile(inner, test) => {
                let item = next!(inner);
                self.holds(test, [&item])?.then_some(item)
            }
            Cursor::SkipWhile(inner, test) => loop {
                let item = next!(inner);
                if !test.map_or(Ok(false), |test| self.holds(test, [&item]))? {
                    *test = None;
                    break Some(item);
                }
            },
            Cursor::Zip { both, may_stop_early } => match self.next(&mut both[0]) {
                Ok(Some(first)) => Some(pair(first, next!(&mut both[1]))),
                Err(why) if *may_stop_early && both[1].len() == 0 => {
                    return Err(Box::new(in_surplus_item(*why)));
                }
                end => end?,
            },
            Cursor::Chain(both) => match self.next(&mut both[0])? {
                Some(item) => Some(item),
                None => {
                    both[0] = Cursor::Exhausted;
                    self.next(&mut both[1])?
                }
            },
            Cursor::FlatMap { outer, pattern, chain, inner, direction } => loop {
                if let Some(item) = self.next(inner)? {
                    break Some(item);
                }
                let item = next!(outer);
                self.bind_owned(pattern, item)?;
                **inner = self.open(chain, *direction)?;
            },
        })
    }
}
