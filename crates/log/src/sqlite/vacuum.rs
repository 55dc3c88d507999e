//! `PRAGMA heardof_vacuum` replaces the database by a copy without free pages and deleted rows.
//!
//! No command can tell the copy from the original, so it does not matter when a replica makes it,
//! or whether it succeeds. A plain `VACUUM` would renumber rowids and reorder the schema.

use super::binding::{Access, Handle, Open, SqlError, SqlResult, Value};
use super::error::ERROR;
use super::{contents, copy};
use std::hash::{DefaultHasher, Hasher};
use std::io::{self, Write};
use std::path::Path;
use tempfile::NamedTempFile;

const SCHEMA: &str = "SELECT rowid, type, name, sql FROM sqlite_schema ORDER BY 1";
/// SQLite keeps this table after the last use of `AUTOINCREMENT`, and `VACUUM` does not.
const CREATE_SEQUENCES: &str = "
    CREATE TABLE heardof_vacuum (id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE heardof_vacuum";
const HAS_SEQUENCES: &str = "SELECT count(*) FROM sqlite_schema WHERE name = 'sqlite_sequence'";

/// Copies the last commit of a database into a file in `directory`.
pub(super) fn compact(open: Open, database: &Path, directory: &Path) -> SqlResult<NamedTempFile> {
    let original = open(database, Access::Read)?;
    let number = |pragma| Ok::<_, SqlError>(original.value(pragma, &[])?.unsigned());
    let used_pages = number("PRAGMA page_count")? - number("PRAGMA freelist_count")?;
    copy::check_space(directory, used_pages * number("PRAGMA page_size")?)?;

    // With `INTO`, SQLite keeps the rowids.
    let file = NamedTempFile::new_in(directory)?;
    let name = file.path().to_str().ok_or_else(|| SqlError::new(ERROR, "the path is not UTF-8"))?;
    original.rows("VACUUM INTO ?", &[Value::Text(name.into())])?;
    restore_schema(&*original, &*open(file.path(), Access::Write)?)?;

    // SQLite does not promise the rowids.
    if digest(&*original)? != digest(&*open(file.path(), Access::Read)?)? {
        return Err(SqlError::new(ERROR, "the copy differs from the database"));
    }
    Ok(file)
}

/// Gives the rows of `sqlite_schema` their rowids and texts again.
fn restore_schema(original: &dyn Handle, copy: &dyn Handle) -> SqlResult {
    copy.script("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF")?;
    if original.value(HAS_SEQUENCES, &[])? != copy.value(HAS_SEQUENCES, &[])? {
        copy.script(CREATE_SEQUENCES)?;
    }

    copy.script("PRAGMA writable_schema = ON; BEGIN; UPDATE sqlite_schema SET rowid = -rowid")?;
    let update = "UPDATE sqlite_schema SET rowid = ?1, sql = ?4 WHERE type = ?2 AND name = ?3";
    original.query(SCHEMA, &[], &mut |row| copy.rows(update, &row).map(drop))?;
    copy.script("COMMIT")
}

fn digest(db: &dyn Handle) -> SqlResult<(Vec<Vec<Value>>, u64)> {
    let mut digest = Digest(DefaultHasher::new());
    contents::write_rows(db, &mut digest)?;
    Ok((db.rows(SCHEMA, &[])?, digest.0.finish()))
}

struct Digest(DefaultHasher);

impl Write for Digest {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
