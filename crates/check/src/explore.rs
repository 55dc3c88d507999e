//! Breadth-first exploration of the states reachable from one initial configuration.

use crate::hash::{BATCH, FastMap, States};
use crate::joint::{Covered, Numbered, Trouble};
use crate::judge::{Judge, Steps, Together};
use crate::limits::{Limit, Signals};
use crate::options::MAX_N;
use crate::step::{STUCK, Stepper, StuckAt, has_failed};
use heardof_core::ir::SpecKind;
use heardof_core::machine::Stuck;
use heardof_core::{Datum, Pid};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

/// What was reached from one first configuration.
pub(crate) struct Explored {
    /// The inputs, one for each process.
    pub inputs: Vec<Datum>,
    /// The first local states.
    pub firsts: Vec<u32>,
    /// The states, in breadth-first order.
    pub states: States,
    /// The state each was first reached from; itself for the first.
    pub parents: Vec<u32>,
    /// Successors: products of the distinct outcomes of the processes, over all states.
    pub successors: u128,
    /// Of them generated, the others being renamings of these.
    pub generated: u64,
    /// Heard-of assignments covered, over all states.
    pub assignments: u128,
    /// How many of the states had their successors generated. They come first.
    pub expanded: usize,
    /// The number of rounds to the deepest state.
    pub depth: usize,
    /// States in which the rule admits no assignment at all.
    pub dead_ends: Vec<usize>,
    /// The rounds of the phase that are due in some state, and those that are admitted in some, as
    /// masks.
    pub due: u64,
    /// See `due`.
    pub admitted: u64,
    /// The first violation of each kind.
    pub found: Vec<Found>,
    /// The specification functions that were evaluated on some state or step.
    pub examined: BTreeSet<usize>,
    /// The number of states of each layer that is complete.
    pub layer_sizes: Vec<usize>,
    /// If decision diagrams have explored it, `states` has only shortest runs to the violations and
    /// to `#[sometimes]` states, and this stands for the others.
    pub summary: Option<Box<Summary>>,
}

/// What is known of states that are not listed.
pub(crate) struct Summary {
    /// Their number, without symmetry.
    pub states: u128,
    /// The last layer has added no state, so no later round would.
    pub is_closed: bool,
    /// Some of those whose steps were explored. They have no parents.
    pub sample: Explored,
    /// The processes whose restart may change more than ghost fields, as a mask. It is 0 without a
    /// limit on restarts.
    pub restarting: u64,
    /// For each explored layer: its round, and the words that each process has in some state.
    pub words: Vec<(usize, Vec<Vec<u32>>)>,
    /// Before some explored round, a process has sent a message that can arrive late.
    pub has_old_messages: bool,
}

/// The first states of an exploration that a [`Summary`] takes for its sample.
const SAMPLED_STATES: usize = 64;

/// Another search, which gets a turn before each state. If it has a result, the exploration ends with
/// that.
pub(crate) type Rival<'a> = &'a mut dyn FnMut(
    &mut Stepper<'_>,
    &mut Judge<'_>,
    &Explored,
) -> Result<Option<Explored>, Halt>;

/// A violation in an exploration.
#[derive(Clone, Debug)]
pub(crate) struct Found {
    /// What is violated.
    pub what: Broken,
    /// The state in which, or from which.
    pub state: usize,
    /// For two-state properties: the successor, its processes in the order of the state.
    pub step_to: Option<Vec<u32>>,
}

/// What is violated.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Broken {
    /// The specification function of this number is false, or panics.
    Spec(usize),
    /// A step has no result.
    Stuck(Pid, Stuck),
}

/// Whether the `#[safety]` predicates end every run of an initial configuration. The worst is last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum CutOff {
    /// Some run repeats a state, reaches an unexplored one, or lasts until all have halted.
    None,
    /// Every run ends, but some only after a process has halted.
    AfterHalt,
    /// Every run ends before a process halts.
    BeforeHalt,
}

/// What several explorations may take together.
#[derive(Debug)]
pub(crate) struct Budget {
    limit: u64,
    spent: AtomicU64,
}

impl Budget {
    /// So many successors.
    pub(crate) fn new(limit: u64) -> Budget {
        Budget { limit, spent: AtomicU64::new(0) }
    }
    /// Whether it was not enough.
    pub(crate) fn overspent(&self) -> bool {
        self.spent.load(Ordering::Relaxed) > self.limit
    }
    /// Counts so many.
    pub(crate) fn spend(&self, successors: u64) {
        self.spent.fetch_add(successors, Ordering::Relaxed);
    }
}

/// How far to go.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reach<'a> {
    /// Rounds, where the text tells them apart.
    pub rounds: usize,
    /// Rounds from the first state, whatever the text tells apart; `None`: no limit.
    pub depth: Option<u32>,
    /// States of one exploration.
    pub states: u64,
    /// Stop at the first violation.
    pub hurry: bool,
    /// Leave the invariants out.
    pub goals_only: bool,
    /// Successors, of this exploration and others.
    pub budget: Option<&'a Budget>,
}

impl Reach<'_> {
    /// Whether functions of this kind are evaluated on every state.
    pub(crate) fn wants(&self, kind: &SpecKind) -> bool {
        *kind == SpecKind::Property || !self.goals_only && matches!(kind, SpecKind::Invariant(_))
    }

    /// Whether `round` is explored, after so many others.
    pub(crate) fn goes_on(&self, stepper: &Stepper<'_>, round: usize, depth: u32) -> bool {
        !(stepper.set.facts.uses_round && round >= self.rounds)
            && self.depth.is_none_or(|most| depth < most)
    }
}

/// Why an exploration did not end.
#[derive(Debug)]
pub(crate) enum Halt {
    /// More states than allowed, or no budget left for more.
    States(u64),
    /// A state with too many complete assignments.
    Assignments(u128),
    /// A state with too many successors.
    Successors,
    /// A state has at least this many forged messages or mailboxes with valid signatures, which are
    /// too many.
    Forgeries(u128),
    /// A signal of the stepper was set.
    Interrupted(Limit),
    /// A specification function is stuck.
    Spec(usize, Stuck),
    /// A function of the process is.
    Function(&'static str, Stuck),
}

impl Halt {
    /// Fails if a signal of the stepper is set.
    pub(crate) fn poll(stepper: &Stepper<'_>) -> Result<(), Halt> {
        stepper.signals.limit().map_or(Ok(()), |limit| Err(Halt::Interrupted(limit)))
    }

    /// The stuck step, or the reason to halt if the step is too large.
    pub(crate) fn unless_stuck(trouble: Trouble) -> Result<StuckAt, Halt> {
        match trouble {
            Trouble::Stuck(at) => Ok(at),
            Trouble::TooLarge { assignments } => Err(Halt::Assignments(assignments)),
            Trouble::Successors => Err(Halt::Successors),
            Trouble::Forgeries(count) => Err(Halt::Forgeries(count)),
        }
    }
}

/// Explores from `inputs`, under one rule for each round of the phase; `None` if the inputs violate
/// an `#[initial]`.
pub(crate) fn explore(
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    rules: &[Numbered],
    inputs: &[Datum],
    reach: Reach<'_>,
) -> Result<Option<Explored>, Halt> {
    explore_beside(stepper, judge, rules, inputs, reach, &mut |_, _, _| Ok(None))
}

/// The same, unless the rival finishes first.
pub(crate) fn explore_beside(
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    rules: &[Numbered],
    inputs: &[Datum],
    reach: Reach<'_>,
    rival: Rival<'_>,
) -> Result<Option<Explored>, Halt> {
    let mut explored = Explored::new(inputs, stepper.width());
    let (mut row, firsts) = stepper.start(inputs).map_err(|why| Halt::Function("init", why))?;
    explored.firsts.clone_from(&firsts);
    stepper.canonical(&mut row).map_err(|why| Halt::Function("coordinator", why))?;
    judge.begin(stepper.set.facts, &firsts, stepper.set.fault.byzantine);
    for spec in judge.due(0, |k| *k == SpecKind::Initial && stepper.set.origin.is_none()) {
        if !judge.holds(stepper, spec, &row, &firsts).map_err(|why| Halt::Spec(spec, why))? {
            return Ok(None);
        }
    }
    explored.states.insert(&row);
    explored.parents.push(0);
    let wanted = |kind: &SpecKind| reach.wants(kind);
    let due: Vec<Together> =
        (0..stepper.rounds).map(|k| judge.together(k, judge.due(k, wanted))).collect();
    let steps: Vec<Steps> = (0..stepper.rounds)
        .map(|k| judge.steps(judge.step_properties(k, !reach.goals_only)))
        .collect();

    let mut frontier = Frontier::default();
    let (mut layer, mut visited) = (0..1, 0u64);
    for depth in 0u32.. {
        // All states of a layer are before the same round.
        let round = stepper.round(explored.states.row(layer.start));
        let rule = &rules[round % rules.len()];
        let (k, before) = (round % stepper.rounds, (round + stepper.rounds - 1) % stepper.rounds);
        visited |= 1 << k;

        // Without a violation so far, the layer before and its steps have satisfied all that was due.
        let is_sound_so_far = depth > 0 && explored.found.is_empty();
        let remaining = is_sound_so_far.then(|| judge.after(stepper, k, &due[before], &due[k]));
        let due = remaining.as_ref().unwrap_or(&due[k]);
        let steps = &mut match is_sound_so_far {
            true => judge.steps_after(stepper, k, &steps[before], &steps[k]),
            false => judge.steps(steps[k].specs.clone()),
        };

        explored.layer_sizes.push(layer.len());
        let goes_on = reach.goes_on(stepper, round, depth);
        if goes_on && stepper.set.facts.uses_round {
            explored.states.begin_layer();
        }

        let mut is_cut_short = false;
        for state in layer.clone() {
            Halt::poll(stepper)?;
            if explored.states.len() as u64 > reach.states
                || reach.budget.is_some_and(Budget::overspent)
            {
                return Err(Halt::States(explored.states.len() as u64));
            }
            // The rows are about to finish if this layer is the last.
            if (goes_on || depth == 0)
                && let Some(finished) = rival(stepper, judge, &explored)?
            {
                return Ok(Some(finished));
            }

            row.iter_mut().zip(explored.states.row(state)).for_each(|(to, word)| *to = *word);
            if !due.is_settled() && judge.all_hold(stepper, due, &row, &firsts) != Ok(true) {
                explored.record(stepper, judge, &due.specs, state, (&row, None))?;
            }

            is_cut_short = reach.hurry && !explored.found.is_empty();
            if is_cut_short {
                break;
            }
            if goes_on {
                explored.expanded = state + 1;
                let before = explored.generated;
                frontier.expand(stepper, &mut explored, rule, steps, state, &row)?;
                frontier.judge_steps(stepper, judge, &mut explored, steps, state, &row)?;
                reach.budget.iter().for_each(|budget| budget.spend(explored.generated - before));
            }
        }

        frontier.store(&mut explored.states, &mut explored.parents, stepper.signals);
        layer = layer.end..explored.states.len();
        explored.depth += usize::from(!layer.is_empty());
        if is_cut_short || layer.is_empty() {
            break;
        }
    }

    let of_states = due
        .iter()
        .enumerate()
        .filter(|(k, _)| visited >> k & 1 == 1)
        .flat_map(|(_, due)| &due.specs);
    let of_steps = steps
        .iter()
        .enumerate()
        .filter(|(k, _)| explored.admitted >> k & 1 == 1)
        .flat_map(|(_, steps)| &steps.specs);
    explored.examined = of_states.chain(of_steps).copied().collect();
    Ok(Some(explored))
}

/// Successors that are not yet stored, and steps that are not yet judged.
#[derive(Default)]
struct Frontier {
    /// Canonical rows. They are stored together, so that their cache misses overlap.
    rows: Vec<u32>,
    /// The state that each comes from.
    parents: Vec<u32>,
    /// Successors of one state, with their processes in its order.
    steps: Vec<u32>,
    /// The processes and their next numbers that these steps show.
    seen: Vec<(usize, u32)>,
}

impl Frontier {
    /// Generates the successors of the state `number`.
    fn expand(
        &mut self,
        stepper: &mut Stepper<'_>,
        explored: &mut Explored,
        rule: &Numbered,
        steps: &Steps,
        number: usize,
        row: &[u32],
    ) -> Result<(), Halt> {
        let Explored { states, parents, generated, firsts, found, .. } = explored;
        let (n, signals) = (stepper.set.n, stepper.signals);
        self.steps.clear();
        self.seen.clear();

        let mut last = [STUCK; MAX_N];
        let covered = stepper.successors(row, firsts, rule, &mut |aligned, canonical| {
            *generated += 1;
            self.rows.extend_from_slice(canonical);
            self.parents.push(number as u32);
            if self.parents.len() == BATCH {
                self.store(states, parents, signals);
            }
            if steps.specs.is_empty() {
                return;
            }

            let known = self.seen.len();
            for step in aligned[..n].iter().copied().enumerate().filter(|_| steps.are_local) {
                if std::mem::replace(&mut last[step.0], step.1) != step.1
                    && !self.seen[..known].contains(&step)
                {
                    self.seen.push(step);
                }
            }
            if !steps.are_local || self.seen.len() > known || has_failed(aligned, n) {
                self.steps.extend_from_slice(aligned);
            }
        });

        let round = 1 << (stepper.round(row) % stepper.rounds);
        explored.due |= round;
        if !matches!(covered, Ok(Covered { assignments: 0, .. })) {
            explored.admitted |= round;
        }
        match covered {
            Ok(covered) if covered.assignments == 0 => explored.dead_ends.push(number),
            Ok(covered) => {
                explored.assignments = explored.assignments.saturating_add(covered.assignments);
                explored.successors = explored.successors.saturating_add(covered.products);
            }
            Err(trouble) => {
                let StuckAt { process, why } = Halt::unless_stuck(trouble)?;
                let what = Broken::Stuck(process, why);
                if !found.iter().any(|f| matches!(f.what, Broken::Stuck(..))) {
                    found.push(Found { what, state: number, step_to: None });
                }
            }
        }
        Ok(())
    }

    /// Judges the steps that [`Frontier::expand`] has left.
    fn judge_steps(
        &self,
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        explored: &mut Explored,
        steps: &mut Steps,
        number: usize,
        row: &[u32],
    ) -> Result<(), Halt> {
        let mut rest = self.steps.as_slice();
        while let Some(new) = rest.split_off(..row.len()) {
            Halt::poll(stepper)?;
            if judge.all_steps_hold(stepper, steps, (row, new), &explored.firsts) != Ok(true) {
                explored.record(stepper, judge, &steps.specs, number, (row, Some(new)))?;
            }
        }
        Ok(())
    }

    /// Adds the new ones of the successors to the states.
    fn store(&mut self, states: &mut States, parents: &mut Vec<u32>, signals: Signals<'_>) {
        let known = states.len();
        states.insert_all(&self.rows, |k| parents.push(self.parents[k]));
        if let Some(meter) = signals.meter {
            meter.expanded(self.parents.len() as u64, states.len() - known);
        }
        self.rows.clear();
        self.parents.clear();
    }
}

impl Explored {
    /// No state yet.
    pub(crate) fn new(inputs: &[Datum], width: usize) -> Explored {
        Explored {
            inputs: inputs.to_vec(),
            firsts: vec![],
            states: States::new(width),
            parents: vec![],
            successors: 0,
            generated: 0,
            assignments: 0,
            expanded: 0,
            depth: 0,
            dead_ends: vec![],
            due: 0,
            admitted: 0,
            found: vec![],
            examined: BTreeSet::new(),
            layer_sizes: vec![],
            summary: None,
        }
    }

    /// The number of its states. It saturates.
    pub(crate) fn count(&self) -> u64 {
        let count = self.summary.as_ref().map_or(self.states.len() as u128, |it| it.states);
        count.try_into().unwrap_or(u64::MAX)
    }

    /// Adds the work of the unfinished exploration `rows`, and its first states to the sample.
    pub(crate) fn take_over_from(&mut self, rows: &Explored) {
        self.generated += rows.generated;

        let Some(Summary { sample, .. }) = self.summary.as_deref_mut() else { return };
        for state in 0..rows.expanded.min(SAMPLED_STATES) {
            sample.states.insert(rows.states.row(state));
        }
        sample.expanded = sample.states.len();
    }

    /// Records those of `specs` that a state or a step from it violates for the first time.
    fn record(
        &mut self,
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        specs: &[usize],
        state: usize,
        rows: (&[u32], Option<&[u32]>),
    ) -> Result<(), Halt> {
        for spec in specs.iter().copied() {
            let what = Broken::Spec(spec);
            if !self.found.iter().any(|found| found.what == what)
                && !judge
                    .claim_holds(stepper, spec, rows, &self.firsts)
                    .map_err(|why| Halt::Spec(spec, why))?
            {
                self.found.push(Found { what, state, step_to: rows.1.map(<[u32]>::to_vec) });
            }
        }
        Ok(())
    }

    /// Whether the predicates end every run.
    pub(crate) fn cut_off(
        &self,
        stepper: &mut Stepper<'_>,
        rules: &[Numbered],
        rounds: usize,
    ) -> Result<CutOff, Halt> {
        if self.dead_ends.is_empty() {
            return Ok(CutOff::None);
        }
        let following = stepper.following();
        let mut cut_off = CutOff::BeforeHalt;
        // A depth-first search. The map tells for each visited state whether it is on the current
        // path.
        let (mut on_path, mut stack) = (FastMap::<usize, bool>::default(), vec![(0, false)]);
        while let Some((state, is_leaving)) = stack.pop() {
            Halt::poll(stepper)?;
            if is_leaving {
                on_path.insert(state, false);
                continue;
            }
            match on_path.get(&state) {
                Some(true) => return Ok(CutOff::None),
                Some(false) => continue,
                None => on_path.insert(state, true),
            };
            let row = self.states.row(state);
            let (round, active) = (
                stepper.round(row),
                stepper.active(row).map_err(|why| Halt::Function("halted", why))?,
            );
            if active == 0 || stepper.set.facts.uses_round && round >= rounds {
                return Ok(CutOff::None);
            }
            if active != following {
                cut_off = CutOff::AfterHalt;
            }

            let mut next = BTreeSet::new();
            let result = stepper.successors(
                row,
                &self.firsts,
                &rules[round % rules.len()],
                &mut |_, canonical| {
                    next.insert(self.states.get(canonical));
                },
            );
            if result.is_err() || next.contains(&None) {
                return Ok(CutOff::None);
            }
            stack.push((state, true));
            stack.extend(next.into_iter().flatten().map(|state| (state, false)));
        }
        Ok(cut_off)
    }

    /// The states from the first to `state`.
    pub(crate) fn path(&self, state: usize) -> Vec<Vec<u32>> {
        let mut path = vec![self.states.row(state).to_vec()];
        let mut at = state;
        while self.parents[at] as usize != at {
            at = self.parents[at] as usize;
            path.push(self.states.row(at).to_vec());
        }
        path.reverse();
        path
    }
}
