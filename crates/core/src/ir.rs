//! The intermediate representation (IR): an algorithm as data, and the analyses of it.
//!
//! [`describe`](crate::describe()) returns an [`Algorithm`], the stable input format of the tools.
//! [`text`] prints and parses it, and [`sorts`] infers its types.

#[doc(hidden)]
pub use heardof_ir::{adversary, calls, components, growth, objects, schedule, typed};
pub use heardof_ir::{explain, lifetime, sorts, transfer, widths};
pub use heardof_model::ir::*;

#[deprecated(note = "moved to `machine::interpreted`")]
#[doc(hidden)]
pub use crate::machine::interpreted as interp;

#[deprecated(note = "renamed to `SpecKind`")]
#[doc(hidden)]
pub use SpecKind as Kind;

#[deprecated(note = "renamed to `ExprNode`")]
#[doc(hidden)]
pub use ExprNode as Node;

#[cfg(test)]
#[path = "../../model/src/ir/sample.rs"]
pub(crate) mod sample;
