//! Infers loop invariants: guesses orders, and keeps those whose step is evident.
//!
//! The search needs no solver, so `prove` and `certify` find the same invariants. No proof trusts
//! it: the step of each invariant is a condition.
//!
//! Worked example: for `x = match (m, x) { (1, 1) => 2, (2, 2) => 3, _ => x }` it keeps "x rises"
//! and "x = 3 is stable", and rejects "x = 2 is stable".

use super::orders::{Order, Trend};
use super::trace::Trace;
use super::valid::is_evident;
use crate::injected_bug::{Bug, injected};
use crate::lower::eval::{Eval, Moment};
use crate::lower::reserved::index;
use crate::lower::substitute::{rebuilt, substitute};
use crate::lower::symbols::{Equation, LATTICE};
use crate::lower::value::Value;
use crate::lower::words::within;
use crate::lower::world::{Fact, World};
use crate::origin::Origin;
use crate::pieces::goals;
use crate::term::{Sort, Term, TermNode, Terms, Var};
use heardof_core::ir::{Speaks, SpecKind};
use std::collections::{BTreeMap, BTreeSet};

/// How many candidates are tested for one loop.
const MAX_CANDIDATES: usize = 400;
/// How many components a lexicographic order has.
const MAX_COMPONENTS: usize = 3;
/// The size of the largest fact that a test may use, in terms.
const MAX_PREMISE_SIZE: u32 = 60;

/// The invariants of a loop.
#[derive(Default)]
pub(super) struct Invariants {
    /// Their step holds in all states of the system.
    pub(super) evident: Vec<Order>,
    /// Their step may follow from what a condition assumes, for example about the messages.
    pub(super) conditional: Vec<Order>,
}

/// Predicates over cells that the specification's invariants suggest for a loop.
#[derive(Default)]
pub(super) struct Wishes {
    /// What they say of each process.
    pub(super) of_each: Vec<Term>,
    /// What they say of a named process, such as the only server.
    pub(super) of_named: Vec<Term>,
}

struct Search<'s, 'a> {
    world: &'s mut World<'a>,
    trace: &'s Trace,
    found: Invariants,
    tested: Vec<Order>,
}

/// `tests` are further terms of the body, and `wishes` predicates that it should preserve. Both are
/// over cells.
pub(super) fn infer(
    world: &mut World<'_>,
    trace: &Trace,
    tests: &[Term],
    wishes: &Wishes,
) -> Invariants {
    let mut search = Search { world, trace, found: Invariants::default(), tested: vec![] };
    let mut majors = vec![];
    let mut minors = vec![];
    for &cell in &trace.traced {
        for order in search.of_cell(cell) {
            if !search.accepts(&order) {
                minors.push((cell, order));
            } else if is_ranking(&order) && search.found.evident.contains(&order) {
                majors.push((vec![cell], order));
            }
        }
    }

    // A sum rises if its summands are not negative, which the short test may not see.
    for cell in search.counters() {
        if majors.iter().all(|(cells, _)| cells[0] != cell) {
            let order = search.rises_from_zero(cell);
            search.found.conditional.push(order);
        }
    }

    let mut expected: Vec<Order> = wishes.of_each.iter().copied().map(Order::Stable).collect();
    expected.extend(trace.traced.iter().filter_map(|cell| search.of_type(*cell)));
    for order in expected {
        if !search.accepts(&order) {
            search.found.conditional.push(order);
        }
    }
    for order in [search.of_tests(tests), search.of_pairs()].concat() {
        search.accepts(&order);
    }

    for _ in 1..MAX_COMPONENTS {
        for (cells, major) in std::mem::take(&mut majors) {
            for (cell, minor) in &minors {
                let fits =
                    |own: &usize| own != cell && trace.keys(*cell).starts_with(trace.keys(*own));
                let order = Order::Lexicographic(major.clone().into(), minor.clone().into());
                let is_new = cells.iter().all(fits)
                    && search.accepts(&order)
                    && search.found.evident.contains(&order);
                if is_new && is_ranking(minor) {
                    majors.push(([&cells[..], &[*cell]].concat(), order));
                }
            }
        }
    }

    // As conditional ones they add no condition, so stored certificates stay complete.
    for order in search.of_cursors() {
        if search.has_evident_step(&order) {
            search.found.conditional.push(order);
        }
    }
    search.found.conditional.extend(wishes.of_named.iter().copied().map(Order::Stable));
    search.found
}

fn is_ranking(order: &Order) -> bool {
    matches!(order, Order::Monotone { trend: Trend::Rising | Trend::Falling, .. })
}

impl Search<'_, '_> {
    /// Whether the step of a new candidate is evident. Keeps it, unless another one implies it.
    fn accepts(&mut self, order: &Order) -> bool {
        if self.tested.len() == MAX_CANDIDATES || self.tested.contains(order) {
            return false;
        }
        self.tested.push(order.clone());

        let is_trusted = injected(Bug::LoopStepSkipped) && is_ranking(order);
        if !is_trusted && !self.has_evident_step(order) {
            return false;
        }
        let trace = self.trace;
        let terms = &mut self.world.terms;

        // The symbols of these two states stand for any states here.
        let [a, b] = [&trace.before, &trace.result];
        let claim = order.holds(terms, trace, a, b);
        let is_implied = is_evident(terms, claim)
            || self.found.evident.iter().any(|known| {
                let known = known.holds(terms, trace, a, b);
                follows(terms, claim, vec![known])
            });
        if !is_implied {
            self.found.evident.push(order.clone());
        }
        true
    }

    fn has_evident_step(&mut self, order: &Order) -> bool {
        let World { terms, facts, .. } = &mut *self.world;
        let step = order.step(terms, self.trace);
        let mut premises = vec![self.trace.segment.guard(terms)];
        premises.extend(instances(terms, facts, step));
        follows(terms, step, premises)
    }

    /// A counter that selects the keys to add or to remove stays on one side of each key.
    fn of_cursors(&mut self) -> Vec<Order> {
        let trace = self.trace;
        let mut counters = self.counters();
        counters.retain(|counter| trace.keys(*counter).is_empty());
        let terms = &mut self.world.terms;
        let reads = trace.cells.reads(terms);

        let mut orders = vec![];
        for &cell in &trace.traced {
            let (&[key], Sort::Bool) = (trace.keys(cell), terms.sort(reads[cell])) else {
                continue;
            };
            let key = terms.var(key);
            for read in trace.cells.read_in(terms, &[trace.step[cell]]) {
                let cursor = reads[read];
                if counters.contains(&read) && terms.sort(cursor) == terms.sort(key) {
                    let sides =
                        [terms.lt(cursor, key), terms.le(cursor, key), terms.lt(key, cursor)];
                    orders
                        .extend(sides.map(|side| Order::Stable(terms.implies(reads[cell], side))));
                }
            }
        }
        orders
    }

    /// The ways in which one cell may be monotone, the strongest first.
    fn of_cell(&mut self, cell: usize) -> Vec<Order> {
        let terms = &mut self.world.terms;
        let value = self.trace.cells.reads(terms)[cell];
        let given = self.trace.present[cell];
        let constant = Order::Monotone { given, value, trend: Trend::Constant };
        let mut orders = vec![constant.clone()];
        if self.trace.cells.is_read(terms, given) {
            orders.push(Order::Converse(constant.into()));
        }

        let ranked = |value| {
            [Trend::Rising, Trend::Falling].map(|trend| Order::Monotone { given, value, trend })
        };
        match terms.sort(value) {
            Sort::Bool => {
                let is_set = terms.and([given, value]);
                orders.extend([is_set, terms.not(is_set)].map(Order::Stable));
            }
            Sort::Process => orders.extend(ranked(index(terms, value))),
            sort if sort.is_number() => {
                // An optional number may be written once.
                let is_natural = within(terms, value, [Some(0), None]);
                let given = terms.and([given, is_natural]);
                orders.push(Order::Monotone { given, value, trend: Trend::Constant });
                orders.extend(ranked(value));
                orders.push(self.rises_from_zero(cell));
            }
            _ => {}
        }
        orders
    }

    /// A number rises unless it is negative, as in `x = 2 * x`.
    fn rises_from_zero(&mut self, cell: usize) -> Order {
        let terms = &mut self.world.terms;
        let value = self.trace.cells.reads(terms)[cell];
        let parts = [self.trace.present[cell], within(terms, value, [Some(0), None])];
        Order::Monotone { given: terms.and(parts), value, trend: Trend::Rising }
    }

    /// What the type of a cell suggests. It is not assumed: an overflow leaves the range.
    fn of_type(&mut self, cell: usize) -> Option<Order> {
        let terms = &mut self.world.terms;
        let value = self.trace.cells.reads(terms)[cell];
        let given = self.trace.present[cell];
        match terms.sort(value) {
            LATTICE => {
                let trend = Trend::Joining(self.world.lattice.below?);
                Some(Order::Monotone { given, value, trend })
            }
            Sort::Value if !self.world.ranges.words_matter => None,
            _ => {
                let is_inside = within(terms, value, self.trace.cells.all[cell].position.range);
                let predicate = terms.implies(given, is_inside);
                self.trace.cells.is_read(terms, predicate).then_some(Order::Stable(predicate))
            }
        }
    }

    /// A comparison in the body keeps its truth value, or a cell keeps an assigned value.
    fn of_tests(&mut self, tests: &[Term]) -> Vec<Order> {
        let trace = self.trace;
        let terms = &mut self.world.terms;
        let reads = trace.cells.reads(terms);
        let mut roots = tests.to_vec();
        let mut predicates = vec![];
        for &cell in &trace.traced {
            roots.push(trace.step[cell]);
            let mut values = vec![];
            trace.assignments(terms, cell, trace.step[cell], &mut values);
            values.retain(|t| terms.sort(*t) != Sort::Bool && !trace.cells.is_read(terms, *t));
            for value in values {
                let has_it = terms.eq(reads[cell], value);
                predicates.push(terms.and([trace.present[cell], has_it]));
            }
        }
        for t in subterms(terms, roots) {
            if matches!(terms.node(t), TermNode::Eq(..) | TermNode::Le(..) | TermNode::Lt(..)) {
                predicates.extend([t, terms.not(t)]);
            }
        }
        predicates.retain(|t| trace.cells.is_read(terms, *t) && is_about_state(terms, trace, *t));
        predicates.into_iter().map(Order::Stable).collect()
    }

    /// The cells to which the body assigns a sum.
    fn counters(&mut self) -> Vec<usize> {
        let trace = self.trace;
        let terms = &mut self.world.terms;
        let mut counters = trace.traced.clone();
        counters.retain(|&cell| {
            let mut values = vec![];
            trace.assignments(terms, cell, trace.step[cell], &mut values);
            values.iter().any(|value| matches!(terms.node(*value), TermNode::Add(_)))
        });
        counters
    }

    /// The sum of two counters is constant, or their difference is monotone.
    fn of_pairs(&mut self) -> Vec<Order> {
        let counters = self.counters();
        let trace = self.trace;
        let terms = &mut self.world.terms;
        let reads = trace.cells.reads(terms);
        let mut orders = vec![];
        for (position, &a) in counters.iter().enumerate() {
            for &b in counters[..position].iter().filter(|b| trace.keys(**b) == trace.keys(a)) {
                let given = terms.and([trace.present[a], trace.present[b]]);
                let value = terms.add([reads[a], reads[b]]);
                orders.push(Order::Monotone { given, value, trend: Trend::Constant });
                let value = terms.minus(reads[a], reads[b]);
                let trends = [Trend::Constant, Trend::Rising, Trend::Falling];
                orders.extend(trends.map(|trend| Order::Monotone { given, value, trend }));
            }
        }
        orders
    }
}

/// Whether a term is the same function of the state in all iterations, as that of an order must be.
fn is_about_state(terms: &Terms, trace: &Trace, t: Term) -> bool {
    let is_key = |free: &Var| trace.traced.iter().any(|cell| trace.keys(*cell).contains(free));
    terms.free(t).iter().all(|free| trace.around.contains(free) || is_key(free))
}

fn follows(terms: &mut Terms, conclusion: Term, premises: Vec<Term>) -> bool {
    let premises = terms.and(premises);
    let excuse = terms.not(premises);
    let claim = terms.or([conclusion, excuse]);
    is_evident(terms, claim)
}

/// The terms and all their parts.
fn subterms(terms: &Terms, mut pending: Vec<Term>) -> BTreeSet<Term> {
    let mut found = BTreeSet::new();
    while let Some(t) = pending.pop() {
        if found.insert(t) {
            pending.extend(terms.children(t));
        }
    }
    found
}

/// What short facts say of the applications in a formula: ranges, and invariants of inner loops.
fn instances(terms: &mut Terms, facts: &[Fact], formula: Term) -> Vec<Term> {
    let mut found = vec![];
    for t in subterms(terms, vec![formula]) {
        let TermNode::App(symbol, arguments) = terms.node(t).clone() else { continue };
        for fact in facts.iter().filter(|fact| fact.about == symbol) {
            let (variables, body) = match terms.node(fact.formula) {
                TermNode::Forall(variables, body) => (variables.len(), *body),
                _ => (0, fact.formula),
            };
            let is_short =
                !terms.facts(body).quantified && terms.extent(body).size <= MAX_PREMISE_SIZE;
            let is_definition = matches!(Origin::of(&fact.label), Origin::Definition(_));
            if !is_short || is_definition || variables != arguments.len() {
                continue;
            }

            let bind = |(parameter, argument): (&Term, &Term)| match terms.node(*parameter) {
                TermNode::Var(variable) => Some((*variable, *argument)),
                _ => None,
            };
            let matched = |pattern: Term| match terms.node(pattern) {
                TermNode::App(own, parameters) if *own == symbol => {
                    parameters.iter().zip(&arguments).map(bind).collect::<Option<Vec<_>>>()
                }
                _ => None,
            };
            let binding = subterms(terms, vec![body]).into_iter().find_map(matched);
            found.extend(binding.map(|binding| substitute(terms, body, &binding)));
        }
    }
    found
}

/// The parts of the specification's invariants that speak of one process, for the process `me` if
/// its state were `state`. They are only candidates, so what has no formula is left out.
pub(super) fn local_invariants(world: &mut World<'_>, me: Moment, state: &Value) -> Wishes {
    let mut found = Wishes::default();
    let mut fields = vec![];
    let Ok(symbols) = world.state(me.place.copy) else { return found };
    if symbols.equations(&mut world.terms, &[me.id], state, &mut fields).is_err() {
        return found;
    }

    let mut parts = vec![];
    for spec in &world.algorithm.specs {
        if matches!(spec.kind, SpecKind::Invariant(_)) && spec.speaks == Speaks::State {
            let mut eval = Eval::new(world);
            eval.systems[0] = Some(me.place);
            if let Ok(Value::Scalar(formula)) = eval.call(&spec.function, vec![Value::System(0)]) {
                parts.extend(goals(&mut world.terms, formula));
            }
        }
    }

    let terms = &mut world.terms;
    for part in parts {
        if let Some(named) = named_process(terms, part, &fields) {
            found.of_named.extend(in_state(terms, part, named, &fields));
        }

        let TermNode::Forall(variables, body) = terms.node(part).clone() else { continue };
        if terms.variable_sort(variables[0]) != Sort::Process {
            continue;
        }
        let body = terms.forall(&variables[1..], body);
        let body = substitute(terms, body, &[(variables[0], me.id)]);
        found.of_each.extend(in_state(terms, body, me.id, &fields));
    }
    found
}

/// The process whose state a formula reads, if that is one term without variables.
fn named_process(terms: &Terms, formula: Term, fields: &[Equation]) -> Option<Term> {
    let all = subterms(terms, vec![formula]).into_iter();
    let mut processes =
        all.filter(|t| field_read(terms, *t, fields).is_some()).map(|t| terms.children(t)[0]);

    let first = processes.next().filter(|process| terms.free(*process).is_empty())?;
    processes.all(|process| process == first).then_some(first)
}

/// The field that a term reads, of any process.
fn field_read<'f>(terms: &Terms, t: Term, fields: &'f [Equation]) -> Option<&'f Equation> {
    fields.iter().find(|field| match (terms.node(t), terms.node(field.symbol)) {
        (TermNode::App(symbol, _), TermNode::App(own, _)) => symbol == own,
        _ => false,
    })
}

/// The formula with the values of `fields` in the place of their symbols. None if it reads the
/// state of another process.
fn in_state(terms: &mut Terms, formula: Term, me: Term, fields: &[Equation]) -> Option<Term> {
    let mut done = BTreeMap::new();
    // A term has a larger number than its parts.
    for t in subterms(terms, vec![formula]) {
        let node = terms.node(t).clone();
        let children: Vec<Term> = terms.children(t).iter().map(|child| done[child]).collect();
        let new = match field_read(terms, t, fields) {
            Some(_) if children[0] != me => return None,
            Some(field) => {
                let keys = field.bound.iter().copied().zip(children[1..].iter().copied());
                substitute(terms, field.value, &keys.collect::<Vec<_>>())
            }
            None => rebuilt(terms, &node, &children),
        };
        done.insert(t, new);
    }
    Some(done[&formula])
}
