//! The assumptions on each kind of phase, and the execution of one round. A witness consists only
//! of rounds that [`Model::admits`] has accepted and [`Model::execute`] has computed.
//!
//! Example: `#[liveness(rounds(Vote), stage = 2)]` belongs to the round `Vote` of `good[1]`.

use super::mentions::Mentions;
use crate::crosscheck::Sampler;
use crate::lower::liveness::CONSECUTIVE_PHASES;
use crate::ranking::{has_rank, recurring_stages};
use crate::requirement::claims;
use crate::written::Written;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::Component;
use heardof_core::ir::{Algorithm, EVENTUALLY_ALWAYS, Speaks, SpecKind, SpecText, schedule};
use heardof_core::machine::{Machine, Subject};
use heardof_core::round::{Act, Round};
use heardof_core::signatures::Knowledge;
use heardof_core::system::SystemData;
use heardof_core::typed::{Effects, Typed};
use heardof_core::{Datum, Faults, Phase, Pid, Set};
use std::collections::BTreeSet;

pub(super) const TIME: Effects = Effects::ROUND.union(Effects::PHASE);
pub(super) const STATE: Effects = Effects::STATE.union(Effects::OCCURRING_VALUES);

/// How often a forged message is drawn until its signatures are valid.
const FORGERY_DRAWS: usize = 16;
/// The work of a round besides its messages.
const WORK_PER_ROUND: usize = 16;
/// The smallest size that tolerates a Byzantine process in most algorithms.
const SIZE_WITH_FAULT: usize = 4;
/// A larger constant outside the predicates is not taken for a number of processes.
const MAX_INDIRECT_THRESHOLD: u64 = 8;

/// The work that a search may still waste. The unit is one message.
pub(super) struct Fuel(usize);

impl Fuel {
    pub(super) fn new(work: usize) -> Fuel {
        Fuel(work)
    }

    /// Pays for a round of `n` processes, and returns whether any fuel is left.
    pub(super) fn spend(&mut self, n: usize) -> bool {
        self.spend_work(n * n + WORK_PER_ROUND)
    }

    /// Lets `search` waste at most `work` of it.
    pub(super) fn lend<T>(&mut self, work: usize, search: impl FnOnce(&mut Fuel) -> T) -> T {
        let mut part = Fuel(work);
        let result = search(&mut part);
        self.spend_work(work - part.0);
        result
    }

    pub(super) fn spend_work(&mut self, work: usize) -> bool {
        self.0 = self.0.saturating_sub(work);
        self.0 > 0
    }
}

/// The predicates of one kind of phase.
#[derive(PartialEq)]
pub(super) struct Rules {
    /// For each round, the indices of its predicates.
    pub(super) rounds: Vec<Vec<usize>>,
    pub(super) effects: Effects,
}

impl Rules {
    /// The `#[safety]` predicates, with the `#[liveness]` predicates of `stage`.
    fn new(typed: &Typed, stage: Option<usize>) -> Rules {
        let mut rules = Rules { rounds: vec![vec![]; typed.rounds.len()], effects: Effects::NONE };
        for (round, predicates) in typed.rounds.iter().zip(&mut rules.rounds) {
            for (index, spec) in typed.specs.iter().enumerate() {
                if spec.kind == SpecKind::Safety
                    || stage.is_some_and(|stage| spec.kind.constrains(stage, &round.name))
                {
                    predicates.push(index);
                    rules.effects |= spec.function.effects();
                    if spec.speaks == Speaks::HeardTwice {
                        // The earlier round is not in the state, so no repetition may be claimed.
                        rules.effects |= TIME;
                    }
                }
            }
        }
        rules
    }

    /// Whether they may admit other heard-of sets in another round or from another initial state.
    pub(super) fn varies(&self) -> bool {
        let history = Effects::COORDINATOR | Effects::PAST_KERNEL | Effects::INITIAL_STATE;
        self.effects.intersects(TIME | STATE | history)
    }
}

/// The stage of each good phase that the proof of termination assumes, in order.
fn good_stages(algorithm: &Algorithm) -> Vec<usize> {
    let stages = algorithm.specs.iter().filter_map(|spec| match spec.kind {
        SpecKind::Progress { stage, .. } => Some(stage),
        _ => None,
    });
    let mut stages: BTreeSet<usize> = stages.collect();

    if has_rank(algorithm) {
        stages.extend(recurring_stages(algorithm));
    }

    let terminates = |spec: &SpecText| spec.kind.is_goal() && claims(algorithm, spec);
    if stages.is_empty()
        && algorithm.specs.iter().any(terminates)
        && let Some(slowest) = algorithm.components.iter().map(phases_to_terminate).max()
    {
        return vec![1; slowest];
    }

    if algorithm.has_consecutive_good_phases() {
        stages.insert(1);
    }
    stages.into_iter().collect()
}

/// How many good phases of the outer algorithm a component needs.
fn phases_to_terminate(Component { algorithm, .. }: &Component) -> usize {
    let least = if algorithm.has_consecutive_good_phases() { CONSECUTIVE_PHASES } else { 1 };
    good_stages(algorithm).len().max(least)
}

/// A state of a run.
#[derive(Clone)]
pub(super) struct Point {
    pub(super) system: SystemData,
    /// The correct processes that have not halted.
    pub(super) active: Set<Pid>,
    /// The heard-of sets of the round that led here.
    pub(super) previous: Option<HeardOfData>,
    /// What each process was given in that round.
    pub(super) acts: Vec<Act>,
}

/// An algorithm with its assumptions.
pub(super) struct Model<'a> {
    /// If the coordinator is arbitrary, this machine reads it from the parameters.
    pub(super) machine: &'a dyn Machine,
    /// The algorithm as it was written.
    pub(super) typed: &'a Typed,
    /// The fields of the parameters that are not drawn.
    pub(super) fixed: &'a [(String, Datum)],
    pub(super) literals: Vec<u64>,
    /// The constants that the `#[safety]` predicates may depend on.
    thresholds: BTreeSet<u64>,
    pub(super) assumes_initial: bool,
    pub(super) any: Rules,
    /// The phases after the first good one.
    pub(super) lasting: Rules,
    /// The good phases that the proof of termination assumes, in order.
    pub(super) good: Vec<Rules>,
    /// Evaluates the `#[fair]` functions.
    pub(super) written: Option<Written>,
}

impl<'a> Model<'a> {
    pub(super) fn new(
        machine: &'a dyn Machine,
        typed: &'a Typed,
        fixed: &'a [(String, Datum)],
    ) -> Model<'a> {
        let stages = good_stages(&typed.source);
        let safety = typed.specs.iter().filter(|spec| spec.kind == SpecKind::Safety);
        let mut thresholds =
            Mentions::of(typed, safety.map(|spec| &spec.function).collect()).constants;
        let literals = Mentions::of(typed, typed.all_functions().collect()).constants;
        let any = Rules::new(typed, None);
        if any.effects.intersects(STATE) {
            thresholds.extend(literals.range(..=MAX_INDIRECT_THRESHOLD));
        }

        Model {
            machine,
            typed,
            fixed,
            literals: literals.into_iter().collect(),
            thresholds,
            assumes_initial: true,
            any,
            lasting: Rules::new(typed, Some(EVENTUALLY_ALWAYS)),
            good: stages.into_iter().map(|stage| Rules::new(typed, Some(stage))).collect(),
            written: Written::new(machine.algorithm()),
        }
    }

    /// The same algorithm without its `#[safety]` predicates and `#[initial]` functions.
    pub(super) fn unassuming(&self) -> Model<'a> {
        let free = || Rules { rounds: vec![vec![]; self.rounds()], effects: Effects::NONE };
        Model {
            any: free(),
            assumes_initial: false,
            ..Model::new(self.machine, self.typed, self.fixed)
        }
    }

    /// The length of a phase.
    pub(super) fn rounds(&self) -> usize {
        self.typed.rounds.len()
    }

    /// Whether the `#[safety]` predicates may treat this size unlike the smaller ones.
    pub(super) fn singles_out(&self, n: usize) -> bool {
        let has_faults = n == SIZE_WITH_FAULT && self.typed.faults.is_some() && self.any.varies();
        has_faults || [n - 1, n].iter().any(|k| self.thresholds.contains(&(*k as u64)))
    }

    /// Whether all functions with this mark hold.
    pub(super) fn all_hold(&self, kind: &SpecKind, subject: Subject<'_>) -> bool {
        let mut specs = self.typed.specs.iter().enumerate();
        specs.all(|(k, spec)| spec.kind != *kind || self.machine.holds(k, subject) == Ok(true))
    }

    /// The parameters of the machine with which an arbitrary coordinator is `leader` in `phase`.
    pub(super) fn led_by(&self, parameters: &Datum, phase: usize, leader: Pid) -> Datum {
        let given = schedule::given(parameters);
        match schedule::with_schedule(given, &[]) {
            Datum::Struct(name, fields, _) if schedule::is_scheduled(self.machine.algorithm()) => {
                let entry = (Datum::Phase(Phase::new(phase)), Datum::Pid(leader));
                let leaders = Datum::map([entry].into_iter().collect());
                Datum::Struct(name, fields, vec![given.clone(), leaders].into())
            }
            _ => given.clone(),
        }
    }

    /// The coordinator in `round`, if that is one of the `n` processes.
    pub(super) fn coordinator(&self, n: usize, round: usize, parameters: &Datum) -> Option<Pid> {
        let phase = Phase::new(round / self.rounds());
        self.machine.coordinator(phase, n, parameters).ok().filter(|p| p.index() < n)
    }

    fn round<'s>(&'s self, system: &'s SystemData) -> Option<Round<'s>> {
        Round::after(self.machine, system)
            .ok()
            .filter(|it| it.coordinator.index() < system.now.len())
    }

    pub(super) fn point(&self, system: SystemData, previous: Option<HeardOfData>) -> Option<Point> {
        let round = Round::led_by(Pid::new(0), self.machine, &system.parameters, 0, &system.now);
        let active = round.active(&system.byzantine).ok()?;
        Some(Point { system, active, previous, acts: vec![] })
    }

    /// Whether the `predicates` hold of the round after `at`. One that panics does not hold.
    pub(super) fn admits(&self, predicates: &[usize], at: &Point, ho: &HeardOfData) -> bool {
        predicates.iter().all(|spec| {
            let subject = match (self.typed.specs[*spec].speaks, &at.previous) {
                (Speaks::State, _) => Subject::State(&at.system),
                (Speaks::StateHeard, _) => Subject::StateHeard(&at.system, ho),
                (Speaks::HeardTwice, Some(previous)) => Subject::HeardTwice(previous, ho),
                (Speaks::HeardTwice, None) => return true,
                _ => Subject::Heard(ho),
            };
            self.machine.holds(*spec, subject) == Ok(true)
        })
    }

    /// Whether the limits admit the restarts that have led to `at`.
    pub(super) fn is_within_limits(&self, at: &Point) -> bool {
        let mut limits = self.typed.source.restart_limits();
        limits.all(|(spec, _)| self.machine.holds(spec, Subject::State(&at.system)) == Ok(true))
    }

    /// The state after a round, or `None` if a function has no result. `sampler` resolves ties and
    /// forges messages.
    pub(super) fn execute(
        &self,
        system: &SystemData,
        ho: HeardOfData,
        requests: &[Option<Datum>],
        sampler: &mut Sampler<'_>,
    ) -> Option<Point> {
        let n = system.now.len();
        let round = self.round(system)?;
        let act = |p: usize| Act::new(ho.heard[p].clone(), ho.coins[p], requests[p].clone());
        let mut acts = Vec::from_iter((0..n).map(act));

        // Only forgeries need to know what is sent.
        let senders = if ho.heard == ho.safe { &Set::new() } else { &ho.active };
        let outboxes = round.outboxes(&acts, senders).ok()?;
        for p in ho.active.iter().copied() {
            let act = &mut acts[p.index()];
            let sent = outboxes.iter().flatten().find_map(|outbox| outbox.message_to(p));
            for q in act.heard.difference(&ho.safe[p.index()]).iter() {
                act.forged.insert(*q, self.forgery(system, sent, sampler)?);
            }
            act.ties = (0..4).map(|_| sampler.below(n + 1)).collect();
        }

        let now = round.execute(&mut acts, &ho.active).ok()?;
        let kernel = system.kernel.filter(|q| ho.active.all(|p| ho.heard[p.index()].contains(q)));
        let next = SystemData { now, round: system.round + 1, kernel, ..system.clone() };
        Some(Point { acts, ..self.point(next, Some(ho))? })
    }

    /// A message with valid signatures: often one that a correct process has `sent`.
    fn forgery(
        &self,
        system: &SystemData,
        sent: Option<&Datum>,
        sampler: &mut Sampler<'_>,
    ) -> Option<Datum> {
        let algorithm = self.machine.algorithm();
        let sort = &algorithm.rounds[system.round % self.rounds()].message;
        let liars = self.max_liars(&system.parameters);
        let knowledge = Knowledge::new(&algorithm.state, &system.now, &system.byzantine, liars);

        let draw = |_| match sent {
            Some(message) if sampler.percent(75) => message.clone(),
            _ => sampler.value(sort),
        };
        (0..FORGERY_DRAWS).map(draw).find(|message| knowledge.admits(sort, message))
    }

    pub(super) fn max_liars(&self, parameters: &Datum) -> usize {
        match self.machine.faults(parameters) {
            Ok(Faults::Byzantine { at_most }) => at_most,
            _ => 0,
        }
    }
}
