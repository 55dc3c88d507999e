//! Runs any algorithm as a service in your program. A [`Runtime`] is the handle of one process of a
//! cluster. Its methods return a [`Pending`] answer: `.await` it in async code, or
//! [`wait`](Pending::wait) for it in a thread.
//!
//! ```
//! use heardof_algorithms::StableLog;
//! use heardof_runtime::{Batch, Cluster, Runtime, TransportKind};
//!
//! # let reserved = heardof_net::reserve_addresses(1)?;
//! # let addresses = reserved.to_vec();
//! # let data = std::env::temp_dir().join(format!("heardof-{}", heardof_net::random_seed()));
//! let cluster = Cluster::local("demo", TransportKind::Tcp, addresses);
//! let builder = Runtime::<StableLog<Batch<String>>>::builder(cluster, 0);
//! let log = builder.storage(&data).new_cluster().start(()).wait()?; // Only at the first start.
//! let index = log.submit("hello".to_string()).wait()?;
//! assert_eq!(log.commands().wait()?, (index, "hello".to_string()));
//! # log.close().wait()?;
//! # std::fs::remove_dir_all(data)?;
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! | the algorithm | start it with | then call |
//! |---|---|---|
//! | runs for ever | [`Builder::start`] | [`request`](Runtime::request), [`outputs`](Runtime::outputs), [`read`](Runtime::read), [`wait_for`](Runtime::wait_for) |
//! | is a log of [`Batch`]es | [`Builder::start`] | also [`submit`](Runtime::submit), [`commands`](Runtime::commands), [`apply`](Runtime::apply), [`seal`](Runtime::seal) |
//! | is `Linearizable` | [`Builder::start`] | also [`call`](Runtime::call) |
//! | decides once | [`Builder::start_instances`] | [`propose`](Runtime::propose), [`certificate`](Runtime::certificate), [`release`](Runtime::release) |
//!
//! The example `ledger` is a chain of blocks that tolerates a Byzantine member.
//!
//! The process runs in a thread of its own. It reports only what is durable, if it has
//! [storage](Builder::storage).

mod applier;
mod batch;
mod batcher;
mod builder;
mod callers;
mod certificate;
mod commands;
mod decisions;
mod event;
mod halts;
mod handle;
mod inbox;
#[cfg(not(feature = "canaries"))]
mod injected_bug;
#[cfg(feature = "canaries")]
pub mod injected_bug;
mod instances;
mod long_lived;
mod notary;
mod outputs;
mod payload;
mod projection;
mod seal;
mod service;
#[cfg(any(test, feature = "canaries"))]
#[doc(hidden)]
pub mod simulation;
mod validator;
mod versions;

pub use batch::Batch;
pub use builder::Builder;
pub use certificate::{CertificateError, DecisionCertificate, Verifier};
pub use commands::Commands;
pub use event::Event;
pub use handle::{Instances, LongLived, Mode, Runtime};
pub use heardof_core::describe::Described;
pub use heardof_log::{Error, Pending, Refusal};
pub use heardof_net::{Cluster, NetError, Recovery, Refused, TransportKind};
pub use heardof_node::{Alarm, Health, Notice, Outdated, Unproved, UnprovedCause, Validity};
pub use outputs::Outputs;
pub use payload::Payload;
