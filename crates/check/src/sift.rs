//! Which state functions are false in a reachable state: all of them in one exploration, without
//! the runs that show it.
//!
//! Worked example: the campaign asks which of its generated claims hold. A counterexample for each
//! of the others would cost more than the exploration.

use crate::explore::{Broken, Halt, Reach, explore};
use crate::judge::Judge;
use crate::options::{CheckError, Options};
use crate::run::cases::{Case, Size, admissible, cases};
use crate::run::{facts, rules, too_large};
use crate::step::{Setting, Stepper};
use heardof_core::machine::{Interpreted, Machine};
use std::collections::BTreeSet;

/// What was found.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Sifted {
    /// States looked at, up to renaming.
    pub states: u64,
    /// The numbers, in [`Algorithm::specs`](heardof_core::ir::Algorithm::specs), of invariants and
    /// properties with a reachable violation.
    pub violated: BTreeSet<usize>,
}

/// Explores everything within `options` and says which invariants and properties do not hold of it.
///
/// # Errors
/// Where the algorithm is outside of what the checker covers, or too large for the limits of
/// `options`.
pub fn sift(machine: &dyn Machine, options: &Options) -> Result<Sifted, CheckError> {
    if let Some(explored) = crate::coordinators::explored_machine(machine)? {
        return sift(&explored, options);
    }
    options.validate()?;
    let a = machine.algorithm();
    let facts = facts(machine, options);
    let text = Interpreted::of(machine);
    let rules = rules(&text, None, 0)?;
    let mut sifted = Sifted::default();
    let (sizes, mut all) = (options.sizes(machine, &facts, true)?, vec![]);
    for n in sizes.clone() {
        for parameters in admissible(machine, &facts, options, n)? {
            all.extend(cases(machine, &facts, options, n, &parameters)?);
        }
    }
    if all.is_empty() {
        return Err(CheckError::NoParameters { n: *sizes.end() });
    }
    for Case { size: Size { n, parameters, phases, fault, bounds, requests }, inputs } in all {
        let set = Setting {
            machine,
            text: &text,
            facts: &facts,
            n,
            parameters: &parameters,
            phases,
            fault: &fault,
            bounds: &bounds,
            requests: &requests,
            origin: None,
        };
        let mut stepper = Stepper::new(set);
        let mut judge = Judge::new(&text);
        let reach = Reach {
            rounds: phases * a.rounds.len(),
            depth: None,
            states: options.limit_states,
            hurry: false,
            goals_only: false,
            budget: None,
        };
        for inputs in inputs.iter() {
            let explored = explore(&mut stepper, &mut judge, &rules, &inputs, reach);
            let explored =
                Halt::poll(&stepper).and(explored).map_err(|halt| too_large(a, n, halt))?;
            let Some(explored) = explored else { continue };
            sifted.states += explored.states.len() as u64;
            sifted.violated.extend(
                explored
                    .found
                    .iter()
                    .filter_map(|f| if let Broken::Spec(k) = f.what { Some(k) } else { None }),
            );
        }
    }
    Ok(sifted)
}
