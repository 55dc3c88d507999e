//! The only way to skip a test. A skipped test prints `NOT TESTED` with its reason. In CI
//! (`CI=true`) it fails instead.
//!
//! ```no_run
//! use heardof_test_support::{Tool, require};
//!
//! let Some(cvc5) = require(Tool::Cvc5) else { return };
//! std::process::Command::new(cvc5).arg("problem.smt2").status().expect("cvc5 starts");
//! ```

mod sample;
mod tier;
pub mod twins;
mod wait;

pub use sample::Sample;
pub use tier::{by_tier, setting};
pub use wait::{deliberate_delay, poll_for, wait_for, wait_until};

use std::fmt::Display;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The environment in which the output of `heardof prove` depends neither on earlier runs nor on
/// the speed of the machine. `check` and `prove` print their whole reports in it.
pub const REPEATABLE: [(&str, &str); 3] =
    [("HEARDOF_NO_REUSE", "1"), ("HEARDOF_NO_PROGRESS", "1"), ("HEARDOF_DETAILS", "1")];

/// An external program that some tests need. `.ci/run` installs each of them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Tool {
    /// The browser that renders the HTML pages.
    Chromium,
    /// The second SMT solver.
    Cvc5,
    /// `ip`, which creates network namespaces.
    Ip,
    /// Runs the implementations that `conform` tests.
    Python,
}

/// Returns the name under which the tool is on the `PATH`. If it is missing, calls [`not_tested`]
/// and returns `None`.
///
/// # Panics
/// In CI, if the tool is missing.
#[must_use]
#[track_caller]
pub fn require(tool: Tool) -> Option<&'static str> {
    let (names, version_flag, package): (&[&str], _, _) = match tool {
        Tool::Chromium => {
            (&["chromium", "chromium-browser", "google-chrome", "chrome"], "--version", "chromium")
        }
        Tool::Cvc5 => (&["cvc5"], "--version", "cvc5"),
        Tool::Ip => (&["ip"], "-Version", "iproute2"),
        Tool::Python => (&["python3"], "--version", "python3"),
    };
    let runs = |name: &&str| {
        let status = Command::new(name)
            .arg(version_flag)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status();
        status.is_ok_and(|status| status.success())
    };
    let found = names.iter().copied().find(runs);
    if found.is_none() {
        not_tested(format!(
            "{} is not on the PATH; `apt-get install {package}` installs it",
            names[0]
        ));
    }
    found
}

/// Returns a program of the last release, such as `heardof-store`, from the directory that
/// `HEARDOF_EARLIER` names. If the variable is not set, calls [`not_tested`] and returns `None`.
///
/// # Panics
/// If the directory does not contain the program. In CI, also if the variable is not set.
#[must_use]
#[track_caller]
pub fn earlier_program(name: &str) -> Option<PathBuf> {
    const HINT: &str = "HEARDOF_EARLIER=$(cargo run -p xtask -- earlier)";
    let Some(directory) =
        std::env::var_os("HEARDOF_EARLIER").filter(|directory| !directory.is_empty())
    else {
        not_tested(format!("{name} is not built; set {HINT}"));
        return None;
    };
    let program = Path::new(&directory).join(name);
    assert!(program.is_file(), "{} does not exist; set {HINT}", program.display());
    Some(program)
}

/// Reports that the calling test skips all or some of its checks. Use it for a requirement that is
/// not a [`Tool`], such as root privileges.
///
/// # Panics
/// In CI.
#[track_caller]
pub fn not_tested(reason: impl Display) {
    report(&reason.to_string(), is_ci(std::env::var("CI").ok().as_deref()));
}

fn is_ci(variable: Option<&str>) -> bool {
    !matches!(variable, None | Some("" | "0" | "false"))
}

#[track_caller]
fn report(reason: &str, is_ci: bool) {
    assert!(!is_ci, "a test must not be skipped in CI: {reason}");
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("a test");
    let summary = reason.lines().next().unwrap_or_default().trim_end_matches(':');
    // The test harness captures `eprintln!`, but not a direct write. A closed stderr must not fail
    // the test.
    let _ = writeln!(std::io::stderr(), "NOT TESTED: {test}: {summary}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "a test must not be skipped in CI: cvc5 is missing")]
    fn a_skipped_test_fails_in_ci() {
        report("cvc5 is missing", true);
    }

    #[test]
    fn the_variable_ci_is_read_as_a_flag() {
        let cases = [
            (Some("true"), true),
            (Some("1"), true),
            (Some("false"), false),
            (Some("0"), false),
            (Some(""), false),
            (None, false),
        ];
        for (variable, expected) in cases {
            assert_eq!(is_ci(variable), expected, "{variable:?}");
        }
    }
}
