//! The Heard-Of model (CBS09), executable. This crate is internal, and has no stable API.
//!
//! Processes run in lock-step through communication-closed rounds: `send`, then `update` on what
//! was heard. An adversary chooses which processes each process hears. This crate is the semantics
//! and nothing else: no third-party dependency, no clock, no thread, no socket.
//!
//! The model, re-exported from `heardof-model`, is what an algorithm and a running node use:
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
//! * [`assumptions`]: what a proof assumes of a running system
//!
//! CBS09: B. Charron-Bost, A. Schiper: The Heard-Of model. Distributed Computing 22(1), 2009.

pub mod assumptions;
pub mod coverage;
pub mod history;
pub mod ir;
pub mod lockstep;
pub mod machine;
pub mod program;
pub mod round;
mod semantics;
pub mod sequential;
pub mod trace;

pub use heardof_builtins::bugs;
pub use heardof_ir::describe::{self, Described, describe};
pub use heardof_ir::typed;
pub use heardof_model::{
    Bounds, Context, Datum, Faults, HeardOf, JoinSemilattice, MAX_PROCESSES, Mailbox, Map,
    OptionExt, Outbox, Phase, Pid, Pool, PooledVisitor, Process, Progress, Round, RoundVisitor,
    Rounds, Set, Sort, State, System, Then, Value, broadcast, broadcast_some, each, implies,
    phase_from_u64, phase_to_u64, silent, to, to_all,
};
pub use heardof_model::{
    canonical, collections, context, datum, declarations, heard_of, mailbox, named, object,
    process, roles, signatures, signatures_library, spec, system, value,
};
pub use machine::{Interpreted, Machine, Native};
pub use program::{Program, TextProcess};
