//! What is replicated besides the state of the program.

use super::completed::{Completed, Horizon};
use crate::deployment::lineage::ProgramTerm;
use crate::deployment::panics::Panics;
use crate::state::command::{FORGOTTEN, Record, RecordKind};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;

/// Replaces the first parts of a command after [that time](FORGOTTEN), so that its rest is not
/// taken for a whole command. No command, tag or verdict begins like this.
pub(super) const DROPPED_PARTS: [u8; 2] = [0xC1, 0];

/// Format 2 stores the names of these fields, and format 1 their order. The optional ones are
/// always empty in format 1.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Head {
    pub(crate) time: u64,
    /// How many commands have panicked.
    pub(crate) panicked: u64,
    pub(crate) proposers: BTreeMap<u64, Proposer>,
    /// When proposers were last looked through.
    pub(super) looked: u64,
    #[serde(default, skip_serializing_if = "Panics::is_empty")]
    pub(crate) panics: Panics,
    /// The name has the number of the format of request ids.
    #[serde(rename = "requests 1", default, skip_serializing_if = "Completed::is_empty")]
    pub(crate) completed: Completed,
    /// `None` until the log has a tag 2.
    #[serde(rename = "requests 2", default, skip_serializing_if = "Option::is_none")]
    pub(crate) horizon: Option<Horizon>,
    /// No executed command has a greater index. Releases up to 0.1.7 may have left it out.
    #[serde(rename = "index 1", default, skip_serializing_if = "Option::is_none")]
    pub(crate) last_index: Option<u64>,
    /// While the machine runs, its lineage has this.
    #[serde(rename = "term 1", default, skip_serializing_if = "Option::is_none")]
    pub(super) term: Option<ProgramTerm>,
}

impl Head {
    /// The whole command, if this is its last part and it was not executed before.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn collect<'a>(&mut self, record: &Record<'a>) -> Option<Cow<'a, [u8]>> {
        let time = self.time;
        if time > self.looked + FORGOTTEN {
            self.forget_old(time);
        }
        let proposer = match self.proposers.get_mut(&record.incarnation) {
            Some(proposer) => proposer,
            None => self.add_proposer(record),
        };
        if record.number != proposer.last.wrapping_add(1) {
            return None;
        }
        (proposer.last, proposer.time) = (record.number, time);
        let is_last = record.kind != RecordKind::Part;
        if is_last && proposer.parts.is_empty() {
            return Some(record.bytes.into());
        }
        proposer.parts.extend_from_slice(record.bytes);
        is_last.then(|| std::mem::take(&mut proposer.parts).into())
    }

    #[cold]
    fn add_proposer(&mut self, first: &Record<'_>) -> &mut Proposer {
        let fresh = Proposer { last: first.number.wrapping_sub(1), ..Proposer::default() };
        self.proposers.entry(first.incarnation).or_insert(fresh)
    }

    #[cold]
    fn forget_old(&mut self, time: u64) {
        self.proposers.retain(|_, proposer| {
            let is_recent = proposer.time + FORGOTTEN >= time;
            let is_within_command = !proposer.parts.is_empty();
            if is_within_command && !is_recent {
                proposer.parts = DROPPED_PARTS.into();
            }
            is_recent || is_within_command
        });
        self.panics.settled.retain(|_, settled| *settled + FORGOTTEN >= time);
        self.looked = time;
    }
}

/// What is known of the commands of one run of a program.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Proposer {
    /// The number of the last part that was executed.
    pub(crate) last: u64,
    /// When that was.
    pub(super) time: u64,
    /// The parts of a command whose last one is still to come.
    pub(super) parts: Vec<u8>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rest_of_a_forgotten_command_is_no_command() {
        let record =
            |kind, number| Record { kind, version: 1, incarnation: 7, number, bytes: b"x" };
        let mut head = Head::default();
        assert_eq!(head.collect(&record(RecordKind::Part, 1)), None);

        head.time = FORGOTTEN + 1;
        let rest = head.collect(&record(RecordKind::Last, 2));
        assert!(rest.is_some_and(|rest| rest.starts_with(&DROPPED_PARTS)));
        assert_eq!(head.collect(&record(RecordKind::Last, 3)).as_deref(), Some(&b"x"[..]));
    }
}
