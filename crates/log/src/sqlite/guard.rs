//! The hooks of the connection. They refuse what is not replicated, such as `CREATE TEMP TABLE`,
//! and record what a command has done to the transaction.

use super::action::{Action, Verdict};
use super::cursors::{CursorUses, VirtualTables};
use super::drops::{Changes, DropWatch};
use super::error::{AUTH, SqlError};
use super::evidence::{Cascades, Stage, Statement};
use super::inputs::Inputs;
use super::rules::{Rules, Setting};
use super::stored_dates::{DateUses, StoredDates};
use super::text::{self, ImplicitJoin, is_among};
use crate::platform::environment::lock;
use std::sync::{Mutex, MutexGuard};

/// What the hooks share with the session.
#[derive(Debug, Default)]
pub struct Guard(Mutex<Status>);

/// Who uses the connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum Mode {
    #[default]
    Adapter,
    Commit,
    Command(Inputs),
    Read,
    /// The storage has failed, so the connection may lack applied commands.
    Closed,
}

#[derive(Debug, Default)]
pub(super) struct Status {
    pub(super) mode: Mode,
    /// SQLite itself reads `rootpage` to move pages.
    pub(super) has_auto_vacuum: bool,
    pub(super) virtual_tables: VirtualTables,
    pub(super) stored_dates: StoredDates,
    pub(super) is_rolled_back: bool,
    /// Of the current command.
    rules: Rules,
    setting: Setting,
    max_ticks: u64,
    pub(super) audit: Stage,
    pub(super) effects: Effects,
    read_ticks: u64,
    /// The last look has found that the caller of the read has given up.
    is_read_abandoned: bool,
    /// A read was interrupted since the last refresh.
    pub(super) has_interrupted_read: bool,
}

/// What the current command has done.
#[derive(Debug, Default)]
pub(super) struct Effects {
    /// It has begun a statement after a rollback.
    pub(super) has_continued: bool,
    pub(super) has_max_rowid: bool,
    /// It has compiled a pragma that takes effect at once, and so must not stay in the cache.
    pub(super) has_pragma: bool,
    pub(super) has_savepoint: bool,
    /// A trigger or a virtual table has executed a statement.
    pub(super) has_nested: bool,
    pub(super) has_altered: bool,
    pub(super) has_created_virtual_table: bool,
    /// It has sent a command to an FTS4 table, which keeps the effect in memory even if that fails.
    pub(super) has_configured: bool,
    pub(super) dropped: Vec<String>,
    pub(super) wants_vacuum: bool,
    pub(super) ticks: u64,
    /// How often it has called `random` or `randomblob`.
    pub(super) draws: u64,
    pub(super) dates: DateUses,
    /// The setting in which it has to be executed anew. What it does afterwards is void.
    pub(super) needs: Option<Setting>,
    /// The reason for its first refused action or function call.
    pub(super) refusal: Option<String>,
    /// What it has executed although the result can differ between replicas.
    local_result: Option<String>,
    cursors: CursorUses,
    drops: DropWatch,
    pub(super) cascades: Cascades,
    /// Only while its audit is [recording](Stage::Recording).
    pub(super) statements: Vec<Statement>,
}

impl Effects {
    pub(super) fn needs_audit(&self, rules: Rules) -> bool {
        self.cursors.needs_audit() || !rules.is_observed() && !self.cascades.is_empty()
    }

    /// Why the command is rejected whatever it has returned. The authorizer could not refuse this.
    pub(super) fn violation(&self) -> Option<SqlError> {
        let cursor = self.cursors.unexplained().map(|table| {
            format!("outside MATCH and functions such as bm25, the hidden column {table}")
        });
        match cursor.or_else(|| self.local_result.clone()) {
            Some(what) => Some(SqlError::new(AUTH, format!("{what} differs between replicas"))),
            None => self.drops.finding(),
        }
    }
}

/// A void execution may go on for so long. A short one then ends without an error, which a program
/// might not expect of its `CREATE TABLE`.
const VOID_TICKS: u64 = 10_000;
/// A look at the caller of a read takes a lock and reads the clock.
const TICKS_PER_LOOK: u64 = 64;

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
        let mut status = self.status();
        status.effects.has_continued |= status.is_rolled_back;

        let is_interrupted = status.is_interrupted();
        match status.mode {
            Mode::Adapter | Mode::Commit => Verdict::Allow,
            // Short statements in a loop of the program would never reach the progress handler.
            _ if is_interrupted => Verdict::Deny,
            Mode::Command(_) | Mode::Read if !status.is_rolled_back => {
                let verdict = status.judge(action, database.unwrap_or("main"));
                if verdict.is_ok() && status.mode != Mode::Read {
                    status.record(action);
                }
                verdict.unwrap_or_else(|refusal| {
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

    /// A statement begins. SQLite marks a nested one as a comment. Returns whether statements
    /// are being recorded.
    pub fn on_statement(&self, sql: &str) -> bool {
        let mut status = self.status();
        status.effects.has_continued |= status.is_rolled_back;
        status.effects.has_nested |= matches!(sql.as_bytes(), [b'-', b'-', ..]);
        status.tick();
        if let Mode::Command(_) = status.mode {
            status.inspect(sql);
        }
        status.audit == Stage::Recording && !status.is_interrupted()
    }

    /// The command itself begins a statement. `expanded` has the values of its parameters.
    pub fn record_statement(&self, sql: &str, expanded: Option<String>) {
        let Effects { statements, draws, .. } = &mut self.status().effects;
        statements.push(Statement::new(sql, expanded.as_deref().unwrap_or(sql), *draws));
    }

    /// A statement has ended without a step of the virtual machine.
    pub fn on_idle_statement(&self, sql: &str) {
        let mut status = self.status();
        if status.is_stamped_command() && text::begins_with(sql, &["explain"]) {
            status.effects.local_result.get_or_insert_with(|| "the result of EXPLAIN".into());
        }
    }

    /// In a watched command, this statement or one of its subprograms starts.
    pub fn on_start(&self, sql: &str, changes: fn() -> Changes) {
        self.status().effects.drops.on_start(sql, changes);
    }

    /// In a watched command, a row with a rowid is inserted, updated or deleted.
    pub fn on_change(&self, table: &str) {
        self.status().effects.drops.on_change(table);
    }

    /// In a watched command, this statement has ended.
    pub fn on_end(&self, sql: &str, changes: fn() -> Changes) {
        let Effects { drops, dropped, cascades, .. } = &mut self.status().effects;
        drops.on_end(sql, changes, dropped, cascades);
    }

    /// The progress handler. Returns whether to interrupt the statement.
    pub fn on_tick(&self) -> bool {
        let mut status = self.status();
        status.tick();
        status.is_interrupted()
    }

    /// A row is inserted or updated.
    pub fn on_write(&self, table: &str, rowid: i64) {
        let Status { stored_dates, effects, .. } = &mut *self.status();
        effects.has_max_rowid |= rowid == i64::MAX;
        stored_dates.on_write(table, rowid, &mut effects.dates);
    }

    pub(super) fn begin_command(&self, inputs: Inputs, rules: Rules, setting: Setting, ticks: u64) {
        let mut status = self.status();
        status.mode = Mode::Command(inputs);
        status.rules = rules;
        status.setting = setting;
        status.max_ticks = ticks;
        status.effects = Effects::default();
    }

    pub(super) fn end_command(&self) -> Effects {
        let mut status = self.status();
        status.mode = Mode::Adapter;
        status.audit = Stage::Done;
        std::mem::take(&mut status.effects)
    }

    /// It must be released before the next call of SQLite.
    pub(super) fn status(&self) -> MutexGuard<'_, Status> {
        lock(&self.0)
    }
}

impl Status {
    fn is_stamped_command(&self) -> bool {
        matches!(self.mode, Mode::Command(_)) && self.rules.is_stamped()
    }

    /// Records what only the text of a command's statement shows.
    fn inspect(&mut self, sql: &str) {
        // A statement of a trigger is reported as a comment.
        let texts = [Some(sql), sql.strip_prefix("--")];
        self.effects.has_configured |= self.virtual_tables.fts4.iter().any(|table| {
            texts.iter().flatten().any(|statement| text::is_command_to(statement, table))
        });
        if !self.rules.is_stamped() {
            return;
        }

        self.effects.cursors.on_statement(sql);
        self.effects.cascades.on_statement(sql);
        if let Some(join) = ImplicitJoin::find(sql)
            && let Some(table) = join.tables.iter().find(|table| self.is_local_in(&join, table))
        {
            let what = format!("with USING or NATURAL, a join of {table}");
            self.effects.local_result.get_or_insert(what);
        }
    }

    /// Whether the join may compare a column of the table that the authorizer would guard.
    fn is_local_in(&self, join: &ImplicitJoin, table: &str) -> bool {
        if is_among(table, &["sqlite_master", "sqlite_schema"]) {
            return join.is_natural || is_among("rootpage", &join.columns);
        }
        is_among(table, &LOG_TABLES)
            || is_among(table, &LOCAL_TABLES)
            || is_among(table, &self.virtual_tables.fts5) && is_among(table, &join.columns)
    }

    fn tick(&mut self) {
        match self.mode {
            Mode::Command(_) => self.effects.ticks += 1,
            Mode::Read => {
                self.read_ticks += 1;
                if self.read_ticks.is_multiple_of(TICKS_PER_LOOK) {
                    self.is_read_abandoned = crate::is_read_abandoned();
                }
            }
            _ => {}
        }
    }

    fn is_interrupted(&mut self) -> bool {
        match self.mode {
            Mode::Command(_) => self.effects.ticks > self.max_ticks,
            Mode::Read => {
                // The next read may have begun.
                self.is_read_abandoned = self.is_read_abandoned && crate::is_read_abandoned();
                self.has_interrupted_read |= self.is_read_abandoned;
                self.is_read_abandoned
            }
            _ => false,
        }
    }

    /// Only the first need counts, because a void execution can differ between replicas.
    fn require(&mut self, setting: Setting) {
        if self.setting < setting && self.effects.needs.is_none() {
            self.effects.needs = Some(setting);
            self.max_ticks = self.max_ticks.min(self.effects.ticks + VOID_TICKS);
        }
    }

    /// Records an action that a command may take.
    fn record(&mut self, action: Action<'_>) {
        if self.rules.is_stamped() {
            self.effects.cascades.on_action(action);
            self.effects.cursors.on_action(action, &mut self.virtual_tables);
            // Then all replicas compile the same statements, and none of them stays in the cache.
            if self.effects.cursors.unexplained().is_some() {
                self.require(Setting::Fresh);
            }
        }

        match action {
            Action::Savepoint => return self.effects.has_savepoint = true,
            // Undoing any statement aborts the scan if the batch has written to the full-text table.
            Action::Read(table, _) if is_among(table, &self.virtual_tables.vocabularies) => {
                return self.require(Setting::Fresh);
            }
            Action::Alter(_) => self.effects.has_altered = true,
            Action::Drop(table) => self.effects.dropped.push(table.into()),
            Action::UseModule(..) => self.effects.has_created_virtual_table = true,
            // A new table or view is complete when SQLite updates its row.
            Action::Redefine(_) | Action::Update("sqlite_master") => {}
            _ => return,
        }
        self.require(Setting::Migration);
    }

    /// `PRAGMA query_only` keeps reads from writing.
    fn judge(&mut self, action: Action<'_>, database: &str) -> Result<Verdict, String> {
        use Action::{Alter, Delete, Drop, Read, Redefine, Update, Write};

        let is_command = self.mode != Mode::Read;
        match action {
            // `ALTER TABLE` rewrites the temporary schema too, which is empty.
            Read("sqlite_temp_master", _) | Update("sqlite_temp_master") => Ok(Verdict::Allow),
            _ if !is_among(database, &["main"]) => {
                Err("temporary objects and attached databases are not replicated".into())
            }
            Read(table, _)
            | Update(table)
            | Delete(table)
            | Write(table)
            | Alter(table)
            | Drop(table)
            | Redefine(table)
                if is_command && is_among(table, &LOG_TABLES) =>
            {
                Err(format!("the table {table} belongs to the log"))
            }
            Read(table, _) | Write(table) | Alter(table) | Drop(table) | Redefine(table)
                if is_command && is_among(table, &LOCAL_TABLES) =>
            {
                Err(format!("the built-in table {table} differs between replicas"))
            }
            Update(table) | Write(table) | Alter(table) | Drop(table) | Redefine(table)
                if is_among(table, &STATISTICS) =>
            {
                Err("with the statistics of ANALYZE, replicas may plan differently".into())
            }
            Read("sqlite_master", "rootpage") if is_command && !self.has_auto_vacuum => {
                Ok(Verdict::Ignore)
            }
            Action::Compute | Read(..) | Update(_) | Delete(_) | Write(_) => Ok(Verdict::Allow),
            Action::Call(_) | Alter(_) | Drop(_) | Redefine(_) => Ok(Verdict::Allow),
            Action::UseModule(module, _) if is_among(module, &MODULES) => Ok(Verdict::Allow),
            Action::UseModule(module, _) => Err(format!("the module {module} is not replicated")),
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
        let is_stamped = is_command && self.rules.is_stamped();
        match (name.to_ascii_lowercase().as_str(), argument) {
            // FTS5 looks for other writers with it, and there are none.
            ("data_version", _) => return Ok(Verdict::Ignore),
            ("defer_foreign_keys", _) if is_command => self.effects.has_pragma = true,
            ("legacy_alter_table", _) if is_stamped => self.effects.has_pragma = true,
            // `fts5vocab` asks for it.
            ("encoding", None) if is_stamped || !is_command => {}
            // SQLite ignores a pragma that it does not know.
            ("heardof_vacuum", None) if is_stamped => {
                self.effects.has_pragma = true;
                self.effects.wants_vacuum = true;
            }
            // In a transaction the pragma itself does nothing.
            ("foreign_keys", Some(value))
                if is_stamped && is_among(value, &["0", "off", "false", "no"]) =>
            {
                self.require(Setting::Rebuild);
            }
            // The order of its result is equal on fresh connections.
            ("foreign_key_check", None) if is_stamped => self.require(Setting::Migration),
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
