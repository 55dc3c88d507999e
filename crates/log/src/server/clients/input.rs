//! The limits on clients as a whole: how many there are, and how much memory their unfinished
//! requests take. For example, when the fifth value of 60 MB arrives while four are incomplete, the
//! client that holds the most is disconnected.

use crate::events::Event;
use crate::server::Denial;

/// How many bytes all clients together may have sent that are not submitted yet.
const MAX_INPUT_BYTES: usize = 256 << 20;
/// The least time between two events about refused clients, in nanoseconds.
const REPORT_INTERVAL: u64 = 10_000_000_000;

/// The sum of the inputs of all clients.
#[derive(Default)]
pub(crate) struct InputTotal(usize);

impl InputTotal {
    /// A client that had `input` bytes now has `bytes`.
    #[inline]
    pub(crate) fn update(&mut self, input: &mut usize, bytes: usize) {
        self.0 = self.0 - std::mem::replace(input, bytes) + bytes;
    }

    #[inline]
    pub(crate) fn is_exceeded(&self) -> bool {
        self.0 > MAX_INPUT_BYTES
    }
}

/// Reports refused clients without flooding the events.
#[derive(Default)]
pub(crate) struct DenialReports {
    unreported: u64,
    due_at: u64,
}

impl DenialReports {
    pub(crate) fn note(&mut self, denial: Denial<'_>, now: u64) -> Option<Event> {
        self.unreported += 1;
        (now >= self.due_at).then(|| {
            self.due_at = now + REPORT_INTERVAL;
            let count = std::mem::take(&mut self.unreported);
            Event::warn("clients_refused").with("count", count).with("why", denial)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refused_clients_are_counted_between_events() {
        let mut reports = DenialReports::default();
        let counts = [0, 1, 2, REPORT_INTERVAL].map(|now| {
            reports.note(Denial::TooManyClients, now).map(|event| event.fields[0].1.clone())
        });
        assert_eq!(counts, [Some("1".into()), None, None, Some("3".into())]);
    }
}
