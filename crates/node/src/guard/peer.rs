//! What a guarded node knows about one peer. For example, after a restart of the peer its verdict
//! is `Pending` until the histories are compared.

use super::heartbeat::Heartbeat;
use super::history::History;
use super::roster::{Life, Mismatch};
use crate::limits::MISSED_HEARTBEATS;

/// After this many intervals without a heartbeat, a verdict may become [`Verdict::Outdated`].
const OUTDATED_AFTER: u32 = 2;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Verdict {
    Pending,
    Accepted,
    /// It was accepted, but has been silent since a third process restarted. If that one has
    /// forgotten votes, the histories may have forked. This many entries have to be compared again.
    Outdated(u64),
    /// The rosters differ, but the peer has not confirmed that. Its heartbeat may be a late one,
    /// from a start that crashed before it had stored its life.
    Doubted,
    Mismatch(Mismatch),
    /// It sends no stamps, although all processes have taken part with a guard.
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
    /// That length at two earlier times. This process is behind while it lacks the older one.
    pub(super) earlier_lengths: [u64; 2],
}

impl Incarnation {
    pub(super) fn new(number: Option<u64>, life: Life) -> Incarnation {
        Incarnation {
            number,
            life,
            verdict: Verdict::Pending,
            length: 0,
            agreed: 0,
            earlier_lengths: [0; 2],
        }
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

        let is_compared = match self.verdict {
            Verdict::Outdated(length) => self.agreed >= self.length.min(length),
            _ => is_answer || self.agreed >= self.length.min(own.length()),
        };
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
    /// Another peer has restarted since the last heartbeat of this one.
    pub(super) has_missed_restart: bool,
    pub(super) is_reported_unresponsive: bool,
    /// The first heartbeat interval in which another refusal is reported, if peers may lie.
    pub(super) reports_refusal_from: u32,
}

impl Peer {
    pub(super) fn new() -> Peer {
        Peer {
            incarnation: Incarnation::new(None, Life::Unnumbered),
            silent: MISSED_HEARTBEATS,
            unresponsive: MISSED_HEARTBEATS,
            has_restarted: false,
            has_missed_restart: false,
            is_reported_unresponsive: false,
            reports_refusal_from: 0,
        }
    }

    pub(super) fn verdict(&self) -> Verdict {
        self.incarnation.verdict
    }

    pub(super) fn is_refused(&self) -> bool {
        matches!(
            self.verdict(),
            Verdict::Mismatch(_) | Verdict::EarlierRelease | Verdict::Conflict(_)
        )
    }

    pub(super) fn awaits_comparison(&self) -> bool {
        matches!(self.verdict(), Verdict::Pending | Verdict::Outdated(_))
    }

    /// Begins the heartbeat interval with this number.
    pub(super) fn tick(&mut self, interval: u32, own: &History) {
        self.silent = self.silent.saturating_add(1);
        self.unresponsive = self.unresponsive.saturating_add(1);

        let Incarnation { number, verdict, length, earlier_lengths, .. } = &mut self.incarnation;
        if interval.is_multiple_of(MISSED_HEARTBEATS) {
            *earlier_lengths = [earlier_lengths[1], *length];
        }

        // Silence alone is no reason: a peer with slow syncs would lose its frames after each one.
        let was_compared =
            number.is_some() && matches!(verdict, Verdict::Accepted | Verdict::Outdated(_));
        if was_compared && self.has_missed_restart && self.silent >= OUTDATED_AFTER {
            *verdict = Verdict::Outdated(own.length());
        }
    }

    /// Notes a heartbeat that reports it as responsive. After an outage, this process is behind until
    /// it has what was committed meanwhile.
    pub(super) fn note_responsive(&mut self) {
        if std::mem::take(&mut self.unresponsive) >= MISSED_HEARTBEATS {
            self.incarnation.earlier_lengths = [self.incarnation.length; 2];
        }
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
