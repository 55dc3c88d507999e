//! The kinds of faults, each with an adjustable rate.

use crate::chance::Chance;
use std::fmt;

/// A millisecond, in nanoseconds.
pub const MS: u64 = 1_000_000;

macro_rules! kinds {
    ($($(#[doc = $doc:literal])* $kind:ident $name:literal $most:literal,)*) => {
        /// A kind of fault.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum FaultKind { $($(#[doc = $doc])* $kind,)* }
        impl FaultKind {
            /// All of them.
            pub const ALL: [FaultKind; [$($most),*].len()] = [$(FaultKind::$kind),*];
            /// What it is called on the command line.
            pub fn name(self) -> &'static str {
                match self { $(FaultKind::$kind => $name),* }
            }
            /// What it does.
            pub fn says(self) -> &'static str {
                match self { $(FaultKind::$kind => concat!($($doc),*).trim_ascii_start(),)* }
            }
            /// The largest share, in thousandths, that the swarm draws.
            fn most(self) -> u32 {
                match self { $(FaultKind::$kind => $most),* }
            }
        }
    };
}

kinds! {
    /// A message is lost.
    Loss "loss" 700,
    /// A frame takes up to four round time-outs.
    Delay "delay" 300,
    /// A frame is overtaken by those sent up to a round time-out after it.
    Reorder "reorder" 500,
    /// A frame arrives twice.
    Duplicate "duplicate" 300,
    /// A frame arrives again, up to two seconds later.
    Stale "stale" 100,
    /// One bit of a frame is flipped.
    Corrupt "corrupt" 100,
    /// All frames of a link wait, and then arrive at once.
    Clog "clog" 400,
    /// A link holds few frames; more are dropped.
    Overflow "overflow" 300,
    /// The processes are in two parts that do not hear each other.
    Split "split" 400,
    /// One process is cut off from all others, in both directions.
    Isolate "isolate" 400,
    /// The processes are split into two parts, and one process is connected to both.
    Bridge "bridge" 300,
    /// One process hears another, but not the other way round.
    OneWay "one-way" 400,
    /// A link comes and goes every few milliseconds.
    Flap "flap" 300,
    /// A process crashes and never restarts.
    Crash "crash" 300,
    /// A process crashes and recovers from its disk.
    Restart "restart" 600,
    /// A process crashes again and again.
    RestartStorm "restart-storm" 300,
    /// All processes crash at once, and come back one after the other.
    Blackout "blackout" 600,
    /// A process pauses, and then handles all queued events.
    Pause "pause" 400,
    /// A process is slow to handle each event.
    Slow "slow" 300,
    /// A clock is off by up to an hour.
    Skew "skew" 1000,
    /// A clock goes up to a fifth too fast or too slow, and timers do not.
    Drift "drift" 1000,
    /// A clock jumps ahead by up to an hour.
    JumpForward "jump-forward" 200,
    /// A clock jumps back by up to an hour.
    JumpBack "jump-back" 400,
    /// Timers fire only every 20 ms.
    Coalesce "coalesce" 1000,
    /// A crash leaves part of what was being written.
    TornWrite "torn-write" 1000,
    /// A write takes up to ten round time-outs.
    SlowDisk "slow-disk" 800,
    /// A disk is full for a while.
    DiskFull "disk-full" 900,
    /// A sync fails: the process stops itself, and is restarted.
    SyncError "sync-error" 10,
    /// A sync reports success, but the data is not durable.
    LostSync "lost-sync" 300,
    /// One bit of a file is flipped while its process is down.
    BitRot "bit-rot" 200,
    /// A sector of a file is where another one should be.
    Misdirected "misdirected" 700,
    /// A process that comes back finds an older state of its disk.
    Rollback "rollback" 100,
    /// A process that comes back finds an empty disk.
    TotalLoss "total-loss" 100,
}

/// The kinds that only a process with a disk can survive, or that happen to disks.
pub const OF_DISKS: [FaultKind; 12] = [
    FaultKind::Restart,
    FaultKind::RestartStorm,
    FaultKind::Blackout,
    FaultKind::TornWrite,
    FaultKind::SlowDisk,
    FaultKind::DiskFull,
    FaultKind::SyncError,
    FaultKind::LostSync,
    FaultKind::BitRot,
    FaultKind::Misdirected,
    FaultKind::Rollback,
    FaultKind::TotalLoss,
];

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl FaultKind {
    /// Whether it is something of links that lasts.
    pub(crate) fn is_of_links(self) -> bool {
        matches!(
            self,
            FaultKind::Clog
                | FaultKind::Split
                | FaultKind::Isolate
                | FaultKind::Bridge
                | FaultKind::OneWay
                | FaultKind::Flap
        )
    }
    /// The kind with this name.
    pub fn named(name: &str) -> Option<FaultKind> {
        FaultKind::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

/// Which faults there are in a run, and how many: for each kind a share in thousandths, 0 where
/// there are none.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FaultPlan([u32; FaultKind::ALL.len()]);

impl Default for FaultPlan {
    /// Nothing goes wrong.
    fn default() -> FaultPlan {
        FaultPlan([0; FaultKind::ALL.len()])
    }
}

impl FaultPlan {
    /// A random part of the kinds that are allowed, each with a random share.
    pub fn swarm(chance: &mut Chance, allowed: &[FaultKind]) -> FaultPlan {
        let mut weather = FaultPlan::default();
        // Some runs have few faults, some nearly all of them.
        let density = 100 + chance.below(600) as u32;
        for kind in FaultKind::ALL {
            let (is_on, share) =
                (chance.permille(density), 1 + chance.below(u64::from(kind.most())) as u32);
            if is_on && allowed.contains(&kind) {
                weather.0[kind as usize] = share;
            }
        }
        weather
    }
    /// The share of a kind.
    pub fn share(&self, kind: FaultKind) -> u32 {
        self.0[kind as usize]
    }
    /// The same with this share of a kind.
    #[must_use]
    pub fn with(mut self, kind: FaultKind, share: u32) -> FaultPlan {
        self.0[kind as usize] = share.min(1000);
        self
    }
    /// The kinds that there are.
    pub fn kinds(&self) -> impl Iterator<Item = FaultKind> + '_ {
        FaultKind::ALL.into_iter().filter(|kind| self.share(*kind) > 0)
    }
}

impl fmt::Display for FaultPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts: Vec<String> =
            self.kinds().map(|kind| format!("{kind} {}‰", self.share(kind))).collect();
        f.write_str(if parts.is_empty() { "none".into() } else { parts.join(", ") }.as_str())
    }
}

/// The random faults of one network or disk. Each kind has its own random sequence, so removing one
/// kind leaves the others unchanged.
#[derive(Debug)]
pub(crate) struct RandomFaults {
    weather: FaultPlan,
    chances: Vec<Chance>,
}

impl RandomFaults {
    /// `name` and the numbers after it, one for each kind, name the sequences.
    pub(crate) fn of(seed: u64, name: u64, weather: &FaultPlan) -> RandomFaults {
        let chances =
            FaultKind::ALL.iter().map(|kind| Chance::of(seed, name + *kind as u64)).collect();
        RandomFaults { weather: weather.clone(), chances }
    }
    /// From now on nothing fires.
    pub(crate) fn heal(&mut self) {
        self.weather = FaultPlan::default();
    }
    /// The share of a kind.
    pub(crate) fn share(&self, kind: FaultKind) -> u32 {
        self.weather.share(kind)
    }
    /// The sequence of a kind.
    pub(crate) fn chance(&mut self, kind: FaultKind) -> &mut Chance {
        &mut self.chances[kind as usize]
    }
    /// Whether it fires now, which is counted.
    pub(crate) fn fires(&mut self, kind: FaultKind, fired: &mut Fired) -> bool {
        let share = self.share(kind);
        let fires = share > 0 && self.chance(kind).permille(share);
        if fires {
            fired.count(kind);
        }
        fires
    }
}

/// How often each kind of fault fired.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fired([u64; FaultKind::ALL.len()]);

impl Default for Fired {
    fn default() -> Fired {
        Fired([0; FaultKind::ALL.len()])
    }
}

impl Fired {
    /// It has fired once more.
    pub fn count(&mut self, kind: FaultKind) {
        self.0[kind as usize] += 1;
    }
    /// How often.
    pub fn times(&self, kind: FaultKind) -> u64 {
        self.0[kind as usize]
    }
    /// Adds those of another run.
    pub fn add(&mut self, other: &Fired) {
        self.0.iter_mut().zip(&other.0).for_each(|(a, b)| *a += b);
    }
}

/// An interval during which a fault affects some processes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Window {
    /// The kind of fault.
    pub kind: FaultKind,
    /// From when, in nanoseconds of virtual time.
    pub from: u64,
    /// Until when.
    pub until: u64,
    /// Two processes, or the first one only, or the one on the bridge.
    pub pair: [usize; 2],
    /// The members of the first part, by process.
    pub part: Vec<bool>,
}

impl Window {
    /// Whether a frame sent now from one process to another does not arrive.
    pub fn cuts(&self, now: u64, from: usize, to: usize) -> bool {
        if !self.covers(now) {
            return false;
        }
        let [a, b] = self.pair;
        let apart = self.part[from] != self.part[to];
        match self.kind {
            FaultKind::Split => apart,
            FaultKind::Bridge => apart && from != a && to != a,
            FaultKind::Isolate => from == a || to == a,
            FaultKind::OneWay => (from, to) == (a, b),
            FaultKind::Flap => (from, to) == (a, b) && (now / (3 * MS)).is_multiple_of(2),
            _ => false,
        }
    }
    /// Whether it is a fault of this kind that affects `p` at `now`.
    pub fn is_of(&self, kind: FaultKind, p: usize, now: u64) -> bool {
        self.kind == kind && self.pair[0] == p && self.covers(now)
    }
    /// Whether the interval contains `now`.
    pub fn covers(&self, now: u64) -> bool {
        (self.from..self.until).contains(&now)
    }
}

/// The kinds that last for a while.
const LASTING: [FaultKind; 11] = [
    FaultKind::Clog,
    FaultKind::Split,
    FaultKind::Isolate,
    FaultKind::Bridge,
    FaultKind::OneWay,
    FaultKind::Flap,
    FaultKind::Pause,
    FaultKind::Slow,
    FaultKind::RestartStorm,
    FaultKind::SlowDisk,
    FaultKind::DiskFull,
];

/// The intervals of lasting faults in a run of n processes, up to the time `end`. A larger share
/// covers more of the time.
pub fn windows(weather: &FaultPlan, seed: u64, n: usize, end: u64) -> Vec<Window> {
    let mut windows = vec![];
    for kind in LASTING.into_iter().filter(|kind| weather.share(*kind) > 0) {
        let mut chance = Chance::of(seed, 1000 + kind as u64);
        let share = u64::from(weather.share(kind));
        let mut now = 0;
        loop {
            let lasts = chance.between(5 * MS, 400 * MS);
            now += chance.below(2 * lasts * (1000 - share) / share.max(1) + 1);
            if now >= end {
                break;
            }
            let a = chance.below(n as u64) as usize;
            let b = (a + 1 + chance.below(n.saturating_sub(1).max(1) as u64) as usize) % n;
            let part = (0..n).map(|_| chance.permille(500)).collect();
            windows.push(Window {
                kind,
                from: now,
                until: (now + lasts).min(end),
                pair: [a, b],
                part,
            });
            now += lasts;
        }
    }
    windows
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_has_a_name_of_its_own_and_an_explanation() {
        for kind in FaultKind::ALL {
            assert_eq!(FaultKind::named(kind.name()), Some(kind));
            assert!(kind.says().ends_with('.'), "{kind}");
        }
        assert_eq!(FaultKind::named("rain"), None);
    }

    #[test]
    fn the_swarm_draws_every_kind_alone_and_together() {
        let weathers: Vec<FaultPlan> = (0..2000)
            .map(|seed| FaultPlan::swarm(&mut Chance::of(seed, 0), &FaultKind::ALL))
            .collect();
        for a in FaultKind::ALL {
            for b in FaultKind::ALL {
                assert!(weathers.iter().any(|w| w.share(a) > 0 && w.share(b) > 0), "{a} and {b}");
                assert!(
                    a == b || weathers.iter().any(|w| w.share(a) > 0 && w.share(b) == 0),
                    "{a} without {b}"
                );
            }
        }
        let few = FaultPlan::swarm(&mut Chance::of(3, 0), &[FaultKind::Loss]);
        assert!(few.kinds().all(|kind| kind == FaultKind::Loss));
    }

    #[test]
    fn windows_cut_what_they_say() {
        let window = |kind| Window {
            kind,
            from: 10,
            until: 20,
            pair: [0, 2],
            part: vec![true, false, true],
        };
        let cut = |kind, now| -> Vec<(usize, usize)> {
            let pairs = (0..3).flat_map(|a| (0..3).map(move |b| (a, b))).filter(|(a, b)| a != b);
            pairs.filter(|(a, b)| window(kind).cuts(now, *a, *b)).collect()
        };
        assert_eq!(cut(FaultKind::Split, 10), [(0, 1), (1, 0), (1, 2), (2, 1)]);
        assert_eq!(cut(FaultKind::Bridge, 10), [(1, 2), (2, 1)]);
        assert_eq!(cut(FaultKind::Isolate, 19), [(0, 1), (0, 2), (1, 0), (2, 0)]);
        assert_eq!(cut(FaultKind::OneWay, 10), [(0, 2)]);
        assert_eq!((cut(FaultKind::Split, 9), cut(FaultKind::Split, 20)), (vec![], vec![]));
    }

    #[test]
    fn windows_last_as_long_as_their_share_says() {
        let end = 1_000_000 * MS;
        for share in [100, 500] {
            let found = windows(&FaultPlan::default().with(FaultKind::Split, share), 5, 3, end);
            let lasts: u64 = found.iter().map(|w| w.until - w.from).sum();
            let found = lasts * 1000 / end;
            assert!(
                (u64::from(share) * 8 / 10..u64::from(share) * 12 / 10).contains(&found),
                "{share}: {found}"
            );
        }
        assert_eq!(windows(&FaultPlan::default(), 5, 3, end), []);
    }
}
