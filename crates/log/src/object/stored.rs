//! How an object is stored (`object 1`):
//!
//! ```text
//!   { "source": the digest of its proved source, or 0, "now": .., "object": { its fields } }
//! ```
//!
//! The claims may take long to evaluate, so that is done only for an object of another source.

use super::named::{Borrowed, with_defaults};
use super::{Proved, proofs};
use heardof_core::Value;
use heardof_language::objects::Sequential;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::marker::PhantomData;

#[derive(Serialize, Deserialize)]
struct Stored<T> {
    source: u64,
    now: u64,
    object: T,
}

/// An object that may lack the fields of a later version.
struct Completed<O>(O);

impl<'de, O: Value + Default> Deserialize<'de> for Completed<O> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        with_defaults(deserializer, Some(|| O::default().to_datum())).map(Completed)
    }
}

impl<O: Sequential<Op, A>, Op: Value, A: Value> Serialize for Proved<O, Op, A> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // Digests are not human-readable. Equal objects must have equal ones in all versions, or each
        // version would seem to have another initial state.
        let proof = proofs::find::<Self>().filter(|_| serializer.is_human_readable());
        let source = proof.map_or(0, |proof| proof.object.digest());
        Stored { source, now: self.now, object: Borrowed(&self.object) }.serialize(serializer)
    }
}

impl<'de, O: Sequential<Op, A>, Op: Value, A: Value> Deserialize<'de> for Proved<O, Op, A> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Stored { source, now, object: Completed(object) } = Stored::deserialize(deserializer)?;

        if let Some(proof) = proofs::find::<Self>().filter(|it| it.object.digest() != source) {
            proof.object.check_state(&object, now).map_err(D::Error::custom)?;
        }
        Ok(Proved { object, now, calls: PhantomData })
    }
}
