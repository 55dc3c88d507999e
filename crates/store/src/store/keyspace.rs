//! The keys with their values and deadlines, and their total [footprint](super::footprint).
//!
//! A key disappears at its deadline, but its memory is [reclaimed](Keyspace::reclaim) in steps. No
//! method shows an expired key, so it does not matter how far each replica has got with that. For
//! example, after a million keys have expired at once, `GET` and `DBSIZE` find none of them.

use super::footprint::{FREED_AT_ONCE, Footprint, free_in_background};
use super::table::Table;
use super::{Bytes, Held};
use std::collections::BTreeSet;
use std::ops::{Bound, Deref, DerefMut};
use std::sync::Arc;

/// A string that is overwritten keeps its allocation if that wastes at most so many bytes, or half.
const SPARE_BYTES: usize = 32;

#[derive(Clone, Debug, Default)]
pub(super) struct Keyspace {
    /// A copy costs nothing, and what changes afterwards is copied then.
    values: Table<Arc<Held>>,
    /// The sum of their sizes.
    value_bytes: usize,
    /// When keys expire, and the same in the order of time.
    deadlines: Table<u64>,
    next: BTreeSet<(u64, Bytes)>,
    now: u64,
    /// Some deadline may have passed.
    has_expired: bool,
    /// How many entries of `next` are at most `counted_until`.
    counted: usize,
    counted_until: u64,
    /// How many deadlines were set since the last step.
    new_deadlines: usize,
}

/// A value that is being changed. Its new footprint counts when this is dropped.
pub(super) struct Edit<'a, T: Footprint> {
    value: &'a mut T,
    before: usize,
    total: &'a mut usize,
}

/// `value_bytes` has it instead, because values change in place.
impl Footprint for Arc<Held> {
    #[inline]
    fn footprint(&self) -> usize {
        0
    }
}

/// What clients see.
impl Keyspace {
    #[inline]
    pub(super) fn get(&self, key: &[u8]) -> Option<&Arc<Held>> {
        self.values.get(key).filter(|_| !self.is_expired(key))
    }

    pub(super) fn contains(&self, key: &[u8]) -> bool {
        self.get(key).is_some()
    }

    pub(super) fn deadline(&self, key: &[u8]) -> Option<u64> {
        self.deadlines.get(key).copied().filter(|until| *until > self.now)
    }

    /// The earliest deadline of the keys with this [digest](heardof_core::value::digest_bytes).
    pub(super) fn deadline_by_digest(&self, digest: u64) -> Option<u64> {
        self.deadlines.with_digest(digest).copied().filter(|until| *until > self.now).min()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&[u8], &Arc<Held>)> {
        self.values.iter().filter(|(key, _)| !self.is_expired(key))
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &[u8]> {
        self.iter().map(|(key, _)| key)
    }

    pub(super) fn deadlines(&self) -> impl Iterator<Item = (&[u8], u64)> {
        self.deadlines.iter().map(|(key, until)| (key, *until)).filter(|(_, it)| *it > self.now)
    }

    /// How many keys there are, and how many of them have a deadline.
    pub(super) fn counts(&self) -> (usize, usize) {
        let expired = self.count_expired();
        (self.values.len().saturating_sub(expired), self.deadlines.len() - expired)
    }

    /// Spares later calls of [`counts`](Keyspace::counts) the keys that have expired so far.
    pub(super) fn remember_count(&mut self) {
        (self.counted, self.counted_until) = (self.count_expired(), self.now);
    }

    /// As [`Table::scan`]. Expired keys count as visited.
    pub(super) fn scan<'a>(
        &'a self,
        from: u64,
        count: usize,
        mut visit: impl FnMut(&'a [u8], &'a Held),
    ) -> u64 {
        self.values.scan(from, count, |key, held| {
            if !self.is_expired(key) {
                visit(key, held);
            }
        })
    }

    /// A key, by a random number.
    pub(super) fn pick(&self, random: u64) -> Option<&[u8]> {
        let (picked, _) = self.values.pick(random)?;
        self.values.around(picked).find(|key| !self.is_expired(key))
    }

    #[inline]
    fn is_expired(&self, key: &[u8]) -> bool {
        self.has_expired && self.deadlines.get(key).is_some_and(|until| *until <= self.now)
    }

    fn count_expired(&self) -> usize {
        let start = Bound::Included((self.counted_until.saturating_add(1), vec![]));
        let uncounted = self.next.range((start, Bound::Unbounded));
        self.counted + uncounted.take_while(|(until, _)| *until <= self.now).count()
    }
}

/// Changes. Each first removes an expired key of its name.
impl Keyspace {
    /// Puts a string at a key, which keeps its deadline.
    #[inline]
    pub(super) fn put(&mut self, key: &[u8], value: &[u8]) {
        self.purge(key);
        if let Some(Held::Text(text)) = self.values.get_mut(key).and_then(Arc::get_mut)
            && text.capacity() <= 2 * value.len() + SPARE_BYTES
        {
            self.value_bytes = self.value_bytes - text.len() + value.len();
            text.clear();
            return text.extend_from_slice(value);
        }
        self.insert(key, Held::Text(value.to_vec()).into());
    }

    /// Puts any value at a key, which keeps its deadline.
    pub(super) fn insert(&mut self, key: &[u8], held: Arc<Held>) {
        self.purge(key);
        self.value_bytes += held.size();
        if let Some(before) = self.values.insert(key, held) {
            self.release(before);
        }
    }

    /// `None` if the key is missing, or `select` refuses its value.
    pub(super) fn edit<T: Footprint>(
        &mut self,
        key: &[u8],
        select: impl FnOnce(&mut Held) -> Option<&mut T>,
    ) -> Option<Edit<'_, T>> {
        self.purge(key);
        let value = select(Arc::make_mut(self.values.get_mut(key)?))?;
        Some(Edit { before: value.footprint(), value, total: &mut self.value_bytes })
    }

    /// Returns whether the key was there.
    pub(super) fn remove(&mut self, key: &[u8]) -> bool {
        let is_expired = self.is_expired(key);
        self.remove_deadline(key);
        self.values.remove(key).map(|held| self.release(held)).is_some() && !is_expired
    }

    /// Removes the deadline of a key. Returns whether it had one.
    #[inline]
    pub(super) fn persist(&mut self, key: &[u8]) -> bool {
        // Most stores have no key that expires.
        !self.deadlines.is_empty() && {
            self.purge(key);
            self.remove_deadline(key)
        }
    }

    pub(super) fn set_deadline(&mut self, key: &[u8], until: u64) {
        assert!(until > self.now, "a new deadline is in the future");
        self.persist(key);
        self.deadlines.insert(key, until);
        self.next.insert((until, key.to_vec()));
        self.new_deadlines += 1;
    }

    pub(super) fn clear(&mut self) {
        let empty = Keyspace { now: self.now, ..Keyspace::default() };
        let before = std::mem::replace(self, empty);
        if before.footprint() > FREED_AT_ONCE {
            free_in_background(before);
        }
    }

    #[inline]
    fn purge(&mut self, key: &[u8]) {
        if self.is_expired(key) {
            self.remove(key);
        }
    }

    fn remove_deadline(&mut self, key: &[u8]) -> bool {
        let Some(until) = self.deadlines.remove(key) else { return false };
        self.next.remove(&(until, key.to_vec()));
        self.counted -= usize::from(until <= self.counted_until);
        true
    }

    fn release(&mut self, held: Arc<Held>) {
        self.value_bytes -= held.size();
        let is_last = Arc::strong_count(&held) == 1;
        if held.size() > FREED_AT_ONCE && is_last && !matches!(*held, Held::Text(_)) {
            free_in_background(held);
        }
    }
}

/// Time.
impl Keyspace {
    /// Hides the keys whose deadlines have passed, in constant time.
    pub(super) fn time(&mut self, now: u64) {
        self.now = now;
        self.has_expired = self.next.first().is_some_and(|(until, _)| *until <= now);
    }

    pub(super) fn has_expired(&self) -> bool {
        self.has_expired
    }

    /// Frees `most` expired keys, and one more for each deadline that was set since the last call.
    /// So writers cannot outrun it.
    pub(super) fn reclaim(&mut self, most: usize) {
        let most = most.saturating_add(std::mem::take(&mut self.new_deadlines));
        if !self.has_expired {
            return;
        }

        for _ in 0..most {
            let first = self.next.first().filter(|(until, _)| *until <= self.now);
            let Some((_, key)) = first.cloned() else { break };
            self.remove_deadline(&key);
            self.values.remove(&key).into_iter().for_each(|held| self.release(held));
        }
        self.time(self.now);
    }

    /// A copy in constant time, of which only the keys, values and deadlines may be read.
    pub(super) fn frozen(&self) -> Keyspace {
        Keyspace {
            values: self.values.clone(),
            deadlines: self.deadlines.clone(),
            next: BTreeSet::new(),
            ..*self
        }
    }
}

/// Expired keys count until they are reclaimed.
impl Footprint for Keyspace {
    fn footprint(&self) -> usize {
        self.values.footprint() + self.value_bytes + 2 * self.deadlines.footprint()
    }
}

impl PartialEq for Keyspace {
    fn eq(&self, other: &Keyspace) -> bool {
        self.iter().eq(other.iter()) && self.deadlines().eq(other.deadlines())
    }
}

impl<T: Footprint> Deref for Edit<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.value
    }
}

impl<T: Footprint> DerefMut for Edit<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        self.value
    }
}

impl<T: Footprint> Drop for Edit<'_, T> {
    fn drop(&mut self) {
        *self.total = *self.total - self.before + self.value.footprint();
    }
}
