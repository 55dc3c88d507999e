//! The connection that commands and reads share, and how it forgets its past.
//!
//! Reads have to see the open batch, so they cannot have a connection of their own. What one user
//! leaves behind must not reach a command, because it differs between replicas:
//!
//! | what remains | is dropped |
//! |---|---|
//! | cached statements of reads | before the next command |
//! | statements with outdated columns; the loaded schema | before and after a migration |
//! | SQLite's note of a changed schema, with which `ROLLBACK TO` aborts queries | the same |
//! | the settings that a virtual table has in memory | after a rejection, rollback or FTS4 command |
//! | the open blob of an R-tree, which is a running statement | before a step that allows none |
//! | `last_insert_rowid()`, `changes()`, pragmas | after each command |

use super::audit::Subject;
use super::binding::{Handle, Open, SqlResult, Value, quote};
use super::cursors::VirtualTables;
use super::error::tolerate;
use super::evidence::Cascades;
use super::functions::{Clock, Functions};
use super::guard::{Guard, Mode};
use super::inputs::Inputs;
use super::stored_dates::StoredDates;
use std::cell::{Cell, RefCell};
use std::sync::Arc;

const VIRTUAL_TABLES: &str = "SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage = 0";
const DEFINITIONS: &str = "
    SELECT tbl_name, sql FROM sqlite_schema
    WHERE type IN ('table', 'index') AND rootpage AND sql NOT NULL";
const VOCABULARIES: &str = "
    SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage = 0 AND sql LIKE '%fts5vocab%'";
/// The virtual tables that have a shadow table with this suffix.
const WITH_SHADOW: &str = "
    SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage = 0
        AND lower(name || ?) IN (SELECT lower(name) FROM sqlite_schema)";
/// The tables of FTS3 and FTS4 that may have the option `automerge`.
const MERGING_TABLES: &str = "
    SELECT name FROM sqlite_schema AS it WHERE type = 'table' AND rootpage = 0 AND 2 =
        (SELECT count(*) FROM sqlite_schema
        WHERE type = 'table' AND name IN (it.name || '_segdir', it.name || '_stat'))";

pub(super) struct Connection {
    pub(super) db: Box<dyn Handle>,
    pub(super) guard: Arc<Guard>,
    /// A name that no command knows. It is in the text of the adapter's cached statements, because
    /// a command that found one in the cache would bypass the authorizer.
    pub(super) tag: String,
    /// The statements of `reset_counters`, with the tag.
    resets: [String; 2],
    functions: Functions,
    clock: Cell<Clock>,
    has_virtual_tables: Cell<bool>,
    merging_tables: RefCell<Vec<String>>,
}

impl Connection {
    /// `db` has the table `gate.TAG`.
    pub(super) fn new(open: Open, mut db: Box<dyn Handle>, tag: String) -> SqlResult<Connection> {
        let guard = Arc::new(Guard::default());
        guard.status().has_auto_vacuum = db.value("PRAGMA auto_vacuum", &[])?.unsigned() != 0;

        let functions = Functions::replace(open, &*db, &guard)?;
        db.guard(&guard)?;
        let connection = Connection {
            db,
            guard,
            resets: [
                format!("REPLACE INTO gate.{tag} VALUES (0)"),
                format!("DELETE FROM gate.{tag} WHERE id = 1"),
            ],
            tag,
            functions,
            clock: Cell::new(Clock::Volatile),
            has_virtual_tables: Cell::new(false),
            merging_tables: RefCell::default(),
        };
        connection.load()?;
        Ok(connection)
    }

    /// Executes a cached statement of the adapter.
    pub(super) fn run(&self, sql: &str, parameters: &[Value]) -> SqlResult<Vec<Vec<Value>>> {
        self.db.rows(&["/* ", &self.tag, " */ ", sql].concat(), parameters)
    }

    pub(super) fn set_clock(&self, clock: Clock) -> SqlResult {
        if self.clock.get() == clock {
            return Ok(());
        }

        self.close_blobs()?;
        self.functions.set_clock(&*self.db, clock)?;
        self.clock.set(clock);

        // The clock also changes with the rules, under which cached statements were authorized.
        self.db.forget_statements();
        Ok(())
    }

    /// A virtual table may keep a blob open until the next savepoint, even if it has left the
    /// schema. Meanwhile SQLite replaces no function, and may postpone a reset of the schema.
    fn close_blobs(&self) -> SqlResult {
        if self.db.is_in_transaction() {
            self.db.script("SAVEPOINT blobs; RELEASE blobs")?;
        }
        Ok(())
    }

    pub(super) fn has_virtual_tables(&self) -> bool {
        self.has_virtual_tables.get()
    }

    /// Sets `last_insert_rowid()` and `changes()` to 0, as on a new connection.
    ///
    /// SQLite refuses all writes in a transaction that has met a damaged page. So this also reports
    /// damage that a command has ignored.
    pub(super) fn reset_counters(&self) -> SqlResult {
        self.resets.iter().try_for_each(|sql| self.db.rows(sql, &[]).map(drop))
    }

    /// Makes the connection like a new one, except that its transaction stays open.
    pub(super) fn refresh(&self) -> SqlResult {
        self.stop_merges()?;
        self.close_blobs()?;
        self.db.script("PRAGMA writable_schema = RESET")?;
        self.load()?;
        self.reset_counters()
    }

    /// FTS4 merges in proportion to what it has written since it has joined the transaction, so a
    /// table with `automerge` has to join it anew for each command.
    pub(super) fn has_automerge(&self) -> SqlResult<bool> {
        for table in self.merging_tables.borrow().iter() {
            let options = quote(&format!("{table}_stat"));
            let sql = format!("SELECT 1 FROM {options} WHERE id = 2 AND value");
            if tolerate(self.run(&sql, &[]))?.is_some_and(|rows| !rows.is_empty()) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// A disconnected virtual table stays in the transaction, and would go on merging, even after
    /// its table is dropped. It keeps this option in memory, although the statement is undone.
    fn stop_merges(&self) -> SqlResult {
        for table in self.names(MERGING_TABLES)?.iter().map(|name| quote(name)) {
            self.db.script("SAVEPOINT merges")?;
            tolerate(
                self.db.script(&format!("INSERT INTO {table} ({table}) VALUES ('automerge=0')")),
            )?;
            self.db.script("ROLLBACK TO merges; RELEASE merges")?;
        }
        Ok(())
    }

    /// Loads the schema and connects the virtual tables. Otherwise the first command to need them
    /// would do that, with its own authorizer and on its own count of steps. Valid SQL can leave a
    /// virtual table unusable, for example by dropping its content table.
    fn load(&self) -> SqlResult {
        let virtual_tables = self.names(VIRTUAL_TABLES)?;
        for table in &virtual_tables {
            tolerate(self.db.script(&format!("SELECT 1 FROM {} WHERE 0", quote(table))))?;
        }

        self.has_virtual_tables.set(!virtual_tables.is_empty());
        let virtual_tables = VirtualTables {
            all: virtual_tables,
            fts4: self.names(&WITH_SHADOW.replace('?', "'_segdir'"))?,
            fts5: self.fts5_tables()?,
            vocabularies: self.names(VOCABULARIES)?,
        };
        self.guard.status().virtual_tables = virtual_tables;

        let definitions = self.run(DEFINITIONS, &[])?;
        let definitions =
            definitions.iter().map(|row| (row[0].text().into(), row[1].text().into()));
        self.guard.status().stored_dates = StoredDates::of(definitions);

        self.merging_tables.replace(self.names(MERGING_TABLES)?);
        self.db.forget_statements();
        Ok(())
    }

    fn fts5_tables(&self) -> SqlResult<Vec<String>> {
        self.names(&WITH_SHADOW.replace('?', "'_idx'"))
    }

    fn names(&self, sql: &str) -> SqlResult<Vec<String>> {
        Ok(self.run(sql, &[])?.iter().map(|row| row[0].text().into()).collect())
    }
}

/// Lets the adapter execute statements in the place of a command with these inputs, which has begun.
pub(super) struct Proxy<'a>(pub(super) &'a Connection, pub(super) Inputs);

impl Subject for Proxy<'_> {
    fn as_command(&self, sql: &str) -> (SqlResult, Cascades) {
        let Proxy(connection, inputs) = self;
        connection.guard.status().mode = Mode::Command(*inputs);
        let result = connection.db.query_once(sql, &mut |_| Ok(()));

        let mut status = connection.guard.status();
        status.mode = Mode::Adapter;
        (result, std::mem::take(&mut status.effects.cascades))
    }

    fn seek_draw(&self, draws: u64) {
        self.0.guard.status().effects.draws = draws;
    }

    fn as_adapter(&self) -> &dyn Handle {
        &*self.0.db
    }

    fn tag(&self) -> &str {
        &self.0.tag
    }

    fn fts5_tables(&self) -> SqlResult<Vec<String>> {
        self.0.fts5_tables()
    }
}
