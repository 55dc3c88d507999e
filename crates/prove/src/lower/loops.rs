//! The formulas of `for` loops and of `fold`.
//!
//! A loop over a few literal items is unrolled. Otherwise its body is evaluated once, with symbols
//! in the place of the variables that it changes (`cells`). That gives a recurrence, for which
//! `recurrence` finds a closed form if it is a reduction or an element-wise update. What the body
//! is follows from laws that `valid` verifies, not from how it is written. Every closed form is
//! exact. Any other loop gets a summary, by `induction` over its items.
//!
//! A loop that ends early runs over the items before the first one that ends it, and then once
//! more.
//!
//! Worked example: in
//! `for (q, t) in mailbox.iter() { if *t > p.term { p.term = *t; p.leader = Some(q); } }` one item
//! decides the result. So the loop is its body for that one item, the winner, of which an axiom
//! says that it beats all others.

mod answers;
mod candidates;
mod cells;
mod induction;
mod orders;
mod recurrence;
mod selection;
mod trace;
mod valid;
mod writers;

use super::eval::{Eval, Obligation};
use super::iterators::{Segment, Stream};
use super::substitute::substitute;
use super::value::Value;
use super::world::Lowered;
use crate::term::{Fun, Term, Terms};
use cells::{Cells, State};
use heardof_core::Sort as Data;
use heardof_core::ir::sorts::Ty;
use heardof_core::ir::{Op, Pos};
use heardof_core::typed::{Effects, Expr, Loop, Node, Variable};
use recurrence::Recurrence;
use std::collections::BTreeSet;
use valid::{Theory, is_valid};

/// A loop without a closed form is unrolled up to this literal number of items.
const MAX_UNROLLED_WITHOUT_FORM: i64 = 64;

/// One iteration. It returns whether the loop ends after it.
type Body<'b, 'w, 'a> = dyn FnMut(&mut Eval<'w, 'a>, Value) -> Lowered<Term> + 'b;

/// The variables around a loop that its body may assign.
type Carried = [(Variable, Data)];

/// What one iteration does to the cells. All terms speak of the keys of the item.
#[derive(Clone)]
struct Iteration {
    step: State,
    ends: Term,
    duties: Vec<Obligation>,
}

/// The body of a loop as a function of its cells.
#[derive(Clone)]
struct Shape {
    cells: Cells,
    /// The cells that it may change.
    touched: Vec<usize>,
    /// Those of them that it may change without ending the loop. `iteration` reads no others.
    varying: Vec<usize>,
    iteration: Iteration,
}

impl Shape {
    /// Whether the body asserts something of the cells.
    fn has_invariant(&self, terms: &Terms) -> bool {
        let mut duties = self.iteration.duties.iter();
        duties.any(|duty| duty.what == "assert" && self.cells.is_read(terms, duty.formula))
    }
}

impl<'w, 'a> Eval<'w, 'a> {
    pub(super) fn repeat(&mut self, at: Pos, repeated: &'a Loop) -> Lowered<Value> {
        let stream = self.stream(&repeated.source)?;
        let mut carried = vec![];
        for (variable, ty) in assigned(&repeated.body) {
            if self.value_of(variable).is_some() {
                carried.push((variable.clone(), self.data(at, ty)?));
            }
        }
        self.repeat_over(at, &carried, stream, repeated, None).map(|()| Value::Unit)
    }

    /// With `outer`, the loop is nested in others, and an item is a tuple: the values of these
    /// variables of theirs, then its own item.
    fn repeat_over(
        &mut self,
        at: Pos,
        carried: &Carried,
        stream: Stream,
        repeated: &'a Loop,
        outer: Option<&[Variable]>,
    ) -> Lowered<()> {
        let bind = |eval: &mut Self, item: Value| {
            let own = match (outer, item) {
                (Some(variables), Value::Tuple(mut values)) => {
                    let own = values
                        .pop()
                        .expect("an item of nested loops ends with that of the innermost");
                    variables
                        .iter()
                        .zip(values)
                        .for_each(|(variable, value)| eval.declare(variable, value));
                    own
                }
                (_, item) => item,
            };
            eval.bind_irrefutable(at, &repeated.pattern, own)
        };
        let mut body = |eval: &mut Self, item: Value| {
            eval.scoped(|eval| {
                bind(eval, item)?;
                eval.eval(&repeated.body)?;
                let never = eval.terms().bool(false);
                repeated.until.as_ref().map_or(Ok(never), |until| eval.formula(until))
            })
        };
        // The items of two nested loops are those of one loop, if nothing between the two depends
        // on the iterations so far.
        let mut flatten = |eval: &mut Self, segment: &Segment| {
            let Some((between, inner)) =
                nested(repeated).filter(|(between, inner)| is_independent(between, inner, carried))
            else {
                return Ok(false);
            };
            let mut variables: Vec<Variable> =
                outer.into_iter().flatten().chain(repeated.pattern.variables()).cloned().collect();
            variables.extend(between.iter().flat_map(|e| bound_by(e)).cloned());
            let items = &mut |eval: &mut Self, item| {
                eval.scoped(|eval| {
                    bind(eval, item).and_then(|()| eval.items(&between, inner, &variables))
                })
            };
            let flat = eval.flat_map(at, vec![segment.clone()], true, items)?;
            eval.repeat_over(at, carried, flat, inner, Some(&variables)).map(|()| true)
        };
        self.iterate(at, carried, stream, &mut body, &mut flatten)
    }

    /// The items of an inner loop, which follows the statements and conditions `between`, each with
    /// the values of `variables`.
    fn items(
        &mut self,
        between: &[&'a Expr],
        inner: &'a Loop,
        variables: &[Variable],
    ) -> Lowered<Stream> {
        let mut reached = self.terms().bool(true);
        let mark = self.assume(reached);
        for e in between {
            if let Node::Let(..) = e.node {
                self.eval(e)?;
                continue;
            }
            let holds = self.condition(e)?;
            reached = self.terms().and([reached, holds]);
            if reached == self.terms().bool(false) {
                self.release(mark);
                return Ok(vec![]);
            }
        }
        let mut stream = self.stream(&inner.source)?;
        self.release(mark);
        let values: Vec<Value> = variables
            .iter()
            .map(|variable| self.value_of(variable).cloned().unwrap_or(Value::Unit))
            .collect();
        for segment in &mut stream {
            segment.retain(self.terms(), reached);
            segment.excuse(self.terms(), reached);
            segment.item = Value::Tuple(values.iter().chain([&segment.item]).cloned().collect());
        }
        Ok(stream)
    }

    /// The value of `e`, which folds the items into `start` with `step`.
    pub(super) fn fold(
        &mut self,
        e: &Expr,
        stream: Stream,
        start: Value,
        step: &mut dyn FnMut(&mut Self, Value, Value) -> Lowered<Value>,
    ) -> Lowered<Value> {
        let state = Variable { id: u32::MAX, name: "the state of `fold`".into() };
        let current = |eval: &Self| eval.value_of(&state).cloned().expect("it is declared below");
        let carried = [(state.clone(), self.data(e.at, &e.ty)?)];
        self.scoped(|eval| {
            eval.declare(&state, start);
            let mut body = |eval: &mut Self, item: Value| {
                let next = step(eval, current(eval), item)?;
                eval.overwrite(e.at, &state, next)?;
                Ok(eval.terms().bool(false))
            };
            eval.iterate(e.at, &carried, stream, &mut body, &mut |_, _| Ok(false))?;
            Ok(current(eval))
        })
    }

    /// Runs the body on each item. `flatten` gets the segments that have no closed form and are
    /// too long to unroll, and returns whether it has run the loop over them.
    fn iterate(
        &mut self,
        at: Pos,
        carried: &Carried,
        mut pending: Stream,
        body: &mut Body<'_, 'w, 'a>,
        flatten: &mut dyn FnMut(&mut Self, &Segment) -> Lowered<bool>,
    ) -> Lowered<()> {
        let (mut running, never) = (self.terms().bool(true), self.terms().bool(false));
        pending.reverse();
        while let Some(mut segment) = pending.pop().filter(|_| running != never) {
            if let Some(items) = self.unrolled(&segment) {
                pending.extend(items.into_iter().rev());
                continue;
            }
            let ended = self.only_if(at, running, |eval| {
                if segment.keys.is_empty() {
                    return eval.once(at, &mut segment, body);
                }
                let shape = eval.shape(at, carried, &segment, body)?;
                if let Some(ended) = eval.closed_form(at, carried, &shape, &mut segment)? {
                    return Ok(ended);
                }
                if let Some(items) = segment.unrolled(eval.terms(), MAX_UNROLLED_WITHOUT_FORM) {
                    pending.extend(items.into_iter().rev());
                    return Ok(never);
                }
                if flatten(eval, &segment)? {
                    return Ok(never);
                }

                eval.require_extended(at)?;
                let shape = eval.refined(shape, &segment);
                // Only induction can use a written invariant.
                let closed = match shape.has_invariant(&eval.world.terms) {
                    true => None,
                    false => eval.closed_form(at, carried, &shape, &mut segment)?,
                };
                match closed {
                    Some(ended) => Ok(ended),
                    None => eval.by_induction(at, carried, shape, &mut segment, body),
                }
            })?;
            let goes_on = self.terms().not(ended);
            running = self.terms().and([running, goes_on]);
        }
        self.skipped += usize::from(running == never);
        Ok(())
    }

    fn only_if<T>(
        &mut self,
        at: Pos,
        c: Term,
        work: impl FnOnce(&mut Self) -> Lowered<T>,
    ) -> Lowered<T> {
        self.conditionally(at, c, |eval| eval.about_member(&[], c, work))
    }

    /// The loop over a segment with at most one item. Returns whether it has ended.
    fn once(
        &mut self,
        at: Pos,
        segment: &mut Segment,
        body: &mut Body<'_, 'w, 'a>,
    ) -> Lowered<Term> {
        let (always, exists) = (self.terms().bool(true), segment.guard(self.terms()));
        self.settle(segment, always);
        let ends = self.only_if(at, exists, |eval| body(eval, segment.item.clone()))?;
        Ok(self.terms().and([exists, ends]))
    }

    /// Evaluates the body for any item of a segment, in any state.
    fn shape(
        &mut self,
        at: Pos,
        carried: &Carried,
        segment: &Segment,
        body: &mut Body<'_, 'w, 'a>,
    ) -> Lowered<Shape> {
        let values = self.carried_values(carried);
        let cells = Cells::new(
            self.terms(),
            carried.iter().map(|(_, data)| data.clone()).zip(values).collect(),
        );
        let mut cells = self.fit(at, cells)?;
        let reads = cells.reads(self.terms());
        let all: Vec<usize> = (0..reads.len()).collect();
        let first = self.iteration(at, carried, (&mut cells, &all, &reads), segment, body)?;
        let touched: Vec<usize> =
            all.iter().copied().filter(|cell| first.step[*cell] != reads[*cell]).collect();
        let guard = segment.guard(self.terms());
        let varying = self.varying(&cells, guard, &touched, &first);
        let iteration = if varying == all {
            first
        } else {
            self.iteration(at, carried, (&mut cells, &varying, &reads), segment, body)?
        };
        Ok(Shape { cells, touched, varying, iteration })
    }

    /// The shape for the stronger validity test, and without the cells that vary only where control
    /// does not come, such as the tag of a variant that the body rebuilds.
    fn refined(&mut self, shape: Shape, segment: &Segment) -> Shape {
        let Shape { mut cells, touched, varying, mut iteration } = shape;
        cells.theory = Theory::Congruence;
        let mut premises = self.known.clone();
        premises.push(segment.guard(self.terms()));
        let guard = self.terms().and(premises);
        let varying = self.varying(&cells, guard, &varying, &iteration);

        let terms = self.terms();
        let state = cells.mixed(&varying, &cells.reads(terms));
        let duties = iteration.duties.iter_mut().map(|duty| &mut duty.formula);
        for t in iteration.step.iter_mut().chain([&mut iteration.ends]).chain(duties) {
            *t = cells.instantiate(terms, *t, &state);
        }
        Shape { cells, touched, varying, iteration }
    }

    /// Runs the loop over a segment and returns whether it has ended. Has no effect if there is no
    /// closed form.
    fn closed_form(
        &mut self,
        at: Pos,
        carried: &Carried,
        shape: &Shape,
        segment: &mut Segment,
    ) -> Lowered<Option<Term>> {
        let Shape { cells, touched, varying, iteration } = shape.clone();
        let Iteration { step, ends, duties } = iteration;
        let formulas = touched
            .iter()
            .map(|cell| step[*cell])
            .chain([ends])
            .chain(duties.iter().map(|duty| duty.formula));
        if self.has_axiom_about(&cells, formulas.collect()) {
            return Ok(None);
        }
        let recurrence = Recurrence::new(self.terms(), cells, segment.clone(), step, varying);
        let needs_state =
            duties.iter().any(|duty| recurrence.cells.is_read(&self.world.terms, duty.formula));
        let Some(Outcome { result, ended, reached, meanwhile }) =
            self.until(at, recurrence.clone(), ends, needs_state)?
        else {
            return Ok(None);
        };
        let mut cells = recurrence.cells;
        for duty in duties {
            segment.duties.push(Obligation {
                formula: cells.instantiate(self.terms(), duty.formula, &meanwhile),
                ..duty
            });
        }
        self.settle(segment, reached);
        self.assign_cells(at, carried, &mut cells, &touched, &result)?;
        Ok(Some(ended))
    }

    /// A loop that ends after the first item that satisfies `ends`.
    fn until(
        &mut self,
        at: Pos,
        mut recurrence: Recurrence,
        mut ends: Term,
        needs_state: bool,
    ) -> Lowered<Option<Outcome>> {
        // Up to that item, the states are those of the loop that never ends.
        if recurrence.cells.is_read(&self.world.terms, ends) {
            let Some(state) = self.solve_earlier(at, &recurrence) else { return Ok(None) };
            ends = recurrence.cells.instantiate(self.terms(), ends, &state);
        }
        let terms = self.terms();
        let goes_on = terms.not(ends);
        let (reached, mut last) = (recurrence.segment.all_earlier(terms, goes_on), None);
        if ends != terms.bool(false) {
            let split = self.split(at, &recurrence.segment, ends)?;
            recurrence.segment = Segment {
                implied: self.terms().and([split.before.implied, goes_on]),
                ..split.before
            };
            last = Some((split.found, split.binding));
        }
        let Some(mut result) = self.solve(at, &recurrence) else { return Ok(None) };
        let Some(meanwhile) =
            (if needs_state { self.solve_earlier(at, &recurrence) } else { Some(result.clone()) })
        else {
            return Ok(None);
        };
        let terms = self.terms();
        let Some((ended, binding)) = last else {
            return Ok(Some(Outcome { result, ended: ends, reached, meanwhile }));
        };
        let before = result.clone();
        for (value, step) in result.iter_mut().zip(&recurrence.step) {
            let step = substitute(terms, *step, &binding);
            let after = recurrence.cells.instantiate(terms, step, &before);
            *value = terms.ite(ended, after, *value);
        }
        Ok(Some(Outcome { result, ended, reached, meanwhile }))
    }

    fn carried_values(&self, carried: &Carried) -> Vec<Value> {
        carried
            .iter()
            .map(|(variable, _)| {
                self.value_of(variable).cloned().expect("a carried variable is in scope")
            })
            .collect()
    }

    /// Gives the variables their values before the loop, with the terms of `state` in the cells
    /// `changed`.
    fn assign_cells(
        &mut self,
        at: Pos,
        carried: &Carried,
        cells: &mut Cells,
        changed: &[usize],
        state: &State,
    ) -> Lowered<()> {
        let values = cells.values(self.terms(), changed, state);
        let values = self.fit(at, values)?;
        carried
            .iter()
            .zip(values)
            .try_for_each(|((variable, _), value)| self.overwrite(at, variable, value))
    }

    /// Evaluates the body with the terms of `reads` in some cells, and restores the variables.
    fn iteration(
        &mut self,
        at: Pos,
        carried: &Carried,
        (cells, symbolic, reads): (&mut Cells, &[usize], &State),
        segment: &Segment,
        body: &mut Body<'_, 'w, 'a>,
    ) -> Lowered<Iteration> {
        let before = self.carried_values(carried);
        self.assign_cells(at, carried, cells, symbolic, reads)?;
        let (ends, duties) = self.about_item(segment, |eval| body(eval, segment.item.clone()))?;
        let after = self.carried_values(carried);
        let unchanged = cells.mixed(symbolic, reads);
        let step = cells.terms_of(self.terms(), &after, unchanged);
        carried
            .iter()
            .zip(before)
            .try_for_each(|((variable, _), value)| self.overwrite(at, variable, value))?;
        Ok(Iteration { step: self.fit(at, step)?, ends, duties })
    }

    /// The cells that an iteration may change without ending the loop. All others have their first
    /// values whenever an iteration begins. `guard` holds of every item.
    fn varying(
        &mut self,
        cells: &Cells,
        guard: Term,
        touched: &[usize],
        iteration: &Iteration,
    ) -> Vec<usize> {
        let terms = self.terms();
        let reads = cells.reads(terms);
        let mut varying = vec![];
        loop {
            let state = cells.mixed(&varying, &reads);
            let ends = cells.instantiate(terms, iteration.ends, &state);
            let mut changes = |cell: &usize| {
                let after = cells.instantiate(terms, iteration.step[*cell], &state);
                let (stays, is_no_item) = (terms.eq(after, state[*cell]), terms.not(guard));
                let claim = terms.or([stays, ends, is_no_item]);
                !is_valid(terms, claim, cells.theory)
            };
            let more: Vec<usize> = touched
                .iter()
                .copied()
                .filter(|cell| !varying.contains(cell) && changes(cell))
                .collect();
            if more.is_empty() {
                return varying;
            }
            varying.extend(more);
            varying.sort_unstable();
        }
    }

    /// Whether the formulas depend on a symbol whose axiom reads a cell. Such a symbol would need
    /// another value in each iteration.
    fn has_axiom_about(&self, cells: &Cells, mut formulas: Vec<Term>) -> bool {
        let (terms, mut seen) = (&self.world.terms, BTreeSet::new());
        while !formulas.is_empty() {
            let new: BTreeSet<Fun> = terms
                .occurring(&formulas)
                .into_iter()
                .filter(|symbol| seen.insert(*symbol))
                .collect();
            formulas = self
                .world
                .facts
                .iter()
                .filter(|fact| new.contains(&fact.about))
                .map(|fact| fact.formula)
                .collect();
            if formulas.iter().any(|axiom| cells.is_read(terms, *axiom)) {
                return true;
            }
        }
        false
    }
}

/// A loop in closed form.
struct Outcome {
    result: State,
    /// Whether an item has ended it.
    ended: Term,
    /// Whether it comes to the item at the keys.
    reached: Term,
    /// The state in which it comes there, if an obligation reads that.
    meanwhile: State,
}

/// The variables that `e` assigns, as a whole or in part, with their types.
fn assigned(e: &Expr) -> Vec<(&Variable, &Ty)> {
    let mut found: Vec<(&Variable, &Ty)> = vec![];
    e.walk(&mut |e| {
        if e.node.own_effects().contains(Effects::ASSIGNS) {
            let mut place = e.children()[0];
            while let Node::Field(of, _) = &place.node {
                place = of;
            }
            let new = place
                .variable()
                .filter(|variable| found.iter().all(|(known, _)| known != variable));
            found.extend(new.map(|variable| (variable, &place.ty)));
        }
    });
    found
}

/// The loop that is all that a loop does, and the `let` statements and conditions that lead to it.
/// Neither loop ends early.
fn nested(outer: &Loop) -> Option<(Vec<&Expr>, &Loop)> {
    let is_empty = |e: &Expr| !e.any(&|e| !matches!(e.node, Node::Unit | Node::Block(_)));
    let (mut between, mut body) = (vec![], &outer.body);
    loop {
        match &body.node {
            Node::For(inner) => {
                return (outer.until.is_none() && inner.until.is_none())
                    .then_some((between, inner));
            }
            Node::If(condition, then, otherwise) if is_empty(otherwise) => {
                between.push(&**condition);
                body = then;
            }
            Node::Block(items) => {
                let mut statements: Vec<&Expr> =
                    items.iter().filter(|item| !is_empty(item)).collect();
                body = statements.pop().filter(|_| {
                    statements.iter().all(|statement| matches!(statement.node, Node::Let(..)))
                })?;
                between.extend(statements);
            }
            _ => return None,
        }
    }
}

/// Whether the way to an inner loop, and its items, neither read nor assign what the loops carry.
fn is_independent(between: &[&Expr], inner: &Loop, carried: &Carried) -> bool {
    let is_pure = |e: &Expr| {
        !e.effects().contains(Effects::ASSIGNS)
            && carried.iter().all(|(variable, _)| !e.mentions(variable))
    };
    let own: Vec<&Variable> = inner.pattern.variables();
    let mut declared = vec![];
    inner.body.walk(&mut |e| declared.extend(bound_by(e)));
    // A variable between the loops that the inner one assigns begins anew with each outer item.
    let is_carried = |variable: &Variable| carried.iter().any(|(known, _)| known == variable);
    let keeps_none = assigned(&inner.body).iter().all(|(variable, _)| {
        is_carried(variable) || own.contains(variable) || declared.contains(variable)
    });
    keeps_none && between.iter().copied().chain([&inner.source]).all(is_pure)
}

/// The variables that a statement or a condition binds for what follows it.
fn bound_by(e: &Expr) -> Vec<&Variable> {
    match &e.node {
        Node::Let(pattern, _) | Node::LetCond(pattern, _) => pattern.variables(),
        Node::Op(Op::And, a, b) => [bound_by(a), bound_by(b)].concat(),
        _ => vec![],
    }
}
