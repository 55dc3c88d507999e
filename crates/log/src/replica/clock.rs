//! The clock of the log, by which keys and leases expire: the greatest time of the applied batches.
//! It never runs faster than real time by more than 0.2%. For example, a lease of 10 s ends 9.98 s
//! after it was requested at the earliest, whatever stalls, restarts or is set in between.
//!
//! [`lease_clock`] is the rule by which a replica times its batches. Only the steady clocks of the
//! machines advance it. The wall clocks give a log its first time, and then only the [`offset`].
//!
//! The rule needs one proposer at a time, so a leader times a batch only if it knows all earlier
//! commands. Under an algorithm all members propose at once. There [`ceiling`] keeps their clocks
//! together instead, and a lease may be shorter by the difference between two of them.

mod ceiling;
mod lease_clock;
mod offset;

#[cfg(any(test, feature = "testing"))]
pub(crate) use ceiling::SLACK;

use super::Replica;
use crate::batch::Batch;
use crate::cluster::log_time::{Downtime, LogTime, Reading, Steady};
use crate::cluster::wall_time::{TOLERANCE, WallTime};
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::ordering::segment::Marker;
use crate::platform::environment::System;
use ceiling::Ceiling;
use lease_clock::{LeaseClock, Source};
use offset::Offset;
use std::sync::Arc;

/// So long a replica waits for the readings of others.
const WAIT_MILLIS: u64 = 300;
/// So long it waits for further members if the wall clocks disagree, and for the leader to start the
/// clock.
const START_MILLIS: u64 = 1000;

/// Whether a replica times its batches.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Phase {
    /// Not yet. Its clock is safe, but may be far behind those of others.
    Starting {
        since: Steady,
    },
    /// The same after a pause, under an algorithm.
    Unsure {
        since: Steady,
    },
    /// By the wall clocks, which have shown `time` at that moment. The log is new, or an earlier
    /// release has written it. Once a batch has that time, it no longer follows them.
    Guessing {
        time: LogTime,
        at: Steady,
        is_proposed: bool,
    },
    Running,
}

/// Where the steady time comes from.
enum Ticks {
    /// A replica without a server takes the time of its turns.
    Turns(Steady),
    /// It is read when a batch is timed or applied. The time of a turn may be older than a command
    /// of that turn.
    System(Arc<dyn System>),
}

/// What a replica takes for the time of the log.
pub(super) struct LogClock {
    /// The latest time of what is applied, in milliseconds since 1970.
    pub log: u64,
    /// The time of the turn in which a slot was last applied.
    pub applied_at: u64,

    lease: LeaseClock,
    ceiling: Ceiling,
    phase: Phase,
    ticks: Ticks,
    /// When the phase `Starting` has ended, until the first slots have had time to bring the present.
    started_at: Option<Steady>,
    /// An earlier release has written the data, and has let the wall clocks measure the downtime.
    trusts_wall: bool,

    /// What the wall clocks of a majority have shown at that moment, if one answers.
    wall: Option<(WallTime, Steady)>,
    disputed_since: Option<Steady>,
    offset: Offset,
}

/// What the replica knows when its clock is reviewed.
#[derive(Clone, Copy)]
struct Facts {
    is_alone: bool,
    has_algorithm: bool,
    /// It has timed commands that are not applied.
    has_open: bool,
}

impl Default for LogClock {
    fn default() -> LogClock {
        LogClock {
            log: 0,
            applied_at: 0,
            lease: LeaseClock::default(),
            ceiling: Ceiling::default(),
            phase: Phase::Running,
            ticks: Ticks::Turns(Steady::default()),
            started_at: None,
            trusts_wall: false,
            wall: None,
            disputed_since: None,
            offset: Offset::default(),
        }
    }
}

impl LogClock {
    #[inline]
    fn now(&self) -> Steady {
        match &self.ticks {
            Ticks::Turns(now) => *now,
            Ticks::System(system) => Steady(system.steady_time()),
        }
    }

    fn wall_time(&self, now: Steady) -> Option<WallTime> {
        self.wall.map(|(time, at)| time.shifted(now.millis_since(at).cast_signed()))
    }

    /// The time that it would give a batch now, in milliseconds; 0 if it waits.
    #[inline]
    fn read(&mut self, now: Steady, facts: Facts) -> u64 {
        if self.lease.has_hints() && !facts.has_open {
            self.lease.follow_hints(now);
        }
        self.lease.raise(LogTime::from_millis(self.log), now);
        if facts.has_algorithm {
            self.keep_below_ceiling();
        }

        match self.phase {
            Phase::Running => self.lease.last().0.millis(),
            Phase::Guessing { time, at, .. } => time.plus_nanos(now.nanos_since(at)).millis(),
            Phase::Starting { .. } | Phase::Unsure { .. } => 0,
        }
    }

    /// Ends a wait that is over, and compares the clock with the wall clocks.
    #[cold]
    fn review(&mut self, facts: Facts) {
        let now = self.now();
        self.note_pause(now, facts.has_algorithm);
        self.started_at.take_if(|at| now.millis_since(*at) >= START_MILLIS);

        match self.phase {
            Phase::Starting { since } => {
                let has_waited = facts.is_alone || now.millis_since(since) >= WAIT_MILLIS;
                if (has_waited || self.log == 0) && self.wall.is_some() {
                    self.start(now);
                }
            }
            Phase::Unsure { since } if now.millis_since(since) >= WAIT_MILLIS => {
                self.phase = Phase::Running;
            }
            Phase::Guessing { is_proposed: false, .. } => self.guess(now),
            Phase::Unsure { .. } | Phase::Guessing { .. } | Phase::Running => {}
        }

        let time = self.read(now, facts);
        let wall = self.wall_time(now).filter(|_| time > 0 && self.log > 0);
        let error = wall.map_or(0, |wall| wall.shifted(self.offset.applied()).error_of(time));
        self.lease.slew_by(error.saturating_neg());
        self.offset.review(error, self.started_at.is_some(), now.millis());
    }

    /// While this replica did not run, the others may have left time out, and an algorithm
    /// would order its next batch after their commands.
    #[inline]
    fn note_pause(&mut self, now: Steady, has_algorithm: bool) {
        if has_algorithm && now.millis_since(self.lease.last().1) > TOLERANCE {
            self.doubt(now);
        }
    }

    #[cold]
    fn doubt(&mut self, now: Steady) {
        if self.phase == Phase::Running {
            self.phase = Phase::Unsure { since: now };
        }
    }

    /// No running replica has told the time.
    fn start(&mut self, now: Steady) {
        if self.log > 0 && !self.trusts_wall {
            return self.run(now);
        }

        let is_disputed = self.wall_time(now).is_some_and(WallTime::is_disputed);
        self.disputed_since = is_disputed.then(|| self.disputed_since.unwrap_or(now));
        if self.disputed_since.is_none_or(|since| now.millis_since(since) >= START_MILLIS) {
            self.started_at = Some(now);
            self.guess(now);
        }
    }

    /// Takes the earliest possible wall time. A restart may have set the wall clocks, so the offset
    /// may be gone.
    fn guess(&mut self, now: Steady) {
        let Some(wall) = self.wall_time(now) else { return };
        let earliest = wall.shifted(self.offset.applied().min(0)).earliest();
        let time = LogTime::from_millis(earliest).max(self.lease.peek(now));
        self.phase = Phase::Guessing { time, at: now, is_proposed: false };
    }

    fn run(&mut self, now: Steady) {
        if self.log == 0 {
            // There is no downtime that the first slots would have to bring.
            self.started_at = None;
        } else if matches!(self.phase, Phase::Starting { .. }) {
            self.started_at = Some(now);
        }
        self.phase = Phase::Running;
    }

    /// Another clock has timed what was just applied. `is_concurrent`: other members may be timing
    /// further commands.
    #[inline]
    fn follow_commands(&mut self, is_concurrent: bool) {
        let (now, log) = (self.now(), LogTime::from_millis(self.log));
        if is_concurrent {
            self.note_pause(now, true);
            self.lease.raise(log, now);
            self.ceiling.note_command(log, now);
            self.keep_below_ceiling();
        } else if injected(Bug::FollowerKeepsGain) {
            self.lease.raise(log, now);
        } else {
            self.lease.restart(log, now);
        }
    }

    #[inline]
    fn keep_below_ceiling(&mut self) {
        let (time, now) = self.lease.last();
        if let Some(limit) = self.ceiling.lower(time, now) {
            self.lease.restart(limit, now);
        }
    }

    /// The log has a later time now. The guess ends if that comes from it, or from an equal one.
    #[cold]
    fn end_guess(&mut self, is_own: bool, before: u64) {
        let Phase::Guessing { time, at, .. } = self.phase else { return };
        let now = self.now();
        let guess = time.plus_nanos(now.nanos_since(at));

        if is_own {
            self.lease.restart(guess, now);
        }
        if is_own || before == 0 || guess.millis() <= self.log.saturating_add(TOLERANCE) {
            self.phase = Phase::Running;
            self.started_at.take_if(|_| before == 0);
        }
    }

    /// Whether this replica must not propose yet. Its commands would get a time that is long past.
    #[inline]
    pub(super) fn is_waiting(&self) -> bool {
        matches!(self.phase, Phase::Starting { .. } | Phase::Unsure { .. })
    }

    pub(super) fn is_guessing(&self) -> bool {
        matches!(self.phase, Phase::Guessing { .. })
    }

    /// Whether it has left the phase `Starting` less than a second ago.
    #[inline]
    pub(super) fn has_just_started(&self) -> bool {
        self.started_at.is_some()
    }

    /// Whether the applied slots have yet to bring the time after a start. The wait for that is
    /// limited, because only one member may propose it.
    #[inline]
    pub(super) fn is_outdated(&self) -> bool {
        let differs = || {
            let is_behind = self.lease.last().0.millis().saturating_sub(self.log) > WAIT_MILLIS;
            is_behind || self.is_guessing() || self.offset.found().is_some()
        };
        matches!(self.phase, Phase::Starting { .. }) || self.has_just_started() && differs()
    }

    /// The offset in the applied slots.
    pub(super) fn applied_offset(&self) -> i64 {
        self.offset.applied()
    }

    /// Whether the leader is to propose a batch with the downtime that an earlier release has left.
    #[inline]
    pub(super) fn has_downtime(&self) -> bool {
        matches!(self.phase, Phase::Guessing { is_proposed: false, .. }) && self.log > 0
    }

    #[inline]
    pub(super) fn has_correction(&self) -> bool {
        self.offset.is_due()
    }

    /// The entry that corrects the offset.
    #[inline]
    pub(super) fn take_correction(&mut self) -> Option<Marker> {
        self.offset.take_due().map(|offset| Marker::Clock { offset })
    }

    /// The same in the next epoch, where the time of the turns begins anew.
    pub(super) fn next_epoch(mut self) -> LogClock {
        if let Ticks::Turns(now) = &mut self.ticks {
            *now = Steady::default();
            self.lease.rebase(*now);
        }
        LogClock { applied_at: 0, ceiling: Ceiling::default(), ..self }
    }
}

/// What the rest of the replica calls.
impl<S: InnerMachine> Replica<S> {
    #[inline]
    fn clock_facts(&self) -> Facts {
        Facts {
            is_alone: self.membership.n() == 1,
            has_algorithm: self.has_algorithm(),
            has_open: self.proposals.are_open() || self.offers.are_open(),
        }
    }

    #[inline]
    pub(super) fn run_clock(&mut self, now: u64) {
        if let Ticks::Turns(turn) = &mut self.clock.ticks {
            *turn = Steady(now);
        }
        if self.clock.phase != Phase::Running || self.clock.has_just_started() {
            self.clock.review(self.clock_facts());
        }
    }

    /// The time for a batch whose commands have all arrived, in milliseconds; 0 if the clock waits.
    #[inline]
    pub(super) fn stamp(&mut self) -> u64 {
        let facts = self.clock_facts();
        let clock = &mut self.clock;
        let now = if injected(Bug::StaleStamp) { clock.lease.last().1 } else { clock.now() };

        clock.note_pause(now, facts.has_algorithm);
        if let Phase::Guessing { is_proposed, .. } = &mut clock.phase {
            *is_proposed = true;
        }
        clock.read(now, facts)
    }

    /// A slot is being applied. Returns whether it moves the clock of the log.
    #[inline]
    pub(super) fn apply_time(&mut self, slot: u64, batch: &Batch) -> bool {
        let before = self.clock.log;
        let is_later = batch.time() > before;
        self.clock.log = before.max(batch.time());

        // The first time of a log replaces every guess, as a command would.
        let may_grant = batch.has_records() || before == 0 && is_later;
        if may_grant {
            self.clock.lease.note_grant(slot, batch.origin());
        }

        let is_own = batch.origin() == self.incarnation;
        if !is_own && may_grant {
            self.clock.follow_commands(before > 0 && self.has_algorithm());
        } else if !is_own && is_later {
            let now = self.clock.now();
            self.clock.note_pause(now, self.has_algorithm());
            self.clock.lease.raise(LogTime::from_millis(batch.time()), now);
        }
        if is_later && self.clock.is_guessing() {
            self.clock.end_guess(is_own, before);
        }
        is_later
    }

    /// A snapshot with this time and offset has replaced the applied slots.
    pub(super) fn restore_time(&mut self, time: u64, offset: i64) {
        let before = std::mem::replace(&mut self.clock.log, time);
        self.clock.lease.note_unknown_grants(self.applied);
        self.clock.follow_commands(before > 0 && self.has_algorithm());
        if time > before {
            self.clock.end_guess(false, before);
        }
        self.apply_offset(offset);
    }

    pub(super) fn apply_offset(&mut self, offset: i64) {
        self.clock.offset.apply(offset);
        self.machine.clock_offset(offset);
    }
}

/// What a server calls.
impl<S: InnerMachine> Replica<S> {
    /// Lets the clock run after the replay, with what the data directory says about the downtime.
    pub(crate) fn start_clock(&mut self, system: Arc<dyn System>, downtime: Downtime) {
        let now = Steady(system.steady_time());
        let clock = &mut self.clock;
        (clock.ticks, clock.phase) = (Ticks::System(system), Phase::Starting { since: now });
        clock.lease.restart(LogTime::from_millis(clock.log), now);

        match downtime {
            _ if injected(Bug::DowntimeByWall) => clock.trusts_wall = true,
            Downtime::ByWallClocks => clock.trusts_wall = clock.log > 0,
            Downtime::Since { incarnation, reading, at } => {
                clock.lease.hear(Source::EarlierRun(incarnation), reading, at);
            }
            Downtime::Unknown => {}
        }
    }

    /// Sets the wall-clock time of a replica without a server, in milliseconds since 1970.
    pub fn set_clock(&mut self, now: u64) {
        if self.clock.wall.is_none() {
            self.clock.phase = Phase::Starting { since: self.clock.now() };
        }
        self.set_wall_time(Some(WallTime::exact(now)));
    }

    /// The same by the clocks of a majority, if one answers.
    pub(crate) fn set_wall_time(&mut self, wall: Option<WallTime>) {
        self.clock.wall = wall.map(|time| (time, self.clock.now()));
        self.clock.review(self.clock_facts());
    }

    /// What the clock shows now, and when that is.
    pub(crate) fn clock_reading(&self) -> (Reading, Steady) {
        let now = self.clock.now();
        let has_time = self.clock.log > 0;
        let time = if has_time { self.clock.lease.peek(now) } else { LogTime::default() };
        let is_starting = self.clock.phase != Phase::Running || !has_time;
        (Reading { slot: self.applied, time, is_starting }, now)
    }

    /// A member has sent what its clock shows, at most `age` nanoseconds ago if that is known.
    pub(crate) fn hear_reading(&mut self, who: usize, reading: Reading, age: Option<u64>) {
        let now = self.clock.now();
        if let Some(age) = age {
            let most = (!reading.is_starting).then(|| reading.time.plus_nanos(age));
            self.clock.ceiling.note_member(who, most, now);
        }

        let covers = self.clock.lease.hear(Source::Member(who), reading, now);

        if reading.is_starting {
            return;
        }

        // Under an algorithm, a replica could propose before it has applied what the reading covers.
        if !self.has_algorithm() || covers && reading.slot <= self.applied {
            self.clock.run(now);
        } else if matches!(self.clock.phase, Phase::Starting { .. } | Phase::Guessing { .. }) {
            self.clock.run(now);
            self.clock.doubt(now);
        }
    }

    /// The same for a member of 0.1.7, which sends its time after all its slots.
    pub(crate) fn hear_time(&mut self, who: usize, time: u64) {
        let slot = self.applied + self.decisions.count() as u64;
        let time = LogTime::from_millis(time);
        self.hear_reading(who, Reading { slot, time, is_starting: false }, None);
    }

    /// The time of the log in milliseconds since 1970, unless this replica is still starting.
    pub(crate) fn log_time(&self) -> Option<u64> {
        let (reading, _) = self.clock_reading();
        (!reading.is_starting).then(|| reading.time.millis())
    }

    /// By how many milliseconds the clock of the log is ahead of the wall time, if the log has
    /// recorded that. A replica that catches up passes through offsets that are long gone.
    pub(crate) fn clock_offset(&self) -> Option<i64> {
        let is_compared = self.clock.phase == Phase::Running && self.clock.wall.is_some();
        self.clock.offset.confirmed().filter(|_| is_compared)
    }

    /// Whether the data directory may say that this release has run its clock.
    pub(crate) fn has_own_clock(&self) -> bool {
        !self.clock.trusts_wall || self.clock.phase == Phase::Running
    }

    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn applied_clock(&self) -> (u64, i64) {
        (self.clock.log, self.clock.applied_offset())
    }
}
