//! An expression that the user has typed, compiled once and evaluated in the frames of a run.
//!
//! Example: `p.x == s[p0].x` has a value for each process, because it uses `p`.

use crate::scenario::Scenario;
use crate::scenario::model::Model;
use crate::scenario::step::Frame;
use crate::scenario::{MAX_PROCESSES, adversary};
use heardof_core::ir::adversary::visible;
use heardof_core::ir::sorts::SortError;
use heardof_core::ir::{Speaks, schedule};
use heardof_core::machine::{Stuck, Subject};
use heardof_core::program::Fragment;
use heardof_core::{Datum, Machine, Pid, Program, Sort};
use heardof_reader::Diagnostic;

/// The most characters of an expression.
const MAX_CHARS: usize = 1000;

pub(crate) struct Expression {
    program: Program,
    fragment: Fragment,
    speaks: Speaks,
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
    #[error("an expression can use `old` or `ho`, but not both")]
    TwoSubjects,
    #[error("the result is not a value of a known type; try `s.round()` or `ho.of(i)`")]
    NoValue,
    #[error(
        "with late messages or restarts, a result cannot contain whole states; use their fields"
    )]
    NestedState,
    #[error("there is no process {0}")]
    NoProcess(Pid),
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
    /// Compiles `text` for the runs that begin like `scenario`.
    pub(crate) fn compile(
        model: &Model<'_>,
        scenario: &Scenario,
        text: &str,
    ) -> Result<Expression, ExpressionError> {
        if text.chars().nth(MAX_CHARS).is_some() {
            return Err(ExpressionError::TooLong);
        }

        let mut offered = vec![Argument::State, Argument::Id];
        offered.extend(Pid::all(MAX_PROCESSES).map(Argument::Named));
        let mut variables =
            vec![("old".into(), "System"), ("s".into(), "System"), ("ho".into(), "HeardOf")];
        variables.extend(offered.iter().map(|argument| match argument {
            Argument::State => ("p".into(), model.algorithm().type_name.as_str()),
            Argument::Id => ("i".into(), "Pid"),
            Argument::Named(p) => (p.to_string(), "Pid"),
        }));

        let Scenario { setup, late, .. } = scenario;
        let mut algorithm = heardof_reader::expression::add(model.algorithm(), text, &variables)
            .map_err(|error| ExpressionError::Unreadable(with_advice(error, model, text)))?;
        // The extension adds its helpers after this one.
        let index = algorithm.functions.len() - 1;
        if let Some(extended) = adversary::extended(&algorithm, late.bound)? {
            algorithm = extended;
        }
        if schedule::is_scheduled(model.machine(setup, late.bound).algorithm()) {
            algorithm = schedule::scheduled(&algorithm)?;
        }
        let program = Program::new(&algorithm)?;
        let helper = &program.typed().helpers[index];
        let body = helper.body.as_ref().expect("an expression is not native");
        let result = program.typed().sort(&body.ty).ok_or(ExpressionError::NoValue)?;

        // `value` removes the hidden fields of a state only if it is the whole result.
        let has_hidden_fields = algorithm.state != model.algorithm().state;
        let is_state = |sort: &Sort| *sort == algorithm.state;
        if has_hidden_fields && !is_state(&result) && result.any(&is_state) {
            return Err(ExpressionError::NestedState);
        }

        let is_used = |variable| body.any(&|e| e.variable() == Some(variable));
        let ([old, now, heard], others) =
            helper.params.split_first_chunk().expect("the subjects come first");
        let (speaks, subjects) = match (is_used(old), is_used(heard)) {
            (true, true) => return Err(ExpressionError::TwoSubjects),
            (true, false) => (Speaks::Step, vec![old.clone(), now.clone()]),
            (false, true) => (Speaks::StateHeard, vec![now.clone(), heard.clone()]),
            (false, false) => (Speaks::State, vec![now.clone()]),
        };

        let mut arguments = vec![];
        let mut values = vec![];
        for (argument, variable) in offered.into_iter().zip(others) {
            match argument {
                _ if !is_used(variable) => continue,
                Argument::Named(p) if p.index() >= setup.n => {
                    return Err(ExpressionError::NoProcess(p));
                }
                _ => arguments.push(argument),
            }
            values.push(variable.clone());
        }

        let fragment = Fragment::new(&program, speaks, &subjects, &values, body);
        Ok(Expression { program, fragment, speaks, arguments, result })
    }

    /// Whether each process has its own value.
    pub(crate) fn is_per_process(&self) -> bool {
        self.arguments.iter().any(|argument| matches!(argument, Argument::State | Argument::Id))
    }

    /// The value for `p` in the frame `at`. `None` if that frame lacks a round or a state that the
    /// expression needs.
    pub(crate) fn value(
        &self,
        frames: &[Frame],
        at: usize,
        p: Pid,
    ) -> Option<Result<Datum, Stuck>> {
        let Frame { state, round, .. } = frames.get(at).filter(|frame| !frame.is_stuck())?;
        let subject = match self.speaks {
            Speaks::Step => Subject::Step(&frames[at.checked_sub(1)?].state, state),
            Speaks::StateHeard => Subject::StateHeard(state, &round.as_ref()?.sets),
            _ => Subject::State(state),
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

fn described(Diagnostic { from, message, help, .. }: &Diagnostic) -> String {
    let place = if from.column > 1 { format!("column {}: ", from.column) } else { String::new() };
    if help.is_empty() { format!("{place}{message}") } else { format!("{place}{message}; {help}") }
}

/// Tells how to name a field, if the error is at one that lacks its process.
fn with_advice(error: Diagnostic, model: &Model<'_>, text: &str) -> Diagnostic {
    let [from, to] = [error.from, error.to].map(|at| at.column.saturating_sub(1) as usize);
    let before = String::from_iter(text.chars().take(from));
    let word = String::from_iter(text.chars().take(to).skip(from));

    if before.ends_with('.') || model.algorithm().fields.iter().all(|field| field.name != word) {
        return error;
    }
    let message = format!("`{word}` is not a variable");
    Diagnostic { message, help: "a field needs `p.` or `s[p0].`".into(), ..error }
}
