//! Tells `check --induction` whether the `#[safety]` predicates end every run.
//!
//! A predicate may exclude some runs, for example those in which a forged signature was accepted.
//! If it ends all runs of an initial configuration, any claim about later rounds is true for no
//! good reason. Induction cannot see that, so it explores runs.

use crate::ViolationKind;
use crate::options::{CheckError, MAX_N, Options};
use crate::requirement::{Reason, Status};
use crate::run::{Monitor, assess};
use heardof_core::ir::SpecKind;
use heardof_core::machine::Machine;
use heardof_core::typed::{Effects, Spec};

/// Larger systems are searched only until one has a run.
const MAX_PROCESSES: usize = 3;
/// The budget for each size and value of the parameters.
const MAX_SUCCESSORS: u64 = 20_000;

/// The smallest number of processes for which the predicates end every run of some initial
/// configuration. This is a search in small systems within a fixed budget, so `None` does not show
/// that runs go on.
pub(crate) fn runs_end(machine: &dyn Machine) -> Option<usize> {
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

    let mut has_run = false;
    // The sizes at which runs begin, but none completes a phase.
    let mut cut_short = vec![];
    for n in 1..=MAX_N {
        if has_run && n > MAX_PROCESSES {
            break;
        }

        let options = Options {
            n: Some(n..=n),
            liveness: false,
            limit_asked: Some(MAX_SUCCESSORS),
            ..Options::default()
        };
        let found = match assess(machine, &options, Monitor::default()) {
            Ok(found) => found,
            Err(CheckError::TooLarge { .. }) if n > MAX_PROCESSES => break,
            Err(_) => continue,
        };
        let has = |reason| {
            let status = Status::Unknown(reason);
            found.requirements.iter().any(|requirement| requirement.status == status)
        };
        if has(Reason::RunsEnd) {
            return Some(n);
        }
        if has(Reason::Incomplete) && n >= MAX_PROCESSES {
            break;
        }

        let begins = found.report.figures.iter().any(|figures| figures.successors > 0);
        let is_vacuous = has(Reason::NoRuns)
            || found
                .report
                .violations
                .iter()
                .any(|violation| violation.kind == ViolationKind::Vacuous);
        has_run |= begins && !is_vacuous;
        cut_short.extend((begins && is_vacuous).then_some(n));
    }

    // The smallest sizes alone may just be too small for the predicates.
    (!has_run && cut_short.len() >= MAX_PROCESSES).then(|| cut_short[0])
}
