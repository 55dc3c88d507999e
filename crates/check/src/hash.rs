//! Hash tables with a fixed, fast hasher, so that every run visits states in the same order.

use std::cell::OnceCell;
use std::hash::{BuildHasherDefault, Hash, Hasher};

/// The multiply-and-rotate hash of short integer keys. Not for keys an enemy chooses.
#[derive(Clone, Copy, Default)]
pub(crate) struct Fast(u64);

const MIX: u64 = 0x517c_c1b7_2722_0a95;

impl Hasher for Fast {
    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks::<8>();
        words.iter().for_each(|word| self.write_u64(u64::from_le_bytes(*word)));
        if !rest.is_empty() {
            self.write_u64(rest.iter().fold(0, |word, byte| word << 8 | u64::from(*byte)));
        }
    }
    fn write_u8(&mut self, v: u8) {
        self.write_u64(u64::from(v));
    }
    fn write_u16(&mut self, v: u16) {
        self.write_u64(u64::from(v));
    }
    fn write_u32(&mut self, v: u32) {
        self.write_u64(u64::from(v));
    }
    fn write_u64(&mut self, v: u64) {
        self.0 = (self.0.rotate_left(26) ^ v).wrapping_mul(MIX);
    }
    fn write_usize(&mut self, v: usize) {
        self.write_u64(v as u64);
    }
    fn finish(&self) -> u64 {
        self.0 ^ (self.0 >> 29)
    }
}

/// A map with the fixed hasher.
#[expect(clippy::disallowed_types, reason = "only the default hasher is random")]
pub(crate) type FastMap<K, V> = std::collections::HashMap<K, V, BuildHasherDefault<Fast>>;

/// An open-addressing index of items that are numbered from 0 and stored elsewhere. A bucket holds
/// 32 bits of the hash and the number plus one, so that neither a collision nor growth reads an
/// item.
struct Index {
    buckets: Vec<u64>,
    len: usize,
}

impl Default for Index {
    fn default() -> Self {
        Index { buckets: vec![0; 16], len: 0 }
    }
}

impl Index {
    /// The first bucket to probe. It comes from the high bits, so growth writes the new table
    /// almost in order.
    #[inline]
    fn home(&self, hash: u64) -> usize {
        (((hash >> 32) * self.buckets.len() as u64) >> 32) as usize
    }

    /// The number of the item with this hash that satisfies `is_it`, or else the bucket for it.
    #[inline]
    fn find(&self, hash: u64, is_it: impl Fn(usize) -> bool) -> Result<usize, usize> {
        let mut place = self.home(hash);
        loop {
            match self.buckets[place] {
                0 => return Err(place),
                bucket if (bucket ^ hash) >> 32 == 0 && is_it(bucket as u32 as usize - 1) => {
                    return Ok(bucket as u32 as usize - 1);
                }
                _ => place = (place + 1) & (self.buckets.len() - 1),
            }
        }
    }

    /// Adds the next item at the bucket that `find` returned, and returns its number.
    #[inline]
    fn add(&mut self, place: usize, hash: u64) -> usize {
        self.len += 1;
        assert!(self.len < 1 << 31, "fewer than 2^31 items fit into memory");
        self.buckets[place] = hash >> 32 << 32 | self.len as u64;
        if 4 * self.len > 3 * self.buckets.len() {
            self.grow();
        }
        self.len - 1
    }

    /// Removes all items. The next ones will be about as many.
    fn clear(&mut self) {
        let buckets = (2 * self.len).next_power_of_two().clamp(16, self.buckets.len());
        self.buckets.clear();
        self.buckets.resize(buckets, 0);
        self.len = 0;
    }

    fn grow(&mut self) {
        let larger = vec![0; 2 * self.buckets.len()];
        for bucket in
            std::mem::replace(&mut self.buckets, larger).into_iter().filter(|bucket| *bucket != 0)
        {
            let (Ok(place) | Err(place)) = self.find(bucket, |_| false);
            self.buckets[place] = bucket;
        }
    }
}

/// Numbers for values: equal values, equal numbers, in the order of first sight.
pub(crate) struct Interner<T> {
    index: Index,
    values: Vec<T>,
}

impl<T> Default for Interner<T> {
    fn default() -> Self {
        Interner { index: Index::default(), values: vec![] }
    }
}

impl<T: Eq + Hash> Interner<T> {
    /// The number of `value`.
    pub(crate) fn number(&mut self, value: T) -> u32 {
        let mut hasher = Fast::default();
        value.hash(&mut hasher);
        let number =
            self.index.find(hasher.0, |k| self.values[k] == value).unwrap_or_else(|place| {
                self.values.push(value);
                self.index.add(place, hasher.0)
            });
        number as u32
    }
    /// The same, with a copy of `value` only if it is new.
    pub(crate) fn number_of(&mut self, value: &T) -> u32
    where
        T: Clone,
    {
        let mut hasher = Fast::default();
        value.hash(&mut hasher);
        let number =
            self.index.find(hasher.0, |k| self.values[k] == *value).unwrap_or_else(|place| {
                self.values.push(value.clone());
                self.index.add(place, hasher.0)
            });
        number as u32
    }
    /// The value of a number.
    pub(crate) fn value(&self, k: u32) -> &T {
        &self.values[k as usize]
    }
    /// All values, by their numbers.
    pub(crate) fn values(&self) -> &[T] {
        &self.values
    }
}

/// Numbers for lists of any length, which are stored in one arena.
pub(crate) struct Slices<T> {
    items: Vec<T>,
    /// Where each list begins, and where the last one ends.
    starts: Vec<u32>,
    index: Index,
}

impl<T> Default for Slices<T> {
    fn default() -> Self {
        Slices { items: vec![], starts: vec![0], index: Index::default() }
    }
}

impl<T: Copy + Eq + Into<u64>> Slices<T> {
    /// The number of `list`. A new list gets the next one.
    #[inline]
    pub(crate) fn number(&mut self, list: &[T]) -> u32 {
        let mut hasher = Fast(list.len() as u64);
        list.iter().for_each(|item| hasher.write_u64((*item).into()));

        let found = self.index.find(hasher.0, |k| self.get(k as u32) == list);
        found.unwrap_or_else(|place| {
            self.items.extend_from_slice(list);
            let end =
                u32::try_from(self.items.len()).expect("fewer than 2^32 items fit into memory");
            self.starts.push(end);
            self.index.add(place, hasher.0)
        }) as u32
    }
    /// The list with this number.
    #[inline]
    pub(crate) fn get(&self, k: u32) -> &[T] {
        &self.items[self.starts[k as usize] as usize..self.starts[k as usize + 1] as usize]
    }
    /// How many lists there are.
    pub(crate) fn len(&self) -> usize {
        self.index.len
    }
    /// The sum of their lengths.
    pub(crate) fn items(&self) -> usize {
        self.items.len()
    }
}

/// A set of states, each a row of `width` words, numbered in the order of insertion and stored in
/// one arena.
pub(crate) struct States {
    width: usize,
    words: Vec<u32>,
    /// The number of the first state of the current layer. `index` has only that layer.
    base: usize,
    index: Index,
    /// An index of all layers, if there are several and a state was looked for.
    whole: OnceCell<Index>,
}

impl States {
    /// No state yet.
    pub(crate) fn new(width: usize) -> Self {
        States { width, words: vec![], base: 0, index: Index::default(), whole: OnceCell::new() }
    }
    /// How many.
    pub(crate) fn len(&self) -> usize {
        self.base + self.index.len
    }
    /// State number `k`.
    #[inline]
    pub(crate) fn row(&self, k: usize) -> &[u32] {
        &self.words[k * self.width..(k + 1) * self.width]
    }
    /// The number of `row`, and whether it is new.
    #[inline]
    pub(crate) fn insert(&mut self, row: &[u32]) -> (usize, bool) {
        assert_eq!(row.len(), self.width);
        if self.base > 0 {
            self.join_layers();
        }
        self.insert_hashed(row, hash_of(row))
    }
    #[inline]
    fn insert_hashed(&mut self, row: &[u32], hash: u64) -> (usize, bool) {
        match self.find(&self.index, self.base, row, hash) {
            Ok(k) => (self.base + k, false),
            Err(place) => {
                self.words.extend_from_slice(row);
                (self.base + self.index.add(place, hash), true)
            }
        }
    }
    /// Promises that no row that [`States::insert_all`] gets from now on equals an earlier one. The
    /// index then needs room for one layer only, and stays in the processor's cache.
    pub(crate) fn begin_layer(&mut self) {
        self.base = self.len();
        self.index.clear();
    }
    /// Inserts rows that follow each other in `rows`, and calls `on_new` with the position of each
    /// that is new.
    pub(crate) fn insert_all(&mut self, rows: &[u32], mut on_new: impl FnMut(usize)) {
        self.whole.take();
        for (batch, start) in rows.chunks(BATCH * self.width).zip((0..).step_by(BATCH)) {
            let mut hashes = [0; BATCH];
            let hashes = &mut hashes[..batch.len() / self.width];
            hashes
                .iter_mut()
                .zip(batch.chunks_exact(self.width))
                .for_each(|(hash, row)| *hash = hash_of(row));
            // Most buckets are not in the processor's cache. These reads do not depend on each
            // other, so their misses overlap.
            std::hint::black_box(
                hashes.iter().fold(0, |sum, hash| sum ^ self.index.buckets[self.index.home(*hash)]),
            );
            for (k, (hash, row)) in hashes.iter().zip(batch.chunks_exact(self.width)).enumerate() {
                if self.insert_hashed(row, *hash).1 {
                    on_new(start + k);
                }
            }
        }
    }
    /// The number of `row`, if it is there.
    #[inline]
    pub(crate) fn get(&self, row: &[u32]) -> Option<usize> {
        let index =
            if self.base == 0 { &self.index } else { self.whole.get_or_init(|| self.indexed()) };
        self.find(index, 0, row, hash_of(row)).ok()
    }
    #[inline]
    fn find(&self, index: &Index, base: usize, row: &[u32], hash: u64) -> Result<usize, usize> {
        // Rows are short: comparing word by word is cheaper than the call that `==` on slices
        // makes.
        index.find(hash, |k| self.row(base + k).iter().zip(row).all(|(a, b)| a == b))
    }
    #[cold]
    fn join_layers(&mut self) {
        self.index = self.whole.take().unwrap_or_else(|| self.indexed());
        self.base = 0;
    }
    #[cold]
    fn indexed(&self) -> Index {
        let mut index = Index::default();
        for hash in self.words.chunks_exact(self.width).map(hash_of) {
            let (Ok(place) | Err(place)) = index.find(hash, |_| false);
            index.add(place, hash);
        }
        index
    }
}

/// The processes of a mask.
#[inline]
pub(crate) fn members(mut mask: u64) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let p = (mask != 0).then(|| mask.trailing_zeros() as usize)?;
        mask &= mask - 1;
        Some(p)
    })
}

/// The rows that [`States::insert_all`] looks up together.
pub(crate) const BATCH: usize = 32;

#[inline]
fn hash_of(row: &[u32]) -> u64 {
    let mut hasher = Fast::default();
    row.iter().for_each(|word| hasher.write_u32(*word));
    hasher.0
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    #[test]
    fn states_are_a_set_with_numbers() {
        let (mut states, mut twin) = (States::new(2), BTreeMap::new());
        for k in 0..20_000u32 {
            let row = [k * 7919 % 1009, k % 13];
            let next = twin.len();
            let expected = *twin.entry(row).or_insert(next);
            assert_eq!(states.insert(&row), (expected, expected == next));
        }
        assert_eq!(states.len(), twin.len());
        assert!(twin.iter().all(|(row, k)| states.row(*k) == row && states.get(row) == Some(*k)));
        assert_eq!(states.get(&[5000, 0]), None);
        let mut together = States::new(2);
        let rows: Vec<u32> = (0..20_000).flat_map(|k| [k * 7919 % 1009, k % 13]).collect();
        let mut new = vec![];
        together.insert_all(&rows, |k| new.extend_from_slice(&rows[2 * k..2 * k + 2]));
        assert_eq!((&together.words, &new), (&states.words, &states.words));

        let known = together.len();
        together.begin_layer();
        together.insert_all(&[5000, 0, 5000, 1, 5000, 0], |_| {});
        assert_eq!([[5000, 1], [0, 0]].map(|row| together.get(&row)), [Some(known + 1), Some(0)]);
        assert_eq!(together.insert(&[0, 0]), (0, false));
        assert_eq!(together.insert(&[5000, 2]), (known + 2, true));
    }
}
