//! The result for each marked function, as JSON.
//!
//! Example: `{"name": "agreement", "mark": "property", "verdict": "holds", ..}`.

use crate::counterexample::run_json;
use crate::registry::Entry;
use heardof_check::{Assessment, Counterexample, Requirement};
use heardof_core::ir::SpecKind;
use heardof_explorer::report::stopped;
use serde_json::{Value, json};

/// Adds the fields `requirements`, `bounds`, `cuts`, `exhaustive` and `stopped` to the result of
/// an algorithm.
pub(crate) fn add_json<R>(result: &mut Value, entry: &Entry, assessment: &Assessment<R>) {
    let run_json = |run: &Counterexample| run_json(entry.machine.algorithm(), run);
    let one = |requirement: &Requirement| {
        let Requirement { name, kind, status, .. } = requirement;
        let reason = requirement.explanation();
        let mut out = json!({ "name": name, "mark": kind.mark(), "verdict": status.word(), "reason": reason });
        if *kind == SpecKind::Sometimes {
            out["witness"] = requirement.witness.as_ref().map_or(Value::Null, run_json);
        }
        if let Some(scope) = &requirement.scope {
            out["bounds"] = super::bounds::to_json(scope);
        }
        if let Some(run) = &requirement.stall {
            out["stall"] = run_json(run);
        }
        if let Some((file, at)) = entry.place(name) {
            (out["file"], out["line"], out["column"]) =
                (json!(file), json!(at.line), json!(at.column));
        }
        out
    };
    result["requirements"] = assessment.requirements.iter().map(one).collect();
    result["lock_step_only"] = crate::lock_step::json(entry);
    result["bounds"] = super::bounds::to_json(&assessment.scope);
    result["cuts"] = super::bounds::cuts_json(&assessment.cuts);
    let is_unbounded =
        assessment.scope.iter().all(|scope| scope.phases.is_none() && scope.all_parameters);
    result["exhaustive"] =
        json!(is_unbounded && !assessment.scope.is_empty() && assessment.incomplete.is_none());
    result["stopped"] = json!(
        assessment
            .incomplete
            .as_ref()
            .map(|incomplete| json!({ "n": incomplete.n, "reason": stopped(incomplete) }))
    );
}
