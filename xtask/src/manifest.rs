//! What the commands need from Cargo: manifests, the target directory and its command.
//!
//! For example, `read(root)` parses the manifest of the workspace.

use crate::files::at;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// Parses `Cargo.toml` in `directory`.
pub fn read(directory: &Path) -> Result<toml::Table, String> {
    let path = directory.join("Cargo.toml");
    fs::read_to_string(&path).map_err(at(&path))?.parse().map_err(at(&path))
}

/// The workspace's profiles as TOML. Another workspace needs them to share its artifacts.
pub fn profiles(root: &Path) -> Result<String, String> {
    let mut manifest = read(root)?;
    manifest.retain(|section, _| section == "profile");
    Ok(manifest.to_string())
}

/// The absolute path of the workspace's target directory.
pub fn target_directory(root: &Path) -> Result<PathBuf, String> {
    let target = env::var_os("CARGO_TARGET_DIR").map_or_else(|| root.join("target"), Into::into);
    std::path::absolute(&target).map_err(at(&target))
}

/// Cargo, to be run in `directory`.
pub fn cargo(directory: &Path) -> Command {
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
