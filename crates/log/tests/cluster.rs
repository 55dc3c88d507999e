//! Three replicas of a small state, in threads of this process.

use heardof_log::{Answers, Builder, Config, Entry, Log, Pending, Replicated, State};
use heardof_net::reserve_addresses;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

/// Counters by name, and what has happened to them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counters {
    pub counts: BTreeMap<String, u64>,
    /// How many bytes of text were taken.
    pub text: u64,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Command {
    Add(String, u64),
    /// Takes what there is, and panics if that is too little: after it has changed the state.
    Take(String, u64),
    Text(String),
}

impl State for Counters {
    type Command = Command;
    type Answer = u64;
    const ANSWERS: Answers<u64> = Answers::KEPT;
    fn apply(&mut self, command: Command, _entry: &Entry) -> u64 {
        match command {
            Command::Add(name, more) => {
                let count = self.counts.entry(name).or_default();
                *count += more;
                *count
            }
            Command::Take(name, less) => {
                let count = self.counts.remove(&name).unwrap_or(0);
                assert!(count >= less, "{name} has {count}, and {less} were to be taken");
                self.counts.insert(name, count - less);
                count - less
            }
            Command::Text(text) => {
                self.text += text.len() as u64;
                self.text
            }
        }
    }
}

/// Configurations of so many replicas at free addresses.
pub fn configs(n: usize) -> Vec<Config> {
    let addresses = reserve_addresses(2 * n).expect("there are free ports").leak();
    let (peers, clients): (&[SocketAddr], &[SocketAddr]) = addresses.split_at(n);
    // Longer than a busy machine lets a thread wait.
    (0..n)
        .map(|me| Config {
            timeout: Duration::from_millis(200),
            // The default would print warnings past the capture of the tests.
            on_event: |_| (),
            ..Config::new(me, peers.to_vec(), clients.to_vec())
        })
        .collect()
}

/// A replica that may found a cluster, also without a data directory.
pub fn consenting(config: Config) -> Builder {
    Builder::new(config).in_memory().new_cluster()
}

pub fn open_with<S: Replicated>(config: Config, state: S) -> Pending<Log<S>> {
    consenting(config).open(state)
}

pub fn open_log<S: Replicated + Default>(config: Config) -> Pending<Log<S>> {
    open_with(config, S::default())
}

pub fn open(configs: &[Config]) -> Vec<Log<Counters>> {
    let opening: Vec<_> = configs.iter().cloned().map(open_log).collect();
    opening.into_iter().map(|log| log.wait().expect("it takes part")).collect()
}

pub fn add(log: &Log<Counters>, name: &str, more: u64) -> Result<u64, heardof_log::Error> {
    log.propose(Command::Add(name.into(), more)).wait()
}
