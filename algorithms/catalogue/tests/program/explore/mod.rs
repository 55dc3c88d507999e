//! `explore` and scenarios, through the program: its command line, its HTTP calls, and its page in
//! a browser.

mod adversary;
#[cfg(unix)]
mod browser;
mod calls;
mod client;
mod crashes;
mod exports;
mod inspection;
#[cfg(unix)]
mod page;
#[cfg(unix)]
mod pitfalls;
mod scenarios;

use crate::files::{folder, run};
use std::path::{Path, PathBuf};

const RAFT: &str = include_str!("../../../../src/raft.rs");
const FIGURE_8: &str = include_str!("../../../../../testdata/scenarios/figure8.scenario");
const SAMPLER: &str = include_str!("../../../../../testdata/scenarios/sampler.rs");

/// Raft whose leader also commits entries of earlier terms.
fn wrong_raft() -> String {
    RAFT.replace(" && p.last_term() == Some(ctx.phase()) {", " {")
}

fn write(here: &Path, name: &str, text: impl AsRef<[u8]>) {
    std::fs::write(here.join(name), text).expect("the folder is writable");
}

/// A folder with the wrong `raft.rs`, `figure8.scenario` and `sampler.rs`.
fn prepared(name: &str) -> PathBuf {
    let here = folder(&format!("explore-{name}"));
    write(&here, "raft.rs", wrong_raft());
    write(&here, "figure8.scenario", FIGURE_8);
    write(&here, "sampler.rs", SAMPLER);
    here
}

/// Runs `heardof LINE`, which has to exit with this code and to print `part`.
#[track_caller]
fn expect(here: &Path, line: &str, exit: i32, part: &str) -> String {
    let (code, printed) = run(here, line, "");
    assert!(
        code == Some(exit) && printed.contains(part),
        "heardof {line} in {here:?}: expected {exit} and `{part}`, found {code:?}:\n{printed}"
    );
    printed
}

/// The command that serves `explore LINE` on a free port.
fn serve(here: &Path, line: &str) -> client::Server {
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_heardof"));
    client::Server::start(command.current_dir(here).arg("explore").args(line.split_whitespace()))
}
