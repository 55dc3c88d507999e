//! What a long-lived node knows about its links: their round trips, which of them are down, and
//! which peer can relay around such a link. For example, if p1 answers no ping of p0 but those of
//! p2, then p0 sends its frames for p1 through p2.
//!
//! A ping and its pong wait for the disks as messages do, so a round trip includes the syncs. Both
//! carry the longest round trip of their sender. All processes thus use about the same time-out,
//! and none gives up on a leader that waits for a distant follower. A process with slow turns
//! reports at least two of them, because a ping may have met none.
//!
//! Only the peers count that the [detector](crate::detector) finds timely, and the slow ones that
//! the present [`Lenience`] includes.

mod need;

pub use need::NeededTurn;

use crate::detector::{
    Detector, MAX_TRANSFER_SILENCE, MAX_TURN, Observation, TURNS_PER_ROUND, Verdict,
    review_interval,
};
use crate::flow::Flow;
use crate::injected_bug::{Bug, injected};
use crate::limits::MAX_BACK_OFF;
use crate::signal::{LinkReport, Load};
use heardof_core::Pid;
use need::Need;

/// The shortest interval between two pings, in configured time-outs.
const PING_INTERVAL: u64 = 2;
/// A link is down after this many configured time-outs without an answer,
const OUTAGE: u64 = 20;
/// if at least this many pings were sent meanwhile.
const UNANSWERED_PINGS: u32 = 3;

/// No measurement makes the time-out longer, in nanoseconds, unless the configured one does.
const MAX_TIMEOUT: u64 = TURNS_PER_ROUND * MAX_TURN;

/// For which slow peers the rounds of this process wait.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Lenience {
    None,
    /// Those that [need a turn](Load::needs_turn).
    Needy,
    All,
}

/// What is known of the delays of a peer.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Delays {
    /// The last two to it. `None` until the peer answers.
    round_trips: Option<[u64; 2]>,
    /// The longest one that it has reported.
    reported: u64,
    load: Load,
    /// The time of the first ping since its last frame, and its age at the latest ping.
    asked_at: Option<u64>,
    silence: u64,
}

#[cfg(test)]
impl Delays {
    pub(crate) fn of_round_trip(round_trip: u64) -> Delays {
        Delays { round_trips: Some([round_trip; 2]), ..Delays::default() }
    }
}

#[derive(Clone, Debug, Default)]
struct Link {
    delays: Delays,
    verdict: Verdict,
    /// The driver finds it too far away to wait for.
    is_remote: bool,
    /// Its delays do not count for the time-out.
    is_ignored: bool,
    /// The pings since the last answer, and the time of the first of them.
    unanswered: u32,
    unanswered_since: u64,
    is_down: bool,
    /// No frame of the peer has arrived on any route since the ping at this time.
    silent_since: Option<u64>,
    /// The peer had more of a large message to fetch, and has not entered a round since.
    is_fetching: bool,
    /// When the last ping of the peer arrived, unless that is long ago.
    pinged_at: Option<u64>,
    /// From the last report of the peer.
    reaches: Vec<u8>,
}

impl Link {
    /// `None` unless the link works in both directions.
    fn round_trip(&self) -> Option<u64> {
        self.delays.round_trips.filter(|_| !self.is_down).map(|[last, before]| last.max(before))
    }

    fn observation(&self) -> Observation {
        let Delays { round_trips, load, silence, .. } = self.delays;
        // The load of a peer arrives only on the direct link.
        let turn = if self.is_down { 0 } else { load.turn };
        Observation::new(round_trips.unwrap_or_default(), turn, silence)
    }

    /// Its round trip, if that counts for the time-out.
    fn counted_round_trip(&self) -> Option<u64> {
        let round_trip = self.round_trip().filter(|_| !self.is_ignored)?;
        Some(round_trip.max(2 * self.observation().turn()))
    }

    fn leads_to(&self, q: Pid) -> bool {
        self.round_trip().is_some()
            && self.reaches.get(q.index() / 8).is_some_and(|bits| bits >> (q.index() % 8) & 1 == 1)
    }
}

#[derive(Debug)]
pub(crate) struct Links {
    me: Pid,
    /// By process.
    links: Vec<Link>,
    /// The configured time-out.
    pub(crate) round_timeout: u64,
    ping_at: u64,
    /// The longest round trip between any two connected processes, and the time-out that suits it.
    diameter: u64,
    timeout: u64,
    /// The sender and the arrival of the last message whose round was over.
    last_late: Option<(Pid, u64)>,
    /// The node is handling a relayed frame.
    pub(crate) is_unwrapping: bool,
    /// The first round in which the time-out may shrink again.
    pub(crate) shrinks_from: u64,
    /// The longest [time-out](Links::timeout) since it was last [lowered](Links::take_relief).
    peak: u64,
    /// What this process reports.
    load: Load,
    need: Need,
    lenience: Lenience,
    /// The flow control has yet to learn which peers are ignored.
    has_new_verdicts: bool,
    /// See [`Detector::round_time`].
    majority_time: u64,
    /// The longest round trip at its last large change.
    told: u64,
}

impl Links {
    pub(crate) fn new(me: Pid, n: usize, round_timeout: u64, lenience: Lenience) -> Links {
        Links {
            me,
            links: vec![Link::default(); n],
            round_timeout,
            ping_at: 0,
            shrinks_from: 0,
            peak: round_timeout,
            load: Load { needs_turn: true, ..Load::default() },
            need: Need::new(round_timeout),
            has_new_verdicts: false,
            lenience,
            majority_time: 0,
            told: review_interval(round_timeout) / 2,
            diameter: 0,
            timeout: round_timeout,
            last_late: None,
            is_unwrapping: false,
        }
    }

    /// The longest round trip in the cluster, in nanoseconds.
    pub(crate) fn diameter(&self) -> u64 {
        self.diameter
    }

    /// The shortest time-out that suits the round trips.
    #[inline]
    pub(crate) fn timeout(&self) -> u64 {
        self.timeout
    }

    /// Whether the time-out has fallen to less than half since the last such call, or a peer has
    /// ceased to count. What late messages have taught under the earlier conditions is void then.
    #[inline]
    pub(crate) fn take_relief(&mut self) -> bool {
        let timeout = self.timeout();
        let is_relieved = timeout < self.peak / 2;
        self.peak = if is_relieved { timeout } else { self.peak.max(timeout) };
        is_relieved
    }

    /// `is_confirmed`: the process has just measured about this duration of a turn.
    #[inline]
    pub(crate) fn set_stall(&mut self, stall: u64, is_confirmed: bool) {
        let asks = self.need.asks(stall, is_confirmed);
        if std::mem::replace(&mut self.load.needs_turn, asks) != asks && stall > self.round_timeout
        {
            self.ping_at = 0;
        }
        if std::mem::replace(&mut self.load.turn, stall) != stall {
            self.measure();
        }
    }

    #[inline]
    pub(crate) fn set_needed_turn(&mut self, needed: NeededTurn) {
        if self.need.set(needed) {
            self.set_stall(self.load.turn, false);
        }
    }

    #[inline]
    pub(crate) fn set_remote(&mut self, q: Pid, is_remote: bool) {
        let Some(link) = self.links.get_mut(q.index()) else { return };
        if std::mem::replace(&mut link.is_remote, is_remote) != is_remote {
            self.measure();
        }
    }

    #[inline]
    pub(crate) fn share_verdicts(&mut self, flow: &mut Flow) {
        if std::mem::take(&mut self.has_new_verdicts) {
            for (q, link) in Pid::all(self.links.len()).zip(&self.links) {
                flow.set_ignored(q, link.is_ignored);
            }
        }
    }

    #[inline]
    pub(crate) fn set_waiting(&mut self, is_waiting: bool) {
        self.load.is_waiting = is_waiting;
    }

    /// A process that [is stuck](Load::is_stuck) makes all wait for every slow peer.
    #[inline]
    pub(crate) fn set_lenience(&mut self, lenience: Lenience, is_stuck: bool) {
        if (self.lenience, self.load.is_stuck) != (lenience, is_stuck) {
            self.lenience = lenience;
            self.load.is_stuck = is_stuck;
            self.measure();
        }
    }

    /// How long a round has to wait for the turns or the silence of the fastest majority.
    #[inline]
    pub(crate) fn majority_time(&self) -> u64 {
        self.majority_time
    }

    /// Whether `q` is too slow for the rounds of this process.
    #[inline]
    pub(crate) fn is_passed_over(&self, q: Pid) -> bool {
        self.links
            .get(q.index())
            .is_some_and(|link| link.is_ignored && link.verdict == Verdict::Slow)
    }

    /// Whether `q` has asked to be heard.
    pub(crate) fn needs_turn(&self, q: Pid) -> bool {
        self.links[q.index()].delays.load.needs_turn
    }

    /// Notes that `q` has a call. Its next report says whether it still has one.
    pub(crate) fn note_call(&mut self, q: Pid) {
        self.links[q.index()].delays.load.needs_turn = true;
    }

    pub(crate) fn delays(&self) -> Vec<Delays> {
        let known = |&Link { delays, is_down, .. }: &Link| {
            let Delays { asked_at, silence, .. } = delays;
            if is_down { Delays { asked_at, silence, ..Delays::default() } } else { delays }
        };
        self.links.iter().map(known).collect()
    }

    /// Continues from the measurements of another node.
    pub(crate) fn resume(&mut self, delays: &[Delays], stall: u64) {
        for (link, delays) in self.links.iter_mut().zip(delays) {
            link.delays = *delays;
        }
        self.load.turn = stall;
        self.measure();
    }

    fn outage(&self, q: Pid) -> u64 {
        let turns = TURNS_PER_ROUND * self.links[q.index()].observation().turn();
        self.round_timeout.saturating_mul(OUTAGE).max(self.timeout()).max(turns)
    }

    #[inline]
    pub(crate) fn note_frame(&mut self, from: Pid) {
        let link = &mut self.links[from.index()];
        link.silent_since = None;
        link.delays.asked_at = None;
        if std::mem::take(&mut link.delays.silence) > 0 {
            self.measure();
        }
    }

    /// Whether the link to `q` is down, and `q` has sent nothing for an outage. If so, the next
    /// ping begins a new period.
    pub(crate) fn take_silence(&mut self, now: u64, q: Pid) -> bool {
        let outage = self.outage(q);
        let Link { silent_since, is_down, .. } = &mut self.links[q.index()];
        *is_down && silent_since.take_if(|since| now.saturating_sub(*since) >= outage).is_some()
    }

    /// Whether all peers are to be pinged now.
    #[inline]
    pub(crate) fn are_pings_due(&self, now: u64) -> bool {
        now >= self.ping_at
    }

    /// Whether the last pings are too recent to repeat them within a round.
    pub(crate) fn has_fresh_evidence(&self, now: u64) -> bool {
        let slack = review_interval(self.round_timeout) - self.round_timeout;
        now < self.ping_at.saturating_add(PING_INTERVAL * slack)
    }

    /// Counts a ping to each peer. Transfers may delay its answer by `allowance`.
    pub(crate) fn begin_pings(&mut self, now: u64, allowance: u64) {
        self.ping_at = now.saturating_add(self.round_timeout.saturating_mul(PING_INTERVAL));

        for q in Pid::all(self.links.len()).filter(|q| *q != self.me) {
            let outage = self.outage(q).saturating_add(allowance);
            let link = &mut self.links[q.index()];
            let asked_at = *link.delays.asked_at.get_or_insert(now);
            link.delays.silence =
                now.saturating_sub(asked_at).saturating_sub(allowance.min(MAX_TRANSFER_SILENCE));

            if link.unanswered == 0 {
                link.unanswered_since = now;
            }
            link.is_down |= link.unanswered >= UNANSWERED_PINGS
                && now.saturating_sub(link.unanswered_since) >= outage;
            link.unanswered = link.unanswered.saturating_add(1);
            link.silent_since.get_or_insert(now);
            link.pinged_at.take_if(|at| now.saturating_sub(*at) / 2 > outage);
        }
        self.measure();
    }

    pub(crate) fn handle_ping(&mut self, now: u64, from: Pid, report: LinkReport<'_>) {
        let link = &mut self.links[from.index()];
        let load = link.delays.load;
        link.pinged_at = Some(now);
        self.learn(from, report);

        // Nothing else in a ping changes a verdict.
        if self.links[from.index()].delays.load == load {
            self.derive_timeout();
        } else {
            self.measure();
        }
    }

    pub(crate) fn handle_pong(&mut self, now: u64, from: Pid, report: LinkReport<'_>) {
        // The clock of an earlier incarnation had another origin.
        let Some(round_trip) = now.checked_sub(report.pinged_at) else { return };

        // One long round trip may be a pause of the peer, which would delay the next failover.
        let link = &mut self.links[from.index()];
        let last = link.delays.round_trips.map_or(0, |[last, _]| last);
        let plausible = self.round_timeout.saturating_mul(MAX_BACK_OFF / 2).max(2 * last);
        link.delays.round_trips = Some([round_trip.min(plausible), last]);
        link.is_down = false;
        link.unanswered = 0;
        self.learn(from, report);
        self.measure();
    }

    /// Notes that `q` receives a large message, behind which the pings may be queued.
    pub(crate) fn note_transfer(&mut self, q: Pid) {
        let link = &mut self.links[q.index()];
        link.unanswered = 0;
        link.is_fetching = true;
    }

    /// Notes that `q` has confirmed bytes on the direct link, behind which the pings may be queued.
    pub(crate) fn note_delivery(&mut self, q: Pid) {
        self.links[q.index()].unanswered = 0;
    }

    /// Notes that a large message waits for `q`, even if `q` has advanced since its last request.
    pub(crate) fn note_upload(&mut self, q: Pid) {
        self.links[q.index()].is_fetching = true;
    }

    /// Notes that `q` has entered a round, so no large message holds it in an earlier one.
    pub(crate) fn note_advance(&mut self, q: Pid) {
        self.links[q.index()].is_fetching = false;
    }

    pub(crate) fn is_fetching(&self, q: Pid) -> bool {
        self.links[q.index()].is_fetching
    }

    pub(crate) fn note_late(&mut self, now: u64, from: Pid) {
        self.last_late = Some((from, now));
    }

    /// Whether the frames of `q` may be overtaking the messages of another peer.
    pub(crate) fn may_overtake(&self, now: u64, q: Pid) -> bool {
        self.last_late
            .is_some_and(|(late, at)| late != q && now.saturating_sub(at) < self.timeout())
    }

    fn learn(&mut self, from: Pid, report: LinkReport<'_>) {
        let load = report.load(self.links.len()).unwrap_or_default();
        let link = &mut self.links[from.index()];
        link.delays.load = load;
        link.delays.reported = report.longest_round_trip;
        report.reaches.clone_into(&mut link.reaches);
    }

    /// Decides whose delays count.
    fn judge_peers(&mut self) {
        let peers = Pid::all(self.links.len()).filter(|q| *q != self.me);
        let observations = peers.map(|q| self.links[q.index()].observation());
        let detector = Detector::new(self.round_timeout, self.load.turn, observations);
        self.majority_time = detector.round_time();
        for link in &mut self.links {
            link.verdict = match detector.judge(link.observation()) {
                Verdict::Timely if link.is_remote => Verdict::Slow,
                verdict => verdict,
            };
        }

        let is_stuck = |link: &Link| {
            link.delays.load.is_stuck && link.verdict == Verdict::Timely && !link.is_down
        };
        let is_any_stuck = self.load.is_stuck || self.links.iter().any(is_stuck);
        let lenience = if is_any_stuck { Lenience::All } else { self.lenience };

        for link in &mut self.links {
            let is_ignored = match (link.verdict, lenience) {
                // Its last round trips may include a stall, and no later one corrects them.
                (Verdict::Slow, _) if detector.has_stopped(link.observation()) => true,
                (Verdict::Timely, _) | (Verdict::Slow, Lenience::All) => false,
                (Verdict::Slow, Lenience::Needy) => !link.delays.load.needs_turn,
                (Verdict::Slow, Lenience::None) | (Verdict::Silent, _) => true,
            };
            self.has_new_verdicts |= link.is_ignored != is_ignored;
            if !std::mem::replace(&mut link.is_ignored, is_ignored) && is_ignored {
                self.peak = u64::MAX;
            }
        }
    }

    #[cold]
    fn measure(&mut self) {
        if !injected(Bug::RoundTripIgnored) {
            self.judge_peers();
        }
        self.derive_timeout();
    }

    fn derive_timeout(&mut self) {
        if injected(Bug::RoundTripIgnored) {
            return;
        }

        let connected = self.links.iter().filter(|link| link.counted_round_trip().is_some());
        let reported = connected.map(|link| link.delays.reported);
        let counted = Pid::all(self.links.len()).filter(|q| !self.links[q.index()].is_ignored);
        let own = counted.filter_map(|q| self.round_trip(q));
        self.diameter = reported.chain(own).fold(self.longest_round_trip(), u64::max);

        let limit = self.round_timeout.saturating_mul(MAX_BACK_OFF).max(MAX_TIMEOUT);
        self.timeout = self.diameter.saturating_mul(2).clamp(self.round_timeout, limit);

        // The peers learn of a large change in the next round.
        let longest = self.longest_round_trip().max(review_interval(self.round_timeout) / 2);
        if !(self.told / 2..=self.told.saturating_mul(2)).contains(&longest) {
            self.told = longest;
            self.ping_at = 0;
        }
    }

    /// The round trip to `q`; through a relay, an upper bound.
    fn round_trip(&self, q: Pid) -> Option<u64> {
        self.links[q.index()].round_trip().or_else(|| {
            let relay = &self.links[self.relay_for(q)?.index()];
            Some(relay.round_trip()?.saturating_add(relay.delays.reported))
        })
    }

    /// The longest round trip over a direct link. It includes none that a peer has reported, so
    /// that reports cannot raise each other.
    pub(crate) fn longest_round_trip(&self) -> u64 {
        self.links.iter().filter_map(Link::counted_round_trip).fold(2 * self.load.turn, u64::max)
    }

    /// One bit for each process: whether the link to it works. The own load follows.
    pub(crate) fn reaches(&self) -> Vec<u8> {
        let push = |bits: u8, link: &Link| bits << 1 | u8::from(link.round_trip().is_some());
        let mut bytes =
            self.links.chunks(8).map(|links| links.iter().rev().fold(0, push)).collect();
        self.load.encode(&mut bytes);
        bytes
    }

    pub(crate) fn is_down(&self, q: Pid) -> bool {
        self.links[q.index()].is_down
    }

    /// The peer through which the frames for `q` travel. It is the first suitable one, because a
    /// change of the route reorders frames.
    #[inline]
    pub(crate) fn relay_for(&self, q: Pid) -> Option<Pid> {
        if !self.is_down(q) || injected(Bug::NeverRelays) {
            return None;
        }
        self.links.iter().position(|link| link.leads_to(q)).map(Pid::new)
    }

    /// Whether `q` sends, but receives nothing from this process on any route.
    #[inline]
    pub(crate) fn is_deaf(&self, q: Pid) -> bool {
        self.is_down(q) && self.links[q.index()].pinged_at.is_some() && self.relay_for(q).is_none()
    }

    /// Whether a majority of the peers that count answers in less than half the time that `q` needs.
    pub(crate) fn is_distant(&self, q: Pid, counts: impl Fn(Pid) -> bool) -> bool {
        let Some(round_trip) = self.round_trip(q) else { return false };

        let limit = round_trip.saturating_sub(self.round_timeout / 4) / 2;
        let counted = Pid::all(self.links.len()).filter(|other| counts(*other));
        let round_trips = counted.filter_map(|other| self.links[other.index()].round_trip());
        let near = round_trips.filter(|other| *other < limit);
        2 * (near.count() + 1) > self.links.len()
    }
}
