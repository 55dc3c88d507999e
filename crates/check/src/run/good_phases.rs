//! Looks for a run with the good phases that a proof of termination assumes.
//!
//! A solver shows that the predicates of a good phase can hold in some state. No run may ever get
//! there, and then the proof says nothing.
//!
//! Example: `s.forall(|i| s[i].ready)` is satisfiable, but no phase is good if nothing sets `ready`.

use super::batch::{Batch, Worker};
use super::cases::{Size, admissible};
use super::facts;
use crate::coordinators::scheduled_machine;
use crate::domain::{Widened, samples};
use crate::explore::{Halt, Reach, explore};
use crate::fault::Fault;
use crate::hash::States;
use crate::inputs::Inputs;
use crate::limits::Signals;
use crate::live::halted::after_phase;
use crate::options::{CheckError, MAX_N, MOST_REQUESTS, Options, Values};
use crate::work::{Meter, Metered, PER_SECOND};
use heardof_core::ir::{SpecKind, schedule};
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::typed::{Effects, Spec};
use heardof_core::{Datum, Pid};
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// The lengths of the runs that are searched, in phases.
const PHASES: [usize; 3] = [4, 32, 1024];

/// The most sizes that are searched.
const MAX_SIZES: usize = 6;

/// The work for one length and one set of values at the smallest size. The k-th size gets a k-th.
const WORK_PER_ATTEMPT: u64 = PER_SECOND / 4;

/// The most values of an input that are enumerated.
const MAX_INPUT_VALUES: usize = 64;

/// What a search for good phases has found.
enum Found {
    Run,
    /// No run, although some search was complete.
    Nothing,
    TooLarge,
}

/// Why a proof of termination may be empty: a search of small systems found no run with the good
/// phase of each stage, in order. `None` if it found one, or if the solver's model suffices.
pub fn unreached_good_phases(machine: &dyn Machine) -> Option<String> {
    let of_state =
        Effects::STATE | Effects::INITIAL_STATE | Effects::OCCURRING_VALUES | Effects::PAST_KERNEL;
    let is_good = |spec: &Spec| matches!(spec.kind, SpecKind::Liveness { .. });
    let reads = |spec: &Spec, effects| {
        (is_good(spec) || spec.kind == SpecKind::Safety)
            && spec.function.effects().intersects(effects)
    };
    let typed = machine.typed_program().ok()?;
    let needs_run = typed.specs.iter().any(|spec| reads(spec, of_state));

    // In a model all processes may have halted or be faulty, any one may be the coordinator, no run
    // may last until its round, and `#[initial]` may exclude its size. Several predicates may each
    // have a model of another size.
    let of_time = Effects::COORDINATOR | Effects::ROUND | Effects::PHASE;
    let restricts = |spec: &Spec| spec.kind == SpecKind::Initial || reads(spec, of_time);
    let is_doubtful = typed.halted.is_some()
        || typed.faults.is_some()
        || typed.specs.iter().any(restricts)
        || typed.specs.iter().filter(|spec| is_good(spec)).count() > 1;
    if !(typed.specs.iter().any(is_good) && (needs_run || is_doubtful)) {
        return None;
    }

    let found = scheduled_machine(machine).and_then(|scheduled| match &scheduled {
        Some(scheduled) => find_good_run(scheduled),
        None => find_good_run(machine),
    });
    let why = "no run was found that reaches the good phases";
    match found {
        Ok(Found::Run) => None,
        Ok(Found::TooLarge) | Err(_) if !needs_run => None,
        Ok(_) if needs_run => Some(format!("{why}; check the predicates that read the state")),
        Ok(_) => Some(format!("{why}; check the `#[liveness]` predicates")),
        Err(error) => Some(format!("{why}: {error}")),
    }
}

fn find_good_run(machine: &dyn Machine) -> Result<Found, CheckError> {
    let text = &Interpreted::of(machine);
    let defaults = &Options::default();
    let mut facts = facts(machine, defaults);
    if facts.uses_coordinator {
        facts.asymmetric = Some("every coordinator returns".into());
    }

    // A single process counts only if the algorithm admits no more.
    let has_parameters =
        |n: &usize| !admissible(machine, &facts, defaults, *n).is_ok_and(|all| all.is_empty());
    let mut sizes: Vec<usize> = (2..=MAX_N).filter(has_parameters).take(MAX_SIZES).collect();
    sizes.extend(sizes.is_empty().then_some(1));

    let mut found = Found::TooLarge;
    for (n, rank) in sizes.into_iter().zip(1..) {
        for widened in [Widened::Nothing, Widened::Constants, Widened::Parameters] {
            let facts = &facts.with_widened(widened);
            let values = if widened == Widened::Constants { Values::N } else { defaults.values };
            let options = &Options { values, ..Options::default() };

            for phases in PHASES {
                let meter = &Meter::new(WORK_PER_ATTEMPT / rank);
                let metered = &Metered::new(machine, text, n, meter);
                let signals = Signals { meter: Some(meter), ..Signals::default() };
                match attempt(Batch::new(metered, text, facts, options, signals), n, phases) {
                    Ok(true) => return Ok(Found::Run),
                    Ok(false) if !meter.is_exceeded() => found = Found::Nothing,
                    Ok(false) | Err(CheckError::TooLarge { .. }) => break,
                    Err(error) => return Err(error),
                }
            }
        }
    }
    Ok(found)
}

/// Searches the runs of `n` processes in which no message is forged.
fn attempt(batch: Batch<'_>, n: usize, phases: usize) -> Result<bool, CheckError> {
    let Batch { machine, facts, options, .. } = batch;
    let a = machine.algorithm();
    let bounds = options.bounds(n, options.phases(a, n));
    let values = |sort, limit| facts.widen(samples(sort, &bounds, limit), sort, &bounds);
    let apart = if facts.asymmetric.is_some() { (1 << n) - 1 } else { 0 };
    let inputs = Inputs::of(values(&a.input, MAX_INPUT_VALUES), n, apart, 0)?;
    let mut requests = values(&a.request, MOST_REQUESTS);
    requests.truncate(if facts.asks { MOST_REQUESTS } else { 0 });

    let mut all = admissible(machine, facts, options, n)?;
    if schedule::is_scheduled(a) {
        // One coordinator for ever, and each in turn.
        let schedules =
            [1, n].map(|period| Vec::from_iter((0..=phases).map(|k| Pid::new(k % period))));
        all = (all.iter())
            .flat_map(|d| {
                schedules.iter().map(|one| schedule::with_schedule(schedule::given(d), one))
            })
            .collect();
    }

    for parameters in all {
        let fault = Fault::default();
        let size = Size {
            n,
            parameters,
            phases,
            fault,
            bounds: bounds.clone(),
            requests: requests.clone(),
        };
        let mut worker = batch.worker(&size, facts)?;
        for inputs in inputs.iter() {
            let found = climbs(&mut worker, &inputs, phases);
            // After a signal, steps are cut short, and the result means nothing.
            if batch.signals.stopped() {
                return Ok(false);
            }
            if matches!(found, Ok(true)) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Whether a run from `inputs` has all good phases within its first `limit` phases.
fn climbs(worker: &mut Worker<'_>, inputs: &[Datum], limit: usize) -> Result<bool, Halt> {
    let Worker { stepper, judge, phases } = worker;
    let a = stepper.set.machine.algorithm();
    let reach = Reach {
        rounds: 0,
        depth: Some(0),
        states: u64::MAX,
        hurry: true,
        goals_only: true,
        budget: None,
    };
    let Some(start) = explore(stepper, judge, &phases.any, inputs, reach)? else {
        return Ok(false);
    };

    // Without stages, the proof assumes two good phases in a row.
    let has_stages = a.specs.iter().any(|spec| matches!(spec.kind, SpecKind::Progress { .. }));
    let count = if has_stages { phases.good.len() } else { phases.good.len().max(2) };
    let good: Vec<_> = phases.good.iter().cycle().take(count).collect();

    // The states after each number of good phases. Those with the most are expanded first, and a
    // good phase is tried before any other.
    let mut seen: Vec<States> = good.iter().map(|_| States::new(stepper.width())).collect();
    let first = seen[0].insert(start.states.row(0)).0;
    let mut pending =
        BinaryHeap::from([true, false].map(|is_good| (is_good, 0, Reverse(0), first)));
    while let Some((is_good, stage, Reverse(depth), state)) = pending.pop() {
        Halt::poll(stepper)?;
        let other = phases.lasting.as_ref().filter(|_| stage > 0).unwrap_or(&phases.any);
        let rules = if is_good { good[stage] } else { other };
        let rows = after_phase(stepper, rules, &start, seen[stage].row(state))?;

        let stage = stage + usize::from(is_good);
        for row in (0..rows.len()).map(|k| rows.row(k)) {
            let Some(seen) = seen.get_mut(stage) else { return Ok(true) };
            if let (state, true) = seen.insert(row)
                && depth + 1 < limit
            {
                pending.extend(
                    [true, false].map(|is_good| (is_good, stage, Reverse(depth + 1), state)),
                );
            }
        }
    }
    Ok(false)
}
