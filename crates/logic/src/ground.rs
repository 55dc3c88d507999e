//! The ground engine: model-driven instantiation with counting lemmas.
//!
//! An incremental solver of ground formulas (uninterpreted functions and linear integer arithmetic)
//! is asked again and again. While it has a model, the engine looks for a reason why the model is
//! wrong, in this order:
//!
//! 1. an instance of a clause that the model makes false (`instances`), over the terms that matter
//!    in the model (`relevant`);
//! 2. a counting lemma about sums (`sums`), or a trivial fact about a cardinality: `0 ≤ |S| ≤ n`,
//!    `e ∈ S ⇒ |S| ≥ 1`;
//! 3. a counting lemma that refutes the model's cardinality literals (`cut`), without new terms;
//! 4. a witness that the cardinalities force: an element of a type that no known element has
//!    (`count`, of values `values`);
//! 5. cardinalities that the known types realise: another model, looked at again.
//!
//! When nothing is left at a level, the level rises: older terms first. `unsat` is a proof for
//! every n: the ground formulas follow from the clauses, and each carries its reason ([`Why`]).
//! Anything else is no answer.
//!
//! Worked example: `|A| > n/2`, `|B| > n/2`, `∀i. ¬(i ∈ A ∧ i ∈ B)`. No ground terms but the
//! cardinalities; the first model says
//! |A| = |B| = 1, n = 1. No instance is false. The linear program finds 2·|A| > n ∧ 2·|B| > n impossible for the types ∅, {A}, {B}; the
//! solver, asked for an element in both, instantiates the clause at it and finds none:
//! `|A| + |B| ≤ n` is asserted. unsat.

mod count;
mod cut;
mod emit;
mod insertions;
mod instances;
pub mod lp;
mod model;
mod needed;
mod numbering;
mod plan;
mod price;
mod relevant;
mod rows;
mod sets;
mod sums;
#[cfg(test)]
mod tests;
mod triggers;
mod values;

use crate::clause::Clauses;
use crate::effort::Meter;
use crate::keys::{self, Classes};
use crate::solver::{Answer, Solver, SolverError};
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms};
use count::LastResort;
use emit::Emitter;
use instances::{Bounds, Found, Instance, Instances, Rank};
use model::{Model, Value};
pub use needed::{needed, needed_parts};
use price::Pricer;
use relevant::{Generations, Relevant, Walk};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use triggers::{Scene, Triggers};

/// The preferred name of the probe. If a symbol of the problem has this name, the probe's gets a
/// suffix.
const PROBE: &str = "any";

/// The probe that an engine has declared: the arbitrary process at which the context of a counting
/// lemma is instantiated.
pub fn probe(terms: &Terms) -> Option<Fun> {
    terms
        .symbols()
        .find(|(_, symbol)| symbol.role == Role::Witness && symbol.name.starts_with(PROBE))
        .map(|(fun, _)| fun)
}

/// Limits and choices of a run.
#[derive(Clone, Debug)]
pub struct Options {
    /// The highest level: the oldest generation of terms that are used.
    pub levels: u32,
    /// The work that it may take.
    pub budget: Duration,
    /// The most false instances of one clause that are asserted for one model; where there is a
    /// limit, terms that are the same in the model count as one.
    pub most: usize,
    /// How many times the generation of a term counts in an instance that makes a counted set of
    /// it. A larger factor puts off the sets of younger processes; levels mean less then.
    pub counted: u32,
    /// Whether a known element blocks a new witness only if its membership follows from the
    /// relevant literals.
    pub strict_witnesses: bool,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            levels: 2,
            budget: Duration::from_secs(20),
            most: usize::MAX,
            counted: 1,
            strict_witnesses: false,
        }
    }
}

impl Options {
    /// Puts off counted sets of young terms, and goes one level further for it.
    pub fn heavy(self) -> Options {
        Options { counted: 3, levels: self.levels + 1, ..self }
    }
}

/// Why a ground formula follows from the clauses.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Why {
    /// n ≥ 1.
    Nonempty,
    /// An instance of a clause (no terms: the clause is ground).
    Instance(usize, Vec<Term>),
    /// Of the set: `0 ≤ |S|` and `|S| ≤ n`; with an element: in S it makes |S| at least 1, outside
    /// less than n.
    Trivial(Term, Option<Term>),
    /// A counting lemma: the rule of the module `cut`.
    Counting(Lemma),
}

/// An application of the counting rule.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Lemma {
    /// The sets, or totals of sums, with their coefficients.
    pub sets: Vec<(i64, Term)>,
    /// The bound for one element.
    pub bound: i64,
    /// Distinct elements that are counted exactly.
    pub exact: Vec<Term>,
    /// Under these literals no element exceeds the bound.
    pub guards: Vec<Term>,
    /// The element that exceeds the bound otherwise; `None` when the guards exclude one.
    pub witness: Option<Fun>,
    /// The instances at an arbitrary element by which the guards exclude one.
    pub context: Vec<Instance>,
}

impl Lemma {
    /// Whether it counts other things than processes.
    pub fn of_values(&self, terms: &Terms) -> bool {
        self.sets.iter().any(|&(_, set)| match terms.as_total(set) {
            Some(sum) => terms.variable_sort(sum.key()) != Sort::Process,
            None => terms.sort(set) != Sort::ProcessSet,
        })
    }
    /// Whether it speaks of a sum.
    pub fn has_sums(&self, terms: &Terms) -> bool {
        self.sets.iter().any(|&(_, set)| terms.as_total(set).is_some())
    }
}

/// What tells counting lemmas apart: the sets with their coefficients, the bound, the elements
/// counted exactly.
type LemmaKey = (Vec<(i64, Term)>, i64, Vec<Term>);

/// A ground formula and its reason.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fact {
    /// What is asserted.
    pub formula: Term,
    /// Why it may be.
    pub why: Why,
    /// For a witness lemma `linear ∨ pattern`: its two sides. Where the linear one is true the
    /// witness does not matter.
    sides: Option<(Term, Term)>,
}

/// What a run ended with.
#[derive(Clone, Debug)]
pub enum Outcome {
    /// The clauses have no model, for any n.
    Proved(Vec<Fact>),
    /// Nothing left to try at the highest level.
    Saturated,
    /// The budget is used up.
    OutOfTime,
    /// The solver gave up, with its reason.
    SolverUnknown(String),
}

/// Figures of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Figures {
    /// Models looked at.
    pub models: usize,
    /// Instances asserted.
    pub instances: usize,
    /// Counting lemmas without a witness.
    pub cuts: usize,
    /// Witnesses.
    pub witnesses: usize,
    /// Queries for a new type.
    pub prices: usize,
    /// Models with realised cardinalities.
    pub realised: usize,
    /// The level reached.
    pub level: u32,
}

/// One run over one set of clauses.
pub struct Engine<'a> {
    terms: &'a mut Terms,
    clauses: &'a mut Clauses,
    solver: &'a mut Solver,
    emitter: Emitter,
    pricer: Pricer<'a>,
    options: Options,
    /// The work of the first solver, and its own.
    meter: Meter,
    facts: Vec<Fact>,
    instances: Instances,
    triggers: Option<Triggers>,
    generations: Generations,
    /// Witness lemmas that were given.
    given: BTreeSet<LemmaKey>,
    sums: sums::Sums,
    /// Symbols of the state after the round to those before it.
    unprimed: BTreeMap<Fun, Fun>,
    /// Ground terms of the clauses themselves.
    constants: Vec<Term>,
    /// Some process: there is one, even where no term speaks of any. Not the pricer's arbitrary
    /// element, which must occur nowhere else.
    someone: Term,
    /// Figures.
    pub figures: Figures,
}

impl<'a> Engine<'a> {
    /// An engine on fresh scopes of two solvers: one keeps the ground formulas, the other answers
    /// questions about single elements.
    ///
    /// # Errors
    /// When a solver died.
    pub fn new(
        terms: &'a mut Terms,
        clauses: &'a mut Clauses,
        solvers: (&'a mut Solver, &'a mut Solver),
        options: Options,
    ) -> Result<Engine<'a>, SolverError> {
        let unprimed = unprimed(terms);
        let probe = terms.declare(PROBE, &[], Sort::Process, Role::Witness);
        let someone = terms.declare("someone", &[], Sort::Process, Role::Given);
        let someone = terms.constant(someone);
        let meter = solvers.0.effort().meter();
        let pricer = Pricer::new(solvers.1, terms.constant(probe));
        let classes = classes(terms, clauses);
        let mut generations = Generations::default();
        generations.numbering = numbering::Numbering::new(terms, clauses);
        generations.keyed = classes.is_some();
        let constants = clauses
            .list
            .iter()
            .flat_map(|c| ground_terms(terms, c.matrix, generations.keyed))
            .collect::<BTreeSet<Term>>();
        Ok(Engine {
            sums: sums::Sums::new(terms, clauses),
            terms,
            clauses,
            solver: solvers.0,
            emitter: Emitter::default(),
            pricer,
            options,
            meter,
            facts: Vec::new(),
            instances: Instances::new(classes),
            triggers: None,
            generations,
            given: BTreeSet::new(),
            unprimed,
            constants: constants.into_iter().collect(),
            someone,
            figures: Figures::default(),
        })
    }

    /// Makes the run prefer the instances that the goal leads to.
    pub fn follow_triggers(&mut self) {
        self.triggers = Some(Triggers::default());
        self.options.levels += TRIGGERS_AHEAD;
    }

    /// As [`Engine::follow_triggers`], but also forwards: from the keys of the old state, and from
    /// those that the round inserts.
    pub fn follow_insertions(&mut self) {
        self.follow_triggers();
        self.triggers = Some(Triggers::forwards(self.unprimed.clone()));

        let is_process = |term: &&Term| self.terms.sort(**term) == Sort::Process;
        let is_constant = |term: &&Term| self.terms.children(**term).is_empty();
        let processes = self.constants.iter().filter(is_process).filter(is_constant);
        let processes = Vec::from_iter(processes.copied());
        for instance in insertions::instances(self.terms, self.clauses, &processes) {
            self.assert_instance(instance);
        }
    }

    fn late(&self) -> bool {
        self.meter.exceeds(self.options.budget)
    }

    /// Runs to an outcome.
    ///
    /// # Errors
    /// When a solver died or spoke nonsense.
    pub fn run(&mut self) -> Result<Outcome, SolverError> {
        if self.clauses.beyond {
            return Ok(Outcome::Saturated);
        }
        let n = self.terms.n();
        let zero = self.terms.int(0);
        let nonempty = self.terms.lt(zero, n);
        self.assert(nonempty, Why::Nonempty, None);
        for k in 0..self.clauses.list.len() {
            if self.clauses.list[k].variables.is_empty() {
                self.assert(self.clauses.list[k].matrix, Why::Instance(k, Vec::new()), None);
            }
        }
        let mut level = 0;
        loop {
            if self.late() {
                return Ok(Outcome::OutOfTime);
            }
            self.figures.models += 1;
            match self.solver.check()? {
                Answer::Unsat => return Ok(Outcome::Proved(std::mem::take(&mut self.facts))),
                Answer::Unknown(why) => return Ok(Outcome::SolverUnknown(why)),
                Answer::Sat => {}
            }
            let mut model = self.model()?;
            let mut realised = 0;
            // Otherwise young instances would keep the counting of old sets waiting.
            if self.triggers.is_some() {
                level = 0;
            }
            loop {
                self.figures.level = level;
                let (found, next) = self.improve(
                    &mut model,
                    level,
                    if realised < MAX_REALISED && self.triggers.is_none() {
                        LastResort::Realise
                    } else {
                        LastResort::Stop
                    },
                )?;
                if found {
                    break;
                }
                if self.late() {
                    return Ok(Outcome::OutOfTime);
                }
                if let Some(next) = next {
                    realised += 1;
                    model = next;
                    continue;
                }
                if self.options.strict_witnesses
                    && level > 0
                    && self.improve(&mut model, level, LastResort::StrictWitness)?.0
                {
                    break;
                }
                realised = 0;
                level += 1;
                if level > self.options.levels {
                    return Ok(Outcome::Saturated);
                }
            }
        }
    }

    /// Looks for something to assert against the model; otherwise, perhaps, another model of the
    /// same formulas.
    fn improve(
        &mut self,
        model: &mut Model,
        level: u32,
        last: LastResort,
    ) -> Result<(bool, Option<Model>), SolverError> {
        let mut relevant = self.relevant(model);
        let Some(found) = self.look(model, &relevant, level) else {
            return Ok((false, None));
        };
        if !found.falsified.is_empty() {
            self.assert_instances(found.falsified);
            return Ok((true, None));
        }
        for instance in &found.counting {
            let formula = instances::formula(self.terms, self.clauses, instance);
            let mut walk = Walk { terms: self.terms, model, generations: &mut self.generations };
            relevant.walk(&mut walk, formula, true, false);
        }
        if self.weigh(model, &relevant, level, sums::Wanted::Forced) {
            return Ok((true, None));
        }
        Ok(match self.count(model, &mut relevant, level, last)? {
            (false, None) if level == self.options.levels => {
                (self.weigh(model, &relevant, level, sums::Wanted::Violated), None)
            }
            counted => counted,
        })
    }

    /// The instances to choose from; `None` when the budget is used up.
    fn look(&mut self, model: &mut Model, relevant: &Relevant, level: u32) -> Option<Found> {
        let mut bounds = Bounds {
            level,
            most: self.options.most,
            counted: self.options.counted,
            definitions: &[],
            meter: &self.meter,
            budget: self.options.budget,
        };

        if let Some(triggers) = &mut self.triggers {
            let generations = &mut self.generations;
            let scene = Scene { terms: self.terms, model, generations, relevant, bounds: &bounds };
            let found = triggers.look(self.clauses, self.instances.done(), scene)?;
            if !found.falsified.is_empty() || level < TRIGGERS_AHEAD {
                return Some(found);
            }
            bounds.level -= TRIGGERS_AHEAD;
        }

        bounds.definitions = &self.generations.numbering.computed;
        self.instances.look(self.terms, self.clauses, model, relevant, &bounds)
    }

    /// The false instances of the lowest cost.
    fn assert_instances(&mut self, mut falsified: Vec<(Rank, Instance)>) {
        falsified.sort();
        let lowest = falsified[0].0;
        let mut of_clause: BTreeMap<usize, usize> = BTreeMap::new();
        for (_, instance) in falsified.into_iter().take_while(|&(cost, _)| cost == lowest) {
            let count = of_clause.entry(instance.0).or_insert(0);
            *count += 1;
            if *count <= self.options.most {
                self.assert_instance(instance);
            }
        }
    }

    fn assert_instance(&mut self, instance: Instance) {
        let formula = instances::formula(self.terms, self.clauses, &instance);
        self.instances.enter(instance.clone());
        self.figures.instances += 1;
        self.assert(formula, Why::Instance(instance.0, instance.1), None);
    }

    fn relevant(&mut self, model: &mut Model) -> Relevant {
        let mut relevant = Relevant::default();
        self.generations.holders(&self.clauses.holders);
        for &term in &self.constants {
            let generation = self.generations.of(self.terms, term);
            relevant.terms.entry(self.terms.sort(term)).or_default().insert(term, generation);
        }
        let mut walk = Walk { terms: self.terms, model, generations: &mut self.generations };
        for fact in &self.facts {
            match (&fact.why, fact.sides) {
                (why, Some((linear, pattern))) => {
                    if !walk.model.holds(walk.terms, linear) {
                        relevant.walk(&mut walk, pattern, true, true);
                    } else if let Why::Counting(lemma) = why
                        && lemma.of_values(walk.terms)
                        && !lemma.has_sums(walk.terms)
                    {
                        // Sets of processes are counted with what is known of sets of values.
                        relevant.walk(&mut walk, linear, true, false);
                    }
                }
                (Why::Counting(_) | Why::Trivial(..), None) => {}
                _ => relevant.walk(&mut walk, fact.formula, true, true),
            }
        }
        relevant.offer_keys(self.terms, model, &mut self.generations, &self.constants);
        relevant.offer_numbers(
            self.terms,
            model,
            &mut self.generations,
            self.emitter.applications(),
        );
        let processes = relevant.terms.entry(Sort::Process).or_default();
        if processes.is_empty() {
            processes.insert(self.someone, 0);
        }
        relevant
    }

    fn assert(&mut self, formula: Term, why: Why, sides: Option<(Term, Term)>) {
        let mut text = String::new();
        let name = self.emitter.name(self.terms, formula, &mut text);
        self.solver.send(&format!("{text}(assert {name})"));
        self.facts.push(Fact { formula, why, sides });
    }

    /// Asks the solver for the values of all applications it knows.
    fn model(&mut self) -> Result<Model, SolverError> {
        let applications = self.emitter.applications().to_vec();
        let mut ignored = String::new();
        let names: Vec<String> =
            applications.iter().map(|&t| self.emitter.name(self.terms, t, &mut ignored)).collect();
        let values = self.solver.values(&names.iter().map(String::as_str).collect::<Vec<_>>())?;
        let mut numbers = BTreeMap::new();
        let mut read = Vec::new();
        for (&term, value) in applications.iter().zip(&values) {
            read.push((term, number(self.terms.sort(term), &value.to_string(), &mut numbers)));
        }
        let mut model = Model::new(self.terms, &read);
        model.inverses.clone_from(&self.generations.numbering.inverses);
        Ok(model)
    }
}

/// By how many levels triggered instances come before all others.
const TRIGGERS_AHEAD: u32 = 2;
/// How often a model's cardinalities are made real at one level.
const MAX_REALISED: usize = 4;

/// A value as the model has it: integers and truth values as they are, others numbered by their
/// text.
fn number(sort: Sort, text: &str, numbers: &mut BTreeMap<(Sort, String), Value>) -> Value {
    let plain: String = text.chars().filter(|c| !matches!(c, '(' | ')' | ' ')).collect();
    match (sort, plain.as_str()) {
        (Sort::Bool, value) => Value::from(value == "true"),
        (_, value) if sort.is_number() => value.parse().unwrap_or(Value::MAX),
        _ => {
            let next = numbers.len() as Value;
            *numbers.entry((sort, text.to_string())).or_insert(next)
        }
    }
}

/// Symbols with the name of another and a mark behind it are its copies after the round.
fn unprimed(terms: &Terms) -> BTreeMap<Fun, Fun> {
    let primed = terms.symbols().filter(|(_, s)| s.role == Role::Primed);
    primed.filter_map(|(fun, s)| Some((fun, terms.find(s.name.trim_end_matches('_'))?))).collect()
}

/// The classes of the numbers in the clauses, if there are collections.
fn classes(terms: &mut Terms, clauses: &Clauses) -> Option<Classes> {
    let mut formulas: Vec<Term> = clauses.list.iter().map(|clause| clause.matrix).collect();
    let bodies = clauses.definitions.values().map(|definition| definition.body);
    let all: Vec<Term> = formulas.iter().copied().chain(bodies).collect();
    // A computed sequence of processes, such as the sorted senders, is a collection too.
    let is_sequence = |fun: Fun| {
        let symbol = terms.symbol(fun);
        symbol.role == Role::Aggregate
            && symbol.result == Sort::Process
            && symbol.arguments.contains(&Sort::Int)
    };
    let has_sequence = || {
        terms.symbols().any(|(fun, _)| is_sequence(fun))
            && terms.occurring(&all).into_iter().any(is_sequence)
    };
    if !keys::occur(terms, &all) && !has_sequence() {
        return None;
    }
    for (&functor, definition) in &clauses.definitions {
        let parameters: Vec<Term> = definition.parameters.iter().map(|&v| terms.var(v)).collect();
        let (element, set) = (terms.var(definition.element), terms.app(functor, &parameters));
        let member = terms.member(element, set);
        formulas.push(terms.eq(member, definition.body));
    }
    let mut classes = Classes::new(terms, formulas.iter().map(std::slice::from_ref));
    classes.groups = clauses.list.len();
    Some(classes)
}

/// Closed subterms of a matrix that may stand for variables. Numerals, and sums if there are
/// collections, only where a function is applied to them.
fn ground_terms(terms: &Terms, matrix: Term, keyed: bool) -> Vec<Term> {
    let mut found = Vec::new();
    let mut seen = BTreeSet::new();
    let mut pending = vec![matrix];
    let n = terms.find("n");
    while let Some(term) = pending.pop() {
        if !seen.insert(term) {
            continue;
        }
        if let TermNode::App(fun, list) = terms.node(term) {
            let sort = terms.sort(term);
            if !terms.facts(term).open
                && sort != Sort::Bool
                && sort.element().is_none()
                && Some(*fun) != n
            {
                found.push(term);
            }
            found.extend(list.iter().filter(|&&argument| match terms.node(argument) {
                TermNode::Add(_) => keyed && !terms.facts(argument).open,
                node => matches!(node, TermNode::Int(_)),
            }));
        }
        pending.extend(terms.children(term));
    }

    // A clause without functions, such as `k ≠ 0`, has no other terms to refute it.
    if !seen.iter().any(|term| matches!(terms.node(*term), TermNode::App(..))) {
        found.extend(seen.iter().filter(|term| matches!(terms.node(**term), TermNode::Int(_))));
    }
    found
}
