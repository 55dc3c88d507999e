//! Generates a suite: asks the checker's search for a run through each step that covers an open
//! goal, and then drops the runs that later ones make redundant.
//!
//! Example: the first step in which `>` and `>=` give different results becomes a run.

use super::case::{Case, Script};
use super::goals::{Goal, Goals};
use super::mutants::{Mutants, Survival};
use super::oracle::Coins;
use heardof_check::run::role_sizes;
use heardof_check::run::search::survey::{
    Collector, Extent, Interest, LocalSetup, LocalStep, Plan, sample, survey,
};
use heardof_check::{CheckError, Counterexample};
use heardof_core::coverage::Element;
use heardof_core::ir::sorts::SortError;
use heardof_core::machine::{Machine, Stuck};
use heardof_core::{Datum, Pid};
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::run::Run;
use heardof_explorer::scenario::{Subject, import};

/// A wrong state shows in messages only in some runs, or in none. Of the steps in which a mutant
/// differs, those with these numbers get a run until it has shown.
const RETRIES: [usize; 5] = [1, 3, 9, 27, 81];

/// Finding the open goals of a step takes about as long as so many calls.
const CALLS_PER_STEP: u64 = 8;

/// Runs of an algorithm, each of which is a test for each of its correct processes.
pub struct Suite {
    /// The shortest come first.
    pub runs: Vec<Run>,
    /// What was searched.
    pub extents: Vec<Extent>,
    /// The declared roles, requests and faults that some test has.
    pub included: Vec<Element>,
    /// Those that no test has.
    pub missing: Vec<Element>,
    /// The mutants that pass every test, with their descriptions.
    pub survivors: Vec<(Survival, String)>,
}

/// What the generation of a suite tells its caller, and asks it.
#[derive(Clone, Copy)]
pub struct Observer<'a> {
    /// Gets the number of processes and of the runs so far.
    pub progress: &'a dyn Fn(usize, usize),
    /// See [`Collector::used_time`].
    pub used_time: &'a dyn Fn() -> f64,
}

/// Why there is no suite.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The checker refuses the algorithm or the bounds.
    #[error("{0}")]
    Check(#[from] CheckError),
    /// The algorithm cannot have late messages or restarts.
    #[error("{0}")]
    Unsupported(#[from] SortError),
    /// A function fails outside the checker.
    #[error("a process cannot be run by itself: {0}")]
    Stuck(Stuck),
    /// No process takes a step.
    #[error("no run was found; `check` shows whether there is one, and --budget searches longer")]
    NoRun,
}

impl Suite {
    /// Generates the suite, with at most `max_late` late messages in a run or as many as the
    /// algorithm declares.
    pub fn generate(
        (model, subject): (&Model<'_>, &Subject),
        mutants: &Mutants,
        plan: &Plan,
        max_late: Option<u8>,
        observer: Observer<'_>,
    ) -> Result<Suite, Error> {
        let machine = model.extended(max_late).map_err(Clone::clone)?;
        let typed = model.plain().typed_program()?;
        let sizes = role_sizes(model.algorithm(), &plan.options.parameters);
        let mut selection = Selection {
            model,
            subject,
            mutants,
            max_late,
            observer,
            goals: Goals::new(model, &typed, mutants, &sizes),
            differences: vec![0; mutants.count()],
            runs: vec![],
            wasted_calls: 0,
            stuck: None,
        };
        let extents = survey(machine, plan, &mut selection)?;
        if let Some(why) = selection.stuck {
            return Err(Error::Stuck(why));
        }

        // Later runs were needed for rarer goals, and cover many common ones on their way.
        let mut goals = Goals::new(model, &typed, mutants, &sizes);
        let mut found = selection.runs;
        let typical = found.first().ok_or(Error::NoRun)?.0.scenario().setup.n;
        found.sort_by_key(|(run, _)| run.scenario().setup.n == typical);
        let needed = found.into_iter().rev().filter(|(_, cases)| goals.cover(cases, &|_| true));
        let mut runs = Vec::from_iter(needed.map(|(run, _)| run));
        runs.sort_by_key(|run| (run.frames().len(), run.scenario().setup.n));

        // A test has one process, so it has no history of clients. A limit may spare a role.
        let mut declared = Element::declared(&*machine.typed_program()?, &sizes);
        declared.retain(|it| !it.is_of_clients() && !matches!(it, Element::RestartOf(_)));
        let (included, missing) = declared.into_iter().partition(|it| goals.has_element(it));

        let alive = mutants.iter().enumerate().filter(|(k, _)| !goals.has(&Goal::Mutant(*k)));
        let survivors = alive.map(|(k, mutant)| match selection.differences[k] {
            0 => (Survival::Alike, mutant.name.clone()),
            _ => (Survival::Unreached, mutant.name.clone()),
        });
        Ok(Suite { runs, extents, included, missing, survivors: survivors.collect() })
    }

    /// Makes the calls of every test on `machine`, which may record its branches.
    pub fn repeat_calls(&self, model: &Model<'_>, machine: &dyn Machine) {
        self.runs.iter().for_each(|run| repeat_calls(model, run, machine));
    }
}

/// [`Suite::repeat_calls`] for one run.
pub fn repeat_calls(model: &Model<'_>, run: &Run, machine: &dyn Machine) {
    for case in Case::all(model, run).into_iter().flatten() {
        case.script.play(machine).for_each(drop);
    }
}

struct Selection<'a> {
    model: &'a Model<'a>,
    subject: &'a Subject,
    mutants: &'a Mutants,
    max_late: Option<u8>,
    observer: Observer<'a>,
    goals: Goals<'a>,
    /// For each mutant: in how many steps it has differed.
    differences: Vec<usize>,
    runs: Vec<(Run, Vec<Case>)>,
    /// The work for runs that covered nothing new, until it is charged to the budget.
    wasted_calls: u64,
    stuck: Option<Stuck>,
}

/// Passes sampled runs to `test` until it returns false, as [`sample`] does.
pub fn sample_runs(
    (model, subject): (&Model<'_>, &Subject),
    plan: &Plan,
    max_late: Option<u8>,
    test: &mut dyn FnMut(Option<Run>) -> bool,
) -> Result<(), Error> {
    let machine = model.extended(max_late).map_err(Clone::clone)?;
    let imported = |found: &Counterexample| imported((model, subject), max_late, found);
    Ok(sample(machine, &plan.options, &mut |found| test(found.and_then(imported)))?)
}

/// The run of the checker, executed again as a scenario. `None` if the two disagree, or if it breaks
/// an assumption: the search then offers other runs.
fn imported(
    (model, subject): (&Model<'_>, &Subject),
    max_late: Option<u8>,
    found: &Counterexample,
) -> Option<Run> {
    let mut run = import::counterexample(model, subject, found, max_late).ok()?;

    // The import drops a coin that the model does not read, but a mistake may read it.
    let mut scenario = run.scenario().clone();
    for (k, acts) in found.path.acts.iter().enumerate().filter(|(k, _)| model.reads_coin(*k)) {
        for (p, act) in Pid::all(found.n).zip(acts).filter(|(_, act)| act.coin) {
            scenario.decide(k, p, true, &act.ties);
        }
    }
    run.replace(model, scenario);
    run.frames().iter().all(|frame| !frame.is_outside() && !frame.is_stuck()).then_some(run)
}

impl Collector for Selection<'_> {
    fn reads_coin(&self, round: usize) -> bool {
        self.model.reads_coin(round)
    }

    fn reads_request(&self, round: usize) -> bool {
        self.model.reads_request(round)
    }

    fn consider(&mut self, setup: &LocalSetup, state: &Datum, step: LocalStep) -> Interest {
        let calls = CALLS_PER_STEP + std::mem::take(&mut self.wasted_calls);
        let mut interest = Interest { is_wanted: false, calls };
        let case = match Case::new(self.model.plain(), Script::single(setup, state, step)) {
            Ok(case) => case,
            Err(why) => {
                self.stuck.get_or_insert(why);
                return interest;
            }
        };
        interest.is_wanted = !self.goals.open_in(&case).is_empty();

        for (k, mutant) in self.mutants.iter().enumerate() {
            let differences = &mut self.differences[k];
            if !mutant.is_called_in(self.model.algorithm(), &case)
                || self.goals.has(&Goal::Messages(k))
            {
                continue;
            }
            let is_alive = !self.goals.has(&Goal::Mutant(k));
            if !is_alive && RETRIES.iter().all(|retry| retry <= differences) {
                continue;
            }

            interest.calls += case.expected.len() as u64;
            if mutant.fails(self.model, &case, &|_, _| true, Coins::Given) {
                *differences += 1;
                interest.is_wanted |= is_alive || RETRIES.contains(differences);
            }
        }
        interest
    }

    fn collect(&mut self, found: &Counterexample) {
        let Some(run) = imported((self.model, self.subject), self.max_late, found) else { return };
        let has_differed = |mutant: usize| self.differences[mutant] > 0;
        match Case::all(self.model, &run) {
            Ok(cases) if self.goals.cover(&cases, &has_differed) => self.runs.push((run, cases)),
            Ok(_) => self.wasted_calls += CALLS_PER_STEP * (found.n * found.rounds.len()) as u64,
            Err(why) => _ = self.stuck.get_or_insert(why),
        }
        (self.observer.progress)(found.n, self.runs.len());
    }

    fn used_time(&self) -> f64 {
        (self.observer.used_time)()
    }
}
