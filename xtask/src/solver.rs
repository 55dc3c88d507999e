//! `solver`: makes sure that there is an SMT solver for the prover.

#[path = "../../crates/logic/src/solver/fetch.rs"]
#[allow(unreachable_pub, reason = "its own crate exports it")]
mod fetch;

use crate::Fallible;
use std::path::Path;
use std::process::{Command, Stdio};

/// The oldest z3 that the prover works with.
const OLDEST: [u32; 3] = [4, 8, 12];

/// Says which z3 will be used, after fetching one into `target/solver` if need be.
pub(crate) fn run(root: &Path) -> Fallible<String> {
    if let Some(version) = version("z3").filter(|v| *v >= OLDEST) {
        return Ok(format!("z3 {} on the PATH", text(version)));
    }
    let folder = root.join("target").join("solver");
    let own = fetch::program(&folder);
    if version(&own.to_string_lossy()).is_none() {
        std::fs::create_dir_all(root.join("target")).map_err(|error| error.to_string())?;
        fetch::fetch(&folder).map_err(|why| {
            format!("no z3 on the PATH, and {why}; `apt-get install z3` installs one")
        })?;
    }
    match version(&own.to_string_lossy()) {
        Some(version) => Ok(format!("z3 {} in target/solver", text(version))),
        None => Err(format!("{} does not run", own.display()).into()),
    }
}

/// `Z3 version 4.8.12 - 64 bit` as three numbers.
fn version(program: &str) -> Option<[u32; 3]> {
    let output = Command::new(program).arg("--version").stdin(Stdio::null()).output().ok()?;
    let said = String::from_utf8_lossy(&output.stdout).into_owned();
    said.split_whitespace().find_map(|word| {
        let mut numbers = word.split('.').map(str::parse::<u32>);
        Some([numbers.next()?.ok()?, numbers.next()?.ok()?, numbers.next()?.ok()?])
    })
}

fn text(version: [u32; 3]) -> String {
    version.map(|k| k.to_string()).join(".")
}
