//! `production`: builds `heardof-store` as it should run for long (profile-guided optimisation,
//! docs/reasons/service.md).
//!
//! ```text
//!   build, counting ──► three replicas at work ──► build, knowing what they do all the time, and what hardly ever
//! ```
//!
//! The replica for benchmarks, `examples/peer.rs`, is built in the same way: what is compiled for
//! each state machine is counted for each.

use crate::Fallible;
use fs_err as fs;
use std::env;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

const REPLICAS: usize = 3;
/// What the replicas are asked: so many commands at once, with so many bytes, so often.
const LESSONS: [(usize, usize, usize); 4] =
    [(1, 16, 20_000), (1, 1024, 5_000), (64, 128, 5_000), (512, 16, 2_000)];
/// How often a replica is called until it answers, a [`PAUSE`] apart.
const CALLS: u32 = 2_000;
const PAUSE: Duration = Duration::from_millis(10);
/// How long an answer may take.
const PATIENCE: Duration = Duration::from_secs(20);

/// A program that is built, and how it is spoken to.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Program {
    Store,
    Peer,
}

/// Builds the programs, and says where the store is.
pub(crate) fn run(root: &Path) -> Fallible<PathBuf> {
    let target = root.join("target");
    let counting = target.join("counting");
    let (counts, storage) = (counting.join("counts"), counting.join("storage"));
    let merge = merger()?;
    println!("production: building instrumented replicas (takes minutes)");
    build(root, &counting, &format!("-Cprofile-generate={}", counts.display()))?;
    // What the build has run of its own was counted, too.
    let _ = fs::remove_dir_all(&counts);
    let folder = counting.join("production");
    for (program, path) in [
        (Program::Store, folder.join("heardof-store")),
        (Program::Peer, folder.join("examples").join("peer")),
    ] {
        for (storage, with) in [(None, "without"), (Some(&*storage), "with")] {
            println!("production: profiling {}, {with} disks", path.display());
            teach(program, &path, storage)?;
        }
    }
    // A gigabyte of journals.
    let _ = fs::remove_dir_all(&storage);
    let profile = counting.join("profile");
    finish(Command::new(merge).arg("merge").arg("-o").arg(&profile).arg(&counts))?;
    println!("production: rebuilding with the profile (takes minutes)");
    build(root, &target, &format!("-Cprofile-use={}", profile.display()))?;
    Ok(target.join("production").join("heardof-store"))
}

/// The program of the compiler's that merges counts. It is a component of its own.
fn merger() -> Fallible<PathBuf> {
    let said = Command::new("rustc")
        .args(["--print", "target-libdir"])
        .output()
        .map_err(|error| format!("rustc: {error}"))?;
    let merger = Path::new(String::from_utf8_lossy(&said.stdout).trim())
        .with_file_name("bin")
        .join("llvm-profdata");
    if !merger.exists() {
        finish(Command::new("rustup").args(["component", "add", "llvm-tools"])).map_err(
            |error| {
                format!("{} is missing, and rustup could not fetch it: {error}", merger.display())
            },
        )?;
    }
    Ok(merger)
}

fn build(root: &Path, target: &Path, flag: &str) -> Fallible<()> {
    let given = env::var("RUSTFLAGS").unwrap_or_default();
    // In this form flags may have spaces.
    let flags: Vec<&str> = given.split_whitespace().chain([flag]).collect();
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args([
        "build",
        "--profile",
        "production",
        "--locked",
        "-p",
        "heardof-log",
        "-p",
        "heardof-store",
        "--bins",
        "--features=heardof-log/examples",
        "--examples",
    ]);
    finish(
        cargo
            .arg("--target-dir")
            .arg(target)
            .env("CARGO_ENCODED_RUSTFLAGS", flags.join("\u{1f}"))
            .current_dir(root),
    )
}

pub(crate) fn finish(command: &mut Command) -> Fallible<()> {
    let status = command.status().map_err(|error| format!("{command:?}: {error}"))?;
    if status.success() { Ok(()) } else { Err(format!("{command:?}: {status}").into()) }
}

/// Replicas that are ended with this value, whatever happens.
struct Replicas(Vec<Child>);

impl Drop for Replicas {
    fn drop(&mut self) {
        for replica in &mut self.0 {
            // One that has ended is no harm.
            let _ = replica.kill();
            let _ = replica.wait();
        }
    }
}

/// Three replicas do what they are asked, and end: then they write down what they have counted.
fn teach(program: Program, path: &Path, storage: Option<&Path>) -> Fallible<()> {
    let free =
        (0..2 * REPLICAS).map(|_| TcpListener::bind("127.0.0.1:0")).collect::<Result<Vec<_>, _>>();
    let addresses = free
        .and_then(|free| free.iter().map(TcpListener::local_addr).collect::<Result<Vec<_>, _>>());
    let addresses = addresses.map_err(|error| format!("no free port: {error}"))?;
    let mut replicas = Replicas(vec![]);
    for me in 0..REPLICAS {
        let mut command = Command::new(path);
        command.args(program.options(me, &addresses));
        if let Some(folder) = storage {
            let own = folder.join(format!("{program:?}{me}"));
            // A replica goes on with what it finds.
            let _ = fs::remove_dir_all(&own);
            fs::create_dir_all(&own).map_err(|error| format!("{}: {error}", own.display()))?;
            command
                .args(if program == Program::Store {
                    &["--storage"][..]
                } else {
                    &["--mode", "fsync", "--dir"]
                })
                .arg(own);
        }
        if program == Program::Store {
            command.arg(if storage.is_some() { "--new-cluster" } else { "--in-memory" });
        }
        replicas.0.push(
            command
                .stdout(Stdio::null())
                .spawn()
                .map_err(|error| format!("{command:?}: {error}"))?,
        );
    }
    let mut client = connect(addresses[REPLICAS])?;
    for (together, bytes, times) in LESSONS {
        for time in 0..times {
            let commands: Vec<_> = (time * together..(time + 1) * together)
                .map(|k| program.command(k, bytes))
                .collect();
            let mut heard = vec![0; commands.iter().map(|(_, answer)| answer).sum()];
            let requests: Vec<u8> = commands.into_iter().flat_map(|(request, _)| request).collect();
            client
                .write_all(&requests)
                .and_then(|()| client.read_exact(&mut heard))
                .map_err(|error| format!("{}: {error}", path.display()))?;
        }
    }
    // All at once: one alone would wait for others to hand over to.
    replicas
        .0
        .iter()
        .try_for_each(|replica| finish(Command::new("kill").arg(replica.id().to_string())))?;
    for replica in &mut replicas.0 {
        let status = replica.wait().map_err(|error| format!("{}: {error}", path.display()))?;
        if !status.success() {
            return Err(format!(
                "{}: expected a clean exit on request, found {status}",
                path.display()
            )
            .into());
        }
    }
    Ok(())
}

/// The first replica leads once the others are up; until then it answers no client.
fn connect(address: SocketAddr) -> Fallible<TcpStream> {
    let mut calls = (0..CALLS).map(|_| {
        #[expect(
            clippy::disallowed_methods,
            reason = "a program that has just been started is not there yet, and nothing tells \
                      when it is"
        )]
        std::thread::sleep(PAUSE);
        TcpStream::connect(address)
    });
    let client =
        calls.find_map(Result::ok).ok_or(format!("{address}: cannot connect to the replica"))?;
    client
        .set_nodelay(true)
        .and_then(|()| client.set_read_timeout(Some(PATIENCE)))
        .map_err(|error| format!("{address}: {error}"))?;
    Ok(client)
}

impl Program {
    fn options(self, me: usize, addresses: &[SocketAddr]) -> [String; 6] {
        let list = |part: &[SocketAddr]| {
            part.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(",")
        };
        let (peers, client_addresses) = addresses.split_at(REPLICAS);
        let id = me + usize::from(self == Program::Peer);
        [
            "--id".into(),
            id.to_string(),
            "--peers".into(),
            list(peers),
            "--clients".into(),
            list(client_addresses),
        ]
    }

    /// The `k`th command, and how long the answer is.
    fn command(self, k: usize, bytes: usize) -> (Vec<u8>, usize) {
        let value = "x".repeat(bytes);
        match self {
            Program::Peer => {
                let id = (k as u64).to_le_bytes();
                (
                    [&(id.len() as u32 + bytes as u32).to_le_bytes(), &id[..], value.as_bytes()]
                        .concat(),
                    id.len(),
                )
            }
            Program::Store if k.is_multiple_of(2) => (
                format!("*3\r\n$3\r\nSET\r\n$5\r\n{:05}\r\n${bytes}\r\n{value}\r\n", k % 10_000)
                    .into_bytes(),
                "+OK\r\n".len(),
            ),
            // What was written just now.
            Program::Store => {
                let request = format!("*2\r\n$3\r\nGET\r\n$5\r\n{:05}\r\n", (k - 1) % 10_000);
                (request.into_bytes(), format!("${bytes}\r\n{value}\r\n").len())
            }
        }
    }
}
