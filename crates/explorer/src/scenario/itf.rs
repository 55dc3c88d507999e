//! A run in the Informal Trace Format (ITF) of Apalache and Quint:
//! <https://apalache-mc.org/docs/adr/015adr-trace.html>.
//!
//! Each field of the state is a variable, a map from the numbers of the correct processes to
//! values. The variables with the prefix `ho::` describe the round that led to a state. Example:
//! `decision: Some(7)` at p0 is the entry
//! `[{"#bigint": "0"}, {"tag": "Some", "value": {"#bigint": "7"}}]` of the variable `decision`.

use super::model::Model;
use super::run::Run;
use super::step::Frame;
use crate::repetition::Laps;
use heardof_core::datum::shown_field;
use heardof_core::ir::adversary::Extension;
use heardof_core::ir::{Algorithm, schedule};
use heardof_core::{Datum, Pid};
use serde_json::{Map, Value, json};

/// The trace: the first state, and the state after each round that has a result.
pub fn trace(model: &Model<'_>, run: &Run) -> String {
    let (algorithm, subject) = (model.algorithm(), &run.scenario().subject);
    let is_extended = Extension::of(run.machine(model).algorithm()).is_some();
    let setup = &run.scenario().setup;
    let correct = Pid::all(setup.n).filter(|p| !setup.faulty.contains(p));
    let inputs = map(correct.filter_map(|p| Some((process(p), value(&run.input(model, p)?)))));
    let states: Vec<Map<String, Value>> = run
        .frames()
        .iter()
        .filter(|frame| !frame.is_stuck())
        .map(|frame| {
            let mut variables = state(algorithm, frame);
            variables.insert("ho::input".into(), inputs.clone());
            variables.extend(is_extended.then(|| disturbances(frame)).into_iter().flatten());
            variables
        })
        .collect();
    let variables: Vec<&String> = states.iter().take(1).flat_map(Map::keys).collect();
    let indexed = |(index, state): (usize, &Map<String, Value>)| {
        let meta = ("#meta".to_string(), json!({ "index": index }));
        Value::Object([meta].into_iter().chain(state.clone()).collect()).to_string()
    };
    let meta = json!({
        "format": "ITF", "format-description": "https://apalache-mc.org/docs/adr/015adr-trace.html",
        "source": subject.file.as_ref().unwrap_or(&subject.algorithm), "description": format!("A run of {}, exported by Heardof", algorithm.name),
    });
    let states: Vec<String> = states.iter().enumerate().map(indexed).collect();
    // The format has only loops between equal states.
    let repeated = run.closed_loop(model).filter(|it| it.laps == Laps::Equal);
    let index = repeated.map(|it| it.start - run.scenario().setup.first_round());
    let lasso = index.map_or(String::new(), |index| format!(",\n\"loop\": {index}"));
    format!(
        "{{\n\"#meta\": {meta},\n\"vars\": {},\n\"states\": [\n{}\n]{lasso}\n}}\n",
        json!(variables),
        states.join(",\n")
    )
}

fn state(algorithm: &Algorithm, Frame { state, round, .. }: &Frame) -> Map<String, Value> {
    let correct = || Pid::all(state.now.len()).filter(|p| !state.byzantine.contains(p));
    let of_field = |name: &str| {
        map(correct().filter_map(|p| Some((process(p), value(state.now[p.index()].field(name)?)))))
    };
    let mut variables: Map<String, Value> =
        algorithm.fields.iter().map(|field| (field.name.into(), of_field(field.name))).collect();
    let each = |entry: &dyn Fn(&super::step::Round, Pid) -> Option<Value>| {
        map(round.iter().flat_map(|round| {
            round.sets.active.iter().filter_map(|p| Some((process(*p), entry(round, *p)?)))
        }))
    };
    let name = round
        .as_ref()
        .map_or("init", |round| &algorithm.rounds[round.sets.round % algorithm.rounds.len()].name);
    let others = [
        ("action", json!(name)),
        ("rounds", integer(state.round)),
        ("parameters", value(schedule::given(&state.parameters))),
        ("faulty", set(state.byzantine.iter().copied().map(process))),
        ("coordinator", option(round.as_ref().map(|round| process(round.coordinator)))),
        (
            "heard",
            each(&|round, p| Some(set(round.sets.heard[p.index()].iter().copied().map(process)))),
        ),
        (
            "mailbox",
            each(&|round, p| {
                Some(map(round.mailboxes[p.index()]
                    .iter()
                    .map(|(q, message)| (process(q), value(message)))))
            }),
        ),
        (
            "sent",
            each(&|round, p| {
                let message = |q| Some((process(q), value(round.sent(p, q)?)));
                Some(map(Pid::all(state.now.len()).filter_map(message)))
            }),
        ),
        (
            "coin",
            each(&|round, p| {
                let coin = round.sets.coins[p.index()];
                (coin || round.tossed[p.index()]).then(|| json!(coin))
            }),
        ),
        ("request", each(&|round, p| round.request(p).as_ref().map(value))),
        ("picks", each(&|round, p| Some(round.scripts[p.index()].iter().map(integer).collect()))),
    ];
    variables.extend(others.map(|(name, value)| (format!("ho::{name}"), value)));
    variables
}

/// The variables that only a run with late messages or restarts has.
fn disturbances(Frame { round, .. }: &Frame) -> [(String, Value); 2] {
    let late = round.iter().flat_map(|round| {
        let late = round.late();
        round.sets.active.iter().map(move |p| {
            let links = late.keys().filter(|(_, to)| to == p);
            (process(*p), set(links.map(|(from, _)| process(*from))))
        })
    });
    let restarted = round.iter().flat_map(|round| round.restarted());
    [("ho::late".into(), map(late)), ("ho::restarted".into(), set(restarted.map(process)))]
}

fn integer(number: impl ToString) -> Value {
    json!({ "#bigint": number.to_string() })
}

fn process(p: Pid) -> Value {
    integer(p.index())
}

fn set(elements: impl Iterator<Item = Value>) -> Value {
    json!({ "#set": elements.collect::<Value>() })
}

fn map(entries: impl Iterator<Item = (Value, Value)>) -> Value {
    json!({ "#map": entries.map(|(key, value)| json!([key, value])).collect::<Value>() })
}

fn tuple(values: &[Datum]) -> Value {
    json!({ "#tup": values.iter().map(value).collect::<Value>() })
}

fn variant(tag: &str, value: Value) -> Value {
    json!({ "tag": tag, "value": value })
}

fn option(content: Option<Value>) -> Value {
    content.map_or_else(|| variant("None", tuple(&[])), |content| variant("Some", content))
}

/// The contents of a struct or a variant: a record, a tuple, or its only unnamed field.
fn contents(names: &[&str], values: &[Datum]) -> Value {
    match (names, values) {
        (["0"], [only]) => value(only),
        ([] | ["0", ..], _) => tuple(values),
        _ => names
            .iter()
            .zip(values)
            .map(|(name, field)| (shown_field(name), value(field)))
            .collect(),
    }
}

fn value(datum: &Datum) -> Value {
    if let Some(elements) = datum.as_sequence() {
        return elements.iter().map(value).collect();
    }
    match datum.as_btree().unwrap_or(datum) {
        Datum::Unit => tuple(&[]),
        Datum::Bool(truth) => json!(truth),
        Datum::Nat(number) => integer(number),
        Datum::Int(number) => integer(number),
        Datum::Text(text) => json!(**text),
        Datum::Pid(p) => process(*p),
        Datum::Phase(phase) => integer(heardof_core::phase_to_u64(*phase)),
        Datum::Tuple(values) => tuple(values),
        Datum::Option(content) => option(content.as_deref().map(value)),
        Datum::Struct(_, _, values) if datum.as_roles().is_some() => value(&values[0]),
        Datum::Struct(_, names, values) => contents(names, values),
        Datum::Variant(_, tag, names, values) => variant(tag, contents(names, values)),
        Datum::Set(elements) => set(elements.iter().map(value)),
        Datum::Map(entries) => map(entries.iter().map(|(key, entry)| (value(key), value(entry)))),
    }
}
