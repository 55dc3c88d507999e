//! Whether the calls and answers of clients are linearizable. `heardof-linear` decides each key.
//!
//! Example: `write 1` and `write 2` are answered in turn, and then `read` returns 1. Of a long
//! history, the [`Violation`] keeps these three calls.

mod built_in;
mod calls;
mod formats;
mod keys;
mod model;
mod values;

pub use built_in::BuiltIn;
pub use calls::{Keys, Order};
pub use formats::is_history;
pub use model::Model;

use crate::gaps::{Gap, Gaps};
use crate::input::{File, Line, Malformed, Problem};
use calls::Recorded;
use heardof_linear::opaque::Opaque;
use heardof_linear::text::{Stored, Text};
use heardof_linear::timed::Timed;
use heardof_linear::{
    Part, Sequential, counter::Counter, queue::Queue, register::Register, set::Set,
};
use keys::{Clock, Finding};
use rustc_hash::FxHashMap;
use serde_json::Value;
use std::collections::BTreeMap;
use values::{FALSE, NULL, Values};

/// What the calls of one key mean.
#[derive(Debug)]
pub enum Semantics {
    /// A built-in object, with its first value unless that is the empty one.
    BuiltIn(BuiltIn, Option<Value>),
    /// That of a model.
    Model(Box<Model>),
}

/// What a history shows.
#[derive(Debug)]
pub struct Report {
    /// How many calls have an answer.
    pub answered: usize,
    /// How many have an unknown outcome.
    pub unknown: usize,
    /// How many are known to have had no effect.
    pub failed: usize,
    /// The calls that have not failed, by their operations.
    pub kinds: BTreeMap<String, usize>,
    /// How many keys these have.
    pub keys: usize,
    /// What the verdict does not cover.
    pub gaps: Gaps,
    /// The verdict.
    pub outcome: Outcome,
}

/// The verdict on a history.
#[derive(Debug)]
pub enum Outcome {
    /// Some order explains the calls of each key.
    Linearizable,
    /// None does.
    Violated(Violation),
    /// The search has reached a limit, and has found no order beyond the answer in this line.
    TooManyOrders(Line),
}

/// Calls of one key that cannot be ordered.
#[derive(Debug)]
pub struct Violation {
    /// Their key.
    pub key: Option<String>,
    /// The first answer that no order explains.
    pub line: Line,
    /// That call and others, in the order of their starts.
    pub calls: Vec<Call>,
    /// Whether the reason needs each of them. Otherwise the work for finding out was too much.
    pub is_smallest: bool,
}

/// A call in a report.
#[derive(Clone, Debug)]
pub struct Call {
    /// Where it starts.
    pub line: Line,
    /// Where it is answered; `None` if its outcome is unknown.
    pub answer_line: Option<Line>,
    /// Its client, as the file names it.
    pub process: String,
    /// Its operation: `cas [1,2]`.
    pub text: String,
    /// Its result, or `ok`; `None` if its outcome is unknown.
    pub result: Option<String>,
    /// Its start, on a scale that only orders the records.
    pub start: u64,
    /// Its end on that scale.
    pub end: Option<u64>,
    /// Whether it has the first answer that no order explains.
    pub is_wrong: bool,
}

/// Reads and judges a history. Several files need [`Order::Time`]. Without an `order`, lines and times
/// must lead to one verdict. `progress` gets the number of keys that are still open.
///
/// # Errors
/// If a record is malformed or ambiguous, or the model cannot execute an operation.
pub fn judge(
    semantics: &Semantics,
    files: &[File],
    (keys, order): (Keys, Option<Order>),
    progress: &dyn Fn(usize),
) -> Result<Report, Malformed> {
    let mut recorded = Recorded::read(files, keys, order)?;
    let pairs = if keys == Keys::Field { refuse_pairs(&recorded) } else { Ok(()) };

    let judge = Judge { order, progress };
    let outcome = match semantics {
        Semantics::BuiltIn(object, initial) => {
            pairs?;
            judge.built_in(*object, initial.as_ref(), &mut recorded)?
        }
        Semantics::Model(model) => {
            let mut executor = model::Executor::new(model)?;
            // The types of a model show whether it has a use for pairs.
            let actions =
                executor.actions(&mut recorded).map_err(|it| pairs.err().unwrap_or(it))?;
            let outcome = match model.timed_actions(&recorded, &actions)? {
                Some(actions) => judge.outcome(&Timed(&executor), &recorded, &actions),
                None => judge.outcome(&Opaque(&executor), &recorded, &actions),
            };
            executor.finish(&mut recorded)?;
            outcome?
        }
    };

    let answered = recorded.calls.iter().filter(|call| call.answer.is_some()).count();
    Ok(Report {
        answered,
        unknown: recorded.calls.len() - answered,
        failed: recorded.failed,
        kinds: kinds(&recorded),
        keys: count_keys(&mut recorded),
        gaps: recorded.gaps,
        outcome,
    })
}

/// Fails if each call has a pair, and some call has no use for it as a value.
fn refuse_pairs(recorded: &Recorded) -> Result<(), Malformed> {
    let values = &recorded.values;
    let mut witness = None;
    for call in &recorded.calls {
        let argument = call.argument.filter(|it| values.text(*it).starts_with('['));
        let Some(Value::Array(pair)) = argument.map(|it| values.parsed(it)) else { return Ok(()) };
        let [key, value] = &pair[..] else { return Ok(()) };

        let is_needless = match values.plain(call.f) {
            "read" | "get" | "delete" | "poll" | "dequeue" | "acquire" | "release" => true,
            "cas" => {
                value.as_array().is_some_and(|it| it.len() == 2)
                    && !key.is_array()
                    && !key.is_null()
            }
            _ => false,
        };
        witness = witness.or(is_needless.then_some(call.line));
    }

    let help = "each call has a pair as its value; add --pairs if these are keys and values";
    witness.map_or(Ok(()), |line| Err(line.error(Problem::Sequence(help.into()))))
}

fn kinds(recorded: &Recorded) -> BTreeMap<String, usize> {
    let mut counts: FxHashMap<u32, usize> = FxHashMap::default();
    for call in &recorded.calls {
        let name = if call.f == NULL { call.argument.unwrap_or(NULL) } else { call.f };
        *counts.entry(name).or_default() += 1;
    }

    let mut kinds = BTreeMap::new();
    for (name, count) in counts {
        let text = recorded.values.text(name).trim_start_matches(['{', '"']);
        let word = text.split(|c: char| !c.is_alphabetic() && !"_-".contains(c)).next();
        let word = word.filter(|word| !word.is_empty()).unwrap_or("other");
        *kinds.entry(word.into()).or_default() += count;
    }
    kinds
}

/// Notes a key that may be meant as another: none beside some, or `"1"` beside `1`.
fn count_keys(Recorded { calls, values, gaps, .. }: &mut Recorded) -> usize {
    let keys = FxHashMap::from_iter(calls.iter().rev().map(|call| (call.key, call.line)));
    for (key, line) in &keys {
        let unquoted = values.string(*key).and_then(|text| values.find(text));
        if *key == NULL && keys.len() > 1 || unquoted.is_some_and(|it| keys.contains_key(&it)) {
            gaps.add(Gap::SimilarKeys, *line);
        }
    }
    keys.len()
}

#[derive(Clone, Copy)]
struct Judge<'a> {
    order: Option<Order>,
    progress: &'a dyn Fn(usize),
}

impl Judge<'_> {
    fn built_in(
        self,
        object: BuiltIn,
        initial: Option<&Value>,
        recorded: &mut Recorded,
    ) -> Result<Outcome, Malformed> {
        let initial = object.initial(initial, &mut recorded.values)?;
        let mut items = recorded.values.elements(initial).unwrap_or_default();

        match object {
            BuiltIn::Register | BuiltIn::Map => {
                let actions = built_in::actions(object, recorded, |call| call.text())?;
                let values = &recorded.values;
                let stored =
                    |it| values.string(it).map_or(Stored::Other(values.text(it)), Stored::String);
                self.outcome(&Text { initial, stored: &stored }, recorded, &actions)
            }
            BuiltIn::Lock => {
                let actions = built_in::actions(object, recorded, |call| call.lock())?;
                self.outcome(&Register { initial }, recorded, &actions)
            }
            BuiltIn::Queue => {
                let actions = built_in::actions(object, recorded, |call| call.queue())?;
                self.outcome(&Queue { initial: &items }, recorded, &actions)
            }
            BuiltIn::Set => {
                let mut lists = vec![];
                let actions = built_in::actions(object, recorded, |call| call.set(&mut lists))?;
                items.sort_unstable();
                items.dedup();
                self.outcome(&Set { initial: &items, lists: &lists }, recorded, &actions)
            }
            BuiltIn::Counter => {
                let actions = built_in::actions(object, recorded, |call| call.counter())?;
                let initial = recorded.values.text(initial).parse().expect("it was checked");
                self.outcome(&Counter { initial }, recorded, &actions)
            }
        }
    }

    fn outcome<S: Sequential>(
        self,
        object: &S,
        recorded: &Recorded,
        actions: &[S::Action],
    ) -> Result<Outcome, Malformed> {
        let by =
            |clock: Clock<'_>| match keys::judge(object, recorded, actions, clock, self.progress) {
                Finding::Linearizable => Outcome::Linearizable,
                Finding::Violated(part) => Outcome::Violated(violation(recorded, clock, &part)),
                Finding::Undecided(call) => {
                    Outcome::TooManyOrders(last_line(&recorded.calls[call]))
                }
            };
        if self.order == Some(Order::Time) {
            return Ok(by(Clock(recorded.ranks().as_deref())));
        }
        let by_lines = by(Clock(None));
        let Some(line) = recorded.out_of_order else { return Ok(by_lines) };

        let by_times = recorded.ranks().map(|ranks| by(Clock(Some(&ranks))));
        match (by_lines, by_times) {
            (same @ Outcome::Linearizable, Some(Outcome::Linearizable))
            | (same @ Outcome::Violated(_), Some(Outcome::Violated(_))) => Ok(same),
            (open @ Outcome::TooManyOrders(_), _) | (_, Some(open @ Outcome::TooManyOrders(_))) => {
                Ok(open)
            }
            _ => {
                let help = "this record has an earlier \"time\" than the one before it, and the \
                            verdict may depend on which is right; add `--order time` or `--order lines`";
                Err(line.error(Problem::Sequence(help.into())))
            }
        }
    }
}

fn last_line(call: &calls::Call) -> Line {
    call.answer.map_or(call.line, |answer| answer.line)
}

fn violation(recorded: &Recorded, clock: Clock<'_>, part: &Part) -> Violation {
    let Recorded { calls, values, clients, .. } = recorded;
    let shown = |k: &usize| {
        let call = &calls[*k];
        let (start, end) = clock.span(call);
        let name = (call.f != NULL).then(|| values.plain(call.f));
        let argument = call.argument.filter(|it| *it != NULL).map(|it| values.text(it));
        Call {
            line: call.line,
            answer_line: call.answer.map(|answer| answer.line),
            process: values.plain(clients[call.client as usize]).into(),
            text: Vec::from_iter(name.into_iter().chain(argument)).join(" "),
            result: call.answer.map(|answer| {
                let time = answer.log_time.map(|time| format!(" at {time} ms"));
                format!("{}{}", result_text(values, call, answer.result), time.unwrap_or_default())
            }),
            start,
            end,
            is_wrong: *k == part.wrong,
        }
    };

    let wrong = &calls[part.wrong];
    Violation {
        key: (wrong.key != NULL).then(|| values.text(wrong.key).into()),
        line: last_line(wrong),
        calls: part.calls.iter().map(shown).collect(),
        is_smallest: part.is_smallest,
    }
}

/// An argument that an update only repeats is no result.
fn result_text<'a>(values: &'a Values, call: &calls::Call, result: Option<u32>) -> &'a str {
    let is_read = matches!(values.plain(call.f), "read" | "get" | "poll" | "dequeue" | "contains");
    let is_shown = |it: &u32| is_read || *it == FALSE || *it != call.argument.unwrap_or(NULL);
    result.filter(is_shown).map_or("ok", |result| values.text(result))
}
