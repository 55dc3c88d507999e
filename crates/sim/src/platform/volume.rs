//! A simulated data directory, and its faults.
//!
//! A loss of power keeps what was synced. Of the rest it keeps any sectors of a file, and the first
//! few changes of the directory. For example, it can undo a rename that no directory sync follows.

use super::random::Random;
use heardof_node::disk::{File, FileSystem, HeldLock, Lock, Mode};
use std::borrow::BorrowMut;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The unit in which a disk writes, in bytes.
pub const SECTOR: usize = 512;

/// The inode of each name.
type Names = BTreeMap<String, usize>;

#[derive(Clone, Default)]
struct Inode {
    data: Vec<u8>,
    durable: Vec<u8>,
    /// Where the two may differ.
    dirty: Range<usize>,
}

/// Like `resize` with zeros, which an unoptimised build writes one by one.
fn set_length(bytes: &mut Vec<u8>, length: usize) {
    bytes.truncate(length);
    bytes.extend_from_slice(&vec![0; length - bytes.len()]);
}

impl Inode {
    fn touch(&mut self, range: Range<usize>) {
        self.dirty = if self.dirty.is_empty() {
            range
        } else {
            self.dirty.start.min(range.start)..self.dirty.end.max(range.end)
        };
    }

    /// The dirty bytes that the file still has.
    fn unsynced(&self) -> Range<usize> {
        self.dirty.start.min(self.data.len())..self.dirty.end.min(self.data.len())
    }

    /// Makes the length durable, and the dirty sectors that `is_written` chooses.
    fn write_back(&mut self, length: usize, mut is_written: impl FnMut() -> bool) {
        set_length(&mut self.durable, length);
        let end = self.dirty.end.min(length).min(self.data.len());
        for sector in (self.dirty.start / SECTOR..end.div_ceil(SECTOR)).filter(|_| is_written()) {
            let range = sector * SECTOR..((sector + 1) * SECTOR).min(length).min(self.data.len());
            self.durable[range.clone()].copy_from_slice(&self.data[range]);
        }
        self.dirty = 0..0;
    }
}

/// How a sync of a file goes wrong. In both cases it makes nothing durable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SyncFault {
    /// It returns an error.
    Fails,
    /// It reports success.
    Lost,
}

/// The files of a volume.
#[derive(Clone, Default)]
pub struct Content {
    inodes: Vec<Inode>,
    /// How many there were at the last loss of power, and which of those had a name then.
    older_inodes: usize,
    survivors: Vec<usize>,
    names: Names,
    /// The directory at the last sync and after each change since, without its present state.
    earlier_names: Vec<Names>,
    /// How often another directory has taken the place of this one.
    replacements: u64,
    /// Only the process with this number has access.
    process: u64,
    /// The process dies before the change after this many.
    pub changes_left: Option<u64>,
    /// The process has died, so its changes fail.
    pub has_died: bool,
    /// Whether files can grow only by `room`.
    pub is_full: bool,
    /// The free bytes of a full volume. A write that needs more is cut short.
    pub room: usize,
    /// What happens to the next sync of a file.
    pub sync_fault: Option<SyncFault>,
    /// How often a file was synced.
    pub syncs: u64,
    /// How many bytes were written to files.
    pub written_bytes: u64,
}

impl Content {
    /// The paths of all files.
    pub fn names(&self) -> Vec<String> {
        self.names.keys().cloned().collect()
    }

    /// All files with their content.
    pub fn files(&self) -> BTreeMap<String, Vec<u8>> {
        self.names
            .iter()
            .map(|(name, inode)| (name.clone(), self.inodes[*inode].data.clone()))
            .collect()
    }

    /// The content of a file, as a process would read it.
    pub fn file(&self, name: &str) -> Option<&[u8]> {
        self.names.get(name).map(|inode| &self.inodes[*inode].data[..])
    }

    /// Changes a file from outside; `None` removes it.
    pub fn set_file(&mut self, name: &str, data: Option<Vec<u8>>) {
        match data {
            Some(data) => self.damage(name, |bytes| *bytes = data),
            None => _ = self.names.remove(name),
        }
    }

    /// Puts a directory with these files in the place of this one. Open files go on working.
    pub fn replace_directory(&mut self, files: BTreeMap<String, Vec<u8>>) {
        self.replacements += 1;
        self.earlier_names.clear();
        self.names.clear();
        for (name, data) in files {
            self.names.insert(name, self.inodes.len());
            self.inodes.push(Inode { durable: data.clone(), data, dirty: 0..0 });
        }
    }

    /// Flips one bit of a file.
    pub fn flip_bit(&mut self, name: &str, bit: usize) {
        self.damage(name, |bytes| bytes[bit / 8] ^= 1 << (bit % 8));
    }

    /// Writes the sector `from` of a file over its sector `to`.
    pub fn misdirect(&mut self, name: &str, from: usize, to: usize) {
        self.damage(name, |bytes| {
            bytes.copy_within(from * SECTOR..(from + 1) * SECTOR, to * SECTOR)
        });
    }

    /// Changes a file durably.
    pub fn damage(&mut self, name: &str, change: impl FnOnce(&mut Vec<u8>)) {
        let inode = &mut self.inodes[self.names[name]];
        change(&mut inode.data);
        inode.durable.clone_from(&inode.data);
        inode.dirty = 0..0;
    }

    /// Ends the access of the running process. What it has written stays in the page cache.
    pub fn detach(&mut self) {
        self.process += 1;
        self.changes_left = None;
        self.has_died = false;
        self.sync_fault = None;
    }

    /// Loses any part of what is not synced.
    pub fn lose_power(&mut self, random: &mut Random) {
        self.lose_names(random);

        // Each file that has ever existed takes a random number, also a lost one.
        let mut next = 0;
        let survivors = std::mem::take(&mut self.survivors);
        for number in survivors.into_iter().chain(self.older_inodes..self.inodes.len()) {
            random.skip(number - next);
            next = number + 1;

            let inode = &mut self.inodes[number];
            let length = random.pick(&[inode.data.len(), inode.durable.len()]);
            inode.write_back(length, || random.one_in(2));
            if self.names.values().any(|named| *named == number) {
                inode.data.clone_from(&inode.durable);
                self.survivors.push(number);
            } else {
                *inode = Inode::default();
            }
        }

        random.skip(self.inodes.len() - next);
        self.older_inodes = self.inodes.len();
    }

    /// Keeps only the first few changes of the directory since its last sync.
    pub fn lose_names(&mut self, random: &mut Random) {
        let kept = random.below(self.earlier_names.len() as u64 + 1) as usize;
        if let Some(names) = std::mem::take(&mut self.earlier_names).into_iter().nth(kept) {
            self.names = names;
        }
    }

    /// How many bytes of a file are written but not synced.
    pub fn unsynced_bytes(&self, name: &str) -> usize {
        self.names.get(name).map_or(0, |inode| self.inodes[*inode].unsynced().len())
    }

    /// Makes the first `count` unsynced bytes of a file durable, and loses the others.
    pub fn tear(&mut self, name: &str, count: usize) {
        let Some(inode) = self.names.get(name) else { return };
        let inode = &mut self.inodes[*inode];
        let unsynced = inode.unsynced();
        assert!(count <= unsynced.len(), "only written bytes become durable");

        let kept = unsynced.start..unsynced.start + count;
        inode.durable.resize(inode.durable.len().max(kept.end), 0);
        inode.durable[kept.clone()].copy_from_slice(&inode.data[kept]);
        inode.data.clone_from(&inode.durable);
        inode.dirty = 0..0;
    }

    fn change_names(&mut self) -> &mut Names {
        self.earlier_names.push(self.names.clone());
        &mut self.names
    }
}

/// A volume. `C` is its [`Content`], or a type that adds more to it.
pub type Volume<C = Content> = Arc<Mutex<C>>;

fn lock<C>(volume: &Volume<C>) -> MutexGuard<'_, C> {
    // A simulated process may panic on purpose.
    volume.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The access of one process.
pub struct Mount<C = Content> {
    volume: Volume<C>,
    process: u64,
}

impl<C> Clone for Mount<C> {
    fn clone(&self) -> Mount<C> {
        Mount { volume: self.volume.clone(), process: self.process }
    }
}

impl<C: BorrowMut<Content>> Mount<C> {
    /// The view of the process that runs on the volume now.
    pub fn new(volume: &Volume<C>) -> Mount<C> {
        Mount { volume: volume.clone(), process: (*lock(volume)).borrow().process }
    }

    /// The content, unless the process has died.
    pub fn content(&self) -> io::Result<MutexGuard<'_, C>> {
        let guard = lock(&self.volume);
        let content: &Content = (*guard).borrow();
        if content.process == self.process && !content.has_died { Ok(guard) } else { Err(died()) }
    }

    /// The content, for an operation before which the process may die.
    pub fn change(&self) -> io::Result<MutexGuard<'_, C>> {
        let mut guard = self.content()?;
        let content: &mut Content = (*guard).borrow_mut();
        content.has_died = content.changes_left == Some(0);
        content.changes_left = content.changes_left.map(|left| left.saturating_sub(1));
        if content.has_died { Err(died()) } else { Ok(guard) }
    }

    fn reading<T>(&self, read: impl FnOnce(&Content) -> io::Result<T>) -> io::Result<T> {
        read((*self.content()?).borrow())
    }

    fn changing<T>(&self, change: impl FnOnce(&mut Content) -> io::Result<T>) -> io::Result<T> {
        change((*self.change()?).borrow_mut())
    }
}

fn died() -> io::Error {
    io::Error::other("the process has died")
}

fn name(path: &Path) -> String {
    path.file_name().expect("a file has a name").to_string_lossy().into()
}

impl<C: BorrowMut<Content> + Send + 'static> FileSystem for Mount<C> {
    fn create_directory(&self, _: &Path) -> io::Result<()> {
        self.content().map(drop)
    }

    fn sync_directory(&self, _: &Path) -> io::Result<()> {
        self.changing(|content| {
            content.earlier_names.clear();
            Ok(())
        })
    }

    fn list(&self, _: &Path) -> io::Result<Vec<String>> {
        self.reading(|content| Ok(content.names()))
    }

    fn lock(&self, _: &Path) -> io::Result<Option<Lock>> {
        let replacements = (*lock(&self.volume)).borrow().replacements;
        Ok(Some(Arc::new(DirectoryLock { volume: self.volume.clone(), replacements })))
    }

    fn open(&self, path: &Path, mode: Mode) -> io::Result<Box<dyn File>> {
        let mut guard = if mode == Mode::Read { self.content()? } else { self.change()? };
        let content: &mut Content = (*guard).borrow_mut();
        let inode = match (content.names.get(&name(path)), mode) {
            (Some(_), Mode::AppendNew) => return Err(ErrorKind::AlreadyExists.into()),
            (Some(inode), _) => *inode,
            (None, Mode::Read | Mode::Overwrite | Mode::Append) => {
                return Err(ErrorKind::NotFound.into());
            }
            (None, Mode::Write | Mode::Create | Mode::AppendNew) => {
                let inode = content.inodes.len();
                content.inodes.push(Inode::default());
                content.change_names().insert(name(path), inode);
                inode
            }
        };
        if mode == Mode::Create {
            content.inodes[inode].data.clear();
        }

        let appends = matches!(mode, Mode::Append | Mode::AppendNew);
        Ok(Box::new(OpenFile { mount: self.clone(), inode, position: 0, appends }))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.changing(|content| {
            let names = content.change_names();
            let inode = names.remove(&name(from)).ok_or(ErrorKind::NotFound)?;
            names.insert(name(to), inode);
            Ok(())
        })
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.changing(|content| {
            content.change_names().remove(&name(path)).map(drop).ok_or(ErrorKind::NotFound.into())
        })
    }
}

struct DirectoryLock<C> {
    volume: Volume<C>,
    replacements: u64,
}

impl<C: BorrowMut<Content> + Send> HeldLock for DirectoryLock<C> {
    fn is_in_place(&self) -> bool {
        (*lock(&self.volume)).borrow().replacements == self.replacements
    }
}

struct OpenFile<C> {
    mount: Mount<C>,
    inode: usize,
    position: usize,
    /// Whether each write goes to the end.
    appends: bool,
}

impl<C: BorrowMut<Content>> Read for OpenFile<C> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let count = self.mount.reading(|content| {
            content.inodes[self.inode].data.get(self.position..).unwrap_or_default().read(out)
        })?;
        self.position += count;
        Ok(count)
    }
}

impl<C: BorrowMut<Content>> Write for OpenFile<C> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.mount.changing(|content| {
            let inode = &mut content.inodes[self.inode];
            let length = inode.data.len();
            let start = if self.appends { length } else { self.position };
            let mut end = start + bytes.len();
            if end > length && content.is_full {
                end = end.min(length + content.room);
                if content.room == 0 || end <= start {
                    return Err(ErrorKind::StorageFull.into());
                }
                content.room -= end - length;
            }

            set_length(&mut inode.data, length.max(end));
            inode.data[start..end].copy_from_slice(&bytes[..end - start]);
            inode.touch(start..end);
            content.written_bytes += (end - start) as u64;
            self.position = end;
            Ok(end - start)
        })
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl<C: BorrowMut<Content> + Send> Seek for OpenFile<C> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::End(offset) => self.length()?.checked_add_signed(offset),
            SeekFrom::Current(offset) => (self.position as u64).checked_add_signed(offset),
        };
        self.position = position.ok_or(ErrorKind::InvalidInput)? as usize;
        Ok(self.position as u64)
    }
}

impl<C: BorrowMut<Content> + Send> File for OpenFile<C> {
    fn length(&self) -> io::Result<u64> {
        self.mount.reading(|content| Ok(content.inodes[self.inode].data.len() as u64))
    }

    fn set_length(&mut self, length: u64) -> io::Result<()> {
        self.mount.changing(|content| {
            set_length(&mut content.inodes[self.inode].data, length as usize);
            Ok(())
        })
    }

    fn sync_data(&mut self) -> io::Result<()> {
        self.mount.changing(|content| {
            content.syncs += 1;
            let inode = &mut content.inodes[self.inode];
            match content.sync_fault.take() {
                Some(SyncFault::Fails) => return Err(io::Error::other("the sync has failed")),
                Some(SyncFault::Lost) => {}
                None => inode.write_back(inode.data.len(), || true),
            }
            Ok(())
        })
    }

    fn sync_all(&mut self) -> io::Result<()> {
        self.sync_data()
    }
}
