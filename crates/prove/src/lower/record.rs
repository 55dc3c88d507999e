//! What each formula translates and what each symbol stands for. The cross-check compares both with
//! the evaluator.
//!
//! The lowering notes a [`Translated`] wherever it turns a function of the algorithm into formulas.
//! The meanings of symbols are read from the [`World`] at the end. A symbol without a [`Meaning`]
//! is auxiliary: only the facts about it define it.

use super::arithmetic::Operation;
use super::sources::Sources;
use super::symbols::{Length, Symbols};
use super::world::{Helper, World};
use crate::term::Fun;
use heardof_core::Sort as Data;
use std::collections::BTreeMap;

pub(crate) use super::lattice::lattices;
pub(crate) use super::nested::{Aspect, CODE, Nested, Row, Shape};
pub(crate) use super::ranges::{LARGE, LARGE_VALUE, LEAST_LARGE, bounds_size};
pub(crate) use super::reserved::Reserved;
pub(crate) use super::sources::{
    Carrier, Coding, Induction, Place, Recursion, Source, Translated, Waiting, When,
};
pub(crate) use super::symbols::field_name;
pub(crate) use super::value::keys::{available_parts, parts as key_parts, shape};
pub(crate) use super::world::{Fact, Rotation};

/// What a symbol stands for in an execution. Copies of the state and steps are counted from the
/// first state of a condition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Meaning {
    N,
    Phase,
    Round,
    Kernel {
        copy: usize,
    },
    Heard {
        step: usize,
    },
    Coin {
        step: usize,
    },
    Altered {
        step: usize,
    },
    Faulty,
    /// The process that a goal takes.
    GoalProcess,
    /// The phases or rounds that the formulas leave out. An execution leaves out none.
    Skipped,
    /// A bound on all numbers that are not forged.
    Large,
    Coordinator,
    Rotation {
        rotation: Rotation,
        has_ring: bool,
    },
    /// The order of the lattice.
    Below,
    Reserved(Reserved),
    Nested(Nested),
    Operation(Operation),
    /// A scalar part of a structured value.
    Part {
        of: Whole,
        path: Vec<Selector>,
        leaf: Leaf,
    },
}

/// A structured value that symbols describe.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Whole {
    State {
        copy: usize,
    },
    Parameters,
    Input,
    /// The value of the `#[rank]` function with this index.
    Rank {
        spec: usize,
        copy: usize,
    },
    /// An optional request.
    Request {
        step: usize,
    },
    /// The message that replaces an altered one.
    Forged {
        round: usize,
        step: usize,
    },
}

/// A step from a value to one of its parts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Selector {
    /// A field of a struct or tuple.
    Field(usize),
    /// The content of an option. It is absent in `None`.
    Content,
    /// A field of a variant. It is absent in the other variants.
    VariantField { variant: usize, field: usize },
    /// The entry of a sequence. Its place is the next argument.
    Place,
    /// The payload of a map, or `()` in a set. The next arguments are the parts of a key of this
    /// sort.
    Key(Data),
}

impl Selector {
    pub(crate) fn enters_collection(&self) -> bool {
        matches!(self, Selector::Place | Selector::Key(_))
    }
}

/// How a symbol encodes the part that it stands for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Leaf {
    /// A scalar or a set, as it is.
    Value,
    IsSome,
    /// An optional number, −1 for `None`.
    OptionalNumber,
    /// The index of the variant.
    Tag,
    /// The length of a sequence.
    Length,
    /// Whether the last step of the path, which is a key, leads to something.
    IsPresent,
}

/// Everything that the lowering knows about the formulas of a problem beyond the problem itself.
#[derive(Clone, Debug, Default)]
pub(crate) struct Record {
    pub(crate) sources: Sources,
    pub(crate) meanings: BTreeMap<Fun, Meaning>,
    pub(crate) facts: Vec<Fact>,
}

impl World<'_> {
    /// The source of the formula that no process waits in a round.
    pub(super) fn unblocked(&self, round: usize) -> Source {
        Source::Unblocked { round, waiting: self.waiting }
    }

    /// The record of the lowering so far.
    pub(super) fn record(&self) -> Record {
        let mut meanings = BTreeMap::new();
        let mut parts =
            |of: Whole, symbols: &Symbols| describe(symbols, of, &mut vec![], &mut meanings);
        parts(Whole::Parameters, &self.parameters);
        parts(Whole::Input, &self.input);
        for (copy, symbols) in self.copies.iter().enumerate() {
            parts(Whole::State { copy }, symbols);
        }
        for (step, chance) in self.chances.iter().enumerate() {
            chance.request.iter().for_each(|symbols| parts(Whole::Request { step }, symbols));
        }
        for (&(round, step), symbols) in &self.corruption.forged {
            parts(Whole::Forged { round, step }, symbols);
        }
        for (&(spec, copy), (symbols, _)) in &self.ranks.values {
            parts(Whole::Rank { spec, copy }, symbols);
        }
        meanings.extend(self.ranks.skipped.values().map(|fun| (*fun, Meaning::Skipped)));

        let singles = [
            (self.ranks.process, Meaning::GoalProcess),
            (self.terms.find("n"), Meaning::N),
            (self.numbers.get("phase").copied(), Meaning::Phase),
            (self.numbers.get("round").copied(), Meaning::Round),
            (self.corruption.faulty, Meaning::Faulty),
            (self.ranges.large, Meaning::Large),
            (self.coordinator.symbol, Meaning::Coordinator),
            (self.lattice.below, Meaning::Below),
        ];
        meanings.extend(singles.into_iter().filter_map(|(fun, meaning)| Some((fun?, meaning))));
        meanings.extend(Reserved::all().filter_map(|reserved| {
            Some((self.terms.find(&reserved.name())?, Meaning::Reserved(reserved)))
        }));
        for (step, chance) in self.chances.iter().enumerate() {
            meanings.extend([
                (chance.heard, Meaning::Heard { step }),
                (chance.coin, Meaning::Coin { step }),
            ]);
        }
        meanings.extend(
            self.corruption.altered.iter().map(|(&step, &fun)| (fun, Meaning::Altered { step })),
        );
        for copy in 0..=self.copies.len().max(self.chances.len()) {
            meanings.extend(self.kernel_symbol(copy).map(|fun| (fun, Meaning::Kernel { copy })));
        }
        for (fun, nested) in self.nested_symbols() {
            meanings.insert(fun, Meaning::Nested(nested));
        }
        for (helper, &fun) in &self.rotations {
            match *helper {
                Helper::Rotation { rotation, has_ring } => {
                    _ = meanings.insert(fun, Meaning::Rotation { rotation, has_ring })
                }
                Helper::Operation(operation, _) => {
                    _ = meanings.insert(fun, Meaning::Operation(operation))
                }
                // An axiom defines each of these.
                Helper::PhaseOf | Helper::Process(_) | Helper::Member(_) | Helper::Zero => {}
            }
        }
        Record {
            sources: self.sources.clone(),
            meanings,
            facts: [
                self.facts.as_slice(),
                &self.ranges.facts,
                &self.ranges.size_facts,
                &self.sources.index_laws,
            ]
            .concat(),
        }
    }
}

/// Adds the meaning of each of the symbols, which stand for the part of `of` at `path`.
fn describe(
    symbols: &Symbols,
    of: Whole,
    path: &mut Vec<Selector>,
    meanings: &mut BTreeMap<Fun, Meaning>,
) {
    let (own, inner): (Option<_>, Vec<(Selector, &Symbols)>) = match symbols {
        Symbols::Unit | Symbols::Nothing | Symbols::Unknown(_) => (None, vec![]),
        Symbols::Sequence { len: Length::Symbol(len), entry, .. } => {
            (Some((*len, Leaf::Length)), vec![(Selector::Place, entry)])
        }
        Symbols::Sequence { len: Length::Fixed(_), entry, .. } => {
            (None, vec![(Selector::Place, entry)])
        }
        Symbols::Map { sort, has, payload, .. } => {
            let key = Selector::Key(sort.clone());
            meanings.insert(
                *has,
                Meaning::Part {
                    of,
                    path: [path, std::slice::from_ref(&key)].concat(),
                    leaf: Leaf::IsPresent,
                },
            );
            (None, vec![(key, payload)])
        }
        Symbols::Scalar(fun) | Symbols::Set(fun) => (Some((*fun, Leaf::Value)), vec![]),
        Symbols::Optional(fun) => (Some((*fun, Leaf::OptionalNumber)), vec![]),
        Symbols::Option(some, content) => {
            (Some((*some, Leaf::IsSome)), vec![(Selector::Content, content)])
        }
        Symbols::Tuple(items) => {
            (None, items.iter().enumerate().map(|(k, item)| (Selector::Field(k), item)).collect())
        }
        Symbols::Struct(_, fields) => (
            None,
            fields.iter().enumerate().map(|(k, (_, field))| (Selector::Field(k), field)).collect(),
        ),
        Symbols::Enum(_, tag, variants) => {
            let mut inner = vec![];
            for (variant, fields) in variants.iter().enumerate() {
                inner.extend(
                    fields.iter().enumerate().map(|(field, symbols)| {
                        (Selector::VariantField { variant, field }, symbols)
                    }),
                );
            }
            (Some((*tag, Leaf::Tag)), inner)
        }
    };
    meanings.extend(own.map(|(fun, leaf)| (fun, Meaning::Part { of, path: path.clone(), leaf })));
    for (selector, symbols) in inner {
        path.push(selector);
        describe(symbols, of, path, meanings);
        path.pop();
    }
}
