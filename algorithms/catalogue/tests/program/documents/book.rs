//! The book is whole, and shows nothing that is not so.
//!
//! Its commands are tested by `commands.rs` and `examples/tests/book.rs`, its Rust by the doc tests
//! of `heardof-book`. Here: every chapter is in the summary and in the doc tests, no Rust block is
//! ignored, every message of the compiler is one of the golden files of
//! `testing/mistakes/tests/fail`, and the README's algorithm is that of the catalogue.

use super::markdown::{blocks, documents, root};
use std::fs;
use std::path::Path;

fn read(path: impl AsRef<Path>) -> String {
    let path = root().join(path);
    fs::read_to_string(&path).unwrap_or_else(|e| panic!("{}: {e}", path.display()))
}

#[test]
fn every_chapter_is_in_the_summary_and_compiled() {
    let summary = read("docs/book/src/SUMMARY.md");
    let compiled = read("testing/book/src/chapters.rs");

    for document in documents().iter().filter(|d| !d.ends_with("SUMMARY.md")) {
        let name = document.rsplit('/').next().unwrap_or_default();
        assert!(
            name == "README.md" || summary.contains(&format!("({name})")),
            "{document} is not in SUMMARY.md"
        );
        assert!(
            compiled.contains(&format!("/{document}\"")),
            "{document} is not among the doc tests of testing/book/src/chapters.rs"
        );
    }
}

#[test]
fn messages_of_the_compiler_are_real() {
    let mut shown = 0;
    for document in documents() {
        for block in blocks(&document) {
            let Some(name) = block.info().get(1).filter(|name| name.ends_with(".stderr")) else {
                continue;
            };
            let golden = read(Path::new("testing/mistakes/tests/fail").join(name));
            let text = block.text().join("\n");
            let (whole, text) = match text.strip_suffix("\n...") {
                Some(start) => (false, start),
                None => (true, text.as_str()),
            };
            assert!(
                golden.starts_with(text) && (!whole || golden.trim_end() == text),
                "{document}: {name} says something else now:\n{golden}"
            );
            shown += 1;
        }
    }
    assert!(shown > 0, "no messages: are they still marked?");
}

#[test]
fn no_rust_block_is_ignored() {
    for document in documents() {
        for (index, line) in read(&document).lines().enumerate() {
            let is_fence = ["```", "~~~"].iter().any(|fence| line.trim_start().starts_with(fence));
            assert!(
                !(is_fence && line.contains("ignore")),
                "{document}:{}: make the example compile, with hidden lines or `no_run`",
                index + 1
            );
        }
    }
}

/// The README leaves out the comments and the specification.
#[test]
fn the_readme_shows_the_algorithm_of_the_catalogue() {
    fn code(text: &str) -> Vec<&str> {
        let lines = text.lines().map(str::trim).take_while(|line| !line.starts_with("#[spec"));
        lines.filter(|line| !line.is_empty() && !line.starts_with("//")).collect()
    }

    let blocks = blocks("README.md");
    let block = blocks.iter().find(|block| block.says("one_third_rule.rs")).expect("it is shown");
    let shown = block.text().join("\n");
    assert_eq!(code(&shown), code(&read("algorithms/src/one_third_rule.rs")));
}
