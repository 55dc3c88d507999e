//! Observes what no hook of SQLite shows. The adapter records the statements of a suspected command,
//! undoes them, and executes them itself, one by one:
//!
//! | suspected is a command that compiles | it is rejected if |
//! |---|---|
//! | a `DROP TABLE` with an action on another table, before rules 3, which [watch](super::drops) it | a row of that table changes |
//! | FTS5's [hidden column](super::cursors), except in `f MATCH ..` | a [program](super::bytecode) uses its value, or an error text has it |
//!
//! All replicas have recorded the same statements up to the first finding, so they agree on it. A
//! suspicion without a finding costs only time.
//!
//! The recorded values are not exact. So from rules 3 on, a replay that takes another course is a
//! finding, and the session also looks for the error text in the [real executions](super::evidence).

use super::binding::{Handle, SqlError, SqlResult, quote};
use super::bytecode::{HiddenColumn, Program};
use super::drops::loss;
use super::error::{AUTH, Cause, ERROR, tolerate};
use super::evidence::{Cascades, NO_CURSOR, Statement, unrecognised};
use super::rules::Rules;
use super::text;

/// The statements that can read rows. `EXPLAIN` of a pragma would take effect.
const QUERIES: [&str; 8] =
    ["create", "delete", "insert", "replace", "select", "update", "values", "with"];

/// The connection during an audit.
pub(super) trait Subject {
    /// Uses it under the rules and the limit of the command. Also returns what that has compiled.
    fn as_command(&self, sql: &str) -> (SqlResult, Cascades);
    /// Lets the next statement get the random numbers that follow so many.
    fn seek_draw(&self, draws: u64);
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
    rules: Rules,
    doubt: Doubt,
}

impl<'a> Audit<'a> {
    pub(super) fn new(subject: &'a dyn Subject, rules: Rules, doubt: Doubt) -> Audit<'a> {
        Audit { subject, rules, doubt }
    }

    /// The first finding. The caller undoes the statements.
    pub(super) fn run(&self, statements: &[Statement]) -> SqlResult<Option<SqlError>> {
        for statement in statements {
            if !self.subject.as_adapter().is_in_transaction() {
                return Ok(self.unrecognised("statements after a rollback"));
            }

            // The audit leaves out queries, which may have drawn random numbers.
            self.subject.seek_draw(statement.draws);
            let is_drop = text::begins_with(&statement.sql, &["drop"]);
            let finding = if is_drop && !self.rules.is_observed() {
                self.observe_drop(&statement.sql)?
            } else {
                self.observe_cursors(statement)?
            };
            if finding.is_some() {
                return Ok(finding);
            }
        }
        Ok(None)
    }

    /// Release 0.1.5 has accepted what it did not recognise.
    fn unrecognised(&self, what: &str) -> Option<SqlError> {
        self.rules.is_observed().then(|| unrecognised(what))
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

        // A statement that fails for another reason loses nothing.
        Ok(self.execute(sql)?.is_none().then(|| loss(parent, child)))
    }

    fn observe_cursors(
        &self,
        Statement { sql, bound, .. }: &Statement,
    ) -> SqlResult<Option<SqlError>> {
        if text::begins_with(sql, &QUERIES) {
            let program = tolerate(Program::of(self.subject.as_adapter(), sql))?;
            let finding = match &program {
                Some(program) => self.inspect(program)?,
                None => self.unrecognised("a statement that it cannot compile again"),
            };

            // The command may have taken only the first rows of a query.
            if finding.is_some() || program.is_some_and(|it| !it.writes() && !it.calls_auxiliary())
            {
                return Ok(finding);
            }
        }

        let error = self.execute(bound)?.filter(|error| error.message.starts_with(NO_CURSOR));
        Ok(error.map(|_| shown_cursor()))
    }

    fn inspect(&self, program: &Program) -> SqlResult<Option<SqlError>> {
        // Another build of SQLite may have another opcode for it, which only a probe shows.
        if !program.has_virtual_table() && !self.rules.is_observed() {
            return Ok(None);
        }

        for table in self.subject.fts5_tables()? {
            let Some(probe) = HiddenColumn::probe(self.subject.as_adapter(), &table)? else {
                continue;
            };
            let finding = match HiddenColumn::of(&probe) {
                Some(column) => program.uses_value(&column).then(|| used_cursor(&table)),
                None => self.unrecognised("the programs of this build of SQLite"),
            };
            if finding.is_some() {
                return Ok(finding);
            }
        }
        Ok(None)
    }
}

fn used_cursor(table: &str) -> SqlError {
    let message = format!(
        "the hidden column {table} is used as a value, which differs between replicas; search \
         with rowid IN (SELECT rowid FROM {table}(..))"
    );
    SqlError::new(AUTH, message)
}

pub(super) fn shown_cursor() -> SqlError {
    SqlError::new(ERROR, format!("{NO_CURSOR}: a text such as *id is no search; put it in \"..\""))
}
