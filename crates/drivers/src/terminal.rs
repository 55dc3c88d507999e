//! Connects a running process to standard input and output.
//!
//! For Raft, the line `7` leads to
//! `{"event":"output","field":"applied","value":{"term":0,"command":7},"round":4,"index":0}`.

mod lines;

use crate::json_values::{Reader, to_json};
use heardof_core::history::Object;
use heardof_core::ir::Algorithm;
use heardof_core::ir::inflow::Inflow;
use heardof_core::ir::size_limits::SizeLimits;
use heardof_core::trace::Record;
use heardof_core::typed::Typed;
use heardof_core::{Datum, Sort};
use heardof_net::{Application, Event, Report, Waker};
use heardof_node::{Notice, Output};
use lines::Line;
use serde_json::{Value, json};
use std::collections::VecDeque;
use std::fmt::Write as _;
use std::sync::mpsc::Receiver;

/// Standard input and output as the application of a process.
pub struct Terminal<'a> {
    algorithm: &'a Algorithm,
    reads_requests: bool,
    limits: SizeLimits,
    n: usize,
    /// Whether all events are printed as JSON, and not only outputs.
    is_json: bool,
    banner: Option<String>,
    /// `None` if the algorithm reads no requests.
    lines: Option<Receiver<Line>>,
    /// The line that was taken last, and those of the requests that are unread or unanswered.
    offered: u64,
    unread: VecDeque<u64>,
    unanswered: VecDeque<u64>,
    /// `None` unless the algorithm is `Linearizable`.
    answer_sort: Option<Sort>,
    rejected: u64,
    /// The assumed predicates that were reported as violated.
    broken: Vec<&'static str>,
    unwritten: String,
}

impl<'a> Terminal<'a> {
    /// The application of one of `n` processes. It prints `banner` before the first event.
    pub fn new(
        typed: &'a Typed,
        limits: SizeLimits,
        n: usize,
        is_json: bool,
        banner: Option<String>,
    ) -> Self {
        Terminal {
            algorithm: &typed.source,
            reads_requests: typed.reads_requests(),
            limits,
            n,
            is_json,
            banner,
            lines: None,
            offered: 0,
            unread: VecDeque::new(),
            unanswered: VecDeque::new(),
            answer_sort: Object::of(typed)
                .ok()
                .flatten()
                .map(|object| object.answer_sort().clone()),
            rejected: 0,
            broken: vec![],
            unwritten: String::new(),
        }
    }

    /// The number of input lines that were not requests, or were beyond the limits.
    pub fn rejected_lines(&self) -> u64 {
        self.rejected
    }

    /// Whether a round has violated an assumed predicate.
    pub fn has_broken_predicate(&self) -> bool {
        !self.broken.is_empty()
    }

    fn print(&mut self, event: &Value) {
        let _ = writeln!(self.unwritten, "{event}");
    }

    fn reject(&mut self, why: &str) {
        self.rejected += 1;
        eprintln!("error: standard input, line {}: {why}", self.offered);
        if self.is_json {
            self.print(&json!({ "event": "rejected", "line": self.offered, "why": why }));
        }
    }

    fn event(&mut self, event: &Event<'_>) {
        match event {
            Event::Broken { predicate, .. } if self.broken.contains(predicate) => return,
            Event::Broken { predicate, .. } => self.broken.push(predicate),
            _ => {}
        }
        self.flush();
        self.banner
            .take_if(|_| !matches!(event, Event::Refused(_)))
            .inspect(|banner| eprintln!("{banner}"));
        print_event(event, self.is_json);
    }
}

impl Application for Terminal<'_> {
    fn begin(&mut self, waker: Waker) {
        self.lines = self
            .reads_requests
            .then(|| lines::spawn(self.algorithm.request.clone(), Reader { n: self.n }, waker));
    }

    fn request(&mut self) -> Option<Datum> {
        // Input without a single request must not keep the process from its rounds.
        for _ in 0..=lines::READ_AHEAD {
            let Line { number, request } = self.lines.as_ref()?.try_recv().ok()?;
            self.offered = number;
            match request {
                Ok(request) if let Err(why) = self.limits.check(Inflow::Request, &request) => {
                    self.reject(&why.to_string());
                }
                Ok(request) => {
                    self.unread.push_back(number);
                    self.unanswered.extend(self.answer_sort.as_ref().map(|_| number));
                    return Some(request);
                }
                Err(why) => self.reject(&why),
            }
        }
        None
    }

    fn max_unread(&self) -> usize {
        lines::READ_AHEAD
    }

    fn report(&mut self, report: Report<'_>) {
        match report {
            Report::Event(event) => self.event(event),
            Report::Notice(notice) if self.is_json => {
                self.print(&json!({ "event": notice.name(), "why": notice.to_string() }))
            }
            Report::Notice(notice) => eprintln!("{notice}"),
            Report::Read { round } => {
                let line = self.unread.pop_front();
                if self.is_json {
                    self.print(&json!({ "event": "read", "line": line, "round": round }));
                }
            }
            Report::Answer { value } => {
                let line = self.unanswered.pop_front();
                let value =
                    value.zip(self.answer_sort.as_ref()).map(|(value, sort)| to_json(value, sort));
                self.print(&match value {
                    Some(value) => json!({ "event": "answer", "line": line, "value": value }),
                    None => json!({ "event": "unknown", "line": line }),
                });
            }
            Report::Rejected => {
                self.unread.pop_back();
                self.unanswered.pop_back();
                let sort = &self.algorithm.request;
                self.reject(&format!("the algorithm's type of requests has no such {sort}"));
            }
            Report::Cleared { field } => self.print(&json!({ "event": "cleared", "field": field })),
            Report::Output { field, index, value, rounds } => {
                let sort = &self
                    .algorithm
                    .fields
                    .iter()
                    .find(|known| known.name == field)
                    .expect("an output is a field")
                    .sort;
                let value = to_json(value, index.and(sort.as_sequence()).unwrap_or(sort));
                let mut event = json!({ "event": "output", "field": field, "value": value, "round": rounds.checked_sub(1) });
                index.inspect(|index| event["index"] = json!(index));
                self.print(&event);
            }
            _ => {}
        }
    }

    fn flush(&mut self) {
        print!("{}", self.unwritten);
        self.unwritten.clear();
    }
}

/// Prints an event of the process. The caller passes only the first of the rounds that it enters.
pub fn print_event(event: &Event<'_>, as_json: bool) {
    let list = |outputs: &[(&'static str, Datum)]| -> Vec<_> {
        outputs.iter().map(|(f, v)| json!({ "field": f, "value": v.to_string() })).collect()
    };
    if as_json {
        let event = match event {
            Event::Output(Output::Entered { round }) => {
                json!({ "event": "entered", "round": round })
            }
            Event::Output(Output::Record(Record::Recovered(round))) => {
                json!({ "event": "recovered", "round": round })
            }
            Event::Output(Output::Changed { round, field, value }) => {
                json!({ "event": "output", "field": field, "value": value.to_string(), "round": round })
            }
            Event::Output(Output::Forwarded { from, outputs, .. }) => {
                json!({ "event": "forwarded", "from": from.index(), "outputs": list(outputs) })
            }
            Event::Output(Output::Alarm(alarm)) => return eprintln!("alarm: {alarm}"),
            Event::Output(_) => return,
            Event::Remembered(outputs) => {
                json!({ "event": "remembered", "outputs": list(outputs) })
            }
            Event::Refused(refused) => json!({ "event": "refused", "why": refused.to_string() }),
            Event::Broken { predicate, round } => {
                json!({ "event": "broken", "predicate": predicate, "round": round })
            }
            Event::DiskFull => json!({ "event": "disk_full" }),
            Event::DiskHasRoom => json!({ "event": "disk_has_room" }),
        };
        return println!("{event}");
    }
    match event {
        Event::Output(Output::Record(Record::Recovered(round))) => {
            eprintln!("recovered in round {round}")
        }
        Event::Output(Output::Changed { round, field, value }) => {
            println!("{field} = {value} in round {round}")
        }
        Event::Output(Output::Forwarded { from, outputs, .. }) => {
            outputs.iter().for_each(|(f, v)| println!("{f} = {v}, sent by {from}"))
        }
        Event::Output(Output::Alarm(alarm)) => eprintln!("alarm: {alarm}"),
        Event::Output(_) => {}
        Event::Remembered(outputs) => {
            outputs.iter().for_each(|(f, v)| println!("{f} = {v}, as before the crash"))
        }
        Event::Refused(refused) => eprintln!("{refused}"),
        Event::Broken { predicate, round } => {
            eprintln!(
                "alarm: round {round} did not satisfy `{predicate}`, which is assumed of the \
                 network: the guarantees are void"
            )
        }
        Event::DiskFull => {
            eprintln!("{}", Notice::DiskFull)
        }
        Event::DiskHasRoom => eprintln!("{}", Notice::DiskHasRoom),
    }
}
