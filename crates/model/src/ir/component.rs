//! An algorithm inside another one, such as `LastVoting` as the component `Agree` of a commit.

use super::{Algorithm, Sort};
use std::ops::Range;

/// A component in its place. The rounds of the outer algorithm contain a copy of its code.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Component {
    /// The type that implements `Component` or `Copies`.
    pub name: String,
    /// The field that holds its state.
    pub field: String,
    /// The sort of the keys of copies.
    pub key: Option<Sort>,
    /// Its positions in the phase.
    pub rounds: Range<usize>,
    /// The algorithm that runs there.
    pub algorithm: Algorithm,
}

impl Component {
    /// The name in the IR of a function that the user writes for it: `Agree::input`.
    pub fn member(&self, function: &str) -> String {
        format!("{}::{function}", self.name)
    }

    /// Whether its requests come from its function `request`, and not from the application.
    pub fn has_own_requests(&self, outer: &Algorithm) -> bool {
        self.can_have_own_requests(outer) && outer.function(&self.member("request")).is_some()
    }

    /// Whether its requests have a type that the application cannot supply.
    pub fn can_have_own_requests(&self, outer: &Algorithm) -> bool {
        self.key.is_none() && ![&Sort::Unit, &outer.request].contains(&&self.algorithm.request)
    }
}

impl Algorithm {
    /// The components whose contracts its proof may use. Its late messages and restarts also hit its
    /// components, whose proofs do not cover that.
    pub fn contracted_components(&self) -> &[Component] {
        if self.adversary.is_some() { &[] } else { &self.components }
    }
}
