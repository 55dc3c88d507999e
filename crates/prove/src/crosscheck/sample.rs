//! Draws values of any sort, reproducibly.
//!
//! Each execution has its own small ranges and biases. With few distinct values, messages tie and
//! quorums agree; the numbers of the algorithm's source and the ends of narrow words reach the
//! branches that small numbers miss.

use heardof_core::context::Coin;
use heardof_core::{Bounds, Datum, Phase, Pid, Set, Sort};
use std::sync::Arc;

/// Larger literals are not used as values of 64 bits, whose overflow the prover assumes away.
const MAX_LITERAL: u64 = 1 << 16;
/// Larger literals are not used as the sizes of collections.
const MAX_LENGTH: u64 = 70;

/// Draws the values of one execution.
pub struct Sampler<'a> {
    state: u64,
    /// The number of processes.
    pub n: usize,
    literals: &'a [u64],
    /// How many small values a word takes.
    values: usize,
    /// The percentage of options that are `None`.
    none: usize,
    /// The percentage of numbers that are near a literal or at the end of a word.
    special: usize,
    /// See [`Sampler::extreme`].
    is_extreme: bool,
    /// Phases in states are at most one beyond this one.
    pub phase: usize,
}

impl<'a> Sampler<'a> {
    /// The sampler of one execution with `n` processes.
    pub fn new(seed: u64, run: u64, n: usize, literals: &'a [u64]) -> Sampler<'a> {
        let mut sampler = Sampler {
            state: Coin::scramble(seed) ^ run << 32,
            n,
            literals,
            values: 0,
            none: 0,
            special: 0,
            is_extreme: false,
            phase: 0,
        };
        sampler.values = *sampler.one_of(&[1, 2, 2, 3, 3, 4]);
        sampler.none = *sampler.one_of(&[10, 40, 40, 80]);
        sampler.special = *sampler.one_of(&[0, 0, 10, 40]);
        sampler
    }

    /// Draws only small numbers.
    pub fn small(self) -> Self {
        Sampler { special: 0, ..self }
    }
    /// Also draws the ends of 64-bit words, all literals, and collections as long as a literal.
    pub fn extreme(self) -> Self {
        Sampler { special: 25, is_extreme: true, ..self }
    }

    /// 64 random bits.
    pub fn bits(&mut self) -> u64 {
        self.state = self.state.wrapping_add(1);
        Coin::scramble(self.state)
    }
    /// One of `0..bound`, which must not be empty.
    pub fn below(&mut self, bound: usize) -> usize {
        (self.bits() % bound as u64) as usize
    }
    /// True with a probability of `share` percent.
    pub fn percent(&mut self, share: usize) -> bool {
        self.below(100) < share
    }
    /// An element of `list`, which must not be empty.
    pub fn one_of<'l, T>(&mut self, list: &'l [T]) -> &'l T {
        &list[self.below(list.len())]
    }

    /// A set that contains each process with a probability of `share` percent.
    pub fn processes(&mut self, share: usize) -> Set<Pid> {
        Pid::all(self.n).filter(|_| self.percent(share)).collect()
    }

    /// A literal of the algorithm or a neighbour of one, at most `limit`.
    pub fn near_literal(&mut self, limit: u64) -> Option<u64> {
        let usable = &self.literals[..self.literals.partition_point(|literal| *literal < limit)];
        (!usable.is_empty())
            .then(|| self.one_of(usable).saturating_add(self.below(3) as u64).saturating_sub(1))
    }

    /// A value of `sort`.
    pub fn value(&mut self, sort: &Sort) -> Datum {
        match sort {
            _ if sort.as_roles().is_some() => {
                let roles = sort.draw(self.n, &mut |bound| self.bits() % bound);
                roles.expect("the enum of roles has a variant")
            }
            Sort::Unit => Datum::Unit,
            Sort::Bool => Datum::Bool(self.percent(50)),
            Sort::Nat | Sort::Word(_) => self.number(sort),
            Sort::Text => {
                Datum::Text(char::from(b'a' + self.below(self.values) as u8).to_string().into())
            }
            Sort::Pid => Datum::Pid(Pid::new(self.below(self.n))),
            Sort::Phase => Datum::Phase(Phase::new((self.phase + 1).saturating_sub(self.below(4)))),
            Sort::Tuple(sorts) => Datum::tuple(sorts.iter().map(|sort| self.value(sort)).collect()),
            Sort::Option(_) if self.percent(self.none) => Datum::NONE,
            Sort::Option(content) => Datum::some(self.value(content)),
            Sort::Set(element) => {
                let draws = self.length(if **element == Sort::Pid { 2 * self.n + 1 } else { 4 });
                Datum::set((0..draws).map(|_| self.value(element)))
            }
            Sort::Map(_, entry) if sort.as_sequence().is_some() => {
                let len = sort.array_len().unwrap_or_else(|| self.length(4));
                Datum::sequence((0..len).map(|_| self.value(entry)).collect())
            }
            Sort::Map(key, value) => Datum::map(
                (0..self.length(4)).map(|_| (self.value(key), self.value(value))).collect(),
            ),
            Sort::Struct(name, fields) => Datum::Struct(name, names(fields), self.fields(fields)),
            Sort::Enum(_, variants) if variants.is_empty() => Datum::Unit,
            Sort::Enum(_, variants) => {
                let index = self.below(variants.len());
                let (name, fields) = &variants[index];
                Datum::Variant(index as u32, name, names(fields), self.fields(fields))
            }
        }
    }

    /// The size of a collection, usually below `bound`.
    fn length(&mut self, bound: usize) -> usize {
        if self.is_extreme
            && self.percent(10)
            && let Some(length) = self.near_literal(MAX_LENGTH)
        {
            return length as usize;
        }
        self.below(bound)
    }

    fn fields(&mut self, fields: &[(&'static str, Sort)]) -> Arc<Vec<Datum>> {
        Arc::new(fields.iter().map(|(_, sort)| self.value(sort)).collect())
    }

    fn number(&mut self, sort: &Sort) -> Datum {
        let Some(range) = sort.range() else { return Datum::Nat(0) };
        let (least, most) = (*range.start(), *range.end());
        let is_narrow = most <= i128::from(u32::MAX);
        let limit = match is_narrow {
            true => u64::from(u32::MAX),
            false if self.is_extreme => u64::MAX,
            false => MAX_LITERAL,
        };
        let number = match self.percent(self.special) {
            true if self.is_extreme && self.percent(50) => {
                *self.one_of(&[least, most, most - 1, most / 2 + 1, -1, -3])
            }
            true if is_narrow && self.percent(50) => *self.one_of(&[least, most - 1, most, most]),
            true if let Some(k) = self.near_literal(limit) => {
                if least < 0 && self.percent(30) {
                    -i128::from(k)
                } else {
                    i128::from(k)
                }
            }
            _ if *sort == Sort::Nat => {
                self.below(if self.values == 1 { 2 } else { self.n + 2 }) as i128
            }
            _ => {
                self.below(self.values) as i128
                    - if least < 0 { self.values as i128 / 2 } else { 0 }
            }
        };
        sort.number(number.clamp(least, most)).unwrap_or(Datum::Nat(0))
    }

    /// A value in which one field of a struct is drawn again. Any other value is replaced.
    pub(crate) fn mutated(&mut self, sort: &Sort, value: &Datum) -> Datum {
        match (sort, value) {
            (Sort::Struct(_, fields), Datum::Struct(name, names, values)) if !fields.is_empty() => {
                let (mut values, field) = (values.to_vec(), self.below(fields.len()));
                values[field] = self.value(&fields[field].1);
                Datum::Struct(name, names, Arc::new(values))
            }
            _ => self.value(sort),
        }
    }
}

/// The field names in the form that a [`Datum`] holds them.
fn names(fields: &[(&'static str, Sort)]) -> &'static [&'static str] {
    let without_content =
        Sort::Struct("", fields.iter().map(|(name, _)| (*name, Sort::Unit)).collect());
    match without_content.enumerate(&Bounds { n: 1, values: 1, phases: 1, nat: 0 }).first() {
        Some(Datum::Struct(_, names, _)) => names,
        _ => unreachable!("a struct of units has one value"),
    }
}
