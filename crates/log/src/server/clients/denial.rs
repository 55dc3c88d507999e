//! Turns clients away that exceed the limits in [`input`](super::input), and frees what a client
//! held. For example, a client beyond the limit on clients gets an error at its first request.

use super::connections::{Connection, Connections, Flow};
use crate::machine::InnerMachine;
use crate::server::{Denial, Protocol, Server};
use heardof_net::ClientId;

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Disconnects clients until their input is within the limit, the largest first.
    #[cold]
    pub(crate) fn shed_input(&mut self, current: ClientId) {
        while self.connections.input.is_exceeded() {
            // Only the client that is being read can have its socket's buffer freed in this turn.
            let inputs = self.connections.all.iter().filter_map(|(client, it)| match it {
                Connection::Client(_, flow) => {
                    Some((flow.input << u8::from(*client == current), *client))
                }
                _ => None,
            });
            let Some((_, largest)) = inputs.max() else { return };
            self.deny(largest, Denial::TooMuchInput);
        }
    }

    /// Frees what a client holds, tells it why, and closes its connection.
    #[cold]
    pub(crate) fn deny(&mut self, client: ClientId, denial: Denial<'_>) {
        let Connections { all, out, hang_up, denials, .. } = &mut self.connections;
        let Some(Connection::Client(_, flow)) = all.insert(client, Connection::Denied) else {
            return;
        };

        // The client would take the error for the answer to a command that may still be executed.
        if flow.open == 0 {
            out.push((client, self.protocol.refusal(denial)));
        }
        hang_up.push(client);
        denials.note(denial, self.now).inspect(|event| self.events.emit(event));
        self.waiting.remove(client);
        self.release_client(flow);
    }

    /// A client has gone. The commands that it has submitted still count.
    pub(crate) fn release_client(&mut self, mut flow: Flow) {
        let Server { replica, outgoing, connections, now, .. } = self;
        connections.input.update(&mut flow.input, 0);
        outgoing
            .brake
            .release_session(flow.session, |command| replica.submit(flow.session, command));
        connections.sessions.leave(flow.session, replica, *now);
        self.stopwatch.abandon(flow.session as usize);
    }
}
