//! Streams the state to a lagging replica: see [`super::transfer`]. Replicas of earlier versions
//! get [snapshots](super::serving).

use super::transfer::{SILENT, StateSender, StateSource};
use super::{Protocol, Server};
use crate::environment::Environment;
use crate::machine::StateMachine;
use crate::network::Network;
use heardof_net::ClientId;
use std::collections::BTreeSet;
use std::ops::Range;

/// How often a replica hears that the next part is being written, in nanoseconds: less than it
/// takes for [silence](SILENT).
const TOLD: u64 = SILENT / 5;

/// The state of this replica for others, and how far each of them has it.
#[derive(Default)]
pub(super) struct Streams {
    /// The same state for all replicas that ask.
    pub source: Option<StateSource>,
    /// How many bytes of it a replica was sent, at most.
    pub furthest: u64,
    senders: Vec<StateSender>,
    /// The connections over which it was offered.
    offered: BTreeSet<ClientId>,
    /// Something was sent in this turn, and more may follow at once.
    pub more: bool,
    /// When the replicas that wait for a part hear again that it is being written.
    told_at: u64,
}

impl Streams {
    /// A replica asks for parts of a state. False: it is not the one that there is.
    pub(super) fn goes_on(
        &mut self,
        env: &Environment,
        to: ClientId,
        id: u64,
        range: &Range<u64>,
    ) -> bool {
        let Some(source) = self.source.as_ref().filter(|source| source.id == id) else {
            return false;
        };
        let sender = self.senders.iter_mut().find(|sender| (sender.to, sender.id) == (to, id));
        if !sender.is_some_and(|sender| sender.goes_on(range)) {
            self.senders.retain(|sender| sender.to != to);
            self.senders.push(StateSender::new(env, source, to, range));
        }
        true
    }

    /// Whether the replica at the other end understands streams.
    pub(super) fn knows(&self, client: ClientId) -> bool {
        self.offered.contains(&client)
    }

    pub(super) fn is_gone(&mut self, client: ClientId) {
        self.senders.retain(|sender| sender.to != client);
        self.offered.remove(&client);
    }

    /// No replica needs the state any more.
    pub(super) fn end(&mut self) -> Option<StateSource> {
        self.senders.clear();
        self.furthest = 0;
        self.source.take()
    }

    /// Whether a replica has not been sent all of it.
    pub(super) fn is_needed(&self) -> bool {
        self.senders.iter().any(|sender| !sender.has_sent_all())
    }

    /// Sends what is written. Whether that was anything.
    pub(super) fn send(&mut self, clients: &mut impl Network, now: u64) -> bool {
        let tells = now >= self.told_at;
        if tells {
            self.told_at = now + TOLD;
        }
        self.more = false;
        for sender in self.senders.iter_mut().filter(|sender| sender.waits()) {
            clients.write(sender.to, |out| {
                let has_more = sender.put(out);
                if has_more && !sender.has_sent_all() {
                    self.furthest = self.furthest.max(sender.sent);
                }
                if tells && out.is_empty() {
                    sender.is_there(out);
                }
                self.more |= has_more;
            });
        }
        self.more
    }

    /// Whether the state machine could not write its state.
    #[inline]
    pub(super) fn has_failed(&self) -> bool {
        self.senders.iter().any(|sender| sender.has_failed)
    }

    /// Whether a replica waits for what is not written yet.
    pub(super) fn wait(&self) -> bool {
        self.senders.iter().any(StateSender::waits)
    }
}

impl<S: StateMachine, F: Protocol> Server<S, F> {
    /// Offers the state of now, or the one that others are taking, if the log goes on from there.
    pub(super) fn offer_stream(&mut self, to: ClientId) {
        let Server { outgoing, replica, now, env, .. } = self;
        outgoing.used_at = *now;
        outgoing.streams.offered.insert(to);
        let source = &mut outgoing.streams.source;
        if source.as_ref().is_none_or(|source| replica.log_from(source.slot).is_none()) {
            env.free(source.replace(StateSource::new(replica, env.system.random())));
        }
        self.connections.out.extend(source.as_ref().map(|source| (to, source.offer())));
    }
}
