//! Sets of values: elements that their cardinalities force.
//!
//! The number of values is unknown, so the counting rule has b = 0 for them. One instance of the
//! rule is used:
//!
//! ```text
//! |A| ≤ |B| + Σ_{e ∈ E} ([e ∈ A] − [e ∈ B])   ∨   some w outside E is in A and not in B
//! ```
//!
//! E are the elements that are known to be in A and not in B; without B the rule says that A has
//! more elements than E. Worked example: `|A| ≥ |B| + 2` gives a w in A∖B; in the next model w is
//! known, and E = {w} gives another element.
//!
//! A set of processes gets the rule where its size is compared with a small numeral, as in "at most
//! one leader".

use super::model::{Model, Value};
use super::price;
use super::relevant::Relevant;
use super::sets::Counting;
use super::{Engine, Lemma, LemmaKey, Why, count};
use crate::solver::SolverError;
use crate::term::{Role, Sort, Term, TermNode};
use std::collections::BTreeSet;

/// The largest numeral up to which the members of a set of processes are named one by one.
const MAX_NAMED: i64 = 3;

/// The sets of one sort of values that count in a model.
struct Sets {
    element: Sort,
    counting: Counting,
    /// The known terms, the oldest first, with the value that the model gives each.
    known: Vec<(Term, Value)>,
}

impl Engine<'_> {
    /// Whether there is a set of values up to the level.
    pub(super) fn counts_values(&self, relevant: &Relevant, level: u32) -> bool {
        let element = |set: &Term| self.terms.sort(*set).element();
        !self.clauses.hides_values
            && relevant.sets.iter().any(|(set, &generation)| {
                generation <= level && element(set).is_some_and(|e| e != Sort::Process)
            })
    }

    /// A value that two literals force: in A but not in B, and none of those known to be there.
    pub(super) fn value_witness(
        &mut self,
        model: &mut Model,
        relevant: &Relevant,
        level: u32,
    ) -> Result<bool, SolverError> {
        let elements: BTreeSet<Sort> =
            relevant.sets.keys().filter_map(|&set| self.terms.sort(set).element()).collect();
        for element in elements.into_iter().filter(|&e| e != Sort::Process) {
            let of = self.sets_of(element, model, relevant, level);
            let candidates = self.value_candidates(&of, model, relevant);
            if self.assert_first(&of, candidates)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// A member that is not yet known, of a set of processes whose size is compared with a numeral.
    pub(super) fn further_member(
        &mut self,
        model: &mut Model,
        relevant: &Relevant,
        level: u32,
    ) -> Result<bool, SolverError> {
        let mut small = vec![];
        for &(literal, _) in &relevant.literals {
            if let TermNode::Le(a, b) | TermNode::Lt(a, b) | TermNode::Eq(a, b) =
                *self.terms.node(literal)
                && let (TermNode::Card(set), TermNode::Int(k @ 1..=MAX_NAMED))
                | (TermNode::Int(k @ 1..=MAX_NAMED), TermNode::Card(set)) =
                    (self.terms.node(a), self.terms.node(b))
                && self.terms.sort(*set) == Sort::ProcessSet
            {
                small.push((*set, *k as usize));
            }
        }
        if small.is_empty() || level == 0 {
            return Ok(false);
        }

        let of = self.sets_of(Sort::Process, model, relevant, level - 1);
        let mut candidates = self.value_candidates(&of, model, relevant);
        candidates.retain(|(sets, _, known)| {
            small.iter().any(|&(set, most)| *sets == [(1, set)] && known.len() <= most)
        });
        self.assert_first(&of, candidates)
    }

    /// Asserts the first new candidate whose witness the literals force.
    fn assert_first(&mut self, of: &Sets, candidates: Vec<LemmaKey>) -> Result<bool, SolverError> {
        for candidate in candidates {
            if self.given.contains(&candidate) {
                continue;
            }
            let linear = self.value_linear(&candidate);
            if self.pricer.excludes(self.terms, linear)? {
                self.assert_value(of, candidate, linear);
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn sets_of(
        &mut self,
        element: Sort,
        model: &mut Model,
        relevant: &Relevant,
        level: u32,
    ) -> Sets {
        let counting = Counting::read(self.terms, model, relevant, level, element);
        let mut known: Vec<(u32, Term)> =
            relevant.terms.get(&element).into_iter().flatten().map(|(&t, &g)| (g, t)).collect();
        known.sort();
        let known = known.into_iter().map(|(_, t)| (t, model.value(self.terms, t))).collect();
        Sets { element, counting, known }
    }

    /// What the model's cardinalities promise and no known value keeps: those with few exceptions,
    /// with two sets, and old ones first.
    fn value_candidates(
        &mut self,
        of: &Sets,
        model: &mut Model,
        relevant: &Relevant,
    ) -> Vec<LemmaKey> {
        let literals: BTreeSet<(Term, bool)> = relevant.literals.iter().copied().collect();
        let mut inside: Vec<Vec<Option<bool>>> = Vec::new();
        for &set in &of.counting.sets {
            let members: Vec<Term> =
                of.known.iter().map(|&(e, _)| self.membership(e, set)).collect();
            inside.push(
                members
                    .into_iter()
                    .map(|m| count::follows(self.terms, model, &literals, m))
                    .collect(),
            );
        }
        let mut found = Vec::new();
        for &a in &of.counting.low {
            for b in of.counting.high.iter().copied().filter(|&b| b != a).map(Some).chain([None]) {
                let known = |e: &usize| {
                    inside[a][*e] == Some(true) && b.is_none_or(|b| inside[b][*e] == Some(false))
                };
                // One term for each value: of those that are equal in the model, only one may be
                // known to be in A.
                let mut seen = BTreeSet::new();
                let exact = (0..of.known.len())
                    .filter(known)
                    .map(|e| of.known[e])
                    .filter(|(_, value)| seen.insert(*value));
                let exact: Vec<Term> = exact.map(|(e, _)| e).collect();
                if of.counting.cards[a].saturating_sub(b.map_or(0, |b| of.counting.cards[b]))
                    > exact.len() as Value
                {
                    let sets: Vec<(i64, Term)> = [(1, of.counting.sets[a])]
                        .into_iter()
                        .chain(b.map(|b| (-1, of.counting.sets[b])))
                        .collect();
                    let generations =
                        of.counting.generations[a] + b.map_or(0, |b| of.counting.generations[b]);
                    found.push(((exact.len(), b.is_none(), generations, a, b), (sets, 0, exact)));
                }
            }
        }
        found.sort();
        found.into_iter().map(|(_, key)| key).collect()
    }

    /// `Σ a·[e ∈ S]`.
    fn value_weight(&mut self, sets: &[(i64, Term)], e: Term) -> Term {
        let parts: Vec<(i64, Term)> =
            sets.iter().map(|&(a, set)| (a, self.membership(e, set))).collect();
        price::weighted(self.terms, parts.into_iter())
    }

    /// `Σ a·|S| − Σ_{e ∈ E} Σ a·[e ∈ S] ≤ 0`.
    fn value_linear(&mut self, (sets, _, exact): &LemmaKey) -> Term {
        let mut parts = Vec::new();
        for &(a, set) in sets {
            let card = self.terms.card(set);
            parts.push(self.terms.times(a, card));
        }
        for &e in exact {
            let weight = self.value_weight(sets, e);
            parts.push(self.terms.times(-1, weight));
        }
        let (sum, zero) = (self.terms.add(parts), self.terms.int(0));
        self.terms.le(sum, zero)
    }

    fn assert_value(&mut self, of: &Sets, key: LemmaKey, linear: Term) {
        self.given.insert(key.clone());
        self.figures.witnesses += 1;
        let (sets, bound, exact) = key;
        let fun = self.terms.declare("w", &[], of.element, Role::Witness);
        // As old as its sets: a value leads to the process that has it, which is younger.
        let generation = sets
            .iter()
            .filter_map(|(_, set)| of.counting.sets.iter().position(|s| s == set))
            .map(|k| of.counting.generations[k]);
        let generation = generation.max().unwrap_or(0) + u32::from(of.element == Sort::Process);
        self.generations.witness(fun, generation);
        let w = self.terms.constant(fun);
        let mut escape = vec![linear];
        for (k, &a) in exact.iter().enumerate() {
            for &b in &exact[k + 1..] {
                escape.push(self.terms.eq(a, b));
            }
        }
        let escape = self.terms.or(escape);
        let mut pattern = Vec::new();
        for &(a, set) in &sets {
            let inside = self.membership(w, set);
            pattern.push(if a > 0 { inside } else { self.terms.not(inside) });
        }
        for &e in &exact {
            let same = self.terms.eq(w, e);
            pattern.push(self.terms.not(same));
        }
        let pattern = self.terms.and(pattern);
        let formula = self.terms.or([escape, pattern]);
        let lemma = Lemma {
            sets,
            bound,
            exact,
            guards: Vec::new(),
            witness: Some(fun),
            context: Vec::new(),
        };
        self.assert(formula, Why::Counting(lemma), Some((escape, pattern)));
    }
}
