//! What a run needs from a simulated world. For example, [`Cluster::write`] proposes a command to
//! the handle of a log, or submits it to that of a runtime.

use crate::platform::{Delays, Limits, Network};
use std::cell::RefCell;
use std::fmt;
use std::sync::Arc;

/// How a process dies.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Death {
    /// Its system closes its connections, and refuses new ones.
    Killed,
    /// Its machine loses power, so its peers get neither a reset nor a refusal.
    Silent,
}

/// How a write ends.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Outcome {
    /// It is acknowledged.
    Answered,
    /// The client repeats it, and keeps its deadline.
    Failed,
}

/// How the write of a follower is committed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Routing {
    /// The member passes it to the leader.
    Forwarded,
    /// The member has to lead. So a slow one that has clients, or has to catch up, sets the pace.
    Local,
}

/// Members with disks, which have all started. Times are nanoseconds.
pub trait Cluster {
    /// How many members there are.
    fn size(&self) -> usize;
    /// The configured time-out.
    fn timeout(&self) -> u64;
    /// How the writes of followers are committed.
    fn routing(&self) -> Routing;
    /// The links between the members.
    fn network(&self) -> &RefCell<Network>;
    /// Advances the simulation.
    fn run_for(&mut self, duration: u64);

    /// The injected delays of a member.
    fn delays(&self, member: usize) -> Arc<Delays>;
    /// Limits the links of a member.
    fn set_limits(&mut self, member: usize, limits: Limits);
    /// When the syncs and commands end that the member has begun.
    fn busy_until(&self, member: usize) -> u64;
    /// Ends the process of a member.
    fn kill(&mut self, member: usize, death: Death);
    /// Starts it again, with its disk.
    fn restart(&mut self, member: usize);

    /// Returns the id that [`Delays::note_executed`] gets, or `None` while the member starts.
    fn write(&mut self, member: usize, bytes: u64) -> Option<u64>;
    /// `None` while the write is open.
    fn take_outcome(&mut self, id: u64) -> Option<Outcome>;
    /// Whether the member reports that it is ready.
    fn is_ready(&self, member: usize) -> bool;
    /// `None` if the lead follows the clients.
    fn leader(&self) -> Option<usize>;
    /// Whether a new leader comes from the same election as the one before, which has thus never
    /// served a client.
    fn is_same_election(&mut self) -> bool {
        false
    }
    /// The sum over all members.
    fn written_bytes(&self) -> u64;

    /// Adds a line to the trace of the run.
    fn trace(&self, event: fmt::Arguments<'_>);
    /// Adds to the coverage of the run.
    fn count(&mut self, event: &'static str);
}
