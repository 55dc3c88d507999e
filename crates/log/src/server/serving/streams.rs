//! Streams the state to lagging replicas: see [`crate::server::transfer`].
//!
//! Receivers share a frozen state in memory. A view of a state on disk has one writer at a time,
//! which waits for its receiver, so each receiver gets its own.

use super::backlog::{Backlog, RECONNECT_TIMEOUT};
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::message::Message;
use crate::platform::environment::Environment;
use crate::platform::network::Network;
use crate::server::programs::Gift;
use crate::server::transfer::{SILENT, STALL_TIMEOUT, StateSender, StateSource};
use crate::server::{Protocol, Server};
use crate::state::fault::StateFault;
use heardof_net::ClientId;
use std::collections::BTreeMap;
use std::ops::Range;

/// How long an unused frozen state is kept for the next request, in nanoseconds.
const KEPT: u64 = 3_000_000_000;
/// How often a replica hears that the next part is being written, in nanoseconds: less than it
/// takes for [silence](SILENT).
const TOLD: u64 = SILENT / 5;
/// No new copy is made for so long after one has failed, in nanoseconds.
const PAUSE_AFTER_FAILURE: u64 = 1_000_000_000;
const MAX_REASON_BYTES: usize = 1024;

/// The state of this replica for others, and how far each of them has it.
#[derive(Default)]
pub(crate) struct Streams {
    streams: Vec<Stream>,
    /// How many bytes of a state a replica was sent, at most.
    pub furthest: u64,
    /// The id of the state that was last offered over each connection.
    offered: BTreeMap<ClientId, u64>,
    /// Something was sent in this turn, and more may follow at once.
    pub more: bool,
    /// When the replicas that wait for a part hear again that it is being written.
    told_at: u64,
    /// The message about the last failed copy, and until when it answers all requests.
    refusal: Option<(Vec<u8>, u64)>,
}

/// A frozen state with its receivers.
struct Stream {
    source: StateSource,
    is_shared: bool,
    /// The term of the programs in which this replica has frozen the state.
    term: Option<u64>,
    senders: Vec<StateSender>,
    /// When a receiver last asked for something, took something, or waited for the writer.
    used_at: u64,
    /// It is kept so long for a receiver that has lost its connection.
    kept_until: u64,
}

impl Stream {
    fn is_unfinished(&self) -> bool {
        self.senders.iter().any(|sender| !sender.has_sent_all())
    }
}

impl Streams {
    /// A replica asks for parts of a state. False: there is no such state.
    pub(crate) fn goes_on(
        &mut self,
        env: &Environment,
        to: ClientId,
        id: u64,
        range: &Range<u64>,
        now: u64,
    ) -> bool {
        let Some(Stream { source, is_shared, senders, used_at, .. }) =
            self.streams.iter_mut().find(|stream| stream.source.id == id)
        else {
            return false;
        };

        *used_at = now;
        let sender = senders.iter_mut().find(|sender| sender.to == to);
        if !sender.is_some_and(|sender| sender.goes_on(range)) {
            // Another sender of an unshared state serves a lost connection of the same receiver.
            senders.retain(|sender| *is_shared && sender.to != to);
            senders.push(StateSender::new(env, source, to, range));
        }
        true
    }

    /// A receiver asks for the log from this slot on, so it has all earlier states. Until then the
    /// last parts may be on their way, and may have to be sent again.
    pub(crate) fn note_position(&mut self, client: ClientId, slot: u64) {
        for stream in self.streams.iter_mut().filter(|stream| stream.source.slot <= slot) {
            stream.senders.retain(|sender| sender.to != client);
        }
    }

    pub(crate) fn is_gone(&mut self, client: ClientId, now: u64) {
        for stream in &mut self.streams {
            if stream.senders.extract_if(.., |sender| sender.to == client).count() > 0 {
                stream.kept_until = now + RECONNECT_TIMEOUT;
            }
        }
        self.offered.remove(&client);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.streams.is_empty()
    }

    /// Whether the state before this slot is offered to another replica, and not to this one.
    pub(crate) fn is_taken(&self, slot: u64, asker: ClientId) -> bool {
        let streams = || self.streams.iter().filter(|stream| stream.source.slot == slot);
        let is_offered = |id: &u64| streams().any(|stream| stream.source.id == *id);
        self.offered.values().any(is_offered) && !self.offered.get(&asker).is_some_and(is_offered)
    }

    /// Sends what is written.
    pub(crate) fn send(&mut self, clients: &mut impl Network, backlog: &mut Backlog, now: u64) {
        let tells = now >= self.told_at;
        if tells {
            self.told_at = now + TOLD;
        }
        self.more = false;
        for Stream { source, senders, used_at, .. } in &mut self.streams {
            for sender in senders.iter_mut().filter(|sender| sender.waits()) {
                clients.write(sender.to, |out| {
                    let unsent = out.len();
                    let has_more = sender.put(out);
                    if has_more && !sender.has_sent_all() {
                        self.furthest = self.furthest.max(sender.sent);
                    }
                    if has_more || out.is_empty() {
                        *used_at = now;
                        backlog.note_transfer(sender.to, source.slot, self.furthest, now);
                        backlog.note_delivery(sender.to, out.len() - unsent);
                    }
                    if tells && out.is_empty() {
                        sender.is_there(out);
                    }
                    self.more |= has_more;
                });
            }
        }
    }

    /// Frees a state that could not be written, and tells its receivers. Returns the reason, if it
    /// is a failure.
    pub(crate) fn close_failed(
        &mut self,
        clients: &mut impl Network,
        env: &Environment,
        now: u64,
    ) -> Option<String> {
        let has_failed = |stream: &Stream| stream.senders.iter().any(|sender| sender.has_failed);
        let stream = self.streams.remove(self.streams.iter().position(has_failed)?);
        let why = stream.source.fault.reason();

        let reason = &why.as_bytes()[..why.len().min(MAX_REASON_BYTES)];
        let message = Message::NoCopy(reason).to_bytes();
        for sender in stream.senders.iter().filter(|sender| !sender.has_sent_all()) {
            clients.send(sender.to, &message);
        }
        self.refusal = Some((message, now + PAUSE_AFTER_FAILURE));

        // A state that is lent to a worker may have met the panic only after the offer.
        let fault = stream.source.fault.get().and_then(|fault| fault.downcast_ref());
        let is_failure = !matches!(fault, Some(StateFault::AwaitsVerdict));
        env.free(Some(stream));
        is_failure.then_some(why)
    }

    /// Frees the states that no replica takes. Returns whether a receiver has stalled in one.
    pub(crate) fn close_idle(&mut self, env: &Environment, now: u64) -> bool {
        let is_idle = |stream: &mut Stream| {
            let lifetime = if stream.senders.is_empty() { KEPT } else { STALL_TIMEOUT };
            now > stream.kept_until.max(stream.used_at + lifetime)
        };
        let mut has_stalled = false;
        for stream in self.streams.extract_if(.., is_idle) {
            has_stalled |= stream.is_unfinished();
            env.free(Some(stream));
        }

        if self.is_empty() {
            self.furthest = 0;
        }
        has_stalled
    }

    /// Whether a replica waits for what is not written yet.
    pub(crate) fn wait(&self) -> bool {
        self.streams.iter().flat_map(|stream| &stream.senders).any(StateSender::waits)
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Offers a state that is frozen already if the log goes on from there, or else the present
    /// one. `resumed` is the id of the state that the receiver has in part. It needs `min_slots`.
    pub(crate) fn offer_stream(&mut self, to: ClientId, resumed: Option<u64>, min_slots: u64) {
        // A copy would give this state a majority.
        if self.replica.dispute().is_some() {
            let refusal = Message::NoCopy(b"no majority shares its state");
            return self.connections.send(to, &refusal);
        }

        let gift = self.gift();
        if let Gift::Nothing = gift {
            return self.connections.send(to, &Message::NoCopy(b"its state is only a cache"));
        }

        let term = self.replica.machine().program().map(|own| own.term);
        let Server { outgoing, replica, now, env, connections, .. } = self;
        let Streams { streams, offered, refusal, .. } = &mut outgoing.streams;
        let own = [resumed, offered.get(&to).copied()];
        let is_available = |stream: &Stream| {
            (stream.is_shared || own.contains(&Some(stream.source.id)))
                && (min_slots == 0 || stream.term == term && stream.source.slot >= min_slots)
        };
        let mut found = streams.iter().position(is_available).map(|at| streams.remove(at));
        let is_continued = |StateSource { slot, .. }: &StateSource| {
            replica.log_from(*slot).is_some() || outgoing.backlog.contains(*slot)
        };
        env.free(found.take_if(|stream| !is_continued(&stream.source)));

        let is_in_doubt = matches!(gift, Gift::Present)
            && replica.machine().standstill().is_some()
            && !injected(Bug::DoubtfulStateCopied);
        let stream = match (found, refusal) {
            (Some(stream), _) => Stream { used_at: *now, ..stream },
            (None, _) if is_in_doubt => {
                let why = StateFault::AwaitsVerdict.to_string();
                return connections.send(to, &Message::NoCopy(why.as_bytes()));
            }
            (None, Some((message, until))) if *now < *until => {
                return connections.out.push((to, message.clone()));
            }
            (None, _) => Stream {
                source: match gift {
                    Gift::Bequest(bequest) => StateSource::of_bequest(bequest, env.system.random()),
                    _ => StateSource::new(replica, env.system.random()),
                },
                is_shared: !replica.has_own_storage() || injected(Bug::ViewShared),
                term,
                senders: vec![],
                used_at: *now,
                kept_until: 0,
            },
        };
        offered.insert(to, stream.source.id);
        connections.out.push((to, stream.source.offer()));
        streams.push(stream);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::Plain;
    use crate::replica::Replica;
    use heardof_core::Pid;

    #[test]
    fn a_frozen_state_is_freed_when_it_is_unused_or_its_receiver_stalls() {
        let env = Environment::os();
        let replica = Replica::new(Pid::new(0), 3, 1, Plain::default());
        for (is_requested, lifetime) in [(false, KEPT), (true, STALL_TIMEOUT)] {
            let source = StateSource::new(&replica, 17);
            let stream = Stream {
                source,
                is_shared: false,
                term: None,
                senders: vec![],
                used_at: 0,
                kept_until: 0,
            };
            let mut streams = Streams { streams: vec![stream], ..Streams::default() };
            if is_requested {
                assert!(streams.goes_on(&env, 5, 17, &(0..1), 0));
            }

            streams.close_idle(&env, lifetime);
            assert!(!streams.is_empty());
            assert_eq!(streams.close_idle(&env, lifetime + 1), is_requested);
            assert!(streams.is_empty());
        }
    }

    #[test]
    fn a_state_outlives_a_lost_connection_but_not_its_installation() {
        let env = Environment::os();
        let replica = Replica::new(Pid::new(0), 3, 1, Plain::default());
        type End = fn(&mut Streams);
        let ends: [(End, u64); 2] = [
            (|streams| streams.is_gone(5, KEPT), KEPT + RECONNECT_TIMEOUT),
            (|streams| streams.note_position(5, 0), KEPT),
        ];

        for (end, lifetime) in ends {
            let source = StateSource::new(&replica, 17);
            let stream = Stream {
                source,
                is_shared: true,
                term: None,
                senders: vec![],
                used_at: 0,
                kept_until: 0,
            };
            let mut streams = Streams { streams: vec![stream], ..Streams::default() };
            assert!(streams.goes_on(&env, 5, 17, &(0..1), 0));
            end(&mut streams);

            streams.close_idle(&env, lifetime);
            assert!(!streams.is_empty());
            streams.close_idle(&env, lifetime + 1);
            assert!(streams.is_empty());
        }
    }
}
