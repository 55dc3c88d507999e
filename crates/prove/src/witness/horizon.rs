//! How far a run goes: whether it can be repeated for ever, and else where it is heading.
//!
//! Example: if the predicates read only the coordinator, n phases are a cycle although the state
//! changes. If they read a counter, no phase repeats, and the counter is extrapolated.

use super::mentions::Mentions;
use super::model::{Model, Point, Rules, STATE, TIME};
use crate::crosscheck::{magnitude, scalars};
use heardof_core::ir::schedule;
use heardof_core::system::SystemData;
use heardof_core::typed::{Effects, Expr, SourceOp};
use heardof_core::{Datum, Phase};
use std::collections::BTreeSet;

/// The phases of a run without a cycle, besides those that the size and the constants add.
const MIN_PHASES: usize = 32;
/// A larger constant does not make a run longer. The run is extrapolated instead.
pub(super) const MAX_AWAITED_CONSTANT: u64 = 1024;
/// The largest constant that a run waits for before its good phases.
const MAX_DELAY: u64 = 20_000;
/// The latest phase to which a run is extrapolated.
pub(super) const MAX_PHASE: u64 = 1 << 40;
/// The longest cycle, in phases.
const MAX_CYCLE: usize = 256;

/// How many phases a run without a cycle should last: beyond every constant and every coordinator.
pub(super) fn phases(model: &Model<'_>, system: &SystemData) -> usize {
    let awaited = constants(model, system).filter(|k| *k <= MAX_AWAITED_CONSTANT).max();
    MIN_PHASES + 2 * (system.now.len() + awaited.unwrap_or(0) as usize)
}

/// How many phases a run with full delivery waits for its good phases.
pub(super) fn patience(model: &Model<'_>, system: &SystemData) -> usize {
    let latest = constants(model, system).filter(|k| *k <= MAX_DELAY).max();
    phases(model, system) + latest.unwrap_or(0) as usize
}

/// The largest constant that the run may be approaching: its predicate reads the state, and also
/// the time or a field that still changes.
pub(super) fn approached_constant(model: &Model<'_>, rules: &Rules, path: &[Point]) -> Option<u64> {
    let earlier = &path.get(path.len() / 2)?.system.now;
    let mut changing = BTreeSet::new();
    for states in earlier.iter().zip(&path.last()?.system.now) {
        if let (Datum::Struct(_, names, old), Datum::Struct(.., new)) = states {
            changing.extend((0..names.len()).filter(|k| old[*k] != new[*k]).map(|k| names[k]));
        }
    }

    let functions = rules.rounds.iter().flatten().map(|spec| &model.typed.specs[*spec].function);
    let approached = functions.filter(|f| f.effects().intersects(STATE)).filter_map(|function| {
        let Mentions { constants, fields } = Mentions::of(model.typed, vec![function]);
        let changes = function.effects().intersects(TIME | Effects::OCCURRING_VALUES)
            || changing.iter().any(|name| fields.contains(*name));
        constants.last().copied().filter(|_| changes)
    });
    approached.max()
}

/// The phases at which a predicate may turn false, in order.
pub(super) fn distant_phases(model: &Model<'_>, system: &SystemData) -> BTreeSet<usize> {
    let phases = constants(model, system).flat_map(|k| [k, k / model.rounds() as u64]);
    let phases = phases.chain([MAX_PHASE]).filter(|phase| *phase <= MAX_PHASE);
    phases.filter_map(|phase| usize::try_from(phase).ok()).collect()
}

fn constants(model: &Model<'_>, system: &SystemData) -> impl Iterator<Item = u64> {
    model.literals.iter().copied().chain([magnitude(schedule::given(&system.parameters))])
}

/// The work of a phase that ends here: its messages, and the size of the state.
pub(super) fn work(model: &Model<'_>, system: &SystemData) -> usize {
    let mut size = system.now.len().pow(2);
    system.now.iter().for_each(|state| scalars(state, &mut |_| size += 1));
    size * model.rounds()
}

/// Whether the last phases of `path` can be repeated for ever under `rules`, because everything
/// that these depend on is as it was at an earlier boundary.
pub(super) fn has_cycle(model: &Model<'_>, rules: &Rules, path: &[Point]) -> bool {
    let Some((Point { system: last, .. }, earlier)) = path.split_last() else { return false };
    let typed = model.typed;

    // Through `halted`, the state decides who can be heard.
    let has_predicates = rules.rounds.iter().any(|predicates| !predicates.is_empty());
    let reads_state = rules.effects.intersects(STATE) || has_predicates && typed.halted.is_some();
    let mut effects = rules.effects;
    for round in typed.rounds.iter().filter(|_| reads_state) {
        effects |= round.send.effects() | round.update.effects();
    }

    let period = match &typed.coordinator {
        _ if effects.intersects(TIME) => return false,
        _ if !effects.contains(Effects::COORDINATOR) || typed.has_arbitrary_coordinator() => 1,
        None => last.now.len(),
        Some(function) => match (&function.body, function.params.first()) {
            (Ok(body), Some(phase)) if !body.mentions(phase) => 1,
            _ => return false,
        },
    };

    earlier.iter().rev().skip(period - 1).take(MAX_CYCLE).step_by(period).any(|point| {
        (!reads_state || point.system.now == last.now)
            && (!effects.contains(Effects::PAST_KERNEL) || point.system.kernel == last.kernel)
    })
}

/// A number of phases in which each number of the state has lately changed by a constant amount,
/// and nothing else has changed. It is a multiple of n, so that the coordinator fits.
pub(super) fn stride(model: &Model<'_>, path: &[Point]) -> Option<usize> {
    // A loop up to an extrapolated number would not end.
    let is_range =
        |e: &Expr| e.call_of(SourceOp::Range).or(e.call_of(SourceOp::RangeInclusive)).is_some();
    let mut bodies = model.typed.all_functions().flat_map(|function| &function.body);
    if bodies.any(|body| body.any(&is_range)) {
        return None;
    }

    let last = path.len().checked_sub(1)?;
    let n = path[last].system.now.len();
    (n..=(last / 3).min(MAX_CYCLE)).step_by(n).find(|stride| {
        let state = |back: usize| &path[last - back * stride].system.now;
        let strides = (last / stride / 2).max(3);
        (0..strides - 1)
            .all(|k| extrapolate(state(k + 2), state(k + 1), 1).as_ref() == Some(state(k)))
    })
}

/// The values after `times` further changes like that from `old` to `new`.
pub(super) fn extrapolate(old: &[Datum], new: &[Datum], times: usize) -> Option<Vec<Datum>> {
    let values = old.iter().zip(new).map(|(old, new)| extrapolate_one(old, new, times));
    values.collect::<Option<_>>().filter(|_| old.len() == new.len())
}

fn extrapolate_one(old: &Datum, new: &Datum, times: usize) -> Option<Datum> {
    let line = |old: i128, new: i128| new + (new - old) * times as i128;
    Some(match (old, new) {
        _ if old == new => new.clone(),
        (Datum::Nat(old), Datum::Nat(new)) => {
            Datum::Nat(line((*old).into(), (*new).into()).max(0).try_into().ok()?)
        }
        (Datum::Int(old), Datum::Int(new)) => {
            Datum::Int(line((*old).into(), (*new).into()).try_into().ok()?)
        }
        (Datum::Phase(old), Datum::Phase(new)) => {
            let number = line(old.number() as i128, new.number() as i128);
            Datum::Phase(Phase::new(number.try_into().ok()?))
        }
        (Datum::Option(Some(old)), Datum::Option(Some(new))) => {
            Datum::some(extrapolate_one(old, new, times)?)
        }
        (Datum::Tuple(old), Datum::Tuple(new)) => Datum::tuple(extrapolate(old, new, times)?),
        (Datum::Struct(.., old), Datum::Struct(name, fields, new)) => {
            Datum::Struct(name, fields, extrapolate(old, new, times)?.into())
        }
        _ => return None,
    })
}
