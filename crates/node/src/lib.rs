//! A node that runs the rounds of an algorithm over an asynchronous network, so that no process can
//! distinguish the run from lock-step. This crate is internal, and has no stable API.
//!
//! Sans-I/O: frames, expired timers and the time go in through `handle_*`; frames to send, timers
//! to arm and events come out through `poll_*`. There is no socket, clock, thread or file here, so
//! the same code runs under a driver and under a simulation.
//!
//! ```text
//!     frame ─────► handle_frame   ┐                    ┌ App::join, App::decided    (at once)
//!     timer ─────► handle_timer   ├─ [`Node`] ─────────┼ poll_output ───► records to write, outputs, alarms   (first)
//!     proposal ──► handle_propose │   └ `Instance` ×   ├ poll_transmit ─► frames                              (then)
//!     synced ────► handle_durable ┘     many thousands └ poll_timer ────► when to call handle_timer
//! ```
//!
//! After every `handle_*`, or after a batch of them, a driver first takes all outputs and makes the
//! records as durable as it promises. Only then does it take frames: **persist before send**.
//! `poll_transmit` asserts this order. With [`Config::park`], each instance waits for
//! [`Node::handle_durable`], so its state is durable before any message that depends on it is sent.
//! After a crash, [`storage::recover`] and [`Node::recover`] restore the instances.
//!
//! A node runs many instances at once. Each has a number that the cluster agrees on. One process
//! proposes an instance, and the others join when they receive a message for it: see [`App`]. An
//! instance costs a few hundred bytes, no thread and no system timer. It allocates no memory once
//! as many instances have finished as are live at once.
//!
//! A [long-lived](Node::long_lived) node runs one instance for ever instead, and its costs do not
//! grow with the state.
//!
//! Whatever the network does, each process sees an execution of the lock-step model:
//!
//! * a message counts only in its round: late ones are dropped, early ones are buffered within
//!   [`limits`];
//! * a round ends when `ready` allows it, when all processes were heard, at its deadline, or to
//!   catch up; never while `ready` returns `Block`. Skipped rounds are executed with the messages
//!   received so far;
//! * mailboxes are ordered by process id, so a replay sees the same one.
//!
//! If f processes may lie, a deadline starts only when n − f have reached the round, received
//! values are validated, and an instance that has its outputs stays to help.
//!
//! One mechanism is outside the model: an instance that has decided or halted **retires** and
//! answers stragglers with its decision. They report it as forwarded, and never write it into their
//! state. This needs agreement and irrevocability of the outputs; processes whose outputs are not
//! `Option`s never retire that way. The last [`Config::max_finished`] finished instances are
//! remembered.

mod admission;
mod app;
mod archive;
mod barrier;
pub mod bodies;
mod clock;
mod config;
mod coordinators;
mod counters;
mod decision;
pub mod detector;
pub mod disk;
mod early;
mod evidence;
pub mod faulty;
mod flow;
mod gather;
pub mod ghosts;
mod guard;
mod held;
mod hosted;
mod index;
#[cfg(not(feature = "canaries"))]
mod injected_bug;
#[cfg(feature = "canaries")]
pub mod injected_bug;
mod instance;
mod journal;
pub mod keeper;
mod large;
pub mod limits;
pub mod lineage;
mod links;
mod long_lived;
pub mod meter;
mod monitor;
mod node;
pub mod operations;
mod output;
mod pacemaker;
mod pacing;
mod premature;
pub mod proof;
pub mod proposer;
mod quorums;
pub mod redial;
mod resources;
mod screen;
mod send_queues;
mod shared;
mod signal;
mod slab;
mod stalls;
mod steady;
pub mod storage;
pub mod turn;
mod validation;
mod wheel;
pub mod wire;

pub use app::{App, Join, NoApp};
pub use config::{Config, ProposeError, RecoverError, StartError, Timing};
pub use counters::Counters;
pub use evidence::{Evidence, EvidenceError, Keys, Signature, statement_sort};
pub use guard::{Exclusion, Health, Notice};
pub use guard::{KeySupport, Provenance, agreed_stream, claims_append_only};
pub use hosted::{Engine, Hosted};
pub use instance::Status;
pub use long_lived::{Attempt, LongLived, Offer};
pub use monitor::{Monitor, Seen};
pub use node::Node;
pub use output::{Alarm, Output};
pub use proof::{Cause as UnprovedCause, Outdated, Unproved};
pub use screen::Judge;
pub use screen::Validity;
pub use steady::Steady;

/// The number of an instance in its cluster.
pub type InstanceId = u64;
