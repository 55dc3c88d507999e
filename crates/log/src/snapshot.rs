//! Snapshots on their way from one replica to another, in parts.
//!
//! ```text
//!   behind ── ask for the log ──► it does not go back so far: the state is written once, for all replicas that ask
//!          ◄─ offer ──────────── which snapshot it is: slot, length, digest
//!          ── from, to ────────► a range, asked for when there is room for it
//!          ◄─ parts ──────────── each names its snapshot
//! ```
//!
//! Parts of different snapshots are never mixed: each belongs to a [`SnapshotId`], and the digest
//! of the whole is verified before use. An interrupted transfer resumes with any replica that has
//! the same snapshot.

use heardof_core::value::digest_bytes;
use std::ops::Range;

/// How many bytes of a snapshot are in one message: few enough for the buffer of a connection.
pub const PART: u32 = 60 * 1024;
/// How many bytes are asked for at once, and how many may be on their way.
const STEP: u64 = 4 << 20;
const UNDER_WAY: u64 = 16 << 20;

/// The checksum of a stream or a backup, with one more part. Four words at a time do not wait for
/// each other: every byte that a replica sends or takes goes through this.
pub(crate) fn extend_checksum(digest: u64, part: &[u8]) -> u64 {
    let mut lanes = [digest, 1, 2, 3];
    let (blocks, rest) = part.as_chunks::<32>();
    for block in blocks {
        let (words, _) = block.as_chunks::<8>();
        for (lane, word) in lanes.iter_mut().zip(words) {
            let word = u64::from_le_bytes(*word);
            let product = u128::from(*lane ^ word) * 0x9e37_79b9_7f4a_7c15_u128;
            *lane = (product >> 64) as u64 ^ product as u64 ^ word.rotate_left(32);
        }
    }
    lanes.into_iter().chain([digest_bytes(rest)]).fold(part.len() as u64, |digest, lane| {
        digest_bytes([digest, lane].map(u64::to_le_bytes).as_flattened())
    })
}

/// Identifies a snapshot. Snapshots with the same id are equal.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct SnapshotId {
    /// All slots before this one are applied in it.
    pub slot: u64,
    /// How many bytes it has.
    pub length: u64,
    /// How many bytes are in each part but the last.
    pub part: u32,
    /// The digest of all parts.
    pub digest: u64,
}

impl SnapshotId {
    /// `length 8 │ part 4 │ digest 8`: what follows the slot in an offer.
    pub(crate) fn to_bytes(self) -> Vec<u8> {
        [&self.length.to_le_bytes()[..], &self.part.to_le_bytes(), &self.digest.to_le_bytes()]
            .concat()
    }

    /// Its reverse; `None` if it is none.
    pub(crate) fn from_bytes(slot: u64, bytes: &[u8]) -> Option<SnapshotId> {
        let (length, bytes) = bytes.split_first_chunk()?;
        let (part, bytes) = bytes.split_first_chunk()?;
        let (part, digest) =
            (u32::from_le_bytes(*part), u64::from_le_bytes(bytes.try_into().ok()?));
        (1..=PART).contains(&part).then_some(SnapshotId {
            slot,
            length: u64::from_le_bytes(*length),
            part,
            digest,
        })
    }
}

/// The digest of parts, with one more.
pub(crate) fn with_part(digest: u64, part: &[u8]) -> u64 {
    digest_bytes([digest, digest_bytes(part)].map(u64::to_le_bytes).as_flattened())
}

/// A snapshot that replicas may ask for.
#[derive(Debug)]
pub struct Snapshot {
    id: SnapshotId,
    bytes: Vec<u8>,
}

impl Snapshot {
    /// What [`Replica::snapshot`](crate::Replica::snapshot) gave when `slot` was next, to be sent
    /// in parts of at most [`PART`] bytes.
    pub fn new(slot: u64, bytes: Vec<u8>, part: u32) -> Snapshot {
        let part = part.clamp(1, PART);
        let digest = bytes.chunks(part as usize).fold(0, with_part);
        Snapshot { id: SnapshotId { slot, length: bytes.len() as u64, part, digest }, bytes }
    }

    /// Its id.
    pub fn id(&self) -> SnapshotId {
        self.id
    }

    /// Its bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// The parts of a range from [`Incoming::wants`], with their offsets. A longer range is
    /// truncated: no receiver needs more at once.
    pub fn parts(&self, range: Range<u64>) -> impl Iterator<Item = (u64, &[u8])> {
        let part = u64::from(self.id.part);
        let to = range.end.min(self.id.length).min(range.start.saturating_add(STEP + part));
        let places = (range.start..to).step_by(self.id.part as usize);
        places.map(move |place| {
            (place, &self.bytes[place as usize..(place + part).min(self.id.length) as usize])
        })
    }
}

/// A partly received snapshot.
#[derive(Debug)]
pub struct Incoming {
    id: SnapshotId,
    bytes: Vec<u8>,
    digest: u64,
    /// What was asked for ends here.
    asked: u64,
}

impl Incoming {
    /// Starts to receive this snapshot.
    pub fn new(id: SnapshotId) -> Incoming {
        let mut bytes = vec![];
        // With all the room at once nothing has to be copied. Where there is less, it grows.
        let _ = bytes.try_reserve_exact(id.length as usize);
        Incoming { id, bytes, digest: 0, asked: 0 }
    }

    /// Its id.
    pub fn id(&self) -> SnapshotId {
        self.id
    }

    /// The next range to ask for, if there is room for more.
    pub fn wants(&mut self) -> Option<Range<u64>> {
        let part = u64::from(self.id.part);
        let to = (self.asked + STEP.next_multiple_of(part)).min(self.id.length);
        let is_wanted = self.asked < to && to <= self.bytes.len() as u64 + UNDER_WAY + part;
        is_wanted.then(|| std::mem::replace(&mut self.asked, to)..to)
    }

    /// Treats outstanding requests as lost, so that they are repeated.
    pub fn ask_again(&mut self) {
        self.asked = self.bytes.len() as u64;
    }

    /// Takes a part of the snapshot with this digest. Returns whether it was the next part of this
    /// snapshot.
    pub fn put(&mut self, digest: u64, place: u64, part: &[u8]) -> bool {
        let expected = u64::from(self.id.part).min(self.id.length - self.bytes.len() as u64);
        let is_next = (digest, place, part.len() as u64)
            == (self.id.digest, self.bytes.len() as u64, expected)
            && expected > 0;
        if is_next {
            self.digest = with_part(self.digest, part);
            self.bytes.extend_from_slice(part);
            self.asked = self.asked.max(self.bytes.len() as u64);
        }
        is_next
    }

    /// Whether all parts have come.
    pub fn is_complete(&self) -> bool {
        self.bytes.len() as u64 == self.id.length
    }

    /// The whole snapshot; `None` if it differs from the offered one.
    pub fn into_whole(self) -> Option<Vec<u8>> {
        (self.is_complete() && self.digest == self.id.digest).then_some(self.bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::VecDeque;

    fn snapshot(slot: u64, length: usize, part: u32) -> Snapshot {
        Snapshot::new(slot, (0..length).map(|k| (k as u64 * 31 + slot) as u8).collect(), part)
    }

    #[test]
    fn a_snapshot_arrives_whole_whatever_is_lost_or_comes_besides() {
        for (length, part, loses) in [
            (0, 7, 0),
            (1, 7, 2),
            (7, 7, 3),
            (700, 7, 2),
            (701, 7, 5),
            (40 << 20, PART, 3),
            (9 << 20, 1 << 14, 0),
        ] {
            // Of the same length, so that the parts of one fit into the other by their places.
            let (right, other) = (snapshot(1, length, part), snapshot(2, length, part));
            let mut incoming =
                Incoming::new(SnapshotId::from_bytes(1, &right.id().to_bytes()).expect("an id"));
            let (mut ranges, mut count, mut most) = (VecDeque::new(), 0_u64, 0);
            while !incoming.is_complete() {
                ranges.extend(std::iter::from_fn(|| incoming.wants()));
                most =
                    most.max(ranges.iter().map(|range: &Range<u64>| range.end - range.start).sum());
                let Some(range) = ranges.pop_front() else {
                    incoming.ask_again();
                    continue;
                };
                for ((place, part), (_, wrong)) in
                    right.parts(range.clone()).zip(other.parts(range))
                {
                    count += 1;
                    assert!(
                        !incoming.put(other.id().digest, place, wrong),
                        "a part of another snapshot"
                    );
                    if !digest_bytes(&[count as u8, (count >> 8) as u8]).is_multiple_of(loses) {
                        incoming.put(right.id().digest, place, part);
                        assert!(
                            !incoming.put(right.id().digest, place, part),
                            "it has come before"
                        );
                    }
                }
            }
            assert!(most <= UNDER_WAY + 2 * u64::from(part), "{most} bytes are on their way");
            assert!(
                incoming.into_whole().as_deref() == Some(right.bytes()),
                "{length} bytes in parts of {part}"
            );
        }
    }

    #[test]
    fn what_was_not_offered_is_not_used() {
        let (right, other) = (snapshot(1, 100, 10), snapshot(2, 100, 10));
        for (changed, expected) in [(None, true), (Some(0), false), (Some(9), false)] {
            let mut incoming = Incoming::new(right.id());
            for (k, ((place, part), (_, wrong))) in
                right.parts(0..100).zip(other.parts(0..100)).enumerate()
            {
                // A sender that says so, and is wrong.
                assert!(incoming.put(
                    right.id().digest,
                    place,
                    if changed == Some(k) { wrong } else { part }
                ));
            }
            assert_eq!(
                incoming.into_whole().is_some(),
                expected,
                "part {changed:?} is another one"
            );
        }
        assert!(Incoming::new(right.id()).into_whole().is_none(), "nothing has come");
        assert_eq!(
            SnapshotId::from_bytes(1, &SnapshotId { part: 0, ..right.id() }.to_bytes()),
            None
        );
        assert_eq!(SnapshotId::from_bytes(1, &[0; 19]), None);
    }
}
