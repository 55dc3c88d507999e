//! What a verdict says of the properties that hold only in lock-step.
//!
//! Example: ``only in lock-step: agreement (unless you claim that `decision` is irrevocable)``

use crate::registry::Entry;
use heardof_core::ir::transfer::LockStepOnly;
use serde_json::{Value, json};

const MAX_COLUMNS: usize = 100;

fn properties(entry: &Entry) -> Vec<LockStepOnly> {
    // Every replica of an object takes the same steps.
    if entry.machine.algorithm().is_object() { vec![] } else { LockStepOnly::all(&entry.program()) }
}

pub(crate) fn names(entry: &Entry) -> Vec<String> {
    properties(entry).into_iter().map(|property| property.name).collect()
}

/// The field `lock_step_only` of `--json`.
pub(crate) fn json(entry: &Entry) -> Value {
    let one =
        |it: LockStepOnly| json!({ "name": it.name, "reason": it.reason, "missing": it.missing });
    properties(entry).into_iter().map(one).collect()
}

/// One line with its end, or nothing if all properties transfer.
pub(crate) fn line(entry: &Entry) -> String {
    let mut all = properties(entry);
    // Those of the order only serve the proof, so they are the first to be left out.
    let order = entry.machine.algorithm().linearization_order().unwrap_or_default();
    all.sort_by_key(|it| (order.contains(&it.name.as_str()), it.missing.is_empty()));
    let Some(first) = all.first() else { return String::new() };

    let claims = first.missing.join(" and ");
    let hint = (!claims.is_empty()).then(|| format!(" (unless you claim that {claims})"));
    let text = |shown: usize, hint: &str| {
        let others = String::from_iter(all[1..shown].iter().map(|it| format!(", {}", it.name)));
        let rest = match all.len() - shown {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        format!("only in lock-step: {}{hint}{others}{rest}", first.name)
    };

    let hinted = hint.map(|hint| text(all.len(), &hint));
    let mut forms = hinted.into_iter().chain((1..=all.len()).rev().map(|shown| text(shown, "")));
    forms.find(|form| form.chars().count() <= MAX_COLUMNS).unwrap_or_else(|| text(1, "")) + "\n"
}
