//! The tests of the campaign.

mod meaning;
mod rewrites;
mod rustc;
mod short;
