//! Gives each stage of `prove` and `certify` a progress display and an outer time limit.
//!
//! For example, while the result of `stage("raft", "searching for witnesses", work)` lives, a
//! terminal shows a spinner, and a pipe gets `raft: searching for witnesses (12 s)` now and then.
//!
//! A stage has to end by itself, within the work that it declares. The outer limit is for what it
//! cannot interrupt, such as one call of the algorithm: the process then exits as undecided.

use crate::Verdict;
use crate::show::{json, now, spinner};
use heardof_prove::effort::SLACK;
use indicatif::ProgressBar;
use serde_json::json;
use std::cell::Cell;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// The longest time between two lines of progress.
pub(crate) const MAX_SILENCE: Duration = Duration::from_secs(10);
/// A stage that ends sooner prints no line.
const DELAY: Duration = Duration::from_secs(2);
/// How long a stage may outlast [`SLACK`] times its work.
const GRACE: Duration = Duration::from_secs(20);
/// The outer limit counts these intervals, so the time of a suspended process is not included.
const TICK: Duration = Duration::from_millis(250);
/// The exit codes of [`Verdict::Violated`] and [`Verdict::Undecided`].
const VIOLATED: i32 = 1;
const UNDECIDED: i32 = 3;

/// How a command shows its progress.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Style {
    /// A spinner on a terminal, and lines on standard output.
    Lines,
    /// The same, with a line only after a long silence.
    Brief,
    /// Only the spinner.
    Spinner,
    /// Nothing, because the output is one JSON object.
    Json,
}

/// A running stage. It ends when it is dropped.
#[must_use]
pub(crate) struct Stage {
    title: String,
    bar: ProgressBar,
    /// Dropping the sender ends the thread.
    watcher: Option<(Sender<()>, JoinHandle<()>)>,
}

thread_local! {
    /// The style of the command that this thread runs, and its start.
    static COMMAND: Cell<Option<(Style, Instant)>> = const { Cell::new(None) };
}

/// Runs a command, whose stages begin on this thread.
pub(crate) fn with_style<T>(style: Style, command: impl FnOnce() -> T) -> T {
    let outer = COMMAND.replace(Some((style, now())));
    let result = command();
    COMMAND.set(outer);
    result
}

/// Begins a stage that takes at most `work` on an idle machine. Stages do not overlap.
pub(crate) fn stage(subject: &str, activity: &str, work: Duration) -> Stage {
    let (style, command_start) = COMMAND.get().unwrap_or((Style::Spinner, now()));
    let title = format!("{subject}: {activity}");
    let bar = spinner(style == Style::Json);
    bar.set_message(title.clone());

    let limit = work.saturating_mul(SLACK).saturating_add(GRACE);
    let watcher = Watcher { style, command_start, limit, bar: bar.clone() };
    let (running, ended) = mpsc::channel();
    let thread = std::thread::spawn(move || watcher.run(&ended));
    Stage { title, bar, watcher: Some((running, thread)) }
}

/// While the result lives, no limit ends the process. Hold it to write a file or a whole report, and
/// wait for no other thread meanwhile.
pub(crate) fn uninterrupted() -> std::io::StdoutLock<'static> {
    std::io::stdout().lock()
}

/// Ends an unfinished command with its solvers.
pub(crate) fn exit(verdict: Verdict) -> ! {
    let _output = uninterrupted();
    heardof_prove::solver::kill_all_before_exit();
    std::process::exit(if verdict == Verdict::Violated { VIOLATED } else { UNDECIDED })
}

/// The work of `count` parts that each take at most `each`.
pub(crate) fn times(each: Duration, count: usize) -> Duration {
    each.saturating_mul(u32::try_from(count).unwrap_or(u32::MAX))
}

impl Stage {
    /// Says what the stage is working on, such as `3 of 12`.
    pub(crate) fn detail(&self, detail: &str) {
        self.bar.set_message(format!("{}: {detail}", self.title));
    }

    /// For code that reports to a spinner. Its message is also that of the lines.
    pub(crate) fn bar(&self) -> &ProgressBar {
        &self.bar
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        if let Some((running, thread)) = self.watcher.take() {
            drop(running);
            // The thread panics only if the output is closed, which the next print also finds.
            let _ = thread.join();
        }
        self.bar.finish_and_clear();
    }
}

struct Watcher {
    style: Style,
    command_start: Instant,
    limit: Duration,
    bar: ProgressBar,
}

impl Watcher {
    fn run(&self, ended: &Receiver<()>) {
        let mut next_line = match self.style {
            Style::Lines => DELAY,
            Style::Brief => MAX_SILENCE,
            Style::Spinner | Style::Json => Duration::MAX,
        };

        let mut elapsed = Duration::ZERO;
        while ended.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout) {
            elapsed += TICK;
            if elapsed >= self.limit {
                self.exit();
            }
            if elapsed >= next_line {
                let line = format!("{} ({} s)", self.bar.message(), elapsed.as_secs());
                self.bar.suspend(|| println!("{line}"));
                next_line = elapsed + MAX_SILENCE;
            }
        }
    }

    fn exit(&self) -> ! {
        let stage = self.bar.message();
        self.bar.finish_and_clear();

        if self.style == Style::Json {
            let seconds = self.command_start.elapsed().as_secs_f64();
            let fields = json!({ "algorithms": [], "unfinished_stage": stage });
            println!("{}", json(Verdict::Undecided, seconds, fields));
        } else {
            println!(
                "{stage}: no result within {} s, so the verdict is UNDECIDED\nhelp: look for a \
                 large collection or a long loop, or raise the --timeout of `prove`",
                self.limit.as_secs()
            );
        }
        exit(Verdict::Undecided)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    /// Set in the process whose stage never ends.
    const CHILD: &str = "HEARDOF_TEST_ENDLESS_STAGE";

    #[test]
    #[ignore = "slow"]
    fn a_stage_that_never_ends_prints_lines_and_then_exits_as_undecided() {
        if std::env::var_os(CHILD).is_some() {
            return with_style(Style::Lines, || {
                let stage = stage("p", "waiting", Duration::ZERO);
                stage.detail("1 of 2");
                let (_never_sent, receiver) = mpsc::channel::<()>();
                let _ = receiver.recv_timeout(GRACE * 10);
            });
        }

        let program = std::env::current_exe().expect("the test has a program");
        let arguments = ["--ignored", "--nocapture", "a_stage_that_never_ends"];
        let output = Command::new(program).args(arguments).env(CHILD, "1").output().unwrap();

        let printed = String::from_utf8_lossy(&output.stdout);
        assert_eq!(output.status.code(), Some(UNDECIDED), "{printed}");
        for end in [" (2 s)", " (12 s)", ": no result within 20 s"] {
            assert!(printed.contains(&format!("p: waiting: 1 of 2{end}")), "{end}: {printed}");
        }
    }
}
