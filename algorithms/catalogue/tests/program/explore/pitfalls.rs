//! In a browser, the explorer and the pages of `--html` say nothing false, lose nothing, and fit
//! into the window.

use super::browser::Browser;
use super::client::Server;
use super::{expect, prepared, serve, write};
use heardof_test_support::{Tool, require, twins};
use serde_json::{Value, json};
use std::path::PathBuf;

/// The width of the page, and its texts of less than 11 pixels on the screen.
const LAYOUT: &str = "(() => {
    const size = element => parseFloat(getComputedStyle(element).fontSize) * (element.getScreenCTM?.().a ?? 1)
    const hasText = element => [...element.childNodes].some(node => node.nodeType === 3 && node.data.trim())
    const texts = [...document.body.querySelectorAll('*')].filter(it => hasText(it) && it.checkVisibility())
    const small = texts.filter(it => size(it) < 10.99).map(it => `${it.textContent}: ${size(it)}`)
    return { width: Math.max(innerWidth, document.documentElement.scrollWidth), small }
})()";

/// A browser, and a folder with the test data.
struct Visit {
    browser: Browser,
    here: PathBuf,
    server: Option<Server>,
}

impl Visit {
    fn new(name: &str, files: &[&str]) -> Option<Visit> {
        let chromium = require(Tool::Chromium)?;
        let here = prepared(name);
        write(&here, "stored.scenario", STORED);
        for file in files {
            let name = file.rsplit('/').next().expect("it has a name");
            write(&here, name, twins::source(&format!("testdata/{file}")));
        }

        let mut browser = Browser::start(chromium, &here.join("profile"));
        browser.resize(1280, 800);
        Some(Visit { browser, here, server: None })
    }

    /// Opens `heardof explore LINE`, which has to show `text`.
    #[track_caller]
    fn explore(&mut self, line: &str, text: &str) {
        let server = self.server.insert(serve(&self.here, line));
        self.browser.open(&format!("http://{}/", server.host));
        self.browser.shows(text);
    }

    /// Opens the page of `heardof LINE`, and returns its text.
    #[track_caller]
    fn page(&mut self, line: &str, exit: i32) -> String {
        expect(&self.here, &format!("{line} --html page.html"), exit, "");
        self.browser.open(&format!("file://{}", self.here.join("page.html").display()));
        self.text("body")
    }

    #[track_caller]
    fn send(&mut self, action: Value, text: &str) {
        self.browser.evaluate(&format!("send({action})"));
        self.browser.shows(text);
    }

    fn text(&mut self, selector: &str) -> String {
        let all = format!("[...document.querySelectorAll({})]", json!(selector));
        let text = self.browser.evaluate(&format!("{all}.map(it => it.innerText).join('\\n')"));
        text.as_str().expect("it is a text").into()
    }

    fn number(&mut self, expression: &str) -> f64 {
        self.browser.evaluate(expression).as_f64().expect("it is a number")
    }

    #[track_caller]
    fn fits_both_widths(&mut self) {
        for width in [400, 1280] {
            self.browser.resize(width, 800);
            assert_eq!(self.browser.evaluate(LAYOUT), json!({ "width": width, "small": [] }));
        }
    }
}

const FIGURE_8: &str = "handlers/raft_figure_8_bug.rs";
const OPEN_FIGURE_8: &str = "raft_figure_8_bug.rs stored.scenario";
const STORED: &str = include_str!("../../../../../testdata/handlers/raft_figure_8_bug.scenario");
const REDLOCK: &str = "suite/redlock.rs";

const WRITE: &str = r#"{"process": 0, "type": "invoke", "f": "write", "value": 1}
{"process": 0, "type": "ok", "f": "write", "value": 1}
{"process": 1, "type": "invoke", "f": "read", "value": null}
"#;

fn history(read: u8) -> String {
    format!("{WRITE}{}\n", json!({ "process": 1, "type": "ok", "f": "read", "value": read }))
}

#[test]
#[ignore = "slow"]
fn an_expected_violation_heads_the_page_with_a_reason_that_the_page_evaluates() {
    let Some(mut visit) = Visit::new("expected", &[FIGURE_8]) else { return };
    visit.explore(OPEN_FIGURE_8, "as the scenario expects");
    assert!(visit.text(".verdict.violated").contains("is violated in round "));

    let fact = visit.text(".why code:first-child");
    let fact = fact.lines().find(|it| it.contains(".log[..")).expect("the reason compares logs");
    visit.send(json!({ "do": "watch", "index": 0, "value": fact }), "Remove");
    assert_eq!((visit.text(".values .current"), visit.text(".error")), ("false".into(), "".into()));
}

#[test]
#[ignore = "slow"]
fn a_design_with_roles_opens_with_each_and_a_search_varies_them() {
    let Some(mut visit) = Visit::new("roles", &[]) else { return };
    let right = twins::source(&format!("testdata/{REDLOCK}"));
    write(
        &visit.here,
        "lock.rs",
        right.replace("key: None, busy_for: TTL }", "key: None, busy_for: 0 }"),
    );
    visit.explore("lock.rs --time-limit 60s", "Round 0");
    assert!(visit.text(".matrix thead").contains("Client"));

    visit.send(json!({ "do": "size", "value": "5" }), "n = 5");
    let servers = "[Server, Server, Server, Server, Server]";
    let action = json!({ "do": "parameter", "name": "roles", "value": servers });
    visit.send(action, "No process has the role Client");
    visit.send(json!({ "do": "search" }), "one_holder is violated");
}

#[test]
#[ignore = "slow"]
fn judge_and_prove_write_a_page_for_every_verdict() {
    let Some(mut visit) = Visit::new("verdicts", &["designs/pre_vote.rs"]) else { return };
    write(&visit.here, "stale.json", history(0));
    write(&visit.here, "fresh.json", history(1));
    assert!(visit.page("judge register stale.json", 1).contains("Not linearizable"));
    visit.fits_both_widths();
    visit.page("judge register fresh.json", 0);
    assert!(visit.text("h2.good").starts_with("linearizable"));

    let stopped = visit.page("prove pre_vote.rs --time-limit 1s", 3);
    assert!(stopped.contains("the time limit was reached"), "{stopped}");

    visit.page("prove otr_half", 1);
    let refuted = visit.text("body > p.refuted code");
    visit.fits_both_widths();
    let first = refuted.lines().next().expect("the head names a refuted condition");
    assert!(visit.page(&format!("prove otr_half --only {first}"), 1).contains("skipped: all"));
}

#[test]
#[ignore = "slow"]
fn a_long_run_says_what_is_drawn_and_shows_the_same_fields() {
    let Some(mut visit) = Visit::new("long", &[]) else { return };
    visit.explore("last_voting --rounds 98", "Run: rounds 34 to 97 of 98");
    visit.send(json!({ "do": "go", "at": 1 }), "Run: rounds 0 to 63 of 98");
    let long = visit.text("[data-round='0'], [data-round='2']");

    visit.explore("last_voting --rounds 3", "Round 2");
    assert_eq!(
        visit.text("[data-round='0'], [data-round='2']").replace(", good", ""),
        long.replace(", good", "")
    );
    assert!(long.contains("vote = ") && long.contains("ready = true"), "{long}");
}

#[test]
#[ignore = "slow"]
fn an_edit_of_the_source_leaves_no_bound_on_late_messages() {
    let Some(mut visit) = Visit::new("late", &[REDLOCK]) else { return };
    let source = twins::source(&format!("testdata/{REDLOCK}"));
    visit.explore("redlock.rs --roles Server=3,Client=1 --rounds 7", "Round 6");
    visit.send(json!({ "do": "late", "from": 3, "to": 0, "value": "from phase 0" }), "late from");
    let url = visit.browser.evaluate("location.hash");

    write(&visit.here, "redlock.rs", source.replace("const LATE_MESSAGES: bool = true;", ""));
    visit.browser.shows("at most 1 late message");
    write(&visit.here, "redlock.rs", source);
    visit.send(json!({ "do": "show" }), "late from");
    assert_eq!(visit.browser.evaluate("location.hash"), url);
    assert!(!visit.text("header").contains("at most"));
}

#[test]
#[ignore = "slow"]
fn a_reset_a_double_click_and_a_new_run_lose_nothing() {
    let Some(mut visit) = Visit::new("losses", &[REDLOCK]) else { return };
    let rounds = "input p0 = 0\nphase 0 Exchange\nlose p0 to p0\nexpect p0.x = 7\n";
    let scenario = format!("heardof scenario 1\nalgorithm one_third_rule\nprocesses 1\n{rounds}");
    write(&visit.here, "a.scenario", scenario);
    visit.explore("one_third_rule a.scenario", "is not met");
    visit.browser.click("[data-key=x]");
    visit.browser.shows("is not met");
    assert_eq!(visit.text(".message.lost"), "");

    for (index, value) in ["p0.x", "p0.x + 1", "p0.x + 2"].into_iter().enumerate() {
        visit.send(json!({ "do": "watch", "index": index, "value": value }), "Remove");
    }
    visit.browser.click_times(".expression button", 2);
    visit.browser.shows("Remove");
    assert_eq!(visit.text(".values .current"), "1\n2");

    visit.explore("redlock.rs --roles Client=2,Server=4", "Round 0");
    let facts = visit.text("header .facts");
    visit.send(json!({ "do": "new" }), "another size");
    assert_eq!(visit.text("header .facts"), facts);
}

#[test]
#[ignore = "slow"]
fn a_loop_has_its_mark_its_good_phases_and_its_reason() {
    let Some(mut visit) = Visit::new("loop", &["modelling/prevote_liveness.rs"]) else { return };
    let page = visit.page("check prevote_liveness.rs", 1);
    let mark = "the following rounds repeat for ever";
    assert!(
        visit.text(".sequence").contains(mark) && visit.text("figure").contains(mark),
        "{page}"
    );
    let reason = visit.text(".story > p:not(.of, .reproduce, .keys) code");
    visit.fits_both_widths();

    visit.explore("prevote_liveness.rs --check", "the run repeats for ever from round ");
    let (verdict, diagram) = (visit.text(".verdict"), visit.text("#diagram"));
    assert!(!verdict.contains("expect") && verdict.contains("does not hold"), "{verdict}");
    assert!(verdict.contains(reason.lines().last().expect("it has a fact")), "{verdict}");
    assert!(diagram.contains(mark) && diagram.contains("good"), "{diagram}");
}

#[test]
#[ignore = "slow"]
fn the_pages_fit_a_narrow_window_and_a_wide_one_shows_the_diagram() {
    let Some(mut visit) = Visit::new("widths", &[FIGURE_8, REDLOCK]) else { return };
    let name = "a_property_with_a_name_that_is_far_longer_than_a_narrow_window_is_wide";
    let long = twins::source("testdata/reports/paused_copy.rs").replace("claim", name);
    write(&visit.here, &format!("{name}.rs"), long);

    visit.page(&format!("check {name}.rs -n 3 --phases 3"), 1);
    visit.fits_both_widths();
    visit.page(&format!("replay {OPEN_FIGURE_8}"), 0);
    visit.fits_both_widths();
    for line in [&format!("{name}.rs --check -n 1"), "redlock.rs -n 6", OPEN_FIGURE_8] {
        visit.explore(line, "Round ");
        visit.fits_both_widths();
        visit.send(json!({ "do": "go", "at": 0 }), "another size");
        visit.fits_both_widths();
    }

    assert!(visit.number("byId('diagram').getBoundingClientRect().top + scrollY") < 200.0);
    assert_eq!(visit.number("byId('diagram').scrollHeight - byId('diagram').clientHeight"), 0.0);
}

#[test]
#[ignore = "slow"]
fn a_click_moves_nothing_and_leaves_the_keys_and_a_label_stands_at_its_arrow() {
    let Some(mut visit) = Visit::new("clicks", &[]) else { return };
    let arrow = "[data-round='17'] [data-link='0 1']";
    let top = format!("document.querySelector({}).getBoundingClientRect().top", json!(arrow));
    for width in [400, 1280] {
        visit.browser.resize(width, 800);
        visit.explore("raft.rs figure8.scenario", "is violated in round 18");
        visit.browser.evaluate(&format!("addEventListener('pointerdown', () => window.y = {top})"));
        visit.browser.click(arrow);
        visit.browser.shows("No violation in this run");
        assert!(visit.number(&format!("Math.abs({top} - y)")) < 2.0, "at {width} pixels");

        visit.browser.click(".message");
        visit.browser.press("ArrowLeft");
        visit.browser.shows("Round 16 ");

        let strays = "[...document.querySelectorAll('.arrows > div')].filter(arrow => {
            const label = arrow.querySelector('span').getBoundingClientRect()
            const ends = [...arrow.querySelectorAll('circle, rect')].map(it => it.getBoundingClientRect())
            const xs = ends.map(end => (end.left + end.right) / 2)
            const middle = (Math.min(...xs) + Math.max(...xs)) / 2
            return middle < label.left - 1 || middle > label.right + 1
        }).length";
        assert_eq!(visit.number(strays), 0.0);
    }
}

#[test]
#[ignore = "slow"]
fn a_reason_names_the_fields_and_the_roles_of_the_source() {
    let Some(mut visit) = Visit::new("names", &[]) else { return };
    visit.explore("ibft_deadlock --check", "does not hold");
    let why = visit.text(".why");
    assert!(why.contains("s.count(") && !why.contains('…'), "{why}");

    let claim =
        "s.forall(|i| !s.parameters().is(i, Role::Client) || s.round() == 0) && s.count(|i| m";
    let source = twins::source(&format!("testdata/{REDLOCK}")).replace("s.count(|i| m", claim);
    write(&visit.here, "lock.rs", source);
    visit.explore("lock.rs --rounds 1", "Role::Client) is true");
    assert!(!visit.text(".why").contains("heardof_roles"));
}
