//! Describes a failed test: the rounds of its process, and what is wrong with the last answer.
//! Values are JSON, as the program sees them.
//!
//! Example: `p1, update in round 2 (phase 1 Ask): a difference in epoch`.

use crate::show::program;
use crate::{Failure, args};
use heardof_core::ir::schedule;
use heardof_core::{Datum, Pid};
use heardof_drivers::json_values::to_json;
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::step::Round;
use heardof_judge::Difference;
use heardof_judge::conform::{Cause, Failed, Op};
use serde_json::{Value, json};
use std::path::PathBuf;

/// The last rounds that are shown without `--details`.
const MAX_ROUNDS: usize = 20;

/// The allowed values that are shown.
const MAX_VALUES: usize = 8;

/// The characters of a malformed line that are shown.
const MAX_QUOTED: usize = 300;

/// The file with the scenario.
type Saved = Result<PathBuf, Failure>;

/// The first failure, and those of other kinds.
type Failures<'a> = (&'a Failed, &'a [Failed]);

fn headline(model: &Model<'_>, Failed { run, process, call, cause, .. }: &Failed) -> String {
    let problem = match cause {
        Cause::Differs(it) => format!("a difference in {}", it.part.name(model.algorithm())),
        Cause::Malformed(_, why) => format!("malformed answer: {why}"),
        Cause::Silent(why) => why.to_string(),
    };
    let place = run.place(model, run.frames().len() - 1);
    format!("{process}, {} {place}: {problem}", call.op.name())
}

pub(crate) fn text(
    model: &Model<'_>,
    args: &args::Conform,
    (failed, others): Failures<'_>,
    saved: &Saved,
) -> String {
    let Failed { run, process, call, line, cause } = failed;
    let algorithm = model.algorithm();
    let mut lines = vec![headline(model, failed)];
    lines.push(format!("  start     {}", start(model, failed)));

    let rounds = Vec::from_iter(run.frames().iter().filter_map(|frame| frame.round.as_ref()));
    let hidden = if args.details { 0 } else { rounds.len().saturating_sub(MAX_ROUNDS) };
    lines.extend((hidden > 0).then(|| "  (--details shows the earlier rounds)".into()));
    for (index, round) in rounds.iter().enumerate().skip(hidden) {
        let last = if index == call.step { call.op } else { Op::Restart };
        lines.push(format!("  round {index:<3} {}", events(model, round, *process, last)));
    }

    if let Cause::Differs(Difference { part, expected, actual }) = cause {
        let shown = |value| to_json(value, &part.sort(algorithm)).to_string();
        let mut values = Vec::from_iter(expected.iter().take(MAX_VALUES).map(shown));
        values.extend((expected.len() > MAX_VALUES).then(|| "others".into()));
        lines.push(format!("  expected  {}", values.join(" or ")));
        lines.push(format!("  actual    {}", shown(actual)));

        if !args.own_coins && rounds.iter().any(|round| round.tossed[process.index()]) {
            lines.push("note: if the program does not use \"coin\", add --own-coins".into());
        }
    } else {
        lines.push(format!("  call      {line}"));
    }
    if let Cause::Malformed(answer, _) = cause {
        lines.push(format!("  answer    {}", String::from_iter(answer.chars().take(MAX_QUOTED))));
    }

    lines.push(match saved {
        Ok(path) => format!("open it: {} explore {} {}", program(), args.algorithm, path.display()),
        Err(why) => format!("the scenario was not written: {why}"),
    });
    lines.extend(others.iter().map(|other| format!("in another test: {}", headline(model, other))));
    lines.join("\n")
}

pub(crate) fn json(model: &Model<'_>, (failed, others): Failures<'_>, saved: &Saved) -> Value {
    let mut figures = difference(model, failed);
    figures["scenario"] = json!(saved.as_ref().ok().map(|path| path.display().to_string()));
    figures["others"] = others.iter().map(|other| difference(model, other)).collect();
    figures
}

fn difference(model: &Model<'_>, failed: &Failed) -> Value {
    let Cause::Differs(difference) = &failed.cause else { return Value::Null };
    let value = |value| to_json(value, &difference.part.sort(model.algorithm()));
    json!({
        "process": failed.process.index(),
        "rounds": failed.run.frames().len() - 1,
        "call": serde_json::from_str::<Value>(&failed.line).ok(),
        "part": difference.part.name(model.algorithm()),
        "expected": Vec::from_iter(difference.expected.iter().map(value)),
        "actual": value(&difference.actual),
    })
}

fn start(model: &Model<'_>, Failed { run, process, .. }: &Failed) -> String {
    let algorithm = model.algorithm();
    let parameters = schedule::given(&run.frames()[0].state.parameters);
    let input = &run.input(model, *process).unwrap_or(Datum::Unit);
    let given =
        [("parameters", parameters, &algorithm.parameters), ("input", input, &algorithm.input)];

    let mut text = format!("n = {}", run.scenario().setup.n);
    for (name, value, sort) in given.into_iter().filter(|(_, value, _)| **value != Datum::Unit) {
        text += &format!(", {name} {}", to_json(value, sort));
    }
    text
}

/// What `p` is given in a round, up to the call `last`.
fn events(model: &Model<'_>, round: &Round, p: Pid, last: Op) -> String {
    let code = model.round(round.sets.round);
    let coin = round.sets.coins[p.index()];
    let request = round.request(p).map(|it| to_json(&it, &model.algorithm().request));

    let mut events = vec![code.name.clone()];
    events.extend(model.has_coordinator.then(|| format!("coordinator {}", round.coordinator)));
    events.extend(request.map(|request| format!("request {request}")));
    events.extend((coin || round.tossed[p.index()]).then(|| format!("coin {coin}")));

    if last >= Op::Update {
        let entry = |(from, it): (Pid, _)| (from.index().to_string(), to_json(it, &code.message));
        let mailbox = Value::from_iter(round.mailboxes[p.index()].iter().map(entry));
        events.push(format!("mailbox {mailbox}"));

        let late = round.late().into_keys().filter(|(_, to)| *to == p);
        events.extend(late.map(|(from, _)| format!("late from {from}")));
        let forged = Pid::all(round.mailboxes.len()).filter(|from| round.is_forged(*from, p));
        events.extend(forged.map(|from| format!("forged from {from}")));
    }
    events
        .extend((last == Op::Restart && round.restarted().contains(&p)).then(|| "restart".into()));
    events.join(", ")
}
