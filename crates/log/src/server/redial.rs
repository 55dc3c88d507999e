//! Carries out the [rule](heardof_node::redial) by which a link to a client address is dialled again.
//! For example, the link to a member is silent for a second, a second connection gets an answer, and
//! so the link is replaced.
//!
//! The callee closes the old connection when the new one arrives, for its end may never reach it.

use super::clients::connections::Connection;
use super::{Protocol, Server};
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::message::Message;
use crate::platform::network::Network;
use heardof_core::Pid;
use heardof_net::ClientId;
use heardof_node::redial::Step;
use std::collections::BTreeMap;

/// The latest connection of each replica that has called.
#[derive(Default)]
pub(super) struct Callers {
    /// By run: the caller's time in its first heartbeat, and the connection.
    latest: BTreeMap<u64, (u64, ClientId)>,
    superseded: Vec<ClientId>,
}

impl Callers {
    /// A replica has one link to each other one. After a pause, its calls are read in any order.
    pub(super) fn note_call(&mut self, run: u64, their_time: u64, connection: ClientId) {
        let call = (their_time, connection);
        let latest = self.latest.entry(run).or_insert(call);
        if *latest != call {
            self.superseded.push(call.min(*latest).1);
            *latest = call.max(*latest);
        }
    }

    pub(super) fn is_run(&self, connection: ClientId, run: u64) -> bool {
        self.latest.get(&run).is_some_and(|(_, latest)| *latest == connection)
    }

    pub(super) fn note_disconnect(&mut self, connection: ClientId) {
        self.latest.retain(|_, (_, latest)| *latest != connection);
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    pub(super) fn close_superseded_calls(&mut self, clients: &mut impl Network) {
        self.callers.superseded.drain(..).for_each(|connection| clients.cut(connection));
    }

    /// Is called before each heartbeat for this replica. Returns whether its link has been closed.
    pub(super) fn review_link(&mut self, to: usize, clients: &mut impl Network) -> bool {
        let peer = &mut self.peers.list[to];
        let step = match peer.link {
            Some(_) if !injected(Bug::WrongCalleeKept) => {
                // A heartbeat is either sent now, or still unanswered.
                peer.redial.note_question(self.now);
                peer.redial.review(self.now, self.timing.excused_silence(to))
            }
            _ => Step::Keep,
        };

        if let Some(probe) =
            peer.probe.take_if(|_| step == Step::Probe || !peer.redial.awaits_probe())
        {
            clients.cut(probe);
        }
        match step {
            Step::Keep => {}
            Step::Probe => {
                peer.probe = clients.call(Pid::new(to), &peer.endpoints.clients).ok();
                if let Some(probe) = peer.probe {
                    self.connections.all.insert(probe, Connection::Called);
                    // The callee learns nothing from this question.
                    clients.send(probe, &Message::AskVersion.to_bytes());
                }
            }
            Step::Replace => peer.link.into_iter().for_each(|link| clients.cut(link)),
        }
        step == Step::Replace
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_later_call_of_a_run_supersedes_the_earlier_one() {
        let mut callers = Callers::default();
        for (run, their_time, connection) in [(7, 10, 1), (8, 0, 2), (7, 30, 3), (7, 20, 4)] {
            callers.note_call(run, their_time, connection);
        }
        callers.note_disconnect(2);
        callers.note_call(8, 40, 5);
        assert_eq!(callers.superseded, [1, 4]);
    }
}
