//! Breadth-first search on diagrams: judges a layer, and computes the next one.
//!
//! Its result has rows only for shortest runs to what it has found, and a [`Summary`] of the rest.
//! A step that is stopped leaves the search as it was before, so that it can continue later.

use super::claims::{Claims, Layer};
use super::delegate::{Delegate, Subject};
use super::effort::{self, Effort, Stop};
use super::image::{predecessor, successors};
use super::moves::{Moves, Tools, VIOLATES};
use super::ranks::Ranks;
use super::set::{Diagram, Keep};
use super::steps::{Steps, real_step};
use crate::explore::{Broken, Explored, Found, Halt, Reach, Summary};
use crate::joint::{Numbered, Trouble};
use crate::judge::Judge;
use crate::step::{STUCK, Stepper};
use heardof_core::Datum;
use heardof_core::ir::adversary::Extension;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// For each process, so many layers add a row with one of its restarts to the sample.
const SAMPLED_RESTARTS: usize = 3;

/// What is to be explored.
#[derive(Clone, Copy)]
pub(crate) struct Task<'a> {
    /// One for each round of the phase.
    pub rules: &'a [Numbered],
    /// They satisfy `#[initial]`.
    pub inputs: &'a [Datum],
    pub reach: Reach<'a>,
}

/// A shortest run to something that the search looks for.
struct Finding {
    what: Sought,
    /// From the first row on.
    path: Vec<Vec<u32>>,
    /// For a property of steps: the row after the last one.
    step_to: Option<Vec<u32>>,
}

#[derive(PartialEq)]
enum Sought {
    Violation(Broken),
    /// A state that satisfies this `#[sometimes]` function.
    Example(usize),
}

/// Properties, invariants and lemmas that are judged apart from the images. Their work has its own
/// account, so the search takes the same course if another thread does it.
#[derive(Default)]
struct Judging<'a> {
    delegate: Option<&'a mut Delegate>,
    /// By number of layers: the claims that are done with the last one.
    done: BTreeSet<(usize, usize)>,
    spent: u64,
}

impl Judging<'_> {
    fn run<T>(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        judge: impl FnOnce(&mut Tools<'_, '_, '_>) -> T,
    ) -> T {
        let own = tools.effort.for_claims(self.spent);
        let of_images = std::mem::replace(&mut tools.effort, own);
        let result = judge(tools);
        self.spent = std::mem::replace(&mut tools.effort, of_images).spent();
        result
    }
}

/// A search that has begun.
pub(crate) struct Layers<'a> {
    task: Task<'a>,
    start: Vec<u32>,
    firsts: Vec<u32>,
    layers: Vec<Arc<Layer>>,
    /// The number of states of each layer.
    counts: Vec<u128>,
    /// By round, if rounds recur: the states of all layers.
    seen: BTreeMap<usize, Diagram>,
    /// If rounds do not recur, but phases are stored by rank.
    ranks: Option<Ranks>,
    /// How many layers have been expanded.
    expanded: usize,
    claims: Claims,
    judging: Judging<'a>,
    findings: Vec<Finding>,
    examined: BTreeSet<usize>,
    /// Rows that show what the runs contain.
    sample: Vec<Vec<u32>>,
    /// For each process: in how many layers its restart changes more than ghost fields.
    restarts: Vec<usize>,
    has_old_messages: bool,
    spent: u64,
}

/// The states of each layer, without a look at the specification; `None` if rows are needed, or a
/// step is stuck.
pub(crate) fn states_by_layer(
    stepper: &mut Stepper<'_>,
    judge: &mut Judge<'_>,
    rules: &[Numbered],
    inputs: &[Datum],
    reach: Reach<'_>,
) -> Option<Vec<Vec<Vec<u32>>>> {
    let mut search = Layers::new(stepper, Task { rules, inputs, reach }, None).ok()?;
    judge.begin(stepper.set.facts, &search.firsts, 0);
    search.finish(stepper, judge, &|_| u64::MAX).ok().filter(|_| !search.is_stuck())?;

    let rows = |layer: &Arc<Layer>| {
        let mut rows = vec![];
        let keep = &mut |row: &[u32]| {
            rows.push(row.to_vec());
            Ok(false)
        };
        layer.set.any(&mut vec![0; stepper.set.n], keep).ok().map(|_| rows)
    };
    search.layers.iter().map(rows).collect()
}

impl<'a> Layers<'a> {
    pub(crate) fn new(
        stepper: &mut Stepper<'_>,
        task: Task<'a>,
        delegate: Option<&'a mut Delegate>,
    ) -> Result<Layers<'a>, Halt> {
        let (start, firsts) =
            stepper.start(task.inputs).map_err(|why| Halt::Function("init", why))?;
        Ok(Layers {
            task,
            sample: vec![start.clone()],
            start,
            firsts,
            layers: vec![],
            counts: vec![],
            seen: BTreeMap::new(),
            ranks: Ranks::new(stepper),
            expanded: 0,
            claims: Claims::default(),
            judging: Judging { delegate, ..Judging::default() },
            findings: vec![],
            examined: BTreeSet::new(),
            restarts: vec![0; stepper.set.n],
            has_old_messages: false,
            spent: 0,
        })
    }

    /// Continues to the end. `allowance` is the work that it may have done when it has expanded
    /// layers with so many states. The judge has begun with these first states.
    pub(crate) fn finish(
        &mut self,
        stepper: &mut Stepper<'_>,
        judge: &mut Judge<'_>,
        allowance: &dyn Fn(&[u128]) -> u64,
    ) -> Result<Explored, Stop> {
        let effort = Effort::new(stepper.signals, self.task.reach, self.spent);
        let firsts = self.firsts.clone();
        let mut tools = Tools { stepper, judge, effort, firsts, start: self.start.clone() };

        let result = self.search(&mut tools, allowance);
        self.spent = tools.effort.spent();
        result?;

        // After a signal, steps are cut short.
        Halt::poll(stepper).map_err(Stop::Halt)?;
        self.result(stepper)
    }

    /// Adds the states of all layers to `all`.
    pub(crate) fn list(&self, stepper: &mut Stepper<'_>, all: &mut Explored) -> Result<(), Halt> {
        let count = self.counts.iter().copied().fold(0, u128::saturating_add);
        if count > self.task.reach.states.into() {
            return Err(Halt::States(self.task.reach.states));
        }

        let (mut row, mut canonical) = (self.start.clone(), self.start.clone());
        for layer in &self.layers {
            row[stepper.set.n] = layer.round as u32;
            let add = &mut |row: &[u32]| {
                Halt::poll(stepper).map_err(Stop::Halt)?;
                canonical.copy_from_slice(row);
                let result = stepper.canonical(&mut canonical);
                result.map_err(|why| Stop::Halt(Halt::Function("coordinator", why)))?;
                all.states.insert(&canonical);
                Ok(false)
            };
            if let Err(Stop::Halt(halt)) = layer.set.any(&mut row, add) {
                return Err(halt);
            }
        }
        all.expanded = all.states.len();
        Ok(())
    }

    fn search(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        allowance: &dyn Fn(&[u128]) -> u64,
    ) -> Result<(), Stop> {
        if self.layers.is_empty() {
            let n = tools.stepper.set.n;
            let set = Diagram::of_rows(&self.start[..n], n, &mut tools.effort)?;
            self.add_layer(tools, set, tools.stepper.round(&self.start))?;
        }

        while self.expanded < self.layers.len() {
            tools.effort.allow(allowance(&self.counts));
            self.judge_states(tools)?;

            let round = self.last().round;
            let goes_on = self.task.reach.goes_on(tools.stepper, round, self.expanded as u32);
            if !goes_on || self.is_cut_short() {
                break;
            }

            let Some(next) = self.expand(tools)? else { break };
            self.add_layer(tools, next, tools.stepper.next_round(round))?;
            self.expanded += 1;
        }
        Ok(())
    }

    fn last(&self) -> &Layer {
        self.layers.last().expect("the first layer has been added")
    }

    fn has_found(&self, what: &Sought) -> bool {
        self.findings.iter().any(|finding| finding.what == *what)
    }

    /// Whether the function `spec` has still to be judged on the last layer.
    fn is_open(&self, spec: usize, what: &Sought) -> bool {
        let is_done = self.judging.done.contains(&(self.layers.len(), spec));
        !is_done && !self.has_found(what) && !self.is_cut_short()
    }

    fn is_stuck(&self) -> bool {
        self.findings.iter().any(|it| matches!(it.what, Sought::Violation(Broken::Stuck(..))))
    }

    fn is_cut_short(&self) -> bool {
        let is_violation = |finding: &Finding| matches!(finding.what, Sought::Violation(_));
        self.task.reach.hurry && self.findings.iter().any(is_violation)
    }

    /// Adds the new ones of these states, if there are some.
    fn add_layer(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        mut set: Diagram,
        round: usize,
    ) -> Result<(), Stop> {
        let effort = &mut tools.effort;
        let stored = self.layers.iter().map(|layer| &layer.set).chain(self.seen.values());
        effort.hold(stored.map(Diagram::size).chain(self.ranks.iter().map(Ranks::size)).sum())?;

        if !tools.stepper.set.facts.uses_round {
            let none = Diagram::of_rows(&[], 1, effort)?;
            let seen = self.seen.get(&round).unwrap_or(&none);
            set = set.select(Keep::Others, seen, &|_, word| word, effort)?;
            self.seen.insert(round, seen.union(&set, effort)?);
        } else if let Some(ranks) = &mut self.ranks
            && round.is_multiple_of(tools.stepper.rounds)
        {
            set = ranks.reduced(tools, set, round / tools.stepper.rounds)?;
        }

        if !set.is_empty() {
            self.counts.push(set.count());
            self.layers.push(Arc::new(Layer { words: set.words(), set, round }));
        }
        Ok(())
    }

    /// Looks for the violations and examples that no earlier layer has.
    fn judge_states(&mut self, tools: &mut Tools<'_, '_, '_>) -> Result<(), Stop> {
        let reach = self.task.reach;
        let rounds = tools.stepper.rounds;
        let k = self.last().round % rounds;
        let due = tools.judge.due(k, |kind| reach.wants(kind));
        let due_before = tools.judge.due((k + rounds - 1) % rounds, |kind| reach.wants(kind));
        self.examined.extend(&due);

        let claims = due.into_iter().map(|spec| (spec, Sought::Violation(Broken::Spec(spec))));
        let examples = tools.stepper.set.machine.algorithm().sometimes();
        for (spec, what) in claims.chain(examples.map(|(spec, _)| (spec, Sought::Example(spec)))) {
            let is_example = what == Sought::Example(spec);
            let was_judged = self.layers.len() > 1 && (is_example || due_before.contains(&spec));
            let is_settled = was_judged && !tools.judge.may_change_before(tools.stepper, spec, k);
            if is_settled || !self.is_open(spec, &what) {
                continue;
            }

            let layer = &self.layers[self.layers.len() - 1];
            let found = match &mut self.judging.delegate {
                _ if is_example => self.claims.example(tools, layer, spec)?,
                Some(other) => {
                    other.submit(tools, spec, Subject::States(layer.clone())).map(|()| None)?
                }
                None => {
                    self.judging.run(tools, |tools| self.claims.violation(tools, layer, spec))?
                }
            };
            if let Some(row) = found {
                let path = self.path_to(tools, row, None)?;
                self.findings.push(Finding { what, path, step_to: None });
            }
            self.judging.done.insert((self.layers.len(), spec));
        }
        Ok(())
    }

    /// The successors of the last layer; `None` if a violation by a step ends the search.
    fn expand(&mut self, tools: &mut Tools<'_, '_, '_>) -> Result<Option<Diagram>, Stop> {
        let round = self.last().round;
        let k = round % tools.stepper.rounds;
        let due = tools.judge.step_properties(k, !self.task.reach.goals_only);
        self.examined.extend(&due);
        let (due, relating): (Vec<_>, Vec<_>) =
            due.into_iter().partition(|spec| tools.judge.steps(vec![*spec]).are_local);

        // A mark does not say which property fails, so each finding needs another image.
        while !self.is_cut_short() {
            let is_open = |spec: &usize| !self.has_found(&Sought::Violation(Broken::Spec(*spec)));
            let open = Vec::from_iter(due.iter().copied().filter(is_open));
            let rule = &self.task.rules[k];
            let mut moves =
                Moves::new(tools.stepper, rule, round, &self.last().words, open.clone());
            let all = successors(tools, &mut moves, &self.last().set)?;

            if moves.has_marks()
                && !self.is_stuck()
                && let Some(target) = with_word(&all, &|word| word == STUCK)
            {
                let words = predecessor(tools, &mut moves, &self.last().set, &target)?;
                self.record_stuck(tools, tools.row(&words, round))?;
            }

            let whole = all.map(&|_, word| (word != STUCK).then_some(word), &mut tools.effort)?;
            let next = self.claims.admitted(tools, whole, tools.stepper.next_round(round))?;
            let marked = moves.has_marks().then(|| with_word(&next, &|word| word & VIOLATES != 0));
            let Some(target) = marked.flatten() else {
                self.judge_steps(tools, &mut moves, relating)?;
                self.sample_events(tools, &moves);
                return Ok(Some(next).filter(|_| !self.is_cut_short()));
            };

            let words = predecessor(tools, &mut moves, &self.last().set, &target)?;
            let target = Vec::from_iter(target.iter().map(|word| word & !VIOLATES));
            let new = tools.row(&target, tools.stepper.next_round(round));
            self.record_step(tools, &open, tools.row(&words, round), new)?;
        }
        Ok(None)
    }

    /// Looks for violations of `specs`, which relate the steps of several processes.
    fn judge_steps(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        moves: &mut Moves<'_>,
        specs: Vec<usize>,
    ) -> Result<(), Stop> {
        let Tools { stepper, judge, .. } = tools;
        let k = self.last().round % stepper.rounds;
        let before = (k + stepper.rounds - 1) % stepper.rounds;
        let mut judged = judge.step_properties(before, !self.task.reach.goals_only);
        judged.retain(|_| self.layers.len() > 1);

        for spec in judge.steps_after(stepper, k, &judge.steps(judged), &judge.steps(specs)).specs {
            if !self.is_open(spec, &Sought::Violation(Broken::Spec(spec))) {
                continue;
            }

            let steps = Steps::of(tools, moves, self.last(), spec)?;
            let failing = match &mut self.judging.delegate {
                Some(other) => other.submit(tools, spec, Subject::Steps(steps)).map(|()| None)?,
                None => self.judging.run(tools, |tools| steps.failing_classes(tools, spec))?,
            };
            if let Some(failing) = failing {
                let [old, new] = real_step(tools, moves, self.last(), (spec, &failing))?;
                self.record_step(tools, &[spec], old, new)?;
            }
            self.judging.done.insert((self.layers.len(), spec));
        }
        Ok(())
    }

    /// Records a row of the last layer in which a step is stuck, if the stepper confirms that. It
    /// does not run what the limits of the adversary exclude in advance.
    fn record_stuck(&mut self, tools: &mut Tools<'_, '_, '_>, row: Vec<u32>) -> Result<(), Stop> {
        let rule = &self.task.rules[self.last().round % tools.stepper.rounds];
        let result = tools.stepper.successors(&row, &tools.firsts, rule, &mut |_, _| {});
        let Err(Trouble::Stuck(at)) = result else { return Err(Stop::NeedsRows) };

        let what = Sought::Violation(Broken::Stuck(at.process, at.why));
        let path = self.path_to(tools, row, None)?;
        self.findings.push(Finding { what, path, step_to: None });
        Ok(())
    }

    /// Records those of `specs` that a step from the last layer violates. There must be one.
    fn record_step(
        &mut self,
        tools: &mut Tools<'_, '_, '_>,
        specs: &[usize],
        old: Vec<u32>,
        new: Vec<u32>,
    ) -> Result<(), Stop> {
        let mut path = self.path_to(tools, old.clone(), Some(new.clone()))?;
        let step_to = path.pop();
        let known = self.findings.len();
        for spec in specs.iter().copied() {
            let rows = (&old[..], Some(&new[..]));
            let holds = tools.judge.claim_holds(tools.stepper, spec, rows, &tools.firsts);
            if !holds.map_err(|_| Stop::NeedsRows)? {
                let what = Sought::Violation(Broken::Spec(spec));
                self.findings.push(Finding { what, path: path.clone(), step_to: step_to.clone() });
            }
        }
        if self.findings.len() == known { Err(Stop::NeedsRows) } else { Ok(()) }
    }

    /// The rows of a run through all layers to `row`, and on to its successor `next`. They have the real
    /// phases.
    fn path_to(
        &self,
        tools: &mut Tools<'_, '_, '_>,
        mut row: Vec<u32>,
        next: Option<Vec<u32>>,
    ) -> Result<Vec<Vec<u32>>, Stop> {
        let (n, rounds) = (tools.stepper.set.n, tools.stepper.rounds);
        let mut path = Vec::from_iter(next);
        let mut renamings = Vec::from_iter(path.iter().map(|_| None));

        for Layer { set, round, words } in self.layers.iter().rev().skip(1).map(Arc::as_ref) {
            let ranks = self.ranks.as_ref().filter(|_| (round + 1).is_multiple_of(rounds));
            let undone = ranks.map(|ranks| ranks.undo(&mut row[..n], (round + 1) / rounds));
            renamings.push(undone.transpose()?.flatten());

            let rule = &self.task.rules[round % rounds];
            let mut moves = Moves::new(tools.stepper, rule, *round, words, vec![]);
            let words = predecessor(tools, &mut moves, set, &row[..n])?;
            path.push(std::mem::replace(&mut row, tools.row(&words, *round)));
        }
        path.push(row);
        renamings.push(None);

        path.reverse();
        if let Some(ranks) = &self.ranks {
            ranks.restore(tools.stepper, path.iter_mut().zip(renamings.into_iter().rev()));
        }
        Ok(path)
    }

    /// Notes the restarts and old messages of the last layer, and keeps rows that have some.
    fn sample_events(&mut self, tools: &Tools<'_, '_, '_>, moves: &Moves<'_>) {
        let stepper = &*tools.stepper;
        let Some(extension) = Extension::of(stepper.set.machine.algorithm()) else { return };
        let Layer { set, round, words } = &*self.layers[self.layers.len() - 1];

        let mut wanted = vec![];
        for (p, layers) in self.restarts.iter_mut().enumerate() {
            let restart = moves.restarts().find(|(q, _)| *q == p);
            *layers += usize::from(restart.is_some());
            wanted.extend(restart.filter(|_| *layers <= SAMPLED_RESTARTS));
        }

        if !self.has_old_messages {
            let has_sent = |(_, word): &(usize, u32)| {
                let state = stepper.locals.value(stepper.now(*word));
                !extension.sent(round % stepper.rounds, state).is_empty()
            };
            let all =
                words.iter().enumerate().flat_map(|(p, own)| own.iter().map(move |w| (p, *w)));
            let sender = all.into_iter().find(has_sent);
            self.has_old_messages = sender.is_some();
            wanted.extend(sender);
        }

        let with = |(p, word): (usize, u32)| set.find(&|q, other| q != p || other == word);
        self.sample.extend(wanted.into_iter().filter_map(with).map(|it| tools.row(&it, *round)));
    }

    fn result(&self, stepper: &mut Stepper<'_>) -> Result<Explored, Stop> {
        let mut explored = self.runs(stepper)?;
        explored.depth = self.layers.len() - 1;
        explored.generated =
            self.spent / effort::SUCCESSOR + self.judging.spent / effort::SUCCESSOR;
        explored.examined.clone_from(&self.examined);

        // A dead end would have needed rows.
        let expanded = self.layers[..self.expanded].iter();
        explored.due =
            expanded.clone().fold(0, |due, layer| due | 1 << (layer.round % stepper.rounds));
        explored.admitted = explored.due;

        let mut sample = self.without_states(stepper);
        self.sample
            .iter()
            .filter(|_| self.expanded > 0)
            .for_each(|row| _ = sample.states.insert(row));
        sample.expanded = sample.states.len();

        let restarting = self.restarts.iter().enumerate().filter(|(_, layers)| **layers > 0);
        explored.summary = Some(Box::new(Summary {
            states: self.counts.iter().copied().fold(0, u128::saturating_add),
            is_closed: self.expanded == self.layers.len(),
            sample,
            restarting: restarting.map(|(p, _)| 1 << p).sum(),
            words: Vec::from_iter(expanded.map(|layer| (layer.round, layer.words.clone()))),
            has_old_messages: self.has_old_messages,
        }));
        Ok(explored)
    }

    fn without_states(&self, stepper: &Stepper<'_>) -> Explored {
        Explored { firsts: self.firsts.clone(), ..Explored::new(self.task.inputs, stepper.width()) }
    }

    /// An exploration of only the runs of the findings, in breadth-first order.
    fn runs(&self, stepper: &mut Stepper<'_>) -> Result<Explored, Stop> {
        let mut explored = self.without_states(stepper);
        let mut add = |row: &[u32], parent: usize| {
            let mut row = row.to_vec();
            stepper.canonical(&mut row).map_err(|_| Stop::NeedsRows)?;
            let (state, is_new) = explored.states.insert(&row);
            explored.parents.extend(is_new.then_some(parent as u32));
            Ok::<_, Stop>(state)
        };

        let mut ends = vec![add(&self.start, 0)?; self.findings.len()];
        for depth in 1..self.layers.len() {
            for (finding, end) in self.findings.iter().zip(&mut ends) {
                if let Some(row) = finding.path.get(depth) {
                    *end = add(row, *end)?;
                }
            }
        }

        for (Finding { what, step_to, .. }, state) in self.findings.iter().zip(ends) {
            if let Sought::Violation(what) = what {
                explored.found.push(Found { what: what.clone(), state, step_to: step_to.clone() });
            }
        }
        Ok(explored)
    }
}

/// A row of `set` in which some word passes the test.
fn with_word(set: &Diagram, test: &dyn Fn(u32) -> bool) -> Option<Vec<u32>> {
    let p = set.words().iter().position(|words| words.iter().copied().any(test))?;
    set.find(&|q, word| q != p || test(word))
}
