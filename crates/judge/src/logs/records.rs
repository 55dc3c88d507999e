//! The format `events 1`: the JSON of `conform`, with a call and its answer in one record.
//!
//! Example: `{"op":"update","mailbox":{"0":"Ping"},"state":{"seen":1},"messages":{"0":"Pong"}}` is
//! two events, an update and a send.

use super::events::{Action, Event, Message, MessageId, Reading, Update};
use crate::conform::Part;
use crate::input::{Line, Problem};
use crate::records::{Likeness, Object, Record};
use crate::repeated::repeated_key;
use heardof_core::{Datum, Pid, Sort};
use heardof_drivers::json_values::Reader;
use heardof_explorer::scenario::model::Model;
use serde_json::Value;

const VERSION: u64 = 1;
const OPS: [&str; 4] = ["init", "update", "send", "restart"];
/// The most processes. A run executes every one of them in every round.
const MAX_PROCESSES: usize = 64;

/// The keys that any record may have.
const KEYS: [&str; 4] = ["op", "id", "state", "messages"];
/// Those that `judge` ignores: of `conform`, and of loggers.
const IGNORED: &str = "number phase coordinator time timestamp level target comment message span \
                       spans filename line_number threadName threadId";

/// A record of a log.
pub(super) struct Entry(Object);

impl Record for Entry {
    const HAS_EDN: bool = false;

    fn likeness(object: &Object, is_nested: bool) -> Likeness {
        let is_op = |value: &Value| OPS.iter().any(|op| value == op);
        let has = |key: &str| object.contains_key(key);
        match object.get("op") {
            Some(op) if is_op(op) || !is_nested => Likeness::Record,
            _ if has("mailbox") => Likeness::Suspect,
            _ if !has("op") && !object.values().any(is_op) => Likeness::Other,
            _ if object.len() == 1 && !has("op") && !has("message") => Likeness::Suspect,
            _ if ["id", "state", "messages", "request", "round"].into_iter().any(has) => {
                Likeness::Suspect
            }
            _ => Likeness::Other,
        }
    }

    fn likeness_of_text(text: &str) -> Likeness {
        let marks = ["\"mailbox\":", "\"messages\":", "\"state\":", "\"update\"", "\"restart\""];
        if text.contains("\"op\"") {
            Likeness::Record
        } else if marks.iter().any(|mark| text.contains(mark)) {
            Likeness::Suspect
        } else {
            Likeness::Other
        }
    }

    /// A logger whose fields cannot be objects has them as text.
    fn from_object(mut object: Object) -> Entry {
        for key in ["mailbox", "messages", "state"] {
            if let Some(text) = object.get(key).and_then(Value::as_str)
                && repeated_key(text).is_none()
                && let Ok(value) = serde_json::from_str(text)
            {
                object.insert(key.into(), value);
            }
        }
        Entry(object)
    }

    fn follows_crash(&self) -> bool {
        self.op() == "restart"
    }
}

impl Entry {
    fn op(&self) -> &str {
        self.0["op"].as_str().unwrap_or_default()
    }
}

/// What the `init` records say.
#[derive(Default)]
pub(super) struct System {
    pub(super) parameters: Option<Datum>,
    /// By process; `None` without an `init`. It is empty until the first one has given their number.
    pub(super) inputs: Vec<Option<Datum>>,
}

impl System {
    pub(super) fn n(&self) -> usize {
        self.inputs.len()
    }

    /// Checks the keys of a record, and takes what an `init` says.
    pub(super) fn admit(&mut self, model: &Model<'_>, entry: &Entry) -> Result<(), Problem> {
        let own: &[&str] = match entry.op() {
            "init" => &["version", "n", "parameters", "input"],
            "update" => &["round", "mailbox", "request", "coin"],
            "send" => &["round"],
            "restart" => &[],
            _ => return Err(Problem::key("op", "init, update, send or restart")),
        };

        // A misspelt key would never be compared.
        let known = || own.iter().chain(&KEYS).copied().chain(IGNORED.split(' '));
        if let Some(key) = entry.0.keys().find(|key| known().all(|it| it != *key)) {
            return Err(Problem::key(
                key,
                format!("one of {}", Vec::from_iter(known()).join(", ")),
            ));
        }
        if entry.op() == "init" { self.set_up(model, &entry.0) } else { Ok(()) }
    }

    fn set_up(&mut self, model: &Model<'_>, record: &Object) -> Result<(), Problem> {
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

        if self.inputs.is_empty() {
            self.inputs = vec![None; n];
        }
        if n != self.n() {
            return Err(Problem::key("n", format!("{}, as in the first `init`", self.n())));
        }
        let (parser, algorithm) = (Parser { model, system: self }, model.algorithm());
        let parameters = parser.field("parameters", record, &algorithm.parameters)?;
        let p = parser.pid("id", record.get("id"))?;
        let input = parser.field("input", record, &algorithm.input)?;

        if *self.parameters.get_or_insert_with(|| parameters.clone()) != parameters {
            return Err(Problem::key("parameters", "those of the first `init`"));
        }
        if self.inputs[p.index()].replace(input).is_some() {
            let help = "log {\"op\":\"restart\"} when a process starts again";
            return Err(Problem::Sequence(format!("{p} has a second `init`; {help}")));
        }
        Ok(())
    }
}

#[derive(Clone, Copy)]
pub(super) struct Parser<'a> {
    pub(super) model: &'a Model<'a>,
    pub(super) system: &'a System,
}

impl Parser<'_> {
    /// The process of a record: its `id`, or else the `current` one of its file.
    pub(super) fn process(&self, entry: &Entry, current: &mut Option<Pid>) -> Result<Pid, Problem> {
        if entry.0.contains_key("id") && self.system.n() > 0 {
            *current = Some(self.pid("id", entry.0.get("id"))?);
        }
        let started = current.filter(|p| self.system.inputs[p.index()].is_some());
        started
            .ok_or_else(|| Problem::Sequence("the log of a process must begin with `init`".into()))
    }

    /// The events of a record that was admitted: its step, and then its messages.
    pub(super) fn events(&self, line: Line, p: Pid, entry: &Entry) -> Result<Vec<Event>, Problem> {
        let record = &entry.0;
        let state = self.state(record)?;
        let action = match entry.op() {
            "init" => Some(Action::Init),
            "update" => Some(Action::Update(self.update((line, p), record)?)),
            "restart" => Some(Action::Restart),
            _ if state.is_empty() => None,
            _ => return Err(Problem::key("state", "it in the record of an update, not of a send")),
        };

        let places =
            if action.is_none() { self.places(record)? } else { self.places(&Object::new())? };
        let messages = self.messages((line, p), "messages", record, &places)?;
        let send = (!messages.is_empty()).then(|| Event {
            line,
            action: Action::Send(messages),
            state: vec![],
        });
        Ok(action.map(|action| Event { line, action, state }).into_iter().chain(send).collect())
    }

    fn state(&self, record: &Object) -> Result<Vec<(usize, Datum)>, Problem> {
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

    fn update(&self, at: (Line, Pid), record: &Object) -> Result<Update, Problem> {
        let request = Sort::Option(Box::new(self.model.algorithm().request.clone()));
        let request = match self.field("request", record, &request)? {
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

        let mailbox = self.messages(at, "mailbox", record, &places)?;
        places.retain(|place| mailbox.iter().all(|message| message.in_round(*place).is_some()));
        if places.is_empty() {
            return Err(Problem::key("mailbox", "the messages of one round"));
        }
        Ok(Update { places, mailbox, request, coin })
    }

    /// The rounds of the phase that have the name in a record, or all.
    fn places(&self, record: &Object) -> Result<Vec<usize>, Problem> {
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
        (line, own): (Line, Pid),
        key: &str,
        record: &Object,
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

            let (from, to) = if key == "mailbox" { (peer, own) } else { (own, peer) };
            let reading = |&place: &usize| {
                let value = in_round(place).ok()?;
                Some(Reading { place, id: MessageId::of(from, to, place, &value), value })
            };
            let readings = Vec::from_iter(places.iter().filter_map(reading));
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

    /// The value under a key of a record, which a logger may have written as text.
    fn field(&self, key: &str, record: &Object, sort: &Sort) -> Result<Datum, Problem> {
        self.value(key, record.get(key), sort).or_else(|problem| {
            let text = record
                .get(key)
                .and_then(Value::as_str)
                .filter(|it| it.starts_with(['{', '[', '"']));
            let parsed = text.and_then(|text| serde_json::from_str(text).ok());
            parsed.map_or(Err(problem), |value| self.value(key, Some(&value), sort))
        })
    }

    /// A missing value is `null`.
    fn value(&self, key: &str, value: Option<&Value>, sort: &Sort) -> Result<Datum, Problem> {
        let reader = Reader { n: self.system.n() };
        let read = reader.read(value.unwrap_or(&Value::Null), sort);
        read.map_err(|unfit| Problem::Value(key.into(), unfit))
    }
}
