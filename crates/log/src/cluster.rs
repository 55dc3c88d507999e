//! The identity of a cluster, and the check whether two replicas belong to the same one.
//!
//! The leader proposes a [`Charter`] as soon as all members answer. The first one in the log
//! counts. Until a replica knows the charter, it is recognised by the founders
//! of its log. A restore or a recovery begins another cluster: see [`Fork`].
//!
//! | module | has |
//! |---|---|
//! | `members`, `directory` | who the members of an epoch are, and where they are |
//! | `standing` | what a data directory records about its place in the cluster |
//! | `holders`, `witness` | which directory votes for each member; whether that is an older copy |
//! | `occupant` | which of several processes with one name is the member |
//! | `probation` | when a moved, restored or recovered directory may vote |
//! | `log_time` | what the members tell each other of the clock of the log |
//! | `wall_time` | which time the clocks of a majority show |
//! | `formats` | which formats the cluster writes after an upgrade |

pub(crate) mod directory;
mod fork;
pub(crate) mod formats;
pub(crate) mod holders;
pub(crate) mod log_time;
pub(crate) mod members;
pub(crate) mod occupant;
pub(crate) mod probation;
pub(crate) mod standing;
pub(crate) mod wall_time;
pub(crate) mod witness;

pub(crate) use fork::{Fork, SKIPPED_SLOTS};
pub(crate) use heardof_node::lineage::Founders;

use crate::injected_bug::{Bug, injected};
use crate::platform::environment::System;
use std::fmt;
use std::num::NonZeroU64;
use std::str::FromStr;

/// The version of the protocol between replicas that this release speaks. It also names the
/// [formats] that a release writes.
pub(crate) const PROTOCOL: u32 = 8;
/// The oldest protocol that this release speaks and writes: that of 0.1.7.
pub(crate) const MIN_PROTOCOL: u32 = 8;

/// The identity of a cluster: a random number that is drawn once, and that all its replicas store.
/// It is shown as 32 hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ClusterId(pub(crate) u128);

impl ClusterId {
    pub(crate) fn random(system: &dyn System) -> ClusterId {
        ClusterId(u128::from(system.random()) << 64 | u128::from(system.random()))
    }
}

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

/// The log entry that gives a cluster its identity: `cluster ID FOUNDER..`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Charter {
    pub(crate) id: ClusterId,
    /// They may end with a digest of the first configuration.
    pub(crate) founders: Founders,
}

impl Charter {
    /// A restored or recovered cluster has no founders. In their place it has 0 and the time of its
    /// creation, which are the numbers of no replica.
    pub(crate) fn restored(id: ClusterId, at: u64) -> Charter {
        Charter { id, founders: Founders(vec![0, at]) }
    }

    /// The hash of a log that ends with this charter.
    pub(crate) fn first_history(&self) -> NonZeroU64 {
        NonZeroU64::MIN | self.id.0 as u64
    }

    /// When the cluster was restored or recovered, in milliseconds since 1970.
    pub(crate) fn restored_at(&self) -> Option<u64> {
        if let [0, at] = self.founders.0[..] { Some(at) } else { None }
    }
}

impl fmt::Display for Charter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cluster {}{}", self.id, self.founders)
    }
}

impl FromStr for Charter {
    type Err = ();
    fn from_str(line: &str) -> Result<Charter, ()> {
        let ["cluster", id, ref founders @ ..] = line.split(' ').collect::<Vec<_>>()[..] else {
            return Err(());
        };
        Ok(Charter {
            id: ClusterId(u128::from_str_radix(id, 16).map_err(drop)?),
            founders: Founders::parse(founders).ok_or(())?,
        })
    }
}

/// What a replica says about its cluster, in the first message of each connection.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Credentials {
    /// It does not know a charter yet. The list is empty if it has not begun the log.
    Founded(Founders),
    Chartered(Charter),
}

impl Default for Credentials {
    fn default() -> Credentials {
        Credentials::Founded(Founders(vec![]))
    }
}

/// Why two replicas must not work together.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Mismatch {
    Identity {
        own: ClusterId,
        theirs: ClusterId,
    },
    Founders,
    /// This replica has no identity yet, and its members are not those of the other cluster.
    Members(ClusterId),
    /// A state on disk has executed commands that the snapshot of a later slot lacks.
    Commands,
}

impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Mismatch::Identity { own, theirs } => write!(f, "cluster {own} here, {theirs} there"),
            Mismatch::Commands => f.write_str("it has executed commands that this log lacks"),
            Mismatch::Founders => f.write_str("the logs were begun by different replicas"),
            Mismatch::Members(theirs) => write!(
                f,
                "cluster {theirs} has other members or addresses than this configuration; if this \
                 replica belongs to it, correct the configuration or start it to join"
            ),
        }
    }
}

impl Credentials {
    pub(crate) fn charter(&self) -> Option<&Charter> {
        if let Credentials::Chartered(charter) = self { Some(charter) } else { None }
    }

    /// See [`Charter::restored_at`].
    pub(crate) fn restored_at(&self) -> Option<u64> {
        self.charter()?.restored_at()
    }

    /// Whether a replica with these credentials may work with one that has `theirs`.
    #[inline]
    pub(crate) fn admit(&self, theirs: &Credentials) -> Result<(), Mismatch> {
        use Credentials::{Chartered, Founded};
        match (self, theirs) {
            _ if injected(Bug::IdentityUnchecked) => Ok(()),
            (Chartered(own), Chartered(theirs)) if own.id == theirs.id => Ok(()),
            (Chartered(own), Chartered(theirs)) => {
                Err(Mismatch::Identity { own: own.id, theirs: theirs.id })
            }
            (
                Founded(own) | Chartered(Charter { founders: own, .. }),
                Founded(theirs) | Chartered(Charter { founders: theirs, .. }),
            ) if own.exclude(theirs) => Err(Mismatch::Founders),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replicas_of_different_clusters_are_told_apart() {
        let founded = |founders: &[u64]| Credentials::Founded(Founders(founders.into()));
        let chartered = |text: &str| Credentials::Chartered(text.parse().expect("a charter"));
        for (one, other, is_admitted) in [
            (chartered("cluster a 1 2"), chartered("cluster a 1 2"), true),
            (chartered("cluster a 1 2"), chartered("cluster b 1 2"), false),
            (chartered("cluster a 1 2"), founded(&[2, 3]), true),
            (chartered("cluster a 1 2"), founded(&[3, 4]), false),
            (chartered("cluster a 1 2"), founded(&[]), true),
            (founded(&[1]), founded(&[2]), false),
        ] {
            assert_eq!(
                [one.admit(&other).is_ok(), other.admit(&one).is_ok()],
                [is_admitted; 2],
                "{one:?}, {other:?}"
            );
        }
    }
}
