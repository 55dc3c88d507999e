//! Opens the SQLite replicas `a`, `b` and `c` of a sample: together, alone, or from their backup.

use super::{copy, wait, wait_all};
use crate::http::PATIENCE;
use heardof_log::sqlite::{Rejection, Sqlite, Tables};
use heardof_log::{Builder, Config, Formats, OnDisk};
use heardof_net::reserve_addresses;
use heardof_test_support::wait_until;
use std::marker::PhantomData;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub type Log<T> = heardof_log::Log<OnDisk<Sqlite<T>>>;

const NAMES: [&str; 3] = ["a", "b", "c"];

/// Tables whose commands are SQL.
pub trait Statements: Tables<Command = String, Answer = Result<(), Rejection>> {}

impl<T: Tables<Command = String, Answer = Result<(), Rejection>>> Statements for T {}

pub struct Cluster<T> {
    directory: PathBuf,
    peers: Vec<SocketAddr>,
    clients: Vec<SocketAddr>,
    settings: fn(Builder) -> Builder,
    tables: PhantomData<T>,
}

impl<T: Statements> Cluster<T> {
    pub fn new(directory: &Path, members: usize, settings: fn(Builder) -> Builder) -> Self {
        let mut peers = reserve_addresses(2 * members).unwrap().leak();
        let clients = peers.split_off(members);
        Cluster { directory: directory.into(), peers, clients, settings, tables: PhantomData }
    }

    pub fn builder(&self, id: usize) -> Builder {
        let peers = NAMES.iter().zip(&self.peers).map(|(name, peer)| format!("{name}={peer}"));
        let peers = Vec::from_iter(peers).join(",");
        let clients = Vec::from_iter(self.clients.iter().map(SocketAddr::to_string)).join(",");

        let mut config = Config::parse(id, &peers, &clients).unwrap();
        config.storage = Some(self.directory.join(NAMES[id]).join("log"));
        config.timeout = Duration::from_millis(200);
        config.compare_every = Duration::from_secs(1);
        (self.settings)(Builder::new(config))
    }

    pub fn state(&self, id: usize) -> OnDisk<Sqlite<T>> {
        OnDisk::new(Sqlite::open(&self.directory.join(NAMES[id]).join("db")).unwrap())
    }

    pub fn open(&self) -> Vec<Log<T>> {
        wait_all((0..self.peers.len()).map(|id| self.builder(id).open(self.state(id))))
    }

    /// A copy of one member, as a cluster of its own.
    pub fn recovered(&self, id: usize) -> Log<T> {
        let alone = Self::new(&self.directory.join("alone"), self.peers.len(), self.settings);
        copy(&self.directory.join(NAMES[id]), &alone.directory.join(NAMES[id]));

        alone.builder(id).recover(alone.state(id)).unwrap();
        wait(alone.builder(id).open(alone.state(id)))
    }

    pub fn restored(&self) -> Log<T> {
        let new = Self::new(&self.directory.join("restored"), 1, self.settings);
        new.builder(0).restore(self.directory.join("backup"), new.state(0)).unwrap();
        new.open().remove(0)
    }
}

/// The last leader finds no successor, and waits ten time-outs. They are long on a busy machine.
pub fn close_all<T: Statements>(logs: &[Log<T>]) {
    for closing in Vec::from_iter(logs.iter().map(Log::close)) {
        closing.timeout(5 * PATIENCE).wait().unwrap();
    }
}

#[track_caller]
pub fn expect_formats<T: Statements>(log: &Log<T>, formats: Formats) {
    wait_until(&format!("the formats are {formats:?}"), || {
        let health = log.status().health;
        health.formats() == formats && health.is_ready && health.cluster.is_some()
    });
}

pub fn expect_equal_states<T: Statements>(logs: &[Log<T>]) {
    let slot = logs[1].status().applied;
    for log in logs {
        wait_until("the states are equal", || {
            wait(log.propose(String::new())).unwrap();
            log.status().health.verified > Some(slot)
        });
    }
}
