//! What a guarded node knows about one peer. For example, after a restart of the peer its verdict
//! is `Pending` until the histories are compared.

use super::heartbeat::Heartbeat;
use super::history::History;
use super::roster::{Life, Mismatch};
use crate::limits::MISSED_HEARTBEATS;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Verdict {
    Pending,
    Accepted,
    /// The rosters differ, but the peer has not confirmed that. Its heartbeat may be a late one,
    /// from a start that crashed before it had stored its life.
    Doubted,
    Mismatch(Mismatch),
    /// It sends no stamps, although all processes were upgraded.
    EarlierRelease,
    /// The histories differ within this many entries.
    Conflict(u64),
}

/// One start of a peer.
#[derive(Debug)]
pub(super) struct Incarnation {
    /// `None` if the peer has sent no heartbeat.
    pub(super) number: Option<u64>,
    pub(super) life: Life,
    pub(super) verdict: Verdict,
    /// The length of its history, and how much of that is known to equal this process's.
    pub(super) length: u64,
    pub(super) agreed: u64,
}

impl Incarnation {
    pub(super) fn new(number: Option<u64>, life: Life) -> Incarnation {
        Incarnation { number, life, verdict: Verdict::Pending, length: 0, agreed: 0 }
    }

    /// The verdict after comparing the histories. `is_answer`: the peer knew the length of `own`.
    pub(super) fn compare(&mut self, own: &History, beat: &Heartbeat, is_answer: bool) -> Verdict {
        self.length = self.length.max(beat.whole.length);
        for theirs in [beat.common, beat.whole] {
            if own.prefix(theirs.length) == theirs {
                self.agreed = self.agreed.max(theirs.length);
            } else if theirs.length <= own.length() {
                return Verdict::Conflict(theirs.length);
            }
        }

        let is_compared = is_answer || self.agreed >= self.length.min(own.length());
        if is_compared { Verdict::Accepted } else { self.verdict }
    }
}

#[derive(Debug)]
pub(super) struct Peer {
    pub(super) incarnation: Incarnation,
    /// The heartbeat intervals since its last heartbeat, and since it was last responsive. They are
    /// counted, not timed, so that a stall of this process does not count against its peers.
    pub(super) silent: u32,
    pub(super) unresponsive: u32,
    /// A frame had the stamp of an unknown incarnation.
    pub(super) has_restarted: bool,
    pub(super) is_reported_unresponsive: bool,
}

impl Peer {
    pub(super) fn new() -> Peer {
        Peer {
            incarnation: Incarnation::new(None, Life::Unnumbered),
            silent: MISSED_HEARTBEATS,
            unresponsive: MISSED_HEARTBEATS,
            has_restarted: false,
            is_reported_unresponsive: false,
        }
    }

    pub(super) fn verdict(&self) -> Verdict {
        self.incarnation.verdict
    }

    pub(super) fn is_refused(&self) -> bool {
        !matches!(self.verdict(), Verdict::Pending | Verdict::Doubted | Verdict::Accepted)
    }

    pub(super) fn is_heard(&self) -> bool {
        self.silent < MISSED_HEARTBEATS
    }

    pub(super) fn is_responsive(&self) -> bool {
        self.unresponsive < MISSED_HEARTBEATS
            && self.verdict() != Verdict::Doubted
            && !self.is_refused()
    }
}
