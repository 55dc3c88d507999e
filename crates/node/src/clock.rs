//! Round deadlines and the adaptive time-out.
//!
//! A round's deadline is fixed when the round is entered, so a trickle of messages never extends it
//! (a journal [postpones](RoundClock::postpone) it until the round's messages leave). The only
//! evidence that the time-out is too short is a late message for a round that ended at its
//! deadline. The time-out then grows by half, at most once per round and up to [`MAX_BACK_OFF`]
//! times the configured value. Otherwise it shrinks by 1/32 per round. It shrinks so slowly because
//! two processes that take turns being a round ahead may produce a late message only once in many
//! rounds. Loss and crashes produce none, and longer rounds would not help against them. Most
//! instances are too short to adapt, so each starts with the time-out that earlier ones needed
//! ([`Pace`]). A long-lived instance also measures its [round trips](crate::links), and keeps a
//! grown time-out until the round that needed it has recurred, or the round trips have shrunk. On a
//! node that [measures](crate::meter) its disk and links, a round also waits beyond its deadline
//! for what they need.
//!
//! Late messages do not reveal every race, so the minimum time-out of an undecided instance also
//! grows with its round number: [`patience`]. Dwork, Lynch and Stockmeyer (Consensus in the
//! presence of partial synchrony, J. ACM 1988) get long enough rounds in the same way.
//!
//! If synchrony is assumed, a process that leaves a round early must not outrun one that waits for
//! the deadline. So a single decision [keeps](RoundClock::carry_over) the time that it has saved.

use crate::Timing;
use crate::injected_bug::{Bug, injected};
use crate::limits::MAX_BACK_OFF;

/// The initial time-out of new instances, learned from recent ones. It grows at once and shrinks
/// slowly.
#[derive(Debug)]
pub(crate) struct Pace(u64);

impl Pace {
    pub(crate) fn new(timing: &Timing) -> Pace {
        Pace(timing.round_timeout)
    }
    pub(crate) fn timeout(&self) -> u64 {
        self.0
    }
    /// Takes into account the last time-out of a finished instance.
    pub(crate) fn learn(&mut self, timing: &Timing, timeout: u64) {
        self.0 = (self.0 - self.0 / 64).max(timeout).max(timing.round_timeout);
    }
}

/// The minimum time-out of a round, in multiples of the configured one.
#[inline]
pub(crate) fn patience(round: u64) -> u64 {
    if round < 64 { 1 } else { 1 + round / 64 }
}

/// The most time-outs that a round can inherit from earlier ones.
const MAX_SAVED_TIMEOUTS: u64 = 64;

/// The time of an event that is not scheduled.
const NEVER: u64 = u64::MAX;

#[derive(Debug)]
pub(crate) struct RoundClock {
    timeout: u64,
    deadline: u64,
    /// When a blocked round next requests its missing messages.
    ask_at: u64,
    /// When to follow a process that is one round ahead.
    follow_at: u64,
    /// Bit k is set if round `current - (k + 1)` ended at its deadline.
    hurried: u64,
    /// How often missing messages were requested in this round.
    asked: u8,
    too_short: bool,
    /// The clock has ended a round of this phase before enough processes were heard.
    cut_short: bool,
    /// A deadline has passed while a peer was two or more rounds ahead, and one still is.
    has_fallen_behind: bool,
}

impl RoundClock {
    /// A clock whose rounds take `timeout` at first.
    pub(crate) fn new(timeout: u64) -> Self {
        RoundClock {
            timeout,
            deadline: 0,
            ask_at: 0,
            follow_at: NEVER,
            hurried: 0,
            asked: 0,
            too_short: false,
            cut_short: false,
            has_fallen_behind: false,
        }
    }

    /// Starts a round at `now`. `by_deadline`: the previous round ended at its deadline. The
    /// time-out does not shrink below `patience` times the configured one.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn enter(&mut self, timing: &Timing, now: u64, by_deadline: bool, patience: u64) {
        let base = timing.round_timeout.saturating_mul(patience.clamp(1, MAX_BACK_OFF));
        if injected(Bug::TimeoutFixed) {
            self.timeout = timing.round_timeout;
        } else if self.too_short {
            self.too_short = false;
            self.timeout = (self.timeout + self.timeout / 2)
                .min(timing.round_timeout.saturating_mul(MAX_BACK_OFF));
        } else {
            self.timeout = (self.timeout - self.timeout / 32).max(base);
        }
        self.start(now, by_deadline);
    }

    /// Starts a round with the same time-out. A skipped round says nothing about the network.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn start(&mut self, now: u64, by_deadline: bool) {
        self.hurried = self.hurried << 1 | u64::from(by_deadline);
        self.deadline = now.saturating_add(self.timeout);
        (self.ask_at, self.asked, self.follow_at) = (self.deadline, 0, NEVER);
    }

    /// When the current round ends at the latest.
    pub(crate) fn deadline(&self) -> u64 {
        self.deadline
    }

    /// Extends the round that has just begun by the time that was left until `earlier_deadline`.
    pub(crate) fn carry_over(&mut self, now: u64, earlier_deadline: u64) {
        let limit = self.timeout.saturating_mul(MAX_SAVED_TIMEOUTS);
        let saved = earlier_deadline.saturating_sub(now).min(limit);
        self.deadline = self.deadline.saturating_add(saved);
    }

    /// Notes at the end of a round whether a peer is two or more rounds ahead.
    pub(crate) fn note_lag(&mut self, is_far_behind: bool, by_deadline: bool) {
        self.has_fallen_behind = is_far_behind && (by_deadline || self.has_fallen_behind);
    }

    pub(crate) fn has_fallen_behind(&self) -> bool {
        self.has_fallen_behind
    }

    /// Notes a message that is `behind` rounds late (at least 1).
    #[inline]
    pub(crate) fn late(&mut self, behind: u64) {
        if behind <= 64 && self.hurried >> (behind - 1) & 1 == 1 {
            self.too_short = true;
        }
    }

    /// Whether the time-out grows in the next round.
    pub(crate) fn is_too_short(&self) -> bool {
        self.too_short
    }

    /// Raises the time-out of later rounds to at least `timeout`.
    pub(crate) fn raise_to(&mut self, timeout: u64) {
        self.timeout = self.timeout.max(timeout);
    }

    /// Lowers the time-out of later rounds to at most `timeout`, whatever messages were late.
    pub(crate) fn lower_to(&mut self, timeout: u64) {
        self.timeout = self.timeout.min(timeout);
        self.too_short = false;
    }

    /// Moves the deadline to `latest`, if it is later.
    pub(crate) fn advance_deadline(&mut self, latest: u64) {
        self.deadline = self.deadline.min(latest);
        self.ask_at = self.ask_at.min(latest);
    }

    /// Lets the round wait so long beyond its deadline without requesting messages: they are under
    /// way. An allowance can end early, so the clock looks again after `interval`.
    pub(crate) fn allow(&mut self, allowance: u64, now: u64, interval: u64) {
        let end = self.deadline.saturating_add(allowance);
        if now >= self.ask_at && now < end {
            self.ask_at = end.min(now.saturating_add(interval));
        }
    }

    /// Lets the time-out grow in the next round.
    pub(crate) fn lengthen(&mut self) {
        self.too_short = true;
    }

    /// Starts the grace period: another process is one round ahead.
    pub(crate) fn ahead(&mut self, timing: &Timing, now: u64) {
        if self.follow_at == NEVER {
            self.follow_at = now.saturating_add(timing.grace);
        }
    }

    /// The round ends at its deadline, or to catch up.
    pub(crate) fn cut_short(&mut self) {
        self.cut_short = true;
    }

    /// Whether a round was cut short since the last call.
    pub(crate) fn take_cut_short(&mut self) -> bool {
        std::mem::take(&mut self.cut_short)
    }

    pub(crate) fn expired(&self, now: u64) -> bool {
        now >= self.deadline
    }

    /// Moves the deadline to at least `timeout` after `now`.
    #[inline]
    pub(crate) fn postpone(&mut self, now: u64, timeout: u64) {
        self.deadline = self.deadline.max(now.saturating_add(timeout));
        self.ask_at = self.ask_at.max(self.deadline);
    }

    /// Whether the deadline passed at least `allowance` ago.
    pub(crate) fn expired_for(&self, allowance: u64, now: u64) -> bool {
        now >= self.deadline.saturating_add(allowance)
    }

    pub(crate) fn may_follow(&self, now: u64) -> bool {
        self.follow_at != NEVER && now >= self.follow_at
    }

    /// Whether it is time to request missing messages. If so, schedules the next request after a
    /// longer interval.
    pub(crate) fn asks(&mut self, timing: &Timing, now: u64) -> bool {
        let due = now >= self.ask_at;
        if due {
            self.asked = self.asked.saturating_add(1);
            let longest = timing.round_timeout.saturating_mul(MAX_BACK_OFF);
            let every = (0..self.asked).fold(self.timeout, |every, _| {
                if every < longest { every + every / 2 } else { every }
            });
            self.ask_at = now.saturating_add(every.min(longest));
        }
        due
    }

    /// The next time at which something may change.
    #[inline]
    pub(crate) fn next(&self, now: u64) -> u64 {
        if self.follow_at == NEVER && self.deadline > now {
            return self.deadline;
        }
        let follow = if self.follow_at > now { self.follow_at } else { NEVER };
        let deadline = if self.deadline > now { self.deadline } else { NEVER };
        deadline.min(self.ask_at).min(follow)
    }

    pub(crate) fn timeout(&self) -> u64 {
        self.timeout
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMING: Timing = Timing { round_timeout: 1000, grace: 10, gather: 0 };

    fn clock() -> RoundClock {
        let mut clock = RoundClock::new(1000);
        clock.enter(&TIMING, 0, false, 1);
        clock
    }

    #[test]
    fn the_deadline_stays_where_it_is() {
        let mut c = clock();
        assert!(!c.expired(999) && c.expired(1000));
        c.late(1);
        c.ahead(&TIMING, 5);
        c.ahead(&TIMING, 500);
        assert!(
            c.expired(1000) && !c.may_follow(14) && c.may_follow(15),
            "neither a late message nor a second one ahead moves it"
        );
        assert_eq!((c.next(0), c.next(15), c.next(1000)), (15, 1000, 1000));
        assert!(c.asks(&TIMING, 1000) && !c.asks(&TIMING, 1000));
        assert_eq!(c.next(1000), 2500, "asked again after one and a half time-outs");
    }

    #[test]
    fn the_next_instance_starts_where_the_last_ones_ended() {
        let mut pace = Pace::new(&TIMING);
        pace.learn(&TIMING, 4000);
        assert_eq!(pace.timeout(), 4000);
        (0..20).for_each(|_| pace.learn(&TIMING, 1000));
        assert!(
            (2000..4000).contains(&pace.timeout()),
            "one short instance is no sign yet: {}",
            pace.timeout()
        );
        (0..200).for_each(|_| pace.learn(&TIMING, 1000));
        assert_eq!(pace.timeout(), 1000);
    }

    #[test]
    fn time_outs_grow_while_messages_come_late_and_recover() {
        let mut c = clock();
        c.enter(&TIMING, 0, true, 1);
        assert_eq!(
            c.timeout(),
            1000,
            "a round left at its deadline is no sign: the message may be lost"
        );
        for _ in 0..20 {
            c.late(1);
            c.enter(&TIMING, 0, true, 1);
        }
        assert_eq!(c.timeout(), 1000 * MAX_BACK_OFF);
        for _ in 0..150 {
            c.enter(&TIMING, 0, false, 1);
        }
        assert_eq!(c.timeout(), 1000);
        c.late(1);
        c.enter(&TIMING, 0, false, 1);
        assert_eq!(c.timeout(), 1000, "late for a round that was left because enough was heard");
        c.late(65);
        assert!(!c.too_short);
    }

    #[test]
    fn whoever_does_not_decide_grows_patient() {
        let mut c = clock();
        assert_eq!([0, 63, 64, 6400].map(patience), [1, 1, 2, 101]);
        c.enter(&TIMING, 0, false, 3);
        assert!(c.timeout() == 3000 && !c.expired(2999) && c.expired(3000));
        c.enter(&TIMING, 0, false, u64::MAX);
        assert_eq!(c.timeout(), 1000 * MAX_BACK_OFF);
    }

    /// A simulation found two processes that never hear each other, and see a late message in only
    /// one round of eight.
    #[test]
    fn a_sign_in_every_eighth_round_is_enough_to_grow() {
        let mut c = clock();
        for round in 0..400 {
            if round % 8 == 0 {
                c.late(1);
            }
            c.enter(&TIMING, 0, true, 1);
        }
        assert!(c.timeout() > 1000 * MAX_BACK_OFF / 2, "{}", c.timeout());
    }
}
