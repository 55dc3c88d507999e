//! Operations on files and commands whose errors name the file or the command.

use crate::Fallible;
use fs_err as fs;
use std::fmt::Display;
use std::path::Path;
use std::process::{Command, Stdio};

/// Prefixes an error in the content of a file with its path, for `map_err`.
pub(crate) fn at<E: Display>(path: &Path) -> impl Fn(E) -> String {
    move |error| format!("{}: {error}", path.display())
}

/// Creates a directory, and removes what it contained.
pub(crate) fn empty_directory(directory: &Path) -> Fallible<()> {
    if directory.exists() {
        fs::remove_dir_all(directory)?;
    }
    Ok(fs::create_dir_all(directory)?)
}

/// Writes a file, and creates its directory.
pub(crate) fn write(path: &Path, content: impl AsRef<[u8]>) -> Fallible<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    Ok(fs::write(path, content)?)
}

/// The standard output of a command that must succeed.
pub(crate) fn output(command: &mut Command) -> Fallible<String> {
    match command.stderr(Stdio::inherit()).output() {
        Ok(output) if output.status.success() => Ok(String::from_utf8_lossy(&output.stdout).into()),
        Ok(output) => Err(format!("{command:?}: {}", output.status).into()),
        Err(error) => Err(format!("{command:?}: {error}").into()),
    }
}
