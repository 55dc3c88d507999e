//! What a replica that is not ready waits for. For example, two of three new members log
//! `waiting for=start`, with the name of the third.

use crate::events::Event;
use crate::remedies::Gap;
use heardof_net::consent::NEW_CLUSTER;
use std::fmt;
use std::path::Path;
use std::sync::Arc;

/// A wait is reported when it has lasted so many nanoseconds, and again at these intervals.
const FIRST_REPORT: u64 = 3_000_000_000;
const REPORT_INTERVAL: u64 = 60_000_000_000;
/// Its cause must have been the same for so long. After a pause, the first one may be outdated.
const CONFIRMATION: u64 = 500_000_000;

/// The names of some members.
pub(crate) type Names = Arc<[String]>;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Obstacle {
    /// Members are missing, and the process cannot open or accept connections.
    Descriptors,
    /// Its certificate has expired. It still serves over the connections that it has.
    Certificate,
    /// It has no stored votes, and these members do not answer.
    Start(Names),
    /// It has no data, and may not found a cluster until this file is created.
    Consent {
        file: Arc<Path>,
        silent: Names,
    },
    /// Its directory has moved, and waits for these members or for this file.
    Moved {
        missing: Names,
        file: Arc<Path>,
    },
    /// It is restored or recovered, and looks for the cluster that it replaces.
    OldCluster,
    /// These members do not vote.
    Majority(Names),
    /// These members answer heartbeats, but frames do not pass.
    PeerPorts(Names),
    /// These members reach another process under the name of this one.
    DuplicateName(Names),
    /// It has no data, and this member belongs to a cluster without a majority.
    Remnant(String),
    /// The directories of these members have no vote, and the others are too few to admit them.
    Directories(Names),
    State,
    /// It would store the state or a vote, and its disk is full.
    Space,
    /// This data directory was deleted or covered while the replica ran.
    LostDirectory(Arc<Path>),
    Lag,
    /// A command has panicked.
    Verdict,
    /// Its requests wait for an authority, or for the change of the program.
    Confirmation,
    /// No member that answers has the state of the reference program.
    Unreplayable(Box<Gap>),
    /// Why this program cannot read that state.
    Unreadable(Box<str>),
    /// Its state has differed from another one at this slot, and no majority has shared it since.
    Dispute {
        slot: u64,
    },
    Admission,
    Ordering,
    Commit,
    /// Its thread runs no turn.
    Turn,
}

impl Obstacle {
    fn name(&self) -> &'static str {
        match self {
            Obstacle::Descriptors => "descriptors",
            Obstacle::Certificate => "certificate",
            Obstacle::Start(_) => "start",
            Obstacle::Consent { .. } => "cluster",
            Obstacle::Moved { .. } => "moved",
            Obstacle::OldCluster => "old_cluster",
            Obstacle::Majority(_) => "majority",
            Obstacle::PeerPorts(_) => "peer_ports",
            Obstacle::DuplicateName(_) => "duplicate_name",
            Obstacle::Remnant(_) | Obstacle::Directories(_) => "directories",
            Obstacle::State => "state",
            Obstacle::Space => "space",
            Obstacle::LostDirectory(_) => "restart",
            Obstacle::Lag => "catch_up",
            Obstacle::Verdict => "verdict",
            Obstacle::Confirmation => "confirmation",
            Obstacle::Unreplayable(_) | Obstacle::Unreadable(_) => "rollback",
            Obstacle::Dispute { .. } => "agreement",
            Obstacle::Admission => "admission",
            Obstacle::Ordering => "ordering",
            Obstacle::Commit => "commit",
            Obstacle::Turn => "turn",
        }
    }

    pub(crate) fn event(&self) -> Event {
        // A large state takes its time, and needs no operator.
        let is_usual = matches!(self, Obstacle::State | Obstacle::Lag);
        let event = if is_usual { Event::info("waiting") } else { Event::warn("waiting") };
        event.with("for", self.name()).with("why", self)
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Obstacle::Descriptors => f.write_str(
                "the process has no file descriptors left for its connections (too many open \
                 files); raise `ulimit -n`",
            ),
            Obstacle::Certificate => f.write_str(
                "the certificate of this replica has expired, so no new connection succeeds; \
                 replace its files",
            ),
            Obstacle::Start(names) => write!(
                f,
                "no answer from {}; the first start of a cluster needs all members, and a member \
                 without data needs a majority of the others",
                names.join(", ")
            ),
            Obstacle::Consent { file, silent } => write_consent(f, file, silent),
            Obstacle::Moved { missing, file } => write!(
                f,
                "this data directory has a new address, so it may be an older copy; start {}. If \
                 that is impossible, and the member has never run from a later directory, create \
                 the file {}",
                missing.join(", "),
                file.display()
            ),
            Obstacle::OldCluster => f.write_str(
                "this replica is restored or recovered, and checks that the old cluster has stopped",
            ),
            Obstacle::Majority(names) => {
                write!(f, "no majority votes; missing: {}", names.join(", "))
            }
            Obstacle::PeerPorts(names) => write!(
                f,
                "heartbeats pass, but votes from or to {} do not; check the peer addresses and \
                 the firewall",
                names.join(", ")
            ),
            Obstacle::DuplicateName(names) => write!(
                f,
                "another process with the name of this replica answers {}; stop one of the two",
                names.join(", ")
            ),
            Obstacle::Remnant(name) => write!(
                f,
                "this replica has no data, and {name} belongs to a cluster without a majority; \
                 start its other members with their data directories. If those are lost, recover \
                 {name}. If it is left over from an earlier cluster, stop it"
            ),
            Obstacle::Directories(names) => write!(
                f,
                "the data directories of {} are empty or older copies, and too few members can \
                 vote to admit them; start these members with their latest directories, or stop \
                 all and recover one from all directories",
                names.join(", ")
            ),
            Obstacle::State => f.write_str("the replica is fetching or storing the state"),
            Obstacle::Space => f.write_str(
                "the disk of this replica is full; free at least 100 MB and the size of the state. \
                 See `heardof manual recovery#a-disk-is-full`",
            ),
            Obstacle::LostDirectory(directory) => write!(
                f,
                "the data directory {} was deleted, moved or covered by a mount, or lacks files, so \
                 this replica no longer votes. Its memory may be the last copy of the data: take a \
                 backup from it before you stop it. See `heardof manual \
                 recovery#a-directory-vanishes-under-its-replica`",
                directory.display()
            ),
            Obstacle::Lag => f.write_str("the replica is catching up with the log"),
            Obstacle::Verdict => f.write_str(
                "a command has panicked, and the replicas that may have answered it have not all \
                 reported; start the members that are down",
            ),
            Obstacle::Confirmation => f.write_str(
                "the members run different programs, and this replica waits for the state or the \
                 answers of the reference program; if a member with that program is down, start it",
            ),
            Obstacle::Unreplayable(gap) => gap.fmt(f),
            Obstacle::Unreadable(why) => {
                write!(f, "{why}; this replica serves no reads until it has the reference program")
            }
            Obstacle::Dispute { slot } => write!(
                f,
                "the state of this replica differed from another one's at slot {slot}, and no \
                 majority shares it, so it serves nothing; start the members that are down, or \
                 make the program deterministic and recover. See `heardof manual \
                 recovery#a-replica-has-another-state`"
            ),
            Obstacle::Admission => f.write_str(
                "the members have not admitted this replica yet; they must reach it, and no other \
                 replica, under its name",
            ),
            Obstacle::Ordering => f.write_str("the ordering algorithm has stalled or failed"),
            Obstacle::Commit => f.write_str(
                "a majority answers, but nothing is committed; look for full disks and slow \
                 commands",
            ),
            Obstacle::Turn => {
                f.write_str("the replica's thread is blocked, in a sync or in the application")
            }
        }
    }
}

/// Names both ways on, because the replica cannot know which is right.
fn write_consent(f: &mut fmt::Formatter<'_>, file: &Path, silent: &[String]) -> fmt::Result {
    let directory = file.parent().unwrap_or(file);
    write!(f, "{} has no data, and no member with data answers", directory.display())?;
    if !silent.is_empty() {
        write!(f, " (no answer from {})", silent.join(", "))?;
    }
    write!(
        f,
        ". If the cluster has run before, start its members with their data directories: check \
         the path and the mounts. If this is its first start, start a member once with \
         --new-cluster, `Builder::new_cluster` or {NEW_CLUSTER}=1, or create the file {}",
        file.display()
    )
}

/// Decides which waits the operator learns of. Short ones are part of every start and failover.
#[derive(Default)]
pub(crate) struct Reporter {
    since: Option<u64>,
    /// The name of the present obstacle, and when it has appeared.
    present: Option<(&'static str, u64)>,
    /// The name of the last reported obstacle, and the time of that report.
    reported: Option<(&'static str, u64)>,
}

impl Reporter {
    pub(crate) fn update(&mut self, now: u64, obstacle: Option<&Obstacle>) -> Option<Event> {
        let Some(obstacle) = obstacle else {
            return std::mem::take(self).reported.map(|_| Event::info("waiting_ended"));
        };

        self.present.take_if(|(name, _)| *name != obstacle.name());
        let (_, appeared_at) = *self.present.get_or_insert((obstacle.name(), now));
        let due_at = match self.reported {
            Some((name, at)) if name == obstacle.name() => at + REPORT_INTERVAL,
            Some((_, at)) => at + FIRST_REPORT,
            None => *self.since.get_or_insert(now) + FIRST_REPORT,
        };
        (now >= due_at.max(appeared_at + CONFIRMATION)).then(|| {
            self.reported = Some((obstacle.name(), now));
            obstacle.event()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Obstacle::{Commit, Descriptors};
    use super::*;

    #[test]
    fn a_lasting_wait_is_reported_at_a_bounded_rate() {
        let mut reporter = Reporter::default();
        for (second, obstacle, expected) in [
            (0, Some(Commit), None),
            (2, None, None),
            (3, Some(Commit), None),
            (6, Some(Commit), Some("waiting")),
            (7, Some(Descriptors), None),
            (9, Some(Descriptors), Some("waiting")),
            (68, Some(Descriptors), None),
            (69, Some(Descriptors), Some("waiting")),
            (70, None, Some("waiting_ended")),
            (71, None, None),
            (72, Some(Commit), None),
            (99, Some(Descriptors), None),
        ] {
            let event = reporter.update(second * 1_000_000_000, obstacle.as_ref());
            assert_eq!(event.map(|event| event.event), expected, "at {second} s");
        }
    }
}
