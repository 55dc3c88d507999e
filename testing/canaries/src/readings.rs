//! Injects misreadings of Rust, one at a time, and shows that the comparison with the compiled file
//! stops each false proof.
//!
//! `cargo run --release --manifest-path testing/canaries/Cargo.toml --bin reading-canaries`. For
//! each bug the program starts itself as `heardof prove FILE --json`. Exits with 1 if one is missed.

use heardof_ir::injected_bug as ir;
use heardof_syntax::injected_bug as syntax;
use serde_json::Value;
use std::io;
use std::path::Path;
use std::process::{Command, ExitCode};

/// If set, this program is the command line of Heardof, with the bug of this name injected.
const INJECTED: &str = "HEARDOF_INJECTED_READING";

/// Each bug, and a wrong algorithm of `testdata/verdicts` that is proved with it.
const MISREADINGS: [(&str, &str); 5] = [
    ("cfg-in-macro", "cfg_inside_macro.rs"),
    ("swap-through-references", "swap_of_references.rs"),
    ("write-back-first", "extend_drain_in_variant.rs"),
    ("dropped-code-untyped", "type_from_dead_code.rs"),
    ("generic-default-empty", "generic_default_of_array.rs"),
];

fn main() -> io::Result<ExitCode> {
    if let Ok(name) = std::env::var(INJECTED) {
        syntax::inject(syntax::Bug::ALL.iter().copied().find(|bug| bug.name() == name));
        ir::inject(ir::Bug::ALL.iter().copied().find(|bug| bug.name() == name));
        return Ok(heardof::cli::main(heardof::cli::Registry::new()));
    }

    let mut caught = 0;
    for (bug, file) in MISREADINGS {
        let (sound, _) = prove("", file, &["--no-rustc"])?;
        let (unguarded, _) = prove(bug, file, &["--no-rustc"])?;
        let (guarded, rustc) = prove(bug, file, &[])?;

        // The attributes in the model library have no bug, so they may refuse the file.
        let result = match (sound, unguarded, guarded, rustc["status"].as_str()) {
            (Some(1..=3), Some(0), Some(3), Some(status @ ("mismatch" | "rejected"))) => {
                caught += 1;
                format!("exit 3: {status}")
            }
            other => format!("MISSED: {other:?}"),
        };
        println!("{bug:<26}{file:<30}{result}");
    }

    println!("{caught} of {} misreadings are caught", MISREADINGS.len());
    Ok(if caught == MISREADINGS.len() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The exit code, and the field `rustc` of the output.
fn prove(bug: &str, file: &str, flags: &[&str]) -> io::Result<(Option<i32>, Value)> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata/verdicts").join(file);
    let mut command = Command::new(std::env::current_exe()?);
    let output = command
        .env(INJECTED, bug)
        .args(["prove", "--json", "--no-reuse"])
        .arg(path)
        .args(flags)
        .output()?;

    let result: Value = serde_json::from_slice(&output.stdout)?;
    Ok((output.status.code(), result["algorithms"][0]["rustc"].clone()))
}
