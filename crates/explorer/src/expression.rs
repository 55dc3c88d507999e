//! An expression that the user has typed or a reason prints, compiled once and evaluated at the
//! points of a run.
//!
//! Example: `p.x == p0.x` has a value for each process, because it uses `p`.

use crate::extent::{MAX_PROCESSES, extended};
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

#[derive(Clone, Copy)]
enum Argument {
    /// `p`
    State,
    /// `i`
    Id,
    /// `p0`, `p1`, ..
    Named(Pid),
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

        let mut offered = vec![Argument::State, Argument::Id];
        offered.extend(Pid::all(MAX_PROCESSES).map(Argument::Named));
        let systems = ["old", BEFORE_RESTART, "s", "new"].map(|name| (name.into(), "System"));
        let mut variables = [&systems[..], &[("ho".into(), "HeardOf")]].concat();
        variables.extend(offered.iter().map(|argument| match argument {
            Argument::State => ("p".into(), written.type_name.as_str()),
            Argument::Id => ("i".into(), "Pid"),
            Argument::Named(p) => (p.to_string(), "Pid"),
        }));

        let mut algorithm = heardof_reader::expression::add(written, text, &variables)
            .map_err(|error| ExpressionError::Unreadable(with_advice(error, written, text)))?;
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

    /// The value for `p`. `None` if the point lacks a round that the expression needs.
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
        let value = |argument: &Argument| match argument {
            Argument::State => (self.program.algorithm().state.clone(), &state.now[p.index()]),
            Argument::Id => (Sort::Pid, &ids[p.index()]),
            Argument::Named(q) => (Sort::Pid, &ids[q.index()]),
        };
        let values: Vec<_> = self.arguments.iter().map(value).collect();
        let result = self.fragment.value(&self.program, subject, &values, &self.result);
        Some(result.map(|value| visible(&value)))
    }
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

    if before.ends_with('.') || written.fields.iter().all(|field| field.name != word) {
        return error;
    }
    let message = format!("`{word}` is not a variable");
    Diagnostic { message, help: "a field needs `p.` or `p0.`".into(), ..error }
}
