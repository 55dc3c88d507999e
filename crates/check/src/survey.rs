//! Shows a [`Collector`] the steps that single processes can take in reachable states, and builds a
//! run through each step that it wants. No claim is evaluated.
//!
//! Example: a collector wants the step in which a candidate hears exactly one vote. It gets the run
//! to that state, a round with that mailbox, and two random phases in which the effect can show.

mod round;
#[cfg(test)]
mod tests;

use crate::counterexample::{Counterexample, Way};
use crate::explore::{Explored, Halt, Reach, explore};
use crate::fault::{Heard, subsets};
use crate::guided::Guide;
use crate::hash::{FastMap, members};
use crate::joint::Numbered;
use crate::judge::Judge;
use crate::random::Random;
use crate::step::{Draw, Situation, Stepper, Viewed};
use crate::work::{self, Meter, evaluation};
use heardof_core::ir::adversary::Choices;
use heardof_core::ir::schedule;
use heardof_core::round::Run;
use heardof_core::{Datum, Mailbox, Pid};
use round::{Act, Move};
use std::hash::{DefaultHasher, Hash, Hasher};

/// A run goes on for so many phases after the step that it was built for.
pub(crate) const SEQUEL_PHASES: usize = 2;

/// After so many sampled runs without a new state, a system is given up.
const MAX_FRUITLESS_RUNS: u32 = 200;

/// The random rounds that are tried around a step.
const RANDOM_COMPLETIONS: usize = 6;

/// In a sampled state, a process tries so many heard-of sets, and as many mailboxes for each.
const SAMPLES: usize = 2;

/// What one process is given in one round.
#[derive(Clone, Debug)]
pub struct LocalStep {
    /// The number of the round, from 0.
    pub round: usize,
    /// The coordinator of its phase.
    pub coordinator: Pid,
    /// The coin of the process.
    pub coin: bool,
    /// The request of the application.
    pub request: Option<Datum>,
    /// What the process receives.
    pub mailbox: Mailbox<Datum>,
    /// How `update`, and then `restart`, resolve ties and choices.
    pub script: Vec<usize>,
    /// The process restarts after its `update`.
    pub restarts: bool,
    /// A message is from an earlier phase.
    pub has_late: bool,
    /// A message is altered, or from a Byzantine process.
    pub has_forged: bool,
}

/// What one process is given before the first round.
#[derive(Clone, Debug)]
pub struct LocalSetup {
    /// The process.
    pub id: Pid,
    /// The number of processes.
    pub n: usize,
    /// The parameters, without a schedule.
    pub parameters: Datum,
    /// Its input.
    pub input: Datum,
}

/// A collector's opinion of a step.
#[derive(Clone, Copy, Debug)]
pub struct Interest {
    /// It wants a run with the step.
    pub is_wanted: bool,
    /// How many calls of an algorithm it took to decide that. They count towards the budget.
    pub calls: u64,
}

/// Selects steps, and receives runs that contain them.
pub trait Collector {
    /// Whether the coins matter in this round.
    fn reads_coin(&self, round: usize) -> bool;
    /// Whether the requests matter in this round.
    fn reads_request(&self, round: usize) -> bool;
    /// Judges a step from `state`. A predicate that relates processes may still exclude it.
    fn consider(&mut self, setup: &LocalSetup, state: &Datum, step: LocalStep) -> Interest;
    /// Receives a run with the step that it has just wanted.
    fn collect(&mut self, run: &Counterexample);
    /// The part of its time that the search has used; 0 if only its work is limited.
    fn used_time(&self) -> f64 {
        0.0
    }
}

/// What lasts from one system to the next.
pub(crate) struct Surveyor<'c> {
    collector: &'c mut dyn Collector,
    /// Hashes of the steps that the collector has seen.
    seen: FastMap<u64, ()>,
    /// The [`Collector::used_time`] at which the current part of the search ends.
    due: f64,
    pub(crate) random: Random,
}

/// One system, on the stepper and on the sampler.
pub(crate) struct Stage<'s, 'm, 'g> {
    pub(crate) stepper: &'s mut Stepper<'m>,
    pub(crate) judge: &'s mut Judge<'m>,
    pub(crate) rules: &'s [Numbered],
    pub(crate) meter: &'s Meter,
    /// Its runs may have [`SEQUEL_PHASES`] more than the stepper's.
    pub(crate) guide: Guide<'g>,
}

/// A state whose steps are shown.
#[derive(Clone, Copy)]
struct Site<'a> {
    row: &'a [u32],
    firsts: &'a [u32],
    inputs: &'a [Datum],
    depth: usize,
    source: Source<'a>,
}

#[derive(Clone, Copy)]
enum Source<'a> {
    /// It has this number in an exhaustive search. All its steps are shown.
    Explored(&'a Explored, usize),
    /// It is in this run. Some of its steps are shown.
    Sampled(&'a Run),
}

/// A process that hears `mask`, of it `safe` as sent, in one situation of a state.
#[derive(Clone, Copy)]
struct Hearing<'a> {
    site: Site<'a>,
    s: &'a Situation,
    way: usize,
    p: usize,
    mask: u64,
    safe: u64,
}

impl<'c> Surveyor<'c> {
    pub(crate) fn new(collector: &'c mut dyn Collector) -> Self {
        Surveyor { collector, seen: FastMap::default(), due: 0.0, random: Random::new(0) }
    }

    /// Gives the next part of the search this share of the time, and what earlier ones have left.
    pub(crate) fn allow(&mut self, share: f64) {
        self.due += share;
    }

    /// How many different steps were shown.
    pub(crate) fn steps(&self) -> usize {
        self.seen.len()
    }

    /// Shows every step of every run from `inputs`, breadth first. Returns whether there is a run.
    pub(crate) fn exhaust(
        &mut self,
        stage: &mut Stage<'_, '_, '_>,
        inputs: &[Datum],
    ) -> Result<bool, Halt> {
        let horizon = stage.stepper.set.phases * stage.stepper.rounds;
        let first = Reach {
            rounds: horizon,
            depth: Some(0),
            states: u64::MAX,
            hurry: true,
            goals_only: true,
            budget: None,
        };
        let Some(mut explored) = explore(stage.stepper, stage.judge, stage.rules, inputs, first)?
        else {
            return Ok(false);
        };
        let mut inboxes = FastMap::default();
        let mut layer = 0..1;

        for depth in 0..horizon {
            for state in layer.clone() {
                let (row, source) =
                    (explored.states.row(state), Source::Explored(&explored, state));
                let site = Site { row, firsts: &explored.firsts, inputs, depth, source };
                self.visit(stage, site, &mut inboxes)?;
            }
            if depth + 1 == horizon {
                break;
            }

            for state in layer.clone() {
                expand(stage, &mut explored, state)?;
            }
            layer = layer.end..explored.states.len();
        }
        Ok(true)
    }

    /// Shows some steps of each state of sampled runs, until the meter shows `until`. It raises
    /// `rounds` to the length of the longest run.
    pub(crate) fn sample(
        &mut self,
        stage: &mut Stage<'_, '_, '_>,
        until: u64,
        rounds: &mut usize,
    ) -> Result<(), Halt> {
        let horizon = stage.stepper.set.phases * stage.stepper.rounds;
        stage.stepper.sample_late_messages();
        let mut inboxes = FastMap::default();
        let mut visited = FastMap::default();
        let mut fruitless = 0;

        while stage.meter.spent() < until && fruitless < MAX_FRUITLESS_RUNS {
            fruitless += 1;
            let Some(run) = stage.guide.next_run(&mut self.random) else { continue };
            *rounds = run.acts.len().min(horizon).max(*rounds);

            for (depth, system) in run.states.iter().enumerate().take(horizon) {
                let Ok((row, firsts)) = stage.stepper.start_from(&[], Some(system)) else { break };
                if visited.insert([&row[..], &firsts].concat(), ()).is_none() {
                    fruitless = 0;
                    let site = Site {
                        row: &row,
                        firsts: &firsts,
                        inputs: &run.inputs,
                        depth,
                        source: Source::Sampled(&run),
                    };
                    self.visit(stage, site, &mut inboxes)?;
                }
            }
        }
        Ok(())
    }

    /// `inboxes` counts how often a process has been in the same state with the same messages.
    fn visit(
        &mut self,
        stage: &mut Stage<'_, '_, '_>,
        site: Site<'_>,
        inboxes: &mut FastMap<[u64; 7], u32>,
    ) -> Result<(), Halt> {
        let row = site.row;
        let rule = &stage.rules[site.depth % stage.rules.len()].rule;
        let is_sampled = matches!(site.source, Source::Sampled(_));
        let first = if is_sampled { self.random.below(u32::MAX as usize) } else { 0 };

        for way in first.. {
            Halt::poll(stage.stepper)?;
            let (s, ways) = match stage.stepper.situation(row, way, rule.disturbance) {
                Ok(found) => found,
                Err(obstacle) => return Halt::unless_stuck(obstacle.into()).map(|_| ()),
            };

            for p in members(s.active) {
                let (own, inbox) = (row[p].into(), s.incoming_numbers[p].into());
                let key = [p as u64, s.round as u64, own, inbox, s.draws[p].0, s.active, s.kernel];
                let visits = inboxes.entry(key).or_default();
                *visits += 1;

                // What other processes do matters only to a predicate.
                let is_related = rule.reads_state || !rule.is_local();
                let is_due = if is_sampled { visits.is_power_of_two() } else { *visits == 1 };
                if is_due || is_related {
                    self.visit_process(stage, Hearing { site, s: &s, way, p, mask: 0, safe: 0 })?;
                }
            }
            if is_sampled || way + 1 >= ways {
                break;
            }
        }
        Halt::poll(stage.stepper)
    }

    fn visit_process(
        &mut self,
        stage: &mut Stage<'_, '_, '_>,
        at: Hearing<'_>,
    ) -> Result<(), Halt> {
        let Hearing { site, s, p, .. } = at;
        let row = site.row;
        let local = stage.stepper.now(row[p]);
        let rule = &stage.rules[site.depth % stage.rules.len()];
        let system = rule.rule.reads_state.then(|| stage.stepper.system(row, site.firsts));
        let view = Viewed { system: system.as_ref() };
        let Some(rule) = stage.stepper.past_guards(s, rule, &view) else { return Ok(()) };

        // Whether a silent process is heard matters only to predicates and forgeries.
        let speaking = stage.stepper.speaking(s);
        let is_free = rule.rule.is_trivial() && stage.stepper.set.fault.is_benign();
        let silent = members(speaking).filter(|q| is_free && s.incoming[p][*q] == 0);
        let silent: u64 = silent.map(|q| 1 << q).sum();

        let mut sets = vec![];
        for mask in subsets(speaking & !silent).map(|mask| mask | silent) {
            sets.extend(stage.stepper.safes(mask).into_iter().map(|safe| (mask, safe)));
        }
        let draws = self.draws(stage, at);

        for (mask, safe) in self.some(site, sets) {
            let mut admitted = draws.clone();
            admitted.retain(|draw| {
                let coin = rule.rule.coins.then_some(draw.coin);
                let (id, sets) = (Pid::new(p), (mask, safe));
                let stepper = &mut *stage.stepper;
                rule.rule.is_trivial()
                    || stepper
                        .choice(id, s, local, sets, coin, &rule.rule, rule.number, &view)
                        .is_ok_and(|choice| choice.is_some())
            });

            let mailboxes = stage.stepper.mailboxes(p, s, local, mask, safe);
            stage.meter.spend(work::PATCH * mailboxes.len() as u64);
            for heard in self.some(site, mailboxes) {
                for draw in self.some(site, admitted.clone()) {
                    Halt::poll(stage.stepper)?;
                    self.show(stage, Hearing { mask, safe, ..at }, &heard, draw);
                }
            }
        }
        Ok(())
    }

    /// All `items`, or a sample of them in a sampled state.
    fn some<T>(&mut self, site: Site<'_>, mut items: Vec<T>) -> Vec<T> {
        if matches!(site.source, Source::Explored(..)) || items.len() <= SAMPLES {
            return items;
        }
        (0..SAMPLES).map(|_| items.swap_remove(self.random.below(items.len()))).collect()
    }

    /// The coins, requests and restarts that the round can tell apart.
    fn draws(&self, stage: &Stage<'_, '_, '_>, Hearing { s, p, .. }: Hearing<'_>) -> Vec<Draw> {
        let requests = 0..=stage.stepper.set.requests.len();
        let all = requests.flat_map(|request| [false, true].map(|coin| Draw { coin, request }));
        let matters = |draw: &Draw| {
            (!draw.coin || self.collector.reads_coin(s.round))
                && (self.collector.reads_request(s.round)
                    || choices(stage, *draw).request.is_none())
        };
        all.filter(|draw| s.draws[p].contains(*draw)).filter(matters).collect()
    }

    /// Shows the step with each way to resolve its choices, unless it is known or stuck.
    fn show(
        &mut self,
        stage: &mut Stage<'_, '_, '_>,
        at: Hearing<'_>,
        heard: &[Heard],
        draw: Draw,
    ) {
        let Hearing { site, s, p, mask, safe, .. } = at;
        let Choices { request, restarts, .. } = choices(stage, draw);
        let stepper = &mut *stage.stepper;
        let Ok(coordinator) = stepper.coordinator(site.depth) else { return };
        let local = stepper.now(site.row[p]);
        let state = stepper.locals.value(local).clone();

        let message = |(q, m): &Heard| (Pid::new(*q), stepper.messages.value(m - 1).clone());
        let step = LocalStep {
            round: site.depth,
            coordinator,
            coin: draw.coin,
            request,
            mailbox: heard.iter().map(message).collect(),
            script: vec![],
            restarts,
            has_late: stepper.disturbances(s, p, heard, draw) > usize::from(restarts),
            has_forged: mask != safe,
        };
        let setup = LocalSetup {
            id: Pid::new(p),
            n: stepper.set.n,
            parameters: schedule::given(stepper.set.parameters).clone(),
            input: site.inputs[p].clone(),
        };

        let key = fingerprint(stage, s, &setup, &state, &step);
        let is_overdue = self.collector.used_time() > self.due;
        stage.meter.spend(if is_overdue { u64::MAX >> 8 } else { work::CALL });
        if self.seen.insert(key, ()).is_some() {
            return;
        }

        let runs = stage.stepper.runs(setup.id, s, local, heard, draw);
        let mut is_settled = runs.is_ok();
        for (next, script) in runs.into_iter().flat_map(|(runs, _)| runs) {
            let chosen = LocalStep { script: script.clone(), ..step.clone() };
            let (interest, excess) =
                work::with_excess(|| self.collector.consider(&setup, &state, chosen));
            stage.meter.spend(excess + interest.calls * evaluation(&state, &step.mailbox));
            if !interest.is_wanted {
                continue;
            }

            let way = Way { mailbox: heard.to_vec(), draw, has_drawn: true, ties: script };
            match self.run_through(stage, at, next, way) {
                Some(run) => self.collector.collect(&run),
                None => is_settled = false,
            }
        }

        // Another state, or a fresh budget, may admit the step.
        if !is_settled {
            self.seen.remove(&key);
        }
    }

    /// A run in which the process reaches the local state `next` in this way.
    fn run_through(
        &mut self,
        stage: &mut Stage<'_, '_, '_>,
        at: Hearing<'_>,
        next: u32,
        way: Way,
    ) -> Option<Counterexample> {
        let own = Act { mask: at.mask, safe: at.safe, coin: way.draw.coin, local: next };
        let (chosen, row) = self.complete(stage, at, own)?;
        let mut run = run_to(stage, at.site)?;

        let Stage { stepper, guide, .. } = stage;
        let speaking = stepper.speaking(at.s);
        let has_coins = stage.rules[at.site.depth % stage.rules.len()].rule.coins;
        let hears = |p: usize| {
            let Act { mask, safe, coin, .. } = chosen.acts[p];
            (mask & speaking, safe & mask & at.s.active, has_coins.then_some(coin))
        };
        run.push(stepper.with_sets(at.site.row, at.s, &row, &hears, Some((at.p, way))).ok()?);

        if let Some(sequel) =
            guide.sequel(run.end(), SEQUEL_PHASES * stepper.rounds, &mut self.random)
        {
            run.append(stepper.set.machine, &sequel, sequel.acts.len())?;
        }
        Some(run)
    }

    /// An admitted move in which the process performs `own`, and the row after it. The others hear
    /// all, or the same processes, or random ones.
    fn complete(
        &mut self,
        stage: &mut Stage<'_, '_, '_>,
        Hearing { site, s, way, p, .. }: Hearing<'_>,
        own: Act,
    ) -> Option<(Move, Vec<u32>)> {
        let Stage { stepper, rules, .. } = stage;
        let row = site.row;
        let firsts = site.firsts;
        let rule = &rules[site.depth % rules.len()];
        let masks = [s.active, s.active & s.kernel, own.mask];

        (0..masks.len() + RANDOM_COMPLETIONS).find_map(|attempt| {
            let mut acts = vec![Act::default(); stepper.set.n];
            if let Some(&mask) = masks.get(attempt) {
                for q in members(s.active) {
                    let now = stepper.now(row[q]);
                    let calm = round::unforged_runs(stepper, s, q, now, mask, Draw::default());
                    acts[q] = Act { mask, safe: mask, local: *calm.first().unwrap_or(&now), ..own };
                }
            } else {
                acts = round::random_acts(stepper, (row, firsts), (s, rule), &mut self.random)?;
            }

            acts[p] = own;
            let chosen = Move { way, acts };
            let next = round::take(stepper, row, firsts, rule, &chosen).ok()??;
            (stepper.now(next[p]) == own.local).then_some((chosen, next))
        })
    }
}

fn choices(stage: &Stage<'_, '_, '_>, draw: Draw) -> Choices {
    Choices::of(draw.request.checked_sub(1).map(|k| &stage.stepper.set.requests[k]))
}

/// Equal for steps that differ only in ghost fields, or in a round number that nothing reads.
fn fingerprint(
    stage: &Stage<'_, '_, '_>,
    s: &Situation,
    setup: &LocalSetup,
    state: &Datum,
    step: &LocalStep,
) -> u64 {
    let set = &stage.stepper.set;
    let mut hasher = DefaultHasher::new();
    (setup.id, setup.n, &setup.parameters, s.round, step.coin, &step.request).hash(&mut hasher);
    (step.restarts, step.has_late, step.has_forged).hash(&mut hasher);
    (step.round == 0).then_some(&setup.input).hash(&mut hasher);
    set.facts.uses_coordinator.then_some(step.coordinator).hash(&mut hasher);

    let fields = set.machine.algorithm().fields.iter().filter(|field| !field.ghost);
    fields.for_each(|field| state.field(field.name).hash(&mut hasher));
    step.mailbox.iter().for_each(|message| message.hash(&mut hasher));
    hasher.finish()
}

/// Adds the successors of a state. A stuck step is an error, because it hides the others.
fn expand(
    stage: &mut Stage<'_, '_, '_>,
    explored: &mut Explored,
    state: usize,
) -> Result<(), Halt> {
    let Explored { states, parents, firsts, .. } = explored;
    let row = states.row(state).to_vec();
    let rule = &stage.rules[stage.stepper.round(&row) % stage.rules.len()];

    let result = stage.stepper.successors(&row, firsts, rule, &mut |next, _| {
        let (_, is_new) = states.insert(next);
        parents.extend(is_new.then_some(state as u32));
        stage.meter.expanded(1, is_new.into());
    });
    match result {
        Ok(_) => Halt::poll(stage.stepper),
        Err(trouble) => Err(Halt::Function("update", Halt::unless_stuck(trouble)?.why)),
    }
}

/// The run from the first state to `site`.
fn run_to(stage: &mut Stage<'_, '_, '_>, site: Site<'_>) -> Option<Counterexample> {
    let Stage { stepper, rules, .. } = stage;
    let starting = |system| Counterexample::new(site.inputs.to_vec(), system);
    match site.source {
        Source::Sampled(sampled) => {
            let mut run = starting(sampled.states[0].clone());
            run.append(stepper.set.machine, sampled, site.depth)?;
            Some(run)
        }
        Source::Explored(explored, state) => {
            let rows = explored.path(state);
            let mut run = starting(stepper.system(&rows[0], site.firsts));
            for [row, next] in rows.array_windows() {
                let rule = &rules[stepper.round(row) % rules.len()];
                run.push(stepper.concrete(row, site.firsts, rule, next, true, false).ok()??.round);
            }
            Some(run)
        }
    }
}
