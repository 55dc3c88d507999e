//! The pointers of the index, and what they tell about their targets. For example, a link with the
//! instances 0 to 99 and the count 100 shows that instance 42 is decided, without a read.
//!
//! ```text
//! link  first u64 | last u64 | count u64 | hash u64 | bytes u64 | oldest u64 | segment u64 | position u64 | length u32 | crc32 u32 | height u8
//! ```

use crate::InstanceId;
use heardof_core::value::{DecodeError, Value};

/// A fingerprint of a set of decided instances.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Summary {
    /// How many they are.
    pub count: u64,
    /// The wrapping sum of their scrambled numbers.
    pub hash: u64,
}

impl Summary {
    /// The summary of one instance. The scrambling is the finaliser of SplitMix64.
    pub fn of(instance: InstanceId) -> Summary {
        let mixed = instance.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        Summary { count: 1, hash: mixed ^ (mixed >> 31) }
    }

    /// The summary of the union with a disjoint set.
    #[must_use]
    pub fn with(self, other: Summary) -> Summary {
        Summary { count: self.count + other.count, hash: self.hash.wrapping_add(other.hash) }
    }
}

/// The decided instances from `first` to `last`, both included.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Span {
    /// The lowest instance of the range.
    pub first: InstanceId,
    /// The highest one.
    pub last: InstanceId,
    /// Those in the range that are decided.
    pub summary: Summary,
}

impl Span {
    /// The span of one decided instance.
    pub fn of(instance: InstanceId) -> Span {
        Span { first: instance, last: instance, summary: Summary::of(instance) }
    }

    /// Whether every instance of the range is decided.
    pub fn is_dense(&self) -> bool {
        self.summary.count.checked_sub(1) == Some(self.last - self.first)
    }

    /// The union with a later span.
    pub(super) fn with(self, later: Span) -> Span {
        Span { first: self.first, last: later.last, summary: self.summary.with(later.summary) }
    }
}

/// The room that records and nodes take.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Usage {
    pub(super) bytes: u64,
    /// The first segment that has any of them.
    pub(super) oldest: u64,
}

impl Usage {
    pub(super) const NONE: Usage = Usage { bytes: 0, oldest: u64::MAX };

    pub(super) fn with(self, other: Usage) -> Usage {
        Usage { bytes: self.bytes + other.bytes, oldest: self.oldest.min(other.oldest) }
    }
}

/// Where a record or a node is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Place {
    /// The position at which its segment begins. Positions run through all segments.
    pub(super) segment: u64,
    pub(super) position: u64,
    pub(super) length: u32,
    pub(super) checksum: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Link {
    /// The first and the last instance with a record, and the decided ones among them.
    pub(super) span: Span,
    /// That of the target and of everything below it.
    pub(super) usage: Usage,
    pub(super) place: Place,
    /// 0 for a record, 1 for a node of links to records, and so on.
    pub(super) height: u8,
}

impl Link {
    pub(super) fn of_record(instance: InstanceId, is_decided: bool, place: Place) -> Link {
        let summary = if is_decided { Summary::of(instance) } else { Summary::default() };
        Link {
            span: Span { first: instance, last: instance, summary },
            usage: Usage { bytes: place.length.into(), oldest: place.segment },
            place,
            height: 0,
        }
    }

    /// The link to a node with these `children`, of which there is at least one.
    pub(super) fn of_node(children: &[Link], place: Place) -> Link {
        let own = Usage { bytes: place.length.into(), oldest: place.segment };
        Link {
            span: children[1..].iter().fold(children[0].span, |all, next| all.with(next.span)),
            usage: children.iter().fold(own, |all, next| all.with(next.usage)),
            place,
            height: children[0].height + 1,
        }
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        let Link { span, usage, place, height } = *self;
        (span.first, span.last, span.summary.count, span.summary.hash).encode(out);
        (usage.bytes, usage.oldest).encode(out);
        (place.segment, place.position, place.length, place.checksum, height).encode(out);
    }

    pub(super) fn decode(input: &mut &[u8]) -> Result<Link, DecodeError> {
        let (first, last, count, hash) = Value::decode(input)?;
        let (bytes, oldest) = Value::decode(input)?;
        let (segment, position, length, checksum, height) = Value::decode(input)?;
        Ok(Link {
            span: Span { first, last, summary: Summary { count, hash } },
            usage: Usage { bytes, oldest },
            place: Place { segment, position, length, checksum },
            height,
        })
    }
}
