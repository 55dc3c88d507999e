//! Finds the defaults of columns that no command can compute, such as
//! `DEFAULT (date('now', 'localtime'))`, and the same calls in triggers. SQLite accepts them, and
//! then fails at every write that needs one.

use super::binding::{Handle, SqlError, SqlResult, quote};
use super::{functions, text};

const TABLES: &str = "SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage ORDER BY 1";
const TRIGGERS: &str = "SELECT name, sql FROM sqlite_schema WHERE type = 'trigger' ORDER BY 1";

/// Expressions that call a function, each after a description of its place.
pub(super) struct Defaults(Vec<(String, String)>);

impl Defaults {
    pub(super) fn of(db: &dyn Handle) -> SqlResult<Defaults> {
        let mut defaults = vec![];
        for table in db.rows(TABLES, &[])? {
            let table = table[0].text();
            for column in db.rows(&format!("PRAGMA table_info({})", quote(&table)), &[])? {
                let expression = column[4].text();
                if text::has_parenthesis(&expression) {
                    let place = format!("the default of {table}.{}", column[1].text());
                    defaults.push((place, expression.into()));
                }
            }
        }
        Ok(Defaults(defaults))
    }

    /// The calls of replaced functions, with only their constant texts as arguments.
    pub(super) fn in_triggers(db: &dyn Handle) -> SqlResult<Defaults> {
        let mut calls = vec![];
        for trigger in db.rows(TRIGGERS, &[])? {
            let place = format!("a call in the trigger {}", trigger[0].text());
            for call in text::calls(&trigger[1].text(), functions::is_replaced) {
                let arguments = Vec::from_iter(call.texts.iter().map(|it| it.unwrap_or("NULL")));
                calls.push((place.clone(), format!("{}({})", call.function, arguments.join(", "))));
            }
        }
        Ok(Defaults(calls))
    }

    /// Leaves out those of an earlier schema, also if their tables or columns were renamed.
    pub(super) fn added_since(mut self, earlier: &Defaults) -> Defaults {
        // Of equal expressions, the one in a new column remains.
        self.0.sort_by_key(|default| !earlier.0.contains(default));
        for (_, expression) in &earlier.0 {
            if let Some(at) = self.0.iter().position(|(_, own)| own == expression) {
                self.0.remove(at);
            }
        }
        self
    }

    /// `execute` runs a query as a command would.
    pub(super) fn check(&self, execute: impl Fn(&str) -> SqlResult) -> SqlResult {
        self.0.iter().try_for_each(|(place, expression)| {
            execute(&format!("SELECT ({expression}\n)")).map_err(|SqlError { code, message }| {
                SqlError::new(code, format!("{place} always fails: {message}"))
            })
        })
    }
}
