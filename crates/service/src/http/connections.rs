//! Which connections stay open. A client that is slow, idle or unknown cannot keep another one out:
//! for example, a new connection beyond the limit replaces the one that has been silent longest.
//!
//! Times are durations since the start of the listener.

use std::collections::BTreeMap;
use std::time::Duration;

/// How long a new connection may take for TLS and its first admitted request.
const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a client may take to read an answer and to send its next request.
const IDLE_TIMEOUT: Duration = Duration::from_secs(75);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct ConnectionId(u64);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Phase {
    /// No request was admitted yet, so the client may lack the credentials.
    New {
        since: Duration,
    },
    /// The log has its request.
    Busy,
    Idle {
        since: Duration,
    },
}

/// The open connections. Dropping a `Handle` closes its connection.
pub(super) struct Connections<Handle> {
    limit: usize,
    open: BTreeMap<ConnectionId, (Phase, Handle)>,
    busy: usize,
    next_id: u64,
}

impl<Handle> Connections<Handle> {
    pub(super) fn new(limit: usize) -> Self {
        Connections { limit: limit.max(8), open: BTreeMap::new(), busy: 0, next_id: 0 }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    /// Adds a connection, and closes another one if there are too many.
    pub(super) fn add(&mut self, now: Duration, start: impl FnOnce(ConnectionId) -> Handle) {
        if self.open.len() >= self.limit {
            // `begin_request` leaves connections that are not busy.
            self.remove(self.least_needed().expect("some connection is not busy"));
        }

        let id = ConnectionId(self.next_id);
        self.next_id += 1;
        self.open.insert(id, (Phase::New { since: now }, start(id)));
    }

    pub(super) fn remove(&mut self, id: ConnectionId) {
        if let Some((Phase::Busy, _)) = self.open.remove(&id) {
            self.busy -= 1;
        }
    }

    /// Whether the log may get a request of this connection. A quarter of the connections stays
    /// free for health checks and refusals.
    pub(super) fn begin_request(&mut self, id: ConnectionId) -> bool {
        let has_room = self.busy < self.limit - self.limit / 4;
        let Some((phase, _)) = self.open.get_mut(&id).filter(|_| has_room) else { return false };
        self.busy += usize::from(std::mem::replace(phase, Phase::Busy) != Phase::Busy);
        true
    }

    pub(super) fn end_request(&mut self, id: ConnectionId, now: Duration) {
        if let Some((phase @ Phase::Busy, _)) = self.open.get_mut(&id) {
            *phase = Phase::Idle { since: now };
            self.busy -= 1;
        }
    }

    /// Closes the connections whose clients have taken too long.
    pub(super) fn expire(&mut self, now: Duration) {
        self.open.retain(|_, (phase, _)| match *phase {
            Phase::New { since } => now < since + FIRST_REQUEST_TIMEOUT,
            Phase::Busy => true,
            Phase::Idle { since } => now < since + IDLE_TIMEOUT,
        });
    }

    /// New connections displace idle ones only until they have an eighth of all. From then on they
    /// displace each other, oldest first.
    fn least_needed(&self) -> Option<ConnectionId> {
        let (mut new, mut idle) = (vec![], vec![]);
        for (id, (phase, _)) in &self.open {
            match *phase {
                Phase::New { since } => new.push((since, *id)),
                Phase::Busy => {}
                Phase::Idle { since } => idle.push((since, *id)),
            }
        }

        let candidates = if new.len() >= self.limit / 8 || idle.is_empty() { new } else { idle };
        Some(candidates.into_iter().min()?.1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn add(connections: &mut Connections<()>, second: u64) -> ConnectionId {
        connections.add(Duration::from_secs(second), drop);
        ConnectionId(connections.next_id - 1)
    }

    fn open(connections: &Connections<()>) -> Vec<u64> {
        connections.open.keys().map(|id| id.0).collect()
    }

    #[test]
    fn a_flood_of_strangers_closes_no_busy_connection_and_few_idle_ones() {
        let mut connections = Connections::new(8);
        for second in 0..8 {
            let id = add(&mut connections, second);
            assert!(connections.begin_request(id));
            if second >= 3 {
                connections.end_request(id, Duration::from_secs(second));
            }
        }

        (0..100).for_each(|_| _ = add(&mut connections, 9));
        assert_eq!(open(&connections), [0, 1, 2, 4, 5, 6, 7, 107]);
    }

    #[test]
    fn busy_connections_leave_room_for_others() {
        let mut connections = Connections::new(8);
        let ids = [0; 8].map(|second| add(&mut connections, second));
        assert_eq!(ids.iter().filter(|id| connections.begin_request(**id)).count(), 6);

        connections.remove(ids[0]);
        assert!(!connections.begin_request(ids[0]) && connections.begin_request(ids[7]));
    }

    #[test]
    fn slow_clients_expire_unless_they_wait_for_the_log() {
        let mut connections = Connections::new(8);
        let [_, idle, busy] = [0; 3].map(|second| add(&mut connections, second));
        assert!(connections.begin_request(idle) && connections.begin_request(busy));
        connections.end_request(idle, Duration::from_secs(1));

        for (second, expected) in [(9, &[0, 1, 2][..]), (10, &[1, 2]), (75, &[1, 2]), (76, &[2])] {
            connections.expire(Duration::from_secs(second));
            assert_eq!(open(&connections), expected, "after {second} s");
        }
    }
}
