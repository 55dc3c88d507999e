//! `conform`: its suites, and its verdicts on programs with one edit each.

use super::files::{folder, run};
use heardof_test_support::{Tool, require};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

const KAFKA: &str = include_str!("../../../../examples/kafka/kafka.rs");
const BROKER: &str = include_str!("../../../../examples/kafka/broker.py");
const LOTTERY: &str = include_str!("../../../../testdata/conformance/lottery.rs");
const PLAYER: &str = include_str!("../../../../testdata/conformance/lottery.py");

/// A text of the program, its replacement, the exit code, and a part of the report.
type Edit<'a> = (&'a str, &'a str, i32, &'a str);

fn prepared(name: &str, model: &str) -> PathBuf {
    let here = folder(&format!("conform-{name}"));
    fs::write(here.join("model.rs"), model).expect("the folder is writable");
    here
}

/// Runs `heardof LINE`. Line breaks of the report count as spaces.
#[track_caller]
fn expect(here: &Path, line: &str, exit: i32, part: &str) -> String {
    let (code, printed) = run(here, line, "");
    let unwrapped = Vec::from_iter(printed.split_whitespace()).join(" ");
    assert!(
        code == Some(exit) && unwrapped.contains(part),
        "heardof {line} in {here:?}: expected {exit} and `{part}`, found {code:?}:\n{printed}"
    );
    printed
}

#[track_caller]
fn test_edits(here: &Path, flags: &str, program: &str, edits: &[Edit<'_>]) {
    let Some(python) = require(Tool::Python) else { return };
    for (old, new, exit, part) in edits {
        assert!(program.contains(old), "{old}");
        fs::write(here.join("program.py"), program.replacen(old, new, 1)).expect("it is writable");
        let line = format!("conform model.rs --budget 40ms {flags} -- {python} program.py");
        expect(here, &line, *exit, part);
    }
}

fn files(directory: &Path) -> BTreeMap<String, String> {
    let entries = fs::read_dir(directory).expect("it was written").flatten();
    let text = |path| fs::read_to_string(path).expect("it is text");
    entries.map(|it| (it.file_name().display().to_string(), text(it.path()))).collect()
}

#[test]
#[ignore = "slow"]
fn the_broker_passes_and_its_mistakes_fail() {
    let Some(_) = require(Tool::Python) else { return };
    let here = prepared("broker", KAFKA);
    let same_epoch = ("self.epoch += 1", "pass", 1, "round 2 (phase 1 Ask): a difference in epoch");
    let mistakes = [
        ("epoch == self.epoch and self.in_", "self.in_", 1, "late from p0"),
        ("[sender] = ", "[1] = ", 1, "a difference in messages of Answer"),
        ("self.epoch = 0", "self.epoch = 1", 1, "init at the start"),
    ];
    test_edits(&here, "", BROKER, &[("", "", 0, "never compared: handled these")]);
    test_edits(&here, "", BROKER, &mistakes);
    test_edits(&here, "", BROKER, &[same_epoch]);

    expect(&here, "explore model.rs node-failure.scenario --itf run.json", 0, "3 rounds");
    let edits = [same_epoch, ("", "", 0, "passes 1 test, 3 rounds")];
    test_edits(&here, "--scenario node-failure.scenario", BROKER, &edits);

    let only_messages = BROKER.replace(r#"{"state": fields}"#, "{}");
    let edits = [
        ("self.epoch += 1", "pass", 1, "send in round 3"),
        (mistakes[0].0, mistakes[0].1, 1, "messages of Answer"),
        (r#"{"messages": responses}"#, "{}", 1, "no field and no message was compared"),
        (": responses}", r#": {}} if call["round"] == "Ask" else {}"#, 1, "no field and no"),
    ];
    test_edits(&here, "", &only_messages, &edits);
}

#[test]
#[ignore = "slow"]
fn a_broken_program_gets_a_clear_error() {
    let here = prepared("broken", KAFKA);
    let step = "self.epoch += 1";
    let edits = [
        (step, "sys.exit(7)", 2, "Ask): the program exited"),
        (step, "sys.exit(0)", 2, "the program exited"),
        (step, "print('ended')", 2, "write logs to standard error"),
        (step, "print('x' * (17 << 20))", 2, "exceeds 16 MiB"),
        (step, r"sys.stdout.buffer.write(b'\xff')", 2, "not in UTF-8"),
        (step, r#"print('{"state": {"epoch": 9, "epoch": 1}}')"#, 2, "each key only once"),
        (step, "self.epoch = '1'", 2, "epoch: expected a number of type u64"),
        (r#""open":"#, r#""opne":"#, 2, "no field `opne`"),
        (r#""messages":"#, r#""message":"#, 2, r#"unexpected "message""#),
        (": responses}", ": responses} if responses else {}", 2, "left out in another"),
        ("BROKER = 1", "BROKER = 2", 1, "no field and no message was compared"),
        ("flush=True)", "flush=True)\n    print('{}')", 2, "more lines than it read"),
        ("flush=True)", "flush=True)\n    sys.exit(1)", 2, "after the last test"),
        ("flush=True", r"flush=True, end='\r\n'", 0, "passes"),
    ];
    test_edits(&here, "", BROKER, &edits);
    test_edits(&here, "--timeout 200ms", BROKER, &[(step, "input()", 2, "no answer within")]);
    expect(&here, "conform model.rs -- ./missing", 2, "cannot start the program");
}

#[test]
#[cfg(unix)]
#[ignore = "slow"]
fn no_process_of_the_program_outlives_a_time_out() {
    // `run` returns only when the last writer of the standard error has closed it.
    let here = prepared("orphan", KAFKA);
    fs::write(here.join("hang.sh"), "(sleep 60; echo survived >&2); exit 0")
        .expect("it is writable");
    let line = "conform model.rs --budget 40ms --timeout 200ms -- sh hang.sh";
    assert!(!expect(&here, line, 2, "no answer within").contains("survived"));
}

#[test]
#[ignore = "slow"]
fn sampled_runs_are_tested_and_each_kind_of_difference_is_named() {
    let here = prepared("samples", KAFKA);
    test_edits(&here, "", BROKER, &[("", "", 0, "tested: the runs of the suite, and")]);

    let here = prepared("kinds", LOTTERY);
    let edit = ("[0, best]", "[1]", 1, "in another test: ");
    test_edits(&here, "-n 2", &PLAYER.replace("> n", ">= n"), &[edit]);
}

#[test]
#[ignore = "slow"]
fn allowed_choices_pass_and_others_fail() {
    let here = prepared("choices", LOTTERY);
    let own_coin = |exit, part| (r#"call["coin"]"#, "random.random() < 0.5", exit, part);
    let edits = [
        ("", "", 0, "other allowed choices"),
        ("[1, 2, 3]", "[3]", 0, "of which 0 ended early"),
        ("[1, 2, 3]", "[4]", 1, r#"{"0":1,"1":1} or {"0":2,"1":2} or {"0":3,"1":3}"#),
        ("[0, best]", "[1]", 1, "restart in round"),
        // Each value is allowed by itself, but not after the one before it.
        ("is not None", "is not None or ticket", 1, "a difference in messages"),
        ("> n", ">= n", 1, "a difference in best"),
        (r#""best": best"#, r#""has_drawn": False"#, 2, "without its ghost fields"),
        own_coin(1, "--own-coins"),
    ];
    test_edits(&here, "-n 2", PLAYER, &edits);
    test_edits(&here, "-n 2 --own-coins", PLAYER, &[own_coin(0, "passes"), edits[4]]);
}

#[test]
#[ignore = "slow"]
fn a_test_that_cannot_be_finished_is_undecided() {
    let model = LOTTERY.replace("p.ticket = ", "p.ticket = 4 * p.ticket + ");
    let here = prepared("undecided", &model);
    let head = "heardof scenario 1\nalgorithm lottery\nprocesses 1\nparameter adds = false\n\
                input p0 = false\n";
    let draws = String::from_iter((0..9).map(|k| format!("phase {k} Draw\nrequest p0 = ()\n")));
    let silent =
        PLAYER.replace("json.dumps(answer)", "'{}' if op == 'send' else json.dumps(answer)");
    let program = silent.replace("assert ", "# ");

    for (rounds, why) in
        [(&*draws, "too many states"), ("phase 0 Show\nrequest p0 = ()", "no request")]
    {
        fs::write(here.join("run.scenario"), [head, rounds].concat()).expect("it is writable");
        test_edits(&here, "--scenario run.scenario", &program, &[("", "", 3, why)]);
    }
}

#[test]
fn the_report_names_what_is_not_covered() {
    let limit = "#[restart_limit] pub fn none(_: &System<Self>) -> bool { false }\n#[property]";
    let here = prepared("gaps", &LOTTERY.replace("#[property]", limit));
    let line = "conform model.rs -n 1 --budget 20ms --details";
    let report = expect(&here, line, 3, "undecided: no test has a restart");
    assert!(report.contains("the condition is never true, in `send` of Show"), "{report}");
    assert!(report.contains("\n    restart: "), "{report}");
}

#[test]
fn the_suite_of_an_object_needs_no_history_of_clients() {
    let object = include_str!("../../../../testdata/verdicts/clients/followers_refuse.rs");
    expect(&prepared("object", object), "conform model.rs -n 2 --budget 100ms", 0, "generated");
}

#[test]
fn a_native_step_is_refused() {
    let here = prepared(
        "native",
        &KAFKA.replace("= true;", "= false;").replacen(
            "fn update",
            "#[native(\"why\")] fn update",
            1,
        ),
    );
    expect(&here, "conform model.rs", 2, "`update` uses `#[native]` code");
}

#[test]
fn the_same_file_gives_the_same_suite_in_place_of_an_earlier_one() {
    let here = prepared("same", LOTTERY);
    let generate = |flags: &str, directory: &str| {
        expect(&here, &format!("conform model.rs --budget 40ms {flags} --out {directory}"), 0, "");
        files(&here.join(directory))
    };
    let first = generate("-n 1", "one");
    assert!(generate("-n 1..3", "two").len() > first.len());
    assert_eq!(generate("-n 1", "two"), first);
}

#[test]
#[ignore = "slow"]
fn suites_have_the_declared_faults_and_the_itf_crate_reads_them() {
    let election = include_str!("../../../../examples/raft-election/election.rs");
    for (algorithm, included) in [
        ("model.rs -n 2", "a request, a restart, a late message"),
        ("raft -n 3", "a request"),
        ("one_third_rule -n 3 --late 1", "a late message"),
        ("phase_king", "a Byzantine process"),
        ("ate", "an altered message"),
        ("flood_min -n 3", "branches: all taken"),
    ] {
        let here = prepared("itf", election);
        expect(&here, &format!("conform {algorithm} --budget 150ms --out suite"), 0, included);

        let mut delivered = 0;
        for (name, text) in files(&here.join("suite")).iter().filter(|it| it.0.ends_with(".json")) {
            serde_json::from_str::<itf::Trace<itf::Value>>(text).expect(name);
            let trace: Value = serde_json::from_str(text).expect(name);
            let states = trace["states"].as_array().expect(name);
            delivered += states.iter().map(delivered_as_sent).sum::<usize>();
        }
        assert!(delivered > 0, "{algorithm}");
    }
}

/// How many messages of `ho::sent` are in the mailbox of another process.
fn delivered_as_sent(state: &Value) -> usize {
    let entries = |map: &Value| map["#map"].as_array().expect("a map").clone();
    let links = |name: &str| {
        let of_process = |outer: Value| {
            let inner = entries(&outer[1]).into_iter();
            inner.map(move |it| [&outer[0], &it[0], &it[1]].map(Value::clone))
        };
        Vec::from_iter(entries(&state[name]).into_iter().flat_map(of_process))
    };

    let received = links("ho::mailbox");
    let sent = links("ho::sent").into_iter().map(|[from, to, message]| [to, from, message]);
    sent.filter(|link| link[0] != link[1] && received.contains(link)).count()
}
