//! What the calls of a history mean for the object of a model, which executes each operation once in
//! each state.
//!
//! An update is *silent* if the model always gives it the same result. Its answer needs no value, and
//! may repeat the argument, as Jepsen's do. Trial executions find these, and the search confirms them.
//!
//! Example: `Offer` always returns `None`, so the `ok` of `offer 1` may have the value 1.

use super::calls::{Call, Recorded};
use super::values::{NULL, Values};
use crate::gaps::Gap;
use crate::input::{Line, Malformed, Problem};
use heardof_core::history::Object;
use heardof_core::machine::Stuck;
use heardof_core::sequential::SequentialObject;
use heardof_core::typed::Typed;
use heardof_core::{Datum, MAX_PROCESSES, Sort};
use heardof_drivers::json_values::Reader;
use heardof_linear::opaque::{self, Action};
use heardof_linear::timed;
use rustc_hash::FxHashMap;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::BTreeMap;

/// An estimate for a value or a step in the tables, without what the value contains.
const BYTES_PER_ENTRY: usize = 64;
/// The memory of the states that a search leaves to the next one.
const MAX_KEPT_BYTES: usize = 32 << 20;
/// The calls of each variant that are executed on trial.
const TRIALS_PER_VARIANT: usize = 8;

/// A `Sequential` object, or that of a `Linearizable` algorithm.
#[derive(Debug)]
pub struct Model {
    object: Kind,
    request: Sort,
    answer: Sort,
}

#[derive(Debug)]
enum Kind {
    Linearizable(Box<Object>),
    Sequential(Box<SequentialObject>),
}

impl Model {
    /// # Errors
    /// If the algorithm has no object.
    pub fn of(typed: &Typed) -> Result<Model, Problem> {
        let missing = "a history of clients needs `register`, `map`, `queue`, `set`, `counter`, \
                       `lock`, a `Sequential` object, or a model with `#[spec(Linearizable)]`";
        let unusable = |why: Stuck| Problem::Model(why.to_string());
        if let Some(object) = SequentialObject::of(&typed.source).map_err(unusable)? {
            let signature = object.signature();
            let (request, answer) = (signature.operation.clone(), signature.answer.clone());
            return Ok(Model { object: Kind::Sequential(Box::new(object)), request, answer });
        }

        let object = Object::of(typed).map_err(unusable)?;
        let object = object.ok_or_else(|| Problem::Model(missing.into()))?;
        let (request, answer) = (typed.source.request.clone(), object.answer_sort().clone());
        Ok(Model { object: Kind::Linearizable(Box::new(object)), request, answer })
    }

    /// The actions with the times of the log. `None` if neither the model nor the history has any.
    pub(super) fn timed_actions(
        &self,
        recorded: &Recorded,
        actions: &[Action],
    ) -> Result<Option<Vec<timed::Action>>, Malformed> {
        let answers = || recorded.calls.iter().filter_map(|call| call.answer);
        if !self.reads_time() && answers().all(|answer| answer.log_time.is_none()) {
            return Ok(None);
        }
        if let Some(answer) = answers().find(|answer| answer.log_time.is_none()) {
            let help = "the `time` in the answer of the service, in whole milliseconds";
            return Err(answer.line.error(Problem::key("log_time", help)));
        }

        let timed = |(call, action): (&Call, &Action)| timed::Action {
            operation: action.operation,
            result: action.result,
            time: call.answer.and_then(|answer| answer.log_time),
        };
        Ok(Some(recorded.calls.iter().zip(actions).map(timed).collect()))
    }

    fn reads_time(&self) -> bool {
        matches!(&self.object, Kind::Sequential(object) if object.is_timed())
    }

    fn initial(&self) -> Result<Datum, Stuck> {
        match &self.object {
            Kind::Linearizable(object) => object.initial(),
            Kind::Sequential(object) => Ok(object.initial()),
        }
    }

    fn is_refusal(&self, answer: &Datum) -> bool {
        matches!(&self.object, Kind::Linearizable(object) if object.is_refusal(answer) == Ok(true))
    }

    /// The next state and the answer. `None` if the step is impossible.
    fn step(
        &self,
        state: &Datum,
        time: u64,
        operation: Option<&Datum>,
    ) -> Result<Option<(Datum, Option<Datum>)>, Stuck> {
        match (&self.object, operation) {
            (Kind::Sequential(object), _) => object.step(state, time, operation).map(Some),
            (Kind::Linearizable(object), Some(operation)) => {
                Ok(object.attempt(state, operation)?.map(|(next, answer)| (next, Some(answer))))
            }
            (Kind::Linearizable(_), None) => Ok(None),
        }
    }

    /// `f` names a variant of the request, in any case, and `value` has its fields. Without `f`, `value`
    /// is the whole request.
    fn operation(&self, call: &Call, values: &Values) -> Result<Datum, Problem> {
        let value = values.parsed(call.argument.unwrap_or(NULL));
        let (Some(name), Sort::Enum(_, variants)) = (values.string(call.f), &self.request) else {
            return read(&value, &self.request);
        };

        let folded = |name: &str| name.replace(['_', '-'], "").to_lowercase();
        let names = Vec::from_iter(variants.iter().map(|(variant, _)| *variant));
        let variant = names.iter().find(|variant| folded(variant) == folded(name));
        let variant = variant.ok_or_else(|| Problem::key("f", names.join(", ")))?;
        read(&json!({ *variant: value }), &self.request)
    }
}

fn read(value: &Value, sort: &Sort) -> Result<Datum, Problem> {
    let reader = Reader { n: MAX_PROCESSES };
    reader.read(value, sort).map_err(|unfit| Problem::Value("value".into(), unfit))
}

fn variant(operation: &Datum) -> u32 {
    if let Datum::Variant(number, ..) = operation { *number } else { 0 }
}

/// Numbers equal values alike.
#[derive(Default)]
struct Numbers {
    all: Vec<Datum>,
    numbers: FxHashMap<Datum, u32>,
    /// An estimate.
    bytes: usize,
}

impl Numbers {
    fn number(&mut self, value: Datum) -> u32 {
        *self.numbers.entry(value).or_insert_with_key(|value| {
            self.bytes += 2 * BYTES_PER_ENTRY + contents(value);
            self.all.push(value.clone());
            self.all.len() as u32 - 1
        })
    }
}

/// An estimate of the bytes that a value owns.
fn contents(value: &Datum) -> usize {
    let part = |part: &Datum| size_of::<Datum>() + contents(part);
    match value {
        Datum::Text(text) => text.len(),
        Datum::Option(inner) => inner.as_deref().map_or(0, part),
        Datum::Tuple(parts) | Datum::Struct(.., parts) | Datum::Variant(.., parts) => {
            parts.iter().map(part).sum()
        }
        Datum::Set(parts) => parts.iter().map(part).sum(),
        Datum::Map(entries) => entries.iter().map(|(key, value)| part(key) + part(value)).sum(),
        _ => 0,
    }
}

/// What the executions so far show of a variant.
struct Variant {
    /// The first one that it has had.
    result: u32,
    has_other_results: bool,
    is_update: bool,
}

#[derive(Default)]
struct Tables {
    states: Numbers,
    /// Operations and results.
    others: Numbers,
    /// By state and operation.
    steps: FxHashMap<(u32, u32), Option<(u32, u32)>>,
    variants: BTreeMap<u32, Variant>,
    failure: Option<Stuck>,
}

/// Executes the operations of one history.
pub(super) struct Executor<'a> {
    model: &'a Model,
    tables: RefCell<Tables>,
    /// The answers that report no result, with their variants.
    unreported: Vec<(u32, Line)>,
}

impl<'a> Executor<'a> {
    pub(super) fn new(model: &'a Model) -> Result<Self, Problem> {
        let initial = model.initial();
        let initial = initial.map_err(|why| Problem::Model(format!("`initial_object`: {why}")))?;

        let mut tables = Tables::default();
        tables.states.number(initial);
        Ok(Executor { model, tables: RefCell::new(tables), unreported: vec![] })
    }

    /// The action of each call. The calls that were refused are removed, and count as failed.
    pub(super) fn actions(&mut self, recorded: &mut Recorded) -> Result<Vec<Action>, Malformed> {
        let mut operations = vec![];
        for call in &recorded.calls {
            let operation = self.model.operation(call, &recorded.values);
            let operation = operation.map_err(|problem| call.line.error(problem))?;
            operations.push((variant(&operation), self.tables.get_mut().others.number(operation)));
        }
        // A trial has no time, so the results of such an object are always compared.
        if !self.model.reads_time() {
            self.try_out(&operations);
        }

        let mut actions = vec![];
        for (call, (variant, operation)) in
            std::mem::take(&mut recorded.calls).into_iter().zip(operations)
        {
            let result = self.result(&call, variant, &recorded.values)?;
            if result.as_ref().is_some_and(|it| self.model.is_refusal(it)) {
                recorded.failed += 1;
                continue;
            }

            let gives = call.argument.filter(|argument| *argument != NULL);
            let gets = call.answer.and_then(|it| it.result).filter(|it| Some(*it) != gives);
            let result = result.map(|result| self.tables.get_mut().others.number(result));
            actions.push(Action { operation, result, gives, gets });
            recorded.calls.push(call);
        }
        Ok(actions)
    }

    /// Notes the results that were not compared, although they could have been wrong.
    ///
    /// # Errors
    /// If the model could not be evaluated. No verdict counts then.
    pub(super) fn finish(mut self, recorded: &mut Recorded) -> Result<(), Problem> {
        if let Some(why) = self.tables.get_mut().failure.take() {
            return Err(Problem::Model(format!("`execute` has no result: {why}")));
        }
        let open = self.unreported.iter().filter(|(variant, _)| !self.is_silent(*variant));
        open.for_each(|(_, line)| recorded.gaps.add(Gap::NoResult, *line));
        Ok(())
    }

    /// Executes a few operations of each variant in turn, and all of them in each state on the way.
    fn try_out(&self, operations: &[(u32, u32)]) {
        let mut counts: BTreeMap<u32, usize> = BTreeMap::new();
        let is_sample = |(variant, _): &&(u32, u32)| {
            let count = counts.entry(*variant).or_default();
            *count += 1;
            *count <= TRIALS_PER_VARIANT
        };
        let samples = Vec::from_iter(operations.iter().filter(is_sample).map(|it| it.1));

        let mut state = 0;
        for operation in samples.iter().chain(&samples) {
            samples.iter().for_each(|other| _ = opaque::Model::execute(self, state, *other));
            state = opaque::Model::execute(self, state, *operation).map_or(state, |(next, _)| next);
        }
    }

    fn is_silent(&self, variant: u32) -> bool {
        let variants = &self.tables.borrow().variants;
        self.model.answer == Sort::Unit
            || variants.get(&variant).is_some_and(|it| it.is_update && !it.has_other_results)
    }

    fn result(
        &mut self,
        call: &Call,
        variant: u32,
        values: &Values,
    ) -> Result<Option<Datum>, Malformed> {
        let Some(answer) = call.answer else { return Ok(None) };
        let typed = |result: u32| read(&values.parsed(result), &self.model.answer);
        let is_echo =
            |result: u32| result == call.argument.unwrap_or(NULL) && self.is_silent(variant);

        match answer.result.map(|result| (typed(result), is_echo(result))) {
            Some((result, false)) => result.map(Some).map_err(|problem| answer.line.error(problem)),
            // The value is right in any case if it is the usual result.
            Some((Ok(result), true)) if self.is_usual(variant, &result) => Ok(Some(result)),
            _ => {
                self.unreported.push((variant, answer.line));
                Ok(None)
            }
        }
    }

    fn is_usual(&self, variant: u32, result: &Datum) -> bool {
        let tables = self.tables.borrow();
        tables
            .variants
            .get(&variant)
            .is_some_and(|it| tables.others.all[it.result as usize] == *result)
    }
}

impl opaque::Model for Executor<'_> {
    fn execute(&self, state: u32, operation: u32) -> Option<(u32, u32)> {
        if let Some(known) = self.tables.borrow().steps.get(&(state, operation)) {
            return *known;
        }

        let step = timed::Model::step(self, state, 0, Some(operation));
        let step = step.and_then(|(next, result)| Some((next, result?)));
        self.tables.borrow_mut().steps.insert((state, operation), step);
        step
    }

    fn bytes(&self) -> usize {
        let tables = self.tables.borrow();
        tables.states.bytes + BYTES_PER_ENTRY * tables.steps.len()
    }

    fn begin(&self) {
        if opaque::Model::bytes(self) > MAX_KEPT_BYTES {
            let tables = &mut *self.tables.borrow_mut();
            let initial = std::mem::take(&mut tables.states).all.swap_remove(0);
            tables.states.number(initial);
            tables.steps = FxHashMap::default();
        }
    }
}

impl timed::Model for Executor<'_> {
    fn step(&self, state: u32, time: u64, operation: Option<u32>) -> Option<(u32, Option<u32>)> {
        let tables = &mut *self.tables.borrow_mut();
        let asked = operation.map(|operation| &tables.others.all[operation as usize]);
        let kind = asked.map(variant);
        let step = self.model.step(&tables.states.all[state as usize], time, asked);
        let (next, result) = step.map_err(|why| tables.failure = Some(why)).ok()??;

        let next = tables.states.number(next);
        let result = result.map(|result| tables.others.number(result));
        if let Some((kind, result)) = kind.zip(result) {
            let first = Variant { result, has_other_results: false, is_update: false };
            let variant = tables.variants.entry(kind).or_insert(first);
            variant.has_other_results |= result != variant.result;
            variant.is_update |= next != state;
        }
        Some((next, result))
    }

    fn due(&self, state: u32) -> Option<u64> {
        let Kind::Sequential(object) = &self.model.object else { return None };
        let tables = &mut *self.tables.borrow_mut();
        let due = object.due(&tables.states.all[state as usize]);
        due.map_err(|why| tables.failure = Some(why)).ok()?
    }

    fn reads_time(&self) -> bool {
        self.model.reads_time()
    }

    fn bytes(&self) -> usize {
        opaque::Model::bytes(self)
    }

    fn begin(&self) {
        opaque::Model::begin(self);
    }
}
