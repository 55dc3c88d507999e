//! Reads the logs twice: a survey checks each record and keeps none, and then each process gets its
//! events one by one.
//!
//! Example: if two processes share a file, each has its own position in it.

use super::events::{Action, Event};
use super::records::{Entry, Parser, System};
use crate::conform::Part;
use crate::gaps::{Gap, Gaps};
use crate::input::{File, Line, Malformed, Problem};
use crate::records::Records;
use heardof_core::Pid;
use heardof_explorer::scenario::model::Model;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// What the files contain.
pub(super) struct Survey {
    pub(super) system: System,
    /// By process: the number of its events, and the files that have them.
    pub(super) events: Vec<usize>,
    files: Vec<BTreeSet<usize>>,
    /// The parts that are reported after `init`.
    pub(super) compared: BTreeSet<Part>,
    pub(super) gaps: Gaps,
}

impl Survey {
    pub(super) fn of(model: &Model<'_>, files: &[File]) -> Result<Survey, Malformed> {
        let mut system = System::default();
        let mut gaps = Gaps::default();
        let mut compared = BTreeSet::new();
        // The events, whether the last one is a send, and the files.
        let mut logs: BTreeMap<Pid, (usize, bool, BTreeSet<usize>)> = BTreeMap::new();

        for index in 0..files.len() {
            let mut records = Records::<Entry>::new(files, index)?;
            let mut current = None;
            while let Some((line, entry)) = records.next(&mut gaps)? {
                let read = system.admit(model, &entry).and_then(|()| {
                    let parser = Parser { model, system: &system };
                    let p = parser.process(&entry, &mut current)?;
                    Ok((p, parser.events(line, p, &entry)?))
                });
                let (p, events) = read.map_err(|problem| line.error(problem))?;

                let (count, was_send, files) = logs.entry(p).or_default();
                files.insert(index);
                for event in &events {
                    let is_send = matches!(event.action, Action::Send(_));
                    *count += usize::from(!(std::mem::replace(was_send, is_send) && is_send));
                    compared.extend(parts(event));
                }
            }
        }

        if system.n() == 0 {
            let help = "there is no record; a log begins with {\"op\":\"init\",\"id\":0,\"n\":3}, and a \
                        history with {\"process\":0,\"type\":\"invoke\",..}";
            return Err(Line::first(0).error(Problem::Sequence(help.into())));
        }
        (logs.len()..system.n()).for_each(|_| gaps.add(Gap::NoLog, None));
        let each = Pid::all(system.n()).map(|p| logs.remove(&p).unwrap_or_default());
        let (events, files) = each.map(|(count, _, files)| (count, files)).unzip();
        Ok(Survey { system, events, files, compared, gaps })
    }

    pub(super) fn stream<'a>(
        &'a self,
        model: &'a Model<'a>,
        files: &'a [File],
        p: Pid,
    ) -> Stream<'a> {
        Stream {
            parser: Parser { model, system: &self.system },
            p,
            files,
            unread: self.files[p.index()].clone(),
            open: None,
            ready: VecDeque::new(),
        }
    }
}

fn parts(event: &Event) -> impl Iterator<Item = Part> {
    let fields = event.state.iter().filter(|_| !matches!(event.action, Action::Init));
    let readings = event.outbox().iter().flat_map(|message| &message.readings);
    fields.map(|(field, _)| Part::Field(*field)).chain(readings.map(|it| Part::Messages(it.place)))
}

/// The events of one process.
pub(super) struct Stream<'a> {
    parser: Parser<'a>,
    p: Pid,
    files: &'a [File],
    unread: BTreeSet<usize>,
    /// A file, and the process of its last record.
    open: Option<(Records<'a, Entry>, Option<Pid>)>,
    ready: VecDeque<Event>,
}

impl Stream<'_> {
    /// Sends that follow each other are one event.
    pub(super) fn next(&mut self) -> Result<Option<Event>, Malformed> {
        self.fill()?;
        let Some(mut event) = self.ready.pop_front() else { return Ok(None) };
        if let Action::Send(messages) = &mut event.action {
            while let Some(Event { action: Action::Send(more), .. }) = self.fill()? {
                messages.append(more);
                self.ready.pop_front();
            }
        }
        Ok(Some(event))
    }

    /// Reads up to the next event.
    fn fill(&mut self) -> Result<Option<&mut Event>, Malformed> {
        while self.ready.is_empty() {
            let Some((records, current)) = &mut self.open else {
                let Some(index) = self.unread.pop_first() else { break };
                self.open = Some((Records::new(self.files, index)?, None));
                continue;
            };
            // The survey has noted the gaps.
            let Some((line, entry)) = records.next(&mut Gaps::default())? else {
                self.open = None;
                continue;
            };

            let at = |problem| line.error(problem);
            if self.parser.process(&entry, current).map_err(at)? == self.p {
                self.ready.extend(self.parser.events(line, self.p, &entry).map_err(at)?);
            }
        }
        Ok(self.ready.front_mut())
    }
}
