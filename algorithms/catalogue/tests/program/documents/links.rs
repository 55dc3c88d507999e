//! Every link within the project leads to a file, and its anchor to a heading of that file.
//!
//! For example, `check.md#the-search` needs the heading "The search" in `check.md`.

use super::markdown::root;
use std::fs;
use std::path::{Path, PathBuf};

/// The directories with Markdown files.
const DIRECTORIES: [&str; 5] = [".", "benches/peers", "docs", "docs/book/src", "docs/reasons"];

fn pages() -> impl Iterator<Item = PathBuf> {
    DIRECTORIES
        .iter()
        .flat_map(|directory| fs::read_dir(root().join(directory)).expect("it is a directory"))
        .map(|entry| entry.expect("the directory can be read").path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "md"))
}

/// A page without its fenced blocks.
fn prose(page: &Path) -> String {
    let text = fs::read_to_string(page).unwrap_or_else(|e| panic!("{}: {e}", page.display()));
    text.split("```").step_by(2).collect()
}

/// The anchor that GitHub and mdBook give to a line, if it is a heading.
fn anchor(line: &str) -> Option<String> {
    let title = line.strip_prefix('#')?.trim_start_matches('#').strip_prefix(' ')?;
    let title = title.to_lowercase().replace(' ', "-");
    Some(title.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect())
}

fn resolves(page: &Path, target: &str) -> bool {
    let (file, fragment) = target.split_once('#').unwrap_or((target, ""));
    let path = if file.is_empty() { page.into() } else { page.with_file_name(file) };
    let has_heading = || prose(&path).lines().filter_map(anchor).any(|found| found == fragment);

    path.exists() && (fragment.is_empty() || has_heading())
}

#[test]
fn links_lead_somewhere() {
    let mut broken = vec![];
    for page in pages() {
        let without_code: String = prose(&page).split('`').step_by(2).collect();
        for target in without_code.split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
            if !target.contains("://") && !resolves(&page, target) {
                broken.push(format!("{}: nothing at {target}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "\n{}", broken.join("\n"));
}

#[test]
fn old_addresses_lead_somewhere() {
    let summary = root().join("docs/book/src/SUMMARY.md");
    let settings = fs::read_to_string(root().join("docs/book/book.toml")).expect("it is there");
    let (_, redirects) = settings.split_once("[output.html.redirect]\n").expect("it has redirects");

    for line in redirects.replace(".html", ".md").replace(['"', '/'], "").lines() {
        let (old, new) = line.split_once(" = ").expect("a redirect has two addresses");
        assert!(!resolves(&summary, old), "a redirect hides {old}");
        assert!(resolves(&summary, new), "{old} leads to {new}, where nothing is");
    }
}

#[test]
fn a_missing_file_or_heading_is_noticed() {
    let readme = root().join("README.md");
    assert!(resolves(&readme, "#limits"));
    assert!(!resolves(&readme, "#no-such-heading"));
    assert!(!resolves(&readme, "no-such-page.md"));
}
