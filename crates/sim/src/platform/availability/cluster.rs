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
    Answered,
    /// The client repeats it, and keeps its deadline.
    Failed,
}

/// How the write of a follower is committed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Routing {
    Forwarded,
    /// The member has to lead. So a slow one that has clients, or has to catch up, sets the pace.
    Local,
}

/// Members with disks, which have all started. Times are nanoseconds.
pub trait Cluster {
    fn size(&self) -> usize;
    /// The configured time-out.
    fn timeout(&self) -> u64;
    fn routing(&self) -> Routing;
    fn network(&self) -> &RefCell<Network>;
    fn run_for(&mut self, duration: u64);

    fn delays(&self, member: usize) -> Arc<Delays>;
    fn set_limits(&mut self, member: usize, limits: Limits);
    /// When the syncs and commands end that the member has begun.
    fn busy_until(&self, member: usize) -> u64;
    fn kill(&mut self, member: usize, death: Death);
    fn restart(&mut self, member: usize);

    /// Returns the id that [`Delays::note_executed`] gets, or `None` while the member starts.
    fn write(&mut self, member: usize, bytes: u64) -> Option<u64>;
    /// `None` while the write is open.
    fn take_outcome(&mut self, id: u64) -> Option<Outcome>;
    fn is_ready(&self, member: usize) -> bool;
    /// `None` if the lead follows the clients.
    fn leader(&self) -> Option<usize>;
    /// The sum over all members.
    fn written_bytes(&self) -> u64;

    fn trace(&self, event: fmt::Arguments<'_>);
    /// Adds to the coverage of the run.
    fn count(&mut self, event: &'static str);
}
