//! `heardof-store` of the earliest release from which an upgrade has to work, for the test of that upgrade.

use crate::production::finish;
use std::path::{Path, PathBuf};
use std::process::Command;

const COMMIT: &str = "4b19c3d";

/// Builds it from the history, in `target/earlier`.
pub fn run(root: &Path) -> Result<PathBuf, String> {
    let folder = root.join("target/earlier");
    std::fs::create_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    finish(Command::new("git").args(["archive", COMMIT, "--output"]).arg(folder.join("sources.tar")).current_dir(root))?;
    finish(Command::new("tar").args(["-xf", "sources.tar"]).current_dir(&folder))?;
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["build", "--quiet", "--locked", "-p", "heardof-smr", "--target-dir", "target"]);
    finish(cargo.env("CARGO_PROFILE_DEV_OPT_LEVEL", "0").env("CARGO_PROFILE_DEV_DEBUG", "false").current_dir(&folder))?;
    Ok(folder.join("target/debug/heardof-store"))
}
