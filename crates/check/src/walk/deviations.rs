//! Visits states in the order of the deviations that they need from a fault-free run.
//!
//! In a fault-free round every process hears all correct ones, gets no request, and takes the first
//! result of each coin, tie and choice. A process deviates if it ends a round in another state. Runs
//! with few deviations are few, so this search reaches far more phases than an exhaustive one.
//!
//! Example: a bug of Viewstamped Replication needs seven phases, but only one timeout, two restarts
//! and one write.
//!
//! Source: M. Emmi, S. Qadeer, Z. Rakamarić: Delay-bounded scheduling. POPL 2011.

use super::Walker;
use super::histories::Histories;
use super::round::unforged_runs;
use crate::domain::number_of;
use crate::explore::{Broken, Explored, Found, Halt};
use crate::hash::FastMap;
use crate::predicate::Disturbance;
use crate::step::{Draw, StuckAt, subsets};
use heardof_core::Datum;
use std::collections::VecDeque;
use std::rc::Rc;

/// A round is not taken if its price exceeds that of the cheapest one by more than this.
const MAX_PER_ROUND: u32 = 3;

/// The work for one process of an expanded state, besides that of the stepper and the judge.
const WORK_PER_PROCESS: u64 = 100;

/// What a deviation of each kind counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Prices {
    /// Lost messages explain it.
    loss: u32,
    /// It needs a request, a forged or late message, a restart, or another result of a coin, tie or choice.
    event: u32,
    /// A round creates a number or a length that no process had, such as a new term. These make
    /// states differ without end, although most bugs need few of them.
    novelty: u32,
}

impl Prices {
    /// Few events with any losses, few of both, and few losses with any events.
    pub(crate) const ALL: [Prices; 3] = [
        Prices { loss: 0, event: 1, novelty: 2 },
        Prices { loss: 1, event: 1, novelty: 1 },
        Prices { loss: 1, event: 0, novelty: 1 },
    ];

    /// Few new numbers, whatever else happens. Bugs of late messages and restarts need many events.
    pub(crate) const FREE: Prices = Prices { loss: 0, event: 0, novelty: 1 };
}

/// The next local states of a process without an event. The first is the fault-free one.
type Uneventful = Rc<[u32]>;

/// The states that were reached, and those of them that were not expanded.
struct Frontier {
    prices: Prices,
    explored: Explored,
    /// For each state: the deviations and the rounds of the cheapest known run to it.
    runs: Vec<(u32, u32)>,
    /// The states by deviations. An entry is outdated if its state has become cheaper.
    queues: Vec<VecDeque<u32>>,
    /// The queues before this one are empty.
    level: usize,
    /// By round, process, local state and incoming messages.
    uneventful: FastMap<[u32; 4], Uneventful>,
    /// The [`numbers`] of each local state so far.
    numbers: Vec<u64>,
    histories: Option<Histories>,
}

impl Walker<'_, '_> {
    /// Expands the states from `inputs`, the cheapest first, until the meter shows `until`. Each
    /// counts as a walk. A violation is returned with the exploration that contains its run.
    pub(crate) fn deviate(
        &mut self,
        inputs: &[Datum],
        prices: Prices,
        until: u64,
    ) -> Result<Option<Explored>, Halt> {
        let mut histories = Histories::new(self.stepper, prices == Prices::FREE);

        // Each round is closed and reopened at most once.
        loop {
            let Some(explored) = self.start(inputs)? else { return Ok(None) };
            if !explored.found.is_empty() {
                return Ok(Some(explored));
            }

            let closed = histories.as_ref().map(Histories::closed_rounds);
            let mut frontier = Frontier::new(prices, explored, histories);
            let is_outdated = |frontier: &Frontier| {
                frontier.histories.as_ref().map(Histories::closed_rounds) != closed
            };
            while self.meter.spent() < until && !is_outdated(&frontier) {
                let Some(state) = frontier.pop() else { return Ok(None) };
                if let Some(found) = self.expand(&mut frontier, state)? {
                    frontier.explored.found.push(found);
                    return Ok(Some(frontier.explored));
                }
            }

            if self.meter.spent() >= until {
                return Ok(None);
            }
            histories = frontier.histories.map(|all| all.unvisited(self.stepper.width()));
        }
    }

    /// Judges a state and its steps, and queues its successors.
    fn expand(&mut self, frontier: &mut Frontier, state: usize) -> Result<Option<Found>, Halt> {
        let row = frontier.explored.states.row(state).to_vec();
        if let Some(histories) = &mut frontier.histories {
            if !histories.is_new(self.stepper, &row) {
                return Ok(None);
            }
            histories.visit(self.stepper, &row);
        }

        let firsts = frontier.explored.firsts.clone();
        let (deviations, depth) = frontier.runs[state];
        self.walks += 1;
        self.depth = self.depth.max(depth as usize);
        if let Some(what) = self.violated(&row, &firsts)? {
            return Ok(Some(Found { what, state, step_to: None }));
        }
        if depth as usize >= self.horizon {
            return Ok(None);
        }

        // Each successor has two rows: with the processes in the order of `row`, and canonical.
        let k = self.stepper.round(&row) % self.stepper.rounds;
        let mut rows = vec![];
        let rule = &self.rules[k];
        let histories = frontier.histories.as_mut();
        let is_late = histories.is_none_or(|all| all.wants_late(self.stepper, &row, &firsts, rule));
        let covered = self.stepper.if_late(is_late, |stepper| {
            stepper.successors(&row, &firsts, rule, &mut |next, sorted| {
                rows.extend_from_slice(next);
                rows.extend_from_slice(sorted);
            })
        });
        // A signal unwinds a step as if it were stuck.
        Halt::poll(self.stepper)?;
        if let Err(trouble) = covered {
            let StuckAt { process, why } = Halt::unless_stuck(trouble)?;
            return Ok(Some(Found { what: Broken::Stuck(process, why), state, step_to: None }));
        }

        let successors = || rows.chunks(2 * row.len()).map(|both| both.split_at(row.len()));
        let uneventful = self.uneventful(frontier, &row);
        for local in frontier.numbers.len()..self.stepper.locals.count() {
            let numbers = frontier.numbers_of(self.stepper.locals.value(local as u32));
            frontier.numbers.push(numbers);
        }
        let numbers_in = |row: &[u32]| {
            let locals = row[..self.stepper.set.n].iter().map(|proc| self.stepper.now(*proc));
            locals.fold(1, |all, local| all | frontier.numbers[local as usize])
        };
        let before = numbers_in(&row);
        let price = |(next, _): (&[u32], &[u32])| -> u32 {
            let of_process = |(p, locals): &(usize, Uneventful)| match locals
                .iter()
                .position(|local| *local == self.stepper.now(next[*p]))
            {
                Some(0) => 0,
                Some(_) => frontier.prices.loss,
                None => frontier.prices.event,
            };
            let novelty = frontier.prices.novelty * (numbers_in(next) & !before).count_ones();
            novelty + uneventful.iter().map(of_process).sum::<u32>()
        };
        let prices: Vec<u32> = successors().map(price).collect();

        // The predicates may exclude the fault-free round.
        let least = prices.iter().copied().min().unwrap_or(0);
        let known = frontier.runs.len();
        for ((next, canonical), price) in successors().zip(&prices) {
            if price - least > MAX_PER_ROUND {
                continue;
            }
            if let Some(what) = self.violated_by_step(&row, next, &firsts)? {
                return Ok(Some(Found { what, state, step_to: Some(next.to_vec()) }));
            }
            if frontier.histories.as_mut().is_none_or(|all| all.is_new(self.stepper, canonical)) {
                frontier.reach(canonical, state, (deviations + price - least, depth + 1));
            }
        }
        self.meter.expanded(prices.len() as u64, frontier.runs.len() - known);
        self.meter.spend(WORK_PER_PROCESS * self.stepper.set.n as u64);
        Ok(None)
    }

    /// The active processes of `row` with their next states.
    fn uneventful(&mut self, frontier: &mut Frontier, row: &[u32]) -> Vec<(usize, Uneventful)> {
        let stepper = &mut *self.stepper;
        let Ok((s, _)) = stepper.situation(row, 0, Disturbance::Calm) else { return vec![] };
        let tells_kinds_apart = frontier.prices.loss != frontier.prices.event;

        let active = (0..stepper.set.n).filter(|p| s.active >> p & 1 == 1);
        let of_process = |p: usize| {
            let local = stepper.now(row[p]);
            let key = [s.round as u32, p as u32, local, s.incoming_numbers[p]];
            let locals = frontier.uneventful.entry(key).or_insert_with(|| {
                let sends = |q: &usize| s.incoming[p][*q] != 0;
                let senders: u64 = (0..stepper.set.n).filter(sends).map(|q| 1 << q).sum();
                let lossy = subsets(senders).filter(|mask| tells_kinds_apart && *mask != senders);
                let next = |mask| {
                    unforged_runs(stepper, &s, p, local, mask, Draw::default()).first().copied()
                };
                [senders].into_iter().chain(lossy).filter_map(next).collect()
            });
            (p, locals.clone())
        };
        active.map(of_process).collect()
    }
}

/// The numbers and lengths in a value, modulo 64, as a mask.
fn numbers(value: &Datum) -> u64 {
    let bit = |number: i128| 1 << number.rem_euclid(64);
    let union = |all, item| all | numbers(item);
    match value {
        Datum::Option(Some(item)) => numbers(item),
        _ if let Some(items) = value.as_sequence() => {
            items.iter().fold(bit(items.len() as i128), union)
        }
        Datum::Tuple(items) | Datum::Struct(_, _, items) | Datum::Variant(_, _, _, items) => {
            items.iter().fold(0, union)
        }
        Datum::Set(items) => items.iter().fold(0, union),
        Datum::Map(items) => items.iter().flat_map(|(key, item)| [key, item]).fold(0, union),
        _ => number_of(value).map_or(0, bit),
    }
}

impl Frontier {
    fn new(prices: Prices, explored: Explored, histories: Option<Histories>) -> Frontier {
        Frontier {
            prices,
            explored,
            runs: vec![(0, 0)],
            queues: vec![VecDeque::from([0])],
            level: 0,
            uneventful: FastMap::default(),
            numbers: vec![],
            histories,
        }
    }

    /// The cheapest state that was not expanded.
    fn pop(&mut self) -> Option<usize> {
        loop {
            match self.queues.get_mut(self.level)?.pop_front() {
                None => self.level += 1,
                Some(state) if self.runs[state as usize].0 as usize == self.level => {
                    return Some(state as usize);
                }
                Some(_) => {}
            }
        }
    }

    /// The [`numbers`] of a local state, apart from the histories that do not count.
    fn numbers_of(&self, state: &Datum) -> u64 {
        let (Some(histories), Datum::Struct(_, names, fields)) = (&self.histories, state) else {
            return numbers(state);
        };
        let counted =
            names.iter().zip(fields.iter()).filter(|(name, _)| !histories.is_ignored(name));
        counted.fold(0, |all, (_, field)| all | numbers(field))
    }

    /// Records a run to `row` whose last step is from `parent`.
    fn reach(&mut self, row: &[u32], parent: usize, run: (u32, u32)) {
        let (state, is_new) = self.explored.states.insert(row);
        if is_new {
            self.explored.parents.push(parent as u32);
            self.runs.push(run);
        } else if run.0 < self.runs[state].0 {
            // Cheaper states are expanded first, so this one has no children yet.
            self.explored.parents[state] = parent as u32;
            self.runs[state] = run;
        } else {
            return;
        }

        let deviations = run.0 as usize;
        self.queues.resize(self.queues.len().max(deviations + 1), VecDeque::new());
        self.queues[deviations].push_back(state as u32);
    }
}
