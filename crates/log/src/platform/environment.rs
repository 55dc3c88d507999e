//! What a replica needs of its machine: wall clock, random numbers, background jobs and files. The
//! network is in `network`.
//!
//! The simulation implements these traits, and so runs the code that ships.

use super::fs::{FileSystem, OsFiles};
use std::cell::Cell;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

/// Work for a [`Worker`].
pub(crate) type Task = Box<dyn FnOnce() + Send>;

/// The period of [`Periodic`] work.
pub(crate) const TICK: Duration = Duration::from_millis(500);

/// Work that goes on while a replica is blocked. It must not block.
pub(crate) trait Periodic: Send + Sync {
    fn tick(&self);
}

/// The clock, randomness and threads of a machine.
pub(crate) trait System: Send + Sync {
    /// Wall-clock milliseconds since 1970.
    fn unix_time(&self) -> u64;
    /// Milliseconds since some moment in the life of this process.
    fn monotonic_time(&self) -> u64;
    /// Nanoseconds of a clock that no time service sets or slews. It may stand still while the
    /// machine is suspended.
    fn steady_time(&self) -> u64;
    /// Equal in two processes only if they share that clock; `None` if that is not known.
    fn boot_id(&self) -> Option<u64>;
    /// A number that no other call returns, on any machine.
    fn random(&self) -> u64;
    /// Starts a background thread.
    fn worker(&self) -> Box<dyn Worker>;
    /// The same for tasks that take as long as a sync.
    fn sync_worker(&self) -> Box<dyn Worker> {
        self.worker()
    }
    /// Ticks the work in a background thread until it is dropped.
    fn repeat(&self, work: Weak<dyn Periodic>);
    /// Pauses the calling background job.
    fn pause(&self, duration: Duration);
    /// The length of a queue that a background job fills. The simulation runs a job in one step, so
    /// there it must not wait for room.
    fn queue_length(&self, wanted: usize) -> usize {
        wanted
    }
    /// Whether connections fail because the process has too many open files.
    fn lacks_descriptors(&self) -> bool {
        false
    }
    /// The free space of the file system with this directory, if that is known.
    fn free_bytes(&self, _directory: &Path) -> Option<u64> {
        None
    }
    /// A digest of the executable of this process.
    fn executable(&self) -> u64 {
        0
    }
    /// How many milliseconds a copy of a state counts at least. No simulated time passes in one.
    fn least_copy_time(&self) -> u64 {
        0
    }
    /// Whether a panic may end the process of the replica. A simulated one has no panic hook.
    fn may_abort(&self) -> bool {
        false
    }
}

/// A background thread. It runs its tasks in order, also after this handle is dropped.
pub(crate) trait Worker: Send + Sync {
    /// Queues a task. The simulation runs each task in one step, so a task must not wait for the
    /// replica.
    fn submit(&self, task: Task);
    /// Blocks until all queued tasks have run.
    fn drain(&self);
    /// The same for at most this long.
    fn drain_within(&self, limit: Duration);
}

/// The machine of a replica.
#[derive(Clone)]
pub(crate) struct Environment {
    pub(crate) system: Arc<dyn System>,
    pub(crate) files: Arc<dyn FileSystem>,
    /// Sizes of journals and of the retained log are divided by this. The simulation reaches their
    /// limits with few commands.
    pub(crate) size_divisor: u64,
}

impl Environment {
    /// The operating system.
    pub(crate) fn os() -> Environment {
        Environment { system: Arc::new(Os), files: Arc::new(OsFiles), size_divisor: 1 }
    }

    /// A size limit on this machine.
    #[inline]
    pub(crate) fn scaled(&self, bytes: u64) -> u64 {
        bytes / self.size_divisor
    }

    /// Runs `work` on a new background thread.
    pub(crate) fn spawn<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Job<T> {
        Job::on(self.system.worker(), work)
    }

    /// Drops a large value in the background, so that clients do not wait for that.
    #[inline]
    pub(crate) fn free<T: Send + 'static>(&self, value: Option<T>) {
        if let Some(value) = value {
            free_in(&*self.system, value);
        }
    }

    /// The same for a value that is still in use.
    pub(crate) fn bulky<T: Send + 'static>(&self, value: T) -> Bulky<T> {
        Bulky { value: Some(value), system: self.system.clone() }
    }
}

/// A large value that is dropped in the background, whichever thread releases it.
pub(crate) struct Bulky<T: Send + 'static> {
    value: Option<T>,
    system: Arc<dyn System>,
}

impl<T: Send> Bulky<T> {
    pub(crate) fn get(&self) -> &T {
        self.value.as_ref().expect("only `drop` takes the value")
    }
}

impl<T: Send> Drop for Bulky<T> {
    fn drop(&mut self) {
        if !IS_IN_BACKGROUND.get() {
            free_in(&*self.system, self.value.take());
        }
    }
}

thread_local! {
    /// This thread runs a job or frees a value, so it may as well drop a [`Bulky`] itself.
    static IS_IN_BACKGROUND: Cell<bool> = const { Cell::new(false) };
}

fn in_background<T>(work: impl FnOnce() -> T) -> T {
    let outer = IS_IN_BACKGROUND.replace(true);
    let result = work();
    IS_IN_BACKGROUND.set(outer);
    result
}

fn free_in<T: Send + 'static>(system: &dyn System, value: T) {
    system.worker().submit(Box::new(move || in_background(|| drop(value))));
}

impl fmt::Debug for Environment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Environment")
    }
}

/// A background computation. It continues when this is dropped.
pub(crate) struct Job<T> {
    worker: Box<dyn Worker>,
    result: Arc<Mutex<Option<std::thread::Result<T>>>>,
}

impl<T: Send + 'static> Job<T> {
    /// Runs `work` after the tasks that `worker` already has.
    pub(crate) fn on(worker: Box<dyn Worker>, work: impl FnOnce() -> T + Send + 'static) -> Job<T> {
        let result = Arc::new(Mutex::new(None));
        let shared = result.clone();
        worker.submit(Box::new(move || {
            let outcome = in_background(|| catch_unwind(AssertUnwindSafe(work)));
            *lock(&shared) = Some(outcome);
        }));
        Job { worker, result }
    }

    pub(crate) fn is_finished(&self) -> bool {
        lock(&self.result).is_some()
    }

    /// Blocks until the job has finished. Returns its result or its panic.
    pub(crate) fn join(self) -> std::thread::Result<T> {
        if !self.is_finished() {
            self.worker.drain();
        }
        lock(&self.result)
            .take()
            .unwrap_or_else(|| Err(Box::new("the background thread exited before the job ran")))
    }
}

impl<T> fmt::Debug for Job<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Job")
    }
}

/// Locks a mutex whose content stays valid if its holder panics.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A thread that may serialize or deserialize. An unoptimised program needs more than the default
/// stack for the deepest values.
pub(crate) fn thread(name: &str) -> std::thread::Builder {
    std::thread::Builder::new().name(name.into()).stack_size(32 << 20)
}

/// A random number. The standard library seeds the keys of its hash maps from the operating system.
pub(crate) fn random_number() -> u64 {
    heardof_net::random_seed()
}

struct Os;

/// One thread ticks the periodic work of the whole process. It runs while this is not empty.
static PERIODIC: Mutex<Vec<Weak<dyn Periodic>>> = Mutex::new(vec![]);

fn run_periodic_work() {
    loop {
        Os.pause(TICK);
        let mut all = lock(&PERIODIC);
        all.retain(|work| work.strong_count() > 0);
        if all.is_empty() {
            return;
        }

        let due = all.clone();
        drop(all);
        for work in due.iter().filter_map(Weak::upgrade) {
            // A waker of the application may panic.
            let _ = catch_unwind(AssertUnwindSafe(|| work.tick()));
        }
    }
}

impl System for Os {
    fn executable(&self) -> u64 {
        // If it cannot be read, this process counts as a program of its own.
        static DIGEST: LazyLock<u64> = LazyLock::new(|| {
            heardof_net::files::executable_digest().unwrap_or_else(|_| random_number())
        });
        *DIGEST
    }

    fn may_abort(&self) -> bool {
        true
    }

    fn lacks_descriptors(&self) -> bool {
        heardof_net::lacks_descriptors()
    }

    fn free_bytes(&self, directory: &Path) -> Option<u64> {
        heardof_net::files::free_bytes(directory)
    }

    fn unix_time(&self) -> u64 {
        heardof_net::unix_time()
    }

    fn steady_time(&self) -> u64 {
        heardof_net::steady_time()
    }

    fn boot_id(&self) -> Option<u64> {
        heardof_net::boot_id()
    }

    fn monotonic_time(&self) -> u64 {
        static START: LazyLock<u64> = LazyLock::new(heardof_net::steady_time);
        let start = *START;
        self.steady_time().saturating_sub(start) / 1_000_000
    }

    fn random(&self) -> u64 {
        random_number()
    }

    fn worker(&self) -> Box<dyn Worker> {
        let (tasks, queue) = channel::<Task>();
        thread("heardof-job")
            .spawn(move || queue.into_iter().for_each(|task| task()))
            .expect("the system has room for another thread");
        Box::new(tasks)
    }

    fn repeat(&self, work: Weak<dyn Periodic>) {
        let mut all = lock(&PERIODIC);
        if all.is_empty() {
            thread("heardof-watchdog")
                .spawn(run_periodic_work)
                .expect("the system has room for another thread");
        }
        all.push(work);
    }

    #[expect(clippy::disallowed_methods, reason = "only background jobs pause")]
    fn pause(&self, duration: Duration) {
        std::thread::sleep(duration);
    }
}

impl Worker for Sender<Task> {
    fn submit(&self, task: Task) {
        // Sending fails only if an earlier task has panicked, which `Job::join` reports.
        let _ = self.send(task);
    }

    fn drain(&self) {
        self.drain_within(Duration::MAX);
    }

    fn drain_within(&self, limit: Duration) {
        let (done, wait) = channel::<()>();
        self.submit(Box::new(move || drop(done)));
        // The channel closes when the task runs or is dropped.
        let _ = wait.recv_timeout(limit);
    }
}
