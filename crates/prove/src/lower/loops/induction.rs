//! The summary of a loop without a closed form: what induction over its items shows of its `trace`.
//!
//! | part | from |
//! |---|---|
//! | the cells that have a closed form by themselves keep it | `recurrence` |
//! | a changed cell has the value that some iteration gave it | `writers` |
//! | inferred invariants | `candidates`, `orders` |
//! | written invariants, which are the assertions in the body | [`Eval::owe_by_induction`] |
//!
//! Proofs use the summary. Counterexamples and the cross-check also use the recursion of the
//! trace, which unrolls the loop in a finite system.

use super::candidates::{Wishes, infer, local_invariants};
use super::cells::{Cells, State};
use super::recurrence::Recurrence;
use super::trace::{Located, Trace};
use super::{Body, Carried, Iteration, Shape};
use crate::lower::eval::{Eval, Obligation, trouble};
use crate::lower::iterators::{Segment, Span};
use crate::lower::sources::{Induction, Recursion};
use crate::lower::substitute::substitute;
use crate::lower::value::is_true;
use crate::lower::world::{Fact, Lowered};
use crate::origin::Origin;
use crate::term::{Role, Sort, Term, TermNode, Terms, Var};
use heardof_core::ir::Pos;
use std::collections::BTreeSet;

/// A trace, and what is known of it so far. The free variables of these formulas are universal.
struct Summary {
    trace: Trace,
    previous: Located,
    last: Located,
    /// Cells that are known to have no closed form together.
    tried: Vec<usize>,
    /// Over cells: when an iteration ends the loop, and what it owes.
    tests: Vec<Term>,
    claims: Vec<Term>,
    /// The claims about the order of the items, which narrow attempts at a proof leave out.
    details: Vec<Term>,
}

impl<'w, 'a> Eval<'w, 'a> {
    /// Runs the loop over a segment, and returns whether it has ended.
    pub(super) fn by_induction(
        &mut self,
        at: Pos,
        carried: &Carried,
        shape: Shape,
        segment: &mut Segment,
        body: &mut Body<'_, 'w, 'a>,
    ) -> Lowered<Term> {
        let tried = if shape.has_invariant(self.terms()) { vec![] } else { shape.varying.clone() };
        let Shape { mut cells, touched, varying, iteration } = shape;
        open_absent_values(self.terms(), &mut cells, &varying);
        let around = dependencies(self.terms(), &cells, segment, &touched, &iteration);
        let previous = Located::previous(self.terms(), segment, &around);
        let arguments = [&around[..], &segment.keys].concat();
        let (indexed, before) = cells.indexed(self.terms(), &varying, "in_loop", &arguments);

        // Now each symbol that the body defines from the state is a function of the item.
        let known = self.world.facts.len();
        let iteration =
            self.iteration(at, carried, (&mut cells, &varying, &before), segment, body)?;
        let axioms: Vec<Term> = self.world.facts[known..].iter().map(|fact| fact.formula).collect();
        let terms = self.terms();
        let needed = dependencies(terms, &cells, segment, &touched, &iteration);
        if needed.iter().any(|variable| !around.contains(variable)) {
            return trouble(
                at,
                "two evaluations of this loop differ, which is a defect of Heardof",
            );
        }

        let Iteration { step: after, ends, duties } = iteration;
        let last = Located::last(terms, segment, &around, ends);
        let is_behind = segment.precedes(terms, &last.binding, &[]);
        let pulled =
            if ends == terms.bool(false) { terms.bool(true) } else { terms.not(is_behind) };
        let last_ends = substitute(terms, ends, &last.binding);
        let ended = terms.and([last.exists, last_ends]);

        // The cells that do not vary change in the iteration that ends the loop.
        let mut result = cells.mixed(&[], &[]);
        let mut tests = vec![ends];
        for &cell in touched.iter().filter(|cell| !varying.contains(cell)) {
            let value = substitute(terms, after[cell], &last.binding);
            result[cell] = terms.ite(ended, value, result[cell]);
            tests.push(after[cell]);
        }
        tests.extend(duties.iter().map(|duty| duty.formula));

        let reads = cells.mixed(&varying, &cells.reads(terms));
        let mut over_cells = |list: &[Term]| -> Vec<Term> {
            list.iter().map(|t| indexed.instantiate(terms, *t, &reads)).collect()
        };
        let after = cells.mixed(&varying, &after);
        let [step, tests] = [&after, &tests].map(|list| over_cells(list));
        let guard = segment.guard(terms);
        let trace = Trace {
            present: cells.presence(terms, &reads),
            start: cells.mixed(&[], &[]),
            after: cells.indexed(terms, &varying, "after_item", &arguments).1,
            result: cells.indexed(terms, &varying, "after_loop", &around).1,
            reached: terms.and([guard, pulled]),
            cells: cells.clone(),
            segment: segment.clone(),
            traced: varying,
            around,
            step,
            before,
            body: after,
        };
        let opaque = indexed.read_in(terms, &axioms);
        let mut summary =
            Summary { trace, previous, last, tried, tests, claims: vec![], details: vec![] };

        let mut wishes = self.wishes(at, carried, &summary.trace)?;
        let open = self.solve_cells(at, &mut summary, (&opaque, &mut wishes), pulled, &mut result);
        summary.add_writers(self.terms(), &open);
        // Unless an item ends the loop, Rust also evaluates the keys that a filter drops behind it.
        let evaluated = self.terms().implies(ended, pulled);
        self.settle(segment, evaluated);
        self.owe_by_induction(&mut summary, duties);
        self.assume_summary(at, summary, &wishes);
        self.assign_cells(at, carried, &mut cells, &touched, &result)?;
        Ok(ended)
    }

    /// Over cells: what the specification's invariants say of the state, if the loop changes it.
    fn wishes(&mut self, at: Pos, carried: &Carried, trace: &Trace) -> Lowered<Wishes> {
        let state = self.world.abstracted(&self.world.algorithm.source.state);
        let variable = carried.iter().position(|(_, data)| *data == state);
        // Invariants may call `init`, but no function of a round.
        let Some((variable, me)) = variable.zip(self.me.filter(|me| me.step.is_some())) else {
            return Ok(Wishes::default());
        };
        let reads = trace.cells.reads(self.terms());
        let values = trace.cells.clone().values(self.terms(), &trace.traced, &reads);
        let values = self.fit(at, values)?;
        Ok(local_invariants(self.world, me, &values[variable]))
    }

    /// Puts the varying cells into `result`, and returns those without a closed form. Only they and
    /// what they depend on stay traced. `opaque` are the cells that axioms of the body read.
    fn solve_cells(
        &mut self,
        at: Pos,
        summary: &mut Summary,
        (opaque, wishes): (&[usize], &mut Wishes),
        pulled: Term,
        result: &mut State,
    ) -> Vec<usize> {
        let Summary { trace, tried, tests, claims, .. } = summary;
        // These forms become axioms, so they must be right where control does not come, too.
        let known = std::mem::take(&mut self.known);
        let mut items = trace.segment.clone();
        items.span = items.span.map(|span| Span { is_proper: false, ..span });
        items.filter = self.terms().and([items.filter, items.implied, pulled]);

        let mut open = trace.traced.clone();
        let mut tried = vec![tried.clone()];
        let mut solved = vec![];
        for &cell in &trace.traced {
            let group = closure(self.terms(), trace, vec![cell]);
            let is_opaque = group.iter().any(|cell| opaque.contains(cell));
            if is_opaque || !open.contains(&cell) || tried.contains(&group) {
                continue;
            }
            tried.push(group.clone());
            let cells = trace.cells.clone();
            let step = trace.step.clone();
            let part = Recurrence::new(self.terms(), cells, items.clone(), step, group.clone());
            if let Some(state) = self.solve(at, &part) {
                let new: Vec<usize> = open.extract_if(.., |cell| group.contains(cell)).collect();
                new.iter().for_each(|cell| result[*cell] = state[*cell]);
                solved.push((new, group, part));
            }
        }

        let terms = self.terms();
        for list in [&mut wishes.of_each, &mut wishes.of_named] {
            list.retain(|t| trace.cells.read_in(terms, &[*t]).iter().any(|c| open.contains(c)));
        }
        let read = trace.cells.read_in(terms, &[&tests[..], &wishes.of_each].concat());
        trace.traced = closure(terms, trace, [&open[..], &read].concat());
        // Further traced cells would add conditions, which stored certificates lack.
        let is_traced = |cell: &usize| trace.traced.contains(cell);
        wishes.of_named.retain(|t| trace.cells.read_in(terms, &[*t]).iter().all(is_traced));
        for state in [&mut trace.before, &mut trace.body, &mut trace.after, &mut trace.result] {
            *state = trace.cells.mixed(&trace.traced, state);
        }

        let counts = trace.body.iter().chain(&*tests).any(|t| terms.facts(*t).counts);
        for (mut cells, group, part) in solved {
            cells.retain(|cell| trace.traced.contains(cell));
            // A closed form may differ from the trace once a panic has read an absent cell.
            let terms = self.terms();
            let exist = terms.and(group.iter().map(|cell| trace.present[*cell]));
            let has_keys = terms.free(exist).iter().any(|free| !trace.around.contains(free));
            if has_keys || trace.cells.is_read(terms, exist) {
                open.extend(cells);
                continue;
            }
            claims.extend(equations(terms, exist, &cells, &trace.result, result));

            // The orders describe a flag well enough, unless it is counted.
            cells.retain(|cell| counts || self.world.terms.sort(result[*cell]) != Sort::Bool);
            if !cells.is_empty()
                && let Some(state) = self.solve_earlier(at, &part)
            {
                let terms = self.terms();
                let meanwhile = equations(terms, exist, &cells, &trace.before, &state);
                claims.extend(meanwhile.into_iter().map(|t| trace.always(terms, t)));
            }
        }
        trace.traced.iter().for_each(|cell| result[*cell] = trace.result[*cell]);
        self.known = known;
        open
    }

    /// Demands the obligations of the first iteration, and those of each other one given those of
    /// its predecessor. So an assertion in the body is a loop invariant.
    fn owe_by_induction(&mut self, summary: &mut Summary, duties: Vec<Obligation>) {
        let Summary { trace, previous, last, claims, .. } = summary;
        let terms = self.terms();
        let unfolded = trace.unfolded(terms, &trace.before, previous);

        let assertions = duties.iter().filter(|duty| duty.what == "assert");
        let invariant = terms.and(assertions.map(|duty| duty.formula));
        let held = substitute(terms, invariant, &previous.binding);
        let is_first = terms.not(previous.exists);
        let cases = [terms.and([unfolded, is_first]), terms.and([unfolded, previous.exists, held])];
        let entry_and_step = |terms: &mut Terms, goal: Term| {
            let parts = cases.map(|case| {
                let body = terms.implies(case, goal);
                trace.always(terms, body)
            });
            terms.and(parts)
        };

        // The assertions may rely on hypotheses that not every condition has. So the summary gets
        // the principle of induction for them, which always holds.
        let is_written = !is_true(terms, invariant);
        if is_written {
            let parts = [unfolded, terms.or([is_first, held])];
            let premise = terms.and(parts);
            let step = terms.implies(premise, invariant);
            let is_inductive = trace.always(terms, step);

            let at_last = substitute(terms, invariant, &last.binding);
            let parts = [trace.always(terms, invariant), terms.implies(last.exists, at_last)];
            let holds = terms.and(parts);
            claims.push(terms.implies(is_inductive, holds));
            claims.push(trace.unfolded(terms, &trace.result, last));
        }
        for duty in duties {
            let terms = self.terms();
            let formula = match is_written {
                true => entry_and_step(terms, duty.formula),
                false => trace.always(terms, duty.formula),
            };
            self.owe(Obligation { formula, ..duty });
        }
    }

    /// Adds the inferred invariants, and turns the summary and the recursion into facts.
    fn assume_summary(&mut self, at: Pos, summary: Summary, wishes: &Wishes) {
        let Summary { trace, previous, last, tests, mut claims, mut details, .. } = summary;
        let invariants = infer(self.world, &trace, &tests, wishes);
        let terms = &mut self.world.terms;
        let mut steps = vec![];
        for order in &invariants.evident {
            let step = order.step(terms, &trace);
            let step = trace.segment.all(terms, step);
            steps.push(trace.closed(terms, step));
            let [overall, meanwhile, pairs] = order.consequences(terms, &trace);
            claims.extend([overall, meanwhile]);
            details.push(pairs);
        }
        for order in &invariants.conditional {
            let step = order.step(terms, &trace);
            let step = trace.always(terms, step);
            let [overall, meanwhile, _] = order.consequences(terms, &trace);
            let both = terms.and([overall, meanwhile]);
            claims.push(terms.implies(step, both));
        }

        let mut definitions = vec![];
        let mut recursions = vec![];
        for &cell in &trace.traced {
            let equation = terms.eq(trace.after[cell], trace.body[cell]);
            claims.push(trace.segment.all(terms, equation));
            let keys = trace.keys(cell).len();
            recursions.push(Recursion {
                application: trace.after[cell],
                keys,
                value: trace.body[cell],
            });
        }
        let equations =
            [(&trace.before, &previous, &mut definitions), (&trace.result, &last, &mut details)];
        for (state, item, list) in equations {
            let defined = trace.behind(terms, item, &trace.after);
            for &cell in &trace.traced {
                list.push(terms.eq(state[cell], defined[cell]));
                let keys = trace.keys(cell).len();
                recursions.push(Recursion { application: state[cell], keys, value: defined[cell] });
            }
        }

        // Certificates contain these two labels, so only that of definitions has the line.
        let [axiom, detail] = [Origin::Axiom("summary"), Origin::Iterations("a loop")];
        let name = format!("the loop in line {}", at.line);
        let states: Vec<Term> = recursions.iter().map(|defined| defined.application).collect();
        let keys = |item: &Located| item.binding.iter().map(|(_, key)| *key).collect();
        let may_end = trace.reached != trace.segment.guard(terms);
        let of_last = if may_end { axiom } else { detail };
        let first = self.world.facts.len();
        for (origin, subjects, formulas) in [
            (Origin::Definition(&name), keys(&previous), vec![previous.axiom]),
            (of_last, keys(&last), vec![last.axiom]),
            (Origin::Definition(&name), states.clone(), definitions),
            (axiom, states.clone(), claims),
            (detail, states, details),
        ] {
            for formula in formulas {
                let formula = trace.closed(terms, formula);
                let mentioned = terms.occurring(&[formula]);
                for subject in &subjects {
                    if let TermNode::App(about, _) = *terms.node(*subject)
                        && mentioned.contains(&about)
                    {
                        self.world.facts.push(Fact { about, label: origin.to_string(), formula });
                    }
                }
            }
        }
        let facts = first..self.world.facts.len();
        self.world.sources.inductions.push(Induction { at, facts, steps, recursions });
    }
}

impl Summary {
    fn add_writers(&mut self, terms: &mut Terms, open: &[usize]) {
        let trace = &self.trace;
        self.details.push(trace.first_change(terms));
        for group in trace.groups(terms, open) {
            self.claims.push(trace.last_change(terms, &group));

            let others = trace.traced.iter().filter(|cell| !group.cells.contains(cell));
            let mut readers = self.tests.clone();
            readers.extend(others.map(|cell| trace.step[*cell]));
            if trace.cells.read_in(terms, &readers).iter().any(|cell| group.cells.contains(cell)) {
                self.details.push(trace.earlier_change(terms, &group));
            }
        }
    }
}

/// Lets the content of a literal `None` begin as any value. A literal 0 in its place would keep a
/// counterexample from being shifted into the range of its type.
fn open_absent_values(terms: &mut Terms, cells: &mut Cells, varying: &[usize]) {
    let present = cells.presence(terms, &cells.mixed(&[], &[]));
    let reads = cells.reads(terms);
    for &cell in varying {
        if present[cell] == terms.bool(false) && terms.sort(reads[cell]) == Sort::Value {
            let symbol = terms.declare("content", &[], Sort::Value, Role::Aggregate);
            cells.all[cell].start = terms.constant(symbol);
        }
    }
}

/// The variables around a loop on which its items, its first state or its body depend.
fn dependencies(
    terms: &mut Terms,
    cells: &Cells,
    segment: &Segment,
    touched: &[usize],
    iteration: &Iteration,
) -> Vec<Var> {
    let mut parts = vec![segment.guard(terms), iteration.ends];
    parts.extend(&segment.rank);
    parts.extend(touched.iter().flat_map(|cell| [cells.all[*cell].start, iteration.step[*cell]]));

    let mut found = BTreeSet::new();
    parts.into_iter().for_each(|t| found.extend(terms.free(t)));
    let is_key = |free: &Var| cells.all.iter().any(|cell| cell.position.keys.contains(free));
    found.into_iter().filter(|free| !segment.keys.contains(free) && !is_key(free)).collect()
}

/// The cells on which these depend, and these, in order.
fn closure(terms: &Terms, trace: &Trace, mut pending: Vec<usize>) -> Vec<usize> {
    let mut found = BTreeSet::new();
    while let Some(cell) = pending.pop() {
        if found.insert(cell) {
            pending.extend(trace.cells.read_in(terms, &[trace.step[cell], trace.present[cell]]));
        }
    }
    found.into_iter().collect()
}

/// That some cells of `state` have their closed forms, where `exists` holds.
fn equations(
    terms: &mut Terms,
    exists: Term,
    cells: &[usize],
    state: &State,
    forms: &State,
) -> Vec<Term> {
    let equation = |cell: &usize| {
        let is_equal = terms.eq(state[*cell], forms[*cell]);
        terms.implies(exists, is_equal)
    };
    cells.iter().map(equation).collect()
}
