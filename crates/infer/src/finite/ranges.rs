//! Which numbers have to do with each other, and which values each takes in a small system.
//!
//! Numbers that the algorithm never compares or assigns to each other have different *dimensions*,
//! and no atom relates them.
//!
//! Example: in Raft the commit index has the dimension of the log's length, and ranges up to the
//! longest log. Terms have another one.

use heardof_logic::keys::{Classes, Place};
use heardof_prove::lower::open::Open;
use heardof_prove::origin::Origin;
use heardof_prove::term::{Fun, Role, Sort, Term, TermNode, Terms, Var};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// The largest number of a dimension that is neither a count nor a key, unless the algorithm names
/// a larger one.
const LARGEST: i64 = 3;
/// Larger numerals are mostly the limits of types, and widen no range.
const MAX_NUMERAL: i64 = 12;

/// The bounds of a small system.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Size {
    /// The number of processes.
    pub n: i64,
    /// The length of the longest sequence, and the largest key of a map.
    pub longest: i64,
}

impl Size {
    /// A range that includes those of all dimensions but the round.
    pub(super) fn all_values(self) -> RangeInclusive<i64> {
        -1..=MAX_NUMERAL.max(self.n) + 1
    }
    /// The lattice is that of the subsets of so many elements.
    pub(super) fn lattice_bits(self) -> u32 {
        if self.n <= 3 { 3 } else { 2 }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Dimensions {
    classes: Classes,
    /// The variables that the algorithm's own formulas bind.
    variables: BTreeSet<Var>,
    /// The largest numeral that each dimension is compared with.
    numerals: BTreeMap<Place, i64>,
    /// The dimensions whose order the algorithm uses.
    ordered: BTreeSet<Place>,
    /// The dimensions that the algorithm calculates with.
    calculated: BTreeSet<Place>,
    /// The dimensions that are compared with a negative numeral.
    negative: BTreeSet<Place>,
    /// The dimensions that are no keys, and that the algorithm combines with large constants.
    large: BTreeSet<Place>,
    /// Whether they are those of [`Dimensions::for_design`].
    is_design: bool,
    /// Whether some numbers are keys, and whether these are compared with counts.
    has_keys: bool,
    /// The symbol of the round, if the phase has one too, and the rounds of a phase.
    round: Option<(Fun, i64)>,
}

impl Dimensions {
    pub fn of(open: &Open) -> Dimensions {
        let conditions = open.goals.iter().map(|goal| &goal.condition);
        let of_goals = conditions.flat_map(|c| {
            c.hypotheses
                .iter()
                .filter(|h| h.origin() != Origin::Sort("round"))
                .map(|h| h.formula)
                .chain([c.goal])
        });
        let of_rounds = open.rounds.iter().flat_map(|round| &round.through);
        let formulas: Vec<Term> = of_goals
            .chain(of_rounds.chain(&open.initial).copied())
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect();
        let (terms, classes) = (&open.terms, Classes::new(&open.terms, [&formulas[..]]));
        let has_keys = terms.occurring(&formulas).into_iter().any(|fun| {
            let arguments = terms.symbol(fun).arguments.iter().enumerate();
            arguments
                .filter(|(_, sort)| sort.is_number())
                .any(|(position, _)| classes.is_key(Place::Argument(fun, position)))
        });
        let round = open
            .symbols
            .round
            .filter(|_| open.symbols.phase.is_some())
            .map(|round| (round, open.rounds.len() as i64));
        let (variables, numerals, ordered, calculated, negative) = Default::default();
        let mut dimensions = Dimensions {
            classes,
            variables,
            numerals,
            ordered,
            calculated,
            negative,
            large: BTreeSet::new(),
            is_design: false,
            has_keys,
            round,
        };
        subterms(terms, &formulas).into_iter().for_each(|term| dimensions.note(terms, term));
        dimensions
    }

    fn note(&mut self, terms: &Terms, term: Term) {
        match *terms.node(term) {
            TermNode::Var(variable) => _ = self.variables.insert(variable),
            TermNode::Eq(a, b) | TermNode::Le(a, b) | TermNode::Lt(a, b)
                if terms.sort(a).is_number() =>
            {
                let Some(class) =
                    [a, b].into_iter().find_map(|side| self.classes.of_term(terms, side))
                else {
                    return;
                };
                if is_sum(terms, a) || is_sum(terms, b) {
                    self.calculated.insert(class);
                }

                let is_bounded =
                    self.classes.is_key(class) || class == self.classes.of(Place::Count);
                if !is_bounded && [a, b].iter().any(|side| has_large_constant(terms, *side)) {
                    self.large.insert(class);
                }
                for numeral in [a, b].into_iter().flat_map(|side| numerals(terms, side)) {
                    if numeral < 0 {
                        self.negative.insert(class);
                    } else if (1..=MAX_NUMERAL).contains(&numeral) {
                        let largest = self.numerals.entry(class).or_default();
                        *largest = numeral.max(*largest);
                    }
                }

                let is_numeral = |side: Term| matches!(terms.node(side), TermNode::Int(_));
                if !is_numeral(a) && !is_numeral(b) && !matches!(terms.node(term), TermNode::Eq(..))
                {
                    self.ordered.insert(class);
                }
            }
            _ => {}
        }
    }

    /// Numbers with large constants have no bounds, counters of all dimensions are comparable, and
    /// the range of a value does not depend on n.
    pub fn for_design(self) -> Dimensions {
        Dimensions { is_design: true, ..self }
    }

    pub fn has_large_constants(&self) -> bool {
        !self.large.is_empty()
    }

    pub(super) fn is_unbounded(&self, fun: Fun) -> bool {
        self.is_design && self.large.contains(&self.classes.of(Place::Result(fun)))
    }

    pub fn has_keys(&self) -> bool {
        self.has_keys
    }

    /// Whether an atom compares only numbers of one dimension, and values by their order only if
    /// the algorithm orders or adds them. This also keeps a type parameter apart from the type that
    /// it was instantiated with; `is_generic` says that the atom may have one.
    pub fn admit(&self, terms: &Terms, atom: Term, is_generic: bool) -> bool {
        subterms(terms, &[atom]).into_iter().all(|term| match *terms.node(term) {
            TermNode::Eq(a, b) | TermNode::Le(a, b) | TermNode::Lt(a, b)
                if terms.sort(a).is_number() =>
            {
                let mut classes = BTreeSet::new();
                [a, b].into_iter().for_each(|side| self.collect(terms, side, &mut classes));
                let is_value = terms.sort(a) == Sort::Value;
                let orders = is_value && !matches!(terms.node(term), TermNode::Eq(..));
                let has_value = [a, b].iter().any(|side| terms.sort(*side) == Sort::Value);
                let has_numeral = [a, b].iter().any(|side| {
                    self.classes.of_term(terms, *side).is_none()
                        && !numerals(terms, *side).is_empty()
                });
                let is_number =
                    |class| self.calculated.contains(class) || self.numerals.contains_key(class);
                let is_ordered =
                    |class| self.ordered.contains(class) || self.calculated.contains(class);

                let are_counters = self.is_design
                    && is_value
                    && classes.iter().all(|class| self.calculated.contains(class));
                (classes.len() <= 1 || are_counters)
                    && (!orders || classes.iter().all(is_ordered))
                    && (!(has_value && has_numeral && is_generic) || classes.iter().all(is_number))
            }
            _ => self.lookups(terms, term).into_iter().all(|(dimension, key)| {
                let mut classes = BTreeSet::new();
                self.collect(terms, key, &mut classes);
                classes.iter().all(|class| *class == dimension)
            }),
        })
    }

    /// The dimension of the numbers that a formula compares a variable with, or looks it up among.
    pub fn of_key(&self, terms: &Terms, formula: Term, key: Var) -> Option<Place> {
        let is_key = |term: Term| matches!(terms.node(term), TermNode::Var(own) if *own == key);
        subterms(terms, &[formula]).into_iter().find_map(|term| match *terms.node(term) {
            TermNode::Eq(a, b) | TermNode::Le(a, b) | TermNode::Lt(a, b) => {
                let (_, other) = [(a, b), (b, a)].into_iter().find(|(own, _)| is_key(*own))?;
                self.classes.of_term(terms, other)
            }
            _ => Some(self.lookups(terms, term).into_iter().find(|(_, own)| is_key(*own))?.0),
        })
    }

    /// The numbers that a term looks up in a collection, each with the dimension of its keys.
    fn lookups(&self, terms: &Terms, term: Term) -> Vec<(Place, Term)> {
        let mut found = match terms.node(term) {
            TermNode::App(fun, keys) if is_stored(terms, *fun) => {
                let place = |position| self.classes.of(Place::Argument(*fun, position));
                keys.iter().enumerate().map(|(position, key)| (place(position), *key)).collect()
            }
            TermNode::Member(element, set) => {
                Vec::from_iter(self.classes.of_term(terms, *set).map(|place| (place, *element)))
            }
            _ => vec![],
        };
        found.retain(|(_, key)| terms.sort(*key).is_number());
        found
    }

    /// Adds the dimensions of the parts of a number.
    fn collect(&self, terms: &Terms, number: Term, classes: &mut BTreeSet<Place>) {
        match terms.node(number) {
            TermNode::App(..) | TermNode::Card(_) => {
                classes.extend(self.classes.of_term(terms, number))
            }
            TermNode::Ite(_, a, b) => {
                [a, b].into_iter().for_each(|case| self.collect(terms, *case, classes))
            }
            _ => terms
                .children(number)
                .into_iter()
                .for_each(|part| self.collect(terms, part, classes)),
        }
    }

    /// The values of a function, or the elements of its sets.
    pub(super) fn of_result(&self, fun: Fun, sort: Sort, size: Size) -> RangeInclusive<i64> {
        let range = self.at(Place::Result(fun), sort, size);
        match self.round {
            Some((round, rounds)) if round == fun => 0..=(*range.end()).max(rounds * (LARGEST + 1)),
            _ => range,
        }
    }
    pub(super) fn of_argument(
        &self,
        fun: Fun,
        position: usize,
        sort: Sort,
        size: Size,
    ) -> RangeInclusive<i64> {
        self.at(Place::Argument(fun, position), sort, size)
    }
    /// A quantifier over keys sees one key more than a collection can have. So a step that would
    /// add this key is impossible, instead of one that loses it.
    pub(super) fn of_variable(&self, variable: Var, sort: Sort, size: Size) -> RangeInclusive<i64> {
        let place = Place::Variable(0, variable);
        let is_of_atom = !self.variables.contains(&variable);
        let mut range = self.at(place, sort, size);
        if is_of_atom && sort.is_number() {
            // The dimension is not known, so the variable covers those of all keys.
            let counts =
                self.classes.is_key(Place::Count).then(|| *self.at(Place::Count, sort, size).end());
            let longest =
                if sort == Sort::Int && self.has_keys { size.longest } else { *range.end() };
            let of_keys = self
                .numerals
                .iter()
                .filter(|(class, _)| self.is_design && self.classes.is_key(**class));
            let named = of_keys.map(|(_, numeral)| self.beyond(*numeral));
            range = 0..=named.chain(counts).fold(longest, i64::max);
        }
        *range.start()
            ..=*range.end()
                + i64::from(!is_of_atom && self.classes.is_key(place) && sort.is_number())
    }

    /// The end of a range with this numeral. A timer is still above it after one tick.
    fn beyond(&self, numeral: i64) -> i64 {
        numeral + 1 + i64::from(self.is_design && numeral > 1)
    }

    fn at(&self, place: Place, sort: Sort, size: Size) -> RangeInclusive<i64> {
        let class = self.classes.of(place);
        let is_count = class == self.classes.of(Place::Count);
        let largest = match sort {
            Sort::Bool => return 0..=1,
            Sort::Process => return 0..=size.n - 1,
            Sort::Opaque(_) => return 0..=(1 << size.lattice_bits()) - 1,
            _ if is_count => (size.n + 1).max(LARGEST),
            Sort::Int if self.classes.is_key(place) => size.longest,
            Sort::Value if self.is_design => LARGEST,
            Sort::Value if size.n != 3 && !self.ordered.contains(&class) => LARGEST - 1,
            Sort::Value if size.n > 4 => LARGEST - 1,
            _ => LARGEST,
        };
        // -1 stands for `None` in an option of a count, a phase or a numeral.
        -i64::from(sort != Sort::Value || self.negative.contains(&class))
            ..=largest.max(self.numerals.get(&class).map_or(0, |numeral| self.beyond(*numeral)))
    }
}

/// The numerals that a number is, in some of its cases.
fn numerals(terms: &Terms, number: Term) -> Vec<i64> {
    match *terms.node(number) {
        TermNode::Int(numeral) => vec![numeral],
        TermNode::Ite(_, a, b) => [numerals(terms, a), numerals(terms, b)].concat(),
        _ => vec![],
    }
}

/// Whether a number has a constant that no range includes, other than the limit of a type.
fn has_large_constant(terms: &Terms, number: Term) -> bool {
    match *terms.node(number) {
        TermNode::Int(numeral) => {
            let size = numeral.unsigned_abs();
            let is_limit = [7, 8, 15, 16].iter().any(|bits| size.abs_diff(1 << bits) <= 1);
            (MAX_NUMERAL as u64 + 1..i32::MAX as u64).contains(&size) && !is_limit
        }
        TermNode::Card(_) => false,
        _ => terms
            .children(number)
            .into_iter()
            .any(|part| terms.sort(part).is_number() && has_large_constant(terms, part)),
    }
}

fn is_sum(terms: &Terms, number: Term) -> bool {
    match *terms.node(number) {
        TermNode::Add(_) | TermNode::Mul(..) => true,
        TermNode::Ite(_, a, b) => is_sum(terms, a) || is_sum(terms, b),
        _ => false,
    }
}

fn is_stored(terms: &Terms, fun: Fun) -> bool {
    matches!(terms.symbol(fun).role, Role::State | Role::Primed)
}

/// Each subterm once.
pub(crate) fn subterms(terms: &Terms, formulas: &[Term]) -> BTreeSet<Term> {
    let (mut seen, mut pending) = (BTreeSet::new(), formulas.to_vec());
    while let Some(term) = pending.pop() {
        if seen.insert(term) {
            pending.extend(terms.children(term));
        }
    }
    seen
}
