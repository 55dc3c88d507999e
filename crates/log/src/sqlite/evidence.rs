//! What the hooks collect for an [audit](super::audit). For example, `DROP TABLE shops` has compiled
//! a deletion from `orders`.

use super::action::Action;
use super::error::{AUTH, SqlError};
use super::text;
use crate::encoding::write_cbor;
use serde::Serialize;
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// FTS5 appends the number of a cursor, which differs between replicas.
pub(super) const NO_CURSOR: &str = "no such cursor";

/// The rejection of a command that cannot be audited.
pub(super) fn unrecognised(what: &str) -> SqlError {
    SqlError::new(AUTH, format!("the audit of the command does not recognise {what}"))
}

/// The answer of any application.
pub(super) trait Reply: Any {
    /// `None` if its serializer fails. Then the log neither keeps nor compares it.
    fn encoded(&self) -> Option<Vec<u8>>;
}

impl<T: Serialize + 'static> Reply for T {
    fn encoded(&self) -> Option<Vec<u8>> {
        catch_unwind(AssertUnwindSafe(|| write_cbor(self))).ok()?.ok()
    }
}

/// One execution of a suspected command.
pub(super) struct Recording {
    pub(super) statements: Vec<Statement>,
    /// `None` after a panic.
    pub(super) result: Option<Result<Box<dyn Reply>, SqlError>>,
}

impl Recording {
    /// The numbers after [`NO_CURSOR`] in what the command has stored or returned, sorted. Those
    /// that come from SQLite differ in each execution, and those in a user's text do not.
    pub(super) fn cursor_numbers(&self) -> Vec<String> {
        let result = match &self.result {
            Some(Ok(answer)) => answer.encoded().unwrap_or_default(),
            Some(Err(error)) => error.message.clone().into(),
            None => vec![],
        };
        let result = String::from_utf8_lossy(&result);
        let texts = self.statements.iter().map(|it| it.bound.as_str()).chain([&*result]);
        let rests = texts.flat_map(|text| text.split(NO_CURSOR).skip(1));
        let digits = |rest: &str| rest.chars().take_while(char::is_ascii_digit).collect();

        let mut numbers = Vec::from_iter(rests.filter_map(|it| it.strip_prefix(": ")).map(digits));
        numbers.sort();
        numbers
    }
}

/// How far the audit of a command has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum Stage {
    Unsuspected,
    Recording,
    /// It has passed, or its rules have no audit.
    #[default]
    Done,
}

/// A statement that a command has executed.
#[derive(Debug)]
pub(super) struct Statement {
    pub(super) sql: String,
    /// With the values in the place of the parameters. Reals are rounded, and texts end at a NUL.
    pub(super) bound: String,
    /// The random numbers that the command has drawn before it.
    pub(super) draws: u64,
}

impl Statement {
    /// `expanded` comes from `sqlite3_expanded_sql`.
    pub(super) fn new(sql: &str, expanded: &str, draws: u64) -> Statement {
        Statement { sql: sql.into(), bound: text::separate_values(sql, expanded), draws }
    }
}

/// The tables that the `DROP TABLE` statements of a command would change, if they have such rows.
#[derive(Debug, Default)]
pub(super) struct Cascades {
    /// The table whose `DROP` is being compiled.
    compiling: Option<String>,
    /// Each dropped table with a table that it reaches.
    pub(super) reached: Vec<(String, String)>,
}

impl Cascades {
    pub(super) fn on_action(&mut self, action: Action<'_>) {
        match (action, &self.compiling) {
            (Action::Drop(table), _) => self.compiling = Some(table.into()),
            (Action::Delete(table) | Action::Update(table), Some(dropped))
                if table != dropped && !table.starts_with("sqlite_") =>
            {
                self.reached.push((dropped.clone(), table.into()));
            }
            _ => {}
        }
    }

    /// A virtual table may run other statements while the `DROP` is compiled.
    pub(super) fn on_statement(&mut self, sql: &str) {
        self.compiling.take_if(|_| text::begins_with(sql, &["drop"]));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.reached.is_empty()
    }
}
