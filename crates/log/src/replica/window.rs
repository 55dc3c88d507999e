//! Sizes the window of the log by its links, and spreads its slots over a round trip. For example,
//! if 2 MB are decided in a round trip of 100 ms, 4 MB of commands may be under way, and a slot that
//! is not full follows the last one after 2 ms.

mod trial;

use super::WINDOW;
use heardof_node::turn::SHORTEST_SLEEP;
use trial::Trial;

/// So many bytes of commands may always be under way. That keeps a local log busy; more would only
/// wait longer.
pub(super) const MIN_BYTES: usize = 1 << 20;
/// So many at most: what a window of full slots decides in the two round trips of a follower.
const MAX_BYTES: usize = 8 << 20;
/// A log that has passed fewer bytes has not lengthened a round trip by much.
const LIGHT_BYTES: usize = MIN_BYTES / 4;
const SECOND: u64 = 1_000_000_000;
/// No round trip counts as longer.
const MAX_ROUND_TRIP: u64 = SECOND;
/// The rate is measured over a round trip, and at least over this time.
const MIN_PERIOD: u64 = SHORTEST_SLEEP.as_nanos() as u64;
/// So many open slots need no pacing, and a round trip has so many further ones. The rest of the
/// window is for a slot that takes longer.
const UNPACED_SLOTS: usize = 8;
const PACED_SLOTS: u64 = WINDOW * 3 / 4;

/// Times are nanoseconds.
#[derive(Default)]
pub(crate) struct Window {
    /// The last round trip within a majority that no queue has lengthened, or a shorter one since.
    round_trip: Option<u64>,
    trial: Trial,
    /// When the current period has begun, and how many bytes the log had then.
    period: (u64, u64),
    /// The bytes that are decided in that round trip: the most, slowly forgotten.
    delivered: usize,
    /// How many bytes of own commands may wait beyond [`MIN_BYTES`].
    extra: usize,
    /// When the last slot was opened, and how long the next one waits for more commands.
    opened_at: u64,
    spacing: u64,
}

/// What the replica knows at one moment.
#[derive(Clone, Copy)]
pub(super) struct Facts {
    pub(super) now: u64,
    /// 0 if no other replica is timely.
    pub(super) round_trip: u64,
    /// How long its turns take; 0 if they are quick.
    pub(super) turn: u64,
    /// The bytes of all applied slots.
    pub(super) log_bytes: u64,
    /// The bytes of own commands and of own proposals that are not applied.
    pub(super) open_bytes: usize,
    /// Own commands take a second round trip, to the leader.
    pub(super) forwards: bool,
}

impl Window {
    pub(super) fn update(&mut self, facts: Facts) {
        let measured = facts.round_trip.min(MAX_ROUND_TRIP);
        if measured == 0 {
            return;
        }

        // A replica that starts under load may never see an empty link.
        let round_trip = self.round_trip.get_or_insert(measured);
        *round_trip = measured.min(*round_trip);
        // Slow turns space the slots by themselves, and a slot that waits would wait a whole turn.
        self.spacing = (*round_trip / PACED_SLOTS).saturating_sub(facts.turn);

        let (began, earlier_bytes) = self.period;
        let elapsed = facts.now.saturating_sub(began);
        if elapsed < measured.max(MIN_PERIOD) {
            return;
        }
        self.period = (facts.now, facts.log_bytes);
        let bytes = facts.log_bytes.saturating_sub(earlier_bytes);

        // A window that followed a queue of its own would grow without end on a narrow link.
        if bytes.saturating_add(facts.open_bytes as u64) < LIGHT_BYTES as u64 {
            *round_trip = measured;
            self.trial = Trial::default();
        } else {
            let rate = bytes.saturating_mul(SECOND) / elapsed;
            *round_trip = self.trial.review(*round_trip, measured, rate);
        }

        let sample = bytes.saturating_mul(*round_trip) / elapsed;
        let sample = sample.min(MAX_BYTES as u64) as usize;
        self.delivered = sample.max(self.delivered - self.delivered.div_ceil(4));

        let round_trips = if facts.forwards { 2 } else { 1 };
        self.extra = (round_trips * self.link_bytes()).min(MAX_BYTES).saturating_sub(MIN_BYTES);
    }

    /// Twice what is delivered, so the window doubles until the link limits the rate.
    #[inline]
    fn link_bytes(&self) -> usize {
        2 * self.delivered
    }

    /// How many bytes may be on their way to another replica.
    #[inline]
    pub(crate) fn bytes(&self) -> usize {
        self.link_bytes().clamp(MIN_BYTES, MAX_BYTES)
    }

    /// How many bytes of own commands may wait for their answers.
    #[inline]
    pub(super) fn waiting_bytes(&self) -> usize {
        MIN_BYTES + self.extra
    }

    #[inline]
    pub(super) fn note_slot(&mut self, now: u64) {
        self.opened_at = now;
    }

    /// How long a slot that is not full waits for more commands, while so many are open.
    #[inline]
    pub(super) fn pause(&self, open_slots: usize, now: u64) -> u64 {
        if open_slots < UNPACED_SLOTS {
            return 0;
        }
        (self.opened_at + self.spacing).saturating_sub(now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;
    const MB: usize = 1 << 20;
    const IDLE: Facts =
        Facts { now: 0, round_trip: 0, turn: 0, log_bytes: 0, open_bytes: 0, forwards: false };

    /// The window in each millisecond of a leader that keeps it full for a minute, on a link with so
    /// many bytes a second. Its round trip changes when the load begins. Heartbeats wait in the same
    /// queue.
    fn windows((idle_round_trip, round_trip): (u64, u64), rate: u64) -> Vec<usize> {
        let mut window = Window::default();
        let mut facts = Facts { round_trip: idle_round_trip, ..IDLE };
        let mut sizes = vec![];

        for millis in 0..60_000 {
            facts.now = millis * MS;
            if millis > 1000 {
                let bytes = window.bytes() as u64;
                facts.open_bytes = window.bytes();
                facts.round_trip = round_trip.max(bytes * 1000 * MS / rate);
                facts.log_bytes += bytes * MS / facts.round_trip;
            }
            window.update(facts);
            sizes.push(window.bytes());
        }
        sizes
    }

    fn largest_window(round_trip: u64, rate: u64) -> usize {
        windows((round_trip, round_trip), rate).into_iter().max().expect("time passes")
    }

    #[test]
    fn a_link_that_becomes_longer_under_load_gets_its_window() {
        let sizes = windows((MS, 150 * MS), 1_000_000_000);
        assert!(sizes[3000..].iter().all(|size| *size == MAX_BYTES));
    }

    #[test]
    fn a_queue_gets_a_larger_window_only_on_trial() {
        let sizes = windows((MS, MS), 10 * MB as u64);
        assert!(sizes.iter().all(|size| *size < 5 * MB / 2));

        let larger = sizes.iter().filter(|size| **size > MIN_BYTES).count();
        assert!((1..sizes.len() / 8).contains(&larger), "{larger}");
    }

    #[test]
    fn only_a_long_and_wide_link_gets_a_larger_window() {
        assert_eq!(largest_window(MS / 5, 1_000_000_000), MIN_BYTES);
        assert_eq!(largest_window(MS, 100_000), MIN_BYTES);
        assert_eq!(largest_window(150 * MS, 1_000_000), MIN_BYTES);
        assert_eq!(largest_window(100 * MS, 10 * MB as u64).div_ceil(MB), 2);
        assert_eq!(largest_window(150 * MS, 1_000_000_000), MAX_BYTES);
    }

    #[test]
    fn a_follower_gets_twice_the_bytes_and_an_idle_log_forgets_them() {
        let mut window = Window::default();
        let mut update = |millis: u64, megabytes: u64, forwards| {
            let (now, log_bytes) = (millis * MS, megabytes << 20);
            window.update(Facts { now, round_trip: 100 * MS, log_bytes, forwards, ..IDLE });
            window.waiting_bytes() / MB
        };

        assert_eq!(update(100, 0, false), 1);
        assert_eq!([update(200, 1, false), update(300, 2, true)], [2, 4]);
        assert_eq!((4..20).map(|period| update(100 * period, 2, true)).last(), Some(1));
    }

    #[test]
    fn a_load_without_a_pause_gets_its_window_and_keeps_it_beside_late_peers() {
        let mut window = Window::default();
        for (period, millis) in (1..).zip([100, 100, 0, 100, 100, 100, 100]) {
            let (now, log_bytes) = (period * 100 * MS, period << 20);
            window.update(Facts { now, round_trip: millis * MS, log_bytes, ..IDLE });
            assert_eq!(window.bytes(), 2 * MB, "period {period}");
        }
    }

    #[test]
    fn a_steady_load_leaves_free_slots() {
        let (round_trip, mut window) = (150 * MS, Window::default());
        let now = round_trip;
        window.update(Facts { now, round_trip, ..IDLE });

        let mut open = std::collections::VecDeque::new();
        let mut most = 0;
        for now in (now..10 * round_trip).step_by(10_000) {
            open.retain(|opened_at| now < opened_at + round_trip);
            let pause = window.pause(open.len(), now);
            assert!(pause < round_trip / 40);
            if pause == 0 {
                window.note_slot(now);
                open.push_back(now);
            }
            most = most.max(open.len());
        }
        assert!((WINDOW / 2..WINDOW).contains(&(most as u64)), "{most}");

        window.update(Facts { now, round_trip, turn: 20 * MS, ..IDLE });
        window.note_slot(now);
        assert_eq!(window.pause(most, now), 0);
    }
}
