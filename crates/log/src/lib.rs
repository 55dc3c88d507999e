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
//! let log = Log::<Inventory>::open(config).await?;
//! let left = log.propose(Command::Reserve { item: "chair".into(), count: 2 }).await?;
//! let chairs = log.read(|inventory| inventory.stock.get("chair").copied()).await?;
//! # Ok(())
//! # }
//! ```
//!
//! Each answer is one that a single copy of the state could have given, at a moment between
//! question and answer (linearizability).
//!
//! A state that keeps its own storage implements [`DiskState`]. [`Log::submit_once`] retries a
//! command safely, and [`Log::subscribe`] follows the applied ones. [`Builder`] has the settings
//! beyond a [`Config`], such as [your own algorithm](Builder::ordered_by) for the order of commands.
//!
//! A server that speaks a protocol of its own on its sockets implements [`StateMachine`] and
//! [`Protocol`] instead, and calls [`run()`].
//!
//! | module | has |
//! |---|---|
//! | `handle` | [`Log`]: typed commands and answers, from any thread |
//! | `encoding` | the bytes of typed commands and snapshots |
//! | `run` | the life of a replica: its start, its epochs, its end; restores and recoveries |
//! | [`server`] | its connections. A follower that is behind is served in `server/serving.rs` |
//! | [`replica`] | its part in the log, without I/O |
//! | `ordering`, `segment` | an algorithm in the place of the built-in slots, and the segments that it runs in |
//! | `disk`, [`journal`] | what it stores |
//! | `activity` | finds a replica that hangs in its state |
//! | `directory`, `progress` | where the other replicas are, and how far |
//! | `cluster`, `standing` | the identity of the cluster, and the place of a data directory in it |
//! | `environment`, `fs`, `network` | the traits behind which the operating system is; `simulation` implements them, too |
//! | `testing` | the test kit for your state, with the cargo feature of that name |
//! | `cluster_file`, `import` | a configuration and commands that come from a runtime |
//! | [`admin`] | requests of an operator |
//! | `operation`, `backup` | what a handle or an operator asks of a running replica; the file of a backup |

mod activity;
pub mod admin;
mod backup;
pub mod batch;
mod builder;
mod cluster;
mod config;
mod disk;
mod elapsed;
mod encoding;
mod erased;
mod error;
pub mod events;
mod handle;
mod hex;
#[cfg(feature = "canaries")]
pub mod injected_bug;
#[cfg(not(feature = "canaries"))]
mod injected_bug;
pub mod journal;
mod machine;
mod message;
mod metrics;
mod obstacle;
mod operation;
mod ordering;
mod platform;
mod progress;
pub mod replica;
mod run;
pub mod server;
#[doc(hidden)]
pub mod shared;
#[cfg(any(test, feature = "testing"))]
#[doc(hidden)]
pub mod simulation;
pub mod snapshot;
#[cfg(feature = "sqlite")]
pub mod sqlite;

pub use activity::Hang;
pub use backup::{Backup, BackupError};
pub use batch::{Batch, MAX_COMMAND};
pub use builder::Builder;
pub use cluster::ClusterId;
pub use cluster::directory::{Location, identity};
pub use cluster::formats::{Formats, Release, UnknownRelease};
pub use cluster::members::{Member, Members};
pub use config::{Config, Setup, certificate_names};
pub use disk::Disk;
pub use events::Event;
pub use handle::{
    Answers, Applied, Replicated, Request, RequestError, RequestId, Subscription, SubscriptionError,
};
pub use handle::{Commit, Damaged, DiskSnapshot, DiskState, OnDisk, StorageError};
pub use handle::{
    Entry, Error, LocalReplica, Log, MAX_PROPOSAL, MAX_QUEUED, Pending, State, Status, Watch,
};
pub use handle::{Operation, is_read_abandoned};
pub use heardof_net::{Address, SharedThread};
pub use heardof_node::{Unproved, UnprovedCause};
pub use machine::{
    Fault, Frozen, FrozenDigest, SnapshotReader, SnapshotWriter, StateMachine, TakePiece,
};
pub use metrics::{Metrics, Sample};
pub use operation::OperationError;
pub use ordering::{Batches, Ordering};
pub use progress::{Health, Progress, Role};
pub use replica::{
    Answered, Begun, ForwardReason, Incarnations, Past, Replica, VOTES, Vote, WINDOW,
};
pub use run::{Copies, Inspection, RestoreError, Restored};
pub use run::{Start, join, recover, run, run_as};
pub use server::{Embedded, Figures, Protocol, ReplicaHandle, Requests, Server, Wait, Wake};
#[cfg(any(test, feature = "testing"))]
#[doc(inline)]
pub use simulation::testing;

/// Identifies the version of the log. Replicas with another fingerprint are refused.
pub fn fingerprint() -> u64 {
    heardof_core::trace::fingerprint::<heardof_algorithms_log::SlotVoting<Batch>>("log 3")
}
