//! Maps from byte strings, in the order of digests: of keys, of fields and of members.
//!
//! So a scan goes on where it was by a number alone, in parts of bounded size, whatever the strings
//! begin with; and a random element is found without walking to it.

use super::footprint::{ELEMENT, Footprint};
use equivalent::{Comparable, Equivalent};
use heardof_core::value::digest_bytes;
use imbl::OrdMap;
use std::cmp::Ordering;

/// Digests, which are the cursors of scans, have 52 bits: many clients read numbers as
/// floating-point numbers of 64 bits.
const UNUSED_BITS: u32 = 12;
/// A random element of a map that is not longer is chosen by its place: each is as likely as any
/// other.
const SHORT: usize = 1024;
/// In a longer one it is one of so many after a random digest.
const NEAR: u64 = 64;

/// Never 0: that is where scans begin and end.
fn digest(bytes: &[u8]) -> u64 {
    shortened(digest_bytes(bytes))
}

fn shortened(digest: u64) -> u64 {
    (digest >> UNUSED_BITS) + 1
}

/// A byte string with its digest.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Name {
    digest: u64,
    bytes: Box<[u8]>,
}

/// The same, borrowed.
struct Sought<'a>(u64, &'a [u8]);

impl<'a> Sought<'a> {
    #[inline]
    fn new(bytes: &'a [u8]) -> Sought<'a> {
        Sought(digest(bytes), bytes)
    }
}

impl Equivalent<Name> for Sought<'_> {
    #[inline]
    fn equivalent(&self, name: &Name) -> bool {
        self.0 == name.digest && *self.1 == *name.bytes
    }
}

impl Comparable<Name> for Sought<'_> {
    #[inline]
    fn compare(&self, name: &Name) -> Ordering {
        self.0.cmp(&name.digest).then_with(|| self.1.cmp(&name.bytes))
    }
}

/// A map from byte strings. A copy costs nothing: what changes afterwards is copied then.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Table<V: Clone> {
    map: OrdMap<Name, V>,
    /// The footprint of the names and the values.
    bytes: usize,
}

impl<V: Clone> Default for Table<V> {
    fn default() -> Self {
        Table { map: OrdMap::new(), bytes: 0 }
    }
}

impl<V: Clone> Footprint for Table<V> {
    fn footprint(&self) -> usize {
        self.bytes
    }
}

impl<V: Clone + Footprint> Table<V> {
    /// What was there before comes back.
    pub(super) fn insert(&mut self, name: &[u8], value: V) -> Option<V> {
        self.bytes += value.footprint();
        if let Some(held) = self.get_mut(name) {
            let before = std::mem::replace(held, value);
            self.bytes -= before.footprint();
            return Some(before);
        }

        self.bytes += ELEMENT + name.len();
        self.map.insert(Name { digest: digest(name), bytes: name.into() }, value)
    }

    pub(super) fn remove(&mut self, name: &[u8]) -> Option<V> {
        let value = self.map.remove(&Sought::new(name))?;
        self.bytes -= ELEMENT + name.len() + value.footprint();
        Some(value)
    }
}

impl<V: Clone> Table<V> {
    pub(super) fn len(&self) -> usize {
        self.map.len()
    }
    pub(super) fn is_empty(&self) -> bool {
        self.map.is_empty()
    }
    #[inline]
    pub(super) fn get(&self, name: &[u8]) -> Option<&V> {
        self.map.get(&Sought::new(name))
    }
    /// The footprint of the value must stay the same.
    #[inline]
    pub(super) fn get_mut(&mut self, name: &[u8]) -> Option<&mut V> {
        self.map.get_mut(&Sought::new(name))
    }
    pub(super) fn contains(&self, name: &[u8]) -> bool {
        self.get(name).is_some()
    }
    pub(super) fn iter(&self) -> impl Iterator<Item = (&[u8], &V)> {
        self.map.iter().map(|(name, value)| (&*name.bytes, value))
    }
    pub(super) fn names(&self) -> impl Iterator<Item = &[u8]> {
        self.map.keys().map(|name| &*name.bytes)
    }

    /// All names, beginning with this one.
    pub(super) fn around<'a>(&'a self, name: &'a [u8]) -> impl Iterator<Item = &'a [u8]> {
        let all = self.map.range(Sought::new(name)..).chain(self.map.range(..Sought::new(name)));
        all.map(|(name, _)| &*name.bytes)
    }

    /// The values of the names with this result of [`digest_bytes`].
    pub(super) fn with_digest(&self, digest: u64) -> impl Iterator<Item = &V> {
        let near = self.map.range(Sought(shortened(digest), &[])..);
        near.take_while(move |(name, _)| name.digest == shortened(digest))
            .filter(move |(name, _)| digest_bytes(&name.bytes) == digest)
            .map(|(_, value)| value)
    }

    /// Visits `count` elements from a cursor on, and more if their digests are the same; the next
    /// cursor, 0 at the end. Whatever else comes and goes, scans meet every element that is there
    /// all the time.
    pub(super) fn scan<'a>(
        &'a self,
        from: u64,
        count: usize,
        mut visit: impl FnMut(&'a [u8], &'a V),
    ) -> u64 {
        let mut last = 0;
        for (k, (name, value)) in self.map.range(Sought(from, &[])..).enumerate() {
            if k >= count && name.digest != last {
                return name.digest;
            }
            last = name.digest;
            visit(&name.bytes, value);
        }
        0
    }

    /// An element, by a random number.
    pub(super) fn pick(&self, random: u64) -> Option<(&[u8], &V)> {
        let found = if self.len() <= SHORT {
            self.map.iter().nth((random % self.len().max(1) as u64) as usize)
        } else {
            let from = Sought((random >> UNUSED_BITS) + 1, &[]);
            self.map.range(from..).chain(self.map.iter()).nth((random % NEAR) as usize)
        };
        found.map(|(name, value)| (&*name.bytes, value))
    }

    /// The results of `count` calls of [`pick`](Table::pick).
    pub(super) fn pick_many(
        &self,
        count: usize,
        mut random: impl FnMut() -> u64,
    ) -> Vec<(&[u8], &V)> {
        if count > 1 && (1..=SHORT).contains(&self.len()) {
            // `pick` would walk through a short map once for each element.
            let all: Vec<_> = self.iter().collect();
            return (0..count).map(|_| all[(random() % all.len() as u64) as usize]).collect();
        }
        (0..count).filter_map(|_| self.pick(random())).collect()
    }

    /// `count` different elements, or all.
    pub(super) fn choose(&self, count: usize, mut random: impl FnMut() -> u64) -> Vec<(&[u8], &V)> {
        if count > self.len() / 4 {
            let mut all: Vec<_> = self.iter().collect();
            let count = count.min(all.len());
            for k in 0..count {
                let other = k + (random() % (all.len() - k) as u64) as usize;
                all.swap(k, other);
            }
            all.truncate(count);
            return all;
        }
        let mut chosen = OrdMap::new();
        while chosen.len() < count {
            let Some((name, value)) = self.pick(random()) else { break };
            chosen.insert(name, value);
        }
        chosen.into_iter().collect()
    }
}
