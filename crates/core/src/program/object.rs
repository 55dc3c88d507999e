//! Evaluates the methods of the problem `Linearizable`. Checker, replay, simulator and node all learn
//! here what a round does for a client.
//!
//! Example: a round of `abd` that clears `pending` and sets `returned` ends an operation with an
//! answer.

use super::code::Routine;
use super::format::Format;
use super::resolve::{Param, Resolver};
use super::run::{Frame, Sight};
use super::{AnyValue, Program};
use crate::ir::Field;
use crate::ir::adversary::{is_earlier_value, is_hidden};
use crate::ir::reserved::REFUSES;
use crate::semantics::Stuck;
use crate::typed::{Effects, Expr, Function, Node, Ty, Typed};
use crate::{Datum, Sort};
use std::sync::Arc;

/// The most possibilities that one round of a history may consider.
pub const MAX_POSSIBILITIES: usize = 1 << 14;

/// Whether a history has failed at [`MAX_POSSIBILITIES`].
pub fn is_limit(why: &Stuck) -> bool {
    *why == limit()
}

pub(crate) fn limit() -> Stuck {
    Stuck::Sort(format!("the open operations have more than {MAX_POSSIBILITIES} possible outcomes"))
}

/// The sequential object of an algorithm, and the operations of its processes.
#[derive(Debug)]
pub struct Object {
    program: Program,
    helpers: Vec<Routine>,
    initial: Method,
    execute: Method,
    pending: Method,
    answer: Method,
    /// `None`: no answer is a refusal.
    is_refusal: Option<Method>,
    answer_sort: Sort,
    operation: Format,
    /// For each field of the state: whether `pending` or `answer` reads it.
    is_read: Vec<bool>,
    /// For each field: the value that every view has in its place, if any.
    blanks: Vec<Option<Datum>>,
    /// The state with `()` for the fields that are not read.
    view: Format,
}

#[derive(Debug)]
struct Method {
    routine: Routine,
    result: Format,
}

/// The fields of a state that its operations depend on. The others may be large.
#[derive(Clone, Debug)]
pub struct View {
    fields: AnyValue,
    pending: Option<Datum>,
}

impl View {
    /// The operation that the process works on.
    pub fn pending(&self) -> Option<&Datum> {
        self.pending.as_ref()
    }
}

/// What one round of one process does for its clients. The end comes first.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Change {
    /// The end of the operation that was pending before the round.
    pub end: Option<End>,
    /// The operation that starts.
    pub start: Option<Datum>,
}

/// How an operation stops being pending.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum End {
    /// With this answer.
    Answered(Datum),
    /// It stays open for ever.
    Abandoned,
}

impl Object {
    /// `None` unless the algorithm claims `Linearizable`.
    ///
    /// # Errors
    /// If a method of the problem is native.
    pub fn of(typed: &Typed) -> Result<Option<Object>, Stuck> {
        if typed.source.linearizable().is_none() {
            return Ok(None);
        }

        let (mut resolver, _) = Resolver::new(typed);
        let mut compile = |name: &str, result: &Sort| {
            let (function, _) = method(typed, name)?;
            let routine = resolver.function(function, &[Param::Value, Param::Value]);
            Ok::<_, Stuck>(Method { routine, result: Format::of(result) })
        };

        let pair = typed.sort(&method(typed, "execute")?.1.ty);
        let Some(pair @ Sort::Tuple(parts)) = &pair else {
            return Err(Stuck::Sort("the result of `execute` has no known type".into()));
        };
        let optional = |sort: &Sort| Sort::Option(Box::new(sort.clone()));
        let request = crate::ir::adversary::given_request(&typed.source);

        let mut is_read = vec![false; typed.source.fields.len()];
        for body in typed.reachable([method(typed, "pending")?.0, method(typed, "answer")?.0]) {
            note_fields(body, &Ty::of(&typed.source.state), &mut is_read);
        }
        let fields = &typed.source.fields;
        for (k, hidden) in fields.iter().enumerate() {
            is_read[k] |= fields
                .iter()
                .zip(&is_read)
                .any(|(field, is_read)| *is_read && is_earlier_value(hidden.name, field.name));
        }
        let blanks = fields.iter().zip(&is_read).map(|(field, is_read)| blank(field, *is_read));
        let mut view = typed.source.state.clone();
        if let Sort::Struct(_, fields) = &mut view {
            let unread = fields.iter_mut().zip(&is_read).filter(|(_, is_read)| !**is_read);
            unread.for_each(|((_, sort), _)| *sort = Sort::Unit);
        }

        Ok(Some(Object {
            initial: compile("initial_object", &parts[0])?,
            execute: compile("execute", pair)?,
            pending: compile("pending", &optional(request))?,
            answer: compile("answer", &optional(&parts[1]))?,
            is_refusal: typed
                .source
                .function(REFUSES)
                .map(|_| compile("is_refusal", &Sort::Bool))
                .transpose()?,
            answer_sort: parts[1].clone(),
            operation: Format::of(request),
            helpers: resolver.helpers,
            program: Program::of_typed(Arc::new(typed.clone())),
            blanks: blanks.collect(),
            is_read,
            view: Format::of(&view),
        }))
    }

    /// The sort of the answers.
    pub fn answer_sort(&self) -> &Sort {
        &self.answer_sort
    }

    /// For each field of the state: whether the operations depend on it.
    pub fn read_fields(&self) -> &[bool] {
        &self.is_read
    }

    /// The object before the first operation.
    pub fn initial(&self) -> Result<Datum, Stuck> {
        self.call(&self.initial, vec![])
    }

    /// The object after an operation, and the answer.
    pub fn execute(&self, object: &Datum, operation: &Datum) -> Result<(Datum, Datum), Stuck> {
        let arguments =
            vec![value(&self.initial.result, object)?, value(&self.operation, operation)?];
        match self.call(&self.execute, arguments)? {
            Datum::Tuple(pair) => Ok((pair[0].clone(), pair[1].clone())),
            other => Err(Stuck::Sort(format!("`execute` returns {other}, which is no pair"))),
        }
    }

    /// The same; `None` if `execute` panics, so that the operation is impossible in this state.
    pub fn attempt(
        &self,
        object: &Datum,
        operation: &Datum,
    ) -> Result<Option<(Datum, Datum)>, Stuck> {
        match self.execute(object, operation) {
            Err(why @ (Stuck::Native(_) | Stuck::Sort(_))) => Err(why),
            result => Ok(result.ok()),
        }
    }

    /// Whether an answer says that its operation has no effect.
    pub fn is_refusal(&self, answer: &Datum) -> Result<bool, Stuck> {
        let Some(method) = &self.is_refusal else { return Ok(false) };
        let answer = value(&Format::of(&self.answer_sort), answer)?;
        Ok(self.call(method, vec![answer])? == Datum::Bool(true))
    }

    /// The view of the state whose fields `field` gives by name.
    pub fn view(&self, field: &dyn Fn(&str) -> Option<Datum>) -> Result<View, Stuck> {
        let unfit = || Stuck::Sort("expected a state of this algorithm".into());
        let Format::Struct(name, names, _) = &self.view else { return Err(unfit()) };

        let read = |(name, blank): (&&str, &Option<Datum>)| blank.clone().or_else(|| field(name));
        let values: Option<Vec<Datum>> = names.iter().zip(&self.blanks).map(read).collect();
        let fields =
            value(&self.view, &Datum::Struct(name, names, values.ok_or_else(unfit)?.into()))?;

        let pending = payload(self.call(&self.pending, vec![fields.clone()])?);
        Ok(View { fields, pending })
    }

    /// The view of an untyped state.
    pub fn view_of(&self, state: &Datum) -> Result<View, Stuck> {
        self.view(&|name| state.field(name).cloned())
    }

    /// What the round from `old` to `new` does.
    pub fn change(&self, old: &View, new: &View) -> Result<Change, Stuck> {
        let answer =
            payload(self.call(&self.answer, vec![old.fields.clone(), new.fields.clone()])?);
        let end = match answer {
            Some(answer) => Some(End::Answered(answer)),
            None if old.pending == new.pending => return Ok(Change::default()),
            None => old.pending.as_ref().map(|_| End::Abandoned),
        };
        Ok(Change { end, start: new.pending.clone() })
    }

    fn call(&self, method: &Method, arguments: Vec<AnyValue>) -> Result<Datum, Stuck> {
        let result = Frame::run_with(&self.program, &self.helpers, Sight::default(), |frame| {
            frame.start(&method.routine, arguments)
        });
        result.map(|result| method.result.datum(&result)).map_err(|stuck| *stuck)
    }
}

/// The value that hides a field in a view. A hidden field is as in a state that the user's code
/// builds, so no comparison of whole states depends on it.
fn blank(field: &Field, is_read: bool) -> Option<Datum> {
    match is_read {
        true => is_hidden(field.name).then(|| field.sort.least()).flatten(),
        false => Some(Datum::Unit),
    }
}

fn method<'a>(typed: &'a Typed, name: &str) -> Result<(&'a Function, &'a Expr), Stuck> {
    let function = typed.helpers.iter().find(|helper| helper.name == name);
    function
        .filter(|function| !function.effects().contains(Effects::NATIVE))
        .and_then(|function| Some((function, function.body.as_ref().ok()?)))
        .ok_or_else(|| Stuck::Native(format!("`{name}` of `Linearizable` must not be native")))
}

/// Marks the fields of the state that `e` reads. Any use of a state other than as the argument of a
/// helper reads them all.
fn note_fields(e: &Expr, state: &Ty, is_read: &mut [bool]) {
    let is_state = |e: &Expr| e.ty == *state && e.variable().is_some();
    match &e.node {
        Node::Field(of, member) if is_state(of) => is_read[member.index] = true,
        _ if e.ty == *state => is_read.fill(true),
        node => {
            let is_passed = |child: &Expr| matches!(node, Node::Call(..)) && is_state(child);
            for child in e.children().into_iter().filter(|child| !is_passed(child)) {
                note_fields(child, state, is_read);
            }
        }
    }
}

fn value(format: &Format, datum: &Datum) -> Result<AnyValue, Stuck> {
    format.value(datum).ok_or_else(|| Stuck::Sort(format!("{datum} has an unexpected type")))
}

fn payload(option: Datum) -> Option<Datum> {
    if let Datum::Option(Some(inner)) = option { Some((*inner).clone()) } else { None }
}
