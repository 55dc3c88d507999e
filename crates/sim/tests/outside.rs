//! Runs in which a network that was not as assumed was taken for a mistake of the algorithm.

use crate::programs::program;
use heardof_algorithms::{FloodMin, FloodSet};
use heardof_core::Set;
use heardof_core::describe::Described;
use heardof_core::program::TextProcess;
use heardof_sim::{Choices, Swarm, judged};

/// A process that crashed for good had just told its application a decision, and that round was not
/// recorded.
fn is_outside<P: Described>(seed: u64) {
    program::<P>().in_force(|| {
        let mut swarm = Swarm { synchronous: true, ..Swarm::default() };
        let choices = Choices::<TextProcess>::all(&swarm.sizes, 3);
        swarm.sizes.retain(|n| choices.of_size.get(n).is_some());
        let judged = judged(swarm.plan(seed), &choices, &Default::default());
        assert_eq!((judged.outside, judged.failures), (vec!["crashes"], vec![]), "{}", judged.plan);
    });
}

#[test]
fn who_crashes_when_it_decides_has_heard_what_it_heard() {
    is_outside::<FloodMin<u64>>(5816);
    is_outside::<FloodSet<Set<u64>>>(2244);
}
