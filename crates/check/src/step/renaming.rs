//! The canonical form of rows whose states hold process ids.
//!
//! To exchange two processes, their words change places, and their ids are exchanged inside every
//! word. A table has the result for each process number and each pair, so an exchange costs n array
//! reads. The canonical form sorts the free processes by a signature that no renaming changes.
//! Among processes with equal signatures it takes the least row. So all renamings of a row have the
//! same form, and the number of states does not depend on how a worker has numbered them.
//!
//! A coordinator stays fixed after its phase too. States remember it, so moving it would merge few
//! of them, and would make `update` run on states that no run reaches.
//!
//! Example: p0 votes for p1 and p1 for itself, or p1 votes for p0 and p0 for itself. One exchange
//! turns one row into the other.

use super::locals::Locals;
use super::{NOBODY, Setting, Stepper};
use crate::hash::{FastMap, Interner, States};
use crate::limits::Signals;
use crate::options::MAX_N;
use crate::roles::Groups;
use crate::text::Asymmetry;
use crate::work;
use heardof_core::{Datum, Pid};

/// The most processes that are renamed; further ones stay fixed. A row costs up to the factorial of
/// this number in exchanges.
const MAX_RENAMED: usize = 6;

/// The rows that are renamed between two looks at the signals. They cost about one poll's work.
const ROWS_PER_POLL: usize = 8;

/// An entry of a table that is not computed yet.
const UNKNOWN: u32 = u32::MAX;

/// A row, on the stack.
type Row = [u32; MAX_N + 2];

/// Receives a successor as its processes come out of the row before it, and in canonical form.
type Emit<'a> = &'a mut dyn FnMut(&[u32], &[u32]);

/// The tables of one stepper. A *rank* is an index of `free`.
pub(super) struct Renaming {
    n: usize,
    /// At least two processes that may be exchanged.
    free: Vec<usize>,
    /// By rank: the processes with the same role, as a mask. Only these are exchanged.
    groups: [u64; MAX_RENAMED],
    /// For each process: its rank, if it is free.
    ranks: [Option<u8>; MAX_N],
    /// By process number.
    profiles: Vec<Option<Profile>>,
    /// By process number, then by pair of ranks: the process number with their ids exchanged.
    exchanged: Vec<u32>,
    /// The same for first local states, which many process numbers share.
    exchanged_firsts: FastMap<(u32, usize, usize), u32>,
    /// The successors that await their canonical form, kept to reuse its memory.
    successors: Vec<u32>,
}

/// What a process number says about each free process, by rank.
#[derive(Clone, Copy, Default)]
struct Profile {
    /// A hash of the current state, in which the other free processes have no names.
    views: [u32; MAX_RENAMED],
    /// The first state, with the ids of this rank and of the first rank of its group exchanged.
    classes: [u32; MAX_RENAMED],
}

/// What the free processes of a row are sorted by.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Key {
    /// Only processes of one class are exchanged. So every row of an exploration has the same first
    /// states, which the caches of the judge rely on.
    class: u32,
    /// The group of the process.
    group: u64,
    signature: u64,
}

impl Key {
    fn is_exchangeable(&self, other: &Key) -> bool {
        self.class == other.class && self.group == other.group
    }
}

/// The tables, together with the numbers that they refer to.
struct Renamer<'a> {
    tables: &'a mut Renaming,
    locals: &'a mut Locals,
    procs: &'a mut Interner<(u32, u32)>,
    signals: Signals<'a>,
}

impl Renaming {
    /// `None` if the rows of this setting need no renaming, or admit none.
    pub(super) fn new(set: &Setting<'_>) -> Option<Renaming> {
        if set.facts.asymmetric != Some(Asymmetry::StoredIds) {
            return None;
        }

        let fixed = set.facts.fixed_in_states(set.machine, set.n, set.parameters, set.phases);
        let movable = !(fixed | set.fault.byzantine);
        let all_groups = Groups::of(set.parameters, set.n);
        let is_free =
            |p: &usize| movable >> p & 1 == 1 && (all_groups.peers(*p) & movable).count_ones() > 1;
        let free: Vec<usize> = (0..set.n).filter(is_free).take(MAX_RENAMED).collect();
        let mut ranks = [None; MAX_N];
        let mut groups = [0; MAX_RENAMED];
        for (rank, p) in free.iter().enumerate() {
            groups[rank] = all_groups.peers(*p);
            ranks[*p] = Some(rank as u8);
        }

        (free.len() >= 2).then(|| Renaming {
            n: set.n,
            free,
            groups,
            ranks,
            profiles: vec![],
            exchanged: vec![],
            exchanged_firsts: FastMap::default(),
            successors: vec![],
        })
    }

    /// The ranks below `rank` that are in its group.
    fn earlier_peers(&self, rank: usize) -> impl Iterator<Item = usize> {
        (0..rank).filter(move |other| self.groups[*other] == self.groups[rank])
    }

    /// A hash of `value` in which the process of `rank` is marked, and the other free ones look
    /// alike.
    fn view(&self, value: &Datum, rank: usize) -> u64 {
        let view = |part: &Datum| self.view(part, rank);
        let in_order = |start: u64, parts: &[Datum]| {
            parts.iter().fold(start, |sum, part| mix(sum, view(part)))
        };
        match value {
            Datum::Pid(p) => match self.ranks.get(p.index()).copied().flatten() {
                Some(other) => u64::from(usize::from(other) == rank),
                None => mix(1, p.index() as u64),
            },
            Datum::Unit | Datum::Option(None) => 0,
            Datum::Bool(truth) => u64::from(*truth),
            Datum::Nat(number) => *number,
            Datum::Int(number) => *number as u64,
            Datum::Phase(phase) => phase.number() as u64,
            Datum::Text(text) => text.bytes().fold(2, |sum, byte| mix(sum, byte.into())),
            Datum::Option(Some(part)) => mix(3, view(part)),
            Datum::Tuple(parts) | Datum::Struct(_, _, parts) => in_order(4, parts),
            Datum::Variant(variant, _, _, parts) => in_order(mix(5, (*variant).into()), parts),
            // A renaming changes the order of elements, but not the sum.
            Datum::Set(elements) => {
                elements.iter().fold(0, |sum, element| mix(6, view(element)).wrapping_add(sum))
            }
            Datum::Map(entries) => entries
                .iter()
                .fold(0, |sum, (key, part)| mix(mix(7, view(key)), view(part)).wrapping_add(sum)),
        }
    }
}

impl Stepper<'_> {
    /// Whether the canonical form renames the ids inside states. A given origin is rarely
    /// symmetric, so runs from it are not renamed.
    #[inline]
    pub(crate) fn renames_ids(&self) -> bool {
        self.symmetry.renaming.is_some() && self.set.origin.is_none()
    }

    fn renamer(&mut self) -> Option<Renamer<'_>> {
        let tables = self.symmetry.renaming.as_mut().filter(|_| self.set.origin.is_none())?;
        let signals = self.signals;
        Some(Renamer { tables, locals: &mut self.locals, procs: &mut self.procs, signals })
    }

    /// Brings `row` into canonical form, if [`Stepper::renames_ids`].
    pub(super) fn rename(&mut self, row: &mut [u32]) {
        if let Some(mut renamer) = self.renamer() {
            renamer.canonical(row);
        }
    }

    /// Runs `list`, which yields successors, and passes each to `emit` with its canonical form.
    pub(crate) fn with_renaming<T>(
        &mut self,
        list: impl FnOnce(&mut Self, Emit<'_>) -> T,
        emit: Emit<'_>,
    ) -> T {
        // `list` needs the whole stepper, so the rows are renamed after it.
        let buffer =
            self.symmetry.renaming.as_mut().map(|tables| std::mem::take(&mut tables.successors));
        let mut successors = buffer.unwrap_or_default();
        let result = list(self, &mut |row, _| successors.extend_from_slice(row));

        let width = self.width();
        let mut renamer = self.renamer().expect("the caller has asked `renames_ids`");
        let mut canonical: Row = [0; _];
        let canonical = &mut canonical[..width];
        for (k, row) in (1..).zip(successors.chunks_exact(width)) {
            if k % ROWS_PER_POLL == 0 && renamer.signals.stopped() {
                break;
            }
            canonical.copy_from_slice(row);
            renamer.canonical(canonical);
            emit(row, canonical);
        }

        successors.clear();
        renamer.tables.successors = successors;
        result
    }

    /// Every renaming of `row`, itself first.
    pub(crate) fn renamings(&mut self, row: &[u32]) -> States {
        let mut all = States::new(row.len());
        all.insert(row);
        let Some(mut renamer) = self.renamer() else { return all };

        let mut next = 0;
        while next < all.len() {
            for rank in 1..renamer.tables.free.len() {
                let Some(previous) = renamer.tables.earlier_peers(rank).last() else { continue };
                let mut renamed = all.row(next).to_vec();
                renamer.exchange(&mut renamed, previous, rank);
                all.insert(&renamed);
            }
            next += 1;
        }
        all
    }
}

impl Renamer<'_> {
    fn canonical(&mut self, row: &mut [u32]) {
        let mut keys = self.keys(row);
        let keys = &mut keys[..self.tables.free.len()];

        let mut has_ties = false;
        for rank in 0..keys.len() - 1 {
            let mut least = rank;
            for other in (rank + 1..keys.len()).filter(|k| keys[*k].is_exchangeable(&keys[rank])) {
                has_ties |= keys[other].signature == keys[least].signature;
                if keys[other].signature < keys[least].signature {
                    least = other;
                }
            }
            if least != rank {
                self.exchange(row, rank, least);
                keys.swap(rank, least);
            }
        }

        if has_ties {
            let mut sorted: Row = [0; _];
            sorted[..row.len()].copy_from_slice(row);
            self.break_ties(&sorted, keys, 0, row);
        }
    }

    /// Lowers `least` to the least of the rows that come from `row` by exchanges of processes with
    /// equal keys, from `rank` on.
    fn break_ties(&mut self, row: &Row, keys: &[Key], rank: usize, least: &mut [u32]) {
        if rank + 1 == keys.len() {
            if row[..least.len()] < *least {
                least.copy_from_slice(&row[..least.len()]);
            }
            return;
        }

        self.break_ties(row, keys, rank + 1, least);
        for other in (rank + 1..keys.len()).filter(|other| keys[*other] == keys[rank]) {
            let mut renamed = *row;
            self.exchange(&mut renamed, rank, other);
            // Most ties are between processes that nothing tells apart.
            if renamed != *row {
                self.break_ties(&renamed, keys, rank + 1, least);
            }
        }
    }

    /// The key of each free process. A renaming of the row moves the keys with the processes.
    fn keys(&mut self, row: &[u32]) -> [Key; MAX_RENAMED] {
        let n = self.tables.n;
        let mut keys = [Key::default(); MAX_RENAMED];
        for (p, proc) in row[..n].iter().enumerate() {
            let Profile { views, classes } = self.profile(*proc);
            let own = self.tables.ranks[p].map(usize::from);
            // A fixed process is known by its id, and a free one by its own place in its state.
            let viewer = own.map_or(p as u64, |rank| u64::from(views[rank]) << 8 | 0xff);
            for (rank, key) in keys[..self.tables.free.len()].iter_mut().enumerate() {
                let mut view = u64::from(views[rank]);
                if own == Some(rank) {
                    key.class = classes[rank];
                    key.group = self.tables.groups[rank];
                    let is_in_kernel = u64::from(row[n + 1] >> p & 1);
                    view |= (1 + is_in_kernel) << 32;
                }
                key.signature = key.signature.wrapping_add(mix(viewer, view));
            }
        }
        keys
    }

    #[inline]
    fn profile(&mut self, proc: u32) -> Profile {
        match self.tables.profiles.get(proc as usize) {
            Some(Some(known)) => *known,
            _ => self.new_profile(proc),
        }
    }

    #[cold]
    fn new_profile(&mut self, proc: u32) -> Profile {
        self.signals.spend(work::CALL);
        let (first, now) = *self.procs.value(proc);
        let mut profile = Profile::default();
        for rank in 0..self.tables.free.len() {
            profile.views[rank] = self.tables.view(self.locals.value(now), rank) as u32;
            let first_peer = self.tables.earlier_peers(rank).next().unwrap_or(rank);
            profile.classes[rank] = self.exchanged_first(first, first_peer, rank);
        }

        let profiles = &mut self.tables.profiles;
        profiles.resize(profiles.len().max(proc as usize + 1), None);
        profiles[proc as usize] = Some(profile);
        profile
    }

    /// Exchanges the processes of the ranks `low` < `high`.
    fn exchange(&mut self, row: &mut [u32], low: usize, high: usize) {
        let Renaming { n, ref free, .. } = *self.tables;
        let (p, q) = (free[low], free[high]);
        let pairs = free.len() * (free.len() - 1) / 2;
        let pair = high * (high - 1) / 2 + low;

        for word in &mut row[..n] {
            let place = *word as usize * pairs + pair;
            *word = match self.tables.exchanged.get(place) {
                Some(known) if *known != UNKNOWN => *known,
                _ => self.new_exchange(*word, place, low, high),
            };
        }

        row.swap(p, q);
        let kernel = &mut row[n + 1];
        if (*kernel >> p ^ *kernel >> q) & 1 == 1 {
            *kernel ^= 1 << p | 1 << q;
        }
    }

    #[cold]
    fn new_exchange(&mut self, proc: u32, place: usize, low: usize, high: usize) -> u32 {
        self.signals.spend(work::CALL);
        let (first, now) = *self.procs.value(proc);
        let pair = (self.exchanged_first(first, low, high), self.exchanged_local(now, low, high));
        let renamed = self.procs.number(pair);

        let table = &mut self.tables.exchanged;
        table.resize(table.len().max(place + 1), UNKNOWN);
        table[place] = renamed;
        renamed
    }

    fn exchanged_first(&mut self, first: u32, low: usize, high: usize) -> u32 {
        if first == NOBODY {
            return NOBODY;
        }
        if let Some(known) = self.tables.exchanged_firsts.get(&(first, low, high)) {
            return *known;
        }

        let renamed = self.exchanged_local(first, low, high);
        self.tables.exchanged_firsts.insert((first, low, high), renamed);
        renamed
    }

    fn exchanged_local(&mut self, local: u32, low: usize, high: usize) -> u32 {
        let [p, q] = [low, high].map(|rank| Pid::new(self.tables.free[rank]));
        let exchanged = |id: Pid| match id {
            _ if id == p => q,
            _ if id == q => p,
            _ => id,
        };
        let renamed = self.locals.value(local).rename(&exchanged);
        self.locals.number_near(Some(local), renamed)
    }
}

/// A hash of two numbers. A collision is a tie, which only costs time.
#[inline]
fn mix(a: u64, b: u64) -> u64 {
    let product = (a.wrapping_add(0x9e37_79b9).wrapping_mul(0xbf58_476d_1ce4_e5b9) ^ b)
        .wrapping_mul(0x94d0_49bb_1331_11eb);
    product ^ product >> 32
}
