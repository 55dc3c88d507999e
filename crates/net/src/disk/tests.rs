//! Logs in real files, on a disk that fails as it is told.

use super::*;
use crate::files::{create_directory, parent_directory};
use heardof_core::Pid;
use heardof_node::InstanceId;
use heardof_node::disk::Medium;
use heardof_node::storage::{self, Entry};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::ops::Range;
use std::path::PathBuf;
use std::rc::Rc;

/// The file of a log, and how its disk fails. The test can change that through a shared handle.
pub(crate) struct Fails {
    file: File,
    synced: u64,
    told: Rc<RefCell<Told>>,
}

/// How a disk fails, and what it was asked to do.
#[derive(Default)]
pub(crate) struct Told {
    /// These appends find no room: half of what is to be written is.
    pub(crate) full: Range<u32>,
    /// This sync fails, and what it should have made durable is gone.
    pub(crate) fails: Option<u32>,
    pub(crate) appends: u32,
    pub(crate) syncs: u32,
}

impl Fails {
    /// The disk fails as it is told from now on.
    pub(crate) fn on(disk: &mut Disk, told: Told) -> Rc<RefCell<Told>> {
        let told = Rc::new(RefCell::new(told));
        let file = OpenOptions::new().append(true).open(disk.path()).expect("it is there");
        disk.set_medium(Box::new(Fails { file, synced: disk.length(), told: told.clone() }));
        told
    }
}

impl Medium for Fails {
    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        let mut told = self.told.borrow_mut();
        told.appends += 1;
        if told.full.contains(&(told.appends - 1)) {
            self.file.write_all(&bytes[..bytes.len() / 2])?;
            return Err(ErrorKind::StorageFull.into());
        }
        self.file.write_all(bytes)
    }
    fn sync(&mut self) -> io::Result<()> {
        let mut told = self.told.borrow_mut();
        told.syncs += 1;
        if told.fails == Some(told.syncs - 1) {
            self.file.set_len(self.synced)?;
            return Err(io::Error::other("as asked"));
        }
        self.synced = self.file.metadata()?.len();
        Ok(())
    }
    fn cut(&mut self, length: u64) -> io::Result<()> {
        self.file.set_len(length)
    }
}

fn owner() -> Owner {
    Owner { cluster: 1, fingerprint: 2, process: Pid::new(3) }
}

fn state(round: u64) -> Entry {
    Entry::State { round, bytes: vec![round as u8; 100] }
}

/// A folder that is not there.
pub(crate) fn folder(name: &str) -> PathBuf {
    let folder = std::env::temp_dir().join(format!("heardof-disk-{name}-{}", std::process::id()));
    // What is not there need not be removed.
    let _ = std::fs::remove_dir_all(&folder);
    folder
}

fn open(folder: &Path) -> (Disk, BTreeMap<InstanceId, Entry>) {
    let Opened { disk, entries } =
        super::open(folder, &owner(), Truncation::Unnoticed).expect("a log that can be trusted");
    (disk, entries)
}

fn refused(folder: &Path) -> String {
    super::open(folder, &owner(), Truncation::Unnoticed).err().expect("refused").to_string()
}

#[test]
fn a_batch_is_one_sync() {
    let folder = folder("batch");
    let mut disk = open(&folder).0;
    let told = Fails::on(&mut disk, Told::default());
    disk.put(1, &state(4), Some(4));
    disk.put(2, &state(5), Some(5));
    disk.put(3, &Entry::Over { bytes: vec![] }, None);
    assert_eq!(disk.commit(0).expect("durable"), [(1, 4), (2, 5)]);
    assert_eq!((told.borrow().syncs, disk.commit(0).expect("nothing to do")), (1, vec![]));
    drop(disk);
    assert_eq!(open(&folder).1.len(), 3);
    std::fs::remove_dir_all(&folder).expect("removed");
}

#[test]
fn a_full_disk_is_tried_again_in_order() {
    let folder = folder("full");
    let (mut disk, start) = (open(&folder).0, 0);
    Fails::on(&mut disk, Told { full: 0..1, ..Told::default() });
    disk.put(1, &state(4), Some(4));
    assert_eq!(
        (disk.commit(start).expect("waits"), disk.full_count(), disk.is_full()),
        (vec![], 1, true)
    );
    assert_eq!(
        std::fs::metadata(disk.path()).expect("there").len(),
        disk.length(),
        "half a batch is cut off"
    );
    disk.put(2, &state(7), Some(7));
    assert_eq!(disk.commit(start + FULL_DISK_RETRY / 2).expect("not yet"), []);
    assert_eq!(disk.again(start), Some(start + FULL_DISK_RETRY));
    assert_eq!(disk.commit(start + FULL_DISK_RETRY).expect("durable"), [(1, 4), (2, 7)]);
    assert_eq!((disk.again(start), disk.is_full()), (None, false));
    drop(disk);
    assert_eq!(open(&folder).1.len(), 2);
    std::fs::remove_dir_all(&folder).expect("removed");
}

#[test]
fn a_sync_that_fails_is_the_end() {
    let folder = folder("sync");
    let mut disk = open(&folder).0;
    Fails::on(&mut disk, Told { fails: Some(0), ..Told::default() });
    disk.put(1, &state(4), Some(4));
    let error = NetError::from(disk.commit(0).expect_err("nobody goes on")).to_string();
    let expected = "p3.log: p3 cannot persist its state: as asked; the process has stopped, and \
                    recovers from its disk when restarted";
    assert!(error.ends_with(expected), "{error}");
    std::fs::remove_dir_all(&folder).expect("removed");
}

#[test]
fn what_is_durable_comes_back() {
    let folder = folder("comes-back");
    let (mut disk, entries) = open(&folder);
    assert!(entries.is_empty());
    for round in 0..10 {
        disk.put(8, &state(round), Some(round));
        assert_eq!(disk.commit(0).expect("durable"), [(8, round)]);
    }
    let error = refused(&folder);
    assert!(
        error.ends_with("p3.log: another process is already running and uses this log"),
        "{error}"
    );
    let long = disk.length();
    drop(disk);
    let (disk, entries) = open(&folder);
    assert_eq!((entries.get(&8), entries.len()), (Some(&state(9)), 1));
    assert!(disk.length() < long / 5, "only the last record is kept");
    drop(disk);
    let path = folder.join("p3.log");
    let mut bytes = std::fs::read(&path).expect("there");
    *bytes.last_mut().expect("a checksum") ^= 1;
    std::fs::write(&path, &bytes).expect("written");
    let error = super::open(&folder, &owner(), Truncation::Unnoticed).err().expect("a flipped bit");
    assert!(matches!(error, NetError::Refused { .. }), "{error}");
    assert_eq!(std::fs::read(&path).expect("there"), bytes, "and left as it is");
    std::fs::remove_dir_all(&folder).expect("removed");
}

/// The log is replaced by a shorter one when the process starts. A crash meanwhile leaves the old
/// one, and beside it any part of the new.
#[test]
fn a_replacement_that_was_not_finished_is_void() {
    let folder = folder("replaced");
    let mut disk = open(&folder).0;
    disk.put(8, &state(1), Some(1));
    disk.commit(0).expect("durable");
    drop(disk);
    let new = std::fs::read(folder.join("p3.log")).expect("there");
    for written in [0, 1, storage::HEADER, storage::HEADER + 1, 100, new.len()] {
        std::fs::write(folder.join("p3.log.new"), &new[..written]).expect("written");
        assert_eq!(
            open(&folder).1,
            BTreeMap::from([(8, state(1))]),
            "{written} bytes of the new one"
        );
    }
    std::fs::remove_dir_all(&folder).expect("removed");
}

#[test]
fn a_log_that_has_grown_long_is_written_anew() {
    let folder = folder("long");
    let mut disk = open(&folder).0;
    let large = |k: u8| Entry::State { round: k.into(), bytes: vec![k; 1 << 20] };
    for k in 0..17 {
        disk.put(1, &large(k), Some(k.into()));
        disk.commit(0).expect("durable");
        disk.tidy().expect("written anew");
    }
    assert!(disk.length() < 3 << 20, "{} bytes", disk.length());
    disk.put(1, &large(99), None);
    disk.commit(0).expect("durable");
    drop(disk);
    assert_eq!(open(&folder).1.get(&1), Some(&large(99)));
    std::fs::remove_dir_all(&folder).expect("removed");
}

#[test]
fn a_filled_log_seldom_grows_and_recovery_ignores_its_zeros() {
    let folder = folder("filled");
    let mut disk = super::open(&folder, &owner(), Truncation::Refused).expect("it is new").disk;
    let (mut plain, mut log) = storage::create(&owner());

    let mut lengths = vec![];
    for key in 0..200 {
        disk.put(key, &state(key), None);
        disk.commit(0).expect("durable");
        log.put(key, &state(key));
        plain.extend(log.seal().expect("it has an entry"));

        let bytes = std::fs::read(disk.path()).expect("there");
        assert_eq!(storage::recover(&owner(), &bytes), storage::recover(&owner(), &plain));
        lengths.push(bytes.len());
    }

    std::fs::remove_dir_all(&folder).expect("removed");
    lengths.dedup();
    assert!(lengths.len() < 50, "{lengths:?}");
}

#[test]
fn a_folder_that_is_none_is_named() {
    let folder = folder("file");
    std::fs::write(&folder, "in the way").expect("written");
    let error = refused(&folder);
    let start = format!("{}: p3 cannot persist its state: ", folder.display());
    assert!(error.starts_with(&start), "{error}");
    std::fs::remove_file(&folder).expect("removed");
}

#[cfg(unix)]
#[test]
fn only_the_owner_can_access_the_files() {
    use std::os::unix::fs::PermissionsExt;
    let folder = folder("mode");
    let mode = |name: &str| {
        std::fs::metadata(folder.join(name)).expect("it exists").permissions().mode() & 0o777
    };
    drop(open(&folder));
    assert_eq!([mode("p3.log"), mode("p3.lock")], [0o600; 2]);
    // Earlier versions created the log with the default mode.
    std::fs::set_permissions(folder.join("p3.log"), PermissionsExt::from_mode(0o644))
        .expect("the test owns it");
    drop(open(&folder));
    assert_eq!(mode("p3.log"), 0o600);
    std::fs::remove_dir_all(&folder).expect("removed");
}

#[test]
fn the_parent_of_each_new_directory_is_synced() {
    let base = folder("parents");
    let synced_for = |path: &Path| {
        let mut synced = vec![];
        let record = |parent: &Path| {
            assert!(path.is_dir(), "the directory is created before the sync");
            synced.push(parent.to_path_buf());
            Ok(())
        };
        create_directory(path, record).expect("it can be created");
        synced
    };
    assert_eq!(synced_for(&base), [std::env::temp_dir()]);
    assert_eq!(synced_for(&base.join("a/b")), [base.join("a"), base.clone()]);
    assert!(synced_for(&base.join("a/b")).is_empty());
    assert_eq!(parent_directory(Path::new("relative")), Path::new("."));
    std::fs::remove_dir_all(&base).expect("removed");
}
