//! The systems that a check explores: numbers of processes, parameters, faulty processes and inputs.
//!
//! Example: with n = 6 and t = 1, Byzantine Ben-Or has two cases, without and with a Byzantine process, of seven and six input vectors.

use crate::coordinators::schedules;
use crate::fault::{Fault, faults};
use crate::inputs::{Inputs, within_limit};
use crate::options::{CheckError, Options, parameters, requests};
use crate::text::Facts;
use heardof_core::datum::Bounds;
use heardof_core::{Datum, Machine};

/// A system to explore.
#[derive(Clone)]
pub(crate) struct Size {
    pub(crate) n: usize,
    pub(crate) parameters: Datum,
    pub(crate) phases: usize,
    pub(crate) fault: Fault,
    pub(crate) requests: Vec<Datum>,
}

/// A system and its initial configurations.
pub(crate) struct Case {
    pub(crate) size: Size,
    pub(crate) inputs: Inputs,
}

/// The admissible parameters for `n`. That there are none is an error only if the caller asked for this size.
pub(crate) fn admissible(machine: &dyn Machine, facts: &Facts, options: &Options, n: usize) -> Result<Vec<Datum>, CheckError> {
    match parameters(machine, facts, options, n) {
        Err(CheckError::NoParameters { .. }) if options.n.is_none() => Ok(vec![]),
        other => other,
    }
}

/// One case for each choice of faulty processes.
pub(crate) fn cases(
    machine: &dyn Machine,
    facts: &Facts,
    options: &Options,
    n: usize,
    parameters: &Datum,
) -> Result<Vec<Case>, CheckError> {
    let a = machine.algorithm();
    let phases = options.phases(a, n);
    let bounds = Bounds { n, values: options.values.count(n), phases, nat: n };
    let requests = requests(a, facts, &bounds)?;
    let (mut cases, mut total) = (vec![], 0);
    for parameters in &schedules(a, facts, n, parameters, phases)? {
        let apart = facts.told_apart(machine, n, parameters, 0, if facts.uses_round { phases } else { 1 });
        let apart = apart.map_err(|why| CheckError::Stuck { function: "coordinator".into(), why })?;
        for fault in faults(machine, facts, parameters, &bounds, apart)? {
            let inputs = Inputs::new(&a.input, &bounds, apart, fault.byzantine)?;
            total = within_limit((total + inputs.len()) as u128, n)?;
            cases.push(Case { size: Size { n, parameters: parameters.clone(), phases, fault, requests: requests.clone() }, inputs });
        }
    }
    Ok(cases)
}
