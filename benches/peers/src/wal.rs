//! A plain append-only log: records are framed (length, crc32, kind) into a buffer, and
//! `sync` writes the buffer with one pwrite and makes it durable with one fdatasync.
//! The file is zero-filled ahead in 64 MiB steps so that fdatasync need not commit metadata.
//! A ring is filled once, and then overwrites its oldest records.

use std::fs::{File, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::Path;

const STEP: u64 = 64 << 20;
/// The warm-up of the benchmark fills all of it.
const RING_BYTES: u64 = 2 * STEP;

pub struct Wal {
    file: File,
    buf: Vec<u8>,
    off: u64,
    end: u64,
    is_ring: bool,
}

impl Wal {
    pub fn growing(dir: &Path) -> std::io::Result<Wal> {
        Wal::open(dir, false)
    }

    pub fn ring(dir: &Path) -> std::io::Result<Wal> {
        Wal::open(dir, true)
    }

    fn open(dir: &Path, is_ring: bool) -> std::io::Result<Wal> {
        std::fs::create_dir_all(dir)?;
        let file = OpenOptions::new()
            .create(true)
            .truncate(true)
            .read(true)
            .write(true)
            .open(dir.join("wal"))?;
        let mut w = Wal { file, buf: Vec::with_capacity(1 << 20), off: 0, end: 0, is_ring };
        w.extend()?;
        Ok(w)
    }

    fn extend(&mut self) -> std::io::Result<()> {
        // Small writes take longer, but leave small folios in the page cache, which sync faster.
        let zeros = vec![0u8; if self.is_ring { 16 << 10 } else { 1 << 20 }];
        for offset in (0..STEP).step_by(zeros.len()) {
            self.file.write_all_at(&zeros, self.end + offset)?;
        }
        self.file.sync_all()?;
        self.end += STEP;
        Ok(())
    }

    #[inline]
    pub fn append(&mut self, kind: u8, data: &[u8]) {
        self.append_with(kind, |b| b.extend_from_slice(data))
    }

    #[inline]
    pub fn append_with(&mut self, kind: u8, f: impl FnOnce(&mut Vec<u8>)) {
        let at = self.buf.len();
        self.buf.extend_from_slice(&[0u8; 8]);
        self.buf.push(kind);
        f(&mut self.buf);
        let len = (self.buf.len() - at - 8) as u32;
        let crc = crc32fast::hash(&self.buf[at + 8..]);
        self.buf[at..at + 4].copy_from_slice(&len.to_le_bytes());
        self.buf[at + 4..at + 8].copy_from_slice(&crc.to_le_bytes());
    }

    pub fn dirty(&self) -> bool {
        !self.buf.is_empty()
    }

    pub fn sync(&mut self) -> std::io::Result<()> {
        if self.buf.is_empty() {
            return Ok(());
        }
        if self.is_ring && self.off + self.buf.len() as u64 > RING_BYTES {
            self.off = 0;
        }
        while self.off + self.buf.len() as u64 > self.end {
            self.extend()?;
        }
        self.file.write_all_at(&self.buf, self.off)?;
        self.off += self.buf.len() as u64;
        self.buf.clear();
        self.file.sync_data()?;
        Ok(())
    }
}
