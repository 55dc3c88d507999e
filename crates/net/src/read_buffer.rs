//! Memory into which sockets are read.

use std::ops::{Deref, DerefMut};

const PAGE: usize = 4096;

/// Bytes that begin at a page boundary. A large allocation begins 16 bytes behind one, and AMD
/// Zen 3 copies a page of the kernel to such an address about 16 times more slowly.
pub(crate) struct ReadBuffer {
    memory: Vec<u8>,
    start: usize,
}

impl ReadBuffer {
    pub(crate) fn new(length: usize) -> ReadBuffer {
        let mut memory = vec![0; length + PAGE];
        let start = memory.as_ptr().addr().wrapping_neg() % PAGE;
        memory.truncate(start + length);
        ReadBuffer { memory, start }
    }
}

impl Deref for ReadBuffer {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.memory[self.start..]
    }
}

impl DerefMut for ReadBuffer {
    fn deref_mut(&mut self) -> &mut [u8] {
        &mut self.memory[self.start..]
    }
}
