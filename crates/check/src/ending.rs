//! Tells the tools that do not explore runs whether the `#[safety]` predicates end every run.
//!
//! A predicate may exclude some runs, for example those in which a forged signature was accepted.
//! If it ends all runs of an initial configuration, any claim about later rounds is true for no
//! good reason. Proofs and induction cannot see that, so they ask the checker.

use crate::options::Options;
use crate::requirement::{Reason, Status};
use crate::run::{Monitor, assess};
use heardof_core::ir::SpecKind;
use heardof_core::machine::Machine;
use heardof_core::typed::{Effects, Spec};

const MAX_PROCESSES: usize = 3;
/// The budget for each size and value of the parameters.
const MAX_SUCCESSORS: u64 = 20_000;

/// The smallest number of processes for which the predicates end every run of some initial
/// configuration. This is a search in small systems within a fixed budget, so `None` does not show
/// that runs go on.
pub fn runs_end(machine: &dyn Machine) -> Option<usize> {
    let changing = Effects::STATE
        | Effects::OCCURRING_VALUES
        | Effects::ROUND
        | Effects::PHASE
        | Effects::COORDINATOR
        | Effects::PAST_KERNEL;
    let changes_in_a_run =
        |spec: &Spec| spec.kind == SpecKind::Safety && spec.function.effects().intersects(changing);
    if !machine.typed_program().is_ok_and(|typed| typed.specs.iter().any(changes_in_a_run)) {
        return None;
    }
    (1..=MAX_PROCESSES).find(|&n| {
        let options = Options {
            n: Some(n..=n),
            liveness: false,
            limit_asked: Some(MAX_SUCCESSORS),
            ..Options::default()
        };
        let requirements = assess(machine, &options, Monitor::default())
            .map(|assessment| assessment.requirements)
            .unwrap_or_default();
        requirements
            .iter()
            .any(|requirement| requirement.status == Status::Unknown(Reason::RunsEnd))
    })
}
