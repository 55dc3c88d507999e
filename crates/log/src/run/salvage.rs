//! Takes the last entries of an algorithm's segment into a recovery. For example, a follower of Raft
//! has stored an entry that the lost leader has answered, and has not heard of its commit.

use crate::error::ReplicaError;
use crate::journal::StoredRounds;
use crate::ordering::Orderings;
use crate::{Batch, Replica, StateMachine};

/// Applies the committed entries, and then the accepted ones. Fails if their order is unknown.
pub(super) fn apply_last_rounds<S: StateMachine>(
    replica: &mut Replica<S>,
    rounds: &StoredRounds,
    orderings: &Orderings,
) -> Result<(), ReplicaError> {
    let segment = replica.segment().clone();
    if rounds.first() != segment.first {
        return Ok(());
    }
    let Some(node) = orderings.resume_offline(rounds)? else { return Ok(()) };

    let mut committed = vec![];
    node.visit_committed(0, &mut |request| committed.extend_from_slice(&request.0));
    apply_from(replica, segment.first, &committed);
    if committed.iter().any(Batch::ends_segment) {
        return Ok(());
    }

    if let Some(log) = orderings.find(&segment.ordering).and_then(|known| known.log(&*node)) {
        let log: Vec<Batch> = log.iter().flat_map(|request| request.0.iter()).cloned().collect();
        if log.starts_with(&committed) {
            apply_from(replica, segment.first, &log);
            return Ok(());
        }
        // A later leader has replaced its end. With another first entry it may not be the log.
        if log.is_empty() || log.first() == committed.first() {
            return Ok(());
        }
    }

    let mut open = vec![];
    node.visit_state(&mut |request| {
        open.extend(request.0.iter().filter(|batch| replica.has_new_commands(batch)).cloned())
    });
    let open = in_only_order(open).ok_or(ReplicaError::UnorderedRequests(segment.ordering))?;
    apply_from(replica, replica.applied(), &open);
    Ok(())
}

/// Applies the batches for the slots from `first` on, up to a seal or a contradiction of the log.
fn apply_from<S: StateMachine>(replica: &mut Replica<S>, first: u64, batches: &[Batch]) {
    for (slot, batch) in (first..).zip(batches) {
        if batch.ends_segment() || replica.contradicts(slot, batch) {
            return;
        }
        replica.replay([(slot, batch.clone())].into());
    }
}

/// A request has no gaps, so every algorithm commits the batches of one incarnation by number.
/// `None` if they are from several.
fn in_only_order(mut batches: Vec<Batch>) -> Option<Vec<Batch>> {
    batches.sort_by_key(Batch::id);
    batches.dedup_by_key(|batch| batch.id());
    (batches.first().map(Batch::origin) == batches.last().map(Batch::origin)).then_some(batches)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_order_of_fields_does_not_order_requests() {
        let batches = |ids: &[(u64, u64)]| -> Vec<Batch> {
            ids.iter().map(|(origin, number)| Batch::new(*origin, *number, None, 0, &[])).collect()
        };
        let ordered = |ids| in_only_order(batches(ids));

        assert_eq!(ordered(&[]), Some(vec![]));
        assert_eq!(ordered(&[(7, 5), (7, 4), (7, 5)]), Some(batches(&[(7, 4), (7, 5)])));
        assert_eq!(ordered(&[(7, 4), (8, 1), (7, 5)]), None);
    }
}
