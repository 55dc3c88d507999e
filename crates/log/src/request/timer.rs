//! Decides when this replica proposes a [timer step](crate::State::on_timer). For example, the
//! leader proposes one when the state is due, and a follower does if none has come soon after.
//!
//! ```text
//!   7 │ version 2 │ incarnation 8 │ number 8          (`timer 1`)
//! ```
//!
//! A step does nothing unless the state is due at its time. So these rules only have to make steps
//! prompt and few: a second proposer, or a repetition after an election, is harmless.

/// All times are in milliseconds. Consecutive steps are at least so far apart.
const MIN_PAUSE: u64 = 10;
/// The pause doubles up to this one while the steps leave the state due.
const MAX_PAUSE: u64 = 1000;
/// After a panic it doubles from that one up to this one, because the members hold their answers
/// until they agree on each panic.
const MAX_PAUSE_AFTER_PANIC: u64 = 30_000;
/// So long a follower leaves the step to the leader, which may be dead or have another program.
const FOLLOWER_DELAY: u64 = 250;
/// A replica takes a turn within this time anyway.
const LONGEST_SLEEP: u64 = 1000;

/// What has come of a step.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Step {
    /// The state was not due.
    Needless,
    /// The state was due at `before`, and is next due at `after`.
    Ran {
        before: u64,
        after: Option<u64>,
    },
    Failed,
}

/// What the replica knows in a turn.
#[derive(Clone, Copy)]
pub(crate) struct Facts {
    pub(crate) log_time: u64,
    pub(crate) monotonic_time: u64,
    pub(crate) leads: bool,
}

#[derive(Default)]
pub(crate) struct Timer {
    /// By the clock of the log.
    due: Option<u64>,
    /// The monotonic time at which the last step was applied, and its time in the log.
    last_step: Option<(u64, u64)>,
    /// How long a state waits that was due at that step already.
    pause: u64,
    /// The wait may have become shorter than the sleep of the replica.
    is_urgent: bool,
}

impl Timer {
    #[inline]
    pub(crate) fn is_set(&self) -> bool {
        self.due.is_some()
    }

    /// The state is due at this time, and the log has come to `log_time`.
    #[inline]
    pub(crate) fn set(&mut self, due: Option<u64>, log_time: u64) {
        if let Some(due) = due {
            self.is_urgent |= due < self.due.unwrap_or(u64::MAX).min(log_time + LONGEST_SLEEP);
        }
        self.due = due;
    }

    /// Whether the replica needs another turn in order to [wait](Timer::wait) anew.
    #[inline]
    pub(crate) fn take_urgency(&mut self) -> bool {
        std::mem::take(&mut self.is_urgent)
    }

    /// This replica has applied a step of any proposer, which had this time in the log.
    pub(crate) fn note_step(&mut self, step: Step, log_time: u64, monotonic_time: u64) {
        self.last_step = Some((monotonic_time, log_time));
        self.is_urgent = true;
        self.pause = match step {
            Step::Needless => 0,
            Step::Failed => (2 * self.pause).clamp(MAX_PAUSE, MAX_PAUSE_AFTER_PANIC),
            // A state that works off overdue deadlines one by one makes progress.
            Step::Ran { before, after: Some(after) } if after <= before || after == log_time => {
                (2 * self.pause).clamp(2 * MIN_PAUSE, MAX_PAUSE)
            }
            Step::Ran { .. } => 0,
        };
    }

    /// How long this replica waits before it proposes a step; `None` without a timer.
    pub(crate) fn wait(&self, facts: Facts) -> Option<u64> {
        let due = self.due?;
        let delay = if facts.leads { 0 } else { FOLLOWER_DELAY };
        let until_due = due.saturating_add(delay).saturating_sub(facts.log_time);

        let until_rested = self.last_step.map_or(0, |(applied_at, log_time)| {
            let pause = if due <= log_time { self.pause.max(MIN_PAUSE) } else { MIN_PAUSE };
            (applied_at + pause + delay).saturating_sub(facts.monotonic_time)
        });
        Some(until_due.max(until_rested))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The waits of the leader after each of these steps, the first of which is at time 5000.
    fn waits(count: usize, step: impl Fn(u64, u64) -> Step) -> Vec<u64> {
        let (mut timer, mut now, mut due) = (Timer::default(), 5000, 100);
        let next = |_| {
            let step = step(due, now);
            if let Step::Ran { after: Some(after), .. } = step {
                due = after;
            }
            timer.set(Some(due), now);
            timer.note_step(step, now, now);

            let facts = Facts { log_time: now, monotonic_time: now, leads: true };
            let wait = timer.wait(facts).unwrap();
            assert_eq!(timer.wait(Facts { leads: false, ..facts }), Some(wait + FOLLOWER_DELAY));
            now += wait;
            wait
        };
        (0..count).map(next).collect()
    }

    #[test]
    fn only_steps_without_progress_are_slowed_down() {
        let ran = |before, after| Step::Ran { before, after: Some(after) };
        let doubling = [20, 40, 80, 160, 320, 640, 1000, 1000];

        assert_eq!(waits(8, |due, _| ran(due, due)), doubling);
        assert_eq!(waits(8, ran), doubling);
        assert_eq!(waits(3, |due, _| ran(due, due + 1)), [10; 3]);
        assert_eq!(waits(3, |due, now| ran(due, now + 1)), [10; 3]);
        assert_eq!(waits(3, |due, now| ran(due, now + 70)), [70; 3]);
        assert_eq!(waits(6, |_, _| Step::Failed), [1000, 2000, 4000, 8000, 16_000, 30_000]);
    }

    #[test]
    fn a_new_deadline_does_not_wait_for_the_pause_of_a_failed_one() {
        let mut timer = Timer::default();
        let facts = Facts { log_time: 500, monotonic_time: 0, leads: true };
        timer.note_step(Step::Failed, 500, 0);

        for (due, wait) in [(None, None), (Some(400), Some(1000)), (Some(550), Some(50))] {
            timer.set(due, 500);
            assert_eq!(timer.wait(facts), wait);
        }
    }
}
