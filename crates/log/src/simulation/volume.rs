//! The volume of a host: a simulated data directory, and the store beside it. For example, a loss
//! of power tears files and also drops unsynced commits of the store.

use super::defects::Defects;
use heardof_sim::platform::{self, Random, SECTOR};
use std::borrow::{Borrow, BorrowMut};
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

pub(super) type Volume = platform::Volume<Content>;
pub(super) type Mount = platform::Mount<Content>;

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

    /// The worst that a loss of power can do.
    #[cfg(test)]
    pub(super) fn lose_unsynced(&mut self) {
        self.unsynced.clear();
    }
}

/// It dereferences to the data directory.
#[derive(Clone, Default)]
pub(super) struct Content {
    directory: platform::Content,
    /// The state on disk, which is beside the data directory.
    pub(super) store: Commits,
    /// The same for a real store.
    pub(super) real_store: Option<Arc<tempfile::TempDir>>,
    pub(super) defects: Defects,
    /// What `changes_left` becomes when the store has installed a snapshot.
    pub(super) changes_after_install: Option<u64>,
}

impl Content {
    /// Ends the access of the running process. What it has written stays in the page cache.
    pub(super) fn detach(&mut self) {
        self.directory.detach();
        self.changes_after_install = None;
    }

    /// Returns whether the store has lost a commit.
    pub(super) fn lose_power(&mut self, random: &mut Random) -> bool {
        self.directory.lose_power(random);

        let unsynced = self.store.unsynced.len();
        let kept = if unsynced == 0 { 0 } else { random.below(unsynced as u64 + 1) as usize };
        self.store.unsynced.truncate(kept);
        self.store.sync();
        kept < unsynced
    }

    /// Zeroes a sector of an obsolete journal, if there is one. That must do no harm.
    pub(super) fn spoil_spare(&mut self, random: &mut Random) -> bool {
        let Some(name) = self.names().into_iter().find(|name| name.starts_with("spare")) else {
            return false;
        };

        self.damage(&name, |data| {
            let position = random.below((data.len() / SECTOR + 1) as u64) as usize;
            data.chunks_mut(SECTOR).skip(position).take(1).for_each(|sector| sector.fill(0));
        });
        true
    }
}

impl Deref for Content {
    type Target = platform::Content;

    fn deref(&self) -> &platform::Content {
        &self.directory
    }
}

impl DerefMut for Content {
    fn deref_mut(&mut self) -> &mut platform::Content {
        &mut self.directory
    }
}

impl Borrow<platform::Content> for Content {
    fn borrow(&self) -> &platform::Content {
        &self.directory
    }
}

impl BorrowMut<platform::Content> for Content {
    fn borrow_mut(&mut self) -> &mut platform::Content {
        &mut self.directory
    }
}
