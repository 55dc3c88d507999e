//! Consecutive blocks of the log that have left the memory. For example, the file `backlog.700` has
//! the slots from 700 on. The files are never synced, and no later process reads them.

use crate::platform::environment::Environment;
use crate::platform::fs::{FileSystem, Mode};
use crate::replica::Block;
use crate::snapshot::extend_checksum;
use std::collections::VecDeque;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const PREFIX: &str = "backlog.";

#[derive(Default)]
pub(crate) struct Spool {
    /// Without one, the blocks stay in memory.
    directory: Option<PathBuf>,
    parts: VecDeque<Part>,
    bytes: u64,
    /// The block that was served last, after its first slot.
    cached: Option<(u64, Arc<Block>)>,
}

struct Part {
    slots: Range<u64>,
    bytes: u64,
    place: Place,
}

enum Place {
    Memory(Arc<Block>),
    File { files: Arc<dyn FileSystem>, path: PathBuf, checksum: u64 },
}

impl Drop for Place {
    fn drop(&mut self) {
        if let Place::File { files, path, .. } = self {
            // The next start tries again.
            let _ = files.remove(path);
        }
    }
}

impl Spool {
    /// Removes what a crash has left in the directory.
    pub(crate) fn new(env: &Environment, directory: Option<&Path>) -> Spool {
        if let Some(directory) = directory {
            let names = env.files.list(directory).unwrap_or_default();
            let is_own = |name: &&String| {
                name.strip_prefix(PREFIX).is_some_and(|slot| slot.parse::<u64>().is_ok())
            };
            names
                .iter()
                .filter(is_own)
                .for_each(|name| _ = env.files.remove(&directory.join(name)));
        }
        Spool { directory: directory.map(Path::to_path_buf), ..Spool::default() }
    }

    pub(crate) fn is_on_disk(&self) -> bool {
        self.directory.is_some()
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// `None` if it is empty.
    pub(crate) fn slots(&self) -> Option<Range<u64>> {
        Some(self.parts.front()?.slots.start..self.parts.back()?.slots.end)
    }

    pub(crate) fn push(&mut self, env: &Environment, first: u64, block: Block) -> io::Result<()> {
        assert!(self.slots().is_none_or(|slots| slots.end == first), "the blocks are consecutive");
        let slots = first..first + block.len() as u64;
        let bytes = block.bytes() as u64;

        let place = match &self.directory {
            None => Place::Memory(block.into()),
            Some(directory) => {
                let content = block.encode();
                let path = directory.join(format!("{PREFIX}{first}"));
                let mut file = env.files.open(&path, Mode::Create)?;
                let checksum = extend_checksum(0, &content);
                let place = Place::File { files: env.files.clone(), path, checksum };
                file.write_all(&content)?;
                place
            }
        };

        self.bytes += bytes;
        self.parts.push_back(Part { slots, bytes, place });
        Ok(())
    }

    /// Frees the blocks that have only earlier slots.
    pub(crate) fn drop_before(&mut self, env: &Environment, slot: u64) {
        let count = self.parts.partition_point(|part| part.slots.end <= slot);
        if count > 0 {
            let dropped = Vec::from_iter(self.parts.drain(..count));
            self.bytes -= dropped.iter().map(|part| part.bytes).sum::<u64>();
            self.cached.take_if(|(first, block)| *first + block.len() as u64 <= slot);
            env.free(Some(dropped));
        }
    }

    /// The block with this slot, and the position in it. `None` also if its file is damaged.
    pub(crate) fn peek(&self, slot: u64) -> Option<(Arc<Block>, usize)> {
        let part = self.parts.get(self.parts.partition_point(|part| part.slots.end <= slot))?;
        let position = slot.checked_sub(part.slots.start)? as usize;

        let block = match (&self.cached, &part.place) {
            (Some((first, block)), _) if *first == part.slots.start => block.clone(),
            (_, Place::Memory(block)) => block.clone(),
            (_, Place::File { files, path, checksum }) => {
                let content = files.read(path).ok()??;
                (extend_checksum(0, &content) == *checksum)
                    .then(|| Block::decode(&content))??
                    .into()
            }
        };
        Some((block, position))
    }

    /// The same for a caller that will ask for the next slots, too.
    pub(crate) fn read(&mut self, slot: u64) -> Option<(Arc<Block>, usize)> {
        let (block, position) = self.peek(slot)?;
        self.cached = Some((slot - position as u64, block.clone()));
        Some((block, position))
    }
}
