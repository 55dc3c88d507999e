//! The clients of a local cluster that runs a `Linearizable` algorithm, and the pauses that test it.
//!
//! Example: p2 is stopped while the others answer six calls. It finds its next request when it
//! resumes, many rounds behind them.

use heardof_core::history::Object;
use heardof_core::{Datum, Pid};
use heardof_drivers::json_values::Reader;
use heardof_sim::{ClientHistory, Judgement};
use serde_json::Value;
use std::process::Child;
use std::sync::Arc;
use std::time::Duration;

/// So many answers lie between the end of a pause and the next one.
const ANSWERS_BETWEEN_PAUSES: u64 = 40;
/// A pause ends after so many answers of the others, or after so many round time-outs.
const ANSWERS_IN_PAUSE: u64 = 6;
const TIMEOUTS_IN_PAUSE: u32 = 10;

pub(crate) struct Clients {
    object: Arc<Object>,
    history: ClientHistory,
    /// For each process: the call of each line that it has got in this life.
    lines: Vec<Vec<usize>>,
    /// The answers since a pause has begun or ended.
    recent_answers: u64,
    paused: Option<usize>,
    pauses: u64,
    /// A line that is no answer to a call.
    malformed: Option<String>,
}

impl Clients {
    pub(crate) fn new(object: Arc<Object>, n: usize) -> Clients {
        Clients {
            object,
            history: ClientHistory::default(),
            lines: vec![vec![]; n],
            recent_answers: 0,
            paused: None,
            pauses: 0,
            malformed: None,
        }
    }

    /// A process starts. The calls of its last life stay open for ever.
    pub(crate) fn begin(&mut self, id: usize) {
        self.lines[id].clear();
        self.paused.take_if(|paused| *paused == id);
    }

    /// Before a process gets a line.
    pub(crate) fn call(&mut self, id: usize, operation: Datum) {
        self.lines[id].push(self.history.call(Pid::new(id), operation));
    }

    /// Takes a line of a process. Returns whether it ends a call.
    pub(crate) fn hear(&mut self, id: usize, line: &str) -> bool {
        let event = serde_json::from_str::<Value>(line).unwrap_or_default();
        if event["event"] != "answer" {
            return event["event"] == "unknown";
        }

        let index = event["line"].as_u64().and_then(|number| number.checked_sub(1));
        let call = index.and_then(|index| self.lines[id].get(index as usize));
        let answer =
            Reader { n: self.lines.len() }.read(&event["value"], self.object.answer_sort());
        match call.zip(answer.ok()) {
            Some((call, answer)) => self.history.answer(*call, answer),
            None => self.malformed = Some(format!("p{id} answered no call with {line}")),
        }
        self.recent_answers += 1;
        true
    }

    /// Stops a process if a pause is due, and returns the longest time until its next request.
    pub(crate) fn pause(
        &mut self,
        id: usize,
        child: &Child,
        round_timeout: Duration,
    ) -> Option<Duration> {
        let is_due = self.paused.is_none() && self.recent_answers >= ANSWERS_BETWEEN_PAUSES;
        if !is_due || !signal(child, Order::Stop) {
            return None;
        }

        self.paused = Some(id);
        self.pauses += 1;
        self.recent_answers = 0;
        Some(round_timeout.saturating_mul(TIMEOUTS_IN_PAUSE))
    }

    /// The paused process, once it has missed enough.
    pub(crate) fn overtaken(&self) -> Option<usize> {
        self.paused.filter(|_| self.recent_answers >= ANSWERS_IN_PAUSE)
    }

    /// Lets a process go on, if it is paused.
    pub(crate) fn resume(&mut self, id: usize, child: Option<&Child>) {
        if self.paused.take_if(|paused| *paused == id).is_some() {
            child.inspect(|child| _ = signal(child, Order::Continue));
            self.recent_answers = 0;
        }
    }

    /// The judgement, and the number of pauses.
    pub(crate) fn judge(self) -> (Judgement, u64) {
        let mut judgement = self.history.judge(&self.object);
        judgement.violation = self.malformed.or(judgement.violation);
        (judgement, self.pauses)
    }
}

enum Order {
    Stop,
    Continue,
}

/// Returns whether the signal was sent. Nobody has waited for `child`, so its id is still its own.
#[cfg(unix)]
fn signal(child: &Child, order: Order) -> bool {
    use rustix::process::{Pid, Signal, kill_process};
    let signal = match order {
        Order::Stop => Signal::STOP,
        Order::Continue => Signal::CONT,
    };
    kill_process(Pid::from_child(child), signal).is_ok()
}

#[cfg(not(unix))]
fn signal(_: &Child, _: Order) -> bool {
    false
}
