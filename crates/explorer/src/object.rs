//! A `Sequential` object in the words of its source. The tools run it as one process, whose state
//! wraps the object. No view names that state.
//!
//! Example: the parameter `old` of a claim is the field `before` of that process.

use heardof_core::ir::adversary::is_hidden;
use heardof_core::ir::objects::claims::{Signature, Snapshot, is_timed, split_request};
use heardof_core::ir::{Algorithm, Field};
use heardof_core::object::STATE;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Sort};

/// What views call the time, and an object without fields. No field has these names.
const TIME: &str = "(time)";
const WHOLE: &str = "(object)";

/// A parameter of a claim.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Parameter {
    State,
    Old,
    New,
    Operation,
    Answer,
    Now,
}

impl Parameter {
    /// Those of a claim about steps, in their order, without the time.
    pub(crate) const OF_STEP: [Parameter; 4] =
        [Parameter::Old, Parameter::New, Parameter::Operation, Parameter::Answer];

    /// All that the claims of `algorithm` can have, with their sorts. An algorithm that is no
    /// object has none.
    pub(crate) fn all(algorithm: &Algorithm) -> Vec<(Parameter, &Sort)> {
        let Some(Signature { object, operation, answer }) = Signature::of(algorithm) else {
            return vec![];
        };

        let mut all = vec![(Parameter::State, object)];
        all.extend(Parameter::OF_STEP.into_iter().zip([object, object, operation, answer]));
        all.extend(time(algorithm).map(|time| (Parameter::Now, &time.sort)));
        all
    }

    /// Its name in an expression, and in the book.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Parameter::State => "s",
            Parameter::Old => "old",
            Parameter::New => "new",
            Parameter::Operation => "operation",
            Parameter::Answer => "answer",
            Parameter::Now => "now",
        }
    }

    /// What a claim gets for the step from `old` to `new`. `None` if there is no step, or if the
    /// step lacks an operation that this parameter needs.
    pub(crate) fn value<'a>(
        self,
        old: Option<&'a SystemData>,
        new: &'a SystemData,
    ) -> Option<&'a Datum> {
        let state = new.now.first()?;
        let Snapshot { object, call, .. } = Snapshot::of(state)?;
        match self {
            Parameter::State | Parameter::New => Some(object),
            Parameter::Old => {
                let previous = Snapshot::of(old?.now.first()?)?.object;
                Some(before_last_call(state).unwrap_or(previous))
            }
            Parameter::Operation => Some(call?.0),
            Parameter::Answer => Some(call?.1),
            Parameter::Now => state.field("time"),
        }
    }
}

/// An object with `advance`, before its `apply` in the round that has led to `state`. If that
/// round has no operation, it is the object before `advance`.
pub fn before_last_call(state: &Datum) -> Option<&Datum> {
    state.field("before")
}

/// The fields that views show: those of the object with its time, or else the written ones of a
/// process.
pub(crate) fn shown_fields(algorithm: &Algorithm) -> Vec<Field> {
    let Some(Signature { object, .. }) = Signature::of(algorithm) else {
        return algorithm.fields.iter().filter(|field| !is_hidden(field.name)).cloned().collect();
    };

    let field = |name, sort: &Sort| Field { name, sort: sort.clone(), output: false, ghost: false };
    let mut all = match object {
        Sort::Struct(_, fields) if !fields.is_empty() => {
            fields.iter().map(|(name, sort)| field(*name, sort)).collect()
        }
        other => vec![field(WHOLE, other)],
    };
    all.extend(time(algorithm).map(|time| field(TIME, &time.sort)));
    all
}

/// The names and values of the [`shown_fields`] in a state.
pub(crate) fn shown_values(state: &Datum) -> Vec<(&'static str, &Datum)> {
    let (Datum::Struct(STATE, ..), Some(Snapshot { object, .. })) = (state, Snapshot::of(state))
    else {
        return members(state);
    };

    let mut all = members(object);
    all.extend(all.is_empty().then_some((WHOLE, object)));
    all.extend(state.field("time").map(|time| (TIME, time)));
    all
}

/// A request as a picture shows it. That of an object is its operation with the answer in the
/// state `after` it, or a timer.
pub(crate) fn request_text(
    algorithm: &Algorithm,
    request: &Datum,
    after: Option<&Datum>,
) -> String {
    if !algorithm.is_object() {
        return request.to_string();
    }

    match (split_request(request).1, after.and_then(|state| Snapshot::of(state)?.call)) {
        (None, _) => "timer".into(),
        (Some(operation), None) => operation.to_string(),
        (Some(operation), Some((_, answer))) => format!("{operation} → {answer}"),
    }
}

fn members(value: &Datum) -> Vec<(&'static str, &Datum)> {
    let Datum::Struct(_, names, values) = value else { return vec![] };
    names.iter().copied().zip(values.iter()).filter(|(name, _)| !is_hidden(name)).collect()
}

fn time(algorithm: &Algorithm) -> Option<&Field> {
    algorithm.fields.iter().find(|field| is_timed(algorithm) && field.name == "time")
}
