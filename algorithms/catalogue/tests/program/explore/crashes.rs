//! Crashes, on the page and in scenarios.

use super::calls::{saved, shows};
use super::{expect, prepared, serve, write};
use serde_json::{Value, json};

fn crash(p: usize) -> Value {
    json!({ "do": "crash", "p": p })
}

#[test]
fn a_crash_stays_within_the_fault_model() {
    let here = prepared("crash");
    let mut server = serve(&here, "flood_min -n 3 --param f=1");
    shows(&mut server, crash(0), "No violation");
    shows(&mut server, json!({ "do": "next" }), "No violation in this run of 2 rounds");

    let url = server.url.clone();
    shows(&mut server, crash(1), "does not let p1 crash");
    shows(&mut server, crash(0), "does not let p0 run again");
    shows(&mut server, crash(3), "p3 takes no step");
    assert_eq!(server.url, url);

    // The smallest input is lost with p0.
    let scenario = saved(&mut server);
    assert!(scenario.starts_with("heardof scenario 2"), "{scenario}");
    assert!(scenario.contains("expect p2.decision = Some(1)"), "{scenario}");
    write(&here, "run.scenario", scenario);
    expect(&here, "explore flood_min run.scenario --record .", 0, "passes");
    expect(&here, "replay p0.trace p1.trace p2.trace", 0, "0 mismatches");
}

#[test]
fn a_loss_among_synchronous_crashes_is_a_crash_while_sending() {
    let mut server = serve(&prepared("sending"), "flood_min -n 3 --param f=1");
    let toggle = json!({ "do": "toggle", "from": 0, "to": 1 });
    server.call(toggle.clone());
    shows(&mut server, json!({ "do": "next" }), "No violation in this run of 2 rounds");

    server.call(json!({ "do": "back" }));
    for is_lost in [false, true] {
        shows(&mut server, toggle.clone(), "No violation in this run of 2 rounds");
        assert_eq!(server.url.contains("phase+1+Flood;crash+p0"), is_lost, "{}", server.url);
    }
}

#[test]
#[ignore = "slow"]
fn a_crashed_process_hears_nothing_until_it_recovers() {
    let here = prepared("recovery");
    let mut server = serve(&here, "one_third_rule -n 4");
    server.call(crash(0));
    server.call(json!({ "do": "next" }));
    assert!(saved(&mut server).contains("p0.decision = None\n  expect p1.decision = Some(1)"));

    shows(&mut server, crash(0), "recovered");
    let scenario = saved(&mut server);
    assert!(scenario.contains("recover p0\n  expect p0.decision = Some(1)"), "{scenario}");
    write(&here, "run.scenario", &scenario);
    expect(&here, "replay run.scenario", 0, "passes");
    write(&here, "run.scenario", scenario.replace("recover", "crash"));
    expect(&here, "replay run.scenario", 1, "`crash p0` has no effect");

    // Without the crash, its recovery goes too.
    server.call(json!({ "do": "back" }));
    server.call(crash(0));
    assert!(!server.url.contains("crash") && !server.url.contains("recover"), "{}", server.url);
}

#[test]
#[ignore = "slow"]
fn the_search_recovers_the_processes_that_its_run_needs() {
    let mut server = serve(&prepared("revived"), "otr_half -n 3 --time-limit 10m");
    server.call(json!({ "do": "input", "p": 2, "value": "1" }));
    server.call(crash(1));
    server.call(crash(2));
    let html = shows(&mut server, json!({ "do": "search" }), "verdict violated");
    assert!(html.contains("p1 recovers"), "{html}");
}
