//! The models of `comparisons/tlc` have as many states as TLC finds in their TLA+ versions.

use heardof_check::{Options, check};
use heardof_core::Program;
use std::path::Path;

const PROBLEMS: &str = include_str!("../../language/src/problems.rs");

#[test]
fn states_are_those_that_tlc_counts() {
    for (name, n, states) in [("last_voting", 3, 11_214), ("replicated_log", 4, 27_840)] {
        let path =
            Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../comparisons/tlc/{name}.rs"));
        let reading =
            heardof_reader::read(&path, &|path: &Path| std::fs::read(path), PROBLEMS).expect(name);
        let program = Program::new(&reading.algorithms[0].algorithm).expect(name);
        let options =
            Options { n: Some(n..=n), phases: Some(2), reduce: false, ..Options::default() };
        let report = check(&program, &options, &|_| {}).expect(name);
        assert_eq!((report.holds(), report.figures[0].states), (true, states), "{name}");
    }
}
