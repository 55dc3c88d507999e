//! The files of a database: their size, their permissions, and where they are.

use super::{Database, apply, bytes, commit, contents, install, open, run};
use heardof_log::DiskState;
use std::fs;
use std::path::Path;

const SECRETS: &str = "WITH n(k) AS (VALUES (1) UNION SELECT k + 1 FROM n LIMIT 100)
    INSERT INTO t1 (a) SELECT iif(k % 50, 'private' || hex(zeroblob(1500)), k) FROM n";
const ORDER: &str = "SELECT rowid, name, sql FROM sqlite_schema | SELECT rowid, a FROM t1";

fn has_secret(bytes: &[u8]) -> bool {
    bytes.windows(7).any(|word| word == b"private")
}

fn stores_secret(directory: &Path) -> bool {
    fs::read_dir(directory)
        .unwrap()
        .any(|file| has_secret(&fs::read(file.unwrap().path()).unwrap()))
}

/// A database with deleted rows, gaps in its rowids, and a schema that `VACUUM` would change.
fn fragmented() -> (tempfile::TempDir, Database) {
    let (directory, mut database) = open();
    let schema = "CREATE TABLE c (a INTEGER PRIMARY KEY AUTOINCREMENT) | CREATE VIEW v AS SELECT 1 \
        | CREATE INDEX i ON t0 (date(a)) /* kept */ | CREATE VIRTUAL TABLE f USING fts5 (a) \
        | CREATE TABLE w (a UNIQUE, b) | INSERT INTO w (rowid, a, b) VALUES (7, 1, '') \
        | ALTER TABLE w ADD c TEXT AS (json(b)) | DROP TABLE c | PRAGMA user_version = 3";
    for script in [schema, SECRETS, "DELETE FROM t1 WHERE typeof(a) = 'text'"] {
        apply(&mut database, script).unwrap();
        commit(&mut database).unwrap();
    }

    assert!(stores_secret(directory.path()));
    (directory, database)
}

#[test]
fn a_vacuum_erases_deleted_rows_and_changes_nothing_else() {
    let (directory, mut database) = fragmented();
    let observe = |database: &Database| {
        (
            contents(database).unwrap(),
            run(&database.connection, ORDER).unwrap(),
            database.records().unwrap(),
        )
    };
    let before = observe(&database);
    let earlier_snapshot = database.snapshot().unwrap();

    apply(&mut database, "PRAGMA heardof_vacuum | SELEC").unwrap_err();
    commit(&mut database).unwrap();
    assert!(stores_secret(directory.path()));

    apply(&mut database, "PRAGMA heardof_vacuum").unwrap();
    commit(&mut database).unwrap();
    assert!(!stores_secret(directory.path()));
    assert_eq!(observe(&database), before);

    let snapshot = bytes(database.snapshot().unwrap()).unwrap();
    assert!(snapshot.len() < 100_000 && !has_secret(&snapshot));
    assert!(bytes(earlier_snapshot).unwrap().len() > 100_000);
}

/// Rows of all lengths move between pages, overflow, and leave free blocks in tables and indexes.
#[test]
fn a_snapshot_lacks_deleted_rows_and_has_all_others() {
    let (_directory, mut database) = fragmented();
    let schema = "CREATE TABLE r (k, a) | CREATE INDEX by_a ON r (a) \
        | CREATE TABLE n (k, a, PRIMARY KEY (a, k)) WITHOUT ROWID | CREATE TABLE dropped (a) \
        | INSERT INTO dropped VALUES ('private')";
    apply(&mut database, schema).unwrap();
    for table in ["r", "n"] {
        let rows = format!(
            "WITH s(k) AS (VALUES (1) UNION SELECT k + 1 FROM s LIMIT 300) INSERT INTO {table} \
             SELECT k, (k * 37 % 101) || replace(hex(zeroblob(k * k * k % iif(k % 7, 40, 1500))), \
             '00', iif(k % 3, 'private', 'visible')) FROM s"
        );
        apply(&mut database, &rows).unwrap();
    }
    commit(&mut database).unwrap();
    let erase = "DELETE FROM r WHERE k % 3 = 1 | UPDATE r SET a = upper(a) WHERE k % 3 = 2 \
        | DELETE FROM n WHERE k % 3 > 0 | DROP TABLE dropped \
        | INSERT INTO r (rowid, a) VALUES (-1, zeroblob(5000))";
    apply(&mut database, erase).unwrap();
    commit(&mut database).unwrap();

    let snapshot = bytes(database.snapshot().unwrap()).unwrap();
    assert!(!has_secret(&snapshot));
    let (_other, mut copy) = open();
    install(&mut copy, &snapshot).unwrap();
    assert_eq!(contents(&copy).unwrap(), contents(&database).unwrap());
}

#[test]
fn a_failed_vacuum_is_an_event() {
    let (directory, mut database) = fragmented();
    let (sender, events) = std::sync::mpsc::channel();
    database.set_reporter(Box::new(move |event| sender.send(event.event).unwrap()));

    // The open connection goes on, but no second one can read the database.
    fs::rename(directory.path().join("state.0"), directory.path().join("moved")).unwrap();
    apply(&mut database, "PRAGMA heardof_vacuum").unwrap();
    commit(&mut database).unwrap();
    assert_eq!(Vec::from_iter(events.try_iter()), ["vacuum_failed"]);
}

#[test]
fn a_vacuum_that_a_crash_has_cut_short_is_repeated() {
    let (directory, database) = fragmented();
    drop(database);
    fs::write(directory.path().join("vacuum"), "").unwrap();

    let _database = Database::open(directory.path()).unwrap();
    assert!(!stores_secret(directory.path()));
    assert!(!directory.path().join("vacuum").exists());
}

#[test]
#[cfg(unix)]
fn only_the_owner_can_read_the_database() {
    use std::os::unix::fs::PermissionsExt;

    let parent = tempfile::tempdir().unwrap();
    let directory = parent.path().join("new");
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    for _ in 0..2 {
        let _database = Database::open(&directory).unwrap();
        let files = fs::read_dir(&directory).unwrap();
        assert_eq!(Vec::from_iter(files.map(|file| mode(&file.unwrap().path()))), [0o600; 5]);
        assert_eq!(mode(&directory), 0o700);

        // As an earlier release has left it.
        fs::set_permissions(directory.join("state.0"), fs::Permissions::from_mode(0o644)).unwrap();
    }
}

/// The place of temporary files is a setting of the process, so this test starts its own.
#[test]
#[cfg(target_os = "linux")]
fn temporary_files_are_in_the_directory_of_the_database() {
    const ALONE: &str = "SQL_ALONE";
    if std::env::var_os(ALONE).is_none() {
        let mut program = std::process::Command::new(std::env::current_exe().unwrap());
        let output = program.arg("upkeep::temporary_files").env(ALONE, "1").output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        return assert!(text.contains("1 passed"), "{text}");
    }

    let mut databases = [open(), open()];
    drop(open());
    for (directory, database) in &mut databases {
        apply(database, SECRETS).unwrap();
        apply(database, "UPDATE t1 SET a = upper(a)").unwrap();

        let files = fs::read_dir("/proc/self/fd").unwrap();
        let files = files.filter_map(|file| fs::read_link(file.unwrap().path()).ok());
        let temporary =
            Vec::from_iter(files.filter(|it| it.to_string_lossy().ends_with("(deleted)")));
        let own = directory.path().canonicalize().unwrap();
        assert!(temporary.len() == 1 && temporary[0].starts_with(own), "{temporary:?}");
        commit(database).unwrap();
    }
}
