//! Deterministic simulation: the real node and wire format, virtual time, one seed. This crate is
//! internal, and has no stable API.
//!
//! ```text
//!     seed ──► Plan ──► World: nodes, network, clocks, processes, each with its faults ──► recordings ──► Oracle ──► verdict
//! ```
//!
//! * `plan`: how large the cluster is, what goes wrong and how long, drawn by a swarm: each seed
//!   has some kinds of faults and not others;
//! * `faults`, `network`, `clock`, `disk`: every kind of fault, with a knob and a unit test. The
//!   disk holds the node's own log file;
//! * `machine`: one process: node, application, clock and disk, from its start through crashes;
//! * `adversary`, `faulty`: faulty members and altered messages;
//! * `keys`: signatures;
//! * `choices`: the inputs, parameters and faulty members that a run is drawn with;
//! * `service`, `durability`: the same for a long-lived algorithm, and the check that a restart
//!   keeps what was reported;
//! * `requests`: what applications ask of the algorithm;
//! * `history`: the calls and answers of a `Linearizable` algorithm, judged in real time;
//! * `conditions`, `log_output`, `workload`, `lock_step`: what lasts after the faults, and the
//!   progress that the clients of a log expect then;
//! * `agenda`: the queue of future events;
//! * `run`: a period with faults, then a fault-free one in which the survivors have to decide if
//!   they can;
//! * `oracle`: every run is executed again in lock-step, and has to be an execution of the model
//!   whose properties hold;
//! * `liveness`: whether the survivors have to decide;
//! * `campaign`: many seeds, and the smallest run that fails;
//! * `coverage`: how much the runs have tested;
//! * `traces`: one instance of a run as traces, for inspection;
//! * `platform`: the virtual operating system on which the log and the runtime are simulated.
//!
//! What a run does follows from its [`Plan`] alone: a seed that fails today fails tomorrow.

mod adversary;
mod agenda;
mod caller;
pub mod campaign;
mod chance;
mod choices;
mod clock;
mod conditions;
mod coverage;
mod disk;
mod durability;
pub mod faults;
mod faulty;
mod history;
#[cfg(feature = "canaries")]
pub mod injected_bug;
#[cfg(not(feature = "canaries"))]
mod injected_bug;
mod keys;
mod liveness;
mod lock_step;
mod log_output;
mod machine;
mod network;
pub mod oracle;
mod plan;
pub mod platform;
mod requests;
mod rotation;
pub mod run;
mod service;
mod task;
mod told;
mod traces;
mod workload;

pub use adversary::Liars;
pub use campaign::{Choices, Failure, Judged, Tally, What, campaign, judged, shrink};
pub use chance::Chance;
pub use conditions::Condition;
pub use conditions::{Lasting, quorum};
pub use coverage::{Coverage, EarlyReady, Finding, ProgressCoverage};
pub use faults::{FaultKind, FaultPlan};
pub use history::{ClientHistory, Judgement};
pub use log_output::LogOutput;
pub use plan::{Plan, Swarm};
pub use traces::traces;
