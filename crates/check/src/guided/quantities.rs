//! The numbers and collections in the state of a process, also those inside structs and options.
//!
//! Example: a Raft server has the numbers `term`, `commit` and `log.len()`, the number `matched[q]`
//! for each peer, and the collection `log`.

use super::digest::{Digest, variant};
use heardof_core::{Datum, Pid, Sort};

/// The most quantities of each kind. The fields that the properties read come first.
const MAX_NUMBERS: usize = 20;
const MAX_COLLECTIONS: usize = 6;
const MAX_MODES: usize = 4;

/// The most items of a collection that are compared.
const MAX_ITEMS: usize = 64;

/// `None` if an option on the way is empty, or a map lacks the key.
pub(super) type Number = Option<u64>;

/// Positions in nested structs, tuples and options.
#[derive(Clone, Default)]
struct Path(Vec<usize>);

enum Measure {
    Value,
    Size,
    /// A number inside the last item.
    Last(Path),
}

/// The items of a collection, or one part of each.
struct Column {
    collection: Path,
    item: Path,
    sort: Sort,
}

/// Where the quantities are in a state.
#[derive(Default)]
pub(super) struct Layout {
    numbers: Vec<(Path, Measure)>,
    /// Ids, sets of ids, and maps from ids to numbers.
    by_peer: Vec<Path>,
    columns: Vec<Column>,
    /// Positions in `columns` of those with equal sorts.
    comparable: Vec<(usize, usize)>,
    /// Enums and truth values.
    modes: Vec<Path>,
    /// The position in `numbers` of the one that is declared first. Mostly it is a term or a view.
    epoch: Option<usize>,
}

/// The quantities of one state.
pub(super) struct Quantities {
    pub(super) numbers: Vec<Number>,
    /// By peer.
    pub(super) by_peer: Vec<Vec<Number>>,
    /// The digests of the items, each with its key or position.
    columns: Vec<Vec<Digest>>,
    /// The variants of its enums, and its truth values.
    pub(super) mode: Digest,
    /// Its first number in the order of declaration.
    pub(super) epoch: Number,
}

impl Path {
    fn and(&self, position: usize) -> Path {
        Path([&self.0[..], &[position]].concat())
    }

    fn of<'d>(&self, value: &'d Datum) -> Option<&'d Datum> {
        self.0.iter().try_fold(value, |value, k| match value {
            Datum::Struct(_, _, parts) | Datum::Tuple(parts) => parts.get(*k),
            Datum::Option(inner) => inner.as_deref(),
            _ => None,
        })
    }
}

impl Layout {
    /// Takes these fields of the state, each with its index.
    pub(super) fn new<'s>(fields: impl Iterator<Item = (usize, &'s Sort)>) -> Layout {
        let mut layout = Layout::default();
        for (path, sort) in fields.flat_map(|(k, sort)| parts(Path(vec![k]), sort)) {
            layout.add(path, sort);
        }
        layout.numbers.truncate(MAX_NUMBERS);
        let values =
            layout.numbers.iter().enumerate().filter(|(_, it)| matches!(it.1, Measure::Value));
        layout.epoch = values.min_by_key(|(_, (path, _))| &path.0).map(|(k, _)| k);
        layout.by_peer.truncate(MAX_COLLECTIONS);
        layout.modes.truncate(MAX_MODES);

        // A part of the items matters only if another collection consists of such values.
        let whole = layout.columns.iter().filter(|column| column.item.0.is_empty());
        let whole = Vec::from_iter(whole.map(|column| column.sort.clone()));
        layout.columns.retain(|column| whole.contains(&column.sort));
        layout.columns.truncate(MAX_COLLECTIONS);

        let columns = || layout.columns.iter().enumerate();
        let pairs = columns().flat_map(|a| columns().map(move |b| (a, b)));
        let pairs = pairs.filter(|((_, a), (_, b))| a.sort == b.sort);
        layout.comparable = pairs.map(|((a, _), (b, _))| (a, b)).take(MAX_NUMBERS).collect();
        layout
    }

    fn add(&mut self, path: Path, sort: &Sort) {
        match sort {
            Sort::Nat | Sort::Word(_) => self.numbers.push((path, Measure::Value)),
            Sort::Bool | Sort::Enum(..) => self.modes.push(path),
            Sort::Pid => self.by_peer.push(path),
            Sort::Set(item) if **item == Sort::Pid => self.by_peer.push(path),
            Sort::Map(key, _) if **key == Sort::Pid => self.by_peer.push(path),
            Sort::Set(item) | Sort::Map(_, item) => self.add_collection(path, item),
            _ => {}
        }
    }

    fn add_collection(&mut self, collection: Path, item: &Sort) {
        let inner = parts(Path::default(), item);
        let number = inner.iter().find(|(_, sort)| matches!(sort, Sort::Nat | Sort::Word(_)));
        let last = number.map(|(path, _)| Measure::Last(path.clone()));
        for measure in [Measure::Size].into_iter().chain(last) {
            self.numbers.push((collection.clone(), measure));
        }

        for (item, sort) in inner {
            self.columns.push(Column { collection: collection.clone(), item, sort: sort.clone() });
        }
    }

    pub(super) fn quantities(&self, state: &Datum, n: usize) -> Quantities {
        let measured = |(path, measure): &(Path, Measure)| {
            let value = path.of(state)?;
            match measure {
                Measure::Value => number(value),
                Measure::Size => Some(items(value).len() as u64),
                Measure::Last(inner) => number(inner.of(items(value).last()?.1)?),
            }
        };
        let numbers = Vec::from_iter(self.numbers.iter().map(measured));

        let of_peer = |q| self.by_peer.iter().map(|path| about(path.of(state)?, q)).collect();
        let by_peer = Vec::from_iter(Pid::all(n).map(of_peer));

        let digests = |column: &Column| {
            let items = column.collection.of(state).map_or(vec![], items);
            let items = items.into_iter().take(MAX_ITEMS);
            items.map(|(key, item)| key.and(column.item.of(item))).collect()
        };
        let columns = Vec::from_iter(self.columns.iter().map(digests));

        let mode = self.modes.iter().map(|path| path.of(state).map(variant));
        let mode = mode.fold(Digest::default(), Digest::and);
        let epoch = self.epoch.and_then(|k| numbers[k]);
        Quantities { numbers, by_peer, columns, mode, epoch }
    }

    /// For each two comparable collections: how many first items of the one in `a` are in `b`.
    pub(super) fn shared<'q>(
        &'q self,
        a: &'q Quantities,
        b: &'q Quantities,
    ) -> impl Iterator<Item = Number> + 'q {
        self.comparable.iter().map(|(j, k)| {
            let other = &b.columns[*k];
            let items = a.columns[*j].iter().enumerate();
            let is_shared = |(at, item): &(usize, &Digest)| {
                other.get(*at) == Some(item) || other.contains(item)
            };
            Some(items.take_while(is_shared).count() as u64)
        })
    }
}

/// A value of this sort, and the values inside its structs, tuples and options.
fn parts(path: Path, sort: &Sort) -> Vec<(Path, &Sort)> {
    let inner = match sort {
        Sort::Struct(_, fields) => fields.iter().map(|(_, sort)| sort).collect(),
        Sort::Tuple(sorts) => sorts.iter().collect(),
        Sort::Option(inner) => vec![&**inner],
        _ => vec![],
    };
    let inner = inner.into_iter().enumerate().flat_map(|(k, sort)| parts(path.and(k), sort));
    [(path.clone(), sort)].into_iter().chain(inner).collect()
}

fn number(value: &Datum) -> Number {
    match value {
        Datum::Nat(k) => Some(*k),
        Datum::Int(k) => u64::try_from(*k).ok(),
        _ => None,
    }
}

/// The items of a collection, each with the digest of its key or position.
fn items(collection: &Datum) -> Vec<(Digest, &Datum)> {
    match collection {
        Datum::Set(items) => items.iter().map(|item| (Digest::default(), item)).collect(),
        Datum::Map(entries) => entries.iter().map(|(k, item)| (Digest::of(k), item)).collect(),
        other => {
            let items = other.as_sequence().unwrap_or_default().iter().enumerate();
            items.map(|(k, item)| (Digest::of(&Datum::nat(k)), item)).collect()
        }
    }
}

/// What an id, or a set or map of ids, has for `q`. Zero stands for no number.
fn about(value: &Datum, q: Pid) -> Number {
    let q = Datum::Pid(q);
    match value {
        Datum::Set(ids) => ids.contains(&q).then_some(0),
        Datum::Map(entries) => entries.get(&q).map(|value| number(value).unwrap_or(0)),
        id => (*id == q).then_some(0),
    }
}
