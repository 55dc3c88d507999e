//! The run of a `Sequential` object: its operations with their times and answers.
//!
//! ```text
//!   time  operation   answer   object
//!      0  start                holder: None, tokens: 0
//!      0  Acquire(0)  Some(1)  holder: Some(0), tokens: 1
//!    500  timer                holder: None
//! ```

use super::changes::{changes, fields};
use heardof_check::Counterexample;
use heardof_core::Datum;
use heardof_core::ir::objects::claims::{Snapshot, split_request};
use heardof_explorer::object::before_last_call;
use serde_json::{Value, json};

/// A step of the object.
struct Step<'a> {
    before: &'a Datum,
    /// The object between `advance` and `apply`, if the step has both.
    advanced: Option<&'a Datum>,
    /// `None` without `advance`.
    time: Option<u64>,
    /// `None` for a timer.
    operation: Option<&'a Datum>,
    answer: Option<&'a Datum>,
    /// `None` if the step panics.
    after: Option<&'a Datum>,
}

/// The first state and the steps. An object without `advance` takes none without an operation.
/// If the run is stuck, `fatal` is the request on which it is.
fn steps<'a>(
    run: &'a Counterexample,
    fatal: Option<&'a Datum>,
) -> Option<(Snapshot<'a>, Vec<Step<'a>>)> {
    let first = Snapshot::of(run.start().now.first()?)?;
    let mut steps = vec![];
    let mut last = first;
    let rounds = run.path.acts.iter().zip(&run.path.states[1..]).map(|(acts, after)| {
        (acts.first().and_then(|act| act.request.as_ref()), after.now.first())
    });
    for (request, state) in rounds.chain(run.stuck.as_ref().map(|_| (fatal, None))) {
        let (elapsed, operation) = request.map_or((0, None), split_request);
        let after = state.and_then(Snapshot::of);
        if operation.is_some() || last.time.is_some() {
            steps.push(Step {
                before: last.object,
                advanced: operation.and(state).and_then(before_last_call),
                time: last.time.map(|time| time.saturating_add(elapsed)),
                operation,
                answer: after.and_then(|after| Some(after.call?.1)),
                after: after.map(|after| after.object),
            });
        }
        last = after.unwrap_or(last);
    }
    Some((first, steps))
}

/// A table with the first object, and what each step changes.
pub(super) fn text(run: &Counterexample, fatal: Option<&Datum>) -> String {
    let Some((first, steps)) = steps(run, fatal) else { return String::new() };
    let shown = |time: Option<u64>| time.map(|time| time.to_string()).unwrap_or_default();
    let start = if run.path.inputs.is_empty() { "before" } else { "start" };

    let mut rows = vec![
        ["time", "operation", "answer", "object"].map(String::from),
        [shown(first.time), start.into(), String::new(), fields(first.object, &[]).join(", ")],
    ];
    for Step { mut before, advanced, time, operation, answer, after } in steps {
        // A claim about the operation gets this object as `old`.
        if let Some(advanced) = advanced.filter(|advanced| *advanced != before) {
            let change = changes(before, advanced).join(", ");
            rows.push([shown(time), "advance".into(), String::new(), change]);
            before = advanced;
        }

        let change = match after {
            None => "PANICS".into(),
            Some(after) if after == before => "no change".into(),
            Some(after) => changes(before, after).join(", "),
        };
        let operation = operation.map_or("timer".into(), Datum::to_string);
        rows.push([
            shown(time),
            operation,
            answer.map(Datum::to_string).unwrap_or_default(),
            change,
        ]);
    }

    let [times, operations, answers] =
        [0, 1, 2].map(|k| rows.iter().map(|row| row[k].chars().count()).max().unwrap_or(0));
    let line = |[time, operation, answer, object]: &[String; 4]| {
        let time = first.time.map_or(String::new(), |_| format!("{time:>times$}  "));
        format!("  {time}{operation:operations$}  {answer:answers$}  {object}\n")
    };
    rows.iter().map(line).collect()
}

/// The field `operations` of `--json`.
pub(super) fn json(run: &Counterexample, fatal: Option<&Datum>) -> Value {
    let text = |value: Option<&Datum>| value.map(Datum::to_string);
    let one = |Step { time, operation, answer, after, .. }| json!({ "time": time, "operation": text(operation), "answer": text(answer), "object": text(after) });
    steps(run, fatal).into_iter().flat_map(|(_, steps)| steps).map(one).collect()
}
