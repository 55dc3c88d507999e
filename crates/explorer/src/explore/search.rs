//! "Find a violation from here": the checker, started in a state of the run.
//!
//! Half of the time goes to exhaustive searches of ever more phases, and the rest to random walks.
//! Example: from the start of Raft, it may cover three phases completely, and walk through
//! twenty-four. From the setup, the search of `check` follows, which also varies the inputs.

use super::host::Host;
use crate::report;
use heardof_check::run::onward::{Method, search_from};
use heardof_check::scope::{counted, describe};
use heardof_check::{CheckError, Monitor, Options, Search, Values, Violation};
use heardof_core::ir::schedule;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Machine};
use std::time::Duration;

/// The most phases of an exhaustive search.
const MAX_PHASES: usize = 64;

/// The lengths of the random walks, in phases. Each gets the same time.
const WALK_PHASES: [usize; 4] = [3, 6, 12, 24];

#[derive(Clone, Copy)]
pub struct Bounds {
    pub values: usize,
    pub time: Duration,
}

pub(crate) enum Found {
    Violation(Box<Violation>),
    /// The sentence says what was searched.
    Nothing(String),
}

/// Searches the runs that continue `state`, which follows the `earlier` calls.
pub(crate) fn search(
    machine: &dyn Machine,
    (earlier, state): (&[Vec<heardof_core::history::Calls>], &SystemData),
    bounds: Bounds,
    host: &dyn Host,
) -> Result<Found, CheckError> {
    let options = Options { values: Values::Fixed(bounds.values), ..Options::default() };
    // The result is `None` if the time or the memory ran out.
    let attempt = |how: (Method, usize), time: Duration| {
        let mut outcome = Ok(None);
        host.run_limited(time, &mut |interrupt| {
            let monitor = Monitor::default().interrupted_by(interrupt);
            let result = search_from(machine, (earlier, state), how, &options, monitor);
            if result.is_ok() || interrupt.raised().is_none() {
                outcome = result.map(Some);
            }
        });
        outcome
    };

    let start = host.now();
    let mut covered = 0;
    let mut walked = 0;
    let within = format!(
        "The inputs and the faulty members stay those of this run; requests and forged messages \
         take {}.",
        counted(bounds.values, "value")
    );
    for phases in 1..=MAX_PHASES {
        let onward = match attempt(
            (Method::Exhaustive, phases),
            (bounds.time / 2).saturating_sub(host.now() - start),
        ) {
            Ok(Some(onward)) => onward,
            Ok(None) | Err(CheckError::TooLarge { .. }) => break,
            Err(error) => return Err(error),
        };
        match onward.violation {
            Some(violation) => return Ok(Found::Violation(Box::new(violation))),
            None if onward.is_complete => {
                return Ok(Found::Nothing(format!(
                    "No run from here violates a property or an invariant. {within}"
                )));
            }
            None => covered = phases,
        }
    }
    for phases in WALK_PHASES.into_iter().filter(|phases| *phases > covered) {
        match attempt((Method::Walks, phases), bounds.time / 2 / WALK_PHASES.len() as u32) {
            Ok(onward)
                if let Some(violation) =
                    onward.as_ref().and_then(|onward| onward.violation.clone()) =>
            {
                return Ok(Found::Violation(Box::new(violation)));
            }
            Ok(_) => walked = phases,
            Err(CheckError::TooLarge { .. }) if covered + walked > 0 => break,
            Err(error) => return Err(error),
        }
    }
    let last = (state.round / machine.algorithm().rounds.len() + covered).saturating_sub(1);
    let exhaustive = if covered == 0 {
        "No phase was searched completely".into()
    } else {
        format!("All runs to the end of phase {last} were searched")
    };
    let walks = if walked == 0 {
        String::new()
    } else {
        format!(", and random walks of up to {walked} phases were tried")
    };
    Ok(Found::Nothing(format!("No violation was found. {exhaustive}{walks}. {within}")))
}

/// Searches the runs with the size and the parameters of `first`, from any inputs, faulty members
/// and coordinators.
pub(crate) fn search_setups(
    machine: &dyn Machine,
    first: &SystemData,
    bounds: Bounds,
    host: &dyn Host,
) -> Result<Found, CheckError> {
    let n = first.now.len();
    let parameters = match schedule::given(&first.parameters) {
        Datum::Struct(_, names, values) => {
            names.iter().map(ToString::to_string).zip(values.iter().cloned()).collect()
        }
        _ => vec![],
    };
    let options = Options {
        n: Some(n..=n),
        values: Values::Fixed(bounds.values),
        parameters,
        liveness: false,
        hurry: true,
        ..Options::default()
    };

    let mut outcome = None;
    host.run_limited(bounds.time, &mut |interrupt| {
        let monitor = Monitor::default().interrupted_by(interrupt);
        outcome = Some(heardof_check::search(machine, &options, Search::new(bounds.time), monitor));
    });
    let scope = match outcome.expect("the host calls the work") {
        Ok(searched) => {
            if let Some(found) = report::first_to_open(searched.assessment.report.violations.iter())
            {
                return Ok(Found::Violation(Box::new(found.clone())));
            }
            describe(&searched.assessment.scope)
        }
        Err(CheckError::TooLarge { .. }) => None,
        Err(error) => return Err(error),
    };

    let covered = scope.map_or("No phase was searched completely for all inputs".into(), |scope| {
        format!("Checked for {scope}")
    });
    Ok(Found::Nothing(format!("No violation was found, from this setup or another. {covered}.")))
}
