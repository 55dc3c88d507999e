//! SQLite as the state of a log. Nothing here depends on the tables of the application.
//!
//! The database is `state.N` in its directory. A snapshot of another replica is installed as
//! `state.N+1`: under the same name it could meet the write-ahead log of the old database.

use crate::tables::{self, Answer, Command};
use heardof_log::{Answers, Commit, DiskSnapshot, DiskState, Entry, StorageError};
use rusqlite::backup::{Backup, StepResult};
use rusqlite::{Connection, OpenFlags};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

/// `FULL` makes each commit durable. The log commits about ten times a second, so that costs
/// little.
const SETUP: &str = "
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = FULL;
    PRAGMA journal_size_limit = 16000000;
    CREATE TABLE IF NOT EXISTS log_records (key TEXT PRIMARY KEY, value BLOB NOT NULL);
    CREATE TABLE IF NOT EXISTS log_index (id INTEGER PRIMARY KEY, value INTEGER NOT NULL);";

pub struct Database {
    pub connection: Connection,
    directory: PathBuf,
    generation: u64,
    _lock: File,
}

fn path(directory: &Path, generation: u64) -> PathBuf {
    directory.join(format!("state.{generation}"))
}

fn connect(path: &Path) -> rusqlite::Result<Connection> {
    let connection = Connection::open(path)?;
    connection.execute_batch(SETUP)?;
    connection.execute_batch(tables::SCHEMA)?;
    Ok(connection)
}

fn names(directory: &Path) -> std::io::Result<Vec<String>> {
    fs::read_dir(directory)?
        .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()))
        .collect()
}

impl Database {
    pub fn open(directory: &Path) -> Result<Database, StorageError> {
        fs::create_dir_all(directory)?;
        let lock = File::create(directory.join("lock"))?;
        lock.try_lock().map_err(|_| format!("another process uses {}", directory.display()))?;
        let names = names(directory)?;
        // A crash has left these snapshots.
        names
            .iter()
            .filter(|name| name.starts_with(".tmp"))
            .try_for_each(|name| fs::remove_file(directory.join(name)))?;
        let generation = names
            .iter()
            .filter_map(|name| name.strip_prefix("state.")?.parse().ok())
            .max()
            .unwrap_or(0);
        let database = Database {
            connection: connect(&path(directory, generation))?,
            directory: directory.into(),
            generation,
            _lock: lock,
        };
        database.remove_old_generations()?;
        Ok(database)
    }

    fn remove_old_generations(&self) -> std::io::Result<()> {
        let generation =
            |name: &str| name.strip_prefix("state.")?.split('-').next()?.parse::<u64>().ok();
        for name in names(&self.directory)?
            .iter()
            .filter(|name| generation(name).is_some_and(|found| found < self.generation))
        {
            // A snapshot that closes its connection may have removed it.
            let _ = fs::remove_file(self.directory.join(name));
        }
        Ok(())
    }

    fn begin(&self) -> rusqlite::Result<()> {
        if self.connection.is_autocommit() {
            self.connection.execute_batch("BEGIN IMMEDIATE")
        } else {
            Ok(())
        }
    }
}

/// Copies what a connection sees to a temporary file.
fn copy(source: &Connection, directory: &Path) -> Result<NamedTempFile, StorageError> {
    let file = NamedTempFile::new_in(directory)?;
    let mut target = Connection::open(file.path())?;
    target.execute_batch("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF")?;
    match Backup::new(source, &mut target)?.step(-1)? {
        StepResult::Done => Ok(file),
        other => Err(format!("the copy of the database is incomplete: {other:?}").into()),
    }
}

impl DiskState for Database {
    type Command = Command;
    type Answer = Answer;
    type Incoming = NamedTempFile;
    const ANSWERS: Answers<Answer> = Answers::KEPT;

    fn apply(&mut self, command: Command, _entry: &Entry) -> Result<Answer, StorageError> {
        self.begin()?;
        Ok(tables::execute(&self.connection, command)?)
    }

    fn commit(&mut self, commit: &Commit) -> Result<(), StorageError> {
        self.begin()?;
        for (key, value) in &commit.records {
            match value {
                Some(value) => self
                    .connection
                    .prepare_cached("REPLACE INTO log_records VALUES (?1, ?2)")?
                    .execute((key, value))?,
                None => self
                    .connection
                    .prepare_cached("DELETE FROM log_records WHERE key = ?1")?
                    .execute([key])?,
            };
        }
        self.connection
            .execute("REPLACE INTO log_index VALUES (0, ?1)", [commit.index.cast_signed()])?;
        Ok(self.connection.execute_batch("COMMIT")?)
    }

    fn sync(&mut self) -> Result<u64, StorageError> {
        Ok(self.connection.query_row("SELECT value FROM log_index", [], |row| {
            row.get(0).map(i64::cast_unsigned)
        })?)
    }

    fn records(&self) -> Result<Vec<(String, Vec<u8>)>, StorageError> {
        let mut statement = self.connection.prepare("SELECT key, value FROM log_records")?;
        Ok(statement.query_map([], |row| row.try_into())?.collect::<Result<_, _>>()?)
    }

    fn snapshot(&self) -> Result<DiskSnapshot, StorageError> {
        // A read transaction keeps seeing the last commit. It begins with its first read.
        let reader = Connection::open_with_flags(
            path(&self.directory, self.generation),
            OpenFlags::SQLITE_OPEN_READ_ONLY,
        )?;
        reader.execute_batch("BEGIN")?;
        reader.query_row("SELECT count(*) FROM log_index", [], |_| Ok(()))?;
        let (directory, mut frozen) = (self.directory.clone(), Frozen::Reader(reader));
        Ok(Box::new(move |out| {
            // The write-ahead log grows as long as the reader exists, and a transfer may take long.
            if let Frozen::Reader(reader) = &frozen {
                frozen = Frozen::Copy(copy(reader, &directory)?);
            }
            if let Frozen::Copy(file) = &frozen {
                std::io::copy(
                    &mut std::io::BufReader::with_capacity(1 << 20, file.reopen()?),
                    out,
                )?;
            }
            Ok(())
        }))
    }

    fn receive(&self) -> Result<NamedTempFile, StorageError> {
        Ok(NamedTempFile::new_in(&self.directory)?)
    }

    fn install(&mut self, snapshot: NamedTempFile) -> Result<(), StorageError> {
        let next = path(&self.directory, self.generation + 1);
        snapshot.as_file().sync_all()?;
        snapshot.persist(&next)?;
        File::open(&self.directory)?.sync_all()?;
        (self.connection, self.generation) = (connect(&next)?, self.generation + 1);
        Ok(self.remove_old_generations()?)
    }
}

enum Frozen {
    Reader(Connection),
    Copy(NamedTempFile),
}
