//! Random walks from one initial configuration, for sizes and depths that are too large to
//! enumerate.
//!
//! The visited states form a tree. A walk starts at a state of a rare shape (see `shapes`), and the
//! `adversary` proposes its rounds. The stepper computes them and the judge evaluates them, as in
//! the exhaustive search. With `steady`, the adversary keeps its behaviour for many rounds.
//! `deviations` orders states by their distance from a fault-free run, and needs no adversary.
//!
//! Example: in Raft few states have three different logs. Walks continue from these as often as
//! from the many with equal logs.

mod adversary;
mod deviations;
mod histories;
mod random;
mod round;
mod shapes;
mod shrink;
mod steady;
mod survey;
#[cfg(test)]
mod tests;

pub(crate) use adversary::{Regime, inputs};
pub(crate) use deviations::Prices;
pub(crate) use random::Random;
pub(crate) use survey::Surveyor;
pub use survey::{Collector, Interest, LocalSetup, LocalStep};

use crate::explore::{Broken, Explored, Found, Halt, Reach, explore};
use crate::joint::Numbered;
use crate::judge::{Judge, Together};
use crate::step::{Stepper, StuckAt};
use crate::work::{Meter, has_searching_claim, with_excess};
use adversary::Adversary;
use heardof_core::Datum;
use heardof_core::ir::SpecKind;
use round::Move;
use shapes::Shapes;
use steady::Steady;

/// The work of one round for each process, besides that of the stepper and the judge.
const WORK_PER_PROCESS: u64 = 1_200;

/// After so many walks that found no new state, an initial configuration is given up.
const MAX_FRUITLESS_WALKS: u32 = 200;

/// In a long run, a claim that searches costs so many times the work of its closures, because it
/// also copies and sorts long lists.
const SEARCH_FACTOR: u64 = 10;

/// Such a claim may be exponential in the length of a run, so a walk ends at a state that costs
/// more.
const MAX_WORK_PER_STATE: u64 = 1_000_000;

/// Walks in one system.
pub(crate) struct Walker<'w, 'm> {
    stepper: &'w mut Stepper<'m>,
    judge: &'w mut Judge<'m>,
    rules: &'w [Numbered],
    meter: &'w Meter,
    /// The longest run, in rounds.
    horizon: usize,
    goals_only: bool,
    has_searching_claim: bool,
    /// For each round of the phase: the functions over the state before it, and those over its
    /// step.
    due: Vec<(Together, Vec<usize>)>,
    adversary: Adversary,
    /// Half of the walks go to the horizon, mostly with a steady adversary.
    pub(crate) has_steady_walks: bool,
    /// The walks so far that took at least one round.
    pub(crate) walks: u64,
    /// The rounds of the longest run so far.
    pub(crate) depth: usize,
}

/// A run that ends in a violation. If the violation is a stuck step, that step is the last move and
/// has no row.
struct Trail {
    what: Broken,
    /// Whether a property of the last step is violated.
    of_step: bool,
    rows: Vec<Vec<u32>>,
    moves: Vec<Move>,
}

/// The result of one round.
enum Step {
    /// The predicates or the fault model exclude it.
    Excluded,
    To(Vec<u32>),
    /// The step is stuck, or leads to this row and violates a two-state property.
    Violates(Broken, Option<Vec<u32>>),
}

/// The states that walks have visited. Rows are not canonical: each process keeps its place.
struct Tree {
    explored: Explored,
    /// For each state: its distance from the first state, and the move that leads to it.
    edges: Vec<(usize, Move)>,
    shapes: Shapes,
}

impl<'w, 'm> Walker<'w, 'm> {
    /// `quorums` are the sizes of heard-of sets at which the behaviour of the algorithm probably
    /// changes.
    pub(crate) fn new(
        (stepper, judge, rules): (&'w mut Stepper<'m>, &'w mut Judge<'m>, &'w [Numbered]),
        meter: &'w Meter,
        quorums: Vec<usize>,
        goals_only: bool,
    ) -> Self {
        let wanted = |kind: &SpecKind| {
            *kind == SpecKind::Property || (!goals_only && matches!(kind, SpecKind::Invariant(_)))
        };
        let due = (0..stepper.rounds)
            .map(|k| {
                (judge.together(k, judge.due(k, wanted)), judge.step_properties(k, !goals_only))
            })
            .collect();
        stepper.sample_late_messages();

        Walker {
            has_searching_claim: has_searching_claim(stepper.set.text),
            goals_only,
            due,
            ..Walker::without_claims((stepper, judge, rules), meter, quorums)
        }
    }

    /// A walker whose runs end only where a step is stuck. It is offered every late message.
    pub(crate) fn without_claims(
        (stepper, judge, rules): (&'w mut Stepper<'m>, &'w mut Judge<'m>, &'w [Numbered]),
        meter: &'w Meter,
        quorums: Vec<usize>,
    ) -> Self {
        let due = (0..stepper.rounds).map(|k| (judge.together(k, vec![]), vec![])).collect();
        let past = stepper.set.origin.map_or(0, |state| state.round);
        let (horizon, adversary) =
            (stepper.set.phases * stepper.rounds - past, Adversary::new(stepper.set.n, quorums));
        Walker {
            has_searching_claim: false,
            stepper,
            judge,
            rules,
            meter,
            horizon,
            goals_only: true,
            due,
            adversary,
            has_steady_walks: false,
            walks: 0,
            depth: 0,
        }
    }

    /// See [`Stepper::sample_late_messages`].
    pub(crate) fn sample_late_messages(&mut self) {
        self.stepper.sample_late_messages();
    }

    /// Walks from `inputs` until the meter shows `until`. A violation is shrunk, and returned as an
    /// exploration of one run.
    pub(crate) fn explore(
        &mut self,
        inputs: &[Datum],
        random: &mut Random,
        until: u64,
    ) -> Result<Option<Explored>, Halt> {
        let Some(explored) = self.start(inputs)? else { return Ok(None) };
        if !explored.found.is_empty() {
            return Ok(Some(explored));
        }
        let shapes = Shapes::new(self.has_steady_walks);
        let mut tree = Tree { explored, edges: vec![(0, Move::default())], shapes };
        let mut fruitless = 0;
        while self.meter.spent() < until && fruitless < MAX_FRUITLESS_WALKS {
            let known = tree.edges.len();
            if let Some(trail) = self.walk(&mut tree, random)? {
                let trail = self.shrink(trail, &tree.explored.firsts)?;
                return self.as_exploration(inputs, trail);
            }
            fruitless = if tree.edges.len() > known { 0 } else { fruitless + 1 };
        }
        Ok(None)
    }

    /// The same with a single run, which goes on as long as it can.
    pub(crate) fn endure(
        &mut self,
        inputs: &[Datum],
        regime: Regime,
        random: &mut Random,
        until: u64,
    ) -> Result<Option<Explored>, Halt> {
        let Some(explored) = self.start(inputs)? else { return Ok(None) };
        if !explored.found.is_empty() {
            return Ok(Some(explored));
        }
        self.adversary.regime = regime;
        self.walks += 1;

        let firsts = &explored.firsts;
        let mut rows = vec![explored.states.row(0).to_vec()];
        let mut moves = vec![];
        while moves.len() < self.horizon && self.meter.spent() < until {
            let (step, chosen) = self.advance(&rows[moves.len()], firsts, None, random)?;
            let (what, of_step, next) = match step {
                Step::Excluded => break,
                Step::To(next) => (self.violated(&next, firsts)?, false, Some(next)),
                Step::Violates(what, next) => (Some(what), next.is_some(), next),
            };
            rows.extend(next);
            moves.push(chosen);
            self.depth = self.depth.max(moves.len());

            if let Some(what) = what {
                let trail = self.shrink(Trail { what, of_step, rows, moves }, firsts)?;
                return self.as_exploration(inputs, trail);
            }
        }
        Ok(None)
    }

    /// The first state alone; `None` if the inputs violate an `#[initial]`.
    fn start(&mut self, inputs: &[Datum]) -> Result<Option<Explored>, Halt> {
        let reach = Reach {
            rounds: self.horizon,
            depth: Some(0),
            states: u64::MAX,
            hurry: true,
            goals_only: self.goals_only,
            budget: None,
        };
        explore(self.stepper, self.judge, self.rules, inputs, reach)
    }

    fn walk(&mut self, tree: &mut Tree, random: &mut Random) -> Result<Option<Trail>, Halt> {
        let is_steady = self.has_steady_walks && random.one_in(2);
        let is_from_start = random.one_in(if is_steady { 2 } else { 16 });
        let mut state = tree.shapes.rare(random).filter(|_| !is_from_start).unwrap_or(0);
        let start = tree.edges[state].0;
        // Most walks are short. The long ones reach bugs behind counters, which change no shape.
        let length = if is_steady || random.one_in(8) {
            self.horizon
        } else {
            1 + random.below(3 * self.stepper.rounds.max(2))
        };
        self.adversary.change(random);
        let mut steady = None;
        let mut next_change = start;
        for depth in start..self.horizon.min(start + length) {
            if is_steady && depth == next_change {
                let rounds;
                (steady, rounds) = self.stretch(tree.explored.states.row(state), depth, random);
                next_change += rounds;
            }
            let row = tree.explored.states.row(state).to_vec();
            let firsts = &tree.explored.firsts;
            let (step, chosen) = self.advance(&row, firsts, steady.as_ref(), random)?;
            let next = match step {
                Step::Excluded => break,
                Step::To(next) => next,
                Step::Violates(what, next) => {
                    return Ok(Some(tree.trail(state, chosen, next, what, true)));
                }
            };
            self.walks += u64::from(depth == start);
            self.depth = self.depth.max(depth + 1);
            let (number, is_new) = tree.explored.states.insert(&next);
            if is_new {
                let before = self.meter.spent();
                if let Some(what) = self.violated(&next, firsts)? {
                    return Ok(Some(tree.trail(state, chosen, Some(next), what, false)));
                }
                let distance = tree.edges[state].0 + 1;
                tree.explored.parents.push(state as u32);
                tree.edges.push((distance, chosen));
                if self.has_searching_claim && self.meter.spent() - before > MAX_WORK_PER_STATE {
                    break;
                }
                if distance < self.horizon {
                    tree.shapes.add(self.stepper, &next, number, distance, random);
                }
            }
            state = number;
        }
        self.meter.spend(WORK_PER_PROCESS);
        Halt::poll(self.stepper)?;
        Ok(None)
    }

    /// The adversary for the part of a steady walk that begins in `row` after `depth` rounds, and
    /// the rounds of that part.
    fn stretch(&self, row: &[u32], depth: usize, random: &mut Random) -> (Option<Steady>, usize) {
        // Most faults do harm only after the system has settled, for example on a leader.
        if depth == 0 && !random.one_in(8) {
            let rounds = self.stepper.rounds + random.below(3 * self.stepper.rounds);
            return (Some(Steady::calm(self.stepper, random)), rounds);
        }
        if random.one_in(4) {
            return (None, 1 + random.below(2 * self.stepper.rounds));
        }

        // A partition often matters if it separates the roles, such as a leader from its followers.
        let all = (1 << self.stepper.set.n) - 1;
        let role = shapes::alike(self.stepper, row, random.below(self.stepper.set.n));
        let is_by_role = role != all && !random.one_in(3);
        let side = if is_by_role { role } else { self.adversary.set(all, random) };
        let steady = Steady::new(self.stepper, side, random);

        // Every order of magnitude is equally likely for a part that ends.
        let most = self.horizon >> random.below(self.horizon.ilog2() as usize + 1);
        (Some(steady), if random.one_in(3) { 1 + random.below(most) } else { self.horizon })
    }

    /// Takes the first proposal of the adversary that is admitted.
    fn advance(
        &mut self,
        row: &[u32],
        firsts: &[u32],
        steady: Option<&Steady>,
        random: &mut Random,
    ) -> Result<(Step, Move), Halt> {
        let rule = &self.rules[self.stepper.round(row) % self.rules.len()];
        for (steady, is_lossy) in steady.iter().flat_map(|it| [(it, true), (it, false)]) {
            let proposed = steady.propose(self.stepper, (row, firsts), rule, is_lossy, random);
            let Some(proposed) = proposed else { continue };

            let step = self.step(row, firsts, &proposed)?;
            if !matches!(step, Step::Excluded) {
                return Ok((step, proposed));
            }
        }

        for attempt in 0..adversary::ATTEMPTS {
            let proposed = self.adversary.propose(self.stepper, row, firsts, rule, attempt, random);
            let Some(proposed) = proposed else { break };

            let step = self.step(row, firsts, &proposed)?;
            if !matches!(step, Step::Excluded) {
                return Ok((step, proposed));
            }
        }
        Ok((Step::Excluded, Move::default()))
    }

    /// Takes one round, and evaluates the two-state properties on it.
    fn step(&mut self, row: &[u32], firsts: &[u32], chosen: &Move) -> Result<Step, Halt> {
        self.meter.spend(WORK_PER_PROCESS * self.stepper.set.n as u64);
        let k = self.stepper.round(row) % self.stepper.rounds;
        let taken = round::take(self.stepper, row, firsts, &self.rules[k], chosen);
        // A signal unwinds a step as if it were stuck.
        Halt::poll(self.stepper)?;
        let next = match taken {
            Ok(Some(next)) => next,
            Ok(None) => return Ok(Step::Excluded),
            Err(trouble) => {
                let StuckAt { process, why } = Halt::unless_stuck(trouble)?;
                return Ok(Step::Violates(Broken::Stuck(process, why), None));
            }
        };
        Ok(match self.violated_by_step(row, &next, firsts)? {
            Some(what) => Step::Violates(what, Some(next)),
            None => Step::To(next),
        })
    }

    /// The first two-state property or lemma that does not hold from `row` to `next`.
    fn violated_by_step(
        &mut self,
        row: &[u32],
        next: &[u32],
        firsts: &[u32],
    ) -> Result<Option<Broken>, Halt> {
        for spec in &self.due[self.stepper.round(row) % self.stepper.rounds].1 {
            if !self
                .judge
                .claim_holds(self.stepper, *spec, (row, Some(next)), firsts)
                .map_err(|why| Halt::Spec(*spec, why))?
            {
                return Ok(Some(Broken::Spec(*spec)));
            }
        }
        Ok(None)
    }

    /// The first property or invariant that does not hold in `row`.
    fn violated(&mut self, row: &[u32], firsts: &[u32]) -> Result<Option<Broken>, Halt> {
        let due = &self.due[self.stepper.round(row) % self.stepper.rounds].0;
        let (all_hold, excess) =
            with_excess(|| self.judge.all_hold(self.stepper, due, row, firsts));
        if self.has_searching_claim {
            self.meter.spend(SEARCH_FACTOR * excess);
        }
        if all_hold == Ok(true) {
            return Ok(None);
        }
        for spec in &due.specs {
            if !self
                .judge
                .claim_holds(self.stepper, *spec, (row, None), firsts)
                .map_err(|why| Halt::Spec(*spec, why))?
            {
                return Ok(Some(Broken::Spec(*spec)));
            }
        }
        Ok(None)
    }

    /// The run as a path of canonical states. The caller makes it concrete again, which derives
    /// every round anew from the predicates.
    fn as_exploration(
        &mut self,
        inputs: &[Datum],
        mut trail: Trail,
    ) -> Result<Option<Explored>, Halt> {
        let Some(mut explored) = self.start(inputs)? else { return Ok(None) };
        let step_to = if trail.of_step { trail.rows.pop() } else { None };
        let mut state = 0;
        for row in &mut trail.rows {
            self.stepper.canonical(row).map_err(|why| Halt::Function("coordinator", why))?;
            let (number, is_new) = explored.states.insert(row);
            if is_new {
                explored.parents.push(state as u32);
            }
            state = number;
        }
        explored.found.push(Found { what: trail.what, state, step_to });
        Ok(Some(explored))
    }
}

impl Tree {
    /// The run to `state`, and one more move.
    fn trail(
        &self,
        state: usize,
        last: Move,
        next: Option<Vec<u32>>,
        what: Broken,
        in_step: bool,
    ) -> Trail {
        let ancestors =
            std::iter::successors(Some(state), |at| Some(self.explored.parents[*at] as usize))
                .take_while(|at| *at != 0);
        let mut moves: Vec<Move> =
            [last].into_iter().chain(ancestors.map(|at| self.edges[at].1.clone())).collect();
        moves.reverse();
        let of_step = in_step && next.is_some();
        Trail {
            what,
            of_step,
            rows: self.explored.path(state).into_iter().chain(next).collect(),
            moves,
        }
    }
}
