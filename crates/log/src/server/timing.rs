//! The time-outs of a server, which follow the round trips, the turns of the replicas and their
//! transfers. For example, syncs of 300 ms give a time-out of 2.4 s.
//!
//! The [detector](heardof_node::detector) decides whose delays count, and the [topology](super::topology)
//! what follows from the members that are lost.

mod bulletins;
mod hiccups;
mod lag;
mod laggard;
mod peers;
mod upload;
mod wait;

use super::catch_up::Time;
use super::topology::{Facts, Topology, Urgency};
use super::{Protocol, Server};
use crate::batch::Batch;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::progress::Heartbeat;
use crate::replica::Access;
use bulletins::Bulletins;
use heardof_algorithms_log::SlotVoting;
use heardof_core::Pid;
use heardof_node::Node;
use heardof_node::detector::{Detector, MAX_TRANSFER_SILENCE, TURNS_PER_ROUND};
use heardof_node::lineage::{SILENT, is_majority};
use heardof_node::meter::{Meter, Reading};
use heardof_node::turn::{LONGEST_SLEEP, TurnTimes};
use lag::Lag;
use laggard::{Laggard, Pace};
use peers::{Delays, PeerDelays};
use std::time::Duration;
use upload::Upload;
use wait::Wait;

/// The time-out has this many round trips of the nearest majority, or of the leader. A command at a
/// follower takes two, and missing slots are opened after half a time-out.
const ROUND_TRIPS_PER_TIMEOUT: u64 = 6;
/// And this many turns: that command takes two rounds.
const TURNS_PER_TIMEOUT: u64 = 2 * TURNS_PER_ROUND;
/// A silent replica may have died since its last report. So no longer turn of it keeps this one
/// ready; in nanoseconds.
const MAX_EXCUSED_TURN: u64 = 750_000_000;
/// A read waits for a poll so much longer than a majority would need, in nanoseconds, unless the
/// configured time-out is shorter.
const MAX_POLL_DELAY: u64 = 50_000_000;
/// A replica that has applied nothing for so many nanoseconds while it is behind asks for the log.
const MIN_STANDSTILL: u64 = 1_000_000_000;
/// A busy replica has many turns in this time.
const UPDATE_PERIOD: u64 = 1_000_000;

/// All times are in nanoseconds.
pub(super) struct Timing {
    configured: u64,
    pub(super) peers: PeerDelays,
    pub(super) topology: Topology,
    delays: Delays,
    /// The longest turn of all other replicas that answer.
    longest_turn: u64,
    timeout: u64,
    /// The longest time-out since the last [relief](News::is_relieved).
    peak: u64,
    /// The time-out that the node of the slots has.
    round_timeout: u64,
    /// Of the node that orders; `is_of_segment`: that is not the node of the slots.
    own: Reading,
    is_of_segment: bool,
    /// The own turn at its last large change.
    told_turn: u64,
    bulletins: Bulletins,
    /// The duration of the last sync.
    sync: u64,
    upload: Upload,
    wait: Wait,
    lag: Lag,
    /// A heartbeat has said that its sender waits.
    is_awaited: bool,
    awaited_until: u64,
    laggard: Laggard,
    /// The replicas whose connections have ended in this turn.
    disconnected: Vec<Pid>,
    update_at: u64,
    /// When the topology is next reviewed, if a member is overdue or this one waits.
    review_at: u64,
    awake: u64,
    /// Heartbeats were sent or received since the last verdicts.
    has_news: bool,
}

/// Where the replica stands.
#[derive(Clone, Copy)]
struct Position {
    applied: u64,
    /// Something waits for the next slot.
    waits: bool,
    /// `None` under an algorithm.
    leader: Option<Pid>,
}

/// What the server has to do about new verdicts.
struct News {
    /// The time-out has fallen by half, so the deadlines that follow from it are too late.
    is_relieved: bool,
    /// The others are to learn at once how long the own turns take, or whom this one has lost.
    is_worth_telling: bool,
    pace: Pace,
}

impl Timing {
    /// There are `n` replicas. A learner comes after the `members`.
    pub(super) fn new(timeout: Duration, me: Pid, n: usize, members: usize) -> Timing {
        let configured = timeout.as_nanos().try_into().unwrap_or(u64::MAX);
        Timing {
            configured,
            peers: PeerDelays::new(me, n, configured),
            topology: Topology::new(me, members.min(n), configured),
            delays: Delays::default(),
            longest_turn: 0,
            timeout: configured,
            peak: configured,
            round_timeout: configured,
            own: Reading::default(),
            is_of_segment: false,
            told_turn: configured / 4,
            bulletins: Bulletins::default(),
            sync: 0,
            upload: Upload::default(),
            wait: Wait::default(),
            lag: Lag::default(),
            is_awaited: false,
            awaited_until: 0,
            laggard: Laggard::default(),
            disconnected: vec![],
            update_at: 0,
            review_at: 0,
            awake: 0,
            has_news: false,
        }
    }

    pub(super) fn configured(&self) -> u64 {
        self.configured
    }

    /// How long a round may take, without transfers.
    pub(super) fn timeout(&self) -> u64 {
        // The node of an algorithm may notice slower links first.
        self.timeout.max(self.own.timeout)
    }

    /// The time-out that would apply if every replica that answers were needed.
    pub(super) fn timeout_for_all(&self) -> u64 {
        self.timeout().max(TURNS_PER_TIMEOUT * self.longest_turn)
    }

    /// How much longer transfers may delay a decision.
    pub(super) fn allowance(&self) -> u64 {
        self.own.allowance.max(self.upload.patience().saturating_sub(self.timeout))
    }

    /// For how long this replica may be behind and apply nothing before it asks for the log.
    #[inline]
    fn max_standstill(&self, now: u64) -> u64 {
        // The lag lengthens the rounds, and so keeps the last announcement of a delay valid.
        let allowance = if self.peers.has_bulk(now) { self.own.allowance } else { 0 };
        self.timeout().saturating_add(allowance).max(MIN_STANDSTILL)
    }

    /// How long the log may stand still before the missing slots are opened.
    #[inline]
    pub(super) fn election_timeout(&self) -> u64 {
        self.timeout / 2
    }

    /// How long a read waits for the reports of all members. A marker needs only a majority, so a
    /// slow or distant member does not lengthen this.
    #[inline]
    pub(super) fn poll_timeout(&self) -> u64 {
        let of_majority = self.delays.majority_round_trip + self.turn();
        self.configured.min(MAX_POLL_DELAY) + 2 * of_majority
    }

    /// How much later than on an idle local network the first bytes of an answer may come.
    pub(super) fn answer_delay(&self) -> u64 {
        self.delays.round_trip + TURNS_PER_ROUND * self.turn()
    }

    /// How long the link to this replica may be silent because of known turns and transfers. A new
    /// connection takes several turns of the callee.
    pub(super) fn excused_silence(&self, who: usize) -> u64 {
        let turns = TURNS_PER_TIMEOUT * self.peers.turn_of(who);
        (self.answer_delay() + turns).saturating_add(self.allowance())
    }

    /// How much longer than usual this replica may be silent at present. Its heartbeats may wait
    /// behind other bytes, but only as long as its frames arrive.
    pub(super) fn silence_of(&self, who: usize, now: u64) -> u64 {
        let turn = self.peers.turn_of(who).min(MAX_EXCUSED_TURN).max(self.own.stall);
        let longest = if self.peers.frameless_time(who, now) > SILENT {
            MAX_TRANSFER_SILENCE
        } else {
            u64::MAX
        };
        (TURNS_PER_ROUND * turn).max(self.allowance().min(longest))
    }

    /// Whether the frames of this member have ceased to arrive.
    pub(super) fn misses_frames_of(&self, who: usize, now: u64) -> bool {
        self.peers.frameless_time(who, now) > SILENT.saturating_add(self.silence_of(who, now))
    }

    /// Whether the votes of a member cannot serve the commands of replica `me`, in a cluster of `n`.
    pub(super) fn is_blocked(&self, who: usize, (me, n): (Pid, usize), now: u64) -> bool {
        let unheard = self.peers.unheard_by(who);
        if me.index() < n {
            self.misses_frames_of(who, now) || unheard.contains(&me.index())
        } else {
            // A learner gets no frames itself.
            !is_majority(n.saturating_sub(unheard.len()), n)
        }
    }

    /// The longest turn of this replica and of the timely ones.
    #[inline]
    fn turn(&self) -> u64 {
        self.delays.turn.max(self.own.stall)
    }

    /// Whether this replica waits for a slot or a majority for longer than quick ones need.
    #[inline]
    pub(super) fn is_waiting(&self) -> bool {
        self.wait.duration() >= self.configured / 2 || self.delays.majority_time > self.timeout
    }

    /// Whether another member has just waited, and may need the word of this one for an election.
    #[inline]
    pub(super) fn is_watching(&self, now: u64) -> bool {
        now < self.awaited_until
    }

    /// How long this process has run without its pauses, of which one may have just ended.
    pub(super) fn awake(&self) -> u64 {
        self.awake
    }

    /// So much time has passed since the last turn.
    #[inline]
    pub(super) fn pass(&mut self, passed: u64) {
        self.awake += passed.min(LONGEST_SLEEP.as_nanos() as u64);
    }

    /// Whether it has waited for longer than any failover takes.
    pub(super) fn is_stuck(&self) -> bool {
        self.wait.is_stuck()
    }

    pub(super) fn reading(&self) -> Reading {
        self.own
    }

    pub(super) fn sync(&self) -> u64 {
        self.sync
    }

    /// A replica has answered the question that has left at this time.
    pub(super) fn note_round_trip(&mut self, who: usize, left_at: u64) {
        self.peers.note_round_trip(who, left_at);
        self.has_news = true;
        self.update_at = 0;
    }

    /// Heartbeats have come or gone. `answering`: the replicas that are not silent.
    pub(super) fn note_heartbeats(&mut self, answering: impl Iterator<Item = usize>) {
        self.longest_turn = answering.map(|who| self.peers.turn_of(who)).max().unwrap_or(0);
        self.has_news = true;
        self.update_at = 0;
    }

    /// Returns whether the sender is stalled.
    pub(super) fn hear_outlook(&mut self, who: usize, beat: &Heartbeat, epoch: u64) -> bool {
        self.has_news = true;
        self.topology.hear(who, beat, epoch)
    }

    /// This replica has dropped forwarded commands as stale, or has lost them.
    pub(super) fn note_drop(&mut self) {
        self.topology.note_drop();
        self.has_news = true;
    }

    /// Another replica waits, perhaps because this one has reported slow turns.
    pub(super) fn note_wait(&mut self, now: u64) {
        self.is_awaited = true;
        self.awaited_until = now.saturating_add(self.peers.silence_limit(now));
    }

    /// The connection to a replica has ended, so nothing is on its way there. `has_commands`: it
    /// gets the commands of this one.
    pub(super) fn note_disconnect(&mut self, peer: Pid, has_commands: bool) {
        self.disconnected.push(peer);
        self.has_news = true;
        if has_commands {
            self.upload.lose();
        }
    }

    /// Tells the node that orders about this turn. Returns whether it needs a probe.
    #[inline]
    pub(super) fn end_turn(&mut self, mut meter: Meter<'_>, times: TurnTimes) -> bool {
        self.sync = if times.has_synced { times.sync } else { times.probe.unwrap_or(self.sync) };
        while let Some(peer) = self.disconnected.pop() {
            meter.note_disconnect(peer);
        }

        if std::mem::take(&mut self.is_awaited) || self.is_waiting() {
            meter.note_wait();
        }
        meter.note_turn(times)
    }

    #[inline]
    pub(super) fn is_due(&self, now: u64) -> bool {
        now >= self.update_at
    }

    /// The next update takes this reading, and not that of the slots' node.
    pub(super) fn read_segment(&mut self, reading: Reading) {
        self.own = reading;
        self.is_of_segment = true;
    }

    fn update(
        &mut self,
        node: &mut Node<SlotVoting<Batch>>,
        now: u64,
        at: Position,
    ) -> Option<News> {
        self.update_at = now + UPDATE_PERIOD;
        if !std::mem::take(&mut self.is_of_segment) {
            self.own = node.meter().reading(now);
            self.own.timeout = 0;
        }
        let awaited = at.waits.then_some(at.applied);
        self.wait.update(now, awaited, self.timeout().saturating_add(self.allowance()));

        let is_calm =
            self.own.stall == 0 && self.round_timeout == self.configured && !self.is_waiting();
        let is_due = now >= self.review_at
            && (self.topology.is_stalled()
                || self.peers.is_any_overdue(now.saturating_sub(self.configured)));
        (std::mem::take(&mut self.has_news) || !is_calm || is_due || self.bulletins.is_owed())
            .then(|| self.judge(node, now, at))
    }

    #[cold]
    fn judge(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64, at: Position) -> News {
        // A keepalive may wait behind other bytes.
        let observed_at = now.saturating_sub(self.allowance().min(MAX_TRANSFER_SILENCE));
        let detector = self.peers.detector(observed_at, self.configured, self.own.stall);
        self.delays = self.peers.judge(observed_at, &detector, self.configured, at.leader);
        if matches!(self.topology.advice().access, Access::Spoke(_)) {
            // The majority is silent only here.
            self.delays.majority_time = 0;
        }
        self.set_timeouts(node);
        self.peers.verdicts().for_each(|(q, verdict)| node.meter().set_verdict(q, verdict));

        let is_relieved = self.timeout() < self.peak / 2;
        self.peak = if is_relieved { self.timeout() } else { self.peak.max(self.timeout()) };

        let turn = self.own.stall.max(self.configured / 4);
        let is_worth_telling = turn / 2 > self.told_turn || turn < self.told_turn / 2;
        if is_worth_telling {
            self.told_turn = turn;
        }

        let slow_turns = detector.is_slow(self.own.stall).then_some(self.own.slow_turns);
        let pace = match self.laggard.update(now, self.configured, slow_turns) {
            // Slow work may follow the lead to the next replica, whereas a disk stays.
            Pace::LastinglySlow if !detector.is_slow(self.own.sync_stall) => Pace::Slow,
            pace => pace,
        };

        let has_new_outlook = self.review_topology(&detector, now, at, pace);
        let pace = match pace {
            _ if self.topology.take_hand_over(now) => Pace::LastinglySlow,
            Pace::Timely if self.topology.is_distant(now) => Pace::Slow,
            pace => pace,
        };
        let is_worth_telling = self.bulletins.take(is_worth_telling || has_new_outlook, now);
        News { is_relieved, is_worth_telling, pace }
    }

    /// Returns whether the outlook of this member has changed.
    fn review_topology(&mut self, detector: &Detector, now: u64, at: Position, pace: Pace) -> bool {
        self.review_at = now + self.configured / 8;
        let excused = (TURNS_PER_ROUND * self.turn()).saturating_add(self.allowance());
        let contacts =
            self.peers.contacts(now, (self.turn(), excused), detector, pace != Pace::Timely);

        let is_stalled = self.wait.is_stalled(self.peers.silence_limit(now), self.timeout());
        let wait = match () {
            () if is_stalled => Urgency::Stalled,
            () if self.is_waiting() => Urgency::Waiting,
            () => Urgency::None,
        };
        self.topology.review(&Facts {
            now,
            contacts: &contacts,
            leader: at.leader,
            applied: at.applied,
            wait,
            is_congested: self.own.allowance > 0,
        })
    }

    fn timeout_for(&self, round_trip: u64) -> u64 {
        self.configured.max(ROUND_TRIPS_PER_TIMEOUT * round_trip + TURNS_PER_TIMEOUT * self.turn())
    }

    fn set_timeouts(&mut self, node: &mut Node<SlotVoting<Batch>>) {
        let round_trip = self.delays.majority_round_trip.max(self.delays.leader_round_trip);
        let wanted = self.timeout_for(round_trip);
        // A change makes the node forget what its rounds have learned, so jitter causes none.
        if wanted == self.configured || wanted.abs_diff(self.timeout) > self.timeout / 8 {
            self.timeout = wanted;
        }

        // A round waits for one round trip to a distant leader. If that leader loses a slot, a near
        // majority should soon decide it alone.
        let half = self.timeout / 2;
        let is_near = half >= self.timeout_for(self.delays.majority_round_trip);
        let usual = if is_near { half } else { self.timeout };

        // No round ends while a majority is silent, or has left this replica behind. Each phase that
        // it ran ahead would cost it a sync of its votes, and the others too.
        let futile = self.delays.majority_time.max(self.lag.duration());
        let round_timeout = usual.saturating_mul(futile.div_ceil(usual).next_power_of_two());
        let has_changed =
            std::mem::replace(&mut self.round_timeout, round_timeout) != round_timeout;

        // The late messages of a replica that does not count must not lengthen the rounds either.
        if has_changed || self.delays.has_lost_peer {
            node.set_round_timeout(round_timeout);
        }
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    #[inline]
    pub(super) fn update_timing(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        self.timing.peers.send_keepalives(now, |to| node.send_keepalive(to));
        if !self.timing.is_due(now) {
            return;
        }

        // Another round trip shows at once whether the time-out is wrong.
        if self.timing.has_news && self.timing.peers.end_round_trips(now, self.timing.timeout / 4) {
            self.heartbeats.hurry();
        }
        if self.clocks.is_due(now) {
            self.read_clocks(now);
        }
        // A shutdown is no wait for a slot. The others would take it for a stall, and fill a window
        // that a slow member then misses.
        let waits = self.replica.waits() || node.live() > 0;
        self.timing.lag.update(now, self.replica.applied(), self.table.furthest(now));
        if self.replica.take_loss() {
            self.timing.note_drop();
        }

        let at =
            Position { applied: self.replica.applied(), waits, leader: self.replica.elected() };
        if let Some(news) = self.timing.update(node, now, at) {
            self.follow_verdicts(&news, now);
        }

        let Timing { delays, own, .. } = &self.timing;
        self.replica.update_window(now, delays.majority_round_trip, own.stall);

        // The first deadline must not pass before it is known whether a slow member is needed.
        let divisor = if self.timing.longest_turn > self.timing.configured { 8 } else { 2 };
        if self.timing.wait.asks(self.timing.configured / divisor) {
            self.heartbeats.hurry();
        }

        let open_bytes = self.replica.forwarded_bytes();
        if self.timing.upload.update(now, open_bytes, self.replica.own_applied()) {
            let route = self.replica.forwards_to();
            self.timing.peers.note_bulk(route, now);
            // A replica of 0.1.7 sends no receipts.
            self.peers.list[route.index()].redial.note_input();
        }

        // Without a majority, elections and copies of commands would only fill the journal.
        let for_majority = self.timing.delays.majority_time.saturating_sub(self.timing.timeout);
        self.replica.set_allowance(self.timing.allowance().max(for_majority));
        // The others may go on, and their client addresses may still be open. Or they have gone on,
        // and no transfer brings the next slot.
        let standstill = self.timing.lag.duration().min(self.timing.wait.duration());
        if for_majority > SILENT || standstill > self.timing.max_standstill(now) {
            self.replica.note_behind();
        }
    }

    #[cold]
    fn follow_verdicts(&mut self, news: &News, now: u64) {
        if news.is_relieved {
            self.catch_up.shorten_deadlines(Time { now, ..self.time() });
            self.heartbeats.hurry();
        }
        if news.is_worth_telling {
            self.push_heartbeat();
        }

        let route = self.replica.forwards_to();
        if self.timing.peers.is_slow_or_silent(route) {
            self.timing.upload.lose();
        }

        let Timing { peers, topology, .. } = &mut self.timing;
        let votes = |q: &Pid| self.replica.membership.voters().contains(q);
        let quicker = peers.timely().filter(votes).find(|q| topology.may_lead(*q));
        // A very slow member is lost to all others, which can still take its commands.
        let candidates = || peers.timely().filter(votes);
        // Each change of the delegate sends all open commands again.
        let kept = candidates().find(|q| self.replica.delegate() == Some(*q));
        let kept = kept.filter(|_| !injected(Bug::DelegateForgotten));
        let delegate = kept.or(quicker).or_else(|| candidates().next());
        let delegate = delegate.filter(|_| news.pace != Pace::Timely);
        self.replica.follow_advice(topology.advice(), delegate);
        if topology.take_absence(now) && self.replica.has_algorithm() {
            // The run of that member may keep a request whose client gives up. A seal voids it.
            self.replica.demand_seal();
        }

        if let Some(successor) = quicker
            && news.pace == Pace::LastinglySlow
            && self.replica.leader() == self.me
        {
            self.replica.hand_over(successor);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_node::meter::BULK;

    #[test]
    fn an_announced_delay_keeps_a_member_from_catching_up_only_while_bulk_arrives() {
        const DELAY: u64 = 20 * MIN_STANDSTILL;
        let mut timing = Timing::new(Duration::from_millis(50), Pid::new(1), 3, 3);
        timing.own.allowance = DELAY;
        timing.peers.note_frame(Pid::new(0), BULK, DELAY);
        assert!(timing.max_standstill(DELAY) > DELAY);

        let later = DELAY + MAX_TRANSFER_SILENCE;
        timing.peers.note_frame(Pid::new(0), BULK - 1, later);
        assert_eq!(timing.max_standstill(later), MIN_STANDSTILL);
    }
}
