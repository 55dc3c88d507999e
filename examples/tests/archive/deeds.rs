//! SQLite replicas of release 0.1.6, after the commands of `commands.txt` in each sample. The database
//! of `a` is from before all commands, so its journal must give exactly the file `rows`. `b` has a
//! snapshot, and `c` has none.

use super::cluster::restart_with_undecided_votes;
use super::cluster::{self, assert_hold_is_refused, close_all};
use super::{Events, wait};
use crate::database::Rusqlite;
use crate::http::PATIENCE;
use heardof_log::sqlite::{Rejection, Tables};
use heardof_log::{Answers, Entry, RequestId};
use heardof_test_support::Sample;
use rusqlite::{Connection, params_from_iter};
use std::fs;
use std::path::Path;
use std::time::Duration;

type Cluster = cluster::Cluster<Deeds>;
type Log = cluster::Log<Deeds>;

#[test]
#[ignore = "slow"]
fn members_of_0_1_6_with_undecided_votes_restart_together() {
    let sample = Sample::unpack("0.1.6", "undecided");
    for (name, rules) in [("held", &[2][..]), ("final", &[2, 4])] {
        let sample = sample.join(name);
        restart_with_undecided_votes(&sample, |log| assert_rows(&sample, log, rules));
    }
}

#[test]
#[ignore = "slow"]
fn a_hold_that_0_1_6_stored_ends_at_a_start_without_the_setting() {
    let sample = Sample::unpack("0.1.6", "held");
    let cluster = Cluster::new(&sample, 3, |builder| builder);
    assert_hold_is_refused(&sample, &cluster, "0.1.5");
    let logs = cluster.open_every_way(|log| assert_rows(&sample, log, &[2]));

    submit_requests(&sample, &logs[2], 4);
    close_all(&logs);
}

/// The commands came during a hold, and again after it, with the time and random numbers.
#[test]
#[ignore = "slow"]
fn commands_of_0_1_6_give_the_same_times_and_random_numbers() {
    let sample = Sample::unpack("0.1.6", "final");
    let cluster = Cluster::new(&sample, 3, |builder| builder);
    let logs = cluster.open_every_way(|log| assert_rows(&sample, log, &[2, 4]));

    // This key was over the limit of its proposer, so it has no stored answer.
    let late = "INSERT INTO deeds VALUES ('late', NULL)".to_string();
    assert_eq!(submit(&logs[0], &RequestId::new("late", 0), late), Ok(()));
    close_all(&logs);
}

#[test]
#[ignore = "slow"]
fn commands_with_the_third_rules_keep_their_outcome() {
    let sample = Sample::unpack("0.1.6", "third");
    let logs = Cluster::new(&sample, 1, |builder| builder).open();
    assert_rows(&sample, &logs[0], &[3]);
    close_all(&logs);
}

#[test]
#[ignore = "slow"]
fn a_database_of_0_1_6_knows_its_schema() {
    let sample = Sample::unpack("0.1.6", "schema");
    let events = Events::default();

    // Each program is the first to open its copy, and would write a marker if it found none.
    super::copy(&sample.join("a"), &sample.join("copy/a"));
    let other = cluster::Cluster::<Deeds<false>>::new(&sample.join("copy"), 1, |builder| builder);
    let log = wait(events.watch(other.builder(0)).open(other.state(0)));
    let sql = "SELECT count(*) > 0 FROM deeds";
    let has_rows = wait(log.read(move |db| db.connection.query_row(sql, [], |row| row.get(0))));
    wait(log.close());
    assert_eq!(has_rows, Ok(true));
    assert!(events.took("initial_state_ignored"));

    let same = Cluster::new(&sample, 1, |builder| builder);
    let log = wait(events.watch(same.builder(0)).open(same.state(0)));
    assert_rows(&sample, &log, &[4]);
    wait(log.close());
    assert!(!events.took("initial_state_ignored"));
}

/// Statements with ` | ` between them. Each `?` is a third. A later program has another schema.
pub struct Deeds<const IS_FIRST: bool = true>;

impl<const IS_FIRST: bool> Tables for Deeds<IS_FIRST> {
    type Driver = Rusqlite;
    type Command = String;
    type Answer = Result<(), Rejection>;
    const ANSWERS: Answers<Self::Answer> = Answers::kept_for(Duration::from_hours(50 * 365 * 24));
    const SCHEMA: &str =
        if IS_FIRST { "CREATE TABLE deeds (name, value)" } else { "CREATE TABLE other (a)" };

    fn execute(db: &Connection, script: String, _: &Entry) -> rusqlite::Result<Self::Answer> {
        for sql in script.split(" | ") {
            let mut statement = db.prepare(sql)?;
            statement.execute(params_from_iter(vec![1.0 / 3.0; statement.parameter_count()]))?;
        }
        Ok(Ok(()))
    }
}

fn submit(log: &Log, id: &RequestId, sql: String) -> Result<(), Rejection> {
    log.submit_once(id, sql).timeout(PATIENCE).wait().unwrap()
}

/// The rows are exactly the stored ones, also after retries of the requests with these rules.
fn assert_rows(sample: &Path, log: &Log, rules: &[u64]) {
    let stored = fs::read_to_string(sample.join("rows")).unwrap();
    let sql = "SELECT coalesce(group_concat(name || ' ' || quote(value) || char(10), ''), '') \
        FROM (SELECT * FROM deeds ORDER BY rowid)";
    let rows = || wait(log.read_snapshot()).query_row(sql, [], |row| row.get::<_, String>(0));
    assert_eq!(rows().unwrap(), stored);

    rules.iter().for_each(|rules| submit_requests(sample, log, *rules));
    assert_eq!(rows().unwrap(), stored, "after the retries");
}

/// Submits or retries the commands. Each line has a name, the rules that accept it, and its text.
fn submit_requests(sample: &Path, log: &Log, rules: u64) {
    let commands = fs::read_to_string(sample.join("commands.txt")).unwrap();
    for line in commands.lines().filter(|line| !line.starts_with('#')) {
        let [name, accepted, sql] = Vec::from_iter(line.splitn(3, ' ')).try_into().unwrap();
        let id = RequestId::new(name, rules);

        let answer = submit(log, &id, sql.replace('#', &rules.to_string()));
        assert_eq!(answer.is_ok(), accepted.contains(&rules.to_string()), "{id}: {answer:?}");
    }
}
