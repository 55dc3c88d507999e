//! A key-value service on the replicated log of `algorithm.rs`. A client sends one line,
//! `set KEY VALUE` or `get KEY`, and gets one back.

mod algorithm;

use heardof_runtime::{Batch, Cluster, Commands, Runtime};
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::thread;

const USAGE: &str = "expected one of these commands:
  starter serve ID ADDRESS            runs process ID of cluster.toml, with its state in data/ID, \
                     for clients on ADDRESS
  starter send ADDRESS set KEY VALUE
  starter send ADDRESS get KEY";

/// The longest request, in bytes.
const MAX_REQUEST: u64 = 64 * 1024;

/// A key, and its new value or `None` for a read. Any type with serde's `Serialize` and
/// `Deserialize` can be a command.
type Command = (String, Option<String>);
type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

struct Service {
    log: Runtime<algorithm::ReplicatedLog<Batch<Command>>>,
    store: Mutex<Store>,
}

/// The values after the commands that were read so far. A restarted process reads the log from its
/// start.
struct Store {
    commands: Commands<Command>,
    values: BTreeMap<String, String>,
}

impl Service {
    /// Commits a command, and returns the value of its key. Reads also go through the log, so no
    /// process returns a stale value.
    fn execute(&self, key: &str, value: Option<&str>) -> Result<Option<String>> {
        self.log.submit((key.into(), value.map(String::from))).wait()?;
        let mut store = self.store.lock().expect("no thread panics while it applies commands");
        while let Some((_, (key, value))) = store.commands.try_next()? {
            if let Some(value) = value {
                store.values.insert(key, value);
            }
        }
        Ok(store.values.get(key).cloned())
    }

    fn answer(&self, client: &TcpStream) -> Result<String> {
        let mut request = String::new();
        BufReader::new(client.take(MAX_REQUEST)).read_line(&mut request)?;
        let line = request.strip_suffix('\n').ok_or("the request is incomplete or too long")?;
        match line.trim().splitn(3, ' ').collect::<Vec<_>>()[..] {
            ["set", key, value] => self.execute(key, Some(value)).map(|_| "ok".into()),
            ["get", key] => Ok(self
                .execute(key, None)?
                .map_or("not found".into(), |value| format!("value: {value}"))),
            _ => Err("expected `set KEY VALUE` or `get KEY`".into()),
        }
    }
}

fn serve(id: &str, address: &str) -> Result<()> {
    let id: usize =
        id.parse().map_err(|_| format!("expected the id of a process, found `{id}`"))?;
    let cluster = Cluster::read(Path::new("cluster.toml"))?;
    let listener = TcpListener::bind(address)
        .map_err(|error| format!("cannot listen on {address}: {error}"))?;
    let log = Runtime::builder(cluster, id).storage(format!("data/{id}")).start(()).wait()?;
    println!("p{id} serves clients on {}", listener.local_addr()?);
    let store = Mutex::new(Store { commands: log.commands(), values: BTreeMap::new() });
    let service = Arc::new(Service { log: log.clone(), store });
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let service = service.clone();
            thread::spawn(move || {
                let answer =
                    service.answer(&client).unwrap_or_else(|error| format!("error: {error}"));
                writeln!(client, "{answer}")
            });
        }
    });
    Ok(log.ended().wait()?)
}

fn send(address: &str, request: &[&str]) -> Result<()> {
    let mut server = TcpStream::connect(address)
        .map_err(|error| format!("cannot connect to {address}: {error}"))?;
    writeln!(server, "{}", request.join(" "))?;
    let answer =
        BufReader::new(server).lines().next().ok_or("the server closed the connection")??;
    if let Some(error) = answer.strip_prefix("error: ") {
        return Err(error.into());
    }
    println!("{answer}");
    Ok(())
}

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let result = match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["serve", id, address] => serve(id, address),
        ["send", address, ref request @ ..] => send(address, request),
        _ => Err(USAGE.into()),
    };
    result
        .inspect_err(|error| eprintln!("error: {error}"))
        .map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}
