//! The assumptions of a proof, as text and as JSON.
//!
//! Example: `assumed, enforced by the node: late messages are discarded`.

use crate::derived::FIXED_PARAMETERS;
use crate::registry::Entry;
use heardof_core::assumptions::{self, Assumption, Guarantee, Kind};
use heardof_core::ir::adversary::is_calm;
use heardof_core::ir::growth::{Growth, Place};
use heardof_explorer::report::is_conjunct;
use serde_json::{Value, json};
use std::collections::BTreeSet;

#[derive(Default)]
pub(crate) struct Assumptions {
    list: Vec<Assumption>,
    /// The calculations that fit for the stated sizes.
    slow: BTreeSet<Place>,
    /// The generated predicate that good phases have no late message and no restart.
    calm: Option<String>,
}

impl Assumptions {
    pub(crate) fn of(entry: &Entry) -> Assumptions {
        let typed = entry.program();
        // An object has neither messages nor processes.
        let mut list = match typed.source.is_object() {
            true => Vec::from_iter(assumptions::of_object(&typed)),
            false => assumptions::of_typed(&typed),
        };

        list.retain(|it| it.function.as_ref().is_none_or(|it| !is_conjunct(&typed.source, it)));

        // The proof is for an unknown object, so the text lacks the calculations of the real one.
        let objects = entry.components().iter().filter(|inner| inner.is_object());
        list.extend(objects.filter_map(|object| assumptions::of_object(&object.program())));

        // A service does not know the `--param` of a proof.
        for assumption in list.iter_mut().filter(|_| !entry.fixed().is_empty()) {
            if assumption.function.as_ref().is_some_and(|name| name.starts_with(FIXED_PARAMETERS)) {
                assumption.guarantee = Guarantee::NotGuaranteed;
            }
        }

        let calm = typed.specs.iter().find(|spec| is_calm(&spec.function.name));
        let calm = calm.map(|spec| spec.name.clone());
        Assumptions { list, slow: Growth::of(&typed).slow_places(), calm }
    }

    /// A line for each guarantee, and one for the numbers.
    pub(crate) fn lines(&self) -> Vec<String> {
        let (numbers, others): (Vec<_>, Vec<_>) =
            self.list.iter().partition(|assumption| assumption.kind == Kind::Numbers);
        let line = |guarantee: Guarantee| {
            let alike = others.iter().filter(|assumption| assumption.guarantee == guarantee);
            let statements = Vec::from_iter(alike.map(ToString::to_string)).join("; ");
            (!statements.is_empty()).then(|| format!("assumed, {guarantee}: {statements}"))
        };

        let guarantees = [Guarantee::Enforced, Guarantee::Checked, Guarantee::NotGuaranteed];
        let numbers = numbers.iter().map(|assumption| format!("assumed: {assumption}"));
        guarantees.into_iter().filter_map(line).chain(numbers).collect()
    }

    /// All of them on one line.
    pub(crate) fn summary(&self) -> String {
        let all = Vec::from_iter(self.list.iter().map(without_places)).join("; ");
        format!("all assumptions: {}", if all.is_empty() { "none" } else { &all })
    }

    /// Each assumption for a proof record. It omits the lines of numbers, which a comment moves.
    pub(crate) fn statements(&self) -> Vec<String> {
        let one = |assumption: &Assumption| {
            format!("{} ({})", without_places(assumption), assumption.guarantee)
        };

        // A node drops late messages, and never calls `restart`.
        let is_about_node = |assumption: &&Assumption| {
            assumption.kind != Kind::RestartLimit
                && (self.calm.is_none() || assumption.function != self.calm)
        };
        self.list.iter().filter(is_about_node).map(one).collect()
    }

    /// The field `assumptions` of `--json`.
    pub(crate) fn json(&self) -> Value {
        let one = |assumption: &Assumption| {
            json!({
                "kind": assumption.kind.to_string(),
                "function": assumption.function,
                "statement": assumption.to_string(),
                "guarantee": assumption.guarantee.to_string(),
            })
        };
        self.list.iter().map(one).collect()
    }

    /// The field `unbounded_numbers`.
    pub(crate) fn numbers_json(&self) -> Value {
        let one = |Place { line, function }: &Place| json!({ "function": function, "line": line });
        self.slow.iter().map(one).collect()
    }
}

fn without_places(assumption: &Assumption) -> String {
    assumption.to_string().split("; in ").next().unwrap_or_default().into()
}
