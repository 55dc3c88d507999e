//! Watches the `DROP TABLE` statements of a command while SQLite executes them. For example,
//! `DROP TABLE shops` deletes one shop, but the connection counts three changes: two orders are lost.
//!
//! The update hook leaves out tables without a rowid. So each change that SQLite
//! [counts](https://sqlite.org/c3ref/total_changes.html) is a loss unless something explains it.

use super::error::{CONSTRAINT_FOREIGNKEY, SqlError};
use super::evidence::{Cascades, unrecognised};
use super::text::{self, is_among};
use std::collections::BTreeSet;

/// What a virtual table executes to store its pending data, which any statement can make it do.
const WRITES: [&str; 4] = ["delete", "insert", "replace", "update"];

/// The numbers of changed rows on a connection.
#[derive(Clone, Copy, Debug)]
pub struct Changes {
    /// By the last statement itself; 0 if SQLite has undone it.
    pub last: u64,
    /// By all statements, their triggers and the actions of their foreign keys.
    pub total: u64,
}

#[derive(Debug, Default)]
pub(super) struct DropWatch {
    /// It stays after its end: SQLite compiles an outdated statement again, and reports only a
    /// second end.
    latest: Option<Dropping>,
    finding: Option<SqlError>,
}

#[derive(Debug)]
struct Dropping {
    is_running: bool,
    table: String,
    /// The total at its start, with the changes of the statements since.
    explained: u64,
    /// The total when such a statement last started or ended.
    mark: u64,
    /// What the update hook has reported of this table, and which other tables.
    own_changes: u64,
    changed: BTreeSet<String>,
}

impl DropWatch {
    /// SQLite reports the start again for each trigger and each action of a foreign key.
    pub(super) fn on_start(&mut self, sql: &str, changes: impl FnOnce() -> Changes) {
        if text::begins_with(sql, &["drop"]) && !self.is_running() {
            let total = changes().total;
            self.latest = Some(Dropping {
                is_running: true,
                table: text::last_name(sql).unwrap_or_default(),
                explained: total,
                mark: total,
                own_changes: 0,
                changed: BTreeSet::new(),
            });
        } else if let Some(it) = self.latest.as_mut().filter(|_| text::begins_with(sql, &WRITES)) {
            it.mark = changes().total;
        }
    }

    pub(super) fn on_change(&mut self, table: &str) {
        match &mut self.latest {
            Some(it) if it.table.eq_ignore_ascii_case(table) => it.own_changes += 1,
            Some(it) if !it.changed.contains(table) => _ = it.changed.insert(table.into()),
            _ => {}
        }
    }

    /// `dropped` and `cascades` are what the command has compiled so far.
    pub(super) fn on_end(
        &mut self,
        sql: &str,
        changes: impl FnOnce() -> Changes,
        dropped: &[String],
        cascades: &Cascades,
    ) {
        let is_drop = text::begins_with(sql, &["drop"]);
        let finding = match &mut self.latest {
            Some(it) if is_drop => {
                it.is_running = false;
                it.judge(changes(), dropped, cascades)
            }
            Some(it) if text::begins_with(sql, &WRITES) => {
                // At the first end of an outdated statement, `last` is that of an earlier one.
                let total = changes().total;
                it.explained += total - std::mem::replace(&mut it.mark, total);
                None
            }
            None if is_drop => Some(unrecognised("the start of a DROP")),
            _ => None,
        };
        self.finding = self.finding.take().or(finding);
    }

    /// The reason to reject the command, which has returned.
    pub(super) fn finding(&self) -> Option<SqlError> {
        self.finding
            .clone()
            .or_else(|| self.is_running().then(|| unrecognised("the end of a DROP")))
    }

    fn is_running(&self) -> bool {
        self.latest.as_ref().is_some_and(|it| it.is_running)
    }
}

impl Dropping {
    fn judge(&self, changes: Changes, dropped: &[String], cascades: &Cascades) -> Option<SqlError> {
        // An action follows only from a deleted row, and is undone with it.
        if changes.last == 0 {
            return None;
        }

        // Without foreign keys, `last` is that of an earlier statement, and nothing has changed.
        let has_unexplained = changes.total > self.explained + self.own_changes.max(changes.last);
        let Some(parent) = dropped.iter().find(|table| is_among(table, &[&self.table])) else {
            return has_unexplained.then(|| loss(&self.table, "another table"));
        };

        let pairs = cascades.reached.iter().filter(|(from, _)| is_among(from, &[parent]));
        let reached = BTreeSet::from_iter(pairs.map(|(_, child)| child.as_str()));
        if let Some(child) = reached.iter().find(|child| self.changed.contains(**child)) {
            return Some(loss(parent, child));
        }
        (has_unexplained && !reached.is_empty())
            .then(|| loss(parent, &Vec::from_iter(reached).join(" or ")))
    }
}

pub(super) fn loss(parent: &str, child: &str) -> SqlError {
    let message = format!(
        "DROP TABLE {parent} would delete or change rows of {child}. To keep them while you \
         rebuild the table, begin the command with PRAGMA foreign_keys = OFF. To give them \
         up, run DELETE FROM {parent} first"
    );
    SqlError::new(CONSTRAINT_FOREIGNKEY, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drop_whose_start_or_end_is_not_reported_is_rejected() {
        let changes = || Changes { last: 0, total: 0 };
        for (starts, ends) in [(true, true), (true, false), (false, true)] {
            let mut watch = DropWatch::default();
            if starts {
                watch.on_start("DROP TABLE t", changes);
            }
            if ends {
                watch.on_end("DROP TABLE t", changes, &[], &Cascades::default());
            }
            assert_eq!(watch.finding().is_none(), starts && ends);
        }
    }
}
