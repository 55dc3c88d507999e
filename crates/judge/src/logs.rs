//! Whether a run of the model explains what each process has logged.
//!
//! Example: a server logs that it has received a request for a vote, and then that it has sent its
//! vote. The model must be able to send that vote from some state that explains the earlier lines.
//!
//! `docs/reasons/judge.md` says why a failure is no false alarm, and a pass is a run of the model.

mod events;
mod handlers;
mod order;
mod path;
mod records;
mod run;
mod scenario;
mod streams;
mod tracker;

use crate::conform::Part;
use crate::gaps::{Gap, Gaps};
use crate::input::{File, Line, Malformed};
use events::Event;
use handlers::Handlers;
use heardof_core::machine::Machine;
use heardof_core::{Datum, Pid};
use heardof_explorer::scenario::Subject;
use heardof_explorer::scenario::model::Model;
use order::{NeverSent, Order};
use run::{Execution, Repetition};
use std::collections::BTreeSet;
use std::rc::Rc;
use streams::Survey;
pub use tracker::{MAX_STATES, Rejection};
use tracker::{Sent, Tracker};

/// What the logs show.
#[derive(Debug)]
pub struct Report {
    /// The number of events of each process.
    pub events: Vec<usize>,
    /// The parts that were reported after `init`.
    pub compared: BTreeSet<Part>,
    /// What the verdict does not cover.
    pub gaps: Gaps,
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
    /// `recorder` repeats the steps that explain the logs.
    pub fn new(model: &'a Model<'a>, subject: &'a Subject, recorder: &'a dyn Machine) -> Self {
        Judge { model, subject, recorder }
    }

    /// Reads and judges the logs. `progress` gets the number of events so far.
    ///
    /// # Errors
    /// If a record is malformed, or the model does not consist of handlers.
    pub fn judge(self, files: &[File], progress: &dyn Fn(usize)) -> Result<Report, Malformed> {
        handlers::check(self.model)?;
        heardof_core::program::keep_few_conversions();
        let survey = Survey::of(self.model, files)?;
        let inputs = &survey.system.inputs;
        let handlers = Handlers::new(self.model, &survey.system)?;
        let recording = handlers.on(self.recorder);
        let processes = || Pid::all(inputs.len());
        let first = processes().map(|p| recording.init(p, &inputs[p.index()]));
        let mut tracking = Tracking::new(&handlers, &recording, first.collect::<Result<_, _>>()?);

        let mut gaps = survey.gaps.clone();
        let streams = processes().map(|p| survey.stream(self.model, files, p));
        let mut order = Order::new(streams.collect())?;
        let rejected = tracking.follow(&mut order, &mut gaps, progress)?;
        let cycle = if rejected.is_none() { order.cycle()? } else { None };
        let blamed = match &rejected {
            Some(Outcome::Rejected(p, ..)) => Some(*p),
            _ => cycle.as_ref().map(|it| it.process),
        };

        tracking.close_run();
        let Tracking { execution, repetitions, no_run, .. } = tracking;
        let run = execution.finish(blamed)?;
        let never_sent =
            |NeverSent { process, line, sender }| Outcome::NeverSent { process, line, sender };
        let outcome = rejected
            .or_else(|| Some(Outcome::Violated(run.violated.clone()?, run.last_line)))
            .or(cycle.map(never_sent))
            .or(no_run.or(run.first_missing).map(Outcome::NoRun))
            .unwrap_or(Outcome::Explained);

        let is_explained = matches!(outcome, Outcome::Explained);
        if is_explained {
            repetitions.into_iter().try_for_each(Repetition::finish)?;
        }
        let scenario = || scenario::text(self.model, self.subject, &survey.system, &run);
        Ok(Report {
            scenario: (!is_explained).then(scenario),
            events: survey.events,
            compared: survey.compared,
            gaps,
            properties: handlers.properties().map(|(_, spec)| spec.name.clone()).collect(),
            events_in_run: run.events,
            outcome,
        })
    }
}

/// Gives each event to the tracker of its process, and the moves that become certain to the run.
struct Tracking<'a> {
    recording: &'a Handlers<'a>,
    trackers: Vec<Tracker<'a>>,
    sent: Sent,
    /// It may cover only the first events.
    execution: Execution<'a>,
    /// They cover all events.
    repetitions: Vec<Repetition>,
    /// The first event that fits its process, and no common run.
    no_run: Option<Line>,
}

impl<'a> Tracking<'a> {
    fn new(handlers: &'a Handlers<'a>, recording: &'a Handlers<'a>, first: Vec<Datum>) -> Self {
        let each = || Pid::all(first.len()).zip(first.iter().cloned());
        Tracking {
            recording,
            trackers: each().map(|(p, state)| Tracker::new(handlers, p, state)).collect(),
            sent: Sent::default(),
            repetitions: each().map(|(p, state)| Repetition::new(p, state)).collect(),
            execution: Execution::new(handlers, first),
            no_run: None,
        }
    }

    /// Takes the events until one is rejected.
    fn follow(
        &mut self,
        order: &mut Order<'_>,
        gaps: &mut Gaps,
        progress: &dyn Fn(usize),
    ) -> Result<Option<Outcome>, Malformed> {
        for p in Pid::all(self.trackers.len()).filter(|p| order.has_ended(*p)) {
            self.pass_on(p, true);
        }

        let mut count = 0;
        while let Some((p, event)) = order.next(gaps)? {
            progress(count);
            count += 1;
            // The run ends before the first message that is only assumed.
            if gaps.count(Gap::Unsent) > 0 {
                self.close_run();
            }

            if let Err((line, rejection)) = self.accept(p, &Rc::new(event), gaps) {
                return Ok(Some(Outcome::Rejected(p, line, rejection)));
            }
            self.pass_on(p, order.has_ended(p));
        }
        Ok(None)
    }

    fn accept(
        &mut self,
        p: Pid,
        event: &Rc<Event>,
        gaps: &mut Gaps,
    ) -> Result<(), (Line, Rejection)> {
        let tracker = &mut self.trackers[p.index()];
        let before = tracker.possible();
        let result = tracker.accept(event, &event.state, &mut self.sent, gaps);
        if result.is_err() {
            // The scenario ends with what the model does instead. It is harmless if that fails too.
            _ = tracker.accept(event, &[], &mut self.sent, &mut Gaps::default());
        }

        if self.execution.is_open(p) && !tracker.is_in_run() {
            let after = tracker.replace(before);
            self.close_run();
            self.trackers[p.index()].replace(after);
            self.no_run = Some(event.line);
        }
        result
    }

    /// Executes the moves of a process that have become certain.
    fn pass_on(&mut self, p: Pid, has_ended: bool) {
        let tracker = &mut self.trackers[p.index()];
        let moves = if has_ended { tracker.settled() } else { tracker.cut() };
        if has_ended || !moves.is_empty() {
            self.repetitions[p.index()].extend(self.recording, &moves);
            self.execution.extend(p, &moves, has_ended);
            self.execution.advance(None);
        }
    }

    /// Ends the run with the events so far.
    fn close_run(&mut self) {
        for (p, tracker) in Pid::all(self.trackers.len()).zip(&self.trackers) {
            if self.execution.is_open(p) {
                self.execution.extend(p, &tracker.settled(), true);
            }
        }
    }
}
