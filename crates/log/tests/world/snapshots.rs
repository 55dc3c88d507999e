//! Snapshots on their way, of several replicas at once: their parts are lost, late and out of order as all messages are.

use super::{Flight, Host, TIMEOUT, World};
use heardof_log::snapshot::{Incoming, Snapshot, SnapshotId};
use std::ops::Range;

/// So many bytes of a snapshot are in one part: even a short one has several.
const PART: u32 = 2000;

/// The messages of a snapshot transfer. The first number is the sender's index.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Transfer {
    Offer(usize, SnapshotId),
    /// Of the snapshot with this digest.
    Ask(usize, u64, u64, u64),
    /// Some in a row, with their places: a connection keeps them in order.
    Parts(u64, Vec<(u64, Vec<u8>)>),
}

/// What a host has of snapshots.
#[derive(Default)]
pub struct Snapshots {
    /// One snapshot for all replicas that ask.
    shared: Option<Snapshot>,
    /// The source, the snapshot being received, and the time from which its time-out counts.
    incoming: Option<(usize, Incoming, u64)>,
}

impl World {
    /// A replica asks for the log from this slot on.
    pub fn tell_log(&mut self, from: usize, to: usize, slot: u64) {
        let replica = &self.hosts[from].replica;
        let mut told: Vec<Flight> = replica.log_time().map(Flight::Time).into_iter().collect();
        let log = replica.log_from(slot).filter(|_| !self.now.is_multiple_of(3));
        let decided = log.map(|log| log.zip(slot..).take(100).map(|(batch, slot)| Flight::Decided(slot, batch.to_vec())).collect());
        match decided {
            Some(decided) => told.extend::<Vec<Flight>>(decided),
            None => self.offer(from, to, slot),
        }
        told.into_iter().for_each(|flight| self.send(from, to, flight));
    }

    /// A replica is further behind than the log goes back.
    fn offer(&mut self, from: usize, to: usize, slot: u64) {
        let Host { replica, snapshots, .. } = &mut self.hosts[from];
        let shared = snapshots.shared.take().filter(|shared| shared.id().slot > slot);
        let shared = shared.unwrap_or_else(|| Snapshot::new(replica.applied(), replica.snapshot(), PART));
        let id = snapshots.shared.insert(shared).id();
        self.send(from, to, Flight::Snapshot(Transfer::Offer(from, id)));
    }

    pub fn transfer(&mut self, to: usize, transfer: Transfer) {
        let now = self.now;
        let Host { replica, snapshots: Snapshots { shared, incoming }, waits, first, .. } = &mut self.hosts[to];
        match transfer {
            Transfer::Offer(from, id) if id.slot > replica.applied() => {
                // One that has another is listened to when the first one has been silent for long.
                let others = incoming.take_if(|(_, incoming, since)| incoming.id() == id || now > *since + 4 * TIMEOUT);
                if incoming.is_none() {
                    let mut next = others.map(|(_, incoming, _)| incoming).filter(|i| i.id() == id).unwrap_or_else(|| Incoming::new(id));
                    next.ask_again();
                    let ranges: Vec<Range<u64>> = std::iter::from_fn(|| next.wants()).collect();
                    *incoming = Some((from, next, now));
                    for Range { start, end } in ranges {
                        self.send(to, from, Flight::Snapshot(Transfer::Ask(to, id.digest, start, end)));
                    }
                }
            }
            Transfer::Offer(..) => {}
            Transfer::Ask(from, digest, start, end) => {
                let Some(shared) = shared.as_ref().filter(|shared| shared.id().digest == digest) else { return };
                let parts: Vec<_> = shared.parts(start..end).map(|(place, part)| (place, part.to_vec())).collect();
                for parts in parts.chunks(1 + parts.len() / 2) {
                    self.send(to, from, Flight::Snapshot(Transfer::Parts(digest, parts.to_vec())));
                }
            }
            Transfer::Parts(digest, parts) => {
                let Some((_, coming, since)) = incoming else { return };
                for (place, part) in parts {
                    if coming.put(digest, place, &part) {
                        *since = now;
                    }
                }
                let Some((_, whole, _)) = incoming.take_if(|(_, incoming, _)| incoming.is_complete()) else { return };
                for session in replica.restore(&whole.into_whole().expect("what was offered")).expect("a snapshot") {
                    // The outcome of its commands is unknown, so a new client replaces it.
                    waits[session as usize].clear();
                    first[session as usize] = replica.next(session);
                }
            }
        }
    }
}
