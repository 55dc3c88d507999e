//! Samples long runs on the plain round, and continues them from states of a rare kind.
//!
//! Each run draws its own `rates` of losses, requests and restarts, so many runs are calm enough to
//! make progress. The `archive` keeps runs to each kind of state, and `shrink` makes a
//! violation short. A round costs at most one `update` for each process, however many outcomes it
//! has. Some episodes take runs with few `decisions` instead.
//!
//! Example: Raft needs three elections to lose a committed entry. Few runs get that far, but each
//! election changes how the logs relate, and so gives later runs a state to continue from.

mod archive;
mod backlog;
mod claims;
mod decisions;
mod digest;
mod local;
mod point;
mod quantities;
mod rates;
mod replay;
mod shrink;
mod system;
mod tallies;
mod turn;
mod variety;

pub(crate) use claims::Breach;
pub(crate) use system::{Due, Setup};
pub(crate) use variety::Variety;

use crate::walk::Random;
use crate::work;
use archive::Archive;
use decisions::Decisions;
use heardof_core::round::Run;
use heardof_core::{Datum, Pid};
use point::Point;
use rates::{Events, Rates};
use std::rc::Rc;
use system::{Step, System, Violated};
use turn::{Move, Turn};

/// The rounds that a run adds, or the phases if that is more.
const STRETCHES: [(usize, usize); 8] =
    [(1, 1), (2, 1), (2, 1), (3, 1), (4, 1), (4, 1), (6, 2), (10, 3)];

/// The same for a calm run.
const CALM_STRETCH: (usize, usize) = (8, 2);

/// So many of eight runs are calm.
const CALM_EIGHTHS: usize = 3;

/// A run ends after so many rounds that change no state.
const MAX_IDLE_ROUNDS: usize = 24;

/// One of so many runs begins in a first state.
const FROM_START: usize = 64;

/// One of so many runs is as long as it may be. A growing log makes no new kind of state, so short
/// runs would never fill one.
const TO_HORIZON: usize = 128;

/// The rounds that are proposed until the assumptions admit one. The last has no faults.
const PROPOSALS: usize = 4;

/// Draws the inputs of a run.
pub(crate) type Inputs<'i> = &'i dyn Fn(&mut Random) -> Vec<Datum>;

/// Which rates a run draws.
#[derive(Clone, Copy, PartialEq)]
enum Faults {
    Random,
    Calm,
}

/// The runs of one system.
pub(crate) struct Guide<'a> {
    system: System<'a>,
    events: Events,
    archive: Archive,
    /// `None` unless the runs are those with few decisions.
    decisions: Option<Decisions>,
    /// The most rounds of a run.
    horizon: usize,
    ignores_idle_rounds: bool,
    runs: u64,
    depth: usize,
}

impl<'a> Guide<'a> {
    /// `None` if the sampler cannot decide the assumptions of the algorithm.
    pub(crate) fn new(
        setup: Setup<'a>,
        due: &Due,
        horizon: usize,
        random: &mut Random,
    ) -> Option<Guide<'a>> {
        let system = System::new(setup, due)?;
        Some(Guide {
            events: Events::of(&system),
            archive: Archive::new(&system, random),
            decisions: None,
            ignores_idle_rounds: system.ignores_idle_rounds(),
            system,
            horizon,
            runs: 0,
            depth: 0,
        })
    }

    /// Takes runs with few, long-lasting decisions in place of those with random rates.
    pub(crate) fn prefer_few_decisions(&mut self) {
        self.decisions = Some(Decisions::default());
    }

    /// How many runs have taken a round, and the rounds of the longest.
    pub(crate) fn extent(&self) -> (u64, usize) {
        (self.runs, self.depth)
    }

    /// Samples while `has_time`, and returns a short run with a violation.
    pub(crate) fn search(
        &mut self,
        inputs: Inputs<'_>,
        has_time: &dyn Fn() -> bool,
        random: &mut Random,
    ) -> Option<(Breach, Run)> {
        while has_time() {
            let Some(Err(found)) = self.sample(inputs, random) else { continue };
            let found = shrink::shortened(self, found, random);
            if let Some(run) = replay::confirmed(&mut self.system, &found) {
                return Some((found.breach, run));
            }
        }
        None
    }

    /// The `#[sometimes]` functions that were reached, each with a run.
    pub(crate) fn into_witnesses(mut self) -> Vec<(usize, Run)> {
        let sightings = self.system.take_sightings().into_iter();
        let witness = |(spec, last)| Some((spec, replay::witness(&mut self.system, spec, &last)?));
        sightings.filter_map(witness).collect()
    }

    /// One more run; `None` if the assumptions exclude its inputs.
    fn sample(
        &mut self,
        inputs: Inputs<'_>,
        random: &mut Random,
    ) -> Option<Result<Rc<Point>, Violated>> {
        if let Some(mut decisions) = self.decisions.take() {
            let end = self.sample_decisions(&mut decisions, inputs, random);
            self.decisions = Some(decisions);
            return end;
        }

        let meter = self.system.setup.meter;
        let known = self.archive.rare(meter, random).filter(|_| !random.one_in(FROM_START));
        let start = known.or_else(|| self.system.start(inputs(random)))?;
        Some(match random.one_in(TO_HORIZON) {
            true => self.extend_to(start, self.horizon, Faults::Random, random),
            false => self.extend(start, self.horizon, random),
        })
    }

    /// One more run with few decisions; `None` if it has none that has an effect.
    fn sample_decisions(
        &mut self,
        decisions: &mut Decisions,
        inputs: Inputs<'_>,
        random: &mut Random,
    ) -> Option<Result<Rc<Point>, Violated>> {
        self.system.setup.meter.spend(work::CALL);
        let known = decisions.next(random).filter(|_| !random.one_in(FROM_START));
        let start = known.or_else(|| Some((0, self.system.start(inputs(random))?)))?;

        let end = decisions.extend(&mut self.system, &self.events, start, self.horizon, random)?;
        self.runs += 1;
        self.depth = self.depth.max(end.as_ref().map_or(0, |point| point.depth));
        Some(end)
    }

    /// Continues a run by a random number of rounds, to at most `horizon`.
    fn extend(
        &mut self,
        start: Rc<Point>,
        horizon: usize,
        random: &mut Random,
    ) -> Result<Rc<Point>, Violated> {
        let (faults, (rounds, phases)) = match random.below(8) < CALM_EIGHTHS {
            true => (Faults::Calm, CALM_STRETCH),
            false => (Faults::Random, *random.pick(&STRETCHES)),
        };
        let end = horizon.min(start.depth + rounds.max(phases * self.system.rounds()));
        self.extend_to(start, end, faults, random)
    }

    /// Continues a run with new rates, until it has `end` rounds or a violation.
    fn extend_to(
        &mut self,
        mut at: Rc<Point>,
        end: usize,
        faults: Faults,
        random: &mut Random,
    ) -> Result<Rc<Point>, Violated> {
        let Guide { system, archive, .. } = self;
        let mut rates = match faults {
            Faults::Random => Rates::new(&self.events, at.depth > 0, random),
            Faults::Calm => Rates::calm(&self.events, random),
        };
        system.setup.meter.spend(work::CALL);

        let mut idle_rounds = 0;
        let mut is_counted = false;
        let mut was_idle = false;
        while at.depth < end && idle_rounds < MAX_IDLE_ROUNDS {
            let is_calm = faults == Faults::Calm && system.rounds() == 1;
            let is_quiet = is_calm && (was_idle || system.is_settled(&at));
            let prompted = match is_quiet {
                true if rates.prompts_late_message(random) => {
                    late_step(system, &mut rates, &at, None, random)
                        .or_else(|| prompted_step(system, &mut rates, &at, random))
                }
                true => prompted_step(system, &mut rates, &at, random),
                false => None,
            };

            let step = prompted.or_else(|| random_step(system, &mut rates, &at, random));
            was_idle = matches!(&step, Some(Step::To(next)) if next.has_states_of(&at));
            self.runs += u64::from(step.is_some() && !std::mem::replace(&mut is_counted, true));

            match step {
                Some(Step::To(next)) if self.ignores_idle_rounds && next.has_states_of(&at) => {
                    idle_rounds += 1;
                }
                Some(Step::To(next)) => {
                    self.depth = self.depth.max(next.depth);
                    let is_settled = system.is_settled(&next);
                    archive.add(&next, is_settled, system.setup.meter);
                    at = next;
                }
                Some(Step::Violates(found)) => return Err(found),
                Some(Step::Excluded) | None => break,
            }
        }
        Ok(at)
    }
}

/// A round with one request that has an effect, if the drawn kind has such a request.
fn prompted_step(
    system: &mut System<'_>,
    rates: &mut Rates<'_>,
    at: &Rc<Point>,
    random: &mut Random,
) -> Option<Step> {
    first_with_effect(system, at, rates.prompts(at, random))
}

fn first_with_effect(system: &mut System<'_>, at: &Rc<Point>, moves: Vec<Move>) -> Option<Step> {
    let mut steps = moves.into_iter().map(|chosen| system.step(at, chosen));
    steps.find(|step| match step {
        Step::To(next) => !next.has_states_of(at),
        Step::Violates(_) => true,
        Step::Excluded => false,
    })
}

/// A round in which one old message arrives that changes its receiver, across any partition. That
/// is the `preferred` process, if it has such a message.
fn late_step(
    system: &mut System<'_>,
    rates: &mut Rates<'_>,
    at: &Rc<Point>,
    preferred: Option<Pid>,
    random: &mut Random,
) -> Option<Step> {
    let (from, to, message) = system.effective_old_message(at, preferred, random)?;
    let mut chosen = rates.propose(at, random);
    let turn = &mut chosen[to.index()];
    turn.lost &= !(1 << from.index());
    turn.late = vec![(from, message)];

    Some(system.step(at, chosen)).filter(|step| !matches!(step, Step::Excluded))
}

/// A round that the assumptions admit, if one of a few proposals is that.
fn random_step(
    system: &mut System<'_>,
    rates: &mut Rates<'_>,
    at: &Rc<Point>,
    random: &mut Random,
) -> Option<Step> {
    let mut proposals = (1..=PROPOSALS).map(|attempt| {
        let mut chosen = rates.propose(at, random);
        chosen.iter_mut().filter(|_| attempt == PROPOSALS).for_each(Turn::remove_faults);
        system.step(at, chosen)
    });
    proposals.find(|step| !matches!(step, Step::Excluded))
}
