//! `run` of a long-lived algorithm: a request for each line of standard input, and a line of
//! standard output for each output.
//!
//! For Raft, the line `7` leads to
//! `{"event":"output","field":"applied","value":{"term":0,"command":7},"round":4,"index":0}`.

use super::lines::{self, Line};
use super::{Process, end_event, say};
use crate::json_values::{Reader, to_json};
use crate::{Failure, Verdict};
use heardof_core::Datum;
use heardof_core::ir::Algorithm;
use heardof_core::ir::lifetime::reads_requests;
use heardof_net::{Application, Ending, Event, Report, Session, Waker};
use heardof_node::LongLived;
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::sync::mpsc::Receiver;

/// Standard input and output as the application of a process.
struct Terminal<'a> {
    algorithm: &'a Algorithm,
    n: usize,
    /// Whether all events are printed as JSON, and not only outputs.
    is_json: bool,
    banner: Option<String>,
    /// `None` if the algorithm reads no requests.
    lines: Option<Receiver<Line>>,
    /// The line of the request that is on offer.
    offered: u64,
    rejected: u64,
    /// The assumed predicates that were reported as violated.
    broken: Vec<&'static str>,
    unwritten: String,
}

pub(super) fn run(
    Process { entry, args, cluster, input, options, banner }: Process<'_>,
) -> Result<Verdict, Failure> {
    let (algorithm, n) = (entry.machine.algorithm(), cluster.n());
    let settings = LongLived::of(algorithm);
    let mut session =
        Session::new(options, if args.no_rest { settings.without_rest() } else { settings });
    session.rounds = args.rounds.map(|rounds| rounds as u64);
    let mut terminal = Terminal {
        algorithm,
        n,
        is_json: args.json,
        banner,
        lines: None,
        offered: 0,
        rejected: 0,
        broken: vec![],
        unwritten: String::new(),
    };
    let outcome =
        entry.typed.run_long_lived(&cluster, args.id, &input, &session, &mut terminal)?.outcome;
    if args.json {
        let mut event = end_event(&outcome);
        if outcome.ending == Ending::TimeLimit
            && session.rounds.is_some_and(|limit| outcome.rounds >= limit)
        {
            event["ending"] = "RoundLimit".into();
        }
        println!("{event}");
    }
    match (outcome.ending, terminal.rejected) {
        (Ending::Stopped(_), _) => Ok(Verdict::Violated),
        _ if !terminal.broken.is_empty() => Ok(Verdict::Violated),
        (_, 0) => Ok(Verdict::Holds),
        (_, count) => {
            Err(Failure::usage(format!("standard input: lines that were not requests: {count}")))
        }
    }
}

impl Terminal<'_> {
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
        say(event, self.is_json);
    }
}

impl Application for Terminal<'_> {
    fn begin(&mut self, waker: Waker) {
        self.lines = reads_requests(self.algorithm)
            .then(|| lines::spawn(self.algorithm.request.clone(), Reader { n: self.n }, waker));
    }

    fn request(&mut self) -> Option<Datum> {
        // Input without a single request must not keep the process from its rounds.
        for _ in 0..=lines::READ_AHEAD {
            let Line { number, request } = self.lines.as_ref()?.try_recv().ok()?;
            self.offered = number;
            match request {
                Ok(request) => return Some(request),
                Err(why) => self.reject(&why),
            }
        }
        None
    }

    fn report(&mut self, report: Report<'_>) {
        match report {
            Report::Event(event) => self.event(event),
            Report::Read { round } if self.is_json => {
                self.print(&json!({ "event": "read", "line": self.offered, "round": round }))
            }
            Report::Rejected => self.reject(&format!(
                "the algorithm's type of requests has no such {}",
                self.algorithm.request
            )),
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
