//! The search for one run from one initial state: full delivery first, then random rounds, with
//! backtracking from dead ends.
//!
//! Example: if a predicate forbids the state that full delivery produces, the walk takes that phase
//! back, loses messages in it, and keeps losing them in the same way.

use super::adversary::Tactic;
use super::fairness::FairEvent;
use super::model::{Fuel, Model, Point, Rules, STATE, TIME};
use super::{Extent, Witness, horizon};
use crate::crosscheck::Sampler;
use heardof_core::Pid;
use heardof_core::ir::schedule;
use heardof_core::system::SystemData;

/// The work after which the first run of a system is long enough. Further runs get a twentieth.
const WORK_PER_RUN: usize = 100_000;
/// No run goes on after a phase with more work than this, because its state may grow exponentially.
const MAX_WORK_PER_PHASE: usize = 1 << 20;
/// The random tactics for one round are a power of two, with an exponent below this one.
const TRIES_BITS: usize = 11;
/// How often a run is taken back after its good phases, before other good phases are tried.
const MAX_SETBACKS: usize = 8;
/// The random tactics for a round in which a fair event is due.
const TRIES_FOR_EVENT: usize = 32;
/// How many other phases may pass while a fair event is due.
const MAX_PHASES_BEFORE_EVENT: usize = 64;
/// So many phases must precede a function without a result, for a run to count up to there.
const MIN_PHASES_BEFORE_OVERFLOW: usize = 4;

/// Why a phase was not completed.
#[derive(PartialEq)]
enum Obstacle {
    /// The predicates admitted none of the proposed rounds.
    Excluded,
    /// A function has no result. Where the conditions are proved, a 64-bit number has overflowed.
    Stuck,
}

/// What becomes of the state in a phase.
#[derive(Clone, Copy, PartialEq)]
enum Mode {
    /// The phase ends early if all processes have halted.
    Ordinary,
    /// Every round must satisfy its predicates.
    Good,
    /// Only the time advances, and predicates that read the state are left out.
    Frozen,
}

pub(super) struct Walk<'a> {
    model: &'a Model<'a>,
    start: &'a SystemData,
    random: Sampler<'a>,
    /// For each round of the phase, the tactic that is tried first.
    plan: Vec<Tactic>,
    /// How many random tactics a round gets.
    tries: usize,
    /// Only the first run of a system, and that through the good phases, get the full length.
    is_thorough: bool,
    /// A constant of the predicates that was neither outlasted nor reached by extrapolation.
    pub(super) unreached: Option<u64>,
    /// The latest round that the predicates have excluded.
    pub(super) furthest: usize,
    /// Whether they have excluded a round after a process had halted.
    pub(super) has_seen_halt: bool,
    pub(super) has_passed_good_phases: bool,
    /// The fair event that has to happen in the current phase.
    due: Option<FairEvent>,
    /// The one that the run has waited for in vain.
    pub(super) missed_event: Option<FairEvent>,
}

impl<'a> Walk<'a> {
    pub(super) fn new(model: &'a Model<'a>, start: &'a SystemData, seed: usize) -> Walk<'a> {
        Walk {
            model,
            start,
            random: Sampler::new(1, seed as u64, start.now.len(), &[]),
            plan: vec![Tactic::Quiet; model.rounds()],
            tries: 32,
            is_thorough: seed == 0,
            unreached: None,
            furthest: 0,
            has_seen_halt: false,
            has_passed_good_phases: false,
            due: None,
            missed_event: None,
        }
    }

    /// Whether the last run has ended with another tactic than full delivery.
    pub(super) fn has_losses(&self) -> bool {
        self.plan.iter().any(|tactic| matches!(tactic, Tactic::Random(_)))
    }

    /// Whether a run that failed got as far as `round`.
    pub(super) fn has_reached(&self, round: usize) -> bool {
        self.furthest >= round || self.unreached.is_some()
    }

    /// A run under the `#[safety]` predicates.
    pub(super) fn lasting_run(&mut self, fuel: &mut Fuel) -> Option<Witness> {
        self.lasting_run_from(self.model.point(self.start.clone(), None)?, fuel)
    }

    /// The same from a later boundary of phases.
    pub(super) fn lasting_run_from(&mut self, from: Point, fuel: &mut Fuel) -> Option<Witness> {
        self.prolong(from, &self.model.any, usize::MAX, fuel)
    }

    /// The state after one round under the `#[safety]` predicates, with changing tactics.
    pub(super) fn wander(&mut self, at: Point, fuel: &mut Fuel) -> Option<Point> {
        if self.random.percent(30) {
            self.change_tactics();
        }

        let round = at.system.round % self.model.rounds();
        self.round(at, round, &self.model.any.rounds[round], Mode::Ordinary, fuel).ok()
    }

    /// The next boundary of phases, unless all halt before it.
    pub(super) fn finish_phase(&mut self, mut at: Point, fuel: &mut Fuel) -> Option<Point> {
        while !at.system.round.is_multiple_of(self.model.rounds()) && !at.active.is_empty() {
            at = self.wander(at, fuel)?;
        }
        Some(at)
    }

    /// One attempt at a run through the good phases. A direct one prefers full delivery.
    pub(super) fn good_run(&mut self, is_direct: bool, fuel: &mut Fuel) -> Option<Witness> {
        self.is_thorough = true;
        self.good_run_from(self.model.point(self.start.clone(), None)?, is_direct, fuel)
    }

    /// The same from a later boundary of phases.
    pub(super) fn good_run_from(
        &mut self,
        mut at: Point,
        is_direct: bool,
        fuel: &mut Fuel,
    ) -> Option<Witness> {
        let model = self.model;
        let mut patience = horizon::patience(model, self.start);
        let mut delay = 0;
        self.plan.fill(Tactic::Busy);
        self.tries = 2;
        if !is_direct {
            self.change_plan();
            let horizon = horizon::phases(model, self.start);
            delay = self.random.below(horizon) >> self.random.below(8);
            patience = delay + 2 + horizon * 4 / self.tries.max(4);
        }

        let is_restless = !is_direct && self.random.percent(50);
        for (stage, good) in model.good.iter().enumerate() {
            let between = if stage == 0 { &model.any } else { &model.lasting };
            at = loop {
                // Without running processes, predicates hold for no good reason.
                if at.active.is_empty() {
                    break model.good[..stage].contains(good).then_some(at)?;
                }
                if at.system.round >= delay * model.rounds()
                    && let Ok(next) = self.phase(&at, good, Mode::Good, fuel)
                {
                    break next;
                }

                if is_restless {
                    self.change_tactics();
                }
                at = self.phase(&at, between, Mode::Ordinary, fuel).ok()?;
                patience = patience.checked_sub(1)?;
                if !fuel.spend_work(horizon::work(model, &at.system)) {
                    return None;
                }
            };
        }

        self.has_passed_good_phases = true;
        let events = FairEvent::all(model, self.start);
        let varies = events.iter().any(|event| event.effects(model).intersects(STATE | TIME));
        let varies = varies || !events.is_empty() && model.lasting.varies();
        at = self.fair_run(at, &events, varies && self.is_thorough, fuel)?;
        let fair_rounds = at.system.round;

        self.plan
            .iter_mut()
            .filter(|tactic| **tactic == Tactic::Busy)
            .for_each(|tactic| *tactic = Tactic::Quiet);
        let mut witness = self.prolong(at, &model.lasting, MAX_SETBACKS, fuel)?;
        if varies && witness.extent != Extent::Halted {
            witness.extent = Extent::Rounds(fair_rounds);
        }
        Some(witness)
    }

    /// Lets each event happen in a lasting phase. A long run repeats that beyond all constants.
    fn fair_run(
        &mut self,
        mut at: Point,
        events: &[FairEvent],
        is_long: bool,
        fuel: &mut Fuel,
    ) -> Option<Point> {
        let model = self.model;
        let phases = if is_long { horizon::phases(model, self.start) } else { 0 };
        let end = at.system.round + phases * model.rounds();
        at = self.each_event(at, events, fuel)?;
        while at.system.round < end && !at.active.is_empty() {
            at = self.each_event(at, events, fuel)?;
        }

        // The same state at a later time is an estimate, so it can only reject the run.
        if is_long && events.iter().any(|event| event.effects(model).intersects(TIME)) {
            let mut distant = at.clone();
            distant.system.round = horizon::MAX_PHASE as usize * model.rounds();
            let furthest = self.furthest;
            self.each_event(distant, events, fuel)?;
            self.furthest = furthest;
        }
        Some(at)
    }

    fn each_event(
        &mut self,
        mut at: Point,
        events: &[FairEvent],
        fuel: &mut Fuel,
    ) -> Option<Point> {
        for event in events {
            self.missed_event = Some(*event);
            at = self.await_event(at, *event, fuel)?;
        }
        self.missed_event = None;
        Some(at)
    }

    /// The state after the next lasting phase in which `event` happens.
    fn await_event(&mut self, mut at: Point, event: FairEvent, fuel: &mut Fuel) -> Option<Point> {
        let model = self.model;
        self.tries = self.tries.max(TRIES_FOR_EVENT);
        for _ in 0..MAX_PHASES_BEFORE_EVENT {
            self.due = Some(event);
            let next = self.phase(&at, &model.lasting, Mode::Ordinary, fuel);
            self.due = None;
            if let Ok(next) = next {
                return Some(next);
            }

            self.change_tactics();
            at = self.phase(&at, &model.lasting, Mode::Ordinary, fuel).ok()?;
            if !fuel.spend_work(horizon::work(model, &at.system)) {
                break;
            }
        }
        None
    }

    /// Continues a run under `rules` until it halts, has a cycle or is long enough.
    fn prolong(
        &mut self,
        from: Point,
        rules: &Rules,
        mut setbacks: usize,
        fuel: &mut Fuel,
    ) -> Option<Witness> {
        let model = self.model;
        let n = self.random.n;
        let horizon = horizon::phases(model, self.start);
        let mut path = vec![from];
        let mut work = 0;
        let enough = if self.is_thorough { WORK_PER_RUN } else { WORK_PER_RUN / 20 };

        let extent = loop {
            let last = path.last()?;
            if last.active.is_empty() {
                break Extent::Halted;
            }
            if horizon::has_cycle(model, rules, &path) {
                break Extent::Endless;
            }

            let cost = horizon::work(model, &last.system);
            let is_near = |constant| constant <= horizon::MAX_AWAITED_CONSTANT;
            let is_costly = work > enough
                && path.len() > n + 2
                && !self.constant_ahead(&path, rules).is_some_and(is_near)
                || cost > MAX_WORK_PER_PHASE && path.len() > 2;
            // A run that only stops short of a known dead end has not avoided it.
            let is_beyond_dead_ends = last.system.round > self.furthest;
            let is_long = path.len() > horizon
                || is_costly && (is_beyond_dead_ends || work > 2 * WORK_PER_RUN);
            let is_over = is_long
                || match self.phase(last, rules, Mode::Ordinary, fuel) {
                    Ok(next) => {
                        work += cost;
                        path.push(next);
                        continue;
                    }
                    Err(obstacle) => {
                        obstacle == Obstacle::Stuck && path.len() > MIN_PHASES_BEFORE_OVERFLOW
                    }
                };
            if is_over && is_beyond_dead_ends && self.has_future(&path, rules, fuel) {
                break Extent::Rounds(last.system.round);
            }

            let back = if self.random.percent(25) { path.len() } else { self.random.below(4) };
            let undone = path.split_off(path.len().saturating_sub(back).max(1));
            let wasted: usize = undone.iter().map(|at| horizon::work(model, &at.system)).sum();
            work = work.saturating_sub(wasted);
            setbacks = setbacks.checked_sub(1)?;
            if !fuel.spend_work(wasted + cost) {
                return None;
            }
            self.change_plan();
        };
        Some(Witness { n, parameters: schedule::given(&self.start.parameters).clone(), extent })
    }

    /// Whether `rules` also admit the distant phases that the run is heading for. These states are
    /// estimates, so they can reject a run, and never add to its extent.
    fn has_future(&mut self, path: &[Point], rules: &Rules, fuel: &mut Fuel) -> bool {
        let model = self.model;
        let Some(last) = path.last() else { return false };
        let now = last.system.round / model.rounds();

        let stride = horizon::stride(model, path);
        let step = stride.unwrap_or(1);
        if stride.is_none()
            && let Some(constant) = self.constant_ahead(path, rules)
            && constant >= now as u64
        {
            self.unreached = Some(constant);
            return false;
        }

        for target in horizon::distant_phases(model, self.start).split_off(&now) {
            let times = (target - now).saturating_sub(2) / step;
            let states = stride.and_then(|stride| {
                horizon::extrapolate(
                    &path[path.len() - 1 - stride].system.now,
                    &last.system.now,
                    times,
                )
            });
            let mode = if states.is_some() { Mode::Ordinary } else { Mode::Frozen };

            let mut system = last.system.clone();
            system.round += times * step * model.rounds();
            system.now = states.unwrap_or(system.now);
            let mut at = model.point(system, None).ok_or(Obstacle::Stuck);
            for _ in 0..step + 4 {
                at = at.and_then(|at| self.phase(&at, rules, mode, fuel));
            }

            match at {
                Err(Obstacle::Excluded) => return false,
                Ok(at) if at.active.is_empty() => break,
                Ok(_) | Err(Obstacle::Stuck) => {}
            }
        }
        true
    }

    /// A constant of the predicates that a thorough run has yet to outlast.
    fn constant_ahead(&self, path: &[Point], rules: &Rules) -> Option<u64> {
        let constant =
            self.is_thorough.then(|| horizon::approached_constant(self.model, rules, path))?;
        constant.filter(|constant| constant.saturating_add(2) >= path.len() as u64)
    }

    fn change_plan(&mut self) {
        let bits = self.random.below(TRIES_BITS).min(self.random.below(TRIES_BITS));
        self.tries = 2 << bits;
        self.change_tactics();
    }

    fn change_tactics(&mut self) {
        for tactic in &mut self.plan {
            *tactic = match self.random.below(6) {
                0 => Tactic::Quiet,
                1 => Tactic::Busy,
                2 => *tactic,
                _ => Tactic::Random(self.random.bits()),
            };
        }
    }

    fn phase(
        &mut self,
        from: &Point,
        rules: &Rules,
        mode: Mode,
        fuel: &mut Fuel,
    ) -> Result<Point, Obstacle> {
        let mut at = from.clone();
        for (round, predicates) in rules.rounds.iter().enumerate() {
            if at.active.is_empty() && mode != Mode::Good {
                break;
            }

            let mut predicates = predicates.clone();
            if mode == Mode::Frozen {
                let specs = &self.model.typed.specs;
                predicates.retain(|spec| !specs[*spec].function.effects().intersects(STATE));
            }
            at = self.round(at, round, &predicates, mode, fuel)?;
        }
        Ok(at)
    }

    /// Takes the first proposed round that the `predicates` admit, and remembers its tactic.
    fn round(
        &mut self,
        mut at: Point,
        round: usize,
        predicates: &[usize],
        mode: Mode,
        fuel: &mut Fuel,
    ) -> Result<Point, Obstacle> {
        let model = self.model;
        let n = self.random.n;
        let directed = [self.plan[round], Tactic::Quiet, Tactic::Busy];
        let mut obstacle = Obstacle::Excluded;

        for attempt in 0..directed.len() + self.tries {
            let tactic = match directed.get(attempt) {
                Some(tactic) => *tactic,
                None if fuel.spend(n) => Tactic::Random(self.random.bits()),
                None => break,
            };
            let sampler = &mut tactic.sampler(model, n);

            // `init` has seen the coordinator of phase 0.
            let leader = Pid::new(sampler.below(n));
            if round == 0 && at.system.round > 0 {
                let phase = at.system.round / model.rounds();
                at.system.parameters = model.led_by(&at.system.parameters, phase, leader);
            }

            let ho = tactic.heard_of(model, &at, sampler);
            if !model.admits(predicates, &at, &ho) {
                continue;
            }
            self.plan[round] = tactic;
            if mode == Mode::Frozen {
                at.system.round += 1;
                return Ok(at);
            }
            match model.execute(&at.system, ho, &tactic.requests(model, sampler), sampler) {
                Some(next) if self.due.is_some_and(|due| !due.admits(model, &at, &next)) => {}
                Some(next) => return Ok(next),
                None => obstacle = Obstacle::Stuck,
            }
        }

        if obstacle == Obstacle::Excluded {
            self.furthest = self.furthest.max(at.system.round);
            self.has_seen_halt |= at.active.len() + at.system.byzantine.len() < n;
        }
        Err(obstacle)
    }
}
