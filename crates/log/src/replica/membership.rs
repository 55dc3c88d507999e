//! Which replicas there are. When they change, the old cluster ends with the slot that decides so.
//!
//! ```text
//!   epoch 0   slots .. 41 │ 42: "epoch 1" │ decisions of 43, 44 .. are never applied
//!   epoch 1                               │ slots 43 ..
//! ```

use super::Replica;
use super::chain::Chain;
use super::recovery::Incarnations;
use crate::cluster::formats::FormatState;
use crate::cluster::members::{Member, Members};
use crate::cluster::standing::{Standing, Ticket};
use crate::cluster::{Charter, Credentials, Founders};
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::machine::StateMachine;
use heardof_core::Pid;
use std::net::SocketAddr;

/// How many removed joiners are remembered.
const MAX_REMOVED: usize = 1024;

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
    pub(super) proposed_charter: Option<Charter>,
    /// The [lives](Member::life) of the last joiners that were removed. One that never learned that
    /// it was added must not ask again.
    pub(super) removed: Vec<u64>,
    pub(super) standing: Standing,
    pub(super) chain: Chain,
}

impl<S: StateMachine> Replica<S> {
    /// The same replica in the epoch of these members: those with which the log begins, or that it
    /// is to join.
    #[must_use]
    pub fn in_epoch(mut self, members: &Members) -> Replica<S> {
        self.membership.epoch = members.epoch;
        if members.epoch == 0 {
            self.membership.members = members.clone();
        }
        self
    }

    /// Returns the replica after a crash, and its cluster: the members `told` by others, or those
    /// that it knew, if they are newer. `own` is its address for the others.
    ///
    /// A replica that has joined may have a state from before the slot that added it: it must not
    /// conclude that it was removed. A replica that knows it is a member stays with the members it
    /// knows, because all replicas may have lost the later slots; they then decide those again.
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
        if let Some(me) = members.place(own) {
            self.seat(Pid::new(me), &members);
        }
        (self, members)
    }

    /// Makes this replica process `me` among these members, which may be of a later epoch than its
    /// state. A learner comes after them.
    pub(crate) fn seat(&mut self, me: Pid, members: &Members) {
        (self.me, self.membership.n, self.membership.epoch) =
            (me, members.list.len(), members.epoch);
        if members.epoch == 0 && self.membership.members.list.is_empty() {
            self.membership.members = members.clone();
        }
        self.leadership.set_me(me, self.incarnation);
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
    pub(crate) fn knows_epoch(&self) -> bool {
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

    /// Drops a change that has not got a slot yet.
    pub(crate) fn withdraw_change(&mut self) {
        self.membership.proposed = None;
    }

    /// The slot that was applied last has decided these members.
    pub(super) fn apply_change(&mut self, members: Members) {
        let Membership { members: before, removed, proposed, .. } = &mut self.membership;
        assert_eq!(members.epoch, before.epoch + 1, "the log passes through every epoch");
        removed.extend(
            before
                .list
                .iter()
                .filter(|member| member.life != 0 && !members.list.contains(member))
                .map(|member| member.life),
        );
        removed.drain(..removed.len().saturating_sub(MAX_REMOVED));
        *proposed = None;
        self.leadership.begin_epoch(self.applied);
        self.set_members(members, self.applied - 1);
        self.renew_segment();
    }

    /// Takes the members of a slot or a snapshot. Until then the slots before `applied` were
    /// applied.
    pub(super) fn set_members(&mut self, members: Members, applied: u64) {
        let own = self
            .membership
            .members
            .list
            .get(self.me.index())
            .copied()
            .filter(|_| self.knows_epoch());
        self.membership.members = members;
        // Where it may vote was derived from a majority of the epoch that has ended. An earlier
        // incarnation may have voted in the next.
        let was_waiting = !self.recovery.participation.includes(applied);
        // It was removed, and another replica of its name has joined.
        let is_replaced = own.is_some_and(|own| {
            self.member_named(own.peer).is_some_and(|member| member.life != own.life)
        });
        if self.has_left_epoch() && (was_waiting || is_replaced) {
            self.forget_place();
        }
        self.check_ticket();
    }

    fn member_named(&self, identity: SocketAddr) -> Option<Member> {
        self.membership.members.list.iter().copied().find(|member| member.peer == identity)
    }

    /// Notes that a joiner has become a member.
    fn check_ticket(&mut self) {
        let epoch = self.membership.members.epoch;
        let Some(ticket) =
            self.ticket().filter(|ticket| ticket.admitted.is_none() && ticket.epoch <= epoch)
        else {
            return;
        };
        let Some(member) = self.member_named(ticket.member.peer) else { return };
        self.membership.standing.ticket = Some(Ticket { admitted: Some(epoch), ..ticket });
        if member.life != ticket.member.life {
            // The request was that of an earlier replica of this name.
            self.forget_place();
        }
    }

    pub(crate) fn standing(&self) -> &Standing {
        &self.membership.standing
    }

    pub(crate) fn formats(&self) -> FormatState {
        self.membership.standing.formats
    }

    pub(crate) fn set_formats(&mut self, formats: FormatState) {
        assert!(formats.finalized() >= self.formats().finalized(), "final formats stay final");
        self.membership.standing.formats = formats;
    }

    pub(super) fn restore_standing(&mut self, standing: Standing) {
        let in_state = std::mem::replace(&mut self.membership.standing, standing).charter;
        in_state.into_iter().for_each(|charter| self.adopt_charter(charter));
        if injected(Bug::TicketLost) && self.membership.standing.ticket.take().is_some() {
            self.forget_place();
        }
        if injected(Bug::RemovedRejoins)
            && let Some(ticket) = self.ticket().filter(|ticket| {
                ticket.admitted.is_some() && self.member_named(ticket.member.peer).is_none()
            })
        {
            self.request_membership(
                Member { life: self.incarnation, ..ticket.member },
                self.membership.members.epoch,
            );
        }
        self.check_ticket();
    }

    /// Gives a new data directory its number.
    pub(crate) fn begin_life(&mut self) {
        self.membership.standing.life = Some(self.incarnation);
    }

    /// The number by which others know this replica where a log begins.
    pub(crate) fn life(&self) -> u64 {
        self.membership.standing.life.unwrap_or(self.incarnation)
    }

    /// Makes a replica that has never voted a joiner of a cluster in this epoch.
    pub(crate) fn request_membership(&mut self, member: Member, epoch: u64) {
        self.membership.standing.life = Some(member.life);
        self.membership.standing.ticket = Some(Ticket { member, epoch, admitted: None });
        self.begin_log(Incarnations::default());
    }

    pub(crate) fn ticket(&self) -> Option<Ticket> {
        self.membership.standing.ticket
    }

    /// Whether a joiner with this life was removed.
    pub(crate) fn was_removed(&self, life: u64) -> bool {
        self.membership.removed.contains(&life)
    }

    #[inline]
    pub(crate) fn charter(&self) -> Option<&Charter> {
        self.membership.standing.charter.as_ref()
    }

    pub(crate) fn founders(&self) -> Founders {
        Founders(self.incarnations().0.values().copied().collect())
    }

    pub(crate) fn credentials(&self) -> Credentials {
        self.charter()
            .cloned()
            .map_or_else(|| Credentials::Founded(self.founders()), Credentials::Chartered)
    }

    /// Proposes a charter, if this replica leads.
    pub(crate) fn propose_charter(&mut self, charter: Charter) {
        self.membership.proposed_charter = Some(charter);
    }

    /// Only the first charter in the log counts.
    pub(super) fn apply_charter(&mut self, charter: Charter) {
        if self.integrity.history.is_none() {
            self.integrity.history = Some(charter.first_history());
            self.adopt_charter(charter);
        }
    }

    /// Takes the charter from the log, a snapshot, a journal or a heartbeat.
    pub(crate) fn adopt_charter(&mut self, charter: Charter) {
        self.membership.proposed_charter = None;
        let own = self.membership.standing.charter.get_or_insert_with(|| charter.clone()).clone();
        if let Err(mismatch) = Credentials::Chartered(own).admit(&Credentials::Chartered(charter)) {
            self.fail(ReplicaError::OtherCluster(mismatch));
        }
    }

    /// The replica with what it has applied, as process `me` of the new cluster. No replica has
    /// voted there, and clients have to send again what was under way. `incarnation` as for
    /// [`new`](Replica::new).
    #[must_use]
    pub fn next_epoch(self, me: Pid, incarnation: u64) -> Replica<S> {
        let Replica {
            machine,
            sessions,
            applied,
            log,
            decisions,
            leadership,
            voting,
            recovery,
            membership,
            clock,
            integrity,
            activity,
            watchdog,
            ..
        } = self;
        let (n, epoch) = (membership.members.list.len(), membership.members.epoch);
        let mut next = Replica {
            sessions,
            applied,
            log,
            decisions: decisions.next_epoch(),
            leadership: leadership.next_epoch(me, incarnation),
            voting: voting.next_epoch(),
            recovery: recovery.next_epoch(),
            clock: clock.next_epoch(),
            membership: Membership {
                n,
                epoch,
                proposed: None,
                proposed_charter: None,
                chain: membership.chain.next_epoch(),
                ..membership
            },
            integrity,
            activity,
            watchdog,
            ..Replica::new(me, n, incarnation, machine)
        };
        next.proposals.next = applied;
        next.recall();
        next
    }

    /// Like [`next_epoch`](Replica::next_epoch), for a replica that does not vote and has heard of
    /// a later epoch than its state has.
    pub(crate) fn skip_to_epoch(
        mut self,
        me: Pid,
        members: &Members,
        incarnation: u64,
    ) -> Replica<S> {
        if !self.recovery.participation.includes(self.applied) {
            self.forget_place();
        }
        let mut next = self.next_epoch(me, incarnation);
        next.seat(me, members);
        next
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::Plain;

    #[test]
    fn a_replica_that_has_recovered_knows_its_cluster() {
        let at = |port: u16| SocketAddr::from(([127, 0, 0, 1], port));
        let members = |epoch, ports: &[u16]| Members {
            epoch,
            list: ports.iter().map(|p| Member { peer: at(*p), door: at(*p), life: 0 }).collect(),
        };
        // The members on its disk, those that others know, its address, and the epoch and process
        // id with which it goes on.
        let table = [
            (
                "it has lived before, and knows better",
                members(1, &[1, 2, 3]),
                members(0, &[1, 2]),
                3,
                (1, Some(2)),
            ),
            (
                "it has joined, and learned nothing yet",
                members(0, &[]),
                members(1, &[1, 2]),
                2,
                (1, Some(1)),
            ),
            (
                "it has joined, and has the state of before",
                members(0, &[1]),
                members(1, &[1, 2]),
                2,
                (1, Some(1)),
            ),
            (
                "the others have moved, and perhaps forgotten it",
                members(0, &[1, 2]),
                members(1, &[2, 3]),
                2,
                (0, Some(1)),
            ),
            ("it has been removed", members(2, &[1]), members(0, &[1, 2]), 2, (2, None)),
        ];
        for (case, known, told, own, (epoch, place)) in table {
            let mut replica = Replica::new(Pid::new(0), 1, 7, Plain::default());
            replica.membership =
                Membership { epoch: known.epoch, members: known.clone(), ..replica.membership };
            let (replica, members) = replica.rejoin(&told, at(own));
            let found = (replica.epoch(), members.place(at(own)));
            assert_eq!((found, members.epoch), ((epoch, place), epoch), "{case}");
            assert!(
                place.is_none_or(|place| replica.me == Pid::new(place)
                    && replica.membership.n == members.list.len()),
                "{case}"
            );
        }
    }
}
