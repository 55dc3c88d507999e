//! Messages that do not fit into a frame. For example, 100 000 bytes travel as two fragments.
//!
//! The sender sends the first [`WINDOW`] at once, and each further one when the receiver asks for
//! it, so that no queue overflows. The [flow control](crate::flow) paces the fragments of a window.
//! Nothing is retransmitted: a gap loses the message, as the model allows.

use crate::InstanceId;
use crate::limits::{MAX_LARGE_MESSAGE, MAX_MESSAGE, MAX_TRANSFERS_PER_PEER, TRANSFER_STALL};
use crate::signal::{FRAGMENT_HEADER, Fragment};
use crate::wire::SectionKind;
use heardof_core::Pid;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The bytes of a message in one fragment.
const FRAGMENT: usize = MAX_MESSAGE - FRAGMENT_HEADER;
/// The bytes that are sent without waiting for the receiver.
pub(crate) const WINDOW: usize = 32 * FRAGMENT;
/// Encoding a message of more bytes may take longer than a round waits.
pub(crate) const HUGE: usize = 32 << 20;
/// The windows of more transfers to one peer would overflow its connection, and wait behind each
/// other until they count as stalled.
const PARALLEL_UPLOADS: usize = 3;
/// The assumed time that a busy process needs to encode, decode or persist one byte, in
/// nanoseconds: 10 MB/s.
const NANOS_PER_BYTE: u64 = 100;

/// The time that a peer may need for a value, in nanoseconds. It is capped, because it also delays
/// the reaction to a crash.
pub(crate) fn handling(bytes: usize) -> u64 {
    (bytes as u64 * NANOS_PER_BYTE).min(6 * TRANSFER_STALL)
}

/// When a transfer that has made progress now counts as stalled. The peer may be persisting a value
/// of the same size.
fn expiry(now: u64, bytes: usize) -> u64 {
    now.saturating_add(TRANSFER_STALL + handling(bytes))
}

/// The fragments of the window that begins at `offset`.
pub(crate) fn window(
    kind: SectionKind,
    message: &[u8],
    offset: usize,
) -> impl Iterator<Item = Fragment<'_>> {
    // Lengths are at most `MAX_LARGE_MESSAGE`, which fits.
    let total = message.len() as u32;
    let fragments = message[offset..].chunks(FRAGMENT).take(WINDOW / FRAGMENT).enumerate();
    fragments.map(move |(k, bytes)| Fragment {
        kind,
        total,
        offset: (offset + k * FRAGMENT) as u32,
        bytes,
    })
}

#[derive(Debug, Default)]
pub(crate) struct Outgoing {
    /// The messages of more than one window whose receivers may ask for the rest, by receiver,
    /// instance and round.
    uploads: BTreeMap<(Pid, InstanceId, u64), Upload>,
    /// Longer messages are lost. With `None`, a message above the limit stops its instance.
    pub(crate) drops_above: Option<usize>,
    /// The length of the last message above the limit.
    pub(crate) dropped: Option<usize>,
    /// The length of the last [`HUGE`] message, until the peers are told of it.
    pub(crate) unannounced: Option<usize>,
}

#[derive(Debug)]
struct Upload {
    kind: SectionKind,
    message: Arc<Vec<u8>>,
    /// When it is dropped; `None` until the node has read the clock again.
    expires: Option<u64>,
    /// The receiver has asked for a window.
    is_moving: bool,
}

impl Outgoing {
    /// Keeps a message, unless the receiver would refuse it as one too many.
    pub(crate) fn insert(
        &mut self,
        key: (Pid, InstanceId, u64),
        kind: SectionKind,
        message: &Arc<Vec<u8>>,
    ) {
        if message.len() > HUGE {
            self.unannounced = Some(message.len());
        }

        let kept: usize = self
            .uploads
            .iter()
            .filter(|((to, ..), _)| *to == key.0)
            .map(|(_, upload)| upload.message.len())
            .sum();
        if kept + message.len() <= MAX_LARGE_MESSAGE {
            self.uploads.entry(key).or_insert(Upload {
                kind,
                message: message.clone(),
                expires: None,
                is_moving: false,
            });
        }
    }

    /// The receiver of each message that has yet to be fetched.
    pub(crate) fn receivers(&self) -> impl Iterator<Item = Pid> {
        self.uploads.keys().map(|(to, ..)| *to)
    }

    /// Whether `to` has yet to fetch a [`HUGE`] message, or [`PARALLEL_UPLOADS`] others.
    pub(crate) fn is_congested(&self, to: Pid) -> bool {
        self.receivers().filter(|q| *q == to).count() >= PARALLEL_UPLOADS
            || self.uploads.iter().any(|((q, ..), upload)| *q == to && upload.message.len() > HUGE)
    }

    /// The message of which the receiver wants the window at `offset`.
    pub(crate) fn more(
        &mut self,
        now: u64,
        key: (Pid, InstanceId, u64),
        offset: usize,
    ) -> Option<(SectionKind, Arc<Vec<u8>>)> {
        let upload = self.uploads.get_mut(&key)?;
        (upload.expires, upload.is_moving) = (Some(expiry(now, upload.message.len())), true);
        let (kind, message) = (upload.kind, upload.message.clone());
        if offset.saturating_add(WINDOW) >= message.len() {
            self.uploads.remove(&key);
            // The first announcement may have expired during the transfer.
            self.unannounced = self.unannounced.or(Some(message.len()).filter(|len| *len > HUGE));
        }
        (offset < message.len()).then_some((kind, message))
    }

    /// Drops the uploads that had stalled at the time `by`.
    pub(crate) fn expire(&mut self, now: u64, by: u64) {
        self.uploads.retain(|_, upload| {
            by < *upload.expires.get_or_insert(expiry(now, upload.message.len()))
        });
    }

    /// Whether a peer is receiving a message of this instance.
    pub(crate) fn is_moving(&self, instance: InstanceId, now: u64) -> bool {
        self.uploads.iter().any(|((_, id, _), upload)| {
            *id == instance && upload.is_moving && upload.expires.is_some_and(|at| now < at)
        })
    }
}

/// The incomplete messages, by sender, instance and round.
#[derive(Debug)]
pub(crate) struct Incoming {
    of: Vec<BTreeMap<(InstanceId, u64), Download>>,
    /// How much longer rounds wait because large values are around, and until when.
    allowance: (u64, u64),
}

#[derive(Debug)]
struct Download {
    kind: SectionKind,
    total: usize,
    bytes: Vec<u8>,
    expires: u64,
}

/// The result of a fragment.
#[derive(PartialEq, Eq, Debug)]
pub(crate) enum Received {
    /// The whole payload.
    Complete(Vec<u8>),
    /// The window ends here, and the sender waits.
    Window(u32),
    Partial,
    /// It follows a gap, is a duplicate, or exceeds a limit.
    Dropped,
}

impl Incoming {
    pub(crate) fn new(n: usize) -> Incoming {
        Incoming { of: (0..n).map(|_| BTreeMap::new()).collect(), allowance: (0, 0) }
    }

    pub(crate) fn receive(
        &mut self,
        now: u64,
        from: Pid,
        instance: InstanceId,
        round: u64,
        fragment: Fragment<'_>,
    ) -> Received {
        let downloads = &mut self.of[from.index()];
        let (key, kind, total) = ((instance, round), fragment.kind, fragment.total as usize);
        if fragment.offset == 0 {
            downloads.retain(|_, download| now < download.expires);
            let announced: usize = downloads.values().map(|download| download.total).sum();
            if downloads.len() >= MAX_TRANSFERS_PER_PEER || announced + total > MAX_LARGE_MESSAGE {
                return Received::Dropped;
            }
            downloads.entry(key).or_insert_with(|| Download {
                kind,
                total,
                bytes: Vec::with_capacity(total.min(WINDOW)),
                expires: 0,
            });
        }
        let fits = |download: &&mut Download| {
            (download.kind, download.total, download.bytes.len())
                == (kind, total, fragment.offset as usize)
        };
        let Some(download) = downloads.get_mut(&key).filter(fits) else { return Received::Dropped };
        download.bytes.extend_from_slice(fragment.bytes);
        download.expires = expiry(now, total);
        match download.bytes.len() {
            length if length >= total => {
                let whole = downloads.remove(&key).filter(|_| length == total);
                whole.map_or(Received::Dropped, |download| Received::Complete(download.bytes))
            }
            length if length % WINDOW == 0 => Received::Window(length as u32),
            _ => Received::Partial,
        }
    }

    /// Drops a message whose round is over.
    pub(crate) fn discard(&mut self, from: Pid, instance: InstanceId, round: u64) {
        self.of[from.index()].remove(&(instance, round));
    }

    /// Makes rounds wait longer for a while, because the peers have to handle a value of this size
    /// too. Otherwise they would time out, and the retries would add to the load.
    pub(crate) fn allow_for(&mut self, now: u64, bytes: usize) {
        if (MAX_MESSAGE..=MAX_LARGE_MESSAGE).contains(&bytes) {
            let handling = handling(bytes);
            let until = now.saturating_add(TRANSFER_STALL + 2 * handling);
            if handling >= self.allowance(now) {
                self.allowance = (handling, until);
            }
        }
    }

    /// How long a round waits beyond its deadline.
    pub(crate) fn allowance(&self, now: u64) -> u64 {
        if now < self.allowance.1 { self.allowance.0 } else { 0 }
    }

    /// Whether a message of this round is arriving.
    pub(crate) fn is_moving(
        &self,
        instance: InstanceId,
        round: u64,
        now: impl Fn() -> u64,
    ) -> bool {
        let is_due =
            |download: &Download| download.kind == SectionKind::Message && now() < download.expires;
        self.of.iter().any(|downloads| downloads.get(&(instance, round)).is_some_and(is_due))
    }

    pub(crate) fn expire(&mut self, now: u64) {
        self.of
            .iter_mut()
            .for_each(|downloads| downloads.retain(|_, download| now < download.expires));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_or_an_excess_loses_the_message() {
        let (p, message) = (Pid::new(1), vec![7; 2 * FRAGMENT + 1]);
        let [a, b, c] = window(SectionKind::Message, &message, 0).collect::<Vec<_>>()[..] else {
            panic!("expected three fragments")
        };
        let last = |fragments: &[Fragment<'_>]| {
            let mut incoming = Incoming::new(2);
            fragments.iter().map(|fragment| incoming.receive(0, p, 0, 0, *fragment)).last()
        };
        assert_eq!(last(&[a, b, c]), Some(Received::Complete(message.clone())));
        assert_eq!(last(&[a, b, b, c]), Some(Received::Complete(message.clone())));
        assert_eq!(last(&[a, c]), Some(Received::Dropped));
        assert_eq!(last(&[a, b, Fragment { bytes: &[7, 7], ..c }]), Some(Received::Dropped));
        assert_eq!(
            last(&[Fragment { total: MAX_LARGE_MESSAGE as u32 + 1, ..a }]),
            Some(Received::Dropped)
        );
    }

    #[test]
    fn the_transfers_of_a_peer_are_limited_until_they_stall() {
        let first = Fragment { kind: SectionKind::Message, total: 2, offset: 0, bytes: &[7] };
        let mut incoming = Incoming::new(2);
        let mut receive = |now, instance| incoming.receive(now, Pid::new(1), instance, 0, first);
        let limit = MAX_TRANSFERS_PER_PEER as u64;
        assert!((0..limit).all(|instance| receive(0, instance) == Received::Partial));
        assert_eq!(
            [receive(0, limit), receive(2 * TRANSFER_STALL, limit)],
            [Received::Dropped, Received::Partial]
        );
    }
}
