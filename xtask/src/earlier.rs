//! `earlier`: builds the programs of earlier releases that the rolling-upgrade tests start.
//!
//! ```text
//! export HEARDOF_EARLIER=$(cargo run -p xtask -- earlier)
//! cargo test -p heardof-store -p heardof-upgrade upgrade -- --ignored
//! ```

use crate::cache::{Cache, lock};
use crate::files::{at, copy, write};
use crate::history::{BASELINE_RELEASES, EARLIEST_RELEASE, cargo, extract};
use crate::production::finish;
use std::fs;
use std::path::{Path, PathBuf};

/// The default feature is an allocator written in C, which only adds build time here.
const BUILD: [&str; 5] = ["build", "--quiet", "--locked", "--no-default-features", "--bins"];

/// The name and the source of the replica that each baseline is the first to compile.
const REPLICAS: [(&str, &str); BASELINE_RELEASES.len()] = [
    ("typed-replica", "testing/upgrade/src/main.rs"),
    ("disk-replica", "testing/upgrade/src/on_disk.rs"),
];

/// Returns a directory with `heardof-store-COMMIT` for all releases, and `REPLICA-COMMIT` for the
/// baselines.
pub fn run(root: &Path) -> Result<PathBuf, String> {
    let directory = root.join("target/earlier");
    let _lock = lock(&directory, "earlier")?;
    let cache = Cache::open(root)?;
    let sources = directory.join("sources");
    let target = directory.join("target");

    let provide = |commit: &str, package: &str, replicas: &[(&str, String)]| {
        let names: Vec<_> =
            replicas.iter().map(|(name, _)| *name).chain(["heardof-store"]).collect();
        let entry = cache.entry(&format!("programs-{commit}"), (BUILD, replicas), |entry| {
            eprintln!("earlier: building {commit}");
            extract(root, commit, &sources)?;
            for (name, source) in replicas {
                // The store already depends on `heardof-log` and `serde`, so the release's lock
                // file stays valid.
                write(&sources.join(format!("crates/store/src/bin/{name}.rs")), source)?;
            }

            finish(cargo(&sources, &target)?.args(BUILD).args(["-p", package]))?;
            names.iter().try_for_each(|name| copy(name, &target.join("debug"), entry))
        })?;

        // A rename can replace a program that a test is running, and a copy cannot.
        names.iter().try_for_each(|name| {
            let program = directory.join(format!("{name}-{commit}"));
            copy(name, &entry, &directory)?;
            fs::rename(directory.join(name), &program).map_err(at(&program))
        })
    };

    let mut replicas = vec![];
    provide(EARLIEST_RELEASE, "heardof-smr", &replicas)?;
    for (commit, (name, path)) in BASELINE_RELEASES.into_iter().zip(REPLICAS) {
        let path = root.join(path);
        replicas.push((name, fs::read_to_string(&path).map_err(at(&path))?));
        provide(commit, "heardof-store", &replicas)?;
    }
    Ok(directory)
}
