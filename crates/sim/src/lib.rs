//! Deterministic simulation: the real node and wire format, virtual time, one seed.
//!
//! ```text
//!     seed ──► Plan ──► World: nodes, network, clocks, processes, each with its faults ──► recordings ──► Oracle ──► verdict
//! ```
//!
//! * `plan`: how large the cluster is, what goes wrong and how long, drawn by a swarm: each seed has some kinds of faults and not others;
//! * `faults`, `network`, `clock`, `disk`: every kind of fault, with a knob and a unit test;
//! * `machine`: one process: node, application, clock and disk, from its start through crashes;
//! * `agenda`: what will happen to whom, and when;
//! * `run`: the storm, and then the calm in which whoever can has to decide;
//! * `oracle`: every run is executed again in lock-step, and has to be an execution of the model whose properties hold;
//! * `liveness`: who has to decide;
//! * `campaign`: many seeds, and the smallest run that fails;
//! * `traces`: one instance of a run, to be looked at.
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
