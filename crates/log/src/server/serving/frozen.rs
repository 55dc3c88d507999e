//! A snapshot that a thread writes once for all lagging replicas of earlier versions.

use crate::machine::{Frozen, InnerMachine};
use crate::replica::Replica;
use crate::snapshot::{PART, Snapshot};
use std::sync::{Arc, OnceLock};

/// A snapshot that is being written or is complete. Its memory is freed with the last clone.
#[derive(Clone, Debug)]
pub(crate) struct Shared {
    /// Which slot comes next after it.
    pub slot: u64,
    written: Arc<OnceLock<Snapshot>>,
}

impl Shared {
    /// The state of now, and what writes it.
    pub(crate) fn of<S: InnerMachine>(replica: &Replica<S>) -> (Shared, Box<dyn FnOnce() + Send>) {
        let (slot, state): (_, Frozen) = (replica.snapshot_slot(), replica.frozen());
        let shared = Shared { slot, written: Arc::default() };
        let written = shared.written.clone();
        let write = move || {
            let mut bytes = vec![];
            // Were it to grow in between, the old and the new place of its bytes would take as much
            // again. Room that is not used takes none.
            let _ = bytes.try_reserve(in_memory().unwrap_or(0));
            state(&mut bytes);
            written.get_or_init(|| Snapshot::new(slot, bytes, PART));
        };
        (shared, Box::new(write))
    }

    /// The snapshot, once it is there.
    pub(crate) fn get(&self) -> Option<&Snapshot> {
        self.written.get()
    }

    /// Whether the writer has ended without completing the snapshot.
    pub(crate) fn is_lost(&self) -> bool {
        Arc::strong_count(&self.written) == 1 && self.get().is_none()
    }
}

/// How many bytes this process has in memory: its state is hardly longer. None where the system
/// does not say.
pub(crate) fn in_memory() -> Option<usize> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let kilobytes = status.lines().find_map(|line| {
        line.strip_prefix("VmRSS:")?.trim().strip_suffix(" kB")?.parse::<usize>().ok()
    });
    Some(kilobytes? * 1024)
}
