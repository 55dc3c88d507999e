//! Bytes that wait between a connection and a service.

/// A buffer of up to this capacity is never shrunk.
const ROOM: usize = 64 * 1024;

/// A FIFO of bytes. Consuming does not shift the rest each time: that would make a connection
/// slowest when its backlog is largest, so the backlog from a short stall would never clear.
#[derive(Default)]
pub(crate) struct Queue {
    bytes: Vec<u8>,
    used: usize,
}

impl Queue {
    /// What waits.
    #[inline]
    pub(crate) fn rest(&self) -> &[u8] {
        &self.bytes[self.used..]
    }

    /// Where to append.
    #[inline]
    pub(crate) fn end(&mut self) -> &mut Vec<u8> {
        &mut self.bytes
    }

    /// The first `count` bytes are used. After a backlog, most of the room that it took is given
    /// back.
    #[inline]
    pub(crate) fn skip(&mut self, count: usize) {
        self.used += count;
        if self.used > self.bytes.len() / 2 {
            self.bytes.drain(..self.used);
            self.used = 0;
            if self.bytes.capacity() > ROOM.max(4 * self.bytes.len()) {
                self.bytes.shrink_to(2 * self.bytes.len());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_test_support::by_tier;
    use proptest::prelude::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(by_tier(32, 256)))]

        #[test]
        #[ignore = "slow"]
        fn a_queue_is_bytes_of_which_the_first_are_dropped(steps in proptest::collection::vec((0usize..200_000, 0.0..=1.0), 1..60)) {
            let (mut queue, mut twin) = (Queue::default(), Vec::<u8>::new());
            for (k, (more, share)) in steps.into_iter().enumerate() {
                let more: Vec<u8> = (0..more).map(|byte| (byte + k) as u8).collect();
                queue.end().extend_from_slice(&more);
                twin.extend_from_slice(&more);
                let count = (twin.len() as f64 * share) as usize;
                queue.skip(count);
                twin.drain(..count);
                prop_assert!(queue.rest() == twin);
                prop_assert!(queue.bytes.len() <= 2 * twin.len() + 1, "{} bytes for {}", queue.bytes.len(), twin.len());
            }
            queue.skip(twin.len());
            prop_assert!(queue.bytes.capacity() <= ROOM);
        }
    }
}
