//! The runs of other tools as scenarios, and runs as ITF.

use super::{SAMPLER, expect, prepared, write};
use itf::Value;
use std::collections::BTreeMap;

#[test]
fn a_counterexample_of_the_checker_fails_as_a_scenario() {
    let here = prepared("check");
    let streak = include_str!("../../../../../testdata/modelling/any_coordinator.rs");
    write(
        &here,
        "streak.rs",
        streak.replace(
            "claim(s: &System<Self>) -> bool { s.forall(|i| s[i].led <= s.parameters().most)",
            "claim(s: &System<Self>) -> bool { s.forall(|i| s[i].led < 2)",
        ),
    );
    write(&here, "sampler.rs", SAMPLER.replace("String", "bool"));
    for (algorithm, bounds, statement) in [
        ("otr_half", "-n 3", "lose "),
        ("ben_or_two_votes", "-n 3", "coin "),
        ("ibft_small_quorum", "-n 5 --phases 1", "forge "),
        ("streak.rs", "-n 2 --phases 3", "coordinator p0 in phase 1"),
        ("sampler.rs", "-n 1 --phases 1 --param credit=0", "lose p0 to p0"),
    ] {
        expect(
            &here,
            &format!("explore {algorithm} --check {bounds} --save s.scenario"),
            0,
            "the run FAILS",
        );
        let text = std::fs::read_to_string(here.join("s.scenario")).expect("it was written");
        assert!(text.contains(statement), "{text}");
        let file = if algorithm.ends_with(".rs") { algorithm } else { "" };
        assert!(
            !expect(&here, &format!("replay s.scenario {file}"), 1, "VIOLATION").contains("note"),
            "{text}"
        );
    }
    expect(
        &here,
        "explore one_third_rule --check -n 2 --phases 1",
        2,
        "the check found no counterexample to open; checked for n = 2",
    );
}

#[test]
#[ignore = "slow"]
fn a_counterexample_to_induction_starts_in_its_state() {
    let (here, source) = (prepared("induction"), include_str!("../../../../src/one_third_rule.rs"));
    write(
        &here,
        "weak.rs",
        source.replace(
            "3 * s.count(|i| s[i].x == *v) > 2 * s.n()",
            "3 * s.count(|i| s[i].x == *v) > s.n()",
        ),
    );
    write(&here, "strong.rs", source);
    expect(
        &here,
        "explore weak.rs --prove --only inductive --save s.scenario",
        0,
        "A counterexample to induction: `inductive/Exchange/",
    );
    expect(&here, "replay s.scenario weak.rs", 1, "VIOLATION in round");
    expect(
        &here,
        "replay s.scenario strong.rs",
        3,
        "the invariant `locked` excludes the given state",
    );
}

#[test]
#[ignore = "slow"]
fn a_recording_of_real_processes_opens_with_its_decisions() {
    let here = prepared("recording");
    expect(
        &here,
        "cluster last_voting -n 3 --transport tcp --kill 0@0ms --keep traces",
        0,
        "an execution of the model",
    );
    let traces = std::fs::read_dir(here.join("traces"))
        .expect("the folder exists")
        .map(|file| file.expect("it is readable").path());
    let traces: Vec<String> = traces
        .filter(|path| path.extension().is_some_and(|it| it == "trace"))
        .map(|path| format!("traces/{}", path.file_name().expect("a file").display()))
        .collect();
    expect(
        &here,
        &format!("explore last_voting {} --save s.scenario", traces.join(" ")),
        0,
        "the run passes",
    );
    assert!(
        std::fs::read_to_string(here.join("s.scenario"))
            .is_ok_and(|text| text.contains(".decision = Some("))
    );
    expect(
        &here,
        &format!("explore one_third_rule {} --save s.scenario", traces.join(" ")),
        2,
        "last_voting",
    );
}

#[test]
fn the_itf_crate_reads_an_exported_run() {
    let here = prepared("itf");
    let read = |line: &str| {
        expect(&here, &format!("explore {line} --itf run.json"), 0, "written: run.json");
        let text = std::fs::read_to_string(here.join("run.json")).expect("it was written");
        let trace: itf::Trace<Value> = serde_json::from_str(&text).expect(line);
        let variables = |state: itf::State<Value>| match state.value {
            Value::Record(record) => record.into_iter().collect::<BTreeMap<String, Value>>(),
            other => panic!("{line}: expected a record, found {other:?}"),
        };
        let (names, states): (_, Vec<_>) =
            (trace.vars, trace.states.into_iter().map(variables).collect());
        assert!(
            states.iter().all(|state| state.len() == names.len()
                && names.iter().all(|name| state.contains_key(name))),
            "{line}"
        );
        states
    };
    let states = read("raft.rs figure8.scenario");
    let value = |state: usize, name: &str| states[state][name].clone();
    assert_eq!(states.len(), 24);
    assert_eq!(
        itf::from_value::<String>(serde_json::to_value(value(23, "ho::action")).expect("JSON"))
            .expect("a string"),
        "Append"
    );
    // In Figure 8, p0 commits its entry of term 0, and the entry of term 1 replaces it.
    let json = |state: usize, name: &str| serde_json::to_value(value(state, name)).expect("JSON");
    assert_eq!(
        itf::from_value::<BTreeMap<u64, u64>>(json(19, "commit")).expect("numbers"),
        BTreeMap::from([(0, 1), (1, 0), (2, 0)])
    );
    let term = |state| {
        itf::from_value::<u64>(json(state, "log")["#map"][0][1][0]["term"].clone())
            .expect("a number")
    };
    assert_eq!([term(22), term(23)], [0, 1]);
    for algorithm in ["tendermint", "or_set", "abd", "eig_byz", "ben_or", "sampler.rs"] {
        assert_eq!(read(&format!("{algorithm} --rounds 4")).len(), 5, "{algorithm}");
    }
}

#[test]
fn completions_name_the_commands() {
    for shell in ["bash", "zsh", "fish", "powershell", "elvish"] {
        assert!(
            expect(&prepared("completions"), &format!("completions {shell}"), 0, "explore")
                .contains("itf"),
            "{shell}"
        );
    }
}
