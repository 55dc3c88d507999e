//! A node runs compiled components as it runs the generated code.

use crate::programs::program;
use heardof_algorithms::{ConsensusCommit, VectorVoting};
use heardof_core::describe::Described;
use heardof_core::program::TextProcess;
use heardof_core::trace::replay;
use heardof_sim::{Choices, Swarm, traces};

/// Replays simulated runs of compiled nodes on the evaluator, and counts their process-rounds.
fn replayed<P: Described>() -> usize {
    let swarm = Swarm { slots: 4, sizes: vec![3, 4], ..Swarm::default() };
    let choices = Choices::<P>::all(&swarm.sizes, 2);
    let one = |seed| {
        let (traces, ..) = traces(&swarm.plan(seed), &choices, 2);
        let fingerprint = traces[0].header.fingerprint;
        let found = program::<P>().in_force(|| replay::<TextProcess>(&traces, fingerprint));
        let found = found.unwrap_or_else(|why| panic!("seed {seed}: {why}"));
        assert_eq!(found.mismatches, [], "seed {seed}");
        found.process_rounds
    };
    (0..20).map(one).sum()
}

#[test]
#[ignore = "slow"]
fn the_evaluator_replays_compiled_components() {
    assert!(replayed::<ConsensusCommit>() > 100);
    assert!(replayed::<VectorVoting<u64>>() > 100);
}
