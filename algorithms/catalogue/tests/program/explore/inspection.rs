//! The source of a round, typed expressions, and the labels of the diagram.

use super::calls::shows;
use super::client::Server;
use super::{prepared, serve, write};
use serde_json::json;
use std::collections::BTreeSet;

const BRANCHES: &str = include_str!("../../../../../testdata/scenarios/branches.rs");

/// Every text between `start` and the next `end`.
fn between<'a>(html: &'a str, start: &str, end: &str) -> Vec<&'a str> {
    html.split(start).skip(1).filter_map(|rest| Some(rest.split_once(end)?.0)).collect()
}

/// The cells of an expression, with `;` between its rows; or else its error.
fn values(server: &mut Server, expression: &str) -> String {
    let html = shows(server, json!({ "do": "watch", "index": 0, "value": expression }), "Remove");
    let panel = between(&html, "class=\"expressions\"", "</section>")[0];
    let rows = between(panel, "<tr>", "</tr>").into_iter().skip(1);
    let rows: Vec<String> = rows.map(|row| between(row, "<span>", "</span>").join(" ")).collect();
    rows.join("; ") + &between(panel, "<p class=\"error\">", "</p>").concat()
}

#[test]
fn the_code_that_is_shown_as_executed_is_the_code_that_has_changed_the_state() {
    let here = prepared("branches");
    write(&here, "branches.rs", BRANCHES);
    let mut server = serve(&here, "branches.rs -n 7");
    server.call(json!({ "do": "show" }));
    // The saved file has other positions.
    write(&here, "branches.rs", format!("\u{feff}\n{BRANCHES}").replace('\n', "\r\n"));

    let mut all = BTreeSet::new();
    for p in 0..7 {
        let html = shows(&mut server, json!({ "do": "select", "p": p }), "&lt;img&gt; stays text");
        let mut executed = between(&html, "<pre", "</pre>").concat();
        for skipped in between(&html, "<span class=\"skipped\">", "</span>") {
            executed = executed.replace(&format!(">{skipped}<"), "");
        }
        let states = between(&html, "class=\"states\"", "</section>")[0];
        let logged: BTreeSet<&str> = between(states, ">[", "]")[p].split(", ").collect();

        assert_eq!(BTreeSet::from_iter(between(&executed, "push(", ")")), logged, "p{p}");
        assert!(html.contains(&format!("p.x == 0<b data-value=\"{}\">", p == 0)), "p{p}");
        assert_eq!(html.contains("\"true and false\""), p > 4, "p{p}");
        assert_eq!(executed.contains("5 =&gt; return"), p == 5, "p{p}");
        all.extend(logged.into_iter().map(String::from));
    }
    assert_eq!(all.len(), 13, "some process takes each branch");
}

#[test]
fn an_expression_has_values_along_the_run_or_an_error() {
    let here = prepared("expressions");
    let mut server = serve(&here, "flood_min -n 3 --param f=1 --rounds 2");
    for (expression, expected) in [
        ("s.round()", "0 1 2"),
        ("p.x", "0; 1 0; 2 0"),
        ("s[i].x == s[p1].x", "false true; true; false true"),
        ("s.count(|p| s[p].decision().is_some())", "0 3"),
        ("old[p2].x - s[p2].x", "– 2 0"),
        ("(ho.round(), s.round(), ho.of(p0).len())", "– (0, 1, 3) (1, 2, 3)"),
        ("let mut k = 0; for q in s.correct().iter() { k += s[*q].x; } k", "3 0"),
        ("s.parameters().f + 1", "2"),
    ] {
        assert_eq!(values(&mut server, expression), expected, "{expression}");
    }

    for (expression, part) in [
        ("s[p1].x - 1", "0 a subtraction went below zero"),
        ("p.y", "column 2: <code>FloodMin</code> has no field"),
        ("x", "a field needs"),
        ("p.x +", "unexpected end"),
        ("1 } fn f() { 2", "column 3"),
        ("s", "not a value"),
        ("s[p3].x", "there is no process p3"),
        ("old.n() == ho.n()", "cannot use <code>ho</code> with <code>old</code>"),
        (&"(".repeat(500), "nested more than"),
        (&"1".repeat(1001), "at most 1000 characters"),
    ] {
        let found = values(&mut server, expression);
        assert!(found.contains(part), "{expression}: {found}");
    }
}

#[test]
#[ignore = "slow"]
fn the_url_holds_the_expressions_and_the_selected_process() {
    let here = prepared("focus");
    let mut server = serve(&here, "flood_min");
    let watch = |text: &str| json!({ "do": "watch", "index": 8, "value": text });
    server.call(watch("\"><img> &at=1 &watch=+;"));
    for _ in 1..8 {
        server.call(watch("p.x"));
    }
    shows(&mut server, watch("p.x"), "at most 8 expressions");
    let html = shows(&mut server, json!({ "do": "select", "p": 2 }), "&amp;at=1 &amp;watch=+;");
    assert!(!html.contains("<img"), "{html}");

    let mut other = serve(&here, "flood_min");
    other.url.clone_from(&server.url);
    assert_eq!(other.call(json!({ "do": "show" }))["html"], html);
    other.call(json!({ "do": "watch", "index": 0, "value": "" }));
    assert_eq!(other.url.matches("&watch=").count(), 7);
}

#[test]
#[ignore = "slow"]
fn every_round_of_the_catalogue_has_its_source_and_evaluates_an_expression() {
    let here = prepared("sources");
    for entry in heardof_catalogue::registry().right() {
        let name = &entry.name;
        let mut server = serve(&here, name);
        let expression = "s.forall(|q| s[q] == s[q]) && s.parameters() == s.parameters()";
        assert_eq!(values(&mut server, expression), "true", "{name}");

        server.call(json!({ "do": "go", "at": 0 }));
        for round in &entry.machine.algorithm().rounds {
            let html = shows(&mut server, json!({ "do": "next" }), "Round");
            let has_source = html.contains("fn send(") && html.contains("fn update(");
            assert!(has_source, "{name}, {}", round.name);
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_diagram_shows_signed_values_whole() {
    let mut server = serve(&prepared("signed"), "hotstuff --rounds 16");
    let vote = "Signed { signer: p3, value: Vote { view: 0, step: Prepare, value: 1 } }";
    server.call(json!({ "do": "faulty", "p": 3 }));
    server.call(json!({ "do": "go", "at": 3 }));
    let forge = json!({ "do": "forge", "from": 3, "to": 0, "value": vote });
    shows(&mut server, forge, "<span>(φ0, Prepare, 1) by p3 (forged)</span>");

    let html = shows(&mut server, json!({ "do": "go", "at": 8 }), "vote = (φ0, Prepare, 0) by p1");
    let diagram = between(&html, "class=\"sequence\"", "</section>").concat();
    let labels = between(&diagram, "<span>", "</span>").concat();
    assert!(labels.contains("key += (φ1, Commit, 0)") && !labels.contains('…'), "{labels}");
}
