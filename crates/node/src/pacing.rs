//! When a long-lived instance begins a phase, which phases it skips, and whom it suspects.
//!
//! A skipped phase is executed at once and in silence, which the model sees as lost messages. For
//! example, if only p0 of three Raft processes has requests, it skips the terms of p1 and p2, as a
//! Paxos proposer picks its next ballot. A process *claims* its next phase when it has a request,
//! and the others then do not skip that phase.

mod entries;
mod notices;
mod opener;
mod outlook;
mod receipts;
mod stragglers;
mod stream;
mod waiting;

pub(crate) use stream::Stream;
pub(crate) use waiting::{OpenRound, Wait};

use crate::detector::review_interval;
use crate::limits::{LONGEST_REST, REST_WITHOUT_MAJORITY, SHORTEST_REST_DIVISOR};
use crate::links::{Lenience, Links};
use crate::long_lived::{Attempt, LongLived, Offer, Shortcuts};
use crate::quorums::Quorums;
use entries::Entries;
use heardof_core::Pid;
use notices::Notices;
use opener::Opener;
use outlook::Outlook;
use stragglers::Stragglers;
use waiting::Course;

/// An instance that may sleep begins this many idle phases after that of a request. They announce
/// the commit, and hear the followers that the request has not waited for.
const IDLE_PHASES_BEFORE_SLEEP: u32 = 2;

/// How the instance spends a phase.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Pass {
    /// It has not begun the phase.
    Rest,
    Skip,
    /// It has begun the phase, and wakes the others.
    Lead,
    /// A peer has begun the phase.
    Join,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Trust {
    Alive,
    /// It was missing at a deadline or silent for an outage, and has not answered the probe yet.
    Probed,
    /// It was still silent at the next deadline, or after another outage.
    Suspected,
}

impl Trust {
    fn lower(&mut self) {
        *self = if *self == Trust::Alive { Trust::Probed } else { Trust::Suspected };
    }
}

/// What the instance has learned about the phases in which the algorithm reads requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Reads {
    Unknown,
    /// So far, only in phases that this process coordinates.
    AsCoordinator,
    Anywhere,
}

/// Limits how many coordinators the instance passes over.
#[derive(Debug, Default)]
struct Rotation {
    /// The phases that were skipped in a row by choice.
    skipped: usize,
    /// How many further phases each coordinator gets its turn, because a round has ended at its
    /// deadline. A stale Raft candidate, for example, catches up only in the term of another.
    turns: usize,
}

/// The phase that the instance is about to begin.
pub(crate) struct NextPhase {
    pub(crate) first_round: u64,
    pub(crate) coordinator: Pid,
    /// A peer is in a later phase.
    pub(crate) is_over: bool,
    /// Messages may be forged, but f + 1 peers are so far ahead that none of this phase can be of
    /// use to them.
    pub(crate) is_long_over: bool,
    /// How much longer an idle process rests, because a peer may be busy with a large request for
    /// this phase, or the application has not seen the last one.
    pub(crate) allowance: u64,
}

#[derive(Debug)]
pub(crate) struct Pacing {
    pub(crate) settings: LongLived,
    me: Pid,
    quorums: Quorums,
    trust: Vec<Trust>,
    /// For each process, the first round of the phase that it has claimed.
    claims: Vec<Option<u64>>,
    pub(crate) entries: Entries,
    pub(crate) notices: Notices,
    pub(crate) pass: Pass,
    /// The phases that were run since the last new request.
    idle_phases: u32,
    rotation: Rotation,
    /// When the pause ends.
    wake_at: u64,
    pub(crate) offer: Offer,
    attempt: Attempt,
    /// The leader under which the last request was read, and when, unless another has taken over.
    entrusted: Option<(Pid, u64)>,
    /// The request came right after the phase of the one before, so another one will probably
    /// follow.
    is_streak: bool,
    reads: Reads,
    pub(crate) links: Links,
    pub(crate) stragglers: Stragglers,
    pub(crate) stream: Option<Stream>,
    /// Of the current phase, and of the one before.
    course: Course,
    last_course: Course,
    outlook: Outlook,
}

impl Pacing {
    pub(crate) fn new(
        settings: LongLived,
        me: Pid,
        n: usize,
        round_timeout: u64,
        stream: Option<Stream>,
    ) -> Pacing {
        let lenience = if settings.follows_majority() { Lenience::Needy } else { Lenience::All };
        Pacing {
            settings,
            me,
            quorums: Quorums::of_all(n),
            trust: vec![Trust::Alive; n],
            claims: vec![None; n],
            entries: Entries::new(n),
            notices: Notices::new(n),
            // A recovered instance may begin in the middle of a phase.
            pass: Pass::Lead,
            idle_phases: 0,
            rotation: Rotation::default(),
            wake_at: 0,
            offer: Offer::Empty,
            attempt: Attempt::First,
            entrusted: None,
            is_streak: false,
            reads: Reads::Unknown,
            links: Links::new(me, n, round_timeout, lenience),
            stragglers: Stragglers::new(n, round_timeout),
            stream,
            course: Course::default(),
            last_course: Course::default(),
            outlook: Outlook::default(),
        }
    }

    #[inline]
    pub(crate) fn has_shortcuts(&self) -> bool {
        self.settings.shortcuts != Shortcuts::None
    }

    /// Whether round `k` of a phase tells the peers that get no message, so that they need not wait
    /// for one. Among liars, the pacemaker ends the rounds.
    #[inline]
    pub(crate) fn announces_silence(&self, k: u8) -> bool {
        self.settings.announces_silence(k) && self.entries.faulty == 0
    }

    /// Whether a frame without a message may end round `k` of a phase.
    #[inline]
    pub(crate) fn may_end_early(&self, k: u8) -> bool {
        self.has_shortcuts() || self.announces_silence(k)
    }

    /// The instance takes calls, and needs only a majority of the barrier's members.
    pub(crate) fn serve_behind_barrier(&mut self, quorums: Quorums) {
        self.settings.has_barrier = true;
        self.quorums = quorums;
    }

    /// Decides how to spend the next phase.
    #[inline]
    pub(crate) fn begin(&mut self, now: u64, next: &NextPhase) {
        if matches!(self.pass, Pass::Lead | Pass::Join) && next.first_round > 0 {
            self.wake_at = now.saturating_add(self.pause());
        }
        let has_request = self.offer == Offer::Waiting;
        let hurries = has_request && (self.idle_phases as usize) < 2 * self.trust.len()
            || self.last_course.drives > 0;
        let has_begun = self.entries.has_begun(next.first_round);
        self.pass = if next.is_over && (self.has_shortcuts() || next.is_long_over) {
            Pass::Skip
        } else if next.is_over || has_begun {
            Pass::Join
        } else if self.settings.rests && !hurries && now < self.rests_until(next.allowance) {
            Pass::Rest
        } else if !hurries && self.is_asleep() {
            // The timer keeps running: it sends the pings, and the application may change its mind.
            self.idle_phases = self.idle_phases.saturating_add(1);
            self.wake_at = now.saturating_add(self.pause());
            Pass::Rest
        } else if self.rotation.skipped < self.trust.len() && self.is_useless(next) {
            self.rotation.skipped += 1;
            Pass::Skip
        } else {
            Pass::Lead
        };
        if matches!(self.pass, Pass::Lead | Pass::Join) {
            self.idle_phases = self.idle_phases.saturating_add(1);
            self.rotation = Rotation { skipped: 0, turns: self.rotation.turns.saturating_sub(1) };
            self.begin_course(now);
        }
    }

    /// Whether the instance begins no idle phase.
    #[inline]
    pub(crate) fn is_asleep(&self) -> bool {
        self.settings.rests
            && self.settings.may_sleep
            && self.offer != Offer::Waiting
            && self.idle_phases > IDLE_PHASES_BEFORE_SLEEP
    }

    /// Begins the pause again, because the application has only now seen the last phase.
    #[inline]
    pub(crate) fn restart_pause(&mut self, now: u64) {
        if self.pass == Pass::Rest {
            self.wake_at = self.wake_at.max(now.saturating_add(self.pause()));
        }
    }

    /// When the rest ends.
    #[inline]
    pub(crate) fn rests_until(&self, allowance: u64) -> u64 {
        if self.offer == Offer::Waiting {
            // Each futile phase would send and journal the request again. Any frame of a missing
            // peer ends this rest.
            let timeouts = if self.lacks_majority() { REST_WITHOUT_MAJORITY } else { 0 };
            return self.wake_at.saturating_add(self.links.round_timeout.saturating_mul(timeouts));
        }

        // The opener ends a phase last. An idle phase must not get ahead of its next request.
        let follows = matches!(self.last_course.opener, Opener::Peer(_));
        let deference = if follows { self.links.timeout() } else { 0 };
        self.wake_at.saturating_add(allowance).saturating_add(deference)
    }

    /// Whether the rest has outlasted its pause by more than the configured time-out.
    #[inline]
    pub(crate) fn is_rest_extended(&self, now: u64) -> bool {
        now >= self.wake_at.saturating_add(self.links.round_timeout) && !self.is_asleep()
    }

    /// When a resting instance decides again. The evidence for a long rest may change before its end.
    #[inline]
    pub(crate) fn reviews_rest_at(&self, now: u64, allowance: u64) -> u64 {
        let end = self.rests_until(allowance);
        if self.is_asleep() || end == u64::MAX {
            return end;
        }
        end.min(self.wake_at.max(now).saturating_add(review_interval(self.links.round_timeout)))
    }

    #[inline]
    fn pause(&self) -> u64 {
        let longest = self.links.round_timeout.saturating_mul(if self.offer == Offer::Waiting {
            1
        } else {
            LONGEST_REST
        });
        if self.settings.has_barrier && self.offer != Offer::Waiting {
            // An idle phase that begins during the question of a call would delay it by a whole phase.
            return self
                .links
                .timeout()
                .saturating_mul(2 << self.idle_phases.saturating_sub(1).min(4))
                .min(longest);
        }

        let doublings = self.idle_phases.saturating_sub(1).min(16);
        (self.links.round_timeout / SHORTEST_REST_DIVISOR)
            .max(1)
            .saturating_mul(1 << doublings)
            .min(longest)
    }

    fn is_useless(&self, next: &NextPhase) -> bool {
        let hurries = self.offer == Offer::Waiting
            && self.attempt == Attempt::First
            && self.reads == Reads::AsCoordinator;
        let is_claimed = self.claims.get(next.coordinator.index()) == Some(&Some(next.first_round));
        let is_foreign =
            self.settings.shortcuts == Shortcuts::Phases && next.coordinator != self.me;
        self.gives_up_on(next.coordinator)
            || (is_foreign && hurries && !is_claimed && self.rotation.turns == 0)
    }

    /// Whether the rounds of a phase with this coordinator end at once.
    pub(crate) fn gives_up_on(&self, coordinator: Pid) -> bool {
        self.settings.shortcuts == Shortcuts::Phases
            && self.has_suspects()
            && self.suspects(coordinator)
    }

    /// Whether some processes are suspected, and a majority is not. A process that suspects more is
    /// probably cut off, and would spin.
    pub(crate) fn has_suspects(&self) -> bool {
        Pid::all(self.trust.len()).any(|q| self.suspects(q))
            && self.quorums.has_majority(|q| !self.suspects(q))
    }

    /// Whether so many peers have not answered their probes that no phase can commit.
    fn lacks_majority(&self) -> bool {
        self.has_shortcuts()
            && !self.quorums.has_majority(|q| self.trust[q.index()] != Trust::Suspected)
    }

    /// Whether `q` is probably down, or too slow to wait for.
    #[inline]
    pub(crate) fn suspects(&self, q: Pid) -> bool {
        self.trust.get(q.index()) == Some(&Trust::Suspected) || self.links.is_passed_over(q)
    }

    pub(crate) fn suspect(&mut self, q: Pid) {
        if self.has_shortcuts()
            && q != self.me
            && let Some(trust) = self.trust.get_mut(q.index())
        {
            *trust = Trust::Suspected;
        }
    }

    /// Notes a frame of `q`.
    #[inline]
    pub(crate) fn heard(&mut self, q: Pid) {
        self.links.note_frame(q);
        let is_useless = self.has_shortcuts() && self.links.is_deaf(q);
        self.trust[q.index()] = if is_useless { Trust::Suspected } else { Trust::Alive };
    }

    /// Notes that `q` was missing at a deadline.
    pub(crate) fn missed(&mut self, q: Pid) {
        self.rotation.turns = self.trust.len() - 1;
        self.trust[q.index()].lower();
    }

    /// Whether a probe accompanies the ping for `q`. A long silence counts as a missed deadline,
    /// because a process that always leaves its rounds to catch up reaches no deadline.
    pub(crate) fn begin_probe(&mut self, now: u64, q: Pid) -> bool {
        let was_silent = self.has_shortcuts() && self.links.take_silence(now, q);
        if was_silent {
            self.trust[q.index()].lower();
        }
        was_silent || self.trust[q.index()] == Trust::Suspected
    }

    #[inline]
    pub(crate) fn peer_entered(&mut self, q: Pid, round: u64) {
        self.links.note_advance(q);
        self.entries.note(q, round);
    }

    #[inline]
    pub(crate) fn has_entered(&self, q: Pid, round: u64) -> bool {
        self.entries.has_entered(q, round)
    }

    pub(crate) fn claim(&mut self, q: Pid, first_round: u64) {
        self.claims[q.index()] = Some(first_round);
    }

    /// Whether this process, which is in `round`, has to claim its next phase.
    #[inline]
    pub(crate) fn needs_claim(&self, round: u64) -> bool {
        let may_be_skipped =
            self.settings.shortcuts == Shortcuts::Phases && self.reads != Reads::Anywhere;
        may_be_skipped
            && self.offer == Offer::Waiting
            && self.claims[self.me.index()] <= Some(round)
    }

    /// How long the coordinator's broadcast in the last round of a phase may wait for the first
    /// message of its next phase.
    #[inline]
    pub(crate) fn linger(&self, round: u64) -> u64 {
        let leads_next = self.is_streak
            && self.reads == Reads::AsCoordinator
            && self.claims.iter().all(|claim| *claim <= Some(round));
        let lingers = leads_next
            && self.settings.shortcuts == Shortcuts::Phases
            && matches!(self.offer, Offer::Read { .. });
        if lingers { self.links.round_timeout / SHORTEST_REST_DIVISOR } else { 0 }
    }

    #[inline]
    pub(crate) fn set_offer(&mut self, now: u64, offer: Offer, attempt: Attempt) {
        self.is_streak = matches!(self.offer, Offer::Read { .. })
            && self.idle_phases == 1
            && self.pass == Pass::Rest;
        if attempt == Attempt::First && self.offer != Offer::Waiting {
            self.outlook.note_new_request();
        }

        (self.offer, self.attempt) = (offer, attempt);
        if offer == Offer::Waiting {
            self.wake_at = self.wake_at.min(now.saturating_add(self.links.round_timeout));
            if attempt == Attempt::First {
                self.idle_phases = 0;
            }
        }
    }

    pub(crate) fn reads_in_any_phase(&self) -> bool {
        self.reads == Reads::Anywhere
    }

    /// Notes that the algorithm has read a request in a phase with this coordinator.
    pub(crate) fn request_read(&mut self, coordinator: Pid) {
        self.course.has_read = true;
        self.reads = if coordinator == self.me && self.reads != Reads::Anywhere {
            Reads::AsCoordinator
        } else {
            Reads::Anywhere
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::describe::describe;

    #[test]
    fn a_request_rests_long_only_while_a_majority_is_silent() {
        const TIMEOUT: u64 = 50;
        let raft = describe::<heardof_algorithms::Raft<u8>>().unwrap();
        let mut pacing = Pacing::new(LongLived::of(&raft), Pid::new(0), 5, TIMEOUT, None);
        pacing.set_offer(0, Offer::Waiting, Attempt::Retry);

        let mut miss_twice = |q| {
            (0..2).for_each(|_| pacing.missed(Pid::new(q)));
            pacing.rests_until(0)
        };
        assert_eq!([4, 3, 2].map(&mut miss_twice), [0, 0, REST_WITHOUT_MAJORITY * TIMEOUT]);
        assert!(pacing.is_rest_extended(TIMEOUT), "it probes the peers meanwhile");

        pacing.heard(Pid::new(3));
        assert_eq!(pacing.rests_until(0), 0);
    }
}
