//! The OS processes of a local cluster: started, listened to, killed, and started again.
//!
//! ```text
//!   start ──► a life: lines of `run --json` ──► it ends by itself
//!     ▲          │  └─ killed for good: it stays away
//!     └─ pause ◄─┘ killed to come back
//! ```

use super::Plan;
use crate::Failure;
use serde_json::Value;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::{Duration, Instant};

/// Before each kill of a process that comes back there are at most so many round time-outs: a phase takes longer.
const LONGEST_CALM: u32 = 1;
/// Half of the killed processes restart at once, the others after at most this many round time-outs.
const LONGEST_PAUSE: u32 = 5;
/// How long a process answers others after its decision, if no process crashes.
const LINGER: &str = "500ms";
/// The same where processes come back: they need the time to do so, seconds on a busy machine. Most end earlier, when all have finished.
const LONG_LINGER: &str = "5s";

/// What became of one process, in all its lives.
#[derive(Default)]
pub struct Process {
    /// What it said last: output fields and values.
    pub outputs: Vec<(String, String)>,
    /// What it had said before it was killed, and came back.
    pub before: Vec<(String, String)>,
    /// Another process told it.
    pub told: bool,
    /// Killed for good.
    pub killed: bool,
    /// How it ended.
    pub code: Option<i32>,
    /// Its last line.
    pub end: Option<Value>,
    /// What it wrote where errors go.
    pub errors: Vec<String>,
    /// The round that brought its output.
    pub decided_in: Option<u64>,
    /// How often it was killed and started again.
    pub restarts: u64,
    /// It has been in its rounds, in this life or before.
    entered: bool,
}

/// Kills of processes that were started again.
#[derive(Clone, Copy, Default, Debug)]
pub struct Kills {
    /// How many.
    pub all: u64,
    /// How many hit one that had been in its rounds and had never said a decision.
    pub undecided: u64,
}

/// What became of all of them.
pub struct Lived {
    /// By process.
    pub processes: Vec<Process>,
    /// The kills of processes that were to restart.
    pub kills: Kills,
    /// Some had to be killed for time had run out.
    pub timed_out: bool,
}

/// Why a process is killed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Struck {
    ForGood,
    ToComeBack,
    TimeIsUp,
}

/// One process, now.
#[derive(Default)]
struct Life {
    child: Option<Child>,
    /// How many of its streams are open.
    open: u8,
    struck: Option<Struck>,
    /// When it is started again.
    again: Option<Duration>,
}

enum Event {
    Line(usize, String),
    Error(usize, String),
    Closed(usize),
}

/// Processes that run, or will again.
pub struct Lives<'a> {
    plan: &'a Plan<'a>,
    file: &'a Path,
    start: Instant,
    lives: Vec<Life>,
    lived: Lived,
    /// The processes to kill permanently, and when.
    doomed: Vec<(usize, Duration)>,
    /// How many more are killed to come back, and when the next one is.
    left: u64,
    next: Option<Duration>,
    /// How many numbers were drawn.
    drawn: u64,
    send: Sender<Event>,
    news: Receiver<Event>,
}

impl<'a> Lives<'a> {
    /// Starts no process yet. `file` is the cluster file.
    pub fn new(plan: &'a Plan<'a>, file: &'a Path, start: Instant) -> Self {
        let n = plan.args.n;
        let (send, news) = channel();
        let processes = (0..n).map(|_| Process::default()).collect();
        Lives {
            plan,
            file,
            start,
            lives: (0..n).map(|_| Life::default()).collect(),
            lived: Lived { processes, kills: Kills::default(), timed_out: false },
            doomed: plan.args.kills.clone(),
            left: plan.args.restarts.unwrap_or(0) as u64,
            next: None,
            drawn: 0,
            send,
            news,
        }
    }

    /// Runs all processes until the last one has ended.
    pub fn run(mut self) -> Result<Lived, Failure> {
        let begun = (0..self.lives.len()).try_for_each(|id| self.begin(id));
        let lived = begun.and_then(|()| self.follow());
        if lived.is_err() {
            self.lives.iter_mut().filter_map(|life| life.child.as_mut()).for_each(|child| drop(child.kill()));
        }
        lived.map(|()| self.lived)
    }

    fn follow(&mut self) -> Result<(), Failure> {
        while self.lives.iter().any(|life| life.child.is_some() || life.again.is_some()) {
            let due = self.act()?;
            match self.news.recv_timeout(due.saturating_sub(self.start.elapsed()).max(Duration::from_micros(1))) {
                Ok(Event::Line(id, line)) => self.lived.processes[id].hear(&line),
                Ok(Event::Error(id, line)) => self.lived.processes[id].errors.push(line),
                Ok(Event::Closed(id)) => {
                    self.lives[id].open -= 1;
                    if self.lives[id].open == 0 {
                        self.ended(id);
                    }
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => unreachable!("the sending end is here, too"),
            }
        }
        Ok(())
    }

    /// Performs the kills and restarts that are due; returns when the next one is due.
    fn act(&mut self) -> Result<Duration, Failure> {
        let now = self.start.elapsed();
        let timeout = self.plan.args.timeout;
        if now >= timeout {
            self.lived.timed_out = true;
            for id in 0..self.lives.len() {
                self.lives[id].again = None;
                self.kill(id, Struck::TimeIsUp);
            }
            // Nothing is left to do but to wait for their ends.
            return Ok(Duration::MAX);
        }
        for (id, _) in self.doomed.extract_if(.., |(_, at)| *at <= now).collect::<Vec<_>>() {
            self.kill(id, Struck::ForGood);
        }
        for id in 0..self.lives.len() {
            if self.lives[id].again.is_some_and(|at| at <= now) {
                self.begin(id)?;
            }
        }
        self.strike(now);
        let again = self.lives.iter().filter_map(|life| life.again);
        Ok(self.doomed.iter().map(|(_, at)| *at).chain(again).chain(self.next).fold(timeout, Duration::min))
    }

    /// If a kill is due, kills an undecided process that has entered a round.
    fn strike(&mut self, now: Duration) {
        let hit =
            |id: &usize| self.lives[*id].child.is_some() && self.lives[*id].struck.is_none() && self.lived.processes[*id].is_undecided();
        let victims: Vec<usize> = (0..self.lives.len()).filter(hit).collect();
        if victims.is_empty() || self.left == 0 {
            self.next = None;
        } else if self.next.is_none() {
            self.next = Some(now + self.below(self.plan.args.round_timeout * LONGEST_CALM));
        } else if self.next.is_some_and(|at| at <= now) {
            let id = victims[self.draw() as usize % victims.len()];
            self.left -= 1;
            self.next = None;
            self.kill(id, Struck::ToComeBack);
        }
    }

    /// As `kill -9`. One that has ended by itself cannot be killed any more, and need not.
    fn kill(&mut self, id: usize, struck: Struck) {
        let life = &mut self.lives[id];
        match &mut life.child {
            Some(child) => {
                drop(child.kill());
                life.struck = Some(struck);
            }
            None if life.again.take().is_some() => self.lived.processes[id].killed = true,
            None => {}
        }
    }

    /// A process has ended, and all that it said is known.
    fn ended(&mut self, id: usize) {
        let (life, process) = (&mut self.lives[id], &mut self.lived.processes[id]);
        process.code = life.child.take().and_then(|mut child| child.wait().ok()).and_then(|status| status.code());
        match life.struck.take() {
            // It was faster than the kill.
            Some(Struck::ToComeBack) if process.code.is_some() => self.left += 1,
            Some(Struck::ToComeBack) => {
                self.lived.kills.all += 1;
                self.lived.kills.undecided += u64::from(process.is_undecided());
                process.crash();
                let waits = self.draw().is_multiple_of(2);
                let pause = if waits { self.below(self.plan.args.round_timeout * LONGEST_PAUSE) } else { Duration::ZERO };
                self.lives[id].again = Some(self.start.elapsed() + pause);
            }
            Some(Struck::ForGood) => process.killed = process.code.is_none(),
            Some(Struck::TimeIsUp) | None => {}
        }
    }

    fn below(&mut self, longest: Duration) -> Duration {
        longest.mul_f64(self.draw() as f64 / u64::MAX as f64)
    }

    /// A number that follows from the seed of the run and how many were drawn before (SplitMix64).
    fn draw(&mut self) -> u64 {
        self.drawn += 1;
        let z = self.plan.seed.wrapping_add(self.drawn.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// Starts a process, for the first time or again.
    fn begin(&mut self, id: usize) -> Result<(), Failure> {
        let mut child = self.command(id)?.spawn().map_err(|e| Failure::usage(format!("cannot start p{id}: {e}")))?;
        let streams = [
            (child.stdout.take().map(|s| Box::new(s) as Box<dyn Read + Send>), false),
            (child.stderr.take().map(|s| Box::new(s) as _), true),
        ];
        self.lives[id] = Life { child: Some(child), ..Life::default() };
        for (stream, is_error) in streams {
            let (send, Some(stream)) = (self.send.clone(), stream) else { continue };
            self.lives[id].open += 1;
            std::thread::spawn(move || {
                for line in BufReader::new(stream).lines().map_while(Result::ok) {
                    // The receiver is gone only when the run is over.
                    let _ = send.send(if is_error { Event::Error(id, line) } else { Event::Line(id, line) });
                }
                let _ = send.send(Event::Closed(id));
            });
        }
        Ok(())
    }

    fn command(&self, id: usize) -> Result<Command, Failure> {
        let plan = self.plan;
        let program = std::env::current_exe().map_err(|e| Failure::usage(format!("cannot find this executable: {e}")))?;
        let mut command = Command::new(program);
        command.args(["run", plan.entry.argument(), "--json", "--cluster"]).arg(self.file).arg("--trace").arg(plan.trace(id));
        // Another life has other luck.
        let seed = plan.seed.wrapping_add(self.lived.processes[id].restarts << 32);
        let linger = if plan.args.restarts.is_some() { LONG_LINGER } else { LINGER };
        command.args(["--id", &id.to_string(), "--input", &plan.inputs[id].to_string(), "--seed", &seed.to_string(), "--linger", linger]);
        if let Some(storage) = plan.storage() {
            command.arg("--storage").arg(storage);
        }
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        Ok(command)
    }
}

impl Process {
    /// Whether it has something to forget, and something to decide.
    fn is_undecided(&self) -> bool {
        self.entered && self.outputs.is_empty() && self.before.is_empty()
    }

    /// What is wrong with one that was not killed for good.
    pub fn complaint(&self) -> Option<String> {
        let why = self.errors.last().map_or(String::new(), |error| format!(": {error}"));
        match (self.code, self.outputs.is_empty()) {
            // It says itself why it does not take part.
            (Some(2), _) => Some(format!("ended with exit code 2{why}")),
            (_, true) => Some(format!("survived and has no output{why}")),
            (Some(0), false) => None,
            (code, false) => Some(format!("ended with {code:?}")),
        }
    }

    /// What it had said before a crash, and what it says now of the same: two things, where there must be one.
    pub fn contradiction(&self) -> Option<(String, String)> {
        let differs = |(field, value): &&(String, String)| self.before.iter().any(|(f, v)| f == field && v != value);
        let (field, now) = self.outputs.iter().chain(&self.before).find(differs)?;
        let (_, before) = self.before.iter().find(|(f, v)| f == field && v != now)?;
        Some((format!("{field} = {before}"), format!("{field} = {now}")))
    }

    /// It was killed, and will come back.
    fn crash(&mut self) {
        let mut before = std::mem::take(&mut self.before);
        before.append(&mut self.outputs);
        *self = Process { before, restarts: self.restarts + 1, entered: self.entered, ..Process::default() };
    }

    /// A line that `run --json` prints.
    fn hear(&mut self, line: &str) {
        let Ok(event) = serde_json::from_str::<Value>(line) else {
            self.errors.push(format!("not JSON: {line}"));
            return;
        };
        match event["event"].as_str() {
            Some("entered") => self.entered = true,
            Some("output") => {
                self.set(&event);
                self.decided_in = event["round"].as_u64();
            }
            Some("forwarded") => {
                self.told = true;
                event["outputs"].as_array().into_iter().flatten().for_each(|output| self.set(output));
            }
            Some("remembered") => event["outputs"].as_array().into_iter().flatten().for_each(|output| self.set(output)),
            Some("refused") => self.errors.push(event["why"].as_str().unwrap_or_default().to_string()),
            Some("recovered" | "disk_full" | "disk_has_room") => {}
            Some("end") => self.end = Some(event),
            _ => self.errors.push(format!("unknown event: {line}")),
        }
    }

    fn set(&mut self, output: &Value) {
        let text = |key: &str| output[key].as_str().unwrap_or_default().to_string();
        let field = text("field");
        self.outputs.retain(|(f, _)| *f != field);
        self.outputs.push((field, text("value")));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENTERED: &str = r#"{"event":"entered","round":0}"#;

    fn decided(value: &str) -> String {
        format!(r#"{{"event":"output","field":"decision","round":3,"value":"{value}"}}"#)
    }

    fn after(lines: &[&str]) -> Process {
        let mut process = Process::default();
        lines.iter().for_each(|line| if *line == "crash" { process.crash() } else { process.hear(line) });
        process
    }

    #[test]
    fn a_kill_counts_while_there_is_something_to_forget_and_something_to_decide() {
        let seven = decided("Some(7)");
        let cases: [(&[&str], bool); 6] = [
            (&[], false),
            (&[ENTERED], true),
            (&[ENTERED, "crash"], true),
            (&[ENTERED, &seven], false),
            (&[ENTERED, &seven, "crash"], false),
            (&[ENTERED, "crash", r#"{"event":"forwarded","from":1,"outputs":[{"field":"decision","value":"Some(7)"}]}"#], false),
        ];
        for (lines, undecided) in cases {
            assert_eq!(after(lines).is_undecided(), undecided, "{lines:?}");
        }
    }

    #[test]
    fn whoever_says_something_else_after_a_crash_is_caught() {
        let (seven, eight) = (decided("Some(7)"), decided("Some(8)"));
        assert_eq!(after(&[&seven, "crash", &seven]).contradiction(), None);
        let [before, now] = ["decision = Some(7)", "decision = Some(8)"].map(String::from);
        assert_eq!(after(&[&seven, "crash", &eight]).contradiction(), Some((before, now)));
        assert!(after(&[&seven, "crash", &eight, "crash"]).contradiction().is_some());
    }

    #[test]
    fn whoever_refuses_is_named_with_exit_code_and_reason() {
        let mut process = after(&[ENTERED, "crash"]);
        (process.code, process.errors) = (Some(2), vec!["error: p0.log: damaged at byte 27".into()]);
        assert_eq!(process.complaint().as_deref(), Some("ended with exit code 2: error: p0.log: damaged at byte 27"));
        (process.code, process.errors) = (Some(0), vec![]);
        assert_eq!(process.complaint().as_deref(), Some("survived and has no output"));
        process.hear(&decided("Some(7)"));
        assert_eq!(process.complaint(), None);
    }
}
