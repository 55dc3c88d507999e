//! Makes each call on the evaluator and on the compiled code, and counts the branches that it takes.
//!
//! The evaluator goes first. For example, a call that reaches a `#[native]` function is not passed
//! on, so the compiled code runs only what the reader has accepted.

use crate::branches::Branches;
use crate::functions::{Function, answer, arguments};
use crate::report::{Error, Mismatch, Obstacle, Report};
use crate::scenes::Numbers;
use heardof_core::machine::Stuck;
use heardof_core::program::branches::Marks;
use heardof_core::typed::Typed;
use heardof_core::{Machine, Program};
use heardof_harness::{Answer, Call, Client, Outcome, Outline, Scene};
use std::collections::{BTreeSet, VecDeque};
use std::io;
use std::sync::Arc;

/// A call that exceeds a limit of the evaluator takes long. After the first, a function gets only
/// small numbers. After this many it is not called again.
const MAX_EXCESSES: usize = 3;

/// The compiled code.
pub enum Counterpart<'a> {
    /// It is linked into this process.
    Linked(&'a dyn Machine),
    /// It runs in another process.
    Remote(Client),
}

/// When two panics agree. Their messages never matter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Panics {
    /// Always, because a verdict does not depend on the kind.
    Any,
    /// If they are of one kind, such as an overflow.
    SameKind,
}

/// The first scene in which a branch ran.
pub(crate) struct Discovery {
    pub(crate) branch: usize,
    pub(crate) function: usize,
    pub(crate) scene: Scene,
}

#[derive(Clone, Default)]
struct Tally {
    compared: usize,
    panics: usize,
    native: usize,
    excesses: usize,
    /// The calls whose result Rust does not specify.
    unspecified: usize,
}

pub(crate) struct Twins<'a, 'c> {
    compiled: Counterpart<'c>,
    evaluator: Program,
    /// Marks disable shortcuts of the evaluator, so the results of this copy are not used.
    marking: Program,
    panics: Panics,
    functions: Vec<Function<'a>>,
    /// By function.
    tallies: Vec<Tally>,
    branches: Branches<'a>,
    /// By branch.
    runs: Vec<usize>,
    discoveries: VecDeque<Discovery>,
}

impl<'a, 'c> Twins<'a, 'c> {
    /// Compares the declarations.
    pub(crate) fn new(
        typed: &'a Arc<Typed>,
        mut compiled: Counterpart<'c>,
        panics: Panics,
    ) -> Result<Self, Error> {
        let subject = "the declarations";
        let outline = match &mut compiled {
            Counterpart::Linked(machine) => Outline::read(machine.algorithm()),
            Counterpart::Remote(client) => client.outline().map_err(no_answer(subject))?,
        };
        if let Some(lines) = outline.difference(&Outline::read(&typed.source)) {
            let [compiled, evaluated] = lines.map(String::from);
            return Err(Error::Mismatch(Mismatch {
                subject: subject.into(),
                arguments: vec![],
                compiled,
                evaluated,
            }));
        }

        let functions = Function::all(typed);
        let branches = Branches::of(typed, &functions);
        Ok(Twins {
            compiled,
            evaluator: Program::marking(typed.clone(), &Marks::new()),
            marking: Program::marking(typed.clone(), &branches.marks()),
            panics,
            tallies: vec![Tally::default(); functions.len()],
            functions,
            runs: vec![0; branches.entries.len()],
            branches,
            discoveries: VecDeque::new(),
        })
    }

    pub(crate) fn evaluator(&self) -> &dyn Machine {
        &self.evaluator
    }

    pub(crate) fn branches(&self) -> &Branches<'a> {
        &self.branches
    }

    /// In how many calls a branch has run.
    pub(crate) fn runs(&self, branch: usize) -> usize {
        self.runs[branch]
    }

    /// The branches that have not run, in order.
    pub(crate) fn missed(&self) -> Vec<usize> {
        (0..self.runs.len()).filter(|branch| self.runs[*branch] == 0).collect()
    }

    pub(crate) fn next_discovery(&mut self) -> Option<Discovery> {
        self.discoveries.pop_front()
    }

    /// Whether rounds of `n` processes are expected to stay within the limits.
    pub(crate) fn can_execute(&self, n: usize) -> bool {
        let mut functions = self.functions.iter().zip(&self.tallies);
        functions.all(|(function, tally)| {
            function.is_spec() || function.is_affordable(n) && tally.excesses == 0
        })
    }

    /// Compares all calls in a scene, or `only` those of one function.
    pub(crate) fn compare(
        &mut self,
        scene: &Scene,
        numbers: Numbers,
        only: Option<usize>,
    ) -> Result<(), Error> {
        if let Counterpart::Remote(client) = &mut self.compiled {
            client.enter(self.evaluator.algorithm(), scene).map_err(no_answer("its arguments"))?;
        }

        // Compiled code calls `faults` to build a context, and no system runs without one.
        let has_faults = self.evaluator.faults(scene.parameters()).is_ok();
        let max_excesses = if numbers == Numbers::Small { MAX_EXCESSES } else { 1 };
        for function in only.map_or(0..self.functions.len(), |only| only..only + 1) {
            for call in self.functions[function].calls(scene) {
                if self.tallies[function].excesses < max_excesses
                    && (has_faults || call == Call::Faults)
                {
                    self.call(function, scene, call)?;
                }
            }
        }
        Ok(())
    }

    fn call(&mut self, function: usize, scene: &Scene, call: Call) -> Result<(), Error> {
        let evaluated = answer(&self.evaluator, scene, call);
        let tally = &mut self.tallies[function];
        for outcome in evaluated.ties.iter().chain([&evaluated.outcome]) {
            match outcome {
                Err(Stuck::Native(_)) => tally.native += 1,
                Err(stuck) if stuck.is_unspecified() || stuck.is_reversed_range() => {
                    tally.unspecified += 1
                }
                Err(stuck) if Program::is_limit(stuck) => tally.excesses += 1,
                _ => continue,
            }
            return Ok(());
        }

        let subject = format!("`{}`", self.functions[function].name);
        let compiled = match &mut self.compiled {
            Counterpart::Linked(machine) => answer(*machine, scene, call),
            Counterpart::Remote(client) => client.call(call).map_err(no_answer(&subject))?,
        };
        if let Some([compiled, evaluated]) = difference([&compiled, &evaluated], self.panics) {
            let arguments = arguments(self.evaluator.algorithm(), scene, call);
            return Err(Error::Mismatch(Mismatch { subject, arguments, compiled, evaluated }));
        }

        tally.compared += 1;
        // A panic hides what the branches before it have computed.
        match evaluated.outcome {
            Ok(_) => self.count_branches(function, scene, call, &evaluated),
            Err(_) => tally.panics += 1,
        }
        Ok(())
    }

    fn count_branches(&mut self, function: usize, scene: &Scene, call: Call, evaluated: &Answer) {
        match call {
            // The other ways to break ties were not compared, or one of them panics.
            Call::Update(k)
                if evaluated.ties.len() < 2 || evaluated.ties.iter().any(Result::is_err) =>
            {
                let mailbox = &scene.actors[k].mailbox;
                _ = self.marking.update(scene.position, scene.state(k), mailbox, &scene.moment(k));
            }
            Call::Restart(k)
                if evaluated.ties.len() < 2 || evaluated.ties.iter().any(Result::is_err) =>
            {
                _ = self.marking.restart(scene.state(k), None, &scene.moment(k));
            }
            _ => _ = answer(&self.marking, scene, call),
        }

        for (branch, entry) in self.branches.entries.iter().enumerate() {
            if entry.mark.take() {
                self.runs[branch] += 1;
                if self.runs[branch] == 1 {
                    self.discoveries.push_back(Discovery {
                        branch,
                        function,
                        scene: scene.clone(),
                    });
                }
            }
        }
    }

    pub(crate) fn report(&self) -> Report {
        let missed = self.missed();
        let branches = self.runs.len();
        let mut report = Report { branches, ran: branches - missed.len(), ..Report::default() };
        for entry in missed.into_iter().map(|branch| &self.branches.entries[branch]) {
            let is_outermost = entry.parent.is_none_or(|parent| self.runs[parent] > 0);
            if is_outermost && !report.never_ran.contains(&entry.branch) {
                report.never_ran.push(entry.branch.clone());
            }
        }

        let functions = self.functions.iter().zip(&self.tallies);
        for (function, tally) in functions.filter(|(function, _)| !function.is_absent_restart()) {
            report.calls += tally.compared;
            report.panics += tally.panics;
            report.skipped += tally.native + tally.excesses + tally.unspecified;
            match tally {
                Tally { native: 1.., .. } => {
                    report.not_compared.push((function.name.clone(), Obstacle::Native))
                }
                Tally { compared: 0, .. } => {
                    report.not_compared.push((function.name.clone(), Obstacle::NoResult))
                }
                _ => report.functions += 1,
            }
        }
        report
    }
}

fn no_answer(subject: &str) -> impl Fn(io::Error) -> Error {
    move |cause| Error::NoAnswer { subject: subject.into(), cause }
}

/// The two answers as text, unless they agree.
fn difference(answers: [&Answer; 2], panics: Panics) -> Option<[String; 2]> {
    let agree = match answers.map(|answer| &answer.outcome) {
        // The arguments do not fit, so nothing was compared.
        [Err(Stuck::Sort(_)), _] | [_, Err(Stuck::Sort(_))] => false,
        [Err(Stuck::Panic(_)), Err(Stuck::Panic(_))] => true,
        [Err(_), Err(_)] if panics == Panics::Any => true,
        [first, second] => first == second,
    };
    if !agree {
        return Some(
            answers.map(|answer| answer.outcome.clone().unwrap_or_else(|stuck| stuck.to_string())),
        );
    }

    // The two sides may make their choices in different orders, so the sets of results count.
    let ties = answers.map(|answer| results(&answer.ties));
    let differ = ties[0] != ties[1] && !ties.iter().any(BTreeSet::is_empty);
    differ
        .then(|| ties.map(|results| format!("with ties, {}", Vec::from_iter(results).join(" or "))))
}

fn results(outcomes: &[Outcome]) -> BTreeSet<&str> {
    outcomes.iter().map(|outcome| outcome.as_deref().unwrap_or("a panic")).collect()
}
