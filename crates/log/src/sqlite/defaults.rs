//! Finds the defaults of columns that no command can compute, such as `DEFAULT (unixepoch('now'))`.
//! SQLite accepts them, and then fails at every `INSERT` that needs one.

use super::binding::{Handle, SqlError, SqlResult, quote};
use super::text;

const TABLES: &str = "SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage ORDER BY 1";

/// The defaults that call a function, each after the name of its column.
#[derive(Default)]
pub(super) struct Defaults(Vec<(String, String)>);

impl Defaults {
    pub(super) fn of(db: &dyn Handle) -> SqlResult<Defaults> {
        let mut defaults = vec![];
        for table in db.rows(TABLES, &[])? {
            let table = table[0].text();
            for column in db.rows(&format!("PRAGMA table_info({})", quote(&table)), &[])? {
                let expression = column[4].text();
                if text::has_parenthesis(&expression) {
                    defaults.push((format!("{table}.{}", column[1].text()), expression.into()));
                }
            }
        }
        Ok(Defaults(defaults))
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
        self.0.iter().try_for_each(|(column, expression)| {
            execute(&format!("SELECT ({expression}\n)")).map_err(|SqlError { code, message }| {
                SqlError::new(code, format!("the default of {column} always fails: {message}"))
            })
        })
    }
}
