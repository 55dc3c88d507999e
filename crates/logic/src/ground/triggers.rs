//! Instances at the applications that matter in a model, as in E-matching with relevancy (de Moura
//! and Bjørner 2007).
//!
//! `instances` tries all combinations of terms. They are too many for the summary of a loop, or for
//! a set of messages with a variable for each part. Here a clause is instantiated only where the
//! proof already speaks of what the clause defines, so the search goes backwards from the goal.
//!
//! Worked example: the literal `¬has_(p, 3)` triggers `∀i, k. has_(i, k) = after_loop(i, k)` at p
//! and 3. That instance triggers what the summary says of `after_loop(p, 3)`.

use super::instances::{Bounds, Found, Instance};
use super::model::{Key, Model, Value, application};
use super::relevant::{Generations, Relevant, age_of_sum};
use crate::clause::{Clause, Clauses};
use crate::term::{Fun, Role, Term, TermNode, Terms};
use std::collections::{BTreeMap, BTreeSet};

/// By how many generations the terms of a conflict may exceed the level.
const CONFLICTS_AHEAD: u32 = 2;
/// The work of matching one application, in evaluations of a term.
const MATCHING_WORK: u32 = 4;

/// The patterns of the clauses that were looked at.
#[derive(Default)]
pub(crate) struct Triggers {
    patterns: Vec<Patterns>,
    /// The symbols of the next state whose definitions the old state triggers, too, with their old
    /// symbols.
    unprimed: BTreeMap<Fun, Fun>,
}

/// What one look at the clauses reads.
pub(crate) struct Scene<'a> {
    pub terms: &'a Terms,
    pub model: &'a mut Model,
    pub generations: &'a mut Generations,
    pub relevant: &'a Relevant,
    pub bounds: &'a Bounds<'a>,
}

impl Triggers {
    /// Triggers that also carry each key of the old state over to the next.
    pub(crate) fn forwards(unprimed: BTreeMap<Fun, Fun>) -> Triggers {
        Triggers { patterns: vec![], unprimed }
    }

    /// The triggered instances up to the level that differ in the model from those that are `done`.
    /// True ones count too, because their terms may trigger false ones. Those of them that make a
    /// witness come last.
    pub(crate) fn look(
        &mut self,
        clauses: &Clauses,
        done: &BTreeSet<Instance>,
        mut scene: Scene<'_>,
    ) -> Option<Found> {
        let new = &clauses.list[self.patterns.len()..];
        let of = |clause| Patterns::of(scene.terms, clause, clauses).carrying(&self.unprimed);
        self.patterns.extend(new.iter().map(of));
        let applications = scene.applications();

        let mut by_urgency = [vec![], vec![]];
        for (number, (clause, patterns)) in clauses.list.iter().zip(&self.patterns).enumerate() {
            if clause.variables.is_empty() {
                continue;
            }

            let mut seen = BTreeSet::new();
            for (_, terms) in done.range((number, vec![])..(number + 1, vec![])) {
                seen.insert(terms.iter().map(|term| Some(scene.value(*term))).collect());
            }

            for binding in scene.matches(clause, patterns, &applications, seen)? {
                for (variable, argument) in clause.variables.iter().zip(&binding) {
                    scene.model.assign(*variable, argument.value);
                }
                let holds = scene.model.holds(scene.terms, clause.matrix);
                let rank = (generation(&binding), patterns.has_witness);
                // A conflict makes no new terms, so the age of its own does not matter.
                let is_known = |term: &Term| scene.model.knows(scene.terms, *term);
                let is_conflict = !holds && patterns.applications.iter().all(is_known);
                let rank = if is_conflict { (0, false) } else { rank };

                if rank.0 > scene.bounds.level {
                    continue;
                }

                let terms = binding.iter().map(|argument| argument.term).collect();
                by_urgency[usize::from(holds && patterns.has_witness)]
                    .push((rank, (number, terms)));
            }
        }

        let falsified = by_urgency.into_iter().find(|found| !found.is_empty()).unwrap_or_default();
        Some(Found { falsified, counting: vec![] })
    }
}

#[derive(Clone, Copy)]
struct Argument {
    term: Term,
    value: Value,
    generation: u32,
}

fn generation(arguments: &[Argument]) -> u32 {
    arguments.iter().map(|argument| argument.generation).max().unwrap_or(0)
}

/// The relevant applications of each function, by the values of their arguments.
type Applications = BTreeMap<Key, BTreeMap<Vec<Value>, Vec<Argument>>>;

/// A term for some variables of a clause.
type Binding = Vec<Option<Argument>>;

impl Scene<'_> {
    fn value(&mut self, term: Term) -> Value {
        self.model.value(self.terms, term)
    }

    fn argument(&mut self, term: Term) -> Argument {
        let is_sum = matches!(self.terms.node(term), TermNode::Add(_));
        let age = if is_sum { age_of_sum(self.terms, term) } else { 0 };
        let generation = self.generations.of(self.terms, term) + age;
        Argument { term, value: self.value(term), generation }
    }

    fn applications(&mut self) -> Applications {
        let mut pending = Vec::from_iter(self.relevant.literals.iter().map(|(atom, _)| *atom));
        let mut seen = BTreeSet::new();
        while let Some(term) = pending.pop() {
            match *self.terms.node(term) {
                _ if is_name(self.terms, term) && self.value(term) == 0 => {}
                _ if !seen.insert(term) => {}
                // The literals of the condition are among the relevant ones.
                TermNode::Ite(c, a, b) => pending.push(if self.value(c) != 0 { a } else { b }),
                _ => pending.extend(self.terms.children(term)),
            }
        }

        let mut found = Applications::new();
        for term in seen {
            let Some((key, arguments)) = application(self.terms, term) else { continue };
            let arguments = Vec::from_iter(arguments.into_iter().map(|term| self.argument(term)));
            let values = arguments.iter().map(|argument| argument.value).collect();
            let known = found.entry(key).or_default().entry(values).or_insert(arguments.clone());
            if generation(&arguments) < generation(known) {
                *known = arguments;
            }
        }
        found
    }

    /// The complete bindings whose values are not among `seen`; `None` when the budget is used up.
    fn matches(
        &mut self,
        clause: &Clause,
        patterns: &Patterns,
        applications: &Applications,
        mut seen: BTreeSet<Vec<Option<Value>>>,
    ) -> Option<Vec<Vec<Argument>>> {
        let mut complete = vec![];
        let mut pending: Vec<Binding> = vec![vec![None; clause.variables.len()]];
        while let Some(binding) = pending.pop() {
            if self.bounds.used_up(self.model) {
                return None;
            }
            let Some(unbound) = binding.iter().position(Option::is_none) else {
                complete.push(binding.into_iter().flatten().collect());
                continue;
            };

            let mut longer = vec![];
            let next = patterns.next(&binding);
            for pattern in &next {
                for arguments in
                    applications.get(&pattern.key).into_iter().flat_map(BTreeMap::values)
                {
                    self.model.computed += MATCHING_WORK;
                    longer.extend(pattern.bind(&binding, arguments));
                }
            }
            if next.is_empty() {
                let sort = self.terms.variable_sort(clause.variables[unbound]);
                for term in self.relevant.terms.get(&sort).into_iter().flat_map(BTreeMap::keys) {
                    let mut binding = binding.clone();
                    binding[unbound] = Some(self.argument(*term));
                    self.model.computed += MATCHING_WORK;
                    longer.push(binding);
                }
            }

            pending.extend(longer.into_iter().filter(|binding| {
                binding
                    .iter()
                    .flatten()
                    .all(|argument| argument.generation <= self.bounds.level + CONFLICTS_AHEAD)
                    && seen.insert(binding.iter().map(|slot| slot.map(|it| it.value)).collect())
            }));
        }
        Some(complete)
    }
}

/// How much a clause is about an application.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Priority {
    Read,
    Computed,
    NextState,
    /// The name of the clause, which says nothing where that is false.
    Name,
}

/// An application with variables among its arguments. The other arguments match anything.
#[derive(PartialEq)]
struct Pattern {
    key: Key,
    /// For each argument, its position among the variables of the clause.
    variables: Vec<Option<usize>>,
    priority: Priority,
}

impl Pattern {
    fn bind(&self, binding: &Binding, arguments: &[Argument]) -> Option<Binding> {
        let mut binding = binding.clone();
        for (variable, argument) in self.variables.iter().zip(arguments) {
            if let Some(variable) = variable
                && binding[*variable].get_or_insert(*argument).value != argument.value
            {
                return None;
            }
        }
        Some(binding)
    }
}

struct Patterns {
    all: Vec<Pattern>,
    /// All applications in the clause itself.
    applications: Vec<Term>,
    /// Whether each instance makes a new term for something that exists.
    has_witness: bool,
}

impl Patterns {
    fn of(terms: &Terms, clause: &Clause, clauses: &Clauses) -> Patterns {
        let own_names = names(terms, clause);
        let mut parts = BTreeSet::new();
        let mut pending = vec![clause.matrix];
        while let Some(term) = pending.pop() {
            if !terms.facts(term).open || !parts.insert(term) {
                continue;
            }
            pending.extend(terms.children(term));

            // A name stands for its clauses, which have the same variables.
            if is_name(terms, term) && !own_names.contains(&term) {
                let named = clauses
                    .list
                    .iter()
                    .filter(|it| it.source == clause.source && names(terms, it).contains(&term));
                pending.extend(named.map(|it| it.matrix));
            }
        }

        let role = |key| {
            let (Key::Function(fun) | Key::Card(fun) | Key::Member(fun)) = key;
            terms.symbol(fun).role
        };
        let is_witness = |term: &Term| {
            terms.facts(*term).open
                && application(terms, *term).is_some_and(|(key, _)| role(key) == Role::Skolem)
        };

        let position = |term: &Term| {
            clause.variables.iter().position(|own| *terms.node(*term) == TermNode::Var(*own))
        };

        let mut all = vec![];
        for &term in &parts {
            let Some((key, arguments)) = application(terms, term) else { continue };
            let priority = match role(key) {
                _ if arguments.iter().any(is_witness) => Priority::Read,
                Role::Part if own_names.contains(&term) => Priority::Name,
                Role::Part | Role::Skolem => continue,
                Role::Primed => Priority::NextState,
                Role::Aggregate => Priority::Computed,
                _ => Priority::Read,
            };
            let pattern =
                Pattern { key, variables: arguments.iter().map(position).collect(), priority };
            if !all.contains(&pattern) {
                all.push(pattern);
            }
        }
        Patterns {
            all,
            applications: applications_in(terms, clause.matrix),
            has_witness: parts.iter().any(is_witness),
        }
    }

    /// Makes a collection of the old state as good a pattern as its successor in the same clause.
    fn carrying(mut self, unprimed: &BTreeMap<Fun, Fun>) -> Patterns {
        let old = |pattern: &Pattern| match pattern.key {
            Key::Function(new) if pattern.variables.len() > 1 => unprimed.get(&new).copied(),
            _ => None,
        };
        let carried = Vec::from_iter(self.all.iter().filter_map(old).map(Key::Function));
        for pattern in self.all.iter_mut().filter(|pattern| carried.contains(&pattern.key)) {
            pattern.priority = Priority::NextState;
        }
        self
    }

    /// The best of those that bind a further variable.
    fn next(&self, binding: &Binding) -> Vec<&Pattern> {
        let merit = |pattern: &Pattern| {
            let variables = pattern.variables.iter().flatten();
            let new = variables.filter(|variable| binding[**variable].is_none()).count();
            (new > 0).then_some((pattern.priority, new))
        };
        let best = self.all.iter().filter_map(merit).max();
        self.all.iter().filter(|pattern| best.is_some() && merit(pattern) == best).collect()
    }
}

fn is_name(terms: &Terms, term: Term) -> bool {
    matches!(terms.node(term), TermNode::App(fun, _) if terms.symbol(*fun).role == Role::Part)
}

/// The names that imply the rest of a clause.
fn names(terms: &Terms, clause: &Clause) -> Vec<Term> {
    let name = |literal| match *terms.node(literal) {
        TermNode::Not(atom) if is_name(terms, atom) => Some(atom),
        _ => None,
    };
    terms.children(clause.matrix).into_iter().filter_map(name).collect()
}

fn applications_in(terms: &Terms, formula: Term) -> Vec<Term> {
    let mut parts = BTreeSet::new();
    let mut pending = vec![formula];
    while let Some(term) = pending.pop() {
        if parts.insert(term) {
            pending.extend(terms.children(term));
        }
    }
    parts.into_iter().filter(|term| application(terms, *term).is_some()).collect()
}
