//! The commands that README.md and the book show are run with the program of this build, and print
//! what is shown.
//!
//! `mod.rs` says how a document is written. To see a failure by itself, run the command it names.

use super::markdown::{blocks, documents};
use super::session::Session;
use heardof_test_support::by_tier;
use std::path::PathBuf;

const STARTED: &str = "crates/store/tests/service/ starts three of them, and speaks to them";

/// What is shown and not run here, and why. What is neither run nor in this list is a failure, and
/// so is an entry that nothing shows.
const SKIPPED: [(&str, &str); 12] = [
    ("heardof-store --certify certificates --config heardof-store.toml --days 365", STARTED),
    ("heardof-store --config heardof-store.toml --id 1", STARTED),
    ("redis-cli --tls --cacert certificates/ca.pem --askpass -h db2 -p 6380 ping", STARTED),
    ("curl http://127.0.0.1:6380/metrics", STARTED),
    ("heardof-store --members db1:6380", STARTED),
    ("heardof-store --members db1:6380 --remove c", STARTED),
    ("heardof-store --join db1:6380 --peers d=db4:7100 --clients db4:6380 --storage data", STARTED),
    (
        "heardof explore raft",
        "it serves until it is interrupted; tests/program/explore starts it, and uses its page",
    ),
    ("cargo test", "`.ci/run` calls it"),
    (
        "cargo run --profile production -p heardof-log -F examples --example workload",
        "it measures, and its build takes minutes",
    ),
    (
        "cargo run --release --manifest-path benches/peers/Cargo.toml",
        "it measures for minutes, and needs an idle machine",
    ),
    (
        "cargo run --release --manifest-path testing/canaries/Cargo.toml -- --seeds 4000",
        "it takes minutes; the crate has a short version as its test",
    ),
];

/// `heardof ..` and `cargo run -- ..` as the program and its words, unless the command is
/// skipped.
fn program(line: &str) -> Option<(PathBuf, Vec<String>)> {
    let line = line.split(" #").next().unwrap_or_default().trim();
    let words = line.strip_prefix("heardof ").or_else(|| line.strip_prefix("cargo run -- "))?;
    (!is_skipped(line)).then(|| {
        (env!("CARGO_BIN_EXE_heardof").into(), words.split_whitespace().map(String::from).collect())
    })
}

fn is_skipped(line: &str) -> bool {
    SKIPPED
        .iter()
        .any(|(command, _)| line.split(" #").next().unwrap_or_default().trim() == *command)
}

/// How often a document that is not as shown is run again, by itself.
const MOST_RUNS: usize = 5;

/// CI runs only these documents. The deep tier runs all, and the transcripts.
const SAMPLE: [&str; 2] = ["README.md", "docs/book/src/tutorial.md"];

/// Transcripts that only serve as tests.
const TRANSCRIPTS: [&str; 2] = [
    "algorithms/catalogue/testdata/transcripts.txt",
    "algorithms/catalogue/testdata/kafka-transcript.txt",
];

/// `HEARDOF_DOCUMENTS=objects.md` selects the documents that have this in their path.
#[test]
#[ignore = "slow"]
fn documents_show_what_the_program_prints() {
    let all = [documents(), TRANSCRIPTS.map(String::from).into()].concat();
    let documents: Vec<String> = match std::env::var("HEARDOF_DOCUMENTS") {
        Ok(part) => all.into_iter().filter(|document| document.contains(&part)).collect(),
        Err(_) => by_tier(SAMPLE.map(String::from).into(), all),
    };
    assert!(!documents.is_empty(), "no document is selected");

    let failed: Vec<&String> = std::thread::scope(|scope| {
        let threads: Vec<_> = documents
            .iter()
            .map(|document| scope.spawn(move || (document, run(document))))
            .collect();
        let ended = threads.into_iter().map(|t| t.join().expect("a document does not panic"));
        ended.filter(|(_, problems)| !problems.is_empty()).map(|(document, _)| document).collect()
    });
    // Which of several proofs is found first depends on the time that each attempt gets, and so on
    // how busy the machine is. What counts is what a reader sees, who runs one command at a time.
    let again = |document: &String| {
        let mut runs = (0..MOST_RUNS).map(|_| run(document));
        let first = runs.next().unwrap_or_default();
        if first.is_empty() || runs.any(|problems| problems.is_empty()) { vec![] } else { first }
    };
    let problems: Vec<String> = failed.into_iter().flat_map(again).collect();
    assert!(problems.is_empty(), "\n{}", problems.join("\n"));
}

fn run(document: &str) -> Vec<String> {
    let mut session = Session::new(document, &program);
    for block in blocks(document).iter().filter(|b| !b.says("token") && !b.says("voting")) {
        session.run(block);
    }
    session.problems
}

#[test]
fn every_command_is_run_or_skipped_for_a_reason() {
    let mut skipped = vec![];
    for document in documents() {
        for block in blocks(&document)
            .iter()
            .filter(|b| b.says("console") && !b.says("token") && !b.says("voting"))
        {
            for (line, command, _) in block.commands() {
                assert!(
                    program(command).is_some() || is_skipped(command),
                    "{document}:{line}: not run and not in SKIPPED: {command}"
                );
                skipped.extend(is_skipped(command).then(|| command.to_string()));
            }
        }
    }
    for (command, why) in SKIPPED {
        assert!(
            skipped.iter().any(|s| s.starts_with(command)),
            "no document shows `{command}` (skipped because {why})"
        );
        println!("skipped: {command}: {why}");
    }
}
