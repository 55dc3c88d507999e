//! An FTS5 table has a hidden column with the table's name. Its value is the number of a cursor,
//! which counts all scans since the connection was opened, and cannot be reset. So a command may
//! only search with the column or pass it to an auxiliary function, such as `bm25`.
//!
//! The authorizer reports a function and then its arguments. `f MATCH x` is `match(x, f)`. A use
//! that this order does not explain must be explained by the text of the statement.
//! Neither shows what SQLite makes of `f = ?`, so all but `f MATCH` needs an [audit](super::audit).

use super::action::Action;
use super::text::{self, is_among};

pub(super) const AUXILIARY_FUNCTIONS: [&str; 4] =
    ["bm25", "fts5_get_locale", "highlight", "snippet"];

/// The names of the virtual tables.
#[derive(Debug, Default)]
pub(super) struct VirtualTables {
    pub(super) all: Vec<String>,
    /// Also FTS3.
    pub(super) fts4: Vec<String>,
    pub(super) fts5: Vec<String>,
    pub(super) vocabularies: Vec<String>,
}

/// How one command has used the hidden columns.
#[derive(Debug, Default)]
pub(super) struct CursorUses {
    /// The last action was the call of an auxiliary function.
    expects_cursor: bool,
    /// The `MATCH` operators whose column has not been reported yet.
    open_matches: usize,
    /// The hidden columns that were operands of `MATCH` since the last statement began.
    matched: Vec<String>,
    unexplained: Vec<String>,
    /// An FTS5 table may have a name that is not known yet.
    has_renamed: bool,
    /// The hidden columns that were compiled since the last statement began.
    compiled: Vec<String>,
    /// One was more than the left side of `MATCH`.
    has_other_use: bool,
}

impl CursorUses {
    pub(super) fn on_action(&mut self, action: Action<'_>, tables: &mut VirtualTables) {
        let expects_cursor = std::mem::take(&mut self.expects_cursor);
        match action {
            Action::Call(function) => {
                self.expects_cursor = is_among(function, &AUXILIARY_FUNCTIONS);
                self.open_matches += usize::from(is_among(function, &["match"]));
            }
            Action::UseModule(module, table) => {
                tables.all.push(table.into());
                tables.fts5.extend(is_among(module, &["fts5"]).then(|| table.into()));
            }
            Action::Alter(table) => self.has_renamed |= is_among(table, &tables.fts5),
            Action::Read(table, column) => {
                let is_fts5 = is_among(table, &tables.fts5);
                let is_cursor = (is_fts5 || self.has_renamed) && table == column;
                self.compiled.extend(is_cursor.then(|| table.into()));
                self.has_other_use |= is_cursor && (expects_cursor || self.open_matches == 0);
                if expects_cursor {
                    // The function would take the value of another column for a cursor.
                    self.unexplained.extend((is_fts5 && !is_cursor).then(|| table.into()));
                } else if self.open_matches > 0 && (is_cursor || is_among(table, &tables.all)) {
                    self.open_matches -= 1;
                    self.matched.extend(is_cursor.then(|| table.into()));
                } else if is_cursor {
                    self.unexplained.push(table.into());
                }
            }
            _ => {}
        }
    }

    pub(super) fn on_statement(&mut self, sql: &str) {
        // `fts5vocab` finds its table with this nested statement.
        if sql.starts_with("-- SELECT t.") && sql.ends_with(" MATCH '*id'") {
            self.unexplained.pop();
        }

        let compiled = std::mem::take(&mut self.compiled);
        self.has_other_use |= compiled.iter().any(|table| {
            compiled.iter().filter(|it| *it == table).count() != text::count_matches(sql, table)
        });

        for table in std::mem::take(&mut self.unexplained) {
            let matches = self.matched.iter().filter(|it| **it == table).count();
            if matches < text::count_searches(sql, &table) {
                self.matched.push(table);
            } else {
                self.unexplained.push(table);
            }
        }
        self.matched.clear();
        self.open_matches = 0;
    }

    pub(super) fn needs_audit(&self) -> bool {
        self.has_other_use || !self.compiled.is_empty()
    }

    /// A table whose cursor number the command may have seen.
    pub(super) fn unexplained(&self) -> Option<&str> {
        self.unexplained.first().map(String::as_str)
    }
}
