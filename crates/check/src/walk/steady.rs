//! An adversary that keeps its behaviour for many rounds: the same links are down, and each process
//! gets the same coin, the same request and the same result of each choice.
//!
//! Independent draws cancel each other out, so they never let two clocks drift apart.
//!
//! Example: p0 is cut off and always takes the first of its choices, and the others take the last.

use super::random::Random;
use super::round::{Act, Move, unforged_runs};
use crate::joint::Numbered;
use crate::step::{Draw, Situation, Stepper, Viewed};
use heardof_core::Pid;

/// A position among the results of a choice is a number up to this one.
const LAST: usize = 255;

/// The ways to send that are compared with the habits.
const MAX_WAYS: usize = 64;

pub(super) struct Steady {
    /// For each process: the senders that it hears.
    heard: Vec<u64>,
    /// The rounds of the phase in which links are down, as a mask.
    lossy_rounds: u64,
    habits: Vec<Habit>,
}

/// What one process draws. `None` is another draw in each round.
#[derive(Clone, Copy)]
struct Habit {
    coin: Option<bool>,
    /// Which result of its ties and choices it takes, from 0 to [`LAST`].
    position: Option<usize>,
    /// The number of its request, or 0.
    request: Option<usize>,
    /// It gets a request in one of so many rounds.
    request_interval: usize,
}

impl Habit {
    fn new(requests: usize, random: &mut Random) -> Habit {
        let request = random.below(requests + 1);
        let position = random.below(LAST + 1);
        Habit {
            coin: *random.pick(&[Some(false), Some(true), Some(false), Some(true), None]),
            position: match random.below(8) {
                0 => None,
                1 => Some(position),
                k => Some(k % 2 * LAST),
            },
            request: *random.pick(&[Some(0), Some(request), None]),
            request_interval: *random.pick(&[1, 1, 4, 16]),
        }
    }

    fn opposite(self) -> Habit {
        let position = self.position.map(|position| LAST - position);
        Habit { coin: self.coin.map(|coin| !coin), position, ..self }
    }

    fn draw(self, requests: usize, random: &mut Random) -> Draw {
        let coin = self.coin.unwrap_or_else(|| random.one_in(2));
        let request = self.request.unwrap_or_else(|| random.below(requests + 1));
        Draw { coin, request: if random.one_in(self.request_interval) { request } else { 0 } }
    }

    /// One of `items`, which are in a meaningful order.
    fn pick(self, items: &[u32], random: &mut Random) -> Option<u32> {
        let position = self.position.unwrap_or_else(|| random.below(LAST + 1));
        items.get(position * items.len() / (LAST + 1)).copied()
    }
}

impl Steady {
    /// No message is lost, and all processes have the same habit.
    pub(super) fn calm(stepper: &Stepper<'_>, random: &mut Random) -> Steady {
        let habits = vec![Habit::new(stepper.set.requests.len(), random); stepper.set.n];
        Steady { heard: vec![], lossy_rounds: 0, habits }
    }

    /// `side` is a set of processes that is likely to matter, such as a bare quorum.
    pub(super) fn new(stepper: &Stepper<'_>, side: u64, random: &mut Random) -> Steady {
        let n = stepper.set.n;
        let requests = stepper.set.requests.len();
        let is_inside = |p: usize| side >> p & 1 == 1;

        let kind = random.below(10);
        let liars = if random.one_in(2) { stepper.set.fault.byzantine } else { 0 };
        let heard = |p: usize| {
            let others = match kind {
                0 => u64::MAX,
                1..=6 if !is_inside(p) => !side,
                // A partition, or the other side is mute.
                1..=7 => side,
                8 if is_inside(p) => u64::MAX,
                8 => 0,
                // Single links are down, in one direction.
                _ => (0..n).filter(|_| !random.one_in(n)).map(|q| 1 << q).sum(),
            };
            others & !stepper.set.fault.byzantine | liars | 1 << p
        };
        let heard = (0..n).map(heard).collect();
        let lossy_rounds = if random.one_in(6) { random.below(1 << 16) as u64 } else { u64::MAX };

        let common = Habit::new(requests, random);
        let kind = random.below(5);
        let habit = |p: usize| match kind {
            0 => common,
            1 => Habit::new(requests, random),
            _ if is_inside(p) => common,
            _ => common.opposite(),
        };
        Steady { heard, lossy_rounds, habits: (0..n).map(habit).collect() }
    }

    /// A move from `row`, which loses no message unless `is_lossy`. `None`: the rule excludes it,
    /// or a function is stuck.
    pub(super) fn propose(
        &self,
        stepper: &mut Stepper<'_>,
        (row, firsts): (&[u32], &[u32]),
        rule: &Numbered,
        is_lossy: bool,
        random: &mut Random,
    ) -> Option<Move> {
        let n = stepper.set.n;
        let requests = stepper.set.requests.len();
        let draws: Vec<Draw> = self.habits.iter().map(|it| it.draw(requests, random)).collect();

        let disturbance = rule.rule.disturbance;
        let (_, ways) = stepper.situation(row, 0, disturbance).ok()?;
        let fits = |s: &Situation| (0..n).filter(|p| s.draws[*p].contains(draws[*p])).count();
        let way = (0..ways.min(MAX_WAYS)).max_by_key(|way| {
            stepper.situation(row, *way, disturbance).map_or(0, |(s, _)| fits(&s))
        })?;
        let (s, _) = stepper.situation(row, way, disturbance).ok()?;

        let system = rule.rule.reads_state.then(|| stepper.system(row, firsts));
        let view = Viewed { system: system.as_ref() };
        let rule = stepper.past_guards(&s, rule, &view)?;
        let speaking = stepper.speaking(&s);
        let is_lossy = is_lossy && self.lossy_rounds >> (s.round % stepper.rounds % 64) & 1 == 1;

        let mut acts = vec![Act::default(); n];
        for p in (0..n).filter(|p| s.active >> p & 1 == 1) {
            let (pid, local, coin) = (Pid::new(p), stepper.now(row[p]), draws[p].coin);
            let heard = if is_lossy { self.heard[p] } else { u64::MAX };
            // If the predicates demand more senders, the first ones are added.
            let choice = (0..=n).find_map(|added| {
                let mask = (heard | ((1 << added) - 1)) & speaking;
                let (masks, coin) = ((mask, mask & s.active), rule.rule.coins.then_some(coin));
                stepper.choice(pid, &s, local, masks, coin, &rule.rule, rule.number, &view).ok()?
            })?;

            let mut results = choice.outcomes.to_vec();
            if results.len() > 1 && choice.mask == choice.safe {
                results = unforged_runs(stepper, &s, p, local, choice.mask, draws[p]);
            } else if results.len() > 1 {
                // Forged messages have no order of their own, but the states that they cause have.
                results.sort_by(|a, b| stepper.locals.value(*a).cmp(stepper.locals.value(*b)));
            }
            let local = self.habits[p].pick(&results, random)?;
            acts[p] = Act { mask: choice.mask, safe: choice.safe, coin, local };
        }
        Some(Move { way, acts })
    }
}
