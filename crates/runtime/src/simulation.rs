//! Whole clusters of runtimes in virtual time, for the tests of this crate and for
//! `testing/canaries`.
//!
//! Each process runs the code that ships, from the handle to the node's file. Only what the
//! operating system provides is simulated. A run depends on nothing but its kind and its seed:
//! `run(Kind::Faults, 7, true)` repeats it.
//!
//! | module | is |
//! |---|---|
//! | `machine` | the network, volume and clock of one process |
//! | `program` | the algorithms, and the application around each |
//! | `world` | the hosts, their clients and the virtual time |
//! | `oracle`, `register` | what must hold |
//! | `faults`, `resources`, `availability`, `byzantine`, `calls` | the five kinds of runs |
//! | `pace` | the Byzantine runs in which a member is far behind, late or down |
//! | `releases` | certificates and a release, at the end of a run with single decisions |
//! | `liar`, `forgery` | what a faulty member does to frames, and the batches that it invents |
//! | `echo_log` | a log that tolerates such a member |
//! | `served_register` | a register with clients, whose barrier has only its servers |

mod availability;
mod byzantine;
mod calls;
#[allow(unreachable_pub, reason = "an algorithm, as users write one")]
mod echo_log;
mod faults;
mod forgery;
mod liar;
mod machine;
mod oracle;
mod pace;
mod program;
mod register;
mod releases;
mod resources;
#[allow(unreachable_pub, reason = "an algorithm, as users write one")]
mod served_register;
#[cfg(test)]
mod tests;
mod world;

pub use world::Coverage;

pub use heardof_sim::platform::Kind;

/// Executes one run, and prints its events if `traces`.
///
/// # Panics
/// If the cluster loses, repeats or reorders a command, does not recover, or needs more time or
/// bytes than its conditions allow.
pub fn run(kind: Kind, seed: u64, traces: bool) -> Coverage {
    match kind {
        Kind::Faults => faults::run(seed, traces),
        Kind::Resources => resources::run(seed, traces),
        Kind::Availability => availability::run(seed, traces),
    }
}

/// Executes one run of four members, of which one lies.
///
/// # Panics
/// If a correct member disagrees, stops, acknowledges a lost command, forgets a result, does not
/// catch up, or waits for a time-out without need.
pub fn run_byzantine(seed: u64, traces: bool) -> Coverage {
    if seed % 8 == 7 { pace::run(seed, traces) } else { byzantine::run(seed, traces) }
}

/// Executes one run with faults in which clients call a register.
///
/// # Panics
/// If their history is not linearizable, a refused call has an effect, or the cluster does not recover.
pub fn run_calls(seed: u64, traces: bool) -> Coverage {
    calls::run(seed, traces)
}
