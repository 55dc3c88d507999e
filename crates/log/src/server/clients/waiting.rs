//! Blocked clients: each is woken when a name that it waits for may have appeared, or when its wait
//! times out.
//!
//! Clients that wait for the same name retry in order: the next one is woken when the first has
//! succeeded.

use crate::server::Wait;
use heardof_net::ClientId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub(crate) struct Waiter {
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
pub(crate) struct Waiting {
    pub(crate) clients: BTreeMap<ClientId, Waiter>,
    names: BTreeMap<Vec<u8>, BTreeSet<(u64, ClientId)>>,
    ends: BTreeSet<(u64, ClientId)>,
    last: u64,
    /// Names that have appeared in this turn. A client that begins to wait for one may just have
    /// missed it.
    pub(crate) recent: Vec<Vec<u8>>,
    /// Names for which the next client is to try.
    pub(crate) next: Vec<Vec<u8>>,
    /// Clients that may have begun to wait, or stopped.
    pub(crate) turned: Vec<ClientId>,
}

impl Waiting {
    pub(crate) fn count(&self) -> usize {
        self.clients.values().filter(|waiter| !waiter.names.is_empty()).count()
    }

    pub(crate) fn has(&self, client: ClientId) -> bool {
        self.clients.get(&client).is_some_and(|waiter| !waiter.tries && !waiter.names.is_empty())
    }

    /// In how long a client has to be woken.
    #[inline]
    pub(crate) fn patience(&self, now: u64) -> Duration {
        match self.ends.first() {
            _ if !self.next.is_empty() || !self.turned.is_empty() => Duration::ZERO,
            Some((at, _)) => Duration::from_nanos(at.saturating_sub(now)),
            None => Duration::MAX,
        }
    }

    pub(crate) fn put(&mut self, client: ClientId, wait: &Wait<'_>, now: u64) {
        if let Some(waiter) = self.clients.get_mut(&client) {
            waiter.tries = false;
            // These have appeared after it had tried, and before that was known.
            self.next
                .extend(waiter.names.iter().filter(|name| self.recent.contains(name)).cloned());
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
        let ends = wait
            .time
            .map(|time| now.saturating_add(u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)));
        self.ends.extend(ends.map(|ends| (ends, client)));
        self.clients.insert(client, Waiter { order: self.last, names, ends, tries: false });
    }

    /// It does not wait any more. Others may find what it has left.
    pub(crate) fn remove(&mut self, client: ClientId) {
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
    pub(crate) fn ready(&mut self) -> Vec<ClientId> {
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

    /// The clients whose time is over, but for those that just try.
    pub(crate) fn over(&self, now: u64) -> Vec<ClientId> {
        let over = self.ends.range(..=(now, ClientId::MAX)).map(|(_, client)| *client);
        over.filter(|client| self.clients.get(client).is_some_and(|waiter| !waiter.tries)).collect()
    }
}
