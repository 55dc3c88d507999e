//! Budgets for the work of the node's engine and of the log. Callgrind counts it, so the load of
//! the machine does not matter.
//!
//! Continuous integration checks the budgets; raising one needs a sentence that says why. The
//! profiles stay in `target/instructions`, for `callgrind_annotate`.

mod callgrind;
mod log;

use crate::Fallible;
use crate::files::{empty_directory, output};
use callgrind::Counts;
use std::path::Path;
use std::process::Command;

/// The most instructions for an instance of LastVoting that all three processes decide, all three
/// together, 1 000 in flight.
const ENGINE_BUDGET: f64 = 8_000.0;
const IN_FLIGHT: &str = "1000";
/// How many instances the two runs decide. The first is long enough for every place to have been
/// used.
const RUNS: [u64; 2] = [8_000, 18_000];

/// Dependencies that are slow to optimise, and that run only at the start of a measured program, or
/// not at all. A mistake in this list can only raise a count.
const UNMEASURED: [&str; 16] = [
    "heardof-ir",
    "heardof-linear",
    "heardof-reader",
    "heardof-sim",
    "heardof-syntax",
    "proc-macro2",
    "proptest",
    "regex-syntax",
    "ring",
    "rustls",
    "rustls-webpki",
    "serde_json",
    "syn@3",
    "tokio",
    "tracing-subscriber",
    "zerocopy",
];

/// A count and its budget.
pub(crate) struct Measured {
    what: String,
    value: f64,
    budget: f64,
}

impl Measured {
    /// A count of zero fails too: the counting has missed the work.
    pub(crate) fn passes(&self) -> bool {
        self.value > 0.0 && self.value <= self.budget
    }
}

impl std::fmt::Display for Measured {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Measured { what, value, budget } = self;
        let verdict = if self.passes() { "ok" } else { "FAILED" };
        let decimals = if *value < 100.0 { 4 } else { 0 };
        write!(f, "{verdict:6} {value:8.decimals$} of at most {budget:<7} {what}")
    }
}

pub(crate) fn has_valgrind() -> bool {
    Command::new("valgrind").arg("--version").output().is_ok()
}

/// Builds and measures.
pub(crate) fn run(root: &Path) -> Fallible<Vec<Measured>> {
    let unoptimised =
        UNMEASURED.map(|name| format!("--config=profile.release.package.'{name}'.opt-level=0"));
    let built = crate::manifest::cargo(root)
        .args(["build", "--release", "-p", "heardof-node", "--example", "engine"])
        .args(["-p", "heardof-log", "--example", "counted", "--features", "examples"])
        .args(unoptimised)
        .status()
        .map_err(|e| format!("cargo build: {e}"))?;
    if !built.success() {
        return Err("the examples `engine` and `counted` do not build".into());
    }

    let target = root.join(std::env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into()));
    let examples = target.join("release").join("examples");
    let scratch = target.join("instructions");
    empty_directory(&scratch)?;

    let mut measured = vec![measure_engine(&examples.join("engine"), &scratch.join("engine"))?];
    measured.extend(log::measure(examples.join("counted"), &scratch)?);
    Ok(measured)
}

/// The difference of two runs, so that neither the start nor the filling of memory counts.
fn measure_engine(engine: &Path, profile: &Path) -> Fallible<Measured> {
    let count = |instances: u64| -> Fallible<u64> {
        let arguments = ["last_voting", "3", IN_FLIGHT, &instances.to_string()];
        output(callgrind::command(profile).arg(engine).args(arguments))?;
        Ok(Counts::read(profile)?.instructions)
    };

    let [short, long] = RUNS;
    Ok(Measured {
        what: format!("instructions per decided instance of LastVoting, {IN_FLIGHT} in flight"),
        value: (count(long)? - count(short)?) as f64 / (long - short) as f64,
        budget: ENGINE_BUDGET,
    })
}
