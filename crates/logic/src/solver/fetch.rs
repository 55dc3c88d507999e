//! Fetches z3 from the Python package index, where a machine has none. `xtask` uses this file too:
//! it needs the standard library alone.

use std::path::{Path, PathBuf};
use std::process::Command;

/// What pip is asked for.
pub(crate) const PACKAGE: &str = "z3-solver==4.13.4.0";

/// The program in a folder that [`fetch`] has filled.
pub(crate) fn program(folder: &Path) -> PathBuf {
    folder.join("bin").join(format!("z3{}", std::env::consts::EXE_SUFFIX))
}

/// The command for a tool. One that is named without a directory starts in the root directory, so
/// that the working directory supplies nothing: no program through `.` in the PATH, no module of
/// Python, and no configuration of a version manager.
pub fn tool(program: impl AsRef<Path>) -> Command {
    let mut command = Command::new(program.as_ref());
    if program.as_ref().components().count() == 1 {
        command.current_dir(std::path::MAIN_SEPARATOR_STR);
    }
    command
}

/// Puts z3 into `folder`, whole or not at all: others may do the same at the same time.
///
/// # Errors
/// If there is no pip, or it cannot fetch a wheel of the package.
pub(crate) fn fetch(folder: &Path) -> Result<(), String> {
    let mut beside = folder.as_os_str().to_owned();
    beside.push(format!(".{}", std::process::id()));
    let beside = std::path::absolute(beside).map_err(|error| error.to_string())?;
    let mut pip = tool(if cfg!(windows) { "python" } else { "python3" });
    pip.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--retries", "1"]);
    // Without a wheel for this machine, pip would silently compile z3, which takes very long.
    pip.args(["--only-binary", ":all:"]);
    // A configuration with `user = true` conflicts with `--target`.
    pip.args(["--no-user", "--target"]).arg(&beside).arg(PACKAGE);
    // That setting protects the packages of the system, which `--target` does not touch.
    pip.env("PIP_REQUIRE_VIRTUALENV", "false");

    let ran = pip.output().map_err(|error| format!("there is no Python to fetch one: {error}"))?;
    if !ran.status.success() {
        // What pip has written by then is of no use, and need not be there.
        let _ = std::fs::remove_dir_all(&beside);
        let said = String::from_utf8_lossy(&ran.stderr);
        return Err(format!(
            "pip cannot fetch {PACKAGE}: {}",
            said.lines().last().unwrap_or("no reason given")
        ));
    }

    if std::fs::rename(&beside, folder).is_err() {
        // The folder is damaged, or a concurrent fetch finished first and may be using it. So only
        // the program is replaced, atomically. The check below reports a failure.
        let _ = std::fs::create_dir_all(folder.join("bin"));
        let _ = std::fs::rename(program(&beside), program(folder));
        let _ = std::fs::remove_dir_all(&beside);
    }
    if program(folder).is_file() {
        Ok(())
    } else {
        Err(format!("{} is missing after pip has fetched {PACKAGE}", program(folder).display()))
    }
}
