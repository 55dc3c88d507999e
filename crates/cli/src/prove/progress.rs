//! Prints the results of a long search as they come, on a terminal and through a pipe.
//!
//! For example, `[17/253] raft: inductive/Vote/terms is valid (0.08 s)`. A valid condition counts
//! as proved only in the report, after the tests for vacuity.

use crate::args;
use crate::show::{now, spinner};
use crate::stage::{MAX_SILENCE, Style};
use heardof_prove::condition::Problem;
use heardof_prove::prove::{Proof, Verdict};
use indicatif::ProgressBar;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// A search that ends sooner prints only its report.
const DELAY: Duration = Duration::from_secs(1);
/// How many open conditions the line after a long silence names.
const MAX_NAMED: usize = 3;
/// How often new results are printed.
const INTERVAL: Duration = Duration::from_millis(100);

/// The searches for several algorithms, which are reported in their order.
pub(crate) struct Progress<'a> {
    searches: Vec<Mutex<Search<'a>>>,
    /// Locked by whoever prints. The provers never wait for it.
    screen: Mutex<Screen>,
    bar: ProgressBar,
    style: Style,
}

struct Search<'a> {
    algorithm: &'a str,
    total: usize,
    open: Vec<&'a str>,
    unprinted: Vec<String>,
}

/// The search whose report comes next.
struct Screen {
    search: usize,
    since: Instant,
    last_line: Option<Instant>,
}

impl<'a> Progress<'a> {
    pub(crate) fn new(
        names: &[&'a str],
        problems: &'a [Problem],
        args: &args::Prove,
    ) -> Progress<'a> {
        let search = |(algorithm, problem): (&&'a str, &'a Problem)| {
            let open = Vec::from_iter(problem.conditions.iter().map(|c| c.name.as_str()));
            Mutex::new(Search { algorithm, total: open.len(), open, unprinted: vec![] })
        };
        Progress {
            searches: names.iter().zip(problems).map(search).collect(),
            screen: Mutex::new(Screen { search: 0, since: now(), last_line: None }),
            bar: spinner(args.json),
            style: args.style(),
        }
    }

    /// Prints results while `work` runs.
    pub(crate) fn during<T>(&self, work: impl FnOnce() -> T) -> T {
        let result = std::thread::scope(|scope| {
            let (_running, stopped) = mpsc::channel::<()>();
            scope.spawn(move || {
                while stopped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                    self.print(&mut lock(&self.screen));
                }
            });
            work()
        });
        self.bar.finish_and_clear();
        result
    }

    /// Notes a result of the search with this index.
    pub(crate) fn add(&self, search: usize, proof: &Proof) {
        let mut search = lock(&self.searches[search]);
        search.open.retain(|name| *name != proof.name);

        let result = match &proof.verdict {
            _ if proof.is_abandoned() => return,
            Verdict::Proved(_) => "is valid".into(),
            Verdict::Refuted(model) => format!("fails in a model with n = {}", model.n),
            Verdict::Unknown(_) => "is unknown".into(),
        };
        let seconds = proof.time.as_secs_f64();
        let line = search.line(&format!("{} {result} ({seconds:.2} s)", proof.name));
        search.unprinted.push(line);
    }

    /// Lets `report` print the report of the next search. It gets the time of the last report.
    pub(crate) fn report<T>(&self, report: impl FnOnce(Instant) -> T) -> T {
        let mut screen = lock(&self.screen);
        self.print(&mut screen);

        let result = self.bar.suspend(|| {
            if screen.last_line.is_some() {
                println!();
            }
            report(screen.since)
        });
        *screen = Screen { search: screen.search + 1, since: now(), last_line: None };
        result
    }

    fn print(&self, screen: &mut Screen) {
        let Some(mut search) = self.searches.get(screen.search).map(lock) else { return };
        let status = search.status();
        self.bar.set_message(status.clone());
        if matches!(self.style, Style::Spinner | Style::Json) || screen.since.elapsed() < DELAY {
            return;
        }

        let mut lines = std::mem::take(&mut search.unprinted);
        drop(search);
        // A brief report has only the line that ends a long silence.
        if self.style == Style::Brief {
            lines.clear();
        }
        if lines.is_empty() && screen.last_line.unwrap_or(screen.since).elapsed() >= MAX_SILENCE {
            lines.push(status);
        }
        if !lines.is_empty() {
            self.bar.suspend(|| println!("{}", lines.join("\n")));
            screen.last_line = Some(now());
        }
    }
}

impl Search<'_> {
    fn line(&self, text: &str) -> String {
        format!("[{}/{}] {}: {text}", self.total - self.open.len(), self.total, self.algorithm)
    }

    fn status(&self) -> String {
        let (named, others) = self.open.split_at(self.open.len().min(MAX_NAMED));
        let more = if others.is_empty() { "" } else { ", .." };
        self.line(&format!("working on {}{more}", named.join(", ")))
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
