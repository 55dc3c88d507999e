//! Serde values as values of the language. An algorithm can compare and copy them, but not look
//! inside. For example, `LastVoting<Payload<Plan>>` agrees on a `Plan`.

use heardof_core::value::{DecodeError, Value, take};
use heardof_core::{Datum, Sort};
use heardof_log::{Error, MAX_PROPOSAL, internal};
use heardof_node::bodies::{MIN_BODY, intern};
use serde::{Serialize, de::DeserializeOwned};
use std::cell::RefCell;
use std::marker::PhantomData;
use std::ops::RangeInclusive;
use std::sync::{Arc, Weak};

/// A thread keeps the hexadecimal texts of its last payloads with these lengths in bytes.
const CACHED_LENGTHS: RangeInclusive<usize> = MIN_BODY..=4 << 20;
const CACHED_TEXTS: usize = 3;

/// A serde value in its encoded form. Payloads are equal and ordered as their bytes are, and a
/// clone copies no bytes. Equal payloads of a kilobyte or more share their memory.
pub struct Payload<T>(Bytes, PhantomData<fn() -> T>);

impl<T: Serialize + DeserializeOwned> Payload<T> {
    /// Encodes a value.
    ///
    /// # Errors
    /// [`Error::Refused`] if it would not be read back unchanged, or is longer than
    /// [`MAX_PROPOSAL`].
    pub fn new(value: &T) -> Result<Payload<T>, Error> {
        Ok(Payload(Bytes(intern(encode(value)?)), PhantomData))
    }

    /// Decodes the value.
    ///
    /// # Errors
    /// [`Error::Failed`] if it was encoded from a type that `T` cannot read.
    pub fn get(&self) -> Result<T, Error> {
        internal::decode(&self.0.0)
            .map_err(|error| Error::Failed(format!("a payload cannot be decoded: {error}")))
    }
}

impl<T> Payload<T> {
    /// In bytes.
    pub(crate) fn length(&self) -> usize {
        self.0.0.len()
    }
}

pub(crate) fn encode<T: Serialize + DeserializeOwned>(value: &T) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::with_capacity(256);
    internal::encode(value, &mut bytes)?;
    within_limit(bytes.len()).map(|()| bytes)
}

pub(crate) fn within_limit(bytes: usize) -> Result<(), Error> {
    if bytes > MAX_PROPOSAL {
        Err(Error::Refused(
            format!("the value has {bytes} bytes, but the limit is {MAX_PROPOSAL}").into(),
        ))
    } else {
        Ok(())
    }
}

/// Shared bytes. Tools see them as a text of hexadecimal digits.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Bytes(pub(crate) Arc<Vec<u8>>);

/// The content of an opaque value.
pub(crate) trait Content: Sized {
    /// `None` if the bytes are malformed.
    fn parse(bytes: Vec<u8>) -> Option<Self>;
    fn bytes(&self) -> &[u8];

    fn to_datum(&self) -> Datum {
        hex(self.bytes())
    }

    fn from_datum(datum: &Datum) -> Option<Self> {
        let Datum::Text(text) = datum else { return None };
        Self::parse(hex::decode(text.as_bytes()).ok()?)
    }

    fn encode(&self, out: &mut Vec<u8>) {
        u32::try_from(self.bytes().len())
            .expect("payloads and batches are limited far below 4 GiB")
            .encode(out);
        out.extend_from_slice(self.bytes());
    }

    fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
        let length = u32::decode(input)? as usize;
        Self::parse(take(input, length)?.to_vec()).ok_or(DecodeError::NotCanonical { of: "batch" })
    }
}

impl Content for Bytes {
    fn parse(bytes: Vec<u8>) -> Option<Bytes> {
        Some(Bytes(intern(bytes)))
    }
    fn bytes(&self) -> &[u8] {
        &self.0
    }

    /// Where processes may lie, the node converts a block for each vote and each record.
    fn to_datum(&self) -> Datum {
        thread_local!(static RECENT: RefCell<Vec<(Weak<Vec<u8>>, Datum)>> = RefCell::default());
        if !CACHED_LENGTHS.contains(&self.0.len()) {
            return hex(&self.0);
        }

        let own = Arc::downgrade(&self.0);
        RECENT.with_borrow_mut(|recent| {
            let known = recent.iter().position(|(bytes, _)| bytes.ptr_eq(&own));
            let datum = known.map_or_else(|| hex(&self.0), |k| recent.remove(k).1);
            recent.truncate(CACHED_TEXTS - 1);
            recent.insert(0, (own, datum.clone()));
            datum
        })
    }
}

fn hex(bytes: &[u8]) -> Datum {
    Datum::Text(hex::encode(bytes).into())
}

/// Implements [`Value`] and the standard traits for `$name<T>($content, PhantomData)`, without
/// bounds on `T`.
macro_rules! opaque {
    ($name:ident) => {
        impl<T> Clone for $name<T> {
            fn clone(&self) -> Self {
                $name(self.0.clone(), PhantomData)
            }
        }
        impl<T> PartialEq for $name<T> {
            fn eq(&self, other: &Self) -> bool {
                self.0 == other.0
            }
        }
        impl<T> Eq for $name<T> {}
        impl<T> PartialOrd for $name<T> {
            fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
                Some(self.cmp(other))
            }
        }
        impl<T> Ord for $name<T> {
            fn cmp(&self, other: &Self) -> std::cmp::Ordering {
                self.0.cmp(&other.0)
            }
        }
        impl<T> std::hash::Hash for $name<T> {
            fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
                self.0.hash(state);
            }
        }
        impl<T> std::fmt::Debug for $name<T> {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                write!(f, "{}({} bytes)", stringify!($name), self.0.bytes().len())
            }
        }
        impl<T: 'static> Value for $name<T> {
            fn sort() -> Sort {
                Sort::Text
            }
            fn to_datum(&self) -> Datum {
                self.0.to_datum()
            }
            fn from_datum(datum: &Datum) -> Option<Self> {
                Some($name(Content::from_datum(datum)?, PhantomData))
            }
            fn visit(&self, f: &mut dyn FnMut(&dyn std::any::Any)) {
                f(self);
                f(&self.0);
            }
            fn encode(&self, out: &mut Vec<u8>) {
                self.0.encode(out);
            }
            fn decode(input: &mut &[u8]) -> Result<Self, DecodeError> {
                Ok($name(Content::decode(input)?, PhantomData))
            }
        }
    };
}
pub(crate) use opaque;

opaque!(Payload);
