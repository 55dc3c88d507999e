//! The mistakes that the macros explain: each file of `mistakes/tests/fail` has the same errors at
//! the same places when it is read.

use heardof_reader::read;
use std::fs;
use std::path::{Path, PathBuf};

const PROBLEMS: &str = include_str!("../../language/src/problems.rs");

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testing/mistakes/tests/fail")
}

/// `12:5 message help`, in the order of the places.
fn read_errors(path: &Path) -> Vec<String> {
    let reading = read(path, &|path: &Path| fs::read(path), PROBLEMS).expect("the file is there");
    reading
        .errors
        .iter()
        .map(|e| format!("{}:{} {} {}", e.from.line, e.from.column, e.message, e.help))
        .collect()
}

/// The same from what rustc printed.
fn compiled_errors(stderr: &str) -> Vec<String> {
    let mut errors: Vec<(u32, u32, String)> = vec![];
    for block in stderr.split("error: ").skip(1) {
        let (text, rest) = block.split_once("-->").expect("every error has a place");
        let mut place = rest
            .lines()
            .next()
            .unwrap_or_default()
            .rsplit(':')
            .map(|k| k.trim().parse::<u32>().expect("a number"));
        let (column, line) = (place.next().unwrap_or_default(), place.next().unwrap_or_default());
        let text =
            text.split_whitespace().collect::<Vec<_>>().join(" ").replacen(" help: ", " ", 1);
        errors.push((line, column, text));
    }
    errors.sort();
    errors.into_iter().map(|(line, column, text)| format!("{line}:{column} {text}")).collect()
}

#[test]
#[ignore = "slow"]
fn mistakes_are_explained_as_by_the_macros() {
    let (mut failures, mut count) = (vec![], 0);
    for entry in fs::read_dir(folder()).expect("the folder is there") {
        let path = entry.expect("an entry").path();
        let name = path.file_stem().map(|s| s.to_string_lossy().into_owned()).unwrap_or_default();
        if path.extension().is_none_or(|e| e != "rs") {
            continue;
        }
        count += 1;
        let found = read_errors(&path);
        if name.starts_with("rustc_") {
            // Only rustc has these words; the reader has its own.
            if found.is_empty() {
                failures.push(format!("{name}: no error"));
            }
            continue;
        }
        let wanted = compiled_errors(
            &fs::read_to_string(path.with_extension("stderr")).expect("what rustc prints"),
        );
        if !wanted.iter().all(|error| found.contains(error)) || found.len() != wanted.len() {
            failures.push(format!("{name}\n  wanted {wanted:#?}\n  found {found:#?}"));
        }
    }
    assert!(
        failures.is_empty() && count > 70,
        "{} of {count}:\n{}",
        failures.len(),
        failures.join("\n")
    );
}
