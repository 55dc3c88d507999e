//! What the certificate of a removed member gets: the list of members, and nothing else. For example,
//! a member that was removed while it was down learns of that from the answers to its heartbeats,
//! and exits without the slots that it has missed.

use super::{Protocol, Server};
use crate::cluster::members::{Change, Members, REMOVED_NAME};
use crate::error::ReplicaError;
use crate::machine::InnerMachine;
use crate::message::Message;
use heardof_net::ClientId;
use heardof_node::lineage::is_majority;

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Answers a caller with the certificate of a removed member.
    #[cold]
    pub(super) fn dismiss(&mut self, from: ClientId, message: &Message<'_>) {
        let own_removal = self.operators.removed(from).map(|it| Change::Remove(it).request());
        let needs_members = match message {
            Message::AskMembers => true,
            Message::Heartbeat(beat) => beat.from.is_some(),
            // An operator may have used this certificate to remove its member.
            Message::ChangeMembers(request) if Some(*request) == own_removal.as_deref() => true,
            Message::ChangeMembers(_) | Message::Operation(_) => false,
            _ => return,
        };

        if !needs_members {
            self.connections.send(from, &Message::Text(REMOVED_NAME));
            // A tool that has several certificates goes on with the next one.
            if !matches!(message, Message::Heartbeat(_)) {
                self.operators.refuse_removed(from).inspect(|event| self.events.emit(event));
            }
        } else if self.has_durable_state() {
            // The replica exits on this answer, so the change has to survive a crash here.
            self.connections.send(from, &Message::Members(self.replica.members().clone()));
        } else {
            // It asks again on a new connection.
            self.connections.hang_up.push(from);
        }
    }

    /// A member has answered with these members. In place of a heartbeat, they are a dismissal.
    pub(super) fn hear_dismissal(&mut self, who: usize, theirs: Members) {
        let own = self.members.list[self.me.index()].peer;
        let is_dismissal = self.peers.list[who].credentials.is_none()
            && theirs.place(own).is_none()
            && theirs.epoch >= self.members.epoch;
        let is_known = self.changes.is_retired || self.replica.has_left_epoch();
        if !is_dismissal || is_known {
            return;
        }

        // As after any removal, most of the next members must be able to go on without this one.
        let moved = self.peers.list.iter().filter(|peer| peer.has_moved).count();
        let is_dispensable =
            is_majority(moved, theirs.list.len()) || theirs.epoch > self.members.epoch + 1;
        if self.replica.is_learner() {
            self.replica.fail(ReplicaError::Config(REMOVED_NAME.into()));
        } else if is_dispensable && theirs.epoch > self.members.epoch {
            self.changes.redirect = Some(theirs);
        }
    }
}
