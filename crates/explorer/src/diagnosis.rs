//! Makes a violation readable: the same for the terminal, `--json`, pages and the explorer.
//!
//! ```text
//!   violation ──scenario::shrink──► violation ──► Reason ──► Outline
//! ```
//!
//! Example: two servers of Raft have committed different entries. The [`Reason`] names them and the
//! index, and the [`Outline`] has the steps that have led to their logs and commit indices.
//!
//! No verdict depends on this module. But an explanation is a claim too, so each fact of a reason
//! is evaluated as it is printed, and the steps of an outline are executed.

mod causes;
pub(crate) mod notes;
mod outboxes;
mod outline;
mod reason;
mod scene;
mod short_run;

pub(crate) use causes::predicates_read_coins;
pub use causes::{Causes, Message};
pub use outboxes::outboxes;
pub use outline::{Outline, OutlineError, Step};
pub use reason::Reason;

use heardof_check::Violation;
use heardof_core::ir::Algorithm;
use heardof_core::machine::Machine;

/// A violation with all that a view says about it.
#[derive(Clone, PartialEq, Debug)]
pub struct Diagnosis {
    /// Its run has no needless fault.
    pub violation: Violation,
    pub reason: Option<Reason>,
    pub outline: Result<Outline, OutlineError>,
    /// What the violation does not mean.
    pub notes: Vec<String>,
}

impl Diagnosis {
    /// Explains `violation` as it is. [`Diagnosis::new`] first removes its needless faults.
    pub(crate) fn of(
        written: &Algorithm,
        machine: &dyn Machine,
        mut violation: Violation,
    ) -> Diagnosis {
        if let Some((_, why)) = violation.run.stuck.as_ref().filter(|_| written.is_object()) {
            violation.explanation = format!("the object panics: {why}");
        }

        let specs = &machine.algorithm().specs;
        let spec = specs.iter().position(|spec| spec.name == violation.property);

        let states = &violation.run.path.states;
        let lap = Vec::from_iter(violation.loop_start.iter().flat_map(|start| &states[*start..]));
        let reason = spec.and_then(|spec| {
            Reason::new(written, machine, spec, violation.run.subject(specs[spec].speaks)?, &lap)
        });
        let outline = Outline::of_violation(machine, &violation, reason.as_ref());
        let notes = notes::notes(machine, &violation);
        Diagnosis { violation, reason, outline, notes }
    }

    /// The lines of the reason, then the notes.
    pub fn remarks(&self) -> Vec<String> {
        let notes = self.notes.iter().map(|note| format!("note: {note}"));
        self.reason.iter().flat_map(Reason::lines).chain(notes).collect()
    }
}

#[cfg(test)]
mod tests;
