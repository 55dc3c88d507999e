//! A program with an edited `SCHEMA` on the data of a cluster.

use super::run;
use crate::database::Rusqlite;
use heardof_log::sqlite::{Rejection, Sqlite, Tables};
use heardof_log::{Builder, Config, Entry, Log, OnDisk, Pending};
use heardof_net::reserve_addresses;
use heardof_test_support::wait_until;
use rusqlite::Connection;
use std::path::Path;
use std::sync::mpsc::{Sender, channel};

struct Program<const IS_EDITED: bool>;

impl<const IS_EDITED: bool> Tables for Program<IS_EDITED> {
    type Driver = Rusqlite;
    type Command = String;
    type Answer = Result<String, Rejection>;
    const SCHEMA: &str =
        if IS_EDITED { "CREATE TABLE a (x); CREATE TABLE b (x)" } else { "CREATE TABLE a (x)" };

    fn execute(db: &Connection, script: String, _: &Entry) -> rusqlite::Result<Self::Answer> {
        run(db, &script).map(Ok)
    }
}

/// Sends its process id to `warned` if it ignores its schema.
fn open<const IS_EDITED: bool>(
    config: &Config,
    directory: &Path,
    warned: &Sender<usize>,
) -> Pending<Log<OnDisk<Sqlite<Program<IS_EDITED>>>>> {
    let me = config.me;
    let directory = directory.join(me.to_string());
    let database = Sqlite::open(&directory.join("state")).unwrap();

    let warned = warned.clone();
    let builder = Builder::new(Config { storage: Some(directory.join("log")), ..config.clone() })
        .new_cluster();
    let builder = builder.on_event(move |event| {
        if event.event == "initial_state_ignored" {
            let _ = warned.send(me);
        }
    });
    builder.open(OnDisk::new(database))
}

#[test]
#[ignore = "slow"]
fn a_cluster_and_its_new_disks_ignore_an_edited_schema() {
    let directory = tempfile::tempdir().unwrap();
    let directory = directory.path();
    let addresses = reserve_addresses(6).unwrap().leak();
    let configs = [0, 1, 2].map(|me| Config::new(me, addresses[..3].into(), addresses[3..].into()));
    let (warned, warnings) = channel();

    let opening = configs.each_ref().map(|config| open::<false>(config, directory, &warned));
    let old = opening.map(|log| log.wait().unwrap());
    old[0].propose("INSERT INTO a VALUES (7)".into()).wait().unwrap().unwrap();

    old[1].close().wait().unwrap();
    let restarted = open::<true>(&configs[1], directory, &warned).wait().unwrap();
    wait_until("it is ready", || restarted.status().health.is_ready);
    old[2].close().wait().unwrap();
    std::fs::remove_dir_all(directory.join("2")).unwrap();
    let replaced = open::<true>(&configs[2], directory, &warned).wait().unwrap();
    wait_until("it is ready", || replaced.status().health.is_ready);

    assert!(replaced.propose("INSERT INTO b VALUES (1)".into()).wait().unwrap().is_err());
    assert_eq!(replaced.propose("SELECT x FROM a".into()).wait().unwrap().unwrap(), "7");
    assert_eq!(Vec::from_iter(warnings.try_iter()), [1, 2]);
}
