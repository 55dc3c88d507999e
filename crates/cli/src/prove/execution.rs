//! Lets an execution veto a proof, and reports it as text and as JSON.
//!
//! The checker runs the flat algorithm, and shares neither formulas nor conditions with the prover.
//! If the prover has rewritten the rounds, the checker runs both forms, and the report counts the
//! runs of the written one.
//!
//! Example: `execution: no violation in a search (n = 1, 2, 3) and 4 runs of up to 300 rounds`.

use crate::Verdict;
use crate::deadline::detach;
use crate::registry::Entry;
use crate::show::program;
use crate::stage::stage;
use heardof_check::requirement::Reason;
use heardof_check::run::search::trial::{Trial, Tried};
use heardof_check::scope::counted;
use heardof_check::{CheckError, Violation};
use heardof_core::Interpreted;
use heardof_core::ir::components::with_claimed_contracts;
use heardof_core::ir::growth::Growth;
use heardof_core::machine::Stuck;
use heardof_prove::condition::Problem;
use heardof_prove::requirement::{Requirement, Status};
use serde_json::{Value, json};
use std::time::Duration;

/// The work for each condition of the proof, and the bounds of their sum.
const WORK_PER_CONDITION: Duration = Duration::from_millis(2);
const MIN_WORK: Duration = Duration::from_millis(150);
const MAX_WORK: Duration = Duration::from_secs(1);
/// The clock only guards against functions that take very long.
const MIN_TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) struct Execution {
    /// `None` if it gave no result in time.
    tried: Option<Tried>,
    /// If the result is not of the entry but of the written algorithm: the command that checks that.
    check_command: Option<String>,
}

impl Execution {
    /// Executes the entry from which `problem` was derived, and then the algorithm as it is written.
    pub(crate) fn of(entry: &Entry, problem: &Problem, timeout: Duration) -> Execution {
        // The proofs of the entry and of its object cover no larger numbers.
        let objects = entry.components().iter().filter(|part| part.is_object());
        let bits = objects.chain([entry]).filter_map(|it| Growth::of(&it.program()).sizes().inputs);
        let conditions = u32::try_from(problem.conditions.len()).unwrap_or(u32::MAX);
        let trial = Trial {
            budget: WORK_PER_CONDITION.saturating_mul(conditions).clamp(MIN_WORK, MAX_WORK),
            parameters: entry.fixed().to_vec(),
            input_bits: bits.min().unwrap_or(u64::BITS),
        };

        let timeout = timeout.max(MIN_TIMEOUT);
        let run = |algorithm| {
            let _stage = stage(&entry.name, "executing the algorithm", timeout);
            let (trial, machine) = (trial.clone(), Interpreted::new(algorithm));
            detach(move || trial.run(&machine)).recv_timeout(timeout).ok()
        };

        let tried = run(with_claimed_contracts(entry.machine.algorithm()));
        let of_entry = Execution { tried, check_command: None };
        match entry.written() {
            Some(written) if of_entry.verdict() == Verdict::Holds => Execution {
                tried: run(written.clone()),
                check_command: Some(format!("{} check {}", program(), entry.argument())),
            },
            _ => of_entry,
        }
    }

    /// The runs of the entry that fail, each with a command that shows it again.
    pub(crate) fn runs(&self, entry: &Entry) -> Vec<(Violation, String)> {
        let command = format!("{} prove {}", program(), entry.argument());
        let of_entry = self.tried.iter().filter(|_| self.check_command.is_none());
        let violations = of_entry.flat_map(|tried| &tried.violations);
        violations.map(|violation| (violation.clone(), command.clone())).collect()
    }

    /// The best verdict that remains possible.
    pub(crate) fn verdict(&self) -> Verdict {
        match &self.tried {
            Some(tried) if !tried.violations.is_empty() => Verdict::Violated,
            Some(tried) if !tried.has_deadlock && !tried.errors.iter().any(is_panic) => {
                Verdict::Holds
            }
            _ => Verdict::Undecided,
        }
    }

    /// Turns "proved" into "unknown" unless the execution agrees.
    pub(crate) fn withhold(&self, requirements: &mut [(&Requirement, Status)]) {
        for (_, status) in requirements {
            if *status == Status::Proved && self.verdict() != Verdict::Holds {
                *status = Status::Unknown("an execution does not confirm it".into());
            }
        }
    }

    /// The line of the report.
    pub(crate) fn text(&self) -> String {
        let Some(Tried { violations, exhausted, long_runs, errors, has_deadlock }) = &self.tried
        else {
            return "execution: no result in time, so the algorithm is NOT PROVED; raise --timeout"
                .into();
        };
        if let (Some(Violation { kind, property, run, .. }), Some(command)) =
            (violations.first(), &self.check_command)
        {
            return format!(
                "execution: a run with n = {} FAILS ({kind} `{property}`), so the algorithm is NOT PROVED; see `{command}`",
                run.n
            );
        }
        if !violations.is_empty() {
            return "execution: a run FAILS, so the algorithm is NOT PROVED".into();
        }
        if *has_deadlock {
            return format!("execution: {}, so the algorithm is NOT PROVED", Reason::Deadlock);
        }
        if let Some(panic) = errors.iter().find(|error| is_panic(error)) {
            return format!("execution: {panic}, so the algorithm is NOT PROVED");
        }

        let sizes = Vec::from_iter(exhausted.iter().map(usize::to_string)).join(", ");
        let search = (!sizes.is_empty()).then(|| format!("a search (n = {sizes})"));
        let walks = long_runs.iter().max().filter(|rounds| **rounds > 0).map(|rounds| {
            let runs = counted(long_runs.len(), "run");
            format!("{runs} of up to {}", counted(*rounds, "round"))
        });
        let parts = Vec::from_iter(search.into_iter().chain(walks)).join(" and ");
        let obstacle =
            errors.first().map_or(String::new(), |error| format!("; limited by: {error}"));
        match parts.is_empty() {
            true => format!("execution: NONE within its budget{obstacle}"),
            false => format!("execution: no violation in {parts}{obstacle}"),
        }
    }

    /// The field `execution` of `--json`.
    pub(crate) fn json(&self) -> Value {
        let tried = self.tried.clone().unwrap_or_default();
        json!({
            "verdict": self.verdict().word(),
            "timed_out": self.tried.is_none(),
            "exhaustive_sizes": tried.exhausted,
            "long_runs": tried.long_runs,
            "errors": Vec::from_iter(tried.errors.iter().map(ToString::to_string)),
        })
    }
}

/// Whether a function outside the rounds has panicked. The other errors are limits of the checker.
fn is_panic(error: &CheckError) -> bool {
    matches!(error, CheckError::Stuck { why, .. } if !matches!(why, Stuck::Sort(_) | Stuck::Native(_)))
}
