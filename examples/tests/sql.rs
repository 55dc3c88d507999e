//! `heardof_log::sqlite` with any SQL as commands, and plain SQLite as the reference.

mod commands;
mod dates;
mod earlier;
mod generate;
mod hidden;
mod inputs;
mod limits;
mod migrations;
mod ordered;
mod random;
mod rebuilds;
mod reopened;
mod rollbacks;
mod schemas;
mod storage;
mod upkeep;
mod views;

use crate::database::Rusqlite;
use heardof_log::sqlite::{Rejection, Sqlite, Tables};
use heardof_log::{DiskSnapshot, DiskState, Entry, StorageError};
use rusqlite::{Connection, Error, Params, ffi, types::Value};
use std::cell::Cell;
use std::time::Duration;
use tempfile::TempDir;

/// 2001-09-09 01:46:40.
const ENTRY: Entry = Entry::new(Duration::from_secs(1_000_000_000), 1);

thread_local! {
    /// The result code with which the next execution ends.
    static FAULT: Cell<Option<i32>> = const { Cell::new(None) };
}

struct Scripts<const IS_UPGRADED: bool = false>;

type Database = Sqlite<Scripts>;

impl<const IS_UPGRADED: bool> Tables for Scripts<IS_UPGRADED> {
    type Driver = Rusqlite;
    type Command = String;
    type Answer = Result<String, Rejection>;
    const IS_UPGRADE_COMPLETE: bool = IS_UPGRADED;
    const MAX_STEPS: u64 = 1_000_000;
    const SCHEMA: &'static str = "
        CREATE TABLE t0 (a INTEGER PRIMARY KEY, b);
        CREATE TABLE t1 (a, b REFERENCES t0 DEFERRABLE INITIALLY DEFERRED);
        INSERT INTO t0 VALUES (1, 'now');";

    fn execute(db: &Connection, script: String, _: &Entry) -> rusqlite::Result<Self::Answer> {
        let output = run(db, &script)?;
        FAULT.take().map_or(Ok(Ok(output)), |code| Err(failure(code)))
    }
}

fn failure(code: i32) -> Error {
    Error::SqliteFailure(ffi::Error::new(code), None)
}

/// Executes statements that ` | ` separates, and prints their values.
fn run(db: &Connection, script: &str) -> rusqlite::Result<String> {
    let mut output = vec![];
    for statement in script.split(" | ") {
        output.extend(step(db, statement)?);
    }
    Ok(output.join(" "))
}

/// | prefix | effect |
/// |---|---|
/// | `try` | any error is ignored |
/// | `columns` | prints the columns of a cached statement, and does not execute it |
/// | `each` | rolls back to a savepoint after each row |
/// | `fail` | returns this result code |
/// | `forever` | repeats the statement until it fails |
/// | `why` | prints the text of an error |
/// | `bind` | the text up to ` in ` is the parameter of the statement |
/// | `unwrap` | panics at an error |
fn step(db: &Connection, statement: &str) -> rusqlite::Result<Vec<String>> {
    match statement.split_once(' ') {
        Some(("try", rest)) => Ok(step(db, rest).unwrap_or_else(|_| vec!["failed".into()])),
        Some(("why", rest)) => Ok(step(db, rest).unwrap_or_else(|error| match error {
            Error::SqlInputError { msg, .. } => vec![msg],
            other => vec![other.to_string()],
        })),
        Some(("bind", rest)) => {
            let (text, sql) = rest.split_once(" in ").unwrap();
            let number =
                text.parse().map(Value::Integer).or_else(|_| text.parse().map(Value::Real));
            values_with(db, sql, [number.unwrap_or(Value::Text(text.into()))])
        }
        Some(("unwrap", rest)) => Ok(step(db, rest).unwrap()),
        Some(("fail", code)) => Err(failure(code.parse().unwrap())),
        Some(("forever", sql)) => loop {
            db.execute_batch(sql)?;
        },
        Some(("columns", sql)) => {
            Ok(db.prepare_cached(sql)?.column_names().map(String::from).collect())
        }
        Some(("each", sql)) => {
            let undo = "SAVEPOINT each_row; ROLLBACK TO each_row; RELEASE each_row";
            let mut statement = db.prepare_cached(sql)?;
            statement.query_map([], |_| db.execute_batch(undo).map(|()| "row".into()))?.collect()
        }
        _ => values(db, statement),
    }
}

fn values(db: &Connection, sql: &str) -> rusqlite::Result<Vec<String>> {
    values_with(db, sql, [])
}

fn values_with(
    db: &Connection,
    sql: &str,
    parameters: impl Params,
) -> rusqlite::Result<Vec<String>> {
    let mut statement = db.prepare_cached(sql)?;
    let mut rows = statement.query(parameters)?;
    let mut values = vec![];

    while let Some(row) = rows.next()? {
        values.extend((0..).map_while(|k| row.get(k).ok()).map(|value| match value {
            Value::Integer(number) => number.to_string(),
            Value::Text(text) => text,
            other => format!("{other:?}"),
        }));
    }
    Ok(values)
}

/// The schema and all rows, without those of the log.
fn dump(db: &Connection) -> Vec<String> {
    let objects = "FROM sqlite_schema WHERE tbl_name NOT GLOB 'log_*'";
    let mut dump = values(db, &format!("SELECT name, sql {objects} ORDER BY 1")).unwrap();

    for name in values(db, &format!("SELECT name {objects} AND type = 'table' ORDER BY 1")).unwrap()
    {
        let rows = run(db, &format!("SELECT rowid, * FROM {name} ORDER BY 1"))
            .or_else(|_| run(db, &format!("SELECT * FROM {name} ORDER BY 1")));
        dump.push(format!("{name}: {}", rows.unwrap()));
    }
    dump
}

fn open() -> (TempDir, Database) {
    let directory = TempDir::new().unwrap();
    let database = Database::open(directory.path()).unwrap();
    (directory, database)
}

/// Commits and closes a database, edits its file, and opens it again.
fn reopen(directory: &TempDir, mut database: Database, edit: impl FnOnce(&mut [u8])) -> Database {
    commit(&mut database).unwrap();
    drop(database);

    let path = directory.path().join("state.0");
    let mut file = std::fs::read(&path).unwrap();
    edit(&mut file);
    std::fs::write(path, file).unwrap();
    Database::open(directory.path()).unwrap()
}

fn apply(database: &mut Database, script: &str) -> Result<String, Rejection> {
    apply_seeded(database, script, 0)
}

/// Executes the command with this number of a proposer.
fn apply_seeded(database: &mut Database, script: &str, number: u64) -> Result<String, Rejection> {
    apply_at(database, script, ENTRY.stamped(database.stamp(), [7, number]))
}

/// Executes a command that release 0.1.3 may have executed, too.
fn apply_unstamped(database: &mut Database, script: &str) -> Result<String, Rejection> {
    apply_at(database, script, stamped(None))
}

/// Executes a command with the stamp of release 0.1.4.
fn apply_unaudited(database: &mut Database, script: &str) -> Result<String, Rejection> {
    apply_at(database, script, under_rules(database, 1))
}

/// Executes a command with the stamp of release 0.1.5.
fn apply_replayed(database: &mut Database, script: &str) -> Result<String, Rejection> {
    apply_at(database, script, under_rules(database, 2))
}

/// Executes a command with the stamp of release 0.1.6.
fn apply_unguarded(database: &mut Database, script: &str) -> Result<String, Rejection> {
    apply_at(database, script, under_rules(database, 4))
}

fn apply_at(database: &mut Database, script: &str, entry: Entry) -> Result<String, Rejection> {
    database.apply(script.into(), &entry).unwrap_or_else(|error| panic!("{script}: {error}"))
}

fn stamped(stamp: Option<u64>) -> Entry {
    ENTRY.stamped(stamp, [7, 0])
}

/// The first byte of a stamp is the number of its rules.
fn under_rules(database: &Database, rules: u64) -> Entry {
    stamped(database.stamp().map(|own| rules << 56 | own & (u64::MAX >> 8)))
}

fn commit(database: &mut Database) -> Result<(), StorageError> {
    database.commit(&heardof_log::Commit::new(1, vec![("key".into(), Some(vec![1]))]))
}

fn bytes(mut snapshot: DiskSnapshot) -> Result<Vec<u8>, StorageError> {
    let mut bytes = vec![];
    snapshot(&mut bytes).map(|()| bytes)
}

fn contents(database: &Database) -> Result<Vec<u8>, StorageError> {
    bytes(database.contents()?.expect("SQLite has a digest"))
}

fn install(database: &mut Database, snapshot: &[u8]) -> Result<(), StorageError> {
    let mut incoming = database.receive()?;
    std::io::Write::write_all(&mut incoming, snapshot)?;
    database.install(incoming)
}
