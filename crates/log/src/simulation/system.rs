//! The wall clock, random numbers and background jobs of one simulated process. The world decides
//! when a task runs.

use super::MS;
use crate::platform::environment::{Periodic, System, Task, Worker, lock};
use heardof_sim::platform::Random;
use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

/// The wall-clock time at which a run starts, in milliseconds.
pub(super) const START: u64 = 1_767_225_600_000;

type Tasks = Arc<Mutex<VecDeque<Task>>>;

pub(super) struct Process {
    /// In milliseconds since 1970.
    wall_clock: AtomicU64,
    monotonic_clock: AtomicU64,
    steady_clock: AtomicU64,
    /// Which start of its machine it runs in.
    pub(super) boot: u64,
    /// By how many millionths the steady clock of that machine is fast.
    pub(super) drift: u64,
    random: Mutex<Random>,
    workers: Mutex<Vec<Tasks>>,
    /// The tasks that take as long as a sync.
    syncs: Tasks,
    periodic: Mutex<Vec<Weak<dyn Periodic>>>,
    /// Its typed state counts as large, so a worker executes the commands.
    pub(super) has_large_state: bool,
}

impl Process {
    pub(super) fn new(seed: u64) -> Process {
        Process {
            wall_clock: START.into(),
            monotonic_clock: 0.into(),
            steady_clock: 0.into(),
            boot: 0,
            drift: 0,
            random: Random::new(seed).into(),
            workers: Mutex::default(),
            syncs: Tasks::default(),
            periodic: Mutex::default(),
            has_large_state: false,
        }
    }

    pub(super) fn set_time(&self, now: u64, skew_ms: u64) {
        self.wall_clock.store(START + now / MS + skew_ms, Ordering::Relaxed);
        self.monotonic_clock.store(now / MS, Ordering::Relaxed);

        // A replica that compares the clocks of two boots gains an hour.
        let steady = now + now / 1000 * self.drift / 1000 + self.boot * 3_600_000 * MS;
        self.steady_clock.store(steady, Ordering::Relaxed);
    }

    pub(super) fn has_tasks(&self) -> bool {
        let mut workers = lock(&self.workers);
        workers.retain(|tasks| Arc::strong_count(tasks) > 1 || !lock(tasks).is_empty());
        workers.iter().any(|tasks| !lock(tasks).is_empty())
    }

    pub(super) fn is_syncing(&self) -> bool {
        !lock(&self.syncs).is_empty()
    }

    pub(super) fn end_sync(&self) {
        self.sync_worker().drain();
    }

    /// Runs the next task of some worker.
    pub(super) fn run_task(&self, random: &mut Random) {
        let busy: Vec<Tasks> =
            lock(&self.workers).iter().filter(|tasks| !lock(tasks).is_empty()).cloned().collect();
        let task = busy
            .get(random.below(busy.len() as u64) as usize)
            .and_then(|tasks| lock(tasks).pop_front());
        task.into_iter().for_each(|task| task());
    }

    /// Runs the background work of so many ticks. Virtual time passes only between the calls of a
    /// state, so a call that hangs has to do this itself.
    #[cfg(test)]
    pub(super) fn pass_ticks(&self, count: usize) {
        let periodic: Vec<_> = lock(&self.periodic).iter().filter_map(Weak::upgrade).collect();
        (0..count).for_each(|_| periodic.iter().for_each(|work| work.tick()));

        let mut random = Random::new(self.random());
        while self.has_tasks() {
            self.run_task(&mut random);
        }
    }

    /// Drops all tasks. They hold references to this process.
    pub(super) fn kill(&self) {
        lock(&self.workers).push(self.syncs.clone());
        while let Some(tasks) = { lock(&self.workers).pop() } {
            let dropped = std::mem::take(&mut *lock(&tasks));
            drop(dropped);
        }
    }
}

impl System for Process {
    fn unix_time(&self) -> u64 {
        self.wall_clock.load(Ordering::Relaxed)
    }

    fn monotonic_time(&self) -> u64 {
        self.monotonic_clock.load(Ordering::Relaxed)
    }

    fn steady_time(&self) -> u64 {
        self.steady_clock.load(Ordering::Relaxed)
    }

    fn boot_id(&self) -> Option<u64> {
        Some(self.boot)
    }

    fn random(&self) -> u64 {
        lock(&self.random).number()
    }

    fn worker(&self) -> Box<dyn Worker> {
        let tasks = Tasks::default();
        lock(&self.workers).push(tasks.clone());
        Box::new(Thread { tasks, is_late: AtomicBool::new(false) })
    }

    fn sync_worker(&self) -> Box<dyn Worker> {
        Box::new(Thread { tasks: self.syncs.clone(), is_late: AtomicBool::new(false) })
    }

    fn repeat(&self, work: Weak<dyn Periodic>) {
        lock(&self.periodic).push(work);
    }

    fn least_copy_time(&self) -> u64 {
        if self.has_large_state { 1000 } else { 0 }
    }

    fn pause(&self, _: Duration) {}

    fn queue_length(&self, wanted: usize) -> usize {
        wanted << 10
    }
}

struct Thread {
    tasks: Tasks,
    is_late: AtomicBool,
}

impl Worker for Thread {
    fn submit(&self, task: Task) {
        lock(&self.tasks).push_back(task);
    }

    fn drain(&self) {
        while let Some(task) = { lock(&self.tasks).pop_front() } {
            task();
        }
    }

    /// Half of the limits are met.
    fn drain_within(&self, _: Duration) {
        if !self.is_late.fetch_not(Ordering::Relaxed) {
            self.drain();
        }
    }
}
