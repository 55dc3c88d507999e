//! The latest request for the log on one link. A source answers every request with up to a megabyte,
//! so copies that queue behind an upload would fill a narrow link. For example, after three requests
//! for slot 7 only the first answer is followed by another request.

use crate::injected_bug::{Bug, injected};

/// Times are nanoseconds.
#[derive(Default)]
pub(super) struct LogRequest {
    /// The slot that was asked for, and when, until its answer has ended.
    open: Option<(u64, u64)>,
    /// The first slot of the answer that is arriving.
    arriving: Option<u64>,
}

impl LogRequest {
    /// Returns whether to send a request. An open one may wait behind transfers for `allowance`.
    pub(super) fn begin(&mut self, slot: u64, now: u64, allowance: u64) -> bool {
        let is_queued = self.open.is_some_and(|(_, since)| now - since < allowance);
        if !is_queued && !injected(Bug::LogRequestRepeated) {
            self.open = Some((slot, now));
        }
        !is_queued
    }

    pub(super) fn note_slot(&mut self, slot: u64) {
        self.arriving.get_or_insert(slot);
    }

    /// An answer has ended. Returns whether that of a later request follows.
    pub(super) fn end_answer(&mut self) -> bool {
        let first = self.arriving.take();
        self.open.take_if(|(asked, _)| first.is_none_or(|first| first == *asked));
        self.open.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_of_a_request_cause_no_further_ones() {
        let mut request = LogRequest::default();
        let sent = [0, 50, 100, 200].map(|now| request.begin(7, now, 100));
        assert_eq!(sent, [true, false, true, true]);

        let answer = |request: &mut LogRequest, first: u64| {
            (first..first + 5).for_each(|slot| request.note_slot(slot));
            request.end_answer()
        };
        assert!(!answer(&mut request, 7));
        assert!(request.begin(12, 201, 100));
        assert_eq!([7, 7, 12].map(|first| answer(&mut request, first)), [true, true, false]);
    }
}
