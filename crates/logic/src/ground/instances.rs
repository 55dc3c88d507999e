//! Instances of clauses that a model makes false.
//!
//! The variables of a clause range over the relevant ground terms of their sorts. The cost of an
//! instance is the largest generation of its terms, or the sum of the generations of those that
//! make new sets and new terms, if that is more; only instances up to the level are looked at.
//! Where there are collections, a number stands only for the variables of its class
//! ([`crate::keys`]).
//!
//! Worked example: in `j ∈ HO(i) ∧ voted(j) ⇒ pick(i) ∈ HO(i)` the new term pick(i) comes from i
//! alone; with i of generation 1 and j of generation 2 the instance costs 2.

use super::model::{Model, Value};
use super::plan::{self, Domain, Step};
use super::relevant::Relevant;
use crate::clause::{Clause, Clauses};
use crate::effort::Meter;
use crate::keys::{Classes, Place};
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms, Var};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// An instance: the clause's number and the terms for its variables.
pub(crate) type Instance = (usize, Vec<Term>);

/// The cost of a false instance, and whether one of its keys occurs only in applications that are
/// new to the solver. The lowest are asserted.
pub(crate) type Rank = (u32, bool);

/// What the search remembers between rounds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Instances {
    done: BTreeSet<Instance>,
    /// The steps of each clause that was looked at.
    plans: Vec<Vec<Step>>,
    /// The classes of numbers, where there are collections.
    classes: Option<Classes>,
}

/// How far to look.
pub(crate) struct Bounds<'a> {
    /// The highest cost.
    pub level: u32,
    /// How many false instances of a clause are wanted.
    pub most: usize,
    /// How many times the generation of a term counts that makes a counted set.
    pub counted: u32,
    /// Clauses that define a term. An instance at a new term costs more, as it only makes terms.
    pub definitions: &'a [(usize, Term)],
    /// Counts the instances that are evaluated as work.
    pub meter: &'a Meter,
    /// How much work there may be.
    pub budget: Duration,
}

/// What it takes on an idle machine to compute the value of a term, or to try a term for a
/// variable.
const EVALUATION: Duration = Duration::from_nanos(50);

impl Bounds<'_> {
    /// Counts what was done, and says whether it was too much.
    pub(crate) fn used_up(&self, model: &mut Model) -> bool {
        self.meter.add(EVALUATION * std::mem::take(&mut model.computed));
        self.meter.exceeds(self.budget)
    }
}

/// What an instance of a definition costs in addition if no formula has the defined term.
const UNUSED_DEFINITION: u32 = 2;

/// After how many evaluations the budget is looked at within one clause.
const EVALUATIONS_PER_CHECK: u32 = 1 << 18;

/// What one look at all clauses found.
pub(crate) struct Found {
    /// False instances, among them all of the lowest cost.
    pub falsified: Vec<(Rank, Instance)>,
    /// True instances that speak of cardinalities: their sets matter.
    pub counting: Vec<Instance>,
}

impl Instances {
    /// Nothing is asserted yet.
    pub(crate) fn new(classes: Option<Classes>) -> Instances {
        Instances { classes, ..Instances::default() }
    }
    /// Whether the clause with this number has a variable for the keys of a collection.
    pub(crate) fn ranges_over_keys(&self, number: usize) -> bool {
        let mut classes =
            self.plans.get(number).into_iter().flatten().filter_map(|step| step.domain.1);
        self.classes.as_ref().is_some_and(|known| classes.any(|class| known.is_key(class)))
    }
    /// Lets a new constant stand for the variables of the class of a place.
    pub(crate) fn classify(&mut self, constant: Fun, place: Place) {
        if let Some(classes) = &mut self.classes {
            classes.adopt(constant, place);
        }
    }
    /// The asserted instances.
    pub(crate) fn done(&self) -> &BTreeSet<Instance> {
        &self.done
    }

    /// Marks an instance as asserted.
    pub(crate) fn enter(&mut self, instance: Instance) {
        self.done.insert(instance);
    }

    /// Looks at every instance up to cost `level`; `None` when the budget is used up.
    pub(crate) fn look(
        &mut self,
        terms: &mut Terms,
        clauses: &Clauses,
        model: &mut Model,
        relevant: &Relevant,
        bounds: &Bounds<'_>,
    ) -> Option<Found> {
        for (k, clause) in clauses.list.iter().enumerate().skip(self.plans.len()) {
            // Clauses that the search adds have no classes.
            let classes = self.classes.as_ref().filter(|classes| k < classes.groups);
            let mut steps = plan::steps(terms, k, clause, classes, bounds.counted);
            for step in &mut steps {
                step.is_kept = clauses.keeping.contains(&k) && step.making > 0;
            }
            self.plans.push(steps);
        }
        let domains: BTreeSet<Domain> =
            self.plans.iter().flatten().map(|step| step.domain).collect();
        let pools = domains
            .into_iter()
            .map(|domain| (domain, self.pool(terms, model, relevant, bounds, domain)))
            .collect();
        let found = Found { falsified: Vec::new(), counting: Vec::new() };
        let mut search = Search {
            terms,
            model,
            bounds,
            done: &self.done,
            pools,
            level: bounds.level,
            chosen: vec![],
            found,
        };
        let mut matched = Vec::new();
        for (k, clause) in
            clauses.list.iter().enumerate().filter(|(_, clause)| !clause.variables.is_empty())
        {
            if bounds.used_up(search.model) {
                return None;
            }
            // Lemmas about sums bring the instances that they need.
            if summand_of(search.terms, clause).is_some() {
                continue;
            }
            if let Some(pattern) = horn_pattern(search.terms, clause) {
                self.match_literals(
                    search.terms,
                    search.model,
                    relevant,
                    (k, clause),
                    &pattern,
                    &mut vec![],
                    &mut search.found,
                );
                matched.push((k, clause));
            } else {
                search.extend((k, clause), &self.plans[k], Cost::default())?;
            }
        }
        // The premise of a transitive relation may be a literal that no formula contains yet. One
        // term for each value will do.
        if search.found.falsified.is_empty() && !matched.is_empty() {
            search.pools.values_mut().for_each(one_each);
            for (k, clause) in matched {
                let steps: Vec<Step> =
                    self.plans[k].iter().map(|step| Step { making: 0, ..step.clone() }).collect();
                search.extend((k, clause), &steps, Cost::default())?;
            }
        }
        Some(search.found)
    }

    /// The terms for the variables of a domain, the oldest first.
    fn pool(
        &self,
        terms: &Terms,
        model: &mut Model,
        relevant: &Relevant,
        bounds: &Bounds<'_>,
        (sort, class): Domain,
    ) -> Vec<Candidate> {
        let classes = self.classes.as_ref().zip(class);
        let mut pool = vec![];
        for (&term, &generation) in relevant.terms.get(&sort).into_iter().flatten() {
            let is_key = relevant.keys.contains(&term);
            let fits = classes.is_none_or(|(classes, class)| {
                classes.of_term(terms, term).is_none_or(|own| own == class)
            });
            if fits && generation <= bounds.level {
                pool.push(Candidate {
                    term,
                    value: model.value(terms, term),
                    generation,
                    is_key,
                    offset: None,
                });
            }
        }
        // Of equal numbers, that of a process names it in every model.
        let prefers_keys = !model.inverses.is_empty();
        pool.sort_by_key(|c| (c.generation, prefers_keys && !c.is_key, c.term));
        // With keys there are too many combinations of equal terms.
        if bounds.most < usize::MAX || self.classes.is_some() {
            one_each(&mut pool);
        }
        pool
    }

    /// A clause `p(u, v) ∧ q(v, w) ⇒ ..` over values is matched on the relevant literals:
    /// enumerating all triples of values to find the few that a transitive relation speaks of would
    /// be most of the work.
    #[expect(
        clippy::too_many_arguments,
        reason = "the recursion's state; a struct of them would be named after this function"
    )]
    fn match_literals(
        &self,
        terms: &Terms,
        model: &mut Model,
        relevant: &Relevant,
        clause: (usize, &Clause),
        pattern: &[Term],
        chosen: &mut Vec<(Var, Term, Value)>,
        found: &mut Found,
    ) {
        let (number, of) = clause;
        let Some((&first, rest)) = pattern.split_first() else {
            let arguments: Vec<Term> = of
                .variables
                .iter()
                .map(|v| {
                    chosen.iter().find(|c| c.0 == *v).expect("the pattern has every variable").1
                })
                .collect();
            chosen.iter().for_each(|&(variable, _, value)| model.assign(variable, value));
            if !model.holds(terms, of.matrix) && !self.done.contains(&(number, arguments.clone())) {
                found.falsified.push(((0, false), (number, arguments)));
            }
            return;
        };
        let TermNode::App(fun, variables) = terms.node(first) else {
            unreachable!("patterns are applications")
        };
        for &(literal, positive) in &relevant.literals {
            let TermNode::App(other, arguments) = terms.node(literal) else { continue };
            if !positive || other != fun {
                continue;
            }
            let before = chosen.len();
            let fits = variables.iter().zip(arguments.iter()).all(|(&variable, &argument)| {
                let TermNode::Var(v) = *terms.node(variable) else {
                    unreachable!("patterns are over variables")
                };
                let value = model.value(terms, argument);
                match chosen.iter().find(|c| c.0 == v) {
                    Some(&(_, _, known)) => known == value,
                    None => {
                        chosen.push((v, argument, value));
                        true
                    }
                }
            });
            if fits {
                self.match_literals(terms, model, relevant, clause, rest, chosen, found);
            }
            chosen.truncate(before);
        }
    }
}

/// A term for a variable.
#[derive(Clone, Copy)]
struct Candidate {
    term: Term,
    /// What is subtracted from the term: see [`Step::offsets`].
    offset: Option<Term>,
    value: Value,
    generation: u32,
    /// Whether a function is applied to the term.
    is_key: bool,
}

/// The enumeration of instances for one model.
struct Search<'a> {
    terms: &'a mut Terms,
    model: &'a mut Model,
    bounds: &'a Bounds<'a>,
    done: &'a BTreeSet<Instance>,
    pools: BTreeMap<Domain, Vec<Candidate>>,
    /// The highest cost that is still of interest.
    level: u32,
    /// The terms of the steps so far.
    chosen: Vec<Candidate>,
    found: Found,
}

impl Search<'_> {
    /// Tries all terms for the remaining variables; `None` when the budget is used up.
    fn extend(&mut self, clause: (usize, &Clause), steps: &[Step], cost: Cost) -> Option<()> {
        let Some(step) = steps.get(self.chosen.len()) else {
            self.judge(clause, steps, cost);
            return Some(());
        };
        if self.model.computed > EVALUATIONS_PER_CHECK && self.bounds.used_up(self.model) {
            return None;
        }
        for candidate in self.candidates(step) {
            let cost = cost.with(candidate.generation, step.making);
            if cost.total() > self.level {
                continue;
            }
            self.model.assign(step.variable, candidate.value);
            self.model.computed += 1;
            if !step
                .decisive
                .iter()
                .any(|&(part, decides)| self.model.holds(self.terms, part) == decides)
            {
                self.chosen.push(candidate);
                self.extend(clause, steps, cost)?;
                self.chosen.pop();
            }
        }
        Some(())
    }
    fn candidates(&mut self, step: &Step) -> Vec<Candidate> {
        let pool = &self.pools[&step.domain];
        let mut candidates = pool.clone();
        if step.is_kept {
            candidates.retain(|candidate| match self.terms.node(candidate.term) {
                TermNode::App(fun, arguments) => {
                    arguments.is_empty() && self.terms.symbol(*fun).role == Role::Skolem
                }
                _ => false,
            });
            return candidates;
        }
        // Any other number would only make a new process.
        let head = |term: Term| match self.terms.node(term) {
            TermNode::App(fun, _) => Some(*fun),
            _ => None,
        };
        let mut defined = self.model.inverses.iter().map(|inverse| Some(inverse.of));
        if step.domain.0.is_number()
            && self.bounds.level <= UNUSED_DEFINITION
            && defined.any(|fun| step.triggers.iter().any(|trigger| head(*trigger) == fun))
        {
            candidates.retain(|candidate| candidate.is_key);
        }
        for &offset in &step.offsets {
            let distance = self.model.value(self.terms, offset);
            let shifted = |key: &Candidate| Candidate {
                offset: Some(offset),
                value: key.value.saturating_sub(distance),
                ..*key
            };
            let is_new = |new: &Candidate| {
                !pool.iter().any(|old| old.value == new.value && old.generation <= new.generation)
            };
            candidates.extend(
                pool.iter().filter(|candidate| candidate.is_key).map(shifted).filter(is_new),
            );
        }
        candidates
    }
    /// Notes the chosen instance if it is false or counts.
    fn judge(&mut self, (number, clause): (usize, &Clause), steps: &[Step], mut cost: Cost) {
        let holds = self.model.holds(self.terms, clause.matrix);
        if holds && !self.terms.facts(clause.matrix).counts {
            return;
        }
        let defined = self.bounds.definitions.iter().find(|(defining, _)| *defining == number);
        if defined.is_some_and(|(_, term)| !self.model.knows(self.terms, *term)) {
            cost.largest = cost.total() + UNUSED_DEFINITION;
            if cost.largest > self.level {
                return;
            }
        }
        let instance = (number, self.arguments(clause, steps));
        if self.done.contains(&instance) {
            return;
        }
        if holds {
            return self.found.counting.push(instance);
        }
        let is_matched = |step: &Step| {
            step.triggers.is_empty()
                || step.triggers.iter().any(|&t| self.model.knows(self.terms, t))
        };
        let is_matched = steps.iter().all(is_matched);
        self.level = cost.total();
        self.found.falsified.push(((cost.total(), !is_matched), instance));
    }
    /// The chosen terms, in the order of the clause's variables.
    fn arguments(&mut self, clause: &Clause, steps: &[Step]) -> Vec<Term> {
        let mut map: Vec<(Var, Term)> = vec![];
        for (step, candidate) in steps.iter().zip(&self.chosen) {
            let term = candidate.offset.map_or(candidate.term, |offset| {
                let offset = self.terms.substitute(offset, &map);
                let difference = self.terms.minus(candidate.term, offset);
                plan::normal(self.terms, difference)
            });
            map.push((step.variable, term));
        }
        clause
            .variables
            .iter()
            .map(|v| map.iter().find(|(own, _)| own == v).expect("every variable has a step").1)
            .collect()
    }
}

/// What the terms chosen so far cost.
#[derive(Clone, Copy, Default)]
struct Cost {
    largest: u32,
    making: u32,
}

impl Cost {
    fn with(self, generation: u32, makes: u32) -> Cost {
        Cost { largest: self.largest.max(generation), making: self.making + makes * generation }
    }
    fn total(self) -> u32 {
        self.largest.max(self.making)
    }
}

/// The premises of a clause over at least two values, when they are predicates of variables and
/// name all of them.
fn horn_pattern(terms: &Terms, clause: &Clause) -> Option<Vec<Term>> {
    let values = |v: &Var| matches!(terms.variable_sort(*v), Sort::Value | Sort::Opaque(_));
    if clause.variables.len() < 2 || !clause.variables.iter().all(values) {
        return None;
    }
    let TermNode::Or(list) = terms.node(clause.matrix) else { return None };
    let mut pattern = Vec::new();
    for &part in list {
        if let TermNode::Not(premise) = *terms.node(part) {
            let conjuncts = if let TermNode::And(list) = terms.node(premise) {
                list.to_vec()
            } else {
                vec![premise]
            };
            pattern.extend(conjuncts.into_iter().filter(|&p| match terms.node(p) {
                TermNode::App(_, arguments) => {
                    arguments.iter().all(|&a| matches!(terms.node(a), TermNode::Var(_)))
                }
                _ => false,
            }));
        }
    }
    let named: BTreeSet<Var> =
        pattern.iter().flat_map(|&p| terms.free(p).iter().copied()).collect();
    (!pattern.is_empty() && named.len() == clause.variables.len()).then_some(pattern)
}

/// The summand that a clause defines at its variables, and its body.
pub(crate) fn summand_of(terms: &Terms, clause: &Clause) -> Option<(Fun, Term)> {
    let TermNode::Eq(a, b) = *terms.node(clause.matrix) else { return None };
    [(a, b), (b, a)].into_iter().find_map(|(applied, body)| {
        let TermNode::App(fun, arguments) = terms.node(applied) else { return None };
        let variables = clause.variables.iter().map(|variable| TermNode::Var(*variable));
        let is_definition = terms.sum(*fun)?.summand == *fun
            && arguments.iter().map(|argument| terms.node(*argument).clone()).eq(variables);
        is_definition.then_some((*fun, body))
    })
}

/// Keeps the first term of each value.
fn one_each(pool: &mut Vec<Candidate>) {
    let keys: BTreeSet<Value> =
        pool.iter().filter(|candidate| candidate.is_key).map(|candidate| candidate.value).collect();
    let mut seen = BTreeSet::new();
    pool.retain(|candidate| seen.insert(candidate.value));
    pool.iter_mut().for_each(|candidate| candidate.is_key = keys.contains(&candidate.value));
}

/// The instance as a formula.
pub(crate) fn formula(terms: &mut Terms, clauses: &Clauses, instance: &Instance) -> Term {
    let clause = &clauses.list[instance.0];
    let map: Vec<(Var, Term)> =
        clause.variables.iter().copied().zip(instance.1.iter().copied()).collect();
    let formula = terms.substitute(clause.matrix, &map);
    // A variable may stand for a set whose members are defined.
    clauses.expand(terms, formula)
}
