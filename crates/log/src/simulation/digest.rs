//! One number for all that the replicas of a run do: frames, messages, file operations, events and
//! answers, each with its time and host. A change that keeps the behaviour keeps, for example,
//! `digest_of(|| run(7, false))`.

use heardof_core::value::digest_bytes;
use heardof_node::disk::{File, FileSystem, Lock, Mode};
use std::cell::Cell;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

thread_local! {
    /// `None` outside [`digest_of`].
    static DIGEST: Cell<Option<u64>> = const { Cell::new(None) };
    /// The virtual time, and the host that runs.
    static PLACE: Cell<[u64; 2]> = const { Cell::new([0; 2]) };
}

/// Executes a run in this thread, and returns its digest.
pub fn digest_of<T>(run: impl FnOnce() -> T) -> u64 {
    DIGEST.set(Some(0));
    PLACE.take();
    run();
    DIGEST.take().expect("digests are not nested")
}

/// What a replica does to its surroundings.
#[derive(Clone, Copy)]
pub(super) enum Effect {
    Frame,
    Messages,
    Disconnect,
    Event,
    Answer,
    Refusal,
    Exit,
    Open,
    Write,
    Resize,
    Sync,
    Rename,
    Remove,
}

/// The following effects are those of this host, at this time.
pub(super) fn enter(now: u64, host: usize) {
    PLACE.set([now, host as u64]);
}

pub(super) fn note(effect: Effect, numbers: &[u64], bytes: &[u8]) {
    let Some(before) = DIGEST.get() else { return };
    let [now, host] = PLACE.get();
    let head = [effect as u64, now, host, digest_bytes(bytes)];

    let mix = |digest: u64, word: &u64| digest_bytes(&(digest ^ word).to_le_bytes());
    DIGEST.set(Some(head.iter().chain(numbers).fold(before, mix)));
}

fn name(path: &Path) -> u64 {
    digest_bytes(path.as_os_str().as_encoded_bytes())
}

/// A file system whose operations enter the digest.
pub(super) struct Digested<F>(pub(super) F);

impl<F: FileSystem> FileSystem for Digested<F> {
    fn create_directory(&self, path: &Path) -> io::Result<()> {
        self.0.create_directory(path)
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        note(Effect::Sync, &[name(path)], &[]);
        self.0.sync_directory(path)
    }

    fn list(&self, path: &Path) -> io::Result<Vec<String>> {
        self.0.list(path)
    }

    fn lock(&self, path: &Path) -> io::Result<Option<Lock>> {
        self.0.lock(path)
    }

    fn open(&self, path: &Path, mode: Mode) -> io::Result<Box<dyn File>> {
        note(Effect::Open, &[name(path), mode as u64], &[]);
        Ok(Box::new(DigestedFile { name: name(path), file: self.0.open(path, mode)? }))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        note(Effect::Rename, &[name(from), name(to)], &[]);
        self.0.rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        note(Effect::Remove, &[name(path)], &[]);
        self.0.remove(path)
    }
}

struct DigestedFile {
    name: u64,
    file: Box<dyn File>,
}

impl Read for DigestedFile {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        self.file.read(out)
    }
}

impl Write for DigestedFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        note(Effect::Write, &[self.name, self.file.stream_position()?], bytes);
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl Seek for DigestedFile {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.file.seek(to)
    }
}

impl File for DigestedFile {
    fn length(&self) -> io::Result<u64> {
        self.file.length()
    }

    fn set_length(&mut self, length: u64) -> io::Result<()> {
        note(Effect::Resize, &[self.name, length], &[]);
        self.file.set_length(length)
    }

    fn sync_data(&mut self) -> io::Result<()> {
        note(Effect::Sync, &[self.name], b"data");
        self.file.sync_data()
    }

    fn sync_all(&mut self) -> io::Result<()> {
        note(Effect::Sync, &[self.name], b"all");
        self.file.sync_all()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn every_detail_of_an_effect_changes_the_digest() {
        let effects = [
            (5, 0, Effect::Frame, 1, b"a"),
            (6, 0, Effect::Frame, 1, b"a"),
            (5, 1, Effect::Frame, 1, b"a"),
            (5, 0, Effect::Write, 1, b"a"),
            (5, 0, Effect::Frame, 2, b"a"),
            (5, 0, Effect::Frame, 1, b"b"),
        ];
        let digests = effects.map(|(now, host, effect, number, bytes)| {
            digest_of(|| {
                enter(now, host);
                note(effect, &[number], bytes);
            })
        });
        assert_eq!(BTreeSet::from(digests).len(), effects.len());
    }
}
