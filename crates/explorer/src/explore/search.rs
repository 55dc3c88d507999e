//! "Find a violation from here": the checker, started in a state of the run.
//!
//! Half of the time goes to exhaustive searches of ever more phases, and the rest to random walks.
//! Example: from the start of Raft, it may cover three phases completely, and walk through
//! twenty-four. From the setup, the search of `check` follows, which also varies the inputs, the parameters
//! and the roles.

use super::host::Host;
use crate::checking::{Plan, first_to_open};
use crate::scenario::model::Model;
use heardof_check::run::onward::{Method, search_from};
use heardof_check::scope::counted;
use heardof_check::{CheckError, Monitor, Options, Values, Violation};
use heardof_core::ir::schedule;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Machine, Sort};
use std::time::Duration;

const DEFAULT_VALUES: usize = 2;

/// The most phases of an exhaustive search.
const MAX_PHASES: usize = 64;

/// The lengths of the random walks, in phases. Each gets the same time.
const WALK_PHASES: [usize; 4] = [3, 6, 12, 24];

/// What the command line has said about new runs and searches.
#[derive(Clone)]
pub struct Settings {
    pub n: Option<usize>,
    pub parameters: Vec<(String, Datum)>,
    pub values: Option<usize>,
    /// For one search.
    pub time: Duration,
}

impl Default for Settings {
    fn default() -> Settings {
        Settings { n: None, parameters: vec![], values: None, time: Duration::from_secs(10) }
    }
}

impl Settings {
    pub(crate) fn values(&self) -> usize {
        self.values.unwrap_or(DEFAULT_VALUES)
    }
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
    settings: &Settings,
    host: &dyn Host,
) -> Result<Found, CheckError> {
    let options = Options { values: Values::Fixed(settings.values()), ..Options::default() };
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
        counted(settings.values(), "value")
    );
    for phases in 1..=MAX_PHASES {
        let onward = match attempt(
            (Method::Exhaustive, phases),
            (settings.time / 2).saturating_sub(host.now() - start),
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
        match attempt((Method::Walks, phases), settings.time / 2 / WALK_PHASES.len() as u32) {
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

/// Runs `check` for the size of `first`. Of its parameters it keeps those that the command line has
/// fixed, and those whose values cannot be enumerated.
pub(crate) fn search_setups(
    (model, max_late): (&Model<'_>, Option<u8>),
    first: &SystemData,
    settings: &Settings,
    host: &dyn Host,
) -> Result<Found, CheckError> {
    let n = first.now.len();
    let kept = |(name, sort): (&str, &Sort)| {
        let value = schedule::given(&first.parameters).field(name)?;
        let parameter = (name.to_string(), value.clone());
        let is_enumerated = sort.has_roles() || !sort.has_text_or_map();
        (!is_enumerated || settings.parameters.contains(&parameter)).then_some(parameter)
    };
    let parameters = Vec::from_iter(model.parameters().into_iter().filter_map(kept));
    let fixed = String::from_iter(parameters.iter().map(|(name, it)| format!(", {name} = {it}")));

    let plan = Plan {
        options: Options { n: Some(n..=n), parameters, ..Plan::default().options },
        values: settings.values.map(Values::Fixed),
        time_limit: Some(settings.time),
        ..Plan::default()
    };
    let mut outcome = None;
    host.run_limited(settings.time, &mut |interrupt| {
        let monitor = Monitor::default().interrupted_by(interrupt);
        let has_time = || interrupt.raised().is_none();
        outcome = Some(plan.run((model, max_late), monitor, &|_| {}, &has_time));
    });

    let covered = match outcome.expect("the host calls the work") {
        Ok(checked) => match first_to_open(checked.diagnoses.iter()) {
            Some(found) => return Ok(Found::Violation(Box::new(found.violation.clone()))),
            None => format!("`check` says: {}", checked.summary()),
        },
        Err(CheckError::TooLarge { .. }) => {
            "No phase was searched completely for all inputs".into()
        }
        Err(error) => return Err(error),
    };
    Ok(Found::Nothing(format!(
        "No violation was found, from this setup or another with n = {n}{fixed}. {covered}."
    )))
}
