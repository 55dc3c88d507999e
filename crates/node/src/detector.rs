//! The failure detector of the slots, of algorithms and of runtimes.
//!
//! A member that syncs answers nobody, so its silence alone does not tell busy from dead. The
//! detector compares each member with the fastest majority instead. For example, if p0 and p1 sync
//! in a millisecond, no round waits long for p2, whatever p2 has reported. If p1 then falls silent,
//! the majority includes p2, and rounds wait for its disk.
//!
//! A detector has no memory. Its caller makes a new one from the present [`Observation`]s, and each
//! member keeps its own report current with fresh syncs (`stalls.rs`).

use crate::flow::ASSUMED_RATE;
use crate::injected_bug::{Bug, injected};
use crate::limits::MAX_FRAME;

/// No turn counts for more nanoseconds.
pub const MAX_TURN: u64 = 10_000_000_000;
/// A longer round trip is a pause of one side.
pub const MAX_ROUND_TRIP: u64 = 1_000_000_000;
/// A round waits for so many turns: each side may be in the middle of one when a message arrives,
/// and then takes another.
pub const TURNS_PER_ROUND: u64 = 4;
/// Transfers explain no longer silence: the narrowest link delivers two frames in this time.
pub const MAX_TRANSFER_SILENCE: u64 = 2 * MAX_FRAME as u64 * 1_000_000_000 / ASSUMED_RATE;
/// A member is not silent before so many configured time-outs. One question may be lost.
const SILENT_TIMEOUTS: u64 = 3;
/// With more frequent reviews, a short time-out would fill a long wait with pings.
const SHORTEST_REVIEW: u64 = 50_000_000;
const USUAL_MEMBERS: usize = 9;

/// What a member knows of another one. Times are nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Observation {
    round_trip: u64,
    turn: u64,
    silence: u64,
}

/// Whether a member is worth waiting for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum Verdict {
    /// It keeps up with the fastest majority, so its delays count for the time-out.
    #[default]
    Timely,
    /// One of its turns takes longer than a round of that majority.
    Slow,
    /// Its answer is overdue, while that majority answers.
    Silent,
}

/// The pace of the fastest majority at one moment.
#[derive(Clone, Copy, Debug)]
pub struct Detector {
    configured: u64,
    own_turn: u64,
    /// The longest turn and the longest network round trip within a majority.
    turn: u64,
    round_trip: u64,
}

impl Observation {
    /// `round_trips`: the last two, with the turns that they have met. `turn`: as the member has
    /// reported it. `silence`: the age of the first question since it was heard.
    pub fn new(round_trips: [u64; 2], turn: u64, silence: u64) -> Observation {
        // A single long round trip may be a pause.
        let round_trip = round_trips[0].min(round_trips[1]).min(MAX_ROUND_TRIP);
        Observation { round_trip, turn: turn.min(MAX_TURN), silence }
    }

    /// Its round trip, with the turns of both sides.
    pub fn round_trip(&self) -> u64 {
        self.round_trip
    }

    /// How long its turns take; 0 if they are quick.
    pub fn turn(&self) -> u64 {
        self.turn
    }
}

impl Detector {
    /// The view of a member with this configured time-out and this turn, of all other members.
    pub fn new(
        configured: u64,
        own_turn: u64,
        peers: impl Iterator<Item = Observation> + Clone,
    ) -> Detector {
        let alone = Detector { configured, own_turn, turn: 0, round_trip: 0 };

        // A peer that is silent may be in a turn that it has not reported yet.
        let turns = peers.clone().map(|peer| peer.turn.max(alone.overdue(peer)));
        let mut turn = of_majority(turns.chain([own_turn]));
        if injected(Bug::SlowestSetsPace) {
            turn = peers.clone().map(|peer| peer.turn).fold(turn.max(own_turn), u64::max);
        }

        let round_trips = peers.map(|peer| alone.network_round_trip(peer));
        Detector {
            turn: turn.min(MAX_TURN),
            round_trip: of_majority(round_trips.chain([0])),
            ..alone
        }
    }

    /// The verdict on a peer. The members of the fastest majority are always timely.
    pub fn judge(&self, peer: Observation) -> Verdict {
        if self.is_slow(peer.turn) {
            Verdict::Slow
        } else if self.has_missed_round(peer, self.turn) {
            Verdict::Silent
        } else {
            Verdict::Timely
        }
    }

    /// Whether a member with such turns is [slow](Verdict::Slow).
    pub fn is_slow(&self, turn: u64) -> bool {
        turn > self.round_time().max(self.round_trip).max(self.configured)
    }

    /// Whether a slow peer has been silent for longer than its own turns explain.
    pub(crate) fn has_stopped(&self, peer: Observation) -> bool {
        self.has_missed_round(peer, peer.turn)
    }

    /// How long the turns of the fastest majority may delay a round. While no majority answers,
    /// this grows faster than time passes.
    pub fn round_time(&self) -> u64 {
        TURNS_PER_ROUND * self.turn
    }

    /// Whether its answer is overdue by a round of such turns.
    fn has_missed_round(&self, peer: Observation, turn: u64) -> bool {
        let least = self.configured.saturating_mul(SILENT_TIMEOUTS);
        self.overdue(peer) > least.max(TURNS_PER_ROUND * turn) + self.network_round_trip(peer)
    }

    /// Its round trip without the turns that it may have met.
    pub fn network_round_trip(&self, peer: Observation) -> u64 {
        peer.round_trip.saturating_sub(2 * (self.own_turn + peer.turn))
    }

    /// The part of its silence that neither the network nor a turn of this member explains.
    fn overdue(&self, peer: Observation) -> u64 {
        peer.silence.saturating_sub(self.own_turn + self.network_round_trip(peer))
    }
}

/// How often a member with this configured time-out renews the evidence for a longer wait.
#[inline]
pub(crate) fn review_interval(configured: u64) -> u64 {
    configured.max(SHORTEST_REVIEW)
}

/// The least of these times that a majority of them does not exceed.
fn of_majority(times: impl Iterator<Item = u64> + Clone) -> u64 {
    let median = |all: &mut [u64]| *all.select_nth_unstable(all.len() / 2).1;

    // Each ping makes a detector, so a usual cluster allocates nothing here.
    let mut few = [0; USUAL_MEMBERS];
    let mut n = 0;
    for time in times.clone() {
        let Some(place) = few.get_mut(n) else { return median(&mut Vec::from_iter(times)) };
        *place = time;
        n += 1;
    }
    median(&mut few[..n.max(1)])
}

#[cfg(test)]
mod tests {
    use super::Verdict::{Silent, Slow, Timely};
    use super::*;

    #[test]
    fn members_are_compared_with_the_fastest_majority() {
        const QUICK: [u64; 3] = [1, 0, 0];
        // The own turn; round trip, turn and silence of each peer; the verdicts; the round time.
        for (own, peers, verdicts, round_time) in [
            (0, &[][..], &[][..], 0),
            (0, &[QUICK, [1, 20, 0]], &[Timely, Timely], 0),
            (0, &[QUICK, [800, 800, 0]], &[Timely, Slow], 0),
            (0, &[QUICK, [1, 0, 200]], &[Timely, Silent], 0),
            (0, &[QUICK, [400, 0, 500]], &[Timely, Timely], 0),
            (0, &[[200, 0, 0], [300, 90, 0]], &[Timely, Timely], 0),
            (300, &[[600, 300, 0], [600, 300, 900]], &[Timely, Timely], 1200),
            (300, &[[600, 300, 0], [600, 300, 1600]], &[Timely, Silent], 1200),
            (0, &[[1, 0, 9000], [800, 800, 0]], &[Silent, Timely], 3200),
            (0, &[[0, 0, 700], [0, 0, 700]], &[Timely, Timely], 2800),
            (0, &[[800, 800, 0]], &[Timely], 3200),
            (0, &[QUICK, QUICK, [1, 0, 900], [9, 800, 0]], &[Timely, Timely, Silent, Slow], 0),
        ] {
            let observations = peers.iter().map(|&[round_trip, turn, silence]| {
                Observation::new([round_trip; 2], turn, silence)
            });
            let detector = Detector::new(50, own, observations.clone());

            let found: Vec<Verdict> = observations.map(|peer| detector.judge(peer)).collect();
            assert_eq!((&found[..], detector.round_time()), (verdicts, round_time), "{peers:?}");
        }
    }

    #[test]
    fn a_slow_member_has_stopped_after_four_of_its_turns() {
        for (silence, has_stopped) in [(2400, false), (2401, true)] {
            let slow = Observation::new([1000; 2], 600, silence);
            let detector = Detector::new(50, 0, [Observation::default(), slow].into_iter());
            assert_eq!((detector.judge(slow), detector.has_stopped(slow)), (Slow, has_stopped));
        }
    }

    #[test]
    fn a_slow_member_knows_it_although_its_turns_delay_all_answers() {
        let peers = [Observation::new([900; 2], 0, 800); 2];
        assert!(Detector::new(50, 800, peers.into_iter()).is_slow(800));
    }

    #[test]
    fn a_majority_does_not_exceed_its_time_and_no_shorter_one_suffices() {
        for n in 1..3 * USUAL_MEMBERS {
            let times = (0..n as u64).map(|k| 1 + k * 7 % 11);
            let suffices = |limit: u64| 2 * times.clone().filter(|time| *time <= limit).count() > n;

            let time = of_majority(times.clone());
            assert!(suffices(time) && !suffices(time - 1), "n = {n}");
        }
    }
}
