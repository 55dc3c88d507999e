//! Whole clusters of runtimes in virtual time, for the tests of this crate and for
//! `testing/canaries`. **No stable API.**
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
//! | `oracle` | what must hold |
//! | `faults`, `resources` | the two kinds of runs |

mod faults;
mod machine;
mod oracle;
mod program;
mod resources;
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
    }
}
