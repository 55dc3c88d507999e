//! Stored data and proof records identify an algorithm by hashes of its IR, so no release may
//! change them. A line of `identities.txt` has a file of the test data or `catalogue`, an algorithm
//! in it, and these hashes:
//!
//! ```text
//! catalogue abd FINGERPRINT DIGEST RECORD BEHAVIOUR
//! ```
//!
//! A line changes only together with its source. A failure prints the new lines.

use heardof_core::ir::Algorithm;
use heardof_core::ir::typed::Typed;
use heardof_core::value::digest_bytes;
use heardof_language::PROBLEMS;
use heardof_node::proof::{Record, Records};
use heardof_reader::CATALOGUE;
use heardof_test_support::{by_tier, twins};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

const PINNED: &str = include_str!("identities.txt");

fn hashes(algorithm: &Algorithm) -> [u64; 4] {
    let mut records = Records::default();
    records.insert(Record::new(algorithm, String::new()));
    let text = records.to_string();
    let identifies = |line: &&str| line.starts_with("digest ") || line.starts_with("generic ");
    let record = digest_bytes(String::from_iter(text.lines().filter(identifies)).as_bytes());

    let typed = Typed::new(algorithm).expect("the reader has typed it");
    [algorithm.fingerprint(), algorithm.digest(), record, heardof_net::behaviour(&typed)]
}

fn line(file: &str, name: &str, algorithm: &Algorithm) -> String {
    let hashes = hashes(algorithm).map(|hash| format!("{hash:016x}"));
    format!("{file} {name} {}", hashes.join(" "))
}

fn lines(file: &str) -> Vec<String> {
    if file == "catalogue" {
        let registry = heardof_catalogue::registry();
        let entries = registry.entries().iter();
        return entries.map(|entry| line(file, &entry.name, entry.machine.algorithm())).collect();
    }

    let load = |path: &Path| match path.strip_prefix(CATALOGUE) {
        Ok(module) => fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join("../src").join(module)),
        Err(_) => fs::read(path),
    };
    let reading = heardof_reader::read(&twins::file(file).unwrap(), &load, PROBLEMS).unwrap();
    let algorithms = reading.algorithms.iter().map(|read| &read.algorithm);
    algorithms.map(|algorithm| line(file, &algorithm.name, algorithm)).collect()
}

fn file_of(line: &str) -> &str {
    line.split(' ').next().expect("a split has a first part")
}

#[test]
#[ignore = "slow"]
fn identities_are_pinned() {
    let files = BTreeSet::from_iter(PINNED.lines().map(file_of));
    assert!(files.len() > 400, "only {} files are pinned", files.len());

    // The catalogue comes first, so every sample has it.
    let mut changed = vec![];
    for name in files.into_iter().step_by(by_tier(4, 1)) {
        let actual = lines(name);
        if !actual.iter().eq(PINNED.lines().filter(|line| file_of(line) == name)) {
            changed.push(format!("{name}:\n{}", actual.join("\n")));
        }
    }
    assert!(changed.is_empty(), "these files have other identities:\n{}", changed.join("\n"));
}
