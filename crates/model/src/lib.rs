//! The Heard-Of model: what an algorithm needs to compile. It has no dependency and does no I/O.
//! This crate is internal, and has no stable API.
//!
//! * [`process`]: the traits that an algorithm implements
//! * [`components`]: algorithms inside others
//! * [`mailbox`], [`context`]: what its functions see
//! * [`system`], [`heard_of`]: what its specification sees
//! * [`value`], [`datum`]: typed and untyped values; [`named`]: how they are stored with names
//! * [`spec`], [`object`], [`registration`], [`ir`]: how the attributes hand it to the tools

// `ir/sample.rs` is also compiled in the tests of other crates.
#[cfg(test)]
extern crate self as heardof_model;

mod arguments;
pub mod canonical;
pub mod collections;
pub mod components;
pub mod context;
pub mod datum;
pub mod declarations;
mod drawn;
pub mod fallback;
mod faults;
pub mod heard_of;
pub mod ir;
pub mod mailbox;
mod map;
pub mod native;
pub mod object;
mod parse;
mod pid;
pub mod process;
pub mod registration;
pub mod roles;
pub mod set;
pub mod signatures;
pub mod spec;
pub mod standard;
mod stuck;
pub mod system;
pub mod value;
pub mod word;

pub use arguments::{Moment, Subject};
pub use context::Context;
pub use datum::{Bounds, Datum, Sort};
pub use heard_of::HeardOf;
pub use mailbox::{Mailbox, Outbox, Pool, broadcast, broadcast_some, each, silent, to, to_all};
pub use map::{Map, MapEntry};
pub use pid::{MAX_PROCESSES, Phase, Pid, phase_from_u64, phase_to_u64};
pub use process::{
    Faults, PooledVisitor, Process, Progress, Round, RoundVisitor, Rounds, State, Then,
};
pub use set::Set;
pub use stuck::Stuck;
pub use system::System;
pub use value::{JoinSemilattice, OptionExt, Value, implies, named};
