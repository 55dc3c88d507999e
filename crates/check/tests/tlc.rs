//! The models of `comparisons/compare.sh` have as many states as TLC finds in their TLA+ versions.
//!
//! If an edit of `algorithms/src/raft.rs` changes its count, `comparisons/tlc/Raft.tla` and
//! `comparisons/stateright` need the same edit.

use heardof_check::{Options, Values, check};
use heardof_core::Program;
use std::path::Path;

const PROBLEMS: &str = include_str!("../../language/src/problems.rs");

#[test]
fn states_are_those_that_tlc_counts() {
    for (file, n, phases, values, states) in [
        ("comparisons/tlc/last_voting.rs", 3, 2, 2, 11_214),
        ("comparisons/tlc/replicated_log.rs", 4, 2, 2, 27_840),
        ("algorithms/src/raft.rs", 3, 3, 1, 11_791),
    ] {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(file);
        let reading =
            heardof_reader::read(&path, &|path: &Path| std::fs::read(path), PROBLEMS).expect(file);
        let program = Program::new(&reading.algorithms[0].algorithm).expect(file);
        let options = Options {
            n: Some(n..=n),
            phases: Some(phases),
            values: Values::Fixed(values),
            reduce: false,
            liveness: false,
            ..Options::default()
        };

        let report = check(&program, &options, &|_| {}).expect(file);
        assert_eq!((report.holds(), report.figures[0].states), (true, states), "{file}");
    }
}
