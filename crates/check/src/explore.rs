//! Breadth-first exploration of the states reachable from one initial configuration.

use crate::hash::{BATCH, FastMap, States};
use crate::joint::{Covered, Numbered, Trouble};
use crate::judge::{Judge, Together};
use crate::limits::Limit;
use crate::step::{Stepper, StuckAt};
use heardof_core::ir::SpecKind;
use heardof_core::machine::Stuck;
use heardof_core::{Datum, Pid};
use heardof_lean::LeanCollect;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

/// What was reached from one first configuration.
pub struct Explored {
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
}

/// A violation in an exploration.
#[derive(Clone, Debug)]
pub struct Found {
    /// What is violated.
    pub what: Broken,
    /// The state in which, or from which.
    pub state: usize,
    /// For two-state properties: the successor, its processes in the order of the state.
    pub step_to: Option<Vec<u32>>,
}

/// What is violated.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Broken {
    /// The specification function of this number is false, or panics.
    Spec(usize),
    /// A step has no result.
    Stuck(Pid, Stuck),
}

/// What several explorations may take together.
#[derive(Debug)]
pub struct Budget {
    limit: u64,
    spent: AtomicU64,
}

impl Budget {
    /// So many successors.
    pub fn new(limit: u64) -> Budget {
        Budget { limit, spent: AtomicU64::new(0) }
    }
    /// Whether it was not enough.
    pub fn overspent(&self) -> bool {
        self.spent.load(Ordering::Relaxed) > self.limit
    }
    fn spend(&self, successors: u64) {
        self.spent.fetch_add(successors, Ordering::Relaxed);
    }
}

/// How far to go.
#[derive(Clone, Copy, Debug)]
pub struct Reach<'a> {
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

/// Why an exploration did not end.
#[derive(Debug)]
pub enum Halt {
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
    pub fn poll(stepper: &Stepper<'_>) -> Result<(), Halt> {
        stepper.signals.limit().map_or(Ok(()), |limit| Err(Halt::Interrupted(limit)))
    }

    /// The stuck step, or the reason to halt if the step is too large.
    pub fn unless_stuck(trouble: Trouble) -> Result<StuckAt, Halt> {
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
pub fn explore(
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    rules: &[Numbered],
    inputs: &[Datum],
    reach: Reach<'_>,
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
    let wanted = |k: &SpecKind| {
        *k == SpecKind::Property || (!reach.goals_only && matches!(k, SpecKind::Invariant(_)))
    };
    let due: Vec<Together> =
        (0..stepper.rounds).map(|k| judge.together(k, judge.due(k, wanted))).collect();
    let steps: Vec<Vec<usize>> =
        (0..stepper.rounds).map(|k| judge.step_properties(k, !reach.goals_only)).collect();
    let (mut next, mut depths, mut visited) = (0, vec![0u32], 0u64);
    while next < explored.states.len() {
        Halt::poll(stepper)?;
        if explored.states.len() as u64 > reach.states
            || reach.budget.is_some_and(Budget::overspent)
        {
            return Err(Halt::States(explored.states.len() as u64));
        }
        row.copy_from_slice(explored.states.row(next));
        let (round, depth) = (stepper.round(&row), depths[next]);
        let due = &due[round % stepper.rounds];
        visited |= 1 << (round % stepper.rounds);
        let fine = judge.all_hold(stepper, due, &row, &firsts) == Ok(true);
        for spec in due.specs.iter().filter(|_| !fine) {
            let known = explored.found.iter().any(|f| f.what == Broken::Spec(*spec));
            if !known
                && !judge
                    .claim_holds(stepper, *spec, (&row, None), &firsts)
                    .map_err(|why| Halt::Spec(*spec, why))?
            {
                explored.found.push(Found {
                    what: Broken::Spec(*spec),
                    state: next,
                    step_to: None,
                });
            }
        }
        if reach.hurry && !explored.found.is_empty() {
            break;
        }
        if !(stepper.set.facts.uses_round && round >= reach.rounds)
            && reach.depth.is_none_or(|most| depth < most)
        {
            let (before, known) = (explored.generated, explored.states.len());
            expand(
                stepper,
                judge,
                &rules[round % rules.len()],
                &steps[round % stepper.rounds],
                &mut explored,
                next,
                &row,
                depth,
                &mut depths,
            )?;
            reach.budget.iter().for_each(|budget| budget.spend(explored.generated - before));
            stepper.signals.meter.iter().for_each(|meter| {
                meter.expanded(explored.generated - before, explored.states.len() - known)
            });
        }
        next += 1;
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
        .flat_map(|(_, specs)| specs);
    explored.examined = of_states.chain(of_steps).copied().lean_collect();
    explored.depth = depths.iter().copied().max().unwrap_or(0) as usize;
    Ok(Some(explored))
}

#[expect(
    clippy::too_many_arguments,
    reason = "one state of an exploration with all that it touches"
)]
fn expand(
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    rule: &Numbered,
    steps: &[usize],
    explored: &mut Explored,
    number: usize,
    row: &[u32],
    depth: u32,
    depths: &mut Vec<u32>,
) -> Result<(), Halt> {
    let Explored { states, parents, generated, firsts, found, .. } = explored;
    // The steps that two-state properties are still to be looked at for.
    let mut edges: Vec<u32> =
        Vec::with_capacity(if steps.is_empty() { 0 } else { BATCH * row.len() });
    let mut pending: Vec<u32> = Vec::with_capacity(BATCH * row.len());

    let page = judge
        .page(stepper, stepper.round(row))
        .map_err(|why| Halt::Function("coordinator", why))?;
    let n = stepper.set.n;
    let (check_steps, local) = (!steps.is_empty(), judge.steps_are_local());
    let mut seen: Vec<(usize, u32)> = vec![];
    let covered = stepper.successors(row, firsts, rule, &mut |aligned, canonical| {
        *generated += 1;
        pending.extend_from_slice(canonical);
        if pending.len() == BATCH * row.len() {
            states.insert_all(&pending);
            pending.clear();
        }
        if !check_steps || (local && judge.steps_known(page, row, aligned)) {
            return;
        }
        let mut fresh = !local;
        for step in aligned[..if local { n } else { 0 }].iter().copied().enumerate() {
            if !seen.contains(&step) {
                seen.push(step);
                fresh = true;
            }
        }
        if fresh {
            edges.extend_from_slice(aligned);
        }
    });
    states.insert_all(&pending);
    parents.resize(states.len(), number as u32);
    depths.resize(states.len(), depth + 1);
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
    for new in edges.chunks(row.len()) {
        Halt::poll(stepper)?;
        let mut fine = true;
        for spec in steps {
            if found.iter().any(|f| f.what == Broken::Spec(*spec)) {
                fine = false;
            } else if !judge
                .claim_holds(stepper, *spec, (row, Some(new)), firsts)
                .map_err(|why| Halt::Spec(*spec, why))?
            {
                fine = false;
                found.push(Found {
                    what: Broken::Spec(*spec),
                    state: number,
                    step_to: Some(new.to_vec()),
                });
            }
        }
        if fine && local {
            judge.steps_hold(page, row, new);
        }
    }
    Ok(())
}

impl Explored {
    fn new(inputs: &[Datum], width: usize) -> Explored {
        Explored {
            inputs: inputs.to_vec(),
            firsts: vec![],
            states: States::new(width),
            parents: vec![],
            successors: 0,
            generated: 0,
            assignments: 0,
            depth: 0,
            dead_ends: vec![],
            due: 0,
            admitted: 0,
            found: vec![],
            examined: BTreeSet::new(),
        }
    }

    /// Whether some run repeats a state, reaches an unexplored one, or ends only after a process
    /// has halted.
    pub fn has_lasting_run(
        &self,
        stepper: &mut Stepper<'_>,
        rules: &[Numbered],
        rounds: usize,
    ) -> Result<bool, Halt> {
        if self.dead_ends.is_empty() {
            return Ok(true);
        }
        let following = ((1u64 << stepper.set.n) - 1) & !stepper.set.fault.byzantine;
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
                Some(true) => return Ok(true),
                Some(false) => continue,
                None => on_path.insert(state, true),
            };
            let row = self.states.row(state);
            let (round, active) = (
                stepper.round(row),
                stepper.active(row).map_err(|why| Halt::Function("halted", why))?,
            );
            if active != following || stepper.set.facts.uses_round && round >= rounds {
                return Ok(true);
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
                return Ok(true);
            }
            stack.push((state, true));
            stack.extend(next.into_iter().flatten().map(|state| (state, false)));
        }
        Ok(false)
    }

    /// The states from the first to `state`.
    pub fn path(&self, state: usize) -> Vec<Vec<u32>> {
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
