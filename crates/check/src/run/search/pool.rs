//! Runs jobs ahead of the moment at which their results are needed.
//!
//! The caller submits jobs, and asks for their results in an order of its own. So it sees the same
//! sequence on any number of threads. With one thread, a job runs when its result is requested.
//!
//! Example: a helper thread checks six phases of Raft while the caller takes the results of walks.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};

/// Identifies a submitted job.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Ticket {
    number: u64,
    /// The expected work.
    work: u64,
}

pub(super) struct Pool<'a, J, R> {
    run: &'a (dyn Fn(J) -> R + Sync),
    /// Set when no result is needed any more. Long jobs poll it.
    is_closed: &'a AtomicBool,
    queues: Mutex<Queues<J, R>>,
    changed: Condvar,
}

struct Queues<J, R> {
    submitted: u64,
    waiting: VecDeque<(Ticket, J)>,
    finished: Vec<(Ticket, std::thread::Result<R>)>,
}

/// Calls `body` with a pool of `threads` threads, of which the calling thread is one. Then it sets
/// `is_closed`, and discards the remaining jobs.
pub(super) fn with_pool<J: Send, R: Send, T>(
    threads: usize,
    is_closed: &AtomicBool,
    run: &(dyn Fn(J) -> R + Sync),
    body: impl FnOnce(&Pool<'_, J, R>) -> T,
) -> T {
    let queues = Queues { submitted: 0, waiting: VecDeque::new(), finished: vec![] };
    let pool = Pool { run, is_closed, queues: Mutex::new(queues), changed: Condvar::new() };
    // WebAssembly has no threads.
    if threads <= 1 || cfg!(target_family = "wasm") {
        return body(&pool);
    }

    std::thread::scope(|scope| {
        let _closing = Closing(&pool);
        for _ in 1..threads {
            scope.spawn(|| pool.help());
        }
        body(&pool)
    })
}

impl<J, R> Pool<'_, J, R> {
    /// Adds a job that will take about `work`.
    pub(super) fn submit(&self, job: J, work: u64) -> Ticket {
        let mut queues = self.lock();
        let ticket = Ticket { number: queues.submitted, work };
        queues.submitted += 1;
        queues.waiting.push_back((ticket, job));
        self.changed.notify_all();
        ticket
    }

    /// The result of a job. A panic of the job continues here.
    pub(super) fn result(&self, wanted: Ticket) -> R {
        let mut queues = self.lock();
        loop {
            if let Some(k) = queues.finished.iter().position(|(ticket, _)| *ticket == wanted) {
                let (_, result) = queues.finished.swap_remove(k);
                drop(queues);
                return result.unwrap_or_else(|panic| resume_unwind(panic));
            }

            // While a helper runs the job, this thread takes others, but none that is longer.
            let position = |test: &dyn Fn(Ticket) -> bool| {
                queues.waiting.iter().position(|(ticket, _)| test(*ticket))
            };
            let next = position(&|ticket| ticket == wanted)
                .or_else(|| position(&|ticket| ticket.work <= wanted.work));
            queues = self.run_or_wait(queues, next);
        }
    }

    fn help(&self) {
        let mut queues = self.lock();
        while !self.is_closed.load(Ordering::Relaxed) {
            queues = self.run_or_wait(queues, Some(0));
        }
    }

    /// Runs the waiting job at `position`. If there is none, waits for a change.
    fn run_or_wait<'s>(
        &'s self,
        mut queues: MutexGuard<'s, Queues<J, R>>,
        position: Option<usize>,
    ) -> MutexGuard<'s, Queues<J, R>> {
        let Some((ticket, job)) = position.and_then(|k| queues.waiting.remove(k)) else {
            return self.changed.wait(queues).unwrap_or_else(PoisonError::into_inner);
        };
        drop(queues);

        let result = catch_unwind(AssertUnwindSafe(|| (self.run)(job)));
        let mut queues = self.lock();
        queues.finished.push((ticket, result));
        self.changed.notify_all();
        queues
    }

    fn lock(&self) -> MutexGuard<'_, Queues<J, R>> {
        self.queues.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Ends the helpers, also if the caller panics.
struct Closing<'p, 'a, J, R>(&'p Pool<'a, J, R>);

impl<J, R> Drop for Closing<'_, '_, J, R> {
    fn drop(&mut self) {
        // A helper holds the lock between its test of the flag and its wait.
        let _queues = self.0.lock();
        self.0.is_closed.store(true, Ordering::Relaxed);
        self.0.changed.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Barrier;

    #[test]
    fn results_come_in_the_requested_order() {
        for threads in [1, 2, 5] {
            let squares = with_pool(threads, &AtomicBool::new(false), &|k: u64| k * k, |pool| {
                let tickets: Vec<Ticket> = (0..100).map(|k| pool.submit(k, k % 7)).collect();
                tickets.into_iter().rev().map(|ticket| pool.result(ticket)).collect::<Vec<_>>()
            });
            assert!(squares.into_iter().eq((0..100).rev().map(|k| k * k)), "{threads} threads");
        }
    }

    #[test]
    fn jobs_run_at_once_and_an_unneeded_one_is_cancelled() {
        let is_closed = AtomicBool::new(false);
        let both = Barrier::new(2);
        let run = |is_endless: bool| {
            both.wait();
            while is_endless && !is_closed.load(Ordering::Relaxed) {
                std::thread::yield_now();
            }
            is_endless
        };
        let was_endless = with_pool(2, &is_closed, &run, |pool| {
            pool.submit(true, 9);
            pool.result(pool.submit(false, 1))
        });
        assert!(!was_endless);
    }

    #[test]
    #[should_panic = "job 7"]
    fn a_panic_reaches_the_caller() {
        let run = |k: u64| assert!(k != 7, "job 7");
        with_pool(3, &AtomicBool::new(false), &run, |pool| {
            let tickets: Vec<Ticket> = (0..9).map(|k| pool.submit(k, 1)).collect();
            tickets.into_iter().for_each(|ticket| pool.result(ticket));
        });
    }
}
