//! Conditions of network and disks that last, and under which a log must still make progress.
//!
//! Example: with `partial-partition`, p0 and p1 never hear each other again. Both still reach a
//! majority, because they hear p2.

use crate::chance::Chance;
use crate::faults::MS;
use heardof_core::process::Faults;
use std::fmt;

/// The longest round trip of a link, in nanoseconds.
const LONGEST_ROUND_TRIP: u64 = 400 * MS;

/// A healthy link is at most this many times as fast as a slow one. The cost of a run grows with
/// this ratio, because healthy members run rounds while a slow message travels.
const MAX_SPEED_RATIO: u64 = 40;

/// A member may have to wait this long for its turn while the others are busy, and this many round
/// trips more.
const STARVATION_TIME: u64 = 3000 * MS;
const STARVATION_ROUND_TRIPS: u64 = 50;

/// A condition that remains when the faults of a run end.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Condition {
    /// Every link has a round trip of up to 400 ms.
    Distant,
    /// The links of one member have such a round trip.
    DistantMember,
    /// One link has such a round trip.
    SlowLink,
    /// Every sync of one member takes up to 100 ms.
    SlowSyncs,
    /// The messages of one member take a few milliseconds longer than all others.
    AnswersLast,
    /// Two members do not hear each other.
    PartialPartition,
    /// One link loses every frame in one direction.
    OneWayPartition,
    /// One member sends, but receives nothing.
    DeafMember,
    /// One member receives, but nobody hears it.
    MuteMember,
    /// A member crashes under load, and never restarts. In half of the runs it has the longest log.
    Failover,
}

impl Condition {
    /// All of them.
    pub const ALL: &[Condition] = &[
        Condition::Distant,
        Condition::DistantMember,
        Condition::SlowLink,
        Condition::SlowSyncs,
        Condition::AnswersLast,
        Condition::PartialPartition,
        Condition::OneWayPartition,
        Condition::DeafMember,
        Condition::MuteMember,
        Condition::Failover,
    ];

    /// What it is called on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Condition::Distant => "distant",
            Condition::DistantMember => "distant-member",
            Condition::SlowLink => "slow-link",
            Condition::SlowSyncs => "slow-syncs",
            Condition::AnswersLast => "answers-last",
            Condition::PartialPartition => "partial-partition",
            Condition::OneWayPartition => "one-way-partition",
            Condition::DeafMember => "deaf-member",
            Condition::MuteMember => "mute-member",
            Condition::Failover => "failover",
        }
    }

    /// The condition with this name.
    pub fn named(name: &str) -> Option<Condition> {
        Condition::ALL.iter().copied().find(|condition| condition.name() == name)
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// How many of `n` members a log needs for progress.
pub fn quorum(faults: Faults, n: usize) -> usize {
    match faults {
        Faults::Byzantine { at_most: f @ 1.. } => n.saturating_sub(f),
        _ => n / 2 + 1,
    }
}

/// The links and disks of one run; times are in nanoseconds. The default adds no delay and loses
/// nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct Lasting {
    pub(crate) condition: Option<Condition>,
    /// The affected member, and the other end of the affected link.
    pair: [usize; 2],
    /// The one-way delay of a healthy link, in nanoseconds.
    latency: u64,
    /// The one-way delay of an affected link, or the duration of an affected sync.
    slow: u64,
}

impl Lasting {
    /// One of the `allowed` conditions, or none.
    pub(crate) fn draw(seed: u64, n: usize, allowed: &[Condition]) -> Lasting {
        let mut chance = Chance::of(seed, 9300);
        let drawn = allowed.get(chance.below(allowed.len() as u64 + 1) as usize);
        Lasting::with(drawn.copied(), n, chance)
    }

    /// The condition, at members and with delays that follow from the seed.
    pub fn of(condition: Condition, seed: u64, n: usize) -> Lasting {
        Lasting::with(Some(condition), n, Chance::of(seed, 9300))
    }

    fn with(condition: Option<Condition>, n: usize, mut chance: Chance) -> Lasting {
        let condition = condition.filter(|_| n > 1);
        let member = chance.below(n as u64) as usize;
        let peer = (member + 1 + chance.below(n as u64 - 1) as usize) % n;
        let latency = *chance.of_these(&[MS, 3 * MS, 10 * MS]);
        let slow = match condition {
            Some(Condition::Distant | Condition::DistantMember | Condition::SlowLink) => {
                chance.between(20, LONGEST_ROUND_TRIP / MS / 2 + 1) * MS
            }
            Some(Condition::SlowSyncs) => chance.between(10, 101) * MS,
            Some(Condition::AnswersLast) => latency + chance.between(3, 10) * MS,
            _ => 0,
        };

        let latency = latency.max((slow / MAX_SPEED_RATIO).next_multiple_of(MS));
        Lasting { condition, pair: [member, peer], latency, slow }
    }

    /// The same links before the condition begins.
    pub(crate) fn healthy(self) -> Lasting {
        Lasting { condition: None, ..self }
    }

    /// How long a frame travels; `None` if it is lost.
    pub fn delay(&self, from: usize, to: usize) -> Option<u64> {
        let member = self.pair[0];
        let is_link = self.pair == [from, to] || self.pair == [to, from];
        match self.condition {
            _ if from == to => Some(0),
            Some(Condition::Distant) => Some(self.slow),
            Some(Condition::DistantMember) if from == member || to == member => Some(self.slow),
            Some(Condition::SlowLink) if is_link => Some(self.slow),
            Some(Condition::AnswersLast) if from == member => Some(self.slow),
            Some(Condition::PartialPartition) if is_link => None,
            Some(Condition::OneWayPartition) if self.pair == [from, to] => None,
            Some(Condition::DeafMember) if to == member => None,
            Some(Condition::MuteMember) if from == member => None,
            _ => Some(self.latency),
        }
    }

    /// How much longer than usual a sync of `p` takes.
    pub fn sync_delay(&self, p: usize) -> u64 {
        let is_slow = self.condition == Some(Condition::SlowSyncs) && p == self.pair[0];
        if is_slow { self.slow } else { 0 }
    }

    /// A bound on the duration of a request and its reply.
    pub fn round_trip(&self) -> u64 {
        2 * self.slow.max(self.latency)
    }

    /// How long a member may wait for a commit while the others are busy.
    pub fn starvation_time(&self) -> u64 {
        STARVATION_TIME + STARVATION_ROUND_TRIPS * self.round_trip()
    }

    /// Whether every message arrives well within the default time-out.
    pub(crate) fn is_timely(&self) -> bool {
        matches!(self.condition, None | Some(Condition::AnswersLast))
    }

    /// The live members that exchange messages with `quorum` live members, themselves included.
    pub fn connected(&self, alive: &[bool], quorum: usize) -> Vec<usize> {
        let live = || (0..alive.len()).filter(|p| alive[*p]);
        let are_linked = |p, q| self.delay(p, q).is_some() && self.delay(q, p).is_some();
        live().filter(|p| live().filter(|q| are_linked(*p, *q)).count() >= quorum).collect()
    }
}

impl fmt::Display for Lasting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(condition) = self.condition else { return f.write_str("a healthy network") };
        let [p, q] = self.pair;
        let trip = self.round_trip() / MS;

        let detail = match condition {
            Condition::Distant => format!("round trips of {trip} ms"),
            Condition::DistantMember => format!("round trips of {trip} ms to p{p}"),
            Condition::SlowLink => format!("round trips of {trip} ms between p{p} and p{q}"),
            Condition::SlowSyncs => format!("{} ms at p{p}", self.slow / MS),
            Condition::PartialPartition => format!("no link between p{p} and p{q}"),
            Condition::OneWayPartition => format!("p{q} does not hear p{p}"),
            Condition::AnswersLast | Condition::DeafMember | Condition::MuteMember => {
                format!("p{p}")
            }
            Condition::Failover => return write!(f, "{condition}"),
        };
        write!(f, "{condition} ({detail})")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lasting(name: &str) -> Lasting {
        let condition = Some(Condition::named(name).expect("a condition"));
        Lasting { condition, pair: [0, 1], latency: 1, slow: 9 }
    }

    /// The delays of the links 0→1, 1→0, 0→2, 2→0 and 1→2, and the connected members.
    #[test]
    fn each_condition_affects_its_links() {
        let table: [(&str, &str, &[usize]); 9] = [
            ("distant", "99999", &[0, 1, 2]),
            ("distant-member", "99991", &[0, 1, 2]),
            ("slow-link", "99111", &[0, 1, 2]),
            ("slow-syncs", "11111", &[0, 1, 2]),
            ("answers-last", "91911", &[0, 1, 2]),
            ("partial-partition", "--111", &[0, 1, 2]),
            ("one-way-partition", "-1111", &[0, 1, 2]),
            ("deaf-member", "1-1-1", &[1, 2]),
            ("mute-member", "-1-11", &[1, 2]),
        ];
        for (name, delays, connected) in table {
            let lasting = lasting(name);
            let shown = |(p, q)| lasting.delay(p, q).map_or("-".into(), |delay| delay.to_string());
            assert_eq!([(0, 1), (1, 0), (0, 2), (2, 0), (1, 2)].map(shown).concat(), delays);
            assert_eq!(lasting.connected(&[true; 3], 2), connected, "{name}");
            assert_eq!(lasting.sync_delay(0) > lasting.sync_delay(1), name == "slow-syncs");
        }
    }

    #[test]
    fn crashed_members_are_in_no_quorum() {
        assert_eq!(lasting("partial-partition").connected(&[true, true, true, false], 3), [2]);
        assert!(lasting("deaf-member").connected(&[true, true, false], 2).is_empty());
    }

    #[test]
    fn round_trips_reach_their_limit() {
        let trips = (0..3000).map(|seed| Lasting::draw(seed, 3, Condition::ALL).round_trip());
        assert_eq!(trips.max(), Some(LONGEST_ROUND_TRIP));
    }
}
