//! A replica whose state has differed from another one, without a majority on its side, serves
//! nothing until a majority has its state. It still votes. For example, all three replicas have
//! taken another key of a hash map, and none of them knows which one is right.
//!
//! The file `disputed` has `CLUSTER SLOT`, so that a restart ends no dispute, and a recovery does.

use crate::cluster::ClusterId;
use crate::config::settings::Settings;
use crate::note::{LogNote, Notes};
use crate::platform::environment::Environment;

const FORMAT: u8 = 1;
/// How long a replica goes on while members may still agree with it, in nanoseconds.
const VOTE_TIMEOUT: u64 = 5_000_000_000;
/// So often it asks for a slot, because only the clock of the log brings the next comparison.
const SLOT_INTERVAL: u64 = 2_000_000_000;

/// What the comparisons show at present.
#[derive(Clone, Copy)]
pub(super) struct Facts {
    /// The last slot at which another replica has differed, unless a majority has agreed since.
    pub(super) unbacked: Option<u64>,
    /// The members that answer and have not differed could be a majority.
    pub(super) may_be_backed: bool,
    pub(super) verified: Option<u64>,
    pub(super) cluster: Option<ClusterId>,
}

#[derive(Default)]
pub(super) struct Dispute {
    /// `None` without a data directory.
    note: Option<LogNote>,
    unbacked_since: Option<u64>,
    ask_at: u64,
}

fn prefix(cluster: Option<ClusterId>) -> String {
    cluster.map_or("- ".into(), |id| format!("{id} "))
}

impl Dispute {
    pub(super) fn new(env: &Environment, settings: &Settings) -> Dispute {
        let note = Notes::of(env, settings).map(|notes| notes.named("disputed"));
        Dispute { note, ..Dispute::default() }
    }

    /// The slot that an earlier run has left in dispute.
    pub(super) fn stored(&self, cluster: Option<ClusterId>) -> Option<u64> {
        // The file is replaced as a whole, so one that cannot be read is no sign of a dispute.
        let body = self.note.as_ref()?.read(FORMAT).ok()??;
        str::from_utf8(&body).ok()?.strip_prefix(&prefix(cluster))?.parse().ok()
    }

    /// Takes the slot that is in dispute, and returns the one that is from now on.
    pub(super) fn review(&mut self, before: Option<u64>, facts: Facts, now: u64) -> Option<u64> {
        self.unbacked_since = facts.unbacked.map(|_| self.unbacked_since.unwrap_or(now));
        let is_overdue = self.unbacked_since.is_some_and(|since| now >= since + VOTE_TIMEOUT);
        let found = facts.unbacked.filter(|_| is_overdue || !facts.may_be_backed);
        let after = before.max(found).filter(|slot| Some(*slot) > facts.verified);

        match (&self.note, before, after) {
            (Some(note), None, Some(slot)) => {
                note.write(FORMAT, format!("{}{slot}", prefix(facts.cluster)).as_bytes())
            }
            (Some(note), Some(_), None) => note.remove(),
            _ => {}
        }
        after
    }

    /// Whether a replica in dispute is to ask for a slot now.
    pub(super) fn asks_for_slot(&mut self, now: u64) -> bool {
        let is_due = now >= self.ask_at;
        if is_due {
            self.ask_at = now + SLOT_INTERVAL;
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dispute_begins_when_no_majority_comes_and_ends_with_one() {
        let (mut dispute, mut slot) = (Dispute::default(), None);
        for step @ (second, unbacked, may_be_backed, verified, expected) in [
            (0, Some(5), true, None, None),
            (4, None, true, Some(5), None),
            (10, Some(9), true, Some(5), None),
            (15, Some(9), true, Some(5), Some(9)),
            (16, None, true, Some(5), Some(9)),
            (17, None, true, Some(9), None),
            (18, Some(12), false, Some(9), Some(12)),
        ] {
            let facts = Facts { unbacked, may_be_backed, verified, cluster: None };
            slot = dispute.review(slot, facts, second * 1_000_000_000);
            assert_eq!(slot, expected, "{step:?}");
        }
    }
}
