//! Wakes blocked clients, as for `BLPOP`, and registers newly blocked ones.

use super::connections::{Connection, Connections};
use super::handle::{Calls, Handle, ServerState};
use crate::machine::InnerMachine;
use crate::platform::network::Network;
use crate::server::{Protocol, Server, Wake};
use heardof_net::ClientId;

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Wakes the clients for which there may be something, and those whose time is over. Returns
    /// whether any of them tries.
    pub(crate) fn wake_waiting(&mut self) -> bool {
        let appeared = self.replica.appeared(!self.waiting.clients.is_empty());
        self.waiting.next.extend_from_slice(&appeared);
        self.waiting.recent = appeared;
        if self.waiting.clients.is_empty() && self.waiting.next.is_empty() {
            return false;
        }

        let (ready, over) = (self.waiting.ready(), self.waiting.over(self.now));
        over.iter().for_each(|client| self.wake(*client, Wake::Over));
        ready.iter().for_each(|client| self.wake(*client, Wake::Ready));
        !ready.is_empty()
    }

    pub(crate) fn wake(&mut self, client: ClientId, why: Wake) {
        let Server { replica, protocol, me, disk, waiting, health, .. } = self;
        let state = ServerState::of(disk.as_ref(), &self.connections, health);
        let Connections { all, early, out, .. } = &mut self.connections;
        let Some(Connection::Client(connection, flow)) = all.get_mut(&client) else { return };
        let mut handle = Handle {
            replica,
            me: *me,
            client,
            flow,
            brake: &mut self.outgoing.brake,
            waiting,
            stopwatch: Some(&mut self.stopwatch),
            state,
            calls: Calls::default(),
        };
        protocol.wake(connection, why, &mut handle);
        let Calls { said, is_early, .. } = handle.calls;
        let out = if is_early { early } else { out };
        for said in said {
            self.stopwatch.meters().errors.add(protocol.is_error(&said).into());
            out.push((client, said));
        }
        waiting.turned.push(client);
    }

    /// Notes which clients have begun to wait. Clients that have stopped waiting are read from
    /// again.
    pub(crate) fn update_waiting(&mut self, clients: &mut impl Network) {
        let mut begins = false;
        for client in std::mem::take(&mut self.waiting.turned) {
            let Some(Connection::Client(connection, flow)) = self.connections.all.get_mut(&client)
            else {
                continue;
            };
            match self.protocol.waits(connection) {
                Some(wait) => {
                    (flow.waits, begins) = (true, true);
                    self.waiting.put(client, &wait, self.now);
                }
                // It tries, or has all it wanted.
                None if flow.open > 0 => {}
                None => {
                    flow.waits = false;
                    self.waiting.remove(client);
                    clients.listen(client);
                }
            }
        }
        if begins {
            let appeared = self.replica.appeared(true);
            self.waiting.next.extend(appeared);
        }
        self.waiting.recent.clear();
    }
}
