//! How a replica is set up.

mod cluster_file;
pub(crate) mod exposure;
pub(crate) mod settings;

use crate::events::print_warning;
use crate::{Event, Location};
use heardof_net::{Address, SharedThread};
use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

const DEFAULT_TIMEOUT: Duration = Duration::from_millis(50);

/// The settings of one replica, and the addresses of all.
#[derive(Clone)]
pub struct Config {
    /// The index of this replica in the address lists.
    pub me: usize,
    /// The addresses for consensus traffic.
    pub peer_addresses: Vec<Address>,
    /// The addresses at which replicas accept forwarded commands and catch-up requests.
    pub client_addresses: Vec<Address>,
    /// The [names](Location::name) of the replicas, as far as they have any.
    pub names: Vec<Option<String>>,
    /// The least time-out of a round, 50 ms by default. Distant replicas use six round trips if that
    /// is more. A leader is replaced when it has been silent for four of these.
    pub timeout: Duration,
    /// The folder in which this replica keeps log, votes and snapshots. A member starts without one
    /// only [in memory](crate::Builder::in_memory).
    pub storage: Option<PathBuf>,
    /// The secret that replicas and operators prove to each other; empty for none. It should be long
    /// and random.
    pub secret: String,
    /// The folder with this replica's certificate ([`Location::certificate_names`]) and that of the
    /// authority: then all connections use TLS. Any address beyond loopback needs it.
    pub certificates: Option<PathBuf>,
    /// The version of proposed commands; `None` means the newest [version](crate::State::VERSION)
    /// that all replicas understand. Set the old version here to keep the way back to the old
    /// program after the last replica has the new one.
    pub propose_as: Option<u16>,
    /// How often the replicas compare their states, by the clock of the log; the same on all of
    /// them. Zero: never.
    pub compare_every: Duration,
    /// The thread that a [`Log`](crate::Log) shares with others; `None`: it has its own.
    pub thread: Option<SharedThread>,
    /// Returns true to stop the replica. It first answers the commands it has accepted, and hands
    /// over if it leads.
    pub ends: fn() -> bool,
    /// Receives events for the operator, on the replica's thread. The default prints all warnings to
    /// standard error.
    pub on_event: fn(&Event),
}

impl Config {
    /// Replica `me` of those at these addresses: without a disk, a secret or certificates.
    pub fn new(
        me: usize,
        peer_addresses: Vec<SocketAddr>,
        client_addresses: Vec<SocketAddr>,
    ) -> Config {
        Config {
            me,
            peer_addresses: peer_addresses.into_iter().map(Address::from).collect(),
            client_addresses: client_addresses.into_iter().map(Address::from).collect(),
            names: vec![],
            timeout: DEFAULT_TIMEOUT,
            storage: None,
            secret: String::new(),
            certificates: None,
            propose_as: None,
            compare_every: Duration::from_secs(300),
            thread: None,
            ends: || false,
            on_event: print_warning,
        }
    }

    /// Like [`new`](Config::new), from comma-separated lists: `a=db1:7100,b=db2:7100` and
    /// `db1:7200,db2:7200`. Names are optional.
    ///
    /// # Errors
    /// A message, if a list is invalid.
    pub fn parse(me: usize, peers: &str, clients: &str) -> Result<Config, String> {
        let mut config = Config::new(me, vec![], vec![]);
        for peer in peers.split(',').map(str::trim) {
            let (name, address) = peer
                .split_once('=')
                .map_or((None, peer), |(name, address)| (Some(name.into()), address));
            config.names.push(name);
            config.peer_addresses.push(address.parse()?);
        }
        config.client_addresses =
            clients.split(',').map(|address| address.trim().parse()).collect::<Result<_, _>>()?;
        config.locations().map(|_| config)
    }

    /// The same with only this replica in the lists, as a restore and an import need it.
    #[must_use]
    pub fn alone(&self) -> Config {
        Config {
            me: 0,
            peer_addresses: self.peer_addresses.get(self.me).cloned().into_iter().collect(),
            client_addresses: self.client_addresses.get(self.me).cloned().into_iter().collect(),
            names: self.names.get(self.me).cloned().into_iter().collect(),
            ..self.clone()
        }
    }

    /// The names and addresses of the replicas.
    ///
    /// # Errors
    /// A message, if the lists are inconsistent.
    pub fn locations(&self) -> Result<Vec<Location>, String> {
        let (peers, clients) = (self.peer_addresses.len(), self.client_addresses.len());
        if peers != clients {
            return Err(format!(
                "expected as many client addresses as peer addresses, found {clients} and {peers}"
            ));
        }
        if self.me >= peers {
            return Err(format!(
                "expected a replica index below {peers}, which is the number of addresses, found \
                 me = {}",
                self.me
            ));
        }
        let mut all: Vec<Location> = vec![];
        for (k, (peers, clients)) in self
            .peer_addresses
            .iter()
            .cloned()
            .zip(self.client_addresses.iter().cloned())
            .enumerate()
        {
            let location = Location { name: self.names.get(k).cloned().flatten(), peers, clients };
            location.check()?;
            if all.iter().any(|other| other.identity() == location.identity()) {
                return Err(format!("expected each replica once, found {} twice", location.name()));
            }
            all.push(location);
        }
        Ok(all)
    }
}

const PANIC_ABORTS: &str = "panic_aborts";

/// The warning for a typed state in a build that cannot catch its panics.
pub(crate) fn abort_warning() -> Option<Event> {
    let why = "the profile has `panic = 'abort'`, so a command that panics ends the process of \
               every replica; use `panic = 'unwind'`";
    cfg!(panic = "abort").then(|| Event::warn(PANIC_ABORTS).with("why", why))
}

/// Shows whether there is a secret, but not which.
pub(crate) fn redacted(secret: &str) -> &'static str {
    if secret.is_empty() { "" } else { "<redacted>" }
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config")
            .field("me", &self.me)
            .field("peer_addresses", &self.peer_addresses)
            .field("client_addresses", &self.client_addresses)
            .field("names", &self.names)
            .field("timeout", &self.timeout)
            .field("storage", &self.storage)
            .field("secret", &redacted(&self.secret))
            .field("certificates", &self.certificates)
            .field("propose_as", &self.propose_as)
            .field("compare_every", &self.compare_every)
            .field("thread", &self.thread)
            .finish_non_exhaustive()
    }
}

/// The configuration that [`run`](crate::run()) takes.
pub type Setup = Config;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_not_printed() {
        let protected = Config { secret: "sesame".into(), ..Config::new(0, vec![], vec![]) };
        let access = crate::admin::Access::of("sesame", None).expect("no certificate is needed");
        assert!(!format!("{protected:?} {access:?}").contains("sesame"));
    }
}
