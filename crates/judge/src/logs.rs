//! Whether a run of the model explains what each process has logged.
//!
//! Example: a server logs that it has received a request for a vote, and then that it has sent its
//! vote. The model must be able to send that vote from some state that explains the earlier lines.
//!
//! `docs/reasons/judge.md` says why a failure is no false alarm, and a pass is a run of the model.

mod handlers;
mod order;
mod path;
mod records;
mod run;
mod scenario;
mod tracker;

use crate::lines::{File, Line, Malformed, Skipped};
use handlers::Handlers;
use heardof_conform::Part;
use heardof_core::Pid;
use heardof_core::machine::Machine;
use heardof_explorer::scenario::Subject;
use heardof_explorer::scenario::model::Model;
use order::Order;
use path::Path;
use records::{Action, Event, Logs};
use rustc_hash::FxHashSet;
use std::collections::BTreeMap;
use tracker::Tracker;
pub use tracker::{MAX_STATES, Rejection};

/// What the logs show.
#[derive(Debug)]
pub struct Report {
    /// The number of events of each process.
    pub events: Vec<usize>,
    /// How often each part was reported after `init`.
    pub compared: BTreeMap<Part, usize>,
    /// The lines without a record.
    pub skipped: Skipped,
    /// The events that receive a message from after the end of its sender's log, with that sender.
    pub unsent: Vec<(Line, Pid)>,
    /// The names of the properties that were evaluated.
    pub properties: Vec<String>,
    /// How many events are in the run on which they were evaluated.
    pub events_in_run: usize,
    /// The verdict.
    pub outcome: Outcome,
    /// The end of the run, as the text of a scenario, unless the logs pass.
    pub scenario: Option<String>,
}

/// The verdict on logs.
#[derive(Debug)]
pub enum Outcome {
    /// A run explains them, and has the properties.
    Explained,
    /// The first line of this process that the model does not explain, or that is too open to tell.
    Rejected(Pid, Line, Rejection),
    /// This line receives a message that its sender has not sent by then.
    NeverSent {
        /// The receiver.
        process: Pid,
        /// Its line.
        line: Line,
        /// The sender.
        sender: Pid,
    },
    /// This property is false in the run, once it has come to this line.
    Violated(String, Option<Line>),
    /// Each process fits the model by itself, but no common run was found from this line on.
    NoRun(Line),
}

/// What a judgement needs besides the files.
#[derive(Clone, Copy)]
pub struct Judge<'a> {
    model: &'a Model<'a>,
    subject: &'a Subject,
    recorder: &'a dyn Machine,
}

impl<'a> Judge<'a> {
    /// If the logs pass, `recorder` repeats the steps that explain them.
    pub fn new(model: &'a Model<'a>, subject: &'a Subject, recorder: &'a dyn Machine) -> Self {
        Judge { model, subject, recorder }
    }

    /// Reads and judges the logs. `progress` gets the number of events so far.
    ///
    /// # Errors
    /// If a record is malformed, or the model does not consist of handlers.
    pub fn judge(self, files: &[File], progress: &dyn Fn(usize)) -> Result<Report, Malformed> {
        handlers::check(self.model)?;
        let logs = records::read(self.model, files)?;
        let handlers = Handlers::new(self.model, &logs)?;
        let order = Order::of(&logs);

        let tracked = track(&handlers, &logs, &order, progress)?;
        let blamed = match (&tracked.outcome, &order.cycle) {
            (Some(Outcome::Rejected(p, ..)), _) => Some(*p),
            (_, Some(Outcome::NeverSent { process, .. })) => Some(*process),
            _ => None,
        };
        let run = run::execute(&handlers, &logs, &tracked.run, blamed)?;
        let outcome = match (tracked.outcome, &run.violated) {
            (Some(rejected @ Outcome::Rejected(..)), _) => rejected,
            (_, Some(name)) => Outcome::Violated(name.clone(), run.last_line),
            (outcome, None) => {
                let no_run = run.first_missing.map(Outcome::NoRun);
                order.cycle.or(outcome).or(no_run).unwrap_or(Outcome::Explained)
            }
        };

        let is_explained = matches!(outcome, Outcome::Explained);
        if is_explained {
            let recording = handlers.on(self.recorder);
            for (p, path) in Pid::all(logs.n()).zip(&tracked.whole) {
                run::repeat(&recording, &logs, p, path)?;
            }
        }

        Ok(Report {
            events: logs.processes.iter().map(|log| log.events.len()).collect(),
            compared: compared(&logs),
            unsent: order.unsent,
            properties: handlers.properties().map(|(_, spec)| spec.name.clone()).collect(),
            events_in_run: run.events,
            outcome,
            scenario: (!is_explained)
                .then(|| scenario::text(self.model, self.subject, &logs, &run)),
            skipped: logs.skipped,
        })
    }
}

/// The paths of all processes.
struct Tracked {
    /// Those that fit together. They may cover only the first events.
    run: Vec<Path>,
    /// Those that cover all events.
    whole: Vec<Path>,
    outcome: Option<Outcome>,
}

/// Gives each event to the tracker of its process, until one is rejected.
fn track(
    handlers: &Handlers<'_>,
    logs: &Logs,
    order: &Order,
    progress: &dyn Fn(usize),
) -> Result<Tracked, Malformed> {
    let start = |p| Tracker::new(handlers, p, &logs.processes[p.index()].input);
    let mut trackers = Pid::all(logs.n()).map(start).collect::<Result<Vec<_>, _>>()?;
    let settled = |trackers: &[Tracker<'_>]| trackers.iter().map(Tracker::settled).collect();

    let mut sent = FxHashSet::default();
    let mut run = None;
    let mut outcome = None;
    for (count, &(p, index)) in order.events.iter().enumerate() {
        progress(count);
        if count == order.grounded && run.is_none() {
            run = Some(settled(&trackers));
        }

        let event = &logs.processes[p.index()].events[index];
        let before = trackers[p.index()].possible();
        if let Err((line, rejection)) = trackers[p.index()].accept(index, event, &mut sent) {
            // The scenario ends with what the model does instead. It is harmless if that fails too.
            let unreported = Event { state: vec![], ..event.clone() };
            _ = trackers[p.index()].accept(index, &unreported, &mut sent);
            if !trackers[p.index()].is_in_run() {
                trackers[p.index()].replace(before);
            }
            outcome = Some(Outcome::Rejected(p, line, rejection));
            break;
        }

        if run.is_none() && !trackers[p.index()].is_in_run() {
            let after = trackers[p.index()].replace(before);
            run = Some(settled(&trackers));
            trackers[p.index()].replace(after);
            outcome = Some(Outcome::NoRun(event.line));
        }
    }

    let run = run.unwrap_or_else(|| settled(&trackers));
    Ok(Tracked { run, whole: settled(&trackers), outcome })
}

fn compared(logs: &Logs) -> BTreeMap<Part, usize> {
    let events = logs.processes.iter().flat_map(|log| &log.events);
    let mut counts = BTreeMap::new();

    for event in events.filter(|event| !matches!(event.action, Action::Init)) {
        let mut parts = Vec::from_iter(event.state.iter().map(|(field, _)| Part::Field(*field)));
        if let Action::Send(messages) = &event.action {
            let readings = messages.iter().flat_map(|message| &message.readings);
            parts.extend(readings.map(|(place, _)| Part::Messages(*place)));
        }
        parts.into_iter().for_each(|part| *counts.entry(part).or_default() += 1);
    }
    counts
}
