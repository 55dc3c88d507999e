//! The invariant of every loop: some cells are unchanged, or as the last item that changed them
//! left them.
//!
//! It holds for any equivalence between states, whatever the body does, so the choice of the cells
//! affects only its strength. Cells that are assigned together share their item.
//!
//! Worked example: after `for m in .. { if m.ballot >= p.promise { p.vote = (m.ballot, m.value) } .. }`
//! the vote is the former one, or both of its parts come from one message.

use super::cells::State;
use super::trace::Trace;
use super::valid::is_evident;
use crate::injected_bug::{Bug, injected};
use crate::lower::substitute::{for_all, for_some, fresh, substitute};
use crate::term::{Sort, Term, TermNode, Terms, Var};

/// Cells that share an item for each valuation of `keys`, with which their own keys begin.
#[derive(PartialEq)]
pub(super) struct Group {
    pub(super) cells: Vec<usize>,
    keys: Vec<Var>,
}

impl Trace {
    /// The groups that describe some cells.
    pub(super) fn groups(&self, terms: &mut Terms, cells: &[usize]) -> Vec<Group> {
        let reads = self.cells.reads(terms);
        let mut groups = vec![];
        for &cell in cells {
            let keys = self.keys(cell).to_vec();
            let mut values = vec![];
            let assigned = self.assignments(terms, cell, self.step[cell], &mut values);
            let stays = self.agree(terms, cell, &reads, &self.step);
            let changes = terms.not(stays);
            let mut follows = |other: &usize| {
                let stays = self.agree(terms, *other, &reads, &self.step);
                let claim = terms.or([assigned, changes, stays]);
                self.keys(*other).starts_with(&keys) && is_evident(terms, claim)
            };
            let together = self.traced.iter().copied().filter(&mut follows).collect();

            // An assignment that reads the state may keep the value, and hide the last change.
            let is_hidden = values.iter().any(|value| self.cells.is_read(terms, *value));
            for cells in [Some(together), is_hidden.then(|| vec![cell])].into_iter().flatten() {
                let group = Group { cells, keys: keys.clone() };
                if !groups.contains(&group) {
                    groups.push(group);
                }
            }
        }
        groups
    }

    /// The condition under which `step` assigns to a cell. Adds the assigned terms to `values`.
    pub(super) fn assignments(
        &self,
        terms: &mut Terms,
        cell: usize,
        step: Term,
        values: &mut Vec<Term>,
    ) -> Term {
        let mut state = self.cells.reads(terms);
        match *terms.node(step) {
            _ if step == state[cell] => terms.bool(false),
            _ if terms.sort(step) == Sort::Bool => {
                let [if_set, if_clear] = [true, false].map(|truth| {
                    state[cell] = terms.bool(truth);
                    self.at(terms, step, &state)
                });
                values.extend([if_set, if_clear]);
                terms.implies(if_set, if_clear)
            }
            TermNode::Ite(c, a, b) => {
                let [a, b] = [a, b].map(|branch| self.assignments(terms, cell, branch, values));
                terms.ite(c, a, b)
            }
            _ => {
                values.push(step);
                terms.bool(true)
            }
        }
    }

    /// The invariant after the loop.
    pub(super) fn last_change(&self, terms: &mut Terms, group: &Group) -> Term {
        self.changed_among(terms, group, self.reached, &self.result)
    }

    /// No iteration changes the state, or one changes the first state.
    pub(super) fn first_change(&self, terms: &mut Terms) -> Term {
        let all = Group { cells: self.traced.clone(), keys: vec![] };
        let [finds, leaves, ends] = [&self.before, &self.after, &self.result]
            .map(|state| self.same(terms, &all, &self.start, state));
        let keeps = terms.and([finds, leaves]);
        let never = [self.always(terms, keeps), ends];
        let parts = [self.reached, finds, terms.not(leaves)];
        let is_first = terms.and(parts);
        let cases = [terms.and(never), for_some(terms, &self.segment.keys, is_first)];
        terms.or(cases)
    }

    /// The invariant when an iteration begins. The keys of its item are free.
    pub(super) fn earlier_change(&self, terms: &mut Terms, group: &Group) -> Term {
        let (_, later) = fresh(terms, &self.segment.keys);
        let state = self.before.iter().map(|t| substitute(terms, *t, &later)).collect();
        let is_earlier = self.segment.precedes(terms, &[], &later);
        let among = terms.and([self.reached, is_earlier]);
        let invariant = self.changed_among(terms, group, among, &state);
        let reached = substitute(terms, self.reached, &later);
        terms.implies(reached, invariant)
    }

    fn changed_among(&self, terms: &mut Terms, group: &Group, among: Term, state: &State) -> Term {
        let stays = self.same(terms, group, &self.before, &self.after);
        let mut parts = vec![among, terms.not(stays), self.same(terms, group, state, &self.after)];
        if injected(Bug::LoopChangesOnce) {
            parts.push(self.same(terms, group, &self.start, &self.before));
        }
        let is_last_change = terms.and(parts);
        let cases = [
            self.same(terms, group, state, &self.start),
            for_some(terms, &self.segment.keys, is_last_change),
        ];
        terms.or(cases)
    }

    fn same(&self, terms: &mut Terms, group: &Group, a: &State, b: &State) -> Term {
        let everywhere = |cell: &usize| {
            let same = self.agree(terms, *cell, a, b);
            for_all(terms, &self.keys(*cell)[group.keys.len()..], same)
        };
        let parts: Vec<Term> = group.cells.iter().map(everywhere).collect();
        terms.and(parts)
    }

    /// That a cell is absent from both states, or has the same value in both.
    fn agree(&self, terms: &mut Terms, cell: usize, a: &State, b: &State) -> Term {
        let [in_a, in_b] = [a, b].map(|state| self.at(terms, self.present[cell], state));
        let is_equal = terms.eq(a[cell], b[cell]);
        let parts = [terms.eq(in_a, in_b), terms.implies(in_a, is_equal)];
        terms.and(parts)
    }
}
