//! The declarations of ordinary Rust around an algorithm, such as `impl Ballot: fn max ( .. )`.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};

/// The declarations that may decide what the names of an algorithm mean. Only proof records read
/// them, so all values are equal: an algorithm is the same in other surroundings.
#[derive(Clone, Default, Eq, Debug)]
pub struct Surroundings(pub BTreeSet<String>);

impl PartialEq for Surroundings {
    fn eq(&self, _: &Surroundings) -> bool {
        true
    }
}

impl Hash for Surroundings {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
