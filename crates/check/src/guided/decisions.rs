//! Runs of handlers with few, long-lasting decisions, those with the fewest first.
//!
//! A decision is one event that has an effect, and a partition that lasts until the processes are
//! quiet. The event is a request, a restart, or the arrival of a message that was kept back.
//!
//! Example: a stale read takes six: an election, a read, an election without the old leader, two
//! reads there, and the echo of the first heartbeat.

use super::archive::kind_with_sizes;
use super::digest::Digest;
use super::point::Point;
use super::rates::{Event, Events, Rates};
use super::system::{Step, System, Violated};
use super::{first_with_effect, late_step, prompted_step, random_step};
use crate::hash::FastMap;
use crate::walk::Random;
use crate::work::Meter;
use heardof_core::Pid;
use std::rc::Rc;

/// The most rounds after an event.
const MAX_ROUNDS: usize = 8;

/// The most kinds of states. Each keeps a run.
const MAX_KINDS: usize = 1 << 15;

/// A run continues from the least used of so many states.
const CANDIDATES: usize = 8;

/// A level is exhausted once so many runs have continued from each of its states, on average.
const USES: usize = 40;

/// Runs continue from so many levels at a time.
const OPEN_LEVELS: usize = 5;

/// A run ends with so many decisions that lead to a known kind of state.
const KNOWN_KINDS: usize = 2;

/// The old messages that are tried in each quiet state. One alone often completes a violation.
const OLD_MESSAGE_PROBES: usize = 2;

/// After one of so many requests, the same process gets another one in the same partition.
const REPEAT: usize = 2;

/// After one of so many events, all messages are lost from one of the first rounds on.
const CUT: usize = 3;
const CUT_ROUNDS: usize = 4;

/// The quiet states, by the fewest decisions that have led to their kind.
#[derive(Default)]
pub(super) struct Decisions {
    /// For each kind, its level and its place there.
    fewest: FastMap<Digest, (usize, usize)>,
    levels: Vec<Level>,
}

#[derive(Default)]
struct Level {
    /// Each with the number of runs that have continued from it.
    states: Vec<(Rc<Point>, usize)>,
    /// The sum of these numbers.
    uses: usize,
}

impl Decisions {
    /// Continues a run from a state of some level, as long as it reaches new kinds of states.
    /// `None` if a drawn event has no effect.
    pub(super) fn extend(
        &mut self,
        system: &mut System<'_>,
        events: &Events,
        (mut level, mut at): (usize, Rc<Point>),
        horizon: usize,
        random: &mut Random,
    ) -> Option<Result<Rc<Point>, Violated>> {
        let mut known_kinds = 0;
        let mut rates = Rates::lasting(events, random);
        let mut repeated = None;
        while at.depth + MAX_ROUNDS < horizon && (known_kinds < KNOWN_KINDS || repeated.is_some()) {
            let repetition = repeated.and_then(|request| {
                first_with_effect(system, &at, rates.repeats(&at, request, random))
            });
            let event = repetition.or_else(|| {
                rates = Rates::lasting(events, random);
                event_step(system, &mut rates, &at, random)
            })?;

            let request = request_of(&event);
            at = match settled(system, &mut rates, (&at, event), random)? {
                Ok(next) => next,
                found => return Some(found),
            };
            level += 1;
            repeated = request.filter(|_| random.one_in(REPEAT));

            for _ in 0..OLD_MESSAGE_PROBES {
                let probe = late_step(system, &mut rates, &at, request.map(|(p, _)| p), random);
                if let Some(Step::Violates(found)) = probe {
                    return Some(Err(found));
                }
            }
            known_kinds += usize::from(!self.add(level, &at, system.setup.meter));
        }
        Some(Ok(at))
    }

    /// Keeps a state unless its kind is known with as few decisions.
    fn add(&mut self, level: usize, point: &Rc<Point>, meter: &Meter) -> bool {
        let kind = kind_with_sizes(point, meter);
        match self.fewest.get(&kind) {
            Some((known, place)) if *known <= level => {
                // A kind ignores the order of the events, so its states take turns.
                if level == *known {
                    self.levels[*known].states[*place].0 = point.clone();
                }
                return false;
            }
            None if self.fewest.len() >= MAX_KINDS => return false,
            _ => {}
        }

        self.levels.resize_with(self.levels.len().max(level + 1), Level::default);
        self.fewest.insert(kind, (level, self.levels[level].states.len()));
        self.levels[level].states.push((point.clone(), 0));
        true
    }

    /// A state of one of the first levels that are not exhausted, with its level.
    pub(super) fn next(&mut self, random: &mut Random) -> Option<(usize, Rc<Point>)> {
        let is_open = |k: &usize| self.levels[*k].uses < USES * self.levels[*k].states.len();
        let open = Vec::from_iter((0..self.levels.len()).filter(is_open).take(OPEN_LEVELS));
        let Some(number) = open.get(random.below(open.len().max(1))).copied() else {
            // Another attempt keeps other states of each kind.
            self.fewest.clear();
            self.levels.clear();
            return None;
        };

        let Level { states, uses } = &mut self.levels[number];
        let count = states.len();
        let least = (0..CANDIDATES).map(|_| random.below(count)).min_by_key(|k| states[*k].1)?;
        *uses += 1;
        states[least].1 += 1;
        Some((number, states[least].0.clone()))
    }
}

/// The round of an event; `None` if the drawn kind of event has no effect.
fn event_step(
    system: &mut System<'_>,
    rates: &mut Rates<'_>,
    at: &Rc<Point>,
    random: &mut Random,
) -> Option<Step> {
    match rates.event(random)? {
        Event::Request => prompted_step(system, rates, at, random),
        Event::OldMessage => late_step(system, rates, at, None, random),
        Event::Restart => Some(system.step(at, rates.restart(at, random))),
    }
}

/// The process that gets a request in this round, and the index of that request.
fn request_of(step: &Step) -> Option<(Pid, usize)> {
    let Step::To(point) = step else { return None };
    let mut turns = point.edge.as_ref()?.chosen.iter().enumerate();
    turns.find_map(|(p, turn)| Some((Pid::new(p), turn.request?)))
}

/// The quiet state after the `step` of an event; `None` if it has no effect.
fn settled(
    system: &mut System<'_>,
    rates: &mut Rates<'_>,
    (start, mut step): (&Rc<Point>, Step),
    random: &mut Random,
) -> Option<Result<Rc<Point>, Violated>> {
    // The answers to an event are often what a fault keeps back.
    let cut = random.one_in(CUT).then(|| random.below(CUT_ROUNDS));
    let mut at = start.clone();
    for round in 0..MAX_ROUNDS {
        match step {
            Step::To(next) if next.has_states_of(&at) => break,
            Step::To(next) => at = next,
            Step::Violates(found) => return Some(Err(found)),
            Step::Excluded => return None,
        }
        if system.is_settled(&at) {
            break;
        }

        if cut == Some(round) {
            rates.lose_all();
        }
        step = random_step(system, rates, &at, random)?;
    }
    (!Rc::ptr_eq(&at, start)).then_some(Ok(at))
}
