//! The settled phases between the states in which a goal does not hold.
//!
//! A strongly connected component in which every event can happen has a fair loop. A state whose
//! successors were not explored has no edges, so a cut run is never part of a loop.
//!
//! Example: a client that waits, and repeats its request only if its coin is true, has a loop in
//! which the coin is false. The event of that coin leaves the component, so the loop is not fair.

use super::system::{Goal, Kind, Path, State, System};
use crate::explore::Halt;
use crate::hash::FastMap;
use crate::live::cycle::components;
use crate::requirement::Reason;
use crate::step::distinct;
use crate::work;
use heardof_core::typed::Effects;
use std::collections::{BTreeSet, VecDeque};

/// Where the states do not close, fairness counts as satisfiable if a run has every event so often.
const WITNESS_LAPS: usize = 8;

/// The search for that run keeps so many states, and waits so many phases for an event.
const WITNESS_WIDTH: usize = 64;

/// A run that ends in a fair loop.
pub(super) struct Lasso {
    /// The state in which the run settles. Arbitrary phases reach it.
    pub(super) start: State,
    pub(super) stem: Path,
    pub(super) lap: Path,
    /// The lap ends with larger numbers than it began with.
    pub(super) grows: bool,
}

struct Node {
    state: State,
    /// The fewest settled phases before it.
    distance: usize,
    origin: Origin,
    /// Its successors in the region, and the events that can happen on the way. `None`: it is cut.
    edges: Option<Vec<(usize, u64)>>,
    /// If some settled phase leads to the goal: the events that can happen on the way.
    exits: Option<u64>,
}

#[derive(Clone, Copy)]
enum Origin {
    Reached(State),
    After(usize),
}

/// A step of a path, and how many events have happened in their cyclic order up to it.
#[derive(Clone, Copy)]
pub(super) struct Stride {
    pub(super) node: usize,
    pub(super) kind: Kind,
    pub(super) events: usize,
    previous: Option<usize>,
}

pub(super) struct Region<'g> {
    /// `None`: the region has all states.
    goal: Option<&'g Goal>,
    events: usize,
    /// In breadth-first order.
    nodes: Vec<Node>,
    numbers: FastMap<State, usize>,
    expanded: usize,
    /// For each node. An edge never leads to a smaller one.
    component: Vec<usize>,
}

impl<'g> Region<'g> {
    /// The states that `system` has reached, without their edges.
    pub(super) fn new(system: &mut System<'_>, goal: Option<&'g Goal>) -> Result<Self, Halt> {
        let (nodes, numbers, component) = Default::default();
        let events = system.events.len();
        let mut region = Region { goal, events, nodes, numbers, expanded: 0, component };
        for k in 0..system.reached().len() {
            let reached = system.reached()[k];
            let state = system.settling(reached);
            region.number(system, state, 0, Origin::Reached(reached))?;
        }
        Ok(region)
    }

    /// Adds the states that up to `horizon` settled phases lead to.
    pub(super) fn extend(&mut self, system: &mut System<'_>, horizon: usize) -> Result<(), Halt> {
        while let Some(node) = self.nodes.get(self.expanded).filter(|it| it.distance < horizon) {
            let (from, distance, mut edges) = (self.expanded, node.distance + 1, vec![]);
            for (state, events) in system.edges(node.state)?.iter() {
                match self.number(system, *state, distance, Origin::After(from))? {
                    Some(to) => edges.push((to, *events)),
                    None => *self.nodes[from].exits.get_or_insert(0) |= events,
                }
            }
            self.nodes[from].edges = Some(edges);
            self.expanded += 1;
            Halt::poll(&system.stepper)?;
        }

        let targets = |node| self.edges(node).iter().map(|(to, _)| *to).collect();
        self.component = components(&(0..self.nodes.len()).map(targets).collect());
        Ok(())
    }

    pub(super) fn is_cut(&self) -> bool {
        self.expanded < self.nodes.len()
    }

    pub(super) fn state(&self, node: usize) -> State {
        self.nodes[node].state
    }

    /// The fair loop through the first node that has one.
    pub(super) fn fair_loop(&self, system: &System<'_>) -> Option<Lasso> {
        let mut inside = vec![0u64; self.nodes.len()];
        for from in 0..self.nodes.len() {
            self.inner_edges(from).for_each(|(_, events)| inside[self.component[from]] |= events);
        }
        let is_fair =
            |node: &usize| inside[self.component[*node]].count_ones() as usize == self.events;
        let first = (0..self.nodes.len()).find(is_fair)?;

        let (mut at, mut lap) = (first, vec![]);
        // What every phase satisfies needs no phase of its own.
        let is_needed = |event: &usize| !system.events[*event].is_certain();
        let needed = Vec::from_iter((0..self.events).filter(is_needed));
        for event in if needed.is_empty() { vec![0] } else { needed } {
            let kind = Kind::Event(event);
            // Returning early keeps the loop short.
            let happens = |(_, events): &(usize, u64)| events >> event & 1 == 1;
            let after = |node| {
                let targets = self.inner_edges(node).filter(happens).map(|(to, _)| to);
                targets.min_by_key(|to| *to != first)
            };
            at = self.walk(at, &|node| after(node).is_some(), &mut lap);
            at = after(at).expect("the walk ends before the event");
            lap.push((kind, self.state(at)));
        }
        self.walk(at, &|node| node == first, &mut lap);
        Some(self.lasso(first, lap, false))
    }

    /// The shortest run to `node`, followed by `lap`.
    pub(super) fn lasso(&self, mut node: usize, lap: Path, grows: bool) -> Lasso {
        let mut stem = vec![];
        loop {
            match self.nodes[node].origin {
                Origin::Reached(start) => {
                    stem.reverse();
                    return Lasso { start, stem, lap, grows };
                }
                Origin::After(previous) => {
                    stem.push((Kind::Settled, self.state(node)));
                    node = previous;
                }
            }
        }
    }

    /// Whether the cut runs stay without the goal only because they are unfair: each event is within
    /// their reach, but they see no more events on their way to the last half of the `horizon` than
    /// to the quarter before it.
    pub(super) fn is_cut_unfair(&self, system: &System<'_>, horizon: usize) -> Result<bool, Halt> {
        if !self.offers_all_events(horizon / 2) {
            return Ok(false);
        }

        let (strides, best) = self.fairest(system, self.events)?;
        let most = |distances: std::ops::Range<usize>| {
            let within = best
                .iter()
                .zip(&self.nodes)
                .filter(|(_, it)| distances.contains(&(it.distance.wrapping_sub(1))));
            within.map(|(stride, _)| strides[*stride].events).max()
        };
        Ok(most(horizon / 2..horizon) <= most(horizon / 4..horizon / 2))
    }

    /// Whether every event can still happen after each node up to this distance from which a run is
    /// cut. Otherwise that run may be waiting for an event that comes later.
    fn offers_all_events(&self, distance: usize) -> bool {
        let mut ahead = vec![(false, 0u64); self.nodes.len()];
        let mut order = Vec::from_iter(0..self.nodes.len());
        // An edge never leads to a smaller component, so those that it leaves for are complete.
        order.sort_by_key(|node| std::cmp::Reverse(self.component[*node]));
        for from in order {
            let (node, (mut is_cut, mut events)) = (&self.nodes[from], ahead[self.component[from]]);
            is_cut |= node.edges.is_none();
            events |= node.exits.unwrap_or(0);
            for (to, own) in self.edges(from) {
                let (is_cut_later, later) = ahead[self.component[*to]];
                (is_cut, events) = (is_cut | is_cut_later, events | own | later);
            }
            ahead[self.component[from]] = (is_cut, events);
        }

        let near = self.nodes.iter().zip(&self.component).filter(|(it, _)| it.distance <= distance);
        near.map(|(_, component)| ahead[*component])
            .all(|(is_cut, events)| !is_cut || events.count_ones() as usize == self.events)
    }

    /// The `count` paths to cut nodes on which the most events happen, one in a phase.
    pub(super) fn fairest_paths(
        &self,
        system: &System<'_>,
        count: usize,
    ) -> Result<Vec<Vec<Stride>>, Halt> {
        let (strides, best) = self.fairest(system, 1)?;
        let mut ends = best[self.expanded..].to_vec();
        ends.sort_by_key(|end| std::cmp::Reverse(strides[*end].events));

        let path = |end: &usize| {
            let backwards =
                std::iter::successors(Some(strides[*end]), |it| Some(strides[it.previous?]));
            Vec::from_iter(backwards).into_iter().rev().collect()
        };
        Ok(ends.iter().take(count).map(path).collect())
    }

    /// Why the absence of fair loops does not show that runs reach the goal.
    pub(super) fn doubt(&self, system: &mut System<'_>) -> Result<Option<Reason>, Halt> {
        let text = system.stepper.set.text;
        let mut readies =
            text.program().into_iter().flat_map(|it| &it.typed().rounds).flat_map(|it| &it.ready);
        let may_block = readies.any(|ready| ready.effects().contains(Effects::BLOCKS));
        for node in self.nodes[..self.expanded].iter().filter(|_| may_block) {
            if system.blocks_good_phase(node.state)? {
                return Ok(Some(Reason::Blocked));
            }
        }

        // A component without a fair loop that no settled phase leaves has no fair run at all.
        let mut is_left = vec![false; self.nodes.len()];
        let mut is_entered = vec![false; self.nodes.len()];
        for (from, node) in self.nodes.iter().enumerate() {
            let leaves = self.inner_edges(from).count() < self.edges(from).len();
            is_left[self.component[from]] |= leaves || node.exits.is_some() || node.edges.is_none();
            self.edges(from).iter().for_each(|(to, _)| is_entered[*to] = true);
        }
        for (k, node) in self.nodes.iter().enumerate().filter(|(k, _)| !is_left[self.component[*k]])
        {
            // A run need not settle in this state, unless a process has halted for ever.
            let active = system.stepper.active(system.states.row(node.state));
            let has_halted = active != Ok(system.stepper.following());
            if system.phase(Kind::Any, node.state)?.is_empty() && !has_halted {
                if may_block {
                    return Ok(Some(Reason::RunsEnd));
                }
            } else if is_entered[k] || has_halted {
                return Ok(Some(Reason::NoFairRun));
            }
        }
        Ok(None)
    }

    /// All strides, and for each node the one with the most events. A phase counts for at most
    /// `per_phase` events. The region has no fair loop, so this ends.
    fn fairest(
        &self,
        system: &System<'_>,
        per_phase: usize,
    ) -> Result<(Vec<Stride>, Vec<usize>), Halt> {
        let first = |node| Stride { node, kind: Kind::Settled, events: 0, previous: None };
        let mut strides = Vec::from_iter((0..self.nodes.len()).map(first));
        let mut best = Vec::from_iter(0..self.nodes.len());
        let mut queue = BTreeSet::from_iter(self.component.iter().copied().zip(0..));

        while let Some((_, from)) = queue.pop_first() {
            Halt::poll(&system.stepper)?;
            system.stepper.signals.spend(work::LOOKUP * self.edges(from).len() as u64);
            let (previous, before) = (Some(best[from]), strides[best[from]].events);
            for (node, possible) in self.edges(from).iter().copied() {
                let next = (before..before + per_phase)
                    .take_while(|k| possible >> (k % self.events) & 1 == 1);
                let events = before + next.count();
                if events > strides[best[node]].events {
                    let kind = if events > before {
                        Kind::Event(before % self.events)
                    } else {
                        Kind::Settled
                    };
                    best[node] = strides.len();
                    strides.push(Stride { node, kind, events, previous });
                    queue.insert((self.component[node], node));
                }
            }
        }
        Ok((strides, best))
    }

    /// Adds a shortest path within the component of `from` to `path`, and returns its last node.
    fn walk(&self, from: usize, is_end: &dyn Fn(usize) -> bool, path: &mut Path) -> usize {
        let (mut parents, mut queue) = (FastMap::from_iter([(from, from)]), VecDeque::new());
        let mut end = from;
        while !is_end(end) {
            for (to, _) in self.inner_edges(end) {
                parents.entry(to).or_insert_with(|| {
                    queue.push_back(to);
                    end
                });
            }
            end = queue.pop_front().expect("the component is strongly connected");
        }

        let backwards = std::iter::successors(Some(end), |node| Some(parents[node]));
        let backwards = Vec::from_iter(backwards.take_while(|node| *node != from));
        path.extend(backwards.iter().rev().map(|node| (Kind::Settled, self.state(*node))));
        end
    }

    fn edges(&self, from: usize) -> &[(usize, u64)] {
        self.nodes[from].edges.as_deref().unwrap_or_default()
    }

    fn inner_edges(&self, from: usize) -> impl Iterator<Item = (usize, u64)> {
        let edges = self.edges(from).iter().copied();
        edges.filter(move |(to, _)| self.component[*to] == self.component[from])
    }

    /// The node of `state`; `None` if the goal holds there.
    fn number(
        &mut self,
        system: &mut System<'_>,
        state: State,
        distance: usize,
        origin: Origin,
    ) -> Result<Option<usize>, Halt> {
        system.stepper.signals.spend(4 * work::LOOKUP);
        if let Some(known) = self.numbers.get(&state) {
            return Ok(Some(*known));
        } else if self.goal.map_or(Ok(false), |goal| system.has_reached(goal, state))? {
            return Ok(None);
        }

        self.numbers.insert(state, self.nodes.len());
        self.nodes.push(Node { state, distance, origin, edges: None, exits: None });
        Ok(Some(self.nodes.len() - 1))
    }
}

/// Whether some run is fair. If the states of `system` are not closed, a long prefix stands for it.
pub(super) fn has_fair_run(system: &mut System<'_>) -> Result<bool, Halt> {
    if system.events.iter().all(|event| event.is_good_phase) {
        return Ok(true);
    } else if system.is_closed() {
        let mut all = Region::new(system, None)?;
        all.extend(system, usize::MAX)?;
        return Ok(all.fair_loop(system).is_some());
    }

    let mut states = system.reached().to_vec();
    for event in (0..system.events.len()).cycle().take(WITNESS_LAPS * system.events.len()) {
        let mut after = vec![];
        for _ in 0..WITNESS_WIDTH {
            // Evenly spaced states differ more than the first ones.
            let step = states.len().div_ceil(WITNESS_WIDTH).max(1);
            let mut waiting = vec![];
            for state in states.iter().step_by(step) {
                for (to, events) in system.edges(*state)?.iter() {
                    if events >> event & 1 == 1 { &mut after } else { &mut waiting }.push(*to);
                }
            }
            states = distinct(waiting);
            if !after.is_empty() {
                break;
            }
        }
        states = distinct(after);
    }
    Ok(!states.is_empty())
}
