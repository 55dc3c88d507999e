//! The Heard-Of model: what an algorithm needs to compile. It has no dependency and does no I/O.
//!
//! * [`process`]: the traits that an algorithm implements
//! * [`components`]: algorithms inside others
//! * [`mailbox`], [`context`]: what its functions see
//! * [`system`], [`heard_of`]: what its specification sees
//! * [`value`], [`datum`]: typed and untyped values
//! * [`spec`], [`registration`], [`ir`]: how the attributes hand it to the tools
//!
//! The stable paths of these items are in `heardof` and `heardof-core`.

// `ir/sample.rs` is also compiled in the tests of other crates.
#[cfg(test)]
extern crate self as heardof_model;

mod arguments;
pub mod canonical;
#[doc(hidden)]
pub mod collections;
pub mod components;
pub mod context;
pub mod datum;
#[doc(hidden)]
pub mod declarations;
mod drawn;
pub mod fallback;
mod faults;
pub mod heard_of;
pub mod ir;
pub mod mailbox;
mod map;
#[doc(hidden)]
pub mod native;
mod parse;
mod pid;
pub mod process;
pub mod registration;
#[doc(hidden)]
pub mod roles;
#[doc(hidden)]
pub mod set;
#[doc(hidden)]
pub mod signatures;
pub mod spec;
#[doc(hidden)]
pub mod standard;
mod stuck;
pub mod system;
pub mod value;
#[doc(hidden)]
pub mod word;

pub use arguments::{Moment, Subject};
pub use context::Context;
pub use datum::{Bounds, Datum, Sort};
pub use heard_of::HeardOf;
pub use mailbox::{Mailbox, Outbox, Pool, broadcast, broadcast_some, each, silent, to, to_all};
pub use map::{Map, MapEntry};
pub use pid::{MAX_PROCESSES, Phase, Pid};
pub use process::{
    Faults, PooledVisitor, Process, Progress, Round, RoundVisitor, Rounds, State, Then,
};
pub use set::Set;
pub use stuck::Stuck;
pub use system::System;
pub use value::{JoinSemilattice, OptionExt, Value, implies};
