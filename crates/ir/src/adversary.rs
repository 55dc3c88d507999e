//! Late messages and restarts, as further choices of the adversary.
//!
//! An algorithm only declares them, and a node runs it as it is written. [`extended`] returns the
//! algorithm that checker, prover and explorer take instead. It is an ordinary one, in which the
//! request of a process also carries the adversary's [`Choices`] for that process and round:
//!
//! ```text
//! send:    to each q, the late message chosen for q if (q, message) is in the history,
//!          else what the written `send` gives
//! update:  adds what the written `send` gives to the history, runs the written `update`,
//!          and then `restart`, if that was chosen
//! ```
//!
//! A property of steps is judged on the round and on the restart by themselves: see `steps`.
//!
//! Two rules cannot be written in the language, so each tool applies them itself: no step leads to a
//! state that violates one of the [`Extension::limits`], and a round that [`is_calm`] constrains has
//! neither late messages nor restarts. The reasons are in `docs/reasons/adversary.md`.

mod declared;
mod extension;
mod fields;
mod rewrite;
mod silence;
mod steps;
mod supported;

pub(crate) use declared::{declare, uncalled};
pub use extension::{Choices, Extension, given_request, is_calm, is_hidden, visible};
pub use fields::counting_limits;
pub use heardof_model::ir::reserved::RESTART;
pub(crate) use steps::{AFTER, with_written_properties};
pub use steps::{BETWEEN, before_restart, is_earlier_value, overwritten};

use crate::sorts::{SortError, Ty, spec_parameters};
use crate::typed::{Function, Spec, Typed};
use heardof_model::ir::{Adversary, Algorithm, SpecKind, SpecText};

/// Whether [`extended`] changes `algorithm`. No verdict may come from such an algorithm.
pub fn needs_extension(algorithm: &Algorithm) -> bool {
    lacks_choices(algorithm) || silence::is_needed(algorithm)
}

/// Whether `algorithm` declares late messages or restarts, and is not a result of [`extended`].
pub fn lacks_choices(algorithm: &Algorithm) -> bool {
    algorithm.adversary.is_some() && Extension::of(algorithm).is_none()
}

/// The algorithm with the adversary's choices, and without answers of halted processes; `None` if it
/// needs neither. Its components are flat, because their contracts were proved without these faults.
///
/// # Errors
/// If it combines late messages or restarts with something that the tools do not support.
pub fn extended(algorithm: &Algorithm) -> Result<Option<Algorithm>, SortError> {
    if silence::is_needed(algorithm) {
        let silent = silence::added(algorithm)?;
        return Ok(Some(extended(&silent)?.unwrap_or(silent)));
    } else if !lacks_choices(algorithm) {
        return Ok(None);
    }

    let declared = Adversary::of(algorithm);
    let typed = Typed::new(algorithm)?;
    let watchers = steps::Watchers::of(&typed, &declared);
    supported::check(&typed, &declared, &watchers)?;
    rewrite::extended(&typed, declared, watchers).map(Some)
}

/// The algorithm for runs with at most `count` late messages, still to be [`extended`].
///
/// If it does not declare late messages, its invariants and its termination were written for runs
/// without them. Then it keeps only its properties, unless it has none.
pub fn with_late_messages(algorithm: &Algorithm, count: u8) -> Algorithm {
    let mut result = algorithm.clone();
    let mut declared = Adversary::of(algorithm);

    if !declared.is_late {
        let has_property = algorithm.specs.iter().any(|spec| spec.kind == SpecKind::Property);
        let is_kept = |spec: &SpecText| match spec.kind {
            SpecKind::Invariant(_) | SpecKind::Lemma { .. } => !has_property,
            SpecKind::Liveness { .. }
            | SpecKind::Progress { .. }
            | SpecKind::Termination
            | SpecKind::TerminationOfEach
            | SpecKind::Fair { .. }
            | SpecKind::Rank { .. } => false,
            SpecKind::Initial
            | SpecKind::Resilience
            | SpecKind::Safety
            | SpecKind::Property
            | SpecKind::Sometimes
            | SpecKind::RestartLimit
            | SpecKind::Helper => true,
        };
        result.specs.retain(is_kept);

        // The types of helpers may depend on these functions, so they stay as helpers.
        for spec in algorithm.specs.iter().filter(|spec| !is_kept(spec)) {
            let types = spec_parameters(spec.speaks, &Ty::of(&algorithm.parameters));
            let name = format!("$adversary.unchecked{}::{}", result.functions.len(), spec.name);
            result.functions.push(uncalled(spec.function.clone(), name, &types, &Ty::Bool));
        }
    }

    declared.is_late = true;
    declared.max_late = Some(count);
    result.adversary = Some(declared);
    result
}

/// Whether `algorithm` declares late messages.
pub fn has_late_messages(algorithm: &Algorithm) -> bool {
    Adversary::of(algorithm).is_late
}

/// The function `restart`, if it is written. It returns `()` and the new state.
pub fn restart(typed: &Typed) -> Option<&Function> {
    typed.helpers.iter().find(|helper| helper.name == RESTART)
}

/// Makes the tools take `algorithm` as a node runs it. That serves to compare its functions with
/// compiled code, and never gives a verdict.
pub fn forget_declaration(algorithm: &mut Algorithm) {
    algorithm.adversary = None;
}

/// The names of the marked functions that read a `#[sent]` field. A node leaves it empty, so they
/// need not hold of its runs.
pub fn about_histories(typed: &Typed) -> Vec<String> {
    let declared = Adversary::of(&typed.source);
    if declared.histories.is_empty() {
        return vec![];
    }

    let is_history = |name: &str| declared.histories.iter().any(|(_, field)| field == name);
    let reads_history = |spec: &&Spec| {
        let bodies = typed.reachable([&spec.function]);
        bodies.iter().any(|body| body.any(&|e| fields::mentions_field(typed, e, &is_history)))
    };
    typed.specs.iter().filter(reads_history).map(|spec| spec.name.clone()).collect()
}
