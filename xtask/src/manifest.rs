//! What the commands need from Cargo: manifests, the target directory and its command.
//!
//! For example, `read(root)` parses the manifest of the workspace.

use crate::Fallible;
use crate::files::at;
use fs_err as fs;
use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Parses `Cargo.toml` in `directory`.
pub(crate) fn read(directory: &Path) -> Fallible<toml::Table> {
    let path = directory.join("Cargo.toml");
    Ok(fs::read_to_string(&path)?.parse().map_err(at(&path))?)
}

/// The workspace's profiles as TOML. Another workspace needs them to share its artifacts.
pub(crate) fn profiles(root: &Path) -> Fallible<String> {
    let mut manifest = read(root)?;
    manifest.retain(|section, _| section == "profile");
    Ok(manifest.to_string())
}

/// The absolute path of the workspace's target directory.
pub(crate) fn target_directory(root: &Path) -> Fallible<PathBuf> {
    let target = env::var_os("CARGO_TARGET_DIR").map_or_else(|| root.join("target"), Into::into);
    Ok(std::path::absolute(&target).map_err(at(&target))?)
}

/// Cargo, to be run in `directory`.
pub(crate) fn cargo(directory: &Path) -> Command {
    let mut command = Command::new(env!("CARGO"));
    command.current_dir(directory);
    // Without `cargo run`, rustup would obey the toolchain file of each dependency.
    command.envs(option_env!("RUSTUP_TOOLCHAIN").map(|name| ("RUSTUP_TOOLCHAIN", name)));

    // `cargo run` has set these for xtask. The build script of `ring` tracks them, so they would
    // rebuild it and its dependents, now and again in the next ordinary build.
    let tracked = ["MANIFEST_DIR", "PKG_NAME"].map(|name| format!("CARGO_{name}"));
    let versions = ["MAJOR", "MINOR", "PATCH", "PRE"].map(|n| format!("CARGO_PKG_VERSION_{n}"));
    for name in tracked.iter().chain(&versions) {
        command.env_remove(name);
    }
    command
}
