//! Records in the log that a command has panicked, so that a repaired program does not execute it
//! later.
//!
//! ```text
//!   the proposer panics ──► Void ──► every replica leaves the command out, or undoes it
//!   another one panics  ──► Doubt ─┬► a replica has executed it, and answered since: Executed ──► those that have panicked stop
//!                                  └► no verdict comes: Void, after a time-out
//! ```
//!
//! The first `Void` or `Executed` in the log counts. Until it is applied, a replica that has
//! panicked goes on executing but holds its answers back: they depend on the outcome.

use super::command::{Record, RecordKind};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;

/// How long the proposer of a command has to give its verdict, in milliseconds.
const VERDICT_TIMEOUT: u64 = 2000;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) struct CommandId {
    /// The run of the program that has proposed it, and the number of its last part there.
    pub(crate) incarnation: u64,
    pub(crate) number: u64,
}

impl fmt::Display for CommandId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "command {} of proposer {:016x}", self.number, self.incarnation)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Verdict {
    Doubt,
    Void,
    Executed,
}

impl Verdict {
    /// `verdict 1 │ incarnation 8 │ number 8`
    pub(crate) fn to_bytes(self, command: CommandId) -> Vec<u8> {
        [&[self as u8][..], &command.incarnation.to_le_bytes(), &command.number.to_le_bytes()]
            .concat()
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<(Verdict, CommandId)> {
        let (verdict, id) = bytes.split_first()?;
        let verdict =
            *[Verdict::Doubt, Verdict::Void, Verdict::Executed].get(usize::from(*verdict))?;
        let ([incarnation, number], []) = id.as_chunks::<8>() else { return None };
        Some((
            verdict,
            CommandId {
                incarnation: u64::from_le_bytes(*incarnation),
                number: u64::from_le_bytes(*number),
            },
        ))
    }
}

/// What a snapshot holds about panics.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Panics {
    /// Commands that have panicked and have no verdict yet.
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
        !self.0.is_empty()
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
pub(crate) type Delivery = Box<dyn FnOnce()>;

/// What this program has said about the open panics, and the answers that wait for their verdicts.
#[derive(Default)]
pub(crate) struct Doubts {
    open: BTreeMap<CommandId, Doubt>,
    /// How many doubts there have been.
    count: u64,
    /// Each with the count at its time.
    held: VecDeque<(u64, Delivery)>,
}

struct Doubt {
    /// How many doubts came before it.
    position: u64,
    stage: Stage,
}

enum Stage {
    New,
    Reported { at: u64 },
    Voided,
}

impl Doubts {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    pub(crate) fn add(&mut self, command: CommandId) {
        self.open.insert(command, Doubt { position: self.count, stage: Stage::New });
        self.count += 1;
    }

    /// Keeps an answer until all commands that have panicked so far are void.
    pub(crate) fn hold(&mut self, delivery: Delivery) {
        self.held.push_back((self.count, delivery));
    }

    /// The command is void.
    pub(crate) fn settle(&mut self, command: CommandId) {
        self.open.remove(&command);
        let settled = self.open.values().map(|doubt| doubt.position).min().unwrap_or(self.count);
        while let Some((_, deliver)) = self.held.pop_front_if(|(count, _)| *count <= settled) {
            deliver();
        }
    }

    /// The verdicts that the program with this incarnation has to propose now. `now` is in
    /// milliseconds.
    pub(crate) fn take_due(&mut self, own: u64, now: u64) -> Vec<(Verdict, CommandId)> {
        let advance = |(command, doubt): (&CommandId, &mut Doubt)| {
            let (verdict, stage) = match doubt.stage {
                Stage::New if command.incarnation == own => (Verdict::Void, Stage::Voided),
                Stage::New => (Verdict::Doubt, Stage::Reported { at: now }),
                Stage::Reported { at } if now.abs_diff(at) >= VERDICT_TIMEOUT => {
                    (Verdict::Void, Stage::Voided)
                }
                Stage::Reported { .. } | Stage::Voided => return None,
            };
            doubt.stage = stage;
            Some((verdict, *command))
        };
        self.open.iter_mut().filter_map(advance).collect()
    }
}
