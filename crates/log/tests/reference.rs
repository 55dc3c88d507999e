//! The pages on events and metrics have an entry for exactly what a replica can report. An entry is
//! a row of a table, such as ``| `disk_full` | its meaning | its remedy |``.

use crate::cluster::{Counters, open_log};
use heardof_log::Config;
use heardof_net::{Cluster, make_certificates, reserve_addresses};
use heardof_test_support::wait_until;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

fn in_project(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

/// The names in those tables of a page whose first column has this heading.
fn entries(page: &str, heading: &str) -> BTreeSet<String> {
    let text = fs::read_to_string(in_project("docs/book/src").join(page)).expect("it is a page");
    let tables = text.split("\n\n").filter(|block| block.starts_with(&format!("| {heading} |")));
    let mut names = BTreeSet::new();

    for row in tables.flat_map(|table| table.lines().skip(2)) {
        let cells = Vec::from_iter(row.trim_matches('|').split('|').map(str::trim));
        let is_complete = cells.len() == 3 && !cells.contains(&"");
        assert!(is_complete, "{page}: expected names, a meaning and a remedy, found {row}");
        names.extend(cells[0].split('`').skip(1).step_by(2).map(String::from));
    }
    names
}

#[track_caller]
fn expect_entries(page: &str, heading: &str, names: &BTreeSet<String>) {
    let entries = entries(page, heading);
    let missing = Vec::from_iter(names.difference(&entries));
    assert!(missing.is_empty(), "{page} lacks entries for {missing:?}");

    let obsolete = Vec::from_iter(entries.difference(names));
    assert!(obsolete.is_empty(), "{page} has entries for {obsolete:?}, which do not exist");
}

/// The source of a file or directory, without comments, tests and simulations.
fn shipped_code(path: &Path) -> String {
    if path.file_stem().is_some_and(|name| name == "tests" || name == "simulation") {
        return String::new();
    }
    if path.is_dir() {
        let files = fs::read_dir(path).expect("it is a directory");
        return files.map(|file| shipped_code(&file.expect("it is listed").path())).collect();
    }

    let text = fs::read_to_string(path).expect("it is text");
    let code = text.split_once("#[cfg(test)]\nmod tests {").map_or(&*text, |(code, _)| code);
    code.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("//")).collect()
}

/// What follows each occurrence of a text.
fn after<'a>(code: &'a str, start: &'a str) -> impl Iterator<Item = &'a str> {
    code.match_indices(start).map(move |(at, _)| &code[at + start.len()..])
}

/// The content of the string at the start.
fn literal(code: &str) -> Option<String> {
    Some(code.strip_prefix('"')?.split_once('"')?.0.into())
}

/// The name that a call gets as a literal or a constant.
fn argument(call: &str, code: &str) -> Option<String> {
    let (argument, _) = call.strip_prefix('(')?.split_once(')')?;
    let constant = format!("const {}: &str = ", argument.rsplit("::").next()?);
    literal(argument).or_else(|| after(code, &constant).find_map(literal))
}

#[test]
fn every_event_has_its_meaning_and_remedy() {
    let folders = ["crates/log/src", "crates/service/src", "crates/store/src"];
    let code = folders.map(|it| shipped_code(&in_project(it))).concat();

    let mut names = BTreeSet::new();
    for call in after(&code, "Event::info").chain(after(&code, "Event::warn")) {
        // `Event::warn` itself passes its argument on.
        if !call.starts_with("(event) }") {
            let name = argument(call, &code);
            names.insert(name.unwrap_or_else(|| panic!("expected a constant name: {call:.80}")));
        }
    }
    expect_entries("store-events.md", "event", &names);
}

#[test]
fn every_cause_of_waiting_has_its_meaning_and_remedy() {
    let code = shipped_code(&in_project("crates/log/src/obstacle.rs"));
    let function = after(&code, "fn name(").next().and_then(|it| it.split_once("\n    }\n"));
    let (arms, _) = function.expect("an obstacle has a name");

    let names = after(arms, "=> ").filter_map(literal).collect();
    expect_entries("store-monitoring.md", "`for`", &names);
}

/// A handle with TLS has all metrics but those about the data of the store.
#[test]
fn every_metric_has_its_meaning_and_remedy() {
    let directory = tempfile::tempdir().expect("it is writable");
    let file = directory.path().join("cluster.toml");
    let address = reserve_addresses(1).expect("there is a free port").leak()[0];
    let text =
        format!("cluster = 'one'\ntransport = 'tls'\n[[process]]\nid = 0\naddress = '{address}'");
    fs::write(&file, text).expect("it is writable");
    make_certificates(&Cluster::read(&file).expect("it is valid")).expect("it is writable");

    let config = Config::from_cluster_file(&file, 0, directory.path().join("data"));
    let log = open_log::<Counters>(config.expect("it is valid")).wait().expect("it takes part");
    wait_until("it is ready", || log.status().health.is_ready);
    wait_until("it has its certificate", || {
        log.metrics().get("certificate_expiry_seconds").is_some()
    });
    let text = log.metrics().to_string();
    log.close().wait().expect("it ends");

    let names = after(&text, "# TYPE heardof_").filter_map(|line| line.split(' ').next());
    let store = shipped_code(&in_project("crates/store/src/resp/figures.rs"));
    let of_store = after(&store, "(\"data_").filter_map(|it| it.split('"').next());
    let names = names.map(String::from).chain(of_store.map(|name| format!("data_{name}")));
    expect_entries("store-monitoring.md", "metric", &names.collect());
}
