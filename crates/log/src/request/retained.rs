//! The request ids that a replica remembers after they have expired by the clock of the log. For
//! example, all replicas are down for an hour, and a retry still gets its first answer.
//!
//! | a client that has | is retained |
//! |---|---|
//! | only the sequence number 0: a key | for a lifetime [in service](super::service_clock) after the last outage |
//! | a higher number | at least as long, and then until newer clients need its room |
//!
//! No replica consults this table to decide whether a command in the log is executed. So it may
//! differ between replicas, and those of 0.1.7 need none. Only the replica that proposes an attempt
//! looks its id up, and [dates](Retained::must_not_run) a known one before everything that the log
//! has forgotten. All replicas then refuse it, and the proposer answers from this table.

use super::outcome::{Found, GRACE, MAX_ANSWERS, Outcome, answer_bytes, search};
use super::request_id::{RequestId, Tag};
use super::service_clock::{Outages, Stint};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(crate) struct Retained {
    /// That of this program, in milliseconds.
    lifetime: u64,
    /// The room for keys, and that for clients that count up.
    max_names: usize,

    clients: BTreeMap<String, Kept>,
    /// Both by [`Kept::until`].
    keys: BTreeSet<(u64, String)>,
    counting: BTreeSet<(u64, String)>,
    /// How many requests the clients that count up have, and the length of all answers.
    counted: usize,
    bytes: usize,

    past: Past,
    stint: Stint,
    /// The time of the log.
    now: u64,
    /// What has changed since the last commit of a state on disk; `None` in memory.
    changes: Option<Changes>,
}

/// The requests of one client.
#[derive(Clone, Debug)]
pub(crate) struct Kept {
    /// The time in service at which their lifetime ends.
    pub(crate) until: u64,
    /// In the order of their sequence numbers, which are less than a window apart.
    pub(crate) requests: Vec<Outcome>,
}

/// What is stored besides the clients.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Past {
    outages: Outages,
    /// The lifetimes of all dropped clients have ended before this time of the log.
    forgotten: u64,
}

/// A part of the table, as it is stored.
pub(crate) enum Item {
    Past(Past),
    /// `None` if it was dropped.
    Client(String, Option<Kept>),
}

#[derive(Default)]
struct Changes {
    has_past: bool,
    clients: BTreeSet<String>,
}

fn counts_up(requests: &[Outcome]) -> bool {
    requests.last().is_some_and(|outcome| outcome.sequence > 0)
}

impl Retained {
    pub(crate) fn new(lifetime: u64, max_names: usize) -> Retained {
        Retained { lifetime, max_names, ..Retained::default() }
    }

    /// Replaces the table by that of a stored state, whose log has the time `now`.
    pub(crate) fn restore(&mut self, items: Vec<Item>, now: u64, tracks_changes: bool) {
        *self = Retained { now, ..Retained::new(self.lifetime, self.max_names) };
        for item in items {
            match item {
                Item::Past(past) => self.past = past,
                Item::Client(name, kept) => kept.into_iter().for_each(|it| self.insert(&name, it)),
            }
        }
        self.changes = tracks_changes.then(Changes::default);
    }

    /// All that a snapshot needs.
    pub(crate) fn items(&self) -> impl Iterator<Item = Item> {
        let past = (self.past != Past::default()).then_some(Item::Past(self.past));
        let clients = self.clients.iter();
        past.into_iter()
            .chain(clients.map(|(name, it)| Item::Client(name.clone(), Some(it.clone()))))
    }

    /// What has changed since the last call.
    pub(crate) fn take_changes(&mut self) -> impl Iterator<Item = Item> {
        let changes = self.changes.as_mut().map(std::mem::take).unwrap_or_default();
        let clients = changes.clients.into_iter().map(|name| {
            let kept = self.clients.get(&name).cloned();
            Item::Client(name, kept)
        });
        changes.has_past.then_some(Item::Past(self.past)).into_iter().chain(clients)
    }

    /// The replica takes a turn at this monotonic time. A program without ids reads no clock.
    #[inline]
    pub(crate) fn note_turn(&mut self, now: impl FnOnce() -> u64, has_ids: bool, is_serving: bool) {
        if has_ids || !self.clients.is_empty() {
            self.stint.note_turn(now(), is_serving);
        }
    }

    /// The clock of the log has moved. `has_ids`: the log has requests that have not expired.
    #[inline]
    pub(crate) fn pass_time(&mut self, now: u64, has_ids: bool) {
        let (before, served) = (std::mem::replace(&mut self.now, now), self.stint.take());
        if !has_ids && self.clients.is_empty() {
            return;
        }

        if self.past.outages.note_gap(before.min(now), now, served) {
            self.changes.iter_mut().for_each(|changes| changes.has_past = true);
        }
        while let Some((until, name)) = self.next_to_drop().cloned() {
            self.remove(&name);
            self.past.forgotten = self.past.forgotten.max(self.past.outages.log_time(until));
            self.changes.iter_mut().for_each(|changes| changes.has_past = true);
        }
    }

    /// No client is dropped within its lifetime, however full the table is.
    fn next_to_drop(&self) -> Option<&(u64, String)> {
        let is_full = self.counting.len() > self.max_names
            || self.counted > self.max_names.max(RequestId::MAX_KEPT);
        let oldest = [self.keys.first(), self.counting.first().filter(|_| is_full)];
        oldest
            .into_iter()
            .flatten()
            .find(|(until, _)| until.saturating_add(GRACE) < self.in_service())
    }

    fn in_service(&self) -> u64 {
        self.past.outages.service_time(self.now)
    }

    /// These requests expire now, and were due at this time of the log.
    pub(crate) fn offer(&mut self, name: &str, requests: &[Outcome], expires: u64) {
        // Within a lifetime of the last outage, only what was executed before its end can expire.
        let outages = self.past.outages;
        let protected_until = outages.resumed_at().saturating_add(self.lifetime);
        let is_protected = protected_until > self.in_service();
        if requests.is_empty() || !is_protected && !counts_up(requests) {
            return;
        }

        let mut all = self.remove(name).map_or_else(Vec::new, |earlier| earlier.requests);
        all.retain(|earlier| requests.iter().all(|later| later.sequence != earlier.sequence));
        all.extend_from_slice(requests);
        all.sort_by_key(|outcome| outcome.sequence);
        let last = all.last().map_or(0, |outcome| outcome.sequence);
        all.retain(|outcome| last - outcome.sequence < RequestId::WINDOW);

        // Old clients cannot take the second half, so a retry after an outage finds its answer.
        let max_bytes = if is_protected { 2 * MAX_ANSWERS } else { MAX_ANSWERS };
        if self.bytes + answer_bytes(&all) > max_bytes {
            all.iter_mut().for_each(|outcome| outcome.answer = None);
        }
        let until = protected_until.max(outages.service_time(expires));
        self.insert(name, Kept { until, requests: all });
    }

    fn insert(&mut self, name: &str, kept: Kept) {
        if counts_up(&kept.requests) {
            self.counted += kept.requests.len();
            self.counting.insert((kept.until, name.into()));
        } else {
            self.keys.insert((kept.until, name.into()));
        }
        self.bytes += answer_bytes(&kept.requests);
        self.clients.insert(name.into(), kept);
        self.changes.iter_mut().for_each(|changes| _ = changes.clients.insert(name.into()));
    }

    fn remove(&mut self, name: &str) -> Option<Kept> {
        let (name, kept) = self.clients.remove_entry(name)?;
        self.changes.iter_mut().for_each(|changes| _ = changes.clients.insert(name.clone()));
        self.bytes -= answer_bytes(&kept.requests);
        if counts_up(&kept.requests) {
            self.counted -= kept.requests.len();
            self.counting.remove(&(kept.until, name));
        } else {
            self.keys.remove(&(kept.until, name));
        }
        Some(kept)
    }

    /// The time of the log until which no retained key ends, nor an id that is executed later.
    pub(crate) fn next_expiry(&self) -> u64 {
        let next = self.keys.range((self.in_service(), String::new())..).next();
        let key = next.map_or(u64::MAX, |(until, _)| self.past.outages.log_time(*until));
        key.min(self.now.saturating_add(self.lifetime))
    }

    /// Whether an earlier attempt may have been executed within the lifetime of this one, which was
    /// `submitted` at this time of the log.
    pub(crate) fn must_not_run(&self, tag: &Tag<'_>, submitted: u64) -> bool {
        let counts = |kept: &Kept| {
            counts_up(&kept.requests) || submitted <= self.past.outages.log_time(kept.until)
        };
        let is_known = self.clients.get(tag.client).is_some_and(counts) && self.find(tag).is_some();
        is_known || submitted < self.past.forgotten
    }

    pub(crate) fn find(&self, tag: &Tag<'_>) -> Option<Found<'_>> {
        search(&self.clients.get(tag.client)?.requests, tag.sequence)
    }

    /// By how many keys repeated outages have overfilled the table. They take the room of new ones.
    pub(crate) fn surplus_keys(&self) -> u64 {
        self.keys.len().saturating_sub(self.max_names) as u64
    }
}
