//! `documented`: checks that the programs in the user documents of the last release still compile.
//!
//! For example, `examples/counter` is taken from the commit of that release, and type-checked
//! against the libraries of the working tree. So no edit of today's documents can hide a break.

use crate::Fallible;
use crate::cache::lock;
use crate::files::write;
use crate::history::{LAST_RELEASE, extract};
use crate::manifest;
use fs_err as fs;
use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};
use std::path::{Path, PathBuf};

/// Stands for the checkout in a manifest, as in the template of `heardof new`.
const CHECKOUT: &str = "$HEARDOF";

/// The crate that the Rust blocks import in their hidden lines. Each block is one of its examples.
const BOOK_MANIFEST: &str = r#"
package = { name = "heardof-book", edition = "2024" }

[workspace]

[dependencies]
heardof = { path = "$HEARDOF/crates/heardof", features = ["cli"] }
heardof-algorithms = { path = "$HEARDOF/algorithms" }
heardof-log = { path = "$HEARDOF/crates/log", features = ["sqlite", "testing"] }
heardof-runtime = { path = "$HEARDOF/crates/runtime" }
heardof-service = { path = "$HEARDOF/crates/service" }
rusqlite = { version = "0.44", default-features = false, features = ["backup", "bundled", "cache", "functions", "hooks", "trace"] }
serde = { version = "1.0", features = ["derive"] }
signal-hook = { version = "0.3", default-features = false }
"#;

/// The crates in `examples` that use the libraries.
const EXAMPLES: [&str; 6] = ["counter", "inventory", "jobs", "kv", "sqlite", "token"];

/// The crates that `heardof new` creates, without and with `--service`.
const TEMPLATES: [&str; 2] = ["crates/cli/template", "crates/cli/template/service"];

/// Returns a finding for each crate that does not compile. Cargo prints why.
pub(crate) fn run(root: &Path) -> Fallible<Vec<String>> {
    let directory = root.join("target/documented");
    let _lock = lock(&directory, "documented")?;
    let sources = directory.join("sources");
    extract(root, LAST_RELEASE, &sources)?;

    let mut findings = vec![];
    for (name, manifest) in crates(&sources)? {
        eprintln!("documented: checking {name} of {}", LAST_RELEASE.name);
        let folder = sources.join(&name);
        write(&folder.join("Cargo.toml"), manifest.replace(CHECKOUT, &root.to_string_lossy()))?;
        fs::copy(root.join("Cargo.lock"), folder.join("Cargo.lock"))?;

        let mut check = manifest::cargo(&folder);
        check.args(["check", "--quiet", "--keep-going", "--all-targets", "--all-features"]);
        check.env("CARGO_TARGET_DIR", directory.join("target"));
        check.env("CARGO_PROFILE_DEV_DEBUG", "false");
        if !check.status().map_err(|error| format!("{check:?}: {error}"))?.success() {
            findings.push(format!("{name} of {} does not compile", LAST_RELEASE.name));
        }
    }
    Ok(findings)
}

/// Prepares the crates in `sources`. Returns the directory and the manifest of each.
fn crates(sources: &Path) -> Fallible<Vec<(String, String)>> {
    let read = |file: &str| fs::read_to_string(sources.join(file));

    for page in pages(sources)? {
        let name = page.file_stem().unwrap_or_default().to_string_lossy();
        for (line, program) in programs(&fs::read_to_string(&page)?) {
            write(&sources.join(format!("testing/book/examples/{name}-{line}.rs")), program)?;
        }
    }

    let mut crates = vec![("testing/book".to_string(), BOOK_MANIFEST.to_string())];
    for folder in TEMPLATES {
        crates.push((folder.to_string(), read(&format!("{folder}/Cargo.toml.in"))?));
    }
    for name in EXAMPLES {
        let manifest = read(&format!("examples/{name}/Cargo.toml"))?;
        crates.push((format!("examples/{name}"), manifest.replace("../..", CHECKOUT)));
    }
    Ok(crates)
}

/// The README and the pages of the book.
fn pages(sources: &Path) -> Fallible<Vec<PathBuf>> {
    let book = sources.join("docs/book/src");
    let mut pages = vec![sources.join("README.md")];
    for entry in fs::read_dir(&book)? {
        let path = entry?.path();
        pages.extend(path.extension().is_some_and(|extension| extension == "md").then_some(path));
    }
    Ok(pages)
}

/// Each Rust block of a page as a program, with the line of its fence.
fn programs(page: &str) -> Vec<(usize, String)> {
    let mut programs = vec![];
    let mut events = Parser::new(page).into_offset_iter();
    while let Some((event, range)) = events.next() {
        if let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) = event
            && info.split([' ', ',']).next() == Some("rust")
        {
            let code = events.by_ref().map_while(|(event, _)| match event {
                Event::Text(text) => Some(text.into_string()),
                _ => None,
            });
            let line = page[..range.start].matches('\n').count() + 1;
            programs.push((line, program(&String::from_iter(code))));
        }
    }
    programs
}

/// Like rustdoc, reveals the hidden lines, and wraps code without a `main` in one.
fn program(code: &str) -> String {
    let lines = code.lines().map(|line| match line.trim_start() {
        "#" => "",
        trimmed => trimmed.strip_prefix("# ").unwrap_or(line),
    });
    let lines = Vec::from_iter(lines);
    let code = lines.join("\n");

    if lines.iter().any(|line| line.starts_with("fn main(") || line.starts_with("heardof::cli!(")) {
        format!("#![allow(unused)]\n{code}\n")
    } else {
        format!("#![allow(unused)]\nfn main() {{\n{code}\n}}\n")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_rust_block_becomes_a_program() {
        let page = "```rust,no_run\n# use a::B;\n#[derive(C)]\nstruct D;\n```\n\n\
                    ```text\nno Rust\n```\n\n\
                    ```rust main.rs\nfn main() {}\n```\n";

        let wrapped = "#![allow(unused)]\nfn main() {\nuse a::B;\n#[derive(C)]\nstruct D;\n}\n";
        let whole = "#![allow(unused)]\nfn main() {}\n";
        assert_eq!(programs(page), [(1, wrapped.to_string()), (11, whole.to_string())]);
    }
}
