//! `simulate` and `cluster` with faulty members.

use heardof_catalogue::registry;
use serde_json::{Value, json};
use std::path::Path;
use std::process::Command;

/// The exit code of a command, and what it prints with `--json`.
fn heardof(line: &str) -> (Option<i32>, Value) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
    let output = command
        .args(line.split(' '))
        .arg("--json")
        .current_dir(env!("CARGO_TARGET_TMPDIR"))
        .output()
        .expect("the program starts");
    let printed = serde_json::from_slice(&output.stdout);
    (
        output.status.code(),
        printed.unwrap_or_else(|_| {
            panic!("heardof {line}: {}", String::from_utf8_lossy(&output.stderr))
        }),
    )
}

#[test]
#[ignore = "slow"]
fn no_run_with_lies_fails() {
    let registry = registry();
    let names: Vec<&str> = registry
        .right()
        .filter(|entry| entry.machine.algorithm().faults.is_some())
        .map(|entry| &*entry.name)
        .collect();
    let line = format!("simulate {} --seeds 12 --instances 4", names.join(" "));
    let (code, found) = heardof(&line);
    assert_eq!(
        (code, found["algorithms"].as_array().map(Vec::len)),
        (Some(0), Some(names.len())),
        "heardof {line}"
    );
    for one in found["algorithms"].as_array().into_iter().flatten() {
        assert!(
            one["forged_delivered"].as_u64() > Some(0),
            "{}: no lie was heard",
            one["algorithm"]
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_cluster_decides_with_an_equivocating_member_and_its_traces_replay() {
    for (algorithm, transport, faulty) in
        [("pbft_normal", "udp", 3), ("tendermint", "tcp", 1), ("hotstuff", "tls", 0)]
    {
        let folder = format!("faulty-{algorithm}-{transport}");
        let line = format!(
            "cluster {algorithm} -n 4 --transport {transport} --faulty {faulty} --seed 1 --keep \
             {folder}"
        );
        let (code, found) = heardof(&line);
        let member = &found["runs"][0]["processes"][faulty];
        assert_eq!((code, &member["faulty"]), (Some(0), &json!(true)), "heardof {line}: {found}");
        assert!(member["end"]["lies"]["forge"].as_u64() > Some(0), "heardof {line}: {member}");

        let traces: Vec<String> =
            (0..4).filter(|id| *id != faulty).map(|id| format!("{folder}/p{id}.trace")).collect();
        let (code, replayed) =
            heardof(&format!("replay {} --all-rounds --html {folder}/run.html", traces.join(" ")));
        assert_eq!(
            (code, &replayed["process_rounds"]),
            (Some(0), &found["runs"][0]["process_rounds"]),
            "{folder}: {replayed}"
        );
        assert!(Path::new(env!("CARGO_TARGET_TMPDIR")).join(folder).join("run.html").exists());
    }
}
