//! The states that explain what a process has reported: a step leads from each of them to all of its
//! outcomes, and each reported value keeps those that have it. Tests and logs are both tracked so.
//!
//! Example: `update` picks 1 or 2 into a field that the program does not report. Both states remain
//! possible until a message shows the value, and from then on the other value is a difference.

use heardof_core::ir::Algorithm;
use heardof_core::machine::Stuck;
use heardof_core::mailbox::Tape;
use heardof_core::{Datum, Sort};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Something that an implementation can report.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Part {
    /// The field of the state with this index. It is no ghost field.
    Field(usize),
    /// Whether the process has halted.
    Halted,
    /// The messages of the round with this index in the phase, by receiver.
    Messages(usize),
}

impl Part {
    /// All parts of an algorithm.
    pub fn all(algorithm: &Algorithm) -> impl Iterator<Item = Part> {
        let fields = (0..algorithm.fields.len()).filter(|k| !algorithm.fields[*k].ghost);
        let halted = algorithm.halted.as_ref().map(|_| Part::Halted);
        fields.map(Part::Field).chain(halted).chain((0..algorithm.rounds.len()).map(Part::Messages))
    }

    /// Its name in a report.
    pub fn name(self, algorithm: &Algorithm) -> String {
        match self {
            Part::Field(k) => algorithm.fields[k].name.into(),
            Part::Halted => "halted()".into(),
            Part::Messages(k) => format!("messages of {}", algorithm.rounds[k].name),
        }
    }

    /// The type of its values.
    pub fn sort(self, algorithm: &Algorithm) -> Sort {
        match self {
            Part::Field(k) => algorithm.fields[k].sort.clone(),
            Part::Halted => Sort::Bool,
            Part::Messages(k) => {
                Sort::Map(Box::new(Sort::Pid), Box::new(algorithm.rounds[k].message.clone()))
            }
        }
    }
}

/// A reported value that the model does not allow.
#[derive(Clone, Debug)]
pub struct Difference {
    /// What was reported.
    pub part: Part,
    /// The values that fit everything reported before it.
    pub expected: Vec<Datum>,
    /// Its value.
    pub actual: Datum,
}

/// The coin and the script of choices of a step.
#[derive(Clone)]
pub(crate) struct Decision {
    pub(crate) coin: bool,
    pub(crate) script: Box<[usize]>,
}

/// A step has more outcomes than its limit.
pub(crate) struct TooMany;

/// The outcomes of one step, from all states that are possible before it.
pub(crate) struct Outcomes<T> {
    pub(crate) all: Vec<T>,
    /// Why some choice has no result.
    pub(crate) panic: Option<Stuck>,
    /// How many more executions the step may take.
    remaining: usize,
}

impl<T> Outcomes<T> {
    pub(crate) fn new(limit: usize) -> Self {
        Outcomes { all: vec![], panic: None, remaining: limit }
    }

    /// Those of a step that executes nothing.
    pub(crate) fn of(all: Vec<T>) -> Self {
        Outcomes { all, panic: None, remaining: 0 }
    }

    /// Takes the step from one state with these coins, and with every script of choices.
    pub(crate) fn explore<R>(
        &mut self,
        sides: &[bool],
        step: impl Fn(bool, &Arc<Tape>) -> Result<R, Stuck>,
        outcome: impl Fn(Decision, R) -> T,
    ) -> Result<(), TooMany> {
        for &coin in sides {
            let mut next = Some(vec![]);
            while let Some(script) = next {
                self.remaining = self.remaining.checked_sub(1).ok_or(TooMany)?;
                let tape = Tape::new(script);
                match step(coin, &tape) {
                    Ok(result) => {
                        let decision = Decision { coin, script: tape.script().into() };
                        self.all.push(outcome(decision, result));
                    }
                    Err(why) => self.panic = Some(why),
                }
                next = tape.next_script();
            }
        }
        Ok(())
    }

    /// Keeps the outcomes in which a part has the reported value.
    pub(crate) fn compare(
        &mut self,
        part: Part,
        actual: &Datum,
        value: impl Fn(&T) -> &Datum,
    ) -> Result<(), Difference> {
        if self.all.iter().all(|outcome| value(outcome) != actual) {
            let expected = BTreeSet::from_iter(self.all.iter().map(value));
            let expected = expected.into_iter().cloned().collect();
            return Err(Difference { part, expected, actual: actual.clone() });
        }
        self.all.retain(|outcome| value(outcome) == actual);
        Ok(())
    }

    /// The first outcome with each key, which is all that decides its future.
    pub(crate) fn distinct<K: Ord>(mut self, key: impl Fn(&T) -> K) -> Vec<T> {
        let mut seen = BTreeSet::new();
        self.all.retain(|outcome| seen.insert(key(outcome)));
        self.all
    }
}
