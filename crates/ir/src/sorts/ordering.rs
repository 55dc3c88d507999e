//! `Ordering` and `Reverse` of `std::cmp`. A type of the algorithm with such a name hides them.
//!
//! Example: the first `a.cmp(&b)` or `Ordering::Less` declares `enum Ordering`. `Reverse(key)` has
//! the type of `key`; the expansion of the operation around it removes it.

use super::{Inference, Inferred};
use heardof_model::Sort;

pub(crate) const ORDERING: &str = "Ordering";
pub(crate) const REVERSE: &str = "Reverse";
pub(crate) const VARIANTS: [&str; 3] = ["Less", "Equal", "Greater"];

impl Inference<'_> {
    /// Declares the `Ordering` of std, unless the name is taken. Returns whether it has that name.
    pub(super) fn declare_ordering(&mut self) -> bool {
        let sort = Sort::Enum(ORDERING, VARIANTS.map(|name| (name, vec![])).into());
        *self.structs.entry(ORDERING.into()).or_insert_with(|| sort.clone()) == sort
            && !self.methods.iter().any(|method| method.starts_with("Ordering::"))
    }

    /// Fails if an operation on the `Ordering` of std could be confused with the user's.
    pub(super) fn needs_ordering(&mut self) -> Inferred<()> {
        if self.declare_ordering() {
            return Ok(());
        }
        self.fail("two different types are called `Ordering`; give yours another name")
    }
}
