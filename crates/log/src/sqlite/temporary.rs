//! Keeps SQLite's temporary files, such as the undo journal of a large `UPDATE`, in the directory
//! of the database. Its default, `/var/tmp`, is read-only in many containers.
//!
//! SQLite has one such setting for the whole process. Several databases take turns, so it always
//! names the directory of an open one. SQLite unlinks each file as soon as it has created it.

use super::binding::{Access, Handle, Open, SqlResult, Value};
use crate::platform::environment::lock;
use std::path::Path;
use std::sync::Mutex;

/// From this release on, SQLite locks the setting.
const MIN_VERSION: [u32; 2] = [3, 40];

/// The directories of the open databases. SQLite uses the last one.
static DIRECTORIES: Mutex<Vec<String>> = Mutex::new(vec![]);

pub(super) struct TemporaryFiles {
    directory: String,
    /// Any connection can change the setting.
    db: Box<dyn Handle>,
}

impl TemporaryFiles {
    /// `None` if SQLite cannot use the directory, and has to keep temporary data in memory.
    pub(super) fn open(open: Open, directory: &Path) -> SqlResult<Option<TemporaryFiles>> {
        let db = open(":memory:".as_ref(), Access::Write)?;
        let is_supported = db.is_at_least(MIN_VERSION)?;
        let Some(directory) = directory.to_str().filter(|_| is_supported) else { return Ok(None) };

        let mut directories = lock(&DIRECTORIES);
        point_to(&*db, directory)?;
        // A build may omit the pragma.
        if db.value("PRAGMA temp_store_directory", &[])? != Value::Text(directory.into()) {
            return Ok(None);
        }

        directories.push(directory.into());
        Ok(Some(TemporaryFiles { directory: directory.into(), db }))
    }

    /// Takes the setting back from another database.
    pub(super) fn claim(&self) -> SqlResult {
        let mut directories = lock(&DIRECTORIES);
        if directories.last() != Some(&self.directory) {
            point_to(&*self.db, &self.directory)?;
            directories.sort_by_key(|directory| *directory == self.directory);
        }
        Ok(())
    }
}

impl Drop for TemporaryFiles {
    fn drop(&mut self) {
        let mut directories = lock(&DIRECTORIES);
        if let Some(own) = directories.iter().position(|directory| *directory == self.directory) {
            directories.remove(own);
        }

        // That directory may be gone. SQLite then falls back to its default.
        let _ = point_to(&*self.db, directories.last().map_or("", String::as_str));
    }
}

fn point_to(db: &dyn Handle, directory: &str) -> SqlResult {
    db.script(&format!("PRAGMA temp_store_directory = '{}'", directory.replace('\'', "''")))
}
