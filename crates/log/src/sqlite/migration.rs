//! What the adapter checks and repairs at the end of a command that changes the schema.
//!
//! For example, a rebuild without foreign keys is rejected if it leaves a row without its parent.

use super::binding::{Handle, SqlError, SqlResult, quote};
use super::defaults::Defaults;
use super::error::{CONSTRAINT_FOREIGNKEY, tolerate};
use super::guard::{Effects, LOG_TABLES};
use super::rules::Rules;
use super::text::is_among;

const TABLES: &str = "SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage ORDER BY 1";
const INDEXES: &str = "
    SELECT i.name, i.tbl_name, i.sql || ' ' || t.sql FROM sqlite_schema AS i, sqlite_schema AS t
    WHERE i.type = 'index' AND t.type = 'table' AND t.name = i.tbl_name AND i.sql NOT NULL
    ORDER BY 1";

/// What is compared before and after a migration.
pub(super) struct Survey {
    tables: Vec<String>,
    keys: Vec<ForeignKey>,
    indexes: Vec<Index>,
    pub(super) defaults: Defaults,
    pub(super) triggers: Defaults,
}

struct ForeignKey {
    child: String,
    column: String,
    parent: String,
    /// There are rows that lose their reference if the parent is dropped.
    has_dependents: bool,
}

struct Index {
    name: String,
    /// The columns of its table.
    columns: Vec<String>,
    /// The definitions of the index and its table, in lower case.
    sql: String,
}

impl Survey {
    pub(super) fn take(db: &dyn Handle) -> SqlResult<Survey> {
        let tables = texts(db, TABLES, 0)?;

        let mut keys = vec![];
        for child in &tables {
            for row in db.rows(&format!("PRAGMA foreign_key_list({})", quote(child)), &[])? {
                let column = row[3].text().into_owned();
                let used = format!(
                    "SELECT 1 FROM {} WHERE {} NOT NULL LIMIT 1",
                    quote(child),
                    quote(&column)
                );
                // A generated column may fail.
                let has_dependents = is_among(&row[6].text(), &["CASCADE", "SET NULL"])
                    && tolerate(db.rows(&used, &[]))?.is_some_and(|rows| !rows.is_empty());
                let parent = row[2].text().into();
                keys.push(ForeignKey { child: child.clone(), column, parent, has_dependents });
            }
        }

        let mut indexes = vec![];
        for row in db.rows(INDEXES, &[])? {
            let columns = texts(db, &format!("PRAGMA table_xinfo({})", quote(&row[1].text())), 1)?;
            let sql = row[2].text().to_ascii_lowercase();
            indexes.push(Index { name: row[0].text().into(), columns, sql });
        }
        Ok(Survey {
            tables,
            keys,
            indexes,
            defaults: Defaults::of(db)?,
            triggers: Defaults::in_triggers(db)?,
        })
    }

    /// Ends a migration with foreign keys. This survey is from before it.
    pub(super) fn finish_migration(
        &self,
        db: &dyn Handle,
        rules: Rules,
        effects: &Effects,
    ) -> SqlResult {
        if effects.has_altered {
            let after = Survey::take(db)?;
            if !rules.is_audited() {
                self.check_dependents(&after, &effects.dropped)?;
            }
            self.repair_indexes(db, &after)?;
        }
        Ok(())
    }

    /// Ends a migration without foreign keys, with step 10 of
    /// <https://sqlite.org/lang_altertable.html#otheralter>.
    pub(super) fn finish_rebuild(&self, db: &dyn Handle) -> SqlResult {
        let after = Survey::take(db)?;
        self.repair_indexes(db, &after)?;

        // The rows of the log's tables differ between replicas.
        let to_log = after.keys.iter().find(|key| is_among(&key.parent, &LOG_TABLES));
        let mut least = to_log.map(|key| (key.child.clone(), key.parent.clone()));
        if least.is_none() {
            db.query("PRAGMA main.foreign_key_check", &[], &mut |row| {
                let found = (row[0].text().into(), row[2].text().into());
                least = least.take().into_iter().chain([found]).min();
                Ok(())
            })?;
        }

        let Some((child, parent)) = least else { return Ok(()) };
        let message =
            format!("FOREIGN KEY constraint failed: {child} refers to no row of {parent}");
        Err(SqlError::new(CONSTRAINT_FOREIGNKEY, message))
    }

    /// How release 0.1.4 has guessed at lost rows. Its commands keep their outcomes.
    fn check_dependents(&self, after: &Survey, dropped: &[String]) -> SqlResult {
        let has = |names: &[String], name| names.iter().any(|each| each.eq_ignore_ascii_case(name));

        for key in self.keys.iter().filter(|key| key.has_dependents) {
            // The parent may have been renamed before it was dropped.
            let is_lost = after.keys.iter().any(|later| {
                (&later.child, &later.column) == (&key.child, &key.column)
                    && has(dropped, &later.parent)
                    && !later.has_dependents
            });
            if is_lost && has(&after.tables, &key.parent) && !has(dropped, &key.child) {
                let ForeignKey { child, parent, .. } = key;
                let message = format!(
                    "replacing the table {parent} would delete or clear the rows of {child} that \
                     refer to it; begin the command with PRAGMA foreign_keys = OFF"
                );
                return Err(SqlError::new(CONSTRAINT_FOREIGNKEY, message));
            }
        }
        Ok(())
    }

    /// A new column changes the meaning of `"text"`, `true` or `rowid` in an expression if it has
    /// that name. SQLite leaves the index as it is, and later reports it as corrupt.
    fn repair_indexes(&self, db: &dyn Handle, after: &Survey) -> SqlResult {
        for index in &self.indexes {
            let Some(later) = after.indexes.iter().find(|later| later.name == index.name) else {
                continue;
            };

            let mut added = later.columns.iter().filter(|name| !index.columns.contains(name));
            if added.any(|name| has_word(&index.sql, &name.to_ascii_lowercase())) {
                db.script(&format!("REINDEX main.{}", quote(&index.name)))?;
            }
        }
        Ok(())
    }
}

fn has_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + word.len()..].starts_with(char::is_alphanumeric)
    })
}

fn texts(db: &dyn Handle, sql: &str, column: usize) -> SqlResult<Vec<String>> {
    Ok(db.rows(sql, &[])?.iter().map(|row| row[column].text().into()).collect())
}
