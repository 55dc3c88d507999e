//! Executes an algorithm that is about to be called proved.
//!
//! A trial has three parts: a short search, the same with the most extreme inputs and parameters,
//! and a few long runs. It can find a violation, and never establishes anything.
//!
//! Example: a time-out that doubles while a process is missing overflows in the 64th round of one of
//! the long runs.

use super::episode::{Style, episode};
use super::schedule::Schedule;
use super::{MAX_ADDED_N, Search, Strategies, search_batch};
use crate::ViolationKind;
use crate::coordinators::explored_machine;
use crate::domain::Widened;
use crate::guided::Regime;
use crate::options::{CheckError, Options, Values};
use crate::random::Random;
use crate::requirement::{Reason, Status};
use crate::run::batch::Batch;
use crate::run::cases::admissible;
use crate::run::{Monitor, facts};
use crate::text::Facts;
use crate::violation::Violation;
use heardof_core::Datum;
use heardof_core::ir::adversary::given_request;
use heardof_core::ir::schedule::given_sort;
use heardof_core::machine::{Interpreted, Machine};
use std::time::Duration;

/// A long run has so many rounds, and at least so many phases: what doubles in each of them
/// overflows.
const LONG_ROUNDS: usize = 300;
const LONG_PHASES: usize = 70;
/// The phases of a search with extreme values.
const EXTREME_PHASES: usize = 3;
/// The long runs have at least so many processes if possible, so that a majority can miss one.
const LONG_PROCESSES: usize = 3;
/// How often a system is drawn for one long run, with one size and in all.
const ATTEMPTS_PER_SIZE: usize = 8;
const MAX_ATTEMPTS: u64 = 24;

/// What to execute.
#[derive(Clone, Debug)]
pub struct Trial {
    /// The budget of work, as in [`Search::new`].
    pub budget: Duration,
    /// Parameters with a fixed value.
    pub parameters: Vec<(String, Datum)>,
    /// The numbers in inputs, requests and parameters have at most so many bits.
    pub input_bits: u32,
}

/// What a trial has done.
#[derive(Clone, Debug, Default)]
pub struct Tried {
    /// It ends at the first part that finds some.
    pub violations: Vec<Violation>,
    /// The sizes that an exhaustive search has finished, for at least one phase.
    pub exhausted: Vec<usize>,
    /// The rounds of each long run.
    pub long_runs: Vec<usize>,
    /// Why parts were not executed to their end.
    pub errors: Vec<CheckError>,
    /// Before termination, `ready` blocks a process that has heard all processes.
    pub has_deadlock: bool,
}

type Part = fn(&mut Tried, Batch<'_>, Search<'_>) -> Result<(), CheckError>;

/// Each part with its percentage of the budget.
const PARTS: [(Part, u32); 7] = [
    (|tried, batch, search| tried.search(batch, search), 25),
    (|tried, batch, search| tried.extremes(batch, search, Widened::Constants), 10),
    (|tried, batch, search| tried.extremes(batch, search, Widened::Parameters), 5),
    (|tried, batch, search| tried.endure(batch, search, Regime::OneMissing), 20),
    (|tried, batch, search| tried.endure(batch, search, Regime::Isolation), 10),
    (|tried, batch, search| tried.endure(batch, search, Regime::Reliable), 15),
    (|tried, batch, search| tried.endure(batch, search, Regime::Changing), 15),
];

impl Trial {
    /// Runs it. The result does not depend on the clock.
    pub fn run(&self, machine: &dyn Machine) -> Tried {
        match explored_machine(machine) {
            Ok(None) => {}
            Ok(Some(explored)) => return self.run(&explored),
            Err(error) => return Tried { errors: vec![error], ..Tried::default() },
        }

        let options = Options { parameters: self.parameters.clone(), ..Options::default() };
        let mut facts = facts(machine, &options);
        facts.constants = facts.constants.below(self.input_bits).into();
        let text = Interpreted::of(machine);
        let batch = Batch::new(machine, &text, &facts, &options, Monitor::default().signals);

        let mut tried = Tried::default();
        for (part, percent) in PARTS {
            let result = part(&mut tried, batch, Search::new(self.budget * percent / 100));
            tried.errors.extend(result.err());

            // Whether runs exist is the question of the witnesses.
            tried.violations.retain(|violation| violation.kind != ViolationKind::Vacuous);
            if !tried.violations.is_empty() {
                break;
            }
        }
        tried
    }
}

impl Tried {
    fn search(&mut self, batch: Batch<'_>, search: Search<'_>) -> Result<(), CheckError> {
        // The probes are extra work, and with tailored messages the largest part. The long runs of a
        // trial take the place of the deep strategies.
        let work = search.work / 10 * if batch.facts.tailors { 16 } else { 11 };
        let search = Search { work, strategies: Strategies::LevelsAndWalks, ..search };
        let assessment = search_batch(batch, search, Monitor::default())?.assessment;
        self.exhausted = assessment.scope.iter().map(|scope| scope.n).collect();
        let mut statuses = assessment.requirements.iter().map(|requirement| requirement.status);
        self.has_deadlock = statuses.any(|status| status == Status::Unknown(Reason::Deadlock));
        self.violations = assessment.report.violations;
        Ok(())
    }

    fn extremes(
        &mut self,
        batch: Batch<'_>,
        search: Search<'_>,
        widened: Widened,
    ) -> Result<(), CheckError> {
        let a = batch.machine.algorithm();
        let constants = &batch.facts.constants;
        let has_numbers = match widened {
            Widened::Parameters => constants.can_vary(given_sort(a)),
            _ => {
                constants.can_vary(&a.input)
                    || batch.facts.asks && constants.can_vary(given_request(a))
            }
        };
        if !has_numbers {
            return Ok(());
        }

        let mut facts: Facts = batch.facts.with_widened(widened);
        facts.constants = constants.extremes().into();
        let options = &Options { liveness: false, ..batch.options.clone() };
        let batch = Batch { facts: &facts, options, ..batch };
        let search = Search {
            max_phases: Some(EXTREME_PHASES),
            is_probe: true,
            strategies: Strategies::Levels,
            ..search
        };

        let mut schedule = match Schedule::new(batch, Monitor::default(), search) {
            // The constraint admits no extreme parameters.
            Err(CheckError::NoParameters { .. }) => return Ok(()),
            other => other?,
        };
        let ended = schedule.run(&|_| false);
        self.violations = schedule.violations;
        ended.map(drop)
    }

    fn endure(
        &mut self,
        batch: Batch<'_>,
        search: Search<'_>,
        regime: Regime,
    ) -> Result<(), CheckError> {
        let Batch { machine, facts, options, .. } = batch;
        let phases = LONG_ROUNDS.div_ceil(machine.algorithm().rounds.len()).max(LONG_PHASES);
        let least = options.first_faulty(machine, facts)?.unwrap_or(0).max(LONG_PROCESSES);
        let least = least.max(facts.sizes.contended());

        let has_parameters =
            |n: &usize| admissible(machine, facts, options, *n).is_ok_and(|all| !all.is_empty());
        let sizes = (least..=MAX_ADDED_N.max(least)).chain((1..least).rev()).filter(has_parameters);
        let attempts = sizes.flat_map(|n| (0..ATTEMPTS_PER_SIZE).map(move |attempt| (n, attempt)));

        // An `#[initial]` function may exclude some parameters, or need distinct inputs.
        let mut random = Random::new(regime as u64);
        let mut work = search.work;
        for (n, attempt) in attempts {
            let values = if attempt % 2 == 0 { options.values } else { Values::N };
            let batch = Batch { options: &Options { values, ..options.clone() }, ..batch };
            let episode = episode(batch, (n, phases), Style::Enduring(regime), work, &mut random)?;
            let episode = episode.unwrap_or_default();

            work = work.saturating_sub(episode.work.max(search.work / MAX_ATTEMPTS));
            if episode.walks > 0 || !episode.violations.is_empty() || work == 0 {
                self.long_runs.extend((episode.walks > 0).then_some(episode.depth));
                self.violations = episode.violations;
                break;
            }
        }
        Ok(())
    }
}
