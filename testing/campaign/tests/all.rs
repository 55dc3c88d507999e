//! The tests of the campaign.

mod ordinary;
mod reductions;
mod reference;
mod rewrites;
mod rustc;
mod short;
