//! An expression that the user has typed or a reason prints, compiled once and evaluated at the
//! points of a run.
//!
//! Example: `p.x == p0.x` has a value for each process, because it uses `p`. An expression about
//! an object has the parameters of its claims instead, such as `new.token > old.token`.

use crate::extent::{MAX_PROCESSES, extended};
use crate::object::{Parameter, shown_fields};
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::adversary::{Extension, before_restart, visible};
use heardof_core::ir::sorts::SortError;
use heardof_core::ir::{Algorithm, Speaks, SpecKind, schedule};
use heardof_core::machine::{Stuck, Subject};
use heardof_core::program::Fragment;
use heardof_core::system::SystemData;
use heardof_core::typed::{Expr, Function, Node, Ty, Typed};
use heardof_core::{Datum, Machine, Pid, Program, Sort};
use heardof_reader::Diagnostic;

/// The system between a round and the restarts after it.
pub(crate) const BEFORE_RESTART: &str = "before_restart";

/// The most characters of an expression.
const MAX_CHARS: usize = 1000;

pub(crate) struct Expression {
    program: Program,
    fragment: Fragment,
    about: About,
    /// The variables that it uses, besides those of its subject.
    arguments: Vec<Argument>,
    result: Sort,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum ExpressionError {
    #[error("an expression has at most {MAX_CHARS} characters")]
    TooLong,
    #[error("{}", described(.0))]
    Unreadable(Diagnostic),
    #[error("{}", .0.message)]
    IllTyped(#[from] SortError),
    #[error("an expression cannot use `ho` with `old`, and `{BEFORE_RESTART}` with two others")]
    TooManySubjects,
    #[error("`{BEFORE_RESTART}` has only the fields that a property of steps reads, not `{0}`")]
    NotKept(String),
    #[error("the result is not a value of a known type; try `s.round()` or `ho.of(i)`")]
    NoValue,
    #[error(
        "with late messages or restarts, a result cannot contain whole states; use their fields"
    )]
    NestedState,
    #[error("there is no process {0}")]
    NoProcess(Pid),
}

/// A point of a run.
#[derive(Clone, Copy)]
pub(crate) struct Systems<'a> {
    /// Before the last round.
    pub(crate) old: Option<&'a SystemData>,
    pub(crate) now: &'a SystemData,
    /// Of the last round.
    pub(crate) sets: Option<&'a HeardOfData>,
}

/// The subjects of an expression.
#[derive(Clone, Copy)]
enum About {
    State,
    StateAndSets,
    Step,
    /// `old` and `before_restart`
    Round,
    /// `before_restart` and `new`
    Restart,
}

#[derive(Clone)]
enum Argument {
    /// `p`
    State,
    /// `i`
    Id,
    /// `p0`, `p1`, ..
    Named(Pid),
    /// `old`, `operation`, .. of an object.
    Claimed(Parameter, Sort),
    /// A string literal, and the variable that stands for it.
    Text(String, Datum),
}

impl Argument {
    /// Those that an expression about `algorithm` can use by name.
    fn named(algorithm: &Algorithm) -> Vec<Argument> {
        if algorithm.is_object() {
            let all = Parameter::all(algorithm).into_iter();
            return all.map(|(it, sort)| Argument::Claimed(it, sort.clone())).collect();
        }

        let named = Pid::all(MAX_PROCESSES).map(Argument::Named);
        [Argument::State, Argument::Id].into_iter().chain(named).collect()
    }

    /// The name and the type of its variable.
    fn variable(&self, algorithm: &Algorithm) -> (String, String) {
        match self {
            Argument::State => ("p".into(), algorithm.type_name.clone()),
            Argument::Id => ("i".into(), "Pid".into()),
            Argument::Named(p) => (p.to_string(), "Pid".into()),
            Argument::Claimed(parameter, sort) => (parameter.name().into(), sort.to_string()),
            Argument::Text(name, _) => (name.clone(), "String".into()),
        }
    }
}

impl Expression {
    /// Compiles `text` for runs of `n` processes on `machine`, which is what the tools run for the
    /// `written` algorithm.
    pub(crate) fn compile(
        written: &Algorithm,
        machine: &dyn Machine,
        n: usize,
        text: &str,
    ) -> Result<Expression, ExpressionError> {
        if text.chars().nth(MAX_CHARS).is_some() {
            return Err(ExpressionError::TooLong);
        }

        // The language has a string literal only as the message of a panic.
        let mut offered = Argument::named(written);
        let mut read = with_expression(written, text, &offered);
        if let (Err(_), (replaced, texts)) = (&read, without_literals(text))
            && !texts.is_empty()
        {
            offered.extend(texts);
            read = with_expression(written, &replaced, &offered);
        }

        let mut algorithm =
            read.map_err(|error| ExpressionError::Unreadable(with_advice(error, written, text)))?;
        // The extension adds its helpers after this one.
        let index = algorithm.functions.len() - 1;
        let max_late = Extension::of(machine.algorithm()).and_then(|it| it.max_late());
        if let Some(extended) = extended(&algorithm, max_late)? {
            algorithm = extended;
        }
        if schedule::is_scheduled(machine.algorithm()) {
            algorithm = schedule::scheduled(&algorithm)?;
        }
        let program = Program::new(&algorithm)?;
        let helper = &program.typed().helpers[index];
        let body = helper.body.as_ref().expect("an expression is not native");
        let result = program.typed().sort(&body.ty).ok_or(ExpressionError::NoValue)?;

        // `value` removes the hidden fields of a state only if it is the whole result.
        let has_hidden_fields = algorithm.state != written.state;
        let is_state = |sort: &Sort| *sort == algorithm.state;
        if has_hidden_fields && !is_state(&result) && result.any(&is_state) {
            return Err(ExpressionError::NestedState);
        }

        let ([old, between, now, new, heard], others) =
            helper.params.split_first_chunk().expect("the subjects come first");
        let body = &body.clone().rewritten(&mut |e| match e.variable() == Some(new) {
            true => Expr::new(Node::Var(now.clone()), e.ty, e.at),
            false => e,
        });

        let is_used = |variable| body.mentions(variable);
        let (about, speaks, subjects) = match [old, between, now, heard].map(is_used) {
            [false, false, _, false] => (About::State, Speaks::State, vec![now]),
            [false, false, _, true] => (About::StateAndSets, Speaks::StateHeard, vec![now, heard]),
            [true, false, _, false] => (About::Step, Speaks::Step, vec![old, now]),
            [true, true, false, false] => (About::Round, Speaks::Step, vec![old, between]),
            [false, true, _, false] => (About::Restart, Speaks::Step, vec![between, now]),
            _ => return Err(ExpressionError::TooManySubjects),
        };
        let subjects = Vec::from_iter(subjects.into_iter().cloned());
        if is_used(between) {
            check_kept(program.typed(), helper)?;
        }

        let mut arguments = vec![];
        let mut values = vec![];
        for (argument, variable) in offered.into_iter().zip(others) {
            match argument {
                _ if !is_used(variable) => continue,
                Argument::Named(p) if p.index() >= n => {
                    return Err(ExpressionError::NoProcess(p));
                }
                _ => arguments.push(argument),
            }
            values.push(variable.clone());
        }

        let fragment = Fragment::new(&program, speaks, &subjects, &values, body);
        Ok(Expression { program, fragment, about, arguments, result })
    }

    /// Whether each process has its own value.
    pub(crate) fn is_per_process(&self) -> bool {
        self.arguments.iter().any(|argument| matches!(argument, Argument::State | Argument::Id))
    }

    /// The value for `p`. `None` if the point lacks a round or an operation that the expression
    /// needs.
    pub(crate) fn value(
        &self,
        Systems { old, now: state, sets }: Systems<'_>,
        p: Pid,
    ) -> Option<Result<Datum, Stuck>> {
        let between =
            || SystemData { now: state.now.iter().map(before_restart).collect(), ..state.clone() };
        let subject = match self.about {
            About::State => Subject::State(state),
            About::StateAndSets => Subject::StateHeard(state, sets?),
            About::Step => Subject::Step(old?, state),
            About::Round => Subject::Step(old?, &between()),
            About::Restart => Subject::Step(&between(), state),
        };

        let ids: Vec<Datum> = Pid::all(state.now.len()).map(Datum::Pid).collect();
        let mut values = vec![];
        for argument in &self.arguments {
            values.push(match argument {
                Argument::State => (self.program.algorithm().state.clone(), &state.now[p.index()]),
                Argument::Id => (Sort::Pid, &ids[p.index()]),
                Argument::Named(q) => (Sort::Pid, &ids[q.index()]),
                Argument::Claimed(parameter, sort) => (sort.clone(), parameter.value(old, state)?),
                Argument::Text(_, text) => (Sort::Text, text),
            });
        }
        let result = self.fragment.value(&self.program, subject, &values, &self.result);
        Some(result.map(|value| visible(&value)))
    }
}

/// `written` with `text` as its last helper. Its parameters are the five subjects, then `offered`.
fn with_expression(
    written: &Algorithm,
    text: &str,
    offered: &[Argument],
) -> Result<Algorithm, Diagnostic> {
    // The names `old`, `s` and `new` of an object are no systems.
    let prefix = if written.is_object() { "_" } else { "" };
    let systems = ["old", BEFORE_RESTART, "s", "new"].map(|name| (name, "System"));
    let subjects = systems.into_iter().chain([("ho", "HeardOf")]);

    let others = Vec::from_iter(offered.iter().map(|argument| argument.variable(written)));
    let mut variables = Vec::from_iter(subjects.map(|(name, ty)| (format!("{prefix}{name}"), ty)));
    variables.extend(others.iter().map(|(name, ty)| (name.clone(), ty.as_str())));
    heardof_reader::expression::add(written, text, &variables)
}

/// `text` with a variable in the place of each string literal. The columns stay, for errors.
fn without_literals(mut text: &str) -> (String, Vec<Argument>) {
    let (mut replaced, mut texts) = (String::new(), vec![]);
    while let Some(start) = text.find('"') {
        // The literal ends at the first quote that is not escaped.
        let (before, rest) = text.split_at(start);
        let mut ends = rest.match_indices('"').skip(1).map(|(quote, _)| quote + 1);
        let read = |end: usize| Some((end, Datum::parse(&rest[..end], &Sort::Text).ok()?));
        let Some((end, value)) = ends.find_map(read) else { break };

        let name = format!("_{}", texts.len());
        replaced += &format!("{before}{name:0$}", rest[..end].chars().count());
        texts.push(Argument::Text(name, value));
        text = &rest[end..];
    }
    (replaced + text, texts)
}

/// The extension keeps what a restart overwrites only for the properties of steps.
fn check_kept(typed: &Typed, expression: &Function) -> Result<(), ExpressionError> {
    let fields = |functions: Vec<&Function>| {
        let mut names = vec![];
        for body in typed.reachable(functions) {
            body.walk(&mut |e| match &e.node {
                Node::Field(of, it) if of.ty == Ty::of(&typed.source.state) => {
                    names.push(it.name.clone())
                }
                _ => {}
            });
        }
        names
    };

    let of_steps =
        typed.specs.iter().filter(|it| it.speaks == Speaks::Step && it.kind == SpecKind::Property);
    let kept = fields(of_steps.map(|spec| &spec.function).collect());
    let missing = fields(vec![expression]).into_iter().find(|name| !kept.contains(name));
    missing.map_or(Ok(()), |name| Err(ExpressionError::NotKept(name)))
}

fn described(Diagnostic { from, message, help, .. }: &Diagnostic) -> String {
    let place = if from.column > 1 { format!("column {}: ", from.column) } else { String::new() };
    if help.is_empty() { format!("{place}{message}") } else { format!("{place}{message}; {help}") }
}

/// Tells how to name a field, if the error is at one that lacks its process.
fn with_advice(error: Diagnostic, written: &Algorithm, text: &str) -> Diagnostic {
    let [from, to] = [error.from, error.to].map(|at| at.column.saturating_sub(1) as usize);
    let before = String::from_iter(text.chars().take(from));
    let word = String::from_iter(text.chars().take(to).skip(from));

    if before.ends_with('.') || shown_fields(written).iter().all(|field| field.name != word) {
        return error;
    }
    let message = format!("`{word}` is not a variable");
    let owners = if written.is_object() { "`s.`, `old.` or `new.`" } else { "`p.` or `p0.`" };
    Diagnostic { message, help: format!("a field needs {owners}"), ..error }
}
