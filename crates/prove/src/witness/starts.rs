//! Proposes sizes, parameters and inputs, and keeps those that the assumptions admit.
//!
//! Independent random inputs rarely satisfy an `#[initial]`, so each field follows a pattern.
//! Example: `uid` counts upwards, while `value` is the same in all processes.

use super::model::{Fuel, Model};
use crate::crosscheck::{Sampler, magnitude};
use heardof_core::datum::leak_names;
use heardof_core::ir::SpecKind;
use heardof_core::machine::Subject;
use heardof_core::round;
use heardof_core::system::SystemData;
use heardof_core::{Bounds, Datum, Pid, Set, Sort, roles};
use std::collections::BTreeSet;
use std::sync::Arc;

/// A larger size is tried only if it is the smallest that `#[resilience]` admits.
const LARGE_SIZE: usize = 128;
/// The most processes of a witness.
const MAX_SIZE: usize = 1025;
/// How many of the smallest admitted sizes are tried, and how many literals add a size.
const MAX_SIZES: usize = 6;
/// The draws of parameters for one size, and of inputs for one system, at the lowest effort.
const DRAWS: usize = 128;
/// The work of drawing inputs for one system, at the lowest effort.
const FUEL_FOR_INPUTS: usize = 4_000;
/// The most values of the parameters for one size.
const MAX_PARAMETERS: usize = 6;
/// The most choices of the sizes of the roles that are enumerated.
const MAX_ASSIGNMENTS: usize = 1 << 13;
/// The most initial states of one system.
const MAX_STARTS: usize = 12;

/// An initial state that the assumptions admit, with a running correct process.
pub(super) struct Start {
    pub(super) system: SystemData,
    pub(super) inputs: Vec<Datum>,
    /// Whether it has no input beyond 0 and 1, no Byzantine process and no chosen coordinator.
    pub(super) is_basic: bool,
}

/// The sizes to try, in order: the smallest with admitted parameters, and those at a literal.
pub(super) fn sizes(model: &Model<'_>, effort: usize) -> Vec<usize> {
    let literals =
        model.literals.iter().filter(|k| (MAX_SIZES as u64..MAX_SIZE as u64).contains(k));
    let named = literals.flat_map(|k| [*k as usize, *k as usize + 1]);
    let is_admitted = |n: &usize| admitted(model, *n, effort).next().is_some();

    let mut sizes: BTreeSet<usize> = (1..=LARGE_SIZE).filter(is_admitted).take(MAX_SIZES).collect();
    if sizes.is_empty() {
        return (LARGE_SIZE..=MAX_SIZE).filter(is_admitted).take(1).collect();
    }
    sizes.extend(named.filter(|n| *n <= LARGE_SIZE).take(2 * MAX_SIZES));
    sizes.into_iter().collect()
}

/// Some admitted parameters. At the lowest effort they are the smallest.
pub(super) fn parameters(model: &Model<'_>, n: usize, effort: usize) -> Vec<Datum> {
    let mut all: Vec<Datum> = admitted(model, n, effort).collect();
    all.sort_by_cached_key(magnitude);

    let stride = if effort == 1 { 1 } else { all.len().div_ceil(4 * MAX_PARAMETERS).max(1) };
    all.into_iter().step_by(stride).take(MAX_PARAMETERS * effort.min(4)).collect()
}

fn admitted(model: &Model<'_>, n: usize, effort: usize) -> impl Iterator<Item = Datum> {
    drawn(model, n, effort).filter(move |given| is_admitted(model, n, given))
}

/// Admitted parameters with each choice of the sizes of the roles, which draws alone may miss.
pub(super) fn with_all_roles(model: &Model<'_>, n: usize, effort: usize) -> Vec<Datum> {
    let mut all = Vec::from_iter(admitted(model, n, effort));
    let parameter = roles::parameter(&model.typed.source.parameters);
    let open = parameter.filter(|(name, _)| model.fixed.iter().all(|(field, _)| field != name));

    if let Some((name, sort)) = open {
        let bounds = Bounds { n, values: 2, phases: 1, nat: n };
        let others =
            drawn(model, n, effort).filter_map(|given| given.with_field(name, Datum::Unit));
        let others = BTreeSet::from_iter(others);
        for roles in sort.try_enumerate(&bounds, MAX_ASSIGNMENTS).unwrap_or_default() {
            let mut each =
                others.iter().filter_map(|it| it.clone().with_field(name, roles.clone()));
            all.extend(each.find(|given| is_admitted(model, n, given)));
        }
    }
    all.sort_by_cached_key(magnitude);
    all
}

fn is_admitted(model: &Model<'_>, n: usize, given: &Datum) -> bool {
    model.all_hold(&SpecKind::Resilience, Subject::Size(n, &model.led_by(given, 0, Pid::new(0))))
}

/// Distinct random parameters.
fn drawn(model: &Model<'_>, n: usize, effort: usize) -> impl Iterator<Item = Datum> {
    let sort = &model.typed.source.parameters;
    let draws =
        if *sort == Sort::Unit { 1 } else { DRAWS * effort * MAX_SIZES / n.max(MAX_SIZES) + 1 };
    let mut seen = BTreeSet::new();

    let drawn = (0..draws).map(move |draw| {
        let mut given = parameter(sort, &mut sampler(model, n, draw));
        if let Datum::Struct(_, names, values) = &mut given {
            for (name, value) in names.iter().zip(Arc::make_mut(values)) {
                if let Some((_, fixed)) = model.fixed.iter().find(|(field, _)| field == name) {
                    value.clone_from(fixed);
                }
            }
        }
        given
    });
    drawn.filter(move |given| seen.insert(given.clone()))
}

/// Distinct initial states of one system.
pub(super) fn draw(model: &Model<'_>, n: usize, given: &Datum, effort: usize) -> Vec<Start> {
    let mut fuel = Fuel::new(FUEL_FOR_INPUTS * effort);
    let mut seen = BTreeSet::new();
    let mut starts = vec![];
    for draw in 0..DRAWS * effort {
        let sampler = &mut sampler(model, n, draw);
        let inputs = column(&model.typed.source.input, sampler);
        let parameters = model.led_by(given, 0, Pid::new(sampler.below(n)));
        let liars = if draw % 3 == 2 { model.max_liars(&parameters).min(n - 1) } else { 0 };
        let byzantine: Set<Pid> = (0..liars).map(|_| Pid::new(sampler.below(n))).collect();

        if seen.insert((inputs.clone(), parameters.clone(), byzantine.clone())) {
            starts.extend(start(model, &inputs, parameters, byzantine));
        }
        let has_fuel = if starts.is_empty() { fuel.spend_work(n) } else { fuel.spend(n) };
        if starts.len() == MAX_STARTS * effort.min(4) || !has_fuel {
            break;
        }
    }
    starts
}

fn start(
    model: &Model<'_>,
    inputs: &[Datum],
    parameters: Datum,
    byzantine: Set<Pid>,
) -> Option<Start> {
    model.coordinator(inputs.len(), 0, &parameters)?;
    let system = SystemData { byzantine, ..round::start(model.machine, &parameters, inputs).ok()? };
    let point = model.point(system, None).filter(|point| !point.active.is_empty())?;
    let is_basic = point.system.byzantine.is_empty()
        && !model.typed.has_arbitrary_coordinator()
        && inputs.iter().all(|input| magnitude(input) <= 1);
    let is_admitted =
        !model.assumes_initial || model.all_hold(&SpecKind::Initial, Subject::State(&point.system));
    is_admitted.then_some(Start { system: point.system, inputs: inputs.to_vec(), is_basic })
}

/// The first draws have small numbers, and only those of a higher effort have extreme ones.
fn sampler<'m>(model: &'m Model<'_>, n: usize, draw: usize) -> Sampler<'m> {
    let literals = if draw < MAX_STARTS { &[] } else { &model.literals[..] };
    let sampler = Sampler::new(0, draw as u64, n, literals);
    if draw > DRAWS && draw.is_multiple_of(4) { sampler.extreme() } else { sampler.small() }
}

/// A value whose numbers and lengths are often related to n or to a literal.
fn parameter(sort: &Sort, sampler: &mut Sampler<'_>) -> Datum {
    match sort {
        _ if sort.as_roles().is_some() => sampler.value(sort),
        Sort::Struct(name, fields) => {
            let values = Vec::from_iter(fields.iter().map(|(_, field)| parameter(field, sampler)));
            Datum::Struct(name, leak_names(fields), values.into())
        }
        Sort::Tuple(parts) => {
            Datum::tuple(parts.iter().map(|part| parameter(part, sampler)).collect())
        }
        Sort::Nat | Sort::Word(_) => {
            let n = sampler.n;
            let number = match sampler.below(4) {
                0 => sampler.near_literal(u64::MAX),
                1 => Some(*sampler.one_of(&[0, 1, n / 2 + 1, n - 1, n]) as u64),
                2 => Some(sampler.below(n + 1) as u64),
                _ => None,
            };
            number.and_then(|k| sort.number(k.into())).unwrap_or_else(|| sampler.value(sort))
        }
        _ => match sort.as_sequence() {
            Some(element) if sort.array_len().is_none() && sampler.percent(50) => {
                Datum::sequence(column(element, sampler))
            }
            _ => sampler.value(sort),
        },
    }
}

/// A value for each process.
fn column(sort: &Sort, sampler: &mut Sampler<'_>) -> Vec<Datum> {
    let n = sampler.n;
    let rows = |columns: Vec<Vec<Datum>>| {
        (0..n).map(move |p| Vec::from_iter(columns.iter().map(|column| column[p].clone())))
    };
    let pid = |p: usize| Datum::Pid(Pid::new(p % n));

    match (sort, sampler.below(4)) {
        (Sort::Struct(name, fields), _) => {
            let names = leak_names(fields);
            let columns = fields.iter().map(|(_, field)| column(field, sampler)).collect();
            rows(columns).map(|row| Datum::Struct(name, names, row.into())).collect()
        }
        (Sort::Tuple(parts), _) => rows(parts.iter().map(|part| column(part, sampler)).collect())
            .map(Datum::tuple)
            .collect(),
        (Sort::Option(content), 0) => {
            column(content, sampler).into_iter().map(Datum::some).collect()
        }
        (Sort::Nat | Sort::Word(_), 0) => {
            let least = i128::from(sampler.near_literal(u64::MAX).unwrap_or(0));
            let step = i128::from(
                sampler.near_literal(u64::MAX).filter(|_| sampler.percent(50)).unwrap_or(1),
            );
            (0..n)
                .map(|p| {
                    sort.number(least + step * p as i128).unwrap_or_else(|| sampler.value(sort))
                })
                .collect()
        }
        (Sort::Pid, 0) => (sampler.below(2)..).take(n).map(pid).collect(),
        (Sort::Set(element), 0) if **element == Sort::Pid => {
            let graphs = [vec![0], vec![1], vec![1, n - 1], (1..n).collect(), (0..n).collect()];
            let distances = sampler.one_of(&graphs);
            (0..n).map(|p| Datum::set(distances.iter().map(|d| pid(p + d)))).collect()
        }
        (_, 0 | 1) => (0..n).map(|_| sampler.value(sort)).collect(),
        (_, pattern) => {
            let mut values = vec![parameter(sort, sampler); n];
            if pattern == 2 {
                values[sampler.below(n)] = parameter(sort, sampler);
            }
            values
        }
    }
}
