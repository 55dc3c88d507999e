//! Connections beyond the limit of clients.
//!
//! A peer or a health check connects to the same port as the clients, and can only be recognised by
//! its first bytes. So a few more connections are accepted. Each becomes a client when another
//! client leaves, or is closed to make room for a newer connection.

use super::{ClientId, Clients};
use crate::clock::now;
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// How many connections beyond the limit are accepted.
const MAX_OVERFLOW: usize = 32;
/// How long such a connection has to identify itself before a newer one may replace it.
const MIN_LIFETIME: Duration = Duration::from_millis(50);

#[derive(Default)]
pub(super) struct Overflow {
    capacity: usize,
    /// The connections and when they were accepted, the oldest first.
    accepted: VecDeque<(ClientId, Instant)>,
}

impl Clients {
    /// From now on accepts a few connections beyond the limit of clients. The service finds them in
    /// [`overflow`](Clients::overflow), and should serve only those that it [keeps](Clients::keep)
    /// or closes at once.
    pub fn allow_overflow(&mut self) {
        self.overflow.capacity = MAX_OVERFLOW;
    }

    /// The connections that are beyond the limit of clients. A new one is listed here before any of
    /// its bytes are delivered.
    pub fn overflow(&self) -> impl Iterator<Item = ClientId> {
        self.overflow.accepted.iter().map(|(client, _)| *client)
    }

    /// Removes a connection from the [overflow](Clients::overflow), so that no newer one replaces
    /// it.
    pub fn keep(&mut self, client: ClientId) {
        self.overflow.accepted.retain(|(other, _)| *other != client);
    }

    /// Turns the oldest connections of the overflow into clients, as far as clients have left.
    pub(super) fn promote_overflow(&mut self) {
        while self.count() - self.overflow.accepted.len() < self.most
            && let Some((client, _)) = self.overflow.accepted.pop_front()
        {
            self.listen(client);
        }
    }

    pub(super) fn may_accept(&self) -> bool {
        let Overflow { capacity, accepted } = &self.overflow;
        self.count() < self.most + capacity
            || accepted.front().is_some_and(|(_, since)| now() >= *since + MIN_LIFETIME)
    }

    pub(super) fn note_accepted(&mut self, client: ClientId) {
        if self.count() > self.most + self.overflow.capacity
            && let Some((oldest, _)) = self.overflow.accepted.pop_front()
        {
            self.cut(oldest);
        }
        if self.count() > self.most {
            self.overflow.accepted.push_back((client, now()));
        }
    }
}
