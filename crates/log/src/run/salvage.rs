//! Merges the data directories of one cluster into the log that a recovery keeps. It changes no
//! file, and needs no state machine.
//!
//! | in this order | comes from |
//! |---|---|
//! | decided slots | the snapshots, journals and stored rounds of any directory |
//! | undecided slots | the vote of the highest phase |
//! | the end of an algorithm's segment | the accepted log of the highest term, or the open requests if only one order is possible |
//!
//! A lost member may have acknowledged the last two kinds. For example, a follower of Raft has
//! stored an entry that the lost leader has answered, and has not heard of its commit.

use super::survey::{AcceptedLog, DirectorySurvey, Run, Stateless, agrees, stateless_replica};
use crate::Member;
use crate::batch::Batch;
use crate::cluster::Mismatch;
use crate::disk::StoredSnapshot;
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::replica::{Replica, Vote};
use heardof_net::NetError;
use heardof_node::lineage::extend_history;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;
use std::num::NonZeroU64;
use std::path::{Path, PathBuf};

/// The position of the directory that is recovered among the surveys.
const OWN: usize = 0;

/// Why a directory cannot be merged with the others.
#[derive(Debug, thiserror::Error)]
enum Obstacle {
    #[error("it belongs to another cluster than {0} ({1}); leave it out")]
    OtherCluster(PathBuf, Mismatch),
    #[error(
        "it has another history than the other directories before slot {0}. The algorithm that \
         orders the log may be wrong, or a data directory was restored from a copy. Recover from \
         one history only: see \"Two histories\" in `heardof manual recovery`"
    )]
    Conflict(u64),
    #[error("its file `diverged` says: {0}. Leave it out, or delete that file if it is to count")]
    Diverged(String),
    #[error(
        "the slots before {0} are only in the state on disk of this member. Recover this member \
         instead, or put a copy of its state on disk in the place of the own one"
    )]
    StateElsewhere(u64),
    #[error(
        "this member has applied {applied} slots, but the directories hold only the first {kept}. \
         Add the directories of further members, or recover this member instead"
    )]
    Gap { applied: u64, kept: u64 },
    #[error(
        "this member had not stored the state of its {applied} slots, and the directories hold only \
         the first {kept}. Add the directories of further members. To give up the other slots, \
         leave this one out; a state on disk may still have them, if you recover this member"
    )]
    Unstored { applied: u64, kept: u64 },
}

impl Obstacle {
    fn at(self, path: &Path) -> ReplicaError {
        NetError::File { path: path.into(), error: io::Error::other(self) }.into()
    }
}

/// The directories so far. The first one is that which is recovered.
#[derive(Default)]
pub(super) struct Salvage {
    surveys: Vec<DirectorySurvey>,
    decided: BTreeMap<u64, Batch>,
}

/// The log to keep.
pub(super) struct Salvaged {
    /// A snapshot of another directory, if the own one is behind all journals.
    pub(super) snapshot: Option<StoredSnapshot>,
    /// They reach without a gap from that snapshot, or from the own state, to `end`.
    pub(super) slots: BTreeMap<u64, Batch>,
    pub(super) end: u64,
    /// The members at the end of the decided slots.
    pub(super) members: Vec<Member>,
}

/// A position for which a directory has the state.
struct Checkpoint {
    slot: u64,
    history: Option<NonZeroU64>,
    head: Vec<u8>,
    directory: usize,
}

impl Salvage {
    /// Refuses a directory of another cluster, or with another decision.
    pub(super) fn add(&mut self, mut survey: DirectorySurvey) -> Result<(), ReplicaError> {
        if let Some(why) = survey.diverged.take() {
            return Err(Obstacle::Diverged(why).at(&survey.path));
        }
        for earlier in &self.surveys {
            survey.credentials.admit(&earlier.credentials).map_err(|mismatch| {
                Obstacle::OtherCluster(earlier.path.clone(), mismatch).at(&survey.path)
            })?;
        }

        if injected(Bug::CopiedRoundsIgnored) && !self.surveys.is_empty() {
            survey.decided.split_off(&survey.applied);
            survey.run = None;
        }
        for (slot, batch) in std::mem::take(&mut survey.decided) {
            match self.decided.entry(slot) {
                Entry::Vacant(entry) => _ = entry.insert(batch),
                Entry::Occupied(known) if *known.get() == batch => {}
                Entry::Occupied(_) => return Err(Obstacle::Conflict(slot + 1).at(&survey.path)),
            }
        }
        self.surveys.push(survey);
        Ok(())
    }

    /// `stored` is the head in the own state on disk, if the machine has one. `configured` are the
    /// members until the log names any.
    pub(super) fn finish(
        mut self,
        stored: Option<&[u8]>,
        configured: &[Member],
    ) -> Result<Salvaged, ReplicaError> {
        let mut replica = stateless_replica();
        let source = self.pass_checkpoints(&mut replica, stored)?;
        if let Some((slot, directory)) = source.filter(|_| stored.is_some()) {
            return Err(Obstacle::StateElsewhere(slot).at(&self.surveys[directory].path));
        }

        self.apply_slots(&mut replica);
        replica.take_failure().map_or(Ok(()), Err)?;
        let accepted = self.accepted(&mut replica, configured)?;
        let accepted = accepted.into_iter().take_while(|batch| !batch.ends_segment());

        let mut end = replica.applied();
        // Decisions after a gap cannot be applied.
        self.decided.split_off(&end);
        for batch in accepted {
            self.decided.insert(end, batch);
            end += 1;
        }

        // If the own member is the furthest, no other choice would keep more.
        let reached = end.max(self.surveys[OWN].applied);
        let furthest = self.surveys.iter().max_by_key(|survey| survey.applied);
        if let Some(survey) = furthest.filter(|survey| survey.applied > reached) {
            let applied = survey.applied;
            let obstacle = if survey.has_state {
                Obstacle::Gap { applied, kept: end }
            } else {
                Obstacle::Unstored { applied, kept: end }
            };
            return Err(obstacle.at(&survey.path));
        }

        let snapshot = source.and_then(|(_, directory)| self.surveys[directory].snapshot.take());
        let members = members_of(&replica, configured).to_vec();
        Ok(Salvaged { snapshot, slots: self.decided, end, members })
    }

    /// All checkpoints by slot. Of equal ones, the own one is first.
    fn checkpoints(&self, stored: Option<&[u8]>) -> Result<Vec<Checkpoint>, ReplicaError> {
        let snapshots = self.surveys.iter().enumerate().filter_map(|(directory, survey)| {
            Some((directory, &survey.snapshot.as_ref()?.head[..]))
        });
        let stored = stored.filter(|head| !head.is_empty()).map(|head| (OWN, head));

        let mut checkpoints = vec![];
        for (directory, head) in stored.into_iter().chain(snapshots) {
            let DirectorySurvey { path, credentials, .. } = &self.surveys[directory];
            let mut replica = stateless_replica();
            replica.restore(head);
            replica.take_failure().map_or(Ok(()), |failure| Err(failure.at(path)))?;
            // A survey has checked its snapshot, so only the state on disk can be foreign.
            let is_own = replica.credentials().admit(credentials);
            is_own.map_err(|mismatch| ReplicaError::ForeignState(mismatch).at(path))?;

            let slot = replica.applied();
            let history = replica.history_before(slot);
            checkpoints.push(Checkpoint { slot, history, head: head.into(), directory });
        }
        checkpoints.sort_by_key(|checkpoint| checkpoint.slot);
        Ok(checkpoints)
    }

    /// Takes `replica` to the last checkpoint, and compares its hash with each one on the way.
    /// Returns the slot and the directory of the state that the own directory lacks, if any.
    fn pass_checkpoints(
        &mut self,
        replica: &mut Replica<Stateless>,
        stored: Option<&[u8]>,
    ) -> Result<Option<(u64, usize)>, ReplicaError> {
        let mut source = None;
        for checkpoint in self.checkpoints(stored)? {
            let Checkpoint { slot, directory, .. } = checkpoint;
            while replica.applied() < slot && self.apply_decision(replica) {}
            if let Some(batches) = self.bridge(replica, &checkpoint) {
                self.decided.extend((replica.applied()..).zip(batches));
                while replica.applied() < slot && self.apply_decision(replica) {}
            }
            replica.take_failure().map_or(Ok(()), Err)?;

            let is_same_history = if replica.applied() < slot {
                source = Some((slot, directory));
                // Without the slots in between, only the executed commands can be compared.
                replica.restore(&checkpoint.head).is_some()
            } else {
                let hashes = replica.history_before(slot).zip(checkpoint.history);
                hashes.is_none_or(|(found, expected)| found == expected)
            };
            if !is_same_history {
                return Err(Obstacle::Conflict(slot).at(&self.surveys[directory].path));
            }
            source = source.filter(|_| directory != OWN);
        }
        Ok(source)
    }

    /// Undecided batches that lead from `replica` to a checkpoint. Its hash proves that they were
    /// decided. A follower often lacks only the last decision before the snapshot of its leader.
    fn bridge(&self, replica: &Replica<Stateless>, checkpoint: &Checkpoint) -> Option<Vec<Batch>> {
        let hash = replica.history_before(replica.applied())?;
        let logs = self.surveys.iter().filter_map(|survey| {
            let (seat, run) = survey.run.as_ref()?;
            Some((seat.segment.first, &run.as_ref().ok()?.log.as_ref()?.batches[..]))
        });

        logs.chain([(0, &[][..])]).find_map(|(first, log)| {
            let guess = |slot: u64| {
                let accepted = || log.get(usize::try_from(slot.checked_sub(first)?).ok()?);
                let voted = || highest(self.votes(slot)).map(|vote| &vote.x);
                self.decided.get(&slot).or_else(accepted).or_else(voted).cloned()
            };
            let batches: Vec<Batch> =
                (replica.applied()..checkpoint.slot).map(guess).collect::<Option<_>>()?;
            let extend = |hash, batch: &Batch| extend_history(hash, batch.origin(), batch.number());
            (Some(batches.iter().fold(hash, extend)) == checkpoint.history).then_some(batches)
        })
    }

    fn votes(&self, slot: u64) -> impl Iterator<Item = &Vote> {
        self.surveys.iter().filter_map(move |survey| survey.votes.get(&slot))
    }

    /// Returns false if the next slot has no known decision.
    fn apply_decision(&self, replica: &mut Replica<Stateless>) -> bool {
        let slot = replica.applied();
        let Some(batch) = self.decided.get(&slot) else { return false };
        replica.replay([(slot, batch.clone())].into());
        !replica.has_failed()
    }

    /// Applies all further decisions, and the highest vote in each slot without one. If a majority
    /// of the directories is here, that vote is the value of every slot that was decided.
    fn apply_slots(&mut self, replica: &mut Replica<Stateless>) {
        loop {
            let slot = replica.applied();
            // Votes of an earlier epoch, or after the seal that has ended the slots, are void.
            let counts =
                |vote: &&Vote| vote.epoch == replica.members().epoch && !replica.has_algorithm();
            if let Some(vote) = highest(self.votes(slot).filter(counts)).cloned()
                && (!self.decided.contains_key(&slot) || injected(Bug::VoteBeatsDecision))
            {
                self.decided.insert(slot, vote.x);
            }
            if !self.apply_decision(replica) {
                return;
            }
        }
    }

    /// The uncommitted batches that follow the log of `replica` in the segment of an algorithm.
    fn accepted(
        &mut self,
        replica: &mut Replica<Stateless>,
        configured: &[Member],
    ) -> Result<Vec<Batch>, ReplicaError> {
        let segment = replica.segment().clone();
        let members = members_of(replica, configured);

        // Each acknowledged entry is committed in the stored rounds of some member. A directory
        // that has replaced a lost one does not count until it has a place in this segment.
        let mut is_complete = members.iter().all(|member| {
            self.surveys.iter().any(|survey| {
                survey.belongs_to(member)
                    && survey.votes_from.is_some_and(|from| from <= segment.first)
            })
        });
        let mut runs = vec![];
        for survey in &mut self.surveys {
            if let Some((seat, run)) = survey.run.take_if(|(seat, _)| seat.segment == segment) {
                is_complete &= seat.n == members.len();
                runs.push(run.map_err(|error| error.at(&survey.path))?);
            }
        }

        let logs: Option<Vec<&AcceptedLog>> = runs.iter().map(|run| run.log.as_ref()).collect();
        let accepted = match logs {
            Some(mut logs) => {
                let applied = (replica.applied() - segment.first) as usize;
                logs.retain(|log| {
                    log.batches.len() >= applied
                        && agrees(&self.decided, segment.first, &log.batches)
                });
                latest(&logs).map(|log| log.iter().skip(applied).cloned().collect())
            }
            None if is_complete => None,
            None => in_only_order(Run::open_requests(&runs, replica)),
        };
        accepted
            .or(is_complete.then(Vec::new))
            .ok_or(ReplicaError::UnorderedRequests(segment.ordering))
    }
}

fn members_of<'a>(replica: &'a Replica<Stateless>, configured: &'a [Member]) -> &'a [Member] {
    let known = &replica.members().list;
    if known.is_empty() { configured } else { known }
}

fn highest<'a>(votes: impl Iterator<Item = &'a Vote>) -> Option<&'a Vote> {
    votes.max_by_key(|vote| (vote.epoch, vote.ts))
}

/// The log that would win an election. `None` if another one of its term differs from it.
fn latest<'a>(logs: &[&'a AcceptedLog]) -> Option<&'a [Batch]> {
    let Some(best) = logs.iter().copied().max_by_key(|log| (log.term, log.batches.len())) else {
        return Some(&[]);
    };
    let is_outvoted =
        |log: &&AcceptedLog| log.term < best.term || best.batches.starts_with(&log.batches);
    logs.iter().all(is_outvoted).then_some(&best.batches[..])
}

/// The only order in which an algorithm can commit these requests. A request has no gaps, so every
/// algorithm commits the batches of one incarnation by number. `None` if there are several
/// requests, with batches of several incarnations.
fn in_only_order(requests: Vec<Vec<Batch>>) -> Option<Vec<Batch>> {
    let mut batches = requests.concat();
    if requests.len() == 1 {
        return Some(batches);
    }

    batches.sort_by_key(Batch::id);
    batches.dedup_by_key(|batch| batch.id());
    (batches.first().map(Batch::origin) == batches.last().map(Batch::origin)).then_some(batches)
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::Phase;

    fn batches(ids: &[(u64, u64)]) -> Vec<Batch> {
        ids.iter().map(|(origin, number)| Batch::new(*origin, *number, None, 0, &[])).collect()
    }

    #[test]
    fn the_order_of_fields_does_not_order_requests() {
        let ordered =
            |ids: &[&[(u64, u64)]]| in_only_order(ids.iter().map(|ids| batches(ids)).collect());

        assert_eq!(ordered(&[]), Some(vec![]));
        assert_eq!(ordered(&[&[(7, 5)], &[(7, 4), (7, 5)]]), Some(batches(&[(7, 4), (7, 5)])));
        assert_eq!(ordered(&[&[(8, 1), (7, 4)]]), Some(batches(&[(8, 1), (7, 4)])));
        assert_eq!(ordered(&[&[(7, 4)], &[(8, 1), (7, 4)]]), None);
    }

    #[test]
    fn a_later_term_beats_a_longer_log_and_a_tie_is_not_guessed() {
        let log = |term, ids| AcceptedLog { term, batches: batches(ids) };
        let short: &[_] = &[(7, 1)];
        let long: &[_] = &[(7, 1), (7, 2)];
        let other: &[_] = &[(8, 1)];

        for (a, b, expected) in [
            (log(Some(1), long), log(Some(2), other), Some(other)),
            (log(Some(2), long), log(Some(2), short), Some(long)),
            (log(None, long), log(None, short), Some(long)),
            (log(None, long), log(None, other), None),
        ] {
            let expected = expected.map(batches);
            assert_eq!([latest(&[&a, &b]), latest(&[&b, &a])], [expected.as_deref(); 2]);
        }
    }

    #[test]
    fn the_phase_of_a_vote_counts_and_not_its_round() {
        let x = Batch::new(7, 1, None, 0, &[]);
        let vote = |round, ts: Option<usize>| Vote {
            epoch: 0,
            round,
            ts: ts.map(Phase::new),
            x: x.clone(),
        };
        let votes = [vote(14, Some(0)), vote(6, Some(1)), vote(18, None)];
        assert_eq!(highest(votes.iter()), Some(&votes[1]));
    }
}
