//! The Heard-Of model (CBS09), executable.
//!
//! Processes run in lock-step through communication-closed rounds: `send`, then `update` on what
//! was heard. An adversary chooses which processes each process hears. This crate is the semantics
//! and nothing else: no third-party dependency, no clock, no thread, no socket.
//!
//! The crate has two layers. The model is what an algorithm and a running node use:
//!
//! * [`process`]: the traits an algorithm implements; [`mailbox`], [`context`]: what its functions
//!   see
//! * [`system`], [`heard_of`]: what its specification sees
//! * [`value`], [`datum`]: typed and untyped values; [`lockstep`]: execution
//!
//! The tools' representation is built on the model, which does not use it:
//!
//! * [`spec`], [`describe`](mod@describe): how the attributes register an algorithm; [`ir`]: the
//!   algorithm as data
//! * [`program`]: the evaluator; [`machine`]: one interface to compiled code and to the evaluator
//! * [`trace`]: recordings and their replay
//!
//! CBS09: B. Charron-Bost, A. Schiper: The Heard-Of model. Distributed Computing 22(1), 2009.

pub mod canonical;
#[doc(hidden)]
pub mod collections;
pub mod context;
pub mod datum;
#[doc(hidden)]
pub mod declarations;
pub mod describe;
mod drawn;
mod faults;
pub mod heard_of;
mod injected_bug;
pub mod ir;
pub mod lockstep;
pub mod machine;
pub mod mailbox;
mod map;
mod parse;
mod pid;
pub mod process;
pub mod program;
mod semantics;
mod set;
#[doc(hidden)]
pub mod signatures;
pub mod spec;
pub mod system;
pub mod trace;
pub mod value;
mod word;

pub use context::Context;
pub use datum::{Bounds, Datum, Sort};
pub use describe::{Described, describe};
pub use heard_of::HeardOf;
#[doc(hidden)]
pub use ir::typed;
pub use machine::{Interpreted, Machine, Native};
pub use mailbox::{Mailbox, Outbox, Pool, broadcast, broadcast_some, each, silent, to, to_all};
pub use map::{Map, MapEntry};
pub use pid::{MAX_PROCESSES, Phase, Pid};
pub use process::{
    Faults, PooledVisitor, Process, Progress, Round, RoundVisitor, Rounds, State, Then,
};
pub use program::{Program, TextProcess};
pub use set::Set;
pub use system::System;
pub use value::{JoinSemilattice, OptionExt, Value, implies};
