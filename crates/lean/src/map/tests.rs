//! Compares the map and the set with those of the standard library, on random operations.

use super::{FULL, SortedMap};
use crate::SortedSet;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Bound;

/// A linear congruential generator.
struct Random(u64);

impl Random {
    fn below(&mut self, limit: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) % limit
    }

    fn bound(&mut self, key: u64) -> Bound<u64> {
        [Bound::Included(key), Bound::Excluded(key), Bound::Unbounded][self.below(3) as usize]
    }
}

/// Evaluates an expression for both maps, and compares the results.
macro_rules! same {
    ($maps:expr, |$map:ident| $expression:expr) => {
        assert_eq!(
            {
                let $map = &mut $maps.0;
                $expression
            },
            {
                let $map = &mut $maps.1;
                $expression
            },
            "{}",
            stringify!($expression)
        )
    };
}

type Maps = (SortedMap<u64, u64>, BTreeMap<u64, u64>);

fn digest(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn change(maps: &mut Maps, random: &mut Random, keys: u64) {
    let key = random.below(keys);
    let value = random.below(100);
    let count = random.below(keys / 2 + 1);

    match random.below(13) {
        0 => same!(maps, |map| map.insert(key, value)),
        1 => same!(maps, |map| map.remove(&key)),
        2 => same!(maps, |map| map.extend((key..key + count).map(|key| (key, value)))),
        3 => same!(maps, |map| map.extend((0..count).map(|step| (step * 37 % keys, value)))),
        4 => same!(maps, |map| Vec::from_iter((0..count).map(|_| map.pop_first()))),
        5 => same!(maps, |map| Vec::from_iter((0..count / 2).map(|_| map.pop_last()))),
        6 => same!(maps, |map| map.retain(|key, old| (key + *old) % (value + 1) != 0)),
        7 => same!(maps, |map| map.retain(|key, _| key % (value + 1) == 0)),
        8 => same!(maps, |map| map.values_mut().for_each(|old| *old += value)),
        9 => same!(maps, |map| *map = map.split_off(&key)),
        10 => same!(maps, |map| {
            let mut later = map.split_off(&key);
            let parts = (format!("{map:?} {later:?}"), map.len(), later.len());
            map.append(&mut later);
            parts
        }),
        11 => same!(maps, |map| {
            let entry = |key| *map.entry(key).and_modify(|old| *old += 1).or_insert(key);
            Vec::from_iter((key..key + count).rev().map(entry))
        }),
        _ => {
            let is_removed = |key: &u64, _: &mut u64| key % 50 < value;
            let expected = Vec::from_iter(maps.1.extract_if(.., is_removed));
            assert_eq!(maps.0.extract(is_removed), expected);
        }
    }
}

fn compare(maps: &mut Maps, random: &mut Random, keys: u64) {
    let key = random.below(keys);
    let end = key + 1 + random.below(keys);
    let range = (random.bound(key), random.bound(end));

    same!(maps, |map| (map.len(), map.is_empty(), digest(map)));
    same!(maps, |map| (map.get(&key), map.first_key_value(), map.last_key_value()));
    same!(maps, |map| Vec::from_iter(map.clone()));
    same!(maps, |map| Vec::from_iter(map.range(range)));
    same!(maps, |map| Vec::from_iter(map.range(range).rev()));
    same!(maps, |map| Vec::from_iter(map.keys().rev().zip(map.values())));

    let chunks = &maps.0.chunks;
    assert!(chunks.iter().all(|chunk| chunk.len() < FULL));
    assert!(chunks.len() == 1 || chunks.iter().all(|chunk| !chunk.is_empty()));
}

#[test]
fn a_map_behaves_like_a_b_tree() {
    let mut most_chunks = 0;
    for (seed, keys) in (0..30).zip([3, 70, 600].into_iter().cycle()) {
        let mut random = Random(seed);
        let mut maps = Maps::default();

        for _ in 0..150 {
            let before = maps.clone();
            change(&mut maps, &mut random, keys);
            compare(&mut maps, &mut random, keys);

            assert_eq!(maps.0.cmp(&before.0), maps.1.cmp(&before.1));
            assert_eq!(maps.0 == before.0, maps.1 == before.1);
            most_chunks = most_chunks.max(maps.0.chunks.len());
        }
    }
    assert!(most_chunks > 8, "the maps stay small");
}

#[test]
fn sets_relate_like_b_trees() {
    let both = |bits: u32| {
        let elements = (0..4).filter(move |element| bits >> element & 1 == 1);
        (SortedSet::from_iter(elements.clone()), BTreeSet::from_iter(elements))
    };

    for bits in 0..256 {
        let (a, expected_a) = both(bits % 16);
        let (b, expected_b) = both(bits / 16);

        assert!(a.difference(&b).eq(expected_a.difference(&expected_b)));
        assert!(a.intersection(&b).eq(expected_a.intersection(&expected_b)));
        assert_eq!(a.is_subset(&b), expected_a.is_subset(&expected_b));
        assert_eq!(a.is_disjoint(&b), expected_a.is_disjoint(&expected_b));
        assert_eq!(a.cmp(&b), expected_a.cmp(&expected_b));
        assert_eq!(
            (digest(&a), format!("{a:?}")),
            (digest(&expected_a), format!("{expected_a:?}"))
        );
    }
}

#[test]
fn a_thinned_map_frees_its_memory() {
    let mut map = SortedMap::from_iter((0..10_000).map(|key| (key, ())));
    map.retain(|key, ()| key % 60 == 0);

    let capacity: usize = map.chunks.iter().map(Vec::capacity).sum();
    assert!(capacity < 8 * map.len(), "{capacity} places for {} entries", map.len());
}
