//! Which part of the algorithm each formula translates, and at which round boundary.

use super::nested::{Row, Shape};
use crate::term::{Fun, Term, Var};
use heardof_core::ir::Pos;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A round boundary.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Place {
    /// The copy of the state; copy 0 is the state before the first round of the condition.
    pub(crate) copy: usize,
    /// Nothing has happened yet: phase 0, round 0, the kernel has all processes, and this is an
    /// initial state.
    pub(crate) start: bool,
    /// Phases begun since copy 0.
    pub(crate) phases: usize,
}

impl Place {
    /// The boundary at copy 0.
    pub(super) const HERE: Place = Place { copy: 0, start: false, phases: 0 };
    /// The very beginning.
    pub(super) const START: Place = Place { copy: 0, start: true, phases: 0 };
}

/// Which results of `ready` count as blocking.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Waiting {
    /// Only `Block`. `Sync` guarantees nothing about the mailbox, so it enforces no predicate.
    Block,
    /// Also `Sync(k)` while fewer than k processes are heard: whatever may keep a process in its
    /// round for ever.
    BlockOrSync,
}

/// What a specification function is asked about.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum When {
    /// The state at a place, and the heard-of sets of the round after it.
    At(Place),
    /// The states before and after a round.
    Step(Place, Place),
}

/// A side condition of the text: what must hold wherever control comes to.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Obligation {
    pub(super) what: &'static str,
    pub(super) at: Pos,
    pub(super) formula: Term,
    /// Whether Rust evaluates the operation wherever the formula demands it. If not, a
    /// counterexample shows nothing.
    pub(super) exact: bool,
}

/// The part of the algorithm that a formula translates.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Source {
    /// `init`, as a description of copy 0 of the state.
    Init,
    /// `halted`, on copy 0 of the state.
    Halted,
    /// `coordinator`, in the phase of copy 0.
    Coordinator,
    /// `send` and `update` of a round, from copy `step` of the state to the next copy.
    Round { round: usize, step: usize },
    /// No process blocks in `ready` of a round that starts at copy 0.
    Unblocked { round: usize, waiting: Waiting },
    /// A function of the specification, by its index.
    Spec { spec: usize, when: When },
    /// The relation between round number and phase number if copy 0 is the state before this round.
    RoundNumber { round: usize },
    /// The signatures and certificates in these values are valid.
    Signatures(Carrier),
}

/// Values that may contain signatures.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Carrier {
    /// A field, by its index, in the states of the correct processes.
    State { copy: usize, field: usize },
    /// What is heard from faulty processes in a round that starts at copy `step` of the state.
    Forged { round: usize, step: usize },
}

/// The formulas of one [`Source`].
#[derive(Clone, Debug, Default)]
pub(crate) struct Translated {
    /// Each of a round's formulas holds of every step. Otherwise each formula is a complete
    /// translation.
    pub(crate) formulas: Vec<Term>,
    /// If all of them hold, the function is defined.
    pub(crate) obligations: Vec<Term>,
}

/// A loop that has a summary.
#[derive(Clone, Debug)]
pub(crate) struct Induction {
    pub(crate) at: Pos,
    /// The positions of its facts, until the conditions are complete.
    pub(super) facts: Range<usize>,
    /// What these facts rely on: that an iteration preserves each inferred invariant.
    pub(crate) steps: Vec<Term>,
    pub(crate) recursions: Vec<Recursion>,
}

/// The definition of a symbol for a state of a loop.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Recursion {
    /// The symbol, applied to variables.
    pub(crate) application: Term,
    /// How many of the last variables are keys of collections.
    pub(crate) keys: usize,
    pub(crate) value: Term,
}

/// A symbol that stands for the code of a computed collection.
#[derive(Clone, Debug)]
pub(crate) struct Coding {
    pub(crate) about: Fun,
    pub(crate) parameters: Vec<Var>,
    pub(crate) shape: Shape,
    pub(crate) key: Vec<Var>,
    /// In terms of the parameters and the key.
    pub(crate) row: Row,
}

/// Which formulas stand for code that had formulas in an earlier release. Stored certificates depend
/// on them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Revision {
    /// Those of 0.1.3 and before.
    Of013,
    /// Up to 0.1.6: a named process is one constant, the arms of a claim are separate, and `listed`
    /// and `indices` apply.
    Of016,
    /// All calls of one operation share a condition, and every copy of `Roles::only` is a constant.
    #[default]
    Current,
}

/// What is known of a symbol by its definition.
#[derive(Clone, Debug)]
pub(crate) struct Fact {
    pub(crate) about: Fun,
    pub(crate) label: String,
    pub(crate) formula: Term,
}

/// The translations so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sources {
    pub(crate) revision: Revision,
    /// The laws of `indices`. Unlike other facts, they are not assumed with their symbol.
    pub(crate) index_laws: Vec<Fact>,
    pub(crate) translated: BTreeMap<Source, Translated>,
    pub(crate) codings: Vec<Coding>,
    /// Each goal, with the conjuncts that are the goals of its conditions.
    pub(crate) splits: Vec<(Term, Vec<Term>)>,
    /// The goals that are conjunctions of obligations.
    pub(crate) merged: BTreeSet<Term>,
    /// Premises about the phase, and translations under them.
    pub(crate) guarded: BTreeSet<Term>,
    /// The rounds of components, whose formulas leave out what the component computes.
    pub(crate) abstracted: BTreeSet<Source>,
    /// Inner loops come before outer ones.
    pub(crate) inductions: Vec<Induction>,
    /// The symbols that their axioms do not determine, each with the operation that it stands for.
    pub(crate) approximations: Vec<(Fun, String)>,
}

impl Sources {
    /// Notes formulas and obligations of a source, in addition to those noted before.
    pub(super) fn note<'o>(
        &mut self,
        source: Source,
        formulas: &[Term],
        obligations: impl IntoIterator<Item = &'o Obligation>,
    ) {
        let translated = self.translated.entry(source).or_default();
        add_new(&mut translated.formulas, formulas.iter().copied());
        add_new(
            &mut translated.obligations,
            obligations.into_iter().map(|obligation| obligation.formula),
        );
    }
}

fn add_new(list: &mut Vec<Term>, terms: impl Iterator<Item = Term>) {
    for term in terms {
        if !list.contains(&term) {
            list.push(term);
        }
    }
}
