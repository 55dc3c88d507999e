//! What guarded nodes add to the wire: heartbeats, and a stamp at the end of each other frame. Both
//! are [`Here`](SectionKind::Here) sections of the instance `u64::MAX`, which other nodes ignore.
//! Their round is the sender's *incarnation*, a random number for each start. For example, a stamp
//! with 7 counts once a heartbeat with 7 was accepted.
//!
//! A stamp has no payload. This is `heartbeat 1`; later releases may append to it:
//!
//! ```text
//! heartbeat  32 | asks u8 | is responsive u8 | sees a mismatch u8 | option of the receiver's incarnation | prefix | prefix | roster
//! prefix     length u64 | hash u64
//! ```
//!
//! A process that signs batches appends its [stance](super::signers).

use super::history::Prefix;
use super::roster::Roster;
use super::signers::Stance;
use crate::wire::{Section, SectionKind};
use heardof_core::Pid;
use heardof_core::value::Value;

/// No [signal](crate::signal) has this number.
const NUMBER: u8 = 32;

#[derive(Debug)]
pub(super) struct Heartbeat {
    /// The sender drops the receiver's frames until it gets a heartbeat.
    pub(super) asks: bool,
    /// The sender hears the receiver, takes part in rounds, and has room on its disk.
    pub(super) is_responsive: bool,
    /// The sender has found that the two rosters do not fit.
    pub(super) sees_mismatch: bool,
    /// The incarnation of the last heartbeat that the sender has got from the receiver.
    pub(super) answers: Option<u64>,
    /// The sender's history.
    pub(super) whole: Prefix,
    /// As much of it as that last heartbeat has reported.
    pub(super) common: Prefix,
    pub(super) roster: Roster,
    pub(super) stance: Option<Stance>,
}

impl Heartbeat {
    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let mut out = vec![];
        (NUMBER, self.asks, self.is_responsive, self.sees_mismatch).encode(&mut out);
        self.answers.encode(&mut out);
        for prefix in [self.whole, self.common] {
            (prefix.length, prefix.hash).encode(&mut out);
        }
        out.extend(self.roster.to_bytes());
        self.stance.into_iter().for_each(|stance| stance.encode(&mut out));
        out
    }

    pub(super) fn decode(sender: Pid, n: usize, mut payload: &[u8]) -> Option<Heartbeat> {
        let input = &mut payload;
        let (NUMBER, asks, is_responsive, sees_mismatch) = Value::decode(input).ok()? else {
            return None;
        };
        let answers = Value::decode(input).ok()?;
        let mut prefix = || Value::decode(input).ok().map(|(length, hash)| Prefix { length, hash });
        let whole = prefix()?;
        let common = prefix()?;
        let roster = Roster::decode(sender, n, input).ok()?;
        let stance = Stance::decode(input);
        Some(Heartbeat {
            asks,
            is_responsive,
            sees_mismatch,
            answers,
            whole,
            common,
            roster,
            stance,
        })
    }
}

/// The section of a heartbeat or a stamp.
pub(super) fn section(incarnation: u64, payload: &[u8]) -> Section<'_> {
    Section { kind: SectionKind::Here, instance: u64::MAX, count: 1, round: incarnation, payload }
}

pub(crate) fn is_heartbeat_or_stamp(found: &Section<'_>) -> bool {
    found.kind == SectionKind::Here && found.instance == u64::MAX
}
