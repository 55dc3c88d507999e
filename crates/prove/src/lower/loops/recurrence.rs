//! Closed forms for the cells of a loop. `s` is a cell when an iteration begins, k the item, and q
//! the keys of the cell.
//!
//! | form | law of the step | result |
//! |---|---|---|
//! | counter | it adds a literal that depends on k only | a number of items |
//! | accumulator | it adds an amount that depends on k, and on cells with closed forms of their own | a sum |
//! | flag | it never clears `s`, or never sets it | a quantifier |
//! | one item for each q | it changes nothing unless k is a certain function of q | the step for that k |
//! | selection | see `selection` | the step for the winner |
//!
//! The value of a counter at each item is known as well, so other cells may depend on it: `push`
//! writes the place after the length.

use super::cells::{Cells, State};
use super::selection::Selection;
use super::valid::{Theory, is_valid};
use crate::lower::eval::Eval;
use crate::lower::iterators::Segment;
use crate::lower::substitute::{Substitution, as_terms, defined, for_some, substitute, sum};
use crate::lower::words::literal;
use crate::term::{Sort, Term, TermNode, Terms, Var};
use heardof_core::ir::Pos;
use std::collections::{BTreeMap, BTreeSet};

/// A loop that runs to the end of its segment.
#[derive(Clone)]
pub(super) struct Recurrence {
    pub(super) cells: Cells,
    pub(super) segment: Segment,
    /// The cells after an iteration. Only cells that vary are read.
    pub(super) step: State,
    /// The other cells keep their first values.
    varying: Vec<usize>,
}

impl Recurrence {
    pub(super) fn new(
        terms: &mut Terms,
        mut cells: Cells,
        segment: Segment,
        step: State,
        varying: Vec<usize>,
    ) -> Recurrence {
        let reads = cells.reads(terms);
        let state = cells.mixed(&varying, &reads);
        for cell in &varying {
            cells.all[*cell].position.given =
                cells.instantiate(terms, cells.all[*cell].position.given, &state);
        }
        Recurrence { cells, segment, step, varying }
    }

    /// Whether a formula holds for every item, in every state.
    fn always(&self, terms: &mut Terms, formula: Term) -> bool {
        let guard = self.segment.guard(terms);
        let is_no_item = terms.not(guard);
        let claim = terms.or([formula, is_no_item]);
        is_valid(terms, claim, self.cells.theory)
    }

    fn keys(&self, cell: usize) -> &[Var] {
        &self.cells.all[cell].position.keys
    }

    /// Whether the step of a cell reads other cells at its own keys only.
    fn is_local(&self, terms: &mut Terms, cell: usize) -> bool {
        let reads = self.cells.reads(terms);
        let is_own = |(other, read): (usize, Term)| {
            read == reads[other] && self.keys(cell).starts_with(self.keys(other))
        };
        self.cells.read_by(terms, self.step[cell]).into_iter().all(is_own)
    }

    /// Makes the step of a cell read at its own keys, if it reads elsewhere only where that is the
    /// same place.
    fn localise(&mut self, terms: &mut Terms, cell: usize) {
        if self.is_local(terms, cell) {
            return;
        }
        let (reads, step) = (self.cells.reads(terms), self.step[cell]);
        let rule = |terms: &mut Terms, other: usize, arguments: &[Term], is_exact: bool| {
            let binding: Vec<(Var, Term)> =
                self.keys(other).iter().copied().zip(arguments.iter().copied()).collect();
            let elsewhere = substitute(terms, reads[other], &binding);
            if !self.keys(cell).starts_with(self.keys(other)) {
                return elsewhere;
            }
            let equations: Vec<Term> = as_terms(terms, self.keys(other))
                .into_iter()
                .zip(arguments)
                .map(|(a, b)| terms.eq(a, *b))
                .collect();
            let is_here = if is_exact { terms.and(equations) } else { terms.bool(true) };
            terms.ite(is_here, reads[other], elsewhere)
        };
        let [exact, local] = [true, false].map(|is_exact| {
            self.cells.rewrite(terms, step, &|t, other, at| rule(t, other, at, is_exact))
        });
        let same = terms.eq(exact, local);
        if self.always(terms, same) {
            self.step[cell] = local;
        }
    }

    /// The amounts that an item adds to a counter, each with the condition for it. A cell that is
    /// not given counts as 0.
    fn amounts(
        &self,
        terms: &mut Terms,
        cell: usize,
        literal: &dyn Fn(&Terms, Term) -> Option<i64>,
    ) -> Option<BTreeMap<i64, Term>> {
        let (reads, zero, never) = (self.cells.reads(terms), terms.int(0), terms.bool(false));
        if !terms.sort(reads[cell]).is_number() || !self.is_local(terms, cell) {
            return None;
        }
        let given = self.cells.all[cell].position.given;
        let before = terms.ite(given, reads[cell], zero);
        let after = self.cells.instantiate(terms, before, &self.step);
        let empty = |read: &Term| {
            if terms.sort(*read) == Sort::Bool {
                never
            } else if terms.sort(*read).is_number() {
                zero
            } else {
                *read
            }
        };
        let empty: State = reads.iter().map(empty).collect();
        let amount = self.cells.instantiate(terms, after, &empty);
        let mut amounts = BTreeMap::new();
        let mut pending = vec![(terms.bool(true), amount)];
        while let Some((condition, amount)) = pending.pop() {
            if let TermNode::Ite(c, a, b) = *terms.node(amount) {
                let not_c = terms.not(c);
                pending
                    .extend([(terms.and([condition, c]), a), (terms.and([condition, not_c]), b)]);
            } else {
                let entry = amounts.entry(literal(terms, amount)?).or_insert(never);
                *entry = terms.or([*entry, condition]);
            }
        }
        amounts.remove(&0);
        let expected = terms.add([before, amount]);
        let adds = terms.eq(after, expected);
        (!self.cells.is_read(terms, amount) && self.always(terms, adds)).then_some(amounts)
    }

    /// A number before the loop. A cell that is not given counts as 0.
    fn start(&self, terms: &mut Terms, cell: usize) -> Term {
        let zero = terms.int(0);
        let own = &self.cells.all[cell];
        let given = self.cells.instantiate(terms, own.position.given, &self.cells.mixed(&[], &[]));
        terms.ite(given, own.start, zero)
    }

    /// What an item adds to an accumulator. The amount may read other cells.
    fn summand(&self, terms: &mut Terms, cell: usize) -> Option<Term> {
        let mut state = self.cells.reads(terms);
        if !terms.sort(state[cell]).is_number() {
            return None;
        }

        let zero = terms.int(0);
        let given = self.cells.all[cell].position.given;
        let before = terms.ite(given, state[cell], zero);
        let after = self.cells.instantiate(terms, before, &self.step);

        state[cell] = zero;
        for (around, read) in self.cells.read_by(terms, given) {
            if terms.sort(read) == Sort::Bool {
                state[around] = terms.bool(false);
            }
        }
        let amount = self.cells.instantiate(terms, after, &state);
        let expected = terms.add([before, amount]);
        let adds = terms.eq(after, expected);
        self.always(terms, adds).then_some(amount)
    }

    /// The result of a truth value that items only set, or only clear.
    fn flag(&self, terms: &mut Terms, cell: usize) -> Option<Term> {
        let mut state = self.cells.reads(terms);
        if terms.sort(state[cell]) != Sort::Bool || !self.is_local(terms, cell) {
            return None;
        }
        let [if_set, if_clear] = [true, false].map(|truth| {
            state[cell] = terms.bool(truth);
            self.cells.instantiate(terms, self.step[cell], &state)
        });
        let (start, guard, stays_clear) =
            (self.cells.all[cell].start, self.segment.guard(terms), terms.not(if_clear));
        if !self.cells.is_read(terms, if_clear) && self.always(terms, if_set) {
            let sets = terms.and([guard, if_clear]);
            let is_set = for_some(terms, &self.segment.keys, sets);
            return Some(terms.or([start, is_set]));
        }
        (!self.cells.is_read(terms, if_set) && self.always(terms, stays_clear)).then(|| {
            let clears = terms.not(if_set);
            let clears = terms.and([guard, clears]);
            let is_cleared = for_some(terms, &self.segment.keys, clears);
            let is_kept = terms.not(is_cleared);
            terms.and([start, is_kept])
        })
    }

    /// The cells on which these depend, and these.
    fn closure(&self, terms: &Terms, cells: impl IntoIterator<Item = usize>) -> BTreeSet<usize> {
        let (mut found, mut pending) = (BTreeSet::new(), Vec::from_iter(cells));
        while let Some(cell) = pending.pop() {
            if found.insert(cell) {
                let reads = [self.step[cell], self.cells.all[cell].position.given]
                    .map(|t| self.cells.read_by(terms, t));
                pending.extend(reads.into_iter().flatten().map(|(other, _)| other));
            }
        }
        found
    }

    /// The loop for one valuation of the keys of some cells, without the items that cannot change
    /// them there; and these keys.
    fn element_wise(&self, terms: &mut Terms, group: &[usize]) -> Option<(Recurrence, Vec<Var>)> {
        let keys = group
            .iter()
            .map(|cell| self.keys(*cell))
            .max_by_key(|keys| keys.len())
            .filter(|keys| !keys.is_empty())?;
        let (mut narrow, reads) = (self.clone(), self.cells.reads(terms));
        let next = self.cells.mixed(&self.varying, &self.step);
        for &cell in group {
            // `push` changes what is behind the end, too.
            let inside = self.cells.all[cell].position.inside;
            if self.cells.read_by(terms, inside).iter().any(|(len, _)| self.varying.contains(len)) {
                let inside = self.cells.instantiate(terms, inside, &next);
                narrow.step[cell] = terms.ite(inside, self.step[cell], reads[cell]);
            }
        }
        let is_closed = narrow.closure(terms, group.iter().copied()).len() == group.len();
        if !is_closed
            || !group
                .iter()
                .all(|cell| keys.starts_with(self.keys(*cell)) && narrow.is_local(terms, *cell))
        {
            return None;
        }
        for key in &self.segment.keys {
            narrow.pin(terms, group, *key, keys);
        }
        Some((narrow, keys.to_vec()))
    }

    /// Fixes a key of the items, if only one value of it can change the cells at `keys`.
    fn pin(&mut self, terms: &mut Terms, group: &[usize], key: Var, keys: &[Var]) {
        let (name, reads) = (terms.var(key), self.cells.reads(terms));
        let stays =
            Selection { cells: &self.cells, group, segment: &self.segment, step: &self.step }
                .same(terms, &self.step, &reads);
        let steps = group.iter().map(|cell| self.step[*cell]).collect();
        let is_only = |terms: &mut Terms, value: Term| {
            let is_it = terms.eq(name, value);
            let claim = terms.or([is_it, stays]);
            !self.cells.is_read(terms, value) && self.always(terms, claim)
        };
        let Some(value) =
            solutions(terms, steps, key, keys).into_iter().find(|value| is_only(terms, *value))
        else {
            return;
        };
        let mut substitution = Substitution::new(&[(key, value)]);
        group
            .iter()
            .for_each(|cell| self.step[*cell] = substitution.apply(terms, self.step[*cell]));
        self.segment = self.segment.pinned(terms, key, value);
    }
}

/// The values of `key` at which a comparison with one of `keys` in the terms turns.
fn solutions(terms: &mut Terms, mut pending: Vec<Term>, key: Var, keys: &[Var]) -> Vec<Term> {
    let (mut found, mut seen) = (vec![], BTreeSet::new());
    while let Some(t) = pending.pop() {
        let free = terms.free(t);
        if !free.contains(&key) || !keys.iter().any(|other| free.contains(other)) || !seen.insert(t)
        {
            continue;
        }
        let (a, b, shifts): (Term, Term, &[i64]) = match *terms.node(t) {
            TermNode::Forall(..) | TermNode::Exists(..) | TermNode::Comprehension(..) => continue,
            TermNode::Eq(a, b) => (a, b, &[0]),
            TermNode::Le(a, b) | TermNode::Lt(a, b) => (a, b, &[0, 1, -1]),
            _ => (t, t, &[]),
        };
        for shift in shifts {
            let distance = terms.int(*shift);
            let shifted = if *shift == 0 { b } else { sum(terms, [b, distance]) };
            let equation = terms.eq(a, shifted);
            let value = defined(terms, &[key], equation).1.first().map(|(_, value)| *value);
            found.extend(value.filter(|value| !found.contains(value)));
        }
        pending.extend(terms.children(t));
    }
    found
}

impl Eval<'_, '_> {
    /// The cells after the loop, if all have closed forms.
    pub(super) fn solve(&mut self, at: Pos, recurrence: &Recurrence) -> Option<State> {
        let (mut recurrence, mut solved) = (recurrence.clone(), BTreeMap::new());
        let varying = recurrence.varying.clone();
        recurrence.step = recurrence.cells.mixed(&varying, &recurrence.step);
        varying.iter().for_each(|cell| recurrence.localise(self.terms(), *cell));
        while let Some((cell, total)) = varying
            .iter()
            .filter(|cell| !solved.contains_key(*cell))
            .find_map(|cell| Some((*cell, self.counter(at, &mut recurrence, *cell)?)))
        {
            solved.insert(cell, total);
        }
        let flags: BTreeMap<_, _> = varying
            .iter()
            .filter_map(|cell| Some((*cell, recurrence.flag(self.terms(), *cell)?)))
            .collect();
        let mut is_flag: BTreeSet<usize> = flags.keys().copied().collect();
        solved.extend(flags);
        // Cells that share a winner are related by its axiom, so the largest group comes first.
        let mut tried = BTreeSet::new();
        while let Some(&cell) = varying.iter().find(|cell| !solved.contains_key(*cell)) {
            let terms = &self.world.terms;
            let open: Vec<usize> =
                varying.iter().copied().filter(|cell| !solved.contains_key(cell)).collect();
            let own = recurrence.closure(terms, [cell]);
            let related = open
                .iter()
                .copied()
                .filter(|other| !recurrence.closure(terms, [*other]).is_disjoint(&own));
            let groups = [
                recurrence.closure(terms, open.iter().copied()),
                recurrence.closure(terms, related),
                own.clone(),
            ];
            let mut untried =
                groups.into_iter().map(Vec::from_iter).filter(|group| tried.insert(group.clone()));
            for (cell, result) in untried.find_map(|group| self.group(&recurrence, &group))? {
                // A flag that follows the winner needs no witness of its own.
                if is_flag.remove(&cell) || !solved.contains_key(&cell) {
                    solved.insert(cell, result);
                }
            }
        }
        Some(
            recurrence
                .cells
                .all
                .iter()
                .enumerate()
                .map(|(k, cell)| solved.get(&k).copied().unwrap_or(cell.start))
                .collect(),
        )
    }

    /// The cells when the iteration for the item at the keys begins.
    pub(super) fn solve_earlier(&mut self, at: Pos, recurrence: &Recurrence) -> Option<State> {
        let terms = self.terms();
        let (segment, renaming) = recurrence.segment.earlier(terms);
        let mut substitution = Substitution::new(&renaming);
        let step = recurrence.step.iter().map(|t| substitution.apply(terms, *t)).collect();
        self.solve(at, &Recurrence { segment, step, ..recurrence.clone() })
    }

    /// The result of a counter or an accumulator. If it has no keys, its value at each item replaces
    /// it in the steps.
    fn counter(&mut self, at: Pos, recurrence: &mut Recurrence, cell: usize) -> Option<Term> {
        let [total, so_far] =
            self.counts_of(at, recurrence, cell).or_else(|| self.sums_of(at, recurrence, cell))?;
        let terms = self.terms();
        if recurrence.keys(cell).is_empty() {
            let mut state = recurrence.cells.reads(terms);
            state[cell] = sum(terms, so_far);
            recurrence
                .step
                .iter_mut()
                .for_each(|step| *step = recurrence.cells.instantiate(terms, *step, &state));
        }
        Some(sum(terms, total))
    }

    /// The parts of a counter after the loop, and before the item at the keys.
    fn counts_of(
        &mut self,
        at: Pos,
        recurrence: &Recurrence,
        cell: usize,
    ) -> Option<[Vec<Term>; 2]> {
        let zero_symbol = self.zero_symbol();
        let terms = self.terms();
        let amounts =
            recurrence.amounts(terms, cell, &|terms, t| literal(terms, zero_symbol, t))?;
        let start = recurrence.start(terms, cell);
        let (earlier, renaming) = recurrence.segment.earlier(terms);
        let (mut total, mut so_far) = (vec![start], vec![start]);
        for (amount, condition) in amounts {
            let terms = self.terms();
            let condition =
                if recurrence.always(terms, condition) { terms.bool(true) } else { condition };
            let (mut all, mut earlier, of_earlier) = (
                recurrence.segment.clone(),
                earlier.clone(),
                substitute(terms, condition, &renaming),
            );
            all.retain(terms, condition);
            earlier.retain(terms, of_earlier);
            for (parts, items) in [(&mut total, all), (&mut so_far, earlier)] {
                let count = self.length(at, &items).ok()?;
                parts.push(self.terms().times(amount, count));
            }
        }
        Some([total, so_far])
    }

    /// The same for an accumulator.
    fn sums_of(&mut self, at: Pos, recurrence: &Recurrence, cell: usize) -> Option<[Vec<Term>; 2]> {
        // Sums belong to the second attempt at a loop, because other forms make easier proofs.
        if recurrence.cells.theory != Theory::Congruence {
            return None;
        }
        let terms = self.terms();
        let mut amount = recurrence.summand(terms, cell)?;

        let read = recurrence.cells.read_by(terms, amount);
        let inputs = recurrence.closure(terms, read.into_iter().map(|(other, _)| other));
        if inputs.contains(&cell) {
            return None;
        }
        if !inputs.is_empty() {
            // These cells depend on no others, so they form a smaller loop.
            let mut smaller = recurrence.clone();
            smaller.varying.retain(|other| inputs.contains(other));
            let state = self.solve_earlier(at, &smaller)?;
            amount = recurrence.cells.instantiate(self.terms(), amount, &state);
        }

        let terms = self.terms();
        let start = recurrence.start(terms, cell);
        let read = recurrence.cells.reads(terms)[cell];
        let sort = terms.sort(read);
        let all = &recurrence.segment;
        let (earlier, renaming) = all.earlier(terms);
        let of_earlier = substitute(terms, amount, &renaming);
        let parts = [(all, amount), (&earlier, of_earlier)];
        Some(
            parts.map(|(items, amount)| {
                vec![start, self.world.total(items, all.span, amount, sort)]
            }),
        )
    }

    /// The results of cells that depend on no others.
    fn group(&mut self, recurrence: &Recurrence, group: &[usize]) -> Option<Vec<(usize, Term)>> {
        let Recurrence { cells, segment, step, .. } = recurrence;
        if let Some(result) = self.select(&Selection { cells, group, segment, step }, true) {
            return Some(group.iter().map(|cell| (*cell, result[*cell])).collect());
        }
        let (Recurrence { segment, step, .. }, keys) =
            &recurrence.element_wise(self.terms(), group)?;
        let result = self.select(&Selection { cells, group, segment, step }, false)?;
        Some(
            group
                .iter()
                .filter(|cell| recurrence.keys(**cell) == keys)
                .map(|cell| (*cell, result[*cell]))
                .collect(),
        )
    }
}
