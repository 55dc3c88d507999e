//! What tells clusters and their histories apart, for [guarded](crate::Node::guard) nodes and for
//! the replicated log. For example, the founders `1 2` exclude `3 4`, but not `2 3`.

use std::fmt;
use std::num::NonZeroU64;

/// After so long without a heartbeat a member counts as silent, in nanoseconds.
pub const SILENT: u64 = 2_000_000_000;

/// The factor in the hash of a history, and its inverse modulo 2⁶⁴.
const FACTOR: u64 = 0x9e37_79b9_7f4a_7c15;
const INVERSE: u64 = 0xf1de_83e1_9937_733d;
const _: () = assert!(FACTOR.wrapping_mul(INVERSE) == 1);

/// The random numbers by which the first members of a cluster knew each other. Two such lists of
/// one cluster share a number: of any two founders, at least one has heard the other in the life in
/// which that one began. An empty list excludes nothing.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Founders(pub Vec<u64>);

impl Founders {
    /// Whether the lists belong to different clusters.
    pub fn exclude(&self, other: &Founders) -> bool {
        !self.0.is_empty() && !other.0.is_empty() && !self.overlap(other)
    }

    /// Whether the lists share a number.
    pub fn overlap(&self, other: &Founders) -> bool {
        self.0.iter().any(|founder| other.0.contains(founder))
    }

    /// Reads decimal numbers.
    pub fn parse(words: &[&str]) -> Option<Founders> {
        words.iter().map(|word| word.parse().ok()).collect::<Option<_>>().map(Founders)
    }
}

/// Each number with a space before it.
impl fmt::Display for Founders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|founder| write!(f, " {founder}"))
    }
}

/// The hash of a history with one more entry. Origin and number identify a batch, so its commands
/// need not be hashed.
#[inline]
pub fn extend_history(hash: NonZeroU64, origin: u64, number: u64) -> NonZeroU64 {
    let mix = |hash: u64, word: u64| (hash ^ word).wrapping_mul(FACTOR).rotate_left(29);
    NonZeroU64::new(mix(mix(hash.get(), origin), number)).unwrap_or(NonZeroU64::MAX)
}

/// The inverse of [`extend_history`]: the hash before the last entry, unless it is ambiguous.
pub fn retract_history(hash: NonZeroU64, origin: u64, number: u64) -> Option<NonZeroU64> {
    let unmix = |hash: u64, word: u64| hash.rotate_right(29).wrapping_mul(INVERSE) ^ word;
    NonZeroU64::new(unmix(unmix(hash.get(), number), origin)).filter(|_| hash != NonZeroU64::MAX)
}

/// Whether so many of `n` members are a majority. A member is ready if a majority responds, and
/// stops if one contradicts it. Fewer must not stop it, or one stray data directory could.
pub fn is_majority(members: usize, n: usize) -> bool {
    2 * members > n
}
