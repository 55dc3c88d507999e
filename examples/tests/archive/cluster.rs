//! Opens the replicas `a`, `b` and `c` of a sample: together, alone, or from their backup.

use super::{copy, wait, wait_all};
use crate::database::Rusqlite;
use crate::http::PATIENCE;
use heardof_log::sqlite::{Rejection, Sqlite, Tables};
use heardof_log::{Address, Builder, Config, Error, Formats, OnDisk, Replicated};
use heardof_net::reserve_addresses;
use heardof_test_support::{Sample, wait_until};
use std::marker::PhantomData;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub type Log<T> = heardof_log::Log<OnDisk<Sqlite<T>>>;

/// The members of a sample, and then a joiner and a learner.
pub const NAMES: [&str; 5] = ["a", "b", "c", "d", "e"];
pub const MAJORITIES: [&[usize]; 4] = [&[0, 1, 2], &[0, 1], &[0, 2], &[1, 2]];
pub const SECRET: &str = "sample";

/// Tables whose commands are SQL.
pub trait Statements:
    Tables<Driver = Rusqlite, Command = String, Answer = Result<(), Rejection>>
{
}

impl<T: Tables<Driver = Rusqlite, Command = String, Answer = Result<(), Rejection>>> Statements
    for T
{
}

/// `T` are the tables of a cluster of SQLite replicas.
pub struct Cluster<T = ()> {
    directory: PathBuf,
    members: usize,
    /// The addresses for peers, followed by those for clients.
    addresses: Vec<SocketAddr>,
    settings: fn(Builder) -> Builder,
    secret: &'static str,
    /// Where the log of a replica is within its directory.
    log: &'static str,
    tables: PhantomData<T>,
}

impl<T> Cluster<T> {
    pub fn new(directory: &Path, members: usize, settings: fn(Builder) -> Builder) -> Self {
        Cluster {
            directory: directory.into(),
            members,
            addresses: reserve_addresses(2 * NAMES.len()).unwrap().leak(),
            settings,
            secret: "",
            log: "log",
            tables: PhantomData,
        }
    }

    /// The samples before 0.1.4 have the [`SECRET`], and their logs in the subdirectory `log`.
    pub fn with_secret(self, log: &'static str) -> Self {
        Cluster { secret: SECRET, log, ..self }
    }

    /// A cluster with the same settings in a subdirectory.
    pub fn nested(&self, name: &str, members: usize) -> Self {
        let new = Self::new(&self.directory.join(name), members, self.settings);
        Cluster { secret: self.secret, log: self.log, ..new }
    }

    /// The same, with copies of the three members.
    pub fn copied(&self) -> Self {
        let new = self.nested("copy", self.members);
        NAMES[..3].iter().for_each(|name| copy(&self.path(name), &new.path(name)));
        new
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.join(name)
    }

    /// That of a member lists all members, and that of a joiner or learner only itself.
    pub fn config(&self, id: usize) -> Config {
        let listed = if id < self.members { 0..self.members } else { id..id + 1 };
        let peers = listed.clone().map(|k| format!("{}={}", NAMES[k], self.addresses[k]));
        let clients = listed.clone().map(|k| self.addresses[NAMES.len() + k].to_string());
        let [peers, clients] =
            [Vec::from_iter(peers), Vec::from_iter(clients)].map(|it| it.join(","));

        let mut config = Config::parse(id - listed.start, &peers, &clients).unwrap();
        config.storage = Some(self.path(NAMES[id]).join(self.log));
        config.secret = self.secret.into();
        config.timeout = Duration::from_millis(200);
        config.compare_every = Duration::from_secs(1);
        config
    }

    pub fn builder(&self, id: usize) -> Builder {
        // Some samples have only a proof record, for a new cluster.
        (self.settings)(Builder::new(self.config(id)).new_cluster())
    }

    /// The address of `a` for clients.
    pub fn contact(&self) -> Address {
        self.addresses[NAMES.len()].into()
    }

    /// Each of these members has voted for commands without storing that they are decided.
    pub fn assert_undecided_votes(&self, ids: &[usize]) {
        for &id in ids {
            let inspection = self.builder(id).inspect(self.config(id).storage.unwrap()).unwrap();
            assert!(inspection.open_requests > Some(0), "replica {id}: {inspection}");
        }
    }
}

impl<T: Tables> Cluster<T> {
    pub fn state(&self, id: usize) -> OnDisk<Sqlite<T>> {
        OnDisk::new(Sqlite::open(&self.path(NAMES[id]).join("db")).unwrap())
    }

    pub fn open(&self) -> Vec<Log<T>> {
        wait_all((0..self.members).map(|id| self.builder(id).open(self.state(id))))
    }

    /// A copy of one member, as a cluster of its own.
    pub fn recovered(&self, id: usize) -> Log<T> {
        let alone = self.nested("alone", self.members);
        copy(&self.path(NAMES[id]), &alone.path(NAMES[id]));

        alone.builder(id).recover(alone.state(id)).unwrap();
        wait(alone.builder(id).open(alone.state(id)))
    }

    pub fn restored(&self) -> Log<T> {
        let new = self.nested("restored", 1);
        new.builder(0).restore(self.path("backup"), new.state(0)).unwrap();
        new.open().remove(0)
    }

    /// Checks each member alone, the backup, and then all members together, which it returns.
    pub fn open_every_way(&self, assert_content: impl Fn(&Log<T>)) -> Vec<Log<T>> {
        let check = |log: &Log<T>| {
            expect_final_formats(log);
            assert_content(log);
        };
        for id in 0..=self.members {
            let alone = if id < self.members { self.recovered(id) } else { self.restored() };
            check(&alone);
            wait(alone.close());
        }

        let logs = self.open();
        logs.iter().for_each(check);
        logs
    }
}

/// A copy of the three members of a sample, with a state in memory.
pub fn fresh(sample: &Path) -> Cluster {
    Cluster::new(sample, 3, |builder| builder).copied()
}

/// The last leader finds no successor, and waits ten time-outs. They are long on a busy machine.
pub fn close_all<S: Replicated>(logs: &[heardof_log::Log<S>]) {
    for closing in Vec::from_iter(logs.iter().map(heardof_log::Log::close)) {
        closing.timeout(5 * PATIENCE).wait().unwrap();
    }
}

#[track_caller]
pub fn expect_final_formats<S: Replicated>(log: &heardof_log::Log<S>) {
    wait_until("the formats are final", || {
        let health = log.status().health;
        health.formats() == Formats::Final && health.is_ready && health.cluster.is_some()
    });
}

/// With a hold on the formats of `release`, `a` neither starts nor recovers, and keeps its log.
pub fn assert_hold_is_refused<T: Tables>(sample: &Sample, cluster: &Cluster<T>, release: &str) {
    let before = sample.files("a/log");
    let holding = || cluster.builder(0).hold_formats(release.parse().unwrap());

    let opened = holding().open(cluster.state(0)).wait().map(drop);
    assert!(
        matches!(&opened, Err(Error::Failed(why)) if why.contains("cannot hold")),
        "{opened:?}"
    );
    assert!(holding().recover(cluster.state(0)).is_err());
    assert!(sample.files("a/log") == before, "a refusal changes no file");
}

/// Starts a sample of `undecided.tar.xz` twice, and writes to it each time.
///
/// Such a sample is an earlier moment of another one. The journals of `a` and `c` are cut after
/// their last vote, and their databases at a commit before it. Only `b` has stored that decision.
pub fn restart_with_undecided_votes<T: Statements>(
    sample: &Path,
    assert_content: impl Fn(&Log<T>),
) {
    for ids in [&[0, 2][..], &[0, 1, 2]] {
        let cluster = Cluster::<T>::new(sample, 3, |builder| builder).copied();
        cluster.assert_undecided_votes(&[0, 2]);

        for starts in 1..=2 {
            let logs = wait_all(ids.iter().map(|&id| cluster.builder(id).open(cluster.state(id))));
            for sql in ["CREATE TABLE IF NOT EXISTS starts (a)", "INSERT INTO starts VALUES (1)"] {
                wait(logs[0].propose(sql.into())).unwrap();
            }

            for log in &logs {
                expect_final_formats(log);
                assert_content(log);
                let sql = "SELECT count(*) FROM starts";
                let count = wait(log.read_snapshot()).query_row(sql, [], |row| row.get(0));
                assert_eq!(count, Ok(starts), "members {ids:?}");
            }
            close_all(&logs);
        }
    }
}

/// `command` has no effect.
pub fn expect_equal_states<T: Tables>(logs: &[Log<T>], command: fn() -> T::Command) {
    let slot = logs[1].status().applied;
    for log in logs {
        wait_until("the states are equal", || {
            wait(log.propose(command()));
            log.status().health.verified > Some(slot)
        });
    }
}
