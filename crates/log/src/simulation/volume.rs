//! A simulated data directory.
//!
//! A loss of power keeps what was synced. Of the rest it keeps any sectors of a file, and the first
//! few changes of the directory.

use super::defects::Defects;
use crate::environment::lock;
use crate::fs::{File, FileSystem, Lock, Mode};
use heardof_sim::platform::Random;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};

const SECTOR: usize = 512;

/// The inode of each name.
type Names = BTreeMap<String, usize>;

#[derive(Clone, Default)]
struct Inode {
    data: Vec<u8>,
    durable: Vec<u8>,
    /// Where the two may differ.
    dirty: Range<usize>,
}

impl Inode {
    fn touch(&mut self, range: Range<usize>) {
        self.dirty = if self.dirty.is_empty() {
            range
        } else {
            self.dirty.start.min(range.start)..self.dirty.end.max(range.end)
        };
    }

    /// Makes the length durable, and the dirty sectors that `is_written` chooses.
    fn write_back(&mut self, length: usize, mut is_written: impl FnMut() -> bool) {
        self.durable.resize(length, 0);
        let end = self.dirty.end.min(length).min(self.data.len());
        for sector in (self.dirty.start / SECTOR..end.div_ceil(SECTOR)).filter(|_| is_written()) {
            let range = sector * SECTOR..((sector + 1) * SECTOR).min(length).min(self.data.len());
            self.durable[range.clone()].copy_from_slice(&self.data[range]);
        }
        self.dirty = 0..0;
    }
}

/// The content of a transactional store after its last synced commit, and after each later one.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Commits {
    durable: Option<Arc<[u8]>>,
    unsynced: Vec<Arc<[u8]>>,
}

impl Commits {
    pub(super) fn last(&self) -> Option<Arc<[u8]>> {
        self.unsynced.last().or(self.durable.as_ref()).cloned()
    }

    pub(super) fn push(&mut self, content: Arc<[u8]>) {
        self.unsynced.push(content);
    }

    pub(super) fn sync(&mut self) {
        *self = Commits { durable: self.last(), unsynced: vec![] };
    }
}

#[derive(Clone, Default)]
pub(super) struct Content {
    /// The state on disk, which is beside the data directory.
    pub(super) store: Commits,
    /// The same for a real store.
    pub(super) real_store: Option<Arc<tempfile::TempDir>>,
    pub(super) defects: Defects,
    inodes: Vec<Inode>,
    names: Names,
    /// The directory at the last sync and after each change since, without its present state.
    earlier_names: Vec<Names>,
    /// Only the process with this number has access.
    process: u64,
    /// The process dies before the change after this many.
    pub(super) changes_left: Option<u64>,
    /// What `changes_left` becomes when the store has installed a snapshot.
    pub(super) changes_after_install: Option<u64>,
    pub(super) has_died: bool,
    pub(super) is_full: bool,
    pub(super) syncs: u64,
}

impl Content {
    pub(super) fn names(&self) -> Vec<String> {
        self.names.keys().cloned().collect()
    }

    /// All files with their content.
    pub(super) fn files(&self) -> BTreeMap<String, Vec<u8>> {
        self.names
            .iter()
            .map(|(name, inode)| (name.clone(), self.inodes[*inode].data.clone()))
            .collect()
    }

    /// Changes a file from outside; `None` removes it.
    pub(super) fn set_file(&mut self, name: &str, data: Option<Vec<u8>>) {
        match data {
            Some(data) => {
                self.inodes[self.names[name]] = Inode { durable: data.clone(), data, dirty: 0..0 }
            }
            None => _ = self.names.remove(name),
        }
    }

    /// Ends the access of the running process. What it has written stays in the page cache.
    pub(super) fn detach(&mut self) {
        (self.process, self.changes_left, self.changes_after_install, self.has_died) =
            (self.process + 1, None, None, false);
    }

    /// Returns whether the store has lost a commit.
    pub(super) fn lose_power(&mut self, random: &mut Random) -> bool {
        let kept = random.below(self.earlier_names.len() as u64 + 1) as usize;
        if let Some(names) = std::mem::take(&mut self.earlier_names).into_iter().nth(kept) {
            self.names = names;
        }
        for inode in &mut self.inodes {
            let length = random.pick(&[inode.data.len(), inode.durable.len()]);
            inode.write_back(length, || random.one_in(2));
            inode.data.clone_from(&inode.durable);
        }
        let unsynced = self.store.unsynced.len();
        let kept = if unsynced == 0 { 0 } else { random.below(unsynced as u64 + 1) as usize };
        self.store.unsynced.truncate(kept);
        self.store.sync();
        kept < unsynced
    }

    /// Zeroes a sector of an obsolete journal, if there is one. That must do no harm.
    pub(super) fn spoil_spare(&mut self, random: &mut Random) -> bool {
        let Some((_, inode)) = self.names.iter().find(|(name, _)| name.starts_with("spare")) else {
            return false;
        };

        let Inode { data, durable, .. } = &mut self.inodes[*inode];
        let position = random.below((data.len() / SECTOR + 1) as u64) as usize;
        data.chunks_mut(SECTOR).skip(position).take(1).for_each(|sector| sector.fill(0));
        durable.clone_from(data);
        true
    }

    fn change_names(&mut self) -> &mut Names {
        self.earlier_names.push(self.names.clone());
        &mut self.names
    }
}

pub(super) type Volume = Arc<Mutex<Content>>;

/// The access of one process.
#[derive(Clone)]
pub(super) struct Mount {
    volume: Volume,
    process: u64,
}

impl Mount {
    pub(super) fn new(volume: &Volume) -> Mount {
        Mount { volume: volume.clone(), process: lock(volume).process }
    }

    pub(super) fn content(&self) -> io::Result<MutexGuard<'_, Content>> {
        let content = lock(&self.volume);
        if content.process == self.process && !content.has_died {
            Ok(content)
        } else {
            Err(io::Error::other("the process has died"))
        }
    }

    /// The content, for an operation before which the process may die.
    pub(super) fn change(&self) -> io::Result<MutexGuard<'_, Content>> {
        let mut content = self.content()?;
        content.has_died = content.changes_left == Some(0);
        content.changes_left = content.changes_left.map(|left| left.saturating_sub(1));
        drop(content);
        self.content()
    }
}

fn name(path: &Path) -> String {
    path.file_name().expect("a file has a name").to_string_lossy().into()
}

impl FileSystem for Mount {
    fn create_directory(&self, _: &Path) -> io::Result<()> {
        self.content().map(drop)
    }

    fn sync_directory(&self, _: &Path) -> io::Result<()> {
        self.change().map(|mut content| content.earlier_names.clear())
    }

    fn list(&self, _: &Path) -> io::Result<Vec<String>> {
        Ok(self.content()?.names())
    }

    fn lock(&self, _: &Path) -> io::Result<Option<Lock>> {
        Ok(Some(Box::new(())))
    }

    fn open(&self, path: &Path, mode: Mode) -> io::Result<Box<dyn File>> {
        let mut content = if mode == Mode::Read { self.content()? } else { self.change()? };
        let inode = match content.names.get(&name(path)) {
            Some(inode) => *inode,
            None if mode == Mode::Read => return Err(ErrorKind::NotFound.into()),
            None => {
                let inode = content.inodes.len();
                content.inodes.push(Inode::default());
                content.change_names().insert(name(path), inode);
                inode
            }
        };
        if mode == Mode::Create {
            content.inodes[inode].data.clear();
        }
        Ok(Box::new(OpenFile { mount: self.clone(), inode, position: 0 }))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut content = self.change()?;
        let names = content.change_names();
        let inode = names.remove(&name(from)).ok_or(ErrorKind::NotFound)?;
        names.insert(name(to), inode);
        Ok(())
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.change()?
            .change_names()
            .remove(&name(path))
            .map(drop)
            .ok_or(ErrorKind::NotFound.into())
    }
}

struct OpenFile {
    mount: Mount,
    inode: usize,
    position: usize,
}

impl Read for OpenFile {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let count = self.mount.content()?.inodes[self.inode]
            .data
            .get(self.position..)
            .unwrap_or_default()
            .read(out)?;
        self.position += count;
        Ok(count)
    }
}

impl Write for OpenFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let mut content = self.mount.change()?;
        let (range, is_full) = (self.position..self.position + bytes.len(), content.is_full);
        let inode = &mut content.inodes[self.inode];
        if range.end > inode.data.len() {
            if is_full {
                return Err(ErrorKind::StorageFull.into());
            }
            inode.data.resize(range.end, 0);
        }
        inode.data[range.clone()].copy_from_slice(bytes);
        self.position = range.end;
        inode.touch(range);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Seek for OpenFile {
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

impl File for OpenFile {
    fn length(&self) -> io::Result<u64> {
        Ok(self.mount.content()?.inodes[self.inode].data.len() as u64)
    }

    fn set_length(&mut self, length: u64) -> io::Result<()> {
        self.mount
            .change()
            .map(|mut content| content.inodes[self.inode].data.resize(length as usize, 0))
    }

    fn sync_data(&mut self) -> io::Result<()> {
        let mut content = self.mount.change()?;
        content.syncs += 1;
        let inode = &mut content.inodes[self.inode];
        inode.write_back(inode.data.len(), || true);
        Ok(())
    }

    fn sync_all(&mut self) -> io::Result<()> {
        self.sync_data()
    }
}
