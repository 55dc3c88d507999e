//! Executes the algorithm for a few rounds under a random adversary.
//!
//! Formulas must mean what the algorithm does in *every* state, because an inductive proof also
//! reasons about unreachable ones. So an execution may start anywhere, ignores the communication
//! predicates, and has its states perturbed between rounds.

use super::plan::Plan;
use super::sample::Sampler;
use crate::lower::record::Source;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::SpecKind;
use heardof_core::machine::{Machine, Stuck, Subject};
use heardof_core::round::{self, Act, Round};
use heardof_core::signatures::Knowledge;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Faults, Mailbox, Phase, Pid, Set};
use std::collections::BTreeMap;

/// How many resolutions of ties are tried for one update.
const MAX_RESOLUTIONS: usize = 16;
/// How often parameters are drawn until they satisfy the resilience condition.
const PARAMETER_DRAWS: usize = 6;
/// How often a forged message is drawn until its signatures are valid.
const FORGERY_DRAWS: usize = 3;
/// The latest phase in which an execution starts.
const MAX_FIRST_PHASE: u64 = 12;
/// An execution ends before a state with a larger number.
const MAX_MAGNITUDE: u64 = 1 << 32;

/// An execution. `steps[k]` starts in `states[k]`.
pub(super) struct Run<'a> {
    pub(super) machine: &'a dyn Machine,
    pub(super) n: usize,
    pub(super) parameters: Datum,
    faults: Faults,
    pub(super) byzantine: Set<Pid>,
    pub(super) inputs: Vec<Datum>,
    /// The results of `init`; empty if it is stuck.
    pub(super) first: Vec<Datum>,
    /// The number of the round that starts in `states[0]`.
    pub(super) first_round: usize,
    pub(super) states: Vec<SystemData>,
    pub(super) steps: Vec<Step>,
    /// For each state, the values of the ranks by their indices.
    pub(super) ranks: Vec<BTreeMap<usize, Datum>>,
    pub(super) failure: Option<Failure>,
    /// Selects the values of symbols that stand for something absent.
    pub(super) salt: u64,
}

/// `init`, `halted` or `coordinator` is stuck, which ends the execution.
pub(super) struct Failure {
    pub(super) source: Source,
    /// The index of the state at which it is evaluated.
    pub(super) offset: usize,
    pub(super) stuck: Stuck,
}

/// One round.
pub(super) struct Step {
    pub(super) ho: HeardOfData,
    coordinator: Pid,
    pub(super) acts: Vec<Act>,
    /// An option for each process.
    pub(super) requests: Vec<Datum>,
    /// By receiver and sender: what is received if the message is altered. Empty for benign faults.
    pub(super) forged: Vec<Vec<Datum>>,
    /// By receiver. An error is that of a `send`.
    pub(super) mailboxes: Result<Vec<Mailbox<Datum>>, Stuck>,
    /// By process; empty without mailboxes.
    pub(super) updates: Vec<Result<Update, Stuck>>,
    /// The state of each process after the round, before any perturbation. A process that is stuck
    /// keeps its state.
    pub(super) after: Vec<Datum>,
}

/// The states that an update can produce, by resolving ties in different ways.
pub(super) struct Update {
    pub(super) states: Vec<Datum>,
    /// Whether all resolutions were tried.
    pub(super) is_complete: bool,
}

impl<'a> Run<'a> {
    pub(super) fn draw(
        plan: &Plan<'_>,
        machine: &'a dyn Machine,
        sampler: &mut Sampler<'_>,
    ) -> Run<'a> {
        let parameters = parameters(plan, machine, sampler);
        // The lowering accepts `faults` only if it is defined everywhere.
        let faults = machine.faults(&parameters).unwrap_or(Faults::Benign);
        let byzantine = match faults {
            Faults::Byzantine { at_most } => {
                some_of(sampler, &Pid::all(sampler.n).collect(), at_most)
            }
            Faults::Benign | Faults::Value { .. } => Set::new(),
        };
        let (n, salt) = (sampler.n, sampler.bits());
        let inputs = (0..n).map(|_| sampler.value(&plan.algorithm.input)).collect();
        let (first, states, steps) = (vec![], vec![], vec![]);
        let mut run = Run {
            machine,
            n,
            parameters,
            faults,
            byzantine,
            inputs,
            first,
            first_round: 0,
            states,
            steps,
            ranks: vec![],
            failure: None,
            salt,
        };
        run.failure = run.execute(plan, sampler).err();
        if let Some(written) = &plan.written {
            let process = run.goal_process();
            run.ranks = run.states.iter().map(|system| written.ranks(system, process)).collect();
        }
        run
    }

    /// The process that goals and ranks are compared for.
    pub(super) fn goal_process(&self) -> Pid {
        Pid::new((self.salt % self.n as u64) as usize)
    }

    fn execute(&mut self, plan: &Plan<'_>, sampler: &mut Sampler<'_>) -> Result<(), Failure> {
        self.first = self.initial_states(plan, sampler)?;
        let mut system = self.start(sampler);
        self.first_round = system.round;
        // Every round of the phase is then followed by a whole phase. Only a rank with several
        // events has formulas that reach further.
        let last_copy = plan.items.iter().map(|item| *item.copies.end()).max().unwrap_or(0);
        let length = last_copy.max(2 * self.rounds_per_phase()) + 1;
        for offset in 0..=length {
            let failure = |source| move |stuck| Failure { source, offset, stuck };
            sampler.phase = system.round / self.rounds_per_phase();
            let coordinator =
                self.coordinator(sampler.phase).map_err(failure(Source::Coordinator))?;
            if system.now.iter().chain(&system.first).any(|state| magnitude(state) > MAX_MAGNITUDE)
            {
                break;
            }
            self.states.push(system.clone());
            if offset == length {
                break;
            }
            let running = self.running(plan, &system).map_err(failure(Source::Halted))?;
            let step = self.step(plan, &system, coordinator, &running, sampler);
            system.kernel.retain(|q| step.ho.active.all(|p| step.ho.heard[p.index()].contains(q)));
            system.round += 1;
            system.now.clone_from(&step.after);
            if sampler.percent(40) {
                self.perturb(&mut system.now, sampler);
            }
            self.steps.push(step);
        }
        Ok(())
    }

    /// The largest magnitude of a number in a state, or in anything that a process is given.
    pub(super) fn largest_number(&self) -> u64 {
        let given = self
            .steps
            .iter()
            .flat_map(|step| step.requests.iter().chain(step.forged.iter().flatten()));
        let values = self
            .states
            .iter()
            .flat_map(|system| &system.now)
            .chain(&self.inputs)
            .chain([&self.parameters])
            .chain(given);
        values.map(magnitude).max().unwrap_or(0)
    }
    pub(super) fn rounds_per_phase(&self) -> usize {
        self.machine.algorithm().rounds.len()
    }
    pub(super) fn coordinator(&self, phase: usize) -> Result<Pid, Stuck> {
        let coordinator = self.machine.coordinator(Phase::new(phase), self.n, &self.parameters)?;
        self.existing(Datum::Pid(coordinator)).map(|_| coordinator)
    }
    /// The signatures that exist in a state.
    pub(super) fn knowledge<'s>(&'s self, system: &'s SystemData) -> Knowledge<'s> {
        let f = if let Faults::Byzantine { at_most } = self.faults { at_most } else { 0 };
        Knowledge::new(&self.machine.algorithm().state, &system.now, &self.byzantine, f)
    }
    /// The round that `step` takes from `system`.
    pub(super) fn round<'s>(&'s self, system: &'s SystemData, step: &Step) -> Round<'s> {
        Round::led_by(step.coordinator, self.machine, &self.parameters, system.round, &system.now)
    }

    /// A rotation over more than n processes is undefined, but the evaluator returns a process that
    /// does not exist.
    fn existing(&self, value: Datum) -> Result<Datum, Stuck> {
        let mut missing = None;
        scalars(&value, &mut |scalar| match scalar {
            Datum::Pid(p) if p.index() >= self.n => missing = Some(*p),
            _ => {}
        });
        missing.map_or(Ok(value), |p| Err(Stuck::Panic(format!("there is no process {p}"))))
    }

    fn initial_states(
        &self,
        plan: &Plan<'_>,
        sampler: &mut Sampler<'_>,
    ) -> Result<Vec<Datum>, Failure> {
        let failure = |source| move |stuck| Failure { source, offset: 0, stuck };
        self.coordinator(0).map_err(failure(Source::Coordinator))?;
        if !plan.is_translated(Source::Init) {
            // Then no formula mentions the first states.
            return Ok((0..self.n).map(|_| sampler.value(&plan.algorithm.state)).collect());
        }
        let system = round::start(self.machine, &self.parameters, &self.inputs);
        let first = system.and_then(|it| it.now.into_iter().map(|it| self.existing(it)).collect());
        first.map_err(failure(Source::Init))
    }

    /// The initial state, or any state in round 0, or any state in any round.
    fn start(&self, sampler: &mut Sampler<'_>) -> SystemData {
        let mut system = SystemData {
            now: self.first.clone(),
            first: self.first.clone(),
            round: 0,
            parameters: self.parameters.clone(),
            kernel: Pid::all(self.n).collect(),
            byzantine: self.byzantine.clone(),
        };
        if sampler.percent(30) {
            return system;
        }
        if sampler.percent(70) {
            let literal = sampler.near_literal(MAX_FIRST_PHASE).filter(|_| sampler.percent(30));
            sampler.phase = literal.map_or_else(|| sampler.below(4), |phase| phase as usize);
            system.round =
                sampler.phase * self.rounds_per_phase() + sampler.below(self.rounds_per_phase());
            system.kernel = sampler.processes(70);
        }
        system.now.fill_with(|| sampler.value(&self.machine.algorithm().state));
        self.perturb(&mut system.now, sampler);
        system
    }

    /// Changes some states: a little, entirely, or to nearly the state of another process.
    fn perturb(&self, states: &mut [Datum], sampler: &mut Sampler<'_>) {
        let sort = &self.machine.algorithm().state;
        for p in 0..states.len() {
            let other = sampler.below(states.len());
            states[p] = match sampler.below(6) {
                0 => sampler.value(sort),
                1 => states[other].clone(),
                2 => sampler.mutated(sort, &states[other]),
                3 => sampler.mutated(sort, &states[p]),
                _ => continue,
            };
        }
    }

    /// The processes that have not halted. The formulas give a Byzantine process a state too, which
    /// follows the algorithm unobserved.
    fn running(&self, plan: &Plan<'_>, system: &SystemData) -> Result<Set<Pid>, Stuck> {
        let mut running = Set::new();
        for p in Pid::all(self.n) {
            if !plan.is_translated(Source::Halted)
                || !self.machine.halted(&system.now[p.index()])?
            {
                running.insert(p);
            }
        }
        Ok(running)
    }

    fn step(
        &self,
        plan: &Plan<'_>,
        system: &SystemData,
        coordinator: Pid,
        running: &Set<Pid>,
        sampler: &mut Sampler<'_>,
    ) -> Step {
        let round = system.round % self.rounds_per_phase();
        let ho = self.adversary(system, running, sampler);
        let mut request = || {
            (plan.has_requests && sampler.percent(60))
                .then(|| sampler.value(&plan.algorithm.request))
        };
        let act = |(heard, coin): (&Set<Pid>, &bool)| Act::new(heard.clone(), *coin, request());
        let mut acts = Vec::from_iter(ho.heard.iter().zip(&ho.coins).map(act));
        let requests = acts.iter().map(|act| act.request.clone().map_or(Datum::NONE, Datum::some));
        let requests = requests.collect();

        let receivers = if self.faults == Faults::Benign { 0 } else { self.n };
        let forged: Vec<Vec<Datum>> = (0..receivers)
            .map(|_| (0..self.n).map(|_| self.forgery(system, round, sampler)).collect())
            .collect();
        for ((act, safe), forged) in acts.iter_mut().zip(&ho.safe).zip(&forged) {
            let altered = act.heard.difference(safe);
            act.forged = altered.iter().map(|q| (*q, forged[q.index()].clone())).collect();
        }

        let mailboxes = Err(Stuck::Native("the round has no formula".into()));
        let mut step = Step {
            ho,
            coordinator,
            acts,
            requests,
            forged,
            mailboxes,
            updates: vec![],
            after: system.now.clone(),
        };
        if plan.is_translated(Source::Round { round, step: 0 }) {
            step.mailboxes = self.deliver(system, &step);
        }
        let Ok(mailboxes) = &step.mailboxes else { return step };
        let update = |p: Pid| match running.contains(&p) {
            true => self.update(self.round(system, &step), p, &step.acts, mailboxes),
            false => Ok(Update { states: vec![system.now[p.index()].clone()], is_complete: true }),
        };
        step.updates = Pid::all(self.n).map(update).collect();
        for (after, update) in step.after.iter_mut().zip(&step.updates) {
            if let Ok(update) = update {
                after.clone_from(sampler.one_of(&update.states));
            }
        }
        step
    }

    /// Any message, preferably one with valid signatures. Some must be invalid, to show that the
    /// formulas reject them.
    fn forgery(&self, system: &SystemData, round: usize, sampler: &mut Sampler<'_>) -> Datum {
        let (sort, knowledge) =
            (&self.machine.algorithm().rounds[round].message, self.knowledge(system));
        let admitted = (0..FORGERY_DRAWS)
            .map(|_| sampler.value(sort))
            .find(|message| knowledge.admits(sort, message));
        admitted.unwrap_or_else(|| sampler.value(sort))
    }

    /// Heard-of sets, corruptions and coins.
    fn adversary(
        &self,
        system: &SystemData,
        running: &Set<Pid>,
        sampler: &mut Sampler<'_>,
    ) -> HeardOfData {
        let senders = running.union(&self.byzantine);
        let draw = |sampler: &mut Sampler<'_>| {
            let share = *sampler.one_of(&[0, 40, 75, 75, 100, 100]);
            sampler.processes(share).intersection(&senders)
        };
        let uniform = sampler.percent(30).then(|| draw(sampler));
        let heard = |p| {
            if running.contains(&p) {
                uniform.clone().unwrap_or_else(|| draw(sampler))
            } else {
                Set::new()
            }
        };
        let heard: Vec<Set<Pid>> = Pid::all(self.n).map(heard).collect();
        let safe = |heard: &Set<Pid>| match self.faults {
            Faults::Value { at_most } => heard.difference(&some_of(sampler, heard, at_most)),
            Faults::Benign | Faults::Byzantine { .. } => heard.difference(&self.byzantine),
        };
        let safe = heard.iter().map(safe).collect();
        HeardOfData {
            heard,
            safe,
            coins: (0..self.n).map(|_| sampler.percent(50)).collect(),
            active: running.difference(&self.byzantine),
            byzantine: self.byzantine.clone(),
            round: system.round,
            kernel_before: system.kernel.clone(),
            parameters: self.parameters.clone(),
        }
    }

    fn deliver(&self, system: &SystemData, step: &Step) -> Result<Vec<Mailbox<Datum>>, Stuck> {
        let outboxes = self.round(system, step).outboxes(&step.acts, &step.ho.active)?;
        let mailbox = |(p, act)| {
            let mailbox = round::deliver(p, act, &outboxes);
            mailbox.values().try_for_each(|message| self.existing(message.clone()).map(drop))?;
            Ok(mailbox)
        };
        Pid::all(self.n).zip(&step.acts).map(mailbox).collect()
    }

    fn update(
        &self,
        round: Round<'_>,
        p: Pid,
        acts: &[Act],
        mailboxes: &[Mailbox<Datum>],
    ) -> Result<Update, Stuck> {
        let mut outcomes = round.outcomes(p, acts[p.index()].clone(), mailboxes[p.index()].clone());
        let states = outcomes.by_ref().take(MAX_RESOLUTIONS).map(|it| self.existing(it.state?));
        let states = states.collect::<Result<_, _>>()?;
        Ok(Update { states, is_complete: outcomes.next().is_none() })
    }
}

/// Parameters, in half of the executions preferably such that the algorithm claims to work with
/// them.
fn parameters(plan: &Plan<'_>, machine: &dyn Machine, sampler: &mut Sampler<'_>) -> Datum {
    let n = sampler.n;
    let is_admitted = |parameters: &Datum| {
        let specs = plan.items.iter().filter_map(|item| {
            if let Some(Source::Spec { spec, .. }) = item.source { Some(spec) } else { None }
        });
        let mut limits =
            specs.filter(|spec| plan.algorithm.specs[*spec].kind == SpecKind::Resilience);
        limits.all(|spec| machine.holds(spec, Subject::Size(n, parameters)) == Ok(true))
    };
    let retries = if sampler.percent(50) { PARAMETER_DRAWS } else { 0 };
    let admitted =
        (0..retries).map(|_| sampler.value(&plan.algorithm.parameters)).find(is_admitted);
    admitted.unwrap_or_else(|| sampler.value(&plan.algorithm.parameters))
}

/// At most `at_most` of the processes, and often exactly as many.
fn some_of(sampler: &mut Sampler<'_>, processes: &Set<Pid>, at_most: usize) -> Set<Pid> {
    let mut chosen: Vec<Pid> = processes.iter().copied().filter(|_| sampler.percent(50)).collect();
    while chosen.len() > at_most {
        chosen.swap_remove(sampler.below(chosen.len()));
    }
    chosen.into_iter().collect()
}

/// Calls `visit` on every part of a value that has no parts, and on every variant.
pub(crate) fn scalars(value: &Datum, visit: &mut dyn FnMut(&Datum)) {
    match value {
        Datum::Tuple(parts) | Datum::Struct(_, _, parts) => {
            parts.iter().for_each(|v| scalars(v, visit))
        }
        Datum::Variant(_, _, _, parts) => {
            visit(value);
            parts.iter().for_each(|v| scalars(v, visit));
        }
        Datum::Option(content) => content.iter().for_each(|v| scalars(v, visit)),
        Datum::Set(elements) => elements.iter().for_each(|v| scalars(v, visit)),
        Datum::Map(entries) => {
            entries.iter().flat_map(|(key, value)| [key, value]).for_each(|v| scalars(v, visit))
        }
        Datum::Unit
        | Datum::Bool(_)
        | Datum::Nat(_)
        | Datum::Int(_)
        | Datum::Text(_)
        | Datum::Pid(_)
        | Datum::Phase(_) => visit(value),
    }
}

/// The largest absolute value of a number in a value.
pub(crate) fn magnitude(value: &Datum) -> u64 {
    let mut largest = 0;
    scalars(value, &mut |scalar| match scalar {
        Datum::Nat(k) => largest = largest.max(*k),
        Datum::Int(k) => largest = largest.max(k.unsigned_abs()),
        Datum::Phase(phase) => largest = largest.max(phase.number() as u64),
        _ => {}
    });
    largest
}
