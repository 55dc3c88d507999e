//! What `prove` adds for an algorithm with late messages or restarts.
//!
//! Example: a failed proof suggests `#[sent(Ask)]` if no invariant can restrict the late messages of
//! `Ask`.

use crate::Failure;
use crate::registry::{Entry, Registry};
use heardof_compare::{Counterpart, Options, Panics, compare};
use heardof_core::ir::adversary::{Extension, has_late_messages, is_hidden};
use heardof_core::ir::components::is_generated;
use std::time::Duration;

/// See [`Options::samples`].
const SAMPLES: usize = 168;
/// See [`vacuity_timeout`].
const VACUITY_TIMEOUT: Duration = Duration::from_secs(1);

/// The extension runs on the evaluator, so the written functions are compared with compiled code
/// first. Code without overflow checks has no defined result to compare with.
pub(crate) fn compare_compiled(registry: &Registry, entry: &Entry) -> Result<(), Failure> {
    if !entry.is_compiled || registry.wraps() {
        return Ok(());
    }

    let options = Options { samples: SAMPLES, panics: Panics::Any, solver: None };
    match compare(&entry.program(), Counterpart::Linked(&*entry.machine), &options) {
        Ok(_) => Ok(()),
        Err(error) => Err(Failure::usage(format!("{} cannot be proved: {error}", entry.name))),
    }
}

/// The advice after a failed proof, if the history of some round has no name.
pub(crate) fn history_advice(entry: &Entry) -> Option<String> {
    let algorithm = entry.machine.algorithm();
    let extension = Extension::of(algorithm)?;
    let rounds = algorithm.rounds.iter().zip(extension.histories());
    let unnamed = rounds.filter(|(round, field)| is_hidden(field) && !is_generated(&round.name));
    let unnamed = Vec::from_iter(unnamed.map(|(round, _)| round.name.as_str()));

    let round = match unnamed[..] {
        [] => return None,
        [only] => only,
        _ => "ROUND",
    };
    Some(format!(
        "help: the proof must allow any late message in `{}`; to restrict them, add a field such as \
         `#[sent({round})] pub sent: Set<(Pid, Message)>`, and state in an invariant what it holds. A \
         service refuses its data after a new field; `--infer --write` needs none",
        unnamed.join("`, `")
    ))
}

/// The timeout of the test for vacuity. The model of a history is a table over all parts of a
/// message, so a search that does not succeed at once uses all its time for each set of hypotheses.
pub(crate) fn vacuity_timeout(entry: &Entry, timeout: Duration) -> Duration {
    if has_late_messages(entry.machine.algorithm()) {
        timeout.min(VACUITY_TIMEOUT)
    } else {
        timeout
    }
}
