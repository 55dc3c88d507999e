//! Runs a batch in one transaction, so that each command behaves like a transaction of its own.
//!
//! A command has a savepoint, which differs from a transaction in two ways:
//!
//! - `INSERT OR ROLLBACK`, `RAISE(ROLLBACK)` and some errors end the whole transaction. The session
//!   then executes the earlier commands of the batch again.
//! - `RELEASE` checks no deferred foreign key. So the session tries a `COMMIT` that cannot succeed:
//!   the transaction includes the in-memory database `gate`, on which another connection holds a
//!   read lock. SQLite reports a violated key or else `SQLITE_BUSY`, and either leaves the
//!   transaction open (<https://sqlite.org/lang_transaction.html>). No table is scanned.

use super::binding::{Access, Handle, Open, SqlError, SqlResult, Value};
use super::error::{ABORT, AUTH, BUSY, CONSTRAINT, FULL, INTERRUPT, Rejection, TOOBIG};
use super::functions;
use super::guard::{Effects, Guard, Mode};
use crate::Commit;
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::hash::{BuildHasher, RandomState};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// `FULL` makes each commit durable. The log commits about ten times a second, so that costs
/// little.
const SETUP: &str = "
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = FULL;
    PRAGMA journal_size_limit = 16000000;
    PRAGMA foreign_keys = ON;
    PRAGMA cell_size_check = ON;";
const CREATE_LOG_TABLES: &str = "
    CREATE TABLE IF NOT EXISTS log_records (key TEXT PRIMARY KEY, value BLOB NOT NULL);
    CREATE TABLE IF NOT EXISTS log_index
        (id INTEGER PRIMARY KEY, value INTEGER NOT NULL /* adapter 1 */);";
/// The earlier example has created the same tables without the comment.
const IS_ADOPTED: &str =
    "SELECT sql NOT LIKE '%/* adapter %' FROM sqlite_schema WHERE name = 'log_index'";
const IS_NEW: &str = "
    SELECT NOT EXISTS (SELECT 1 FROM log_index) AND NOT EXISTS
        (SELECT 1 FROM sqlite_schema WHERE tbl_name NOT IN ('log_records', 'log_index'))";
/// A reader may hold the write lock for a moment. Nothing may wait for the gate.
const BEGIN: &str = "PRAGMA busy_timeout = 5000; BEGIN IMMEDIATE; PRAGMA busy_timeout = 0";

/// Each rollback repeats the whole batch, so a batch ends once it has repeated so many commands.
/// They take about as long as a commit.
const MAX_REPETITIONS: usize = 256;

const MAX_ROWID: &str =
    "the largest rowid is not allowed, because SQLite chooses the next ones at random";

type Answer = Box<dyn Any>;
type Execute = Box<dyn Fn(&dyn Handle) -> SqlResult<Answer> + Send>;

pub(super) struct Session {
    db: Box<dyn Handle>,
    /// Holds the read lock on the gate while a batch is open.
    gatekeeper: Box<dyn Handle>,
    guard: Arc<Guard>,
    /// A name that no command knows. It is in the text of the session's cached statements, because
    /// a command that found one in the cache would bypass the authorizer.
    tag: String,
    /// No command can come from the earlier example any more.
    is_upgraded: bool,
    /// The accepted commands of the open batch.
    batch: Vec<Command>,
    /// How many executions of them were repetitions.
    repetitions: Cell<usize>,
    /// After an error of the storage, nothing is read or committed.
    failure: RefCell<Option<SqlError>>,
}

struct Command {
    time: Duration,
    execute: Execute,
}

enum Outcome {
    Accepted(Answer),
    Rejected(SqlError),
    /// The command or the disk may be the cause.
    Ambiguous(SqlError),
}

impl Session {
    pub(super) fn open(open: Open, path: &Path, is_upgraded: bool) -> SqlResult<Session> {
        let tag = format!("heardof_{:x}", RandomState::new().hash_one(path));
        let gate = format!("file:/{tag}?vfs=memdb");
        let gatekeeper = open(gate.as_ref(), Access::Write)?;
        gatekeeper.script(&format!("CREATE TABLE {tag} (id INTEGER PRIMARY KEY)"))?;

        let mut db = open(path, Access::Write)?;
        db.script(SETUP)?;
        db.script(&format!("ATTACH '{gate}' AS gate"))?;

        let guard = Arc::new(Guard::default());
        guard.status().has_auto_vacuum = db.value("PRAGMA auto_vacuum", &[])?.unsigned() != 0;
        functions::replace(open, &*db, &guard)?;
        db.guard(&guard)?;
        Ok(Session {
            db,
            gatekeeper,
            guard,
            tag,
            is_upgraded,
            batch: vec![],
            repetitions: Cell::new(0),
            failure: RefCell::default(),
        })
    }

    /// Executes the schema if the database is new. At every start, it would bring back on one
    /// replica what a command has dropped.
    pub(super) fn create(&mut self, schema: &'static str) -> SqlResult {
        self.begin()?;
        self.db.script(CREATE_LOG_TABLES)?;

        if self.run(IS_NEW, &[])? == [[Value::Integer(1)]] {
            let execute: Execute =
                Box::new(move |db| db.script(schema).map(|()| Box::new(()) as _));
            let outcome = self.attempt(&Command { time: Duration::ZERO, execute })?;
            if let Outcome::Rejected(error) | Outcome::Ambiguous(error) = outcome {
                let message = format!("cannot create the schema: {}", error.message);
                return Err(SqlError::new(error.code, message));
            }
        }
        self.end()
    }

    pub(super) fn apply(
        &mut self,
        time: Duration,
        execute: Execute,
    ) -> SqlResult<Result<Answer, Rejection>> {
        let command = Command { time, execute };
        let result = self.operate(|| {
            self.begin()?;
            match self.attempt(&command)? {
                Outcome::Accepted(answer) => Ok(Ok(answer)),
                Outcome::Rejected(error) => Ok(Err(error)),
                Outcome::Ambiguous(error) => self.confirm(&command, error).map(Err),
            }
        })?;

        if result.is_ok() {
            self.batch.push(command);
        }
        Ok(result.map_err(SqlError::into_rejection))
    }

    pub(super) fn commit(&mut self, commit: &Commit) -> SqlResult {
        self.operate(|| {
            self.begin()?;

            // A command may have declared a foreign key to these tables.
            self.db.enforce_foreign_keys(false)?;
            for (key, value) in &commit.records {
                let key = Value::Text(key.clone().into());
                match value.clone().map(Value::Blob) {
                    Some(value) => {
                        self.run("REPLACE INTO log_records VALUES (?, ?)", &[key, value])
                    }
                    None => self.run("DELETE FROM log_records WHERE key = ?", &[key]),
                }?;
            }
            let index = Value::Integer(commit.index.cast_signed());
            self.run("REPLACE INTO log_index VALUES (0, ?)", &[index])?;
            self.db.enforce_foreign_keys(true)?;

            self.end()
        })?;

        self.batch.clear();
        self.repetitions.set(0);
        Ok(())
    }

    pub(super) fn is_batch_full(&self) -> bool {
        self.repetitions.get() >= MAX_REPETITIONS
    }

    pub(super) fn index(&self) -> SqlResult<u64> {
        self.check_health()?;
        Ok(self.read().value("SELECT value FROM log_index", &[])?.unsigned())
    }

    pub(super) fn records(&self) -> SqlResult<Vec<(String, Vec<u8>)>> {
        self.check_health()?;
        let rows = self.read().rows("SELECT key, value FROM log_records", &[])?;
        Ok(rows.iter().map(|row| (row[0].text().into(), row[1].bytes().into())).collect())
    }

    /// The connection for a read. If the storage has failed, it refuses every statement.
    pub(super) fn read(&self) -> &dyn Handle {
        let is_rolled_back = self.is_rolled_back();
        if is_rolled_back || self.guard.status().mode != Mode::Read {
            let restored = self.operate(|| if is_rolled_back { self.begin() } else { Ok(()) });

            // The pragma also expires the cached statements, so they are authorized again.
            self.set_mode(Mode::Adapter);
            self.db.script("PRAGMA query_only = ON").expect("this pragma only sets a flag");
            self.set_mode(if restored.is_ok() { Mode::Read } else { Mode::Closed });
        }
        &*self.db
    }

    /// Makes the connection writable for some work, and remembers an error or a panic.
    fn operate<T>(&self, work: impl FnOnce() -> SqlResult<T>) -> SqlResult<T> {
        self.check_health()?;
        self.failure.replace(Some(SqlError::new(INTERRUPT, "an earlier operation has failed")));

        if self.set_mode(Mode::Adapter) == Mode::Read {
            self.db.script("PRAGMA query_only = OFF")?;
        }
        let result = work();

        self.failure.replace(result.as_ref().err().cloned());
        result
    }

    /// Ensures that a transaction is open and has the effects of the batch.
    fn begin(&self) -> SqlResult {
        if self.db.is_in_transaction() && !self.is_rolled_back() {
            return Ok(());
        }

        self.roll_back()?;
        if !self.gatekeeper.is_in_transaction() {
            self.gatekeeper.script("BEGIN; SELECT count(*) FROM sqlite_schema")?;
        }
        self.db.script(BEGIN)?;
        self.guard.status().is_rolled_back = false;
        self.reset_counters()?;

        self.repetitions.update(|count| count + self.batch.len());
        for command in &self.batch {
            if let Outcome::Rejected(error) | Outcome::Ambiguous(error) = self.attempt(command)? {
                let message = format!("an accepted command cannot be repeated: {}", error.message);
                return Err(SqlError::new(error.code, message));
            }
        }
        Ok(())
    }

    fn end(&self) -> SqlResult {
        self.gatekeeper.script("ROLLBACK")?;

        self.set_mode(Mode::Commit);
        let committed = self.db.script("COMMIT");
        self.set_mode(Mode::Adapter);
        committed
    }

    fn roll_back(&self) -> SqlResult {
        if self.db.is_in_transaction() { self.db.script("ROLLBACK") } else { Ok(()) }
    }

    /// Executes a command, and undoes it unless it is accepted. SQLite may undo the batch with it.
    fn attempt(&self, command: &Command) -> SqlResult<Outcome> {
        self.run(&format!("SAVEPOINT {}", self.tag), &[])?;

        self.guard.status().effects = Effects::default();
        self.set_mode(Mode::Command(command.time));
        let result = (command.execute)(&*self.db);
        self.set_mode(Mode::Adapter);
        let effects = std::mem::take(&mut self.guard.status().effects);
        self.check_refusal(&effects)?;

        let mut outcome = classify(result, &effects, self.is_rolled_back())?;
        if let Outcome::Accepted(_) = outcome {
            let checked = self.run("COMMIT", &[]);
            let error = checked.expect_err("the gate and the commit hook prevent a commit");
            if error.primary_code() != BUSY || self.is_rolled_back() {
                outcome = classify(Err(error), &effects, self.is_rolled_back())?;
            }
        }

        if !self.is_rolled_back() {
            if !matches!(outcome, Outcome::Accepted(_)) {
                self.run(&format!("ROLLBACK TO {}", self.tag), &[])?;
            }
            self.run(&format!("RELEASE {}", self.tag), &[])?;
            if effects.defers_keys {
                self.db.script("PRAGMA defer_foreign_keys = OFF")?;
            }
            self.reset_counters()?;
        }
        Ok(outcome)
    }

    /// Fails if the adapter has refused SQL that the earlier example may have acknowledged.
    fn check_refusal(&self, effects: &Effects) -> SqlResult {
        let refusal = effects.refusal.as_deref().or(effects.has_max_rowid.then_some(MAX_ROWID));
        let Some(refusal) = refusal.filter(|_| !self.is_upgraded) else { return Ok(()) };
        if self.run(IS_ADOPTED, &[])? != [[Value::Integer(1)]] {
            return Ok(());
        }

        let message = format!(
            "{refusal}. The earlier program may have acknowledged this command: run that program \
             to keep it, or set `Tables::IS_UPGRADE_COMPLETE` to reject it"
        );
        Err(SqlError::new(AUTH, message))
    }

    /// Repeats a command without writing to any disk. An error that recurs is the command's own.
    fn confirm(&self, command: &Command, error: SqlError) -> SqlResult<SqlError> {
        // These pragmas take effect only outside a transaction.
        self.roll_back()?;
        self.db.script("PRAGMA cache_spill = OFF; PRAGMA temp_store = MEMORY")?;
        self.begin()?;
        let outcome = self.attempt(command)?;

        self.roll_back()?;
        self.db.script("PRAGMA cache_spill = ON; PRAGMA temp_store = DEFAULT")?;
        match outcome {
            Outcome::Ambiguous(again) if again == error => Ok(error),
            _ => Err(SqlError::new(error.code, format!("the disk has failed: {}", error.message))),
        }
    }

    /// Sets `last_insert_rowid()` and `changes()` to 0, as on a new connection.
    ///
    /// SQLite refuses all writes in a transaction that has met a damaged page. So this also reports
    /// damage that a command has ignored.
    fn reset_counters(&self) -> SqlResult {
        self.run(&format!("REPLACE INTO gate.{} VALUES (0)", self.tag), &[])?;
        self.run(&format!("DELETE FROM gate.{} WHERE id = 1", self.tag), &[]).map(drop)
    }

    fn run(&self, sql: &str, parameters: &[Value]) -> SqlResult<Vec<Vec<Value>>> {
        self.db.rows(&format!("/* {} */ {sql}", self.tag), parameters)
    }

    fn check_health(&self) -> SqlResult {
        self.failure.borrow().clone().map_or(Ok(()), Err)
    }

    fn is_rolled_back(&self) -> bool {
        self.guard.status().is_rolled_back
    }

    /// Returns the previous mode.
    fn set_mode(&self, mode: Mode) -> Mode {
        std::mem::replace(&mut self.guard.status().mode, mode)
    }
}

/// Returns `Err` for an error of the storage.
fn classify(
    result: SqlResult<Answer>,
    effects: &Effects,
    is_rolled_back: bool,
) -> SqlResult<Outcome> {
    let code = result.as_ref().err().map(SqlError::primary_code);
    let explains_rollback =
        matches!(code, Some(CONSTRAINT | TOOBIG | FULL)) && !effects.has_continued;

    Ok(match result {
        Err(error) if !error.is_deterministic() && code != Some(FULL) => return Err(error),
        _ if effects.has_max_rowid => Outcome::Rejected(SqlError::new(CONSTRAINT, MAX_ROWID)),
        // The command has ignored the cause. Its result may report writes that are undone, or
        // depend on where this replica's batch began.
        _ if is_rolled_back && !explains_rollback => {
            Outcome::Ambiguous(SqlError::new(ABORT, "a statement has rolled back the transaction"))
        }
        // An exhausted `AUTOINCREMENT` has the code of a full disk.
        Err(error) if code == Some(FULL) => Outcome::Ambiguous(error),
        Err(error) => Outcome::Rejected(match &effects.refusal {
            Some(refusal) => SqlError::new(AUTH, refusal),
            None => error,
        }),
        Ok(answer) => Outcome::Accepted(answer),
    })
}
