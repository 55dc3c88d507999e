//! Logs and a proof record of release 0.1.5. In the clusters of three, no replica was closed: `a`
//! replays all commands from its journal, `b` has a snapshot, and `c` has none.

use super::cluster::restart_with_undecided_votes;
use super::cluster::{self, assert_hold_is_refused, close_all, expect_equal_states};
use super::diary::{Diary, Role};
use super::wait;
use crate::database::Rusqlite;
use crate::http::PATIENCE;
use heardof::roles::Roles;
use heardof_log::sqlite::{Rejection, Tables};
use heardof_log::{Answers, Batches, Entry, Ordering, RequestId, State};
use heardof_test_support::Sample;
use rusqlite::Connection;
use serde::{Deserialize, Serialize};
use std::fs;
use std::time::Duration;

type Cluster = cluster::Cluster<Vault>;
type Log = cluster::Log<Vault>;

/// The commands that have succeeded under the hold, and until after the finalisation.
const HELD_DEEDS: &str = "drop1 default1 search1 rank1";
const FINAL_DEEDS: &str = "drop1 default1 search1 rank1 emptied2 rank2";
/// The same if this release finalises the formats.
const LATEST_DEEDS: &str = "drop1 default1 search1 rank1 emptied3 default3 rank3";

#[test]
#[ignore = "slow"]
fn members_of_0_1_5_with_undecided_votes_restart_together() {
    let sample = Sample::unpack("0.1.5", "undecided");
    for (name, expected) in [("held", HELD_DEEDS), ("final", FINAL_DEEDS)] {
        restart_with_undecided_votes(&sample.join(name), |log| assert_eq!(deeds(log), expected));
    }
}

#[test]
#[ignore = "slow"]
fn a_hold_that_0_1_5_stored_ends_at_a_start_without_the_setting() {
    let sample = Sample::unpack("0.1.5", "held");
    let cluster = Cluster::new(&sample, 3, |builder| builder);
    assert_hold_is_refused(&sample, &cluster, "0.1.4");
    let logs = cluster.open_every_way(|log| assert_eq!(deeds(log), HELD_DEEDS));

    submit_requests(&logs[2], 3);
    assert_eq!(deeds(&logs[0]), LATEST_DEEDS);
    close_all(&logs);
}

/// The same five requests were submitted during a hold, and again after it.
#[test]
#[ignore = "slow"]
fn commands_of_0_1_5_keep_the_outcome_of_their_rules() {
    let sample = Sample::unpack("0.1.5", "rules");
    let logs = Cluster::new(&sample, 3, |builder| builder).open_every_way(|log| {
        assert_eq!(deeds(log), FINAL_DEEDS);
        submit_requests(log, 1);
        submit_requests(log, 2);
        assert_eq!(deeds(log), FINAL_DEEDS, "after the retries");
    });

    expect_equal_states(&logs, String::new);
    close_all(&logs);
}

/// The commands were 1, 2, 0, 3, 0 and 4, and each 0 has aborted the program. The log has no verdict
/// on either, so only the files `aborted` and `unfinished` keep them from this repaired program.
#[test]
#[ignore = "slow"]
fn commands_that_aborted_0_1_5_are_not_executed() {
    let sample = Sample::unpack("0.1.5", "aborted");
    let cluster = Cluster::new(&sample, 1, |builder| builder);
    for next in [5, 6] {
        let log = wait(cluster.builder(0).open(Shares::default()));
        assert_eq!(wait(log.propose(next)), Vec::from_iter(1..=next));
        wait(log.close());
    }
}

#[test]
fn a_proof_record_of_0_1_5_is_accepted_only_with_its_surroundings() {
    let sample = Sample::unpack("0.1.5", "record");
    let record = fs::read_to_string(sample.join("diary.proof")).unwrap();
    let ordering = Ordering::with_parameters::<Diary<Batches>>(Roles::new([Role::Writer]));

    let digests = record.lines().find(|line| line.starts_with("surroundings 1 ")).unwrap();
    let bare = record.replace(digests, "surroundings 1");
    assert!(ordering.clone().with_proof(bare).unproved().is_some());

    let builder = Cluster::new(&sample, 1, |builder| builder).builder(0);
    let log = wait(builder.ordering(ordering).proof(record).open(Shares::default()));
    assert_eq!(wait(log.propose(1)), [1]);
    assert!(!log.status().health.is_unproved());
    wait(log.close());
}

struct Vault;

impl Tables for Vault {
    type Driver = Rusqlite;
    type Command = String;
    type Answer = Result<(), Rejection>;
    const ANSWERS: Answers<Self::Answer> = Answers::kept_for(Duration::from_hours(50 * 365 * 24));
    const ALLOWS_FAILING_DEFAULTS: bool = true;
    const SCHEMA: &str = "
        CREATE TABLE deeds (text);
        CREATE TABLE visits (at DEFAULT (unixepoch('now')));
        CREATE VIRTUAL TABLE words USING fts5(text);
        INSERT INTO words VALUES ('gold'), ('silver')";

    fn execute(db: &Connection, sql: String, _: &Entry) -> rusqlite::Result<Self::Answer> {
        db.execute_batch(&sql).map(Ok)
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Shares(Vec<u64>);

impl State for Shares {
    type Command = u64;
    type Answer = Vec<u64>;

    fn apply(&mut self, share: u64, _: &Entry) -> Vec<u64> {
        self.0.push(share);
        self.0.clone()
    }
}

fn deeds(log: &Log) -> String {
    let sql = "SELECT coalesce(group_concat(text, ' ' ORDER BY rowid), '') FROM deeds";
    wait(log.read(move |db| db.connection.query_row(sql, [], |row| row.get(0)))).unwrap()
}

/// Submits or retries commands whose outcome depends on whether they have the rules 1, 2 or later ones.
fn submit_requests(log: &Log, rules: usize) {
    let family = |name| {
        format!(
            "CREATE TABLE {name}# (id INTEGER PRIMARY KEY); INSERT INTO {name}# VALUES (1);
            CREATE TABLE in_{name}# (id REFERENCES {name}# ON DELETE CASCADE);
            INSERT INTO in_{name}# VALUES (1);"
        )
    };
    let ask = |name: &str, sql: &str| {
        let id = RequestId::new(name, rules as u64);
        log.submit_once(&id, sql.replace('#', &rules.to_string())).timeout(PATIENCE).wait().unwrap()
    };
    ask("tables", &(family("safes") + &family("rooms"))).unwrap();

    let emptied = "DELETE FROM rooms#; CREATE TABLE next (id INTEGER PRIMARY KEY);
        DROP TABLE rooms#; ALTER TABLE next RENAME TO rooms#";
    let search = "INSERT INTO visits SELECT rowid FROM words WHERE words = 'gold' OR text = 'tin'";
    let rank = "INSERT INTO visits SELECT bm25(words) FROM words WHERE words MATCH 'gold'";
    for (name, sql, expected) in [
        ("drop", "DROP TABLE safes#", [Ok(()), Err(787), Err(787)]),
        ("emptied", emptied, [Err(787), Ok(()), Ok(())]),
        ("default", "CREATE TABLE guests# (at DEFAULT (date('now')))", [Ok(()), Err(1), Ok(())]),
        ("search", search, [Ok(()), Err(23), Err(23)]),
        ("rank", rank, [Ok(()), Ok(()), Ok(())]),
    ] {
        let answer = ask(name, &format!("{sql}; INSERT INTO deeds VALUES ('{name}#')"));
        assert_eq!(
            answer.map_err(|rejection| rejection.code),
            expected[rules - 1],
            "{name}{rules}"
        );
    }
}
