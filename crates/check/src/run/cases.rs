//! The systems that a check explores: numbers of processes, parameters, faulty processes and
//! inputs.
//!
//! Example: with n = 6 and t = 1, Byzantine Ben-Or has two cases, without and with a Byzantine
//! process, of seven and six input vectors.

use crate::coordinators::schedules;
use crate::domain::Widened;
use crate::fault::{Fault, faults};
use crate::inputs::{Inputs, values_of, within_limit};
use crate::options::{CheckError, Options, parameters, requests};
use crate::roles::Groups;
use crate::text::Facts;
use heardof_core::{Bounds, Datum, Machine};

/// A system to explore.
#[derive(Clone)]
pub(crate) struct Size {
    pub(crate) n: usize,
    pub(crate) parameters: Datum,
    pub(crate) phases: usize,
    pub(crate) fault: Fault,
    /// The ranges of the values in forged messages.
    pub(crate) bounds: Bounds,
    pub(crate) requests: Vec<Datum>,
}

/// A system and its initial configurations.
pub(crate) struct Case {
    pub(crate) size: Size,
    pub(crate) inputs: Inputs,
}

/// The admissible parameters for `n`. That there are none is an error only if the caller asked for
/// this size.
pub(crate) fn admissible(
    machine: &dyn Machine,
    facts: &Facts,
    options: &Options,
    n: usize,
) -> Result<Vec<Datum>, CheckError> {
    match parameters(machine, facts, options, n) {
        Err(CheckError::NoParameters { .. })
            if options.n.is_none() || facts.widened == Widened::Parameters =>
        {
            Ok(vec![])
        }
        other => other,
    }
}

/// The values that each input takes.
pub(crate) fn input_values(
    machine: &dyn Machine,
    facts: &Facts,
    bounds: &Bounds,
) -> Result<Vec<Datum>, CheckError> {
    let sort = &machine.algorithm().input;
    Ok(facts.widen(values_of("inputs", sort, bounds)?, sort, bounds))
}

/// The processes that must not be renamed at the start, as a mask.
fn apart(
    machine: &dyn Machine,
    facts: &Facts,
    n: usize,
    parameters: &Datum,
    phases: usize,
) -> Result<u64, CheckError> {
    let apart = facts.fixed_at_start(machine, n, parameters, phases);
    apart.map_err(|why| CheckError::Stuck { function: "coordinator".into(), why })
}

/// One system for each choice of faulty processes, the fewest first.
pub(crate) fn systems(
    machine: &dyn Machine,
    facts: &Facts,
    options: &Options,
    n: usize,
    parameters: &Datum,
) -> Result<Vec<Size>, CheckError> {
    let phases = options.phases(machine.algorithm(), n);
    let (bounds, apart) =
        (options.bounds(n, phases), apart(machine, facts, n, parameters, phases)?);
    let requests = requests(machine.algorithm(), facts, &bounds)?;
    let size = |fault| Size {
        n,
        parameters: parameters.clone(),
        phases,
        fault,
        bounds: bounds.clone(),
        requests: requests.clone(),
    };
    Ok(faults(machine, facts, parameters, &bounds, apart)?.into_iter().map(size).collect())
}

/// The [`systems`] of every sequence of coordinators, with their initial configurations.
pub(crate) fn cases(
    machine: &dyn Machine,
    facts: &Facts,
    options: &Options,
    n: usize,
    parameters: &Datum,
) -> Result<Vec<Case>, CheckError> {
    let (a, mut cases, mut total) = (machine.algorithm(), vec![], 0);
    let phases = options.phases(a, n);
    for parameters in &schedules(a, facts, n, parameters, phases)? {
        let apart = apart(machine, facts, n, parameters, phases)?;
        for size in systems(machine, facts, options, n, parameters)? {
            let values = input_values(machine, facts, &size.bounds)?;
            let inputs =
                Inputs::of(values, &Groups::of(parameters, n), apart, size.fault.byzantine)?;
            total = within_limit((total + inputs.len()) as u128, n)?;
            cases.push(Case { size, inputs });
        }
    }
    Ok(cases)
}
