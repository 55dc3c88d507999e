//! Which replicas there are. When they change, the old cluster ends with the slot that decides so.
//!
//! ```text
//!   epoch 0   slots .. 41 │ 42: "epoch 1" │ decisions of 43, 44 .. are never applied
//!   epoch 1                               │ slots 43 ..
//! ```

use crate::cluster::formats::FormatState;
use crate::cluster::holders::{Claim, Holders};
use crate::cluster::members::{Member, Members};
use crate::cluster::standing::{Standing, Ticket};
use crate::cluster::witness::{Confirmation, Finding, Witness};
use crate::cluster::{Charter, Credentials, MIN_PROTOCOL, Mismatch};
use crate::injected_bug::{Bug, injected};
use heardof_core::Pid;
use heardof_core::value::digest_bytes;
use std::net::SocketAddr;

/// How many lives and names of removed members are remembered.
const MAX_REMOVED: usize = 2048;

#[derive(Default)]
pub(crate) struct Membership {
    /// The epoch in which this replica takes part, and how many members that has.
    epoch: u64,
    n: usize,
    /// Those that answer and vote, if they are a majority.
    voters: Vec<Pid>,
    /// The members after what is applied. They may be of an earlier or a later epoch.
    members: Members,
    /// The [lives](Member::life) of the last joiners that were removed. One that never learned that
    /// it was added must not ask again. Beside them are digests of the names of all removed
    /// members.
    removed: Vec<u64>,
    /// The members in the configuration, while the journals are read. These lack the first members.
    configured: Vec<Member>,
    holders: Holders,
    /// This replica knows its process id. It does not while its directory is read.
    is_seated: bool,
    standing: Standing,
    /// More recent than the one in the standing.
    witness: Witness,
    /// What this replica proposes, if it leads.
    proposed_change: Option<Members>,
    proposed_charter: Option<Charter>,
    proposed_claim: Option<Claim>,
}

/// This replica, just before it learns of other members.
#[derive(Clone, Copy)]
pub(super) struct Voter {
    pub(super) me: Pid,
    /// It has not reached the slot from which on it may vote.
    pub(super) is_waiting: bool,
}

/// Whether this replica still knows from which slot on it may vote.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[must_use]
pub(super) enum Place {
    Kept,
    /// Another incarnation may have voted in its name, so it has to ask the others.
    Lost,
    /// It was removed, and another replica of its name has joined.
    Superseded,
}

fn digest_of(identity: SocketAddr) -> u64 {
    digest_bytes(identity.to_string().as_bytes())
}

/// The epoch and its members.
impl Membership {
    pub(super) fn new(n: usize) -> Membership {
        Membership { n, ..Membership::default() }
    }

    #[inline]
    pub(super) fn epoch(&self) -> u64 {
        self.epoch
    }

    #[inline]
    pub(super) fn n(&self) -> usize {
        self.n
    }

    #[inline]
    pub(super) fn members(&self) -> &Members {
        &self.members
    }

    pub(crate) fn removed(&self) -> &[u64] {
        &self.removed
    }

    /// Whether the last member of this name was removed, also before a restore.
    pub(crate) fn has_removed(&self, identity: SocketAddr) -> bool {
        self.removed.contains(&digest_of(identity))
    }

    pub(crate) fn set_configured(&mut self, members: Members) {
        self.configured = members.list;
    }

    #[inline]
    pub(crate) fn voters(&self) -> &[Pid] {
        &self.voters
    }

    /// Returns whether they have changed.
    pub(super) fn set_voters(&mut self, voters: Vec<Pid>) -> bool {
        assert!(voters.iter().all(|voter| voter.index() < self.n), "only members vote");
        std::mem::replace(&mut self.voters, voters) != self.voters
    }

    /// Whether the slot with which its epoch begins is applied, and not that of the next.
    #[inline]
    pub(crate) fn knows_epoch(&self) -> bool {
        self.members.epoch == self.epoch || injected(Bug::JoinsEarly)
    }

    #[inline]
    pub(super) fn has_left_epoch(&self) -> bool {
        self.members.epoch > self.epoch
    }

    /// Enters the epoch of these members. Only the first members are not in the log, and it keeps
    /// those if it knows them already.
    pub(super) fn seat(&mut self, members: &Members) {
        self.is_seated = true;
        self.n = members.list.len();
        self.epoch = members.epoch;
        if self.members.list.is_empty() && members.epoch == 0 {
            self.members = members.clone();
        }
    }

    /// Enters the epoch of the applied members.
    pub(super) fn follow_log(&mut self) {
        self.epoch = self.members.epoch;
    }

    pub(super) fn next_epoch(self) -> Membership {
        let Membership { members, removed, holders, standing, witness, .. } = self;
        Membership {
            epoch: members.epoch,
            n: members.list.len(),
            members,
            removed,
            holders,
            is_seated: true,
            standing,
            witness,
            ..Membership::default()
        }
    }

    /// Makes this replica the only member of another cluster. Its first snapshot has the formats of
    /// this release, so they are final.
    pub(super) fn begin_history(&mut self, own: Member, epoch: u64) {
        self.members = Members { epoch, list: vec![own] };
        self.voters.clear();
        self.holders = Holders::default();
        self.witness = Witness::default();
        self.standing = Standing { formats: self.formats(), ..Standing::default() };
        self.standing.formats.finalize(MIN_PROTOCOL);
    }

    /// A slot has decided these members.
    pub(super) fn apply(&mut self, members: Members, voter: Voter) -> Place {
        assert_eq!(members.epoch, self.members.epoch + 1, "the log passes through every epoch");
        self.note_removed(&members);
        self.holders.renumber(&members);
        self.witness.retain(|identity| members.place(identity).is_some());

        self.proposed_change = None;
        self.replace(members, voter)
    }

    fn note_removed(&mut self, next: &Members) {
        let before =
            if self.members.list.is_empty() { &self.configured } else { &self.members.list };
        if before.len() == next.list.len() + 1 {
            for gone in before.iter().filter(|member| next.place(member.peer).is_none()) {
                self.removed.extend(Some(gone.life).filter(|life| *life != 0));
                self.removed.push(digest_of(gone.peer));
            }
        }

        let names: Vec<u64> = next.list.iter().map(|member| digest_of(member.peer)).collect();
        self.removed.retain(|number| !names.contains(number));
        self.removed.drain(..self.removed.len().saturating_sub(MAX_REMOVED));
    }

    /// A snapshot has these members.
    pub(super) fn restore(&mut self, members: Members, removed: Vec<u64>, voter: Voter) -> Place {
        self.removed = removed;
        self.replace(members, voter)
    }

    fn replace(&mut self, members: Members, Voter { me, is_waiting }: Voter) -> Place {
        let own = self.members.list.get(me.index()).copied().filter(|_| self.knows_epoch());
        self.members = members;
        let as_joiner = self.check_ticket();

        let is_replaced =
            own.is_some_and(|own| self.named(own.peer).is_some_and(|new| new.life != own.life));
        match self.has_left_epoch() {
            // The slot that it waits for may be derived from a majority of the epoch that has ended.
            // An earlier incarnation may have voted in the next.
            true if is_waiting => Place::Lost,
            true if is_replaced && self.is_seated => Place::Superseded,
            true if is_replaced => Place::Lost,
            _ => as_joiner,
        }
    }

    fn named(&self, identity: SocketAddr) -> Option<Member> {
        self.members.list.iter().copied().find(|member| member.peer == identity)
    }
}

/// The directories of the members.
impl Membership {
    /// `None` unless their process ids are those of the epoch in which this replica takes part.
    #[inline]
    pub(crate) fn current_holders(&self) -> Option<&Holders> {
        (self.is_seated && self.members.epoch == self.epoch).then_some(&self.holders)
    }

    pub(super) fn holders(&self) -> &Holders {
        &self.holders
    }

    pub(super) fn restore_holders(&mut self, holders: Holders) {
        self.holders = holders;
    }

    /// See [`Holders::apply`].
    pub(super) fn apply_claim(&mut self, claim: Claim, claim_end: u64, window: u64) {
        self.holders.apply(claim, self.members.epoch, claim_end, window);
        self.proposed_claim = None;
    }

    pub(crate) fn witness(&self) -> &Witness {
        &self.witness
    }

    pub(crate) fn hear_confirmation(
        &mut self,
        member: SocketAddr,
        new: Confirmation,
        votes: bool,
    ) -> Finding {
        let finding = self.witness.hear(member, new, votes);
        // An earlier release may refuse a journal with a witness.
        if self.formats().allows_writes() && self.witness.outdates(&self.standing.witness) {
            self.standing.witness = self.witness.clone().into();
        }
        finding
    }
}

/// What waits for a slot.
impl Membership {
    pub(super) fn propose_change(&mut self, members: Members) {
        self.proposed_change = Some(members);
    }

    pub(crate) fn propose_charter(&mut self, charter: Charter) {
        self.proposed_charter = Some(charter);
    }

    #[inline]
    pub(super) fn has_proposal(&self) -> bool {
        self.proposed_change.is_some()
            || self.proposed_charter.is_some()
            || self.proposed_claim.is_some()
    }

    /// Proposes the first of these claims that would have an effect, and no longer any other.
    pub(crate) fn propose_claim(&mut self, mut claims: impl Iterator<Item = Claim>) {
        self.proposed_claim = claims.find(|claim| self.holders.accepts(claim, self.members.epoch));
    }

    #[inline]
    pub(crate) fn claim(&self) -> Option<Claim> {
        self.proposed_claim
    }

    #[inline]
    pub(super) fn take_claim(&mut self) -> Option<Claim> {
        self.proposed_claim.take()
    }

    #[inline]
    pub(super) fn change(&self) -> Option<&Members> {
        self.proposed_change.as_ref()
    }

    /// The change gets its slot, or is withdrawn.
    #[inline]
    pub(crate) fn take_change(&mut self) -> Option<Members> {
        self.proposed_change.take()
    }

    #[inline]
    pub(super) fn take_charter(&mut self) -> Option<Charter> {
        self.proposed_charter.take()
    }
}

/// What the data directory records.
impl Membership {
    #[inline]
    pub(crate) fn standing(&self) -> &Standing {
        &self.standing
    }

    /// Takes the standing of a journal. Returns the charter that the state has had.
    pub(super) fn restore_standing(&mut self, standing: Standing) -> Option<Charter> {
        self.witness = Witness::clone(&standing.witness);
        std::mem::replace(&mut self.standing, standing).charter
    }

    #[inline]
    pub(crate) fn formats(&self) -> FormatState {
        self.standing.formats
    }

    pub(crate) fn set_formats(&mut self, formats: FormatState) {
        assert!(formats.finalized() >= self.formats().finalized(), "final formats stay final");
        self.standing.formats = formats;
    }

    pub(crate) fn set_life(&mut self, life: u64) {
        self.standing.life = Some(life);
    }

    /// Keeps the first charter. Any later one has to be of the same cluster.
    pub(super) fn adopt_charter(&mut self, charter: Charter) -> Result<(), Mismatch> {
        self.proposed_charter = None;
        let own = self.standing.charter.get_or_insert_with(|| charter.clone()).clone();
        Credentials::Chartered(own).admit(&Credentials::Chartered(charter))
    }

    pub(crate) fn ticket(&self) -> Option<Ticket> {
        self.standing.ticket
    }

    /// This replica wants to join a cluster that is in this epoch.
    pub(crate) fn issue_ticket(&mut self, member: Member, epoch: u64) {
        self.set_life(member.life);
        self.standing.ticket = Some(Ticket { member, epoch, admitted: None });
    }

    /// Notes that a joiner has become a member.
    pub(super) fn check_ticket(&mut self) -> Place {
        let epoch = self.members.epoch;
        let is_open = |ticket: &Ticket| ticket.admitted.is_none() && ticket.epoch <= epoch;
        let Some(ticket) = self.ticket().filter(is_open) else { return Place::Kept };
        let Some(member) = self.named(ticket.member.peer) else { return Place::Kept };

        self.standing.ticket = Some(Ticket { admitted: Some(epoch), ..ticket });
        // With another life, the request was that of an earlier replica of this name.
        if member.life == ticket.member.life { Place::Kept } else { Place::Lost }
    }
}

#[cfg(test)]
mod tests {
    use super::Place::{Kept, Lost, Superseded};
    use super::*;

    /// The member 21 has the port 2 and the life 1.
    fn member(code: u16) -> Member {
        let address = ([127, 0, 0, 1], code / 10).into();
        Member { peer: address, door: address, life: (code % 10).into() }
    }

    fn members(epoch: u64, codes: &[u16]) -> Members {
        Members { epoch, list: codes.iter().copied().map(member).collect() }
    }

    fn among(codes: &[u16]) -> Membership {
        let mut membership = Membership::default();
        membership.seat(&members(0, codes));
        membership
    }

    #[test]
    fn a_member_loses_its_place_if_another_incarnation_may_have_voted() {
        // The member 21 takes a snapshot with these members.
        for case @ (epoch, codes, is_waiting, place) in [
            (0, &[10, 21][..], true, Kept),
            (1, &[10, 21, 31], false, Kept),
            (1, &[10, 21, 31], true, Lost),
            (1, &[10], false, Kept),
            (2, &[10, 22], true, Lost),
            (2, &[10, 22], false, Superseded),
        ] {
            let mut membership = among(&[10, 21]);
            let voter = Voter { me: Pid::new(1), is_waiting };
            assert_eq!(membership.restore(members(epoch, codes), vec![], voter), place, "{case:?}");
            assert_eq!(membership.has_left_epoch(), epoch > 0, "{case:?}");

            let next = membership.next_epoch();
            assert_eq!((next.knows_epoch(), next.n()), (true, codes.len()), "{case:?}");
        }
    }

    #[test]
    fn a_change_admits_a_joiner_and_remembers_a_removed_one() {
        // The joiner 31 has asked in this epoch, and applies the members of epoch 1.
        for case @ (asked_in, codes, admitted, place, removed) in [
            (0, &[10, 27, 31][..], Some(1), Kept, &[][..]),
            (0, &[10, 27, 32], Some(1), Lost, &[]),
            (2, &[10, 27, 32], None, Kept, &[]),
            (0, &[10], None, Kept, &[7, digest_of(member(27).peer)]),
            (0, &[27], None, Kept, &[digest_of(member(10).peer)]),
        ] {
            let mut membership = among(&[10, 27]);
            membership.issue_ticket(member(31), asked_in);

            let voter = Voter { me: Pid::new(2), is_waiting: false };
            assert_eq!(membership.apply(members(1, codes), voter), place, "{case:?}");
            assert_eq!(membership.ticket().and_then(|it| it.admitted), admitted, "{case:?}");
            assert_eq!(membership.removed(), removed, "{case:?}");
        }
    }
}
