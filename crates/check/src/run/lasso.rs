//! The whole loop of a run that never terminates. `live` decides that there is such a run; this
//! module finds one to show.
//!
//! A node of the search is an explored state together with the stage whose good phase is next. The
//! search prefers a loop of good phases only. If there is none, it admits arbitrary phases between
//! them.
//!
//! Example: a process decides in the second of two consecutive good phases. Good phases alone have
//! no loop, so the loop is one good phase and one arbitrary phase.

use crate::explore::{Explored, Halt};
use crate::hash::FastMap;
use crate::live::Phases;
use crate::live::cycle::components;
use crate::step::{Stepper, distinct};
use heardof_core::machine::Subject;
use std::collections::VecDeque;

/// A run into a loop, after the explored path to `start`.
pub(super) struct Lasso {
    pub(super) start: usize,
    pub(super) stem: Vec<Step>,
    /// It ends in the state in which it begins.
    pub(super) cycle: Vec<Step>,
}

/// A round.
pub(super) struct Step {
    /// The explored state after it.
    pub(super) state: usize,
    /// The stage whose good phase it belongs to.
    pub(super) stage: Option<usize>,
}

/// What happens in the loop.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Schedule {
    /// One good phase of each stage leads to the loop, which has only good phases of the last
    /// stage.
    Consecutive,
    /// The loop has a good phase of each stage, and arbitrary phases between them.
    Recurring,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Node {
    state: usize,
    /// The stage of the current or next good phase.
    stage: usize,
    /// Whether the current phase is good; `None` at a phase boundary.
    is_good: Option<bool>,
}

/// The nodes in breadth-first order.
#[derive(Default)]
struct Graph {
    nodes: Vec<Node>,
    numbers: FastMap<Node, usize>,
    /// For each node its successors, and the stage of the round that leads to each.
    edges: Vec<Vec<(usize, Option<usize>)>>,
    /// For each node the edge by which it was first reached.
    parents: Vec<Option<(usize, Option<usize>)>>,
}

/// A run with infinitely many good phases in whose loop `termination` holds at no phase boundary.
pub(super) fn lasso(
    stepper: &mut Stepper<'_>,
    phases: &Phases,
    explored: &Explored,
    termination: usize,
) -> Result<Option<Lasso>, Halt> {
    let Some(last) = phases.good.len().checked_sub(1) else { return Ok(None) };
    let mut is_open = vec![];
    for row in (0..explored.states.len()).map(|state| explored.states.row(state)) {
        Halt::poll(stepper)?;
        let has_terminated = || {
            stepper
                .set
                .machine
                .holds(termination, Subject::State(&stepper.system(row, &explored.firsts)))
        };
        is_open.push(
            stepper.round(row).is_multiple_of(stepper.rounds)
                && !has_terminated().map_err(|why| Halt::Spec(termination, why))?,
        );
    }
    for schedule in [Schedule::Consecutive, Schedule::Recurring] {
        if let Some(lasso) = Graph::of(stepper, phases, explored, &is_open, schedule)?.lasso(last) {
            return Ok(Some(lasso));
        }
    }
    Ok(None)
}

impl Graph {
    /// `is_open` tells for each state whether it is at a phase boundary and has not terminated.
    fn of(
        stepper: &mut Stepper<'_>,
        phases: &Phases,
        explored: &Explored,
        is_open: &[bool],
        schedule: Schedule,
    ) -> Result<Graph, Halt> {
        let (mut graph, stages) = (Graph::default(), phases.good.len());
        for state in (0..is_open.len()).filter(|state| is_open[*state]) {
            graph.number(Node { state, stage: 0, is_good: None }, None);
        }
        while let Some(node) = graph.nodes.get(graph.edges.len()).copied() {
            let (from, row, mut edges) =
                (graph.edges.len(), explored.states.row(node.state), vec![]);
            let k = stepper.round(row) % stepper.rounds;
            let is_allowed = |is_good: &bool| {
                node.is_good
                    .map_or(*is_good || schedule == Schedule::Recurring, |known| known == *is_good)
            };
            for is_good in [true, false].into_iter().filter(is_allowed) {
                let (rules, mut states) = (phases.rules(is_good.then_some(node.stage)), vec![]);
                let result =
                    stepper.successors(row, &explored.firsts, &rules[k], &mut |_, next| {
                        states.extend(explored.states.get(next))
                    });
                Halt::poll(stepper)?;
                result.err().map(Halt::unless_stuck).transpose()?;
                let next_stage = match (is_good, schedule) {
                    (false, _) => node.stage,
                    (true, Schedule::Consecutive) => (node.stage + 1).min(stages - 1),
                    (true, Schedule::Recurring) => (node.stage + 1) % stages,
                };
                let stage = is_good.then_some(node.stage);
                for state in distinct(states) {
                    let next = match k + 1 == stepper.rounds {
                        false => Node { state, stage: node.stage, is_good: Some(is_good) },
                        true if is_open[state] => Node { state, stage: next_stage, is_good: None },
                        true => continue,
                    };
                    edges.push((graph.number(next, Some((from, stage))), stage));
                }
            }
            graph.edges.push(edges);
        }
        Ok(graph)
    }

    fn number(&mut self, node: Node, parent: Option<(usize, Option<usize>)>) -> usize {
        *self.numbers.entry(node).or_insert_with(|| {
            self.nodes.push(node);
            self.parents.push(parent);
            self.nodes.len() - 1
        })
    }

    /// The shortest loop from the first node at which a good phase of stage `last` begins a loop.
    fn lasso(&self, last: usize) -> Option<Lasso> {
        let component = components(
            &self.edges.iter().map(|edges| edges.iter().map(|(to, _)| *to).collect()).collect(),
        );
        let good = |from: usize| {
            self.edges[from].iter().filter(|(_, stage)| *stage == Some(last)).map(|(to, _)| *to)
        };
        let begins_loop = |from: &usize| {
            self.nodes[*from].is_good.is_none()
                && good(*from).any(|to| component[to] == component[*from])
        };
        let entry = (0..self.nodes.len()).find(begins_loop)?;
        let (mut parents, mut queue) =
            (vec![None; self.nodes.len()], good(entry).collect::<VecDeque<_>>());
        queue.iter().for_each(|to| parents[*to] = Some((entry, Some(last))));
        while parents[entry].is_none() {
            let from = queue.pop_front()?;
            for (to, stage) in self.edges[from].iter().copied() {
                if parents[to].is_none() {
                    parents[to] = Some((from, stage));
                    queue.push_back(to);
                }
            }
        }
        let (start, stem) = self.path(&self.parents, entry, None);
        Some(Lasso {
            start: self.nodes[start].state,
            stem,
            cycle: self.path(&parents, entry, Some(entry)).1,
        })
    }

    /// Follows `parents` back from `end`, to `start` or to a node without a parent. Returns that
    /// node and the steps from it.
    fn path(
        &self,
        parents: &[Option<(usize, Option<usize>)>],
        end: usize,
        start: Option<usize>,
    ) -> (usize, Vec<Step>) {
        let (mut node, mut steps) = (end, vec![]);
        while let Some((from, stage)) = parents[node] {
            steps.push(Step { state: self.nodes[node].state, stage });
            node = from;
            if start == Some(node) {
                break;
            }
        }
        steps.reverse();
        (node, steps)
    }
}
