//! Observes what no hook of SQLite shows. The adapter records the statements of a suspected command,
//! undoes them, and executes them itself, one by one:
//!
//! | suspected is a command that compiles | it is rejected if |
//! |---|---|
//! | a `DROP TABLE` with an action on another table | a row of that table changes |
//! | FTS5's [hidden column](super::cursors), except in `f MATCH ..` | a [program](super::bytecode) uses its value, or an error text has it |
//!
//! All replicas have recorded the same statements up to the first finding, so they agree on it. A
//! suspicion without a finding costs only time.

use super::binding::{Handle, SqlError, SqlResult, quote};
use super::bytecode::{HiddenColumn, Program};
use super::error::{AUTH, CONSTRAINT_FOREIGNKEY, Cause, ERROR, tolerate};
use super::evidence::{Cascades, Statement};
use super::text;

/// FTS5 appends the number of a cursor, which differs between replicas.
pub(super) const NO_CURSOR: &str = "no such cursor";
/// The statements that can read rows. `EXPLAIN` of a pragma would take effect.
const QUERIES: [&str; 8] =
    ["create", "delete", "insert", "replace", "select", "update", "values", "with"];

/// The connection during an audit.
pub(super) trait Subject {
    /// Uses it under the rules and the limit of the command. Also returns what that has compiled.
    fn as_command(&self, sql: &str) -> (SqlResult, Cascades);
    /// Uses it without any rules.
    fn as_adapter(&self) -> &dyn Handle;
    /// A name that no command knows.
    fn tag(&self) -> &str;
    fn fts5_tables(&self) -> SqlResult<Vec<String>>;
}

/// What an error means that the command or the machine may have caused.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Doubt {
    EndsAudit,
    /// Nothing is written to a disk, so the command has met the error, too.
    IsIgnored,
}

pub(super) struct Audit<'a> {
    subject: &'a dyn Subject,
    doubt: Doubt,
}

impl<'a> Audit<'a> {
    pub(super) fn new(subject: &'a dyn Subject, doubt: Doubt) -> Audit<'a> {
        Audit { subject, doubt }
    }

    /// The first finding. The caller undoes the statements.
    pub(super) fn run(&self, statements: &[Statement]) -> SqlResult<Option<SqlError>> {
        for statement in statements {
            let finding = if text::begins_with(&statement.sql, &["drop"]) {
                self.observe_drop(&statement.sql)?
            } else {
                self.observe_cursors(statement)?
            };
            if finding.is_some() || !self.subject.as_adapter().is_in_transaction() {
                return Ok(finding);
            }
        }
        Ok(None)
    }

    /// Returns the error that the command has got from this statement.
    fn execute(&self, sql: &str) -> SqlResult<Option<SqlError>> {
        let Err(error) = self.subject.as_command(sql).0 else { return Ok(None) };
        match (error.cause(), self.doubt) {
            (Cause::Command, _) | (Cause::Either, Doubt::IsIgnored) => Ok(Some(error)),
            _ => Err(error),
        }
    }

    /// Triggers report the changes, because the update hook leaves out tables without a rowid.
    fn observe_drop(&self, sql: &str) -> SqlResult<Option<SqlError>> {
        let (compiled, Cascades { reached, .. }) = self.subject.as_command(&text::explain(sql));
        tolerate(compiled)?;

        let db = self.subject.as_adapter();
        let mut triggers = vec![];
        for pair @ (_, child) in &reached {
            for event in ["DELETE", "UPDATE"] {
                let name = format!("{}_{}", self.subject.tag(), triggers.len());
                let create = format!(
                    "CREATE TRIGGER {name} AFTER {event} ON {} \
                     BEGIN SELECT RAISE(ABORT, '{name}'); END",
                    quote(child)
                );
                // Only a trigger of a changed table reaches a view or a virtual table.
                triggers.extend(tolerate(db.script(&create))?.map(|()| (name, pair)));
            }
        }

        let error = self.execute(sql)?.map(|error| error.message);
        if !db.is_in_transaction() {
            return Ok(None);
        }
        triggers.iter().try_for_each(|(name, _)| db.script(&format!("DROP TRIGGER {name}")))?;

        let fired = triggers.iter().find(|(name, _)| Some(name) == error.as_ref());
        let Some((_, (parent, child))) = fired else { return Ok(None) };
        let message = format!(
            "DROP TABLE {parent} would delete or change rows of {child}. To keep them while you \
             rebuild the table, begin the command with PRAGMA foreign_keys = OFF. To give them \
             up, run DELETE FROM {parent} first"
        );

        // A statement that fails for another reason loses nothing.
        Ok(self.execute(sql)?.is_none().then(|| SqlError::new(CONSTRAINT_FOREIGNKEY, message)))
    }

    fn observe_cursors(&self, Statement { sql, bound }: &Statement) -> SqlResult<Option<SqlError>> {
        let db = self.subject.as_adapter();
        if text::begins_with(sql, &QUERIES)
            && let Some(program) = tolerate(Program::of(db, sql))?
        {
            let tables =
                if program.has_virtual_table() { self.subject.fts5_tables()? } else { vec![] };
            for table in tables {
                if HiddenColumn::of(db, &table)?.is_some_and(|column| program.uses_value(&column)) {
                    let message = format!(
                        "the hidden column {table} is used as a value, which differs between \
                         replicas; search with rowid IN (SELECT rowid FROM {table}(..))"
                    );
                    return Ok(Some(SqlError::new(AUTH, message)));
                }
            }

            // The command may have taken only the first rows of a query.
            if !program.writes() && !program.calls_auxiliary() {
                return Ok(None);
            }
        }

        let error = self.execute(bound)?.filter(|error| error.message.starts_with(NO_CURSOR));
        Ok(error.map(|_| {
            let message = format!("{NO_CURSOR}: a text such as *id is no search; put it in \"..\"");
            SqlError::new(ERROR, message)
        }))
    }
}
