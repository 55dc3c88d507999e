//! The states that a loop passes through, as functions of the item and of the variables around it.
//!
//! ```text
//! before(k) = if k has a predecessor then after(previous(k)) else start
//! after(k)  = the body, applied to before(k) and the item k
//! result    = if there is an item then after(last) else start
//! ```
//!
//! `last` is the first item that ends the loop, or else the last of all. There are finitely many
//! items, so the recursion has a solution for any values of the other symbols, also where control
//! does not come. Whatever follows from it may therefore be assumed in every condition.

use super::cells::{Cells, State};
use crate::lower::iterators::Segment;
use crate::lower::substitute::{Substitution, as_terms, for_all, fresh, substitute, sum};
use crate::term::{Role, Sort, Term, Terms, Var};

/// One loop. A term *over cells* reads the symbols of `cells`, and can be put into any state.
pub(super) struct Trace {
    pub(super) cells: Cells,
    pub(super) segment: Segment,
    /// The variables around the loop on which it depends.
    pub(super) around: Vec<Var>,
    /// The cells that have symbols. The states agree on all others.
    pub(super) traced: Vec<usize>,
    /// The body, over cells.
    pub(super) step: State,
    /// Over cells: that each cell exists.
    pub(super) present: Vec<Term>,
    pub(super) start: State,
    pub(super) before: State,
    /// `step` in the state `before`.
    pub(super) body: State,
    /// Symbols for `body`, which keep the summary short.
    pub(super) after: State,
    pub(super) result: State,
    /// That the keys have an item, and that the loop comes to it.
    pub(super) reached: Term,
}

/// An item that its position determines.
pub(super) struct Located {
    pub(super) binding: Vec<(Var, Term)>,
    pub(super) exists: Term,
    /// What defines the symbols in `binding`; true if it needs none.
    pub(super) axiom: Term,
}

impl Trace {
    /// A term over cells, in a state.
    pub(super) fn at(&self, terms: &mut Terms, t: Term, state: &State) -> Term {
        self.cells.instantiate(terms, t, state)
    }

    pub(super) fn keys(&self, cell: usize) -> &[Var] {
        &self.cells.all[cell].position.keys
    }

    /// That `test` holds in every iteration.
    pub(super) fn always(&self, terms: &mut Terms, test: Term) -> Term {
        let body = terms.implies(self.reached, test);
        for_all(terms, &self.segment.keys, body)
    }

    /// The formula for all values of its free variables, with those around the loop first.
    pub(super) fn closed(&self, terms: &mut Terms, formula: Term) -> Term {
        let mut variables = self.around.clone();
        variables.extend(terms.free(formula).iter().filter(|free| !self.around.contains(free)));
        for_all(terms, &variables, formula)
    }

    /// The definition of `state`, which follows `item`, in terms of the body itself.
    pub(super) fn unfolded(&self, terms: &mut Terms, state: &State, item: &Located) -> Term {
        let defined = self.behind(terms, item, &self.body);
        let mut parts = vec![item.axiom];
        for &cell in &self.traced {
            let equation = terms.eq(state[cell], defined[cell]);
            parts.push(for_all(terms, self.keys(cell), equation));
        }
        terms.and(parts)
    }

    /// The state `after` an item, or the first state if there is no such item.
    pub(super) fn behind(&self, terms: &mut Terms, item: &Located, after: &State) -> State {
        let mut substitution = Substitution::new(&item.binding);
        let mut state = self.start.clone();
        for &cell in &self.traced {
            let after = substitution.apply(terms, after[cell]);
            state[cell] = terms.ite(item.exists, after, self.start[cell]);
        }
        state
    }
}

impl Located {
    /// The item directly before that at the keys.
    pub(super) fn previous(terms: &mut Terms, segment: &Segment, around: &[Var]) -> Located {
        let guard = segment.guard(terms);
        if let Some(span) = segment.span.filter(|_| is_dense(terms, segment)) {
            let parts = [terms.var(segment.keys[0]), terms.int(if span.descends { 1 } else { -1 })];
            let binding = vec![(segment.keys[0], sum(terms, parts))];
            let is_item = substitute(terms, guard, &binding);
            let exists = terms.and([guard, is_item]);
            return Located { binding, exists, axiom: terms.bool(true) };
        }

        let is_earlier = |terms: &mut Terms, item: &[(Var, Term)]| {
            let parts = [guard, substitute(terms, guard, item), segment.precedes(terms, item, &[])];
            terms.and(parts)
        };
        let binding = symbols(terms, "previous_item", segment, &[around, &segment.keys].concat());
        let exists = is_earlier(terms, &binding);

        let (others, other) = fresh(terms, &segment.keys);
        let is_between = segment.precedes(terms, &binding, &other);
        let parts = [exists, terms.not(is_between)];
        let is_nearest = terms.and(parts);
        let premise = is_earlier(terms, &other);
        let body = terms.implies(premise, is_nearest);
        Located { binding, exists, axiom: for_all(terms, &others, body) }
    }

    /// The first item that satisfies `ends`, or else the last of all.
    pub(super) fn last(
        terms: &mut Terms,
        segment: &Segment,
        around: &[Var],
        ends: Term,
    ) -> Located {
        let guard = segment.guard(terms);
        let binding = symbols(terms, "last_item", segment, around);
        let exists = substitute(terms, guard, &binding);

        let is_earlier = segment.precedes(terms, &[], &binding);
        let is_later = segment.precedes(terms, &binding, &[]);
        let goes_on = terms.not(ends);
        let has_ended = substitute(terms, ends, &binding);
        let parts =
            [exists, terms.implies(is_earlier, goes_on), terms.implies(is_later, has_ended)];
        let test = terms.and(parts);
        let mut axiom = segment.all(terms, test);

        // The engine has no other term for the end of a span.
        if let Some(span) = segment.span {
            let parts = [span.after, terms.int(1)];
            let end = if span.descends { sum(terms, parts) } else { span.last };
            let general = terms.implies(guard, test);
            let instance = substitute(terms, general, &[(segment.keys[0], end)]);
            axiom = terms.and([axiom, instance]);
        }
        Located { binding, exists, axiom }
    }
}

/// Whether the span alone says which keys have items.
fn is_dense(terms: &mut Terms, segment: &Segment) -> bool {
    terms.and([segment.filter, segment.implied]) == terms.bool(true)
}

/// A new function of `variables` for each key.
fn symbols(
    terms: &mut Terms,
    name: &str,
    segment: &Segment,
    variables: &[Var],
) -> Vec<(Var, Term)> {
    let sorts: Vec<Sort> = variables.iter().map(|v| terms.variable_sort(*v)).collect();
    let arguments = as_terms(terms, variables);
    let declare = |key: &Var| {
        let symbol = terms.declare(name, &sorts, terms.variable_sort(*key), Role::Aggregate);
        (*key, terms.app(symbol, &arguments))
    };
    segment.keys.iter().map(declare).collect()
}
