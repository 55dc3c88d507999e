//! Why a claim is false: the values of its quantifiers, and the comparisons that fail.
//!
//! The formula is followed from the top into the parts that decide its value. The evaluator computes
//! every value, so this module has no semantics of its own. Each fact is an expression of the explorer,
//! and is evaluated as such before it is printed.
//!
//! ```text
//! i = p0, j = p2
//! `p0.log[..2] == p2.log[..2]` is false: [0, 2] and [0, 1] differ at index 1: 2 and 1
//! ```

mod code;
mod difference;
mod fact;
mod scope;
mod source;
mod walk;
mod written;

use crate::expression::Systems;
use fact::Judge;
use heardof_core::Pid;
use heardof_core::ir::Algorithm;
use heardof_core::machine::{Interpreted, Machine, Subject};
use heardof_core::system::SystemData;
use scope::Scope;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// So many facts and values are shown.
const MAX_FACTS: usize = 8;
const MAX_VALUES: usize = 12;

/// Fields of processes, or of the object.
type Reads = BTreeSet<(Pid, &'static str)>;

#[derive(Clone, PartialEq, Debug, Default)]
pub struct Reason {
    /// The variables of the source that the facts stand for: `i = p0`.
    values: Vec<String>,
    /// Together they make the claim false.
    facts: Vec<String>,
    /// What the values and the facts are computed from.
    pub(super) reads: Reads,
}

impl Reason {
    /// `None` unless the function `spec` has a text, and is false of this state or step. `machine`
    /// is what the tools run for the `written` algorithm. If the run ends in a loop, `lap` has the
    /// states of that loop.
    pub fn new(
        written: &Algorithm,
        machine: &dyn Machine,
        spec: usize,
        subject: Subject<'_>,
        lap: &[&SystemData],
    ) -> Option<Reason> {
        // The history of the clients explains `linearizable`.
        if machine.algorithm().linearizable() == Some(spec) {
            return None;
        }

        let systems = match subject {
            Subject::Step(old, now) => Systems { old: Some(old), now, sets: None },
            Subject::State(now) => Systems { old: None, now, sets: None },
            _ => return None,
        };
        let text = Interpreted::of(machine);
        let program = text.program().ok()?;
        let spec = &program.typed().specs[spec];
        let mut scope = Scope::new(program, &spec.function.params, subject)?;

        let length = written.rounds.len();
        let lap = Vec::from_iter(lap.iter().copied().filter(|it| it.round.is_multiple_of(length)));
        let formula = match written.is_object() {
            true => written::of_object(&mut scope, spec, systems)?,
            false => written::of_starved_process(&mut scope, (program, spec), &lap).or(spec
                .function
                .body
                .as_ref()
                .ok())?,
        };
        let found = walk::why_false(scope, formula)?;

        let unexplained =
            if found.facts.is_empty() { found.reads.clone() } else { found.unprinted };
        let facts = Judge { written, machine, systems }.confirmed(found.facts, unexplained);

        let facts = facts.iter().map(ToString::to_string).collect();
        let mut reason = Reason { values: found.values, facts, reads: found.reads };
        for (items, most) in [(&mut reason.values, MAX_VALUES), (&mut reason.facts, MAX_FACTS)] {
            let rest = items.drain(most.min(items.len())..).count();
            items.extend((rest > 0).then(|| format!("and {rest} more")));
        }
        Some(reason)
    }

    /// The values on one line, and a line for each fact. Code stands between backticks.
    pub fn lines(&self) -> Vec<String> {
        let values = (!self.values.is_empty()).then(|| self.values.join(", "));
        values.into_iter().chain(self.facts.iter().cloned()).collect()
    }

    pub fn has_facts(&self) -> bool {
        !self.facts.is_empty()
    }

    pub fn reads_field(&self, field: &str) -> bool {
        self.reads.iter().any(|(_, name)| *name == field)
    }

    /// The field `why` of `--json`.
    pub fn json(&self) -> Value {
        let read = |(p, field): &(Pid, &str)| json!({ "process": p.index(), "field": field });
        json!({
            "values": self.values,
            "facts": self.facts,
            "reads": Vec::from_iter(self.reads.iter().map(read)),
        })
    }
}
