//! The digests by which replicas compare their states. A state machine computes them, and
//! heartbeats carry them.

use crate::encoding::Layout;

/// The digest of a state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Digest {
    /// Only digests with the same [layout](crate::DiskState::layout) are comparable. For a typed
    /// state in memory it stands for the program, and a bare state machine has none.
    pub(crate) layout: Option<u64>,
    /// The serde fields that it covers.
    pub(crate) fields: Layout,
    pub(crate) value: u64,
}

impl Digest {
    /// For bytes, which have no fields.
    pub(crate) fn new(layout: Option<u64>, value: u64) -> Digest {
        Digest { layout, fields: Layout::default(), value }
    }

    /// Whether the two show that the states differ.
    pub(crate) fn contradicts(&self, other: &Digest) -> bool {
        self.value != other.value && self.is_comparable(other)
    }

    /// Whether the two show that the states are equal, or that they differ.
    pub(crate) fn is_comparable(&self, other: &Digest) -> bool {
        self.layout == other.layout
            && (self.value == other.value || self.fields.is_comparable(&other.fields))
    }
}

/// Why a state has no digest.
#[derive(Debug)]
pub enum DigestError {
    /// The state was replaced or closed meanwhile.
    Cancelled,
    Panicked,
    Failed(String),
    /// The state reports that its data is corrupt.
    Damaged(String),
}

/// A frozen state, which computes its digest in another thread.
pub(crate) type DigestJob = Box<dyn FnOnce() -> Result<Digest, DigestError> + Send + Sync>;

/// What a state on disk offers for comparison.
#[derive(Clone, Debug)]
pub struct StorageDigests {
    pub(crate) has_contents: bool,
    /// The wrapping sum of the digests of all answers of this process; `None` if they cannot be
    /// serialized.
    pub(crate) answers: Option<Digest>,
    /// The slot at which the state was opened or last installed. The sum lacks earlier answers.
    pub(crate) since: u64,
}

/// The running sum of a replica's answers at some recent slots. Replicas begin their sums at
/// different slots, so only the growth of the sums is comparable.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct AnswerSums {
    pub(crate) layout: u64,
    pub(crate) fields: Layout,
    /// Changes whenever the sum is interrupted: at a restart, a snapshot, or a new layout.
    pub(crate) series: u64,
    /// Slots in increasing order, and the sum before each.
    pub(crate) sums: Vec<(u64, u64)>,
}

/// All that a replica reports of its state.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Digests {
    /// Slots, and the state before each.
    pub(crate) states: Vec<(u64, Digest)>,
    pub(crate) answers: Option<AnswerSums>,
}
