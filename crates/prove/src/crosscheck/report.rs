//! The results of a cross-check: how much agreed, or the first disagreement.

use super::plan::{Item, Plan};
use super::run::Run;
use crate::lower::record::Source;
use heardof_core::machine::Stuck;
use std::fmt;

/// What a cross-check without a disagreement has compared.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Report {
    /// The number of executions.
    pub runs: usize,
    /// The number of rounds in them.
    pub rounds: usize,
    /// The largest number of processes in them.
    pub max_n: usize,
    /// One entry for each formula of the conditions.
    pub formulas: Vec<Tally>,
    /// Whether the timeout ended the cross-check before its budget did.
    pub timed_out: bool,
    /// The indices in `formulas` of `init` and of the rounds.
    steps: Vec<usize>,
}

/// The comparisons of one formula.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Tally {
    /// What the formula stands for, such as `round Collect` or `axiom min_len`. Formulas for
    /// different copies of the state share a name.
    pub name: String,
    /// How often it was true, as it should be.
    pub held: usize,
    /// How often it was false, as it should be.
    pub failed: usize,
    /// How many comparisons had no result.
    pub skipped: usize,
    /// Why the last of these had none, or why none was attempted.
    pub obstacle: Option<Obstacle>,
}

/// Why a formula could not be compared.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Obstacle {
    /// The prover composes the formula itself, so no function of the algorithm computes it.
    NoCounterpart,
    /// No execution got to a place where the formula applies.
    NotReached,
    /// Evaluating the formula takes more than the budget of one comparison.
    TooLong,
    /// A number does not fit into 64 bits.
    Overflow,
    /// An operation is outside its domain here; a definedness condition excludes this state.
    Undefined,
    /// The evaluator cannot execute the function, or the formula ranges over values that cannot be
    /// enumerated.
    Unsupported,
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Obstacle::NoCounterpart => "no function of the algorithm computes it",
            Obstacle::NotReached => "no execution reached it",
            Obstacle::TooLong => "its evaluation exceeds the budget",
            Obstacle::Overflow => "a number exceeds 64 bits",
            Obstacle::Undefined => "an operation was undefined",
            Obstacle::Unsupported => "it cannot be evaluated on concrete values",
        })
    }
}

impl Tally {
    /// The number of comparisons with a result.
    pub fn compared(&self) -> usize {
        self.held + self.failed
    }
    pub(super) fn skip(&mut self, obstacle: Obstacle) {
        self.skipped += 1;
        self.obstacle = Some(obstacle);
    }
}

impl Report {
    /// The first entries of `formulas` belong to the items of the plan, in order.
    pub(super) fn new(plan: &Plan<'_>) -> Report {
        let tally = |name: &String, obstacle| Tally {
            name: name.clone(),
            held: 0,
            failed: 0,
            skipped: 0,
            obstacle,
        };
        let items = plan.items.iter().map(|item| tally(&item.name, None));
        let others =
            plan.without_counterpart.iter().map(|name| tally(name, Some(Obstacle::NoCounterpart)));
        let is_step =
            |item: &Item<'_>| matches!(item.source, Some(Source::Init | Source::Round { .. }));
        let steps = plan
            .items
            .iter()
            .enumerate()
            .filter(|(_, item)| is_step(item))
            .map(|(k, _)| k)
            .collect();
        Report {
            steps,
            runs: 0,
            rounds: 0,
            max_n: 0,
            formulas: items.chain(others).collect(),
            timed_out: false,
        }
    }
    pub(super) fn add_run(&mut self, run: &Run<'_>) {
        self.runs += 1;
        self.rounds += run.steps.len();
        self.max_n = self.max_n.max(run.n);
    }

    /// Whether `init` or a round was compared with the algorithm. If not, nothing counts as proved.
    pub fn confirms_a_step(&self) -> bool {
        self.steps.iter().any(|k| self.formulas[*k].compared() > 0)
    }
    /// The number of comparisons with a result.
    pub fn comparisons(&self) -> usize {
        self.formulas.iter().map(Tally::compared).sum()
    }
    /// The number of comparisons without a result.
    pub fn skipped(&self) -> usize {
        self.formulas.iter().map(|tally| tally.skipped).sum()
    }
    /// The formulas that were never compared, each with the reason.
    pub fn not_compared(&self) -> impl Iterator<Item = (&str, Obstacle)> {
        let never = self.formulas.iter().filter(|tally| tally.compared() == 0);
        never.map(|tally| (tally.name.as_str(), tally.obstacle.unwrap_or(Obstacle::NotReached)))
    }
}

impl fmt::Display for Report {
    /// One line: `31 formulas agree with the algorithm in 9120 comparisons (360 rounds, n ≤ 5)`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (total, never) = (self.formulas.len(), self.not_compared().count());
        match total - never {
            0 => f.write_str("nothing was compared")?,
            agree => {
                let of = if never == 0 { String::new() } else { format!(" of {total}") };
                let (comparisons, rounds, n) = (self.comparisons(), self.rounds, self.max_n);
                write!(
                    f,
                    "{agree}{of} formulas agree with the algorithm in {comparisons} comparisons \
                     ({rounds} rounds, n ≤ {n})"
                )?;
            }
        }
        if self.skipped() > 0 {
            write!(f, "; {} comparisons had no result", self.skipped())?;
        }
        if total > never && !self.confirms_a_step() {
            f.write_str("; no step was compared")?;
        }
        if self.timed_out {
            f.write_str("; stopped by the timeout")?;
        }
        Ok(())
    }
}

/// A formula that does not mean what the algorithm does.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Disagreement {
    /// The name of the formula, as in [`Tally::name`].
    pub formula: String,
    /// What is wrong with it.
    pub mismatch: Mismatch,
    /// The concrete states and steps, in several lines.
    pub execution: String,
}

/// How a formula differs from the algorithm.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Mismatch {
    /// An axiom or fact is false, whatever values its auxiliary symbols have.
    Unsatisfiable,
    /// The formulas exclude a step of this process that the evaluator takes.
    ExcludesStep(heardof_core::Pid),
    /// The formulas allow a step of this process that the evaluator cannot take. Only
    /// [`Options::exact`](super::Options::exact) finds it.
    AllowsStep(heardof_core::Pid),
    /// The evaluator computes this truth value, and the formula has the other.
    Value(bool),
    /// The evaluator is stuck, but all definedness obligations hold.
    Stuck(Stuck),
}

impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Mismatch::Unsatisfiable => f.write_str("is assumed, but no values satisfy it"),
            Mismatch::ExcludesStep(p) => write!(f, "excludes a step that {p} takes"),
            Mismatch::AllowsStep(p) => write!(f, "allows a step that {p} cannot take"),
            Mismatch::Value(value) => {
                write!(f, "is {}, but the algorithm computes {value}", !value)
            }
            Mismatch::Stuck(stuck) => {
                write!(f, "counts as defined, but the algorithm fails ({stuck})")
            }
        }
    }
}

impl fmt::Display for Disagreement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the formula `{}` {}, in this execution:\n{}",
            self.formula, self.mismatch, self.execution
        )
    }
}

impl std::error::Error for Disagreement {}
