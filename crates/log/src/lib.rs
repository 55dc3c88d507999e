//! A replicated log to embed in a program: every replica executes the same commands in the same
//! order, so all hold the same state.
//!
//! ```text
//!   your code ──propose──► [`Log`] ──► a slot of the log, decided by a majority ──► [`State::apply`] on every replica ──► answer
//!   your code ──read─────► [`Log`] ──► asks a majority how far the log is       ──► your closure on the local state
//! ```
//!
//! A state and its commands are ordinary types with `serde`. A handle works from async code of any
//! runtime (`.await`) and from threads (`.wait()`):
//!
//! ```no_run
//! use heardof_log::{Config, Entry, Log, State};
//! use serde::{Deserialize, Serialize};
//! use std::collections::BTreeMap;
//!
//! #[derive(Clone, Default, Serialize, Deserialize)]
//! struct Inventory {
//!     stock: BTreeMap<String, u32>,
//! }
//!
//! #[derive(Serialize, Deserialize)]
//! enum Command {
//!     Add { item: String, count: u32 },
//!     Reserve { item: String, count: u32 },
//! }
//!
//! impl State for Inventory {
//!     type Command = Command;
//!     type Answer = Result<u32, String>;
//!     fn apply(&mut self, command: Command, _entry: &Entry) -> Result<u32, String> {
//!         match command {
//!             Command::Add { item, count } => {
//!                 let stock = self.stock.entry(item).or_default();
//!                 *stock += count;
//!                 Ok(*stock)
//!             }
//!             Command::Reserve { item, count } => {
//!                 let stock = self.stock.get_mut(&item).ok_or("no such item")?;
//!                 *stock = stock.checked_sub(count).ok_or("not enough in stock")?;
//!                 Ok(*stock)
//!             }
//!         }
//!     }
//! }
//!
//! # async fn service() -> Result<(), heardof_log::Error> {
//! let addresses = |port: u16| (port..port + 3).map(|port| ([127, 0, 0, 1], port).into()).collect();
//! let mut config = Config::new(0, addresses(7100), addresses(7200));
//! config.storage = Some("data".into());
//! let log = Log::<Inventory>::open(config).await?; // The first start needs HEARDOF_NEW_CLUSTER=1.
//! let left = log.propose(Command::Reserve { item: "chair".into(), count: 2 }).await?;
//! let chairs = log.read(|inventory| inventory.stock.get("chair").copied()).await?;
//! # Ok(())
//! # }
//! ```
//!
//! Each answer is one that a single copy of the state could have given, at a moment between
//! question and answer (linearizability).
//!
//! # Where to look
//!
//! | to | use |
//! |---|---|
//! | start a replica | [`Log::open`] with a [`Config`]; [`Builder`] for further settings; [`Start`] to join a cluster |
//! | define the state | [`State`] in memory; [`DiskState`] with its own storage; the module `sqlite` |
//! | replicate a proved `Sequential` object | [`Proved`], [`Named`] |
//! | write and read | [`Log::propose`], [`Log::read`], [`Error`] |
//! | act when a deadline passes | [`State::due`], [`State::on_timer`], [`Log::read_timed`] |
//! | learn the index of a command | [`Entry::index`], [`WithReceipts`] |
//! | retry a command safely | [`Log::submit_once`], [`RequestId`] |
//! | follow the applied commands | [`Log::subscribe`] |
//! | monitor it | [`Status`], [`Health`], [`Metrics`], [`Event`] |
//! | operate a cluster from outside | [`admin`], [`Backup`] |
//! | order the commands with your own algorithm | [`Builder::ordered_by`], [`Ordering`] |
//! | test your state under faults | the module `testing` |
//! | speak your own protocol on its sockets | [`StateMachine`], [`Protocol`], [`run()`] |
//!
//! The modules `sqlite` and `testing` need the cargo features of their names.

mod activity;
pub mod admin;
mod apply;
mod backup;
mod batch;
mod builder;
mod cluster;
mod config;
mod deployment;
mod disk;
mod elapsed;
mod encoding;
mod erased;
mod error;
mod events;
mod handle;
mod injected_bug;
#[doc(hidden)]
pub mod internal;
mod journal;
mod machine;
mod message;
mod meters;
mod metrics;
mod note;
mod object;
mod obstacle;
mod operation;
mod ordering;
mod platform;
mod program_id;
mod progress;
mod remedies;
mod replica;
mod request;
mod run;
mod secret;
mod server;
#[cfg(any(test, feature = "testing"))]
#[cfg_attr(not(test), allow(dead_code, reason = "`testing` injects only some of the faults"))]
#[cfg_attr(not(feature = "canaries"), allow(unreachable_pub, reason = "the canaries use it"))]
mod simulation;
mod snapshot;
#[cfg(feature = "sqlite")]
pub mod sqlite;
mod state;
mod stored;
mod strings;

pub use activity::Hang;
pub use apply::executor::Replicated;
pub use backup::{Backup, BackupError};
pub use batch::MAX_COMMAND;
pub use builder::Builder;
pub use cluster::ClusterId;
pub use cluster::directory::{Location, identity};
pub use cluster::formats::{Formats, Release, UnknownRelease};
pub use cluster::members::{Member, Members};
pub use cluster::probation::RunningCluster;
pub use config::{Config, Setup};
pub use events::{Event, Level};
pub use handle::{Applied, LocalReplica, Log, MAX_QUEUED, Operation, Stale, Status, Subscription};
pub use handle::{Steps, Watch, is_read_abandoned};
pub use heardof_net::{Address, NetError, Served, SharedThread};
pub use heardof_node::{Unproved, UnprovedCause};
pub use machine::{
    Fault, Frozen, FrozenDigest, SnapshotReader, SnapshotWriter, StateMachine, TakePiece,
};
pub use meters::Histogram;
pub use metrics::{Metrics, Sample};
pub use object::{Named, ObjectError, Proved};
pub use operation::OperationError;
pub use ordering::{Batches, Ordering};
pub use program_id::{ProgramId, ProgramStatus};
pub use progress::{Health, Progress, Role};
pub use request::Request;
pub use request::error::{Error, Refusal, RequestError, SubscriptionError};
pub use request::pending::Pending;
pub use request::request_id::RequestId;
pub use run::{Copies, Inspection, RestoreError, Restored, Start, run};
pub use server::{Denial, Embedded, Figures, Protocol, ReplicaHandle, Requests, Wait, Wake};
#[cfg(any(test, feature = "testing"))]
pub use simulation::testing;
pub use state::command::MAX_PROPOSAL;
pub use state::disk_state::{
    Commit, Damaged, DiskSnapshot, DiskState, OnDisk, StorageError, ViewOnDisk,
};
pub use state::receipt::{Receipt, WithReceipts};
pub use state::{Answers, Entry, State};

/// Identifies the version of the log. Replicas with another fingerprint are refused.
fn fingerprint() -> u64 {
    heardof_core::trace::fingerprint::<heardof_algorithms_log::SlotVoting<batch::Batch>>("log 3")
}
