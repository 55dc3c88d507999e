//! What the log and its snapshots store about the reference program. A takeover is a record with
//!
//! ```text
//!   previous term 8 │ program 8 │ hashes answers 1 │ is replayed 1
//! ```

use crate::program_id::ProgramId;
use serde::{Deserialize, Serialize};

/// For so long after the takeover of a replayed state, the earlier program can replay the same
/// commands; in milliseconds.
const WAY_BACK: u64 = 60 * 60 * 1000;

/// The time from one takeover to the next.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct ProgramTerm {
    /// The index of its takeover.
    pub(crate) number: u64,
    pub(crate) program: ProgramId,
    pub(super) hashes_answers: bool,
    /// The wrapping sum of the hashes of all answers, in this term and the earlier ones.
    pub(super) answers: u64,
    /// The index of the last takeover or verdict.
    pub(super) marked: u64,
    pub(super) way_back: Option<WayBack>,
    /// That of the state in the same snapshot.
    pub(super) provenance: Provenance,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Provenance {
    Exact,
    Compared,
    Replayed,
}

/// A rollback to this program may have to restore results, until this time of the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct WayBack {
    program: ProgramId,
    until: u64,
}

/// Makes the state and the program of its proposer the reference.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Takeover {
    /// It counts only in the term with this number, so of several only the first does.
    pub(crate) previous: u64,
    pub(crate) program: ProgramId,
    pub(crate) hashes_answers: bool,
    /// No authority has confirmed that state.
    pub(crate) is_replayed: bool,
}

impl Takeover {
    pub(crate) fn to_bytes(self) -> Vec<u8> {
        let words = [self.previous, self.program.0].map(u64::to_le_bytes);
        [words.as_flattened(), &[self.hashes_answers.into(), self.is_replayed.into()]].concat()
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Takeover> {
        let ([previous, program], [hashes_answers @ 0..2, is_replayed @ 0..2]) = bytes.as_chunks()
        else {
            return None;
        };

        Some(Takeover {
            previous: u64::from_le_bytes(*previous),
            program: ProgramId(u64::from_le_bytes(*program)),
            hashes_answers: *hashes_answers == 1,
            is_replayed: *is_replayed == 1,
        })
    }

    /// The term that it begins at this index and time of the log, if it counts after `current`.
    pub(crate) fn term(
        self,
        current: Option<&ProgramTerm>,
        index: u64,
        time: u64,
    ) -> Option<ProgramTerm> {
        if self.previous != current.map_or(0, |term| term.number) {
            return None;
        }

        let way_back = current.and_then(|current| {
            if current.program == self.program {
                return current.way_back;
            }
            let until = time.saturating_add(WAY_BACK);
            self.is_replayed.then_some(WayBack { program: current.program, until })
        });
        Some(ProgramTerm {
            number: index,
            program: self.program,
            hashes_answers: self.hashes_answers,
            answers: 0,
            marked: index,
            way_back,
            provenance: Provenance::Exact,
        })
    }
}

impl ProgramTerm {
    /// The program whose replay of the journals may still be needed at this time.
    pub(crate) fn way_back(&self, now: u64) -> Option<ProgramId> {
        self.way_back.filter(|way| now < way.until).map(|way| way.program)
    }

    pub(crate) fn is_exact(&self) -> bool {
        self.provenance == Provenance::Exact
    }
}
