//! Errors and damage that only one replica has.

use super::{
    Database, ENTRY, FAULT, apply, bytes, commit, contents, dump, install, open, reopen, run,
};
use heardof_log::{Damaged, DiskState};
use rusqlite::ffi;
use std::collections::BTreeSet;
use std::fs;

const PAGE_BYTES: usize = 4096;
const FILL: &str = "WITH n(k) AS (VALUES (1) UNION SELECT k + 1 FROM n LIMIT 20)
    INSERT INTO t0 (b) SELECT zeroblob(3000) FROM n";

#[test]
fn an_error_of_the_storage_is_no_answer_and_nothing_is_committed_after_it() {
    use ffi::{SQLITE_BUSY, SQLITE_CORRUPT, SQLITE_FULL, SQLITE_IOERR_READ, SQLITE_NOMEM};

    for code in [SQLITE_BUSY, SQLITE_CORRUPT, SQLITE_FULL, SQLITE_IOERR_READ, SQLITE_NOMEM] {
        let (_directory, mut database) = open();
        FAULT.set(Some(code));

        assert!(database.apply(FILL.into(), &ENTRY).is_err(), "{code}");
        assert!(run(&database.connection, "SELECT a FROM t0").is_err(), "{code}");
        assert!(commit(&mut database).is_err(), "{code}");
    }
}

#[test]
fn every_result_code_rejects_the_command_or_stops_the_replica() {
    use ffi::{SQLITE_CANTOPEN, SQLITE_INTERRUPT, SQLITE_IOERR, SQLITE_NOLFS, SQLITE_NOMEM};
    use ffi::{SQLITE_NOTADB, SQLITE_PERM, SQLITE_PROTOCOL};
    const OF_FILES: [i32; 5] =
        [SQLITE_CANTOPEN, SQLITE_IOERR, SQLITE_NOLFS, SQLITE_NOTADB, SQLITE_PERM];
    const OTHERS: [i32; 5] = [
        SQLITE_INTERRUPT,
        SQLITE_PROTOCOL,
        ffi::SQLITE_BUSY_SNAPSHOT,
        ffi::SQLITE_READONLY_DBMOVED,
        99,
    ];

    // The outcome of `SQLITE_NOMEM` depends on the memory of this machine.
    let (_directory, mut database) = open();
    let is_local = |code: &i32| OF_FILES.contains(code) || OTHERS.contains(code);
    for code in (1..=28).chain([100, 101]).filter(|code| !is_local(code) && *code != SQLITE_NOMEM) {
        let script = format!("DELETE FROM t0 | fail {code}");
        assert_eq!(apply(&mut database, &script).unwrap_err().code, code);
        assert_eq!(run(&database.connection, "SELECT a FROM t0").unwrap(), "1");
    }

    for code in OF_FILES.into_iter().chain(OTHERS) {
        let (_directory, mut database) = open();
        assert!(database.apply(format!("fail {code}"), &ENTRY).is_err(), "{code}");
    }
}

#[test]
fn damage_that_a_command_meets_each_time_is_no_answer() {
    let (directory, mut database) = open();
    apply(&mut database, FILL).unwrap();
    let mut database = reopen(&directory, database, |file| file[15 * PAGE_BYTES..][..9].fill(0));

    let result = database.apply("SELECT count(b) FROM t0".into(), &ENTRY);
    assert!(result.unwrap_err().is::<Damaged>());
}

#[test]
fn a_used_page_in_the_free_list_is_damage() {
    // The second column makes the check of the rows fail on all replicas.
    for column in ["c", "c TEXT AS (json(b))"] {
        let (directory, mut database) = open();
        let spare = "INSERT INTO t1 (a) VALUES (zeroblob(20000)) | DELETE FROM t1";
        apply(&mut database, &format!("{FILL} | {spare} | ALTER TABLE t0 ADD {column}")).unwrap();
        let page = run(&database.connection, "SELECT max(pageno) FROM dbstat WHERE name = 't0'");
        let page: u32 = page.unwrap().parse().unwrap();

        let database = reopen(&directory, database, |file| {
            let trunk = u32::from_be_bytes(*file[32..].first_chunk().unwrap()) as usize;
            file[(trunk - 1) * PAGE_BYTES + 8..][..4].copy_from_slice(&page.to_be_bytes());
        });
        assert!(contents(&database).unwrap_err().is::<Damaged>());
        assert!(bytes(database.snapshot().unwrap()).unwrap_err().is::<Damaged>());
    }
}

#[test]
fn a_changed_byte_in_a_full_text_index_is_found() {
    for (module, has_own_content) in [
        ("fts5 (b)", true),
        ("fts4 (b)", true),
        ("fts3 (b)", true),
        ("fts5 (b, content='')", false),
        ("fts5 (b, content=t0)", false),
        ("fts4 (b, content='')", false),
    ] {
        let (directory, mut database) = open();
        apply(&mut database, &format!("CREATE VIRTUAL TABLE f USING {module}")).unwrap();
        apply(&mut database, "INSERT INTO f (rowid, b) VALUES (1, 'WALRUS')").unwrap();
        commit(&mut database).unwrap();
        let sound = contents(&database).unwrap();

        // Only the index has the word in lower case.
        let database = reopen(&directory, database, |file| {
            file[file.windows(6).position(|word| word == b"walrus").unwrap()] ^= 1;
        });
        if has_own_content {
            assert!(contents(&database).unwrap_err().is::<Damaged>(), "{module}");
            assert!(bytes(database.snapshot().unwrap()).unwrap_err().is::<Damaged>(), "{module}");
        } else {
            assert_ne!(contents(&database).unwrap(), sound, "{module}");
        }
    }
}

#[test]
fn a_damaged_page_is_not_sent_installed_or_ignored() {
    let (directory, mut database) = open();
    apply(&mut database, FILL).unwrap();
    commit(&mut database).unwrap();
    drop(database);

    let path = directory.path().join("state.0");
    let good = fs::read(&path).unwrap();
    let mut damaged = good.clone();
    damaged[15 * PAGE_BYTES..][..PAGE_BYTES].fill(0);
    fs::write(&path, &damaged).unwrap();

    let mut database = Database::open(directory.path()).unwrap();
    let mut sent = vec![];
    assert!(database.snapshot().unwrap()(&mut sent).unwrap_err().is::<Damaged>());
    assert!(sent.is_empty());
    assert!(contents(&database).unwrap_err().is::<Damaged>());

    let ignored = database.apply("try SELECT count(b) FROM t0".into(), &ENTRY);
    assert!(ignored.unwrap_err().is::<Damaged>());

    let (directory, mut receiver) = open();
    let before = dump(&receiver.connection);
    for snapshot in [&damaged, &good[..10 * PAGE_BYTES], b"no database", b""] {
        install(&mut receiver, snapshot).unwrap_err();
        assert_eq!(dump(&receiver.connection), before);
    }

    install(&mut receiver, &good).unwrap();
    bytes(receiver.snapshot().unwrap()).unwrap();
    drop(receiver);
    let files = fs::read_dir(&directory).unwrap().count();
    assert_eq!(files, 3, "the lock, the database and the mark of its schema remain");
}

#[test]
fn every_change_shows_in_the_contents() {
    let wide: Vec<_> = (0..2000).map(|k| format!("c{k}")).collect();
    let changes = [
        "UPDATE t0 SET b = 1",
        "UPDATE t0 SET b = '1'",
        "UPDATE t0 SET b = x'31'",
        "UPDATE t0 SET b = CAST(x'ff' AS TEXT)",
        "UPDATE t0 SET b = CAST(x'fe' AS TEXT)",
        "PRAGMA user_version = 1",
        "CREATE VIEW v AS SELECT * FROM missing",
        "CREATE TABLE [a\"b] (rowid) | INSERT INTO [a\"b] VALUES (1)",
        "UPDATE [a\"b] SET oid = 2",
        "CREATE TABLE w (a PRIMARY KEY) WITHOUT ROWID",
        "INSERT INTO w VALUES (1)",
        "CREATE VIRTUAL TABLE f USING fts5 (a) | INSERT INTO f VALUES ('x')",
        "UPDATE f SET a = 'y'",
        &format!("CREATE TABLE wide ({}) | INSERT INTO wide DEFAULT VALUES", wide.join(",")),
        "UPDATE wide SET c1999 = 1",
    ];
    let (_directory, mut database) = open();
    let mut seen = BTreeSet::from([contents(&database).unwrap()]);

    for change in changes {
        apply(&mut database, change).unwrap();
        commit(&mut database).unwrap();
        assert!(seen.insert(contents(&database).unwrap()), "{change}");
    }
}

#[test]
fn an_index_that_differs_from_its_table_is_damage() {
    let (directory, mut database) = open();
    apply(&mut database, "CREATE INDEX i ON t0 (upper(b)) | UPDATE t0 SET b = 'needle'").unwrap();
    commit(&mut database).unwrap();
    drop(database);

    let path = directory.path().join("state.0");
    let mut file = fs::read(&path).unwrap();
    let at = file.windows(6).position(|bytes| bytes == b"NEEDLE").unwrap();
    file[at] = b'M';
    fs::write(&path, file).unwrap();

    let database = Database::open(directory.path()).unwrap();
    assert!(contents(&database).unwrap_err().is::<Damaged>());
}

#[test]
fn an_outdated_full_text_index_is_no_damage() {
    let (_directory, mut database) = open();
    let create = "CREATE VIRTUAL TABLE f USING fts4 (b, content=t0) | CREATE TABLE \"1\" (a)";
    for script in [create, "ALTER TABLE t0 RENAME TO renamed"] {
        apply(&mut database, script).unwrap();
        commit(&mut database).unwrap();

        let (_other, mut copy) = open();
        install(&mut copy, &bytes(database.snapshot().unwrap()).unwrap()).unwrap();
        assert_eq!(contents(&copy).unwrap(), contents(&database).unwrap());
    }
}
