//! Counting lemmas about sums.
//!
//! A *measure* is a sum, or a set, whose summand is 1 for its members. For measures M with summands
//! m, integers c and b, and distinct keys E, let f(k) = Σ c·m(k) − b. Then
//!
//! ```text
//! Σ c·M − b·n ≤ Σ_{e ∈ E} f(e)   ∨   some key w outside E has f(w) > 0
//! ```
//!
//! where b is 0 unless the keys are processes. Summands may differ from sum to sum, and may be
//! negative. `combinations` chooses the lemmas.
//!
//! Worked example: A and B are the stakes of two quorums, and T is all stake. Every model has
//! A + B − T > 0, so the lemma gives a process w with `a(w) + b(w) > stake(w)`: one in both quorums.

mod combinations;
mod constraints;

use super::model::{Model, Value};
use super::relevant::Relevant;
use super::rows::{self, Row, Unknown};
use super::{Engine, Lemma, Why, instances};
use crate::clause::Clauses;
use crate::keys::Place;
use crate::term::{Role, Sort, Term, TermNode, Terms, Var};
use combinations::{Combination, Key, Measure, Table};
use constraints::Constraints;
use std::collections::BTreeSet;
use std::time::Duration;

/// The largest numeral that is tried as a bound on summands.
const MAX_FACTOR: u64 = 1 << 32;
/// What it takes on an idle machine to try a combination.
const TRIAL: Duration = Duration::from_nanos(100);

/// Which lemmas are wanted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    /// Those whose inequality contradicts the literals. They suffice for quorums.
    Forced,
    /// All that the model violates, also with exact keys or large factors.
    Violated,
}

/// What the search for these lemmas remembers.
#[derive(Default)]
pub(super) struct Sums {
    /// The numerals of the clauses.
    factors: Vec<i64>,
    /// The sorts of keys.
    sorts: Vec<Sort>,
    witnesses: Vec<Term>,
}

impl Sums {
    pub(super) fn new(terms: &Terms, clauses: &Clauses) -> Sums {
        if terms.sums().is_empty() {
            return Sums::default();
        }

        let mut factors = vec![1];
        let mut seen = BTreeSet::new();
        let mut pending: Vec<Term> = clauses.list.iter().map(|clause| clause.matrix).collect();
        while let Some(term) = pending.pop() {
            if let TermNode::Int(k) | TermNode::Mul(k, _) = *terms.node(term)
                && (2..=MAX_FACTOR).contains(&k.unsigned_abs())
                && !factors.contains(&k)
            {
                factors.push(k);
            }
            pending.extend(terms.children(term).into_iter().filter(|child| seen.insert(*child)));
        }

        let mut sorts = vec![Sort::Process, Sort::Int, Sort::Value, Sort::Time];
        sorts.extend((0..terms.opaque_sorts()).map(Sort::Opaque));
        Sums { factors, sorts, witnesses: vec![] }
    }
}

impl Engine<'_> {
    /// Asserts lemmas about sums that the model violates. Returns whether there are any.
    pub(super) fn weigh(
        &mut self,
        model: &mut Model,
        relevant: &Relevant,
        level: u32,
        wanted: Wanted,
    ) -> bool {
        if relevant.sums.is_empty() {
            return false;
        }

        let before = self.facts.len();
        // A witness is one generation younger than the terms of its lemma.
        for generation in 0..level {
            for sort in self.sums.sorts.clone() {
                let mut measures = self.measures(model, relevant, sort, generation);
                if measures.is_empty() {
                    continue;
                }

                let mut constraints = self.constraints(model, relevant, &mut measures);
                let keys = self.known_keys(model, relevant, (sort, level), wanted, &measures);
                let mut table = Table::new(sort, measures, keys, generation);
                let is_any = wanted == Wanted::Violated;
                let mut found = table.plain(&mut |factors| is_any || constraints.force(factors));
                if found.is_empty() && is_any {
                    found = table.refined(&self.sums.factors, level);
                }
                self.meter.add(TRIAL * table.trials);
                found.iter().for_each(|combination| self.assert_sums(&table, combination));
            }
            if self.facts.len() > before {
                return true;
            }
        }
        false
    }

    /// The relevant measures over keys of `sort`, one for each symbol and values of its arguments.
    /// There are none if no sum is among them.
    fn measures(
        &mut self,
        model: &mut Model,
        relevant: &Relevant,
        sort: Sort,
        generation: u32,
    ) -> Vec<Measure> {
        let mut totals: Vec<(u32, Term)> = vec![];
        for (&total, &own) in &relevant.sums {
            let key = self.terms.as_total(total).map(|sum| self.terms.variable_sort(sum.key()));
            totals.extend((own <= generation && key == Some(sort)).then_some((own, total)));
        }
        if totals.is_empty() {
            return vec![];
        }
        totals.sort();

        let mut measures: Vec<Measure> = vec![];
        for (_, term) in totals {
            if position(self.terms, model, &measures, term).is_none() {
                let is_count =
                    self.terms.as_total(term).is_some_and(|sum| self.terms.is_count(sum));
                measures.push(Measure::new(term, model.value(self.terms, term), is_count));
            }
        }

        let older = relevant.sets.iter().filter(|(_, own)| **own <= generation);
        for set in older.map(|(set, _)| *set).chain([self.terms.universe()]) {
            if self.terms.sort(set).element() == Some(sort) {
                let size = self.terms.card(set);
                measures.push(Measure::new(set, model.value(self.terms, size), true));
            }
        }
        measures
    }

    /// What the literals say about the sums. Each sum learns from which sides they bound it: only a
    /// lemma with coefficients of these signs can contradict them.
    fn constraints(
        &mut self,
        model: &mut Model,
        relevant: &Relevant,
        measures: &mut [Measure],
    ) -> Constraints {
        let mut rows = rows::rows(self.terms, model, &relevant.literals, &mut |_, _, _| None);
        for Row { coefficients, .. } in &mut rows {
            for (mut unknown, factor) in std::mem::take(coefficients) {
                if let Unknown::Other(term) = unknown
                    && let Some(k) = position(self.terms, model, measures, term)
                {
                    measures[k].is_large |= factor > 0;
                    measures[k].is_small |= factor < 0;
                    unknown = Unknown::Card(k);
                }
                *coefficients.entry(unknown).or_insert(0) += factor;
            }
        }

        for sum in measures.iter_mut().filter(|m| self.terms.as_total(m.term).is_some()) {
            // A sum that no literal compares is an argument, so both of its bounds matter.
            if !sum.is_large && !sum.is_small {
                sum.is_large = true;
                sum.is_small = true;
            }
        }
        Constraints::new(&rows::connected(&rows), measures.len())
    }

    /// The relevant keys up to the level, the oldest first, with the summands of the measures there.
    fn known_keys(
        &mut self,
        model: &mut Model,
        relevant: &Relevant,
        (sort, level): (Sort, u32),
        wanted: Wanted,
        measures: &[Measure],
    ) -> Vec<Key> {
        let known = relevant.terms.get(&sort).into_iter().flatten();
        let mut known: Vec<(u32, Term)> = known.map(|(term, own)| (*own, *term)).collect();
        known.sort();

        let mut keys = vec![];
        for (generation, term) in known {
            // The model only guesses the summands of a process that no lemma has introduced, so the
            // last resort does not rely on them.
            let is_witness = self.sums.witnesses.contains(&term)
                || sort == Sort::Process && wanted == Wanted::Forced;
            let is_key = sort == Sort::Process || relevant.keys.contains(&term);
            if generation <= level && (is_witness || is_key && wanted == Wanted::Violated) {
                let at = |measure: &Measure| {
                    let summand = self.summand(measure.term, term).unfolded;
                    model.value(self.terms, summand)
                };
                let summands: Vec<Value> = measures.iter().map(at).collect();
                let value = model.value(self.terms, term);
                keys.push(Key { term, value, generation, is_witness, summands });
            }
        }
        keys
    }

    /// The summand of a measure at a key.
    fn summand(&mut self, measure: Term, key: Term) -> Summand {
        let Some(symbol) = self.terms.as_total(measure).map(|sum| sum.summand) else {
            let inside = self.membership(key, measure);
            let [one, zero] = [1, 0].map(|k| self.terms.int(k));
            let term = self.terms.ite(inside, one, zero);
            return Summand { term, unfolded: term, definition: None };
        };

        let mut arguments = self.terms.children(measure);
        arguments.push(key);
        let term = self.terms.app(symbol, &arguments);
        for (number, clause) in self.clauses.list.iter().enumerate() {
            if let Some((defined, body)) = instances::summand_of(self.terms, clause)
                && defined == symbol
            {
                let binding: Vec<(Var, Term)> =
                    clause.variables.iter().copied().zip(arguments.iter().copied()).collect();
                let unfolded = self.terms.substitute(body, &binding);
                return Summand { term, unfolded, definition: Some((number, arguments)) };
            }
        }
        // A body with quantifiers has several clauses, which are instantiated like all others.
        Summand { term, unfolded: term, definition: None }
    }

    /// f at a key, in the symbols of the summands and unfolded, and the instances that define them.
    fn excess(&mut self, lemma: &Lemma, key: Term) -> ([Term; 2], Vec<instances::Instance>) {
        let mut sums = [self.terms.int(-lemma.bound); 2];
        let mut definitions = vec![];
        for &(factor, measure) in &lemma.sets {
            let Summand { term, unfolded, definition } = self.summand(measure, key);
            for (sum, part) in sums.iter_mut().zip([term, unfolded]) {
                let multiple = self.terms.times(factor, part);
                *sum = self.terms.add([*sum, multiple]);
            }
            definitions.extend(definition);
        }
        (sums, definitions)
    }

    /// The lemma of a combination, with a new witness; none if it has been asserted.
    fn lemma_of(&mut self, table: &Table, combination: &Combination) -> Option<Lemma> {
        let mut sets = vec![];
        let mut bound = 0;
        for &(factor, position) in &combination.factors {
            let measure = table.measures[position].term;
            // All other sets have names.
            let is_universe = matches!(self.terms.node(measure), TermNode::Comprehension(..));
            if is_universe { bound = -factor } else { sets.push((factor, measure)) }
        }
        let exact: Vec<Term> = combination.exact.iter().map(|k| table.keys[*k].term).collect();
        if !self.given.insert((sets.clone(), bound, exact.clone())) {
            return None;
        }

        let witness = self.terms.declare("w", &[], table.sort, Role::Witness);
        self.generations.witness(witness, table.generation_of(combination) + 1);
        self.figures.witnesses += 1;
        if let Some(sum) = sets.iter().find_map(|(_, measure)| self.terms.as_total(*measure)) {
            self.instances.classify(witness, Place::Argument(sum.summand, sum.parameters().len()));
        }
        Some(Lemma { sets, bound, exact, guards: vec![], witness: Some(witness), context: vec![] })
    }

    /// Asserts the rule of this module, and the definitions of the summands in it.
    fn assert_sums(&mut self, table: &Table, combination: &Combination) {
        let Some(lemma) = self.lemma_of(table, combination) else { return };
        let witness = self.terms.constant(lemma.witness.expect("it was just declared"));
        self.sums.witnesses.push(witness);

        let mut left = vec![];
        for &(factor, measure) in &lemma.sets {
            let is_total = self.terms.as_total(measure).is_some();
            let size = if is_total { measure } else { self.terms.card(measure) };
            left.push(self.terms.times(factor, size));
        }

        let n = self.terms.n();
        let mut right = vec![self.terms.times(lemma.bound, n)];
        let mut escapes = vec![];
        let mut outside = vec![];
        for (position, &key) in lemma.exact.iter().enumerate() {
            let ([excess, _], definitions) = self.excess(&lemma, key);
            self.assert_definitions(definitions, None);
            right.push(excess);
            escapes.extend(lemma.exact[..position].iter().map(|other| self.terms.eq(key, *other)));
            let same = self.terms.eq(key, witness);
            outside.push(self.terms.not(same));
        }
        let [left, right] = [left, right].map(|parts| self.terms.add(parts));
        escapes.push(self.terms.le(left, right));
        let escape = self.terms.or(escapes);

        let (excess, definitions) = self.excess(&lemma, witness);
        let [exceeds, unfolded] = excess.map(|excess| {
            let zero = self.terms.int(0);
            let is_positive = self.terms.lt(zero, excess);
            self.terms.and(outside.iter().copied().chain([is_positive]))
        });
        let formula = self.terms.or([escape, exceeds]);
        // The lemma comes first, because it introduces the witness.
        self.assert(formula, Why::Counting(lemma), Some((escape, unfolded)));
        self.assert_definitions(definitions, Some((escape, unfolded)));
    }

    fn assert_definitions(&mut self, list: Vec<instances::Instance>, sides: Option<(Term, Term)>) {
        for instance in list {
            let formula = instances::formula(self.terms, self.clauses, &instance);
            self.assert(formula, Why::Instance(instance.0, instance.1), sides);
        }
    }
}

/// The position of the sum that is the same as `term` in the model.
fn position(terms: &Terms, model: &mut Model, measures: &[Measure], term: Term) -> Option<usize> {
    let mut identity = |term: Term| terms.as_total(term).map(|_| model.identity(terms, term));
    let wanted = Some(identity(term)?);
    measures.iter().position(|measure| identity(measure.term) == wanted)
}

/// What a key contributes to a measure.
struct Summand {
    term: Term,
    /// The same number by its definition, which a model can evaluate before that is asserted.
    unfolded: Term,
    /// The instance that equates the two.
    definition: Option<instances::Instance>,
}
