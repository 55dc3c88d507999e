//! What reports say about the runs behind a verdict, and how a run gets into `explore`.

use crate::files::{folder, run};
use std::path::PathBuf;

/// A folder with the file `path` of the repository as `a.rs`, after replacing `from` with `to`.
fn with_source(name: &str, path: &str, (from, to): (&str, &str)) -> PathBuf {
    let source = std::fs::read_to_string(format!("../../{path}")).expect("it is text");
    assert!(source.contains(from), "{from}");

    let here = folder(&format!("runs_{name}"));
    std::fs::write(here.join("a.rs"), source.replace(from, to)).expect("the folder is writable");
    here
}

/// The short report of a proof, in one line.
fn proved(name: &str) -> String {
    let (code, report) = crate::reports::report(&format!("prove verdicts/coverage/{name}.rs"));
    assert_eq!(code, Some(0), "{report}");
    Vec::from_iter(report.split_whitespace()).join(" ")
}

#[test]
#[ignore = "slow"]
fn a_short_report_keeps_what_limits_its_meaning() {
    let report = proved("one_client_only");
    assert!(report.contains("NO run was found for n = 3"), "{report}");

    let report = proved("invariant_mutex");
    assert!(report.contains("lock-step"), "{report}");
}

#[test]
#[ignore = "slow"]
fn a_report_claims_no_event_that_its_runs_lack() {
    for (name, event) in [("request_unread", "a request"), ("nothing_sent", "a late message")] {
        let report = proved(name);
        assert!(!report.contains("the runs include"), "{report}");
        assert!(report.contains(&format!("NO run found with {event}")), "{report}");
    }
}

#[test]
#[ignore = "slow"]
fn a_proof_of_linearizable_alone_includes_its_premises() {
    let path = "testdata/verdicts/clients/register_answers_before_sync.rs";
    let (code, report) =
        run(&with_source("only", path, ("", "")), "prove a.rs --only linearizable", "");
    assert_eq!(code, Some(1), "{report}");
}

#[test]
#[ignore = "slow"]
fn the_run_of_a_failed_proof_is_saved_and_replayed() {
    let here = with_source("saved", "testdata/verdicts/clients/decides_before_sync.rs", ("", ""));
    let (code, report) = run(&here, "prove a.rs --save run.scenario", "");
    assert_eq!(code, Some(1), "{report}");

    let scenario = std::fs::read_to_string(here.join("run.scenario")).expect("it was written");
    assert!(
        scenario.contains("restart p0") && scenario.contains("always irrevocability"),
        "{scenario}"
    );
    let (code, report) = run(&here, "replay run.scenario a.rs", "");
    assert!(code == Some(1) && report.contains("irrevocability"), "{report}");
}

#[test]
#[ignore = "slow"]
fn a_loop_survives_in_a_scenario_and_in_its_trace() {
    let starving = ("p.queue.push(client)", "p.queue.insert(0, client)");
    let here = with_source("loop", "testdata/ranks/served_by_parameter.rs", starving);
    run(&here, "explore a.rs --check -n 4 --save run.scenario", "");
    let (_, report) = run(&here, "explore a.rs run.scenario --itf run.json", "");

    let trace = std::fs::read_to_string(here.join("run.json")).expect(&report);
    let trace: serde_json::Value = serde_json::from_str(&trace).expect("it is JSON");
    let states = trace["states"].as_array().expect("a list");
    let first = trace["loop"].as_u64().expect("an index") as usize;
    assert!(first + 1 < states.len(), "{trace}");
    assert_eq!(states[first]["queue"], states[states.len() - 1]["queue"]);
}

#[test]
#[ignore = "slow"]
fn check_also_misses_the_restart_of_a_role_that_a_limit_spares() {
    let path = "testdata/verdicts/clients/limit_spares_the_server.rs";
    let (code, report) =
        run(&with_source("spared", path, ("", "")), "check a.rs -n 3 --phases 2", "");
    assert!(code == Some(3) && report.contains("a restart in the role Server"), "{report}");
}
