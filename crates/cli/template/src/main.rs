//! A key-value service on the replicated log of `algorithm.rs`. A client sends one line,
//! `set KEY VALUE` or `get KEY`, and gets one back.

mod algorithm;

use heardof_log::{Batches, Builder, Config, Copies, Entry, Error, Log, Start, State};
use serde::{Deserialize, Serialize};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::iterator::Signals;
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::ExitCode;
use std::thread;
use std::time::Duration;

const USAGE: &str = "expected one of these commands:
  starter serve ID ADDRESS            runs process ID of cluster.toml, with its state in data/ID, \
                     for clients on ADDRESS
  starter serve .. --new-cluster      the same at the first start of the cluster, and only then
  starter serve ID ADDRESS --join ID  the same for a new process, which the second one lets in
  starter serve .. --allow-unproved   the same with an algorithm that is not proved, as an experiment
  starter serve .. --insecure         the same beyond loopback, without TLS or credentials of clients
  starter inspect ID                  describes the data of a stopped process
  starter recover ID [DIRECTORY..]    makes a stopped process the only member of a new cluster, \
                     with the writes in these directories; by default in all of data/
  starter send ADDRESS set KEY VALUE
  starter send ADDRESS get KEY";

/// What `heardof prove src/algorithm.rs` has proved. The service refuses any other algorithm.
const PROOF: &[u8] = include_bytes!("algorithm.proof");

/// The longest request, in bytes.
const MAX_REQUEST: u64 = 64 * 1024;
/// How long a request waits for a majority.
const TIMEOUT: Duration = Duration::from_secs(30);

type Algorithm = algorithm::ReplicatedLog<Batches>;
type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// What every process holds. Snapshots of it replace the old commands.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Store {
    values: BTreeMap<String, String>,
}

#[derive(Serialize, Deserialize)]
enum Command {
    Set { key: String, value: String },
}

impl State for Store {
    type Command = Command;
    type Answer = ();
    fn apply(&mut self, command: Command, _entry: &Entry) {
        match command {
            Command::Set { key, value } => _ = self.values.insert(key, value),
        }
    }
}

fn answer(log: &Log<Store>, client: &TcpStream) -> Result<String> {
    let mut request = String::new();
    BufReader::new(client.take(MAX_REQUEST)).read_line(&mut request)?;
    let line = request.strip_suffix('\n').ok_or("the request is incomplete or too long")?;
    match line.trim().splitn(3, ' ').collect::<Vec<_>>()[..] {
        ["set", key, value] => {
            let command = Command::Set { key: key.into(), value: value.into() };
            log.submit(command).timeout(TIMEOUT).wait()?;
            Ok("ok".into())
        }
        ["get", key] => {
            let key = key.to_string();
            let value =
                log.read(move |store| store.values.get(&key).cloned()).timeout(TIMEOUT).wait()?;
            Ok(value.map_or("not found".into(), |value| format!("value: {value}")))
        }
        _ => Err("expected `set KEY VALUE` or `get KEY`".into()),
    }
}

fn configure(id: &str) -> Result<Config> {
    let id: usize =
        id.parse().map_err(|_| format!("expected the id of a process, found `{id}`"))?;
    Ok(Config::from_cluster_file("cluster.toml", id, format!("data/{id}"))?)
}

fn serve(id: &str, address: &str, options: &[&str]) -> Result<()> {
    let config = configure(id)?;
    let (flags, options): (Vec<&str>, Vec<&str>) =
        options.iter().partition(|option| ["--allow-unproved", "--insecure"].contains(option));
    let is_insecure = flags.contains(&"--insecure")
        || std::env::var_os("HEARDOF_INSECURE").is_some_and(|value| value == "1");
    let start = match options[..] {
        [] | ["--new-cluster"] => Start::Member,
        ["--join", contact] => Start::Join(config.client_addresses[configure(contact)?.me].clone()),
        _ => return Err(USAGE.into()),
    };

    let listener = TcpListener::bind(address)
        .map_err(|error| format!("cannot listen on {address}: {error}"))?;
    // `answer` serves anybody. Remove this check when it demands credentials.
    if !is_insecure && !listener.local_addr()?.ip().is_loopback() {
        let why = "is not a loopback address, and any client could read and change the data; make \
                   `answer` check credentials, or accept the risk with --insecure";
        return Err(format!("{address} {why}").into());
    }

    let mut builder = Builder::new(config);
    if is_insecure {
        builder = builder.insecure();
    }
    if options == ["--new-cluster"] {
        builder = builder.new_cluster();
    }
    let log = builder
        .ordered_by::<Algorithm>()
        .proof(PROOF)
        .allow_unproved(flags.contains(&"--allow-unproved"))
        .start(start)
        .on_event(|event| eprintln!("{event}"))
        .open(Store::default())
        .wait()?;
    close_on_signal(log.clone())?;
    println!("p{id} serves clients on {}", listener.local_addr()?);

    let mut status = log.watch();
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let log = log.clone();
            thread::spawn(move || {
                let answer =
                    answer(&log, &client).unwrap_or_else(|error| format!("error: {error}"));
                writeln!(client, "{answer}")
            });
        }
    });

    loop {
        match status.wait() {
            Ok(_) => {}
            Err(Error::Closed) => return Ok(()),
            Err(error) => return Err(error.into()),
        }
    }
}

/// Closes the log on Ctrl-C or SIGTERM, so that the other processes go on without a time-out.
fn close_on_signal(log: Log<Store>) -> Result<()> {
    let mut signals = Signals::new([SIGINT, SIGTERM])?;
    thread::spawn(move || signals.forever().next().map(|_| log.close().wait()));
    Ok(())
}

fn inspect(id: &str) -> Result<()> {
    let builder = Builder::new(configure(id)?).ordered_by::<Algorithm>();
    println!("{}", builder.inspect(format!("data/{id}"))?);
    Ok(())
}

/// The last resort if a majority is lost, or if the algorithm commits nothing and a process is
/// gone. Writes that none of the directories has are lost.
fn recover(id: &str, directories: &[&str]) -> Result<()> {
    let config = configure(id)?;
    let copies = if directories.is_empty() {
        let all = (0..config.peer_addresses.len()).map(|id| format!("data/{id}"));
        Copies::new(all.filter(|directory| Path::new(directory).exists()))
    } else {
        Copies::new(directories.iter().copied())
    };

    let builder = Builder::new(config).ordered_by::<Algorithm>();
    let slots = builder.recover_with(copies, Store::default())?;
    println!("recovered {slots} slots; start p{id}, and let the others join it without their data");
    Ok(())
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
        ["serve", id, address, ref options @ ..] => serve(id, address, options),
        ["inspect", id] => inspect(id),
        ["recover", id, ref directories @ ..] => recover(id, directories),
        ["send", address, ref request @ ..] => send(address, request),
        _ => Err(USAGE.into()),
    };
    result
        .inspect_err(|error| eprintln!("error: {error}"))
        .map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}
