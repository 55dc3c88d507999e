//! The format `events 1`: the JSON of `conform`, with a call and its answer in one record.
//!
//! Example: `{"op":"update","mailbox":{"0":"Ping"},"state":{"seen":1},"messages":{"0":"Pong"}}` is
//! two events, an update and a send.

use crate::lines::{File, Line, Malformed, Problem, Record, Skipped, json};
use heardof_conform::Part;
use heardof_core::{Datum, Pid, Sort};
use heardof_drivers::json_values::Reader;
use heardof_explorer::scenario::model::Model;
use serde_json::Value;

const VERSION: u64 = 1;
/// What marks a line as a record.
const OP: &str = "\"op\"";
/// The most processes. A run executes every one of them in every round.
const MAX_PROCESSES: usize = 64;

/// The keys that any record may have. `judge` ignores those after `messages`.
const KEYS: [&str; 12] = [
    "op",
    "id",
    "state",
    "messages",
    "number",
    "phase",
    "coordinator",
    "time",
    "timestamp",
    "level",
    "target",
    "comment",
];

#[derive(Default)]
pub(super) struct Logs {
    pub(super) parameters: Option<Datum>,
    /// Empty until the first `init` has given their number.
    pub(super) processes: Vec<Log>,
    pub(super) skipped: Skipped,
}

#[derive(Clone, Default)]
pub(super) struct Log {
    /// `None` without an `init`.
    pub(super) input: Option<Datum>,
    pub(super) events: Vec<Event>,
}

#[derive(Clone)]
pub(super) struct Event {
    pub(super) line: Line,
    pub(super) action: Action,
    /// The reported fields after it, by index.
    pub(super) state: Vec<(usize, Datum)>,
}

#[derive(Clone)]
pub(super) enum Action {
    Init,
    Update(Update),
    /// Everything that the process sends between two other events.
    Send(Vec<Message>),
    Restart,
}

#[derive(Clone)]
pub(super) struct Update {
    /// The rounds of the phase that it may be.
    pub(super) places: Vec<usize>,
    pub(super) mailbox: Vec<Message>,
    pub(super) request: Option<Datum>,
    pub(super) coin: Option<bool>,
}

#[derive(Clone)]
pub(super) struct Message {
    pub(super) line: Line,
    /// Its sender in a mailbox, and otherwise its receiver.
    pub(super) peer: Pid,
    /// Its value in each round of the phase whose type it has. There is at least one.
    pub(super) readings: Vec<(usize, Datum)>,
}

impl Logs {
    pub(super) fn n(&self) -> usize {
        self.processes.len()
    }

    pub(super) fn event(&self, p: Pid, index: usize) -> &Event {
        &self.processes[p.index()].events[index]
    }
}

impl Event {
    /// The messages that it receives.
    pub(super) fn mailbox(&self) -> &[Message] {
        if let Action::Update(update) = &self.action { &update.mailbox } else { &[] }
    }
}

impl Message {
    pub(super) fn in_round(&self, place: usize) -> Option<&Datum> {
        self.readings.iter().find(|(own, _)| *own == place).map(|(_, value)| value)
    }
}

pub(super) fn read(model: &Model<'_>, files: &[File]) -> Result<Logs, Malformed> {
    let mut parser = Parser { model, logs: Logs::default(), current: None };
    for (index, file) in files.iter().enumerate() {
        parser.current = None;
        parser.read(file, index)?;
    }

    if parser.logs.processes.is_empty() {
        let help = "there is no record; a log begins with {\"op\":\"init\",\"id\":0,\"n\":3}, and a \
                    history with {\"process\":0,\"type\":\"invoke\",..}";
        return Err(Line { file: 0, number: 1 }.error(Problem::Sequence(help.into())));
    }
    Ok(parser.logs)
}

struct Parser<'a> {
    model: &'a Model<'a>,
    logs: Logs,
    /// The process of the last record of this file.
    current: Option<Pid>,
}

impl Parser<'_> {
    fn read(&mut self, file: &File, index: usize) -> Result<(), Malformed> {
        // It is an error unless the file ends with it, or a restart follows.
        let mut broken: Option<Malformed> = None;

        for (line, text) in file.lines(index) {
            let Some(record) = self.record(line, text) else { continue };
            let is_restart = record.as_ref().is_ok_and(|it| it["op"] == "restart");
            match broken.take() {
                Some(error) if is_restart => self.logs.skipped.cut_off.extend(error.line),
                Some(error) => return Err(error),
                None => {}
            }

            match record.and_then(|record| self.take(line, &record)) {
                Err(problem @ Problem::Syntax(_)) if !is_balanced(text) => {
                    broken = Some(line.error(problem));
                }
                result => result.map_err(|problem| line.error(problem))?,
            }
        }

        self.logs.skipped.cut_off.extend(broken.and_then(|error| error.line));
        Ok(())
    }

    /// `None` for a line about something else.
    fn record(&mut self, line: Line, text: &str) -> Option<Result<Record, Problem>> {
        let parsed = text.contains(OP).then(|| json(text, OP));
        let parsed = parsed.filter(|it| it.as_ref().map_or(true, |it| it.contains_key("op")));
        self.logs.skipped.others += usize::from(parsed.is_none());
        let Err(problem) = parsed.as_ref()? else { return parsed };

        // A process that restarts appends its record to the part of a line that the crash has left.
        let start = text.rfind("\"restart\"").and_then(|at| text[..at].rfind('{'));
        let appended = start.and_then(|start| json(&text[start..], OP).ok());
        let appended = appended.filter(|it| it.get("op").is_some_and(|op| op == "restart"));
        if appended.is_some() && matches!(problem, Problem::Syntax(_)) {
            self.logs.skipped.cut_off.push(line);
            return appended.map(Ok);
        }
        parsed
    }

    fn take(&mut self, line: Line, record: &Record) -> Result<(), Problem> {
        let op = record["op"].as_str().unwrap_or_default();
        let own: &[&str] = match op {
            "init" => &["version", "n", "parameters", "input"],
            "update" => &["round", "mailbox", "request", "coin"],
            "send" => &["round"],
            "restart" => &[],
            _ => return Err(Problem::key("op", "init, update, send or restart")),
        };
        // A misspelt key would never be compared.
        let known = || own.iter().chain(&KEYS).copied();
        if let Some(key) = record.keys().find(|key| known().all(|it| it != *key)) {
            return Err(Problem::key(
                key,
                format!("one of {}", Vec::from_iter(known()).join(", ")),
            ));
        }

        if op == "init" {
            self.set_up(record)?;
        }
        let p = self.process(record)?;
        let state = self.state(record)?;
        let action = match op {
            "init" => Some(Action::Init),
            "update" => Some(Action::Update(self.update(line, record)?)),
            "restart" => Some(Action::Restart),
            _ if state.is_empty() => None,
            _ => return Err(Problem::key("state", "it in the record of an update, not of a send")),
        };

        let places = if op == "send" { self.places(record)? } else { self.places(&Record::new())? };
        let messages = self.messages(line, "messages", record, &places)?;
        let events = &mut self.logs.processes[p.index()].events;
        events.extend(action.map(|action| Event { line, action, state }));
        match events.last_mut().map(|event| &mut event.action) {
            Some(Action::Send(earlier)) => earlier.extend(messages),
            _ if messages.is_empty() => {}
            _ => events.push(Event { line, action: Action::Send(messages), state: vec![] }),
        }
        Ok(())
    }

    /// Takes the system and the input from an `init`.
    fn set_up(&mut self, record: &Record) -> Result<(), Problem> {
        if record.get("version").is_some_and(|version| *version != VERSION) {
            return Err(Problem::key(
                "version",
                format!("{VERSION}; a later one needs a later release"),
            ));
        }
        let n = record.get("n").and_then(Value::as_u64).and_then(|n| usize::try_from(n).ok());
        let n = n.filter(|n| (1..=MAX_PROCESSES).contains(n));
        let expected = format!("the number of processes, from 1 to {MAX_PROCESSES}");
        let n = n.ok_or_else(|| Problem::key("n", expected))?;

        if self.logs.processes.is_empty() {
            self.logs.processes = vec![Log::default(); n];
        }
        if n != self.logs.n() {
            return Err(Problem::key("n", format!("{}, as in the first `init`", self.logs.n())));
        }
        let algorithm = self.model.algorithm();
        let parameters =
            self.value("parameters", record.get("parameters"), &algorithm.parameters)?;
        if *self.logs.parameters.get_or_insert_with(|| parameters.clone()) != parameters {
            return Err(Problem::key("parameters", "those of the first `init`"));
        }

        let p = self.pid("id", record.get("id"))?;
        let input = self.value("input", record.get("input"), &algorithm.input)?;
        if self.logs.processes[p.index()].input.replace(input).is_some() {
            let help = "log {\"op\":\"restart\"} when a process starts again";
            return Err(Problem::Sequence(format!("{p} has a second `init`; {help}")));
        }
        Ok(())
    }

    /// The process of a record: its `id`, or else that of the record before it.
    fn process(&mut self, record: &Record) -> Result<Pid, Problem> {
        if record.contains_key("id") && self.logs.n() > 0 {
            self.current = Some(self.pid("id", record.get("id"))?);
        }
        let started = self.current.filter(|p| self.logs.processes[p.index()].input.is_some());
        started
            .ok_or_else(|| Problem::Sequence("the log of a process must begin with `init`".into()))
    }

    fn state(&self, record: &Record) -> Result<Vec<(usize, Datum)>, Problem> {
        let Some(state) = record.get("state") else { return Ok(vec![]) };
        let state =
            state.as_object().ok_or_else(|| Problem::key("state", "an object of fields"))?;

        let algorithm = self.model.algorithm();
        let fields = Part::all(algorithm).filter_map(|part| match part {
            Part::Field(k) => Some((k, &algorithm.fields[k])),
            _ => None,
        });
        let fields = Vec::from_iter(fields);
        let read = |(name, value): (&String, &Value)| {
            let (k, field) = fields.iter().find(|(_, it)| it.name == name).ok_or_else(|| {
                let names = Vec::from_iter(fields.iter().map(|(_, field)| field.name));
                Problem::key(name, format!("one of the fields {}", names.join(", ")))
            })?;
            Ok((*k, self.value(name, Some(value), &field.sort)?))
        };
        state.iter().map(read).collect()
    }

    fn update(&self, line: Line, record: &Record) -> Result<Update, Problem> {
        let request = Sort::Option(Box::new(self.model.algorithm().request.clone()));
        let request = match self.value("request", record.get("request"), &request)? {
            Datum::Option(request) => request.as_deref().cloned(),
            _ => None,
        };
        let coin = record.get("coin").map(|coin| self.value("coin", Some(coin), &Sort::Bool));
        let coin = coin.transpose()?.map(|coin| coin == Datum::Bool(true));

        let mut places = self.places(record)?;
        places.retain(|place| request.is_none() || self.model.reads_request(*place));
        if places.is_empty() {
            return Err(Problem::key("request", "none, because the round reads none"));
        }

        let mailbox = self.messages(line, "mailbox", record, &places)?;
        places.retain(|place| mailbox.iter().all(|message| message.in_round(*place).is_some()));
        if places.is_empty() {
            return Err(Problem::key("mailbox", "the messages of one round"));
        }
        Ok(Update { places, mailbox, request, coin })
    }

    /// The rounds of the phase that have the name in a record, or all.
    fn places(&self, record: &Record) -> Result<Vec<usize>, Problem> {
        let names = Vec::from_iter(self.model.algorithm().rounds.iter().map(|it| it.name.as_str()));
        let fits = |place: &usize| record.get("round").is_none_or(|name| name == names[*place]);
        let places = Vec::from_iter((0..names.len()).filter(fits));
        if places.is_empty() {
            return Err(Problem::key("round", names.join(", ")));
        }
        Ok(places)
    }

    /// The messages under `key`, by peer, as values of these rounds.
    fn messages(
        &self,
        line: Line,
        key: &str,
        record: &Record,
        places: &[usize],
    ) -> Result<Vec<Message>, Problem> {
        let Some(messages) = record.get(key) else { return Ok(vec![]) };
        let messages = messages.as_object();
        let messages =
            messages.ok_or_else(|| Problem::key(key, "an object with a key for each process"))?;

        let read = |(peer, value): (&String, &Value)| {
            let peer = peer.parse::<u64>().map_or_else(|_| Value::from(&**peer), Value::from);
            let peer = self.pid(key, Some(&peer))?;
            let in_round =
                |place: usize| self.value(key, Some(value), &self.model.round(place).message);

            let readings = places.iter().filter_map(|place| Some((*place, in_round(*place).ok()?)));
            let readings = Vec::from_iter(readings);
            if readings.is_empty() {
                // A round without messages has the least helpful error.
                let typical =
                    places.iter().max_by_key(|k| self.model.round(**k).message != Sort::Unit);
                in_round(*typical.expect("a record has some round"))?;
            }
            Ok(Message { line, peer, readings })
        };
        messages.iter().map(read).collect()
    }

    fn pid(&self, key: &str, value: Option<&Value>) -> Result<Pid, Problem> {
        match self.value(key, value, &Sort::Pid)? {
            Datum::Pid(p) => Ok(p),
            _ => unreachable!("the reader returns a value of its sort"),
        }
    }

    /// A missing value is `null`.
    fn value(&self, key: &str, value: Option<&Value>, sort: &Sort) -> Result<Datum, Problem> {
        let reader = Reader { n: self.logs.n() };
        let read = reader.read(value.unwrap_or(&Value::Null), sort);
        read.map_err(|unfit| Problem::Value(key.into(), unfit))
    }
}

/// Whether a line closes each brace that it opens. One that is cut off does not.
fn is_balanced(text: &str) -> bool {
    text.matches('{').count() <= text.matches('}').count()
}
