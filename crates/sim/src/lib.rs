//! Deterministic simulation: the real node and wire format, virtual time, one seed.
//!
//! ```text
//!     seed ──► Plan ──► World: nodes, network, clocks, processes, each with its faults ──► recordings ──► Oracle ──► verdict
//! ```
//!
//! * `plan`: how large the cluster is, what goes wrong and how long, drawn by a swarm: each seed has some kinds of faults and not others;
//! * `faults`, `network`, `clock`, `disk`: every kind of fault, with a knob and a unit test;
//! * `machine`: one process: node, application, clock and disk, from its start through crashes;
//! * `agenda`: the queue of future events;
//! * `run`: a period with faults, then a fault-free one in which the survivors have to decide if they can;
//! * `oracle`: every run is executed again in lock-step, and has to be an execution of the model whose properties hold;
//! * `liveness`: whether the survivors have to decide;
//! * `campaign`: many seeds, and the smallest run that fails;
//! * `traces`: one instance of a run as traces, for inspection.
//!
//! What a run does follows from its [`Plan`] alone: a seed that fails today fails tomorrow.

mod agenda;
pub mod campaign;
mod chance;
mod clock;
mod disk;
pub mod faults;
#[cfg(feature = "canaries")]
pub mod injected_bug;
#[cfg(not(feature = "canaries"))]
mod injected_bug;
mod liveness;
mod machine;
mod network;
pub mod oracle;
pub mod plan;
pub mod run;
mod task;
mod told;
mod traces;

pub use campaign::{Choices, Failure, Judged, Tally, What, campaign, judged, shrink};
pub use chance::Chance;
pub use faults::{FaultKind, FaultPlan};
pub use plan::{Plan, Swarm};
pub use traces::traces;

#[deprecated(note = "renamed to `FaultKind`")]
#[doc(hidden)]
pub use FaultKind as Kind;

#[deprecated(note = "renamed to `FaultPlan`")]
#[doc(hidden)]
pub use FaultPlan as Weather;
