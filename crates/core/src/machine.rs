//! One interface to an algorithm's meaning, for compiled code and IR alike.
//!
//! [`Native`] runs the compiled functions, [`Interpreted`] the IR. Every tool above speaks
//! [`Machine`], so a mutant of the IR can be checked like the original, and native code and IR can
//! be compared on the same inputs.

mod interpreted;
pub(crate) mod native;
pub mod wrapper;

pub use crate::semantics::{Compiled, Machine, Moment, Stuck, Subject};
pub use interpreted::Interpreted;
pub use native::Native;
