//! Canaries: bugs that are made on purpose, to see whether the simulation finds them.
//!
//! A simulation that finds nothing may be one in which nothing happens. So each mistake of
//! [`canaries`] is made, one at a time, in the node or in the text of an algorithm, and has to be
//! found in one of a hundred seeds. And each kind of fault has one that shows by it, and not
//! without: [`of_kind`].
//!
//! ```text
//!     Canary ──► injected in the node, or a wrong text ──► campaign, seed by seed ──► Found: in how many seeds, and how
//! ```

pub mod texts;
pub mod wrong_axioms;

use heardof_algorithms::{
    Abd, LastVoting, OneThirdRule, PbftNormal, PhaseKing, Raft, StableLog, UniformVoting, newcomer,
    published,
};
use heardof_core::Set;
use heardof_core::describe::Described;
use heardof_core::trace::algorithm_name;
use heardof_node::faulty::Lie;
use heardof_node::injected_bug::{Bug, inject};
use heardof_sim::{Choices, Condition, FaultKind, Swarm, Tally, What, campaign};
use std::collections::BTreeMap;
use std::ops::Range;
use texts::{EarlyCommit, PrimaryCopy, Successors, Tosses, UniformVotingKeepsVote};

/// How many values a word has of which inputs and parameters are drawn.
const VALUES: usize = 3;

/// So many seeds at once; then it is asked whether that is enough.
const AT_ONCE: u64 = 20;

/// An algorithm, whatever its type.
#[derive(Clone, Debug)]
pub struct Algorithm {
    /// Its name.
    pub name: String,
    simulate: fn(Swarm, Range<u64>, usize) -> Tally,
}

impl Algorithm {
    fn of<P: Described>() -> Algorithm {
        Algorithm { name: algorithm_name::<P>(), simulate: simulate::<P> }
    }
}

fn simulate<P: Described>(mut swarm: Swarm, seeds: Range<u64>, threads: usize) -> Tally {
    let choices =
        Choices::<P>::with_lies(&swarm.sizes, VALUES, &[], Lie::ALL).with_progress(Condition::ALL);
    swarm.sizes.retain(|n| choices.of_size.get(n).is_some());
    campaign(&swarm, &choices, seeds, threads, &|_| true).0
}

/// Something wrong.
#[derive(Clone, Debug)]
pub struct Canary {
    /// What it is called.
    pub name: &'static str,
    /// What is wrong.
    pub says: &'static str,
    /// What runs.
    pub algorithm: Algorithm,
    /// What is injected in the node. `None`: nothing is, or the text is wrong.
    bug: Option<Bug>,
    /// How many instances a run has.
    slots: u64,
    /// The only number of processes, if the algorithm needs that many for a faulty member.
    size: Option<usize>,
    /// Whether the algorithm assumes synchrony.
    is_synchronous: bool,
    /// It is a belief: what counts are the runs outside of what is assumed.
    is_belief: bool,
}

/// In how many seeds something was found.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Found {
    /// Of so many.
    pub seeds: u64,
    /// In so many in any way.
    pub runs: u64,
    /// In so many in this way.
    pub by: BTreeMap<What, u64>,
}

impl Canary {
    /// Nothing wrong.
    fn nothing<P: Described>() -> Canary {
        let slots = Swarm::default().slots;
        Canary {
            name: "nothing",
            says: "No run may fail.",
            algorithm: Algorithm::of::<P>(),
            bug: None,
            slots,
            size: None,
            is_synchronous: false,
            is_belief: false,
        }
    }
    /// Nothing wrong, but one of `n` processes is faulty.
    fn tolerant<P: Described>(n: usize) -> Canary {
        Canary { size: Some(n), ..Canary::nothing::<P>() }
    }
    fn phase_king() -> Canary {
        Canary { is_synchronous: true, ..Canary::tolerant::<PhaseKing<u64>>(5) }
    }
    /// A long-lived algorithm, whose last instance tests progress.
    fn raft() -> Canary {
        Canary { slots: 1, ..Canary::nothing::<Raft<u64>>() }
    }
    /// A log of one process, which commits without a message and so without a sync.
    fn lone_log() -> Canary {
        Canary { slots: 1, size: Some(1), ..Canary::nothing::<StableLog<u64>>() }
    }
    fn injected(bug: Bug) -> Canary {
        let right = shows(bug);
        // A time-out that is too short affects all instances, and an instance that never decides is
        // slow to simulate.
        let slots = if bug == Bug::TimeoutFixed { 1 } else { right.slots };
        Canary { name: bug.name(), says: bug.says(), bug: Some(bug), slots, ..right }
    }
    /// Rounds right, algorithm wrong: it takes a rare run of an instance, and there are more of
    /// them where instances share the setting up.
    fn text<P: Described>(name: &'static str, says: &'static str) -> Canary {
        Canary { name, says, slots: 50, ..Canary::nothing::<P>() }
    }

    /// Runs these seeds until it was found often enough. One hunt at a time: what is injected is in
    /// every node of the program.
    pub fn hunt(&self, swarm: &Swarm, mut seeds: Range<u64>, enough: u64, threads: usize) -> Found {
        let mut found = Found::default();
        let sizes = self.size.map_or_else(|| swarm.sizes.clone(), |n| vec![n]);
        let swarm = Swarm {
            sizes,
            slots: self.slots,
            synchronous: swarm.synchronous || self.is_synchronous,
            ..swarm.clone()
        };
        inject(self.bug);
        while !seeds.is_empty() && found.runs < enough {
            let some = seeds.start..seeds.end.min(seeds.start + AT_ONCE);
            seeds.start = some.end;

            let tally = (self.algorithm.simulate)(swarm.clone(), some, threads);
            found.seeds += tally.runs;
            found.runs += if self.is_belief { tally.outside } else { tally.failed_runs };
            tally
                .failed
                .iter()
                .for_each(|(what, runs)| *found.by.entry(*what).or_default() += runs);
        }
        inject(None);
        found
    }
}

/// The right algorithm that shows a bug of the node.
fn shows(bug: Bug) -> Canary {
    match bug {
        Bug::LateCounts | Bug::EarlyCounts | Bug::DuplicateCounts | Bug::UpdateSkipped => {
            Canary::nothing::<OneThirdRule<u64>>()
        }
        Bug::DeadlineIgnored => Canary::nothing::<OneThirdRule<u64>>(),
        Bug::BlockIgnored | Bug::BlockExpires | Bug::WrongAnswer => {
            Canary::nothing::<UniformVoting<u64>>()
        }
        Bug::TimerLate
        | Bug::NeverAsks
        | Bug::FrameUnchecked
        | Bug::CoinForgotten
        | Bug::DebtsForgotten => Canary::nothing::<Tosses>(),
        Bug::SentBeforeSync | Bug::SyncExpires | Bug::LastBatchUnread => {
            Canary::nothing::<Tosses>()
        }
        Bug::BatchUnchecked | Bug::DamageIsTheEnd | Bug::FlipIsTorn => Canary::nothing::<Tosses>(),
        // The log has to grow long enough for a compaction.
        Bug::RenameUnsynced => Canary::nothing::<LastVoting<u64>>(),
        Bug::RoundEndsEarly => Canary::phase_king(),
        Bug::LiarSetsPace => Canary::tolerant::<PbftNormal<u64>>(4),
        Bug::HelperNeverPulls | Bug::OneDecisionRetires => Canary::tolerant::<EarlyCommit>(4),
        Bug::ValueUnlimited => Canary::tolerant::<PbftNormal<Set<u64>>>(4),
        Bug::IdUnchecked | Bug::ForgedValueStops => Canary::tolerant::<Successors>(4),
        Bug::RoundTripIgnored | Bug::NeverRelays | Bug::SyncSkipped | Bug::BarrierIgnored => {
            Canary::raft()
        }
        Bug::ReceiptAssumed | Bug::AckBeforeSync => Canary::lone_log(),
        Bug::CallReadAtOnce => Canary::nothing::<Abd>(),
        Bug::AnswerLeavesAtOnce | Bug::OldReplyCounts => Canary::nothing::<PrimaryCopy>(),
        _ => Canary::nothing::<LastVoting<u64>>(),
    }
}

/// The bugs of the node that show only under lasting limits of disks and links. `simulate` draws no
/// such limits, so `log-canaries` looks for these bugs.
pub const OF_RESOURCES: [Bug; 2] = [Bug::StallsIgnored, Bug::FlowUncontrolled];

/// The same for those that show only when these limits change.
pub const OF_AVAILABILITY: [Bug; 3] = [Bug::NeverProbes, Bug::SlowestSetsPace, Bug::DeadLinkKept];

/// The bugs of the node that only a runtime has. `runtime-canaries` looks for them beside a faulty
/// member.
pub const OF_RUNTIME: [Bug; 5] = [
    Bug::AdoptedVolatile,
    Bug::DecisionsUnsynced,
    Bug::ReachLimited,
    Bug::UnjoinedDropped,
    Bug::DeadLeaderAwaited,
];

/// All mistakes that `simulate` has to find.
pub fn canaries() -> Vec<Canary> {
    let texts = [
        Canary::text::<newcomer::OtrHalf<u64>>(
            "wrong-quorum",
            "More than n/2 are a quorum, where more than 2n/3 are needed.",
        ),
        Canary::text::<published::LastVotingAnyValue<u64>>(
            "any-value",
            "The coordinator proposes any estimate, not one with the latest timestamp.",
        ),
        Canary::text::<published::LastVotingForgetsTimestamp<u64>>(
            "timestamp-lost",
            "A process adopts a proposal without its timestamp.",
        ),
        Canary::text::<UniformVotingKeepsVote<u64>>(
            "vote-stays",
            "The vote of the last phase is not reset.",
        ),
    ];
    let of_others = [&OF_RESOURCES[..], &OF_AVAILABILITY, &OF_RUNTIME].concat();
    let bugs = Bug::ALL.iter().filter(|bug| !of_others.contains(bug));
    bugs.map(|bug| Canary::injected(*bug)).chain(texts).collect()
}

/// The right algorithms that they are shown with.
pub fn right() -> Vec<Canary> {
    vec![
        Canary::nothing::<OneThirdRule<u64>>(),
        Canary::nothing::<LastVoting<u64>>(),
        Canary::nothing::<UniformVoting<u64>>(),
        Canary::nothing::<Tosses>(),
        Canary::raft(),
        Canary::lone_log(),
        Canary::nothing::<Abd>(),
        Canary::nothing::<PrimaryCopy>(),
        Canary::phase_king(),
        Canary::tolerant::<PbftNormal<u64>>(4),
        Canary::tolerant::<EarlyCommit>(4),
        Canary::tolerant::<PbftNormal<Set<u64>>>(4),
        Canary::tolerant::<Successors>(4),
    ]
}

/// What one kind of fault finds.
#[derive(Clone, Debug)]
pub struct OfKind {
    /// The kind.
    pub kind: FaultKind,
    /// What it finds.
    pub canary: Canary,
    /// What happens besides, with the kind and without.
    pub besides: &'static [FaultKind],
}

impl OfKind {
    /// Looks for it until it is found often enough, and then in as many seeds without this kind of
    /// fault.
    pub fn hunt(&self, seeds: u64, enough: u64, threads: usize) -> [Found; 2] {
        let swarm =
            |allowed: Vec<FaultKind>| Swarm { allowed, synchronous: true, ..Swarm::default() };
        let with = self.canary.hunt(
            &swarm([self.besides, &[self.kind]].concat()),
            0..seeds,
            enough,
            threads,
        );
        let without =
            self.canary.hunt(&swarm(self.besides.to_vec()), 0..with.seeds, u64::MAX, threads);
        [with, without]
    }
}

/// The canary of a kind of fault.
pub fn of_kind(kind: FaultKind) -> OfKind {
    let canary = match kind {
        FaultKind::Loss
        | FaultKind::Overflow
        | FaultKind::Split
        | FaultKind::Isolate
        | FaultKind::Bridge
        | FaultKind::OneWay
        | FaultKind::Flap => Bug::NeverAsks,
        FaultKind::Delay
        | FaultKind::Reorder
        | FaultKind::Stale
        | FaultKind::Clog
        | FaultKind::Pause
        | FaultKind::Slow => Bug::LateCounts,
        FaultKind::Duplicate => Bug::DuplicateCounts,
        FaultKind::Corrupt => Bug::FrameUnchecked,
        FaultKind::Crash => Bug::DeadlineIgnored,
        FaultKind::Drift | FaultKind::Coalesce => Bug::TimerLate,
        FaultKind::Skew | FaultKind::JumpForward => Bug::TimerShort,
        FaultKind::JumpBack => Bug::TimeStands,
        FaultKind::Restart | FaultKind::RestartStorm => Bug::LastBatchUnread,
        FaultKind::Blackout => Bug::EndForgotten,
        FaultKind::SyncError => Bug::SentBeforeSync,
        FaultKind::TornWrite => Bug::TornBatchStays,
        FaultKind::SlowDisk | FaultKind::DiskFull => Bug::SyncExpires,
        FaultKind::BitRot => Bug::BatchUnchecked,
        FaultKind::Misdirected => Bug::DamageIsTheEnd,
        // Nothing needs to be injected: the disk breaks its promise, and that is noticed.
        FaultKind::LostSync | FaultKind::Rollback | FaultKind::TotalLoss => {
            let canary = Canary {
                name: "trust",
                says: "A process trusts its disk.",
                is_belief: true,
                ..Canary::nothing::<Tosses>()
            };
            return OfKind {
                kind,
                canary,
                besides: &[FaultKind::Restart, FaultKind::RestartStorm],
            };
        }
    };
    let besides: &[FaultKind] = match kind {
        FaultKind::Overflow => &[FaultKind::Clog, FaultKind::Delay],
        FaultKind::Skew
        | FaultKind::Drift
        | FaultKind::JumpForward
        | FaultKind::JumpBack
        | FaultKind::Coalesce => &[FaultKind::Loss],
        FaultKind::TornWrite
        | FaultKind::SlowDisk
        | FaultKind::DiskFull
        | FaultKind::BitRot
        | FaultKind::Misdirected => &[FaultKind::Restart],
        _ => &[],
    };
    OfKind { kind, canary: Canary::injected(canary), besides }
}
