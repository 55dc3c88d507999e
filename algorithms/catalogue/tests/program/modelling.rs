//! Consecutive good phases, choices, arbitrary coordinators and fixed parameters in every command.
//! The cases are in `testdata/modelling/cases.txt`, which explains its format. Those of ranks are
//! in `testdata/ranks/cases.txt`.

use crate::files::{folder, run};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::{not_tested, twins};
use std::fs;

/// Runs the cases of these commands in a directory of `testdata`, and fails with those that end
/// otherwise.
fn assert_cases(directory: &str, commands: &[&str]) {
    let read = |name: &str| twins::source(&format!("testdata/{directory}/{name}"));
    let (here, mut source, mut tried, mut wrong) =
        (folder(&format!("{directory}_{}", commands[0])), String::new(), 0, vec![]);
    for (line, number) in read("cases.txt").lines().zip(1..) {
        match line.split_once(' ') {
            Some(("file", name)) => source = read(name),
            Some(("edit", change)) => {
                let (old, new) = change.split_once(" ==>").expect("an edit has two sides");
                assert_eq!(source.matches(old).count(), 1, "line {number}: `{old}` has one place");
                source = source.replace(old, new.trim());
            }
            Some(("$", case)) if commands.iter().any(|command| case.starts_with(command)) => {
                let (command, expected) =
                    case.split_once(" => ").expect("a case has an expectation");
                let (code, text) = expected.split_once(' ').expect("an exit code and a text");
                fs::write(here.join("case.rs"), &source).expect("the folder is writable");
                let (found, printed) = run(&here, &command.replace("FILE", "case.rs"), "");
                if found != code.parse().ok() || !printed.contains(text) {
                    wrong.push(format!("line {number}: {case}\nexit code {found:?}\n{printed}"));
                }
                tried += 1;
            }
            Some(("$" | "#", _)) | None => {}
            Some(_) => panic!("line {number} is malformed"),
        }
    }
    assert!(
        tried >= 5 && wrong.is_empty(),
        "{} of {tried} are wrong:\n{}",
        wrong.len(),
        wrong.join("\n")
    );
}

#[test]
#[ignore = "slow"]
fn check_and_explain_handle_each_construct() {
    assert_cases("modelling", &["check", "explain", "mutants"]);
}

#[test]
#[ignore = "slow"]
fn simulate_and_cluster_handle_each_construct() {
    assert_cases("modelling", &["simulate", "cluster"]);
}

#[test]
#[ignore = "slow"]
fn prove_and_certify_handle_each_construct() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    assert_cases("modelling", &["prove", "certify"]);
}

#[test]
#[ignore = "slow"]
fn ranks_prove_only_goals_that_fair_runs_reach() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    assert_cases("ranks", &["prove", "certify", "check"]);
}
