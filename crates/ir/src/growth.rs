//! Which calculations of 64 bits provably grow too slowly to overflow, and for which sizes of a run.
//!
//! Every number gets an upper bound from the data flow, in terms of the rounds, the inputs, the
//! lengths of collections and n. Guards are ignored. A calculation is *slow* if its bound fits for
//! the least sizes. Every other one is *fast*, and the prover demands a bound of it as of a forged
//! number.
//!
//! Example: `p.term + 1` and `(2 * p.wait).min(1000)` are slow. `p.total += request` is slow for
//! requests below 2^22. `2 * p.wait` is fast if the result is stored in `wait`.

mod builder;
mod graph;
mod sources;

use crate::components::{is_generated, suppliers, written_name};
use crate::inflow::Inflow;
use crate::typed::flow::Taint;
use crate::typed::forged::{self, ForgedNumbers};
use crate::typed::{Typed, ghost};
use builder::{Builder, Site, SiteKind};
use graph::{Id, Quantity, Scale, Solver, power_of_two};
use heardof_model::ir::Component;
use heardof_model::{MAX_PROCESSES, Sort};
use sources::{Origin, Sources};
use std::collections::BTreeSet;

/// The sizes for which a slow calculation must fit, and the largest that are stated.
const LEAST: Scale = [32, 16, 20, MAX_PROCESSES.ilog2()];
const LARGEST: Scale = [60, 60, 32, MAX_PROCESSES.ilog2()];
/// What fits with these sizes needs no assumption.
const UNLIMITED: Scale = [64, 64, 64, 32];
/// The stated sizes are raised in turns, by so many bits.
const STEP_BITS: u32 = 2;

/// A result with fewer bits fits every type of 64 bits, with room for rounding errors.
const OVERFLOW_BITS: u32 = 62;
/// The conditions of the prover assume that a number has fewer bits, unless it is marked.
const TRUSTED_BITS: u32 = 47;
/// The size in bytes of fewer items cannot overflow.
const ITEM_BITS: u32 = 40;
/// A faulty process may choose a number of items with so many bits.
const FORGED_SIZE_BITS: u32 = 24;

/// The bounds on the numbers of one [`Typed`], which must not be moved or dropped.
pub struct Growth {
    solver: Solver,
    sites: Vec<Site>,
    state: sources::Taint,
    /// By the index of an [`Origin::Stored`].
    stored: Vec<Id>,
    inflows: [sources::Taint; Inflow::ALL.len()],
    /// By the index of an [`Origin::Supplied`].
    supplied: Vec<Id>,
    /// The results of calculations, and the numbers that are compared with a large one. The
    /// conditions assume a size of all trusted numbers, but can make use of it only for these: the
    /// others behave like small numbers in the same order.
    exposed: Vec<Id>,
    /// The sizes for which the components are proved, and the numbers that they are given.
    limit: Scale,
    arguments: Vec<Argument>,
    /// The bound on each point with the least sizes.
    least: Vec<f64>,
    /// The addresses of the sites with a forged operand.
    forged: BTreeSet<usize>,
    /// The numbers that are forged or fast.
    marked: ForgedNumbers,
}

/// The result of a function that supplies an [`Inflow`] of a component.
struct Argument {
    function: String,
    value: Id,
    /// The component is proved for numbers with so many bits.
    bits: u32,
    is_forged: bool,
}

/// The sizes of a run within which no slow calculation overflows. Each is the binary logarithm of
/// a bound that is not reached, or `None` if it does not matter.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Sizes {
    /// The number of rounds.
    pub rounds: Option<u32>,
    /// The magnitude of the numbers in inputs, parameters and requests.
    pub inputs: Option<u32>,
    /// The length of collections.
    pub entries: Option<u32>,
}

/// A line of a function. The line is 0 in a problem of the library, and in a component, which stands
/// for all its functions.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Place {
    /// The line.
    pub line: u32,
    /// The name of the function or the component.
    pub function: String,
}

impl std::fmt::Display for Place {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Place { line: 0, function } => write!(f, "`{function}`"),
            Place { line, function } => write!(f, "`{function}` (line {line})"),
        }
    }
}

impl Growth {
    /// Analyses `typed`.
    pub fn of(typed: &Typed) -> Growth {
        let sources = Sources::of(typed);
        let mut builder = Builder::build(typed, &sources);
        let stored = builder.points((0..sources.stored.len()).map(Origin::Stored));
        let supplied = builder.points((0..sources.supplied.len()).map(Origin::Supplied));
        let mut exposed = builder.points(sources.operands.keys().copied().map(Origin::Result));
        let compared =
            Vec::from_iter(sources.compared.iter().map(|all| builder.points(all.iter().copied())));
        let results = Vec::from_iter(sources.results.iter().map(|all| builder.largest(all)));

        let Builder { graph, sites, .. } = builder;
        let solver = Solver::new(graph);
        let least = solver.solve(LEAST);
        let has_large =
            |all: &Vec<Id>| all.iter().any(|id| least[*id] >= power_of_two(TRUSTED_BITS));
        exposed.extend(compared.into_iter().filter(has_large).flatten());

        let marked = ForgedNumbers::of(typed);
        let forged = marked.calculations.keys().chain(&marked.sizes).copied().collect();
        let mut growth = Growth {
            solver,
            sites,
            state: sources.state,
            stored,
            inflows: sources.inflows,
            supplied,
            exposed,
            limit: UNLIMITED,
            arguments: vec![],
            least,
            forged,
            marked,
        };

        growth.mark_fast_numbers();
        for component in &typed.source.components {
            growth.add_component(typed, component, &results);
        }
        growth
    }

    /// The numbers that may be anywhere in the range of their type, because they are forged or fast.
    pub fn into_unbounded(self) -> ForgedNumbers {
        self.marked
    }

    /// The calculations and sizes that may be too large although no operand is forged.
    pub fn fast_places(&self) -> BTreeSet<Place> {
        let is_fast = |site: &&Site| !self.forged.contains(&site.address) && self.is_marked(site);
        self.sites.iter().filter(is_fast).map(place).collect()
    }

    /// The calculations and sizes that fit only within the [sizes](Growth::sizes).
    pub fn slow_places(&self) -> BTreeSet<Place> {
        let numbers = self.solver.solve(UNLIMITED);
        let lengths = self.solver.solve(with(UNLIMITED, Quantity::Entries, LARGEST));
        let is_limited = |site: &&Site| match site.kind {
            SiteKind::Calculation(_) => numbers[site.value] >= power_of_two(OVERFLOW_BITS),
            SiteKind::Size => lengths[site.value] >= power_of_two(ITEM_BITS),
            SiteKind::Concatenation => true,
        };
        let slow = self.sites.iter().filter(|site| !self.is_marked(site));
        slow.filter(is_limited).map(place).collect()
    }

    /// The largest sizes for which the slow numbers stay slow.
    pub fn sizes(&self) -> Sizes {
        let stated = [Quantity::Rounds, Quantity::Inputs, Quantity::Entries];
        let mut scale = LEAST;
        let mut open = stated.to_vec();
        while !open.is_empty() {
            open.retain(|quantity| {
                let mut raised = scale;
                raised[*quantity as usize] += STEP_BITS;
                let fits = raised[*quantity as usize] <= LARGEST[*quantity as usize]
                    && self.stays_slow(raised);
                scale = if fits { raised } else { scale };
                fits
            });
        }

        let appends = self.sites.iter().any(|site| matches!(site.kind, SiteKind::Concatenation));
        let [rounds, inputs, entries] = stated.map(|quantity| {
            let unlimited = with(scale, quantity, UNLIMITED);
            if self.stays_slow(unlimited) && !(appends && quantity == Quantity::Entries) {
                scale = unlimited;
                return None;
            }
            Some(scale[quantity as usize])
        });
        Sizes { rounds, inputs, entries }
    }

    /// For each [`Inflow`]: the numbers that must be within the [sizes](Growth::sizes), each with
    /// its bits. All others may range over their types at once.
    pub(crate) fn assumed_bits(&self) -> [Taint<u32>; Inflow::ALL.len()] {
        let Sizes { rounds, inputs, entries } = self.sizes();
        let Some(bits) = inputs else { return Default::default() };
        let [rounds, entries] = [rounds, entries].map(|bits| bits.unwrap_or(u64::BITS));
        let scale = [rounds, bits, entries, MAX_PROCESSES.ilog2()];

        let mut free = vec![];
        for id in &self.supplied {
            free.push(*id);
            if !self.fits(scale, &self.solver.solve_except(scale, &free), &self.exposed) {
                free.pop();
            }
        }

        let limit = |origin: &Origin| {
            matches!(origin, Origin::Supplied(k) if !free.contains(&self.supplied[*k]))
                .then_some(bits)
        };
        self.inflows.each_ref().map(|inflow| inflow.filter_map(&limit))
    }

    /// The functions that may give a component a number that its own proof does not cover.
    pub fn oversized_arguments(&self) -> Vec<&str> {
        let is_oversized = |argument: &&Argument| {
            let is_large_size = |site: &Site| {
                matches!(site.kind, SiteKind::Size)
                    && is_generated(&site.function)
                    && self.forged.contains(&site.address)
                    && self.least[site.value] >= power_of_two(FORGED_SIZE_BITS)
            };
            !argument.fits(&self.least)
                || argument.is_forged && self.sites.iter().any(is_large_size)
        };
        self.arguments.iter().filter(is_oversized).map(|argument| &*argument.function).collect()
    }

    /// A component gets no conditions in its place: it has its own proof, for its own sizes.
    fn add_component(&mut self, outer: &Typed, component: &Component, results: &[Id]) {
        let typed = Typed::new(&component.algorithm).expect("assembly has checked its types");
        let inner = Growth::of(&typed);
        // The bounds of the flat algorithm then exclude every overflow.
        if !self.marked.has_calculations() && !inner.marked.has_calculations() {
            return;
        }

        let Sizes { rounds, inputs, entries } = inner.sizes();
        for (limit, bits) in self.limit.iter_mut().zip([rounds, inputs, entries]) {
            *limit = bits.map_or(*limit, |bits| bits.min(*limit));
        }

        let functions = suppliers(component, &outer.source);
        for (index, helper) in outer.helpers.iter().enumerate() {
            self.arguments.extend(functions.contains(&helper.name).then(|| Argument {
                function: helper.name.clone(),
                value: results[index],
                bits: inputs.unwrap_or(u64::BITS),
                is_forged: self.marked.results.contains(&index),
            }));
        }
    }

    fn mark_fast_numbers(&mut self) {
        let is_large = |id: &Id| self.least[*id] >= power_of_two(TRUSTED_BITS);
        let needs_condition =
            |site: &&Site| exceeds(site, &self.least) || self.forged.contains(&site.address);
        for site in self.sites.iter().filter(needs_condition) {
            if let SiteKind::Calculation(operands) = &site.kind {
                let known = self.marked.calculations.entry(site.address).or_default();
                known.iter_mut().zip(operands).for_each(|(known, id)| *known |= is_large(id));
            } else if let SiteKind::Size = site.kind {
                self.marked.sizes.insert(site.address);
            }
        }

        let large = large_parts(&self.state, &|index| is_large(&self.stored[index]));
        self.marked.state.join(&large);
    }

    fn is_marked(&self, site: &Site) -> bool {
        self.marked.calculations.contains_key(&site.address)
            || self.marked.sizes.contains(&site.address)
    }

    fn stays_slow(&self, scale: Scale) -> bool {
        self.fits(scale, &self.solver.solve(scale), &self.stored)
    }

    /// Whether every site without a condition fits, and the conditions of the others assume nothing
    /// false of their operands and of the `assumed` points.
    fn fits(&self, scale: Scale, bounds: &[f64], assumed: &[Id]) -> bool {
        if self.sites.iter().any(|site| !self.is_marked(site) && exceeds(site, bounds)) {
            return false;
        }

        let outgrows = |argument: &Argument| argument.fits(&self.least) && !argument.fits(bounds);
        let is_beyond = scale.iter().zip(self.limit).any(|(bits, limit)| *bits > limit);
        if is_beyond || self.arguments.iter().any(outgrows) {
            return false;
        }
        if !self.marked.has_calculations() {
            return true;
        }

        // `mark_fast_numbers` has marked the operands that are large with the least sizes.
        let trusted = power_of_two(TRUSTED_BITS);
        let operands = self.sites.iter().flat_map(|site| match &site.kind {
            SiteKind::Calculation(operands) if self.is_marked(site) => &operands[..],
            _ => &[],
        });
        scale.iter().all(|bits| *bits < TRUSTED_BITS)
            && operands.chain(assumed).all(|id| bounds[*id] < trusted || self.least[*id] >= trusted)
    }
}

impl Argument {
    fn fits(&self, bounds: &[f64]) -> bool {
        self.bits == u64::BITS || bounds[self.value] <= power_of_two(self.bits)
    }
}

fn exceeds(site: &Site, bounds: &[f64]) -> bool {
    match site.kind {
        SiteKind::Calculation(_) => bounds[site.value] >= power_of_two(OVERFLOW_BITS),
        SiteKind::Size => bounds[site.value] >= power_of_two(TRUSTED_BITS),
        SiteKind::Concatenation => false,
    }
}

/// `scale` with one quantity of `other`.
fn with(mut scale: Scale, quantity: Quantity, other: Scale) -> Scale {
    scale[quantity as usize] = other[quantity as usize];
    scale
}

fn place(site: &Site) -> Place {
    let line = if is_generated(&site.function) { 0 } else { site.line };
    Place { line, function: written_name(&site.function).into() }
}

/// The parts of the state with a stored number that is large.
fn large_parts(state: &sources::Taint, is_large: &dyn Fn(usize) -> bool) -> forged::Taint {
    let has_large =
        state.whole.iter().any(|origin| matches!(origin, Origin::Stored(k) if is_large(*k)));
    if has_large {
        // No round has this index.
        return forged::Taint::of((usize::MAX, Sort::Nat));
    }
    let parts = state.parts.iter().map(|(index, part)| (*index, large_parts(part, is_large)));
    forged::Taint::record(parts)
}

/// The ghost fields that a process can change at will between two rounds: no message, no panic and
/// no other kind of field depends on them. `is_needed` names further fields that must stay exact.
pub fn inert_ghosts(typed: &Typed, is_needed: &dyn Fn(usize) -> bool) -> Vec<&'static str> {
    ghost::inert_among(typed, is_needed, || Growth::of(typed).into_unbounded())
}
