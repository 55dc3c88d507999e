//! Spreads jobs over threads. This crate is internal, and has no stable API.
//!
//! Jobs begin in their order, each on the next free thread. A thread has its own state, such as a
//! solver process. After an error or a panic no further job begins; the caller gets it when the
//! running jobs have ended.
//!
//! ```
//! let numbers = heardof_parallel::map(2, ["1", "2", "3"], || Ok(()), |(), text| text.parse::<u32>());
//! assert_eq!(numbers, Ok(vec![1, 2, 3]));
//! ```

use std::panic::resume_unwind;
use std::sync::{Mutex, PoisonError, mpsc};

/// The results of `work`, in the order of the jobs. `start` makes the state of a thread.
///
/// # Errors
/// One of the errors of `start` and `work`.
pub fn map<J, S, R: Send, E: Send>(
    threads: usize,
    jobs: impl IntoIterator<Item = J, IntoIter: Send>,
    start: impl Fn() -> Result<S, E> + Sync,
    work: impl Fn(&mut S, J) -> Result<R, E> + Sync,
) -> Result<Vec<R>, E> {
    let parts = fold(threads, jobs.into_iter().enumerate(), |jobs| {
        let mut state = start()?;
        jobs.map(|(k, job)| Ok((k, work(&mut state, job)?))).collect::<Result<Vec<_>, E>>()
    })?;
    let mut results: Vec<Option<R>> = parts.iter().flatten().map(|_| None).collect();
    parts.into_iter().flatten().for_each(|(k, result)| results[k] = Some(result));
    Ok(results.into_iter().flatten().collect())
}

/// As [`map`], but `receive` reads the results on the calling thread, in the order in which they
/// become ready.
///
/// # Errors
/// One of the errors of `start` and `work`. The results then end early.
pub fn stream<J, S, R: Send, E: Send>(
    threads: usize,
    jobs: impl IntoIterator<Item = J, IntoIter: Send>,
    start: impl Fn() -> Result<S, E> + Sync,
    work: impl Fn(&mut S, J) -> Result<R, E> + Sync,
    receive: impl FnOnce(mpsc::IntoIter<R>),
) -> Result<(), E> {
    let (sender, results) = mpsc::channel();
    // The jobs own the senders, so the results end with the last job.
    let jobs = jobs.into_iter().map(move |job| (job, sender.clone()));
    let thread = |jobs: &mut dyn Iterator<Item = (J, mpsc::Sender<R>)>| {
        let mut state = start()?;
        for (job, sender) in jobs {
            if sender.send(work(&mut state, job)?).is_err() {
                break;
            }
        }
        Ok(())
    };
    spread(threads, jobs, thread, || receive(results.into_iter())).map(drop)
}

/// One result for each thread, which `thread` makes of the jobs that it takes. Once a thread has
/// returned, no further job begins.
///
/// # Errors
/// One of the errors of `thread`.
pub fn fold<J, R: Send, E: Send>(
    threads: usize,
    jobs: impl IntoIterator<Item = J, IntoIter: Send>,
    thread: impl Fn(&mut dyn Iterator<Item = J>) -> Result<R, E> + Sync,
) -> Result<Vec<R>, E> {
    spread(threads, jobs.into_iter(), thread, || {})
}

fn spread<J, R: Send, E: Send>(
    threads: usize,
    jobs: impl Iterator<Item = J> + Send,
    thread: impl Fn(&mut dyn Iterator<Item = J>) -> Result<R, E> + Sync,
    meanwhile: impl FnOnce(),
) -> Result<Vec<R>, E> {
    let threads = jobs.size_hint().1.map_or(threads, |most| threads.min(most)).max(1);
    let jobs = Mutex::new(Some(jobs.fuse()));
    // WebAssembly has no threads.
    if cfg!(target_family = "wasm") {
        let result = thread(&mut Queue(&jobs));
        meanwhile();
        return Ok(vec![result?]);
    }

    std::thread::scope(|scope| {
        let running: Vec<_> =
            (0..threads).map(|_| scope.spawn(|| thread(&mut Queue(&jobs)))).collect();
        meanwhile();
        running
            .into_iter()
            .map(|thread| thread.join().unwrap_or_else(|panic| resume_unwind(panic)))
            .collect()
    })
}

/// A thread's access to the jobs. Dropping it drops the jobs that have not begun.
struct Queue<'a, I>(&'a Mutex<Option<I>>);

impl<I: Iterator> Iterator for Queue<'_, I> {
    type Item = I::Item;
    fn next(&mut self) -> Option<I::Item> {
        self.0.lock().ok()?.as_mut()?.next()
    }
}

impl<I> Drop for Queue<'_, I> {
    fn drop(&mut self) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Barrier;

    fn stateless() -> Result<(), u64> {
        Ok(())
    }

    #[test]
    fn results_are_in_the_order_of_the_jobs() {
        for (threads, jobs) in [(0, 5), (1, 0), (3, 1), (4, 10_000), (usize::MAX, 3)] {
            assert_eq!(
                map(threads, 0..jobs, stateless, |(), k| Ok(k)),
                Ok((0..jobs).collect()),
                "{threads} threads"
            );
        }
    }

    #[test]
    fn jobs_run_at_once_and_a_thread_keeps_its_state() {
        let all = Barrier::new(3);
        let count = |done: &mut u64, _| {
            all.wait();
            *done += 1;
            Ok::<_, ()>(*done)
        };
        assert_eq!(map(3, 0..6, || Ok(0), count), Ok(vec![1, 1, 1, 2, 2, 2]));
    }

    #[test]
    fn an_error_ends_endless_jobs() {
        let work = |(): &mut (), k| if k == 7 { Err(k) } else { Ok(()) };
        assert_eq!(map(3, 0.., stateless, work), Err(7));
        assert_eq!(
            stream(3, 0.., stateless, work, |results| assert!(results.count() >= 7)),
            Err(7)
        );
        assert_eq!(
            stream(3, 0.., || Err(1), work, |results| assert_eq!(results.count(), 0)),
            Err(1)
        );
    }

    #[test]
    #[should_panic = "job 7"]
    fn a_panic_ends_endless_jobs_and_reaches_the_caller() {
        let _ = stream(
            3,
            0u64..,
            stateless,
            |(), k| if k == 7 { panic!("job 7") } else { Ok(()) },
            |results| results.for_each(drop),
        );
    }

    #[test]
    fn a_stream_has_results_before_its_jobs_end() {
        assert_eq!(
            stream(
                1,
                0u64..,
                stateless,
                |(), k| Ok(k),
                |results| assert!(results.take(3).eq(0..3))
            ),
            Ok(())
        );
    }
}
