//! The calls of the page, without a browser.

use super::client::Server;
use super::{SAMPLER, expect, prepared, serve, write};
use heardof_test_support::by_tier;
use serde_json::{Value, json};

const BLOCKS: &str = "<code>ready</code> blocks";

/// Performs an action whose page has to contain `part`, and returns that page.
#[track_caller]
pub fn shows(server: &mut Server, action: Value, part: &str) -> String {
    let html =
        server.call(action.clone())["html"].as_str().expect("a reply has a page").to_string();
    assert!(html.contains(part), "{action}: `{part}` is missing in\n{html}");
    html
}

pub fn saved(server: &mut Server) -> String {
    server.call(json!({ "do": "save_scenario" }))["file"]["text"]
        .as_str()
        .expect("the reply has a file")
        .into()
}

#[test]
#[ignore = "slow"]
fn every_algorithm_takes_ten_steps_that_the_replay_of_recordings_confirms() {
    let here = prepared("catalogue");
    for entry in heardof_catalogue::registry().right().step_by(by_tier(4, 1)) {
        let (name, mut server) = (&entry.name, serve(&here, &entry.name));
        for round in 1..10 {
            shows(&mut server, json!({ "do": "next" }), &format!("Round {round} <b>"));
            // A loss is taken back if it breaks an assumption, or if a real process would wait.
            let toggle = json!({ "do": "toggle", "from": round % 3, "to": (round + 1) % 3 });
            let page = shows(&mut server, toggle.clone(), "verdict");
            if !page.contains("No violation") || page.contains(BLOCKS) {
                server.call(toggle);
            }
        }
        write(&here, "run.scenario", saved(&mut server));
        let printed = expect(
            &here,
            &format!("explore {name} run.scenario --record {name}"),
            0,
            ": 10 rounds of",
        );
        assert!(!printed.contains("FAILS"), "{printed}");
        let traces: Vec<&str> =
            printed.lines().filter_map(|line| line.strip_prefix("written: ")).collect();
        let replayed = expect(
            &here,
            &format!("replay --all-rounds {}", traces.join(" ")),
            0,
            "lock-step, 0 mismatches",
        );
        assert!(!replayed.contains("\n0 process-rounds"), "{replayed}");
    }
}

/// With T + α ≥ n, `ready` of `ute` waits for more messages than there are.
#[test]
#[ignore = "slow"]
fn a_round_that_ready_blocks_is_marked_and_is_not_recorded() {
    let here = prepared("blocked");
    assert!(!shows(&mut serve(&here, "ute"), json!({ "do": "next" }), "Round 1").contains(BLOCKS));

    let mut server = serve(&here, "ute -n 4 --param t=3 --param e=3 --param alpha=1");
    shows(&mut server, json!({ "do": "next" }), BLOCKS);
    write(&here, "run.scenario", saved(&mut server));
    expect(&here, "explore ute run.scenario --record ute", 2, "`ready` blocks p0 in round 0");
}

#[test]
#[ignore = "slow"]
fn a_step_at_round_200_evaluates_one_round_and_has_a_page_of_the_same_size() {
    let here = prepared("long");
    let [early, late] = [70, 200].map(|rounds| {
        serve(&here, &format!("raft -n 7 --rounds {rounds}")).call(json!({ "do": "next" }))
    });
    assert_eq!([&early["evaluated"], &late["evaluated"]], [1, 1]);
    let [early, late] = [early, late].map(|reply| reply["html"].as_str().expect("a page").len());
    assert!(late < early + early / 10, "{early} and {late} bytes");
}

#[test]
fn the_server_answers_only_its_own_page() {
    let server = serve(&prepared("guards"), "raft.rs");
    let (own, call) =
        (format!("Host: {}", server.host), r#"{"url": "", "action": {"do": "show"}}"#);
    let post = format!("POST /call HTTP/1.1\r\n{own}\r\nContent-Type: application/json");
    for (head, body, status) in [
        (format!("GET / HTTP/1.1\r\n{own}"), "", 200),
        ("GET /explore.js HTTP/1.1\r\nHost: localhost:9000".into(), "", 200),
        ("GET / HTTP/1.1\r\nHost: example.org".into(), "", 403),
        ("GET /version HTTP/1.1\r\nHost: localhost.example.org:80".into(), "", 403),
        (format!("GET /raft.rs HTTP/1.1\r\n{own}"), "", 404),
        (format!("GET /../raft.rs HTTP/1.1\r\n{own}"), "", 404),
        (format!("{post}\r\nOrigin: http://{}", server.host), call, 200),
        (format!("{post}\r\nOrigin: http://example.org"), call, 403),
        (format!("{post}\r\nOrigin: null"), call, 403),
        (post.replace("application/json", "text/plain"), call, 415),
        (post.clone(), r#"{"url": "", "action": {"do": "fly"}}"#, 400),
    ] {
        assert_eq!(server.request(&head, body).0, status, "{head}");
    }
}

#[test]
#[ignore = "slow"]
fn a_malformed_url_gets_a_message_with_the_cause() {
    let mut server = serve(&prepared("urls"), "raft");
    let start = "run=heardof+scenario+1;algorithm+raft;processes+3;";
    for (url, cause) in [
        ("round-3".to_string(), "expected <code>#run=</code>"),
        (start.into(), "it may have been cut off"),
        (format!("{start}&at=x"), "expected a number after"),
        (format!("{start}&at=1"), "is beyond the last round"),
        (format!("{start}%F&at=0"), "two hexadecimal digits"),
        (format!("{start}%FF&at=0"), "not UTF-8"),
        (format!("{start}phase+0+Elect&at=0"), "line 4: raft has no round <code>Elect</code>"),
        (format!("{start}%3Cimg%3E&at=0"), "unknown statement <code>&lt;img&gt;</code>"),
        (format!("{}&at=0", start.replace("+1;", "+99;")), "this program reads versions 1 to"),
    ] {
        server.url.clone_from(&url);
        assert!(!shows(&mut server, json!({ "do": "next" }), cause).contains("<img"), "{url}");
        assert_eq!(server.url, url);
    }
    shows(&mut server, json!({ "do": "new" }), "No violation");
}

#[test]
fn inputs_coins_requests_and_picks_are_chosen_and_text_stays_text() {
    let here = prepared("choices");
    let mut server = serve(&here, "sampler.rs -n 2 --param credit=0");
    let html = shows(
        &mut server,
        json!({ "do": "input", "p": 1, "value": "</td><img> # ; é = +\n%" }),
        "&lt;/td&gt;&lt;img&gt; # ; é = +",
    );
    assert!(!html.contains("<img"), "{html}");
    shows(&mut server, json!({ "do": "pick", "p": 0, "value": "5" }), "p0 has no such choice");
    shows(&mut server, json!({ "do": "pick", "p": 0, "value": "1" }), "No violation");
    shows(&mut server, json!({ "do": "toggle", "from": 7, "to": 0 }), "there is no process p7");
    server.call(json!({ "do": "next" }));
    shows(
        &mut server,
        json!({ "do": "request", "p": 1, "value": "256" }),
        "a number from 0 to 255",
    );
    shows(&mut server, json!({ "do": "request", "p": 1, "value": "9" }), "No violation");
    write(&here, "run.scenario", saved(&mut server));
    assert!(saved(&mut server).contains(r#"expect p0.kept = Some("</td><img> # ; é = +\n%")"#));
    expect(&here, "replay run.scenario sampler.rs", 0, "passes: 2 rounds");
    shows(&mut server, json!({ "do": "coin", "p": 1 }), "request &lt;b&gt;9&lt;/b&gt;");
    // Another server has only the URL.
    let mut other = serve(&here, "sampler.rs");
    other.url.clone_from(&server.url);
    assert_eq!(
        other.call(json!({ "do": "show" }))["html"],
        server.call(json!({ "do": "show" }))["html"]
    );
    server.call(json!({ "do": "next" }));
    server.call(json!({ "do": "isolate", "p": 0 }));
    shows(
        &mut server,
        json!({ "do": "toggle", "from": 0, "to": 0 }),
        "<code>update</code> of p0 has no result: a subtraction went below zero",
    );
    shows(&mut server, json!({ "do": "next" }), "the run cannot continue");
    write(
        &here,
        "sampler.rs",
        SAMPLER
            .replace("if ctx.coin() {", "if p.credit > 5 {")
            .replace("p.credit -= 1", "p.credit = 0"),
    );
    shows(&mut server, json!({ "do": "show" }), "<code>coin p1 = true</code> does not apply");
    shows(&mut server, json!({ "do": "size", "value": "1" }), "n = 1");
    shows(&mut server, json!({ "do": "next" }), "No violation in this run of 1 round");
}

#[test]
#[ignore = "slow"]
fn a_faulty_member_forges_only_what_it_can_sign() {
    let here = prepared("faulty");
    let mut server = serve(&here, "tendermint");
    let forge = |signer: &str| json!({ "do": "forge", "from": 3, "to": 0, "value": format!("Signed {{ signer: {signer}, value: Vote {{ phase: 0, value: 1 }} }}") });
    server.call(json!({ "do": "next" }));
    shows(&mut server, forge("p3"), "p3 is not faulty");
    shows(&mut server, json!({ "do": "faulty", "p": 3 }), "p3 is faulty");
    shows(&mut server, forge("p1"), "p1 has not signed");
    let offered = server.call(json!({ "do": "suggest" }))["suggestions"].to_string();
    assert!(
        offered.contains("p3, value: Vote { phase: φ0, value: 1 }")
            && !offered.contains("p1, value: Vote { phase: φ0, value: 1 }"),
        "{offered}"
    );
    shows(&mut server, forge("p3"), "from p3</dt>");
    write(&here, "run.scenario", saved(&mut server));
    expect(&here, "explore tendermint run.scenario --record .", 0, "passes");
    expect(&here, "replay p0.trace p1.trace p2.trace", 0, "p3 has no trace and counts as faulty");
    expect(
        &here,
        "explore tendermint p0.trace p1.trace p2.trace --save again.scenario",
        0,
        "passes",
    );
    // The recordings lack the input of the faulty member.
    assert_eq!(
        std::fs::read_to_string(here.join("again.scenario")).ok(),
        Some(saved(&mut server).replace("p3 = 3", "p3 = 0"))
    );
    shows(&mut server, json!({ "do": "faulty", "p": 2 }), "tolerates 1 faulty");
}

#[test]
#[ignore = "slow"]
fn the_search_continues_the_run_to_a_violation_or_says_what_it_covered() {
    let here = prepared("search");
    let mut server = serve(&here, "raft.rs figure8.scenario --values 1 --time-limit 10m");
    shows(&mut server, json!({ "do": "search" }), "is violated here already");
    // In the middle of a phase, and after choices that the checker has to keep.
    let kept =
        server.url.split_once("phase+3+Append").expect("the run has this round").0.to_string();
    server.call(json!({ "do": "go", "at": 17 }));
    shows(&mut server, json!({ "do": "search" }), "The checker has added 2 rounds");
    assert!(server.url.starts_with(&kept), "{}", server.url);
    write(&here, "found.scenario", saved(&mut server));
    expect(&here, "replay found.scenario raft.rs", 1, "VIOLATION in round 18");
    // `check otr_half -n 3` finds a violation, but none follows a round in which all processes hear
    // each other.
    let mut server = serve(&here, "otr_half -n 3 --rounds 2 --time-limit 10m");
    shows(&mut server, json!({ "do": "search" }), "No run from here violates");
    server.call(json!({ "do": "go", "at": 0 }));
    server.call(json!({ "do": "input", "p": 2, "value": "1" }));
    shows(&mut server, json!({ "do": "search" }), "verdict violated");
}

#[test]
#[ignore = "slow"]
fn the_states_are_grouped_by_component() {
    let here = prepared("components");
    let table = [("consensus_commit", 4, "consensus"), ("vector_voting", 5, "copies[p1]")];
    for (name, fields, head) in table {
        let mut server = serve(&here, &format!("{name} --rounds 2"));
        shows(&mut server, json!({ "do": "next" }), &format!("colspan=\"{fields}\">{head}</th>"));
    }
}

#[test]
#[ignore = "slow"]
fn the_search_from_the_setup_varies_the_inputs() {
    let here = prepared("setups");
    for (name, verdict, remark) in [
        ("otr_half", "verdict violated", "The checker has chosen a setup (n = 3, input p0 = "),
        (
            "one_third_rule",
            "verdict holds",
            "or another with n = 3. <code>check</code> says: holds",
        ),
    ] {
        let mut server = serve(&here, &format!("{name} -n 3 --time-limit 10m"));
        for p in 0..3 {
            server.call(json!({ "do": "input", "p": p, "value": "7" }));
        }
        server.call(json!({ "do": "go", "at": 0 }));
        let html = shows(&mut server, json!({ "do": "search" }), verdict);
        assert!(html.contains(remark), "{html}");
    }
}

#[test]
#[ignore = "slow"]
fn a_search_continues_the_history_of_the_clients_and_shows_it() {
    let here = prepared("clients");
    super::write(&here, "craq.rs", crate::linearizable::stale_craq());
    let mut server = serve(&here, "craq.rs -n 3");
    shows(&mut server, json!({ "do": "next" }), "Operations of the clients");
    shows(&mut server, json!({ "do": "search" }), "linearizable</code> is violated");
}
