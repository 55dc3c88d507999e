//! The page of the explorer in a browser.

use super::browser::Browser;
use super::{RAFT, prepared, serve, write};
use heardof_test_support::{Tool, require};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn figure_8_of_raft_is_played_undone_and_fixed() {
    let Some(chromium) = require(Tool::Chromium) else { return };
    let here = prepared("page");
    let (server, mut browser) =
        (serve(&here, "raft.rs figure8.scenario"), Browser::start(chromium, &here.join("profile")));
    let (violated, passes) =
        ("outvoted is violated in round 18", "No violation in this run of 23 rounds");
    browser.load("Page.navigate", json!({ "url": format!("http://{}/", server.host) }));
    browser.shows(violated);
    browser.press("ArrowLeft");
    browser.shows("Round 17 Append");
    let figure_8 = browser.evaluate("location.href");

    // If p1 gets the entry of term 0, it has no later term with which to overwrite it.
    browser.click(".message.lost");
    browser.shows(passes);
    browser.load("Page.reload", json!({}));
    browser.shows(passes);
    browser.shows("Round 17 Append");
    browser.press("u");
    browser.shows(violated);
    assert_eq!(browser.evaluate("location.href"), figure_8);

    // The same with the keyboard, and back with a click on the arrow in the diagram.
    ["g", "ArrowDown", "Enter"].into_iter().for_each(|key| browser.press(key));
    browser.shows(passes);
    browser.click("[data-round='17'] [data-link='0 1']");
    browser.shows(violated);

    write(&here, "raft.rs", RAFT.replace("p.commit = p.log.len();", "p.commit = p.log.lenn();"));
    browser.shows("p.commit = p.log.lenn();");
    assert_eq!(
        browser.evaluate("document.querySelector('#verdict').className"),
        "verdict undecided"
    );
    write(&here, "raft.rs", RAFT);
    browser.shows(passes);
    assert_eq!(browser.evaluate("location.href"), figure_8);

    browser.press("b");
    browser.shows("No violation in this run of 18 rounds");
    browser.click("#branches a");
    browser.shows(passes);

    // A field sends its value, and the click that leaves it counts too.
    browser.click("[aria-label=Rounds] [data-act*=':11}']");
    browser.shows("Round 10 RequestVote");
    browser.click("[aria-label='Request of p2']");
    browser.press("7");
    browser.click("[data-key=ArrowRight]");
    browser.shows("Round 11 Vote");
    assert_eq!(browser.evaluate("location.hash.includes('request+p2+=+7')"), true);
    browser.press("t");
    browser.shows("Open this text");
    browser.evaluate("document.querySelector('#text').value += 'phase 6 Vote'");
    browser.click("#editor [data-field]");
    browser.shows("No violation in this run of 32 rounds");
}

#[test]
#[ignore = "slow"]
fn typing_survives_the_answers_that_replace_its_field() {
    let Some(chromium) = require(Tool::Chromium) else { return };
    let here = prepared("typing");
    let server = serve(&here, "one_third_rule -n 3");
    let mut browser = Browser::start(chromium, &here.join("profile"));
    browser.load("Page.navigate", json!({ "url": format!("http://{}/", server.host) }));
    browser.shows("Round 0");
    browser.press("Home");
    browser.shows("input of p0");

    browser.evaluate("document.querySelector('[aria-label=Processes]').focus()");
    for key in ["Tab", "7", "Tab", "8", "Tab", "9", "Tab"] {
        browser.press(key);
        browser.shows("input of p0");
    }
    let url = browser.evaluate("location.hash").to_string();
    assert!(url.contains("p0+=+7;input+p1+=+8;input+p2+=+9;"), "{url}");

    // An answer arrives after every key.
    for key in ["Escape", "e", "p", ".", "x", "*", "1", "1", "1"] {
        browser.press(key);
        browser.evaluate("send({ do: 'show' })");
        browser.shows("input of p0");
    }
    browser.press("Enter");
    browser.shows("888");
}
