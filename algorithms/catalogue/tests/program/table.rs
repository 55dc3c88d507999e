//! The table of algorithms in the book is what their texts say, and what it calls proved is. The
//! README has its totals.
//!
//! `BLESS=1 cargo test -p heardof-catalogue table -- --include-ignored` writes it anew. What was
//! checked and simulated for long is kept in `testdata/campaigns.txt`, and forgotten when a text
//! changes. These write it anew:
//!
//! ```text
//! target/release/heardof check --all --json > target/checked.json
//! target/release/heardof simulate --all --seeds 20000 --json > target/simulated.json
//! BLESS=1 cargo test -p heardof-catalogue table -- --include-ignored
//! ```

use crate::files::folder;
use heardof_catalogue::registry;
use heardof_core::ir::SpecKind;
use heardof_core::ir::components::is_composed;
use heardof_test_support::{REPEATABLE, not_tested};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn heardof(folder: &Path, words: &str) -> Output {
    Command::new(env!("CARGO_BIN_EXE_heardof"))
        .envs(REPEATABLE)
        .current_dir(folder)
        .args(words.split_whitespace())
        .output()
        .expect("it runs")
}

fn words(value: &Value) -> Vec<String> {
    value
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|word| Some(word.as_str()?.to_string()))
        .collect()
}

/// What was found out about the algorithm whose text has this digest: up to which n it was checked,
/// how many seeds were simulated.
type Campaigns = BTreeMap<(String, &'static str), String>;

/// What is kept of the results for an algorithm, if it did well.
type Figure = fn(&Value) -> Option<String>;

/// The two kinds of campaign: its name, where its latest results are, if somebody has just run it,
/// and what is kept of them.
const CAMPAIGNS: [(&str, &str, Figure); 2] = [
    ("checked", "target/checked.json", checked),
    ("simulated", "target/simulated.json", |of| {
        (of["failed_runs"] == 0).then(|| of["runs"].to_string())
    }),
];

/// The largest n with which everything was looked at; `5+`: and some parameters with the next one.
fn checked(of: &Value) -> Option<String> {
    let notes = words(&of["notes"]);
    let sizes = notes
        .iter()
        .filter_map(|note| Some(note.strip_prefix("left out, because")?.split_once(": n = ")?.1));
    let left_out = sizes
        .filter_map(|rest| rest.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok())
        .min()
        .unwrap_or(u64::MAX);
    let looked_at: Vec<u64> =
        of["figures"].as_array()?.iter().filter_map(|figures| figures["n"].as_u64()).collect();
    let whole = looked_at.iter().filter(|n| **n < left_out).max()?;
    (of["verdict"] == "holds")
        .then(|| format!("{whole}{}", if looked_at.contains(&left_out) { "+" } else { "" }))
}

/// What is kept of the last campaigns; with `BLESS`, of the latest.
fn campaigns(names: &BTreeMap<String, String>) -> Campaigns {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/campaigns.txt");
    let mut kept = Campaigns::new();
    for line in std::fs::read_to_string(&path).expect("it is there").lines() {
        let words: Vec<&str> = line.split(' ').collect();
        let [_, digest, what, figure] = words[..] else {
            panic!("expected four words, found `{line}`")
        };
        let (what, ..) =
            CAMPAIGNS.into_iter().find(|(name, ..)| *name == what).expect("a kind of campaign");
        kept.insert((digest.into(), what), figure.into());
    }
    if std::env::var_os("BLESS").is_none() {
        return kept;
    }
    for (what, results, figure) in CAMPAIGNS {
        let Ok(results) = std::fs::read(root().join(results)) else { continue };
        let results: Value = serde_json::from_slice(&results).expect("it is what `--json` prints");
        for of in results["algorithms"].as_array().expect("a list") {
            let digest = of["digest"].as_str().expect("a digest").to_string();
            kept.extend(figure(of).map(|figure| ((digest, what), figure)));
        }
    }
    kept.retain(|(digest, _), _| names.contains_key(digest));
    let lines = kept
        .iter()
        .map(|((digest, what), figure)| format!("{} {digest} {what} {figure}\n", names[digest]));
    let mut lines: Vec<String> = lines.collect();
    lines.sort();
    std::fs::write(path, lines.concat()).expect("it can be written");
    kept
}

/// The table, with links as the catalogue's page needs them.
fn table() -> String {
    let (registry, listed) = (registry(), heardof(&root(), "list --json"));
    let listed: Value = serde_json::from_slice(&listed.stdout).expect("it prints JSON");
    let mut page = String::from(
        "| algorithm | problem | faults | constraint | predicate of every round | proved | \
         checked up to n | simulated runs |\n|---|---|---|---|---|---|---|---|\n",
    );
    let entries = listed["algorithms"].as_array().expect("a list");
    let word = |entry: &Value, key: &str| entry[key].as_str().unwrap_or_default().to_string();
    let campaigns = campaigns(
        &entries.iter().map(|entry| (word(entry, "digest"), word(entry, "name"))).collect(),
    );
    for entry in entries {
        let text = |key: &str| word(entry, key);
        let campaign = |what| campaigns.get(&(text("digest"), what)).map_or("–", String::as_str);
        let name = text("name");
        let algorithm = registry.find(&name).expect("it is listed").machine.algorithm();
        let enforced = words(&entry["enforced"])
            .into_iter()
            .map(|predicate| format!("{predicate}, by waiting"));
        let assumed =
            words(&entry["assumed"]).into_iter().map(|predicate| format!("{predicate}, assumed"));
        let predicates: Vec<String> = enforced.chain(assumed).collect();
        let live = algorithm.specs.iter().any(|spec| match spec.kind {
            SpecKind::Progress { .. } => true,
            SpecKind::Liveness { .. } => is_composed(algorithm),
            _ => false,
        });
        let proved = match (registry.gap(&name), live) {
            (Some(_), _) => "–",
            (None, true) => "safe and live",
            (None, false) => "safe",
        };
        page += &format!(
            "| [{name}](../../../algorithms/src/{name}.rs) | {} | {} | {} | {} | {proved} | {} | \
             {} |\n",
            text("problem"),
            text("faults"),
            text("constraint"),
            predicates.join("; "),
            campaign("checked"),
            campaign("simulated"),
        );
    }
    page
}

const TABLE: &str = "<!-- Written by algorithms/catalogue/tests/program/table.rs, up to the end \
                     of the table. -->\n";

/// The table behind the line `begin` of a document is `expected`, or becomes it.
fn stands(document: &str, begin: &str, expected: &str) {
    let path = root().join(document);
    let page = std::fs::read_to_string(&path).expect("it is there");
    let (before, rest) =
        page.split_once(begin).unwrap_or_else(|| panic!("{document} has no table behind {begin}"));
    let (found, after) = rest.split_once("\n\n").expect("something follows the table");
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(&path, format!("{before}{begin}{expected}\n{after}"))
            .expect("it can be written");
    } else {
        assert_eq!(
            format!("{found}\n"),
            expected,
            "{document}: BLESS=1 cargo test -p heardof-catalogue table -- --include-ignored"
        );
    }
}

#[test]
#[ignore = "slow"]
fn the_table_is_what_the_texts_say() {
    stands("docs/book/src/catalogue.md", TABLE, &table());
}

#[test]
fn the_readme_counts_the_algorithms() {
    let registry = registry();
    let proved = registry.right().filter(|entry| registry.gap(&entry.name).is_none()).count();
    let totals = format!("{} algorithms, {proved} of them proved", registry.right().count());
    let readme = std::fs::read_to_string(root().join("README.md")).expect("it is there");
    assert!(readme.contains(&totals), "README.md does not say `{totals}`");
}

/// The models of the log's own protocols. No service runs them, so they have no proof record.
const MODELS: [&str; 2] = ["segment_chain", "forced_seal"];

/// The catalogue ships the records that this proof has written.
fn assert_records_are_shipped(written: &str) {
    let is_model = |record: &str| {
        MODELS.iter().any(|model| record.starts_with(&format!("algorithm {model}\n")))
    };
    let records = written.trim_end().split("\n\n").filter(|record| !is_model(record));
    let expected = Vec::from_iter(records).join("\n\n") + "\n";

    if std::env::var_os("BLESS").is_some() {
        let path = root().join("algorithms/src/catalogue.proof");
        return std::fs::write(path, expected).expect("it can be written");
    }
    assert_eq!(
        heardof_algorithms::PROOFS,
        expected,
        "BLESS=1 cargo test -p heardof-catalogue table -- --include-ignored"
    );
}

/// Safety and liveness of every algorithm, for every n.
#[test]
#[ignore = "slow"]
fn what_is_called_proved_is() {
    let here = folder("catalogue_records");
    let output = heardof(&here, "prove --all --timeout 600s --record=catalogue.proof");
    let (printed, said) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    if said.contains("there is no z3 here (4.8.12 or newer), and") {
        return not_tested("there is no z3");
    }
    assert_eq!(output.status.code(), Some(0), "{printed}{said}");
    let proved = printed.lines().filter(|line| line.contains("all proved, for every n")).count();
    let components = printed.lines().filter(|line| line.starts_with("component ")).count();
    let registry = registry();
    assert_eq!(
        proved - components,
        registry.right().filter(|entry| registry.gap(&entry.name).is_none()).count(),
        "{printed}"
    );

    let written = std::fs::read_to_string(here.join("catalogue.proof")).expect("it was written");
    assert_records_are_shipped(&written);
}
