//! Records in the log whether a command that has panicked counts, so that all programs agree on it.
//!
//! ```text
//!   a replica panics ──► Doubt ─┬► another one has executed it: Executed ──► those that have panicked stop
//!                               ├► nobody can have answered it: Void ──► all leave it out
//!                               └► neither is known ──► those that have panicked stop
//! ```
//!
//! [`inquiry`] has the rules. Until the verdict a replica goes on executing, but it holds its answers
//! back and copies no state: both depend on the outcome.

mod inquiry;
pub(crate) mod respite;
#[cfg(test)]
mod tests;

pub(crate) use inquiry::{Facts, Finding, Undecidable, Verdict};

use crate::machine::Standstill;
use crate::state::command::{CommandId, Record, RecordKind};
use inquiry::Inquiries;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

/// A replica is not ready while one verdict takes longer than so many milliseconds.
const MAX_BRIEF_WAIT: u64 = 3000;
/// The same while a run may have answered the command: then the replica may have to stop.
const MAX_SUSPECT_WAIT: u64 = 500;

impl Verdict {
    /// `verdict 1 │ incarnation 8 │ number 8`, and `run 8` for a `Vouch`.
    pub(crate) fn to_bytes(self, command: CommandId) -> Vec<u8> {
        let (kind, run) = match self {
            Verdict::Doubt => (0, None),
            Verdict::Void => (1, None),
            Verdict::Executed => (2, None),
            Verdict::Vouch(run) => (3, Some(run)),
        };
        let words = [command.incarnation, command.number].into_iter().chain(run);
        [kind].into_iter().chain(words.flat_map(u64::to_le_bytes)).collect()
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<(Verdict, CommandId)> {
        let (kind, words) = bytes.split_first()?;
        let ([incarnation, number, more @ ..], []) = words.as_chunks::<8>() else { return None };
        let verdict = match (kind, more) {
            (0, []) => Verdict::Doubt,
            (1, []) => Verdict::Void,
            (2, []) => Verdict::Executed,
            (3, [run]) => Verdict::Vouch(u64::from_le_bytes(*run)),
            _ => return None,
        };

        let incarnation = u64::from_le_bytes(*incarnation);
        Some((verdict, CommandId { incarnation, number: u64::from_le_bytes(*number) }))
    }
}

/// What a snapshot holds about panics.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Panics {
    /// Commands that have panicked and have no verdict yet. Only earlier releases store any.
    pub(crate) open: BTreeSet<CommandId>,
    /// Commands with a verdict, and the time of the log when it was applied.
    pub(crate) settled: BTreeMap<CommandId, u64>,
}

impl Panics {
    pub(crate) fn is_empty(&self) -> bool {
        self.open.is_empty() && self.settled.is_empty()
    }

    pub(crate) fn add(&mut self, command: CommandId) {
        self.open.insert(command);
    }

    /// The command has got its verdict at this time of the log.
    pub(crate) fn settle(&mut self, command: CommandId, time: u64) {
        self.open.remove(&command);
        self.settled.insert(command, time);
    }
}

/// The first verdict on commands that the journals hold and that are still to be replayed.
#[derive(Default)]
pub(crate) struct Previewed(BTreeMap<CommandId, Verdict>);

impl Previewed {
    /// Takes any record of a journal. Returns whether there is any verdict so far.
    pub(crate) fn note(&mut self, command: &[u8]) -> bool {
        let verdict = Record::read(command).filter(|record| record.kind == RecordKind::Verdict);
        if let Some((verdict @ (Verdict::Void | Verdict::Executed), id)) =
            verdict.and_then(|record| Verdict::from_bytes(record.bytes))
        {
            self.0.entry(id).or_insert(verdict);
        }
        !self.is_empty()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    #[inline]
    pub(crate) fn is_void(&self, command: CommandId) -> bool {
        self.0.get(&command) == Some(&Verdict::Void)
    }

    pub(crate) fn remove(&mut self, command: CommandId) {
        self.0.remove(&command);
    }
}

/// Sends an answer. If it is dropped instead, the caller gets
/// [`Error::Unknown`](crate::Error::Unknown).
pub(crate) type Delivery = Box<dyn FnOnce() + Send>;

/// The open inquiries, and the answers that wait for their verdicts.
#[derive(Default)]
pub(crate) struct Doubts {
    pub(crate) inquiries: Inquiries<CommandId>,
    /// Each with the number of inquiries before it.
    held: VecDeque<(u64, Delivery)>,
    /// The index of each command that has panicked here, for the operator.
    indices: BTreeMap<CommandId, u64>,
    /// For each command that has panicked in the reference program, its finding without that
    /// knowledge. It applies if a takeover precedes the first `Doubt`.
    fallbacks: BTreeMap<CommandId, Finding>,
    /// The position of the oldest inquiry, and since when it is that.
    oldest: Option<(u64, u64)>,
    is_overdue: bool,
}

impl Doubts {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.inquiries.is_empty()
    }

    /// The numbers from the oldest open inquiry to the newest.
    pub(crate) fn open(&self) -> Range<u64> {
        self.inquiries.closed()..self.inquiries.opened()
    }

    pub(crate) fn standstill(&self) -> Option<Standstill> {
        let length = if self.is_overdue { Standstill::Long } else { Standstill::Brief };
        (!self.is_empty()).then_some(length)
    }

    pub(crate) fn add_panic(&mut self, command: CommandId, index: u64, finding: Finding) {
        self.inquiries.open(command, finding);
        self.indices.insert(command, index);
    }

    /// The command has panicked at an authority. Every answer has passed an authority, so none depends
    /// on the command.
    pub(crate) fn add_reference_panic(
        &mut self,
        command: CommandId,
        index: u64,
        fallback: Finding,
    ) {
        self.add_panic(command, index, Finding::Unanswered);
        self.fallbacks.insert(command, fallback);
    }

    /// The log has a `Doubt` of this run. From then on all runs hold their answers back.
    pub(crate) fn note_doubt(&mut self, command: CommandId, run: u64) {
        self.inquiries.note_doubt(command, run);
        self.fallbacks.remove(&command);
    }

    /// This run has taken over. Its program may have executed the commands, and it shows them from
    /// now on.
    pub(crate) fn note_takeover(&mut self, run: u64) {
        for (command, finding) in std::mem::take(&mut self.fallbacks) {
            self.inquiries.revise(command, finding);
        }
        if !self.is_empty() {
            self.inquiries.note_command(run);
        }
    }

    pub(crate) fn index_of(&self, command: CommandId) -> u64 {
        self.indices.get(&command).copied().unwrap_or_default()
    }

    /// Keeps an answer until all open inquiries have confirmed the state that it is from.
    pub(crate) fn hold(&mut self, delivery: Delivery) {
        self.held.push_back((self.inquiries.opened(), delivery));
    }

    /// The answers that wait are from a state that does not count.
    pub(crate) fn drop_answers(&mut self) {
        self.held.clear();
    }

    /// The verdict agrees with this state.
    pub(crate) fn settle(&mut self, command: CommandId) {
        self.inquiries.close(command);
        self.indices.remove(&command);
        self.fallbacks.remove(&command);
        self.is_overdue &= !self.is_empty();

        let closed = self.inquiries.closed();
        while let Some((_, deliver)) = self.held.pop_front_if(|(opened, _)| *opened <= closed) {
            deliver();
        }
    }

    pub(crate) fn review(
        &mut self,
        facts: Facts,
    ) -> Result<Vec<(Verdict, CommandId)>, Undecidable<CommandId>> {
        let oldest = self.inquiries.closed();
        self.oldest.take_if(|(position, _)| *position != oldest);
        let (_, since) = *self.oldest.get_or_insert((oldest, facts.now));
        let waited = facts.now.saturating_sub(since);
        self.is_overdue = waited > MAX_BRIEF_WAIT
            || waited > MAX_SUSPECT_WAIT && self.inquiries.with_suspects().next().is_some();

        self.inquiries.review(facts)
    }
}
