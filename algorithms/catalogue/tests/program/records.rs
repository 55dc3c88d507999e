//! When `prove` writes, keeps and withdraws a proof record.

use crate::files::{folder, run};
use std::fs;
use std::path::{Path, PathBuf};

const SOURCE: &str = include_str!("../../../src/one_third_rule.rs");

/// A folder with the file `a.rs`.
fn with_source(test: &str, text: &str) -> PathBuf {
    let here = folder(test);
    fs::write(here.join("a.rs"), text).expect("the folder is writable");
    here
}

/// Runs a command, and returns `a.proof`, or an empty text.
#[track_caller]
fn expect(here: &Path, line: &str, code: i32, words: &str) -> String {
    let (found, output) = run(here, line, SOURCE);
    assert!(found == Some(code) && output.contains(words), "{line}: {found:?}: {output}");
    fs::read_to_string(here.join("a.proof")).unwrap_or_default()
}

#[test]
fn a_record_needs_a_place_and_the_whole_proof() {
    let here = with_source("record_refused", SOURCE);
    for (line, words) in [
        ("prove one_third_rule --record", "was not read from a file; write --record=FILE"),
        ("prove - --record", "was not read from a file"),
        ("prove a.rs --record=a.rs", "a.rs is another kind of file"),
        ("prove a.rs --record --only agreement", "--only"),
        ("prove consensus_commit@consensus --record=a.proof", "is a component"),
    ] {
        assert_eq!(expect(&here, line, 2, words), "");
    }
}

#[test]
#[ignore = "slow"]
fn a_record_follows_the_proofs_of_its_file() {
    let here = with_source("record_follows", SOURCE);
    let write = |file: &str, text: &str| fs::write(here.join(file), text).expect("it is writable");
    assert_eq!(expect(&here, "prove a.rs", 0, "all proved"), "");
    let first = expect(&here, "prove a.rs --record", 0, "recorded the proof of one_third_rule");
    assert!(first.contains("\nproved agreement ") && first.contains("\nassumes "), "{first}");

    // The record of the old source stays, and does not cover the wrong one.
    write("a.rs", &SOURCE.replace("3 * mailbox.count(|m| m == v) > 2", "mailbox.len() > 0"));
    assert_eq!(expect(&here, "prove a.rs", 1, ""), first);

    write("a.rs", &SOURCE.replace("locked", "fixed"));
    assert_eq!(expect(&here, "prove a.rs --only agreement", 0, ""), first);
    let second = expect(&here, "prove a.rs", 0, "recorded");
    assert!(second.contains(" fixed") && !second.contains(" locked"), "{second}");

    let withdrawn = expect(&here, "prove a.rs --timeout 1ms", 3, "withdrew the proof");
    assert!(!withdrawn.contains("\nproved "), "{withdrawn}");

    write("a.proof", &format!("<<<<<<< HEAD\n{first}"));
    assert_eq!(expect(&here, "prove a.rs", 0, "recorded"), second);
    write("a.proof", "By induction.\n");
    assert_eq!(expect(&here, "prove a.rs", 0, "all proved"), "By induction.\n");
}

#[test]
#[ignore = "slow"]
fn fixed_parameters_and_inferred_invariants_are_recorded_as_such() {
    let here = with_source("record_fixed", include_str!("../../../src/flood_min.rs"));
    let fixed = expect(&here, "prove a.rs --param f=1 --record", 0, "recorded");
    assert!(fixed.contains("a.rs --param f=1 --record\n") && fixed.contains("\nparameter f=1\n"));
    let general = expect(&here, "prove a.rs", 0, "recorded");
    assert!(!general.contains("\nparameter "), "{general}");
    assert_eq!(expect(&here, "prove a.rs --param f=1", 0, ""), general);

    // The record is that of the rewritten file, so another proof changes nothing.
    let here = with_source("record_written", &SOURCE.replace("#[invariant]", ""));
    let written = expect(&here, "prove a.rs --write --record --budget 10m", 0, "written to a.rs");
    assert_eq!(expect(&here, "prove a.rs", 0, "all proved"), written);
}

#[test]
#[ignore = "slow"]
fn the_record_of_a_new_crate_is_what_prove_writes() {
    let here = folder("record_new");
    expect(&here, "new log", 0, "src/algorithm.proof");
    let path = here.join("log/src/algorithm.proof");
    let shipped = fs::read_to_string(&path).expect("it was created");

    fs::write(&path, "").expect("it is writable");
    expect(&here, "prove log/src/algorithm.rs", 0, "recorded");
    let proved = fs::read_to_string(&path).expect("it was written");
    assert_eq!(shipped, proved, "copy {} to crates/cli/template/src", path.display());
}
