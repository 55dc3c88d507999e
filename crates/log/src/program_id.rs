//! The identity of a program, for example `00c0ffee00c0ffee`.

use heardof_core::value::digest_bytes;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// Programs with the same id execute all commands alike.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct ProgramId(pub(crate) u64);

/// The program of a replica with a typed state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct ProgramStatus {
    /// What the replica runs.
    pub id: ProgramId,
    /// The program whose results count, as far as the replica knows. A state on disk has none.
    pub reference: Option<ProgramId>,
    /// How often its results have differed from those of that program, since its start.
    pub differences: u64,
}

impl ProgramStatus {
    pub(crate) fn reference_name(&self) -> String {
        self.reference.map_or("-".into(), |id| id.to_string())
    }
}

impl fmt::Display for ProgramStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ProgramStatus { id, differences, .. } = self;
        write!(f, "program={id} reference={} differences={differences}", self.reference_name())
    }
}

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
