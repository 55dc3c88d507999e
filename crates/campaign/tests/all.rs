//! The tests of the campaign.

mod reductions;
mod rewrites;
mod rustc;
mod short;
