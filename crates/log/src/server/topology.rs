//! Which members reach each other, and what follows for the lead and for the route of commands. For
//! example, in a star of five members the hub sees that three have lost the leader, and replaces it.
//!
//! Each member reports its [`Outlook`] in its heartbeats.
//!
//! | rule | reason |
//! |---|---|
//! | an election needs half of the members to have lost the leader, or to be stalled | the leader then has no majority left, so one broken link deposes nobody |
//! | only a *fit* member is named: it is near, timely, and reaches a majority | any other would be replaced again |
//! | a member that lacks the leader or a majority uses a relay | its clients are still served |
//! | a member is *distant* if a majority is much nearer to another one | it neither asks for the lead nor keeps it |
//!
//! A member without a report of this epoch counts as agreeing with this one.

#[cfg(test)]
mod tests;

use crate::injected_bug::{Bug, injected};
use crate::progress::{Heartbeat, Outlook, Role};
use crate::replica::{Access, Advice, WINDOW};
use heardof_core::Pid;
use heardof_node::lineage::{SILENT, is_majority};

/// A round trip is far if it exceeds the configured time-out, and this multiple of a near one.
const DISTANCE_FACTOR: u64 = 4;
/// A member acts on its distance after so many configured time-outs, because the others may report a
/// longer round trip later. A relay stays in use for as long after the leader is back. Each change of
/// the route sends all open commands again.
const LASTING_TIMEOUTS: u64 = 20;
/// A member that was distant is named last for so many nanoseconds, which outlast a failover.
const REMOTE_TIME: u64 = 5_000_000_000;

/// What arrives from another member.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Link {
    Works,
    NoFrames,
    NoAnswers,
}

/// What this member observes of another one.
#[derive(Clone, Copy, Debug)]
pub(super) struct Contact {
    pub(super) link: Link,
    /// Without the turns of both sides, in nanoseconds.
    pub(super) round_trip: u64,
    /// By so much its measurements may be too short, because it deducts turns that they have not met.
    pub(super) uncertainty: u64,
    pub(super) is_slow: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Facts<'a> {
    pub(super) now: u64,
    /// By process id. That of this member has a link that works.
    pub(super) contacts: &'a [Contact],
    /// `None` under an algorithm, which elects its own.
    pub(super) leader: Option<Pid>,
    pub(super) applied: u64,
    pub(super) wait: Urgency,
    /// Long messages may lengthen the round trips.
    pub(super) is_congested: bool,
}

/// For how long a member has waited for the next slot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Urgency {
    None,
    Waiting,
    /// For longer than a working leader explains.
    Stalled,
}

/// The last heartbeat of a member of this epoch.
#[derive(Clone)]
struct Report {
    outlook: Outlook,
    applied: u64,
    is_waiting: bool,
    votes: bool,
}

pub(super) struct Topology {
    me: Pid,
    configured: u64,
    /// By process id. That of this member is from its last review.
    reports: Vec<Option<Report>>,
    /// Which members exchange messages with this one, by both of their accounts.
    reached: Vec<bool>,
    advice: Advice,
    /// The leader that was last out of reach, and when.
    missed_leader: Option<(Pid, u64)>,
    /// Since when only a neighbour has a majority.
    spoke_since: Option<u64>,
    /// Some neighbour certainly reaches a majority within this round trip.
    best: Option<u64>,
    distant_since: Option<u64>,
    /// When it has last asked for a hand-over because of that.
    handed_over_at: u64,
    /// By process id: until when it counts as distant in an election.
    remote_until: Vec<u64>,
    /// By process id: since when it has not answered. That is the end of time once it was taken.
    absences: Vec<Option<u64>>,
    /// By process id: how often it has dropped forwarded commands.
    drops: Vec<u64>,
}

/// Whether the first round trip is far beside the second.
pub(super) fn is_far(round_trip: u64, near: u64, configured: u64) -> bool {
    round_trip > configured.max(near.saturating_mul(DISTANCE_FACTOR))
        && !injected(Bug::DistanceIgnored)
}

impl Topology {
    /// `n` is the number of members. A learner comes after them.
    pub(super) fn new(me: Pid, n: usize, configured: u64) -> Topology {
        Topology {
            me,
            configured,
            reports: vec![None; n],
            reached: vec![true; n],
            advice: Advice::default(),
            missed_leader: None,
            spoke_since: None,
            best: None,
            distant_since: None,
            handed_over_at: 0,
            remote_until: vec![0; n],
            absences: vec![None; n],
            drops: vec![0; n],
        }
    }

    /// Takes a question or an answer. Returns whether the sender is stalled.
    pub(super) fn hear(&mut self, who: usize, beat: &Heartbeat, epoch: u64) -> bool {
        let Some(known) = self.reports.get_mut(who) else { return false };
        let is_in_epoch = beat.epoch.number == epoch;
        let outlook = beat.outlook.clone().filter(|_| is_in_epoch);

        *known = outlook.zip(beat.sender()).map(|(outlook, (sender, progress))| Report {
            outlook,
            applied: sender.applied,
            is_waiting: beat.is_waiting,
            votes: matches!(progress.role, Role::Leader | Role::Follower),
        });
        known.as_ref().is_some_and(|report| report.outlook.is_stalled)
    }

    /// This member has dropped commands of others, who repeat those that are still wanted.
    pub(super) fn note_drop(&mut self) {
        self.drops.get_mut(self.me.index()).into_iter().for_each(|drops| *drops += 1);
    }

    /// Whether a member has dropped commands since the last call.
    pub(super) fn take_drop(&mut self, who: usize) -> bool {
        let report = self.reports.get(who).and_then(Option::as_ref);
        let drops = report.map(|report| report.outlook.drops);
        drops.is_some_and(|drops| std::mem::replace(&mut self.drops[who], drops) != drops)
    }

    /// What this member reports now that it has applied so many slots; `None` for a learner.
    pub(super) fn outlook(&self, applied: u64) -> Option<Outlook> {
        let own = self.reports.get(self.me.index())?.as_ref();
        let current = |report: &Report| Outlook {
            is_stalled: report.outlook.is_stalled && report.applied == applied,
            ..report.outlook.clone()
        };
        Some(own.map(current).unwrap_or_default())
    }

    pub(super) fn advice(&self) -> &Advice {
        &self.advice
    }

    fn lasting_time(&self) -> u64 {
        self.configured.saturating_mul(LASTING_TIMEOUTS)
    }

    /// Whether this member is lastingly distant.
    pub(super) fn is_distant(&self, now: u64) -> bool {
        self.distant_since.is_some_and(|since| now - since >= self.lasting_time())
    }

    /// Whether it should therefore hand over the lead. That takes some round trips, so the answer is
    /// not repeated at once.
    pub(super) fn take_hand_over(&mut self, now: u64) -> bool {
        let is_due = self.is_distant(now) && now - self.handed_over_at >= self.lasting_time();
        if is_due {
            self.handed_over_at = now;
        }
        is_due
    }

    /// Whether a member has newly been without answers for [`SILENT`]. Only the first of those that
    /// reach each other and a majority is told.
    pub(super) fn take_absence(&mut self, now: u64) -> bool {
        let lasting = self
            .absences
            .iter_mut()
            .flatten()
            .filter(|since| now.saturating_sub(**since) >= SILENT);
        let is_new = lasting.map(|since| *since = u64::MAX).count() > 0;

        is_new
            && self.neighbours().filter(|who| self.nearest(*who).is_some()).min() == Some(self.me)
    }

    /// Whether this member has reported a stall, whose end the others have to learn.
    pub(super) fn is_stalled(&self) -> bool {
        let own = self.reports.get(self.me.index()).and_then(Option::as_ref);
        own.is_some_and(|report| report.outlook.is_stalled)
    }

    /// Whether another member could lead well, as far as its reports show.
    pub(super) fn may_lead(&self, who: Pid) -> bool {
        !self.advice.avoided.contains(&who)
            && (self.reports.get(who.index()).is_some_and(Option::is_none) || self.is_fit(who))
    }

    /// Renews the advice. Returns whether the others should learn of the new outlook at once.
    pub(super) fn review(&mut self, facts: &Facts<'_>) -> bool {
        let n = self.reports.len();
        let unanswering = |who: &Pid| facts.contacts[who.index()].link == Link::NoAnswers;
        self.advice.unanswering = Pid::all(n).filter(unanswering).collect();
        if self.me.index() >= n {
            return false;
        }

        let earlier =
            self.reports[self.me.index()].take().map(|own| own.outlook).unwrap_or_default();
        for who in Pid::all(n) {
            let works = facts.contacts[who.index()].link == Link::Works;
            self.reached[who.index()] = who == self.me || works && !self.has_lost(who, self.me);

            let absence = &mut self.absences[who.index()];
            *absence = unanswering(&who).then(|| absence.unwrap_or(facts.now));
        }
        let outlook = self.own_outlook(facts);
        let is_news = outlook != Outlook { nearest: outlook.nearest, ..earlier };
        self.reports[self.me.index()] = Some(Report {
            outlook,
            applied: facts.applied,
            is_waiting: facts.wait > Urgency::None,
            votes: true,
        });

        let upper_bound = |who: Pid| {
            Some(self.nearest(who)?.saturating_add(facts.contacts[who.index()].uncertainty))
        };
        self.best = self.neighbours().filter_map(upper_bound).min();

        let is_distant = !facts.is_congested && self.is_remote(self.me);
        self.distant_since = is_distant.then(|| self.distant_since.unwrap_or(facts.now));

        for who in Pid::all(n) {
            if self.is_remote(who) {
                self.remote_until[who.index()] = facts.now + REMOTE_TIME;
            }
        }

        let is_avoided = |who: &Pid| {
            !self.reached[who.index()] || facts.contacts[who.index()].is_slow && *who != self.me
        };
        self.advice.avoided = Pid::all(n).filter(is_avoided).collect();
        self.advice.deposed = facts.leader.filter(|leader| self.is_deposed(*leader, facts));
        self.advice.favourite = self.favourite(facts);
        self.advice.access = self.access(facts);
        is_news
    }

    fn own_outlook(&self, facts: &Facts<'_>) -> Outlook {
        let n = self.reports.len();
        let lost = (0..n).filter(|who| facts.contacts[*who].link != Link::Works).collect();

        let reached = (0..n).filter(|who| self.reached[*who]);
        let mut round_trips: Vec<u64> = reached.map(|who| facts.contacts[who].round_trip).collect();
        round_trips.sort_unstable();

        let nearest = round_trips.get(n / 2).copied();
        let drops = self.drops[self.me.index()];
        Outlook { nearest, lost, drops, is_stalled: facts.wait == Urgency::Stalled }
    }

    /// The report of a member, unless it may be outdated.
    fn report(&self, who: Pid) -> Option<&Report> {
        self.reports.get(who.index())?.as_ref().filter(|_| !self.advice.unanswering.contains(&who))
    }

    fn has_lost(&self, who: Pid, other: Pid) -> bool {
        self.report(who).is_some_and(|report| report.outlook.lost.contains(&other.index()))
    }

    fn are_linked(&self, one: Pid, other: Pid) -> bool {
        !self.has_lost(one, other) && !self.has_lost(other, one)
    }

    /// The members that this one reaches, beginning with itself.
    fn neighbours(&self) -> impl Iterator<Item = Pid> {
        let n = self.reports.len();
        let all = (0..n).map(move |distance| Pid::new((self.me.index() + distance) % n));
        all.filter(|who| self.reached[who.index()])
    }

    /// The round trip to its nearest majority; `None` unless it votes and is known to have one.
    fn nearest(&self, who: Pid) -> Option<u64> {
        self.report(who).filter(|report| report.votes)?.outlook.nearest
    }

    fn is_remote(&self, who: Pid) -> bool {
        let round_trips = self.nearest(who).zip(self.best);
        round_trips.is_some_and(|(own, best)| is_far(own, best, self.configured))
    }

    fn is_fit(&self, who: Pid) -> bool {
        self.nearest(who).is_some() && !self.is_remote(who)
    }

    /// How many of this member and its neighbours have lost the leader, or are stalled.
    fn opponents(&self, leader: Pid, facts: &Facts<'_>) -> usize {
        let is_absent = self.report(leader).is_some_and(|report| !report.votes);
        let opposes = |who: Pid| {
            // A stall before the last slot was one of another leader, or is over.
            let is_stalled = |it: &Report| it.outlook.is_stalled && it.applied >= facts.applied;
            is_absent || !self.are_linked(who, leader) || self.report(who).is_some_and(is_stalled)
        };
        if injected(Bug::StandsAlone) && opposes(self.me) {
            return self.reports.len();
        }

        let counts = |who: &Pid| opposes(if self.report(*who).is_some() { *who } else { self.me });
        self.neighbours().filter(counts).count()
    }

    fn is_deposed(&self, leader: Pid, facts: &Facts<'_>) -> bool {
        let n = self.reports.len();
        let is_awaited =
            self.neighbours().any(|who| self.report(who).is_some_and(|report| report.is_waiting));
        is_awaited && !is_majority(n - self.opponents(leader, facts), n)
    }

    /// The leader while nobody opposes it, so that a slot which it loses changes nothing. Otherwise
    /// the first fit member after it, so that all name the same one.
    fn favourite(&self, facts: &Facts<'_>) -> Option<Pid> {
        let leader = facts.leader?;
        let n = self.reports.len();
        let keeps_lead = if leader == self.me {
            self.advice.deposed.is_none() && self.nearest(leader).is_some()
        } else {
            self.opponents(leader, facts) == 0
        };
        if keeps_lead {
            return Some(leader);
        }

        let in_turn = (1..=n).map(|distance| Pid::new((leader.index() + distance) % n));

        let is_level = |report: &Report| report.applied + WINDOW > facts.applied;
        let able = in_turn.filter(|who| {
            self.reached[who.index()]
                && self.nearest(*who).is_some()
                && self.report(*who).is_some_and(is_level)
        });

        // Without the leader, the others may need a distant member, and then all seem equally far.
        let is_quick = |who: &Pid| {
            !facts.contacts[who.index()].is_slow && facts.now >= self.remote_until[who.index()]
        };
        let is_deposed = |who: &Pid| Some(*who) == self.advice.deposed;
        able.min_by_key(|who| (is_deposed(who), !is_quick(who)))
    }

    fn access(&mut self, facts: &Facts<'_>) -> Access {
        let has_majority = self.nearest(self.me).is_some();
        let missed = facts.leader.filter(|leader| !self.reached[leader.index()]);
        if let Some(leader) = missed {
            self.missed_leader = Some((leader, facts.now));
        }

        let lasting = self.lasting_time();
        let has_detour = matches!(self.advice.access, Access::Detour(_));
        let was_missed = |(leader, at)| Some(leader) == facts.leader && facts.now - at < lasting;
        let needs_detour =
            missed.is_some() || has_detour && self.missed_leader.is_some_and(was_missed);
        let spoke_since = self.spoke_since.take().unwrap_or(facts.now);
        if has_majority && !needs_detour {
            return Access::Direct;
        }

        let relay = self.relay(facts, has_majority).filter(|_| !injected(Bug::RelayUnused));
        match relay {
            Some(relay) if has_majority => Access::Detour(relay),
            Some(relay) => {
                // If all links have become longer, the neighbour is about to report that, or the
                // other answers are about to arrive.
                self.spoke_since = Some(spoke_since);
                let is_lasting = facts.now - spoke_since >= self.configured;
                if is_lasting { Access::Spoke(relay) } else { Access::CutOff }
            }
            None if has_majority => Access::Direct,
            None => Access::CutOff,
        }
    }

    /// A member that reaches the leader. For a spoke any with a majority will do: that has a relay
    /// of its own, or elects another leader.
    fn relay(&self, facts: &Facts<'_>, has_majority: bool) -> Option<Pid> {
        let reaches_leader =
            |who: Pid| facts.leader.is_some_and(|leader| self.are_linked(who, leader));
        let is_useful = |who: &Pid| {
            if has_majority {
                Some(*who) != facts.leader && self.report(*who).is_some() && reaches_leader(*who)
            } else {
                self.nearest(*who).is_some()
            }
        };

        self.neighbours().skip(1).filter(is_useful).min_by_key(|who| {
            let is_new = Some(*who) != self.advice.access.relay();
            let is_slow = facts.contacts[who.index()].is_slow;
            (Some(*who) != facts.leader, !reaches_leader(*who), is_slow, is_new)
        })
    }
}
