//! The types, functions and attributes of the language: the [prelude](crate::prelude) without the
//! problems.

pub use heardof_macros::{Data, State, native, problem, process, pure, round, spec};
pub use heardof_model::{
    Context, Faults, HeardOf, JoinSemilattice, Mailbox, Map, OptionExt, Outbox, Phase, Pid,
    Process, Progress, Round, Set, State, System, Then, Value, broadcast, broadcast_some, each,
    implies, silent, to, to_all,
};
