//! Samples runs on the plain round, and continues them from states of a rare kind.
//!
//! Each run draws its own `rates` of losses, requests and restarts, so many runs are calm enough to
//! make progress. A `proposal` fits them to the `predicates` and adds `forgeries`. The `archive` keeps
//! runs to each kind of state, and `shrink` makes a violation short. A round computes only the steps
//! that it takes, however many outcomes a process has. With handlers, most runs consist of `decisions`.
//! A [`Policy`] may also take the runs with the fewest decisions or `deviations` first.
//!
//! Example: Raft needs three elections to lose a committed entry. Few runs get that far, but each
//! election changes how the logs relate, and so gives later runs a state to continue from.

mod archive;
mod backlog;
mod claims;
mod decisions;
mod deviations;
mod digest;
mod forgeries;
mod frontier;
mod local;
mod network;
mod point;
mod predicates;
mod prompts;
mod proposal;
mod quantities;
mod rates;
mod replay;
mod shrink;
mod system;
mod tallies;
mod turn;
mod variety;

pub(crate) use claims::Due;
pub(crate) use deviations::Prices;
pub(crate) use network::Regime;
pub(crate) use variety::Variety;

use crate::inputs;
use crate::limits::Signals;
use crate::options::CheckError;
use crate::random::Random;
use crate::step::Setting;
use crate::violation::Breach;
use crate::work::{self, Meter, PER_SECOND};
use archive::Archive;
use decisions::{Decisions, Mix};
use deviations::Deviations;
use frontier::Frontier;
use heardof_core::Datum;
use heardof_core::history::Calls;
use heardof_core::round::Run;
use heardof_core::system::SystemData;
use point::Point;
use prompts::Prompter;
use proposal::random_step;
use rates::{Events, Rates};
use std::rc::Rc;
use system::{Step, System, Violated};

/// The rounds that a run adds, or the phases if that is more.
const STRETCHES: [(usize, usize); 8] =
    [(1, 1), (2, 1), (2, 1), (3, 1), (4, 1), (4, 1), (6, 2), (10, 3)];

/// The same for a calm run.
const CALM_STRETCH: (usize, usize) = (8, 2);

/// So many of eight runs are calm.
const CALM_EIGHTHS: usize = 3;

/// With handlers, so many of eight runs consist of decisions instead, and have one of these numbers.
const DECISION_EIGHTHS: usize = 6;
const DECISIONS: [usize; 4] = [2, 3, 4, 5];

/// One of so many decisions that change no state is kept, for the messages that it has sent.
const IDLE_DECISIONS: usize = 4;

/// A run ends after so many rounds that change no state.
const MAX_IDLE_ROUNDS: usize = 24;

/// One of so many runs begins in a first state: if there is only one, and otherwise.
const FROM_START: (usize, usize) = (64, 12);

/// One of so many runs is as long as it may be. A growing log makes no new kind of state, so short
/// runs would never fill one.
const TO_HORIZON: usize = 128;

/// The archive sees so many first rounds of a steady stretch. The later ones are much alike.
const ARCHIVED_STEADY_ROUNDS: usize = 16;

/// A short run ends at a round that costs more. A claim that searches may be exponential in its length.
const MAX_WORK_PER_ROUND: u64 = PER_SECOND / 500;

/// A run with few decisions ends with so many that lead to a known kind of state.
const KNOWN_KINDS: usize = 2;

/// The old messages that are tried in each quiet state. One alone often completes a violation.
const OLD_MESSAGE_PROBES: usize = 3;

/// So many inputs are drawn before a system counts as one without runs.
const MAX_DRAWS: usize = 64;

/// The work for preparing a system.
const WORK_PER_SYSTEM: u64 = PER_SECOND / 4_000;

/// Which runs a guide takes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Policy {
    /// Short ones, which continue each other from rare states.
    Rare,
    /// Those with the fewest long-lasting decisions.
    Decisions,
    /// Those with the fewest deviations, round by round.
    Deviations(Prices),
    /// Half of them go to the horizon, and keep their habits for long stretches.
    Steady,
    /// A single one, which goes on as long as it can.
    Enduring(Regime),
}

/// Where runs begin.
pub(crate) enum Starts<'a> {
    /// In the initial states of inputs with these values.
    Inputs(Vec<Datum>),
    /// In the origin of the setting. Without the calls before it, linearizability is not judged.
    Origin(Option<&'a [Vec<Calls>]>),
}

/// The end of a run.
type End = Result<Rc<Point>, Violated>;

/// The runs of one system.
pub(crate) struct Guide<'a> {
    system: System<'a>,
    signals: Signals<'a>,
    starts: Starts<'a>,
    policy: Policy,
    events: Rc<Events>,
    archive: Archive,
    frontier: Frontier,
    /// `None` with another policy.
    deviations: Option<Deviations>,
    /// The most rounds of a run.
    horizon: usize,
    /// The reading of the meter at which runs end.
    until: u64,
    ignores_idle_rounds: bool,
    runs: u64,
    depth: usize,
}

impl<'a> Guide<'a> {
    /// # Errors
    /// If the checker does not support a predicate, or if some phase has no coordinator.
    pub(crate) fn new(
        (setting, meter, signals): (Setting<'a>, &'a Meter, Signals<'a>),
        due: &Due,
        starts: Starts<'a>,
        policy: Policy,
        random: &mut Random,
    ) -> Result<Guide<'a>, CheckError> {
        meter.spend(WORK_PER_SYSTEM);
        let system = System::new(setting, meter, due)?;
        let events = Rc::new(Events::of(&system));
        let deviations = match policy {
            Policy::Deviations(prices) => Some(Deviations::new(prices)),
            _ => None,
        };
        Ok(Guide {
            events,
            archive: Archive::new(&system, random),
            frontier: Frontier::default(),
            deviations,
            horizon: setting.phases * system.rounds(),
            until: u64::MAX,
            ignores_idle_rounds: system.ignores_idle_rounds()
                && !matches!(policy, Policy::Enduring(_)),
            system,
            signals,
            starts,
            policy,
            runs: 0,
            depth: 0,
        })
    }

    /// How many runs have taken a round, and the rounds of the longest.
    pub(crate) fn extent(&self) -> (u64, usize) {
        (self.runs, self.depth)
    }

    /// Samples until the meter shows `until`, and returns a short run with a violation. It ends early
    /// if the assumptions seem to exclude all runs.
    pub(crate) fn search(&mut self, until: u64, random: &mut Random) -> Option<(Breach, Run)> {
        let quota = until.saturating_sub(self.system.meter.spent());
        self.until = until;

        for draws in 0.. {
            let is_done = match self.policy {
                Policy::Enduring(_) if self.runs > 0 => true,
                _ => self.runs == 0 && draws > MAX_DRAWS,
            };
            if is_done || !self.has_time() {
                break;
            }

            let Some(Err(found)) = self.sample(random) else { continue };
            let found = shrink::shortened(self, (found, quota), random);
            if let Some(run) = replay::confirmed(&mut self.system, &found) {
                return Some((found.breach, run));
            }
            self.until = until;
        }
        None
    }

    /// The `#[sometimes]` functions that were reached, each with a run.
    pub(crate) fn into_witnesses(mut self) -> Vec<(usize, Run)> {
        let sightings = self.system.take_sightings().into_iter();
        let witness = |(spec, last)| Some((spec, replay::witness(&mut self.system, spec, &last)?));
        sightings.filter_map(witness).collect()
    }

    /// One more run, which ends before a step that is stuck. `None` if the assumptions exclude it.
    pub(crate) fn next_run(&mut self, random: &mut Random) -> Option<Run> {
        let last = self.sample(random)?.unwrap_or_else(|found| found.last);
        replay::replayed(&mut self.system, &last)
    }

    /// At most so many eventful `rounds` that follow `state`. The archive does not see them.
    pub(crate) fn sequel(
        &mut self,
        state: &SystemData,
        rounds: usize,
        random: &mut Random,
    ) -> Option<Run> {
        let mut at = self.system.first_point(vec![], state.clone(), None)?.ok()?;
        let mut rates = Rates::enduring(&self.events, Regime::Changing, random);
        while at.depth < state.round + rounds && at.active() != 0 {
            let Some(Step::To(next)) = random_step(&mut self.system, &mut rates, &at, random)
            else {
                break;
            };
            at = next;
        }
        replay::replayed(&mut self.system, &at)
    }

    fn has_time(&self) -> bool {
        self.system.meter.spent() < self.until && !self.signals.stopped()
    }

    /// Whether there are several first states.
    fn has_inputs(&self) -> bool {
        matches!(&self.starts, Starts::Inputs(values) if values.len() > 1)
    }

    /// A first state; `None` if the assumptions exclude its inputs.
    fn start(&mut self, random: &mut Random) -> Option<End> {
        let Setting { n, fault, .. } = self.system.setting;
        match &self.starts {
            Starts::Inputs(values) => {
                let inputs =
                    inputs::drawn(values, n, fault.byzantine, &self.events.quorums, random);
                self.system.start(inputs)
            }
            Starts::Origin(earlier) => self.system.resume(*earlier),
        }
    }

    /// One more run; `None` if it has no round.
    fn sample(&mut self, random: &mut Random) -> Option<End> {
        match self.policy {
            Policy::Decisions => return self.sample_decisions(random),
            Policy::Deviations(_) => return self.sample_deviations(random),
            Policy::Rare | Policy::Steady | Policy::Enduring(_) => {}
        }

        let is_steady = self.policy == Policy::Steady && random.one_in(2);
        let from_start = match self.policy {
            Policy::Enduring(_) => 1,
            _ if is_steady => 2,
            _ if self.has_inputs() => FROM_START.1,
            _ => FROM_START.0,
        };
        let known =
            (!random.one_in(from_start)).then(|| self.archive.rare(self.system.meter, random));
        let start = known.flatten().map(Ok).or_else(|| self.start(random))?;

        Some(start.and_then(|start| match self.policy {
            Policy::Enduring(regime) => {
                let rates = Rates::enduring(&self.events, regime, random);
                self.extend_to(start, self.horizon, rates, random)
            }
            _ if is_steady => self.extend_steadily(start, random),
            _ if random.one_in(TO_HORIZON) => self.extend_to_horizon(start, random),
            _ if self.events.has_handlers && random.below(8) < DECISION_EIGHTHS => {
                self.extend_by_decisions(start, random)
            }
            _ => self.extend(start, self.horizon, random),
        }))
    }

    /// Continues a run with few decisions as long as it reaches new kinds of states.
    fn sample_decisions(&mut self, random: &mut Random) -> Option<End> {
        let meter = self.system.meter;
        meter.spend(work::CALL);
        let (mut level, mut at) =
            match self.frontier.next(random).filter(|_| !random.one_in(FROM_START.0)) {
                Some(known) => known,
                None => match self.start(random)? {
                    Ok(first) => (0, first),
                    found => return Some(found),
                },
            };

        let mut decisions = Decisions::new(&self.events, Mix::Plain, random);
        let (first_level, mut known_kinds) = (level, 0);
        while known_kinds < KNOWN_KINDS || decisions.is_repeating() {
            at = match decisions.take(&mut self.system, &at, random)? {
                Ok(next) => next,
                found => return Some(found),
            };
            self.runs += u64::from(level == first_level);
            self.depth = self.depth.max(at.depth);
            level += 1;

            for _ in 0..OLD_MESSAGE_PROBES {
                if let Some(Step::Violates(found)) = decisions.probe(&mut self.system, &at, random)
                {
                    return Some(Err(found));
                }
            }
            known_kinds += usize::from(!self.frontier.add(level, &at, meter));
        }
        Some(Ok(at))
    }

    /// Visits one more state with few deviations, which counts as a run.
    fn sample_deviations(&mut self, random: &mut Random) -> Option<End> {
        self.system.meter.spend(work::PATCH);
        if self.deviations.as_ref()?.is_over() {
            let first = match self.start(random)? {
                Ok(first) => first,
                found => return Some(found),
            };
            let has_inputs = self.has_inputs();
            self.deviations.as_mut()?.begin(
                (&mut self.system, &self.events),
                (&first, has_inputs),
                random,
            );
        }

        let end = self.deviations.as_mut()?.visit(&mut self.system, &self.events, random)?;
        self.runs += 1;
        self.depth = self.depth.max(end.as_ref().map_or(0, |point| point.depth));
        Some(end)
    }

    /// Continues a run by a few decisions.
    fn extend_by_decisions(&mut self, mut at: Rc<Point>, random: &mut Random) -> End {
        let mut decisions = Decisions::new(&self.events, Mix::Rich, random);
        let count = *random.pick(&DECISIONS);
        let mut taken = 0;
        for _ in 0..2 * count {
            self.system.meter.spend(work::CALL);
            let Some(next) = decisions.take(&mut self.system, &at, random).transpose()? else {
                continue;
            };
            if next.has_states_of(&at) && !random.one_in(IDLE_DECISIONS) {
                continue;
            }

            self.runs += u64::from(taken == 0);
            let between = Vec::from_iter(
                next.edges().map(|edge| &edge.before).take(next.depth - at.depth - 1),
            );
            between.into_iter().rev().chain([&next]).for_each(|point| self.keep(point));
            at = next;

            // An old acknowledgement does harm only for a short time after the state has changed.
            let probe = random.one_in(2).then(|| decisions.probe(&mut self.system, &at, random));
            if let Some(probed) = probe.flatten().and_then(Step::end).transpose()? {
                self.keep(&probed);
                at = if random.one_in(2) { probed } else { at };
            }

            taken += 1;
            if taken == count {
                break;
            }
        }
        Ok(at)
    }

    /// Offers a point to the archive, unless no run can continue from it.
    fn keep(&mut self, point: &Rc<Point>) {
        self.depth = self.depth.max(point.depth);
        if point.depth < self.horizon {
            self.archive.add(point, self.system.is_settled(point), self.system.meter);
        }
    }

    /// Continues a run by a random number of rounds, to at most `horizon`.
    fn extend(&mut self, start: Rc<Point>, horizon: usize, random: &mut Random) -> End {
        let (rates, (rounds, phases)) = match random.below(8) < CALM_EIGHTHS {
            true => (Rates::calm(&self.events, random), CALM_STRETCH),
            false => (Rates::new(&self.events, start.depth > 0, random), *random.pick(&STRETCHES)),
        };
        let end = horizon.min(start.depth + rounds.max(phases * self.system.rounds()));
        self.extend_to(start, end, rates, random)
    }

    fn extend_to_horizon(&mut self, start: Rc<Point>, random: &mut Random) -> End {
        let rates = Rates::new(&self.events, start.depth > 0, random);
        self.extend_to(start, self.horizon, rates, random)
    }

    /// Continues a run to the horizon in a few stretches, of which most are steady.
    fn extend_steadily(&mut self, mut at: Rc<Point>, random: &mut Random) -> End {
        let (events, rounds) = (self.events.clone(), self.system.rounds());
        loop {
            // Most faults do harm only after the system has settled, for example on a leader.
            let (rates, length) = if at.depth == 0 && !random.one_in(8) {
                (Rates::steady(&events, None, random), rounds + random.below(3 * rounds))
            } else if random.one_in(4) {
                (Rates::new(&events, true, random), 1 + random.below(2 * rounds))
            } else {
                // A partition often matters if it separates the roles, such as a leader from its followers.
                let role = at.alike(random.below(events.n));
                let is_by_role = role != events.all() && !random.one_in(3);
                let side = if is_by_role { role } else { events.side(random) };

                // Every order of magnitude is equally likely for a stretch that ends.
                let most = self.horizon >> random.below(self.horizon.ilog2() as usize + 1);
                let length = if random.one_in(3) { 1 + random.below(most) } else { self.horizon };
                (Rates::steady(&events, Some(side), random), length)
            };

            let before = at.depth;
            at = self.extend_to(at, self.horizon.min(before + length), rates, random)?;
            if at.depth == before && (before > 0 || random.one_in(2)) {
                return Ok(at);
            }
        }
    }

    /// Continues a run with these rates, until it has `end` rounds or a violation.
    fn extend_to(
        &mut self,
        mut at: Rc<Point>,
        end: usize,
        mut rates: Rates,
        random: &mut Random,
    ) -> End {
        let meter = self.system.meter;
        meter.spend(work::CALL);
        let is_long = matches!(self.policy, Policy::Steady | Policy::Enduring(_));
        let archived = match self.policy {
            Policy::Enduring(_) => 0,
            Policy::Steady => at.depth + ARCHIVED_STEADY_ROUNDS,
            Policy::Rare | Policy::Decisions | Policy::Deviations(_) => end,
        };

        let mut idle_rounds = 0;
        let mut is_counted = false;
        let mut was_idle = false;
        while at.depth < end
            && idle_rounds < MAX_IDLE_ROUNDS
            && (is_long || at.active() != 0)
            && self.has_time()
        {
            let Guide { system, events, .. } = self;
            let before = meter.spent();
            let is_calm = rates.majority != 0 && system.rounds() == 1;
            let is_quiet = is_calm && (was_idle || system.is_settled(&at));
            let prompted = is_quiet.then(|| {
                Prompter { system, events, rates: &mut rates, random }.harmless_event(&at)
            });

            let step = prompted.flatten().or_else(|| random_step(system, &mut rates, &at, random));
            was_idle = matches!(&step, Some(Step::To(next)) if next.has_states_of(&at));
            self.runs += u64::from(step.is_some() && !std::mem::replace(&mut is_counted, true));

            match step {
                Some(Step::To(_)) if self.ignores_idle_rounds && was_idle => idle_rounds += 1,
                Some(Step::To(_))
                    if archived > 0
                        && meter.spent() - before > MAX_WORK_PER_ROUND
                        && system.has_searching_claim =>
                {
                    break;
                }
                Some(Step::To(next)) => {
                    self.depth = self.depth.max(next.depth);
                    if next.depth <= archived {
                        self.keep(&next);
                    }
                    at = next;
                }
                Some(Step::Violates(found)) => return Err(found),
                Some(Step::Excluded) | None => break,
            }
        }
        Ok(at)
    }
}
