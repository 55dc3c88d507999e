//! Finite partial functions, as the logic has them.
//!
//! Example: after `*counts.entry(p).or_default() += 1` on an empty map, `counts[&p]` is 1.

use crate::Set;
use crate::set::{merged, sort};
use std::fmt;
use std::ops::Index;

/// A finite partial function. Kept sorted by key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Map<K, V>(pub(crate) Vec<(K, V)>);

impl<K, V> Default for Map<K, V> {
    fn default() -> Self {
        Map(Vec::new())
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for Map<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.0.iter().map(|(k, v)| (k, v))).finish()
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for Map<K, V> {
    /// Of several values for one key the first is kept.
    fn from_iter<I: IntoIterator<Item = (K, V)>>(items: I) -> Self {
        Map::of_list(items.into_iter().collect())
    }
}

impl<K: Ord, V> Map<K, V> {
    fn of_list(mut items: Vec<(K, V)>) -> Self {
        sort(&mut items, |a, b| a.0.cmp(&b.0));
        items.dedup_by(|later, earlier| later.0 == earlier.0);
        Map(items)
    }
}

impl<K, V> Map<K, V> {
    /// The function defined nowhere.
    pub fn new() -> Self {
        Self::default()
    }
    /// The size of the domain.
    pub fn len(&self) -> usize {
        self.0.len()
    }
    /// Whether it is defined nowhere.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
    /// The pairs, by key.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> + ExactSizeIterator {
        self.0.iter().map(|(k, v)| (k, v))
    }
    /// The pairs, by key, with values that can be changed.
    pub fn iter_mut(
        &mut self,
    ) -> impl DoubleEndedIterator<Item = (&K, &mut V)> + ExactSizeIterator {
        self.into_iter()
    }
    /// The values, by key, to be changed.
    pub fn values_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut V> + ExactSizeIterator {
        self.0.iter_mut().map(|(_, v)| v)
    }
    /// The pair with the smallest key.
    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next()
    }
    /// The pair with the largest key.
    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next_back()
    }
    /// Makes it undefined everywhere.
    pub fn clear(&mut self) {
        self.0.clear();
    }
    /// Takes the pairs away that do not satisfy `test`.
    pub fn retain(&mut self, mut test: impl FnMut(&K, &mut V) -> bool) {
        self.0.retain_mut(|(k, v)| test(k, v));
    }
}

impl<K: Ord, V> Map<K, V> {
    /// Whether it is defined at `k`.
    pub fn contains_key(&self, k: &K) -> bool {
        self.place(k).is_ok()
    }
    /// The value at `k`, if defined, to be changed.
    pub fn get_mut(&mut self, k: &K) -> Option<&mut V> {
        self.place(k).ok().map(|place| &mut self.0[place].1)
    }
    /// The entry for `key`, whether it is defined or not.
    pub fn entry(&mut self, key: K) -> MapEntry<'_, K, V> {
        MapEntry { place: self.place(&key), key, pairs: &mut self.0 }
    }
    /// Where `k` is, or where it belongs.
    fn place(&self, k: &K) -> Result<usize, usize> {
        self.0.binary_search_by(|(key, _)| key.cmp(k))
    }
}

impl<K: Ord + Clone, V: Clone> Map<K, V> {
    /// { k ↦ f(k) : k ∈ domain }
    pub fn on(domain: &Set<K>, f: impl Fn(&K) -> V) -> Self {
        Map(domain.iter().map(|k| (k.clone(), f(k))).collect())
    }
    /// The value at `k`, if defined.
    pub fn get(&self, k: &K) -> Option<&V> {
        self.place(k).ok().map(|place| &self.0[place].1)
    }
    /// Defines or redefines the value at `k`.
    pub fn insert(&mut self, k: K, v: V) {
        match self.place(&k) {
            Ok(place) => self.0[place].1 = v,
            Err(place) => self.0.insert(place, (k, v)),
        }
    }
    /// Makes it undefined at `k`.
    pub fn remove(&mut self, k: &K) {
        if let Ok(place) = self.place(k) {
            self.0.remove(place);
        }
    }
    /// The domain.
    pub fn keys(&self) -> Set<K> {
        self.0.iter().map(|(k, _)| k.clone()).collect()
    }
    /// The image.
    pub fn values(&self) -> Set<V>
    where
        V: Ord,
    {
        self.0.iter().map(|(_, v)| v.clone()).collect()
    }
    /// Defined where either is; where both are, self wins.
    pub fn merge(&self, other: &Self) -> Self {
        Map(merged(&self.0, &other.0, |a, b| a.0.cmp(&b.0)))
    }
    /// The largest key.
    pub fn max_key(&self) -> Option<&K> {
        self.0.last().map(|(k, _)| k)
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for Map<K, V> {
    /// Of several values for one key the last is kept, as with [`Map::insert`].
    fn from(pairs: [(K, V); N]) -> Self {
        pairs.into_iter().rev().collect()
    }
}

impl<K: Ord, V> Index<&K> for Map<K, V> {
    type Output = V;
    /// Panics if the map is not defined at `k`.
    fn index(&self, k: &K) -> &V {
        &self.0[self.place(k).unwrap_or_else(|_| panic!("no entry found for key"))].1
    }
}

impl<K: Ord, V> Extend<(K, V)> for Map<K, V> {
    /// Of several values for one key the last is kept, as with [`Map::insert`].
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, pairs: I) {
        for (k, v) in pairs {
            match self.place(&k) {
                Ok(place) => self.0[place].1 = v,
                Err(place) => self.0.insert(place, (k, v)),
            }
        }
    }
}

impl<'a, K: Ord + Copy + 'a, V: Copy + 'a> Extend<(&'a K, &'a V)> for Map<K, V> {
    fn extend<I: IntoIterator<Item = (&'a K, &'a V)>>(&mut self, pairs: I) {
        self.extend(pairs.into_iter().map(|(k, v)| (*k, *v)));
    }
}

impl<K, V> IntoIterator for Map<K, V> {
    type Item = (K, V);
    type IntoIter = std::vec::IntoIter<(K, V)>;
    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a, K, V> IntoIterator for &'a Map<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = std::iter::Map<std::slice::Iter<'a, (K, V)>, fn(&'a (K, V)) -> (&'a K, &'a V)>;
    fn into_iter(self) -> Self::IntoIter {
        self.0.iter().map(|(k, v)| (k, v))
    }
}

impl<'a, K, V> IntoIterator for &'a mut Map<K, V> {
    type Item = (&'a K, &'a mut V);
    type IntoIter =
        std::iter::Map<std::slice::IterMut<'a, (K, V)>, fn(&'a mut (K, V)) -> (&'a K, &'a mut V)>;
    fn into_iter(self) -> Self::IntoIter {
        self.0.iter_mut().map(|(k, v)| (&*k, v))
    }
}

/// The place of a key in a [`Map`]: the result of [`Map::entry`].
#[derive(Debug)]
pub struct MapEntry<'a, K, V> {
    pairs: &'a mut Vec<(K, V)>,
    key: K,
    place: Result<usize, usize>,
}

impl<'a, K, V> MapEntry<'a, K, V> {
    /// The value, after inserting `default` if there is none.
    pub fn or_insert(self, default: V) -> &'a mut V {
        self.or_insert_with(|| default)
    }
    /// The value, after inserting the default if there is none.
    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }
    /// The value, after inserting the result of `default` if there is none.
    pub fn or_insert_with(self, default: impl FnOnce() -> V) -> &'a mut V {
        let (Ok(place) | Err(place)) = self.place;
        if self.place.is_err() {
            self.pairs.insert(place, (self.key, default()));
        }
        &mut self.pairs[place].1
    }
    /// Changes the value if there is one.
    pub fn and_modify(self, change: impl FnOnce(&mut V)) -> Self {
        if let Ok(place) = self.place {
            change(&mut self.pairs[place].1);
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    /// Each statement has the same result on a `Map` as on a `BTreeMap`, and leaves the same pairs.
    macro_rules! as_in_std {
        ($m:ident: $($statement:expr;)*) => {$(
            for key in 0..4_u8 {
                let pairs = [(1_u8, 10_u8), (key, 20)];
                let (mut own, mut theirs) = (Map::new(), BTreeMap::from(pairs));
                own.extend(pairs);
                let results = ({ let $m = &mut own; format!("{:?}", $statement) }, { let $m = &mut theirs; format!("{:?}", $statement) });
                assert_eq!(results.0, results.1, "{}", stringify!($statement));
                assert!(own.into_iter().eq(theirs), "{}", stringify!($statement));
            }
        )*};
    }

    #[test]
    fn methods_with_the_names_of_std_have_their_meaning() {
        as_in_std! { m:
            (m[&1], m.contains_key(&2), m.first_key_value(), m.last_key_value());
            m.entry(2).and_modify(|v| *v += 1).or_insert(5);
            m.entry(0).or_default();
            m.get_mut(&3).map(|v| std::mem::replace(v, 7));
            m.values_mut().for_each(|v| *v += 1);
            m.iter_mut().rev().collect::<Vec<_>>();
            m.retain(|k, v| *k > 1 || *v < 20);
            m.extend([(2, 1), (0, 2), (2, 3)]);
            m.clear();
        }
    }
}
