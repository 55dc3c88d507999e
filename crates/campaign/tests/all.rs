//! The tests of the campaign.

mod rewrites;
mod rustc;
mod short;
