//! Runs with faulty members and altered messages: what they cover, and that the slow replay agrees
//! with the oracle on them.

use crate::programs::program;
use heardof_algorithms::{Ate, PbftNormal, PhaseKing};
use heardof_core::describe::Described;
use heardof_core::machine::Native;
use heardof_core::program::TextProcess;
use heardof_core::trace::{Budget, Forgeries, Received, ReplayError, Replayer, What};
use heardof_core::{Pid, Process};
use heardof_node::faulty::Lie;
use heardof_sim::campaign::byzantine;
use heardof_sim::{Choices, Coverage, Swarm, Tally, campaign, judged, traces};

/// Runs of `n` processes whose only faults are lies.
fn swarm(n: usize) -> Swarm {
    Swarm { sizes: vec![n], slots: 4, allowed: vec![], synchronous: true }
}

fn simulated<P: Described>(n: usize, lies: &[Lie]) -> (Tally, Coverage) {
    program::<P>().in_force(|| {
        campaign(
            &swarm(n),
            &Choices::<TextProcess>::with_lies(&[n], 3, &[], lies),
            0..6,
            1,
            &|_| true,
        )
    })
}

#[test]
fn each_lie_is_told_by_itself_and_breaks_nothing() {
    for lie in Lie::OF_MEMBERS {
        let (tally, coverage) = simulated::<PhaseKing<u64>>(5, &[*lie]);
        assert_eq!(
            (tally.first, tally.outside, tally.excused),
            (Default::default(), 0, 0),
            "{lie}"
        );
        assert_eq!(
            (coverage.faulty_runs, coverage.runs_with_lie),
            (6, [(*lie, 6)].into()),
            "{lie}"
        );
        assert_eq!(tally.pairs, 6 * 4 * 4, "only the correct processes have to decide");
    }
}

#[test]
fn the_parameters_tolerate_as_many_faulty_members_as_possible() {
    for (n, f) in [(3, 0), (4, 1), (6, 1), (7, 2)] {
        let choices = Choices::<PbftNormal<u64>>::with_lies(&[n], 2, &[], Lie::ALL);
        for plan in (0..20).map(|seed| choices.plan(&swarm(n), seed)) {
            assert_eq!(
                (
                    byzantine(PbftNormal::<u64>::faults(&choices.task(&plan).parameters)),
                    choices.liars(&plan).members.len()
                ),
                (f, f)
            );
        }
    }
}

#[test]
fn a_finished_process_is_not_faulty() {
    for (tally, coverage) in [
        simulated::<PhaseKing<u64>>(5, &[]),
        simulated::<PhaseKing<u64>>(3, &[]),
        simulated::<PbftNormal<u64>>(3, &[]),
    ] {
        assert_eq!(
            (tally.failed_runs, coverage.violated, coverage.judged_rounds),
            (0, [].into(), tally.process_rounds)
        );
    }
}

/// Replays the first instance of some runs. Returns how many of them have a forged message in
/// round 0.
fn replayed<P: Described>(n: usize) -> usize {
    let machine = Native::<P>::new().expect("its text can be read");
    let one = |seed: u64| {
        let choices =
            Choices::<TextProcess>::with_lies(&[n], 3, &[], &[Lie::Twins, Lie::Forge, Lie::Alter]);
        let plan = choices.plan(&Swarm { slots: 1, ..swarm(n) }, seed);
        let (traces, _, forgeries) = traces(&plan, &choices, 0);
        let replay = |forgeries: &Forgeries| {
            Replayer::new(&machine)
                .with_claims(Budget::unlimited())
                .with_forgeries(forgeries)
                .run(&traces, traces[0].header.fingerprint)
        };
        let (found, quick) = (
            replay(&forgeries).expect("traces of one run"),
            judged(plan, &choices, &Default::default()),
        );
        assert_eq!(
            (found.replay.mismatches, found.replay.process_rounds as u64),
            (vec![], quick.outcome.findings[0].process_rounds)
        );
        assert!(
            quick.failures.is_empty() && found.claims.iter().all(|claim| claim.violated.is_none()),
            "seed {seed}"
        );

        let mut pairs = Pid::all(n).flat_map(|to| Pid::all(n).map(move |from| (to, from)));
        let Some((to, from)) = pairs.find(|(to, from)| forgeries.get(0, *to, *from).is_some())
        else {
            return false;
        };
        let mut changed = forgeries.clone();
        changed.insert(to, Received::new(0, from, "12345".into()));
        let first = replay(&changed).expect("traces of one run").replay.mismatches.remove(0);
        assert_eq!(
            (first.process, first.round, first.what),
            (to, 0, What::Message(from)),
            "seed {seed}"
        );
        match replay(&Forgeries::default()) {
            Ok(without) => assert!(
                forgeries.faulty().is_empty() && without.replay.mismatch_count > 0,
                "seed {seed}"
            ),
            Err(error) => {
                assert!(matches!(error, ReplayError::Missing { .. }), "seed {seed}: {error}")
            }
        }
        true
    };
    program::<P>().in_force(|| (0..12).filter(|seed| one(*seed)).count())
}

#[test]
fn runs_with_lies_replay_with_their_forgeries_and_only_with_them() {
    let counts = [replayed::<PhaseKing<u64>>(5), replayed::<Ate<u64>>(7)];
    assert!(counts.iter().all(|count| *count >= 3), "{counts:?} runs had a forged message");
}
