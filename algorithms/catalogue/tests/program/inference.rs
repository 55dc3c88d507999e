//! `prove` on algorithms without invariants: it proves the right ones, writes what it found, and
//! shows a run of the wrong ones.

#[path = "../../../../xtask/src/suite/strip.rs"]
mod strip;

use heardof_test_support::{REPEATABLE, by_tier, not_tested, twins};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A new directory with `a.rs`, which is an edited algorithm of `testdata` or of the catalogue.
struct Directory(PathBuf);

impl Directory {
    /// `None` if there is no solver.
    fn new(test: &str, algorithm: &str, edit: impl Fn(String) -> String) -> Option<Directory> {
        Directory::copy("testdata/inference", test, algorithm, edit)
    }
    /// An algorithm of the catalogue without its proof.
    fn of_catalogue(algorithm: &str) -> Option<Directory> {
        Directory::copy("algorithms/src", "catalogue", algorithm, |text| {
            strip::without_proof(&text)
        })
    }
    /// A correct algorithm whose invariant is beyond the search.
    fn failing(test: &str) -> Option<Directory> {
        Directory::copy("testdata/failures", test, "stream_ids", |text| text)
    }
    fn copy(
        folder: &str,
        test: &str,
        algorithm: &str,
        edit: impl Fn(String) -> String,
    ) -> Option<Directory> {
        heardof_prove::solver::locate(&heardof_prove::solver::Choice::Z3)
            .map_err(not_tested)
            .ok()?;
        let source = twins::source(&format!("{folder}/{algorithm}.rs"));
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR"))
            .join("inference")
            .join(format!("{test}_{algorithm}"));
        // It exists only after an earlier run.
        let _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(&directory).expect("the target directory is writable");
        fs::write(directory.join("a.rs"), edit(source)).expect("it is writable");
        Some(Directory(directory))
    }
    /// Returns the output.
    fn expect(&self, line: &str, code: i32, texts: &[&str]) -> String {
        let output = Command::new(env!("CARGO_BIN_EXE_heardof"))
            .envs(REPEATABLE)
            .args(crate::files::without_rustc(line))
            .current_dir(&self.0)
            .output()
            .expect("it starts");
        let printed =
            String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        let is_expected =
            output.status.code() == Some(code) && texts.iter().all(|text| printed.contains(text));
        assert!(
            is_expected,
            "heardof {line} in {}: expected {code} and {texts:?}, found {}:\n{printed}",
            self.0.display(),
            output.status
        );
        printed.into_owned()
    }
    fn source(&self) -> String {
        fs::read_to_string(self.0.join("a.rs")).expect("the file is still there")
    }
}

fn replace(old: &'static str, new: &'static str) -> impl Fn(String) -> String {
    move |text| {
        assert!(text.contains(old), "{old}");
        text.replace(old, new)
    }
}

#[test]
#[ignore = "slow"]
fn algorithms_without_invariants_are_proved_and_certified() {
    for algorithm in ["one_vote", "sequencer", "stable_minimum"] {
        let Some(directory) = Directory::new("proved", algorithm, |text| text) else { return };
        directory.expect("prove a.rs --no-infer", 1, &["NOT PROVED"]);
        directory.expect(
            "prove a.rs --budget 10m --certificates proofs",
            0,
            &["all proved, for every n, with", "--write adds"],
        );
        directory.expect("certify proofs a.rs --complete", 0, &["0 rejected"]);
    }
}

#[test]
#[ignore = "slow"]
fn standard_protocols_are_proved_and_certified_without_invariants() {
    let all = [
        "raft_election",
        "sharded_kv",
        "learning_switch",
        "ring_election",
        "client_server_db",
        "forced_seal",
        "kafka_txn",
        "fast_paxos",
        "parallel_commit",
    ];
    for algorithm in by_tier(&all[..2], &all[..]) {
        let Some(directory) = Directory::copy("testdata/suite", "suite", algorithm, |text| text)
        else {
            return;
        };
        directory.expect("prove a.rs --certificates proofs", 0, &["all proved, for every n, with"]);
        directory.expect("certify proofs a.rs --complete", 0, &["0 rejected"]);
    }
}

#[test]
#[ignore = "slow"]
fn designs_are_proved_and_certified_without_invariants() {
    let all = [
        "leader_lease",
        "lock_lease",
        "session_deadline",
        "table_vacuum",
        "amqp_credit",
        "wal_shipping",
        "shard_handoff",
        "idempotent_orders",
        "timestamp_oracle",
        "fenced_journal",
        "ledger_fence",
        "kafka_txn_late",
        "snapshot_store",
        "elastic_tombstone",
    ];
    for design in by_tier(&all[..2], &all[..]) {
        let Some(directory) = Directory::copy("testdata/suite", "design", design, |text| text)
        else {
            return;
        };
        directory.expect("prove a.rs --certificates proofs", 0, &["all proved, for every n, with"]);
        directory.expect("certify proofs a.rs --complete", 0, &["0 rejected"]);
    }
}

#[test]
#[ignore = "slow"]
fn stored_invariants_about_old_messages_fail_with_a_bug() {
    let Some(directory) = Directory::copy("testdata/suite", "sent", "redlock", |text| text) else {
        return;
    };
    let source = directory.source();
    let expected = ["written to a.invariants", "#[sent(Grant)]", "all proved"];
    directory.expect("prove a.rs --write --budget 10m", 0, &expected);
    assert_eq!(directory.source(), source);

    let forgetful = replace("key: None, busy_for: TTL", "key: None, busy_for: 0")(source);
    fs::write(directory.0.join("a.rs"), forgetful).expect("it is writable");
    directory.expect("prove a.rs --no-hints --only inductive/Acquire", 1, &[]);
}

#[test]
#[ignore = "slow"]
fn counters_that_nothing_reads_do_not_hide_the_invariants() {
    let edit = |text: String| {
        let fields = String::from_iter((0..60).map(|k| format!("pub c{k}: u64, ")));
        let updates = String::from_iter((0..60).map(|k| format!("p.c{k} += 1; ")));
        let text = text.replace("pub current:", &(fields + "pub current:"));
        text.replace("let passed", &(updates + "let passed"))
    };
    let Some(directory) = Directory::copy("testdata/suite", "wide", "table_vacuum", edit) else {
        return;
    };

    assert_eq!(directory.source().matches("c59").count(), 2);
    directory.expect("prove a.rs", 0, &["all proved", "u64::from(SLOW) * "]);
}

#[test]
#[ignore = "slow"]
fn a_design_that_is_safe_only_with_the_small_constants_is_not_proved() {
    let Some(directory) =
        Directory::copy("testdata/failures", "scaled", "short_grace", |text| text)
    else {
        return;
    };
    directory.expect("prove a.rs --budget 10s", 1, &["invariants were inferred for `covered`"]);

    // The second correct variant is undefined with the small constants.
    let wrong = directory.source();
    for edit in [replace("= 500_", "= 800_"), replace("2 * USE - 1", "USE - 2 * 1000")] {
        fs::write(directory.0.join("a.rs"), edit(wrong.clone())).expect("it is writable");
        directory.expect("prove a.rs", 0, &["all proved"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_loop_keeps_the_invariant_of_a_named_process_only_if_each_item_does() {
    let invariant = replace(
        "#[sometimes]",
        "#[invariant(always)]
        fn within_limit(s: &System<Self>) -> bool {
            let oracle = &s[s.parameters().only(Role::Oracle)];
            oracle.last <= oracle.limit
        }
        #[sometimes]",
    );
    for (step, code) in [("p.last += 1", 0), ("p.last += 2", 1)] {
        let edit = |text| replace("p.last += 1", step)(invariant(text));
        let Some(directory) = Directory::copy("testdata/suite", "named", "timestamp_oracle", edit)
        else {
            return;
        };
        directory.expect("prove a.rs --no-hints --only inductive/Ask/within_limit", code, &[]);
    }
}

#[test]
#[ignore = "slow"]
fn designs_are_proved_with_written_invariants() {
    let all = [
        "snapshot_store",
        "lamport_mutex",
        "leader_lease",
        "redlock",
        "cassandra_lwt",
        "elastic_tombstone",
        "bank",
    ];
    for design in by_tier(&all[..2], &all[..]) {
        let folder = "testdata/suite/with-invariants";
        let Some(directory) = Directory::copy(folder, "written", design, |text| text) else {
            return;
        };
        directory.expect("prove a.rs", 0, &["all proved"]);
    }
}

#[test]
#[ignore = "slow"]
fn equivalent_texts_get_the_same_verdict() {
    let ring = [
        ("*id == p.id", "!(p.id != *id)"),
        ("p.largest.max(*id)", "if *id > p.largest { *id } else { p.largest }"),
    ];
    let seal =
        [("ctx.id() != CONSENSUS", "ctx.id().index() != 0"), ("s[CONSENSUS]", "s[Pid::new(0)]")];
    for (algorithm, rewrites) in [("ring_election", ring), ("forced_seal", seal)] {
        let edit = |text| rewrites.iter().fold(text, |text, (old, new)| replace(old, new)(text));
        let Some(directory) = Directory::copy("testdata/suite", "rewritten", algorithm, edit)
        else {
            return;
        };
        directory.expect("prove a.rs", 0, &["all proved, for every n, with"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_property_is_written_as_an_invariant_with_its_own_text() {
    let windows = |text: String| format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let Some(directory) = Directory::copy("testdata/suite", "copied", "learning_switch", windows)
    else {
        return;
    };
    directory.expect("prove a.rs --write", 0, &["no_cycle_holds"]);

    let source = directory.source();
    assert_eq!(source.matches("\r\n                hop == source\r\n").count(), 2, "{source}");
    assert_eq!(source.matches('\n').count(), source.matches("\r\n").count());
    directory.expect("prove a.rs --no-infer", 0, &["all proved"]);
}

#[test]
#[ignore = "slow"]
fn a_limit_on_the_number_of_values_is_proved_and_certified() {
    for algorithm in ["k_set_smallest", "k_set_flood_min"] {
        let Some(directory) = Directory::of_catalogue(algorithm) else { return };
        directory.expect(
            "prove a.rs --budget 10m --certificates proofs",
            0,
            &["all proved", "s.image("],
        );
        directory.expect("certify proofs a.rs --complete", 0, &["0 rejected"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_folder_of_certificates_cannot_add_an_assumption() {
    let Some(directory) = Directory::new("assumption", "one_vote", |text| text) else { return };
    directory.expect("prove a.rs --budget 10m --certificates proofs", 0, &[]);
    let path = directory.0.join("proofs/one_vote.inferred.rs");
    let inferred = fs::read_to_string(&path).expect("the functions are stored");
    for (mark, code, text) in [
        ("initial", 2, "expected `#[invariant]`"),
        ("invariant", 3, "no certificate: one_vote initial/never"),
    ] {
        fs::write(
            &path,
            format!(
                "{inferred} #[{mark}] fn never(s: &System<Self>) -> bool {{ s.forall(|i| \
                 s[i].leads) }}"
            ),
        )
        .expect("writable");
        directory.expect("certify proofs a.rs --complete", code, &[text]);
    }
}

#[test]
#[ignore = "slow"]
fn write_only_adds_to_the_file_and_plain_prove_then_succeeds() {
    let windows = |text: String| format!("\u{feff}{}// The end.\r\n", text.replace('\n', "\r\n"));
    let Some(directory) = Directory::new("write", "one_vote", windows) else { return };
    let before = directory.source();
    directory.expect("prove a.rs --write --budget 10m", 0, &["written to a.rs"]);
    let (after, end) = (directory.source(), "}\r\n// The end.\r\n");
    assert!(
        after.starts_with(before.strip_suffix(end).expect("the block is last"))
            && after.ends_with(end),
        "{after}"
    );
    assert_eq!(after.matches('\n').count(), after.matches("\r\n").count());
    directory.expect("prove a.rs --no-infer", 0, &["all proved"]);
    directory.expect("check a.rs -n 1..3 --phases 2", 0, &["holds"]);
    directory.expect("prove a.rs --write", 0, &["all proved"]);
    assert_eq!(directory.source(), after);
    directory.expect("prove one_third_rule --write", 2, &["was not read from a file"]);
}

#[test]
#[ignore = "slow"]
fn invariants_about_old_messages_are_stored_beside_the_unchanged_source() {
    let Some(directory) = Directory::new("stored", "late_epoch", |text| text) else { return };
    let before = directory.source();
    directory.expect("prove a.rs --write --budget 10m", 0, &["written to a.invariants"]);
    assert_eq!(directory.source(), before);
    directory.expect("prove a.rs --no-infer --certificates proofs", 0, &["all proved"]);
    directory.expect("certify proofs a.rs --complete", 0, &[]);

    // They are claims, and no assumptions.
    let wrong = before.replace("broadcast(p.epoch)", "broadcast(p.epoch + 1)");
    fs::write(directory.0.join("a.rs"), wrong).expect("it is writable");
    directory.expect("prove a.rs", 1, &["includes the invariants in a.invariants"]);

    for (text, message) in [
        ("// invariants 2", "expected `// invariants 1`"),
        (
            "\u{feff}// invariants 1\r\n#[initial] fn no(_: &System<Self>) -> bool { false }",
            "#[invariant]",
        ),
    ] {
        fs::write(directory.0.join("a.invariants"), text).expect("it is writable");
        directory.expect("prove a.rs", 2, &[message, "delete it"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_wrong_algorithm_gets_a_run_and_its_file_stays() {
    for (algorithm, old, new) in [
        ("one_vote", "len() > ctx.n() / 2", "len() >= ctx.n() / 2"),
        ("stable_minimum", "> p.discarded", ">= p.discarded"),
    ] {
        let Some(directory) = Directory::new("wrong", algorithm, replace(old, new)) else { return };
        let before = directory.source();
        directory.expect(
            "prove a.rs --write --budget 10m",
            1,
            &["the algorithm is wrong", "reproduce: "],
        );
        assert_eq!(directory.source(), before);
    }
}

#[test]
#[ignore = "slow"]
fn a_search_without_time_shows_the_counterexample_to_induction() {
    let Some(directory) = Directory::new("budget", "one_vote", |text| text) else { return };
    directory.expect(
        "prove a.rs --budget 1ms",
        1,
        &[
            "is not proved: this step of the round `Answer` breaks it",
            "no invariants were inferred for `one_leader` in time",
        ],
    );
}

#[test]
#[ignore = "slow"]
fn a_failure_shows_one_step_for_each_property() {
    let Some(directory) = Directory::failing("step") else { return };
    let printed = directory.expect("prove a.rs --budget 3s --html a.html", 1, &[]);
    let page = fs::read_to_string(directory.0.join("a.html")).expect("the page is written");
    for report in [printed, page] {
        for (text, count) in [
            ("`distinct` is not proved: this step of the round", 1),
            ("broken: part of `distinct`", 1),
            ("`no_collision` is not proved: no step breaks it", 1),
            ("broken: part of `no_collision`", 0),
            ("not replayed", 0),
        ] {
            assert_eq!(report.matches(text).count(), count, "{text}: {report}");
        }
    }

    let printed = directory.expect("prove a.rs --budget 3s --json", 1, &[]);
    let report = &printed.parse::<Value>().expect("it prints JSON")["algorithms"][0];
    let entry = |list: &str, property: &str| {
        let entries = report[list].as_array().expect("it is a list");
        entries.iter().find(|entry| entry["property"] == property).expect("it is listed")
    };
    assert_eq!(entry("induction", "distinct")["counterexample"]["replay"]["same"], true);
    assert_eq!(entry("induction", "no_collision")["result"], "inductive");
    assert_eq!(entry("properties", "no_collision")["verdict"], "unproved");
}

#[test]
#[ignore = "slow"]
fn a_failure_offers_the_inferred_invariants() {
    let Some(directory) = Directory::failing("offer") else { return };
    let offer = ["which --write adds to the file", "keep the inferred ones with --write"];
    directory.expect("prove a.rs --budget 10s", 1, &offer);
    directory.expect("prove a.rs --budget 10s --write", 1, &["written to a.rs"]);
    directory.expect("prove a.rs --no-infer --only closes_used_ids", 0, &["all proved"]);
}
