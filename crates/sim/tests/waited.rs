//! Regression runs in which a process could wait for ever. Each has to end.

use crate::programs::program;
use heardof_algorithms::{PbftNormal, Raft, SlotVoting, StableLog, UniformVoting, Ute};
use heardof_core::describe::Described;
use heardof_core::program::TextProcess;
use heardof_sim::{Choices, Condition, FaultKind, FaultPlan, Plan, Swarm, judged};

/// Runs a plan with these shares of faults, in thousandths.
fn ends<P: Described>(faults: &[(FaultKind, u32)], plan: Plan) {
    let weather = faults
        .iter()
        .fold(FaultPlan::default(), |weather, (kind, share)| weather.with(*kind, *share));
    program::<P>().in_force(|| {
        let judged = judged::<TextProcess>(
            Plan { weather, ..plan },
            &Choices::all(&[2, 3, 7], 3),
            &Default::default(),
        );
        assert!(judged.failures.is_empty(), "{}: {:?}", judged.plan, judged.failures);
        assert!(
            judged.excused.is_none() && judged.outcome.undecided.is_empty(),
            "{}: nobody has an excuse",
            judged.plan
        );
    });
}

fn plan(seed: u64, n: usize, slots: u64) -> Plan {
    Plan {
        seed,
        n,
        slots,
        hostile: true,
        durable: true,
        weather: FaultPlan::default(),
        stormy: 123_750_000,
        grace: 0,
        timeout: 10_000_000,
        burst: 1,
        turn: 1,
        remembers: 48,
    }
}

#[test]
fn two_who_begin_each_phase_a_time_out_apart() {
    ends::<SlotVoting<u64>>(&[], plan(349, 2, 1));
}

#[test]
fn one_that_misses_a_message_of_somebody_who_has_finished() {
    let plan =
        Plan { stormy: 69_375_000, timeout: 500_000, burst: 17, turn: 125_000, ..plan(196, 7, 35) };
    ends::<Ute<u64>>(&[(FaultKind::Loss, 273)], plan);
}

#[test]
fn five_who_need_the_messages_of_two_that_have_decided() {
    let plan = Plan {
        hostile: false,
        stormy: 180_000_000,
        timeout: 5_000_000,
        burst: 6,
        turn: 250_000,
        ..plan(284, 7, 20)
    };
    ends::<PbftNormal<u64>>(
        &[(FaultKind::Loss, 369), (FaultKind::Drift, 825), (FaultKind::SyncError, 9)],
        plan,
    );
}

#[test]
fn some_who_never_heard_the_sender() {
    let plan = Plan {
        hostile: false,
        durable: false,
        stormy: 650_000_000,
        timeout: 50_000_000,
        burst: 6,
        turn: 2_500_000,
        ..plan(695, 7, 2)
    };
    ends::<PbftNormal<u64>>(
        &[
            (FaultKind::Loss, 671),
            (FaultKind::Pause, 397),
            (FaultKind::Drift, 225),
            (FaultKind::Coalesce, 836),
        ],
        plan,
    );
}

/// The faults end after a thousand events, while a process with a write under way stays paused for
/// far longer than the run tolerates silence.
#[test]
fn one_that_is_paused_when_a_long_storm_is_over() {
    for seed in [22, 25, 26, 55] {
        let plan = Plan {
            stormy: 1_200_000_000,
            timeout: 500_000,
            turn: 125_000,
            remembers: 60,
            ..plan(seed, 3, 60)
        };
        ends::<UniformVoting<u64>>(&[(FaultKind::Loss, 500), (FaultKind::Pause, 400)], plan);
    }
}

/// The run of `heardof simulate --seed SEED --instances 1 --rounds 5`, which has four members.
fn commits<P: Described>(seed: u64) {
    let plan = Swarm { slots: 1, ..Swarm::default() }.plan(seed);
    assert_eq!(plan.n, 4, "the seed stands for another run now");

    program::<P>().in_force(|| {
        let choices =
            Choices::all(&[4], 3).with_progress(Condition::ALL).heeding_text().with_rounds(5);
        let judged = judged::<TextProcess>(plan, &choices, &Default::default());
        assert!(judged.failures.is_empty(), "{}: {:?}", judged.plan, judged.failures);
    });
}

/// It reaches no deadline, because the candidate gives up first and makes it catch up.
#[test]
#[ignore = "slow"]
fn a_voter_that_waits_for_a_dead_member() {
    commits::<StableLog<u64>>(973);
}

/// Its votes are late only once in a rotation of the coordinators.
#[test]
#[ignore = "slow"]
fn a_candidate_that_opens_each_of_its_terms_early() {
    commits::<Raft<u64>>(192);
}
