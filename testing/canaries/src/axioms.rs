//! Injects wrong axioms into the prover, one at a time, and shows that `heardof prove` reports each
//! as a defect.
//!
//! `cargo run --release --manifest-path testing/canaries/Cargo.toml --bin axiom-canaries`. For each
//! axiom the program starts itself twice as the command line `heardof prove FILE --json`, without
//! and with the bug. Exits with 1 if a bug is missed, or if the cross-check objects without one.

use heardof_canaries::wrong_axioms::WRONG_AXIOMS;
use heardof_prove::injected_bug::{Bug, inject};
use serde_json::Value;
use std::path::Path;
use std::process::{Command, ExitCode};

/// If set, this program is the command line of Heardof, with the bug of this name injected. An
/// empty name injects nothing.
const INJECTED: &str = "HEARDOF_INJECTED_AXIOM";

/// The result of one `prove`.
struct Verdict {
    exit_code: Option<i32>,
    /// The field `cross_check` of its output.
    cross_check: Value,
}

fn main() -> ExitCode {
    if let Ok(name) = std::env::var(INJECTED) {
        inject(Bug::ALL.iter().copied().find(|bug| bug.name() == name));
        return heardof::cli::main(heardof::cli::Registry::new());
    }
    if std::env::args().len() > 1 {
        eprintln!("usage: axiom-canaries");
        return ExitCode::from(2);
    }
    match WRONG_AXIOMS
        .into_iter()
        .map(|(bug, file)| is_caught(bug, file))
        .collect::<Result<Vec<bool>, String>>()
    {
        Ok(caught) => {
            println!(
                "{} of {} wrong axioms are caught",
                caught.iter().filter(|caught| **caught).count(),
                caught.len()
            );
            if caught.contains(&false) { ExitCode::FAILURE } else { ExitCode::SUCCESS }
        }
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::from(2)
        }
    }
}

/// Prints what `prove` says with the bug, and returns whether it objects with the bug and only
/// then.
fn is_caught(bug: Bug, file: &str) -> Result<bool, String> {
    let (sound, wrong) = (prove(None, file)?, prove(Some(bug), file)?);
    let passes_without = sound.cross_check["comparisons"].as_u64().is_some_and(|count| count > 0);
    let disagreement = &wrong.cross_check["disagreement"];
    let is_reported = wrong.exit_code == Some(3) && disagreement.is_object();
    let result = match (passes_without, is_reported) {
        (true, true) => {
            let text = |field: &str| disagreement[field].as_str().unwrap_or_default();
            let size = text("execution").lines().next().unwrap_or_default().trim();
            format!("exit 3: `{}` {} ({size})", text("formula"), text("mismatch"))
        }
        (true, false) => format!("MISSED: exit code {:?}", wrong.exit_code),
        (false, _) => format!("FAILS WITHOUT THE BUG: {}", sound.cross_check),
    };
    println!("{:<20}{result}\n    {}\n    {file}", bug.name(), bug.says());
    Ok(passes_without && is_reported)
}

fn prove(bug: Option<Bug>, file: &str) -> Result<Verdict, String> {
    let program =
        std::env::current_exe().map_err(|error| format!("cannot find this program: {error}"))?;
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(file);
    let mut command = Command::new(program);
    command.env(INJECTED, bug.map_or("", Bug::name)).arg("prove").arg(path).args([
        "--json",
        "--no-infer",
        "--no-reuse",
        "--no-rustc",
        "--timeout",
        "20s",
    ]);
    let output = command.output().map_err(|error| format!("cannot start this program: {error}"))?;
    let Ok(mut result) = serde_json::from_slice::<Value>(&output.stdout) else {
        return Err(format!("prove {file}: {}", String::from_utf8_lossy(&output.stderr).trim()));
    };
    Ok(Verdict {
        exit_code: output.status.code(),
        cross_check: result["algorithms"][0]["cross_check"].take(),
    })
}
