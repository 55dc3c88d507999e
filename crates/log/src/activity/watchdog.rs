//! Finds a replica that hangs in its state. For example, five equal samples of its [`Activity`]
//! span two seconds: the replica is then not ready, and logs the event `hang`.
//!
//! It counts ticks and reads no clock, so a process that was suspended raises no alarm.

use super::{Activity, Call, Hang, Observer};
use crate::events::{Event, EventSink};
use crate::obstacle::Obstacle;
use crate::platform::environment::{Periodic, System, TICK, Worker, lock};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

/// A call hangs when it has lasted this long, and for so many time-outs of the replica.
const MIN_HANG: Duration = Duration::from_secs(2);
const HANG_TIMEOUTS: u32 = 4;
/// A replica is blocked when a turn has lasted this much longer than a hang.
const BLOCKED_AFTER_HANG: Duration = Duration::from_millis(2500);
/// So many ticks let a read notice that it is abandoned. Then `close` fails.
const CLOSING_TICKS: u32 = 3;

thread_local! {
    /// How many replicas of this thread hang.
    static HANGING: Arc<AtomicUsize> = Arc::default();
}

/// It watches until it is dropped.
pub(crate) struct Watchdog {
    activity: Arc<Activity>,
    system: Arc<dyn System>,
    events: EventSink,
    limit: Duration,
    hanging_on_thread: Arc<AtomicUsize>,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    call: Option<Call>,
    /// How long that call has lasted at least.
    duration: Duration,
    hang: Option<Hang>,
    /// The number of the last turn, and how long it has lasted at least.
    turn: u64,
    turn_duration: Duration,
    /// How many ticks of that hang have found the replica closing.
    closing_ticks: u32,
    /// A disk or a callback that blocks must not stop the ticks of the process.
    reporter: Option<Box<dyn Worker>>,
}

fn is_own(hang: Option<Hang>) -> bool {
    hang.is_some_and(|hang| hang != Hang::SharedThread)
}

impl Watchdog {
    /// Watches a replica that runs on the calling thread, with this time-out.
    pub(crate) fn start(
        activity: Arc<Activity>,
        system: Arc<dyn System>,
        events: EventSink,
        timeout: Duration,
    ) -> Arc<Watchdog> {
        let watchdog = Arc::new(Watchdog {
            activity,
            system,
            events,
            limit: timeout.saturating_mul(HANG_TIMEOUTS).max(MIN_HANG),
            hanging_on_thread: HANGING.with(Arc::clone),
            seen: Mutex::default(),
        });
        watchdog.system.repeat(Arc::downgrade(&watchdog) as Weak<dyn Periodic>);
        watchdog
    }

    fn find_hang(&self, seen: &mut Seen) -> Option<Hang> {
        let call = self.activity.sample();
        seen.duration = if call == seen.call { seen.duration + TICK } else { Duration::ZERO };
        seen.call = call;

        let has_others = self.hanging_on_thread.load(Relaxed) > usize::from(is_own(seen.hang));
        let own = call.filter(|_| seen.duration >= self.limit).map(Call::hang);
        own.or(has_others.then_some(Hang::SharedThread))
    }

    /// Logs the end of the last hang and the beginning of this one, and keeps the file
    /// `unfinished` up to date.
    fn report(&self, seen: &mut Seen, hang: Option<Hang>) {
        let ended = std::mem::replace(&mut seen.hang, hang);
        seen.closing_ticks = 0;
        self.hanging_on_thread.fetch_add(is_own(hang).into(), Relaxed);
        self.hanging_on_thread.fetch_sub(is_own(ended).into(), Relaxed);

        let call = seen.call;
        let activity = self.activity.clone();
        let events = self.events.clone();
        let report = move || {
            let mut stored = Ok(());
            if let Some(ended) = ended {
                // The command may have returned just before it was recorded.
                if let Hang::Command { index } = ended {
                    stored = activity.unfinished.finish(index);
                }
                events.emit(&with_place(Event::info("hang_ended"), ended));
            }
            if let Some(hang) = hang {
                let mut event = with_place(Event::warn("hang"), hang).with("why", hang);
                if let (Hang::Command { .. }, Some(Call::Apply(position))) = (hang, call) {
                    event = event.with("slot", position.slot);
                }
                events.emit(&event);
            }
            if let (Some(Hang::Command { .. }), Some(Call::Apply(position))) = (hang, call) {
                stored = activity.unfinished.record(position, &|| activity.sample() == call);
            }
            if let Err(error) = stored {
                events.emit(&Event::warn("unfinished_not_stored").with("why", error));
            }
        };
        seen.reporter.get_or_insert_with(|| self.system.worker()).submit(Box::new(report));
    }

    /// Finds a replica that runs no turn for another reason than a hang, such as a stalled disk.
    fn watch_turns(&self, seen: &mut Seen, hang: Option<Hang>) {
        let turn = self.activity.turns.load(Relaxed);
        // Before its first turn, a replica loads its state and is not ready anyway.
        let is_same = std::mem::replace(&mut seen.turn, turn) == turn && turn > 0;
        let duration =
            if is_same && hang.is_none() { seen.turn_duration + TICK } else { Duration::ZERO };

        let limit = self.limit.saturating_add(BLOCKED_AFTER_HANG);
        let was_blocked = std::mem::replace(&mut seen.turn_duration, duration) >= limit;

        // After a hang, a lent state still has to execute what has arrived meanwhile.
        let stays_stalled = is_same && self.activity.is_stalled.load(Relaxed);
        let is_stalled = duration >= limit || hang.is_some() || stays_stalled;
        self.activity.is_stalled.store(is_stalled, Relaxed);

        let event = match (was_blocked, duration >= limit) {
            (false, true) => {
                self.observer().inspect(|observer| observer.show_blocked());
                Obstacle::Turn.event()
            }
            (true, false) => Event::info("waiting_ended"),
            _ => return,
        };

        let events = self.events.clone();
        let reporter = seen.reporter.get_or_insert_with(|| self.system.worker());
        reporter.submit(Box::new(move || events.emit(&event)));
    }

    fn observer(&self) -> Option<Arc<dyn Observer>> {
        self.activity.observer.get().and_then(Weak::upgrade)
    }

    fn help_closing(&self, seen: &mut Seen, observer: &dyn Observer) {
        let Some(hang) = seen.hang.filter(|_| observer.is_closing()) else { return };
        if hang == Hang::Read {
            self.activity.has_blocking_read.store(true, Relaxed);
        }

        seen.closing_ticks = seen.closing_ticks.saturating_add(1);
        if seen.closing_ticks >= CLOSING_TICKS {
            observer.fail_closing(hang);
        }
    }
}

fn with_place(event: Event, hang: Hang) -> Event {
    match hang {
        Hang::Command { index } => event.with("index", index),
        Hang::Slot { slot } => event.with("slot", slot),
        Hang::Read | Hang::SharedThread => event,
    }
}

impl Periodic for Watchdog {
    fn tick(&self) {
        let mut seen = lock(&self.seen);
        let hang = self.find_hang(&mut seen);
        if let Some(Call::Apply(_)) = seen.call {
            self.activity.command_samples.fetch_add(1, Relaxed);
        }

        self.watch_turns(&mut seen, hang);
        if hang.is_none() && seen.hang.is_none() {
            return;
        }

        let observer = self.observer();
        observer.iter().for_each(|observer| observer.show_hang(hang));
        if hang != seen.hang {
            self.report(&mut seen, hang);
        }
        observer.iter().for_each(|observer| self.help_closing(&mut seen, &**observer));
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        self.hanging_on_thread.fetch_sub(is_own(lock(&self.seen).hang).into(), Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::platform::environment::Environment;

    /// A watchdog that only the test ticks.
    fn watchdog(limit: Duration) -> Watchdog {
        Watchdog {
            activity: Arc::default(),
            system: Environment::os().system,
            events: EventSink::new("", Arc::new(|_| ())),
            limit,
            hanging_on_thread: HANGING.with(Arc::clone),
            seen: Mutex::default(),
        }
    }

    fn tick(watchdog: &Watchdog) -> Option<Hang> {
        watchdog.tick();
        lock(&watchdog.seen).hang
    }

    #[test]
    fn only_one_long_call_is_a_hang() {
        type Step = fn(&Activity, u64);
        let cases: [(Step, _); 8] = [
            (|_, _| (), None),
            (|activity, _| activity.enter_command(7), Some(Hang::Command { index: 7 })),
            (|activity, tick| activity.enter_command(tick), None),
            (|activity, tick| activity.enter_slot(tick), None),
            (|activity, _| activity.enter_slot(0), Some(Hang::Slot { slot: 0 })),
            (|activity, _| _ = activity.enter_read(), None),
            (|activity, tick| _ = (tick == 1).then(|| activity.enter_read()), Some(Hang::Read)),
            (|activity, _| _ = activity.suspend(), None),
        ];
        for (case, (step, expected)) in cases.into_iter().enumerate() {
            let watchdog = watchdog(MIN_HANG);
            if case > 0 {
                watchdog.activity.enter_slot(1);
            }
            let found = [1, 2, 3, 4, 5, 6].map(|number| {
                step(&watchdog.activity, number);
                tick(&watchdog)
            });
            assert_eq!(found, [None, None, None, None, expected, expected], "case {case}");

            watchdog.activity.leave_slot();
            assert_eq!(tick(&watchdog), None, "case {case}");
        }
    }

    impl Observer for AtomicUsize {
        fn show_hang(&self, _: Option<Hang>) {}
        fn show_blocked(&self) {
            self.fetch_add(1, Relaxed);
        }
        fn is_closing(&self) -> bool {
            false
        }
        fn fail_closing(&self, _: Hang) {}
    }

    #[test]
    fn a_replica_is_not_ready_during_a_long_turn() {
        let watchdog = watchdog(MIN_HANG);
        let blocked = Arc::new(AtomicUsize::new(0));
        watchdog.activity.set_observer(Arc::downgrade(&blocked) as Weak<dyn Observer>);

        // The ticks before each turn, and how often it was blocked by then.
        for (ticks, expected) in [(30, 0), (9, 0), (9, 0), (10, 1), (30, 2)] {
            (0..ticks).for_each(|_| watchdog.tick());
            assert_eq!(blocked.load(Relaxed), expected);
            watchdog.activity.count_turn();
        }
    }

    #[test]
    fn a_lent_state_is_overdue_from_a_hang_until_its_next_turn() {
        let watchdog = watchdog(TICK);
        let activity = &watchdog.activity;
        activity.count_turn();
        activity.set_lent(true);
        activity.enter_slot(3);
        assert_eq!([tick(&watchdog), tick(&watchdog)], [None, Some(Hang::Slot { slot: 3 })]);

        // The commands that have arrived meanwhile are still to be executed.
        activity.leave_slot();
        assert_eq!(tick(&watchdog), None);
        assert!(activity.is_overdue());

        activity.count_turn();
        watchdog.tick();
        assert!(!activity.is_overdue());
    }

    #[test]
    fn a_hang_blocks_the_other_replicas_of_its_thread() {
        let [hanging, other] = [TICK; 2].map(watchdog);
        hanging.activity.enter_slot(3);
        assert_eq!([tick(&hanging), tick(&other)], [None, None]);
        assert_eq!(tick(&hanging), Some(Hang::Slot { slot: 3 }));
        assert_eq!(tick(&other), Some(Hang::SharedThread));

        drop(hanging);
        assert_eq!(tick(&other), None);
    }
}
