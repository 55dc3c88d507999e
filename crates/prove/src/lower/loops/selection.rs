//! Loops in which one item decides the result: the first or last that passes a test, or the best by
//! some order.
//!
//! Let T(a) be the state after a loop over the item a alone. For a before b, a *keeps* against b if
//! the loop over both ends in T(a), and a *yields* to b if it ends in T(b). A *winner* is an item
//! to which all earlier ones yield, and that keeps against all later ones. Three laws are verified
//! for all a before b before c:
//!
//! 1. a keeps against b, or yields to it.
//! 2. If a yields to b, and b does not keep against c, then a yields to c.
//! 3. If a keeps against b but not against c, then b yields to c.
//!
//! By induction, every non-empty list of items then has a winner w, and the loop ends in T(w). Two
//! winners have the same T, because one both keeps against the other and yields to it. So the axiom
//! that a new symbol is a winner is satisfiable, and it determines the result.

use super::cells::{Cells, State};
use super::valid::is_valid;
use crate::lower::eval::Eval;
use crate::lower::iterators::Segment;
use crate::lower::substitute::{Substitution, as_terms, for_all, fresh, substitute};
use crate::lower::value::is_true;
use crate::lower::world::Fact;
use crate::origin::Origin;
use crate::term::{Role, Sort, Term, Terms, Var};
use std::collections::BTreeSet;

/// A loop, as far as it concerns some cells that depend on no others.
pub(super) struct Selection<'s> {
    pub(super) cells: &'s Cells,
    pub(super) group: &'s [usize],
    pub(super) segment: &'s Segment,
    pub(super) step: &'s State,
}

/// One item.
struct Item {
    binding: Vec<(Var, Term)>,
    guard: Term,
    step: State,
    /// The state after a loop over it alone.
    alone: State,
}

/// That two states are the same.
type Same<'s> = dyn Fn(&mut Terms, &State, &State) -> Term + 's;

impl Selection<'_> {
    /// That two states are the same at the keys of the cells. What is not given does not count.
    pub(super) fn same(&self, terms: &mut Terms, a: &State, b: &State) -> Term {
        let equation = |cell: &usize| {
            let (given, same) = (
                self.cells.instantiate(terms, self.cells.all[*cell].position.given, a),
                terms.eq(a[*cell], b[*cell]),
            );
            terms.implies(given, same)
        };
        let equations: Vec<Term> = self.group.iter().map(equation).collect();
        terms.and(equations)
    }

    fn item(&self, terms: &mut Terms, binding: Vec<(Var, Term)>) -> Item {
        let (mut substitution, mut step, guard) =
            (Substitution::new(&binding), self.step.clone(), self.segment.guard(terms));
        self.group.iter().for_each(|cell| step[*cell] = substitution.apply(terms, step[*cell]));
        let alone = self.after(terms, &self.cells.mixed(&[], &[]), &step);
        Item { guard: substitution.apply(terms, guard), binding, step, alone }
    }

    fn any_item(&self, terms: &mut Terms) -> (Vec<Var>, Item) {
        let (keys, renaming) = fresh(terms, &self.segment.keys);
        (keys, self.item(terms, renaming))
    }

    fn after(&self, terms: &mut Terms, state: &State, step: &State) -> State {
        let mut next = state.clone();
        self.group
            .iter()
            .for_each(|cell| next[*cell] = self.cells.instantiate(terms, step[*cell], state));
        next
    }

    /// That `a` keeps against `b`, and that it yields to `b`.
    fn duel(&self, terms: &mut Terms, same: &Same<'_>, a: &Item, b: &Item) -> (Term, Term) {
        let both = self.after(terms, &a.alone, &b.step);
        (same(terms, &both, &a.alone), same(terms, &both, &b.alone))
    }

    /// The keys of the cells.
    fn keys(&self) -> Vec<Var> {
        Vec::from_iter(
            self.group
                .iter()
                .flat_map(|cell| &self.cells.all[*cell].position.keys)
                .copied()
                .collect::<BTreeSet<_>>(),
        )
    }

    /// Reads at a place that depends on the state only, such as that of the last entry. Equal
    /// states agree on them.
    fn probes(&self, terms: &Terms) -> BTreeSet<Term> {
        let is_given =
            |(cell, _): (usize, Term)| is_true(terms, self.cells.all[cell].position.given);
        let reads = self
            .group
            .iter()
            .flat_map(|cell| self.cells.read_by(terms, self.step[*cell]))
            .map(|(_, read)| read);
        let is_probe =
            |read: &Term| !terms.children(*read).is_empty() && terms.free(*read).is_empty();
        reads
            .filter(|read| {
                is_probe(read) && self.cells.read_by(terms, *read).into_iter().all(is_given)
            })
            .collect()
    }

    /// Whether the three laws hold, and if so, whether the order of the items is irrelevant.
    fn laws(&self, terms: &mut Terms, same: &Same<'_>) -> Option<bool> {
        let [a, b, c] = [(); 3].map(|()| self.any_item(terms).1);
        let order = [
            self.segment.precedes(terms, &a.binding, &b.binding),
            self.segment.precedes(terms, &b.binding, &c.binding),
        ];
        let follows = |terms: &mut Terms, conclusion: Term, premises: &[Term]| {
            let premises = terms.and(premises.iter().copied().chain([a.guard, b.guard, c.guard]));
            let excuse = terms.not(premises);
            let claim = terms.or([conclusion, excuse]);
            is_valid(terms, claim, self.cells.theory)
        };
        let (keeps_ab, yields_ab) = self.duel(terms, same, &a, &b);
        let decided = terms.or([keeps_ab, yields_ab]);
        follows(terms, decided, &order[..1]).then_some(())?;
        let [(keeps_ac, yields_ac), (keeps_bc, yields_bc)] =
            [&a, &b].map(|earlier| self.duel(terms, same, earlier, &c));
        let (loses_ac, loses_bc) = (terms.not(keeps_ac), terms.not(keeps_bc));
        follows(terms, yields_ac, &[yields_ab, loses_bc, order[0], order[1]]).then_some(())?;
        follows(terms, yields_bc, &[keeps_ab, loses_ac, order[0], order[1]]).then_some(())?;
        let (forth, back) =
            (self.after(terms, &a.alone, &b.step), self.after(terms, &b.alone, &a.step));
        let (commutes, (is_idempotent, _)) =
            (same(terms, &forth, &back), self.duel(terms, same, &a, &a));
        Some(follows(terms, commutes, &[]) && follows(terms, is_idempotent, &[]))
    }

    /// That the keys of the segment are those of a winner unless there is no item. None if the laws
    /// do not hold.
    fn wins(&self, terms: &mut Terms, is_uniform: bool) -> Option<Term> {
        let (keys, probes) =
            if is_uniform { (self.keys(), self.probes(terms)) } else { Default::default() };
        // Each law has at most two statements that may fail at some keys, so two copies of the keys
        // stand for all.
        let (_, renaming) = fresh(terms, &keys);
        let same_at_samples = |terms: &mut Terms, a: &State, b: &State| {
            let same = self.same(terms, a, b);
            let mut parts = vec![same, substitute(terms, same, &renaming)];
            for probe in &probes {
                let (x, y) = (
                    self.cells.instantiate(terms, *probe, a),
                    self.cells.instantiate(terms, *probe, b),
                );
                parts.push(terms.eq(x, y));
            }
            terms.and(parts)
        };
        let commutes = self.laws(terms, &same_at_samples)?;
        let same = |terms: &mut Terms, a: &State, b: &State| {
            let same = self.same(terms, a, b);
            for_all(terms, &keys, same)
        };
        let (winner, (variables, other)) = (self.item(terms, vec![]), self.any_item(terms));
        let (mut beats, _) = self.duel(terms, &same, &winner, &other);
        if !commutes {
            let (_, yields) = self.duel(terms, &same, &other, &winner);
            let is_earlier = self.segment.precedes(terms, &other.binding, &[]);
            let same_keys: Vec<Term> = as_terms(terms, &self.segment.keys)
                .into_iter()
                .zip(&other.binding)
                .map(|(a, (_, b))| terms.eq(a, *b))
                .collect();
            let cases = [terms.and(same_keys), terms.ite(is_earlier, yields, beats)];
            beats = terms.or(cases);
        }
        let wins = terms.and([winner.guard, beats]);
        let body = terms.implies(other.guard, wins);
        Some(for_all(terms, &variables, body))
    }
}

impl Eval<'_, '_> {
    /// The state after the loop, if one item decides it. Unless `is_uniform`, the cells have a
    /// winner for each of their keys, and read only at these.
    pub(super) fn select(&mut self, selection: &Selection<'_>, is_uniform: bool) -> Option<State> {
        let (terms, segment) = (&mut self.world.terms, selection.segment);
        let mut binding = vec![];
        if !segment.keys.is_empty() {
            let claim = selection.wins(terms, is_uniform)?;
            let around: Vec<Var> = terms
                .free(claim)
                .iter()
                .copied()
                .filter(|variable| !segment.keys.contains(variable))
                .collect();
            let sorts: Vec<Sort> =
                around.iter().map(|variable| terms.variable_sort(*variable)).collect();
            let arguments = as_terms(terms, &around);
            let symbols: Vec<_> = segment
                .keys
                .iter()
                .map(|key| {
                    terms.declare("winner", &sorts, terms.variable_sort(*key), Role::Aggregate)
                })
                .collect();
            binding = segment
                .keys
                .iter()
                .zip(&symbols)
                .map(|(key, symbol)| (*key, terms.app(*symbol, &arguments)))
                .collect();
            let claim = substitute(terms, claim, &binding);
            let formula = for_all(terms, &around, claim);
            self.world.facts.extend(symbols.into_iter().map(|about| Fact {
                about,
                label: Origin::Axiom("loop").to_string(),
                formula,
            }));
        }
        let Item { guard, alone, .. } = selection.item(terms, binding);
        Some(
            alone
                .into_iter()
                .zip(&selection.cells.all)
                .map(|(value, cell)| terms.ite(guard, value, cell.start))
                .collect(),
        )
    }
}
