//! Takes the last entries of an algorithm's segment into a recovery. For example, a follower of Raft
//! has stored an entry that the lost leader has answered, and has not heard of its commit.

use crate::error::ReplicaError;
use crate::journal::StoredRounds;
use crate::ordering::Orderings;
use crate::{Replica, StateMachine};
use heardof_core::Pid;
use heardof_node::Config;
use std::collections::BTreeSet;

/// Applies the committed entries, and then the other requests in the order in which the state of
/// the algorithm holds them. `ReplicatedLog` does not say which of those others have committed.
pub(super) fn apply_last_rounds<S: StateMachine>(
    replica: &mut Replica<S>,
    (me, n): (Pid, usize),
    rounds: &StoredRounds,
    orderings: &Orderings,
) -> Result<(), ReplicaError> {
    let segment = replica.segment().clone();
    if !segment.ordering.is_algorithm() || rounds.segment != segment.first {
        return Ok(());
    }

    let algorithm = orderings
        .find(&segment.ordering)
        .ok_or_else(|| ReplicaError::UnknownOrdering(segment.ordering.clone()))?;
    let config = Config { park: true, ..Config::new("recovery", segment.first, me, n) };
    let node = algorithm
        .node(config, &mut rounds.for_node())
        .map_err(|why| ReplicaError::Ordering { segment: segment.clone(), why })?;

    let mut requests = vec![];
    node.visit_committed(0, &mut |request| requests.push(request.clone()));
    let committed_end =
        segment.first + requests.iter().map(|request| request.0.len() as u64).sum::<u64>();
    let mut seen: BTreeSet<_> = requests.iter().cloned().collect();
    node.visit_state(&mut |request| {
        if seen.insert(request.clone()) {
            requests.push(request.clone());
        }
    });

    // Repetitions and the entries that a peer has sent make the slots of the others uncertain. So
    // each is applied after all that is known, where sessions drop the commands that were executed.
    let batches = requests.iter().flat_map(|request| request.0.iter());
    for (slot, batch) in (segment.first..).zip(batches) {
        if batch.ends_segment() {
            break;
        }
        if slot >= replica.applied().min(committed_end) {
            replica.replay([(replica.applied(), batch.clone())].into());
        }
    }
    Ok(())
}
