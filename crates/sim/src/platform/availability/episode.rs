//! The random schedule of a run. For example, one episode stalls two disks three times while one
//! member has clients, and kills the leader a second later.

use super::cluster::Death;
use super::links::Shape;
use crate::platform::resources::{SECOND, magnitude};
use crate::platform::{DeadPorts, MS, Random};
use std::fmt;
use std::time::Duration;

/// What a large sample of runs covers.
pub const EVENTS: [&str; 21] = [
    "idle times",
    "single stalls",
    "repeated stalls",
    "pauses",
    "pauses in a sync",
    "single slow commands",
    "series of slow commands",
    "ramps that heal",
    "ramps that hang",
    "slow leaders",
    "slow members",
    "blocked peer ports",
    "dead connections",
    "lost majorities",
    "deaths during an episode",
    "deaths after an episode",
    "deaths with closed connections",
    "silent deaths",
    "restarts",
    "judged medians",
    "samples of readiness without a majority",
];

/// The same for the runs beside an odd member.
pub const ODD_EVENTS: [&str; 7] = [
    "broken links",
    "stars",
    "flapping links",
    "distant leaders",
    "distant members",
    "rare slow syncs",
    "judged medians beside an odd member",
];

/// Nanoseconds that are printed with a unit.
#[derive(Clone, Copy)]
pub(super) struct Span(pub(super) u64);

#[derive(Clone, Copy, Debug)]
pub(super) enum Target {
    /// Whoever leads at that moment.
    Leader,
    Member(usize),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Disks {
    All,
    Of(Target),
}

#[derive(Clone, Debug)]
pub(super) enum Trouble {
    Idle {
        lasts: Span,
    },
    Stall {
        members: Vec<usize>,
        lasts: Span,
        times: u64,
    },
    Pause {
        members: Vec<usize>,
        lasts: Span,
    },
    PauseInSync {
        members: Vec<usize>,
        lasts: Span,
    },
    SlowCommands {
        at: Target,
        cost: Span,
        times: u64,
    },
    /// The time of a sync doubles until it reaches `peak`. The disks may hang before they heal.
    Ramp {
        disks: Disks,
        peak: Span,
        hang: Option<Span>,
    },
    SlowMember {
        target: Target,
        sync: Span,
    },
    BlockedPorts {
        members: Vec<usize>,
        lasts: Span,
    },
    /// The open connections of these members silently stop forwarding.
    DeadConnections {
        members: Vec<usize>,
        ports: DeadPorts,
    },
    LostMajority {
        members: Vec<usize>,
        death: Death,
        lasts: Span,
    },
    BrokenLinks {
        shape: Shape,
        centre: Target,
    },
    FlappingLinks {
        target: Target,
        period: Span,
    },
    Distance {
        target: Target,
        round_trip: Span,
    },
    RareSlowSyncs {
        sync: Span,
    },
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Moment {
    /// So long after the trouble has begun.
    During(Span),
    /// So long after it has ended.
    After(Span),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Kill {
    pub(super) victim: Target,
    pub(super) death: Death,
    pub(super) moment: Moment,
    /// `None`: at least until the others have answered.
    pub(super) down_for: Option<Span>,
}

#[derive(Clone, Debug)]
pub(super) struct Episode {
    pub(super) trouble: Trouble,
    /// The members whose clients keep writing.
    pub(super) load: Vec<usize>,
    pub(super) kill: Option<Kill>,
}

impl fmt::Debug for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Duration::from_millis(self.0 / MS).fmt(f)
    }
}

impl Span {
    /// The work of a run grows with its virtual time, so most spans are at most `usual`.
    fn draw(random: &mut Random, least: u64, usual: u64, most: u64) -> Span {
        let range = if random.one_in(10) { usual..most } else { least..usual };
        Span(magnitude(random, range.start, range.end))
    }
}

impl Target {
    fn draw(random: &mut Random, n: usize) -> Target {
        let member = Target::Member(random.below(n as u64) as usize);
        random.pick(&[Target::Leader, member])
    }
}

impl Trouble {
    fn draw(random: &mut Random, n: usize) -> Trouble {
        let count = 1 + random.below(n as u64) as usize;
        let members = choose(random, n, count);
        let target = Target::draw(random, n);
        let lasts = Span::draw(random, 200 * MS, 4 * SECOND, 20 * SECOND);
        let outage = Span::draw(random, SECOND, 7 * SECOND, 25 * SECOND);
        let times = random.pick(&[1, 1, 1, 2, 3]);

        match random.below(16) {
            0 => Trouble::Idle { lasts: Span::draw(random, 100 * MS, 4 * SECOND, 90 * SECOND) },
            1..=3 => Trouble::Stall { members, lasts, times },
            4 => Trouble::DeadConnections { members, ports: DeadPorts::draw(random) },
            5 => Trouble::Pause { members, lasts },
            6 | 7 => Trouble::PauseInSync { members, lasts },
            8 => {
                let cost = Span::draw(random, 200 * MS, 3 * SECOND, 10 * SECOND);
                Trouble::SlowCommands { at: target, cost, times: 1 }
            }
            9 => {
                let cost = Span::draw(random, 20 * MS, 400 * MS, 2 * SECOND);
                Trouble::SlowCommands { at: target, cost, times: 2 + random.below(7) }
            }
            10 | 11 => Trouble::Ramp {
                disks: if random.one_in(3) { Disks::All } else { Disks::Of(target) },
                peak: Span::draw(random, 100 * MS, 600 * MS, 5 * SECOND),
                hang: random.one_in(2).then_some(lasts),
            },
            12 => {
                let sync = Span::draw(random, 250 * MS, 400 * MS, 2 * SECOND);
                Trouble::SlowMember { target, sync }
            }
            13 | 14 => Trouble::BlockedPorts { members, lasts: outage },
            _ => Trouble::LostMajority {
                members: choose(random, n, n / 2 + 1),
                death: random.pick(&[Death::Killed, Death::Silent]),
                lasts: outage,
            },
        }
    }

    fn draw_odd(random: &mut Random, n: usize) -> Trouble {
        let target = Target::draw(random, n);
        let mut span = |least, most| Span(magnitude(random, least * MS, most * MS));
        let period = span(100, 3000);
        let round_trip = span(150, 600);
        let sync = span(60, 500);

        match random.below(10) {
            0..=4 => Trouble::BrokenLinks { shape: Shape::draw(random), centre: target },
            5..=7 => Trouble::Distance { target, round_trip },
            8 => Trouble::FlappingLinks { target, period },
            _ => Trouble::RareSlowSyncs { sync },
        }
    }

    /// About how long it lasts.
    fn duration(&self) -> u64 {
        match self {
            Trouble::Idle { lasts }
            | Trouble::Pause { lasts, .. }
            | Trouble::PauseInSync { lasts, .. }
            | Trouble::BlockedPorts { lasts, .. }
            | Trouble::LostMajority { lasts, .. } => lasts.0,
            Trouble::Stall { lasts, times, .. } => times * lasts.0,
            Trouble::SlowCommands { cost, times, .. } => times * cost.0,
            Trouble::Ramp { peak, hang, .. } => 5 * peak.0 + hang.map_or(0, |hang| hang.0),
            Trouble::SlowMember { sync, .. } => 20 * sync.0,
            Trouble::DeadConnections { .. }
            | Trouble::BrokenLinks { .. }
            | Trouble::FlappingLinks { .. }
            | Trouble::Distance { .. }
            | Trouble::RareSlowSyncs { .. } => 5 * SECOND,
        }
    }

    /// Its entry in [`EVENTS`].
    pub(super) fn event(&self) -> &'static str {
        match self {
            Trouble::Idle { .. } => "idle times",
            Trouble::Stall { times: 1, .. } => "single stalls",
            Trouble::Stall { .. } => "repeated stalls",
            Trouble::Pause { .. } => "pauses",
            Trouble::PauseInSync { .. } => "pauses in a sync",
            Trouble::SlowCommands { times: 1, .. } => "single slow commands",
            Trouble::SlowCommands { .. } => "series of slow commands",
            Trouble::Ramp { hang: None, .. } => "ramps that heal",
            Trouble::Ramp { .. } => "ramps that hang",
            Trouble::SlowMember { target: Target::Leader, .. } => "slow leaders",
            Trouble::SlowMember { .. } => "slow members",
            Trouble::BlockedPorts { .. } => "blocked peer ports",
            Trouble::DeadConnections { .. } => "dead connections",
            Trouble::LostMajority { .. } => "lost majorities",
            Trouble::BrokenLinks { shape: Shape::Star, .. } => "stars",
            Trouble::BrokenLinks { .. } => "broken links",
            Trouble::FlappingLinks { .. } => "flapping links",
            Trouble::Distance { target: Target::Leader, .. } => "distant leaders",
            Trouble::Distance { .. } => "distant members",
            Trouble::RareSlowSyncs { .. } => "rare slow syncs",
        }
    }

    /// The kind of a failure in this trouble, given the moment of a kill that has happened.
    pub(super) fn failure_kind(&self, kill: Option<Moment>) -> String {
        let name = match self {
            Trouble::Stall { .. } | Trouble::PauseInSync { .. } if kill.is_none() => {
                "passing-stall"
            }
            Trouble::Stall { .. } | Trouble::PauseInSync { .. } => "stall",
            Trouble::Idle { .. } => "idle",
            Trouble::Pause { .. } => "pause",
            Trouble::SlowCommands { .. } => "slow-call",
            Trouble::Ramp { .. } => "dying-disk",
            Trouble::SlowMember { .. } => "slow-member",
            Trouble::BlockedPorts { .. } => "peer-ports-blocked",
            Trouble::DeadConnections { .. } => "dead-flows",
            Trouble::LostMajority { .. } => "no-majority",
            Trouble::BrokenLinks { shape: Shape::Star, .. } => "star",
            Trouble::BrokenLinks { .. } => "partial",
            Trouble::FlappingLinks { .. } => "flapping-link",
            Trouble::Distance { .. } => "distant",
            Trouble::RareSlowSyncs { .. } => "jitter",
        };

        match kill {
            None => name.into(),
            Some(Moment::During(_)) => format!("kill-in-{name}"),
            Some(Moment::After(_)) => format!("{name}-then-kill"),
        }
    }
}

impl Episode {
    pub(super) fn draw(random: &mut Random, n: usize) -> Episode {
        let trouble = Trouble::draw(random, n);
        Episode::around(trouble, random, n)
    }

    pub(super) fn draw_odd(random: &mut Random, n: usize) -> Episode {
        let trouble = Trouble::draw_odd(random, n);
        let episode = Episode::around(trouble, random, n);

        // Most bounds on the changes of the leader are tight only without a death.
        Episode { kill: episode.kill.filter(|_| random.one_in(2)), ..episode }
    }

    fn around(trouble: Trouble, random: &mut Random, n: usize) -> Episode {
        let clients = match trouble {
            Trouble::Idle { .. } => 0,
            _ => random.pick(&[0, 0, 1, 2, n, n]),
        };

        let moment = match random.below(12) {
            0..=5 => Moment::During(Span(random.below(trouble.duration()))),
            6..=10 => Moment::After(Span(magnitude(random, 10 * MS, 2 * SECOND))),
            _ => Moment::After(Span::draw(random, SECOND, 8 * SECOND, 90 * SECOND)),
        };
        let kill = random.one_in(2).then(|| Kill {
            victim: Target::draw(random, n),
            death: random.pick(&[Death::Killed, Death::Silent]),
            moment,
            down_for: random.one_in(4).then(|| Span(random.below(2 * SECOND))),
        });

        Episode { trouble, load: choose(random, n, clients), kill }
    }
}

/// So many of `n` members.
fn choose(random: &mut Random, n: usize, count: usize) -> Vec<usize> {
    let mut members: Vec<usize> = (0..n).collect();
    while members.len() > count {
        members.remove(random.below(members.len() as u64) as usize);
    }
    members
}
