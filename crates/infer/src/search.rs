//! The search for clauses that prove a goal in all small systems.
//!
//! A goal is a condition, or that a clause holds initially or after a round. For each
//! counterexample to a goal, the search looks for a clause that excludes its first state and allows
//! all rows that are known to be needed. That clause becomes a goal in turn. If there is none,
//! every inductive set of clauses allows that state, and so its successors: their rows become
//! needed, which refutes the goal.
//!
//! Of the clauses that exclude a state, those about the fields that [influence](crate::influence)
//! the goal are the cheaper ones.
//!
//! Example: for One-Third Rule, two different decisions give `decision(i) = decision(j)`. A round
//! that breaks this clause starts in a state in which few processes hold a decided value, which
//! gives the clause that two thirds hold it.

mod inductive;
mod minimal;
mod screening;

use crate::atoms::{Atom, Kind, Tier};
use crate::attempt::has_round;
use crate::finite::{Instance, Outcome, Question, Side, Size, Stage, Walker};
use crate::influence::Influence;
use crate::pass::Level;
use crate::rows::{Allowed, Grammar, Literal, Row};
use crate::runs::Runs;
use crate::system::System;
use heardof_prove::condition::{ConditionKind, Hypothesis};
use heardof_prove::origin::Origin;
use heardof_prove::term::Term;
use std::collections::{BTreeMap, BTreeSet};

/// The work for the random runs of one size, in propagations.
const SAMPLING_WORK: u64 = 3_000_000;
/// Sampling ends early after so many runs in a row without a new row.
const FRUITLESS_RUNS: usize = 25;
/// The phases of a random run, or the rounds if a phase has only one.
const SAMPLED_PHASES: usize = 5;
/// How many rows of the long runs each round has at first.
const FIRST_ROWS: usize = 100;
/// No clause costs so much.
const MAX_COST: u32 = 150;
/// What a literal costs more if it reads a field that has no influence on the goal.
const UNRELATED_COST: u32 = 8;

/// The position of a clause among all that were tried.
pub(crate) type ClauseId = usize;
/// A clause before a round.
pub(crate) type Item = (usize, ClauseId);
/// The clauses from which a goal follows.
type Support = BTreeSet<ClauseId>;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Goal {
    /// By its position in [`Open::goals`](heardof_prove::lower::open::Open::goals).
    Condition(usize),
    Initial(ClauseId),
    /// The clause holds after this round.
    After(usize, ClauseId),
}

/// Why a condition has no proof.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Failure {
    /// No inductive set of clauses of this level implies it.
    NoClauses,
    /// The work for it is used up.
    OutOfWork,
}

/// Where the rows of reachable states come from.
enum Source {
    /// Random runs of the small systems.
    Walks(Walker),
    /// Long runs of the algorithm, with each scale of its constants.
    Runs(Vec<Runs>),
}

pub(crate) struct Search<'a> {
    system: &'a System,
    instances: Vec<Instance<'a>>,
    /// How many of them the search has begun with. The others were added by [`Self::add_size`].
    first_sizes: usize,
    influence: Influence,
    source: Source,
    /// By round, the rows of reachable states.
    sampled: Vec<Allowed>,
    is_sampled: bool,
    /// By round, these and the rows that the current grammar cannot exclude.
    allowed: Vec<Allowed>,
    level: Level,
    banned: Vec<Vec<Literal>>,
    /// All clauses of the level, and those without counts.
    grammars: [Grammar; 2],
    clauses: Vec<Vec<Literal>>,
    /// How many allowed rows each item is known to allow; `None` if one violates it.
    checked: BTreeMap<Item, Option<usize>>,
    /// For each goal and instance, the clauses from which the goal follows there.
    supports: BTreeMap<(Goal, usize), Vec<ClauseId>>,
    /// The conditions about one state that follow only from counts.
    counting: BTreeSet<usize>,
    /// The items in the proofs of the conditions so far.
    established: BTreeSet<Item>,
    /// The clauses that were offered in place of banned ones.
    offered: BTreeSet<ClauseId>,
    /// The progress predicates that no condition may assume.
    omitted: BTreeSet<String>,
    /// How often a support was computed or lost.
    revisions: u64,
    /// The work outside of the instances.
    work: u64,
}

impl<'a> Search<'a> {
    pub(crate) fn new(system: &'a System) -> Search<'a> {
        let allowed = vec![Allowed::default(); system.open.rounds.len()];
        let grammar = system.grammar(Tier::Core, &[], |_| true);
        let (banned, clauses, checked, supports, counting, established) = Default::default();
        let instances = system.instances();
        let level = Level::ALL[0];
        let sampled = allowed.clone();
        let source = system.take_runs().map_or(Source::Walks(Walker::default()), Source::Runs);
        let grammars = [grammar.clone(), grammar];
        let mut search = Search {
            system,
            first_sizes: instances.len(),
            instances,
            source,
            sampled,
            allowed,
            level,
            banned,
            grammars,
            clauses,
            checked,
            supports,
            counting,
            established,
            influence: Influence::of(&system.open),
            is_sampled: false,
            offered: BTreeSet::new(),
            omitted: BTreeSet::new(),
            revisions: 0,
            work: 0,
        };
        search.use_level(level);
        search
    }

    /// Takes random runs of each small system, which is put off until the first clause is needed.
    fn sample(&mut self, go_on: &dyn Fn(&Self) -> bool) {
        if let Source::Runs(runs) = &mut self.source {
            for (round, allowed) in self.allowed.iter_mut().enumerate() {
                allowed
                    .extend(runs.iter_mut().flat_map(|it| it.sample(round, FIRST_ROWS)).collect());
            }
        }

        for instance in 0..self.instances.len() {
            let (limit, mut fruitless) = (self.work() + SAMPLING_WORK, 0);
            while fruitless < FRUITLESS_RUNS
                && self.work() < limit
                && go_on(self)
                && let Source::Walks(walker) = &mut self.source
                && walker.start(&mut self.instances[instance])
            {
                let rounds = SAMPLED_PHASES * self.allowed.len();
                fruitless =
                    if self.allow_run(instance, None, rounds) > 0 { 0 } else { fruitless + 1 };
            }
        }
        self.sampled = self.allowed.clone();
    }

    /// The work so far, in propagations of the solver.
    pub(crate) fn work(&self) -> u64 {
        let runs = match &self.source {
            Source::Runs(runs) => runs.iter().map(Runs::work).sum(),
            Source::Walks(_) => 0,
        };
        runs + self.system.wasted()
            + self.work
            + self.instances.iter().map(Instance::work).sum::<u64>()
    }
    pub(crate) fn revisions(&self) -> u64 {
        self.revisions
    }
    pub(crate) fn sizes(&self) -> impl Iterator<Item = Size> {
        self.instances.iter().map(|instance| instance.size)
    }
    pub(crate) fn clauses(&self) -> &[Vec<Literal>] {
        &self.clauses
    }
    pub(crate) fn sampled_rows(&self) -> usize {
        self.sampled.iter().map(|allowed| allowed.rows().len()).sum()
    }

    /// Adds a size to the small systems. Returns whether it is new, and not too large.
    pub(crate) fn add_size(&mut self, size: Size) -> bool {
        let is_new = self.sizes().all(|known| known != size);
        let instance = is_new.then(|| self.system.instance(size, &self.instances)).flatten();
        let is_added = instance.is_some();
        self.instances.extend(instance);
        self.established.clear();
        is_added
    }
    /// From now on, conditions assume all progress predicates but these.
    pub(crate) fn omit(&mut self, predicates: BTreeSet<String>) {
        self.supports.retain(|(goal, _), _| !matches!(goal, Goal::Condition(_)));
        self.omitted = predicates;
    }
    /// Excludes a clause, and all that contain it. The same clause for the processes that have not
    /// halted is offered instead: these take part in every round, which makes it much easier to
    /// prove.
    pub(crate) fn ban(&mut self, clause: ClauseId) {
        let mut weaker = self.clauses[clause].clone();
        let is_about = |process| {
            weaker.iter().any(|literal| self.system.atoms[literal.atom].term.mentions(process))
        };
        let is_new = |halted: &Literal| weaker.iter().all(|literal| literal.atom != halted.atom);
        let halted = self.system.halted.iter();
        let halted = halted.filter(|(process, halted)| is_about(process) && is_new(halted));
        weaker.extend(halted.map(|(_, halted)| *halted).collect::<Vec<_>>());
        weaker.sort_unstable();
        if weaker.len() > self.clauses[clause].len() {
            self.offered.insert(self.clauses.len());
            self.clauses.push(weaker);
        }
        self.banned.push(self.clauses[clause].clone());
        self.established.clear();
        self.use_level(self.level);
    }
    /// Whether every clause of the level `narrow` is also one of `wide`.
    pub(crate) fn includes(&self, wide: Level, narrow: Level) -> bool {
        self.grammar(wide).includes(&self.grammar(narrow))
    }
    fn grammar(&self, level: Level) -> Grammar {
        let permits = |atom: &Atom| level.has_counts || atom.kind != Kind::Count;
        self.system.grammar(level.tier, &self.banned, permits)
    }
    /// Forgets the rows that only the previous grammar could not exclude.
    fn use_level(&mut self, level: Level) {
        self.level = level;
        self.grammars = [level, Level { has_counts: false, ..level }].map(|own| self.grammar(own));
        self.allowed.clone_from(&self.sampled);
        self.checked.clear();
    }

    /// Finds clauses of a level that are inductive and imply a condition, in all small systems.
    pub(crate) fn prove(
        &mut self,
        condition: usize,
        level: Level,
        go_on: &dyn Fn(&Self) -> bool,
    ) -> Result<(), Failure> {
        // Without a small system every goal would hold.
        if self.instances.is_empty() {
            return Err(Failure::NoClauses);
        }
        if level != self.level {
            self.use_level(level);
        }
        let mut items = BTreeSet::new();
        // Small systems refute most clauses, and cheaply.
        for sizes in 1..=self.instances.len() {
            items = loop {
                if let Some(items) = self.close(vec![Goal::Condition(condition)], sizes, go_on)? {
                    break items;
                }
            };
        }
        self.established.extend(items);
        Ok(())
    }

    /// The items that the goals need in the first `sizes` instances, directly or not. `None` if a
    /// clause was refuted on the way.
    fn close(
        &mut self,
        mut goals: Vec<Goal>,
        sizes: usize,
        go_on: &dyn Fn(&Self) -> bool,
    ) -> Result<Option<BTreeSet<Item>>, Failure> {
        let mut items = BTreeSet::new();
        let mut next = 0;
        while let Some(&goal) = goals.get(next) {
            next += 1;
            match self.settle(goal, sizes, &items, go_on)? {
                Some(support) => goals.extend(self.new_goals(goal, support, &mut items)),
                None if matches!(goal, Goal::Condition(_)) => return Err(Failure::NoClauses),
                None => return Ok(None),
            }
        }
        Ok(Some(items))
    }

    /// Adds the support of a goal to the items, and returns what the new ones among them need.
    fn new_goals(&self, goal: Goal, support: Support, items: &mut BTreeSet<Item>) -> Vec<Goal> {
        let own = support.into_iter().map(|clause| (self.round(goal), clause));
        own.filter(|item| items.insert(*item)).flat_map(|item| self.goals(item)).collect()
    }
    /// What an item needs.
    fn goals(&self, (round, clause): Item) -> impl Iterator<Item = Goal> + use<> {
        let previous = round.checked_sub(1).unwrap_or(self.allowed.len() - 1);
        let initial = (round == 0).then_some(Goal::Initial(clause));
        initial.into_iter().chain([Goal::After(previous, clause)])
    }
    /// The round before which a goal assumes its support.
    fn round(&self, goal: Goal) -> usize {
        match goal {
            Goal::Condition(condition) => self.system.open.goals[condition].round,
            Goal::Initial(_) => 0,
            Goal::After(round, _) => round,
        }
    }
    fn counts(&self, clause: ClauseId) -> bool {
        self.clauses[clause].iter().any(|it| self.system.atoms[it.atom].kind == Kind::Count)
    }
    fn cost(&self, clause: ClauseId) -> u32 {
        let cost = |it: &Literal| self.system.atoms[it.atom].costs[usize::from(it.positive)];
        self.clauses[clause].iter().filter_map(cost).map(|(cost, _)| cost).sum()
    }

    /// Whether no allowed row violates an item, and it is not banned.
    fn is_alive(&mut self, item @ (round, clause): Item) -> bool {
        let (rows, literals) = (self.allowed[round].rows(), &self.clauses[clause]);
        let unchecked = || (!self.grammars[0].is_banned(literals)).then_some(0);
        let checked = self.checked.entry(item).or_insert_with(unchecked);
        *checked = checked
            .filter(|from| !rows[*from..].iter().any(|row| row.violates(literals)))
            .map(|_| rows.len());
        checked.is_some()
    }

    /// Finds the clauses from which a goal follows in the first `sizes` instances. Those among the
    /// `needed` items are preferred. `None` if the goal fails.
    fn settle(
        &mut self,
        goal: Goal,
        sizes: usize,
        needed: &BTreeSet<Item>,
        go_on: &dyn Fn(&Self) -> bool,
    ) -> Result<Option<Support>, Failure> {
        let (round, mut support) = (self.round(goal), BTreeSet::new());
        for instance in 0..sizes {
            let known = self.supports.remove(&(goal, instance));
            let mut alive = known.clone().unwrap_or_default();
            alive.retain(|clause| self.is_alive((round, *clause)));
            let core = if known.is_some_and(|known| known == alive) {
                alive
            } else {
                self.revisions += 1;
                let mut assumed = Vec::from_iter(support.iter().copied());
                assumed.extend(alive.into_iter().filter(|clause| !support.contains(clause)));
                if matches!(self.source, Source::Runs(_)) {
                    self.presume(goal, needed, &mut assumed);
                }
                let core = loop {
                    if !go_on(self) {
                        return Err(Failure::OutOfWork);
                    }
                    match self.ask(goal, instance, &assumed) {
                        Outcome::Follows(core) => break core,
                        // The prover has the last word.
                        Outcome::Unknown => break assumed,
                        Outcome::Fails if !std::mem::replace(&mut self.is_sampled, true) => {
                            self.sample(go_on)
                        }
                        Outcome::Fails => {
                            let Some(clause) = self.screened(goal, instance, needed, go_on)? else {
                                self.refute(goal, instance);
                                return Ok(None);
                            };
                            assumed.push(clause);
                        }
                    }
                };
                self.shrink(goal, instance, core, &support)
            };
            support.extend(&core);
            self.supports.insert((goal, instance), core);
        }
        Ok(Some(support))
    }

    /// A goal that follows has the ids of the clauses that it needs, and not their positions.
    fn ask(&mut self, goal: Goal, instance: usize, assumed: &[ClauseId]) -> Outcome {
        let clauses = Vec::from_iter(assumed.iter().map(|clause| &self.clauses[*clause][..]));
        let hypotheses: Vec<Term>;
        let (stage, question) = match goal {
            Goal::Condition(number) => {
                let condition = &self.system.open.goals[number].condition;
                let is_given = |hypothesis: &&Hypothesis| !matches!(hypothesis.origin(), Origin::Progress(name) if self.omitted.contains(name));
                hypotheses =
                    condition.hypotheses.iter().filter(is_given).map(|h| h.formula).collect();
                (self.stage(number), Question::Formula(&hypotheses, condition.goal))
            }
            Goal::Initial(clause) => {
                (Stage::Initial, Question::Clause(&self.clauses[clause], Side::Before))
            }
            Goal::After(round, clause) => (
                Stage::Through(round),
                Question::Clause(&self.clauses[clause], Side::after(round, self.allowed.len())),
            ),
        };
        match self.instances[instance].ask(stage, &clauses, Side::Before, question) {
            Outcome::Follows(core) => Outcome::Follows(core.iter().map(|k| assumed[*k]).collect()),
            outcome => outcome,
        }
    }
    fn stage(&self, number: usize) -> Stage {
        let goal = &self.system.open.goals[number];
        match goal.condition.kind {
            ConditionKind::Liveness => Stage::Alone(goal.round),
            _ if has_round(&goal.condition) => Stage::Through(goal.round),
            _ => Stage::Before(goal.round),
        }
    }

    /// A clause that excludes the state with these rows.
    fn exclude(&mut self, goal: Goal, rows: &[Row], needed: &BTreeSet<Item>) -> Option<ClauseId> {
        match goal {
            Goal::Initial(_) => None,
            // From counts, a property of one state may follow only by induction over n, which the
            // prover cannot do. So it should follow without them, and only the rounds that change
            // it need a counting argument.
            Goal::Condition(number)
                if matches!(self.stage(number), Stage::Before(_))
                    && !self.counting.contains(&number) =>
            {
                self.cheapest(goal, rows, needed, false).or_else(|| {
                    self.counting.insert(number);
                    self.cheapest(goal, rows, needed, true)
                })
            }
            _ => self.cheapest(goal, rows, needed, true),
        }
    }

    /// What a goal claims.
    fn formulas(&self, goal: Goal) -> Vec<Term> {
        let open = &self.system.open;
        match goal {
            Goal::Condition(number) => vec![open.goals[number].condition.goal],
            Goal::Initial(clause) | Goal::After(_, clause) => {
                let atoms =
                    self.clauses[clause].iter().filter_map(|literal| open.atoms[literal.atom]);
                atoms.map(|atom| atom.after[0]).collect()
            }
        }
    }

    /// The cheapest clause that one of the rows violates. A clause is cheaper the more it is in use
    /// already.
    fn cheapest(
        &mut self,
        goal: Goal,
        rows: &[Row],
        needed: &BTreeSet<Item>,
        may_count: bool,
    ) -> Option<ClauseId> {
        let (round, rounds) = (self.round(goal), self.allowed.len());
        let unrelated =
            self.influence.unrelated(&self.system.open.terms, round, &self.formulas(goal));
        let grammar =
            self.grammars[usize::from(!may_count)].with_surcharge(&unrelated, UNRELATED_COST);

        let is_uncounted = matches!(goal, Goal::After(_, clause) if !self.counts(clause));

        let mut best = None;
        for clause in 0..self.clauses.len() {
            let is_used = |round| {
                needed.contains(&(round, clause)) || self.established.contains(&(round, clause))
            };
            let excludes = || rows.iter().any(|row| row.violates(&self.clauses[clause]));
            let cost = match grammar.cost(&self.clauses[clause]) {
                _ if !may_count && self.counts(clause) || !excludes() => continue,
                _ if goal == Goal::After(round, clause) => 0,
                // A proof without counts is easier, so they are no bargain for a goal that has none.
                Some(cost) if is_uncounted && self.counts(clause) => cost * 3 / 4,
                _ if is_used(round) || self.offered.contains(&clause) => self.cost(clause) / 4,
                Some(cost) if (0..rounds).any(is_used) => cost / 2,
                Some(cost) => cost,
                None => continue,
            };
            if best.is_none_or(|(least, _)| cost < least) && self.is_alive((round, clause)) {
                best = Some((cost, clause));
            }
        }
        self.work += (self.clauses.len() * rows.len() / 8) as u64;
        let bound = best.map_or(MAX_COST, |(cost, _)| cost);
        let Some(new) = grammar.separate(rows, &self.allowed[round], bound, &mut self.work) else {
            return best.map(|(_, clause)| clause);
        };
        self.clauses.push(new);
        Some(self.clauses.len() - 1)
    }

    /// Allows the state in which the last counterexample violates a clause.
    fn refute(&mut self, goal: Goal, instance: usize) {
        let rounds = self.allowed.len();
        match goal {
            Goal::Condition(_) => {}
            Goal::Initial(_) => _ = self.allow_run(instance, None, rounds),
            Goal::After(round, _) => _ = self.allow_run(instance, Some(round), rounds),
        }
    }

    /// Allows the state of the last assignment, which is an initial one or follows `previous`, and
    /// those of a random run from it. Returns how many rows are new.
    fn allow_run(&mut self, instance: usize, mut previous: Option<usize>, steps: usize) -> usize {
        let (instance, rounds, mut new) = (&mut self.instances[instance], self.allowed.len(), 0);
        for step in 0..=steps {
            let (round, side) = previous.map_or((0, Side::Before), |round| {
                ((round + 1) % rounds, Side::after(round, rounds))
            });
            new += self.allowed[round].extend(instance.rows(side));
            let Source::Walks(walker) = &mut self.source else { break };
            if step == steps || !walker.step(instance, round, previous.is_none()) {
                break;
            }
            previous = Some(round);
        }
        new
    }
}
