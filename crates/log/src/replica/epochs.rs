//! What a replica does when its [membership](super::membership) changes. For example, it keeps its
//! state and its log for the next epoch, and drops all that was under way.

use super::Replica;
use super::membership::{Place, Voter};
use super::recovery::{Incarnations, Participation};
use crate::cluster::holders::Tenure;
use crate::cluster::members::{Member, Members};
use crate::cluster::standing::{Standing, Ticket};
use crate::cluster::{Charter, Credentials, Founders};
use crate::error::ReplicaError;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::ordering::chain::Boundary;
use heardof_core::Pid;

impl<S: InnerMachine> Replica<S> {
    /// Makes this replica process `me` among these members, which may be of a later epoch than its
    /// state. A learner comes after them.
    pub(crate) fn seat(&mut self, me: Pid, members: &Members) {
        self.me = me;
        self.membership.seat(members);
        self.leadership.set_me(me, self.incarnation);
        self.follow_holder();
    }

    /// The replicas after what is applied here.
    pub fn members(&self) -> &Members {
        self.membership.members()
    }

    /// The epoch in which this replica takes part.
    pub fn epoch(&self) -> u64 {
        self.membership.epoch()
    }

    /// Whether the replicas have changed: this one has nothing to do any more in the old epoch.
    #[inline]
    pub fn has_left_epoch(&self) -> bool {
        self.membership.has_left_epoch()
    }

    /// Proposes to change the replicas to these, if this one leads.
    pub fn change(&mut self, members: Members) {
        self.membership.propose_change(members);
    }

    /// The slot that was applied last has decided these members.
    pub(super) fn apply_change(&mut self, members: Members) {
        self.leadership.begin_epoch(self.applied);
        let place = self.membership.apply(members, self.voter(self.applied - 1));
        self.update_place(place);
        self.apply_boundary(Boundary::ChangeOfMembers);
    }

    /// This replica when it had applied so many slots.
    pub(super) fn voter(&self, applied: u64) -> Voter {
        Voter { me: self.me, is_waiting: !self.recovery.participation.includes(applied) }
    }

    pub(super) fn update_place(&mut self, place: Place) {
        match place {
            Place::Kept => {}
            Place::Lost => self.forget_place(),
            Place::Superseded => self.fail(ReplicaError::Superseded),
        }
    }

    /// Takes the place that the [holders](crate::cluster::holders) give this directory. It follows
    /// each change of them, the place, the process id or the segment, before any further vote.
    pub(super) fn follow_holder(&mut self) {
        let holders = self.membership.current_holders();
        let Some(holder) = holders.and_then(|holders| holders.of(self.me.index())) else { return };

        match holder.tenure_of(self.life(), self.votes_from()) {
            Tenure::From(_) if self.knows_place() => {}
            // An algorithm has begun within the window of the claim, and admits nobody midway.
            Tenure::From(first) if self.has_algorithm() && first > self.segment().first => {}
            Tenure::From(first) => self.recovery.participation = Participation::From(first),
            Tenure::Unclaimed => self.forget_place(),
            Tenure::Superseded => self.fail(ReplicaError::Superseded),
        }
    }

    pub(super) fn restore_standing(&mut self, mut standing: Standing) {
        if injected(Bug::TicketLost) && standing.ticket.take().is_some() {
            self.forget_place();
        }
        if let Some(in_state) = self.membership.restore_standing(standing) {
            self.adopt_charter(in_state);
        }
        if injected(Bug::RemovedRejoins)
            && let Some(Ticket { member, admitted: Some(_), .. }) = self.membership.ticket()
            && self.members().place(member.peer).is_none()
        {
            self.request_membership(
                Member { life: self.incarnation, ..member },
                self.members().epoch,
            );
        }

        let place = self.membership.check_ticket();
        self.update_place(place);
    }

    /// Gives a new data directory its number.
    pub(crate) fn begin_life(&mut self) {
        self.membership.set_life(self.incarnation);
    }

    /// The number by which others know this replica where a log begins.
    pub(crate) fn life(&self) -> u64 {
        self.membership.standing().life.unwrap_or(self.incarnation)
    }

    /// Makes a replica that has never voted a joiner of a cluster in this epoch.
    pub(crate) fn request_membership(&mut self, member: Member, epoch: u64) {
        self.membership.issue_ticket(member, epoch);
        self.begin_log(Incarnations::default());
    }

    #[inline]
    pub(crate) fn charter(&self) -> Option<&Charter> {
        self.membership.standing().charter.as_ref()
    }

    pub(crate) fn founders(&self) -> Founders {
        Founders(self.incarnations().0.values().copied().collect())
    }

    pub(crate) fn credentials(&self) -> Credentials {
        self.charter()
            .cloned()
            .map_or_else(|| Credentials::Founded(self.founders()), Credentials::Chartered)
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
        if let Err(mismatch) = self.membership.adopt_charter(charter) {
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
            chain,
            clock,
            integrity,
            activity,
            watchdog,
            ..
        } = self;
        let membership = membership.next_epoch();
        let n = membership.n();
        let mut next = Replica {
            sessions,
            applied,
            log,
            decisions: decisions.next_epoch(),
            leadership: leadership.next_epoch(me, incarnation),
            voting: voting.next_epoch(),
            recovery: recovery.next_epoch(),
            clock: clock.next_epoch(),
            membership,
            chain,
            integrity,
            activity,
            watchdog,
            ..Replica::new(me, n, incarnation, machine)
        };
        next.proposals.next = applied;
        next.follow_holder();
        next.recall();
        next
    }

    /// Like [`next_epoch`](Replica::next_epoch), for a replica that has heard of a later epoch than
    /// its state has, and cannot get there by its log.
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
