//! A proved `Sequential` object as a state of the log. For example, a command is `advance` with the
//! time of the log and then `apply`, and a timer step is `advance` alone.
//!
//! | the proof assumes | here |
//! |---|---|
//! | this source | [`Proved::new`] compares it with the record |
//! | that no number wraps around | the build must have overflow checks, so such a command is left out |
//! | a size of the numbers in an operation | any other operation is refused |
//! | a state that this source can reach | one that another source has stored must satisfy the claims |

mod magnitude;
mod named;
mod overflow;
mod proofs;
mod stored;

pub use named::Named;

use crate::{Entry, State, Unproved};
use heardof_core::Value;
use heardof_language::objects::Sequential;
use std::fmt;
use std::marker::PhantomData;
use std::ops::Deref;
use std::time::Duration;

/// The object `O` as a [`State`], with the operations `Op` as commands and `A` as answers. A read
/// sees the object through `Deref`.
///
/// A field that a later version adds to the object gets its value from `Default`. A stored object
/// that does not satisfy the claims of the present version is refused.
#[derive(Clone, PartialEq, Eq)]
pub struct Proved<O, Op, A> {
    object: O,
    /// What `advance` has last received.
    now: u64,
    calls: PhantomData<fn(Op) -> A>,
}

/// Why the proof of an object does not cover this program.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ObjectError {
    /// Its proof record is missing or stale.
    #[error(transparent)]
    Unproved(#[from] Unproved),
    /// The crate of the object is built without overflow checks.
    #[error(
        "a number in the object could wrap around, which its proof excludes; add `overflow-checks \
         = true` to `[profile.release]` in Cargo.toml, and build again"
    )]
    Wraps,
    /// The program is built with `panic = "abort"`.
    #[error(
        "an overflow in the object would abort every member; remove `panic = \"abort\"` from \
         Cargo.toml, and build again"
    )]
    Aborts,
}

impl<O: Sequential<Op, A>, Op: Value, A: Value> Proved<O, Op, A> {
    /// The default of the object, if this record proves it. `heardof prove FILE --record` writes the
    /// record.
    ///
    /// # Errors
    /// If the record is empty or stale, or the build has no overflow checks.
    pub fn new(record: &[u8]) -> Result<Self, ObjectError> {
        let proof = heardof_node::proof::check_object::<O, Op, A>(record)?;
        overflow::check::<O>()?;

        proofs::insert::<Self>(proof);
        Ok(Self::unproved())
    }

    /// The default of the object without any of those checks, for tests and experiments.
    pub fn unproved() -> Self {
        Proved { object: O::default(), now: 0, calls: PhantomData }
    }

    #[inline]
    fn advance(&mut self, entry: &Entry) {
        let now = u64::try_from(entry.time.as_millis()).unwrap_or(u64::MAX);
        // The log's time never goes back, but that of imported commands may.
        self.now = self.now.max(now);
        self.object.advance(self.now);
    }
}

impl<O: Sequential<Op, A>, Op: Value, A: Value> State for Proved<O, Op, A> {
    type Command = Named<Op>;
    type Answer = Named<A>;

    #[inline]
    fn check(Named(operation): &Named<Op>) -> Result<(), String> {
        proofs::find::<Self>().map_or(Ok(()), |proof| proof.check_operation(operation))
    }

    #[inline]
    fn apply(&mut self, operation: Named<Op>, entry: &Entry) -> Named<A> {
        // An earlier version may have proposed it just before this one took over.
        if let Err(why) = Self::check(&operation) {
            panic!("{why}");
        }

        self.advance(entry);
        Named(self.object.apply(&operation))
    }

    #[inline]
    fn due(&self) -> Option<Duration> {
        self.object.due().map(Duration::from_millis)
    }

    fn on_timer(&mut self, entry: &Entry) {
        self.advance(entry);
    }
}

impl<O, Op, A> Deref for Proved<O, Op, A> {
    type Target = O;

    fn deref(&self) -> &O {
        &self.object
    }
}

impl<O: fmt::Debug, Op, A> fmt::Debug for Proved<O, Op, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.object.fmt(f)
    }
}
