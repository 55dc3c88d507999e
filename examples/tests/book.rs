//! A user's own crate, `token`, outside the workspace: the commands that the book shows of it print
//! what is shown.
//!
//! Its programs are built here with the workspace, or Cargo would compile all libraries of ours
//! once more, for it tells those of another workspace apart. How a document is written:
//! `algorithms/catalogue/tests/program/documents/mod.rs`.

#[path = "../../algorithms/catalogue/tests/program/documents/markdown.rs"]
mod markdown;
#[path = "../../algorithms/catalogue/tests/program/documents/session.rs"]
mod session;

use markdown::{blocks, documents, root};
use session::Session;
use std::process::Command;

/// For each program of the crate: its name in the documents, where it is, and the commands that
/// they show at least.
const PROGRAMS: [(&str, &str, &[&str]); 2] = [
    ("token", env!("CARGO_BIN_EXE_token"), &["list", "check", "explain", "cluster"]),
    ("voting", env!("CARGO_BIN_EXE_voting"), &["check", "prove", "cluster"]),
];

#[test]
#[ignore = "slow"]
fn the_example_prints_what_the_book_shows() {
    for (name, path, commands) in PROGRAMS {
        let program = |line: &str| {
            let words = line
                .strip_prefix("cargo run --release -- ")
                .or_else(|| line.strip_prefix("cargo run -- "))?;
            Some((path.into(), words.split_whitespace().map(String::from).collect()))
        };
        let mut shown = vec![];
        for document in documents() {
            let mut session = Session::new(&document, &program);
            for block in blocks(&document).iter().filter(|b| b.says(name)) {
                shown.extend(
                    block
                        .commands()
                        .iter()
                        .filter(|(_, c, _)| program(c).is_some())
                        .map(|(_, c, _)| c.to_string()),
                );
                session.run(block);
            }
            assert!(session.problems.is_empty(), "\n{}", session.problems.join("\n"));
        }
        for command in commands {
            assert!(
                shown.iter().any(|s| s.contains(&format!("-- {command}"))),
                "the book does not show `{command}` of {name}"
            );
        }
    }
}

/// Cargo finds everything that the crate asks for, and the programs tested above are all that it
/// has.
#[test]
fn the_example_is_a_crate_of_its_own() {
    let folder = root().join("examples/token");
    // The versions of the workspace are on this machine.
    std::fs::copy(root().join("Cargo.lock"), folder.join("Cargo.lock"))
        .expect("the example's folder is writable");
    let mut cargo = Command::new(env!("CARGO"));
    cargo
        .args(["tree", "--offline", "--edges", "features", "--manifest-path"])
        .arg(folder.join("Cargo.toml"));
    let output = cargo.output().expect("cargo runs: it runs this test");
    let (found, problems) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(
        output.status.success() && found.contains("heardof feature \"cli\""),
        "{cargo:?}\n{found}{problems}"
    );
    let others =
        std::fs::read_dir(folder.join("src/bin")).expect("it has more programs than one").count();
    assert_eq!(1 + others, PROGRAMS.len(), "a program of the example is not tested");
}
