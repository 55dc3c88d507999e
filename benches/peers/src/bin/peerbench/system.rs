//! The systems that are measured, and how their replicas are built.

use anyhow::{Context, Result, ensure};
use clap::ValueEnum;
use std::fmt;
use std::path::{Path, PathBuf};
use std::process::Command;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, ValueEnum)]
pub enum System {
    /// heardof-log's handle, with the replica on the thread that serves the clients.
    Handle,
    /// The handle, with the replica on a thread of its own.
    HandleThread,
    /// heardof-log's bare replica, with untyped commands.
    Bare,
    /// The catalogue's `stable_log` in heardof-runtime.
    #[value(alias = "raft")]
    StableLog,
    /// The same algorithm as the ordering of a log, with the same threads for the clients.
    Segments,
    /// That log with the tasks and the local replica of `handle`.
    SegmentsLocal,
    /// Replication without consensus.
    Floor,
    /// The same with the sync on another thread.
    FloorThread,
    /// OmniPaxos 0.2.4.
    Omnipaxos,
    /// OmniPaxos with a storage that drops old entries and reuses its file.
    OmnipaxosReuse,
    /// openraft 0.10.0-alpha.37.
    Openraft,
}

/// A build of a system: a row of the tables.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Subject {
    Current(System),
    /// From the directory `--baseline`.
    Baseline(System),
}

/// Where the program of a replica comes from.
enum Program {
    Example { package: &'static str, name: &'static str },
    Own { name: &'static str, features: &'static str },
}

impl Subject {
    /// The program of a replica, and its first arguments.
    pub fn command(self, baseline: Option<&Path>) -> (PathBuf, &'static [&'static str]) {
        let (Subject::Current(system) | Subject::Baseline(system)) = self;
        let examples = match (self, baseline) {
            (Subject::Baseline(_), Some(directory)) => directory.into(),
            _ => project().join("target/release/examples"),
        };
        let path = match system.program() {
            Program::Example { name, .. } => examples.join(name),
            Program::Own { name, .. } => own().join("target/release").join(name),
        };

        let arguments: &[&str] = match system {
            System::OmnipaxosReuse => &["--reuse"],
            System::HandleThread => &["--own-thread"],
            System::Floor => &["--reuse"],
            System::FloorThread => &["--reuse", "--sync-thread"],
            System::Segments => &["--stable-log", "--threads"],
            System::SegmentsLocal => &["--stable-log"],
            _ => &[],
        };
        (path, arguments)
    }

    pub fn file_name(self) -> String {
        self.to_string().to_lowercase().replace(',', "").replace(' ', "-")
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Subject::Current(system) => write!(f, "{system}"),
            Subject::Baseline(system) => write!(f, "{system}, baseline"),
        }
    }
}

impl System {
    pub fn is_heardof(self) -> bool {
        matches!(self.program(), Program::Example { .. })
    }

    /// Whether a follower passes commands to its leader.
    pub fn forwards(self) -> bool {
        !matches!(self, System::Floor | System::FloorThread | System::Openraft)
    }

    fn program(self) -> Program {
        match self {
            System::Handle | System::HandleThread | System::Segments | System::SegmentsLocal => {
                Program::Example { package: "heardof-log", name: "peer_handle" }
            }
            System::Bare => Program::Example { package: "heardof-log", name: "peer" },
            System::StableLog => {
                Program::Example { package: "heardof-runtime", name: "peer_runtime" }
            }
            System::Floor | System::FloorThread => {
                Program::Own { name: "floor-node", features: "" }
            }
            System::Omnipaxos | System::OmnipaxosReuse => {
                Program::Own { name: "omnipaxos-node", features: "" }
            }
            System::Openraft => Program::Own { name: "openraft-node", features: "openraft" },
        }
    }
}

impl fmt::Display for System {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            System::Handle => "handle, local",
            System::HandleThread => "handle, own thread",
            System::Bare => "bare replica",
            System::StableLog => "stable_log",
            System::Segments => "segments",
            System::SegmentsLocal => "segments, local",
            System::Floor => "no consensus",
            System::FloorThread => "no consensus, sync thread",
            System::Omnipaxos => "OmniPaxos",
            System::OmnipaxosReuse => "OmniPaxos, reuse",
            System::Openraft => "openraft",
        })
    }
}

/// Builds the replicas, each with the release profile of its workspace.
pub fn build(systems: &[System]) -> Result<()> {
    for system in systems {
        let (directory, target) = match system.program() {
            Program::Example { package, name } => {
                (project(), vec!["--package", package, "--example", name, "--features", "examples"])
            }
            Program::Own { name, features } => {
                (own().into(), vec!["--bin", name, "--features", features])
            }
        };
        let mut cargo = Command::new(env!("CARGO"));
        cargo
            .current_dir(directory)
            .args(["build", "--release", "--target-dir", "target"])
            .args(target);
        ensure!(
            cargo.status().context("cannot run cargo")?.success(),
            "cannot build the replica of `{system}`"
        );
    }
    Ok(())
}

fn own() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn project() -> PathBuf {
    own().join("../..")
}
