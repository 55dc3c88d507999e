//! What the page shows besides the run: the source that one process executes, and the user's
//! expressions. It keeps what is costly to derive from the algorithm.
//!
//! Example: a step to the next round parses no file and compiles no expression.

use super::action::FocusEdit;
use super::address::{Focus, MAX_EXPRESSIONS};
use super::coverage::Coverage;
use crate::expression::{Expression, ExpressionError};
use crate::scenario::model::Model;
use crate::scenario::run::Run;
use heardof_core::ir::schedule;
use heardof_reader::{File, outline};
use std::collections::BTreeMap;

#[derive(Default)]
pub(crate) struct Inspector {
    pub focus: Focus,
    files: Vec<(File, Vec<outline::Function>)>,
    compiled: BTreeMap<String, Compiled>,
    target: Target,
}

pub(crate) type Compiled = Result<Expression, ExpressionError>;

/// What a compiled expression depends on, besides the algorithm.
#[derive(Default, PartialEq)]
struct Target {
    n: usize,
    max_late: Option<u8>,
    is_scheduled: bool,
}

impl Inspector {
    /// An inspector for the algorithm that was read from `sources`.
    pub(crate) fn new(sources: &[File]) -> Inspector {
        let files = sources.iter().map(|file| (file.clone(), outline::functions(&file.text)));
        Inspector { files: files.collect(), ..Inspector::default() }
    }

    pub(crate) fn edit(&mut self, edit: &FocusEdit) -> Result<(), String> {
        let (index, text) = match edit {
            FocusEdit::Watch { index, value } => (*index, value.replace(char::is_control, " ")),
            FocusEdit::Unwatch { text } => {
                self.focus.expressions.retain(|known| known != text);
                return Ok(());
            }
            FocusEdit::Select { p } => {
                self.focus.process = Some(*p);
                return Ok(());
            }
        };

        let all = &mut self.focus.expressions;
        if let Some(known) = all.get_mut(index) {
            *known = text.trim().into();
        } else if all.len() < MAX_EXPRESSIONS {
            all.push(text.trim().into());
        } else {
            return Err(format!("the page evaluates at most {MAX_EXPRESSIONS} expressions"));
        }
        all.retain(|text| !text.is_empty());
        Ok(())
    }

    /// Compiles the expressions of the focus for `run`.
    pub(crate) fn compile(&mut self, model: &Model<'_>, run: &Run) {
        let scenario = run.scenario();
        let is_scheduled = schedule::is_scheduled(run.machine(model).algorithm());
        let target = Target { n: scenario.setup.n, max_late: scenario.late.bound, is_scheduled };
        self.compiled
            .retain(|text, _| target == self.target && self.focus.expressions.contains(text));
        self.target = target;

        for text in &self.focus.expressions {
            let compile = || {
                Expression::compile(model.algorithm(), run.machine(model), scenario.setup.n, text)
            };
            self.compiled.entry(text.clone()).or_insert_with(compile);
        }
    }

    /// The expressions that are compiled, in the user's order.
    pub(crate) fn expressions(&self) -> impl Iterator<Item = (&String, &Compiled)> {
        self.focus.expressions.iter().filter_map(|text| self.compiled.get_key_value(text))
    }

    pub(crate) fn has_sources(&self) -> bool {
        !self.files.is_empty()
    }

    /// The source of a function. Positions in the IR name no file, so it is the only function of
    /// that name that contains them all. Generated code has none.
    pub(crate) fn source(&self, coverage: &Coverage) -> Option<(&File, &outline::Function)> {
        let words: Vec<&str> =
            coverage.name.split(|c: char| !c.is_alphanumeric() && c != '_').collect();
        let is_named = |name: &String| words.contains(&name.as_str());
        let ends = [coverage.nodes.keys().next()?, coverage.nodes.keys().next_back()?];

        let mut found = vec![];
        for (file, functions) in &self.files {
            let fitting = functions.iter().filter(|function| {
                is_named(&function.name) && ends.iter().all(|at| function.range.contains(at))
            });
            found.extend(fitting.map(|function| (file, function)));
        }
        if found.len() > 1 {
            found.retain(|(_, function)| function.owner.as_ref().is_some_and(is_named));
        }
        found.pop().filter(|_| found.is_empty())
    }
}
