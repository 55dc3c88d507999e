//! The format `conform 1`: a JSON line for each call, and one for its answer.
//!
//! Example: `{"op": "send", "round": "Ask", ..}` may be answered by `{"messages": {"1": 7}}`.

use super::case::{Answer, Call, Op, Script};
use crate::outcomes::Part;
use crate::repeated::repeated_key;
use heardof_core::ir::Algorithm;
use heardof_core::{Datum, MAX_PROCESSES, Sort};
use heardof_drivers::json_values::{Reader, Unfit, to_json};
use serde_json::{Map, Value, json};

const VERSION: u32 = 1;

/// Why a line is no answer.
#[derive(Debug, thiserror::Error)]
pub enum Malformed {
    /// It is not JSON, or no object.
    #[error("expected one JSON object on a line ({0}); write logs to standard error")]
    NoObject(serde_json::Error),
    /// It has a key that this call does not take, or one with the wrong type of value.
    #[error("unexpected \"{0}\": expected {1}")]
    Key(String, &'static str),
    /// It reports a field, but only the listed ones can be compared.
    #[error("the model has no field `{0}` to compare; without its ghost fields it has: {1}")]
    Field(String, String),
    /// The value of this part has the wrong type.
    #[error("{0}: {1}")]
    Value(String, Unfit),
    /// Leaving this part out may stand for an empty value, which would then never be compared.
    #[error(
        "{0}: reported in one phase of a test and left out in another; also report an empty \
         value, such as {{}} for no messages or null for `None`"
    )]
    Omitted(String),
}

pub(super) enum Reply {
    Answer(Answer),
    /// The program does not implement this process.
    Skip,
}

/// The line that makes a call.
pub(super) fn line(algorithm: &Algorithm, script: &Script, call: Call) -> String {
    let setup = &script.setup;
    let step = &script.steps[call.step];
    if call.op == Op::Init {
        let line = json!({
            "op": call.op.name(),
            "version": VERSION,
            "id": setup.id.index(),
            "n": setup.n,
            "coordinator": step.coordinator.index(),
            "parameters": to_json(&setup.parameters, &algorithm.parameters),
            "input": to_json(&setup.input, &algorithm.input),
        });
        return line.to_string();
    }

    let place = script.place(algorithm, call);
    let request = step.request.clone().map_or(Datum::NONE, Datum::some);
    let mut line = json!({
        "op": call.op.name(),
        "round": algorithm.rounds[place].name,
        "number": step.round,
        "phase": step.round / algorithm.rounds.len(),
        "coordinator": step.coordinator.index(),
        "coin": step.coin,
        "request": to_json(&request, &Sort::Option(Box::new(algorithm.request.clone()))),
    });
    if call.op == Op::Update {
        let messages = step.mailbox.iter().map(|(from, it)| (Datum::Pid(from), it.clone()));
        let sort = Part::Messages(place).sort(algorithm);
        line["mailbox"] = to_json(&Datum::map(messages.collect()), &sort);
    }
    line.to_string()
}

/// Reads the answer to a call. Nothing in it is ignored, because a misspelt key would pass.
pub(super) fn reply(
    algorithm: &Algorithm,
    script: &Script,
    call: Call,
    line: &str,
) -> Result<Reply, Malformed> {
    let object: Map<String, Value> = serde_json::from_str(line).map_err(Malformed::NoObject)?;
    if let Some(key) = repeated_key(line) {
        return Err(Malformed::Key(key, "each key only once in an object"));
    }

    let mut reported = vec![];
    for (key, value) in &object {
        match (call.op, key.as_str(), value) {
            (Op::Init, "skip", Value::Bool(true)) => return Ok(Reply::Skip),
            (Op::Init, "skip", Value::Bool(false)) => {}
            (Op::Send, "messages", _) => {
                reported.push((Part::Messages(script.place(algorithm, call)), value));
            }
            (Op::Send, ..) => return Err(Malformed::Key(key.clone(), r#"{"messages": {..}}"#)),
            (_, "halted", _) => reported.push((Part::Halted, value)),
            (_, "state", Value::Object(fields)) => {
                for (name, value) in fields {
                    reported.push((field(algorithm, name)?, value));
                }
            }
            _ => return Err(Malformed::Key(key.clone(), r#"{"state": {..}}"#)),
        }
    }
    reported.sort_by_key(|(part, _)| *part);

    // A process that does not exist is a wrong value, and not a malformed one.
    let reader = Reader { n: MAX_PROCESSES };
    let read = |(part, json): (Part, &Value)| match reader.read(json, &part.sort(algorithm)) {
        // The reader also takes a list of pairs, of which it keeps the last for each receiver.
        Ok(Datum::Map(sent))
            if call.op == Op::Send && json.as_array().is_some_and(|all| all.len() > sent.len()) =>
        {
            Err(Malformed::Key("messages".into(), "at most one message for each receiver"))
        }
        Ok(value) => Ok((part, value)),
        Err(unfit) => Err(Malformed::Value(part.name(algorithm), unfit)),
    };
    reported.into_iter().map(read).collect::<Result<_, _>>().map(Reply::Answer)
}

fn field(algorithm: &Algorithm, name: &str) -> Result<Part, Malformed> {
    let fields = || Part::all(algorithm).filter(|part| matches!(part, Part::Field(_)));
    fields().find(|part| part.name(algorithm) == name).ok_or_else(|| {
        let names = Vec::from_iter(fields().map(|part| part.name(algorithm)));
        Malformed::Field(name.into(), names.join(", "))
    })
}
