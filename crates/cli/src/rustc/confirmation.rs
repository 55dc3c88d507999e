//! What the comparison with the compiled file means for a verdict, as text and as JSON.
//!
//! For example, the last line of a proof ends with `; cross-checked with rustc`.

use super::error::Error;
use super::program::Program;
use crate::Verdict;
use crate::registry::Entry;
use heardof_check::scope::counted;
use heardof_compare::{Branch, Mismatch, Obstacle, Report};
use heardof_prove::requirement::{Requirement, Status};
use serde_json::{Value, json};

/// How many branches that never ran are printed. JSON has all.
const MAX_LISTED: usize = 12;

#[derive(Default)]
pub(crate) struct Confirmation {
    pub(super) outcome: Outcome,
    pub(super) is_demanded: bool,
}

#[derive(Default)]
pub(super) enum Outcome {
    /// The algorithm is built into this program, or the command makes no comparison.
    #[default]
    NoFile,
    Skipped,
    /// There is no success to confirm.
    NotNeeded,
    Agreed(Agreement),
    Failed(Error),
}

/// No call has differed.
pub(super) struct Agreement {
    pub(super) version: String,
    pub(super) report: Report,
    pub(super) program: Program,
}

impl Confirmation {
    /// The best verdict that remains possible.
    pub(crate) fn verdict(&self) -> Verdict {
        // No proof rests on native code, because it has no formula.
        let is_harmless =
            |(_, why): &(String, Obstacle)| *why == Obstacle::Native && !self.is_demanded;
        let stands = match &self.outcome {
            Outcome::NoFile | Outcome::Skipped | Outcome::NotNeeded => true,
            // As if rustc were missing, only `--rustc` insists on the whole file.
            Outcome::Agreed(Agreement { report, program, .. }) => {
                report.not_compared.iter().all(is_harmless)
                    && (program.pervasive.is_empty() || !self.is_demanded)
            }
            Outcome::Failed(error) => error.is_unavailable(),
        };
        if stands { Verdict::Holds } else { Verdict::Undecided }
    }

    /// Turns "proved" into "unknown" if the reading is in doubt.
    pub(crate) fn withhold(&self, requirements: &mut [(&Requirement, Status)]) {
        for (_, status) in requirements {
            if *status == Status::Proved && self.verdict() != Verdict::Holds {
                *status = Status::Unknown("the cross-check with rustc has not passed".into());
            }
        }
    }

    /// The first line of a report.
    pub(crate) fn heading(&self, entry: &Entry) -> String {
        match self.outcome {
            Outcome::Agreed(_) | Outcome::Failed(Error::Comparison(_)) => {
                entry.heading_as("read and compiled")
            }
            _ => entry.heading(),
        }
    }

    /// What the last line of a report ends with.
    pub(crate) fn summary(&self) -> String {
        Confirmation::summary_of([self])
    }

    /// The same for several algorithms.
    pub(crate) fn summary_of<'a>(all: impl IntoIterator<Item = &'a Confirmation>) -> String {
        let mut never_ran = None;
        let mut unconfirmed = None;
        for confirmation in all {
            match &confirmation.outcome {
                Outcome::NoFile => {}
                Outcome::NotNeeded => return String::new(),
                Outcome::Agreed(agreement) if agreement.is_complete() => {
                    *never_ran.get_or_insert(0) += agreement.report.never_ran.len();
                }
                // An objection to a later file matters more than a comparison that was not made.
                _ if confirmation.verdict() == Verdict::Holds => unconfirmed = Some(confirmation),
                _ => return confirmation.reservation(),
            }
        }
        if let Some(confirmation) = unconfirmed {
            return confirmation.reservation();
        }

        let except = match never_ran {
            None => return String::new(),
            Some(0) => String::new(),
            Some(1) => ", except for 1 branch that never ran".into(),
            Some(count) => format!(", except for {count} branches that never ran"),
        };
        format!("; cross-checked with rustc{except}")
    }

    /// The end of the last line if the reading is not confirmed.
    fn reservation(&self) -> String {
        let reason = match &self.outcome {
            Outcome::Skipped => "skipped by --no-rustc",
            Outcome::Failed(_) if self.mismatch().is_some() => "the compiled code DIFFERS",
            Outcome::Failed(Error::Rejected(_)) => "it REJECTS the file",
            Outcome::Failed(error) if error.is_unavailable() => "no comparison is possible here",
            Outcome::Agreed(agreement) if !agreement.program.pervasive.is_empty() => {
                "an import or an `impl` was left out"
            }
            _ => "the comparison is incomplete",
        };
        format!("; NOT cross-checked with rustc: {reason}")
    }

    /// The lines above the last, each with its line feed.
    pub(crate) fn text(&self) -> String {
        match &self.outcome {
            Outcome::NoFile | Outcome::NotNeeded => String::new(),
            Outcome::Skipped => "rustc: skipped (--no-rustc)\n".into(),
            Outcome::Agreed(agreement) => agreement.lines().join("\n") + "\n",
            Outcome::Failed(_) if let Some(mismatch) = self.mismatch() => format!(
                "DEFECT OF HEARDOF: {mismatch}\nHeardof has misread the file, so its verdicts do \
                 not apply. Write this code in another way, and please report it.\n"
            ),
            Outcome::Failed(error) => format!("rustc: {error}\n"),
        }
    }

    /// The field `rustc` of `--json`.
    pub(crate) fn json(&self) -> Value {
        let error = match &self.outcome {
            Outcome::NoFile => return Value::Null,
            Outcome::Skipped => return json!({ "status": "skipped" }),
            Outcome::NotNeeded => return json!({ "status": "not_run" }),
            Outcome::Agreed(agreement) => return agreement.json(),
            Outcome::Failed(error) => error,
        };

        let mismatch = self.mismatch().map(|Mismatch { subject, arguments, compiled, evaluated, .. }| {
            json!({ "subject": subject, "arguments": arguments, "compiled": compiled, "evaluated": evaluated })
        });
        let status = match error {
            _ if mismatch.is_some() => "mismatch",
            _ if error.is_unavailable() => "unavailable",
            Error::Rejected(_) => "rejected",
            _ => "incomplete",
        };
        json!({ "status": status, "reason": error.to_string(), "mismatch": mismatch })
    }

    fn mismatch(&self) -> Option<&Mismatch> {
        match &self.outcome {
            Outcome::Failed(Error::Comparison(heardof_compare::Error::Mismatch(found))) => {
                Some(found)
            }
            _ => None,
        }
    }
}

impl Agreement {
    fn is_complete(&self) -> bool {
        self.report.not_compared.is_empty() && self.program.pervasive.is_empty()
    }

    fn lines(&self) -> Vec<String> {
        let Report { functions, calls, branches, ran, never_ran, not_compared, .. } = &self.report;
        let mut lines = vec![format!(
            "rustc: {} of {} agree with the compiled file; {ran} of {branches} branches ran",
            counted(*calls, "call"),
            counted(*functions, "function")
        )];

        for Branch { function, at, way, .. } in never_ran.iter().take(MAX_LISTED) {
            lines.push(format!("never ran: {way} at {}:{}, in `{function}`", at.line, at.column));
        }
        if never_ran.len() > MAX_LISTED {
            lines.push(format!(
                "never ran: {} more; --json lists all",
                never_ran.len() - MAX_LISTED
            ));
        }
        lines.extend(
            not_compared.iter().map(|(name, why)| format!("not compared: `{name}`: {why}")),
        );
        if !self.program.left_out.is_empty() {
            let places = self.program.left_out.join(", ");
            lines.push(format!(
                "not compiled (beside the algorithm, and in need of other crates): {places}"
            ));
        }
        if !self.program.pervasive.is_empty() {
            lines.push(format!(
                "help: without {}, a method may mean something else; give the algorithm a file \
                 that needs no other crate",
                self.program.pervasive.join(", ")
            ));
        }
        lines
    }

    fn json(&self) -> Value {
        let Agreement { version, report, program } = self;
        let branch = |Branch { function, at, way, .. }: &Branch| json!({ "function": function, "line": at.line, "column": at.column, "branch": way.to_string() });
        let function =
            |(name, why): &(String, Obstacle)| json!({ "function": name, "why": why.to_string() });
        json!({
            "status": if self.is_complete() { "confirmed" } else { "incomplete" },
            "version": version,
            "cached": program.was_cached,
            "functions": report.functions,
            "calls": report.calls,
            "skipped_calls": report.skipped,
            "branches": report.branches,
            "branches_run": report.ran,
            "branches_by_solver": report.solved,
            "never_ran": report.never_ran.iter().map(branch).collect::<Value>(),
            "not_compared": report.not_compared.iter().map(function).collect::<Value>(),
            "left_out": program.left_out,
        })
    }
}
