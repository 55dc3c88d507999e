//! Clients that wait until there is something for them: each is woken when it may be there, or when its time is over.
//!
//! What they wait for has names. Of the clients that wait for the same name the first one tries first; when it has what it wanted, the next one tries.

use super::connections::{Connection, Connections};
use super::handle::{Calls, Handle, ServerState};
use super::{Protocol, Server};
use crate::machine::StateMachine;
use heardof_net::{ClientId, Clients};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// What a client waits for.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Wait<'a> {
    /// Its names; none: the client waits for its answers that are under way.
    pub names: Vec<&'a [u8]>,
    /// For how long the client waits; `None`: for ever.
    pub time: Option<Duration>,
}

/// Why a client is woken.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Wake {
    /// What it waits for may be there.
    Ready,
    /// Its time is over.
    Over,
    /// Another client has ended its waiting.
    Refused,
}

struct Waiter {
    /// The client that came first has the smallest number.
    order: u64,
    names: Vec<Vec<u8>>,
    /// When its time is over.
    ends: Option<u64>,
    /// It tries, and is not answered yet.
    tries: bool,
}

/// All clients that wait.
#[derive(Default)]
pub(super) struct Waiting {
    clients: BTreeMap<ClientId, Waiter>,
    names: BTreeMap<Vec<u8>, BTreeSet<(u64, ClientId)>>,
    ends: BTreeSet<(u64, ClientId)>,
    last: u64,
    /// Names that have appeared in this turn. A client that begins to wait for one may just have missed it.
    recent: Vec<Vec<u8>>,
    /// Names for which the next client is to try.
    next: Vec<Vec<u8>>,
    /// Clients that may have begun to wait, or stopped.
    pub(super) turned: Vec<ClientId>,
}

impl Waiting {
    pub(super) fn count(&self) -> usize {
        self.clients.values().filter(|waiter| !waiter.names.is_empty()).count()
    }

    pub(super) fn has(&self, client: ClientId) -> bool {
        self.clients.get(&client).is_some_and(|waiter| !waiter.tries && !waiter.names.is_empty())
    }

    /// In how long a client has to be woken.
    pub(super) fn patience(&self, now: u64) -> Duration {
        match self.ends.first() {
            _ if !self.next.is_empty() || !self.turned.is_empty() => Duration::ZERO,
            Some((at, _)) => Duration::from_nanos(at.saturating_sub(now)),
            None => Duration::MAX,
        }
    }

    fn put(&mut self, client: ClientId, wait: &Wait<'_>, now: u64) {
        if let Some(waiter) = self.clients.get_mut(&client) {
            waiter.tries = false;
            // These have appeared after it had tried, and before that was known.
            self.next.extend(waiter.names.iter().filter(|name| self.recent.contains(name)).cloned());
            return;
        }
        self.last += 1;
        let names: Vec<Vec<u8>> = wait.names.iter().map(|name| name.to_vec()).collect();
        for name in &names {
            self.names.entry(name.clone()).or_default().insert((self.last, client));
            if self.recent.contains(name) {
                self.next.push(name.clone());
            }
        }
        let ends = wait.time.map(|time| now.saturating_add(u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)));
        self.ends.extend(ends.map(|ends| (ends, client)));
        self.clients.insert(client, Waiter { order: self.last, names, ends, tries: false });
    }

    /// It does not wait any more. Others may find what it has left.
    pub(super) fn remove(&mut self, client: ClientId) {
        let Some(waiter) = self.clients.remove(&client) else { return };
        for name in waiter.names {
            if let Some(all) = self.names.get_mut(&name) {
                all.remove(&(waiter.order, client));
                if all.is_empty() {
                    self.names.remove(&name);
                } else if waiter.tries {
                    self.next.push(name);
                }
            }
        }
        waiter.ends.map(|ends| self.ends.remove(&(ends, client)));
    }

    /// Which clients are to try now.
    fn ready(&mut self) -> Vec<ClientId> {
        let mut ready = vec![];
        for name in std::mem::take(&mut self.next) {
            for (_, client) in self.names.get(&name).into_iter().flatten() {
                if let Some(waiter) = self.clients.get_mut(client).filter(|waiter| !waiter.tries) {
                    waiter.tries = true;
                    ready.push(*client);
                    break;
                }
            }
        }
        ready
    }

    /// The clients that wait for nothing that has a name.
    pub(super) fn nameless(&self) -> Vec<ClientId> {
        self.clients.iter().filter(|(_, waiter)| waiter.names.is_empty()).map(|(client, _)| *client).collect()
    }

    /// The clients whose time is over, but for those that just try.
    fn over(&self, now: u64) -> Vec<ClientId> {
        let over = self.ends.range(..=(now, ClientId::MAX)).map(|(_, client)| *client);
        over.filter(|client| self.clients.get(client).is_some_and(|waiter| !waiter.tries)).collect()
    }
}

impl<S: StateMachine, F: Protocol> Server<S, F> {
    /// Wakes the clients for which there may be something, and those whose time is over. Returns whether any of them tries.
    pub(super) fn wake_waiting(&mut self) -> bool {
        let appeared = self.replica.appeared(!self.waiting.clients.is_empty());
        self.waiting.next.extend_from_slice(&appeared);
        self.waiting.recent = appeared;
        let (ready, over) = (self.waiting.ready(), self.waiting.over(self.now));
        over.iter().for_each(|client| self.wake(*client, Wake::Over));
        ready.iter().for_each(|client| self.wake(*client, Wake::Ready));
        !ready.is_empty()
    }

    pub(super) fn wake(&mut self, client: ClientId, why: Wake) {
        let Server { replica, protocol, me, disk, waiting, versions, heartbeats, .. } = self;
        let state = ServerState::of(replica, versions, disk.as_ref(), &self.connections, &heartbeats.health);
        let Connections { all, out, .. } = &mut self.connections;
        let Some(Connection::Client(connection, flow)) = all.get_mut(&client) else { return };
        let mut handle = Handle { replica, me: *me, client, flow, waiting, state, calls: Calls::default() };
        protocol.wake(connection, why, &mut handle);
        let Calls { said, .. } = handle.calls;
        if !said.is_empty() {
            out.push((client, said));
        }
        waiting.turned.push(client);
    }

    /// Notes which clients have begun to wait. Clients that have stopped waiting are read from again.
    pub(super) fn update_waiting(&mut self, clients: &mut Clients) {
        let mut begins = false;
        for client in std::mem::take(&mut self.waiting.turned) {
            let Some(Connection::Client(connection, flow)) = self.connections.all.get_mut(&client) else { continue };
            match self.protocol.waits(connection) {
                Some(wait) => {
                    (flow.waits, begins) = (true, true);
                    // It waits for no answer, and for nothing that could appear.
                    self.versions.awaited |= wait.names.is_empty() && flow.open == 0;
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
