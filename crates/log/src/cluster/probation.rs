//! When a data directory that has its votes must not use them yet. For example, p1 starts at a new
//! address. Nothing shows whether its directory has moved there, or is an older copy.
//!
//! | the directory | waits for | and then |
//! |---|---|---|
//! | has moved | a majority of the others that votes | [claims](super::holders) its vote, as an empty one does |
//! | has moved | all others, if they are too few for that | votes, unless a [witness](super::witness) objects |
//! | has moved with a majority | nothing, for no majority is left to ask | votes |
//! | is restored or recovered, and has no later slot | the calls and answers of a [running cluster](RunningClusters) | votes, if there are none |

use super::ClusterId;
use heardof_node::lineage::is_majority;
use std::collections::{BTreeMap, BTreeSet};

/// Why a replica withholds its vote.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Probation {
    Moved,
    Forked,
}

/// What a moved replica knows of the members.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Census {
    pub(crate) members: usize,
    /// Those that are elsewhere than its directory has stored, with itself.
    pub(crate) moved: usize,
    /// The others that answer and vote.
    pub(crate) voting: usize,
    /// The others that answer, and withhold their votes because they have moved, too.
    pub(crate) withholding: usize,
}

/// How a moved directory gets its vote.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Release {
    Claim,
    Resume,
}

impl Census {
    /// `None` while a write may exist that only this member and silent ones have stored.
    pub(crate) fn release(self) -> Option<Release> {
        let Census { members, moved, voting, withholding } = self;
        if is_majority(voting, members) {
            return Some(Release::Claim);
        }
        let have_all_answered = 1 + voting + withholding == members;
        (have_all_answered || is_majority(moved, members)).then_some(Release::Resume)
    }
}

/// A cluster whose majority still votes, at the addresses of one that is restored or recovered.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error(
    "the cluster {cluster} still runs with a majority ({}), so this would be a second cluster. To \
     return this replica to it, start the replica with an empty data directory. To replace it, \
     stop all its members first",
    voters.join(", ")
)]
#[non_exhaustive]
pub struct RunningCluster {
    /// Its identity.
    pub cluster: ClusterId,
    /// The names of its members that vote.
    pub voters: Vec<String>,
}

/// The voters that the heartbeats of other clusters have listed. They add up, because two members
/// that answer may not reach each other at present.
#[derive(Default)]
pub(crate) struct RunningClusters(BTreeMap<ClusterId, BTreeSet<String>>);

impl RunningClusters {
    /// Returns the cluster if its voters are now a majority of its `members`.
    pub(crate) fn hear(
        &mut self,
        cluster: ClusterId,
        members: usize,
        voters: impl Iterator<Item = String>,
    ) -> Option<RunningCluster> {
        let known = self.0.entry(cluster).or_default();
        known.extend(voters);
        is_majority(known.len(), members)
            .then(|| RunningCluster { cluster, voters: known.iter().cloned().collect() })
    }
}

#[cfg(test)]
mod tests {
    use super::Release::{Claim, Resume};
    use super::*;

    #[test]
    fn a_moved_directory_waits_for_the_members_that_may_know_better() {
        for case @ (members, moved, voting, withholding, release) in [
            (1, 1, 0, 0, Some(Resume)),
            (2, 1, 0, 0, None),
            (2, 1, 1, 0, Some(Resume)),
            (3, 1, 1, 0, None),
            (3, 1, 2, 0, Some(Claim)),
            (3, 3, 2, 0, Some(Claim)),
            (3, 2, 0, 0, Some(Resume)),
            (4, 2, 2, 0, None),
            (4, 2, 2, 1, Some(Resume)),
            (5, 2, 2, 1, None),
            (5, 2, 3, 0, Some(Claim)),
        ] {
            let census = Census { members, moved, voting, withholding };
            assert_eq!(census.release(), release, "{case:?}");
        }
    }

    #[test]
    fn the_voters_of_one_cluster_add_up() {
        let mut running = RunningClusters::default();
        let mut hear = |cluster, voter: &str| {
            running.hear(ClusterId(cluster), 3, [voter.into()].into_iter()).map(|it| it.voters)
        };
        assert_eq!([hear(1, "a"), hear(1, "a"), hear(2, "b")], [None, None, None]);
        assert_eq!(hear(1, "c"), Some(vec!["a".into(), "c".into()]));
    }
}
