//! Scenarios in `replay` and in tests: when they pass, and what is said if they do not.

use super::{FIGURE_8, RAFT, SAMPLER, expect, prepared, write};
use heardof::cli::assert_scenario;
use heardof_algorithms::{OneThirdRule, Raft, published};

const SAMPLE: &str = "heardof scenario 1
algorithm sampler from sampler.rs
processes 2
parameter credit = 1
input p0 = a
input p1 = b
expect always modest
phase 0 Offer
  pick p0 = 1
  lose p0 to p1
phase 0 Ask
  coin p0 = true
  request p0 = 7
  expect p0.kept = Some(\"b\")
  expect p0.asked = Some(7)
";

#[test]
#[ignore = "slow"]
fn a_counterexample_is_a_regression_test() {
    let here = prepared("regression");
    write(&here, "fixed.rs", RAFT);
    expect(
        &here,
        "replay figure8.scenario raft.rs",
        1,
        "in round 22 (phase 4 Append): `committed_entries_stay` is violated",
    );
    expect(&here, "replay figure8.scenario fixed.rs", 0, "figure8.scenario passes: 23 rounds");
    expect(
        &here,
        "replay figure8.scenario raft.rs --json --svg run.svg",
        1,
        "\"function\": \"committed_entries_stay\"",
    );
    // The built-in Raft would pass.
    expect(
        &here,
        "replay figure8.scenario",
        2,
        "is a scenario of the file raft.rs: give that file too",
    );
    let path = here.join("figure8.scenario");
    assert_scenario::<Raft<u8>>(&path);
    let message = |test: fn(&std::path::Path)| {
        *std::panic::catch_unwind(|| test(&path))
            .expect_err("it fails")
            .downcast::<String>()
            .expect("text")
    };
    assert!(
        message(|path| assert_scenario::<published::RaftFigure8<u8>>(path))
            .contains("`committed_entries_stay` is violated")
    );
    assert!(
        message(|path| assert_scenario::<OneThirdRule<u8>>(path))
            .contains("has no round `RequestVote`")
    );
}

#[test]
#[ignore = "slow"]
fn an_edit_of_the_algorithm_is_survived_or_named() {
    let here = prepared("edits");
    write(&here, "s.scenario", SAMPLE);
    for (old, new, exit, part) in [
        (
            "silent()",
            "silent()",
            0,
            "passes: 2 rounds of sampler with n = 2, 1 claim, 3 expectations",
        ),
        (
            "(Offer, Ask)",
            "(Ask, Offer, Ask)",
            1,
            "`expect p0.kept = Some(\"b\")` is not met: the value is None",
        ),
        ("(Offer, Ask)", "(Offer, Offer, Ask)", 1, "FAILS: 3 rounds"),
        (
            "Offer",
            "Show",
            2,
            "s.scenario:8: sampler has no round `Offer`; its rounds are Show, Ask",
        ),
        ("modest", "humble", 3, "`expect always modest` does not apply"),
        ("asked", "taken", 3, "the state has no field `asked`"),
        ("credit", "budget", 3, "`parameter credit = 1` does not apply"),
        ("Some(9)", "Some(7)", 1, "VIOLATION in round 1 (phase 0 Ask): `modest` is violated"),
        (
            "ctx.coin()",
            "p.credit > 0",
            3,
            "`coin p0 = true` does not apply: the round reads no coin",
        ),
        (
            "ctx.request().cloned()",
            "Some(7)",
            3,
            "`request p0 = 7` does not apply: the round reads no request",
        ),
        ("pick(|_| true)", "max()", 3, "`pick p0 = 1` does not apply"),
        (
            "broadcast(p.text.clone())",
            "to(Pid::new(0), p.text.clone())",
            0,
            "`lose p0 to p1` has no effect: p0 sends p1 nothing",
        ),
        ("#[property]", "#[native(\"a table\")] #[property]", 3, "`modest` cannot be evaluated"),
    ] {
        assert!(SAMPLER.contains(old), "{old}");
        write(&here, "sampler.rs", SAMPLER.replace(old, new));
        expect(&here, "replay s.scenario sampler.rs", exit, part);
    }
}

#[test]
#[ignore = "slow"]
fn a_statement_that_is_malformed_or_false_is_named() {
    let here = prepared("statements");
    for (old, new, exit, part) in [
        (
            "scenario 1",
            "scenario 6",
            2,
            ":1: the scenario has version `6`, and this program reads versions 1 to 5",
        ),
        ("heardof scenario 1", "{}", 2, ":1: expected `heardof scenario 1`, found `{}`"),
        ("processes 2", "processes 17", 2, ":3: expected 1 to 16 processes"),
        ("processes 2", "", 2, ":4: expected `processes NUMBER`"),
        ("lose", "drop", 2, ":10: unknown statement `drop p0 to p1`"),
        ("to p1", "to p2", 2, ":10: expected a process from p0 to p1, found `p2`"),
        ("to p1", "p1", 2, ":10: expected the form `lose p0 to p1 p2`"),
        ("to p1", "to p1\nisolate p1", 2, ":11: an earlier line makes this choice already"),
        ("0 Ask", "0 Offer", 2, ":11: an earlier line lists this round already"),
        ("0 Ask", "5000 Ask", 2, ":11: a scenario has at most 10000 rounds"),
        ("phase 0 Offer", "", 2, ":9: `pick` belongs to a round"),
        ("input p1 = b", "", 3, "`input p1` is missing: expected a String"),
        (
            "p0 = 7",
            "p0 = x\ncoin p1 = true",
            1,
            "`request p0 = x` does not apply: the value is not a u8",
        ),
        (
            "lose p0 to p1",
            "forge p0 to p1 = c",
            3,
            "the algorithm assumes that no message is forged",
        ),
        ("expect always modest", "faulty p1", 3, "tolerates 0 faulty members"),
        (
            "expect always modest",
            "coordinator p1 in phase 0",
            3,
            "the algorithm chooses its coordinator",
        ),
        (
            "expect p0.asked = Some(7)",
            "expect violated modest",
            1,
            "`expect violated modest` is not met",
        ),
        (
            "lose p0 to p1",
            "lose p0 to p1\nphase 1 Ask\ncoin p1 = true\nrequest p1 = 9\nexpect violated modest",
            1,
            "`expect always modest` is not met",
        ),
    ] {
        assert!(SAMPLE.contains(old), "{old}");
        write(&here, "s.scenario", SAMPLE.replacen(old, new, 1));
        expect(&here, "replay s.scenario sampler.rs", exit, part);
    }
    let start =
        "heardof scenario 1\nalgorithm uniform_voting\nprocesses 2\ninput p0 = 0\ninput p1 = 1\n";
    let first = heardof_catalogue::registry()
        .find("uniform_voting")
        .expect("it is built in")
        .machine
        .algorithm()
        .rounds[0]
        .name
        .clone();
    write(&here, "s.scenario", format!("{start}phase 0 {first}\nisolate p0"));
    expect(&here, "replay s.scenario", 3, "OUTSIDE THE ASSUMPTIONS in round 0");
    write(&here, "sampler.rs", SAMPLER.replace("#[property]", "#[sometimes]"));
    write(&here, "s.scenario", SAMPLE.split("expect always").next().unwrap_or_default());
    expect(&here, "replay s.scenario sampler.rs", 3, "nothing is tested");
}

#[test]
fn encodings_are_read_or_named() {
    let here = prepared("encodings");
    let utf16: Vec<u8> =
        format!("\u{feff}{FIGURE_8}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for (bytes, exit, part) in [
        (
            format!("\u{feff}# é\r\n{}", FIGURE_8.replace('\n', " \r\n")).into_bytes(),
            1,
            "FAILS: 23 rounds",
        ),
        (utf16[2..].to_vec(), 2, "the file is in UTF-16"),
        (utf16, 1, "FAILS: 23 rounds"),
        (b"heardof scenario 1\n# \xe9\n".to_vec(), 2, "s.scenario:2: the file is not in UTF-8"),
        (vec![], 2, "expected `heardof scenario 1`, found the end"),
        (vec![b'#'; (2 << 20) + 1], 2, "at most 2 MB"),
    ] {
        write(&here, "s.scenario", bytes);
        expect(&here, "replay s.scenario raft.rs", exit, part);
    }
}

#[test]
fn altered_messages_are_received_up_to_the_bound_of_the_algorithm() {
    let here = prepared("altered");
    let inputs: String = (0..7).map(|p| format!("input p{p} = {}\n", p + 1)).collect();
    let start = format!(
        "heardof scenario 1\nalgorithm ate\nprocesses 7\nparameter alpha = 1\nparameter e = \
         6\nparameter t = 6\n{inputs}"
    );
    // Of values that are equally frequent, a process takes the smallest.
    let once =
        format!("{start}phase 0 Exchange\nforge p6 to p0 = 0\nexpect p0.x = 0\nexpect p1.x = 1\n");
    write(&here, "s.scenario", &once);
    expect(&here, "replay s.scenario", 0, "passes");
    write(&here, "s.scenario", once + "forge p5 to p0 = 0");
    expect(
        &here,
        "replay s.scenario",
        3,
        "p0 receives 2 altered messages, and the algorithm tolerates 1",
    );
}
