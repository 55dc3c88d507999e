//! Like `main.rs`, with a state on disk and request ids.
//!
//! `disk-replica ID PEERS CLIENTS DIRECTORY [stable_log]` prints `installed` when it takes the
//! state of another replica, and knows three more lines:
//!
//! | line | effect |
//! |---|---|
//! | `once N` | submits or retries the only request of client N; prints `answer POSITION` |
//! | `snapshot` | drops the journals, and prints `written` |
//! | `ordering` | prints `ordering NAME` |

use heardof_log::{Answers, Builder, Commit, Config, DiskSnapshot, DiskState, Entry, Log, OnDisk};
use heardof_log::{RequestError, RequestId, StorageError};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The pause between commands keeps the state small.
const PAUSE: Duration = Duration::from_millis(2);

type Fallible<T = ()> = Result<T, StorageError>;

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Command {
    client: u32,
    sequence: u64,
    note: Option<String>,
}

/// Every command that was applied. Its file has the index, a line for each record, an empty line,
/// and a line for each command.
#[derive(Default)]
struct History {
    file: PathBuf,
    index: u64,
    /// With values in hexadecimal.
    records: BTreeMap<String, String>,
    commands: String,
}

impl History {
    fn open(file: PathBuf) -> Fallible<History> {
        if !file.exists() {
            return Ok(History { file, ..History::default() });
        }

        let text = fs::read_to_string(&file)?;
        let (head, commands) = text.split_once("\n\n").ok_or("the file has no head")?;
        let mut lines = head.lines();
        let index = lines.next().unwrap_or_default().parse()?;
        let records = lines.filter_map(|line| line.split_once('='));
        let records = records.map(|(key, value)| (key.into(), value.into())).collect();
        Ok(History { file, index, records, commands: commands.into() })
    }

    /// The test kills only processes, so nothing needs a sync.
    fn replace(&self, bytes: &[u8]) -> Fallible {
        let new = self.file.with_extension("new");
        fs::write(&new, bytes)?;
        Ok(fs::rename(new, &self.file)?)
    }
}

impl DiskState for History {
    type Command = Command;
    type Answer = usize;
    type Incoming = Vec<u8>;
    const ANSWERS: Answers<usize> = Answers::KEPT;

    fn apply(&mut self, command: Command, _: &Entry) -> Fallible<usize> {
        self.commands.extend([format!("{command:?}\n")]);
        Ok(self.commands.len())
    }

    fn commit(&mut self, commit: &Commit) -> Fallible {
        self.index = commit.index;
        for (key, value) in &commit.records {
            self.records.remove(key);
            if let Some(value) = value {
                let digits = value.iter().map(|byte| format!("{byte:02x}"));
                self.records.entry(key.clone()).or_default().extend(digits);
            }
        }

        let mut head = format!("{}\n", self.index);
        head.extend(self.records.iter().map(|(key, value)| format!("{key}={value}\n")));
        self.replace(format!("{head}\n{}", self.commands).as_bytes())
    }

    fn sync(&mut self) -> Fallible<u64> {
        Ok(self.index)
    }

    fn records(&self) -> Fallible<Vec<(String, Vec<u8>)>> {
        let bytes = |text: &str| -> Result<Vec<u8>, _> {
            (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16)).collect()
        };
        self.records.iter().map(|(key, value)| Ok((key.clone(), bytes(value)?))).collect()
    }

    fn snapshot(&self) -> Fallible<DiskSnapshot> {
        let bytes = fs::read(&self.file)?;
        Ok(Box::new(move |out| Ok(out.write_all(&bytes)?)))
    }

    fn receive(&self) -> Fallible<Vec<u8>> {
        Ok(vec![])
    }

    fn install(&mut self, snapshot: Vec<u8>) -> Fallible {
        self.replace(&snapshot)?;
        *self = History::open(self.file.clone())?;
        println!("installed");
        Ok(())
    }
}

fn main() -> Fallible {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [id, peers, clients, directory, ordering @ ..] = &arguments[..] else {
        return Err("usage: disk-replica ID PEERS CLIENTS DIRECTORY [stable_log]".into());
    };
    let mut config = Config::parse(id.parse()?, peers, clients)?;
    config.storage = Some(directory.into());
    config.compare_every = Duration::from_millis(200);
    let builder = Builder::new(config).on_event(|event| {
        // A replica that lacks the algorithm of the others would silently fall back to the slots.
        if event.event == "states_differ" || event.event == "ordering_missing" {
            println!("error {event}");
        }
    });
    let builder = match ordering {
        [] => builder,
        [name] if name == "stable_log" => {
            builder.ordered_by::<heardof_algorithms::StableLog<heardof_log::Batches>>()
        }
        _ => return Err(format!("unknown ordering {ordering:?}").into()),
    };

    let state = History::open(Path::new(directory).join("history"))?;
    let log = builder.open(OnDisk::new(state)).wait()?;
    log.read(|_| ()).wait()?;
    println!("ready");

    for line in std::io::stdin().lines() {
        match line?.split(' ').collect::<Vec<_>>()[..] {
            ["load", client] => {
                let log = log.clone();
                let client = client.parse()?;
                std::thread::spawn(move || submit_until_closed(&log, client));
            }
            ["once", client] => println!("answer {}", submit(&log, client.parse()?, 0)?),
            ["snapshot"] => println!("written {}", log.snapshot().wait()?),
            ["ordering"] => println!("ordering {}", log.status().health.ordering()),
            ["state"] => {
                let commands = log.read(|history| history.commands.clone()).wait()?;
                commands.lines().for_each(|command| println!("applied {command}"));
                println!("end");
            }
            ["close"] => break,
            ref words => return Err(format!("unknown request {words:?}").into()),
        }
    }
    Ok(log.close().wait()?)
}

/// Retries until the request has an answer, or this replica cannot give one.
fn submit(log: &Log<OnDisk<History>>, client: u32, sequence: u64) -> Result<usize, RequestError> {
    let command =
        Command { client, sequence, note: client.is_multiple_of(2).then(|| "even".into()) };
    let id = RequestId::new(client.to_string(), sequence);
    println!("proposed {command:?}");
    loop {
        match log.submit_once(&id, command.clone()).wait() {
            Err(RequestError::Unknown) => {}
            // On a loaded machine, `open` may return before a new cluster has its identity.
            Err(RequestError::Busy) => std::thread::park_timeout(PAUSE),
            answer => return answer.inspect(|_| println!("acknowledged {command:?}")),
        }
    }
}

fn submit_until_closed(log: &Log<OnDisk<History>>, client: u32) {
    for sequence in 0.. {
        match submit(log, client, sequence) {
            Ok(_) => std::thread::park_timeout(PAUSE),
            Err(error) if error == heardof_log::Error::Closed.into() => return,
            Err(error) => return println!("error {error}"),
        }
    }
}
