//! Late messages and restarts: in scenarios, in pictures, in exports and on the page.

use super::calls::{saved, shows};
use super::{expect, prepared, serve, write};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

const BEACON: &str = include_str!("../../../../../testdata/scenarios/beacon.rs");

/// p1 has seen 1, and then hears only the 0 that p0 sent in phase 0.
const LATE: &str = "heardof scenario 3
algorithm beacon from beacon.rs
processes 2
phase 2 Announce
  late p0 to p1 from phase 0
  lose p1 to p1
";

/// Beacon with the lines that have one of these marks.
fn variant(marks: &[&str]) -> String {
    marks.iter().fold(BEACON.into(), |text: String, mark| text.replace(&format!("//{mark} "), ""))
}

/// A folder with a file for each variant of Beacon.
fn variants(name: &str) -> PathBuf {
    let here = prepared(name);
    write(&here, "beacon.rs", BEACON);
    write(&here, "late.rs", variant(&["late"]));
    write(&here, "restart.rs", variant(&["restart"]));
    write(&here, "all.rs", variant(&["late", "sent", "restart"]));
    here
}

/// A written file, which must not show what the tools have added to the algorithm.
#[track_caller]
fn written(here: &Path, name: &str) -> String {
    let text = std::fs::read_to_string(here.join(name)).expect("the command has written it");
    assert_plain(&text);
    text
}

#[track_caller]
fn assert_plain(text: &str) {
    for hidden in ["$sent", "$choices", "$delayed", "$restarted", "$adversary"] {
        assert!(!text.contains(hidden), "`{hidden}` is in\n{text}");
    }
}

fn late(from: usize, to: usize, value: &str) -> Value {
    json!({ "do": "late", "from": from, "to": to, "value": value })
}

#[test]
#[ignore = "slow"]
fn a_late_message_or_a_restart_applies_or_is_named() {
    let here = variants("disturbed");
    let statement = "late p0 to p1 from phase 0";
    let violated = "in round 4 (phase 2 Announce): `monotone` is violated";
    let calm = "no_late_message_or_restart";
    for (file, old, new, exit, part) in [
        ("beacon", "", "", 1, violated),
        ("beacon", "", "", 1, "does not declare `LATE_MESSAGES`: bounded, counted"),
        ("late", "", "", 1, violated),
        ("restart", "", "", 1, violated),
        ("beacon", "from phase 0", "= 0", 1, violated),
        (
            "late",
            "from phase 0",
            "from phase 1",
            0,
            "passes: 5 rounds of beacon with n = 2, 2 claims",
        ),
        ("beacon", "from phase 0", "= 7", 3, "p0 sent p1 no such message in Announce"),
        ("beacon", "from phase 0", "= x", 3, "the value is not a usize"),
        ("beacon", "from phase 0", "from phase 2", 3, "phase 2 is not an earlier phase"),
        ("beacon", "2 Announce", "2 Count", 3, "p0 sent p1 nothing in phase 0 Count"),
        (
            "beacon",
            "2 Announce\n  late p0 to p1 from phase 0",
            "3 Announce\nlate p0 to p1 = 2",
            0,
            "same message now",
        ),
        ("beacon", "lose p1 to p1", "crash p0", 0, "has no effect: p0 is down"),
        ("beacon", "from phase 0", "", 2, ":5: expected the form `late p0 to p1 p2 from phase 1`"),
        ("beacon", "lose p1", "lose p0", 2, ":6: an earlier line makes this choice already"),
        ("beacon", "processes 2", "processes 2\nallow 256 late messages", 2, "from 0 to 255"),
        (
            "beacon",
            "processes 2",
            "processes 2\nallow 0 late messages",
            3,
            "allows no late message",
        ),
        (
            "late",
            "phase 2 Announce",
            "allow 1 late message\nphase 1 Announce\nlate p0 to p0 = 0\nphase 2 Announce",
            3,
            "allows only 1 late message",
        ),
        ("late", "lose p1 to p1", &format!("expect violated {calm}"), 0, "passes"),
        ("late", statement, &format!("expect holds {calm}"), 0, "passes"),
        ("restart", statement, "restart p1", 1, violated),
        (
            "restart",
            statement,
            &format!("restart p1\nexpect violated monotone {calm}\nexpect p1.restarts = 1"),
            0,
            "passes",
        ),
        (
            "restart",
            statement,
            "restart p0 p1",
            3,
            "`#[restart_limit]` `only_one` excludes a restart",
        ),
        (
            "late",
            statement,
            "restart p1",
            3,
            "`restart p1` does not apply: the algorithm has no `fn restart`",
        ),
        (
            "all",
            statement,
            "expect p0.announced = {(p0, 0), (p0, 1), (p0, 2), (p1, 0), (p1, 1), (p1, 2)}",
            0,
            "passes",
        ),
    ] {
        write(&here, "run.scenario", LATE.replacen(old, new, 1));
        assert_plain(&expect(&here, &format!("replay run.scenario {file}.rs"), exit, part));
    }

    let many: String =
        (1..=128).map(|k| format!("phase {k} Announce\nlate p0 to p0 p1 = 0\n")).collect();
    write(
        &here,
        "run.scenario",
        LATE.split("phase").next().unwrap_or_default().to_string() + &many,
    );
    expect(&here, "replay run.scenario beacon.rs", 2, "at most 255 late messages");
    expect(&here, "replay run.scenario late.rs", 0, "passes");
}

#[test]
#[ignore = "slow"]
fn a_counterexample_is_saved_drawn_and_exported() {
    let here = variants("disturbed-saved");
    expect(
        &here,
        "explore beacon.rs --check -n 2 --phases 3 --save run.scenario",
        2,
        "no counterexample",
    );

    for (check, statement, drawn, variable) in [
        ("beacon.rs --late 1", "from phase 0", "late from phase 0", "ho::late"),
        ("late.rs", "from phase 0", "late from phase 0", "ho::late"),
        ("restart.rs", "restart p", "↻ restarts", "ho::restarted"),
    ] {
        let bounds = format!("{check} -n 2 --phases 3");
        let file = check.split(' ').next().unwrap_or_default();
        expect(
            &here,
            &format!("explore {bounds} --check --save run.scenario --itf run.json"),
            0,
            "FAILS",
        );
        let scenario = written(&here, "run.scenario");
        assert!(
            scenario.starts_with("heardof scenario 3") && scenario.contains(statement),
            "{scenario}"
        );

        let trace: Value = serde_json::from_str(&written(&here, "run.json")).expect("it is JSON");
        let last =
            trace["states"].as_array().and_then(|states| states.last()).expect("it has states");
        assert!(last[variable].to_string().contains(r##""#set":[{"#bigint""##), "{last}");

        for line in [format!("replay run.scenario {file}"), format!("check {bounds} --threads 1")] {
            expect(&here, &format!("{line} --html run.html --svg run.svg"), 1, "monotone");
            assert!(written(&here, "run.html").contains(drawn), "{line}");
            assert!(written(&here, "run.svg").contains(drawn), "{line}");
        }
        expect(&here, &format!("explore {file} run.scenario --record ."), 2, "real processes");
    }
}

#[test]
#[ignore = "slow"]
fn a_panic_that_needs_a_late_message_or_a_restart_is_opened() {
    let here = variants("disturbed-panic");
    let no_claim =
        |text: String| text.replace("old[i].seen <= new[i].seen", "old[i].tick <= new[i].tick");
    write(
        &here,
        "late.rs",
        no_claim(variant(&["late"]).replace("p.seen = *tick", "p.seen = *tick - p.tick")),
    );
    write(
        &here,
        "restart.rs",
        no_claim(variant(&["restart"]).replace("p.seen = 0;", "p.seen -= 1;")),
    );

    for file in ["late", "restart"] {
        expect(
            &here,
            &format!("explore {file}.rs --check -n 2 --phases 3 --save run.scenario"),
            0,
            "has no result",
        );
        assert!(written(&here, "run.scenario").contains(&format!("  {file} p")));
    }
}

#[test]
#[ignore = "slow"]
fn a_run_from_a_given_state_has_the_messages_before_its_start() {
    let here = variants("disturbed-induction");
    for (file, marks) in [("late.rs", &["late"][..]), ("sent.rs", &["late", "sent"])] {
        let text = variant(marks)
            .replace("s[i].tick <= 2", "s[i].tick <= 2 && s[i].seen <= 2")
            .replace("#[invariant]", "#[invariant(before(Announce, Count))]");
        write(&here, file, text);
    }

    let violated = "`bounded` is violated";
    expect(&here, "explore sent.rs --prove --only bounded --save run.scenario", 0, violated);
    assert!(written(&here, "run.scenario").contains("  late p"));
    expect(&here, "replay run.scenario sent.rs", 1, violated);

    let given = "heardof scenario 3
algorithm beacon from late.rs
processes 1
start phase 1 Announce
state p0 = Beacon { tick: 1, seen: 0 }
sent p0 to p0 in Announce = 3
phase 1 Announce
  late p0 to p0 = 3
";
    for (old, new, exit, part) in [
        ("", "", 1, violated),
        ("Announce = 3", "Announce = 2", 3, "p0 sent p0 no such message"),
        ("in Announce", "in Count", 3, "`sent p0 to p0 in Count = 3` does not apply"),
        ("in Announce", "in Vote", 2, ":6: beacon has no round `Vote`"),
        ("p0 = 3", "p0 from phase 0", 3, "the run starts later"),
    ] {
        write(&here, "run.scenario", given.replacen(old, new, 1));
        expect(&here, "replay run.scenario late.rs", exit, part);
    }

    write(&here, "run.scenario", given);
    expect(&here, "explore late.rs run.scenario --save again.scenario", 0, violated);
    assert!(written(&here, "again.scenario").contains("sent p0 to p0 in Announce = 3\n"));
}

#[test]
#[ignore = "slow"]
fn a_run_without_them_is_one_of_real_processes() {
    let here = variants("undisturbed");
    expect(&here, "explore all.rs -n 2 --rounds 4 --record . --save first.scenario", 0, "passes");
    assert!(written(&here, "first.scenario").starts_with("heardof scenario 1"));
    expect(&here, "replay p0.trace p1.trace all.rs", 0, "0 mismatches");
    expect(&here, "explore all.rs p0.trace p1.trace --itf run.json", 0, "passes: 4 rounds");
}

#[test]
#[ignore = "slow"]
fn the_page_offers_both_choices() {
    let mut server = serve(&variants("disturbed-page"), "restart.rs -n 2 --rounds 5");
    let html = shows(&mut server, json!({ "do": "show" }), "Restart p1 after this round");
    assert!(!html.contains("Late message from"), "{html}");
    shows(&mut server, late(0, 1, "from phase 0"), "the run allows no late message");

    shows(&mut server, json!({ "do": "max_late", "value": "1" }), "late φ0: 0");
    server.call(json!({ "do": "toggle", "from": 1, "to": 1 }));
    shows(&mut server, late(0, 1, "from phase 0"), "<code>monotone</code> is violated");
    shows(&mut server, late(0, 0, "from phase 1"), "allows only 1 late message");
    assert!(saved(&mut server).contains("allow 1 late message\n"));

    // The expressions and the source are those of the written algorithm.
    let watch = |text: &str| json!({ "do": "watch", "index": 0, "value": text });
    shows(&mut server, watch("(p, 1)"), "cannot contain whole states");
    shows(&mut server, watch("p"), "Beacon { tick: 2, seen: 0, restarts: 0 }");
    let html = shows(&mut server, json!({ "do": "restart", "p": 0 }), "↻ restarts");
    assert_plain(&html);
    server.call(json!({ "do": "select", "p": 0 }));
    let html = shows(&mut server, json!({ "do": "show" }), "fn restart(");
    assert!(
        html.find("fn send(").is_some_and(|send| Some(send) < html.find("fn update(")),
        "{html}"
    );
    shows(&mut server, json!({ "do": "restart", "p": 1 }), "excludes a restart");

    server.call(json!({ "do": "max_late", "value": "" }));
    assert!(!server.url.contains("late"), "{}", server.url);
}

#[test]
#[ignore = "slow"]
fn the_search_takes_both_choices() {
    let here = variants("disturbed-search");
    for (line, statement) in [("beacon.rs --late 1", "  late p"), ("restart.rs", "  restart p")] {
        let mut server = serve(&here, &format!("{line} -n 2 --time-limit 10m"));
        shows(&mut server, json!({ "do": "search" }), "verdict violated");
        assert!(saved(&mut server).contains(statement), "{line}");
    }

    // The run has had its only late message.
    let mut server = serve(&here, "beacon.rs --late 1 -n 2 --rounds 3 --time-limit 10m");
    server.call(late(0, 1, "from phase 0"));
    shows(&mut server, json!({ "do": "search" }), "A run has at most 1 late message.");
}
