//! The intermediate representation (IR): an algorithm as data, and the analyses of it.
//!
//! [`describe`](crate::describe()) returns an [`Algorithm`], the input format of the tools.
//! [`text`] prints and parses it, and [`sorts`] infers its types.

pub use heardof_ir::{
    adversary, calls, components, explain, growth, inflow, lifetime, objects, schedule,
    size_limits, sorts, transfer, typed,
};
pub use heardof_model::ir::*;

#[cfg(test)]
#[path = "../../model/src/ir/sample.rs"]
pub(crate) mod sample;
