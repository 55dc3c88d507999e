//! The identity of a program, for example `00c0ffee00c0ffee`.

use heardof_core::value::digest_bytes;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// Programs with the same id execute all commands alike.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) struct ProgramId(pub(crate) u64);

impl ProgramId {
    pub(crate) fn named(name: &str) -> ProgramId {
        ProgramId(digest_bytes(name.as_bytes()))
    }
}

impl fmt::Display for ProgramId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl FromStr for ProgramId {
    type Err = std::num::ParseIntError;
    fn from_str(text: &str) -> Result<ProgramId, Self::Err> {
        u64::from_str_radix(text, 16).map(ProgramId)
    }
}
