//! What a guarded node tells its operator, for example "no majority: waiting for p1, p2".

use heardof_core::Pid;
use std::fmt;

/// The cluster as a process sees it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Health {
    /// The process takes part in rounds, has a majority and room on its disk, and is not behind.
    pub is_ready: bool,
    /// It lacks entries of the log that a peer had when they met, or a few seconds ago; or it still
    /// has to execute more than 64 rounds that it has missed; or a runtime lacks single decisions
    /// that a peer has. If f processes may lie, f + 1 must say so.
    pub is_behind: bool,
    /// A majority responds, this process included. If f processes may lie: all but f. If the
    /// cluster names the roles of its barrier: a majority of those.
    pub has_majority: bool,
    /// The process waits for room on its disk.
    pub is_disk_full: bool,
    /// The peers that are silent or refused, do not hear this process, or cannot vote.
    pub unresponsive: Vec<Pid>,
    /// The identity of the cluster. `None` until all processes have taken part.
    pub cluster: Option<u64>,
    /// A runtime has no proof record that covers its algorithm.
    pub is_unproved: bool,
}

/// A change of a process's [`Health`], or a peer that it refuses.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Notice {
    /// The peer has become [unresponsive](Health::unresponsive).
    Unresponsive(Pid),
    /// The peer responds again.
    Responsive(Pid),
    /// The process has lost its majority, because these peers do not respond.
    NoMajority(Vec<Pid>),
    /// The process has a majority again.
    MajorityRestored,
    /// The process waits for room on its disk.
    DiskFull,
    /// The disk has room again.
    DiskHasRoom,
    /// The data of the peer belongs to another cluster.
    OtherCluster(Pid),
    /// The peer has taken part with another data directory.
    LostState(Pid),
    /// The peer cannot show its identity, although all processes were upgraded.
    EarlierRelease(Pid),
    /// The peer has committed a different log.
    Conflict(Pid),
    /// The process takes no part in rounds, because a peer has a different log and no majority has
    /// confirmed its own.
    Suspended,
    /// The process takes part again.
    Resumed,
    /// The peer cannot verify the signed batches of this process: it lacks the same public keys.
    /// Reported once for each peer.
    CannotVerify(Pid),
}

impl Notice {
    /// A name for programs, such as `no_majority`.
    pub fn name(&self) -> &'static str {
        match self {
            Notice::Unresponsive(_) => "unresponsive",
            Notice::Responsive(_) => "responsive",
            Notice::NoMajority(_) => "no_majority",
            Notice::MajorityRestored => "majority_restored",
            Notice::DiskFull => "disk_full",
            Notice::DiskHasRoom => "disk_has_room",
            Notice::OtherCluster(_) => "other_cluster",
            Notice::LostState(_) => "lost_state",
            Notice::EarlierRelease(_) => "earlier_release",
            Notice::Conflict(_) => "conflict",
            Notice::Suspended => "suspended",
            Notice::Resumed => "resumed",
            Notice::CannotVerify(_) => "cannot_verify",
        }
    }
}

impl fmt::Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Notice::Unresponsive(q) => write!(f, "{q} does not respond"),
            Notice::Responsive(q) => write!(f, "{q} responds again"),
            Notice::NoMajority(peers) => write!(f, "no majority: waiting for {}", list(peers)),
            Notice::MajorityRestored => f.write_str("a majority responds again"),
            Notice::DiskFull => {
                f.write_str("the disk is full: this process sends nothing until space is available")
            }
            Notice::DiskHasRoom => f.write_str("the disk has free space again"),
            Notice::OtherCluster(q) => {
                write!(f, "{q} is refused: its data belongs to another cluster of this name")
            }
            Notice::LostState(q) => write!(f, "{q} is refused: it has lost its state"),
            Notice::EarlierRelease(q) => {
                write!(
                    f,
                    "{q} is refused: it runs an earlier release, but this cluster is upgraded"
                )
            }
            Notice::Conflict(q) => write!(
                f,
                "{q} is refused: it has committed a different log; was a data directory restored \
                 from a copy?"
            ),
            Notice::Suspended => f.write_str(
                "suspended until a majority confirms the log of this process, or the processes \
                 with another log are stopped",
            ),
            Notice::Resumed => f.write_str("no longer suspended"),
            Notice::CannotVerify(q) => write!(
                f,
                "{q} cannot verify signed batches: it lacks its signing key, or has another \
                 signers.pem"
            ),
        }
    }
}

/// Why a process has stopped taking part. Its driver has to end it.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Exclusion {
    /// This peer knows that the process has taken part with another data directory, or with none.
    LostState(Pid),
    /// These peers, a majority, belong to another cluster.
    OtherCluster(Vec<Pid>),
    /// These peers, a majority, have committed a different log.
    Conflict(Vec<Pid>),
}

impl fmt::Display for Exclusion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Exclusion::LostState(witness) => write!(
                f,
                "this process has lost its state: {witness} has heard it before, so it could \
                 contradict its earlier votes. Start it with its storage directory; without that, \
                 it must stay down. If this is its first start, another cluster of the same name \
                 lists its address: rename the new cluster"
            ),
            Exclusion::OtherCluster(peers) => write!(
                f,
                "the data of this process belongs to another cluster than that of {}; start it \
                 with its own storage directory",
                list(peers)
            ),
            Exclusion::Conflict(peers) => write!(
                f,
                "{} have committed a different log; was a data directory restored from a copy? \
                 Keep the directory of this process: it may hold acknowledged commands that they \
                 lack",
                list(peers)
            ),
        }
    }
}

impl std::error::Error for Exclusion {}

fn list(peers: &[Pid]) -> String {
    peers.iter().map(Pid::to_string).collect::<Vec<_>>().join(", ")
}
