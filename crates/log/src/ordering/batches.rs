//! The request of an algorithm that orders the log, as in `Raft<Batches>`.

use crate::batch::Batch;
use heardof_core::value::{DecodeError, Value, decode_len, encode_len};
use heardof_core::{Datum, Sort};
use std::any::Any;
use std::cmp::Ordering;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// What a replica asks its [ordering](crate::Ordering) to commit: the values of consecutive slots.
/// An algorithm can only copy and compare it. A clone copies no commands, and the default is empty.
#[derive(Clone, Eq, Debug, Default)]
pub struct Batches(pub(crate) Arc<[Batch]>);

impl PartialEq for Batches {
    /// Algorithms look for a request in their logs, and usually find a clone of it or another id.
    #[inline]
    fn eq(&self, other: &Batches) -> bool {
        let have_equal_ids = || self.0.first().map(Batch::id) == other.0.first().map(Batch::id);
        Arc::ptr_eq(&self.0, &other.0) || have_equal_ids() && self.0 == other.0
    }
}

impl Hash for Batches {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.hash(hasher);
    }
}

impl Ord for Batches {
    fn cmp(&self, other: &Batches) -> Ordering {
        self.0.iter().map(Batch::bytes).cmp(other.0.iter().map(Batch::bytes))
    }
}

impl PartialOrd for Batches {
    fn partial_cmp(&self, other: &Batches) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Value for Batches {
    fn sort() -> Sort {
        Sort::Text
    }

    /// The separator sorts before all digits, so texts have the order of their values.
    fn to_datum(&self) -> Datum {
        Datum::Text(self.0.iter().map(|batch| batch.to_hex() + ".").collect::<String>().into())
    }

    fn from_datum(datum: &Datum) -> Option<Batches> {
        let Datum::Text(text) = datum else { return None };
        text.split_terminator('.').map(Batch::from_hex).collect::<Option<_>>().map(Batches)
    }

    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
    }

    fn encode(&self, out: &mut Vec<u8>) {
        encode_len(self.0.len(), out);
        self.0.iter().for_each(|batch| batch.encode(out));
    }

    fn decode(input: &mut &[u8]) -> Result<Batches, DecodeError> {
        // Most requests have one batch, which needs no list in between.
        if input.starts_with(&1_u32.to_le_bytes()) {
            decode_len(input)?;
            return Ok(Batches(Arc::new([Batch::decode(input)?])));
        }
        Vec::decode(input).map(|batches| Batches(batches.into()))
    }
}
