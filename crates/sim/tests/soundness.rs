//! Nothing true is refuted, and what is false shows: small texts of `testdata/soundness`,
//! and what is right of their simulated runs.

use crate::after_one;
use crate::in_step;
use crate::kernel;
use crate::l1_halted_leaves_too_few;
use crate::may_stay_silent;
use crate::programs::program;
use crate::ticket;
use heardof_algorithms::published::LastVotingDeafFollowers;
use heardof_core::describe::Described;
use heardof_core::program::TextProcess;
use heardof_sim::{Choices, Failure, FaultKind, Plan, Swarm, What, campaign};
use heardof_test_support::by_tier;

/// How runs with these faults fail, in the order of [`What`].
fn fails<P: Described>(allowed: &[FaultKind]) -> Vec<What> {
    let swarm = Swarm { allowed: allowed.to_vec(), ..Swarm::default() };
    let tally = program::<P>().in_force(|| {
        campaign(
            &swarm,
            &Choices::<TextProcess>::all(&swarm.sizes, 2).heeding_text().with_rounds(4),
            0..by_tier(50, 200),
            1,
            &|_| true,
        )
        .0
    });
    assert!(
        allowed.iter().all(|kind| tally.fired.times(*kind) > 0),
        "a fault that never fires shows nothing"
    );
    assert_eq!(tally.failed.is_empty(), tally.first.is_empty());
    tally.failed.into_keys().collect()
}

#[test]
#[ignore = "slow"]
fn who_is_gone_is_no_counterexample() {
    for faults in [
        &[FaultKind::Crash][..],
        &[FaultKind::Loss],
        &[FaultKind::Crash, FaultKind::Restart, FaultKind::Loss],
    ] {
        assert_eq!(fails::<after_one::AfterOne>(faults), [], "after one round, {faults:?}");
        assert_eq!(fails::<kernel::Kernel>(faults), [], "the kernel, {faults:?}");
        assert_eq!(fails::<in_step::InStep>(faults), [], "in step, {faults:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_text_without_termination_promises_no_decision() {
    assert_eq!(fails::<may_stay_silent::MayStaySilent>(&[FaultKind::Loss]), []);
}

#[test]
#[ignore = "slow"]
fn who_is_left_by_those_that_halted_is_undecided() {
    assert_eq!(
        fails::<l1_halted_leaves_too_few::L1HaltedLeavesTooFew>(&[FaultKind::Loss]),
        [What::Undecided]
    );
}

/// Outputs that are not the same for all are not passed on, though the text does not forbid it.
#[test]
#[ignore = "slow"]
fn each_process_draws_its_own_ticket() {
    assert_eq!(fails::<ticket::Ticket>(&[FaultKind::Loss]), []);
}

/// The published liveness predicate of LastVoting allows followers to hear nothing, so an undecided
/// one misses the bound.
#[test]
#[ignore = "slow"]
fn a_bound_that_does_not_hold_is_missed() {
    let swarm = Swarm::default();
    let run =
        || campaign(&swarm, &Choices::<TextProcess>::all(&swarm.sizes, 2), 0..200, 1, &|_| true).0;
    let tally = program::<LastVotingDeafFollowers<u64>>().in_force(run);
    let missed = |(_, failures): &(Plan, Vec<Failure>)| {
        failures.iter().any(|f| f.says.contains("good phases"))
    };
    assert!(tally.first.values().any(missed), "{:?}", tally.first);
}

#[test]
fn an_instance_that_has_halted_does_not_start_again() {
    assert_eq!(
        fails::<crate::halts_undecided::HaltsUndecided>(&[FaultKind::Loss, FaultKind::Restart]),
        []
    );
}

#[test]
fn sizes_without_admissible_inputs_are_left_out() {
    let sizes = program::<crate::no_inputs::NoInputs>()
        .in_force(|| Choices::<TextProcess>::all(&[1, 2, 3], 2).of_size.len());
    assert_eq!(sizes, 0);
}

#[test]
#[ignore = "slow"]
fn a_property_without_a_result_does_not_hold() {
    assert_eq!(
        fails::<crate::undefined_claim::UndefinedClaim>(&[FaultKind::Loss]),
        [What::Property]
    );
}
