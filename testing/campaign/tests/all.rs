//! The tests of the campaign.

mod composed;
mod diagrams;
mod features;
mod observed;
mod ordinary;
mod phases;
mod probe;
mod ranks;
mod reductions;
mod reference;
mod renaming;
mod rewrites;
mod rustc;
mod short;
