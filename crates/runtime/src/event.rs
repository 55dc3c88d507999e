//! What a process reports to its operator, for example "starting: waiting for p2".

use heardof_core::Pid;
use heardof_core::assumptions::Assumption;
use heardof_net::Refused;
use heardof_net::consent::NEW_CLUSTER;
use heardof_node::limits::{HISTORY_ROUNDS, MAX_LARGE_MESSAGE};
use heardof_node::{Alarm, Notice, Outdated, Unproved};
use std::fmt;
use std::path::PathBuf;

/// An event for the operator.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub enum Event {
    /// The process starts for the first time, and these peers have not answered yet.
    WaitingFor(Vec<Pid>),
    /// This directory has no state, and the process lacks the [consent](crate::Builder::new_cluster)
    /// to found a cluster.
    WaitingForCluster(PathBuf),
    /// It refuses a peer. Reported once for each peer and reason.
    Refused(Refused),
    /// The algorithm has sent a message of this many bytes, which is above the limit. It counts as
    /// lost.
    MessageDropped(usize),
    /// The process has been in this round for seconds, far behind a peer. If `ready` blocks there,
    /// it may never continue.
    Stranded(u64),
    /// An instance has stopped at this process.
    Alarm {
        /// Its number.
        instance: u64,
        /// Why.
        alarm: Alarm,
    },
    /// Its [health](crate::Runtime::health) has changed, or a peer has the wrong data.
    Notice(Notice),
    /// The proof assumes this of the first states of all processes, which no process can check. Reported
    /// at each start.
    Unchecked(Assumption),
    /// No [proof record](crate::Builder::proof) covers the algorithm. Reported at each start.
    Unproved(Unproved),
    /// The proof record should be renewed. Reported at each start.
    OutdatedProof(Outdated),
    /// Members may lie, but this process cannot sign its batches, for this reason. Reported at each
    /// start.
    Unsigned(String),
    /// The process lacks the decision of an instance, and cannot get it. It stays
    /// [behind](crate::Health::is_behind) until it [releases](crate::Runtime::release) the instance.
    Unobtainable {
        /// The number of the instance.
        instance: u64,
        /// The peers that have released it.
        released_by: Vec<Pid>,
    },
    /// The stored decision of an instance cannot be read. The process asks its peers for it.
    DamagedDecision {
        /// The number of the instance.
        instance: u64,
        /// The file with the damage.
        file: PathBuf,
    },
    /// An instance is undecided, and `validate` rejects a payload that this process holds in it, or
    /// has rejected proposals for many phases. The process is not ready until the instance ends: see
    /// [`propose_unchecked`](crate::Runtime::propose_unchecked).
    Blocked {
        /// The number of the instance.
        instance: u64,
    },
    /// A [`propose`](crate::Runtime::propose) has failed, because `validate` rejects the decision.
    RejectedDecision {
        /// The number of the instance.
        instance: u64,
    },
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Event::WaitingFor(peers) => {
                let peers: Vec<String> = peers.iter().map(Pid::to_string).collect();
                write!(
                    f,
                    "starting: waiting for {}; the first start needs all processes",
                    peers.join(", ")
                )
            }
            Event::WaitingForCluster(directory) => write!(
                f,
                "starting: {} has no state, and no peer has begun. If the cluster has run before, \
                 start its processes with their directories: check the path and the mounts. If this \
                 is its first start, start them once with `Builder::new_cluster` or {NEW_CLUSTER}=1",
                directory.display()
            ),
            Event::Unchecked(assumption) => {
                write!(f, "not guaranteed: the proof assumes {assumption}, and nothing checks that")
            }
            Event::Unproved(why) => write!(f, "warning: {why}"),
            Event::OutdatedProof(why) => write!(f, "warning: {why}"),
            Event::Unsigned(why) => write!(
                f,
                "warning: batches are not signed, so one faulty member can end this service: {why}"
            ),
            Event::Unobtainable { instance, released_by } => {
                let peers: Vec<String> = released_by.iter().map(Pid::to_string).collect();
                write!(
                    f,
                    "cannot catch up: instance {instance} was released by {}, and no peer supplies \
                     its decision; take the application's state from a peer, and call `release`",
                    peers.join(", ")
                )
            }
            Event::DamagedDecision { instance, file } => {
                write!(f, "{}: the result of instance {instance} is damaged", file.display())
            }
            Event::Blocked { instance } => write!(
                f,
                "instance {instance} is undecided, and `validate` rejects payloads in it; if that \
                 lasts, repair `validate` and call `propose_unchecked` at all members"
            ),
            Event::RejectedDecision { instance } => write!(
                f,
                "instance {instance} has decided a payload that `validate` rejects; \
                 `propose_unchecked` returns it"
            ),
            Event::Notice(notice) => write!(f, "{notice}"),
            Event::Refused(refused) => write!(f, "{refused}"),
            Event::MessageDropped(bytes) => {
                write!(
                    f,
                    "dropped a message of {bytes} bytes, because the limit is \
                     {MAX_LARGE_MESSAGE}; is a peer too far behind?"
                )
            }
            Event::Stranded(round) => write!(
                f,
                "stuck in round {round}, far behind its peers: `ready` blocks, and they keep the \
                 messages of only {HISTORY_ROUNDS} such rounds"
            ),
            Event::Alarm { instance, alarm } => write!(f, "instance {instance}: {alarm}"),
        }
    }
}
