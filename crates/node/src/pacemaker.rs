//! When the rounds of an instance end if f processes may lie. Nothing that f processes send, or
//! withhold, moves the others apart or lengthens their time-outs, except in a few
//! [phases that they coordinate](crate::coordinators). For example, of four processes p0 starts its
//! deadline only when it knows two others in its round.
//!
//! **Partial synchrony**, after Dwork, Lynch and Stockmeyer (Consensus in the presence of partial
//! synchrony, J. ACM 1988). With time-out T:
//!
//! | event | consequence |
//! |---|---|
//! | the process has waited for T/8 | it announces its round to all, and repeats that while it waits |
//! | n − f processes have reached its round | its deadline starts |
//! | also, f + 1 are in a later round of its phase | it leaves the round after a grace period of T/4 to 7T/12 |
//! | f + 1 are in the next phase | it catches up with that phase after T/4 |
//! | f + 1 are beyond the next phase | it catches up at once |
//!
//! Where a deadline starts, f + 1 correct processes have reached the round. Their announcements
//! draw all others in before it expires. The grace period grows within a phase, because a process
//! that `ready` lets go early must not draw a coordinator past a round that the last correct
//! process has yet to enter. Rounds that `ready` ends in time cost no announcement.
//!
//! **Assumed synchrony.** All rounds take the configured time-out, whatever is heard. A process
//! starts them when n − f have announced the instance, so all start within two message delays
//! (Srikanth and Toueg, Optimal clock synchronization, J. ACM 1987).

use crate::Timing;
use crate::limits::MAX_BACK_OFF;
use heardof_core::{Pid, Set};

/// The time of an event that is not scheduled.
const NEVER: u64 = u64::MAX;

/// The longest interval between the announcements of an instance that lacks its outputs, in
/// configured time-outs.
const LONGEST_SILENCE: u64 = 2;

/// What an instance knows about the rounds of all processes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Position {
    pub(crate) round: u64,
    /// The rounds in a phase.
    pub(crate) phase_length: u64,
    /// A round that f + 1 processes have reached.
    pub(crate) lead: u64,
    /// Whether n − f processes have reached `round`.
    pub(crate) has_quorum: bool,
}

/// Why the time of a round is over.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Expiry {
    Deadline,
    CatchUp,
}

/// Which announcement of a round is due.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Announcement {
    First,
    Repeated,
}

#[derive(Debug)]
pub(crate) struct Pacemaker {
    deadline: u64,
    /// When to follow processes that are ahead in this phase.
    follow_at: u64,
    /// When to follow processes that are in the next phase.
    next_phase_at: u64,
    announce_at: u64,
    /// How often this round was announced.
    announcements: u64,
    /// With assumed synchrony: a round, and when it began.
    epoch: Option<(u64, u64)>,
    /// Bit k is set if the time of round `current - k` ran out.
    expired: u64,
    /// The senders of late messages since the time-out last grew.
    late: Set<Pid>,
}

impl Default for Pacemaker {
    fn default() -> Self {
        let (deadline, follow_at, next_phase_at, announce_at) = (NEVER, NEVER, NEVER, NEVER);
        Pacemaker {
            deadline,
            follow_at,
            next_phase_at,
            announce_at,
            announcements: 0,
            epoch: None,
            expired: 0,
            late: Set::new(),
        }
    }
}

impl Pacemaker {
    /// Starts a round. `timeout` is the adaptive one.
    pub(crate) fn enter(&mut self, now: u64, timeout: u64, begins_phase: bool) {
        (self.deadline, self.follow_at) = (NEVER, NEVER);
        (self.announce_at, self.announcements) = (now.saturating_add(timeout / 8), 0);
        self.expired <<= 1;
        if begins_phase {
            self.next_phase_at = NEVER;
        }
    }

    /// Starts the timers that `position` allows, and returns whether one has expired.
    pub(crate) fn expiry(&mut self, now: u64, timeout: u64, position: Position) -> Option<Expiry> {
        let Position { round, phase_length, lead, has_quorum } = position;
        let after = |duration: u64| now.saturating_add(duration);
        let phases_behind = (lead / phase_length).saturating_sub(round / phase_length);
        if phases_behind > 0 {
            self.next_phase_at =
                self.next_phase_at.min(after(if phases_behind > 1 { 0 } else { timeout / 4 }));
        }
        if has_quorum {
            self.deadline = self.deadline.min(after(timeout));
            if lead > round {
                let grace = timeout / 4 + timeout / (3 * phase_length) * (round % phase_length + 1);
                self.follow_at = self.follow_at.min(after(grace));
            }
        }
        let expiry = self.first_expired(now);
        self.expired |= u64::from(expiry.is_some());
        expiry
    }

    /// The same with assumed synchrony.
    pub(crate) fn synchronous_expiry(
        &mut self,
        now: u64,
        timeout: u64,
        Position { round, lead, .. }: Position,
    ) -> Option<Expiry> {
        let (first, began) = *self.epoch.get_or_insert((round, now));
        self.deadline =
            began.saturating_add(timeout.saturating_mul((round + 1).saturating_sub(first)));
        // The clock of a correct process has ended this round. Following it bounds the drift
        // between clocks.
        if lead > round {
            self.follow_at = self.follow_at.min(now.saturating_add(if lead > round + 1 {
                0
            } else {
                timeout / 4
            }));
        }
        let expiry = self.first_expired(now);
        if expiry == Some(Expiry::CatchUp) {
            self.epoch = Some((round + 1, now));
        }
        expiry
    }

    fn first_expired(&self, now: u64) -> Option<Expiry> {
        if now >= self.deadline {
            return Some(Expiry::Deadline);
        }
        (now >= self.follow_at.min(self.next_phase_at)).then_some(Expiry::CatchUp)
    }

    /// Whether the time ran out in the round that is `behind` rounds before the current one.
    pub(crate) fn has_expired(&self, behind: u64) -> bool {
        behind < u64::from(u64::BITS) && self.expired >> behind & 1 == 1
    }

    /// Notes a message that is `behind` rounds late. Returns whether the time-out is too short:
    /// more than `faulty` senders were late.
    pub(crate) fn late(&mut self, from: Pid, behind: u64, faulty: usize) -> bool {
        if self.has_expired(behind) {
            self.late.insert(from);
        }
        let is_too_short = self.late.len() > faulty;
        if is_too_short {
            self.late = Set::new();
        }
        is_too_short
    }

    /// The announcement that is due, if any. Schedules the next one; an instance that has its
    /// outputs backs off further.
    pub(crate) fn announcement(
        &mut self,
        timing: &Timing,
        now: u64,
        is_urgent: bool,
    ) -> Option<Announcement> {
        if now < self.announce_at {
            return None;
        }
        self.announcements += 1;
        let timeouts =
            self.announcements.min(if is_urgent { LONGEST_SILENCE } else { MAX_BACK_OFF });
        self.announce_at = now.saturating_add(timing.round_timeout.saturating_mul(timeouts));
        Some(if self.announcements == 1 { Announcement::First } else { Announcement::Repeated })
    }

    /// The next time at which something may change.
    pub(crate) fn next(&self, now: u64) -> u64 {
        [self.deadline, self.follow_at, self.next_phase_at]
            .into_iter()
            .filter(|at| *at > now)
            .fold(self.announce_at, u64::min)
    }
}
