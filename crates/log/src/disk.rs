//! The storage of a replica: a folder with `journal.7` and later journals, `snapshot.7` (the state at the start of that journal), and
//! `lock`.
//!
//! Journals are pre-filled with zeros, so that a sync only has to write data. The next journal is prepared while the current one is in use.
//! When the journals have grown long, a snapshot for the start of the next journal is written in the background; it makes the older files
//! obsolete.
//!
//! Once the disk has filled up, the log saves space: it prepares and reuses no files, and writes snapshots often enough that journals take
//! a quarter of the space that the log had. If the journals have taken the last byte, deleting the file `reserve` makes space for the
//! snapshot that replaces them.
//!
//! Votes wait for the same disk. So background work runs in small steps with pauses, and replicas that started together stagger their
//! snapshots. Deleting a journal stalls the file system, so an old one is renamed (`spare.2`) and reused.

use crate::files::ReadsDisk;
use crate::journal::{Journal, Reading, Write, write_snapshot_file};
use crate::machine::StateMachine;
use crate::replica::{Past, Replica};
use heardof_core::Pid;
use heardof_net::{FileLock, NetError};
use heardof_node::InstanceId;
use heardof_node::storage::{Owner, Refusal};
use std::collections::BTreeMap;
use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Seek, SeekFrom, Write as _};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

/// How many bytes of zeros a journal begins with; one of a replica that comes back is needed at once, and has fewer.
const ROOM: u64 = 32 << 20;
const FIRST: u64 = 8 << 20;
/// The next journal is begun when there is room for so much. It is made from when a quarter of the room is used.
const LITTLE: u64 = 2 << 20;
/// How many parts it is made in.
const PARTS: u64 = ROOM / ZEROS as u64;
const ZEROS: usize = 256 << 10;
/// So many bytes of journals need no snapshot.
const SMALL: u64 = 256 << 20;
/// How long the disk is left alone after each part of what is written beside the replica.
const PAUSE: Duration = Duration::from_millis(5);
/// How long a full disk is left alone before the next try, in nanoseconds; and before the next try to make room.
const FULL: u64 = 100_000_000;
const NO_ROOM: u64 = 1_000_000_000;
/// A journal without zeros grows by so many bytes at a time. On a small disk there are so many bytes of journals at least before a snapshot.
const STEP: u64 = 1 << 20;

/// A file of zeros that holds space for a new journal and a small snapshot.
const RESERVE: &str = "reserve";
const RESERVE_BYTES: u64 = 4 << 20;

/// A file that marks a folder whose state differs from that of the other replicas.
const DIVERGED: &str = "diverged";

/// An open disk.
#[derive(Debug)]
pub struct Disk {
    folder: PathBuf,
    owner: Owner,
    _lock: FileLock,
    /// What is written to; none before [`begin`](Disk::begin).
    open: Option<Open>,
    number: u64,
    /// The next journal, which is being made.
    next: Option<Next>,
    /// How many bytes of journals there are since the last snapshot, without the open one.
    since: u64,
    /// Votes of the last life.
    votes: BTreeMap<u64, crate::replica::Vote>,
    /// What there was no room for, and when it is tried again.
    stuck: Option<(Write, u64)>,
    /// A snapshot that is being written, for the journal with this number.
    writing: Option<(JoinHandle<io::Result<u64>>, u64)>,
    /// How long the last one was.
    snapshot: u64,
    /// What is there from earlier lives is to be replaced by a snapshot.
    is_old: bool,
    /// No snapshot is to be begun now, if that can wait.
    postponed: bool,
    /// The disk was full: after so many bytes of journals another snapshot is written. And when that is tried again.
    small: Option<(u64, u64)>,
    /// The snapshot that is being written needs the space of the reserve, so the journal must not grow.
    uses_reserve: bool,
    /// How often the disk was full.
    pub full: u64,
}

#[derive(Debug)]
struct Open {
    journal: Journal,
    file: File,
    at: u64,
    /// Zeros reach so far.
    room: u64,
}

/// A journal that is being made beside the replica, as fast as the one before is used up.
#[derive(Debug)]
struct Next {
    file: JoinHandle<io::Result<File>>,
    /// Each allows one part.
    parts: Sender<()>,
    allowed: u64,
}

impl Next {
    fn allow(&mut self, parts: u64) {
        for _ in self.allowed..parts.min(PARTS) {
            self.allowed += 1;
            // If it has failed, it says so when it is needed.
            let _ = self.parts.send(());
        }
    }
}

fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
}

/// The numbers of the files with this name, in order.
fn numbers(folder: &Path, name: &str) -> io::Result<Vec<u64>> {
    let of =
        |entry: io::Result<std::fs::DirEntry>| entry.map(|e| e.file_name().to_str()?.strip_prefix(name)?.strip_prefix('.')?.parse().ok());
    let found: Vec<Option<u64>> = std::fs::read_dir(folder)?.map(of).collect::<io::Result<_>>()?;
    let mut found: Vec<u64> = found.into_iter().flatten().collect();
    found.sort_unstable();
    Ok(found)
}

/// Writes so many zeros at the end, and syncs. All or none of them.
fn fill(file: &mut File, count: u64) -> io::Result<()> {
    let before = file.seek(SeekFrom::End(0))?;
    let filled = file.write_all(&vec![0; count as usize]).and_then(|()| file.sync_all());
    if filled.is_err() {
        file.set_len(before)?;
    }
    filled
}

/// Creates the reserve if it is missing and there is space for it.
fn set_aside(folder: &Path) -> io::Result<()> {
    let path = folder.join(RESERVE);
    if path.metadata().is_ok_and(|file| file.len() == RESERVE_BYTES) {
        return Ok(());
    }
    File::create(&path).and_then(|mut file| fill(&mut file, RESERVE_BYTES)).or_else(|error| {
        let _ = std::fs::remove_file(&path);
        if is_full(&error) { Ok(()) } else { Err(error) }
    })
}

/// Removes these files, as far as that works: they are of no use.
fn remove(folder: &Path, name: &str, is_useless: impl Fn(u64) -> bool) {
    for number in numbers(folder, name).unwrap_or_default().into_iter().filter(|number| is_useless(*number)) {
        let _ = std::fs::remove_file(folder.join(format!("{name}.{number}")));
    }
}

/// Writes some bytes, and leaves the disk alone for a moment.
#[expect(clippy::disallowed_methods, reason = "a thread of its own, which nothing waits for")]
fn beside(file: &mut File, bytes: &[u8]) -> io::Result<()> {
    file.write_all(bytes)?;
    file.sync_data()?;
    std::thread::sleep(PAUSE);
    Ok(())
}

/// The folder knows of it.
fn rename(folder: &Path, from: &Path, to: &Path) -> io::Result<()> {
    std::fs::rename(from, to)?;
    File::open(folder)?.sync_all()
}

/// A new journal with zeros in it, made from an old one if there is one, as far as there are `parts`.
fn prepare(folder: &Path, number: u64, parts: &Receiver<()>) -> io::Result<File> {
    let spare = numbers(folder, "spare")?.first().copied().unwrap_or(number);
    let path = folder.join(format!("spare.{spare}"));
    let fill = || {
        let mut file = OpenOptions::new().write(true).create(true).truncate(false).open(&path)?;
        file.set_len(file.metadata()?.len().min(ROOM))?;
        for _ in 0..PARTS {
            parts.recv().map_err(|_| io::Error::other("the new journal is no longer needed"))?;
            beside(&mut file, &[0; ZEROS])?;
        }
        file.sync_all()?;
        rename(folder, &path, &folder.join(format!("journal.{number}")))?;
        Ok(file)
    };
    // What there is of it would only take room.
    fill().inspect_err(|_| _ = std::fs::remove_file(&path))
}

/// Frees a file in parts: gigabytes at once would hold up the syncs of votes.
fn remove_slowly(path: &Path) -> io::Result<()> {
    let mut file = OpenOptions::new().write(true).open(path)?;
    for parts in (1..file.metadata()?.len() / ROOM).rev() {
        file.set_len(parts * ROOM)?;
        beside(&mut file, &[])?;
    }
    std::fs::remove_file(path)
}

/// Removes what was before a snapshot, but for `most` journals, which are used again.
fn remove_old(folder: &Path, number: u64, most: u64) -> io::Result<()> {
    let mut spares = numbers(folder, "spare")?.len() as u64;
    for name in ["journal", "snapshot"] {
        for old in numbers(folder, name)?.into_iter().filter(|old| *old < number) {
            let path = folder.join(format!("{name}.{old}"));
            if name == "journal" && spares < most {
                spares += 1;
                std::fs::rename(path, folder.join(format!("spare.{old}")))?;
            } else {
                remove_slowly(&path)?;
            }
        }
    }
    Ok(())
}

/// With so many bytes of journals another snapshot is written, if the last one was so long.
fn long(snapshot: u64) -> u64 {
    SMALL.max(snapshot)
}

impl Open {
    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        if self.at + bytes.len() as u64 > self.room {
            let (length, missing) = (bytes.len() as u64, self.at + bytes.len() as u64 - self.room);
            let step = match fill(&mut self.file, STEP.max(length)) {
                Ok(()) => STEP.max(length),
                Err(error) if is_full(&error) => fill(&mut self.file, missing).map(|()| missing)?,
                Err(error) => return Err(error),
            };
            self.room += step;
        }
        self.file.seek(SeekFrom::Start(self.at))?;
        self.file.write_all(bytes)?;
        // One that fails is never repeated: the system may have thrown away what it could not write, and say that all is well.
        self.file.sync_data().map_err(|error| io::Error::other(format!("cannot sync the journal to disk: {error}")))?;
        self.at += bytes.len() as u64;
        Ok(())
    }
}

impl Disk {
    /// Opens or creates the folder, and returns what it has stored.
    ///
    /// # Errors
    /// If it cannot be read or written, another process uses it, or it cannot be trusted: then the replica must not take part.
    pub fn open(folder: &Path, owner: Owner) -> Result<(Disk, Past), NetError> {
        let mut snapshot = None;
        let (disk, past) = Disk::open_with(folder, owner, &mut snapshot)?;
        Ok((disk, Past { snapshot, ..past }))
    }

    /// The same, but what is found goes to `reader` as far as it takes it.
    pub(crate) fn open_with(folder: &Path, owner: Owner, reader: &mut dyn ReadsDisk) -> Result<(Disk, Past), NetError> {
        let fail = |error| NetError::Storage { process: owner.process, path: folder.to_path_buf(), error };
        let lock = Disk::lock(folder, owner.process)?;
        let path = |name: &str, number: u64| folder.join(format!("{name}.{number}"));
        let refused = |path: PathBuf| move |refusal| NetError::Refused { path, refusal };
        let snapshots = numbers(folder, "snapshot").map_err(fail)?;
        let mut length = 0;
        if let Some(number) = snapshots.last() {
            let path = path("snapshot", *number);
            let of_another = Refusal::Damaged { at: 0, why: "the snapshot belongs to another state machine" };
            length = reader.snapshot(&owner, &path).map_err(fail)?.and_then(|length| length.ok_or(of_another)).map_err(refused(path))?;
        }
        let first = snapshots.last().copied().unwrap_or(0);
        // What a crash has left: a snapshot that was not written to its end, and what the last one has replaced.
        remove(folder, "new", |_| true);
        ["snapshot", "journal"].into_iter().for_each(|name| remove(folder, name, |number| number < first));
        let journals = numbers(folder, "journal").map_err(fail)?;
        if let Some((_, missing)) = journals.iter().zip(first..).find(|(found, expected)| *found != expected) {
            let refusal = Refusal::Damaged { at: 0, why: "the file is missing" };
            return Err(refused(path("journal", missing))(refusal));
        }
        let mut reading = Reading::default();
        for number in &journals {
            let path = path("journal", *number);
            reading.file(&owner, &path).map_err(fail)?.map_err(refused(path))?;
            reader.journal(&mut reading);
        }
        let past = reading.end().map_err(refused(folder.to_path_buf()))?;
        let disk = Disk {
            folder: folder.to_path_buf(),
            owner,
            _lock: lock,
            open: None,
            number: journals.last().copied().unwrap_or(first),
            next: None,
            since: 0,
            votes: past.votes.clone(),
            stuck: None,
            writing: None,
            snapshot: length,
            is_old: false,
            postponed: false,
            small: None,
            uses_reserve: false,
            full: 0,
        };
        Ok((disk, past))
    }

    fn failed(&self) -> impl Fn(io::Error) -> NetError + use<> {
        let (process, path) = (self.owner.process, self.folder.clone());
        move |error| NetError::Storage { process, path: path.clone(), error }
    }

    /// Starts writing, for a replica restored from the result of [`open`](Disk::open). The last write of the previous incarnation may be
    /// torn, so a new journal begins. On a full disk the replica waits for space, and meanwhile sends nothing that must be durable.
    ///
    /// # Errors
    /// If the disk does not work.
    pub fn begin<S: StateMachine>(&mut self, replica: &mut Replica<S>) -> Result<(), NetError> {
        let is_first = self.number == 0 && !self.path("journal", 0).exists();
        self.number += u64::from(!is_first);
        set_aside(&self.folder).map_err(self.failed())?;
        let path = self.path("journal", self.number);
        let mut file = OpenOptions::new().write(true).create(true).truncate(true).open(path).map_err(self.failed())?;
        // No client waits yet for a replica on its first start. The disk may lack the space for this much.
        let mut room = 0;
        for wanted in if is_first { &[ROOM, FIRST][..] } else { &[FIRST] } {
            match fill(&mut file, *wanted) {
                Ok(()) => room = *wanted,
                Err(error) if is_full(&error) => continue,
                Err(error) => return Err(self.failed()(error)),
            }
            break;
        }
        File::open(&self.folder).and_then(|folder| folder.sync_all()).map_err(self.failed())?;
        let (journal, first) = Journal::new(&self.owner, replica, std::mem::take(&mut self.votes));
        self.open = Some(Open { journal, file, at: 0, room });
        if room == 0 {
            self.is_small(0);
        }
        self.write(first, replica, 0)?;
        let (me, n) = replica.place();
        self.since = SMALL / n as u64 * me.index() as u64;
        self.is_old = !is_first;
        Ok(())
    }

    /// Switches to a new journal, which starts with the votes that may still be needed. Everything else must already be written, or be in a
    /// current snapshot. Returns the instances whose write was waiting for space. If there is no space for this either, the old journal
    /// stays in use.
    fn go_on<S: StateMachine>(&mut self, replica: &mut Replica<S>, (file, room): (File, u64)) -> io::Result<Vec<(InstanceId, u64)>> {
        let Some(open) = &mut self.open else { return Ok(vec![]) };
        let (journal, first) = Journal::new(&self.owner, replica, open.journal.votes().clone());
        let mut next = Open { journal, file, at: 0, room };
        next.write(&first.bytes)?;
        self.since += open.at;
        let mut waited = open.journal.take_waits();
        (*open, self.number) = (next, self.number + 1);
        waited.extend(self.stuck.take().map_or(vec![], |(write, _)| write.done(replica)));
        replica.reserve(first.reserves);
        Ok(waited)
    }

    /// Writes, or waits until there is space. Returns the instances that waited for the write.
    fn write<S: StateMachine>(&mut self, write: Write, replica: &mut Replica<S>, now: u64) -> Result<Vec<(InstanceId, u64)>, NetError> {
        let Some(open) = &mut self.open else { return Ok(vec![]) };
        match open.write(&write.bytes) {
            Ok(()) => Ok(write.done(replica)),
            Err(error) if is_full(&error) => {
                self.stuck = Some((write, now + FULL));
                self.is_small(now);
                Ok(vec![])
            }
            Err(error) => Err(self.failed()(error)),
        }
    }

    /// There was no room for something: from now on the log takes less.
    fn is_small(&mut self, now: u64) {
        self.full += 1;
        remove(&self.folder, "spare", |_| self.next.is_none());
        let own = self.since + self.snapshot + self.open.as_ref().map_or(0, |open| open.at);
        let most = self.small.map_or(own / 4, |(most, _)| most.min(own / 4)).max(STEP);
        self.small = Some((most, self.small.map_or(now, |(_, again)| again)));
    }

    /// Has the next journal made, beside the running replica.
    fn prepare(&mut self) {
        let (folder, number) = (self.folder.clone(), self.number + 1);
        let (parts, allowed) = channel();
        self.next = Some(Next { file: std::thread::spawn(move || prepare(&folder, number, &allowed)), parts, allowed: 0 });
    }

    /// Writes a snapshot of now, which belongs to the journal that has just begun.
    fn keep_state<S: StateMachine>(&mut self, replica: &Replica<S>) {
        let state = replica.writer();
        let (owner, folder, number, is_small) = (self.owner, self.folder.clone(), self.number, self.small.is_some());
        (self.since, self.is_old) = (0, false);
        let write = move || {
            let [new, path] = ["new", "snapshot"].map(|name| folder.join(format!("{name}.{number}")));
            let mut file = File::create(&new)?;
            let length = write_snapshot_file(&owner, &*state, |part| beside(&mut file, part))?;
            drop(state);
            file.sync_all()?;
            rename(&folder, &new, &path)?;
            remove_old(&folder, number, if is_small { 0 } else { long(length) / ROOM })?;
            set_aside(&folder)?;
            Ok(length)
        };
        self.writing = Some((std::thread::spawn(write), number));
    }

    /// Replaces what is there by the state of a replica that does not run, and waits until that is durable.
    pub(crate) fn replace<S: StateMachine>(mut self, replica: &mut Replica<S>) -> Result<(), NetError> {
        self.begin(replica)?;
        if self.stuck.is_some() {
            return Err(self.failed()(ErrorKind::StorageFull.into()));
        }
        self.keep_state(replica);
        let (writing, _) = self.writing.take().expect("it was just begun");
        writing.join().expect("writing a file does not panic").map(drop).map_err(self.failed())
    }

    /// How long the last snapshot is.
    pub(crate) fn snapshot_bytes(&self) -> u64 {
        self.snapshot
    }

    /// Whether a replica has run in this folder.
    pub(crate) fn exists(folder: &Path) -> bool {
        numbers(folder, "journal").is_ok_and(|journals| !journals.is_empty())
    }

    /// Creates the folder if necessary, and keeps other replicas out of it.
    pub(crate) fn lock(folder: &Path, process: Pid) -> Result<FileLock, NetError> {
        let fail = |error| NetError::Storage { process, path: folder.to_path_buf(), error };
        std::fs::create_dir_all(folder).map_err(fail)?;
        if let Ok(why) = std::fs::read_to_string(folder.join(DIVERGED)) {
            return Err(NetError::File { path: folder.join(DIVERGED), error: io::Error::other(why) });
        }
        FileLock::acquire(&folder.join("lock")).map_err(fail)?.ok_or_else(|| NetError::Locked { path: folder.to_path_buf(), process })
    }

    /// No replica is to start from this folder again, for this reason.
    pub(crate) fn condemn(&self, why: &str) -> io::Result<()> {
        std::fs::write(self.folder.join(DIVERGED), why)?;
        File::open(&self.folder)?.sync_all()
    }

    /// Whether the replica has something else in memory that is as long as its state: then a snapshot waits, if it can.
    pub(crate) fn postpone(&mut self, is_postponed: bool) {
        self.postponed = is_postponed;
    }

    fn path(&self, name: &str, number: u64) -> PathBuf {
        self.folder.join(format!("{name}.{number}"))
    }

    /// Makes new entries durable and returns the instances that waited for them. `now` is in nanoseconds since any fixed moment.
    ///
    /// # Errors
    /// If the disk can no longer be trusted: the replica must stop, and restarts with what is readable.
    pub fn sync<S: StateMachine>(&mut self, replica: &mut Replica<S>, now: u64) -> Result<Vec<(InstanceId, u64)>, NetError> {
        let Some(open) = &mut self.open else { return Ok(vec![]) };
        let knows = open.journal.note(replica);
        let write = match self.stuck.take() {
            // In another epoch, time begins anew.
            Some((write, again)) if now < again && again <= now + FULL => {
                self.stuck = Some((write, again));
                None
            }
            Some((write, _)) => Some(write),
            None if self.uses_reserve => None,
            None => open.journal.write(replica),
        };
        let mut done = write.map_or(Ok(vec![]), |write| self.write(write, replica, now))?;
        self.tidy(now)?;
        let used = self.since + self.open.as_ref().map_or(0, |open| open.at);
        let most = self.small.map_or(long(self.snapshot), |(most, _)| most);
        let is_long = used > most && (!self.postponed || used > 2 * most) || self.is_old && !self.postponed;
        let keeps = (is_long || !knows) && self.writing.is_none();
        if self.small.is_some() && self.next.is_none() {
            if keeps || self.stuck.is_some() && self.writing.is_none() {
                done.extend(self.make_room(replica, now)?);
            }
        } else {
            let is_written = knows && !done.is_empty();
            done.extend(self.change_journal(replica, now, (is_written, keeps))?);
        }
        Ok(done)
    }

    /// Switches to the next journal if this one is full or a snapshot is due. Returns the instances whose write was waiting for space.
    fn change_journal<S: StateMachine>(
        &mut self,
        replica: &mut Replica<S>,
        now: u64,
        (is_written, keeps): (bool, bool),
    ) -> Result<Vec<(InstanceId, u64)>, NetError> {
        let Some(open) = &self.open else { return Ok(vec![]) };
        let (used, few) = (open.at, open.room / 4);
        let is_used_up = is_written && used + LITTLE > open.room;
        let parts = PARTS * used.saturating_sub(few) / (open.room - few).saturating_sub(2 * LITTLE).max(1);
        // What was begun when there was room is to be over soon.
        let keeps = keeps || self.small.is_some() && self.writing.is_none();
        if (used > few || keeps) && self.next.is_none() {
            self.prepare();
        }
        if let Some(next) = &mut self.next {
            next.allow(if keeps { PARTS } else { parts });
        }
        // What was noted is written, or in the snapshot.
        if (is_used_up || keeps)
            && let Some(next) = self.next.take_if(|next| next.file.is_finished())
        {
            match next.file.join().expect("filling a file does not panic").and_then(|file| self.go_on(replica, (file, ROOM))) {
                Ok(waited) => {
                    if keeps {
                        self.keep_state(replica);
                    }
                    return Ok(waited);
                }
                Err(error) if is_full(&error) => self.is_small(now),
                Err(error) => return Err(self.failed()(error)),
            }
        }
        Ok(vec![])
    }

    /// On a small disk: a journal without room of its own, and a snapshot that makes those before superfluous.
    fn make_room<S: StateMachine>(&mut self, replica: &mut Replica<S>, now: u64) -> Result<Vec<(InstanceId, u64)>, NetError> {
        let Some((most, again)) = self.small else { return Ok(vec![]) };
        if now < again && again <= now + NO_ROOM {
            return Ok(vec![]);
        }
        self.small = Some((most, now + NO_ROOM));
        let uses_reserve = self.stuck.is_some() && std::fs::remove_file(self.folder.join(RESERVE)).is_ok();
        let path = self.path("journal", self.number + 1);
        let begun = OpenOptions::new().write(true).create(true).truncate(true).open(&path).and_then(|file| self.go_on(replica, (file, 0)));
        match begun {
            Ok(waited) => {
                File::open(&self.folder).and_then(|folder| folder.sync_all()).map_err(self.failed())?;
                self.keep_state(replica);
                self.uses_reserve = uses_reserve;
                Ok(waited)
            }
            Err(error) if is_full(&error) => {
                std::fs::remove_file(path).map_err(self.failed())?;
                Ok(vec![])
            }
            Err(error) => Err(self.failed()(error)),
        }
    }

    /// Looks whether a snapshot is written.
    fn tidy(&mut self, now: u64) -> Result<(), NetError> {
        let Some((writing, number)) = self.writing.take_if(|(writing, ..)| writing.is_finished()) else { return Ok(()) };
        self.uses_reserve = false;
        match writing.join().expect("writing a file does not panic") {
            Ok(length) => {
                self.snapshot = length;
                Ok(())
            }
            // What was before is still there. The next one may find room.
            Err(error) if is_full(&error) => {
                let _ = std::fs::remove_file(self.path("new", number));
                self.is_small(now);
                Ok(())
            }
            Err(error) => Err(self.failed()(error)),
        }
    }
}
