//! The tests of the campaign.

mod meaning;
mod operations;
mod short;
