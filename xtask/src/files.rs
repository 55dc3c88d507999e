//! Operations on files and commands whose errors name the file or the command.

use std::fmt::Display;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

/// Prefixes an error with a path, for `map_err`.
pub fn at<E: Display>(path: &Path) -> impl Fn(E) -> String {
    move |error| format!("{}: {error}", path.display())
}

/// Creates a directory, and removes what it contained.
pub fn empty_directory(directory: &Path) -> Result<(), String> {
    if directory.exists() {
        fs::remove_dir_all(directory).map_err(at(directory))?;
    }
    fs::create_dir_all(directory).map_err(at(directory))
}

/// Writes a file, and creates its directory.
pub fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<(), String> {
    path.parent().map_or(Ok(()), fs::create_dir_all).map_err(at(path))?;
    fs::write(path, content).map_err(at(path))
}

/// Copies the file `name` from one directory to another.
pub fn copy(name: &str, from: &Path, to: &Path) -> Result<(), String> {
    fs::copy(from.join(name), to.join(name)).map(drop).map_err(|error| {
        format!("cannot copy {name} from {} to {}: {error}", from.display(), to.display())
    })
}

/// The standard output of a command that must succeed.
pub fn output(command: &mut Command) -> Result<String, String> {
    match command.stderr(Stdio::inherit()).output() {
        Ok(output) if output.status.success() => Ok(String::from_utf8_lossy(&output.stdout).into()),
        Ok(output) => Err(format!("{command:?}: {}", output.status)),
        Err(error) => Err(format!("{command:?}: {error}")),
    }
}
