//! Decoders of data that this release reads and never writes. Each returns today's type, so no
//! other module knows the old layout.
//!
//! The data of every release must open whole. `testdata/releases` has samples.

pub(crate) mod earlier_digest;
pub(crate) mod zeroed_journal;
