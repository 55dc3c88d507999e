//! Whole clusters in virtual time, for the tests of this crate and for `testing/canaries`.
//!
//! Each replica runs the code that ships, from `Admission` to the handle.
//! Only what the operating system provides is simulated. A run depends on nothing but its seed:
//! `run(7, true)` repeats it.
//!
//! | module | is |
//! |---|---|
//! | `system`, `volume` | clock and background jobs; a disk that tears writes. The network is that of `heardof-sim` |
//! | `driver`, `lines` | the event loop of one replica; which process gets its frames |
//! | `ledger`, `store`, `application` | the replicated state, typed and bare; the same on disk; the program around it |
//! | `clients`, `attempts`, `subscribers` | its clients; their cancellations and retries; their subscriptions |
//! | `world` | the machines and the virtual time |
//! | `operator`, `storage_faults`, `storm` | what operators do, right and wrong; the same with stores; the faults of a run |
//! | `runbook` | an operator who has only the book, and takes each step as early as that allows; addresses that change owners, clones and twins |
//! | `deployment` | new programs, good and defective, and the way back |
//! | `operations`, `restore` | transfers, snapshots and backups during those faults; restores and recoveries, killed and repeated; commands that they skip |
//! | `resources` | a run with slow disks, narrow links and long commands |
//! | `availability` | a run with stalls, pauses, deaths, broken links or a distant member, judged as a client would |
//! | `abandonment` | writes whose clients give up at a member that is cut off |
//! | `neighbour` | a second cluster at an address of the first |
//! | `defects`, `state_faults` | errors and wrong results of a state; what may and may not follow from them |
//! | `absence`, `outage`, `upgrade` | pauses of hours and days; retries after as long a downtime; mixed releases and programs |
//! | `orderings`, `rollout` | the same runs with an algorithm in the place of the slots; changes of it |
//! | `failing_node`, `fallback` | algorithms that stall, halt or panic; the forced seals that follow |
//! | `costs`, `thrift` | the syncs of reads and of an idle cluster; the pause when a member shuts down; the frames that a busy leader delays |
//! | `clock_faults` | stalls, pauses, downtimes, and slewed or stepped clocks, which must shorten no lease |
//! | `timers` | a state with timers, in storms and deployments; one that stays due, or panics |
//! | `script`, `scripts` | the steps that build a situation; the regression tests made of them, one for each injected bug |
//! | `traffic` | the routes of commands and the bytes on them, for scripts |
//! | `oracle`, `lockstep`, `segments`, `true_time` | what must hold |
//! | `digest` | one number for the behaviour of a run, which a refactoring must keep |
//! | [`testing`] | the same world for a user's state |

#[cfg(test)]
mod abandonment;
mod absence;
mod application;
mod attempts;
#[cfg(any(test, feature = "canaries"))]
mod availability;
mod clients;
mod clock_faults;
#[cfg(test)]
mod clocks;
#[cfg(test)]
mod costs;
mod defects;
#[cfg(any(test, feature = "canaries"))]
mod deployment;
mod digest;
mod driver;
mod failing_node;
mod fallback;
mod ledger;
mod lines;
mod lockstep;
mod lost_directory;
mod neighbour;
mod operations;
mod operator;
mod oracle;
#[cfg(any(test, feature = "canaries"))]
mod orderings;
mod outage;
#[cfg(any(test, feature = "canaries"))]
mod resources;
mod restore;
mod rollout;
mod runbook;
#[cfg(test)]
mod sample;
#[cfg(test)]
mod script;
#[cfg(test)]
mod scripts;
mod segments;
mod stale_reads;
mod state_faults;
mod storage_faults;
mod store;
mod storm;
mod subscribers;
mod system;
pub mod testing;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod thrift;
#[cfg(any(test, feature = "canaries"))]
mod timers;
#[cfg(test)]
mod traffic;
mod true_time;
mod upgrade;
mod volume;
mod world;

#[cfg(feature = "canaries")]
pub use {
    deployment::run_deployment,
    digest::digest_of,
    heardof_sim::platform::Kind,
    orderings::{ORDERINGS, run_ordered},
    timers::run_timers,
};

use heardof_sim::platform::MS;

/// `.cargo/rustc` reads this variable, so Cargo must build the tests again when it changes.
#[cfg(test)]
const _: Option<&str> = option_env!("HEARDOF_OPTIMISE_SIMULATION");

/// The configured time-out of the replicas.
const TIMEOUT: u64 = 50 * MS;
/// Host k has the ports `PEER_PORT + k` and `CLIENT_PORT + k`.
const PEER_PORT: u16 = 1000;
const CLIENT_PORT: u16 = 2000;
