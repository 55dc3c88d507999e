//! The facts of a reason, and their confirmation: each is compiled from its printed text, as the
//! explorer would do it, and must have its stated value.
//!
//! Example: a fact whose text is no expression is replaced by the fields that it has read.

use super::Reads;
use crate::expression::{BEFORE_RESTART, Expression, Systems};
use crate::object::Parameter;
use crate::page::cut;
use heardof_core::ir::Algorithm;
use heardof_core::ir::adversary::visible;
use heardof_core::machine::Machine;
use heardof_core::{Datum, Pid};
use std::fmt;

/// The most characters of a value.
const MAX_VALUE_CHARS: usize = 160;

/// The most characters of an expression. One that is cut would be no expression.
const MAX_CODE_CHARS: usize = 300;

/// `code` has this value.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Statement {
    pub(super) code: String,
    pub(super) value: Datum,
}

#[derive(Clone, PartialEq, Debug)]
pub(super) struct Fact {
    pub(super) statement: Statement,
    /// How the two sides of a comparison relate.
    pub(super) relation: Option<String>,
    pub(super) operands: Vec<Statement>,
    pub(super) reads: Reads,
}

/// Evaluates statements at one point of a run.
pub(super) struct Judge<'a> {
    pub(super) written: &'a Algorithm,
    pub(super) machine: &'a dyn Machine,
    pub(super) systems: Systems<'a>,
}

impl Fact {
    pub(super) fn new(code: String, value: Datum, reads: Reads) -> Fact {
        Fact { statement: Statement { code, value }, relation: None, operands: vec![], reads }
    }

    fn words(&self) -> impl Iterator<Item = &str> {
        self.statement.code.split(|c: char| !c.is_alphanumeric() && c != '_')
    }
}

impl Judge<'_> {
    /// The true ones of `facts`. The fields that explain the others, and the `unexplained` ones,
    /// follow with their values.
    pub(super) fn confirmed(&self, mut facts: Vec<Fact>, mut unexplained: Reads) -> Vec<Fact> {
        // Each compilation costs as much as one of the algorithm, so first try all at once.
        let all = facts.iter().flat_map(|fact| [&fact.statement].into_iter().chain(&fact.operands));
        if !self.are_true(&Vec::from_iter(all)) {
            facts.retain_mut(|fact| {
                fact.operands.retain(|operand| self.are_true(&[operand]));
                let is_true = self.are_true(&[&fact.statement]);
                unexplained.extend(fact.reads.iter().filter(|_| !is_true));
                is_true
            });
        }

        // A fact about values alone does not tell where they come from.
        let is_anonymous = |fact: &&Fact| {
            let is_state = |word: &str| {
                ["s", "old", "new", BEFORE_RESTART].contains(&word)
                    || Pid::all(self.systems.now.now.len()).any(|p| word == p.to_string())
            };
            !fact.words().any(is_state)
        };
        unexplained.extend(facts.iter().filter(is_anonymous).flat_map(|fact| &fact.reads));
        unexplained.retain(|read| {
            !facts.iter().any(|it| it.reads.contains(read) && it.words().any(|word| word == read.1))
        });

        facts.extend(unexplained.into_iter().flat_map(|read| self.field_values(read)));
        facts
    }

    fn are_true(&self, statements: &[&Statement]) -> bool {
        if statements.iter().any(|it| it.code.chars().nth(MAX_CODE_CHARS).is_some()) {
            return false;
        }

        let codes = String::from_iter(statements.iter().map(|it| format!("{}, ", it.code)));
        let values = statements.iter().map(|it| it.value.clone()).chain([Datum::Bool(true)]);
        let n = self.systems.now.now.len();
        let compile =
            || Expression::compile(self.written, self.machine, n, &format!("({codes}true)"));
        statements.is_empty()
            || compile().ok().filter(|it| !it.is_per_process()).is_some_and(|expression| {
                expression.value(self.systems, Pid::new(0))
                    == Some(Ok(Datum::tuple(values.collect())))
            })
    }

    /// A field in the state, or on both sides of the step.
    fn field_values(&self, (p, field): (Pid, &'static str)) -> Vec<Fact> {
        let Systems { old, now, .. } = self.systems;
        let object = |it: Parameter| (it.name().to_string(), it.value(old, now));
        let sides = match (old, self.written.is_object()) {
            (Some(_), true) => vec![object(Parameter::Old), object(Parameter::New)],
            (None, true) => vec![object(Parameter::State)],
            (Some(old), false) => vec![
                (format!("old[{p}]"), old.now.get(p.index())),
                (format!("new[{p}]"), now.now.get(p.index())),
            ],
            (None, false) => vec![(p.to_string(), now.now.get(p.index()))],
        };
        let fact = |(name, state): (String, Option<&Datum>)| {
            let value = state?.field(field)?.clone();
            Some(Fact::new(format!("{name}.{field}"), value, Reads::from([(p, field)])))
        };
        sides.into_iter().filter_map(fact).collect()
    }
}

impl fmt::Display for Statement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` is {}", self.code, shown(&self.value))
    }
}

impl fmt::Display for Fact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let operands = self.operands.iter().map(Statement::to_string);
        let details = Vec::from_iter(self.relation.iter().cloned().chain(operands));
        let colon = if details.is_empty() { "" } else { ": " };
        write!(f, "{}{colon}{}", self.statement, details.join(", "))
    }
}

pub(super) fn shown(value: &Datum) -> String {
    cut(&visible(value).to_string(), MAX_VALUE_CHARS)
}
