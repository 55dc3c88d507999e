//! The name of every condition has a topic, and prints back as it is stored.

use crate::verdicts::sources;
use heardof_core::ir::Algorithm;
use heardof_prove::lower::lower;
use heardof_prove::name::Name;
use std::fs;
use std::path::Path;
use std::time::Duration;

const PROBLEMS: &str = include_str!("../../../../crates/language/src/problems.rs");

/// Returns how many names the algorithm has.
fn assert_names(algorithm: &Algorithm) -> usize {
    let conditions = lower(algorithm, Duration::MAX).problem.conditions;
    for condition in &conditions {
        let printed = Name::parse(&condition.name).map(|name| name.to_string());
        assert_eq!(printed.as_ref(), Some(&condition.name), "{}", algorithm.name);
    }
    conditions.len()
}

#[test]
#[ignore = "slow"]
fn names_of_the_catalogue_print_back() {
    let registry = heardof_catalogue::registry();
    let count: usize = registry.right().map(|entry| assert_names(entry.machine.algorithm())).sum();
    assert!(count > 2000, "{count}");
}

#[test]
#[ignore = "slow"]
fn names_of_unusual_sources_print_back() {
    let mut count = 0;
    for file in sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata/verdicts")) {
        let reading = heardof_reader::read(&file, &|path| fs::read(path), PROBLEMS);
        let algorithms = reading.expect("the file is readable").algorithms;
        count += algorithms.iter().map(|read| assert_names(&read.algorithm)).sum::<usize>();
    }
    assert!(count > 500, "{count}");
}
