//! Keeps runs to each kind of state, and offers those of rare kinds.
//!
//! The kind of a state is how its processes relate, pair by pair, in some of their fields. No choice
//! of fields suits all algorithms, so an archive has several shelves with different ones. Some hold
//! only states without messages in flight, of which there are far fewer kinds. Further shelves have
//! the [tallies](super::tallies). A kind gets runs in inverse proportion to how often runs arrive at it.
//!
//! Example: "two logs are equal, and a third is longer but does not extend them" is one kind.
//!
//! Source: A. Ecoffet, J. Huizinga, J. Lehman, K. Stanley, J. Clune: First return, then explore.
//! Nature 590, 2021.

use super::digest::{Digest, relation};
use super::local::Local;
use super::point::Point;
use super::quantities::Layout;
use super::system::System;
use super::tallies::{FAMILIES, Tallies};
use crate::footprint::Fields;
use crate::hash::FastMap;
use crate::random::Random;
use crate::work::Meter;
use heardof_core::Datum;
use heardof_core::ir::SpecKind;
use heardof_core::ir::adversary::is_hidden;
use heardof_core::typed::{Expr, Node};
use std::rc::Rc;

/// The most kinds on a shelf. Each keeps the states of a run, so this bounds the memory.
const MAX_KINDS: usize = 1 << 13;

/// A run continues from the rarest of so many kinds: of one shelf, of all, or of the tallies.
const CANDIDATES_OF_ONE: usize = 32;
const CANDIDATES_OF_ALL: usize = 256;
const CANDIDATE_TALLIES: [usize; 3] = [128, 256, 512];

/// So many of eight runs continue from a tally: with up to three processes, and with more. Then the
/// relations have too many kinds.
const TALLY_EIGHTHS: (usize, usize) = (3, 6);

/// The family of such a tally. Those of single peers show a broken invariant first.
const FAMILY_CHANCES: [usize; 4] = [0, 1, 1, 2];

/// A new kind counts as if so many runs had continued from it.
const FIRST_USES: u64 = 4;

/// One of so many states of a kind becomes its recent one.
const VISITS_PER_RECENT: u64 = 4;

/// A run with this weight counts as twice as common as an empty one.
const HEAVY: u64 = 64;

/// A recent run is kept if it is at most so much heavier than the lightest.
const SLACK: usize = 12;

/// The shelves that come first, and that get runs of their own.
const MAIN_SHELVES: usize = 7;

/// The others have few fields. A state that a bug has caused is rare on many of them.
const SMALL_SHELVES: usize = 16;

/// The work for comparing one field of two processes.
const WORK_PER_RELATION: u64 = 30;

/// The work for comparing the candidates of one run.
const WORK_PER_SELECTION: u64 = 5_000;

pub(super) struct Archive {
    shelves: Vec<(Feature, Shelf)>,
    tallies: Tallies,
    tally_shelves: [Shelf; FAMILIES],
    tally_eighths: usize,
    /// The points so far.
    points: u64,
    /// The next point continues one of the archive.
    is_resumed: bool,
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

#[derive(Default)]
struct Shelf {
    numbers: FastMap<Digest, usize>,
    cells: Vec<Cell>,
}

struct Cell {
    lightest: Rc<Point>,
    /// That of `lightest`.
    weight: usize,
    /// It varies in what the kind ignores, such as earlier restarts.
    recent: Rc<Point>,
    /// How many further states had this kind.
    visits: u64,
    /// How many runs have continued from it.
    uses: u64,
    /// How often a run has arrived at it.
    arrivals: u64,
    /// The number of the last point that had this tally.
    last_point: u64,
}

impl Archive {
    pub(super) fn new(system: &System<'_>, random: &mut Random) -> Archive {
        let all = &system.setting.machine.algorithm().fields;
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

        let others =
            own.iter().filter(|k| !claimed.contains(k) && !System::is_outbox(system.setting, **k));
        let layout = Layout::new(claimed.iter().chain(others).map(|k| (*k, &all[*k].sort)));
        let extension = system.locals.extension.as_ref();
        Archive {
            shelves: main.into_iter().chain(small).map(|it| (it, Shelf::default())).collect(),
            tallies: Tallies::new(layout, extension.is_some_and(|it| it.has_late_messages())),
            tally_shelves: Default::default(),
            tally_eighths: if system.setting.n <= 3 { TALLY_EIGHTHS.0 } else { TALLY_EIGHTHS.1 },
            points: 0,
            is_resumed: false,
            rounds: system.rounds(),
        }
    }

    pub(super) fn add(&mut self, point: &Rc<Point>, is_settled: bool, meter: &Meter) {
        let place = point.depth % self.rounds;
        self.points += 1;
        let is_resumed = std::mem::take(&mut self.is_resumed);
        for (shelf, tallies) in self.tally_shelves.iter_mut().zip(self.tallies.of(point, meter)) {
            for tally in tallies {
                let Some(cell) = shelf.visit(tally.and(place), point) else { continue };

                // A broken invariant lasts. That the runs from it inherit it does not make it common.
                let is_inherited = is_resumed || cell.last_point + 1 >= self.points;
                cell.arrivals += u64::from(!is_inherited && cell.visits > 0);
                cell.last_point = self.points;
            }
        }

        let fields = |(feature, _): &(Feature, Shelf)| match *feature {
            Feature::SettledRelations(fields) if is_settled => fields,
            Feature::Relations(fields) => fields,
            Feature::SettledRelations(_) | Feature::Effect => Fields::NONE,
        };
        let needed = self.shelves.iter().map(fields).fold(Fields::NONE, Fields::union);
        let relations = Relations::of(&point.locals, needed);
        let factor = if is_settled { 2 } else { 1 };
        meter.spend(factor * WORK_PER_RELATION * relations.all.len() as u64);

        for (feature, shelf) in &mut self.shelves {
            match *feature {
                Feature::SettledRelations(_) if !is_settled => {}
                Feature::Relations(fields) | Feature::SettledRelations(fields) => {
                    shelf.arrive(relations.kind(fields).and(place), point);
                }
                Feature::Effect => {
                    let effects = point.edge.iter().flat_map(|edge| &edge.effects);
                    effects.for_each(|effect| shelf.arrive(*effect, point));
                }
            }
        }
    }

    /// A point to continue from, unless there is none yet.
    pub(super) fn rare(&mut self, meter: &Meter, random: &mut Random) -> Option<Rc<Point>> {
        meter.spend(WORK_PER_SELECTION);
        self.is_resumed = true;
        let family = *random.pick(&FAMILY_CHANCES);
        let cell = if random.below(8) < self.tally_eighths
            && !self.tally_shelves[family].cells.is_empty()
        {
            self.tally_shelves[family].rare(*random.pick(&CANDIDATE_TALLIES), random)
        } else if random.one_in(8) {
            self.shelves[random.below(MAIN_SHELVES)].1.rare(CANDIDATES_OF_ONE, random)
        } else {
            self.rare_on_any(random)
        }?;

        cell.uses += 1;
        Some(if random.one_in(4) { &cell.lightest } else { &cell.recent }.clone())
    }

    /// To be rare among few kinds means more.
    fn rare_on_any(&mut self, random: &mut Random) -> Option<&mut Cell> {
        let candidates = (0..CANDIDATES_OF_ALL).filter_map(|_| {
            let shelf = random.below(self.shelves.len());
            let count = self.shelves[shelf].1.cells.len();
            (count > 0).then(|| (shelf, random.below(count)))
        });
        let roots =
            Vec::from_iter(self.shelves.iter().map(|(_, it)| it.cells.len().isqrt() as u64));
        let commonness = |(shelf, number): &(usize, usize)| {
            self.shelves[*shelf].1.cells[*number].commonness().saturating_mul(roots[*shelf])
        };
        let (shelf, number) = candidates.min_by_key(commonness)?;
        Some(&mut self.shelves[shelf].1.cells[number])
    }
}

impl Shelf {
    /// The cell of this kind, which may keep `point`; `None` if the shelf is full.
    fn visit(&mut self, kind: Digest, point: &Rc<Point>) -> Option<&mut Cell> {
        let Some(number) = self.numbers.get(&kind) else {
            if self.cells.len() == MAX_KINDS {
                return None;
            }
            self.numbers.insert(kind, self.cells.len());
            self.cells.push(Cell::new(point));
            return self.cells.last_mut();
        };

        let cell = &mut self.cells[*number];
        cell.visits += 1;
        if point.weight < cell.weight {
            cell.lightest = point.clone();
            cell.weight = point.weight;
        } else if cell.visits.is_multiple_of(VISITS_PER_RECENT)
            && point.weight <= cell.weight + SLACK
        {
            cell.recent = point.clone();
        }
        Some(cell)
    }

    /// The same for a kind that changes with nearly every step, so that each visit is an arrival.
    fn arrive(&mut self, kind: Digest, point: &Rc<Point>) {
        if let Some(cell) = self.visit(kind, point) {
            cell.arrivals += 1;
        }
    }

    /// The rarest of so many random cells.
    fn rare(&mut self, candidates: usize, random: &mut Random) -> Option<&mut Cell> {
        let count = self.cells.len();
        let candidates = (0..candidates.min(4 * count)).map(|_| random.below(count));
        let rarest = candidates.min_by_key(|k| self.cells[*k].commonness())?;
        Some(&mut self.cells[rarest])
    }
}

impl Cell {
    fn new(point: &Rc<Point>) -> Cell {
        let weight = point.weight;
        Cell {
            lightest: point.clone(),
            weight,
            recent: point.clone(),
            visits: 0,
            uses: 0,
            arrivals: 0,
            last_point: 0,
        }
    }

    /// Heavy runs count as more common, because their rounds cost more and are rarely cached.
    fn commonness(&self) -> u64 {
        ((FIRST_USES + self.uses) * (self.weight as u64 + HEAVY)).saturating_mul(1 + self.arrivals)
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

/// The relations in all fields, and the sizes of the collections of each process.
pub(super) fn kind_with_sizes(point: &Point, meter: &Meter) -> Digest {
    let relations = Relations::of(&point.locals, Fields::ALL);
    meter.spend(2 * WORK_PER_RELATION * relations.all.len() as u64);

    let size = |value: &Datum| match value.as_btree().unwrap_or(value) {
        Datum::Set(items) => items.len(),
        Datum::Map(entries) => entries.len(),
        _ => 0,
    };
    let sizes = |local: &Rc<Local>| {
        local.fields().iter().fold(Digest::default(), |all, it| all.and(size(it)))
    };
    relations.kind(Fields::ALL).and(Digest::sum(point.locals.iter().map(sizes)))
}

/// Whether a property mentions a field of this name.
fn is_claimed(system: &System<'_>, field: &str) -> bool {
    let Ok(typed) = system.setting.machine.typed_program() else { return false };
    let properties = typed.specs.iter().filter(|spec| spec.kind == SpecKind::Property);
    let reads = |e: &Expr| matches!(&e.node, Node::Field(_, member) if member.name == field);
    typed.reachable(properties.map(|spec| &spec.function)).iter().any(|body| body.any(&reads))
}
