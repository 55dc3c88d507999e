//! The guided samples of `check`, on the designs with handlers of `testdata/handlers`.

use super::files::{folder, run};
use heardof_test_support::twins;
use serde_json::Value;
use std::path::Path;
use std::process::Command;

const OLD_VOTE: &str = "testdata/handlers/raft_old_vote_bug.rs";

/// The exit code and the result of `heardof check` on [`OLD_VOTE`] with three processes.
fn checked(flags: &str) -> (Option<i32>, Value) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
    command.arg("check").arg(twins::file(OLD_VOTE).expect("the patch applies"));
    command.args(["-n", "3", "--json"]).args(flags.split(' '));
    let output = command.output().expect("the program starts");

    let mut report: Value = serde_json::from_slice(&output.stdout).expect("it prints JSON");
    (output.status.code(), report["algorithms"][0].take())
}

#[test]
#[ignore = "slow"]
fn each_bug_has_a_scenario_that_proves_it() {
    let names = twins::names("testdata/handlers").expect("it exists");
    let bugs = Vec::from_iter(names.iter().filter_map(|name| name.strip_suffix("_bug.rs")));
    assert!(bugs.len() >= 41, "{bugs:?}");

    let (root, here) =
        (Path::new(env!("CARGO_MANIFEST_DIR")).join("../.."), folder("bug-scenarios"));
    for bug in bugs {
        let scenario = format!("{bug}_bug.scenario");
        let text = std::fs::read_to_string(root.join(&scenario)).expect(&scenario);
        assert!(text.contains("expect violated"), "{scenario}");

        for (name, text) in
            [("a.rs", twins::source(&format!("{bug}_bug.rs"))), ("a.scenario", text)]
        {
            std::fs::write(here.join(name), text).expect("the folder is writable");
        }
        let (code, printed) = run(&here, "replay a.rs a.scenario", "");
        assert_eq!(code, Some(0), "{scenario}: {printed}");
    }
}

#[test]
#[ignore = "slow"]
fn one_size_is_searched_and_the_seed_alone_selects_the_run() {
    let run = |flags: &str| {
        let (code, mut result) = checked(flags);
        assert_eq!(code, Some(1), "{flags}: {result}");
        (result["violations"][0]["rounds"].take(), result["search"]["walks"].take())
    };

    let first = run("--threads 1");
    assert!(first.0.as_array().is_some_and(|rounds| rounds.len() <= 12), "{}", first.0);
    assert_eq!(first, run("--threads 3 --seed 0"));
    assert_ne!(first, run("--seed 1"));
}

#[test]
#[ignore = "slow"]
fn a_long_search_names_its_threads_even_if_it_has_one() {
    let here = folder("long-search");
    std::fs::write(here.join("a.rs"), twins::source(OLD_VOTE)).expect("the folder is writable");

    let (_, text) = run(&here, "check a.rs -n 3 --time-limit 21s --threads 1", "");
    assert!(text.contains("--time-limit 21s --threads 1"), "{text}");
}

#[test]
#[ignore = "slow"]
fn explore_saves_the_run_that_a_seed_has_found() {
    let (_, result) = checked("--seed 1");
    let rounds = result["violations"][0]["rounds"].as_array().expect("it has a run").len();

    let here = folder("seeded-run");
    std::fs::write(here.join("a.rs"), twins::source(OLD_VOTE)).expect("the folder is writable");
    let (code, printed) = run(&here, "explore a.rs --check -n 3 --seed 1 --save a.scenario", "");
    assert_eq!(code, Some(0), "{printed}");

    let saved = std::fs::read_to_string(here.join("a.scenario")).expect("it is written");
    let last = saved.lines().rfind(|line| line.starts_with("phase "));
    assert_eq!(last, Some(format!("phase {} Step", rounds - 1).as_str()), "{saved}");
    assert_eq!(run(&here, "replay a.rs a.scenario", "").0, Some(1));
}

/// It reaches its last branch and its `#[sometimes]` only after 21 requests with two values.
const DEEP: &str = "use heardof::prelude::*;
#[derive(State)] #[requests(u8)] pub struct Node { pub log: Vec<u8>, pub is_full: bool }
#[process] impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context<(), u8>) -> Self { Self { log: vec![], is_full: false } }
}
pub struct Step;
#[round] impl Round<Node> for Step {
    type Message = ();
    fn send(_: &Node, _: &Context<(), u8>) -> Outbox<()> { silent() }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Context<(), u8>) {
        if let Some(&value) = ctx.request() { p.log.push(value); }
        if p.log.len() > 20 && p.log[0] != p.log[20] { p.is_full = true; }
    }
}
#[spec] impl Node {
    #[property] pub fn has_entries(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].is_full || !s[i].log.is_empty())
    }
    #[sometimes] pub fn fills(s: &System<Self>) -> bool { s.exists(|i| s[i].is_full) }
}";

#[test]
#[ignore = "slow"]
fn the_last_line_has_the_depths_and_what_only_samples_have_reached() {
    let here = folder("only-sampled");
    std::fs::write(here.join("deep.rs"), DEEP).expect("the folder is writable");
    let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
    let output = command.args(["check", "deep.rs", "-n", "3"]).current_dir(here).output();
    let output = output.expect("the program starts");

    let printed = String::from_utf8_lossy(&output.stdout);
    let last = printed.trim_end().lines().last().unwrap_or_default();
    assert_eq!(output.status.code(), Some(0), "{printed}");
    assert!(last.starts_with("no violation found, complete for n = 3..3 and "), "{last}");
    assert!(last.contains(" phases; reached only by samples: fills, 1 branch ("), "{last}");
}
