//! Explores all initial configurations of one number of processes and one value of the parameters,
//! on any number of threads.
//!
//! Example: One-Third Rule with n = 4 is a batch of five configurations. Their outcomes add up to
//! one row of the report.

use super::cases::{Case, Size};
use super::closure;
use super::contents::{Contents, Ending};
use super::shown::{panicking, show_found, show_init};
use super::sighting::Sightings;
use super::{Figures, Progress, Violation, phases, smallest_of_each, too_large};
use crate::counterexample::Counterexample;
use crate::diagram;
use crate::domain::Widened;
use crate::explore::{Broken, Budget, CutOff, Explored, Found, Halt, Reach};
use crate::judge::Judge;
use crate::limits::Signals;
use crate::live::{self, Liveness, Phases};
use crate::options::{CheckError, Options};
use crate::requirement::{Coverage, Reason, is_liveness};
use crate::step::{Setting, Stepper};
use crate::text::{Engine, Facts};
use heardof_core::ir::Algorithm;
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::{Bounds, Datum};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// Configurations whose outcomes are in memory at once.
const CONFIGURATIONS_PER_CHUNK: usize = 1 << 14;

/// So many states take well under a second.
const FEW_ROWS: u64 = 100_000;

/// What the threads of a batch share.
#[derive(Clone, Copy)]
pub(super) struct Batch<'a> {
    pub(super) machine: &'a dyn Machine,
    pub(super) text: &'a Interpreted,
    pub(super) facts: &'a Facts,
    pub(super) options: &'a Options,
    pub(super) budget: Option<&'a Budget>,
    pub(super) signals: Signals<'a>,
    /// Rounds to explore at most, whatever the text tells apart.
    pub(super) depth: Option<u32>,
    /// The folded system of an earlier batch was too large, so this batch does not try it.
    pub(super) unfoldable: bool,
    /// If the round number is not stored: the phases after which it starts again from zero.
    pub(super) period: usize,
    /// Each configuration may use two threads.
    pub(super) has_spare_thread: bool,
}

/// The result of one initial configuration, or the sum of several.
#[derive(Clone)]
pub(super) struct Outcome {
    pub(super) figures: Figures,
    /// The values that were tried.
    pub(super) bounds: Bounds,
    pub(super) widened: Widened,
    /// The stages whose good phase some state admits; `None` if liveness was not checked.
    pub(super) good_stages: Option<BTreeSet<usize>>,
    /// The rounds of the phase that are due in some state, as a mask.
    pub(super) due: u64,
    /// The rounds of the phase that are admitted in some state, as a mask.
    pub(super) admitted: u64,
    /// The worst of the initial configurations.
    pub(super) cut_off: CutOff,
    pub(super) violations: Vec<Violation>,
    pub(super) coverage: Coverage,
    /// Where `#[sometimes]` functions were satisfied.
    pub(super) sightings: Sightings,
    /// What the runs contain.
    pub(super) contents: Contents,
    /// By the name of a termination: a run that does not reach it in many good phases.
    pub(super) stalls: BTreeMap<String, Counterexample>,
    /// The folded system was too large.
    pub(super) unfoldable: bool,
    /// Decision diagrams have explored some configuration.
    pub(super) has_diagrams: bool,
    /// The configurations in which later rounds than the explored ones add no state.
    pub(super) closed: u64,
}

/// What one thread remembers as long as it stays with one size.
pub(super) struct Worker<'a> {
    pub(super) stepper: Stepper<'a>,
    pub(super) judge: Judge<'a>,
    pub(super) phases: Phases,
}

impl Outcome {
    fn empty(size: &Size, widened: Widened, rounds: Option<usize>) -> Outcome {
        let figures = Figures {
            n: size.n,
            parameters: heardof_core::ir::schedule::given(&size.parameters).clone(),
            configurations: 0,
            states: 0,
            successors: 0,
            generated: 0,
            assignments: 0,
            depth: 0,
            rounds,
            good_phases: None,
            blocked: 0,
            dead_ends: 0,
        };
        let coverage = Coverage::default();
        Outcome {
            figures,
            bounds: size.bounds.clone(),
            widened,
            good_stages: None,
            due: 0,
            admitted: 0,
            cut_off: CutOff::None,
            violations: vec![],
            coverage,
            sightings: Sightings::default(),
            contents: Contents::default(),
            stalls: BTreeMap::new(),
            has_diagrams: false,
            closed: 0,
            unfoldable: false,
        }
    }

    /// Whether some inputs satisfy `#[initial]`, and the predicates admit every round that is due.
    pub(super) fn has_runs(&self) -> bool {
        self.figures.configurations > 0 && self.due & !self.admitted == 0
    }

    /// How far the runs of one initial configuration go.
    fn ending(&self, phases: &Phases) -> Ending {
        match &self.good_stages {
            _ if !self.has_runs() || self.cut_off == CutOff::BeforeHalt => Ending::CutOff,
            None => Ending::Lasting,
            Some(stages) if stages.len() < phases.good.len() => Ending::NeverGood,
            Some(_) => Ending::Good,
        }
    }

    /// The outcome of an exploration that a panic has ended.
    fn ended_by(mut self, a: &Algorithm, violation: Violation) -> Outcome {
        self.violations.push(violation);
        self.coverage.doubt_all(a, |_| true, Reason::OtherViolation);
        self
    }

    fn add(&mut self, other: Outcome) {
        let (sum, figures) = (&mut self.figures, other.figures);
        sum.configurations += figures.configurations;
        sum.states = sum.states.saturating_add(figures.states);
        sum.successors = sum.successors.saturating_add(figures.successors);
        sum.generated += figures.generated;
        sum.assignments = sum.assignments.saturating_add(figures.assignments);
        sum.depth = sum.depth.max(figures.depth);
        sum.good_phases = sum.good_phases.max(figures.good_phases);
        sum.blocked += figures.blocked;
        sum.dead_ends += figures.dead_ends;
        self.closed += other.closed;
        self.has_diagrams |= other.has_diagrams;
        if self.has_diagrams {
            // The sums would cover only some of the configurations.
            sum.successors = 0;
            sum.assignments = 0;
        }
        if let Some(stages) = other.good_stages {
            self.good_stages.get_or_insert_default().extend(stages);
        }
        self.due |= other.due;
        self.admitted |= other.admitted;
        self.cut_off = self.cut_off.max(other.cut_off);
        self.unfoldable |= other.unfoldable;
        self.coverage.merge(&other.coverage);
        self.sightings.merge(&other.sightings);
        self.contents.merge(&other.contents);
        for (name, run) in other.stalls {
            self.stalls.entry(name).or_insert(run);
        }
        if !other.violations.is_empty() {
            self.violations =
                smallest_of_each(self.violations.drain(..).chain(other.violations).collect());
        }
    }
}

impl<'a> Batch<'a> {
    /// A batch without limits of its own.
    pub(super) fn new(
        machine: &'a dyn Machine,
        text: &'a Interpreted,
        facts: &'a Facts,
        options: &'a Options,
        signals: Signals<'a>,
    ) -> Self {
        Batch {
            machine,
            text,
            facts,
            options,
            budget: None,
            signals,
            depth: None,
            unfoldable: false,
            period: 1,
            has_spare_thread: false,
        }
    }

    /// The sum over the configurations that were finished, and the error that ended the batch
    /// early. There is at least one case.
    pub(super) fn run(
        &self,
        cases: &[Case],
        progress: &(dyn Fn(Progress) + Sync),
    ) -> (Outcome, Result<(), CheckError>) {
        let a = self.machine.algorithm();
        let (n, total) = (cases[0].size.n, cases.iter().map(|case| case.inputs.len()).sum());
        let (done, stop) = (AtomicUsize::new(0), AtomicBool::new(false));
        let batch = Batch { has_spare_thread: self.options.threads / 2 >= total, ..*self };
        let work = |kept: &mut Option<_>,
                    (case, inputs): (usize, Vec<Datum>)|
         -> Result<Option<Outcome>, CheckError> {
            let size = &cases[case].size;
            let (worker, fresh) = match kept {
                Some((of, worker)) if *of == case => (worker, false),
                _ => (&mut kept.insert((case, self.worker(size, self.facts)?)).1, true),
            };
            // Liveness needs every state.
            let has_liveness = self.options.liveness && !worker.phases.good.is_empty();
            let needs_rows = has_liveness && self.facts.engine != Engine::Closing;
            let engine = if needs_rows { Engine::Rows } else { self.facts.engine };
            let outcome = batch.one(engine, size, &inputs, worker, fresh);
            if Contents::spoils_caches(&worker.stepper) {
                *kept = None;
            }
            // After a signal, steps are cut short, and the outcome means nothing.
            self.signals
                .limit()
                .map_or(outcome, |limit| Err(too_large(a, n, Halt::Interrupted(limit))))
        };
        let mut sum = self.empty(&cases[0].size);
        let mut tasks = cases
            .iter()
            .enumerate()
            .flat_map(|(k, case)| case.inputs.iter().map(move |inputs| (k, inputs)));
        for start in (0..total).step_by(CONFIGURATIONS_PER_CHUNK) {
            let chunk = tasks
                .by_ref()
                .take(CONFIGURATIONS_PER_CHUNK.min(total - start))
                .take_while(|_| !stop.load(Ordering::Relaxed));
            let Ok(results) = heardof_parallel::map(
                self.options.threads,
                chunk,
                || Ok(None),
                |kept, task| {
                    let result = work(kept, task);
                    let violated =
                        matches!(&result, Ok(Some(outcome)) if !outcome.violations.is_empty());
                    stop.fetch_or(
                        result.is_err() || self.options.hurry && violated,
                        Ordering::Relaxed,
                    );
                    progress(Progress { n, done: done.fetch_add(1, Ordering::Relaxed) + 1, total });
                    Ok::<_, Infallible>(result)
                },
            );
            let mut error = None;
            for result in results {
                match result {
                    Ok(outcome) => outcome.into_iter().for_each(|outcome| sum.add(outcome)),
                    Err(found) => error = error.or(Some(found)),
                }
            }
            if let Some(error) = error {
                return (sum, Err(error));
            }
        }
        (sum, Ok(()))
    }

    fn empty(&self, size: &Size) -> Outcome {
        Outcome::empty(
            size,
            self.facts.widened,
            self.facts.uses_round.then_some(size.phases * self.machine.algorithm().rounds.len()),
        )
    }

    /// The system of this size, from its initial states.
    pub(super) fn setting<'b>(&'b self, size: &'b Size) -> Setting<'b> {
        let Batch { machine, text, facts, .. } = *self;
        let Size { n, parameters, phases, fault, bounds, requests } = size;
        let (n, phases) = (*n, *phases);
        Setting {
            machine,
            text,
            facts,
            n,
            parameters,
            phases,
            fault,
            bounds,
            requests,
            origin: None,
        }
    }

    pub(super) fn worker<'b>(
        &'b self,
        size: &'b Size,
        facts: &'b Facts,
    ) -> Result<Worker<'b>, CheckError> {
        let text = self.text;
        let mut stepper = Stepper::new(Setting { facts, ..self.setting(size) });
        (stepper.signals, stepper.period) = (self.signals, self.period);
        Ok(Worker { stepper, judge: Judge::new(text), phases: phases(text)? })
    }

    /// One first configuration. States are visited in an order that depends on what the worker saw
    /// before; which run is shown must not: one that is not `fresh` leaves what is violated to one
    /// that is.
    fn one(
        &self,
        engine: Engine,
        size: &Size,
        inputs: &[Datum],
        worker: &mut Worker<'_>,
        fresh: bool,
    ) -> Result<Option<Outcome>, CheckError> {
        let Worker { stepper, judge, phases } = worker;
        let a = self.machine.algorithm();
        let alone = Batch { has_spare_thread: false, ..*self };
        let with =
            |engine| alone.one(engine, size, inputs, &mut self.worker(size, self.facts)?, true);
        let again = || with(engine);
        let rounds = size.phases * a.rounds.len();
        let Options { limit_states, hurry, goals_only, .. } = *self.options;
        let reach = Reach {
            rounds,
            depth: self.depth,
            states: limit_states,
            hurry,
            goals_only,
            budget: self.budget,
        };
        let halted = |halt: Halt| too_large(a, size.n, halt);
        let mut outcome = self.empty(size);
        let explored = if self.has_spare_thread {
            let task = diagram::Task { rules: &phases.any, inputs, reach };
            let new_worker = || self.worker(size, self.facts).ok().map(|it| (it.stepper, it.judge));
            diagram::explore_on_two_threads(engine, stepper, judge, task, &new_worker)
        } else {
            Some(diagram::explore(engine, stepper, judge, &phases.any, inputs, reach))
        };
        let Some(explored) = explored else { return again() };
        let explored = match explored {
            Err(Halt::Function("init", _)) if let Some(violation) = show_init(stepper, inputs) => {
                outcome.figures.configurations = 1;
                return Ok(Some(outcome.ended_by(a, violation)));
            }
            other => other.map_err(halted)?,
        };
        let Some(explored) = explored else { return Ok(None) };
        if !fresh && !explored.found.is_empty() {
            return again();
        }
        for found in &explored.found {
            outcome.violations.push(self.shown(stepper, phases, &explored, found)?);
        }
        outcome.figures = Figures {
            configurations: 1,
            states: explored.count(),
            successors: explored.successors,
            generated: explored.generated,
            assignments: explored.assignments,
            depth: explored.depth,
            ..outcome.figures
        };
        (outcome.due, outcome.admitted) = (explored.due, explored.admitted);
        outcome.has_diagrams = explored.summary.is_some();
        outcome.closed = explored.summary.as_ref().is_some_and(|it| it.is_closed).into();
        outcome.cut_off = explored.cut_off(stepper, &phases.any, rounds).map_err(halted)?;
        outcome.coverage.examined.extend(&explored.examined);
        if !goals_only {
            outcome.sightings =
                Sightings::of(size, stepper, &phases.any, &explored).map_err(halted)?;
        }
        let is_closing = engine == Engine::Closing && explored.found.is_empty();
        let listed = if is_closing { closure::all_states(a, &explored)? } else { &explored };
        if !explored.found.is_empty() {
            // Liveness is not checked here, and the states after a stuck step are missing.
            let stuck = explored.found.iter().any(|found| matches!(found.what, Broken::Stuck(..)));
            outcome.coverage.doubt_all(
                a,
                |kind| stuck || is_liveness(kind),
                Reason::OtherViolation,
            );
        } else if self.options.liveness && !phases.good.is_empty() {
            let reach =
                live::Reach { rounds, patience: 0, ladder: !goals_only, ready: !goals_only };
            let live = match Liveness::of(stepper, judge, phases, listed, reach) {
                live if is_closing => closure::confirmed(a, live.ok())?,
                Err(Halt::Spec(..)) if !fresh => return again(),
                Err(Halt::Spec(spec, why))
                    if let Some(found) = panicking(stepper, &explored, spec, &why) =>
                {
                    return Ok(Some(
                        outcome.ended_by(a, show_found(a, stepper, phases, &explored, &found)?),
                    ));
                }
                other => other.map_err(halted)?,
            };
            if !fresh && live.failures.iter().any(|failure| failure.certain || goals_only) {
                return again();
            }
            self.conclude(size, worker, listed, live, &mut outcome)?;
        }

        if !goals_only && (outcome.violations.is_empty() || !self.options.hurry) {
            let ending = outcome.ending(&worker.phases);
            match Contents::of(&mut worker.stepper, &worker.phases, listed, ending) {
                Some(contents) => outcome.contents = contents,
                None if outcome.violations.is_empty() => return with(Engine::Rows),
                // The violation must not wait for many rows, so the other claims may stay unknown.
                None => match self.with_few_rows(size, inputs) {
                    Err(CheckError::TooLarge { .. }) => {
                        outcome.coverage.doubt_all(a, |_| true, Reason::OtherViolation)
                    }
                    result => return result,
                },
            }
        }
        Ok(Some(outcome))
    }

    fn with_few_rows(&self, size: &Size, inputs: &[Datum]) -> Result<Option<Outcome>, CheckError> {
        let limit_states = self.options.limit_states.min(FEW_ROWS);
        let batch = Batch { options: &Options { limit_states, ..self.options.clone() }, ..*self };
        batch.one(Engine::Rows, size, inputs, &mut self.worker(size, self.facts)?, true)
    }

    /// The violation that was found. A run of the diagrams is replayed by the plain round first.
    fn shown(
        &self,
        stepper: &mut Stepper<'_>,
        phases: &Phases,
        explored: &Explored,
        found: &Found,
    ) -> Result<Violation, CheckError> {
        let violation = show_found(self.machine.algorithm(), stepper, phases, explored, found)?;
        if explored.summary.is_some() {
            violation.run.replay(self.machine).map_err(|why| CheckError::Unsupported {
                what: format!("a run does not replay ({why}); this is a defect of the checker"),
            })?;
        }
        Ok(violation)
    }
}
