//! What the log and its snapshots store about the reference program. A takeover is a record with
//!
//! ```text
//!   previous term 8 │ program 8 │ hashes answers 1 │ is replayed 1
//! ```
//!
//! Its version is 1. Release 0.1.7 writes 0, and always makes the state of the proposer the reference.

use crate::program_id::ProgramId;
use serde::{Deserialize, Serialize};

/// The time from one takeover to the next.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct ProgramTerm {
    /// The index of its takeover.
    pub(crate) number: u64,
    pub(crate) program: ProgramId,
    /// Only in a term of release 0.1.7, which needs the wrapping sum of the hashes of all answers.
    pub(super) hashes_answers: bool,
    pub(super) answers: u64,
    /// The index of the last takeover or verdict.
    pub(super) marked: u64,
    /// A term of this release has the time 0, which 0.1.7 takes for an expired permission.
    way_back: Option<WayBack>,
    /// Release 0.1.7 also stores states that are not exact.
    provenance: Provenance,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
enum Provenance {
    Exact,
    Compared,
    Replayed,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct WayBack {
    program: ProgramId,
    until: u64,
}

/// Makes a program the reference, from the next slot on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Takeover {
    /// It counts only in the term with this number, so of several only the first does.
    pub(crate) previous: u64,
    pub(crate) program: ProgramId,
    /// No exact state is left, so that of the proposer becomes the reference at once.
    pub(crate) is_replayed: bool,
}

impl Takeover {
    pub(crate) const VERSION: u16 = 1;

    pub(crate) fn to_bytes(self) -> Vec<u8> {
        let words = [self.previous, self.program.0].map(u64::to_le_bytes);
        [words.as_flattened(), &[0, self.is_replayed.into()]].concat()
    }

    /// The takeover in a record of this version and index, and the term that it would begin.
    pub(crate) fn read(bytes: &[u8], version: u16, index: u64) -> Option<(Takeover, ProgramTerm)> {
        let ([previous, program], [hashes_answers @ 0..2, is_replayed @ 0..2]) = bytes.as_chunks()
        else {
            return None;
        };
        let previous = u64::from_le_bytes(*previous);
        let program = ProgramId(u64::from_le_bytes(*program));

        let term = ProgramTerm {
            number: index,
            program,
            hashes_answers: *hashes_answers == 1,
            answers: 0,
            marked: index,
            way_back: (version > 0).then_some(WayBack { program, until: 0 }),
            provenance: Provenance::Exact,
        };
        let is_replayed = *is_replayed == 1 || version == 0 && previous > 0;
        Some((Takeover { previous, program, is_replayed }, term))
    }
}

impl ProgramTerm {
    /// Whether release 0.1.7 has begun it.
    pub(crate) fn is_earlier(&self) -> bool {
        self.way_back.is_none_or(|way| way.until > 0)
    }

    pub(crate) fn is_exact(&self) -> bool {
        self.provenance == Provenance::Exact
    }
}
