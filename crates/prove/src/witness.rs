//! Runs that show that a proof is not empty.
//!
//! Valid conditions say nothing if the assumptions exclude or end every run. So a claim counts as
//! proved only with a *witness*: a run of the evaluator from an initial state, within all
//! assumptions. Progress and termination need one through their good phases. The search is seeded
//! and has a fixed budget. If it fails, the claims are unknown.
//!
//! Example: under `#[safety] ho.round() <= 50` any claim about round 60 is valid, and no run lasts.
//!
//! | module | job |
//! |---|---|
//! | `model` | the assumptions, and the execution of one round |
//! | `starts`, `adversary` | propose initial states and rounds |
//! | `fairness` | lists the fair events, and tells whether one happens |
//! | `walk` | searches for one run |
//! | `elements`, `event` | search for a run with each role, request and fault that is declared |
//! | `runs`, `clients` | random runs, and the calls that they serve |
//! | `horizon`, `mentions` | decide how far a run goes |

mod adversary;
mod clients;
mod elements;
mod event;
mod fairness;
mod horizon;
mod mentions;
mod model;
mod runs;
mod starts;
mod walk;

pub use runs::random_runs;

use crate::requirement::{Requirement, Status, is_about_progress};
use elements::Elements;
use heardof_core::coverage::{Claim, Element, Gap};
use heardof_core::ir::{SpecKind, schedule};
use heardof_core::typed::Effects;
use heardof_core::{Datum, Interpreted, Machine};
use model::{Fuel, Model, STATE, TIME};
use starts::Start;
use std::fmt;
use walk::Walk;

/// The factors on the budgets. The second is used only if the first finds nothing.
const EFFORTS: [usize; 2] = [1, 16];
/// The work that may be wasted on the first initial state of a system. Later ones get less.
const FUEL_PER_START: usize = 4_000;
/// The same before an initial state is reported to have no lasting run.
const FUEL_BEFORE_OBJECTION: usize = 1_000_000;
/// The same for the good phases of one size.
const FUEL_FOR_GOOD_PHASES: usize = 100_000;
/// Up to this size, random heard-of sets meet even a predicate that admits only one choice.
const SMALL_SIZE: usize = 3;

/// How far a run was shown to go.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Extent {
    /// This many rounds. The assumptions may still end it later.
    Rounds(usize),
    /// Until every correct process has halted.
    Halted,
    /// For ever: everything that the assumptions depend on repeats.
    Endless,
}

/// A run within the assumptions.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Witness {
    /// The number of processes.
    pub n: usize,
    /// The parameters.
    pub parameters: Datum,
    /// How far it goes.
    pub extent: Extent,
}

/// Why claims lack their witness.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Missing {
    /// The search could not execute the algorithm, and why.
    Execution(String),
    /// No initial state with a running correct process was found.
    Start,
    /// No run that completes a phase was found.
    Run,
    /// All runs that were tried from some initial state end.
    LastingRun {
        /// The number of processes.
        n: usize,
        /// The latest round that no heard-of sets were found for.
        round: usize,
    },
    /// A predicate may end all runs at this constant, and the search cannot follow them that far.
    RunBeyond(u64),
    /// No run through the good phases was found.
    GoodPhases,
    /// Runs reach the good phases, but the predicates ended each of them.
    LastingGoodPhases,
    /// Runs reach the good phases, but in none did this fair event happen again and again.
    FairEvent(String),
    /// No run was found with a role, a request or a fault that the algorithm declares.
    Element(Gap),
}

/// The result of [`find`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Witnesses {
    /// For each size with runs, in order: the one that goes least far.
    pub runs: Vec<Witness>,
    /// The sizes that were tried, and have initial states but no known run.
    pub sizes_without_run: Vec<usize>,
    /// A run through the good phases, after which the `eventually_always` predicates last.
    pub good_phases: Option<Witness>,
    /// Whether `faults` admits Byzantine processes, but no run with one was found.
    pub lacks_byzantine_run: bool,
    /// The `#[liveness]` predicates of these good phases that read the state, the time or the
    /// earlier kernel. Other runs may be unable to satisfy them, whatever is delivered later.
    pub beyond_network: Vec<String>,
    /// What the algorithm declares, and the assumptions admit.
    pub contents: Vec<Element>,
    /// What it declares, and no admitted parameters have.
    pub excluded: Vec<Element>,
    /// What it declares, and no run was found with, each with the reason why that is no gap.
    pub unseen: Vec<(Element, &'static str)>,
    /// What was not found.
    pub missing: Option<Missing>,
}

/// Searches for the witnesses of all claims. The result depends only on the algorithm.
pub fn find(machine: &dyn Machine) -> Witnesses {
    find_with(machine, &[])
}

/// As [`find`], with these values for some fields of the parameters.
pub fn find_with(machine: &dyn Machine, fixed: &[(String, Datum)]) -> Witnesses {
    let mut found = Witnesses::from(Missing::Start);
    found.missing = search(machine, fixed, &mut found).err();
    found
}

impl From<Missing> for Witnesses {
    fn from(missing: Missing) -> Witnesses {
        Witnesses {
            runs: vec![],
            sizes_without_run: vec![],
            good_phases: None,
            lacks_byzantine_run: false,
            beyond_network: vec![],
            contents: vec![],
            excluded: vec![],
            unseen: vec![],
            missing: Some(missing),
        }
    }
}

impl Witnesses {
    /// Turns "proved" into "unknown" for each requirement that lacks its witness.
    pub fn withhold(&self, requirements: &mut [(&Requirement, Status)]) {
        let Some(missing) = &self.missing else { return };
        let has_runs = match missing {
            Missing::Element(gap) => gap.claim == Claim::Liveness,
            _ => matches!(
                missing,
                Missing::GoodPhases | Missing::LastingGoodPhases | Missing::FairEvent(_)
            ),
        };

        for (requirement, status) in requirements {
            let is_liveness = is_about_progress(&requirement.kind);
            if *status == Status::Proved && (is_liveness || !has_runs) {
                *status = Status::Unknown(missing.to_string());
            }
        }
    }

    /// The length of the shortest witness that is neither endless nor complete, in rounds.
    pub fn bound(&self) -> Option<usize> {
        match self.runs.iter().chain(&self.good_phases).map(|run| run.extent).min()? {
            Extent::Rounds(rounds) => Some(rounds),
            Extent::Halted | Extent::Endless => None,
        }
    }
}

impl fmt::Display for Extent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Extent::Rounds(rounds) => write!(f, "{rounds} rounds"),
            Extent::Halted => f.write_str("until all halt"),
            Extent::Endless => f.write_str("endless"),
        }
    }
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Missing::Execution(why) => write!(f, "no run was found: {why}"),
            Missing::Element(gap) => gap.fmt(f),
            Missing::Start => f.write_str(
                "no initial state with a running correct process was found; check `#[initial]` \
                 and `#[resilience]`",
            ),
            Missing::Run => f.write_str(
                "no run was found that lasts within the assumptions; check the `#[safety]` \
                 predicates",
            ),
            Missing::LastingRun { n, round } => write!(
                f,
                "with n = {n}, runs end in a state in which the `#[safety]` predicates admit no \
                 round: none was found that passes round {round}"
            ),
            Missing::RunBeyond(constant) => write!(
                f,
                "no run was found that outlasts the constant {constant} of a `#[safety]` predicate; \
                 enforce a bound on a growing state in `update` instead of assuming it"
            ),
            Missing::GoodPhases => f.write_str(
                "no run was found that reaches the good phases; check the `#[liveness]` predicates",
            ),
            Missing::FairEvent(event) => write!(
                f,
                "no run was found in which `{event}` holds again and again; check that the \
                 `#[fair]` function can hold together with the `eventually_always` predicates"
            ),
            Missing::LastingGoodPhases => f.write_str(
                "no run was found in which the `eventually_always` and `#[safety]` predicates \
                 last after the good phases",
            ),
        }
    }
}

fn search(
    machine: &dyn Machine,
    fixed: &[(String, Datum)],
    found: &mut Witnesses,
) -> Result<(), Missing> {
    let failed = |error: &dyn fmt::Display| Missing::Execution(error.to_string());
    let typed = machine.typed_program().map_err(|error| failed(&error))?;
    let scheduled = typed.has_arbitrary_coordinator().then(|| schedule::scheduled(&typed.source));
    let scheduled = scheduled.transpose().map_err(|error| failed(&error))?.map(Interpreted::new);
    let model =
        &Model::new(scheduled.as_ref().map_or(machine, |scheduled| scheduled), &typed, fixed);

    let [low, high] = EFFORTS;
    match survey(model, low, found) {
        Err(Missing::Start | Missing::Run) => survey(model, high, found)?,
        result => result?,
    }

    let elements = Elements::new(model);
    let covered = elements.cover(Claim::Safety);
    found.lacks_byzantine_run =
        covered.as_ref().is_err_and(|gap| gap.element == Element::ByzantineProcess);
    found.unseen = covered.map_err(Missing::Element)?;
    (found.contents, found.excluded) = elements.admitted_and_excluded();
    found.contents.retain(|element| found.unseen.iter().all(|(unseen, _)| unseen != element));

    if !model.good.is_empty() {
        found.good_phases = Some(good_run(model, low).or_else(|_| good_run(model, high))?);
        found.beyond_network = beyond_network(model);
        elements.cover(Claim::Liveness).map_err(Missing::Element)?;
    }
    Ok(())
}

/// Finds runs of the smallest sizes, and of those that the `#[safety]` predicates may single out.
fn survey(model: &Model<'_>, effort: usize, found: &mut Witnesses) -> Result<(), Missing> {
    found.runs.clear();
    found.sizes_without_run.clear();

    let has_several = |runs: &[Witness]| runs.iter().any(|run| run.n > 1);
    let mut has_losses = false;
    for n in starts::sizes(model, effort) {
        if n > SMALL_SIZE && has_several(&found.runs) && !model.singles_out(n) {
            continue;
        }

        let mut has_start = false;
        let mut runs = vec![];
        for parameters in starts::parameters(model, n, effort) {
            let starts = starts::draw(model, n, &parameters, effort);
            has_start |= !starts.is_empty();
            match runs_of_system(model, &starts, effort, &mut has_losses) {
                Ok(run) => runs.extend(run),
                // The predicates demand a pattern of losses, which is hard to hit at this size.
                Err(_) if n > SMALL_SIZE && has_losses && has_several(&found.runs) => {}
                Err(missing) => return Err(missing),
            }
            if !runs.is_empty() && !model.any.varies() {
                break;
            }
        }

        found.sizes_without_run.extend((has_start && runs.is_empty()).then_some(n));
        found.runs.extend(runs.into_iter().min_by_key(|run| run.extent));
    }

    // A single process counts only if no larger system has an initial state.
    if !has_several(&found.runs) && !found.sizes_without_run.is_empty() {
        return Err(Missing::Run);
    }
    if found.runs.is_empty() { Err(Missing::Start) } else { Ok(()) }
}

/// The run that goes least far among those of one size and one value of the parameters. The
/// predicates may exclude this system. Otherwise they must not end all runs of an initial state.
fn runs_of_system(
    model: &Model<'_>,
    starts: &[Start],
    effort: usize,
    has_losses: &mut bool,
) -> Result<Option<Witness>, Missing> {
    let mut runs = vec![];
    let mut ended = vec![];
    for (seed, start) in starts.iter().enumerate() {
        let mut walk = Walk::new(model, &start.system, seed);
        let fuel = FUEL_PER_START * effort / (seed + 1).pow(2).min(4 * effort);
        match walk.lasting_run(&mut Fuel::new(fuel)) {
            Some(run) if !model.any.varies() => return Ok(Some(run)),
            Some(run) => {
                *has_losses |= walk.has_losses();
                runs.push(run);
            }
            None => ended.push((start, walk)),
        }
    }

    let completes_phase = ended.iter().any(|(_, walk)| walk.has_reached(model.rounds()));
    if runs.is_empty() && !completes_phase {
        return Ok(None);
    }

    for (start, mut walk) in ended {
        // A predicate may exclude large inputs or choices of the adversary from the start, and may
        // count on processes that halt early in some runs. Neither gives a witness.
        let is_excluded = !walk.has_reached(1) && !start.is_basic;
        if is_excluded || walk.has_seen_halt && !runs.is_empty() {
            continue;
        }

        let run = walk.lasting_run(&mut Fuel::new(FUEL_BEFORE_OBJECTION));
        let n = start.system.now.len();
        let end = Missing::LastingRun { n, round: walk.furthest };
        runs.push(run.ok_or(walk.unreached.map_or(end, Missing::RunBeyond))?);
        *has_losses |= walk.has_losses();
    }
    Ok(runs.into_iter().min_by_key(|run| run.extent))
}

fn beyond_network(model: &Model<'_>) -> Vec<String> {
    let history = STATE | TIME | Effects::PAST_KERNEL | Effects::INITIAL_STATE;
    let is_used = |k| model.good.iter().flat_map(|rules| &rules.rounds).any(|of| of.contains(&k));
    let specs = model.typed.specs.iter().enumerate().filter(|(k, spec)| {
        let is_assumed = is_used(*k) || matches!(spec.kind, SpecKind::Fair { .. });
        is_assumed && spec.kind != SpecKind::Safety && spec.function.effects().intersects(history)
    });
    specs.map(|(_, spec)| spec.name.clone()).collect()
}

/// A run through the good phases.
fn good_run(model: &Model<'_>, effort: usize) -> Result<Witness, Missing> {
    let mut sizes = starts::sizes(model, effort);
    sizes.sort_by_key(|n| (*n == 1, *n != SMALL_SIZE));

    let mut missing = Missing::GoodPhases;
    let mut searched = 0;
    for n in sizes {
        let parameters = starts::parameters(model, n, effort);
        let starts = parameters.iter().flat_map(|one| starts::draw(model, n, one, effort));
        let starts: Vec<Start> = starts.collect();
        if starts.is_empty() || n == 1 && searched > 0 {
            continue;
        }

        searched += 1;
        let fuel = &mut Fuel::new(FUEL_FOR_GOOD_PHASES * effort / searched);
        for (seed, start) in starts.iter().cycle().enumerate() {
            let mut walk = Walk::new(model, &start.system, seed);
            if let Some(run) = walk.good_run(seed < starts.len(), fuel) {
                return Ok(run);
            }
            if let Some(event) = walk.missed_event {
                missing = Missing::FairEvent(event.name(model));
            } else if walk.has_passed_good_phases {
                missing = Missing::LastingGoodPhases;
            }
            if !fuel.spend(n) {
                break;
            }
        }
    }
    Err(missing)
}
