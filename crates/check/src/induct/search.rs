//! Enumerates the states that satisfy the invariants before one round, and takes every step from
//! each.
//!
//! Example: an invariant on single processes first filters the local states; only the remaining
//! ones are combined.

use super::{InductionFigures, LIMIT};
use crate::counterexample::Counterexample;
use crate::explore::Halt;
use crate::fault::Fault;
use crate::hash::States;
use crate::inputs::{Inputs, values_of};
use crate::joint::Numbered;
use crate::judge::Judge;
use crate::limits::{MAX_SUCCESSORS, Signals, multisets, too_many};
use crate::live::at_end;
use crate::options::CheckError;
use crate::run::{rules, stages, too_large};
use crate::step::{Setting, Stepper, StuckAt};
use crate::text::Facts;
use crate::violation::{Violation, ViolationKind};
use heardof_core::datum::Bounds;
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::machine::{Interpreted, Machine, Stuck};
use heardof_core::{Datum, Pid};
use std::sync::Arc;

/// One round at one phase, for one value of the parameters and one set of first states.
pub(super) struct Task {
    pub(super) n: usize,
    pub(super) parameters: Datum,
    pub(super) fault: Arc<Fault>,
    pub(super) phase: usize,
    pub(super) k: usize,
    pub(super) inputs: Vec<Datum>,
    pub(super) requests: Vec<Datum>,
    pub(super) values: usize,
    pub(super) phases: usize,
}

/// The result of a task.
pub(super) struct Searched {
    pub(super) figures: InductionFigures,
    pub(super) violations: Vec<Violation>,
    /// The specification functions that were evaluated as goals.
    pub(super) examined: Vec<usize>,
    /// The task found inputs that satisfy the `#[initial]` constraints.
    pub(super) has_inputs: bool,
}

/// Fails if a signal is set.
pub(super) fn poll(a: &Algorithm, n: usize, signals: Signals<'_>) -> Result<(), CheckError> {
    signals.limit().map_or(Ok(()), |limit| Err(too_large(a, n, Halt::Interrupted(limit))))
}

struct Search<'a, 'm> {
    stepper: Stepper<'m>,
    judge: Judge<'m>,
    rule: Numbered,
    firsts: Vec<u32>,
    round: usize,
    /// The functions due before this round and before the next.
    now: Vec<usize>,
    next: Vec<usize>,
    /// State properties, to follow from the invariants; stages, to be stable over a phase of one
    /// round.
    properties: Vec<usize>,
    stages: Vec<(usize, Vec<usize>)>,
    steps: Vec<usize>,
    /// For each process: the words it may have, and its kernel bit.
    words: Vec<Vec<(u32, u32)>>,
    order: Vec<usize>,
    apart: u64,
    /// Successors known to satisfy the invariants.
    good: States,
    figures: InductionFigures,
    violations: Vec<Violation>,
    a: &'a Algorithm,
}

fn stuck(function: &str) -> impl Fn(Stuck) -> CheckError {
    let function = function.to_string();
    move |why| CheckError::Stuck { function: function.clone(), why }
}

/// Runs one task.
pub(super) fn search(
    machine: &dyn Machine,
    text: &Interpreted,
    facts: &Facts,
    task: &Task,
    signals: Signals<'_>,
) -> Result<Searched, CheckError> {
    let a = machine.algorithm();
    let Task { n, parameters, phase, fault, requests, .. } = task;
    let bounds = &Bounds { n: *n, values: task.values, phases: task.phases, nat: *n };
    let set = Setting {
        machine,
        text,
        facts,
        n: *n,
        parameters,
        phases: phase + 1,
        fault,
        bounds,
        requests,
        origin: None,
    };
    let mut stepper = Stepper::new(set);
    stepper.signals = signals;
    let mut judge = Judge::new(text);
    judge.rows_are_new();
    if !facts.split {
        judge.firsts_vary();
    }
    let round = if facts.uses_round { task.phase * a.rounds.len() + task.k } else { task.k };
    let invariant = |k: &SpecKind| matches!(k, SpecKind::Invariant(_));
    let mut firsts = vec![];
    for (p, input) in Pid::all(task.n).zip(&task.inputs) {
        firsts.push(stepper.init(p, input).map_err(stuck("init"))?);
    }
    judge.begin(facts, &firsts, task.fault.byzantine);
    let leader = if facts.uses_coordinator {
        Some(stepper.coordinator(round).map_err(stuck("coordinator"))?.index())
    } else {
        None
    };
    let apart = stepper.placed(round).map_err(stuck("coordinator"))?
        | starting_differently(&mut stepper, task)?;
    let mut order: Vec<usize> = (0..task.n).collect();
    order.sort_by_key(|p| (Some(*p) != leader, apart >> p & 1 == 0, *p));
    let mut search = Search {
        now: judge.due(task.k, invariant),
        next: judge.due((task.k + 1) % a.rounds.len(), invariant),
        properties: judge.due(task.k, |k| *k == SpecKind::Property),
        stages: if a.rounds.len() == 1 {
            stages(a).into_iter().map(|stage| (stage, at_end(a, stage))).collect()
        } else {
            vec![]
        },
        steps: judge.step_properties(task.k, true),
        words: vec![vec![]; task.n],
        good: States::new(stepper.width()),
        rule: rules(text, None, 0)?.swap_remove(task.k),
        stepper,
        judge,
        firsts,
        round,
        order,
        apart,
        figures: InductionFigures { n: task.n, ..Default::default() },
        violations: vec![],
        a,
    };
    search.local_states(task)?;
    let mut row = vec![0; search.stepper.width()];
    row[task.n] = round as u32;
    let has_inputs = task.k == 0 && task.phase == 0 && search.initial(task)?;
    search.place(0, 0, &mut row)?;
    let of_states = search.properties.iter().filter(|_| search.figures.states > 0);
    let of_steps =
        search.steps.iter().chain(&search.next).filter(|_| search.figures.successors > 0);
    let examined = of_states.chain(of_steps).copied().collect();
    Ok(Searched { figures: search.figures, violations: search.violations, examined, has_inputs })
}

/// The coordinator of phase 0 as a mask, if its initial states are enumerated with it and differ
/// from those of the other processes. It cannot be renamed then, even after its phase.
fn starting_differently(stepper: &mut Stepper<'_>, task: &Task) -> Result<u64, CheckError> {
    if stepper.set.facts.split || !stepper.set.facts.uses_coordinator {
        return Ok(0);
    }
    let first = stepper.coordinator(0).map_err(stuck("coordinator"))?;
    let bounds = Bounds { n: task.n, values: task.values, phases: task.phases, nat: task.n };
    for input in values_of("inputs", &stepper.set.machine.algorithm().input, &bounds)? {
        let own = stepper.init(first, &input).map_err(stuck("init"))?;
        for p in Pid::all(task.n) {
            if stepper.init(p, &input).map_err(stuck("init"))? != own {
                return Ok(1 << first.index());
            }
        }
    }
    Ok(0)
}

impl Search<'_, '_> {
    /// The local states of each process that satisfy the conjuncts on one process.
    fn local_states(&mut self, task: &Task) -> Result<(), CheckError> {
        let n = task.n;
        let bounds = Bounds { n, values: task.values, phases: task.phases, nat: n };
        let all = values_of("local states", &self.a.state, &bounds)?;
        let locals: Vec<u32> = all.into_iter().map(|d| self.stepper.locals.number(d)).collect();
        let inputs = if self.stepper.set.facts.split {
            vec![]
        } else {
            values_of("inputs", &self.a.input, &bounds)?
        };
        let pairs = locals.len() as u128 * inputs.len() as u128;
        if pairs > MAX_SUCCESSORS as u128 {
            return Err(too_many(
                format!("local states with n = {n}"),
                pairs,
                "pairs of an initial and a current state",
                MAX_SUCCESSORS,
            ));
        }
        let bits: &[u32] = if self.stepper.set.facts.uses_kernel { &[0, 1] } else { &[0] };
        let mut of_free: Option<Vec<(u32, u32)>> = None;
        for p in 0..n {
            let free = self.apart >> p & 1 == 0;
            if self.is_byzantine(p) {
                let proc = self.stepper.proc(self.firsts[p], self.firsts[p]);
                self.words[p] = bits.iter().map(|bit| (proc, *bit)).collect();
                continue;
            }
            if let Some(words) = of_free.as_ref().filter(|_| free) {
                self.words[p] = words.clone();
                continue;
            }
            let mut row = vec![0; self.stepper.width()];
            row[n] = self.round as u32;
            let mut words = vec![];
            for proc in &self.with_firsts(p, &inputs, &locals)? {
                self.poll()?;
                row[..n].fill(*proc);
                if self.fits_alone(&row, p)? {
                    words.extend(bits.iter().map(|bit| (*proc, *bit)));
                }
            }
            if free {
                of_free = Some(words.clone());
            }
            self.words[p] = words;
        }
        let free = (0..n).filter(|p| self.apart >> p & 1 == 0).count();
        let named =
            (0..n).filter(|p| self.apart >> p & 1 == 1).map(|p| self.words[p].len() as u128);
        let size = named
            .fold(multisets(of_free.map_or(1, |words| words.len()), free), u128::saturating_mul);
        if size > LIMIT {
            let what = format!("{} before round {} with n = {n}", self.a.name, self.round);
            return Err(CheckError::TooLarge {
                what,
                size: format!("{size} combinations of local states"),
                advice: "lower -n, --values or --phases".into(),
            });
        }
        Ok(())
    }

    /// These local states of a process, beside each of its first states: those that `init` gives of
    /// the inputs. Without inputs its first state is told apart elsewhere.
    fn with_firsts(
        &mut self,
        p: usize,
        inputs: &[Datum],
        locals: &[u32],
    ) -> Result<Vec<u32>, CheckError> {
        let mut firsts = vec![0; usize::from(inputs.is_empty())];
        for input in inputs {
            firsts.push(self.stepper.init(Pid::new(p), input).map_err(stuck("init"))?);
        }
        Ok(firsts
            .iter()
            .flat_map(|first| locals.iter().map(|now| (*first, *now)))
            .map(|(first, now)| self.stepper.proc(first, now))
            .collect())
    }

    fn poll(&self) -> Result<(), CheckError> {
        poll(self.a, self.stepper.set.n, self.stepper.signals)
    }

    fn is_byzantine(&self, p: usize) -> bool {
        self.stepper.set.fault.byzantine >> p & 1 == 1
    }

    fn parts(&self, spec: usize) -> std::ops::Range<usize> {
        0..self.judge.parts[spec].len()
    }

    fn fits_alone(&mut self, row: &[u32], p: usize) -> Result<bool, CheckError> {
        use crate::formula::Reads;
        for spec in self.now.clone() {
            for part in self.parts(spec) {
                let name = &self.a.specs[spec].name;
                let fits = match self.judge.parts[spec][part].reads {
                    Reads::One => self
                        .judge
                        .one(&mut self.stepper, spec, part, row, &self.firsts, p)
                        .map_err(stuck(name))?,
                    Reads::Two => self
                        .judge
                        .two(&mut self.stepper, spec, part, row, &self.firsts, p, p)
                        .map_err(stuck(name))?,
                    _ => true,
                };
                if !fits {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// Whether the process at `order[depth]` fits to those placed before it.
    fn fits(&mut self, row: &[u32], depth: usize) -> Result<bool, CheckError> {
        use crate::formula::Reads;
        let p = self.order[depth];
        if self.is_byzantine(p) {
            return Ok(true);
        }
        for at in 0..self.now.len() {
            let spec = self.now[at];
            for part in self.parts(spec) {
                let fits = match self.judge.parts[spec][part].reads {
                    Reads::Leader => self
                        .judge
                        .one(&mut self.stepper, spec, part, row, &self.firsts, p)
                        .map_err(stuck(&self.a.specs[spec].name))?,
                    Reads::Two => {
                        let them = self.stepper.set.fault.byzantine;
                        let byzantine = |q: &usize| them >> q & 1 == 1;
                        let mut all = true;
                        for q in self.order[..depth].iter().copied().filter(|q| !byzantine(q)) {
                            for (i, j) in [(p, q), (q, p)] {
                                all = all
                                    && self
                                        .judge
                                        .two(&mut self.stepper, spec, part, row, &self.firsts, i, j)
                                        .map_err(stuck(&self.a.specs[spec].name))?;
                            }
                        }
                        all
                    }
                    _ => true,
                };
                if !fits {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    fn place(&mut self, depth: usize, from: usize, row: &mut Vec<u32>) -> Result<(), CheckError> {
        self.poll()?;
        let Some(p) = self.order.get(depth).copied() else { return self.complete(row) };
        let free = self.apart >> p & 1 == 0;
        let follows = free && depth > 0 && self.apart >> self.order[depth - 1] & 1 == 0;
        let kernel = self.stepper.set.n + 1;
        for k in if follows { from } else { 0 }..self.words[p].len() {
            let (word, bit) = self.words[p][k];
            row[p] = word;
            row[kernel] = (row[kernel] & !(1 << p)) | bit << p;
            if self.fits(row, depth)? {
                self.place(depth + 1, k, row)?;
            }
        }
        row[kernel] &= !(1 << p);
        Ok(())
    }

    fn whole(&mut self, specs: &[usize], row: &[u32]) -> Result<bool, CheckError> {
        for spec in specs {
            let counts = self.judge.is_whole(*spec);
            if counts
                && !self
                    .judge
                    .spared(&mut self.stepper, *spec, row, &self.firsts)
                    .map_err(stuck(&self.a.specs[*spec].name))?
                && !self
                    .judge
                    .holds(&mut self.stepper, *spec, row, &self.firsts)
                    .map_err(stuck(&self.a.specs[*spec].name))?
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// A state all of whose processes fit: if the rest of the invariants holds too, it takes every
    /// step.
    fn complete(&mut self, row: &[u32]) -> Result<(), CheckError> {
        let now = self.now.clone();
        if !self.stepper.holds_valid_signatures(row) || !self.whole(&now, row)? {
            return Ok(());
        }
        self.figures.states += 1;
        for spec in self.properties.clone() {
            let name = self.a.specs[spec].name.clone();
            if !self
                .judge
                .holds(&mut self.stepper, spec, row, &self.firsts)
                .map_err(stuck(&name))?
            {
                let place = &self.a.rounds[self.round % self.a.rounds.len()].name;
                self.report(
                    row,
                    None,
                    name.clone(),
                    format!("the invariants before {place} do not imply `{name}`"),
                )?;
            }
        }
        let mut fresh: Vec<Vec<u32>> = vec![];
        let (good, check_steps) = (&self.good, !self.steps.is_empty() || !self.stages.is_empty());
        let result =
            self.stepper.successors(row, &self.firsts, &self.rule, &mut |aligned, canonical| {
                if check_steps || good.get(canonical).is_none() {
                    fresh.push(aligned.to_vec());
                }
            });
        match result {
            Ok(covered) => {
                self.figures.successors = self.figures.successors.saturating_add(covered.products);
                self.figures.assignments =
                    self.figures.assignments.saturating_add(covered.assignments);
            }
            Err(trouble) => {
                let StuckAt { process, why } = Halt::unless_stuck(trouble)
                    .map_err(|halt| too_large(self.a, self.stepper.set.n, halt))?;
                return self.report(
                    row,
                    None,
                    "stuck".into(),
                    format!("{process} has no next state: {why}"),
                );
            }
        }
        for new in fresh {
            self.poll()?;
            self.successor(row, &new)?;
        }
        Ok(())
    }

    fn successor(&mut self, row: &[u32], new: &[u32]) -> Result<(), CheckError> {
        for spec in self.steps.clone() {
            let name = self.a.specs[spec].name.clone();
            if !self
                .judge
                .step_holds(&mut self.stepper, spec, row, new, &self.firsts)
                .map_err(stuck(&name))?
            {
                self.report(
                    row,
                    Some(new),
                    name.clone(),
                    format!("`{name}` does not hold of the step"),
                )?;
            }
        }
        for k in 0..self.stages.len() {
            let (stage, specs) = self.stages[k].clone();
            for (number, spec) in specs.iter().enumerate() {
                let name = self.a.specs[*spec].name.clone();
                let before = number == 0 && self.all(&specs, row)?;
                if before && !self.all(&specs, new)? {
                    self.report(
                        row,
                        Some(new),
                        name.clone(),
                        format!("stage {stage} (`{name}`) is not stable"),
                    )?;
                }
            }
        }
        let mut canonical = new.to_vec();
        self.stepper.canonical(&mut canonical).map_err(stuck("coordinator"))?;
        if self.good.get(&canonical).is_some() {
            return Ok(());
        }
        let mut holds = true;
        for spec in self.next.clone() {
            let name = self.a.specs[spec].name.clone();
            if !self
                .judge
                .holds(&mut self.stepper, spec, &canonical, &self.firsts)
                .map_err(stuck(&name))?
            {
                holds = false;
                let rounds = &self.a.rounds;
                let (before, after) = (
                    &rounds[self.round % rounds.len()].name,
                    &rounds[(self.round + 1) % rounds.len()].name,
                );
                self.report(
                    row,
                    Some(new),
                    name.clone(),
                    format!(
                        "the invariants hold before {before}; `{name}` does not hold before \
                         {after}"
                    ),
                )?;
            }
        }
        if holds {
            self.good.insert(&canonical);
        }
        Ok(())
    }

    fn all(&mut self, specs: &[usize], row: &[u32]) -> Result<bool, CheckError> {
        for spec in specs {
            if !self
                .judge
                .holds(&mut self.stepper, *spec, row, &self.firsts)
                .map_err(stuck(&self.a.specs[*spec].name))?
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The first states satisfy the invariants due before the first round. Returns whether there is
    /// a first state.
    fn initial(&mut self, task: &Task) -> Result<bool, CheckError> {
        let mut has_inputs = false;
        let n = task.n;
        let bounds = Bounds { n, values: task.values, phases: task.phases, nat: n };
        let groups = &crate::roles::Groups::of(&task.parameters, bounds.n);
        for inputs in
            Inputs::new(&self.a.input, &bounds, groups, self.apart, task.fault.byzantine)?.iter()
        {
            self.poll()?;
            let mut row = vec![0; self.stepper.width()];
            row[n] = self.round as u32;
            row[n + 1] = if self.stepper.set.facts.uses_kernel { (1 << n) - 1 } else { 0 };
            let mut firsts = vec![];
            for (p, input) in Pid::all(n).zip(&inputs) {
                let local = self.stepper.init(p, input).map_err(stuck("init"))?;
                row[p.index()] = self.stepper.proc(local, local);
                firsts.push(local);
            }
            let kept = std::mem::replace(&mut self.firsts, firsts);
            self.judge.begin(self.stepper.set.facts, &self.firsts, task.fault.byzantine);
            let mut admitted = true;
            for spec in self.judge.due(0, |k| *k == SpecKind::Initial) {
                admitted = admitted && self.all(&[spec], &row)?;
            }
            for spec in self.now.clone() {
                let name = self.a.specs[spec].name.clone();
                if admitted && !self.all(&[spec], &row)? {
                    self.report(
                        &row,
                        None,
                        name.clone(),
                        format!("`{name}` does not hold at the start"),
                    )?;
                }
            }
            has_inputs |= admitted;
            self.firsts = kept;
            self.judge.begin(self.stepper.set.facts, &self.firsts, task.fault.byzantine);
        }
        Ok(has_inputs)
    }

    fn report(
        &mut self,
        row: &[u32],
        new: Option<&[u32]>,
        property: String,
        explanation: String,
    ) -> Result<(), CheckError> {
        if self.violations.iter().any(|v| v.explanation == explanation) {
            return Ok(());
        }
        let system = self.stepper.system(row, &self.firsts);
        let mut run = Counterexample::new(vec![], system);
        if let Some(new) = new {
            let found = self
                .stepper
                .concrete(row, &self.firsts, &self.rule, new, true, false)
                .map_err(stuck("a step"))?;
            found.into_iter().for_each(|concrete| run.push(concrete.round));
        }
        self.violations.push(Violation::new(property, ViolationKind::Induction, explanation, run));
        Ok(())
    }
}
