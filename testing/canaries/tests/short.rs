//! A short search: every canary is found, every kind of fault finds only its own canary, and no run
//! fails without a bug.

use heardof_canaries::{canaries, of_kind, right};
use heardof_sim::{FaultKind, Swarm};

/// A bug that one seed in a hundred finds is missed here once in 20 000 times.
const SEEDS: u64 = 1000;

/// One test, for what is injected is in every node of the program.
#[test]
fn canaries_are_found() {
    for right in right() {
        let found = right.hunt(&Swarm::default(), 0..300, 1, 2);
        assert_eq!(found.runs, 0, "{}: {found:?}", right.algorithm.name);
    }
    let mut alive = vec![];
    for canary in canaries() {
        let found = canary.hunt(&Swarm::default(), 0..SEEDS, 1, 2);
        alive.extend((found.runs == 0).then_some(canary.name));
    }
    for kind in FaultKind::ALL {
        let [with, without] = of_kind(kind).hunt(SEEDS, 1, 2);
        alive.extend((with.runs == 0 || 4 * without.runs > with.runs).then_some(kind.name()));
    }
    let again = "cargo run --release --manifest-path testing/canaries/Cargo.toml -- --seeds 1000";
    assert!(
        alive.is_empty(),
        "not found, or found for another reason; {again} {}",
        alive.join(" ")
    );
}
