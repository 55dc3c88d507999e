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
//!
//! Nobody knows what a command does before it runs. If it changes the schema or takes long, it is
//! undone and executed anew in another [`Setting`]. The same holds if it needs an [`Audit`].

use super::audit::{Audit, Doubt, Subject, shown_cursor};
use super::binding::{Access, Handle, Open, SqlError, SqlResult, Value, WATCHED};
use super::connection::{Connection, Proxy};
use super::defaults::Defaults;
use super::error::{ABORT, AUTH, BUSY, CONSTRAINT, CORRUPT, FULL, INTERRUPT, NOMEM, TOOBIG};
use super::error::{Cause, Rejection};
use super::evidence::{NO_CURSOR, Recording, Reply, Stage, Statement};
use super::functions::Clock;
use super::guard::{Effects, Mode};
use super::inputs::Inputs;
use super::integrity;
use super::migration::Survey;
use super::rules::{Rules, Setting};
use super::temporary::TemporaryFiles;
use crate::Commit;
use std::cell::{Cell, RefCell};
use std::hash::{BuildHasher, RandomState};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// `FULL` makes each commit durable. The log commits about ten times a second, so that costs
/// little. On macOS a sync reaches the disk only with `fullfsync`.
const SETUP: &str = "
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = FULL;
    PRAGMA fullfsync = ON;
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

/// SQLite reports a single allocation above 2 GiB as a lack of memory. A machine that can reserve
/// this much has had no real one.
const SPARE_MEMORY_BYTES: u64 = 4 << 30;

const NO_VACUUM: &str = "cannot VACUUM from within a transaction";
const MAX_ROWID: &str =
    "the largest rowid is not allowed, because SQLite chooses the next ones at random";

type Answer = Box<dyn Reply>;
type Execute = Box<dyn Fn(&dyn Handle) -> SqlResult<Answer> + Send>;

pub(super) struct Session {
    connection: Connection,
    /// Holds the read lock on the gate while a batch is open.
    gatekeeper: Box<dyn Handle>,
    /// `None` if temporary data stays in memory.
    temporary_files: Option<TemporaryFiles>,
    open: Open,
    path: PathBuf,
    /// No command can come from the earlier example any more.
    is_upgraded: bool,
    /// The accepted commands of the open batch.
    batch: Vec<Command>,
    /// How many executions of them were repetitions.
    repetitions: Cell<usize>,
    /// One of them has `PRAGMA heardof_vacuum`.
    wants_vacuum: Cell<bool>,
    /// The connection needs a refresh before the next command.
    is_outdated: Cell<bool>,
    /// The cached statements come from commands whose rules have an audit.
    is_cache_audited: Cell<bool>,
    /// After an error of the storage, nothing is read or committed.
    failure: RefCell<Option<SqlError>>,
}

struct Command {
    inputs: Inputs,
    rules: Rules,
    setting: Setting,
    audit: Stage,
    /// Its outcome is known, so its work is not limited again.
    is_accepted: bool,
    execute: Execute,
}

enum Outcome {
    Accepted(Answer),
    Rejected(SqlError),
    /// The command or the machine may be the cause.
    Ambiguous(SqlError),
    /// It has to be executed anew in this setting.
    Void(Setting),
    /// It needs an audit. The statements are missing unless they were recorded.
    Suspected(Recording),
}

impl Session {
    pub(super) fn open(open: Open, path: &Path, is_upgraded: bool) -> SqlResult<Session> {
        let tag = format!("heardof_{:x}", RandomState::new().hash_one(path));
        let gate = format!("file:/{tag}?vfs=memdb");
        let gatekeeper = open(gate.as_ref(), Access::Write)?;
        gatekeeper.script(&format!("CREATE TABLE {tag} (id INTEGER PRIMARY KEY)"))?;

        let db = open(path, Access::Write)?;
        db.script(SETUP)?;
        db.script(&format!("ATTACH '{gate}' AS gate"))?;

        let directory = path.parent().expect("the database is in its directory");
        let session = Session {
            connection: Connection::new(open, db, tag)?,
            gatekeeper,
            temporary_files: TemporaryFiles::open(open, directory)?,
            open,
            path: path.into(),
            is_upgraded,
            batch: vec![],
            repetitions: Cell::new(0),
            wants_vacuum: Cell::new(false),
            is_outdated: Cell::new(false),
            is_cache_audited: Cell::new(false),
            failure: RefCell::default(),
        };
        session.allow_writes_to_disk(true)?;
        Ok(session)
    }

    /// Executes the schema if the database is new. At every start, it would bring back on one
    /// replica what a command has dropped.
    pub(super) fn create(
        &mut self,
        schema: &'static str,
        allows_failing_defaults: bool,
    ) -> SqlResult {
        self.begin()?;
        self.db().script(CREATE_LOG_TABLES)?;

        if self.run(IS_NEW, &[])? == [[Value::Integer(1)]] {
            let command = Command {
                inputs: Inputs { time: Duration::ZERO, seed: None },
                rules: Rules::Unstamped,
                setting: Setting::Migration,
                audit: Stage::Done,
                is_accepted: false,
                execute: Box::new(move |db| db.script(schema).map(|()| Box::new(()) as _)),
            };
            self.require_acceptance(&command, "cannot create the schema")?;

            if !allows_failing_defaults {
                let inputs = Inputs { seed: Some([0, 0]), ..command.inputs };
                self.check_defaults(&Command { inputs, ..command }, &Defaults::of(self.db())?)
                    .map_err(|error| {
                        let hint =
                            "If a cluster has this schema, set Tables::ALLOWS_FAILING_DEFAULTS";
                        let message =
                            format!("cannot create the schema: {}. {hint}", error.message);
                        SqlError::new(error.code, message)
                    })?;
            }
        }
        self.end()
    }

    pub(super) fn apply(
        &mut self,
        inputs: Inputs,
        rules: Rules,
        execute: Execute,
    ) -> SqlResult<Result<Answer, Rejection>> {
        let audit = if rules.is_audited() { Stage::Unsuspected } else { Stage::Done };
        let mut command =
            Command { inputs, rules, setting: Setting::Usual, audit, is_accepted: false, execute };
        let result = self.operate(|| {
            let mut shown = vec![];
            loop {
                self.begin()?;
                match self.attempt(&command)? {
                    Outcome::Accepted(answer) => return Ok(Ok(answer)),
                    Outcome::Rejected(error) => return Ok(Err(error)),
                    Outcome::Ambiguous(error) => return self.confirm(&mut command, error).map(Err),
                    Outcome::Void(setting) => command.setting = setting,
                    Outcome::Suspected(_) if command.audit == Stage::Unsuspected => {
                        command.audit = Stage::Recording;
                        command.setting = command.setting.max(Setting::Fresh);
                    }
                    // A second execution tells whether the numbers come from SQLite.
                    Outcome::Suspected(it)
                        if rules.is_observed() && it.cursor_numbers() != shown =>
                    {
                        if !shown.is_empty() {
                            return Ok(Err(shown_cursor()));
                        }
                        shown = it.cursor_numbers();
                    }
                    Outcome::Suspected(it) => match self.audit(&command, &it.statements)? {
                        Some(finding) => return Ok(Err(finding)),
                        None => command.audit = Stage::Done,
                    },
                }
            }
        })?;

        if result.is_ok() {
            self.batch.push(Command { is_accepted: true, audit: Stage::Done, ..command });
        }
        Ok(result.map_err(|mut error| {
            if rules.is_stamped() && error.message == NO_VACUUM {
                error.message += "; use PRAGMA heardof_vacuum";
            }
            let has_number = error.message.ends_with(|it: char| it.is_ascii_digit());
            if rules.is_stamped()
                && error.message.starts_with(NO_CURSOR)
                && (has_number || !rules.is_audited())
            {
                error.message.truncate(NO_CURSOR.len());
            }
            error.into_rejection()
        }))
    }

    pub(super) fn commit(&mut self, commit: &Commit) -> SqlResult {
        self.operate(|| {
            self.begin()?;

            // A command may have declared a foreign key to these tables.
            self.db().enforce_foreign_keys(false)?;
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
            self.db().enforce_foreign_keys(true)?;

            self.end()
        })?;

        self.batch.clear();
        self.repetitions.set(0);
        self.wants_vacuum.set(false);
        Ok(())
    }

    pub(super) fn is_batch_full(&self) -> bool {
        self.repetitions.get() >= MAX_REPETITIONS || self.wants_vacuum()
    }

    pub(super) fn wants_vacuum(&self) -> bool {
        self.wants_vacuum.get()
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
        if is_rolled_back || self.connection.guard.status().mode != Mode::Read {
            let restored = self.operate(|| {
                if is_rolled_back {
                    self.begin()?;
                }
                self.connection.set_clock(Clock::Constant)
            });

            // The pragma expires the statements of virtual tables, which are authorized again.
            self.set_mode(Mode::Adapter);
            self.db().script("PRAGMA query_only = ON").expect("this pragma only sets a flag");
            self.db().forget_statements();
            self.set_mode(if restored.is_ok() { Mode::Read } else { Mode::Closed });
        }
        self.db()
    }

    /// Makes the connection writable for some work, and remembers an error or a panic.
    fn operate<T>(&self, work: impl FnOnce() -> SqlResult<T>) -> SqlResult<T> {
        self.check_health()?;
        self.failure.replace(Some(SqlError::new(INTERRUPT, "an earlier operation has failed")));

        if self.set_mode(Mode::Adapter) == Mode::Read {
            self.db().script("PRAGMA query_only = OFF")?;
            self.db().forget_statements();
            if std::mem::take(&mut self.connection.guard.status().has_interrupted_read) {
                self.is_outdated.set(true);
            }
        }
        let result = work();

        self.failure.replace(result.as_ref().err().cloned());
        result
    }

    /// Ensures that a transaction is open and has the effects of the batch.
    fn begin(&self) -> SqlResult {
        if self.db().is_in_transaction() && !self.is_rolled_back() {
            return Ok(());
        }

        self.roll_back()?;
        self.claim_temporary_files()?;
        if !self.gatekeeper.is_in_transaction() {
            self.gatekeeper.script("BEGIN; SELECT count(*) FROM sqlite_schema")?;
        }
        self.db().script(BEGIN)?;

        let was_rolled_back = std::mem::take(&mut self.connection.guard.status().is_rolled_back);
        let has_migration = self.batch.iter().any(|it| it.setting >= Setting::Migration);
        if self.is_outdated.get()
            || was_rolled_back && (has_migration || self.connection.has_virtual_tables())
        {
            self.refresh()?;
        }
        self.connection.reset_counters()?;

        self.repetitions.update(|count| count + self.batch.len());
        let context = "an accepted command cannot be repeated";
        self.batch.iter().try_for_each(|command| self.require_acceptance(command, context))
    }

    fn require_acceptance(&self, command: &Command, context: &str) -> SqlResult {
        let error = match self.attempt(command)? {
            Outcome::Accepted(_) => return Ok(()),
            Outcome::Rejected(error) | Outcome::Ambiguous(error) => error,
            Outcome::Void(_) | Outcome::Suspected(_) => {
                SqlError::new(ABORT, "it executes other statements")
            }
        };
        Err(SqlError::new(error.code, format!("{context}: {}", error.message)))
    }

    fn end(&self) -> SqlResult {
        self.gatekeeper.script("ROLLBACK")?;

        self.set_mode(Mode::Commit);
        let committed = self.db().script("COMMIT");
        self.set_mode(Mode::Adapter);
        committed
    }

    fn roll_back(&self) -> SqlResult {
        if self.db().is_in_transaction() { self.db().script("ROLLBACK") } else { Ok(()) }
    }

    /// Executes a command, and undoes it unless it is accepted. SQLite may undo the batch with it.
    fn attempt(&self, command: &Command) -> SqlResult<Outcome> {
        let survey = self.prepare(command)?;
        self.run(&format!("SAVEPOINT {}", self.connection.tag), &[])?;

        let (mut outcome, effects) = self.execute(command)?;
        if let Outcome::Accepted(_) = outcome
            && let Err(error) = self.check(command, survey.as_ref(), &effects)
        {
            outcome = classify(Err(error), &effects, self.is_rolled_back())?;
        }

        self.finish(command, &outcome, &effects)?;
        Ok(outcome)
    }

    /// The reason to reject a command that has executed these statements, if there is one.
    fn audit(&self, command: &Command, statements: &[Statement]) -> SqlResult<Option<SqlError>> {
        let run = |doubt| -> SqlResult<_> {
            self.begin()?;
            self.prepare(command)?;
            self.run(&format!("SAVEPOINT {}", self.connection.tag), &[])?;

            // The command has run up to its limit, and the audit executes a `DROP TABLE` twice.
            let max_ticks = 3 * command.rules.max_ticks(command.setting);
            let (finding, effects) = self.by_proxy(command, max_ticks, |proxy| {
                Audit::new(proxy, command.rules, doubt).run(statements)
            });

            // An error may leave the transaction unusable.
            if finding.is_err() {
                self.roll_back()?;
            }
            self.finish(command, &Outcome::Void(command.setting), &effects)?;
            Ok(if effects.ticks > max_ticks { Ok(Some(command.rules.excess())) } else { finding })
        };

        let finding = match run(Doubt::EndsAudit)? {
            Err(error) if error.cause() == Cause::Either => {
                self.allow_writes_to_disk(false)?;
                let finding = run(Doubt::IsIgnored)?;
                self.allow_writes_to_disk(true)?;
                finding
            }
            finding => finding,
        };
        // A command that keeps the audit from working is not accepted unseen.
        finding.or_else(|error| if error.is_deterministic() { Ok(Some(error)) } else { Err(error) })
    }

    fn check_defaults(&self, command: &Command, added: &Defaults) -> SqlResult {
        self.by_proxy(command, u64::MAX, |proxy| added.check(|sql| proxy.as_command(sql).0)).0
    }

    fn check_stored_dates(&self, command: &Command, effects: &Effects) -> SqlResult {
        let is_migration = command.setting >= Setting::Migration;
        let status = self.connection.guard.status();
        let probes = status.stored_dates.probes(&effects.dates, command.rules, is_migration);
        drop(status);

        probes.iter().try_for_each(|probe| {
            let strict = Proxy(&self.connection, Inputs { seed: None, ..command.inputs });
            self.by_proxy(command, u64::MAX, |_| probe.run(|sql| strict.as_command(sql).0)).0
        })
    }

    fn by_proxy<T>(
        &self,
        command: &Command,
        max_ticks: u64,
        work: impl FnOnce(&Proxy<'_>) -> T,
    ) -> (T, Effects) {
        let guard = &self.connection.guard;
        guard.begin_command(command.inputs, command.rules, command.setting, max_ticks);
        self.set_mode(Mode::Adapter);
        (work(&Proxy(&self.connection, command.inputs)), guard.end_command())
    }

    /// Puts the connection into the setting of a command.
    fn prepare(&self, command: &Command) -> SqlResult<Option<Survey>> {
        let is_stamped = command.rules.is_stamped();
        let is_migration = command.setting >= Setting::Migration;
        // A constant clock can change the plan of a query, which release 0.1.3 has to agree with.
        let clock = if is_stamped && !is_migration { Clock::Constant } else { Clock::Volatile };
        self.connection.set_clock(clock)?;
        if self.is_cache_audited.replace(command.rules.is_audited()) != command.rules.is_audited() {
            self.db().forget_statements();
        }

        if command.setting == Setting::Usual {
            if self.is_outdated.get() {
                self.refresh()?;
            }
            return Ok(None);
        }

        let survey = (is_stamped && is_migration).then(|| Survey::take(self.db())).transpose()?;
        self.claim_temporary_files()?;
        self.db().enforce_foreign_keys(command.setting != Setting::Rebuild)?;
        self.refresh()?;
        Ok(survey)
    }

    /// Calls the application.
    fn execute(&self, command: &Command) -> SqlResult<(Outcome, Effects)> {
        let Command { rules, setting, .. } = *command;
        let max_ticks = if command.is_accepted { u64::MAX } else { rules.max_ticks(setting) };
        self.connection.guard.begin_command(command.inputs, rules, setting, max_ticks);
        self.connection.guard.status().audit = command.audit;
        let call = || catch_unwind(AssertUnwindSafe(|| (command.execute)(self.db())));
        // A `DROP` is void in the earlier settings, and has no actions in a rebuild.
        let is_watched =
            rules.is_observed() && setting == Setting::Migration && !command.is_accepted;
        let result = if is_watched { WATCHED.set(&self.connection.db, call) } else { call() };
        let mut effects = self.connection.guard.end_command();

        // A failure of this machine can end a statement before its text explains it.
        let may_have_failed = matches!(&result, Ok(Err(error)) if !error.is_deterministic());
        let violation = effects.violation().filter(|_| !may_have_failed);
        let is_suspected = command.audit != Stage::Done
            && effects.needs_audit(rules)
            && (!may_have_failed || effects.ticks > max_ticks);

        // The result of an interrupted execution does not count, even if it is a panic.
        let outcome = match (effects.needs, violation) {
            (Some(needed), _) => Outcome::Void(needed),
            _ if is_suspected => Outcome::Suspected(Recording {
                statements: std::mem::take(&mut effects.statements),
                result: result.ok(),
            }),
            (None, Some(violation)) if effects.ticks <= max_ticks => {
                rules.check_agreement(effects.ticks)?;
                Outcome::Rejected(violation)
            }
            (None, None) if effects.ticks <= max_ticks => {
                let result = result.unwrap_or_else(|panic| resume_unwind(panic));
                if !command.is_accepted {
                    rules.check_agreement(effects.ticks)?;
                }
                if !rules.is_stamped() {
                    self.check_refusal(&effects)?;
                }
                classify(result, &effects, self.is_rolled_back())?
            }
            _ if setting == Setting::Usual => Outcome::Void(Setting::Fresh),
            _ => Outcome::Rejected(rules.excess()),
        };
        Ok((outcome, effects))
    }

    /// Checks what the commit of a plain database would, and the result of a migration.
    fn check(&self, command: &Command, survey: Option<&Survey>, effects: &Effects) -> SqlResult {
        let checked = self.run("COMMIT", &[]);
        let error = checked.expect_err("the gate and the commit hook prevent a commit");
        if error.primary_code() != BUSY || self.is_rolled_back() {
            return Err(error);
        }

        // A schema that cannot be loaded must not be committed.
        if command.setting >= Setting::Migration {
            self.refresh()?;
        }
        if let Some(survey) = survey.filter(|_| command.rules.is_audited()) {
            self.check_defaults(command, &Defaults::of(self.db())?.added_since(&survey.defaults))?;
        }
        if let Some(survey) = survey.filter(|_| command.inputs.seed.is_some()) {
            let calls = Defaults::in_triggers(self.db())?.added_since(&survey.triggers);
            self.check_defaults(command, &calls)?;
        }
        self.check_stored_dates(command, effects)?;

        match survey {
            Some(survey) if command.setting == Setting::Rebuild => survey.finish_rebuild(self.db()),
            Some(survey) => survey.finish_migration(self.db(), command.rules, effects),
            None => Ok(()),
        }
    }

    /// Keeps or undoes a command, and removes its traces from the connection.
    fn finish(&self, command: &Command, outcome: &Outcome, effects: &Effects) -> SqlResult {
        let is_accepted = matches!(outcome, Outcome::Accepted(_));
        // After an ambiguous error, SQLite may refuse further writes in this transaction. And
        // `ROLLBACK TO` leaves a new virtual table in it, with its blobs and its unwritten terms.
        if matches!(outcome, Outcome::Ambiguous(_))
            || !is_accepted && effects.has_created_virtual_table
        {
            self.roll_back()?;
        }
        if !self.is_rolled_back() {
            if !is_accepted {
                self.run(&format!("ROLLBACK TO {}", self.connection.tag), &[])?;
            }
            self.run(&format!("RELEASE {}", self.connection.tag), &[])?;
        }

        if effects.has_pragma {
            self.db().script("PRAGMA defer_foreign_keys = OFF; PRAGMA legacy_alter_table = OFF")?;
        }
        if command.setting == Setting::Rebuild {
            self.db().enforce_foreign_keys(true)?;
        }
        if is_accepted && effects.wants_vacuum {
            self.wants_vacuum.set(true);
        }

        // The authorizer sees only statements that are not cached.
        let has_virtual_tables = self.connection.has_virtual_tables();
        if effects.has_pragma || effects.has_savepoint && has_virtual_tables {
            self.db().forget_statements();
        }

        // No hook tells whether a cached statement has reached a virtual table before it failed.
        let may_have_undone = !is_accepted || effects.has_savepoint && effects.has_nested;
        if effects.needs.unwrap_or(command.setting) != Setting::Usual
            || has_virtual_tables && may_have_undone
            || effects.has_configured
        {
            self.is_outdated.set(true);
        }

        if self.is_rolled_back() {
            Ok(())
        } else if self.is_outdated.get() || effects.has_nested && self.connection.has_automerge()? {
            self.refresh()
        } else {
            self.connection.reset_counters()
        }
    }

    fn refresh(&self) -> SqlResult {
        self.is_outdated.set(false);
        self.connection.refresh()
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

    /// Repeats a command without writing to any disk. An error that recurs is the command's own,
    /// unless the memory is short or the database is damaged.
    fn confirm(&self, command: &mut Command, error: SqlError) -> SqlResult<SqlError> {
        match error.primary_code() {
            NOMEM if !can_reserve(SPARE_MEMORY_BYTES) => return Err(error),
            CORRUPT => _ = integrity::check(&*(self.open)(&self.path, Access::Read)?)?,
            _ => {}
        }

        // An approximate count of steps could end this execution earlier than the first.
        command.setting = command.setting.max(Setting::Fresh);
        self.allow_writes_to_disk(false)?;
        self.begin()?;
        let outcome = self.attempt(command)?;
        self.allow_writes_to_disk(true)?;

        match outcome {
            Outcome::Ambiguous(again) if again == error => Ok(error),
            _ => {
                let message = format!("the disk or the memory has failed: {}", error.message);
                Err(SqlError::new(error.code, message))
            }
        }
    }

    fn allow_writes_to_disk(&self, is_allowed: bool) -> SqlResult {
        let store = if is_allowed && self.temporary_files.is_some() { "DEFAULT" } else { "MEMORY" };

        // These pragmas take effect only outside a transaction. A rollback during which an R-tree
        // was reading leaves a read transaction, which ends with the next query.
        self.roll_back()?;
        self.db().script("SELECT 1 FROM sqlite_schema LIMIT 1")?;
        self.db().script(&format!("PRAGMA cache_spill = {is_allowed}; PRAGMA temp_store = {store}"))
    }

    fn claim_temporary_files(&self) -> SqlResult {
        self.temporary_files.as_ref().map_or(Ok(()), TemporaryFiles::claim)
    }

    fn db(&self) -> &dyn Handle {
        &*self.connection.db
    }

    fn run(&self, sql: &str, parameters: &[Value]) -> SqlResult<Vec<Vec<Value>>> {
        self.connection.run(sql, parameters)
    }

    fn check_health(&self) -> SqlResult {
        self.failure.borrow().clone().map_or(Ok(()), Err)
    }

    fn is_rolled_back(&self) -> bool {
        self.connection.guard.status().is_rolled_back
    }

    /// Returns the previous mode.
    fn set_mode(&self, mode: Mode) -> Mode {
        std::mem::replace(&mut self.connection.guard.status().mode, mode)
    }
}

/// It touches no page, so it takes no memory.
fn can_reserve(bytes: u64) -> bool {
    let mut space = Vec::<u8>::new();
    let is_reserved = usize::try_from(bytes).is_ok_and(|it| space.try_reserve_exact(it).is_ok());
    std::hint::black_box(space);
    is_reserved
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
        Err(error) if error.cause() == Cause::Machine => return Err(error),
        Err(error) if error.cause() == Cause::Either && code != Some(FULL) => {
            Outcome::Ambiguous(error)
        }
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
