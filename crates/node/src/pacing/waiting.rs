//! Whom a round of a long-lived instance waits for while `ready` returns `Deadline`, and what the
//! instance learns from a phase. For example, a busy leader with a majority of replies leaves its
//! round without a slow follower.

use super::opener::{Audience, Opener};
use super::outlook::Outcome;
use super::stragglers::Rationed;
use super::{Pacing, Pass};
use crate::limits::SHORTEST_REST_DIVISOR;
use crate::links::Lenience;
use crate::long_lived::{Attempt, Offer, Shortcuts};
use heardof_core::Pid;

/// The further phases that a forwarded request needs: the leader replicates it in one, and
/// announces the commit in the next.
const PHASES_AFTER_FORWARDING: u32 = 2;
/// Under one leader, a request is repeated after this many time-outs. The slowest follower has had
/// its turn by then.
const RETRY_TIMEOUTS: u64 = 16;
/// A leader waits for all peers after this many phases that it cut short without any output.
const FRUITLESS_PHASES: u32 = 4;
/// Without a leader, all processes wait for distant peers in the first [`PATIENT_PHASES`] of this
/// many phases. The algorithm may need more than a majority.
const PATIENCE_PERIOD: usize = 64;
const PATIENT_PHASES: usize = 4;

/// What has happened in a phase.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Course {
    pub(super) opener: Opener,
    /// Those of the current round.
    pub(super) audience: Audience,
    deadline: Deadline,
    /// The algorithm has read a request.
    pub(super) has_read: bool,
    /// It began without a request, after a complete phase that this process has led.
    is_heartbeat: bool,
    is_abandoned: bool,
    /// A round has ended without an excused peer.
    has_excused: bool,
    /// How many phases in a row before it excused a peer and gave no output.
    fruitless: u32,
    /// How many phases after it this process begins without a rest.
    pub(super) drives: u32,
}

/// The time-out from which the deadline of a round was computed.
#[derive(Clone, Copy, Debug, Default)]
struct Deadline {
    timeout: u64,
    is_led: bool,
}

impl Deadline {
    /// A leader may wait for stragglers until its deadline, so the others wait longer for it.
    fn wait(&self, timeout: u64) -> u64 {
        timeout.saturating_add(if self.is_led { timeout / 2 } else { 0 })
    }
}

/// A round whose `ready` waits.
pub(crate) struct OpenRound<'a> {
    pub(crate) round: u64,
    /// Its position in the phase.
    pub(crate) k: u8,
    pub(crate) phase: usize,
    pub(crate) unheard: &'a [Pid],
    /// By how many rounds a peer is ahead.
    pub(crate) behind: u64,
    /// An unheard peer has announced that its bytes wait for a link.
    pub(crate) awaits_upload: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Wait {
    /// No missing peer is worth waiting for.
    Over,
    /// The round gives way to a later phase.
    Abandoned,
    /// Until the deadline, or until a peer is ahead.
    Usual,
    /// Until the deadline: peers may be ahead, but messages of this round are still under way.
    UnderWay,
    /// The same, but a request waits and a majority has answered, so no transfer extends the round.
    Stragglers,
}

impl Pacing {
    #[inline]
    pub(super) fn begin_course(&mut self, now: u64) {
        let leads = self.leader() == Some(self.me);
        self.course.is_heartbeat =
            leads && self.offer != Offer::Waiting && !self.last_course.is_abandoned;

        // Only the stream shows whether it does harm to leave out a healthy peer.
        let rationed = if leads && self.stream.is_some() { Rationed::All } else { Rationed::Slow };
        self.stragglers.begin_phase(now, self.links.timeout(), rationed);

        // Only a phase for which a request waits excuses a peer.
        if !leads || self.offer != Offer::Waiting || self.has_majority_failed() {
            self.stragglers.need_all();
        }
    }

    /// The process that has opened the last phase, unless coordinators take turns.
    #[inline]
    pub(crate) fn leader(&self) -> Option<Pid> {
        match self.last_course.opener {
            _ if self.settings.shortcuts != Shortcuts::Rounds => None,
            Opener::Me => Some(self.me),
            Opener::Peer(leader) => Some(leader),
            Opener::Undecided | Opener::Nobody => None,
        }
    }

    /// Whether coordinators take turns, and this process has opened the current phase.
    #[inline]
    pub(crate) fn has_opened_term(&self) -> bool {
        self.settings.shortcuts == Shortcuts::Phases && self.course.opener == Opener::Me
    }

    /// Whether the next message is expected from a process that may wait for others first.
    #[inline]
    fn is_led(&self, coordinator: Pid) -> bool {
        match self.settings.shortcuts {
            Shortcuts::Phases => coordinator != self.me,
            Shortcuts::Rounds | Shortcuts::None => self.leader().is_some_and(|q| q != self.me),
        }
    }

    /// Returns the time until the deadline of a round with this time-out and this coordinator.
    #[inline]
    pub(crate) fn start_deadline(&mut self, timeout: u64, coordinator: Pid) -> u64 {
        self.course.deadline = Deadline { timeout, is_led: self.is_led(coordinator) };
        self.course.deadline.wait(timeout)
    }

    /// How long the round waits beyond its deadline, on the present evidence. Late messages have
    /// made its clock grow to `timeout`.
    pub(crate) fn extension(&self, timeout: u64) -> u64 {
        let patience = self.outlook.patience(self.links.round_timeout);
        let for_majority = self.links.majority_time().min(patience);
        let needed = timeout.max(self.links.timeout()).max(for_majority);
        self.course.deadline.wait(needed.saturating_sub(self.course.deadline.timeout))
    }

    /// Notes to how many peers the current round sends a message.
    #[inline]
    pub(crate) fn sends_to(&mut self, receivers: usize) {
        self.course.audience = Audience::of(receivers, self.trust.len());
    }

    /// Decides how long a round waits. Call it whenever its mailbox has changed.
    pub(crate) fn wait(&mut self, now: u64, open: &OpenRound<'_>) -> Wait {
        let has_suspects = self.has_suspects();
        let is_announced = self.announces_silence(open.k);
        let is_silent = |q: &Pid| {
            is_announced && self.notices.has_passed(*q, open.round)
                || has_suspects && self.suspects(*q)
        };
        if (has_suspects || is_announced) && open.unheard.iter().all(is_silent) {
            return Wait::Over;
        }

        let leads = self.course.opener == Opener::Me;
        if leads && self.abandons_heartbeat() {
            self.course.is_abandoned = true;
            return Wait::Abandoned;
        }

        let has_majority = self.has_heard_majority(open.unheard);
        if leads && has_majority {
            self.stragglers.wait_for(now, open.unheard);
        }

        // A long message that comes too late would be sent again in every phase.
        let is_hurried = has_majority
            && (self.has_request() || open.behind > 0)
            && !(leads && open.awaits_upload);
        if is_hurried && open.unheard.iter().all(|q| self.suspects(*q) || self.excuses(*q, open)) {
            self.course.has_excused = true;
            return Wait::Over;
        }

        // Over long links, the messages of one round arrive further apart than the grace period.
        let exchanges = self.course.audience == Audience::Many
            && open.behind <= 1
            && self.links.timeout() > self.links.round_timeout;
        let may_answer = |q: &Pid| !self.suspects(*q) && !self.has_entered(*q, open.round + 1);
        // The next coordinator needs the peers that wait for this one.
        let yields = self.has_opened_term() && has_majority && open.behind > 1;

        // A peer that has a faster link, or no part in this phase, may be ahead while the opener's
        // message is under way.
        if let Opener::Peer(opener) = self.course.opener
            && open.unheard.contains(&opener)
            && may_answer(&opener)
        {
            Wait::UnderWay
        } else if yields || !(leads || exchanges) || !open.unheard.iter().any(may_answer) {
            Wait::Usual
        } else if leads && is_hurried {
            Wait::Stragglers
        } else {
            Wait::UnderWay
        }
    }

    /// Behind a barrier only its members count: a client and one of two servers are no majority.
    #[inline]
    fn has_heard_majority(&self, unheard: &[Pid]) -> bool {
        if self.settings.has_barrier {
            self.quorums.has_majority(|q| !unheard.contains(&q))
        } else {
            2 * unheard.len() < self.trust.len()
        }
    }

    /// Whether a new request would wait noticeably for the replies to an idle phase.
    fn abandons_heartbeat(&self) -> bool {
        self.course.is_heartbeat
            && !self.course.has_read
            && self.offer == Offer::Waiting
            && self.attempt == Attempt::First
            && self.links.diameter() > self.links.round_timeout / SHORTEST_REST_DIVISOR
    }

    #[inline]
    fn has_request(&self) -> bool {
        self.course.has_read || self.offer == Offer::Waiting
    }

    /// Whether the replies of a majority have not been enough for an output.
    fn has_majority_failed(&self) -> bool {
        self.course.fruitless >= FRUITLESS_PHASES
            || self.has_request() && self.attempt == Attempt::Retry
    }

    /// Whether a round that has a majority, and for which a request waits, may end without `q`.
    fn excuses(&self, q: Pid, open: &OpenRound<'_>) -> bool {
        let leads = self.course.opener == Opener::Me;
        // A call that misses one round has an unknown outcome.
        let has_call = self.settings.has_barrier && self.links.needs_turn(q);
        if has_call || self.has_majority_failed() {
            false
        } else if leads {
            self.stragglers.is_excused(q) || self.links.is_fetching(q)
        } else {
            // A log repeats a round that was too short, but a call would have an unknown outcome.
            let counts = |other| !(self.settings.has_barrier && self.suspects(other));
            open.phase % PATIENCE_PERIOD >= PATIENT_PHASES && self.links.is_distant(q, counts)
        }
    }

    /// `was_ready`: the round has ended neither at its deadline nor to catch up.
    #[inline]
    pub(crate) fn end_round(&mut self, now: u64, unheard: &[Pid], was_ready: bool) {
        self.stragglers.end_round(now, unheard);

        let audience = std::mem::take(&mut self.course.audience);
        let is_local = audience == Audience::None && unheard.len() + 1 == self.trust.len();
        if self.course.opener == Opener::Undecided && !(is_local && was_ready) {
            let is_sender = |q: &Pid| *q != self.me && unheard.binary_search(q).is_err();
            let senders = Pid::all(self.trust.len()).filter(is_sender);
            self.course.opener = Opener::after(audience, senders, was_ready);
        }
    }

    /// `growth`: how many elements the phase has added to the stream.
    pub(crate) fn end_phase(&mut self, now: u64, coordinator: Pid, growth: usize) {
        let earlier_leader = self.leader();
        let course = std::mem::take(&mut self.course);
        let earlier = std::mem::replace(&mut self.last_course, course);
        if course.opener == Opener::Me && !course.is_abandoned {
            self.stragglers.end_phase(now);
        }

        // A leader that keeps its role needs the phases of all coordinators.
        let bypasses_coordinator = match course.opener {
            _ if coordinator == self.me => false,
            Opener::Me => self.trust.len() > 2,
            Opener::Peer(opener) => opener != coordinator,
            Opener::Undecided | Opener::Nobody => false,
        };
        if bypasses_coordinator && course.opener == earlier.opener && self.has_shortcuts() {
            self.settings.shortcuts = Shortcuts::Rounds;
        }

        if course.has_read {
            let stable_leader =
                earlier_leader.filter(|q| self.leader().is_none_or(|new| new == *q));
            self.entrusted = stable_leader.map(|leader| (leader, now));
        } else if let Some(leader) = self.leader() {
            self.entrusted.take_if(|(earlier, _)| *earlier != leader);
        }

        if self.settings.follows_majority() {
            self.update_outlook(growth);
        }

        if self.leader() == Some(self.me) {
            self.last_course.drives = earlier.drives.saturating_sub(1);
        }
        match self.leader() {
            // The next phase announces the commit.
            Some(leader) if leader == self.me && growth > 0 => self.idle_phases = 1,
            Some(leader) if leader == self.me => self.count_fruitless(&course),
            Some(_) if course.has_read => self.last_course.drives = PHASES_AFTER_FORWARDING,
            // More than one request of each process: it catches up.
            Some(_) if growth > self.trust.len() => self.last_course.drives = 1,
            Some(_) => self.last_course.drives = earlier.drives.saturating_sub(1),
            // An election takes several phases.
            None if earlier_leader.is_some() && self.pass != Pass::Skip => self.idle_phases = 1,
            // No leader is trusted to drive the phases in which a stream catches up.
            None if growth > 0 && self.entries.faulty > 0 => self.idle_phases = 1,
            None => {}
        }
    }

    /// Decides at the end of a phase for which slow peers the next one waits.
    #[inline]
    fn update_outlook(&mut self, growth: usize) {
        if growth > 0 {
            self.outlook.end_phase(Outcome::Committed);
        } else if self.pass == Pass::Skip {
            return;
        } else if self.links.majority_time() > self.links.timeout() {
            self.outlook.end_phase(Outcome::NoMajority);
        } else if self.last_course.has_read || self.offer == Offer::Waiting {
            self.outlook.end_phase(Outcome::RequestWaits);
        } else {
            self.outlook.end_phase(Outcome::Idle);
        }

        // Only a leader gives a slow member its turn. So that member neither stays the leader, nor
        // delays or wins an election.
        let leader = self.leader();
        self.outlook.is_led |= leader.is_some();
        let follows = self.outlook.is_led && leader != Some(self.me);
        let lenience = if follows { Lenience::None } else { Lenience::Needy };
        self.links.set_lenience(lenience, self.outlook.is_stuck());
    }

    /// `q` has begun a phase that is over here. If its frames were delayed as those of an idle peer,
    /// it now spends the phases for its request on old ones. So the leader begins them instead.
    #[cold]
    pub(crate) fn note_late_call(&mut self, q: Pid) {
        if self.leader() == Some(self.me) && self.stragglers.is_idle_spare(q) {
            self.last_course.drives = PHASES_AFTER_FORWARDING + u32::from(self.pass != Pass::Rest);
        }
    }

    /// Transfers hold up the rounds, so the request has not had its chance yet.
    pub(crate) fn postpone_retry(&mut self, now: u64) {
        self.entrusted.iter_mut().for_each(|(_, since)| *since = now);
    }

    #[inline]
    pub(crate) fn is_retry_due(&self, now: u64) -> bool {
        let delay = self.links.timeout().saturating_mul(RETRY_TIMEOUTS);
        matches!(self.offer, Offer::Read { .. })
            && !self.course.has_read
            && self.entrusted.is_none_or(|(_, since)| now.saturating_sub(since) >= delay)
    }

    /// The first majority of replies may be the wrong one, for example with a follower that lags.
    fn count_fruitless(&mut self, course: &Course) {
        if course.has_excused && self.stream.is_some() {
            self.course.fruitless =
                if course.has_read { FRUITLESS_PHASES } else { course.fruitless + 1 };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::links::Delays;
    use crate::long_lived::LongLived;
    use heardof_algorithms::Abd;
    use heardof_core::describe::describe;

    const NEAR: Pid = Pid::new(1);
    const DISTANT: Pid = Pid::new(2);

    /// Whether p0 of three may end a round without the distant peer, after this preparation.
    fn excuses_distant(has_barrier: bool, prepare: fn(&mut Pacing)) -> bool {
        let mut settings = LongLived::of(&describe::<Abd>().expect("it is valid"));
        settings.has_barrier = has_barrier;
        let mut pacing = Pacing::new(settings, Pid::new(0), 3, 50_000_000, None);
        let delays =
            [Delays::default(), Delays::of_round_trip(1), Delays::of_round_trip(40_000_000)];
        pacing.links.resume(&delays, 0);
        prepare(&mut pacing);

        let phase = PATIENT_PHASES;
        let unheard = &[DISTANT];
        let open = OpenRound { round: 0, k: 0, phase, unheard, behind: 0, awaits_upload: false };
        pacing.excuses(DISTANT, &open)
    }

    #[test]
    fn behind_a_barrier_a_round_waits_for_a_distant_caller_and_for_a_needed_peer() {
        let reasons: [fn(&mut Pacing); 2] =
            [|pacing| pacing.links.note_call(DISTANT), |pacing| pacing.suspect(NEAR)];

        assert!(excuses_distant(true, |_| ()));
        for reason in reasons {
            assert!(!excuses_distant(true, reason));
            assert!(excuses_distant(false, reason));
        }
    }
}
