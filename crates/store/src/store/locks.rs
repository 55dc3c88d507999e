//! Locks: an owner holds a lock until it releases it or its lease expires.
//!
//! ```text
//!   LEASE worker-7 10000      the session `worker-7` lives for ten seconds more: say it again before they are over
//!   LOCK printer worker-7     41, a number that grows with each lock that anybody gets; nothing: somebody else has it
//!   UNLOCK printer worker-7   1: it is free
//!   END worker-7              how many of its locks are free now
//! ```
//!
//! After a pause, an owner may believe that it still holds a lock that has passed to another. So it
//! sends its number with every request to the protected resource, which refuses numbers below the
//! greatest it has seen (a fencing token).
//!
//! The locks of an ended lease are free at once, and their memory is [reclaimed](Locks::reclaim) in
//! steps.
//!
//! Source of both ideas: Burrows, The Chubby lock service for loosely-coupled distributed systems,
//! OSDI 2006, sections 2.4 and 2.8.

use super::footprint::{ELEMENT, Footprint};
use super::reply::Reply;
use super::{Answer, Bytes, NO_TIME, SYNTAX, integer};
use crate::encoding::put_request;
use imbl::OrdMap;
use std::collections::{BTreeMap, BTreeSet};

/// All locks, and the leases of their possible owners.
#[derive(Clone, Debug, Default)]
pub(super) struct Locks {
    /// Owner and number, by lock.
    held: OrdMap<Bytes, (Bytes, i64)>,
    /// The lock, by owner and number.
    owned: BTreeMap<(Bytes, i64), Bytes>,
    leases: OrdMap<Bytes, Lease>,
    /// The owners in the order in which their leases end.
    ends: BTreeSet<(u64, Bytes)>,
    /// The owners for which `held` may have locks of an ended lease.
    ended: BTreeSet<Bytes>,
    /// The last number.
    last: i64,
    now: u64,
    bytes: usize,
}

#[derive(Clone, Copy, Debug)]
struct Lease {
    until: u64,
    /// Locks up to this number belong to earlier leases of the owner.
    after: i64,
}

/// No cluster grants so many locks in each millisecond of its life. The numbers stay below 2⁵³, which
/// a float holds exactly, until the year 2255.
const NUMBERS_PER_MILLISECOND: i64 = 1000;
/// What a new history skips if the clock of its machine is evidently behind.
const NUMBERS_WITHOUT_CLOCK: i64 = 1 << 32;

const NO_LEASE: &str =
    "-NOLEASE the owner has no lease, or it has ended: LEASE owner milliseconds\r\n";

impl Locks {
    pub(super) fn request(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("LEASE", [owner, time]) => {
                let until = Some(integer(time)?)
                    .filter(|time| *time > 0)
                    .and_then(|time| time.checked_add(self.now as i64));
                self.lease(owner, until.ok_or(NO_TIME)? as u64, self.last);
                out.ok();
            }
            ("LOCK", [lock, owner]) => {
                if !self.has_lease(owner) {
                    return Err(NO_LEASE);
                }
                match self.holder(lock) {
                    // An owner that retries after a lost reply gets the same number.
                    Some((by, number)) if by == owner => out.number(*number),
                    Some(_) => out.nothing(),
                    None => {
                        self.last += 1;
                        self.grant(lock, owner, self.last);
                        out.number(self.last);
                    }
                }
            }
            ("UNLOCK", [lock, owner]) => {
                let is_own = self.holder(lock).is_some_and(|(by, _)| by == owner);
                if is_own {
                    self.release(lock);
                }
                out.flag(is_own);
            }
            ("OWNER", [lock]) => match self.holder(lock) {
                Some((owner, number)) => {
                    out.list(2);
                    out.bulk(owner);
                    out.number(*number);
                }
                None => out.no_list(),
            },
            ("END", [owner]) => {
                let valid = self.of(owner).filter(|(number, _)| self.is_valid(owner, *number));
                out.count(valid.count());
                self.end(owner);
            }
            _ => return Err(SYNTAX),
        }
        Ok(())
    }

    /// Continues beyond all numbers of earlier histories, which have grown more slowly than the
    /// clock. Two restores of one backup know nothing else of each other.
    pub(super) fn skip_lost_numbers(&mut self, now: u64) {
        let by_clock = now.cast_signed().saturating_mul(NUMBERS_PER_MILLISECOND);
        self.last = if by_clock > self.last { by_clock } else { self.last + NUMBERS_WITHOUT_CLOCK };
    }

    pub(super) fn has_lease(&self, owner: &[u8]) -> bool {
        self.leases.get(owner).is_some_and(|lease| lease.until > self.now)
    }

    /// The lock that an owner has got last.
    pub(super) fn newest_of(&self, owner: &[u8]) -> Option<&[u8]> {
        self.leases.get(owner)?;
        let (number, lock) = self.of(owner).next_back()?;
        self.is_valid(owner, number).then_some(lock)
    }

    pub(super) fn time(&mut self, now: u64) {
        self.now = now;
    }

    /// Whether there is something to [reclaim](Locks::reclaim).
    pub(super) fn has_ended(&self) -> bool {
        !self.ended.is_empty() || self.ends.first().is_some_and(|(until, _)| *until <= self.now)
    }

    /// Frees at most so many ended leases and locks of such leases.
    pub(super) fn reclaim(&mut self, most: usize) {
        for _ in 0..most {
            if let Some(owner) = self.ended.first() {
                // The locks of a later lease have greater numbers.
                let oldest = self.of(owner).next();
                match oldest.filter(|(number, _)| !self.is_valid(owner, *number)) {
                    Some((_, lock)) => self.release(&Bytes::from(lock)),
                    None => drop(self.ended.pop_first()),
                }
            } else if let Some((_, owner)) = self.ends.first().filter(|_| self.has_ended()) {
                self.end(&owner.clone());
            } else {
                return;
            }
        }
    }

    /// A copy in constant time, which can only write a snapshot.
    pub(super) fn frozen(&self) -> Locks {
        let (held, leases) = (self.held.clone(), self.leases.clone());
        Locks { held, leases, last: self.last, now: self.now, ..Locks::default() }
    }

    fn holder(&self, lock: &[u8]) -> Option<&(Bytes, i64)> {
        self.held.get(lock).filter(|(owner, number)| self.is_valid(owner, *number))
    }

    /// Whether the lease still runs under which an owner has got this number.
    fn is_valid(&self, owner: &[u8], number: i64) -> bool {
        self.leases.get(owner).is_some_and(|lease| lease.until > self.now && number > lease.after)
    }

    /// The numbers and the locks of an owner, including those of its ended leases.
    fn of(&self, owner: &[u8]) -> impl DoubleEndedIterator<Item = (i64, &[u8])> + use<'_> {
        let locks = self.owned.range((owner.to_vec(), i64::MIN)..=(owner.to_vec(), i64::MAX));
        locks.map(|((_, number), lock)| (*number, &lock[..]))
    }

    /// `after` is for a new lease.
    fn lease(&mut self, owner: &[u8], until: u64, after: i64) {
        if !self.has_lease(owner) {
            self.end(owner);
        }

        let before = self.remove_lease(owner);
        let after = before.map_or(after, |lease| lease.after);
        self.leases.insert(owner.to_vec(), Lease { until, after });
        self.ends.insert((until, owner.to_vec()));
        self.bytes += lease_bytes(owner);
    }

    fn end(&mut self, owner: &[u8]) {
        if self.remove_lease(owner).is_some() {
            self.ended.insert(owner.to_vec());
        }
    }

    fn remove_lease(&mut self, owner: &[u8]) -> Option<Lease> {
        let lease = self.leases.remove(owner)?;
        self.ends.remove(&(lease.until, owner.to_vec()));
        self.bytes -= lease_bytes(owner);
        Some(lease)
    }

    fn grant(&mut self, lock: &[u8], owner: &[u8], number: i64) {
        self.release(lock);
        self.held.insert(lock.to_vec(), (owner.to_vec(), number));
        self.owned.insert((owner.to_vec(), number), lock.to_vec());
        self.bytes += lock_bytes(lock, owner);
    }

    fn release(&mut self, lock: &[u8]) {
        if let Some(holder) = self.held.remove(lock) {
            self.bytes -= lock_bytes(lock, &holder.0);
            self.owned.remove(&holder);
        }
    }

    /// As requests that only a snapshot has.
    pub(super) fn snapshot(&self, out: &mut Vec<u8>) {
        for (owner, lease) in self.leases.iter().filter(|(_, lease)| lease.until > self.now) {
            put_request(out, &[b"LEASED", owner, lease.until.to_string().as_bytes()]);
        }
        for (lock, (owner, number)) in &self.held {
            if self.is_valid(owner, *number) {
                put_request(out, &[b"LOCKED", lock, owner, number.to_string().as_bytes()]);
            }
        }
        if self.last > 0 {
            put_request(out, &[b"LOCKS", self.last.to_string().as_bytes()]);
        }
    }

    /// What [`snapshot`](Locks::snapshot) wrote; false: it is something else.
    pub(super) fn restore(&mut self, words: &[&[u8]]) -> bool {
        match words {
            // Times beyond 63 bits were accepted once.
            [b"LEASED", owner, until] => {
                let until =
                    std::str::from_utf8(until).ok().and_then(|until| until.parse::<u64>().ok());
                until.map(|until| self.lease(owner, until.min(i64::MAX as u64), i64::MIN)).is_some()
            }
            [b"LOCKED", lock, owner, number] => {
                integer(number).map(|number| self.grant(lock, owner, number)).is_ok()
            }
            [b"LOCKS", last] => integer(last).map(|last| self.last = last).is_ok(),
            _ => false,
        }
    }
}

/// Two maps have each lease and each lock.
fn lease_bytes(owner: &[u8]) -> usize {
    2 * (ELEMENT + owner.len())
}

fn lock_bytes(lock: &[u8], owner: &[u8]) -> usize {
    2 * (2 * ELEMENT + lock.len() + owner.len())
}

/// Ended leases and their locks count until they are reclaimed.
impl Footprint for Locks {
    fn footprint(&self) -> usize {
        self.bytes
    }
}

impl PartialEq for Locks {
    fn eq(&self, other: &Locks) -> bool {
        let (mut own, mut theirs) = (vec![], vec![]);
        self.snapshot(&mut own);
        other.snapshot(&mut theirs);
        own == theirs
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_that_is_behind_skips_numbers_too() {
        let mut locks = Locks::default();
        locks.skip_lost_numbers(7);
        locks.skip_lost_numbers(3);
        assert_eq!(locks.last, 7000 + NUMBERS_WITHOUT_CLOCK);
    }
}
