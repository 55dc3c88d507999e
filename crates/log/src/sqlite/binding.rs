//! The interface to the program's own `rusqlite`, which `driver!(Rusqlite)` implements. It is
//! public for that macro alone, and is not stable.
//!
//! Cargo allows one `libsqlite3-sys` in a program, so a dependency here would dictate its version.

pub use super::action::{Action, Verdict};
pub use super::drops::Changes;
pub use super::error::SqlError;
pub use super::guard::Guard;
pub use super::rules::STEPS_PER_TICK;
pub(super) use super::text::quote;

use std::any::Any;
use std::borrow::Cow;
use std::path::Path;
use std::sync::Arc;

/// The program's `rusqlite`. Only [`driver!`](super::driver) implements this trait.
pub trait Driver: Send + 'static {
    /// `rusqlite::Connection`.
    type Connection;
    /// `rusqlite::Error`.
    type Error;

    /// Opens a connection for the log.
    fn open(path: &Path, access: Access) -> SqlResult<Box<dyn Handle>>;
    /// The connection that commands and reads get.
    fn connection(&self) -> &Self::Connection;
    /// Converts an error of `rusqlite`.
    fn error(error: Self::Error) -> SqlError;
}

pub type SqlResult<T = ()> = Result<T, SqlError>;
pub type Function = Box<dyn Fn(&[Value]) -> SqlResult<Value> + Send>;
pub type TakeRow<'a> = dyn FnMut(Vec<Value>) -> SqlResult + 'a;
pub(super) type Open = fn(&Path, Access) -> SqlResult<Box<dyn Handle>>;

/// A connection.
pub trait Handle: Any + Send {
    /// Executes statements without caching them.
    fn script(&self, sql: &str) -> SqlResult;
    /// Executes one cached statement.
    fn query(&self, sql: &str, parameters: &[Value], take: &mut TakeRow<'_>) -> SqlResult;
    /// Executes one statement without caching it. Its parameters are `NULL`.
    fn query_once(&self, sql: &str, take: &mut TakeRow<'_>) -> SqlResult;
    /// Empties the cache of statements.
    fn forget_statements(&self);
    fn is_in_transaction(&self) -> bool;
    fn changes(&self) -> Changes;
    /// Makes each use of a view an error.
    fn disable_views(&self) -> SqlResult;
    /// Unlike the pragma, this works in a transaction.
    fn enforce_foreign_keys(&self, is_on: bool) -> SqlResult;
    /// Defines or replaces a scalar function. Only a pure one is allowed in an index.
    fn define(&self, name: &str, arity: i32, is_pure: bool, function: Function) -> SqlResult;
    /// Turns on the defensive mode and stable query plans, and installs the hooks.
    fn guard(&mut self, guard: &Arc<Guard>) -> SqlResult;
    /// Copies all pages. Before each step it calls `proceed` with the number of remaining pages.
    fn copy(&self, target: &Path, proceed: &dyn Fn(u64) -> SqlResult) -> SqlResult;
}

#[derive(Clone, Copy, Debug)]
pub enum Access {
    Read,
    Write,
}

#[derive(Clone, PartialEq, Debug)]
pub enum Value {
    Null,
    Integer(i64),
    Real(f64),
    /// SQLite does not ensure that this is UTF-8.
    Text(Vec<u8>),
    Blob(Vec<u8>),
}

impl Value {
    /// Empty for a number.
    pub(super) fn bytes(&self) -> &[u8] {
        match self {
            Value::Text(bytes) | Value::Blob(bytes) => bytes,
            _ => &[],
        }
    }

    pub(super) fn text(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(self.bytes())
    }

    /// 0 for another type.
    pub(super) fn unsigned(&self) -> u64 {
        if let Value::Integer(number) = self { number.cast_unsigned() } else { 0 }
    }
}

impl dyn Handle {
    pub(super) fn rows(&self, sql: &str, parameters: &[Value]) -> SqlResult<Vec<Vec<Value>>> {
        let mut rows = vec![];
        self.query(sql, parameters, &mut |row| {
            rows.push(row);
            Ok(())
        })?;
        Ok(rows)
    }

    /// The first value of the result.
    pub(super) fn value(&self, sql: &str, parameters: &[Value]) -> SqlResult<Value> {
        Ok(self.rows(sql, parameters)?.into_iter().flatten().next().unwrap_or(Value::Null))
    }

    /// Whether SQLite has this major and minor version, or a later one.
    pub(super) fn is_at_least(&self, minimum: [u32; 2]) -> SqlResult<bool> {
        let version = self.value("SELECT sqlite_version()", &[])?;
        Ok(version.text().split('.').map_while(|number| number.parse::<u32>().ok()).ge(minimum))
    }
}

scoped_tls::scoped_thread_local! {
    /// The connection, while it executes a command that is [watched](super::drops). `rusqlite` does
    /// not pass it to the hooks.
    pub(super) static WATCHED: Box<dyn Handle>
}

/// Lets a hook read the counters of a watched connection. The function must not be called while
/// `rusqlite` compiles a statement, when only queries run.
pub fn watched() -> Option<fn() -> Changes> {
    WATCHED.is_set().then_some(|| WATCHED.with(|db| db.changes()))
}

/// Defines a [`Driver`](crate::sqlite::Driver) for the program's own `rusqlite`:
/// `driver!(pub Rusqlite)`.
///
/// It is tested with `rusqlite` 0.44, and needs the features `backup`, `cache`, `functions`,
/// `hooks` and `trace`.
#[doc(hidden)]
#[macro_export]
macro_rules! __sqlite_driver {
    ($visibility:vis $name:ident) => {
        /// Connects `heardof_log::sqlite` to `rusqlite`.
        #[derive(Debug)]
        $visibility struct $name(::rusqlite::Connection);

        const _: () = {
            use ::rusqlite::backup::{Backup, StepResult};
            use ::rusqlite::config::DbConfig;
            use ::rusqlite::functions::FunctionFlags;
            use ::rusqlite::hooks::{self, AuthAction, AuthContext, Authorization};
            use ::rusqlite::trace::{TraceEvent, TraceEventCodes};
            use ::rusqlite::types::{self, ValueRef};
            use ::rusqlite::{Error, OpenFlags, StatementStatus, ffi, params_from_iter};
            use ::std::{path::Path, sync::Arc};
            use $crate::sqlite::binding::{
                Access, Action, Changes, Function, Guard, Handle, STEPS_PER_TICK, SqlError,
                SqlResult, TakeRow, Value, Verdict, watched,
            };

            const PAGES_PER_STEP: i32 = 256;

            impl $crate::sqlite::Driver for $name {
                type Connection = ::rusqlite::Connection;
                type Error = Error;

                fn open(path: &Path, access: Access) -> SqlResult<Box<dyn Handle>> {
                    let flags = match access {
                        Access::Read => OpenFlags::SQLITE_OPEN_READ_ONLY,
                        Access::Write => OpenFlags::default(),
                    };
                    let connection = Self::Connection::open_with_flags(path, flags);
                    Ok(Box::new(Self(connection.map_err(convert)?)))
                }

                fn connection(&self) -> &Self::Connection {
                    &self.0
                }

                fn error(error: Error) -> SqlError {
                    convert(error)
                }
            }

            // With `rusqlite` 0.44, closing frees the hooks and then rolls back an open
            // transaction, which would call the freed hook.
            impl Drop for $name {
                fn drop(&mut self) {
                    let _ = self.0.rollback_hook(None::<fn()>);
                }
            }

            impl Handle for $name {
                fn script(&self, sql: &str) -> SqlResult {
                    self.0.execute_batch(sql).map_err(convert)
                }

                fn query(&self, sql: &str, values: &[Value], take: &mut TakeRow<'_>) -> SqlResult {
                    let mut statement = self.0.prepare_cached(sql).map_err(convert)?;
                    let parameters = params_from_iter(values.iter().cloned().map(export));
                    take_rows(statement.query(parameters).map_err(convert)?, take)
                }

                fn query_once(&self, sql: &str, take: &mut TakeRow<'_>) -> SqlResult {
                    let mut statement = self.0.prepare(sql).map_err(convert)?;
                    take_rows(statement.raw_query(), take)
                }

                fn forget_statements(&self) {
                    self.0.flush_prepared_statement_cache();
                }

                fn disable_views(&self) -> SqlResult {
                    let option = DbConfig::SQLITE_DBCONFIG_ENABLE_VIEW;
                    self.0.set_db_config(option, false).map(drop).map_err(convert)
                }

                fn is_in_transaction(&self) -> bool {
                    !self.0.is_autocommit()
                }

                fn changes(&self) -> Changes {
                    Changes { last: self.0.changes(), total: self.0.total_changes() }
                }

                fn enforce_foreign_keys(&self, is_on: bool) -> SqlResult {
                    let option = DbConfig::SQLITE_DBCONFIG_ENABLE_FKEY;
                    self.0.set_db_config(option, is_on).map(drop).map_err(convert)
                }

                fn define(&self, name: &str, arity: i32, is_pure: bool, f: Function) -> SqlResult {
                    let mut flags = FunctionFlags::SQLITE_UTF8 | FunctionFlags::SQLITE_INNOCUOUS;
                    flags.set(FunctionFlags::SQLITE_DETERMINISTIC, is_pure);

                    let defined = self.0.create_scalar_function(name, arity, flags, move |call| {
                        let argument = |k| import(call.get_raw(k));
                        let result = match call.len() {
                            1 => f(&[argument(0)]),
                            2 => f(&[argument(0), argument(1)]),
                            count => f(&(0..count).map(argument).collect::<Vec<_>>()),
                        };
                        result.map(export).map_err(|error| {
                            // A message replaces the code by `SQLITE_ERROR`.
                            let message = error.is_deterministic().then_some(error.message);
                            Error::SqliteFailure(ffi::Error::new(error.code), message)
                        })
                    });
                    defined.map_err(convert)
                }

                fn guard(&mut self, guard: &Arc<Guard>) -> SqlResult {
                    install(&mut self.0, guard).map_err(convert)
                }

                fn copy(&self, target: &Path, proceed: &dyn Fn(u64) -> SqlResult) -> SqlResult {
                    let mut target = ::rusqlite::Connection::open(target).map_err(convert)?;
                    let setup = "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF";
                    target.execute_batch(setup).map_err(convert)?;

                    let backup = Backup::new(&self.0, &mut target).map_err(convert)?;
                    let mut result = backup.step(0).map_err(convert)?;
                    while result == StepResult::More {
                        proceed(backup.progress().remaining.cast_unsigned().into())?;
                        result = backup.step(PAGES_PER_STEP).map_err(convert)?;
                    }

                    let busy = Error::SqliteFailure(ffi::Error::new(ffi::SQLITE_BUSY), None);
                    if result == StepResult::Done { Ok(()) } else { Err(convert(busy)) }
                }
            }

            fn take_rows(mut rows: ::rusqlite::Rows<'_>, take: &mut TakeRow<'_>) -> SqlResult {
                while let Some(row) = rows.next().map_err(convert)? {
                    take((0_usize..).map_while(|k| row.get_ref(k).ok()).map(import).collect())?;
                }
                Ok(())
            }

            fn install(
                db: &mut ::rusqlite::Connection,
                shared: &Arc<Guard>,
            ) -> ::rusqlite::Result<()> {
                db.set_db_config(DbConfig::SQLITE_DBCONFIG_DEFENSIVE, true)?;
                db.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG, true)?;
                db.set_prepared_statement_cache_capacity(128);

                let guard = shared.clone();
                db.commit_hook(Some(move || !guard.allows_commit()))?;

                let guard = shared.clone();
                db.rollback_hook(Some(move || guard.on_rollback()))?;

                let guard = shared.clone();
                db.update_hook(Some(move |action: hooks::Action, _: &str, table: &str, rowid| {
                    if watched().is_some() {
                        guard.on_change(table);
                    }
                    if action != hooks::Action::SQLITE_DELETE {
                        guard.on_write(table, rowid);
                    }
                }))?;

                let guard = shared.clone();
                db.progress_handler(STEPS_PER_TICK.into(), Some(move || guard.on_tick()))?;

                let guard = shared.clone();
                let trace = move |event: TraceEvent<'_>| match event {
                    TraceEvent::Stmt(it, sql) => {
                        if let Some(changes) = watched() {
                            guard.on_start(&it.sql(), changes);
                        }
                        // The text of a trigger or a nested statement differs.
                        if guard.on_statement(sql) && it.sql() == sql {
                            guard.record_statement(sql, it.expanded_sql());
                        }
                    }
                    TraceEvent::Profile(it, _) => {
                        if let Some(changes) = watched() {
                            guard.on_end(&it.sql(), changes);
                        }
                        // No other hook sees `EXPLAIN`.
                        if it.get_status(StatementStatus::VmStep) == 0 {
                            guard.on_idle_statement(&it.sql());
                        }
                    }
                    _ => {}
                };
                let events =
                    TraceEventCodes::SQLITE_TRACE_STMT | TraceEventCodes::SQLITE_TRACE_PROFILE;
                db.trace_v2(events, Some(trace))?;

                let guard = shared.clone();
                db.authorizer(Some(move |context: AuthContext<'_>| {
                    // `ALTER TABLE` has a column in the place of the database.
                    let database = match context.action {
                        AuthAction::AlterTable { database_name, .. } => Some(database_name),
                        _ => context.database_name,
                    };
                    match guard.authorize(classify(context.action), database) {
                        Verdict::Allow => Authorization::Allow,
                        Verdict::Ignore => Authorization::Ignore,
                        Verdict::Deny => Authorization::Deny,
                    }
                }))
            }

            fn classify(action: AuthAction<'_>) -> Action<'_> {
                use AuthAction as A;

                match action {
                    A::Select | A::Recursive | A::Reindex { .. } => Action::Compute,
                    A::Function { function_name } => Action::Call(function_name),
                    A::Read { table_name, column_name } => Action::Read(table_name, column_name),
                    A::Update { table_name, .. } => Action::Update(table_name),
                    A::Delete { table_name } => Action::Delete(table_name),
                    A::Insert { table_name }
                    | A::CreateTable { table_name }
                    | A::CreateView { view_name: table_name } => Action::Write(table_name),
                    A::AlterTable { table_name, .. } => Action::Alter(table_name),
                    A::DropTable { table_name } => Action::Drop(table_name),
                    A::CreateIndex { table_name, .. }
                    | A::CreateTrigger { table_name, .. }
                    | A::DropIndex { table_name, .. }
                    | A::DropTrigger { table_name, .. }
                    | A::DropView { view_name: table_name }
                    | A::DropVtable { table_name, .. } => Action::Redefine(table_name),
                    A::CreateVtable { module_name, table_name } => {
                        Action::UseModule(module_name, table_name)
                    }
                    A::Pragma { pragma_name, pragma_value } => {
                        Action::Pragma(pragma_name, pragma_value)
                    }
                    A::Savepoint { .. } => Action::Savepoint,
                    A::Transaction { .. } => Action::Transaction,
                    _ => Action::Other,
                }
            }

            fn convert(error: Error) -> SqlError {
                let (code, message) = match error {
                    // The variant depends on whether the statement was cached.
                    Error::SqliteFailure(error, Some(msg))
                    | Error::SqlInputError { error, msg, .. } => (error.extended_code.into(), msg),
                    Error::SqliteFailure(error, None) => {
                        (error.extended_code.into(), error.to_string())
                    }
                    other => (ffi::SQLITE_ERROR, other.to_string()),
                };
                SqlError { code, message }
            }

            fn import(value: ValueRef<'_>) -> Value {
                match value {
                    ValueRef::Null => Value::Null,
                    ValueRef::Integer(number) => Value::Integer(number),
                    ValueRef::Real(number) => Value::Real(number),
                    ValueRef::Text(bytes) => Value::Text(bytes.into()),
                    ValueRef::Blob(bytes) => Value::Blob(bytes.into()),
                }
            }

            fn export(value: Value) -> types::Value {
                match value {
                    Value::Null => types::Value::Null,
                    Value::Integer(number) => types::Value::Integer(number),
                    Value::Real(number) => types::Value::Real(number),
                    Value::Text(bytes) => match String::from_utf8(bytes) {
                        Ok(text) => types::Value::Text(text),
                        Err(error) => types::Value::Blob(error.into_bytes()),
                    },
                    Value::Blob(bytes) => types::Value::Blob(bytes),
                }
            }
        };
    };
}
