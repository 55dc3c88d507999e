//! Keeps the lightest run to each kind of state, and offers those of rare kinds.
//!
//! The kind of a state is how its processes relate, pair by pair, in some of their fields. No choice
//! of fields suits all algorithms, so an archive has several shelves with different ones. Some hold
//! only states without messages in flight, of which there are far fewer kinds.
//!
//! Example: "two logs are equal, and a third is longer but does not extend them" is one kind.
//!
//! Source: A. Ecoffet, J. Huizinga, J. Lehman, K. Stanley, J. Clune: First return, then explore.
//! Nature 590, 2021.

use super::digest::{Digest, relation};
use super::local::Local;
use super::point::Point;
use super::system::System;
use crate::footprint::Fields;
use crate::hash::FastMap;
use crate::walk::Random;
use crate::work::Meter;
use heardof_core::ir::SpecKind;
use heardof_core::ir::adversary::is_hidden;
use heardof_core::typed::{Expr, Node};
use std::rc::Rc;

/// The most kinds on a shelf. Each keeps the states of a run, so this bounds the memory.
const MAX_KINDS: usize = 1 << 13;

/// A run continues from the rarest of so many kinds: of one shelf, or of all.
const CANDIDATES: (usize, usize) = (8, 32);

/// So many states of a kind count as much as one run that continues from it, in these two cases.
const VISITS_PER_USE: (u64, u64) = (16, 4);

/// The shelves that come first, and that get runs of their own.
const MAIN_SHELVES: usize = 7;

/// The others have few fields. A state that a bug has caused is rare on many of them.
const SMALL_SHELVES: usize = 16;

/// The work for comparing one field of two processes.
const WORK_PER_RELATION: u64 = 30;

pub(super) struct Archive {
    shelves: Vec<Shelf>,
    rounds: usize,
}

/// What tells the kinds of a shelf apart.
#[derive(Clone, Copy)]
enum Feature {
    /// The relations in these fields.
    Relations(Fields),
    /// The same, of states without messages in flight.
    SettledRelations(Fields),
    /// How the last step has changed one process.
    Effect,
}

struct Shelf {
    feature: Feature,
    numbers: FastMap<Digest, usize>,
    cells: Vec<Cell>,
}

struct Cell {
    lightest: Rc<Point>,
    /// How many states had this kind.
    visits: u64,
    /// How many runs have continued from it.
    uses: u64,
}

impl Archive {
    pub(super) fn new(system: &System<'_>, random: &mut Random) -> Archive {
        let all = &system.setup.machine.algorithm().fields;
        let own = Vec::from_iter((0..all.len()).filter(|k| !is_hidden(all[*k].name)));
        let mut claimed = own.clone();
        claimed.retain(|k| is_claimed(system, all[*k].name));

        let mut claimed_and = |count: usize| {
            let more = (0..count.min(own.len())).map(|_| *random.pick(&own));
            let fields = Vec::from_iter(more.chain(claimed.iter().copied()));
            Fields::of((0..all.len()).map(|k| fields.contains(&k)))
        };
        let everything = Fields::of((0..all.len()).map(|k| own.contains(&k)));
        let main: [Feature; MAIN_SHELVES] = [
            Feature::Relations(claimed_and(0)),
            Feature::Relations(claimed_and(2)),
            Feature::SettledRelations(claimed_and(0)),
            Feature::SettledRelations(claimed_and(2)),
            Feature::SettledRelations(claimed_and(4)),
            Feature::SettledRelations(everything),
            Feature::Effect,
        ];
        let small = (0..SMALL_SHELVES).map(|k| match k % 4 {
            3 => Feature::Relations(claimed_and(1)),
            _ => Feature::SettledRelations(claimed_and(2 + k % 2)),
        });

        let shelf = |feature| Shelf { feature, numbers: FastMap::default(), cells: vec![] };
        Archive {
            shelves: main.into_iter().chain(small).map(shelf).collect(),
            rounds: system.rounds(),
        }
    }

    pub(super) fn add(&mut self, point: &Rc<Point>, is_settled: bool, meter: &Meter) {
        let fields = |shelf: &Shelf| match shelf.feature {
            Feature::SettledRelations(fields) if is_settled => fields,
            Feature::Relations(fields) => fields,
            Feature::SettledRelations(_) | Feature::Effect => Fields::NONE,
        };
        let needed = self.shelves.iter().map(fields).fold(Fields::NONE, Fields::union);
        let relations = Relations::of(&point.locals, needed);
        let factor = if is_settled { 2 } else { 1 };
        meter.spend(factor * WORK_PER_RELATION * relations.all.len() as u64);

        for shelf in &mut self.shelves {
            match shelf.feature {
                Feature::SettledRelations(_) if !is_settled => {}
                Feature::Relations(fields) | Feature::SettledRelations(fields) => {
                    shelf.visit(relations.kind(fields).and(point.depth % self.rounds), point);
                }
                Feature::Effect => {
                    let effects = point.edge.iter().flat_map(|edge| &edge.effects);
                    effects.for_each(|effect| shelf.visit(*effect, point));
                }
            }
        }
    }

    /// A point to continue from, unless there is none yet.
    pub(super) fn rare(&mut self, random: &mut Random) -> Option<Rc<Point>> {
        let (shelf, number) =
            if random.one_in(2) { self.rare_on_one(random) } else { self.rare_on_any(random) }?;
        let cell = &mut self.shelves[shelf].cells[number];
        cell.uses += 1;
        Some(cell.lightest.clone())
    }

    /// The positions of a main shelf, and of a cell on it.
    fn rare_on_one(&self, random: &mut Random) -> Option<(usize, usize)> {
        let first = random.below(MAIN_SHELVES);
        let mut order = (first..MAIN_SHELVES).chain(0..first);
        let shelf = order.find(|k| !self.shelves[*k].cells.is_empty())?;

        let cells = &self.shelves[shelf].cells;
        let candidates = (0..CANDIDATES.0).map(|_| random.below(cells.len()));
        Some((shelf, candidates.min_by_key(|k| cells[*k].commonness(VISITS_PER_USE.0))?))
    }

    /// The same for any shelf. To be rare among few kinds means more.
    fn rare_on_any(&self, random: &mut Random) -> Option<(usize, usize)> {
        let candidates = (0..CANDIDATES.1).filter_map(|_| {
            let shelf = random.below(self.shelves.len());
            let count = self.shelves[shelf].cells.len();
            (count > 0).then(|| (shelf, random.below(count)))
        });
        candidates.min_by_key(|(shelf, number)| {
            let cells = &self.shelves[*shelf].cells;
            cells[*number].commonness(VISITS_PER_USE.1) * cells.len().isqrt() as u64
        })
    }
}

impl Shelf {
    fn visit(&mut self, kind: Digest, point: &Rc<Point>) {
        let Some(number) = self.numbers.get(&kind) else {
            if self.cells.len() < MAX_KINDS {
                self.numbers.insert(kind, self.cells.len());
                self.cells.push(Cell { lightest: point.clone(), visits: 0, uses: 0 });
            }
            return;
        };

        let cell = &mut self.cells[*number];
        if point.weight < cell.lightest.weight {
            cell.lightest = point.clone();
        } else {
            cell.visits += 1;
        }
    }
}

impl Cell {
    /// Heavy runs count as common, because their rounds cost more and are rarely cached.
    fn commonness(&self, visits_per_use: u64) -> u64 {
        (1 + self.uses + self.visits / visits_per_use) * (self.lightest.weight as u64 + 4)
    }
}

/// How each two processes relate in each field.
struct Relations {
    n: usize,
    /// Indices of fields.
    fields: Vec<usize>,
    /// By the first process, the second one, and the position in `fields`.
    all: Vec<Digest>,
}

impl Relations {
    fn of(locals: &[Rc<Local>], needed: Fields) -> Relations {
        let count = locals[0].fields().len();
        let fields = Vec::from_iter((0..count).filter(|k| needed.contains(*k)));
        let mut all = Vec::with_capacity(locals.len() * locals.len() * fields.len());
        for (a, b) in locals.iter().flat_map(|a| locals.iter().map(move |b| (a, b))) {
            all.extend(fields.iter().map(|k| relation(&a.fields()[*k], &b.fields()[*k])));
        }
        Relations { n: locals.len(), fields, all }
    }

    /// It does not depend on the order of the processes.
    fn kind(&self, selected: Fields) -> Digest {
        let of_pair = |pair: usize| {
            let relations = self.fields.iter().zip(&self.all[pair * self.fields.len()..]);
            let relations = relations.filter(|(k, _)| selected.contains(**k));
            relations.fold(Digest::default(), |all, (_, relation)| all.and(relation))
        };
        let of_process = |p| Digest::sum((0..self.n).map(|q| of_pair(p * self.n + q)));
        Digest::sum((0..self.n).map(of_process))
    }
}

/// Whether a property mentions a field of this name.
fn is_claimed(system: &System<'_>, field: &str) -> bool {
    let Ok(typed) = system.setup.machine.typed_program() else { return false };
    let properties = typed.specs.iter().filter(|spec| spec.kind == SpecKind::Property);
    let reads = |e: &Expr| matches!(&e.node, Node::Field(_, member) if member.name == field);
    typed.reachable(properties.map(|spec| &spec.function)).iter().any(|body| body.any(&reads))
}
