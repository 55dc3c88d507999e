//! Fair loops that repeat with larger numbers.
//!
//! A candidate is a part of a run with every event, whose first and last state differ only in
//! numbers. It counts only if its laps go on with the same differences: each lap is executed until
//! the numbers are well beyond each other and the constants of the algorithm, and then once more
//! with very large numbers.
//!
//! Example: a candidate raises its term in every election, and loses each. If it gives up at the
//! term 100, the hundredth lap fails, and the candidate is no loop.

use super::region::{Lasso, Region};
use super::system::{Goal, Kind, State, System};
use crate::explore::Halt;
use heardof_core::ir::{Op, SpecKind};
use heardof_core::typed::{Builtin, Effects, Expr, Node, Typed, WordOp};
use heardof_core::{Datum, Phase};
use std::sync::Arc;

/// The paths that are searched for candidates.
const PATHS: usize = 4;

/// The candidates that are tried on one path.
const CANDIDATES: usize = 256;

/// The fewest laps that confirm a candidate, and the most that are executed for it.
const LAPS: [u64; 2] = [64, 20_000];

/// The number of the last lap. With small differences, its numbers still fit a `u32`.
const FAR_LAP: u64 = 1 << 26;

/// The same if states store the round, since the stepper has a table of the rounds.
const FAR_LAP_OF_ROUNDS: u64 = 1 << 15;

/// A loop among the runs that `region` has cut.
pub(super) fn repeating(
    system: &mut System<'_>,
    region: &Region<'_>,
    goal: &Goal,
) -> Result<Option<Lasso>, Halt> {
    for path in region.fairest_paths(system, PATHS)? {
        let states = Vec::from_iter(path.iter().map(|it| system.forgetting(region.state(it.node))));
        let shapes = Vec::from_iter(states.iter().map(|state| shape(system, *state)));
        let values = Vec::from_iter(states.iter().map(|state| locals(system, *state)));
        let events = system.events.len();

        let spans = (1..path.len())
            .flat_map(|length| (length..path.len()).map(move |end| (end - length, end)));
        let is_candidate = |(first, last): &(usize, usize)| {
            let mut pairs = values[*first].iter().zip(&values[*last]);
            path[*last].events - path[*first].events >= events
                && shapes[*first] == shapes[*last]
                && pairs.all(|(first, last)| continued(first, last, 1).is_some())
        };
        for (first, last) in spans.filter(is_candidate).take(CANDIDATES) {
            let steps = Vec::from_iter((first + 1..=last).map(|k| (path[k].kind, &shapes[k])));
            let candidate = Candidate { first: states[first], last: states[last], steps, goal };
            if candidate.repeats(system)? {
                let lap = path[first + 1..=last]
                    .iter()
                    .map(|it| (it.kind, region.state(it.node)))
                    .collect();
                return Ok(Some(region.lasso(path[first].node, lap, true)));
            }
        }
    }
    Ok(None)
}

/// A state without its numbers: the local states, and the other words of its row.
type Shape = (Vec<Datum>, Vec<u32>);

struct Candidate<'c> {
    first: State,
    last: State,
    /// The phases of a lap.
    steps: Vec<(Kind, &'c Shape)>,
    goal: &'c Goal,
}

impl Candidate<'_> {
    fn repeats(&self, system: &mut System<'_>) -> Result<bool, Halt> {
        let set = system.stepper.set;
        let row = system.states.row(self.last);
        let mut largest = set.n.max(system.stepper.round(row)) as u64;
        for value in locals(system, self.last).iter().chain([set.parameters]) {
            largest = largest.max(largest_number(value));
        }
        let needed =
            set.text.program().ok().and_then(|it| needed_laps(it.typed(), largest, set.n as u64));
        let Some(needed) = needed.filter(|laps| *laps <= LAPS[1]) else { return Ok(false) };

        let far = if set.facts.uses_round { FAR_LAP_OF_ROUNDS } else { FAR_LAP };
        for lap in [1, far].into_iter().chain(2..needed) {
            match self.has_lap(system, lap) {
                Ok(true) => {}
                // A number has left its type, so the run does not go on for ever.
                Ok(false) | Err(Halt::Function(..) | Halt::Spec(..)) => return Ok(false),
                Err(halt) => return Err(halt),
            }
        }
        Ok(true)
    }

    /// Whether phases with the same events lead from the state before this lap to the one after it.
    fn has_lap(&self, system: &mut System<'_>, lap: u64) -> Result<bool, Halt> {
        let (Some(from), Some(to)) = (self.before(system, lap), self.before(system, lap + 1))
        else {
            return Ok(false);
        };

        let mut layer = vec![from];
        for (kind, wanted) in &self.steps {
            for state in std::mem::take(&mut layer) {
                for next in system.phase(*kind, state)? {
                    let next = system.forgetting(next);
                    if !layer.contains(&next)
                        && shape(system, next) == **wanted
                        && !system.has_reached(self.goal, next)?
                    {
                        layer.push(next);
                    }
                }
            }
        }
        Ok(layer.contains(&to))
    }

    /// The state after so many laps, if each changes the numbers as the first does.
    fn before(&self, system: &mut System<'_>, laps: u64) -> Option<State> {
        let (first, last) = (locals(system, self.first), locals(system, self.last));
        let (n, mut row) = (first.len(), system.states.row(self.first).to_vec());
        for (p, (first, last)) in first.iter().zip(&last).enumerate() {
            let local = system.stepper.locals.number(continued(first, last, laps)?);
            row[p] = system.stepper.moved(row[p], local);
        }

        let round = stepped(row[n].into(), system.states.row(self.last)[n].into(), laps)?;
        row[n] = round.try_into().ok()?;
        Some(system.states.insert(&row).0)
    }
}

fn locals(system: &System<'_>, state: State) -> Vec<Datum> {
    let (stepper, row) = (&system.stepper, system.states.row(state));
    row[..stepper.set.n].iter().map(|it| stepper.locals.value(stepper.now(*it)).clone()).collect()
}

fn shape(system: &System<'_>, state: State) -> Shape {
    let (set, locals) = (system.stepper.set, locals(system, state));
    system.stepper.signals.spend(crate::work::CALL * set.n as u64);
    let erased = |local: &Datum| zipped(local, local, &|_, _| Some(0)).expect("it is like itself");
    let others = &system.states.row(state)[set.n + usize::from(set.facts.uses_round)..];
    (locals.iter().map(erased).collect(), others.to_vec())
}

/// `first` after so many steps, of which one leads to `last`. No number may fall.
fn continued(first: &Datum, last: &Datum, steps: u64) -> Option<Datum> {
    zipped(first, last, &|first, last| stepped(first, last, steps))
}

fn stepped(first: i128, last: i128, steps: u64) -> Option<i128> {
    (last >= first).then(|| first + (last - first) * i128::from(steps))
}

fn largest_number(value: &Datum) -> u64 {
    let largest = std::cell::Cell::new(0);
    zipped(value, value, &|number, _| {
        largest.set(largest.get().max(number.unsigned_abs() as u64));
        Some(number)
    });
    largest.get()
}

/// The value with the numbers that `combine` makes of those of `a` and `b`. `None` if they differ
/// in anything else.
fn zipped(a: &Datum, b: &Datum, combine: &dyn Fn(i128, i128) -> Option<i128>) -> Option<Datum> {
    let both = |(a, b)| zipped(a, b, combine);
    let all = |a: &[Datum], b: &[Datum]| {
        let parts = a.iter().zip(b).map(|(a, b)| zipped(a, b, combine));
        parts.collect::<Option<Vec<_>>>().filter(|_| a.len() == b.len()).map(Arc::new)
    };

    Some(match (a, b) {
        (Datum::Nat(a), Datum::Nat(b)) => {
            Datum::Nat(combine((*a).into(), (*b).into())?.try_into().ok()?)
        }
        (Datum::Int(a), Datum::Int(b)) => {
            Datum::Int(combine((*a).into(), (*b).into())?.try_into().ok()?)
        }
        (Datum::Phase(a), Datum::Phase(b)) => Datum::Phase(Phase::new(
            combine(a.number() as i128, b.number() as i128)?.try_into().ok()?,
        )),
        (Datum::Tuple(a), Datum::Tuple(b)) => Datum::Tuple(all(a, b)?),
        (Datum::Option(Some(a)), Datum::Option(Some(b))) => {
            Datum::Option(Some(Arc::new(both((a, b))?)))
        }
        (Datum::Struct(name, fields, a), Datum::Struct(_, _, b)) => {
            Datum::Struct(name, fields, all(a, b)?)
        }
        (Datum::Variant(k, name, fields, a), Datum::Variant(other, _, _, b)) if k == other => {
            Datum::Variant(*k, name, fields, all(a, b)?)
        }
        (Datum::Set(a), Datum::Set(b)) if a.len() == b.len() => {
            Datum::Set(Arc::new(a.iter().zip(b.iter()).map(both).collect::<Option<_>>()?))
        }
        (Datum::Map(a), Datum::Map(b)) if a.len() == b.len() => {
            let entry = |((k, v), (l, w))| Some((both((k, l))?, both((v, w))?));
            Datum::Map(Arc::new(a.iter().zip(b.iter()).map(entry).collect::<Option<_>>()?))
        }
        _ => (a == b).then(|| a.clone())?,
    })
}

/// After how many laps the numbers have passed every point at which a comparison or a remainder can
/// change its result. `largest` bounds the numbers of the first lap. `None` if the text has no such
/// bound.
fn needed_laps(typed: &Typed, largest: u64, n: u64) -> Option<u64> {
    let (mut constant, mut scale, mut is_understood) = (0, 1u64, true);
    let is_evaluated = |kind: &SpecKind| {
        use SpecKind::{Fair, Liveness, RestartLimit, Safety};
        kind.is_goal() || matches!(kind, Fair { .. } | Liveness { .. } | RestartLimit | Safety)
    };
    let specs = typed.specs.iter().filter(|it| is_evaluated(&it.kind)).map(|it| &it.function);
    let roots = Vec::from_iter(
        typed.round_functions().chain(&typed.halted).chain(&typed.coordinator).chain(specs),
    );
    if roots.iter().any(|it| it.effects().contains(Effects::NATIVE)) {
        return None;
    }

    for body in typed.reachable(roots) {
        body.walk(&mut |e| {
            constant = constant.max(value(e).unwrap_or(0));
            match &e.node {
                Node::Op(Op::Mul, a, b) => {
                    scale = scale.saturating_mul(value(a).or(value(b)).unwrap_or(n).max(1));
                }
                Node::Op(Op::Div | Op::Rem, _, by) => {
                    scale = scale.saturating_mul(value(by).unwrap_or(n).max(1));
                }
                // It may wrap around at the end of a byte.
                Node::Builtin(Builtin::Word(WordOp::Cast), _) => constant = constant.max(256),
                Node::Builtin(Builtin::Word(op), _) => {
                    is_understood &= matches!(op, WordOp::CheckedSub);
                }
                _ => {}
            }
        });
    }
    let span = constant.checked_add(largest)?.checked_mul(scale)?;
    span.checked_mul(2)?.checked_add(LAPS[0]).filter(|_| is_understood)
}

/// An upper bound of `e`, if it consists of literals.
fn value(e: &Expr) -> Option<u64> {
    match &e.node {
        Node::Nat(k) => Some(*k),
        Node::Op(Op::Add, a, b) => Some(value(a)?.saturating_add(value(b)?)),
        Node::Op(Op::Mul, a, b) => Some(value(a)?.saturating_mul(value(b)?)),
        Node::Op(Op::Sub | Op::Div | Op::Rem, a, _) => value(a),
        _ => None,
    }
}
