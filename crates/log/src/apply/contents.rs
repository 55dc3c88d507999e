//! Hashes the [contents](crate::DiskState::contents) of a state on disk in the background.

use crate::machine::digests::{Digest, DigestError, DigestJob};
use crate::platform::environment::lock;
use crate::state::disk_state::{Damaged, DiskSnapshot};
use crate::state::fault::{StateFault, StorageStep, call};
use heardof_core::value::digest_bytes;
use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, Weak};

const BLOCK_BYTES: usize = 4096;

/// The scan of the contents that is under way, if there is one.
#[derive(Default)]
pub(super) struct Scanner(Weak<Scan>);

struct Scan {
    /// It is locked while it is read.
    view: Mutex<Option<DiskSnapshot>>,
    is_cancelled: AtomicBool,
}

impl Scanner {
    pub(super) fn is_busy(&self) -> bool {
        self.0.strong_count() > 0
    }

    pub(super) fn start(
        &mut self,
        view: Result<DiskSnapshot, StateFault>,
        layout: u64,
    ) -> DigestJob {
        let scan =
            view.map(|view| Arc::new(Scan { view: Some(view).into(), is_cancelled: false.into() }));
        self.0 = scan.as_ref().map(Arc::downgrade).unwrap_or_default();
        Box::new(move || Ok(Digest::new(Some(layout), scan.map_err(classify)?.run()?)))
    }

    /// Waits until the view is closed, so that the storage can be replaced or opened again.
    pub(super) fn cancel(&self) {
        if let Some(scan) = self.0.upgrade() {
            scan.is_cancelled.store(true, Ordering::Relaxed);
            lock(&scan.view).take();
        }
    }
}

impl Drop for Scanner {
    fn drop(&mut self) {
        self.cancel();
    }
}

impl Scan {
    fn run(&self) -> Result<u64, DigestError> {
        let mut guard = lock(&self.view);
        let mut view = guard.take().ok_or(DigestError::Cancelled)?;
        let mut hasher = Hasher { block: vec![0; 8], is_cancelled: &self.is_cancelled };
        let written = call(StorageStep::Contents, || view(&mut hasher));
        if self.is_cancelled.load(Ordering::Relaxed) {
            return Err(DigestError::Cancelled);
        }
        written.map(|()| digest_bytes(&hasher.block)).map_err(classify)
    }
}

fn classify(fault: StateFault) -> DigestError {
    match &fault {
        StateFault::Storage(_, error) if error.is::<Damaged>() => {
            DigestError::Damaged(error.to_string())
        }
        _ => DigestError::Failed(fault.to_string()),
    }
}

/// Hashes blocks of a fixed size, so the lengths of the writes do not count.
struct Hasher<'a> {
    /// It begins with the digest of the previous block.
    block: Vec<u8>,
    is_cancelled: &'a AtomicBool,
}

impl Write for Hasher<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.is_cancelled.load(Ordering::Relaxed) {
            return Err(io::ErrorKind::BrokenPipe.into());
        }

        let count = bytes.len().min(BLOCK_BYTES - self.block.len());
        self.block.extend_from_slice(&bytes[..count]);
        if self.block.len() == BLOCK_BYTES {
            let digest = digest_bytes(&self.block);
            self.block.clear();
            self.block.extend(digest.to_le_bytes());
        }
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view(bytes: Vec<u8>, piece: usize) -> DiskSnapshot {
        Box::new(move |out| Ok(bytes.chunks(piece).try_for_each(|piece| out.write_all(piece))?))
    }

    #[test]
    fn every_byte_counts_but_not_the_lengths_of_the_writes() {
        let digest = |bytes, piece| {
            let mut scanner = Scanner::default();
            scanner.start(Ok(view(bytes, piece)), 0)().expect("the view is written")
        };
        let zeros = digest(vec![0; 10_000], 10_000);
        assert_eq!(digest(vec![0; 10_000], 7), zeros);
        assert_ne!(digest(vec![0; 9_999], 7), zeros);
        for changed in [0, 4087, 4088, 9_999] {
            assert_ne!(digest((0..10_000).map(|at| (at == changed).into()).collect(), 7), zeros);
        }
    }

    #[test]
    fn a_closed_state_has_no_digest() {
        let job = Scanner::default().start(Ok(view(vec![1], 1)), 0);
        assert!(matches!(job(), Err(DigestError::Cancelled)));
    }
}
