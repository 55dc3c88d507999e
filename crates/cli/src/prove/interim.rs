//! What `prove` knows before its report: it is printed if a diagnosis takes long, and at the time limit.
//!
//! ```text
//! server: 39 of 40 conditions are valid so far
//!   unknown: liveness/1/stays/caught_up
//!   all conditions are valid for: one_leader
//! ```
//!
//! A valid condition counts as proved only in the report, so the time limit never gives exit code 0.

use super::html::ProofPage;
use crate::brief::fitted;
use crate::show::{json, now};
use crate::stage::{self, Style};
use crate::{Verdict, args};
use heardof_prove::condition::Problem;
use heardof_prove::prove::{self, Proof};
use heardof_prove::requirement::{Outcome, Requirements, Status};
use serde_json::{Value, json};
use std::path::PathBuf;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// A diagnosis that ends sooner prints only its report.
const DELAY: Duration = Duration::from_secs(2);

/// So many conditions with the same result are named in a line.
const MAX_NAMED: usize = 6;

/// The results of one command, which any thread may add to.
pub(crate) struct Interim {
    known: Mutex<Known>,
    start: Instant,
    limit: Option<Duration>,
    style: Style,
    /// The file of `--html`.
    page: Option<PathBuf>,
}

struct Known {
    /// The algorithms without a report, in their order.
    open: Vec<Tally>,
    /// The objects of the others in `--json`, and their verdict.
    reports: Vec<Value>,
    verdict: Verdict,
    /// A line for each of them.
    finished: String,
}

struct Tally {
    algorithm: String,
    /// `None` until its conditions are derived.
    requirements: Option<Requirements>,
    conditions: Vec<(String, Answer)>,
}

#[derive(Clone, Copy, PartialEq)]
enum Answer {
    Valid,
    Counterexample,
    Unknown,
    Unfinished,
}

impl Interim {
    pub(crate) fn new(args: &args::Prove) -> Interim {
        let known = Known {
            open: vec![],
            reports: vec![],
            verdict: Verdict::Holds,
            finished: String::new(),
        };
        Interim {
            known: known.into(),
            start: now(),
            limit: args.time_limit,
            style: args.style(),
            page: args.html.clone(),
        }
    }

    /// `None` without a time limit.
    pub(crate) fn remaining(&self) -> Option<Duration> {
        self.limit.map(|limit| limit.saturating_sub(self.start.elapsed()))
    }

    /// Runs the command. At the time limit, the process prints what is known and exits.
    pub(crate) fn within_limit<T>(&self, command: impl FnOnce() -> T) -> T {
        match self.remaining() {
            Some(time) => unless_after(time, &|| self.exit(), command),
            None => command(),
        }
    }

    /// Runs the diagnosis of an algorithm. If that takes long, the answers are printed meanwhile.
    pub(crate) fn during_diagnosis<T>(&self, algorithm: &str, diagnosis: impl FnOnce() -> T) -> T {
        let is_shown = matches!(self.style, Style::Lines | Style::Brief);
        let text = self
            .lock()
            .tally(algorithm)
            .filter(|it| is_shown && !it.is_valid())
            .map(|it| it.text());
        match text {
            Some(text) => {
                unless_after(DELAY, &|| println!("{text}  looking for the cause"), diagnosis)
            }
            None => diagnosis(),
        }
    }

    /// Names an algorithm that is to be proved.
    pub(crate) fn expect(&self, algorithm: &str) {
        let tally = Tally { algorithm: algorithm.into(), requirements: None, conditions: vec![] };
        self.lock().open.push(tally);
    }

    /// `is_reused` tells for each condition whether an earlier run has found it valid.
    pub(crate) fn begin(
        &self,
        algorithm: &str,
        (problem, requirements): (&Problem, &Requirements),
        is_reused: &[bool],
    ) {
        if let Some(tally) = self.lock().tally(algorithm) {
            let answer =
                |is_reused: &bool| if *is_reused { Answer::Valid } else { Answer::Unfinished };
            let names = problem.conditions.iter().map(|condition| condition.name.clone());
            tally.conditions = names.zip(is_reused.iter().map(answer)).collect();
            tally.requirements = Some(requirements.clone());
        }
    }

    pub(crate) fn add(&self, algorithm: &str, proof: &Proof) {
        let mut known = self.lock();
        let conditions = known.tally(algorithm).into_iter().flat_map(|it| &mut it.conditions);
        for (_, answer) in conditions.filter(|(name, _)| *name == proof.name) {
            *answer = match proof.verdict {
                _ if proof.is_abandoned() => Answer::Unfinished,
                prove::Verdict::Proved(_) => Answer::Valid,
                prove::Verdict::Refuted(_) => Answer::Counterexample,
                prove::Verdict::Unknown(_) => Answer::Unknown,
            };
        }
    }

    /// The algorithm has its report, with this object for `--json`.
    pub(crate) fn finish(&self, algorithm: &str, verdict: Verdict, report: Option<&Value>) {
        let mut known = self.lock();
        if let Some(k) = known.open.iter().position(|tally| tally.algorithm == algorithm) {
            known.open.remove(k);
        }
        known.reports.extend(report.filter(|_| self.limit.is_some()).cloned());
        known.verdict = known.verdict.and(verdict);
        known.finished += &format!("{algorithm}: finished, {}\n", verdict.word());
    }

    fn lock(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn exit(&self) -> ! {
        let _output = stage::uninterrupted();
        let known = self.lock();
        let has_counterexample =
            known.open.iter().any(|it| it.names(Answer::Counterexample).count() > 0);
        let verdict = known.verdict.and(Verdict::Undecided).and(Verdict::of(!has_counterexample));

        let seconds = self.start.elapsed().as_secs_f64();
        if let Some(path) = &self.page {
            let mut page = ProofPage::default();
            let open = String::from_iter(known.open.iter().map(Tally::text));
            page.unfinished("Not proved: the time limit was reached", &(open + &known.finished));
            if let Err(error) = std::fs::write(path, page.text()) {
                eprintln!("error: {}: {error}; it was not written", path.display());
            }
        }

        if self.style == Style::Json {
            let unfinished = Vec::from_iter(known.open.iter().map(Tally::json));
            let fields = json!({ "algorithms": known.reports, "unfinished": unfinished });
            println!("{}", json(verdict, seconds, fields));
        } else {
            known.open.iter().for_each(|tally| print!("{}", tally.text()));
            println!(
                "next: raise --time-limit, or select conditions with --only\nNOT PROVED: the time \
                 limit was reached ({seconds:.2} s)"
            );
        }
        stage::exit(verdict)
    }
}

impl Known {
    fn tally(&mut self, algorithm: &str) -> Option<&mut Tally> {
        self.open.iter_mut().find(|tally| tally.algorithm == algorithm)
    }
}

impl Tally {
    fn names(&self, wanted: Answer) -> impl Iterator<Item = &str> {
        let matching = self.conditions.iter().filter(move |(_, answer)| *answer == wanted);
        matching.map(|(name, _)| name.as_str())
    }

    fn is_valid(&self) -> bool {
        self.names(Answer::Valid).count() == self.conditions.len()
    }

    /// The claims that rest only on valid conditions.
    fn valid_claims(&self) -> Vec<&str> {
        let outcome = |name: &str| {
            let (_, answer) = self.conditions.iter().find(|(known, _)| known == name)?;
            Some(if *answer == Answer::Valid { Outcome::Proved } else { Outcome::Unknown })
        };
        let judged = self.requirements.iter().flat_map(|all| all.judge(&outcome));
        let valid = judged.filter(|(_, status)| *status == Status::Proved);
        valid.map(|(requirement, _)| requirement.name.as_str()).collect()
    }

    fn text(&self) -> String {
        let algorithm = &self.algorithm;
        if self.requirements.is_none() {
            return format!("{algorithm}: no condition has been tried yet\n");
        }

        let valid = self.names(Answer::Valid).count();
        let mut text = format!(
            "{algorithm}: {valid} of {} conditions are valid so far\n",
            self.conditions.len()
        );
        let lists = [
            ("with a counterexample", self.names(Answer::Counterexample).collect()),
            ("unknown", self.names(Answer::Unknown).collect()),
            ("unfinished", self.names(Answer::Unfinished).collect()),
            ("all conditions are valid for", self.valid_claims()),
        ];
        for (label, names) in lists.into_iter().filter(|(_, names)| !names.is_empty()) {
            let (named, others) = names.split_at(names.len().min(MAX_NAMED));
            let more = if others.is_empty() {
                String::new()
            } else {
                format!(" and {} more", others.len())
            };
            text += &format!("  {label}: {}{more}\n", named.join(", "));
        }
        fitted(&text)
    }

    fn json(&self) -> Value {
        let names = |answer| Vec::from_iter(self.names(answer));
        json!({
            "algorithm": self.algorithm,
            "valid": names(Answer::Valid),
            "counterexample": names(Answer::Counterexample),
            "unknown": names(Answer::Unknown),
            "unfinished": names(Answer::Unfinished),
            "valid_claims": self.valid_claims(),
        })
    }
}

/// Runs `work`. If that takes longer than `time`, another thread calls `alarm`.
fn unless_after<T>(time: Duration, alarm: &(dyn Fn() + Sync), work: impl FnOnce() -> T) -> T {
    std::thread::scope(|scope| {
        let (_running, ended) = mpsc::channel::<()>();
        scope.spawn(move || {
            if ended.recv_timeout(time) == Err(RecvTimeoutError::Timeout) {
                alarm();
            }
        });
        work()
    })
}
