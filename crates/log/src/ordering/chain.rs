//! What the applied seals have decided: the current [segment](super::segment), and the abandoned
//! algorithms. For example, a forced seal in slot 70 abandons Raft, and the slots order segment 71.

use super::segment::{Abandoned, Cause, OrderingId, Segment, Support};

#[derive(Default)]
pub(crate) struct Chain {
    segment: Segment,
    /// The current ordering is known to have ordered all slots from this one on.
    ordered_since: u64,
    abandoned: Abandoned,
    /// How often this replica has entered another segment.
    seals: u64,
}

/// An entry of the log that may end a segment.
#[derive(Clone, Debug)]
pub(crate) enum Boundary {
    Seal(OrderingId),
    ForcedSeal(Cause),
    ChangeOfMembers,
}

impl Chain {
    /// The segment of the next slot.
    #[inline]
    pub(crate) fn segment(&self) -> &Segment {
        &self.segment
    }

    /// Whether this is the current ordering, or an abandoned one.
    pub(crate) fn has_run(&self, ordering: &OrderingId) -> bool {
        self.segment().ordering == *ordering || self.abandoned().cause_of(ordering).is_some()
    }

    pub(crate) fn abandoned(&self) -> &Abandoned {
        &self.abandoned
    }

    /// Whether the current ordering is known to have ordered the log without a break from the segment
    /// with this first slot until now.
    pub(crate) fn continues(&self, first: u64) -> bool {
        (self.ordered_since..=self.segment.first).contains(&first)
    }

    pub(crate) fn seals(&self) -> u64 {
        self.seals
    }

    /// Applies the entry in this slot. Returns the ordering whose segment it has ended.
    pub(crate) fn apply(&mut self, boundary: Boundary, slot: u64) -> Option<OrderingId> {
        assert!(self.segment.first <= slot, "a segment ends in one of its own slots");
        let current = self.segment.ordering.clone();

        let ordering = match boundary {
            Boundary::Seal(next) => next,
            Boundary::ForcedSeal(cause) => {
                self.abandoned.insert(current, cause);
                OrderingId::Slots
            }
            // An algorithm has fixed members, whereas the slots go on.
            Boundary::ChangeOfMembers if current.is_algorithm() => current,
            Boundary::ChangeOfMembers => return None,
        };
        // Only an operator's request leads to a seal that names an abandoned algorithm.
        self.abandoned.remove(&ordering);
        if ordering != self.segment.ordering {
            self.ordered_since = slot + 1;
        }
        self.enter(Segment { first: slot + 1, ordering })
    }

    /// The same for what a snapshot contains.
    pub(crate) fn restore(&mut self, segment: Segment, abandoned: Abandoned) -> Option<OrderingId> {
        self.abandoned = abandoned;
        // The slots in between may have abandoned the algorithm and returned to it.
        self.ordered_since = segment.first;
        self.enter(segment)
    }

    /// A restored or recovered log begins with the slots, and avoids the same algorithms.
    pub(crate) fn restart(&mut self) {
        *self = Chain { abandoned: std::mem::take(&mut self.abandoned), ..Chain::default() };
    }

    /// See [`Support::share`].
    pub(crate) fn share_name(&mut self, support: &Support) {
        support.share(&mut self.segment.ordering);
    }

    fn enter(&mut self, segment: Segment) -> Option<OrderingId> {
        if self.segment == segment {
            return None;
        }

        self.seals += 1;
        Some(std::mem::replace(&mut self.segment, segment).ordering)
    }
}

#[cfg(test)]
mod tests {
    use super::Boundary::{ChangeOfMembers, ForcedSeal, Seal};
    use super::*;

    #[test]
    fn boundaries_decide_the_segment_and_what_is_abandoned() {
        let seal = |name| Seal(OrderingId::named(name));
        // The entries in the slots 10, 20 and 30; the segment then; whether Raft is abandoned.
        for (boundaries, first, name, is_abandoned) in [
            (vec![ChangeOfMembers], 0, "slots", false),
            (vec![seal("raft")], 11, "raft", false),
            (vec![seal("raft"), seal("raft")], 21, "raft", false),
            (vec![seal("raft"), ChangeOfMembers], 21, "raft", false),
            (vec![seal("raft"), ForcedSeal(Cause::Halt)], 21, "slots", true),
            (vec![seal("raft"), ForcedSeal(Cause::Halt), seal("paxos")], 31, "paxos", true),
            (vec![seal("raft"), ForcedSeal(Cause::Halt), seal("raft")], 31, "raft", false),
        ] {
            let mut chain = Chain::default();
            for (boundary, slot) in boundaries.iter().zip([10, 20, 30]) {
                chain.apply(boundary.clone(), slot);
            }
            let segment = Segment { first, ordering: OrderingId::named(name) };
            assert_eq!((chain.segment(), chain.seals()), (&segment, first / 10), "{boundaries:?}");
            assert_eq!(chain.restore(segment, chain.abandoned().clone()), None, "{boundaries:?}");

            chain.restart();
            let cause = chain.abandoned().cause_of(&OrderingId::named("raft"));
            assert_eq!(
                (chain.segment().first, cause.is_some()),
                (0, is_abandoned),
                "{boundaries:?}"
            );
        }
    }
}
