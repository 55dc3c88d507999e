//! What is replicated besides the state of the program.

use super::command::{Record, RecordKind};
use super::completed::Completed;
use super::panics::Panics;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;

/// After so long a run of a program without commands is forgotten, and so is a verdict; in
/// milliseconds.
const FORGOTTEN: u64 = 24 * 60 * 60 * 1000;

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
    /// No executed command has a greater index. Only a replica that keeps entries for subscriptions
    /// stores it: earlier releases refuse it.
    #[serde(rename = "index 1", default, skip_serializing_if = "Option::is_none")]
    pub(crate) last_index: Option<u64>,
}

impl Head {
    /// The whole command, if this is its last part and it was not executed before.
    #[inline]
    pub(super) fn collect<'a>(&mut self, record: &Record<'a>) -> Option<Cow<'a, [u8]>> {
        let time = self.time;
        if time > self.looked + FORGOTTEN {
            self.forget_old(time);
        }
        let fresh = || Proposer { last: record.number.wrapping_sub(1), ..Proposer::default() };
        let proposer = self.proposers.entry(record.incarnation).or_insert_with(fresh);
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
    fn forget_old(&mut self, time: u64) {
        self.proposers.retain(|_, proposer| proposer.time + FORGOTTEN >= time);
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
