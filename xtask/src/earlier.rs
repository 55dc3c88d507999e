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

/// Returns a directory with `heardof-store-COMMIT` for all releases, and `typed-replica-COMMIT` for
/// the baselines.
pub fn run(root: &Path) -> Result<PathBuf, String> {
    let directory = root.join("target/earlier");
    let _lock = lock(&directory, "earlier")?;
    let cache = Cache::open(root)?;
    let sources = directory.join("sources");
    let target = directory.join("target");

    let provide = |commit: &str, package: &str, replica: Option<&str>| {
        let names = [Some("heardof-store"), replica.map(|_| "typed-replica")];
        let entry = cache.entry(&format!("programs-{commit}"), (BUILD, replica), |entry| {
            eprintln!("earlier: building {commit}");
            extract(root, commit, &sources)?;
            if let Some(replica) = replica {
                // The store already depends on `heardof-log` and `serde`, so the release's lock
                // file stays valid.
                write(&sources.join("crates/store/src/bin/typed-replica.rs"), replica)?;
            }

            finish(cargo(&sources, &target)?.args(BUILD).args(["-p", package]))?;
            names.iter().flatten().try_for_each(|name| copy(name, &target.join("debug"), entry))
        })?;

        // A rename can replace a program that a test is running, and a copy cannot.
        names.iter().flatten().try_for_each(|name| {
            let program = directory.join(format!("{name}-{commit}"));
            copy(name, &entry, &directory)?;
            fs::rename(directory.join(name), &program).map_err(at(&program))
        })
    };

    let replica = root.join("testing/upgrade/src/main.rs");
    let replica = fs::read_to_string(&replica).map_err(at(&replica))?;
    provide(EARLIEST_RELEASE, "heardof-smr", None)?;
    for commit in BASELINE_RELEASES {
        provide(commit, "heardof-store", Some(&replica))?;
    }
    Ok(directory)
}
