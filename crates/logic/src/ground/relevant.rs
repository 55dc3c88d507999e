//! Which atoms and terms matter in a model.
//!
//! From every asserted formula a set of literals is collected that suffices to make it true: of a
//! true disjunction one disjunct, of a choice the branch taken. Terms of other atoms must not
//! become instances: without this rule the witness of a lemma whose condition does not apply leads
//! to new sets, new lemmas, new witnesses, and the search does not end.

use super::model::Model;
use super::numbering::Numbering;
use super::plan::normal;
use crate::term::linear::linear;
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms};
use std::collections::{BTreeMap, BTreeSet};

/// The relevant part of a model.
#[derive(Clone, Debug, Default)]
pub(crate) struct Relevant {
    /// Literals: atoms with their truth value, in the order in which they were met.
    pub literals: Vec<(Term, bool)>,
    /// Ground terms by sort, with their generation: what quantified variables are instantiated
    /// with.
    pub terms: BTreeMap<Sort, BTreeMap<Term, u32>>,
    /// The sets whose cardinalities occur, with their generation.
    pub sets: BTreeMap<Term, u32>,
    /// The totals of sums that occur, with their generation.
    pub sums: BTreeMap<Term, u32>,
    /// The numbers that functions are applied to, where there are collections.
    pub keys: BTreeSet<Term>,
    seen: BTreeSet<(Term, bool)>,
}

/// How old terms are: constants 0, Skolem functions and fields that hold a process one more than
/// their arguments, a witness one more than its sets.
#[derive(Clone, Debug, Default)]
pub(crate) struct Generations {
    /// Whether there are collections. Then an application is also older than one that is its
    /// argument: see [`is_nested`].
    pub keyed: bool,
    /// Where processes are computed from numbers, a function of a computed process is older too.
    pub numbering: Numbering,
    witnesses: BTreeMap<Fun, u32>,
    holders: BTreeSet<Fun>,
    memo: BTreeMap<Term, u32>,
}

impl Generations {
    /// Enters a witness.
    pub(crate) fn witness(&mut self, fun: Fun, generation: u32) {
        self.witnesses.insert(fun, generation);
    }
    /// Registers the Skolem functions that give the holder of a value. Applied to a constant they
    /// have its generation, because the constant is of no use without its holder.
    pub(crate) fn holders(&mut self, holders: &BTreeSet<Fun>) {
        if self.holders.len() != holders.len() {
            self.holders.clone_from(holders);
            self.memo.clear();
        }
    }
    fn holds_constant(&self, terms: &Terms, fun: Fun, arguments: &[Term]) -> bool {
        self.holders.contains(&fun) && arguments.iter().all(|&a| terms.children(a).is_empty())
    }
    /// The generation of a ground term.
    pub(crate) fn of(&mut self, terms: &Terms, term: Term) -> u32 {
        if let Some(&known) = self.memo.get(&term) {
            return known;
        }
        let below = terms.children(term).into_iter().map(|c| self.of(terms, c)).max().unwrap_or(0);
        let generation = match terms.node(term) {
            TermNode::App(fun, list) if list.is_empty() => {
                self.witnesses.get(fun).copied().unwrap_or(0)
            }
            TermNode::App(fun, list)
                if terms.symbol(*fun).role == Role::Skolem
                    && !self.holds_constant(terms, *fun, list) =>
            {
                below + 1
            }
            // A field that holds a process, such as `voted_for`, would otherwise make endless terms
            // of one generation.
            TermNode::App(fun, _)
                if terms.sort(term) == Sort::Process
                    && matches!(terms.symbol(*fun).role, Role::State | Role::Primed) =>
            {
                below + 1
            }
            TermNode::App(..)
                if !self.numbering.computed.is_empty() && is_second_step(terms, term) =>
            {
                below + 1
            }
            TermNode::App(fun, _) if is_item_of_loop(terms, *fun) => below + 1,
            TermNode::App(fun, _) if self.keyed && is_writer_of_key(terms, *fun) => below + 1,
            TermNode::App(..) if self.keyed && is_nested(terms, term) => below + 1,
            _ => below,
        };
        self.memo.insert(term, generation);
        generation
    }
    /// The generation as an instance: values held by processes count one more, so that quantifiers
    /// over values prefer constants, and what one process has from another two more: a message that
    /// may be made up says little.
    fn as_instance(&mut self, terms: &Terms, term: Term) -> u32 {
        let more = match terms.node(term) {
            TermNode::App(fun, list) if terms.sort(term) == Sort::Value => {
                match (list.len(), terms.symbol(*fun).role) {
                    (1.., Role::State | Role::Primed) => 1,
                    (2.., Role::Given) => 2,
                    _ => 0,
                }
            }
            _ => 0,
        };
        self.of(terms, term) + more
    }
}

/// Whether an application continues a chain that may be endless: `next(p, next(p, k))`, or
/// `best(best(p))` for a chosen sender.
fn is_nested(terms: &Terms, term: Term) -> bool {
    let sort = terms.sort(term);
    let continues = |inner: Term| {
        let fits = |argument: &Term| {
            if sort.is_number() {
                terms.sort(*argument).is_number()
            } else {
                terms.sort(*argument) == sort
            }
        };
        matches!(terms.node(inner), TermNode::App(fun, list) if terms.symbol(*fun).role != Role::Skolem && list.iter().any(fits))
    };
    let is_link = |argument: Term| match terms.sort(argument) {
        own if own.is_number() => {
            sort.is_number() && linear(terms, argument).0.into_keys().any(continues)
        }
        own => own == sort && continues(argument),
    };
    sort != Sort::Bool && terms.children(term).into_iter().any(is_link)
}

/// Whether a symbol gives an item of a summarised loop. Its axiom holds for that item as well, so
/// `last_item(last_item(i))` would begin an endless chain of one generation.
fn is_item_of_loop(terms: &Terms, fun: Fun) -> bool {
    let symbol = terms.symbol(fun);
    symbol.role == Role::Aggregate
        && ["last_item", "previous_item"].iter().any(|stem| symbol.name.starts_with(stem))
}

/// Whether a symbol gives the sender that decides one entry of a collection in a loop. Its message
/// holds another key, so `winner(i, key(winner(i, k)))` would begin an endless chain of one
/// generation. The chain alternates between sorts, so [`is_nested`] does not detect it. Ageing only
/// its second link is not enough: every pair of a process and a key has a winner.
fn is_writer_of_key(terms: &Terms, fun: Fun) -> bool {
    let symbol = terms.symbol(fun);
    symbol.role == Role::Aggregate
        && symbol.name.starts_with("winner")
        && symbol.result == Sort::Process
        && symbol.arguments.iter().any(|sort| *sort != Sort::Process)
}

/// Whether a process is computed from another computed one, perhaps through its number:
/// `successor(successor(p))`, or `pid(index_of(best(p)) + 1)`.
fn is_second_step(terms: &Terms, term: Term) -> bool {
    fn has_step(terms: &Terms, term: Term) -> bool {
        let children = terms.children(term);
        match terms.node(term) {
            TermNode::App(fun, _) if terms.sort(term) == Sort::Process => {
                terms.symbol(*fun).arguments.contains(&Sort::Process)
                    && matches!(terms.symbol(*fun).role, Role::Given | Role::Aggregate)
            }
            _ => children.into_iter().any(|child| has_step(terms, child)),
        }
    }
    terms.sort(term) == Sort::Process
        && terms.children(term).into_iter().any(|child| has_step(terms, child))
}

/// How many generations a sum is older than its summands. `len − 1` is as old as `len`, but
/// `k + 1`, `k + 2`, .. is no endless chain of one generation.
pub(crate) fn age_of_sum(terms: &Terms, sum: Term) -> u32 {
    let (summands, constant) = linear(terms, sum);
    let count =
        summands.values().fold(0u64, |count, factor| count.saturating_add(factor.unsigned_abs()));
    let further = count.saturating_sub(1).min(MAX_AGE.into()) as u32;
    further + constant.unsigned_abs().max(1).ilog2().min(MAX_AGE)
}

/// The most generations that the summands, or the constant, add to a sum.
const MAX_AGE: u32 = 3;

/// What the walk reads and updates.
pub(crate) struct Walk<'a> {
    /// The terms.
    pub terms: &'a Terms,
    /// The model.
    pub model: &'a mut Model,
    /// The generations.
    pub generations: &'a mut Generations,
}

impl Relevant {
    /// Lets the number of every process stand for a variable.
    /// Of the `known` applications, those that should be one of these processes become relevant.
    pub(crate) fn offer_numbers(
        &mut self,
        terms: &mut Terms,
        model: &mut Model,
        generations: &mut Generations,
        known: &[Term],
    ) {
        let Some(index) = model.inverses.first().map(|inverse| inverse.index) else { return };
        model.indexed.clear();
        for (process, generation) in self.terms.get(&Sort::Process).cloned().unwrap_or_default() {
            let own = terms.app(index, &[process]);
            let entry = (model.value(terms, own), model.value(terms, process));
            model.indexed.push(entry);
            for number in generations.numbering.numbers_of(terms, process) {
                self.terms.entry(terms.sort(number)).or_default().insert(number, generation);
                self.keys.insert(number);
            }
        }

        for &term in known {
            if terms.sort(term) == Sort::Process && model.misplaces(terms, term) {
                self.terms
                    .entry(Sort::Process)
                    .or_default()
                    .insert(term, generations.of(terms, term));
            }
        }
    }

    /// Lets every key stand for a variable, with its choices made as in the model. Those among
    /// `given` do not age as sums.
    pub(crate) fn offer_keys(
        &mut self,
        terms: &mut Terms,
        model: &mut Model,
        generations: &mut Generations,
        given: &[Term],
    ) {
        for key in std::mem::take(&mut self.keys) {
            let decided = decided(terms, model, key);
            let sum = normal(terms, decided);
            let age = if given.binary_search(&key).is_ok() { 0 } else { age_of_sum(terms, sum) };
            let generation = generations.of(terms, sum) + age;
            let known =
                self.terms.entry(terms.sort(sum)).or_default().entry(sum).or_insert(generation);
            *known = generation.min(*known);
            self.keys.insert(sum);
        }
    }

    /// Collects what makes `formula`, whose truth value is `positive`, have it; with `instances`,
    /// also its terms.
    pub(crate) fn walk(
        &mut self,
        on: &mut Walk<'_>,
        formula: Term,
        positive: bool,
        instances: bool,
    ) {
        if !self.seen.insert((formula, positive)) {
            return;
        }
        match on.terms.node(formula).clone() {
            TermNode::Bool(_) => {}
            TermNode::Not(a) => self.walk(on, a, !positive, instances),
            TermNode::And(list) | TermNode::Or(list) => {
                let conjunction = matches!(on.terms.node(formula), TermNode::And(_));
                if conjunction == positive {
                    list.iter().for_each(|&part| self.walk(on, part, positive, instances));
                } else {
                    self.walk_one(on, &list, positive, instances);
                }
            }
            TermNode::Ite(c, a, b) => {
                let taken = on.model.holds(on.terms, c);
                self.walk(on, c, taken, instances);
                self.walk(on, if taken { a } else { b }, positive, instances);
            }
            TermNode::Eq(a, b) if on.terms.sort(a) == Sort::Bool => {
                for side in [a, b] {
                    let value = on.model.holds(on.terms, side);
                    self.walk(on, side, value, instances);
                }
            }
            _ => {
                self.literals.push((formula, positive));
                self.collect(on, formula, instances);
            }
        }
    }

    /// One part with the truth value suffices: one visited before, else without cardinalities, else
    /// of the lowest generation.
    fn walk_one(&mut self, on: &mut Walk<'_>, list: &[Term], positive: bool, instances: bool) {
        let suited: Vec<Term> = list
            .iter()
            .copied()
            .filter(|&part| on.model.holds(on.terms, part) == positive)
            .collect();
        let visited = |part: Term| match *on.terms.node(part) {
            TermNode::Not(inner) => self.seen.contains(&(inner, !positive)),
            _ => self.seen.contains(&(part, positive)),
        };
        if suited.iter().any(|&part| visited(part)) {
            return;
        }
        let best = suited.into_iter().min_by_key(|&part| {
            (on.terms.facts(part).counts, on.generations.of(on.terms, part), part)
        });
        // No part has the value if a number of the solver is beyond those of the model.
        if let Some(best) = best {
            self.walk(on, best, positive, instances);
        }
    }

    fn collect(&mut self, on: &mut Walk<'_>, term: Term, instances: bool) {
        match on.terms.node(term).clone() {
            TermNode::Ite(c, a, b) => {
                let taken = on.model.holds(on.terms, c);
                self.walk(on, c, taken, instances);
                self.collect(on, if taken { a } else { b }, instances);
            }
            TermNode::Card(set) => {
                let generation = on.generations.of(on.terms, set);
                self.sets.entry(set).or_insert(generation);
                on.terms.children(set).into_iter().for_each(|c| self.collect(on, c, instances));
            }
            TermNode::Member(e, set) => {
                self.collect(on, e, instances);
                on.terms.children(set).into_iter().for_each(|c| self.collect(on, c, instances));
            }
            node => {
                if on.terms.as_total(term).is_some() {
                    self.sums.insert(term, on.generations.of(on.terms, term));
                }
                if let TermNode::App(fun, arguments) = &node
                    && instances
                {
                    self.offer(on, term, *fun);
                    self.keys.extend(arguments.iter().filter(|&&argument| {
                        on.generations.keyed && on.terms.sort(argument).is_number()
                    }));
                }
                on.terms.children(term).into_iter().for_each(|c| self.collect(on, c, instances));
            }
        }
    }

    /// Every term but truth values, sets and n may stand for a variable.
    fn offer(&mut self, on: &mut Walk<'_>, term: Term, fun: Fun) {
        let sort = on.terms.sort(term);
        if sort != Sort::Bool && sort.element().is_none() && on.terms.symbol(fun).name != "n" {
            let generation = on.generations.as_instance(on.terms, term);
            self.terms.entry(sort).or_default().entry(term).or_insert(generation);
        }
    }
}

/// A sum with the branch that the model takes in the place of each choice.
fn decided(terms: &mut Terms, model: &mut Model, number: Term) -> Term {
    match terms.node(number).clone() {
        TermNode::Ite(c, a, b) => {
            let taken = if model.holds(terms, c) { a } else { b };
            decided(terms, model, taken)
        }
        node @ (TermNode::Add(_) | TermNode::Mul(..)) => {
            let parts: Vec<Term> = terms
                .children(number)
                .into_iter()
                .map(|part| decided(terms, model, part))
                .collect();
            terms.rebuild(&node, &parts)
        }
        _ => number,
    }
}
