//! Which replicas there are. When they change, the old cluster ends with the slot that decides so.
//!
//! ```text
//!   epoch 0   slots .. 41 │ 42: "epoch 1" │ decisions of 43, 44 .. are never applied
//!   epoch 1                               │ slots 43 ..
//! ```

use super::Replica;
use crate::injected_bug::{Bug, injected};
use crate::machine::StateMachine;
use crate::members::Members;
use heardof_core::Pid;
use std::net::SocketAddr;

/// Which replicas there are.
#[derive(Default)]
pub(super) struct Membership {
    /// How many there are in the epoch of this replica.
    pub(super) n: usize,
    /// The epoch in which this replica takes part.
    pub(super) epoch: u64,
    /// The replicas after what is applied.
    pub(super) members: Members,
    /// The replicas that this one proposes, if it leads.
    pub(super) proposed: Option<Members>,
}

impl<S: StateMachine> Replica<S> {
    /// The same replica in the epoch of these members: those with which the log begins, or that it is to join.
    #[must_use]
    pub fn in_epoch(mut self, members: &Members) -> Replica<S> {
        self.membership.epoch = members.epoch;
        if members.epoch == 0 {
            self.membership.members = members.clone();
        }
        self
    }

    /// Returns the replica after a crash, and its cluster: the members `told` by others, or those that it knew, if they are newer. `own` is
    /// its address for the others.
    ///
    /// A replica that has joined may have a state from before the slot that added it: it must not conclude that it was removed. A replica
    /// that knows it is a member stays with the members it knows, because all replicas may have lost the later slots; they then decide
    /// those again.
    #[must_use]
    pub fn rejoin(mut self, told: &Members, own: SocketAddr) -> (Replica<S>, Members) {
        let known = &self.membership.members;
        let is_new = known.place(own).is_none() && known.epoch < told.epoch;
        let members = if known.list.is_empty() || is_new {
            self = self.in_epoch(told);
            told.clone()
        } else {
            known.clone()
        };
        if let Some(me) = members.place(own).map(Pid::new) {
            (self.me, self.membership.n) = (me, members.list.len());
            self.leadership.set_me(me, self.incarnation);
        }
        (self, members)
    }

    /// The replicas after what is applied here.
    pub fn members(&self) -> &Members {
        &self.membership.members
    }

    /// The epoch in which this replica takes part.
    pub fn epoch(&self) -> u64 {
        self.membership.epoch
    }

    /// Whether it has applied the slot with which its epoch begins, and not that of the next.
    #[inline]
    pub(super) fn knows_epoch(&self) -> bool {
        self.membership.members.epoch == self.membership.epoch || injected(Bug::JoinsEarly)
    }

    /// Whether the replicas have changed: this one has nothing to do any more in the old epoch.
    #[inline]
    pub fn has_left_epoch(&self) -> bool {
        self.membership.members.epoch > self.membership.epoch
    }

    /// Proposes to change the replicas to these, if this one leads.
    pub fn change(&mut self, members: Members) {
        self.membership.proposed = Some(members);
    }

    /// The replica with what it has applied, as process `me` of the new cluster. No replica has voted there, and clients have to send
    /// again what was under way. `incarnation` as for [`new`](Replica::new).
    #[must_use]
    pub fn next_epoch(self, me: Pid, incarnation: u64) -> Replica<S> {
        let Replica { machine, sessions, applied, log, decisions, leadership, voting, recovery, membership, clock, .. } = self;
        let (epoch, members) = (membership.members.epoch, membership.members);
        let mut next = Replica {
            sessions,
            applied,
            log,
            decisions: decisions.next_epoch(),
            leadership: leadership.next_epoch(me, incarnation),
            voting: voting.next_epoch(),
            recovery: recovery.next_epoch(),
            clock: clock.next_epoch(),
            ..Replica::new(me, members.list.len(), incarnation, machine)
        };
        (next.membership.members, next.membership.epoch) = (members, epoch);
        next.proposals.next = applied;
        next.recall();
        next
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::Plain;
    use crate::members::Member;

    #[test]
    fn a_replica_that_has_recovered_knows_its_cluster() {
        let at = |port: u16| SocketAddr::from(([127, 0, 0, 1], port));
        let members =
            |epoch, ports: &[u16]| Members { epoch, list: ports.iter().map(|p| Member { peer: at(*p), door: at(*p), life: 0 }).collect() };
        // The members on its disk, those that others know, its address, and the epoch and process id with which it goes on.
        let table = [
            ("it has lived before, and knows better", members(1, &[1, 2, 3]), members(0, &[1, 2]), 3, (1, Some(2))),
            ("it has joined, and learned nothing yet", members(0, &[]), members(1, &[1, 2]), 2, (1, Some(1))),
            ("it has joined, and has the state of before", members(0, &[1]), members(1, &[1, 2]), 2, (1, Some(1))),
            ("the others have moved, and perhaps forgotten it", members(0, &[1, 2]), members(1, &[2, 3]), 2, (0, Some(1))),
            ("it has been removed", members(2, &[1]), members(0, &[1, 2]), 2, (2, None)),
        ];
        for (case, known, told, own, (epoch, place)) in table {
            let mut replica = Replica::new(Pid::new(0), 1, 7, Plain::default());
            replica.membership = Membership { epoch: known.epoch, members: known.clone(), ..replica.membership };
            let (replica, members) = replica.rejoin(&told, at(own));
            let found = (replica.epoch(), members.place(at(own)));
            assert_eq!((found, members.epoch), ((epoch, place), epoch), "{case}");
            assert!(place.is_none_or(|place| replica.me == Pid::new(place) && replica.membership.n == members.list.len()), "{case}");
        }
    }
}
