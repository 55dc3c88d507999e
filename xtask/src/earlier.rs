//! `earlier`: builds the programs of earlier releases that the rolling-upgrade tests start.
//!
//! ```text
//! export HEARDOF_EARLIER=$(cargo run -p xtask -- earlier)
//! cargo test -p heardof-store -p heardof-upgrade upgrade -- --ignored
//! ```

use crate::cache::{Cache, lock};
use crate::files::{at, copy, write};
use crate::history::{RELEASES, cargo, edit_manifest, extract};
use crate::production::finish;
use std::fs;
use std::path::{Path, PathBuf};

/// Where the programs are, relative to the root of the workspace.
pub const DIRECTORY: &str = "target/earlier";

/// The default feature is an allocator written in C, which only adds build time here.
const BUILD: [&str; 5] = ["build", "--quiet", "--locked", "--no-default-features", "--bins"];

const TYPED: Replica = Replica { name: "typed-replica", path: "testing/upgrade/src/main.rs" };
const ON_DISK: Replica = Replica { name: "disk-replica", path: "testing/upgrade/src/on_disk.rs" };

/// Ends a line of a replica that uses the API of the current release.
const CURRENT_ONLY: &str = "// Not in earlier releases.";

/// What to build of each of the [`RELEASES`].
const PLANS: [Plan; RELEASES.len()] = [
    Plan { store: "smr", replicas: &[], algorithms: &[SLOTS] },
    Plan { store: "store", replicas: &[TYPED], algorithms: &[SLOTS] },
    Plan { store: "store", replicas: &[TYPED, ON_DISK], algorithms: &[SLOTS] },
    Plan { store: "store", replicas: &[TYPED, ON_DISK], algorithms: &[SLOTS, ORDERINGS] },
    Plan { store: "store", replicas: &[TYPED, ON_DISK], algorithms: &[SLOTS, ORDERINGS, PROOFS] },
    Plan { store: "store", replicas: &[TYPED, ON_DISK], algorithms: &[LOG_CRATE] },
    Plan { store: "store", replicas: &[TYPED, ON_DISK], algorithms: &[LOG_CRATE] },
];

/// How many releases `--recent` builds. The tests of the others are in modules named
/// `older_releases`, which CI leaves to `deep releases`.
pub const RECENT_RELEASES: usize = 1;

/// The parts of the root of `heardof-algorithms` that the log needs.
const SLOTS: &str = "pub mod slot_voting; pub use slot_voting::SlotVoting;";
const ORDERINGS: &str = "pub mod raft; pub use raft::Raft;
                         pub mod stable_log; pub use stable_log::StableLog;";
const PROOFS: &str = r#"pub const PROOFS: &str = include_str!("catalogue.proof");"#;
/// From 0.1.5 on, all of these are in a crate of their own.
const LOG_CRATE: &str = "pub use heardof_algorithms_log::*;";

#[derive(Hash)]
struct Plan {
    /// The directory in `crates` that has the program `heardof-store`.
    store: &'static str,
    replicas: &'static [Replica],
    /// The items of the root of `heardof-algorithms`.
    algorithms: &'static [&'static str],
}

impl Plan {
    /// Whether an algorithm can order the log.
    fn has_orderings(&self) -> bool {
        self.algorithms.contains(&ORDERINGS) || self.algorithms.contains(&LOG_CRATE)
    }
}

/// A program of the working tree that is compiled against an earlier release.
#[derive(Hash)]
struct Replica {
    name: &'static str,
    path: &'static str,
}

/// Builds the last `count` releases. Returns a directory with programs such as
/// `heardof-store-0.1.0` and `typed-replica-0.1.1`.
pub fn run(root: &Path, count: usize) -> Result<PathBuf, String> {
    let directory = root.join(DIRECTORY);
    let _lock = lock(&directory, "earlier")?;
    let cache = Cache::open(root)?;
    let sources = directory.join("sources");
    let target = directory.join("target");

    for (release, plan) in RELEASES.into_iter().zip(PLANS).skip(RELEASES.len() - count) {
        let store = sources.join("crates").join(plan.store);
        let mut names = vec!["heardof-store"];
        let mut replicas = vec![];
        for replica in plan.replicas {
            let path = root.join(replica.path);
            names.push(replica.name);
            let source = fs::read_to_string(&path).map_err(at(&path))?;
            let lines = source.split_inclusive('\n');
            let shared = lines.filter(|line| !line.trim_end().ends_with(CURRENT_ONLY));
            replicas.push((replica.name, shared.collect::<String>()));
        }

        let inputs = (release.commit, BUILD, &plan, &replicas);
        let entry = cache.entry(&format!("programs-{}", release.name), inputs, |entry| {
            eprintln!("earlier: building {}", release.name);
            extract(root, release, &sources)?;
            remove_unused_algorithms(&sources.join("algorithms"), &plan)?;
            add_replicas(&store, &replicas, &plan)?;

            let mut build = cargo(&sources, &target)?;
            build.args(BUILD).arg(format!("--package=heardof-{}", plan.store));
            finish(build.args(plan.has_orderings().then_some("--features=orderings")))?;
            names.iter().try_for_each(|name| copy(name, &target.join("debug"), entry))
        })?;

        for name in names {
            // A rename can replace a program that a test is running, and a copy cannot.
            let program = directory.join(format!("{name}-{}", release.name));
            copy(name, &entry, &directory)?;
            fs::rename(directory.join(name), &program).map_err(at(&program))?;
        }
    }
    Ok(directory)
}

/// Saves the compilation of dozens of algorithms, and of the build script for their variants. The
/// remaining ones keep their sources, and so their fingerprints.
fn remove_unused_algorithms(algorithms: &Path, plan: &Plan) -> Result<(), String> {
    let items = plan.algorithms.concat();
    write(&algorithms.join("src/lib.rs"), format!("#![allow(missing_docs)] {items}"))?;

    let script = algorithms.join("build.rs");
    if script.exists() {
        fs::remove_file(&script).map_err(at(&script))?;
    }
    Ok(())
}

/// Adds programs, each a name and a source, to the package of the store. Its lock file already
/// lists what they use, so it stays valid.
fn add_replicas(store: &Path, replicas: &[(&str, String)], plan: &Plan) -> Result<(), String> {
    for (name, source) in replicas {
        write(&store.join(format!("src/bin/{name}.rs")), source)?;
    }

    edit_manifest(store, |manifest| {
        let mut insert = |table: &str, key: &str, value: toml::Value| {
            manifest[table].as_table_mut().expect("a store has the table").insert(key.into(), value)
        };
        insert("features", "orderings", toml::Value::Array(vec![]));
        if plan.has_orderings() {
            insert("dependencies", "heardof-algorithms", toml::toml! { workspace = true }.into());
        }
    })
}
