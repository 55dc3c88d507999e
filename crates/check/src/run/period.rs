//! TEMP
use crate::text::Facts;
use heardof_core::ir::Algorithm;
pub(super) fn period(_a: &Algorithm, _facts: &Facts, _n: usize) -> Option<usize> {
    None
}
pub(super) fn predicates_are_timeless(_a: &Algorithm) -> bool {
    true
}
