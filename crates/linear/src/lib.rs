//! Whether a history of concurrent calls is linearizable: as if each had happened at one moment
//! between its start and its end. This crate is internal, and has no stable API.
//!
//! Objects are independent, so each key is judged by itself [Herlihy, Wing, TOPLAS 1990, Theorem 1].
//!
//! | module | job |
//! |---|---|
//! | `call` | calls, their order, and what an object has to decide |
//! | `search` | the general search for an order |
//! | `part` | the first wrong answer, and the few calls that contradict it |
//! | [`register`], `zones`, [`text`], [`queue`], [`set`], [`counter`] | objects whose laws are known |
//! | [`opaque`], `object` | objects that can only be executed: a model's, and one in Rust |
//! | [`timed`] | a model's object on a log with a clock, and with timers |
//! | `arrival` | keeps the search to the order in which values are later seen |

mod arrival;
mod call;
pub mod counter;
mod object;
pub mod opaque;
mod part;
pub mod queue;
pub mod register;
mod search;
pub mod set;
pub mod text;
pub mod timed;
mod zones;

pub use call::{Budget, Call, Decision, NEVER};
pub use object::{Object, Operation, broken, is_linearizable};
pub use part::{Part, Sequential, explain};
