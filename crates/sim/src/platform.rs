//! What an operating system provides, in virtual time, for the simulations of the replicated log
//! and of the runtime.
//!
//! For example, a [`Network`] with the [`Limits`] of a narrow link delays a frame until the bytes
//! before it have left.

pub mod availability;
mod delays;
mod network;
mod random;
mod resources;
mod volume;

pub use crate::keys::of as keys_of;
pub use delays::Delays;
pub use network::{Cut, DeadPorts, End, Input, Network, Ports, Sender, Socket, Weather};
pub use random::Random;
pub use resources::{Conditions, Limits, Usage};
pub use volume::{Content, Mount, SECTOR, SyncFault, Volume};

/// A millisecond, in the nanoseconds of the virtual time.
pub const MS: u64 = 1_000_000;

/// What a run does to its cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// Crashes, losses of power, full disks, and a bad network.
    Faults,
    /// Lasting limits of disks, links and processors.
    Resources,
    /// Stalls, pauses, blocked ports and deaths that come and go, judged as a client would.
    Availability,
}

impl Kind {
    /// All kinds.
    pub const ALL: [Kind; 3] = [Kind::Faults, Kind::Resources, Kind::Availability];

    /// Its name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Faults => "faults",
            Kind::Resources => "resources",
            Kind::Availability => "availability",
        }
    }
}
