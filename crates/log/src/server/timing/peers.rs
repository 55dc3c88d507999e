//! What a server observes of the other replicas, for the [detector](heardof_node::detector).
//!
//! Heartbeats use the client addresses, and votes the peer addresses. So a member answers each
//! heartbeat also with a *keepalive* at the peer address, and only a frame there ends its silence.
//! For example, behind a firewall that blocks the peer ports, all members are silent.

use super::hiccups::Hiccups;
use crate::progress::Heartbeat;
use crate::server::topology::{Contact, Link, is_far};
use heardof_core::Pid;
use heardof_node::detector::{Detector, MAX_TRANSFER_SILENCE, Observation, Verdict};
use heardof_node::meter::BULK;

/// A member whose heartbeats do not arrive gets a keepalive after so many nanoseconds.
const KEEPALIVE_INTERVAL: u64 = 300_000_000;

/// How a replica shows that it is alive.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Sign {
    /// One of the two is no member of the other's epoch.
    #[default]
    Heartbeats,
    Frames,
}

#[derive(Clone, Default)]
struct Peer {
    sign: Sign,
    /// Of its last two heartbeats.
    round_trips: [u64; 2],
    /// When the question has left that it has answered since the last turn.
    answered: Option<u64>,
    turn: u64,
    /// The time of the first heartbeat since its last sign.
    asked_at: Option<u64>,
    /// The same since the last bytes on the link to it, and whether it was the leader then.
    called_at: Option<(u64, bool)>,
    /// The wait for its last answer, if it was the leader.
    silence_as_leader: u64,
    /// Its connection has ended since its last frame or heartbeat.
    is_disconnected: bool,
    keepalive_at: u64,
    /// The members whose frames it misses, by its own report.
    unheard: Vec<usize>,
    verdict: Verdict,
    /// It is slow because of its round trip.
    is_distant: bool,
}

impl Peer {
    fn silence(&self, now: u64) -> u64 {
        self.asked_at.map_or(0, |asked_at| now.saturating_sub(asked_at))
    }

    fn observation(&self, now: u64) -> Observation {
        let silence = if self.is_disconnected { u64::MAX } else { self.silence(now) };
        Observation::new(self.round_trips, self.turn, silence)
    }
}

/// The delays that count at present, in nanoseconds.
#[derive(Clone, Copy, Default)]
pub(super) struct Delays {
    /// The longest round trip and turn of a replica with timely turns, however distant it is.
    pub(super) round_trip: u64,
    pub(super) turn: u64,
    /// That of the leader, if it is such a replica.
    pub(super) leader_round_trip: u64,
    /// The round trip within the nearest majority.
    pub(super) majority_round_trip: u64,
    /// See [`Detector::round_time`].
    pub(super) majority_time: u64,
    /// Some replica has just ceased to be timely.
    pub(super) has_lost_peer: bool,
}

pub(in crate::server) struct PeerDelays {
    me: Pid,
    /// By process id.
    peers: Vec<Peer>,
    /// No keepalive is due before this time.
    keepalive_at: u64,
    /// When bulk has last passed any link.
    bulk_at: u64,
    hiccups: Hiccups,
}

impl PeerDelays {
    pub(super) fn new(me: Pid, n: usize, configured: u64) -> PeerDelays {
        let hiccups = Hiccups::new(configured);
        PeerDelays { me, peers: vec![Peer::default(); n], keepalive_at: 0, bulk_at: 0, hiccups }
    }

    fn others(&self) -> impl Iterator<Item = (Pid, &Peer)> + Clone {
        let all = self.peers.iter().enumerate().map(|(who, peer)| (Pid::new(who), peer));
        all.filter(|(q, _)| *q != self.me)
    }

    /// All replicas get a heartbeat, or would if they were connected.
    pub(in crate::server) fn ask_all(&mut self, now: u64, leader: Option<Pid>) {
        for (who, peer) in self.peers.iter_mut().enumerate() {
            peer.asked_at.get_or_insert(now);
            peer.called_at.get_or_insert((now, leader == Some(Pid::new(who))));
        }
    }

    /// Bytes have arrived on the link to this replica, in a turn that follows the one at `now`.
    #[inline]
    pub(in crate::server) fn note_answer(&mut self, who: usize, now: u64) {
        let peer = &mut self.peers[who];
        let Some((called_at, was_leader)) = peer.called_at.take() else { return };
        let silence = now.saturating_sub(called_at);

        // A lasting delay is no hiccup, so a silence counts only when the next answer is quicker.
        if peer.silence_as_leader > 2 * silence {
            self.hiccups.note(peer.silence_as_leader - silence, now);
        }
        peer.silence_as_leader = if was_leader && !peer.is_disconnected { silence } else { 0 };
    }

    /// Bulk passes the link to this replica. A heartbeat or its answer may wait behind much more.
    pub(super) fn note_bulk(&mut self, who: Pid, now: u64) {
        let called_at = &mut self.peers[who.index()].called_at;
        *called_at = called_at.map(|_| (now, false));
        self.bulk_at = now;
    }

    /// Whether a transfer is still under way, and has not only been announced.
    #[inline]
    pub(super) fn has_bulk(&self, now: u64) -> bool {
        now < self.bulk_at + MAX_TRANSFER_SILENCE
    }

    /// Whether some replica has not answered a question from before this time.
    pub(super) fn is_any_overdue(&self, time: u64) -> bool {
        let is_overdue = |peer: &Peer| {
            let called_at = peer.called_at.map(|(at, _)| at);
            called_at.into_iter().chain(peer.asked_at).any(|asked_at| asked_at < time)
        };
        self.others().any(|(_, peer)| is_overdue(peer))
    }

    /// How long a near member with quick turns may be silent before it is lost.
    pub(super) fn silence_limit(&self, now: u64) -> u64 {
        self.hiccups.limit(now)
    }

    /// By process id. `turn` is the longest of this replica and of the timely ones. Turns and transfers
    /// explain a silence of `excused`. `is_slow`: this replica is.
    pub(super) fn contacts(
        &self,
        now: u64,
        (turn, excused): (u64, u64),
        detector: &Detector,
        is_slow: bool,
    ) -> Vec<Contact> {
        let limit = self.silence_limit(now).saturating_add(excused);
        let contact = |(who, peer): (usize, &Peer)| {
            let uncertainty = 2 * (turn + turn.max(self.turn_of(who)));
            if who == self.me.index() {
                return Contact { link: Link::Works, round_trip: 0, uncertainty, is_slow };
            }

            let round_trip = detector.network_round_trip(peer.observation(now));
            let limit = limit.saturating_add(round_trip + round_trip / 2);
            let is_unanswered =
                peer.called_at.is_some_and(|(at, _)| now.saturating_sub(at) > limit);

            let link = match () {
                () if peer.is_disconnected || is_unanswered => Link::NoAnswers,
                () if self.frameless_time(who, now) > limit => Link::NoFrames,
                () => Link::Works,
            };
            Contact { link, round_trip, uncertainty, is_slow: peer.verdict == Verdict::Slow }
        };
        self.peers.iter().enumerate().map(contact).collect()
    }

    /// A frame of this cluster has arrived at the peer address.
    #[inline]
    pub(in crate::server) fn note_frame(&mut self, from: Pid, bytes: usize, now: u64) {
        let Some(peer) = self.peers.get_mut(from.index()) else { return };
        peer.asked_at = None;
        peer.is_disconnected = false;

        if bytes >= BULK {
            self.note_bulk(from, now);
        }
    }

    pub(in crate::server) fn note_disconnect(&mut self, who: usize) {
        self.peers[who].is_disconnected = true;
    }

    /// Takes a heartbeat, be it a question or an answer. `epoch`: that of this replica, unless it is
    /// to send no keepalives.
    pub(in crate::server) fn hear(&mut self, who: usize, beat: &Heartbeat, epoch: Option<u64>) {
        let is_in_epoch = Some(beat.epoch.number) == epoch;
        let peer = &mut self.peers[who];
        peer.sign =
            if is_in_epoch && beat.unheard.is_some() { Sign::Frames } else { Sign::Heartbeats };
        peer.turn = beat.stall;
        peer.is_disconnected = false;
        peer.unheard = beat.unheard.clone().unwrap_or_default();

        if peer.sign == Sign::Heartbeats {
            peer.asked_at = None;
        } else if beat.to.is_some() {
            peer.keepalive_at = 0;
            self.keepalive_at = 0;
        }
    }

    /// An answer comes with the time of the turn before, since which an idle replica has slept. So
    /// its round trip [ends](PeerDelays::end_round_trips) with the next turn.
    pub(super) fn note_round_trip(&mut self, who: usize, left_at: u64) {
        self.peers[who].answered = Some(left_at);
    }

    /// Returns whether a round trip has become longer than `usual`.
    pub(super) fn end_round_trips(&mut self, now: u64, usual: u64) -> bool {
        let mut has_grown = false;
        for peer in &mut self.peers {
            let Some(left_at) = peer.answered.take() else { continue };
            let (round_trip, earlier) = (now.saturating_sub(left_at), peer.round_trips[0]);

            // The first one counts at once, or the first slots would have far too short rounds.
            peer.round_trips = [round_trip, if earlier == 0 { round_trip } else { earlier }];
            has_grown |= round_trip > usual && earlier <= usual;
        }
        has_grown
    }

    /// Calls `send` for each member whose keepalive is due.
    #[inline]
    pub(super) fn send_keepalives(&mut self, now: u64, mut send: impl FnMut(Pid)) {
        if now < self.keepalive_at {
            return;
        }

        self.keepalive_at = now + KEEPALIVE_INTERVAL;
        for (who, peer) in self.peers.iter_mut().enumerate() {
            if peer.sign == Sign::Frames && now >= peer.keepalive_at {
                peer.keepalive_at = self.keepalive_at;
                send(Pid::new(who));
            }
        }
    }

    pub(super) fn detector(&self, now: u64, configured: u64, own_turn: u64) -> Detector {
        Detector::new(configured, own_turn, self.others().map(|(_, peer)| peer.observation(now)))
    }

    /// Renews the verdicts. A replica is also slow if it is far beside the nearest majority.
    pub(super) fn judge(
        &mut self,
        now: u64,
        detector: &Detector,
        configured: u64,
        leader: Option<Pid>,
    ) -> Delays {
        let mut delays = Delays { majority_time: detector.round_time(), ..Delays::default() };
        let observations = self.others().map(|(_, peer)| peer.observation(now));
        let mut timely =
            Vec::from_iter(observations.filter(|it| detector.judge(*it) == Verdict::Timely));
        delays.turn = timely.iter().map(Observation::turn).max().unwrap_or(0);
        delays.round_trip = timely.iter().map(Observation::round_trip).max().unwrap_or(0);

        timely.sort_unstable_by_key(Observation::round_trip);
        timely.truncate(self.peers.len() / 2);
        delays.majority_round_trip = timely.last().map_or(0, Observation::round_trip);

        let me = self.me.index();
        for (who, peer) in self.peers.iter_mut().enumerate().filter(|(who, _)| *who != me) {
            let observation = peer.observation(now);
            let verdict = detector.judge(observation);
            if verdict == Verdict::Timely && leader == Some(Pid::new(who)) {
                delays.leader_round_trip = observation.round_trip();
            }

            let distance = detector.network_round_trip(observation);
            peer.is_distant = verdict == Verdict::Timely
                && is_far(distance, delays.majority_round_trip, configured);
            let verdict = if peer.is_distant { Verdict::Slow } else { verdict };
            let earlier = std::mem::replace(&mut peer.verdict, verdict);
            delays.has_lost_peer |= earlier == Verdict::Timely && verdict != Verdict::Timely;
        }
        delays
    }

    /// For each other replica, whether it is slow only because of its round trip.
    pub(in crate::server) fn distances(&self) -> impl Iterator<Item = (Pid, bool)> {
        self.others().map(|(q, peer)| (q, peer.is_distant))
    }

    /// A long round trip does not count here, because an upload to that replica may cause it.
    pub(super) fn is_slow_or_silent(&self, who: Pid) -> bool {
        self.others().any(|(q, it)| q == who && it.verdict != Verdict::Timely && !it.is_distant)
    }

    pub(super) fn verdicts(&self) -> impl Iterator<Item = (Pid, Verdict)> {
        self.others().map(|(q, peer)| (q, peer.verdict))
    }

    /// The timely replicas, in the order of their ids from this one on.
    pub(in crate::server) fn timely(&self) -> impl Iterator<Item = Pid> + Clone {
        let n = self.peers.len();
        let others = (1..n).map(move |distance| Pid::new((self.me.index() + distance) % n));
        others.filter(|q| self.peers[q.index()].verdict == Verdict::Timely)
    }

    /// How long its turns take, by its last report.
    pub(in crate::server) fn turn_of(&self, who: usize) -> u64 {
        self.peers[who].observation(0).turn()
    }

    /// For how long no frame has followed the heartbeats for this member.
    pub(super) fn frameless_time(&self, who: usize, now: u64) -> u64 {
        let peer = &self.peers[who];
        if peer.sign == Sign::Frames { peer.silence(now) } else { 0 }
    }

    /// The members whose frames this one misses, by its own report.
    pub(in crate::server) fn unheard_by(&self, who: usize) -> &[usize] {
        &self.peers[who].unheard
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_round_trip_ends_with_the_turn_after_its_answer() {
        let mut delays = PeerDelays::new(Pid::new(0), 3, 40);
        delays.note_round_trip(1, 100);

        assert_eq!([150, 900].map(|now| delays.end_round_trips(now, 10)), [true, false]);
        assert_eq!(delays.peers[1].observation(900).round_trip(), 50);
    }
}
