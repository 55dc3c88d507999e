//! The members that a text calls on the user's types, and that have no text themselves.
//!
//! Example: `p.log.last_term()` calls `Log::last_term`, which only inference can tell. The reader
//! asks for these members, and translates them before it checks the algorithm.

use super::Inference;
use heardof_model::ir::Algorithm;

/// A method or the `default` of a struct or an enum.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct MissingMember {
    /// The name of the type.
    pub owner: String,
    /// The name of the function.
    pub name: String,
}

/// The missing methods whose receivers inference can type. Their results may lead to more.
pub(crate) fn methods(algorithm: &Algorithm) -> Vec<MissingMember> {
    let mut inference = Inference::new(algorithm);
    inference.passed = Some(vec![]);
    let is_complete = inference.all(algorithm).is_ok();

    // `settle` guesses the receivers that stay unknown, as they do after a missing method. Its
    // other errors are reported when the algorithm is assembled.
    if is_complete && inference.resolution.missing.is_empty() {
        inference.passed = None;
        inference.settle().ok();
    }
    inference.resolution.missing
}
