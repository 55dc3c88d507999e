//! `heardof manual` prints the book, and has every page that a message or a page names.
//!
//! For example, an error that ends with ``see `heardof manual tls#renew-certificates` `` needs that
//! section.

use super::markdown::{documents, root};
use crate::files::run;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

const COMMAND: &str = "heardof manual ";
/// The kinds of file in which a reference may stand.
const EXTENSIONS: [&str; 10] =
    ["html", "in", "js", "md", "rs", "service", "stderr", "toml", "yaml", "yml"];
/// These tests have a book of their own.
const OTHER_BOOK: &str = "crates/cli/src/manual/tests.rs";

fn manual(arguments: &str) -> (Option<i32>, String) {
    run(Path::new(env!("CARGO_TARGET_TMPDIR")), &format!("manual {arguments}"), "")
}

/// The addresses after `heardof manual`. A placeholder such as `PAGE` or `{name}` is none.
fn addresses(text: &str) -> Vec<String> {
    // A command may continue on the next line of a paragraph, a comment or a string.
    let mut joined = String::new();
    for line in text.lines() {
        let line = line.trim_start().trim_start_matches("//").trim_start_matches(['/', '!', ' ']);
        let is_in_code = line.rsplit_once('`').is_some_and(|(_, end)| COMMAND.starts_with(end));
        match line.strip_suffix('\\') {
            Some(continued) => joined += continued,
            None => joined += &format!("{line}{}", if is_in_code { " " } else { "\n" }),
        }
    }

    let is_part = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '#');
    let words = joined.split(COMMAND).skip(1).filter_map(|rest| rest.split(|c| !is_part(c)).next());
    words.filter(|word| word.starts_with(char::is_lowercase)).map(String::from).collect()
}

/// Adds the addresses in the files below `directory`, each with a file that has it.
fn collect(directory: &Path, found: &mut BTreeMap<String, String>) {
    for entry in fs::read_dir(directory).expect("it is a directory") {
        let path = entry.expect("the directory can be read").path();
        let is_foreign = [".git", "node_modules", "target"].iter().any(|name| path.ends_with(name));
        if is_foreign || path.is_symlink() || path.ends_with(OTHER_BOOK) {
            continue;
        }

        if path.is_dir() {
            collect(&path, found);
        } else if path.extension().is_some_and(|it| EXTENSIONS.iter().any(|known| it == *known)) {
            let bytes = fs::read(&path).expect("the file can be read");
            let addresses = addresses(&String::from_utf8_lossy(&bytes)).into_iter();
            found.extend(addresses.map(|address| (address, path.display().to_string())));
        }
    }
}

#[test]
fn every_reference_to_the_manual_leads_somewhere() {
    let mut found = BTreeMap::new();
    collect(&root(), &mut found);
    assert!(found.contains_key("recipes#a-fifo-channel"), "{found:?}");

    found.retain(|address, _| manual(address).0 != Some(0));
    assert!(found.is_empty(), "the manual lacks: {found:#?}");
}

#[test]
fn a_reference_is_found_across_lines() {
    for (text, expected) in [
        ("see `heardof manual tls#invalid-input`.", "tls#invalid-input"),
        ("\"see `heardof \\\n     manual tls`\"", "tls"),
        ("/// See `heardof manual\n/// tls`", "tls"),
        ("heardof manual\nheardof manual --search tls\nheardof manual PAGE", ""),
    ] {
        assert_eq!(addresses(text).join(" "), expected, "{text}");
    }
}

#[test]
fn every_page_is_listed_and_printed_without_markup_for_the_site() {
    let (_, index) = manual("");
    let listed = Vec::from_iter(index.lines().filter_map(|line| line.split_whitespace().next()));

    let summary = fs::read_to_string(root().join("docs/book/src/SUMMARY.md")).expect("it exists");
    let parts = summary.split("\n# ");
    let omitted = String::from_iter(
        parts.filter(|part| part.starts_with("Internals") || part.starts_with("Measurements")),
    );

    for document in documents().iter().filter(|document| !document.ends_with("SUMMARY.md")) {
        let Some(file) = document.strip_prefix("docs/book/src/") else { continue };
        let page = file.trim_end_matches(".md");
        let (code, text) = manual(page);
        if page == "command-line" || omitted.contains(&format!("({file})")) {
            assert!(!listed.contains(&page) && text.contains("leaves out"), "{page}: {text}");
            continue;
        }

        assert!(listed.contains(&page), "{page} is not in the index");
        assert!(code == Some(0) && text.starts_with("# "), "{page}: {text}");
        for markup in [".md)", ".md#", "](#", "{{#", "<!--"] {
            assert!(!text.contains(markup), "`heardof manual {page}` prints {markup}");
        }
    }
}

#[test]
fn each_outcome_has_its_exit_code() {
    for (arguments, expected_code, expected) in [
        ("tls#renew-certificates", 0, "--renew"),
        ("--search renewed certificate", 0, "heardof manual tls#renew-certificates\n"),
        ("--search --renew", 0, "heardof manual tls#renew-certificates\n"),
        ("command-line", 2, "--help"),
        ("--search qqqq", 1, "none of these words"),
        ("tutorail", 2, "did you mean tutorial"),
        ("tls#qqqq", 2, "heardof manual tls#renew-certificates\n"),
        ("tls --search renew", 2, "cannot be used with"),
    ] {
        let (code, output) = manual(arguments);
        assert!(code == Some(expected_code) && output.contains(expected), "{arguments}: {output}");
    }
}

#[test]
fn a_closed_pipe_is_no_error() {
    let (reader, writer) = std::io::pipe().expect("a pipe can be created");
    drop(reader);

    let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
    let output = command.args(["manual", "operations"]).stdout(writer).output().expect("it starts");
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
}
