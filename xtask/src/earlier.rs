//! `earlier`: builds the programs of the last release that the rolling-upgrade tests start.
//!
//! ```text
//! export HEARDOF_EARLIER=$(cargo run -p xtask -- earlier)
//! cargo test --test service --test rolling upgrade -- --ignored
//! ```

use crate::Fallible;
use crate::cache::{self, lock};
use crate::files::{output, write};
use crate::history::{LAST_RELEASE, extract};
use crate::manifest;
use crate::production::finish;
use fs_err as fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Where the programs are, relative to the root of the workspace.
pub(crate) const DIRECTORY: &str = "target/earlier";

/// The default feature of the store is an allocator written in C, which only adds build time here.
const BUILD: &str =
    "build --quiet --locked --no-default-features --bins -p heardof-store -p heardof-upgrade";
const PROGRAMS: [&str; 4] = ["heardof-store", "typed-replica", "disk-replica", "runtime-replica"];

/// These files of the working tree replace those of the release, so both versions of a replica
/// have the same source.
const REPLICAS: [&str; 4] = [
    "testing/upgrade/Cargo.toml",
    "testing/upgrade/src/main.rs",
    "testing/upgrade/src/on_disk.rs",
    "testing/upgrade/src/runtime.rs",
];

/// Returns a directory with the [`PROGRAMS`].
pub(crate) fn run(root: &Path) -> Fallible<PathBuf> {
    let directory = root.join(DIRECTORY);
    let _lock = lock(&directory, "earlier")?;
    let read = |path| fs::read(root.join(path));
    let replicas = REPLICAS.into_iter().map(read).collect::<Result<Vec<_>, _>>()?;

    let toolchain = output(Command::new("rustc").arg("-vV").current_dir(root))?;
    let inputs = (toolchain, LAST_RELEASE.commit, BUILD, &replicas);
    let entry = cache::entry(&cache::directory(root), "programs", inputs, |entry| {
        eprintln!("earlier: building {}", LAST_RELEASE.name);
        let sources = directory.join("sources");
        extract(root, LAST_RELEASE, &sources)?;
        for (path, content) in REPLICAS.iter().zip(&replicas) {
            write(&sources.join(path), content)?;
        }

        let target = directory.join("target");
        build(&sources, &target)?;
        for name in PROGRAMS {
            fs::copy(target.join("debug").join(name), entry.join(name))?;
        }
        Ok(())
    })?;

    // A rename can replace a program that a test is running, and a copy cannot.
    for name in PROGRAMS {
        let new = directory.join("program.new");
        fs::copy(entry.join(name), &new)?;
        fs::rename(&new, directory.join(name))?;
    }
    Ok(directory)
}

/// Builds a disposable copy of the sources, which it trims to save build time.
fn build(sources: &Path, target: &Path) -> Fallible<()> {
    // Without the profiles, Cargo optimises nothing.
    let mut manifest = manifest::read(sources)?;
    manifest.remove("profile");
    write(&sources.join("Cargo.toml"), manifest.to_string())?;

    // The replicas need only the algorithms of the log, and no wrong variants from the build script.
    let script = sources.join("algorithms/build.rs");
    fs::remove_file(&script)?;
    let library = "#![allow(missing_docs)] pub use heardof_algorithms_log::*;";
    write(&sources.join("algorithms/src/lib.rs"), library)?;

    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(BUILD.split(' ')).current_dir(sources).env("CARGO_TARGET_DIR", target);
    finish(cargo.env("CARGO_PROFILE_DEV_DEBUG", "false").env("CARGO_INCREMENTAL", "0"))
}
