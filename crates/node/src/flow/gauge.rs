//! What one link is delivering, and how fast. The sender puts numbered marks between its bytes,
//! and the receiver confirms them. For example, if the mark behind 60 KB is confirmed after 0.6 s,
//! the link carries 100 KB/s.
//!
//! A link keeps its order, so a confirmed mark stands for all bytes before it: they have arrived,
//! or are lost. Buffers of the system and of proxies would hide them from any other count.

use crate::limits::MAX_FRAME;
use std::collections::VecDeque;

const SECOND: u64 = 1_000_000_000;
const FRAME: u64 = MAX_FRAME as u64;

/// In bytes a second: the rate of a link that is not measured, and the least that is believed.
pub const ASSUMED_RATE: u64 = 100_000;
const MIN_RATE: u64 = 50_000;
/// So many bytes may always be in flight, and so many at most. With two frames, one travels while
/// the other is confirmed.
const MIN_WINDOW: u64 = 2 * FRAME;
const MAX_WINDOW: u64 = 16 << 20;
/// Measurements of a link that was idle for so long are repeated.
pub(super) const STALE: u64 = SECOND;
/// A probe leaves at most so long before the bytes that it announces.
const PROBE_LEAD: u64 = SECOND / 200;
/// A link that has never been idle for so long is drained, so that its round trip can be measured.
const DRAIN_INTERVAL: u64 = 10 * SECOND;
/// A peer that confirms nothing gets no more marks than this at once.
const MAX_MARKS: usize = 256;

#[derive(Clone, Copy, Debug)]
struct Mark {
    number: u64,
    /// The bytes in this range were sent with it.
    start: u64,
    end: u64,
    /// How many bytes were in flight when it was sent; 0 for a probe of an empty link.
    ahead: u64,
    /// When its bytes were ready, and when they were sent.
    queued_at: u64,
    sent_at: u64,
}

/// What is known of a link. It [outlasts](crate::meter::Measurements) a node.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Capacity {
    /// When the peer has last confirmed a mark. `None` if it may not understand them.
    confirmed_at: Option<u64>,
    /// In bytes a second. It is a lower bound unless the link was full.
    rate: Option<u64>,
    /// The round trip of the empty link, and when it was measured.
    round_trip: u64,
    round_trip_at: u64,
}

#[derive(Debug, Default)]
pub(super) struct Gauge {
    pub(super) capacity: Capacity,
    /// How many bytes were sent; how many before the last mark; how many before the current turn.
    sent: u64,
    marked: u64,
    earlier: u64,
    sent_at: u64,
    marked_at: u64,
    numbers: u64,
    /// Those that are not confirmed.
    marks: VecDeque<Mark>,
    /// How long the bytes before the last confirmed mark have waited, and how many they were.
    last_wait: u64,
    last_bytes: u64,
}

/// The time for so many bytes.
pub(super) fn transfer_time(bytes: u64, rate: u64) -> u64 {
    bytes.saturating_mul(SECOND) / rate
}

impl Gauge {
    pub(super) fn is_understood(&self) -> bool {
        self.capacity.confirmed_at.is_some()
    }

    pub(super) fn is_measured(&self) -> bool {
        self.capacity.rate.is_some()
    }

    pub(super) fn rate(&self) -> u64 {
        self.capacity.rate.unwrap_or(ASSUMED_RATE)
    }

    pub(super) fn marked_at(&self) -> u64 {
        self.marked_at
    }

    pub(super) fn in_flight(&self) -> u64 {
        self.marks.front().map_or(0, |oldest| self.sent - oldest.start)
    }

    /// Since when the link has delivered nothing, if it has something to deliver.
    pub(super) fn silent_since(&self) -> Option<u64> {
        let oldest = self.marks.front()?;
        Some(oldest.sent_at.max(self.capacity.confirmed_at.unwrap_or(0)))
    }

    /// How long the oldest bytes in flight have waited beyond the round trip, or else the last ones.
    pub(super) fn wait(&self, now: u64) -> u64 {
        let oldest = self.marks.front().map(|oldest| now.saturating_sub(oldest.queued_at));
        oldest.unwrap_or(self.last_wait).saturating_sub(self.capacity.round_trip)
    }

    /// How long the link needs for as many bytes as it has last delivered at once. That is less
    /// than their wait if the peer has paused.
    pub(super) fn last_transfer_time(&self) -> u64 {
        transfer_time(self.last_bytes, self.rate())
    }

    /// The time in which the bytes in flight should be confirmed. `slack` is what a peer may need
    /// besides the round trip.
    pub(super) fn horizon(&self, slack: u64) -> u64 {
        slack.saturating_add(2 * self.capacity.round_trip)
    }

    fn bytes_in(&self, time: u64) -> u64 {
        let rate = self.capacity.rate.unwrap_or(0);
        rate.saturating_mul(time / 1000) / (SECOND / 1000)
    }

    /// Until when bytes wait for the probe of a link that is not measured. A proxy would deliver
    /// the probe, and the announcement with it, only together with the first long frame.
    pub(super) fn awaits_probe(&self, now: u64, slack: u64) -> Option<u64> {
        let probe = self.marks.front().filter(|mark| mark.ahead == 0 && !self.is_measured())?;

        // Without a confirmation the peer would get all bytes at once.
        let lead = if self.is_understood() { PROBE_LEAD.min(slack / 8) } else { slack / 2 };
        Some(probe.sent_at.saturating_add(lead)).filter(|until| now < *until)
    }

    /// Whether another frame may be sent.
    pub(super) fn has_room(&self, now: u64, slack: u64) -> bool {
        if self.awaits_probe(now, slack).is_some() {
            return false;
        }
        let Some(oldest) = self.marks.front().filter(|_| self.is_understood()) else { return true };
        let horizon = self.horizon(slack);
        let is_overdue = now.saturating_sub(oldest.sent_at) > horizon;
        let must_drain = now.saturating_sub(self.capacity.round_trip_at)
            > DRAIN_INTERVAL.max(horizon.saturating_mul(16));

        // The rate may have dropped since it was measured.
        let earned = if is_overdue { 0 } else { self.bytes_in(horizon) };
        !must_drain && self.in_flight() + FRAME <= (MIN_WINDOW + earned).min(MAX_WINDOW)
    }

    /// Prepares for bytes that are about to be sent. Returns a mark that has to precede them, if
    /// the link is empty and its measurements are old.
    pub(super) fn begin(&mut self, now: u64, slack: u64) -> Option<u64> {
        if !self.marks.is_empty() {
            return None;
        }

        let lifetime = STALE.saturating_add(self.horizon(slack).saturating_mul(4));
        if self.capacity.confirmed_at.is_none_or(|at| now.saturating_sub(at) > lifetime) {
            self.capacity.rate = None;
        }
        let is_old = now.saturating_sub(self.capacity.round_trip_at) > STALE;
        (is_old || !self.is_understood()).then(|| {
            self.marked = self.sent;
            self.mark(now, now)
        })
    }

    /// Counts a frame that was ready at `queued_at`. Returns a mark that has to follow it.
    pub(super) fn send(
        &mut self,
        now: u64,
        queued_at: u64,
        bytes: usize,
        slack: u64,
    ) -> Option<u64> {
        if std::mem::replace(&mut self.sent_at, now) != now {
            self.earlier = self.sent;
        }
        self.sent += bytes as u64;

        // On a fast link, a confirmation for each frame would cost as much as the frame.
        let spacing = self.bytes_in(slack / 8).min(MIN_WINDOW);
        let is_due =
            self.sent - self.marked >= spacing || now.saturating_sub(self.marked_at) >= slack / 2;
        is_due.then(|| self.mark(now, queued_at))
    }

    /// Adds a mark in the place of the last one, which may be lost.
    pub(super) fn repeat_mark(&mut self, now: u64) -> u64 {
        self.mark(now, self.marks.back().map_or(now, |last| last.queued_at))
    }

    /// Adds a mark behind all bytes that were sent, and returns its number.
    fn mark(&mut self, now: u64, queued_at: u64) -> u64 {
        // Unmarked bytes of earlier turns may have arrived long ago, and would overstate the rate.
        let earlier = if self.sent_at == now { self.earlier } else { self.sent };
        let start = self.marked.max(earlier);
        let ahead = self.sent - self.marks.front().map_or(start, |oldest| oldest.start);
        if self.marks.len() == MAX_MARKS {
            self.marks.pop_back();
        }

        self.numbers += 1;
        let number = self.numbers;
        self.marks.push_back(Mark {
            number,
            start,
            end: self.sent,
            ahead,
            queued_at,
            sent_at: now,
        });
        self.marked = self.sent;
        self.marked_at = now;
        number
    }

    /// The peer has received a mark. Returns false if that is no news.
    pub(super) fn confirm(&mut self, now: u64, number: u64, slack: u64) -> bool {
        let Some(position) = self.marks.iter().position(|mark| mark.number == number) else {
            return false;
        };

        // A peer confirms only the last of the marks that it finds at once.
        if let Some(probe) = self.marks.front().filter(|oldest| oldest.ahead == 0) {
            self.capacity.round_trip = now.saturating_sub(probe.sent_at).min(STALE);
            self.capacity.round_trip_at = now;
        }

        let mark = self.marks.drain(..=position).next_back().expect("the range is not empty");
        assert!(mark.end <= self.sent, "a mark follows bytes that were sent");

        let elapsed = now.saturating_sub(mark.sent_at).max(1);
        self.last_wait = now.saturating_sub(mark.queued_at);
        self.last_bytes = mark.ahead;
        self.capacity.confirmed_at = Some(now);
        if mark.end > mark.start {
            // A link that confirms quickly was not full, so it may be faster than this sample.
            let was_full = elapsed > self.horizon(slack) / 2 + self.capacity.round_trip / 2;
            let floor = if was_full { MIN_RATE } else { self.rate() };
            self.capacity.rate = Some((mark.ahead.saturating_mul(SECOND) / elapsed).max(floor));
        }
        true
    }

    /// Forgets the link. Numbers continue, so that a late confirmation matches no new mark.
    pub(super) fn reset(&mut self) {
        *self = Gauge { numbers: self.numbers, ..Gauge::default() };
    }
}
