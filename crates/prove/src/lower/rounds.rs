//! A round as a relation between the states before and after it.
//!
//! For every process: if it has not halted, `update` on its mailbox gives the new state, else the
//! state stays. The relation is a tree of choices over equations, one choice for each condition in
//! `update`:
//!
//! ```text
//! ∀i. if 3·|HO(i)| > 2·n then x'(i) = most_often(i) ∧ (if 3·|{j ∈ HO(i) | x(j) = most_often(i)}| > 2·n then .. else ..)
//!     else x'(i) = x(i) ∧ ..
//! ```
//!
//! Fields that no path of `update` changes are stated separately, as the frame:
//! `∀i. vote'(i) = vote(i)`.

use super::eval::{Eval, Moment, Obligation, trouble};
use super::requests::Requests;
use super::simplify::under;
use super::sources::Source;
use super::symbols::{Equation, Symbols};
use super::value::Value;
use super::world::{Lowered, World};
use crate::term::{Sort, Term, TermNode, Terms};
use heardof_core::ir::Component;
use heardof_core::ir::Pos;
use heardof_core::ir::components::Contract;
use heardof_core::typed::{Effects, Function, Round};

/// A round as formulas.
#[derive(Clone, Debug)]
pub(super) struct Relation {
    /// What changes.
    pub(super) round: Term,
    /// What does not.
    pub(super) frame: Term,
    /// What must hold for `send` and `update` to be defined.
    pub(super) obligations: Vec<(&'static str, Obligation)>,
}

/// An evaluation by a process that has not halted, at the start of a round; with the process.
fn acting<'w, 'a>(
    world: &'w mut World<'a>,
    round: &Round,
    step: usize,
) -> Lowered<(Eval<'w, 'a>, Term)> {
    let place = world.before_round(world.index_of(round), step);
    let variable = world.terms.variable("i", Sort::Process);
    let id = world.terms.var(variable);
    let mut eval = Eval::new(world);
    eval.me = Some(Moment { id, receiver: None, place, step: Some(step) });
    eval.scope.push(variable);
    let active = eval.active(place, id)?;
    eval.assume(active);
    Ok((eval, active))
}

/// The relation of a round from one copy of the state to the next.
pub(super) fn relation<'a>(
    world: &mut World<'a>,
    round: &'a Round,
    step: usize,
) -> Lowered<Relation> {
    let (before, after) = (world.state(step)?, world.state(step + 1)?);
    let (mut eval, active) = acting(world, round, step)?;
    let (me, scope) = (eval.me.map(|me| me.id), eval.scope.clone());
    let i = me.ok_or_else(|| super::world::Trouble {
        at: Default::default(),
        what: "nobody acts".into(),
    })?;
    let state = before.at(eval.terms(), &[i]);
    let k = eval.world.index_of(round);
    let source = Source::Round { round: k, step };
    let component = eval.world.contract_of(k).map(|contract| contract.component.clone());
    let mut requests = Requests::default();
    let (state, new) = match &component {
        None => (state.clone(), updated(&mut eval, round, state)?),
        Some(component) => {
            let next = after.at(eval.terms(), &[i]);
            if component.has_own_requests(&eval.world.algorithm.source) {
                requests = Requests::of(&mut eval, round, component, [&state, &next])?;
            }
            after_component(&mut eval, component, state, &next)?
        }
    };

    let of_update = std::mem::take(&mut eval.obligations);
    let of_send = if component.is_some() {
        std::mem::take(&mut requests.obligations)
    } else {
        sending(world, round, step)?
    };
    let of_send = of_send.into_iter().map(|o| ("send", o));
    let obligations = of_send.chain(of_update.into_iter().map(|o| ("update", o))).collect();
    world.sources.abstracted.extend(component.map(|_| source));
    components_stay(world, round, &after, i, [&state, &new])?;

    let terms = &mut world.terms;
    let at = |what| super::world::Trouble {
        at: round.update.body.as_ref().map(|body| body.at).unwrap_or_default(),
        what,
    };
    let (mut values, mut kept) = (vec![], vec![]);
    after.equations(terms, &[i], &new, &mut values).map_err(at)?;
    after.equations(terms, &[i], &state, &mut kept).map_err(at)?;
    let (mut changes, mut stays, mut frame) = (vec![], vec![], vec![]);
    for old in kept {
        let same = old.everywhere(terms);
        match values.iter().find(|new| new.symbol == old.symbol) {
            Some(new) if new.value == old.value => frame.push(same),
            // Without an equation: the value of an option that is none, or the entries of an empty
            // collection.
            found => {
                changes.extend(found.cloned());
                stays.push(same);
            }
        }
    }
    frame.extend(requests.formulas(terms, &after, i).map_err(at)?);
    let changed = tree(terms, changes);
    let stays = terms.and(stays);
    let body = super::value::either(terms, active, changed, stays);
    let frame = terms.and(frame);
    let frame = terms.forall(&scope, frame);
    let relation =
        Relation { round: terms.forall(&scope, body), frame: terms.renamed(frame), obligations };
    world.sources.note(
        source,
        &[relation.round, relation.frame],
        relation.obligations.iter().map(|(_, obligation)| obligation),
    );
    Ok(relation)
}

/// The state after `update`.
fn updated<'a>(eval: &mut Eval<'_, 'a>, round: &'a Round, state: Value) -> Lowered<Value> {
    let mailbox = Value::Mailbox(eval.mailbox(round)?);
    let (_, parameters) = eval.run(&round.update, vec![state, mailbox, Value::Context])?;
    let new = parameters.into_iter().next();
    new.map_or_else(|| trouble(Pos::default(), "`update` has no parameters"), Ok)
}

/// The states before and after the user's `update` that follows a round of a component. The
/// component's field already has its symbols of the `next` state, so no equation constrains them.
fn after_component(
    eval: &mut Eval<'_, '_>,
    component: &Component,
    mut state: Value,
    next: &Value,
) -> Lowered<(Value, Value)> {
    let algorithm = eval.world.algorithm;
    let field = eval.world.field_of(component);
    let inner = eval.fit(Pos::default(), next.field(field))?.clone();
    *eval.fit(Pos::default(), state.field_mut(field))? = inner;

    let update = algorithm.helpers.iter().find(|f| f.name == component.member("update"));
    let new = match update {
        Some(update) => eval.call(update, vec![state.clone(), Value::Context])?,
        None => state.clone(),
    };
    Ok((state, new))
}

/// Fails unless the user's code leaves the field of every component as it is, on every path.
fn components_stay(
    world: &mut World<'_>,
    round: &Round,
    symbols: &Symbols,
    process: Term,
    [old, new]: [&Value; 2],
) -> Lowered<()> {
    for Contract { component, .. } in world.contracts.clone().iter() {
        let field = world.field_of(component);
        let Symbols::Struct(_, fields) = symbols else { unreachable!("a state is a struct") };
        // No equation would show a change of such a part.
        if let Some(reason) = fields[field].1.unknown() {
            return trouble(Pos::default(), reason);
        }

        let mut parts = |state: &Value| {
            let value = state.field(field).ok()?;
            let mut equations = vec![];
            fields[field].1.equations(&mut world.terms, &[process], value, &mut equations).ok()?;
            Some(Vec::from_iter(equations.iter().map(|equation| (equation.symbol, equation.value))))
        };

        let before = parts(old);
        if before.is_none() || parts(new) != before {
            let mut at = Pos::default();
            let own =
                world.contract_of(world.index_of(round)).map(|c| c.component.member("update"));
            let written = world.algorithm.helpers.iter().find(|f| Some(&f.name) == own.as_ref());
            if let Ok(body) = &written.unwrap_or(&round.update).body {
                body.walk(&mut |e| at = if at == Pos::default() { e.at } else { at });
            }

            let Component { name, field, .. } = component;
            return trouble(
                at,
                format!("`update` may change `{field}`, which only `{name}` may do"),
            );
        }
    }
    Ok(())
}

/// What must hold for `send` to be defined, for any receiver.
fn sending<'a>(world: &mut World<'a>, round: &'a Round, step: usize) -> Lowered<Vec<Obligation>> {
    let (mut eval, _) = acting(world, round, step)?;
    let Some(me) = eval.me else { return Ok(vec![]) };
    let receiver = eval.terms().variable("to", Sort::Process);
    eval.scope.push(receiver);
    eval.me = Some(Moment { receiver: Some(eval.terms().var(receiver)), ..me });
    let state = eval.world.state_at(step, me.id)?;
    eval.call(&round.send, vec![state, Value::Context])?;
    Ok(eval.obligations)
}

/// That no process that has not halted waits in `round` for ever: `ready` does not block on what it
/// heard.
pub(super) fn nobody_blocks<'a>(
    world: &mut World<'a>,
    round: &'a Round,
) -> Lowered<(Term, Vec<Obligation>)> {
    readiness(world, round).map(|ready| (ready.all_leave, ready.obligations))
}

/// `ready` as formulas.
pub(super) struct Readiness {
    /// That the process in its free variable leaves the round, supposing that it runs.
    pub(super) one_leaves: Term,
    /// That every correct process that has not halted does.
    pub(super) all_leave: Term,
    obligations: Vec<Obligation>,
}

pub(super) fn readiness<'a>(world: &mut World<'a>, round: &'a Round) -> Lowered<Readiness> {
    let (mut eval, _) = acting(world, round, 0)?;
    let is_own = eval.world.contract_of(eval.world.index_of(round)).is_none();
    let matters = |ready: &&Function| is_own || ready.effects().contains(Effects::BLOCKS);
    let Some(ready) = round.ready.as_ref().filter(matters) else {
        let always = eval.terms().bool(true);
        return Ok(Readiness { one_leaves: always, all_leave: always, obligations: vec![] });
    };
    let scope = eval.scope.clone();
    let state = match eval.me {
        Some(me) => eval.world.state_at(0, me.id)?,
        None => Value::Unit,
    };
    let mailbox = eval.mailbox(round)?;
    let blocks = match eval.call(ready, vec![state, Value::Mailbox(mailbox), Value::Context])? {
        Value::Progress { blocks } => blocks,
        other => {
            return trouble(Default::default(), format!("`ready` gives {other:?}"));
        }
    };
    let obligations = std::mem::take(&mut eval.obligations);
    // What does not follow the text leaves a round when it likes.
    let counts = match eval.me {
        Some(me) => eval.counts(me.place, me.id)?,
        None => eval.terms().bool(true),
    };
    let terms = &mut world.terms;
    let leaves = terms.not(blocks);
    let body = terms.implies(counts, leaves);
    let formula = terms.forall(&scope, body);
    let source = world.unblocked(world.index_of(round));
    world.sources.note(source, &[formula], &obligations);
    Ok(Readiness { one_leaves: leaves, all_leave: formula, obligations })
}

/// Equations as a tree of the choices in their values.
fn tree(terms: &mut Terms, equations: Vec<Equation>) -> Term {
    let (mut parts, mut rest) = (vec![], equations);
    while let Some(c) = rest.iter().find_map(|equation| choice(terms, equation)) {
        let (with, without): (Vec<_>, Vec<_>) =
            rest.into_iter().partition(|equation| turns_on(terms, equation.value, c));
        rest = without;
        let mut branch = |truth: bool| {
            let taken = with
                .iter()
                .map(|equation| Equation {
                    value: restrict(terms, equation.value, c, truth),
                    ..equation.clone()
                })
                .collect();
            tree(terms, taken)
        };
        let (yes, no) = (branch(true), branch(false));
        parts.push(terms.ite(c, yes, no));
    }
    parts.extend(rest.iter().map(|equation| equation.formula(terms)));
    terms.and(parts)
}

/// The condition of the outermost choice in a value, unless it depends on a place or key.
fn choice(terms: &Terms, equation: &Equation) -> Option<Term> {
    match *terms.node(equation.value) {
        TermNode::Ite(c, _, _)
            if !equation.bound.iter().any(|variable| terms.free(c).contains(variable)) =>
        {
            Some(c)
        }
        _ => None,
    }
}

/// Whether a value depends on the choice `c` itself, rather than on parts of it.
fn turns_on(terms: &Terms, value: Term, c: Term) -> bool {
    match *terms.node(value) {
        TermNode::Ite(d, a, b) => d == c || turns_on(terms, a, c) || turns_on(terms, b, c),
        TermNode::Not(inner) => turns_on(terms, inner, c),
        _ => value == c,
    }
}

/// The value where `c` is known.
fn restrict(terms: &mut Terms, value: Term, c: Term, truth: bool) -> Term {
    match *terms.node(value) {
        TermNode::Ite(d, a, b) if d == c => restrict(terms, if truth { a } else { b }, c, truth),
        TermNode::Ite(d, a, b) => {
            let (a, b) = (restrict(terms, a, c, truth), restrict(terms, b, c, truth));
            terms.ite(d, a, b)
        }
        _ => {
            let known = if truth { c } else { terms.not(c) };
            under(terms, &[known], value)
        }
    }
}
