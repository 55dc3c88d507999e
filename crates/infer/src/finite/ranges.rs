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

/// The largest number of a dimension that is neither a count nor a key, unless the algorithm names
/// a larger one.
const LARGEST: i64 = 3;
/// Larger numerals are mostly the limits of types, and widen no range.
const MAX_NUMERAL: i64 = 12;

/// The values that a number takes in a small system.
pub(super) type Range = std::ops::RangeInclusive<i64>;

/// The bounds of a small system.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Size {
    /// The number of processes.
    pub n: i64,
    /// The length of the longest sequence, and the largest key of a map. From 3 on, a design also
    /// has wider ranges for its other numbers.
    pub longest: i64,
}

impl Size {
    /// A range that includes those of all dimensions but the round.
    pub(super) fn all_values(self) -> Range {
        -1..=MAX_NUMERAL.max(self.n) + 1
    }
    /// The lattice is that of the subsets of so many elements.
    pub(super) fn lattice_bits(self) -> u32 {
        if self.n <= 3 { 3 } else { 2 }
    }
}

/// What the algorithm does with the numbers of one dimension.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Dimension {
    class: Place,
    pub is_calculated: bool,
    /// Whether it combines them with a constant above 1.
    pub has_constants: bool,
    pub is_key: bool,
    /// Whether it adds or subtracts two of them.
    pub has_sums: bool,
}

impl Dimension {
    /// Two timers can run in step without ever meeting in the program, and so can two counters.
    pub(crate) fn is_akin(self, other: Dimension) -> bool {
        self == other
            || self.is_calculated
                && other.is_calculated
                && self.has_constants == other.has_constants
    }
}

#[derive(Clone, Debug, Default)]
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
    /// The largest constant above 1 that each dimension is combined with.
    constants: BTreeMap<Place, i64>,
    /// The dimensions in which the algorithm adds or subtracts two numbers.
    summed: BTreeSet<Place>,
    /// The dimensions to which it adds a small constant above 1.
    shifted: BTreeSet<Place>,
    /// Whether they are those of [`Dimensions::widened`].
    is_wide: bool,
    /// Whether some numbers are keys, and whether these are compared with counts.
    has_keys: bool,
    /// The symbol of the round, if the phase has one too, and the rounds of a phase.
    round: Option<(Fun, i64)>,
}

impl Dimensions {
    pub(crate) fn of(open: &Open) -> Dimensions {
        let mut formulas = BTreeSet::from_iter(open.initial.iter().copied());
        formulas.extend(open.rounds.iter().flat_map(|round| &round.through));
        for condition in open.goals.iter().map(|goal| &goal.condition) {
            let given = condition.hypotheses.iter().filter(|h| h.origin() != Origin::Sort("round"));
            formulas.extend(given.map(|h| h.formula).chain([condition.goal]));
        }
        let formulas = Vec::from_iter(formulas);

        let (terms, classes) = (&open.terms, Classes::new(&open.terms, [&formulas[..]]));
        let has_keys = terms.occurring(&formulas).into_iter().any(|fun| {
            let arguments = terms.symbol(fun).arguments.iter().enumerate();
            arguments
                .filter(|(_, sort)| sort.is_number())
                .any(|(position, _)| classes.is_key(Place::Argument(fun, position)))
        });
        let round = open.symbols.round.filter(|_| open.symbols.phase.is_some());
        let round = round.map(|round| (round, open.rounds.len() as i64));

        let mut dimensions = Dimensions { classes, has_keys, round, ..Dimensions::default() };
        subterms(terms, &formulas).into_iter().for_each(|term| dimensions.note(terms, term));
        dimensions
    }

    fn note(&mut self, terms: &Terms, term: Term) {
        match *terms.node(term) {
            TermNode::Var(variable) => _ = self.variables.insert(variable),
            TermNode::Add(ref parts) => {
                let mut classes = parts.iter().filter_map(|it| self.classes.of_term(terms, *it));
                self.summed.extend(classes.nth(1));

                let mut constants = parts.iter().flat_map(|it| numerals(terms, *it));
                if constants.any(|it| (2..=MAX_NUMERAL).contains(&it)) {
                    self.shifted.extend(self.classes.of_term(terms, term));
                }
            }
            TermNode::Eq(a, b) | TermNode::Le(a, b) | TermNode::Lt(a, b)
                if terms.sort(a).is_number() =>
            {
                let class = [a, b].into_iter().find_map(|side| self.classes.of_term(terms, side));
                let Some(class) = class else { return };
                if is_sum(terms, a) || is_sum(terms, b) {
                    self.calculated.insert(class);
                }

                if let constant @ 2.. = largest_constant(terms, a).max(largest_constant(terms, b)) {
                    let largest = self.constants.entry(class).or_default();
                    *largest = constant.max(*largest);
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
    pub(crate) fn widened(mut self) -> Dimensions {
        // A window of 3 can only move where numbers go beyond 3.
        let counts = self.classes.of(Place::Count);
        let mut small = self.constants.clone();
        small.retain(|class, constant| *class != counts && *constant <= MAX_NUMERAL);

        // Otherwise its range alone would keep a short timer below a long one.
        let is_timer =
            |class: &Place| self.calculated.contains(class) && !self.classes.is_key(*class);
        let longest = small.iter().filter(|it| is_timer(it.0)).map(|it| *it.1).max();
        for (class, constant) in small {
            self.numerals.insert(class, longest.filter(|_| is_timer(&class)).unwrap_or(constant));
        }
        Dimensions { is_wide: true, ..self }
    }

    /// Whether it computes a deadline or the end of a window. The second one needs a wide range.
    pub(crate) fn has_offsets(&self) -> bool {
        let counts = self.classes.of(Place::Count);
        self.shifted.iter().any(|class| *class != counts && !self.is_large(*class))
    }

    pub(crate) fn has_large_constants(&self) -> bool {
        self.constants.keys().any(|class| self.is_large(*class))
    }

    /// Whether a small system lacks most steps, because keys or messages have large constants.
    pub(crate) fn has_large_keys(&self) -> bool {
        self.constants.iter().any(|(class, it)| *it > MAX_NUMERAL && self.classes.is_key(*class))
    }

    /// Whether a dimension has a constant that no range includes, and needs no range.
    fn is_large(&self, class: Place) -> bool {
        self.constants.get(&class).is_some_and(|constant| *constant > MAX_NUMERAL)
            && !self.classes.is_key(class)
            && class != self.classes.of(Place::Count)
    }

    pub(super) fn is_unbounded(&self, fun: Fun) -> bool {
        self.is_wide && self.is_large(self.classes.of(Place::Result(fun)))
    }

    /// The dimension of the number, or the part of a message, that a formula equates with `marker`.
    pub(crate) fn compared_with(
        &self,
        terms: &Terms,
        formula: Term,
        marker: i64,
    ) -> Option<Dimension> {
        let all = subterms(terms, &[formula]);
        let number = all.iter().find_map(|term| match *terms.node(*term) {
            TermNode::Eq(a, b) if numerals(terms, b) == [marker] => Some(a),
            TermNode::Eq(a, b) if numerals(terms, a) == [marker] => Some(b),
            _ => None,
        })?;

        // A part of a variant is a choice between its variable and a filler.
        let content = |mut term| {
            while let TermNode::Ite(_, then, _) = terms.node(term) {
                term = *then;
            }
            term
        };
        let of_part = || {
            let mut lookups = all.iter().flat_map(|term| self.lookups(terms, *term));
            Some(lookups.find(|(_, key)| content(*key) == content(number))?.0)
        };

        let class = self.classes.of_term(terms, number).or_else(of_part)?;
        Some(Dimension {
            class,
            is_calculated: self.calculated.contains(&class),
            has_constants: self.constants.contains_key(&class),
            is_key: self.classes.is_key(class),
            has_sums: self.summed.contains(&class),
        })
    }

    pub(super) fn is_wide(&self) -> bool {
        self.is_wide
    }

    pub(crate) fn has_keys(&self) -> bool {
        self.has_keys
    }

    /// Whether an atom compares only numbers of one dimension, and values by their order only if
    /// the algorithm orders or adds them. This also keeps a type parameter apart from the type that
    /// it was instantiated with; `is_generic` says that the atom may have one.
    pub(crate) fn admit(&self, terms: &Terms, atom: Term, is_generic: bool) -> bool {
        subterms(terms, &[atom]).into_iter().all(|term| match *terms.node(term) {
            TermNode::Eq(a, b) | TermNode::Le(a, b) | TermNode::Lt(a, b)
                if terms.sort(a).is_number() =>
            {
                let classes = self.of_parts(terms, &[a, b]);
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

                let are_counters = self.is_wide
                    && is_value
                    && classes.iter().all(|class| self.calculated.contains(class));
                (classes.len() <= 1 || are_counters)
                    && (!orders || classes.iter().all(is_ordered))
                    && (!(has_value && has_numeral && is_generic) || classes.iter().all(is_number))
            }
            _ => self.lookups(terms, term).into_iter().all(|(dimension, key)| {
                self.of_parts(terms, &[key]).iter().all(|class| *class == dimension)
            }),
        })
    }

    /// The dimension of the numbers that a formula compares a variable with, or looks it up among.
    pub(crate) fn of_key(&self, terms: &Terms, formula: Term, key: Var) -> Option<Place> {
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

    /// The dimensions of the parts of these numbers.
    fn of_parts(&self, terms: &Terms, numbers: &[Term]) -> BTreeSet<Place> {
        let of_number = |number: &Term| match *terms.node(*number) {
            TermNode::App(..) | TermNode::Card(_) => {
                BTreeSet::from_iter(self.classes.of_term(terms, *number))
            }
            TermNode::Ite(_, a, b) => self.of_parts(terms, &[a, b]),
            _ => self.of_parts(terms, &terms.children(*number)),
        };
        numbers.iter().flat_map(of_number).collect()
    }

    /// The values of a function, or the elements of its sets.
    pub(super) fn of_result(&self, fun: Fun, sort: Sort, size: Size) -> Range {
        let range = self.at(Place::Result(fun), sort, size);
        match self.round {
            Some((round, rounds)) if round == fun => 0..=(*range.end()).max(rounds * (LARGEST + 1)),
            _ => range,
        }
    }
    /// A quantifier over keys sees one key more than a collection can have. So a step that would
    /// add this key is impossible, instead of one that loses it.
    pub(super) fn of_variable(&self, variable: Var, sort: Sort, size: Size) -> Range {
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
                .filter(|(class, _)| self.is_wide && self.classes.is_key(**class));
            let named = of_keys.map(|(class, numeral)| self.beyond(*class, *numeral, size));
            range = 0..=named.chain(counts).fold(longest, i64::max);
        }
        let is_over_keys = !is_of_atom && self.classes.is_key(place) && sort.is_number();
        *range.start()..=*range.end() + i64::from(is_over_keys)
    }

    /// The end of a range with this numeral. A timer is still above it after one tick.
    fn beyond(&self, class: Place, numeral: i64, size: Size) -> i64 {
        if self.is_wide && size.longest > 2 && self.shifted.contains(&class) {
            return 2 * numeral + 2;
        }
        numeral + 1 + i64::from(self.is_wide && numeral > 1)
    }

    pub(super) fn at(&self, place: Place, sort: Sort, size: Size) -> Range {
        let class = self.classes.of(place);
        let is_count = class == self.classes.of(Place::Count);
        let largest = match sort {
            Sort::Bool => return 0..=1,
            Sort::Process => return 0..=size.n - 1,
            Sort::Opaque(_) => return 0..=(1 << size.lattice_bits()) - 1,
            _ if is_count => (size.n + 1).max(LARGEST),
            Sort::Int if self.classes.is_key(place) => size.longest,
            Sort::Value if self.is_wide => LARGEST.max(size.longest + 1),
            Sort::Value if size.n != 3 && !self.ordered.contains(&class) => LARGEST - 1,
            Sort::Value if size.n > 4 => LARGEST - 1,
            _ => LARGEST,
        };
        let named = self.numerals.get(&class).map_or(0, |it| self.beyond(class, *it, size));

        // -1 stands for `None` in an option of a count, a phase or a numeral.
        -i64::from(sort != Sort::Value || self.negative.contains(&class))..=largest.max(named)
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

/// Whether a constant is probably the limit of a type.
fn is_limit(size: u64) -> bool {
    size >= i32::MAX as u64 || [7, 8, 15, 16].iter().any(|bits| size.abs_diff(1 << bits) <= 1)
}

/// The largest absolute constant of a number, other than the limit of a type.
fn largest_constant(terms: &Terms, number: Term) -> i64 {
    match *terms.node(number) {
        TermNode::Int(numeral) if !is_limit(numeral.unsigned_abs()) => numeral.abs(),
        TermNode::Card(_) | TermNode::App(..) => 0,
        _ => {
            let parts = terms.children(number).into_iter().filter(|it| terms.sort(*it).is_number());
            parts.map(|part| largest_constant(terms, part)).max().unwrap_or(0)
        }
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
