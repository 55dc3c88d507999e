//! An ordered map that compiles to a fraction of the code of a `BTreeMap`.
//!
//! For example, `SortedMap::from([(2, 'b'), (1, 'a')])` iterates over 1 and then 2. Its methods are
//! those of `BTreeMap`, and it prints, compares and hashes like one.
//!
//! The entries are in sorted chunks. A search takes logarithmic time. An insertion or removal moves
//! entries of one chunk, and now and then the list of chunks, which shows only beyond a million
//! entries.

mod iter;

pub use iter::{IntoIter, Iter, IterMut, Keys, Values};

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::{Bound, Index, RangeBounds};

/// A chunk is split when it has this many entries.
const FULL: usize = 64;
/// One of several chunks frees its spare capacity when it has shrunk to this many entries.
const SPARSE: usize = 4;

/// A map in the order of its keys.
#[derive(Clone)]
pub struct SortedMap<K, V> {
    /// A chunk is empty only if there is no other.
    chunks: Vec<Vec<(K, V)>>,
    len: usize,
}

/// The entry of a key, which may be vacant.
pub struct Entry<'a, K, V> {
    map: &'a mut SortedMap<K, V>,
    key: K,
    place: Result<Place, Place>,
}

/// A position. Only in the last chunk can it follow all entries, so equal positions are equal.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    chunk: usize,
    offset: usize,
}

const START: Place = Place { chunk: 0, offset: 0 };

#[expect(missing_docs, reason = "these are the methods of `BTreeMap`")]
impl<K, V> SortedMap<K, V> {
    pub const fn new() -> Self {
        SortedMap { chunks: Vec::new(), len: 0 }
    }

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub fn clear(&mut self) {
        *self = SortedMap::new();
    }

    pub fn iter(&self) -> Iter<'_, K, V> {
        Iter::new(self, START, self.end())
    }

    pub fn iter_mut(&mut self) -> IterMut<'_, K, V> {
        IterMut::new(&mut self.chunks)
    }

    pub fn keys(&self) -> Keys<'_, K, V> {
        Keys(self.iter())
    }

    pub fn values(&self) -> Values<'_, K, V> {
        Values(self.iter())
    }

    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.iter_mut().map(|(_, value)| value)
    }

    pub fn into_keys(self) -> impl Iterator<Item = K> {
        self.into_iter().map(|(key, _)| key)
    }

    pub fn into_values(self) -> impl Iterator<Item = V> {
        self.into_iter().map(|(_, value)| value)
    }

    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next()
    }

    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next_back()
    }

    pub fn pop_first(&mut self) -> Option<(K, V)> {
        if self.is_empty() { None } else { Some(self.remove_at(START)) }
    }

    pub fn pop_last(&mut self) -> Option<(K, V)> {
        if self.is_empty() { None } else { Some(self.remove_at(self.before(self.end()))) }
    }

    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        self.remove_where(&mut |key, value| !keep(key, value), &mut drop);
    }

    /// Removes the entries for which `is_removed` holds, and returns them in their order.
    pub fn extract(&mut self, mut is_removed: impl FnMut(&K, &mut V) -> bool) -> Vec<(K, V)> {
        let mut removed = vec![];
        self.remove_where(&mut is_removed, &mut |entry| removed.push(entry));
        removed
    }

    fn remove_where(
        &mut self,
        is_removed: &mut dyn FnMut(&K, &mut V) -> bool,
        take: &mut dyn FnMut((K, V)),
    ) {
        let mut place = START;
        for _ in 0..self.len {
            let (key, value) = self.at_mut(place);
            if is_removed(key, value) {
                take(self.remove_at(place));
            } else {
                place.offset += 1;
            }

            // If the removal has dropped the chunk, the place is already the start of the next.
            if place.chunk < self.chunks.len() && place.offset == self.chunk(place.chunk).len() {
                place = Place { chunk: place.chunk + 1, offset: 0 };
            }
        }
    }

    fn chunk(&self, index: usize) -> &[(K, V)] {
        self.chunks.as_slice()[index].as_slice()
    }

    fn at(&self, place: Place) -> &(K, V) {
        &self.chunk(place.chunk)[place.offset]
    }

    fn at_mut(&mut self, place: Place) -> &mut (K, V) {
        &mut self.chunks.as_mut_slice()[place.chunk].as_mut_slice()[place.offset]
    }

    fn end(&self) -> Place {
        match self.chunks.as_slice() {
            [] => START,
            [earlier @ .., last] => Place { chunk: earlier.len(), offset: last.len() },
        }
    }

    fn after(&self, Place { chunk, offset }: Place) -> Place {
        if offset + 1 == self.chunk(chunk).len() && chunk + 1 < self.chunks.len() {
            return Place { chunk: chunk + 1, offset: 0 };
        }
        Place { chunk, offset: offset + 1 }
    }

    fn before(&self, Place { chunk, offset }: Place) -> Place {
        match offset {
            0 => Place { chunk: chunk - 1, offset: self.chunk(chunk - 1).len() - 1 },
            _ => Place { chunk, offset: offset - 1 },
        }
    }

    /// Returns where the entry is afterwards.
    fn insert_at(&mut self, place: Place, key: K, value: V) -> Place {
        if self.chunks.is_empty() {
            self.chunks.insert(0, Vec::new());
        }
        let entries = &mut self.chunks.as_mut_slice()[place.chunk];
        entries.insert(place.offset, (key, value));
        self.len += 1;
        if entries.len() < FULL {
            return place;
        }

        // Ascending keys leave full chunks behind.
        let kept = if place.offset == FULL - 1 { FULL - 1 } else { FULL / 2 };
        let rest = entries.split_off(kept);
        self.chunks.insert(place.chunk + 1, rest);

        if place.offset < kept {
            return place;
        }
        Place { chunk: place.chunk + 1, offset: place.offset - kept }
    }

    fn remove_at(&mut self, place: Place) -> (K, V) {
        let is_only_chunk = self.chunks.len() == 1;
        let entries = &mut self.chunks.as_mut_slice()[place.chunk];
        let entry = entries.remove(place.offset);
        self.len -= 1;

        // The only chunk stays, so that a short queue allocates once.
        match entries.len() {
            _ if is_only_chunk => {}
            0 => drop(self.chunks.remove(place.chunk)),
            SPARSE => entries.shrink_to_fit(),
            _ => {}
        }
        entry
    }
}

#[expect(missing_docs, reason = "these are the methods of `BTreeMap`")]
impl<K: Ord, V> SortedMap<K, V> {
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        let Ok(place) = self.search(key) else { return None };
        Some(&self.at(place).1)
    }

    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let Ok(place) = self.search(key) else { return None };
        Some(&mut self.at_mut(place).1)
    }

    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.search(key).is_ok()
    }

    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.search(&key) {
            Ok(place) => Some(std::mem::replace(&mut self.at_mut(place).1, value)),
            Err(place) => {
                self.insert_at(place, key, value);
                None
            }
        }
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let Ok(place) = self.search(key) else { return None };
        Some(self.remove_at(place).1)
    }

    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        Entry { place: self.search(&key), map: self, key }
    }

    /// A range that ends before its start is empty.
    pub fn range<Q: Ord + ?Sized>(&self, range: impl RangeBounds<Q>) -> Iter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        self.between(range.start_bound(), range.end_bound())
    }

    /// Takes time in the number of chunks.
    pub fn split_off(&mut self, key: &K) -> Self {
        let (Ok(place) | Err(place)) = self.search(key);
        if place == self.end() {
            return SortedMap::new();
        }
        if place == START {
            return std::mem::take(self);
        }

        let mut chunks = self.chunks.split_off(place.chunk);
        if place.offset > 0 {
            let later = chunks[0].split_off(place.offset);
            self.chunks.insert(place.chunk, std::mem::replace(&mut chunks[0], later));
        }

        let mut len = 0;
        for entries in &chunks {
            len += entries.len();
        }
        self.len -= len;
        SortedMap { chunks, len }
    }

    pub fn append(&mut self, other: &mut Self) {
        self.extend(std::mem::take(other));
    }

    fn between<Q: Ord + ?Sized>(&self, start: Bound<&Q>, end: Bound<&Q>) -> Iter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        let boundary = |key: &Q, is_after: bool| match self.search(key) {
            Ok(place) if is_after => self.after(place),
            Ok(place) | Err(place) => place,
        };

        let front = match start {
            Bound::Included(key) => boundary(key, false),
            Bound::Excluded(key) => boundary(key, true),
            Bound::Unbounded => START,
        };
        let back = match end {
            Bound::Included(key) => boundary(key, true),
            Bound::Excluded(key) => boundary(key, false),
            Bound::Unbounded => self.end(),
        };
        Iter::new(self, front, back.max(front))
    }

    /// The place of the key, or else the one where it belongs. The searches of slices would each
    /// instantiate several functions.
    fn search<Q: Ord + ?Sized>(&self, key: &Q) -> Result<Place, Place>
    where
        K: Borrow<Q>,
    {
        if self.len == 0 {
            return Err(START);
        }

        // The first chunk that ends at the key or later, or else the last one.
        let mut chunk = 0;
        let mut last = self.chunks.len() - 1;
        while chunk < last {
            let middle = chunk.midpoint(last);
            let entries = self.chunk(middle);
            match entries[entries.len() - 1].0.borrow().cmp(key) {
                Ordering::Less => chunk = middle + 1,
                Ordering::Equal | Ordering::Greater => last = middle,
            }
        }

        let entries = self.chunk(chunk);
        let mut offset = 0;
        let mut end = entries.len();
        while offset < end {
            let middle = offset.midpoint(end);
            match entries[middle].0.borrow().cmp(key) {
                Ordering::Less => offset = middle + 1,
                Ordering::Equal => return Ok(Place { chunk, offset: middle }),
                Ordering::Greater => end = middle,
            }
        }
        Err(Place { chunk, offset })
    }
}

#[expect(missing_docs, reason = "these are the methods of `btree_map::Entry`")]
impl<'a, K, V> Entry<'a, K, V> {
    pub fn or_insert(self, value: V) -> &'a mut V {
        let place = match self.place {
            Ok(place) => place,
            Err(place) => self.map.insert_at(place, self.key, value),
        };
        &mut self.map.at_mut(place).1
    }

    pub fn or_insert_with(self, value: impl FnOnce() -> V) -> &'a mut V {
        match self.place {
            Ok(place) => &mut self.map.at_mut(place).1,
            Err(_) => self.or_insert(value()),
        }
    }

    pub fn or_insert_with_key(self, value: impl FnOnce(&K) -> V) -> &'a mut V {
        if let Ok(place) = self.place {
            return &mut self.map.at_mut(place).1;
        }
        let value = value(&self.key);
        self.or_insert(value)
    }

    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }

    pub fn and_modify(self, modify: impl FnOnce(&mut V)) -> Self {
        if let Ok(place) = self.place {
            modify(&mut self.map.at_mut(place).1);
        }
        self
    }
}

// As for a B-tree. A public type with a private map inherits this.
impl<K, V> Unpin for SortedMap<K, V> {}

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> Self {
        SortedMap::new()
    }
}

impl<K: Ord + Borrow<Q>, Q: Ord + ?Sized, V> Index<&Q> for SortedMap<K, V> {
    type Output = V;

    #[track_caller]
    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("no entry found for key")
    }
}

impl<K: Ord, V> Extend<(K, V)> for SortedMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(key, value);
        }
    }
}

impl<'a, K: Ord + Copy, V: Copy> Extend<(&'a K, &'a V)> for SortedMap<K, V> {
    fn extend<I: IntoIterator<Item = (&'a K, &'a V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(*key, *value);
        }
    }
}

/// Of equal keys, the first is kept, with the last value.
impl<K: Ord, V> FromIterator<(K, V)> for SortedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = SortedMap::new();
        map.extend(entries);
        map
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for SortedMap<K, V> {
    fn from(entries: [(K, V); N]) -> Self {
        SortedMap::from_iter(entries)
    }
}

impl<K, V> IntoIterator for SortedMap<K, V> {
    type Item = (K, V);
    type IntoIter = IntoIter<K, V>;

    fn into_iter(self) -> IntoIter<K, V> {
        IntoIter::new(self.chunks)
    }
}

impl<'a, K, V> IntoIterator for &'a SortedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Iter<'a, K, V> {
        self.iter()
    }
}

impl<'a, K, V> IntoIterator for &'a mut SortedMap<K, V> {
    type Item = (&'a K, &'a mut V);
    type IntoIter = IterMut<'a, K, V>;

    fn into_iter(self) -> IterMut<'a, K, V> {
        self.iter_mut()
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for SortedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        let mut others = other.iter();
        self.len == other.len && self.iter().all(|entry| others.next() == Some(entry))
    }
}

impl<K: Eq, V: Eq> Eq for SortedMap<K, V> {}

impl<K: PartialOrd, V: PartialOrd> PartialOrd for SortedMap<K, V> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        self.iter().partial_cmp(other)
    }
}

impl<K: Ord, V: Ord> Ord for SortedMap<K, V> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.iter().cmp(other)
    }
}

impl<K: Hash, V: Hash> Hash for SortedMap<K, V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.len);
        for entry in self {
            entry.hash(state);
        }
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for SortedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

#[cfg(test)]
mod tests;
