//! What replicas compare: the schema, every row with its rowid, and the terms of full-text indexes.
//! The bytes do not depend on the layout of pages or on the batches.
//!
//! For example, the integer 7 is `1 │ length 8 │ 7`.

use super::binding::{Access, Handle, Open, SqlResult, Value, quote};
use super::guard::{LOG_TABLES, STATISTICS, STORED_PRAGMAS};
use super::integrity::{self, Kind, VIRTUAL_COLUMN};
use super::text::is_among;
use crate::StorageError;
use heardof_core::value::digest_bytes;
use std::io::{self, Write};

const FORMAT: &str = "sqlite contents 2";
/// The first release with `PRAGMA table_list`.
const MIN_VERSION: [u32; 2] = [3, 37];
/// The widest table has, with its rowid, more columns than a result may have.
const COLUMNS_PER_SCAN: usize = 1000;
/// The shadow tables with the rows of a virtual table. The others are full-text indexes, whose
/// segments depend on the releases that have written them.
const SHADOW_SUFFIXES: [&str; 4] = ["_config", "_content", "_docsize", "_node"];
/// `SCHEMA` may be reformatted.
const SCHEMA: &str = "
    SELECT type, name,
        replace(replace(replace(replace(sql, ' ', ''), x'09', ''), x'0a', ''), x'0d', '')
    FROM sqlite_schema WHERE tbl_name NOT GLOB 'sqlite_stat*' AND tbl_name != 'log_index'
    ORDER BY type, name";

/// Releases of SQLite differ in their messages, so only equal ones are compared.
pub(super) fn layout(open: Open) -> Result<u64, StorageError> {
    let db = open(":memory:".as_ref(), Access::Write)?;
    let version = db.value("SELECT sqlite_version()", &[])?;
    let version = version.text();

    if !db.is_at_least(MIN_VERSION)? {
        let [major, minor] = MIN_VERSION;
        return Err(format!("SQLite {version} is older than {major}.{minor}").into());
    }
    Ok(digest_bytes(format!("{FORMAT} {version}").as_bytes()))
}

/// A digest of what determines the number of steps that SQLite takes: its source and its options.
pub(super) fn build(open: Open) -> SqlResult<u64> {
    let db = open(":memory:".as_ref(), Access::Write)?;
    let mut text = db.value("SELECT sqlite_source_id()", &[])?.bytes().to_vec();

    let options = db.rows("PRAGMA compile_options", &[])?;
    for option in options.iter().filter(|option| !option[0].bytes().starts_with(b"COMPILER=")) {
        text.extend_from_slice(option[0].bytes());
    }
    Ok(digest_bytes(&text))
}

/// Identifies a `SCHEMA`, however it is formatted.
pub(super) fn schema_digest(schema: &str) -> u64 {
    digest_bytes(String::from_iter(schema.split_ascii_whitespace()).as_bytes())
}

pub(super) fn write(db: &dyn Handle, out: &mut dyn Write) -> SqlResult {
    write_rows(db, out)?;
    write_terms(db, out)?;

    // Equal rows imply equal answers only if the indexes agree with the rows.
    for doubtful in integrity::check(db)? {
        encode(&Value::Text(doubtful.into()), out)?;
    }
    Ok(())
}

pub(super) fn write_rows(db: &dyn Handle, out: &mut dyn Write) -> SqlResult {
    let mut queries = vec![SCHEMA.to_string()];
    queries.extend(STORED_PRAGMAS.map(|name| format!("PRAGMA {name}")));

    let local_tables = [&LOG_TABLES[..], &STATISTICS, &["sqlite_schema"]].concat();
    for table in integrity::tables(db)? {
        let is_compared = match table.kind {
            Kind::Ordinary => !is_among(&table.name, &local_tables),
            Kind::Shadow => SHADOW_SUFFIXES.iter().any(|suffix| table.name.ends_with(suffix)),
            _ => false,
        };
        if is_compared {
            queries.extend(scans(db, &quote(&table.name), table.has_rowid)?);
        }
    }
    queries.iter().try_for_each(|query| write_result(db, query, out))
}

/// FTS5 lists every occurrence of a term, and FTS4 counts them for each column.
fn write_terms(db: &dyn Handle, out: &mut dyn Write) -> SqlResult {
    for (number, table) in integrity::tables(db)?.iter().enumerate() {
        let module = match table.kind {
            Kind::Fts5 => format!("fts5vocab(main, {}, instance)", quote(&table.name)),
            Kind::Fts4 => format!("fts4aux(main, {})", quote(&table.name)),
            _ => continue,
        };

        let terms = format!("temp.heardof_terms_{number}");
        let created = db.script(&format!("CREATE VIRTUAL TABLE {terms} USING {module}"));
        match created.and_then(|()| write_result(db, &format!("SELECT * FROM {terms}"), out)) {
            // Valid SQL can make the table unreadable. Then it is so on all replicas.
            Err(error) if error.is_deterministic() => encode(&Value::Null, out)?,
            other => other?,
        }
    }
    Ok(())
}

fn write_result(db: &dyn Handle, query: &str, out: &mut dyn Write) -> SqlResult {
    db.query(query, &[], &mut |row| Ok(row.iter().try_for_each(|value| encode(value, out))?))?;
    Ok(out.write_all(&[u8::MAX])?)
}

/// The queries for all stored values of a table, in the order of its key.
fn scans(db: &dyn Handle, table: &str, has_rowid: bool) -> SqlResult<Vec<String>> {
    let columns = db.rows(&format!("PRAGMA table_xinfo({table})"), &[])?;
    let stored = columns.iter().filter(|column| column[6].unsigned() != VIRTUAL_COLUMN);
    let mut names: Vec<_> = stored.map(|column| quote(&column[1].text())).collect();
    if has_rowid {
        // A column can hide each of these.
        let is_free = |alias: &&str| columns.iter().all(|it| !is_among(&it[1].text(), &[alias]));
        names.extend(["rowid", "_rowid_", "oid"].into_iter().find(is_free).map(String::from));
    }

    let scan = |names: &[String]| format!("SELECT {} FROM {table} NOT INDEXED", names.join(","));
    Ok(names.chunks(COLUMNS_PER_SCAN).map(scan).collect())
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
