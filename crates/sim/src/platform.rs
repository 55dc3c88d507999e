//! What an operating system provides, in virtual time, for the simulations of the replicated log
//! and of the runtime. **No stable API.**
//!
//! For example, a [`Network`] with the [`Limits`] of a narrow link delays a frame until the bytes
//! before it have left.

mod network;
mod random;
mod resources;
mod volume;

pub use network::{Cut, End, Input, Network, Ports, Socket, Weather};
pub use random::Random;
pub use resources::{Conditions, Limits, Usage};
pub use volume::{Content, Mount, SECTOR, SyncFault, Volume};

/// A millisecond, in the nanoseconds of the virtual time.
pub const MS: u64 = 1_000_000;
