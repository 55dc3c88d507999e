//! Takes the last entries of an algorithm's segment into a recovery. For example, a follower of Raft
//! has stored an entry that the lost leader has answered, and has not heard of its commit.

use crate::error::ReplicaError;
use crate::journal::StoredRounds;
use crate::ordering::Orderings;
use crate::{Replica, StateMachine};
use std::collections::BTreeSet;

/// Applies the committed entries, and then the other requests in the order in which the state of
/// the algorithm holds them. `ReplicatedLog` does not say which of those others have committed.
pub(super) fn apply_last_rounds<S: StateMachine>(
    replica: &mut Replica<S>,
    rounds: &StoredRounds,
    orderings: &Orderings,
) -> Result<(), ReplicaError> {
    let first = replica.segment().first;
    if rounds.first() != first {
        return Ok(());
    }
    let Some(node) = orderings.resume_offline(rounds)? else { return Ok(()) };

    let mut requests = vec![];
    node.visit_committed(0, &mut |request| requests.push(request.clone()));
    let committed_end = first + requests.iter().map(|request| request.0.len() as u64).sum::<u64>();
    let mut seen: BTreeSet<_> = requests.iter().cloned().collect();
    node.visit_state(&mut |request| {
        if seen.insert(request.clone()) {
            requests.push(request.clone());
        }
    });

    // Repetitions and the entries that a peer has sent make the slots of the others uncertain. So
    // each is applied after all that is known, where sessions drop the commands that were executed.
    let batches = requests.iter().flat_map(|request| request.0.iter());
    for (slot, batch) in (first..).zip(batches) {
        if batch.ends_segment() {
            break;
        }
        if slot >= replica.applied().min(committed_end) {
            replica.replay([(replica.applied(), batch.clone())].into());
        }
    }
    Ok(())
}
