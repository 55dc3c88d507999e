//! How a replica is set up.

use crate::{Event, Location};
use heardof_net::{Address, SharedThread};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

/// One replica and where the others are.
#[derive(Clone, Debug)]
pub struct Config {
    /// The place of this replica in the lists of addresses.
    pub me: usize,
    /// Where replicas decide slots with each other. Nobody else may reach these addresses, unless there are [certificates](Config::certificates).
    pub peer_addresses: Vec<Address>,
    /// Where replicas hand on commands to the leader and fetch what they have missed.
    pub client_addresses: Vec<Address>,
    /// The [names](Location::name) of the replicas, as far as they have any.
    pub names: Vec<Option<String>>,
    /// After so long without a word from the leader another replica takes its place.
    pub timeout: Duration,
    /// The folder in which this replica keeps log, votes and snapshots. Without one, commands survive as long as a majority does not crash.
    pub storage: Option<PathBuf>,
    /// What replicas show each other at the client addresses. Empty: nothing.
    pub secret: String,
    /// The folder with this replica's certificate ([`Location::certificate_names`]) and that of the authority: then all connections use TLS.
    pub certificates: Option<PathBuf>,
    /// The version as which commands are proposed; `None`: [`State::VERSION`](crate::State::VERSION). For an upgrade without a pause, first start every replica with the new program
    /// and the old version here, and then again without it.
    pub propose_as: Option<u16>,
    /// How often the replicas compare their states, by the clock of the log; the same on all of them. Zero: never.
    pub compare_every: Duration,
    /// The thread that a [`Log`](crate::Log) shares with others; `None`: it has its own.
    pub thread: Option<SharedThread>,
    /// Whether the replica is to end. It answers what it has taken, and hands over if it leads.
    pub ends: fn() -> bool,
    /// Is called with what an operator should know, on the replica's thread.
    pub on_event: fn(&Event),
}

impl Config {
    /// Replica `me` of those at these addresses: without a disk, in a private network.
    pub fn new(me: usize, peer_addresses: Vec<SocketAddr>, client_addresses: Vec<SocketAddr>) -> Config {
        Config {
            me,
            peer_addresses: peer_addresses.into_iter().map(Address::from).collect(),
            client_addresses: client_addresses.into_iter().map(Address::from).collect(),
            names: vec![],
            timeout: Setup::TIMEOUT,
            storage: None,
            secret: String::new(),
            certificates: None,
            propose_as: None,
            compare_every: Duration::from_secs(300),
            thread: None,
            ends: || false,
            on_event: |_| (),
        }
    }

    /// The same from lists as a command line has them: `a=db1:7100,b=db2:7100` and `db1:7200,db2:7200`. Names are optional.
    ///
    /// # Errors
    /// In words.
    pub fn parse(me: usize, peers: &str, clients: &str) -> Result<Config, String> {
        let mut config = Config::new(me, vec![], vec![]);
        for peer in peers.split(',').map(str::trim) {
            let (name, address) = peer.split_once('=').map_or((None, peer), |(name, address)| (Some(name.into()), address));
            config.names.push(name);
            config.peer_addresses.push(address.parse()?);
        }
        config.client_addresses = clients.split(',').map(|address| address.trim().parse()).collect::<Result<_, _>>()?;
        config.locations().map(|_| config)
    }

    /// The replicas.
    ///
    /// # Errors
    /// What makes no sense in the lists, in words.
    pub fn locations(&self) -> Result<Vec<Location>, String> {
        let (peers, clients) = (self.peer_addresses.len(), self.client_addresses.len());
        if peers != clients {
            return Err(format!("expected as many client addresses as peer addresses, found {clients} and {peers}"));
        }
        if self.me >= peers {
            return Err(format!("expected a replica index below {peers}, which is the number of addresses, found me = {}", self.me));
        }
        let mut all: Vec<Location> = vec![];
        for (k, (peers, clients)) in self.peer_addresses.iter().cloned().zip(self.client_addresses.iter().cloned()).enumerate() {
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

/// The part of a [`Config`] that replicas at fixed IP addresses need.
#[derive(Clone, Debug)]
pub struct Setup {
    /// Which of them this is.
    pub me: usize,
    /// Where they speak with each other.
    pub peers: Vec<SocketAddr>,
    /// Where they let clients in.
    pub doors: Vec<SocketAddr>,
    /// How long a silent leader is waited for.
    pub timeout: Duration,
    /// The folder in which this replica keeps what it must not forget. `None`: its memory has to do, and what all lose at once is lost.
    pub storage: Option<PathBuf>,
    /// What replicas say to each other at the clients' addresses, so that no client can pass for one; empty: nothing. Not for the addresses of peers:
    /// nobody else may reach those, unless connections are secured.
    pub secret: String,
    /// The folder with the certificate of this replica, by [`certificate_names`], and that of the authority. All connections are secured then: replicas
    /// show each other their certificates, clients see them and need none.
    pub certificates: Option<PathBuf>,
    /// Whether the replica is to end. It answers what it has taken, and has another one lead before.
    pub ends: fn() -> bool,
    /// Is told what happens.
    pub tell: fn(&Event),
}

impl Setup {
    /// Fifty milliseconds.
    pub const TIMEOUT: Duration = Duration::from_millis(50);

    /// Replica `me` of those that speak with each other at `peers`, and let clients in at `doors`: in memory, in a private network, until it is killed.
    pub fn new(me: usize, peers: Vec<SocketAddr>, doors: Vec<SocketAddr>) -> Setup {
        let (timeout, secret) = (Setup::TIMEOUT, String::new());
        Setup { me, peers, doors, timeout, storage: None, secret, certificates: None, ends: || false, tell: |_| () }
    }
}

impl From<&Setup> for Config {
    fn from(setup: &Setup) -> Config {
        let Setup { me, peers, doors, timeout, storage, secret, certificates, ends, tell } = setup.clone();
        Config { timeout, storage, secret, certificates, ends, on_event: tell, ..Config::new(me, peers, doors) }
    }
}

/// The [names of the certificate](Location::certificate_names) of a replica at these addresses.
pub fn certificate_names(peer: SocketAddr, door: SocketAddr) -> Vec<String> {
    Location::plain(peer, door).certificate_names()
}
