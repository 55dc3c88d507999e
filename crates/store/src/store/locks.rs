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
//! Source of both ideas: Burrows, The Chubby lock service for loosely-coupled distributed systems,
//! OSDI 2006, sections 2.4 and 2.8.

use super::reply::Reply;
use super::{Answer, Bytes, NO_TIME, SYNTAX, integer};
use crate::encoding::put_request;
use std::collections::{BTreeMap, BTreeSet};

/// All locks, and the leases of their possible owners.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Locks {
    /// Owner and number, by lock.
    held: BTreeMap<Bytes, (Bytes, i64)>,
    /// When the lease of an owner ends.
    leases: BTreeMap<Bytes, u64>,
    /// The same in the order of time.
    ends: BTreeSet<(u64, Bytes)>,
    /// The last number.
    last: i64,
}

/// No cluster grants so many locks in each millisecond of its life. The numbers stay below 2⁵³, which
/// a float holds exactly, until the year 2255.
const NUMBERS_PER_MILLISECOND: i64 = 1000;
/// What a new history skips if the clock of its machine is evidently behind.
const NUMBERS_WITHOUT_CLOCK: i64 = 1 << 32;

const NO_LEASE: &str =
    "-NOLEASE the owner has no lease, or it has ended: LEASE owner milliseconds\r\n";

impl Locks {
    pub(super) fn request(
        &mut self,
        now: u64,
        name: &str,
        words: &[&[u8]],
        out: &mut Reply<'_>,
    ) -> Answer {
        match (name, words) {
            ("LEASE", [owner, time]) => {
                let until = Some(integer(time)?)
                    .filter(|time| *time > 0)
                    .and_then(|time| time.checked_add(now as i64));
                self.lease(owner, until.ok_or(NO_TIME)? as u64);
                out.ok();
            }
            ("LOCK", [lock, owner]) => {
                if !self.leases.contains_key(*owner) {
                    return Err(NO_LEASE);
                }
                let next = self.last + 1;
                let (by, number) =
                    self.held.entry(lock.to_vec()).or_insert_with(|| (owner.to_vec(), next));
                self.last = self.last.max(*number);
                // An owner that retries after a lost reply gets the same number.
                if by == owner { out.number(*number) } else { out.nothing() }
            }
            ("UNLOCK", [lock, owner]) => {
                let is_own = self.held.get(*lock).is_some_and(|(by, _)| by == owner);
                if is_own {
                    self.held.remove(*lock);
                }
                out.flag(is_own);
            }
            ("OWNER", [lock]) => match self.held.get(*lock) {
                Some((owner, number)) => {
                    out.list(2);
                    out.bulk(owner);
                    out.number(*number);
                }
                None => out.no_list(),
            },
            ("END", [owner]) => {
                if let Some(until) = self.leases.remove(*owner) {
                    self.ends.remove(&(until, owner.to_vec()));
                }
                out.count(self.free(owner));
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

    fn lease(&mut self, owner: &[u8], until: u64) {
        if let Some(before) = self.leases.insert(owner.to_vec(), until) {
            self.ends.remove(&(before, owner.to_vec()));
        }
        self.ends.insert((until, owner.to_vec()));
    }

    /// Frees the locks of an owner.
    fn free(&mut self, owner: &[u8]) -> usize {
        let before = self.held.len();
        self.held.retain(|_, (by, _)| by != owner);
        before - self.held.len()
    }

    /// Frees the locks of those whose leases are over.
    pub(super) fn time(&mut self, now: u64) {
        while self.ends.first().is_some_and(|(until, _)| *until <= now)
            && let Some((_, owner)) = self.ends.pop_first()
        {
            self.leases.remove(&owner);
            self.free(&owner);
        }
    }

    /// As requests that only a snapshot has.
    pub(super) fn snapshot(&self, out: &mut Vec<u8>) {
        for (owner, until) in &self.leases {
            put_request(out, &[b"LEASED", owner, until.to_string().as_bytes()]);
        }
        for (lock, (owner, number)) in &self.held {
            put_request(out, &[b"LOCKED", lock, owner, number.to_string().as_bytes()]);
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
                until.map(|until| self.lease(owner, until.min(i64::MAX as u64))).is_some()
            }
            [b"LOCKED", lock, owner, number] => integer(number)
                .map(|number| self.held.insert(lock.to_vec(), (owner.to_vec(), number)))
                .is_ok(),
            [b"LOCKS", last] => integer(last).map(|last| self.last = last).is_ok(),
            _ => false,
        }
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
