//! What the hooks collect for an [audit](super::audit). For example, `DROP TABLE shops` has compiled
//! a deletion from `orders`.

use super::action::Action;
use super::text;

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
    /// With the values in the place of the parameters.
    pub(super) bound: String,
}

impl Statement {
    /// `expanded` comes from `sqlite3_expanded_sql`.
    pub(super) fn new(sql: &str, expanded: &str) -> Statement {
        Statement { sql: sql.into(), bound: text::separate_values(sql, expanded) }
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
