//! How a replica becomes a member: it follows the log as a learner, and asks to be added when it
//! has caught up.
//!
//! By then it has checked that it can listen at its addresses, is accepted by the members, and has
//! the state on its disk. So a replica that cannot work never counts towards a majority. Its
//! [ticket](crate::cluster::standing::Ticket) lets it continue after a crash at any point.

use super::{Protocol, Server};
use crate::cluster::members::{CHANGE_TIMEOUT, Change, ChangeReply};
use crate::error::ReplicaError;
use crate::events::Event;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::message::Message;
use crate::platform::network::Network;
use heardof_net::NetError;

/// A joiner may be this many slots behind a busy log.
const MAX_LAG: u64 = 1024;
/// The same after a transfer. The [backlog](super::serving::backlog) ends with the epoch, so
/// the retained log has to have the rest.
const MAX_LAG_AFTER_TRANSFER: u64 = 256;

/// The connections of a joiner break when it is added. So it accepts none unless joining takes
/// longer than this, in nanoseconds; from then on an operator can see its progress.
const QUIET_PERIOD: u64 = 3_000_000_000;

/// The client port of a joiner.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Port {
    #[default]
    Untried,
    Free,
    Open,
}

#[derive(Default)]
pub(super) struct Joining {
    port: Port,
    /// How many slots the members had applied when the first of them answered.
    target: Option<u64>,
    /// What this replica had applied when it last looked.
    applied: u64,
    /// When it last came closer to being added.
    progressed_at: u64,
    has_asked: bool,
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    pub(super) fn is_joiner(&self) -> bool {
        self.replica.is_learner() && self.disk.is_some() && !self.changes.is_retired
    }

    /// Makes sure at once that the client port is free, and opens it after the quiet period.
    pub(super) fn open_port(&mut self, clients: &mut impl Network) -> Result<(), NetError> {
        let (address, port) = (self.peers.listen_address(), &mut self.joining.port);
        match *port {
            Port::Untried => clients
                .bind(self.me, address.as_ref())
                .and_then(|()| clients.bind(self.me, None))
                .map(|()| *port = Port::Free),
            Port::Free if self.now >= QUIET_PERIOD => {
                clients.bind(self.me, address.as_ref()).map(|()| *port = Port::Open)
            }
            Port::Free | Port::Open => Ok(()),
        }
    }

    /// Asks the leader to add this learner, if it is a joiner and has caught up.
    pub(super) fn ask_to_join(&mut self, clients: &mut impl Network) {
        let Some(ticket) = self.replica.membership.ticket() else { return };
        if let Err(error) = self.open_port(clients) {
            return self.replica.fail(error.into());
        }
        if self.replica.membership.knows_epoch()
            && (ticket.admitted.is_some()
                || self.replica.membership.removed().contains(&ticket.member.life))
        {
            return self.replica.fail(ReplicaError::Removed);
        }
        let (applied, furthest, has_state) =
            (self.replica.applied(), self.table.furthest(self.now), self.has_durable_state());
        let is_loading = self.catch_up.is_fetching() || !has_state;
        let max_lag = if self.catch_up.has_donor() { MAX_LAG_AFTER_TRANSFER } else { MAX_LAG };
        let joining = &mut self.joining;
        joining.target = joining.target.or(furthest);
        let is_near = joining
            .target
            .zip(furthest)
            .is_some_and(|(target, furthest)| applied >= target && applied + max_lag >= furthest);
        let is_prepared = is_near && !is_loading && self.replica.membership.knows_epoch()
            || injected(Bug::JoinerUnprepared);
        if !is_prepared && (is_loading || applied > joining.applied) {
            joining.progressed_at = self.now;
        }
        joining.applied = applied;
        if self.now > joining.progressed_at + CHANGE_TIMEOUT.as_nanos() as u64 {
            return self.replica.fail(ReplicaError::JoinTimedOut);
        }
        if !is_prepared {
            return;
        }
        if !self.replica.supports_segment() {
            let ordering = self.replica.segment().ordering.clone();
            return self.replica.fail(ReplicaError::UnknownOrdering(ordering));
        }
        if !std::mem::replace(&mut joining.has_asked, true) {
            self.events.emit(&Event::info("joins").with("slot", applied));
        }
        // If the leader is silent, the request makes the others elect a new one.
        let leader = self.replica.leader().index();
        let only = Some(leader).filter(|leader| {
            *leader < self.members.list.len() && self.table.is_answering(*leader, self.now)
        });
        let asked = self.peers.others().filter(move |who| only.is_none_or(|leader| *who == leader));
        self.ask(asked, clients, &Message::ChangeMembers(&Change::Add(ticket.member).request()));
    }

    /// A member has answered a request to change the members with something else than the members.
    pub(super) fn heard_reply(&mut self, reply: &str) {
        let ChangeReply::Refused(why) = ChangeReply::parse(reply) else { return };
        self.operations.refuse_removals(&why);
        if self.joining.has_asked {
            self.replica.fail(ReplicaError::JoinRefused(why));
        }
    }
}
