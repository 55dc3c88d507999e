//! The OS processes of a local cluster: started, listened to, killed, and started again.
//!
//! ```text
//!   start ──► a life: lines of `run --json` ──► it ends by itself
//!     ▲          │  └─ killed for good: it stays away
//!     └─ pause ◄─┘ killed to come back
//! ```

use super::Plan;
use super::clients::Clients;
use super::process::{Process, Reaction};
use super::progress::Commits;
use crate::Failure;
use heardof_drivers::json_values::{Reader, to_json};
use heardof_sim::{Chance, LogOutput};
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};
use std::io::{BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::{Duration, Instant};

/// Before each kill of a process that comes back there are at most so many round time-outs: a phase
/// takes longer.
const LONGEST_CALM: u32 = 1;
/// Half of the killed processes restart at once, the others after at most this many round
/// time-outs.
const LONGEST_PAUSE: u32 = 5;
/// How long a process answers others after its decision, if no process crashes.
const LINGER: &str = "500ms";
/// The same where processes come back: they need the time to do so, seconds on a busy machine. Most
/// end earlier, when all have finished.
const LONG_LINGER: &str = "5s";
/// When a long-lived process has reached its limit, the others get this time and [`LONGEST_PAUSE`]
/// round time-outs to reach theirs. They may need messages that no process sends any more.
const GRACE: Duration = Duration::from_secs(1);
/// One request in so many comes after a pause, so that there are rounds without one.
const DELAYED_REQUESTS: u64 = 4;

/// Kills of processes that were started again.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct Kills {
    /// How many.
    pub all: u64,
    /// How many hit one that had been in its rounds and had never said a decision.
    pub undecided: u64,
}

/// What became of all of them.
pub(crate) struct Lived {
    /// By process.
    pub processes: Vec<Process>,
    /// The kills of processes that were to restart.
    pub kills: Kills,
    /// Some had to be killed for time had run out.
    pub timed_out: bool,
    /// `None` unless the algorithm is a replicated log.
    pub commits: Option<Commits>,
    /// `None` unless it is `Linearizable`.
    pub clients: Option<Clients>,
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
    /// When it gets its next request.
    request: Option<Duration>,
}

enum Event {
    Line(usize, String),
    Error(usize, String),
    Closed(usize),
}

/// Processes that run, or will again.
pub(crate) struct Lives<'a> {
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
    /// What victims and delays are drawn from.
    random: SplitMix64,
    /// What requests are drawn from.
    requests: Chance,
    /// When the first long-lived process began its rounds.
    begun: Option<Duration>,
    /// When the remaining long-lived processes are killed, because one has reached its limit.
    closing: Option<Duration>,
    /// The others are a majority, and nothing is assumed of the network.
    may_pause: bool,
    send: Sender<Event>,
    news: Receiver<Event>,
}

impl<'a> Lives<'a> {
    /// Starts no process yet. `file` is the cluster file.
    pub(crate) fn new(plan: &'a Plan<'a>, file: &'a Path, start: Instant) -> Self {
        let n = plan.args.n();
        let (send, news) = channel();
        let processes = (0..n).map(|_| Process::default()).collect();
        let commits = LogOutput::of(&plan.entry.program()).map(|log| Commits::new(log, n));
        let clients = plan.object.clone().map(|object| Clients::new(object, n));
        Lives {
            plan,
            file,
            start,
            lives: (0..n).map(|_| Life::default()).collect(),
            lived: Lived { processes, kills: Kills::default(), timed_out: false, commits, clients },
            doomed: plan.args.kills.clone(),
            left: plan.args.restarts.unwrap_or(0) as u64,
            next: None,
            random: SplitMix64::seed_from_u64(plan.seed),
            requests: Chance::of(plan.seed, 0),
            begun: None,
            closing: None,
            may_pause: n > 2 && plan.assumed().is_empty(),
            send,
            news,
        }
    }

    /// Runs all processes until the last one has ended.
    pub(crate) fn run(mut self) -> Result<Lived, Failure> {
        let begun = (0..self.lives.len()).try_for_each(|id| self.begin(id));
        let lived = begun.and_then(|()| self.follow());
        if lived.is_err() {
            self.lives
                .iter_mut()
                .filter_map(|life| life.child.as_mut())
                .for_each(|child| drop(child.kill()));
        }
        lived.map(|()| self.lived)
    }

    fn follow(&mut self) -> Result<(), Failure> {
        while self.lives.iter().any(|life| life.child.is_some() || life.again.is_some()) {
            let due = self.act()?;
            self.dismiss_faulty();
            match self.news.recv_timeout(
                due.saturating_sub(self.start.elapsed()).max(Duration::from_micros(1)),
            ) {
                Ok(Event::Line(id, line)) => self.hear(id, &line),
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

    /// Faulty members end when their input does, which is after the last correct process.
    fn dismiss_faulty(&mut self) {
        let is_done = |(id, life): (usize, &Life)| {
            self.plan.is_faulty(id) || life.child.is_none() && life.again.is_none()
        };
        if self.lives.iter().enumerate().all(is_done) {
            self.lives
                .iter_mut()
                .filter_map(|life| life.child.as_mut())
                .for_each(|child| child.stdin = None);
        }
    }

    fn hear(&mut self, id: usize, line: &str) {
        let Some(run) = self.plan.long_lived else { return self.lived.processes[id].hear(line) };
        let was_running = self.lived.processes[id].is_running;
        let reaction = self.lived.processes[id].hear_long_lived(line);
        self.follow_log(id, was_running);

        // A client waits for the end of its call.
        let needs_request = match &mut self.lived.clients {
            Some(clients) if was_running => clients.hear(id, line),
            _ => reaction == Reaction::SendRequest,
        };
        if needs_request {
            let now = self.start.elapsed();
            self.begun.get_or_insert(now);
            let is_delayed = self.requests.below(DELAYED_REQUESTS) == 0;
            let pause = if is_delayed {
                self.below(self.plan.args.round_timeout / 4)
            } else {
                Duration::ZERO
            };
            let pause = self.pause(id).unwrap_or(pause);
            self.lives[id].request = run.has_requests.then_some(now + pause);
        }

        if let Some(paused) = self.lived.clients.as_ref().and_then(Clients::overtaken) {
            self.lives[paused].request = Some(Duration::ZERO);
        }
    }

    /// Stops a process until its next request, if that is due.
    fn pause(&mut self, id: usize) -> Option<Duration> {
        let clients = self.lived.clients.as_mut().filter(|_| self.may_pause)?;
        clients.pause(id, self.lives[id].child.as_ref()?, self.plan.args.round_timeout)
    }

    /// Notes what the last line of a process means for the progress of a log.
    fn follow_log(&mut self, id: usize, was_running: bool) {
        let Some(commits) = &mut self.lived.commits else { return };
        let process = &self.lived.processes[id];
        let now = self.start.elapsed();
        if process.end.is_some() {
            commits.end(now);
        } else if process.is_running && !was_running {
            commits.disturb(now);
        }

        let reader = Reader { n: self.lives.len() };
        if let Some(entries) = process.reported.get(commits.log.field)
            && let Some(entry) = entries.get(commits.length(id))
            && let Ok(entry) = reader.read(entry, &commits.log.entry)
        {
            commits.append(id, entry, now);
        }
    }

    /// Writes a generated request to a process. It has read all earlier ones, so the pipe is empty.
    fn request(&mut self, id: usize) {
        let sort = &self.plan.entry.machine.algorithm().request;
        // Half of the requests of a log show its progress, and the others cover their whole type.
        let request = match &self.lived.commits {
            Some(commits) if self.requests.permille(500) => commits.request(id),
            _ => sort.draw(self.lives.len(), &mut |bound| self.requests.below(bound)),
        };
        if let (Some(request), Some(input)) =
            (request, self.lives[id].child.as_mut().and_then(|child| child.stdin.as_mut()))
        {
            self.lived.clients.iter_mut().for_each(|clients| clients.call(id, request.clone()));
            // The write fails only if the process has ended, which is noticed elsewhere.
            let _ = input.write_all(format!("{}\n", to_json(&request, sort)).as_bytes());
        }
        if let Some(clients) = &mut self.lived.clients {
            clients.resume(id, self.lives[id].child.as_ref());
        }
    }

    /// Performs the kills, restarts and requests that are due; returns when the next one is due.
    fn act(&mut self) -> Result<Duration, Failure> {
        let now = self.start.elapsed();
        let lasts = self.plan.long_lived.and_then(|run| run.lasts).unwrap_or_default();
        let timeout = self.closing.unwrap_or(self.plan.args.timeout.saturating_add(lasts));
        if now >= timeout {
            self.lived.timed_out = self.closing.is_none();
            for id in 0..self.lives.len() {
                self.lived.processes[id].was_cut_off |= self.lives[id].again.take().is_some();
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
            if self.lives[id].request.take_if(|at| *at <= now).is_some() {
                self.request(id);
            }
        }
        self.strike(now);
        let again = self.lives.iter().flat_map(|life| [life.again, life.request]).flatten();
        Ok(self
            .doomed
            .iter()
            .map(|(_, at)| *at)
            .chain(again)
            .chain(self.next)
            .fold(timeout, Duration::min))
    }

    /// If a kill is due, kills a process that has entered a round and is undecided or long-lived.
    fn strike(&mut self, now: Duration) {
        let is_at_risk = |process: &Process| {
            if self.plan.long_lived.is_some() { process.is_running } else { process.is_undecided() }
        };
        let hit = |id: &usize| {
            self.lives[*id].child.is_some()
                && self.lives[*id].struck.is_none()
                && is_at_risk(&self.lived.processes[*id])
        };
        let victims: Vec<usize> = (0..self.lives.len()).filter(hit).collect();
        if victims.is_empty() || self.left == 0 || self.closing.is_some() {
            self.next = None;
        } else if self.next.is_none() {
            // In a run of a known length, the kills spread over about half of it.
            let share = |(lasts, restarts): (Duration, usize)| lasts.div_f64(restarts as f64 + 1.0);
            let spread = self
                .plan
                .long_lived
                .and_then(|run| run.lasts)
                .zip(self.plan.args.restarts)
                .map(share);
            self.next = Some(
                now + self.below(spread.unwrap_or(self.plan.args.round_timeout * LONGEST_CALM)),
            );
        } else if self.next.is_some_and(|at| at <= now) {
            let id = victims[self.random.next_u64() as usize % victims.len()];
            self.left -= 1;
            self.next = None;
            self.kill(id, Struck::ToComeBack);
        }
    }

    /// As `kill -9`. One that has ended by itself cannot be killed any more, and need not.
    fn kill(&mut self, id: usize, struck: Struck) {
        match &mut self.lived.commits {
            Some(commits) if struck == Struck::TimeIsUp => commits.end(self.start.elapsed()),
            Some(commits) => commits.disturb(self.start.elapsed()),
            None => {}
        }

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
        process.code = life
            .child
            .take()
            .and_then(|mut child| child.wait().ok())
            .and_then(|status| status.code());
        if self.plan.long_lived.is_some()
            && process.end.as_ref().is_some_and(|end| end["ending"] != "Retired")
            && process.code == Some(0)
        {
            self.closing.get_or_insert(
                self.start.elapsed() + GRACE + self.plan.args.round_timeout * LONGEST_PAUSE,
            );
        }
        match life.struck.take() {
            // It was faster than the kill.
            Some(Struck::ToComeBack) if process.code.is_some() => self.left += 1,
            Some(Struck::ToComeBack) => {
                self.lived.kills.all += 1;
                self.lived.kills.undecided += u64::from(process.is_undecided());
                process.crash();
                let waits = self.random.next_u64().is_multiple_of(2);
                let pause = if waits {
                    self.below(self.plan.args.round_timeout * LONGEST_PAUSE)
                } else {
                    Duration::ZERO
                };
                self.lives[id].again = Some(self.start.elapsed() + pause);
            }
            Some(Struck::ForGood) => process.killed = process.code.is_none(),
            Some(Struck::TimeIsUp) => process.was_cut_off = process.code.is_none(),
            None => {}
        }
    }

    fn below(&mut self, longest: Duration) -> Duration {
        longest.mul_f64(self.random.next_u64() as f64 / u64::MAX as f64)
    }

    /// Starts a process, for the first time or again.
    fn begin(&mut self, id: usize) -> Result<(), Failure> {
        let mut child = self
            .command(id)?
            .spawn()
            .map_err(|e| Failure::usage(format!("cannot start p{id}: {e}")))?;
        let streams = [
            (child.stdout.take().map(|s| Box::new(s) as Box<dyn Read + Send>), false),
            (child.stderr.take().map(|s| Box::new(s) as _), true),
        ];
        self.lives[id] = Life { child: Some(child), ..Life::default() };
        self.lived.clients.iter_mut().for_each(|clients| clients.begin(id));
        for (stream, is_error) in streams {
            let (send, Some(stream)) = (self.send.clone(), stream) else { continue };
            self.lives[id].open += 1;
            std::thread::spawn(move || {
                for line in BufReader::new(stream).lines().map_while(Result::ok) {
                    // The receiver is gone only when the run is over.
                    let _ = send.send(if is_error {
                        Event::Error(id, line)
                    } else {
                        Event::Line(id, line)
                    });
                }
                let _ = send.send(Event::Closed(id));
            });
        }
        Ok(())
    }

    fn command(&self, id: usize) -> Result<Command, Failure> {
        let plan = self.plan;
        let program = std::env::current_exe()
            .map_err(|e| Failure::usage(format!("cannot find this executable: {e}")))?;
        let mut command = Command::new(program);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        if plan.is_faulty(id) {
            plan.faulty_arguments(&mut command, self.file, id);
            return Ok(command);
        }
        command
            .args(["run", plan.entry.argument(), "--json", "--cluster"])
            .arg(self.file)
            .arg("--trace")
            .arg(plan.trace(id));
        // Another life has other luck.
        let seed = plan.seed.wrapping_add(self.lived.processes[id].restarts << 32);
        let linger = if plan.args.restarts.is_some() { LONG_LINGER } else { LINGER };
        command.args([
            "--id",
            &id.to_string(),
            "--input",
            &plan.inputs[id].to_string(),
            "--seed",
            &seed.to_string(),
            "--linger",
            linger,
        ]);
        match plan.storage() {
            // A process may be killed before it has created its file.
            Some(storage) => command.arg("--storage").arg(storage).arg("--new-cluster"),
            None => command.arg("--in-memory"),
        };
        if let Some(condition) = plan.args.lasting.condition {
            command.args(["--condition", condition.name()]);
            command.args(["--condition-seed", &plan.seed.to_string()]);
        }
        if let Some(run) = plan.long_lived {
            command.arg("--long-lived").args((!run.has_requests).then_some("--no-rest"));
            command
                .args(run.rounds.iter().flat_map(|rounds| ["--rounds".into(), rounds.to_string()]));
            let elapsed = self
                .begun
                .map_or(Duration::ZERO, |begun| self.start.elapsed().saturating_sub(begun));
            let remaining = run.lasts.map(|lasts| lasts.saturating_sub(elapsed).as_millis().max(1));
            command
                .args(remaining.iter().flat_map(|ms| ["--time-limit".into(), format!("{ms}ms")]));
        }
        Ok(command)
    }
}
