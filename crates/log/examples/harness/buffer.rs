//! A buffer for socket reads that begins at a page boundary. `benches/peers` includes this file.
//!
//! A large `Vec` begins 16 bytes after one, where the kernel's copy is many times slower on Zen 3.

use std::ops::{Deref, DerefMut, Range};

const PAGE_BYTES: usize = 4096;

pub struct ReadBuffer {
    bytes: Vec<u8>,
    aligned: Range<usize>,
}

impl ReadBuffer {
    pub fn new(length: usize) -> ReadBuffer {
        let bytes = vec![0; length + PAGE_BYTES];
        let start = bytes.as_ptr().align_offset(PAGE_BYTES);
        ReadBuffer { bytes, aligned: start..start + length }
    }
}

impl Deref for ReadBuffer {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        &self.bytes[self.aligned.clone()]
    }
}

impl DerefMut for ReadBuffer {
    #[inline]
    fn deref_mut(&mut self) -> &mut [u8] {
        &mut self.bytes[self.aligned.clone()]
    }
}
