//! Keeps the frames of segments that have not started here. For example, a slow member starts a
//! segment late, and would lag until the next seal if it missed a round.

use heardof_core::Pid;
use std::collections::VecDeque;

/// Beyond these limits, the oldest frames are dropped.
const MAX_FRAMES: usize = 4096;
const MAX_BYTES: usize = 4 << 20;

#[derive(Default)]
pub(super) struct EarlyFrames {
    /// Each with the first slot of its segment, and its sender.
    frames: VecDeque<(u64, Pid, Vec<u8>)>,
    bytes: usize,
}

impl EarlyFrames {
    pub(super) fn push(&mut self, segment: u64, from: Pid, frame: &[u8]) {
        self.bytes += frame.len();
        while (self.frames.len() >= MAX_FRAMES || self.bytes > MAX_BYTES)
            && let Some((_, _, oldest)) = self.frames.pop_front()
        {
            self.bytes -= oldest.len();
        }
        self.frames.push_back((segment, from, frame.to_vec()));
    }

    /// Delivers the frames of the segment that starts, and drops those of earlier ones.
    pub(super) fn release(&mut self, first: u64, mut deliver: impl FnMut(Pid, &[u8])) {
        self.frames.retain(|(segment, from, frame)| {
            if *segment == first {
                deliver(*from, frame);
            }
            *segment > first
        });
        self.bytes = self.frames.iter().map(|(_, _, frame)| frame.len()).sum();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_frames_wait_for_their_segment() {
        // So many frames of this length for the segment 70; an earlier start; how many arrive.
        for case @ (count, length, started, expected) in [
            (3, 1, 60, 3),
            (3, 1, 70, 0),
            (3, 1, 80, 0),
            (MAX_FRAMES + 1, 1, 60, MAX_FRAMES),
            (3, MAX_BYTES / 2, 60, 2),
        ] {
            let mut early = EarlyFrames::default();
            (0..count).for_each(|_| early.push(70, Pid::new(1), &vec![0; length]));
            early.release(started, |_, _| {});

            let mut delivered = 0;
            early.release(70, |_, _| delivered += 1);
            assert_eq!((delivered, early.bytes), (expected, 0), "{case:?}");
        }
    }
}
