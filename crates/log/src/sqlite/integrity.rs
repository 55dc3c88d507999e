//! `PRAGMA integrity_check`, without the findings that valid SQL causes on all replicas alike.
//!
//! For example, `ALTER TABLE t ADD kind TEXT AS (json ->> 'kind')` is accepted although a row has
//! no JSON. The check then fails on that row, and nothing is damaged.

use super::binding::{Handle, SqlError, SqlResult, Value, quote};
use super::error::CORRUPT;

/// The value of `hidden` in `PRAGMA table_xinfo` for a generated column that is not stored.
pub(super) const VIRTUAL_COLUMN: u64 = 2;
/// The findings about pages begin with this, and precede all others.
const PAGES: &str = "*** in database";

pub(super) struct Table {
    pub(super) name: String,
    pub(super) kind: Kind,
    pub(super) has_rowid: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Ordinary,
    /// It stores a part of a virtual table.
    Shadow,
    Fts5,
    /// Also FTS3.
    Fts4,
    OtherVirtual,
}

/// All tables, ordered by name.
pub(super) fn tables(db: &dyn Handle) -> SqlResult<Vec<Table>> {
    let mut rows = db.rows("PRAGMA main.table_list", &[])?;
    rows.sort_by(|one, other| one[1].bytes().cmp(other[1].bytes()));
    let has_shadow = |name: String| {
        rows.iter()
            .any(|row| row[2].text() == "shadow" && row[1].text().eq_ignore_ascii_case(&name))
    };

    let mut tables = vec![];
    for row in &rows {
        let name = row[1].text().into_owned();
        let kind = match &*row[2].text() {
            "view" => continue,
            "shadow" => Kind::Shadow,
            "virtual" if has_shadow(format!("{name}_idx")) => Kind::Fts5,
            "virtual" if has_shadow(format!("{name}_segdir")) => Kind::Fts4,
            "virtual" => Kind::OtherVirtual,
            _ => Kind::Ordinary,
        };
        tables.push(Table { name, kind, has_rowid: row[4].unsigned() == 0 });
    }
    Ok(tables)
}

/// Checks all pages, the free list, all indexes, and the virtual tables that have their own
/// content. It configures the connection, which is for checks only.
///
/// Returns the other FTS5 tables that have a finding. A wrong `'delete'` can cause that, so only a
/// difference between replicas is evidence of damage.
pub(super) fn check(db: &dyn Handle) -> SqlResult<Vec<String>> {
    // A constraint on `CURRENT_TIMESTAMP` need not hold any more.
    db.script("PRAGMA ignore_check_constraints = ON")?;
    // A full-text index may have a view as its content, and a view need not end.
    db.disable_views()?;

    match finding(db, "1")? {
        None => return Ok(vec![]),
        Some(found) if found.message.starts_with(PAGES) => return Err(found),
        // This finding or error may be harmless, and hides later ones. So each table is checked.
        Some(_) => {}
    }

    let tables = tables(db)?;
    let mut doubtful = vec![];
    for table in &tables {
        let Some(found) = finding(db, &quote(&table.name))? else { continue };
        let is_damage = match table.kind {
            Kind::Ordinary | Kind::Shadow => found.code == CORRUPT || !computes_columns(db, table)?,
            Kind::Fts5 | Kind::Fts4 => has_own_content(db, table, &tables)?,
            Kind::OtherVirtual => found.code == CORRUPT,
        };

        if is_damage {
            return Err(SqlError::new(CORRUPT, found.message));
        }
        if table.kind == Kind::Fts5 {
            doubtful.push(table.name.clone());
        }
    }
    Ok(doubtful)
}

/// The first finding, with the code `CORRUPT`, or else the error of an expression that has ended
/// the check.
fn finding(db: &dyn Handle, argument: &str) -> SqlResult<Option<SqlError>> {
    let mut first = None;
    let result = db.query(&format!("PRAGMA main.integrity_check({argument})"), &[], &mut |row| {
        if first.is_none() && row[0].text() != "ok" {
            first = Some(SqlError::new(CORRUPT, row[0].text().replace('\n', " ")));
        }
        Ok(())
    });

    match result {
        Err(error) if !error.is_deterministic() => Err(error),
        _ => Ok(first.or(result.err())),
    }
}

fn computes_columns(db: &dyn Handle, table: &Table) -> SqlResult<bool> {
    let columns = db.rows(&format!("PRAGMA table_xinfo({})", quote(&table.name)), &[])?;
    Ok(columns.iter().any(|column| column[6].unsigned() == VIRTUAL_COLUMN))
}

/// Whether only SQLite writes the text that a full-text table indexes.
fn has_own_content(db: &dyn Handle, table: &Table, all: &[Table]) -> SqlResult<bool> {
    let name = Value::Text(table.name.clone().into());
    let sql =
        db.value("SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ?", &[name])?;
    let sql = sql.text().to_ascii_lowercase().replace(char::is_whitespace, "");

    let content = format!("{}_content", table.name);
    Ok(all.iter().any(|other| other.name == content)
        && !["content=", "compress="].iter().any(|option| sql.contains(option)))
}
