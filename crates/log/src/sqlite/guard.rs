//! The hooks of the connection. They refuse what is not replicated, such as `CREATE TEMP TABLE`,
//! and record what a command has done to the transaction.

use crate::environment::lock;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

/// What the hooks share with the session.
#[derive(Debug, Default)]
pub struct Guard(Mutex<Status>);

/// What a statement wants to do, with the name of its table.
#[derive(Clone, Copy, Debug)]
pub enum Action<'a> {
    /// It changes no row and names no table.
    Compute,
    /// It reads this column.
    Read(&'a str, &'a str),
    /// It changes rows.
    Update(&'a str),
    /// It deletes rows.
    Delete(&'a str),
    /// It inserts rows or changes the schema.
    Write(&'a str),
    /// It creates a virtual table of this module.
    UseModule(&'a str),
    /// A pragma with its argument.
    Pragma(&'a str, Option<&'a str>),
    /// `SAVEPOINT`, `RELEASE` or `ROLLBACK TO`.
    Savepoint,
    /// `BEGIN`, `COMMIT` or `ROLLBACK`.
    Transaction,
    /// Anything else, which includes what a later SQLite adds.
    Other,
}

/// The answer to an [`Action`].
#[derive(Clone, Copy, Debug)]
pub enum Verdict {
    /// The action takes place.
    Allow,
    /// A column is `NULL`, and a pragma does nothing.
    Ignore,
    /// The statement fails.
    Deny,
}

/// Who uses the connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum Mode {
    #[default]
    Adapter,
    Commit,
    /// With the time of its entry.
    Command(Duration),
    Read,
    /// The storage has failed, so the connection may lack applied commands.
    Closed,
}

#[derive(Debug, Default)]
pub(super) struct Status {
    pub(super) mode: Mode,
    /// SQLite itself reads `rootpage` to move pages.
    pub(super) has_auto_vacuum: bool,
    pub(super) is_rolled_back: bool,
    pub(super) effects: Effects,
}

/// What the current command has done.
#[derive(Debug, Default)]
pub(super) struct Effects {
    /// It has begun a statement after a rollback.
    pub(super) has_continued: bool,
    pub(super) has_max_rowid: bool,
    pub(super) defers_keys: bool,
    /// The reason for its first refused action or function call.
    pub(super) refusal: Option<String>,
}

pub(super) const LOG_TABLES: [&str; 2] = ["log_index", "log_records"];
/// These describe the file or the connection.
const LOCAL_TABLES: [&str; 6] =
    ["bytecode", "dbstat", "sqlite_dbpage", "sqlite_memstat", "sqlite_stmt", "tables_used"];
/// A connection plans with the statistics that it has loaded, even if they were rolled back.
pub(super) const STATISTICS: [&str; 2] = ["sqlite_stat1", "sqlite_stat4"];
const MODULES: [&str; 6] = ["fts3", "fts4", "fts5", "fts5vocab", "rtree", "rtree_i32"];
/// The argument of these pragmas is the object that they describe.
const DESCRIBING_PRAGMAS: [&str; 8] = [
    "foreign_key_check",
    "foreign_key_list",
    "index_info",
    "index_list",
    "index_xinfo",
    "quick_check",
    "table_info",
    "table_xinfo",
];
/// The transaction stores these.
pub(super) const STORED_PRAGMAS: [&str; 2] = ["application_id", "user_version"];
/// These change nothing, but their results differ between replicas.
const LOCAL_PRAGMAS: [&str; 4] = ["freelist_count", "integrity_check", "page_count", "table_list"];

impl Guard {
    /// The authorizer, which SQLite calls while it compiles a statement.
    pub fn authorize(&self, action: Action<'_>, database: Option<&str>) -> Verdict {
        self.on_statement();

        let mut status = self.status();
        match status.mode {
            Mode::Adapter | Mode::Commit => Verdict::Allow,
            Mode::Command(_) | Mode::Read if !status.is_rolled_back => {
                status.judge(action, database.unwrap_or("main")).unwrap_or_else(|refusal| {
                    status.effects.refusal.get_or_insert(refusal);
                    Verdict::Deny
                })
            }
            _ => Verdict::Deny,
        }
    }

    /// After a rollback, a cached statement would commit on its own.
    pub fn allows_commit(&self) -> bool {
        self.status().mode == Mode::Commit
    }

    /// SQLite has rolled back the whole transaction.
    pub fn on_rollback(&self) {
        self.status().is_rolled_back = true;
    }

    /// A statement begins.
    pub fn on_statement(&self) {
        let mut status = self.status();
        status.effects.has_continued |= status.is_rolled_back;
    }

    /// A row is inserted or updated.
    pub fn on_write(&self, rowid: i64) {
        if rowid == i64::MAX {
            self.status().effects.has_max_rowid = true;
        }
    }

    /// It must be released before the next call of SQLite.
    pub(super) fn status(&self) -> MutexGuard<'_, Status> {
        lock(&self.0)
    }
}

pub(super) fn is_among(name: &str, names: &[&str]) -> bool {
    names.iter().any(|each| each.eq_ignore_ascii_case(name))
}

impl Status {
    /// `PRAGMA query_only` keeps reads from writing.
    fn judge(&mut self, action: Action<'_>, database: &str) -> Result<Verdict, String> {
        use Action::{Delete, Read, Update, Write};

        let is_command = self.mode != Mode::Read;
        match action {
            // `ALTER TABLE` rewrites the temporary schema too, which is empty.
            Read("sqlite_temp_master", _) | Update("sqlite_temp_master") => Ok(Verdict::Allow),
            _ if !is_among(database, &["main"]) => {
                Err("temporary objects and attached databases are not replicated".into())
            }
            Read(table, _) | Update(table) | Delete(table) | Write(table)
                if is_command && is_among(table, &LOG_TABLES) =>
            {
                Err(format!("the table {table} belongs to the log"))
            }
            Read(table, _) | Write(table) if is_command && is_among(table, &LOCAL_TABLES) => {
                Err(format!("the built-in table {table} differs between replicas"))
            }
            Update(table) | Write(table) if is_among(table, &STATISTICS) => {
                Err("with the statistics of ANALYZE, replicas may plan differently".into())
            }
            Read("sqlite_master", "rootpage") if is_command && !self.has_auto_vacuum => {
                Ok(Verdict::Ignore)
            }
            Action::Compute | Read(..) | Update(_) | Delete(_) | Write(_) => Ok(Verdict::Allow),
            Action::UseModule(module) if is_among(module, &MODULES) => Ok(Verdict::Allow),
            Action::UseModule(module) => Err(format!("the module {module} is not replicated")),
            Action::Pragma(name, argument) => self.judge_pragma(name, argument, is_command),
            Action::Savepoint if is_command => Ok(Verdict::Allow),
            Action::Savepoint | Action::Transaction => {
                Err("a command is one transaction already; use SAVEPOINT for a part of it".into())
            }
            Action::Other => {
                Err("ATTACH, DETACH, ANALYZE and temporary objects are not replicated".into())
            }
        }
    }

    fn judge_pragma(
        &mut self,
        name: &str,
        argument: Option<&str>,
        is_command: bool,
    ) -> Result<Verdict, String> {
        match (name.to_ascii_lowercase().as_str(), argument) {
            // FTS5 looks for other writers with it, and there are none.
            ("data_version", _) => return Ok(Verdict::Ignore),
            ("defer_foreign_keys", _) if is_command => self.effects.defers_keys = true,
            ("page_size" | "foreign_keys", None) => {}
            ("foreign_keys", Some(value)) if is_among(value, &["1", "on", "true", "yes"]) => {}
            // Without a table, the order of the result is that of a hash table.
            _ if is_among(name, &DESCRIBING_PRAGMAS) && (argument.is_some() || !is_command) => {}
            _ if is_among(name, &STORED_PRAGMAS) => {}
            _ if is_among(name, &LOCAL_PRAGMAS) && !is_command => {}
            _ => return Err(format!("PRAGMA {name} is not replicated")),
        }
        Ok(Verdict::Allow)
    }
}
