//! What a connection has carried between two looks, and when it owes a *receipt*: an empty frame,
//! which shows the sender that its bytes arrive. For example, a process that only listens sends one
//! in each [`RECEIPT_INTERVAL`].

use super::LENGTH;
use heardof_node::redial::{RECEIPT_INTERVAL, Redial};

#[derive(Default)]
pub(super) struct Traffic {
    /// Since the last look.
    longest_read: usize,
    has_written: bool,
    owes_receipt: bool,
    /// No receipt is needed before this time, in nanoseconds.
    receipt_at: u64,
}

impl Traffic {
    #[inline]
    pub(super) fn note_read(&mut self, bytes: usize) {
        self.longest_read = self.longest_read.max(bytes);
    }

    #[inline]
    pub(super) fn note_write(&mut self) {
        self.has_written = true;
    }

    /// Tells the rule what has passed. Returns whether a receipt is due, which is no question.
    pub(super) fn look(&mut self, redial: &mut Redial, now: u64) -> bool {
        if std::mem::take(&mut self.has_written) {
            redial.note_question(now);
            self.owes_receipt = false;
            self.receipt_at = now + RECEIPT_INTERVAL;
        }

        let longest_read = std::mem::take(&mut self.longest_read);
        if longest_read > 0 {
            redial.note_input();
        }

        // The write may have preceded these bytes. A receipt itself gets none.
        self.owes_receipt |= longest_read > LENGTH;
        let is_due = self.owes_receipt && now >= self.receipt_at;
        if is_due {
            self.owes_receipt = false;
            self.receipt_at = now + RECEIPT_INTERVAL;
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_get_a_receipt_unless_a_later_write_stands_for_it() {
        let mut traffic = Traffic::default();
        for case @ (half_intervals, read, has_written, is_due) in [
            (0, 100, false, true),
            (1, 100, false, false),
            (2, 0, false, true),
            (4, LENGTH, false, false),
            (5, 100, true, false),
            (7, 0, false, true),
            (8, 100, false, false),
            (9, 0, true, false),
            (20, 0, false, false),
        ] {
            traffic.note_read(read);
            traffic.has_written = has_written;
            let now = half_intervals * RECEIPT_INTERVAL / 2;
            assert_eq!(traffic.look(&mut Redial::default(), now), is_due, "{case:?}");
        }
    }
}
