//! What one stopped data directory knows of the log, found without the state machine.
//!
//! ```text
//!   snapshot │ applied slots │ committed in the stored rounds │ votes, accepted requests
//!            └─────────────────── decided ────────────────────┘
//! ```

use crate::activity::Position;
use crate::batch::Batch;
use crate::cluster::Credentials;
use crate::disk::{Contents, StoredSnapshot};
use crate::error::ReplicaError;
use crate::journal::{Seat, StoredRounds};
use crate::ordering::{Orderings, SegmentNode};
use crate::replica::{Past, Replica, Vote};
use crate::{Batches, Location, Member, StateMachine};
use heardof_algorithms_log::{Raft, StableLog};
use heardof_core::{Phase, Pid};
use heardof_node::storage::Owner;
use std::any::Any;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The term of the log in the state of an algorithm; `None` for the state of another algorithm.
pub(crate) type TermOf = dyn Fn(&dyn Any) -> Option<u64> + Send + Sync;

/// Ignores all commands. A replica with it follows only the members, the segments, the sessions and
/// the hash of a log.
pub(super) struct Stateless;

pub(super) struct DirectorySurvey {
    pub(super) path: PathBuf,
    pub(super) owner: Owner,
    /// As of its applied slots; none until the log names any.
    pub(super) members: Vec<Member>,
    pub(super) credentials: Credentials,
    pub(super) snapshot: Option<StoredSnapshot>,
    /// The applied slots in its journals, and the committed entries that follow them.
    pub(super) decided: BTreeMap<u64, Batch>,
    pub(super) votes: BTreeMap<u64, Vote>,
    /// The first slot from which it has recorded every vote of its member.
    pub(super) votes_from: Option<u64>,
    /// How many slots its replica had applied. After a crash during a transfer, the directory lacks
    /// some of them.
    pub(super) applied: u64,
    /// It has all of them.
    pub(super) has_state: bool,
    /// The run of an algorithm in a segment whose end it has not applied.
    pub(super) run: Option<(Seat, Result<Run, ReplicaError>)>,
    pub(super) diverged: Option<String>,
    pub(super) unfinished: Option<Position>,
}

/// The state of an algorithm after its stored rounds.
#[derive(Default)]
pub(super) struct Run {
    /// From the first slot of the segment up to its first seal.
    pub(super) committed: Vec<Batch>,
    /// `None` if the order of the accepted requests is unknown.
    pub(super) log: Option<AcceptedLog>,
    /// All requests in the state.
    pub(super) requests: Vec<Batches>,
}

/// The batches that a process has accepted, from the first slot of the segment on.
#[derive(Default)]
pub(super) struct AcceptedLog {
    pub(super) term: Option<u64>,
    pub(super) batches: Vec<Batch>,
}

impl DirectorySurvey {
    /// Also returns a replica that has applied what a restart from the directory would.
    pub(super) fn new(
        path: &Path,
        contents: Contents,
        orderings: &Orderings,
        term_of: Option<&TermOf>,
    ) -> Result<(DirectorySurvey, Replica<Stateless>), ReplicaError> {
        let Contents { owner, snapshot, past, standing, rounds, journaled, diverged, unfinished } =
            contents;
        let mut replica = stateless_replica();
        snapshot.iter().for_each(|snapshot| _ = replica.restore(&snapshot.head));

        let Past { mut decided, votes, votes_from, lives, .. } = past;
        replica.resume_from(Past { decided: decided.clone(), lives, ..Past::default() }, standing);
        replica.take_failure().map_or(Ok(()), |failure| Err(failure.at(path)))?;

        let is_current = |seat: &Seat| {
            seat.segment.ordering.is_algorithm() && seat.segment.first >= replica.segment().first
        };
        let mut run = rounds.seat.clone().filter(is_current).map(|seat| {
            let run = Run::replay(&seat, &rounds, orderings, term_of);
            (seat, run)
        });
        if let Some((seat, Ok(run))) = &mut run {
            // Its replica has stopped for two histories. The one that it has applied counts.
            if !agrees(&decided, seat.segment.first, &run.committed) {
                *run = Run { log: Some(AcceptedLog::default()), ..Run::default() };
            }
            let committed = (seat.segment.first..).zip(run.committed.iter().cloned());
            decided.extend(committed.filter(|(slot, _)| *slot >= replica.applied()));
        }

        let survey = DirectorySurvey {
            path: path.into(),
            owner,
            members: replica.members().list.clone(),
            credentials: replica.credentials(),
            snapshot,
            decided,
            votes,
            votes_from,
            applied: journaled.max(replica.applied()),
            has_state: replica.applied() >= journaled,
            run,
            diverged,
            unfinished,
        };
        Ok((survey, replica))
    }

    pub(super) fn belongs_to(&self, member: &Member) -> bool {
        is_directory_of(self.owner, member)
    }
}

pub(super) fn is_directory_of(owner: Owner, member: &Member) -> bool {
    Location::plain(member.peer, member.door).owner() == owner
}

impl Run {
    fn replay(
        seat: &Seat,
        rounds: &StoredRounds,
        orderings: &Orderings,
        term_of: Option<&TermOf>,
    ) -> Result<Run, ReplicaError> {
        let node = rounds.resume_offline(orderings)?.expect("an algorithm has written the rounds");
        // A node without a state would show no committed entry.
        let state = node.state().ok_or_else(|| ReplicaError::Ordering {
            segment: seat.segment.clone(),
            why: "its stored rounds leave no state, so its committed entries are unknown".into(),
        })?;
        let term = term_of.and_then(|term_of| term_of(state)).or_else(|| catalogue_term(state));

        let mut committed = committed_batches(&*node);
        let log = orderings.find(&seat.segment.ordering).and_then(|known| known.log(&*node));
        let log = log.and_then(|log| {
            let batches: Vec<Batch> = log.iter().flat_map(|request| &*request.0).cloned().collect();
            if batches.starts_with(&committed) {
                return Some(AcceptedLog { term, batches });
            }
            // A later leader has replaced its end. With another first entry it may not be the log.
            (batches.is_empty() || batches.first() == committed.first()).then(AcceptedLog::default)
        });

        if let Some(seal) = committed.iter().position(Batch::ends_segment) {
            committed.truncate(seal + 1);
        }
        let mut requests = vec![];
        node.visit_state(&mut |request| requests.push(request.clone()));
        Ok(Run { committed, log, requests })
    }

    /// The distinct requests with commands that `replica` has not executed, reduced to the batches
    /// with such commands.
    pub(super) fn open_requests<'a>(
        runs: impl IntoIterator<Item = &'a Run>,
        replica: &mut Replica<Stateless>,
    ) -> Vec<Vec<Batch>> {
        let mut open = vec![];
        for request in runs.into_iter().flat_map(|run| &run.requests) {
            let batches = request.0.iter().filter(|batch| replica.has_new_commands(batch));
            let batches: Vec<Batch> = batches.cloned().collect();
            if !batches.is_empty() && !open.contains(&batches) {
                open.push(batches);
            }
        }
        open
    }
}

pub(super) fn stateless_replica() -> Replica<Stateless> {
    // No command may count as one of its own clients.
    Replica::new(Pid::new(0), 1, u64::MAX, Stateless)
}

/// Whether these batches for the slots from `first` on contradict no decision.
pub(super) fn agrees(decided: &BTreeMap<u64, Batch>, first: u64, batches: &[Batch]) -> bool {
    // Nothing after a seal belongs to the segment.
    let end = batches.iter().position(Batch::ends_segment).map_or(batches.len(), |seal| seal + 1);
    let mut slots = (first..).zip(&batches[..end]);
    slots.all(|(slot, batch)| decided.get(&slot).is_none_or(|known| known == batch))
}

fn committed_batches(node: &dyn SegmentNode) -> Vec<Batch> {
    let mut committed = vec![];
    node.visit_committed(0, &mut |request| committed.extend_from_slice(&request.0));
    committed
}

/// The term by which these algorithms compare logs in an election.
fn catalogue_term(state: &dyn Any) -> Option<u64> {
    let term: Option<Phase> = match state.downcast_ref::<Raft<Batches>>() {
        Some(raft) => raft.log.last().map(|entry| entry.term),
        None => state.downcast_ref::<StableLog<Batches>>()?.term,
    };
    Some(term.map_or(0, |phase| phase.number() as u64 + 1))
}

impl StateMachine for Stateless {
    fn apply(&mut self, _: &[u8], _: &mut Vec<u8>) {}

    fn snapshot(&self, _: &mut Vec<u8>) {}

    fn restore(&mut self, _: &[u8]) -> bool {
        true
    }
}
