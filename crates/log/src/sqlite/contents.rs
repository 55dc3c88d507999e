//! What replicas compare: the schema, and every row with its rowid. The bytes do not depend on the
//! layout of pages or on the batches. For example, the integer 7 is `1 │ length 8 │ 7`.

use super::binding::{Access, Handle, Open, SqlError, SqlResult, Value};
use super::error::CORRUPT;
use super::guard::{LOG_TABLES, STATISTICS, STORED_PRAGMAS, is_among};
use crate::StorageError;
use heardof_core::value::digest_bytes;
use std::io::{self, Write};

const FORMAT: &str = "sqlite contents 1";
/// The first release with `PRAGMA table_list`.
const MIN_VERSION: [u32; 2] = [3, 37];
/// The widest table has, with its rowid, more columns than a result may have.
const COLUMNS_PER_SCAN: usize = 1000;
/// The shadow tables with the rows of a virtual table. The others are full-text indexes, whose
/// segments depend on the batches.
const SHADOW_SUFFIXES: [&str; 3] = ["_content", "_docsize", "_node"];
/// `SCHEMA` may be reformatted.
const SCHEMA: &str = "
    SELECT type, name,
        replace(replace(replace(replace(sql, ' ', ''), x'09', ''), x'0a', ''), x'0d', '')
    FROM sqlite_schema WHERE tbl_name NOT GLOB 'sqlite_stat*' AND tbl_name != 'log_index'
    ORDER BY type, name";

/// Releases of SQLite differ in their messages, so only equal ones are compared.
pub(super) fn layout(open: Open) -> Result<u64, StorageError> {
    let version =
        open(":memory:".as_ref(), Access::Write)?.value("SELECT sqlite_version()", &[])?;
    let version = version.text();

    if version.split('.').map_while(|number| number.parse::<u32>().ok()).lt(MIN_VERSION) {
        let [major, minor] = MIN_VERSION;
        return Err(format!("SQLite {version} is older than {major}.{minor}").into());
    }
    Ok(digest_bytes(format!("{FORMAT} {version}").as_bytes()))
}

pub(super) fn write(db: &dyn Handle, out: &mut dyn Write) -> Result<(), StorageError> {
    let mut queries = vec![SCHEMA.to_string()];
    queries.extend(STORED_PRAGMAS.map(|name| format!("PRAGMA {name}")));

    for table in db.rows("PRAGMA main.table_list", &[])? {
        let name = table[1].text();
        let is_compared = match &*table[2].text() {
            "table" => {
                !is_among(&name, &[&LOG_TABLES[..], &STATISTICS, &["sqlite_schema"]].concat())
            }
            "shadow" => SHADOW_SUFFIXES.iter().any(|suffix| name.ends_with(suffix)),
            _ => false,
        };
        if is_compared {
            let has_rowid = table[4].unsigned() == 0;
            queries.extend(scans(db, &quote(&name), has_rowid)?);
        }
    }

    // The order of `table_list` is that of a hash table.
    queries.sort();
    for query in queries {
        db.query(&query, &[], &mut |row| {
            Ok(row.iter().try_for_each(|value| encode(value, out))?)
        })?;
        out.write_all(&[u8::MAX])?;
    }

    // Equal rows imply equal answers only if the indexes agree with the rows.
    Ok(check_integrity(db)?)
}

/// Checks all stored tables with their indexes, and with `sqlite_schema` the free pages.
///
/// Virtual tables are left out, but not their shadow tables: valid SQL can make a full-text index
/// differ from its content table, on all replicas alike.
pub(super) fn check_integrity(db: &dyn Handle) -> SqlResult {
    // A constraint on `CURRENT_TIMESTAMP` need not hold any more.
    db.script("PRAGMA ignore_check_constraints = ON")?;

    let tables = db.rows("PRAGMA main.table_list", &[])?;
    for table in tables.iter().filter(|table| !is_among(&table[2].text(), &["view", "virtual"])) {
        let check = format!("PRAGMA main.integrity_check({})", quote(&table[1].text()));
        match &*db.value(&check, &[])?.text() {
            "ok" => {}
            finding => return Err(SqlError::new(CORRUPT, finding.replace('\n', " "))),
        }
    }
    Ok(())
}

/// The queries for all stored values of a table, in the order of its key.
fn scans(db: &dyn Handle, table: &str, has_rowid: bool) -> SqlResult<Vec<String>> {
    const VIRTUAL: u64 = 2;

    let columns = db.rows(&format!("PRAGMA table_xinfo({table})"), &[])?;
    let stored = columns.iter().filter(|column| column[6].unsigned() != VIRTUAL);
    let mut names: Vec<_> = stored.map(|column| quote(&column[1].text())).collect();
    if has_rowid {
        // A column can hide each of these.
        let is_free = |alias: &&str| columns.iter().all(|it| !is_among(&it[1].text(), &[alias]));
        names.extend(["rowid", "_rowid_", "oid"].into_iter().find(is_free).map(String::from));
    }

    let scan = |names: &[String]| format!("SELECT {} FROM {table} NOT INDEXED", names.join(","));
    Ok(names.chunks(COLUMNS_PER_SCAN).map(scan).collect())
}

fn quote(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

fn encode(value: &Value, out: &mut dyn Write) -> io::Result<()> {
    let (kind, bytes): (u8, &[u8]) = match value {
        Value::Null => (0, &[]),
        Value::Integer(number) => (1, &number.to_le_bytes()),
        Value::Real(number) => (2, &number.to_le_bytes()),
        Value::Text(bytes) => (3, bytes),
        Value::Blob(bytes) => (4, bytes),
    };

    out.write_all(&[kind])?;
    out.write_all(&(bytes.len() as u64).to_le_bytes())?;
    out.write_all(bytes)
}
