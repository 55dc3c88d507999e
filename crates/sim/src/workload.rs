//! The clients of a replicated log, and the progress that they expect of it.
//!
//! Example: p0 submits one request after the other. Meanwhile a request of p1 must commit, and p2
//! must reach the length that the log has then. When p0 stops, all three logs must become equal.

use crate::chance::Chance;
use crate::conditions::{Condition, Lasting};
use crate::log_output::LogOutput;
use heardof_core::{Datum, Pid};
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::fmt;

/// How many requests of each writer must commit under load, one after the other.
const REQUESTS_PER_WRITER: usize = 3;

/// The client of one member. It waits for one request at a time, and outlives restarts.
#[derive(Debug)]
pub(crate) struct Client<'a> {
    log: &'a LogOutput,
    member: usize,
    n: usize,
    /// Whether it submits without a pause.
    is_busy: Cell<bool>,
    /// It submits until this many of its requests have committed, even if it is not busy.
    wanted: Cell<u64>,
    committed: Cell<u64>,
    pending: RefCell<Option<Datum>>,
    /// How many entries its member has reported since its last start.
    length: Cell<usize>,
    /// The entries that its member has ever reported.
    entries: RefCell<Vec<Datum>>,
    /// The first index at which it has reported another entry after a restart.
    revoked: Cell<Option<usize>>,
    /// The requests in these entries.
    delivered: RefCell<Vec<Datum>>,
    submitted: RefCell<BTreeSet<Datum>>,
}

impl Client<'_> {
    /// The output of the log, if all members have to agree on it.
    pub(crate) fn agreed_field(&self) -> Option<&'static str> {
        self.log.is_declared.then_some(self.log.field)
    }

    /// The member's new entries; `output` returns a field without its first elements.
    pub(crate) fn unreported(&self, output: &dyn Fn(&str, usize) -> Option<Datum>) -> Vec<Datum> {
        self.entries_from(self.length.get(), output)
    }

    /// The member's entries from this index on.
    pub(crate) fn entries_from(
        &self,
        index: usize,
        output: &dyn Fn(&str, usize) -> Option<Datum>,
    ) -> Vec<Datum> {
        let suffix = output(self.log.field, index);
        suffix.as_ref().and_then(Datum::as_sequence).unwrap_or_default().to_vec()
    }

    /// Its member restarts, and reports its log again.
    pub(crate) fn rewind(&self) {
        self.length.set(0);
    }

    /// Takes new entries that are durable.
    pub(crate) fn report(&self, entries: &[Datum]) {
        let start = self.length.replace(self.length.get() + entries.len());
        let mut known = self.entries.borrow_mut();
        let changed = first_difference(&known[start..], entries).map(|offset| start + offset);
        self.revoked.set(self.revoked.get().or(changed));

        let new = entries.get(known.len() - start..).unwrap_or_default();
        known.extend_from_slice(new);
        let requests = self.log.requests_in(new);
        if self.pending.borrow_mut().take_if(|pending| requests.contains(pending)).is_some() {
            self.committed.set(self.committed.get() + 1);
        }
        self.delivered.borrow_mut().extend(requests);
    }

    /// The request to offer, with its serial number. If the pending one is among the `unreported`
    /// entries, a busy client already offers the next, which then shares their sync.
    pub(crate) fn request(&self, unreported: &[Datum]) -> Option<(u64, Datum)> {
        let serial = self.committed.get();
        let mut pending = self.pending.borrow_mut();
        if pending.is_none() && (self.is_busy.get() || self.is_behind_schedule()) {
            *pending = self.submit(serial);
        }

        let request = pending.as_ref()?;
        if !self.log.requests_in(unreported).contains(request) {
            Some((serial, request.clone()))
        } else if self.is_busy.get() {
            Some((serial + 1, self.submit(serial + 1)?))
        } else {
            None
        }
    }

    fn submit(&self, serial: u64) -> Option<Datum> {
        let request = self.log.request(self.member, self.n, serial)?;
        self.submitted.borrow_mut().insert(request.clone());
        Some(request)
    }

    fn is_behind_schedule(&self) -> bool {
        self.committed.get() < self.wanted.get()
    }
}

fn first_difference(a: &[Datum], b: &[Datum]) -> Option<usize> {
    a.iter().zip(b).position(|(a, b)| a != b)
}

/// What runs the members: nodes in virtual time, or the lock-step model.
pub(crate) trait Cluster {
    /// Runs until `is_done`, or until that has taken too long.
    fn wait(&mut self, workload: &Workload<'_>, is_done: &dyn Fn() -> bool);
    /// Stops a member for good.
    fn kill(&mut self, member: usize);
}

/// The progress that a connected member did not make.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Stall {
    Uncommitted { member: Pid, length: usize, longest: usize },
    Behind { member: Pid, length: usize, expected: usize },
}

impl Stall {
    pub(crate) fn member(self) -> Pid {
        let (Stall::Uncommitted { member, .. } | Stall::Behind { member, .. }) = self;
        member
    }
}

impl fmt::Display for Stall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Stall::Uncommitted { member, length, longest } => write!(
                f,
                "{member} has {length} of {longest} entries, and its request does not commit"
            ),
            Stall::Behind { member, length, expected } => {
                write!(f, "{member} has {length} of {expected} entries, and does not catch up")
            }
        }
    }
}

/// The clients of all members.
#[derive(Debug)]
pub(crate) struct Workload<'a> {
    pub(crate) clients: Vec<Client<'a>>,
    log: &'a LogOutput,
    /// The members whose clients submit without a pause under load.
    busy: Vec<usize>,
    /// Whether the other clients submit too.
    all_write: bool,
    /// A failover kills the member with the longest log, or else the one that this number selects
    /// among the others: a leader need not be the first to commit.
    other_victim: Option<usize>,
}

impl<'a> Workload<'a> {
    /// A workload in which no client, one or all are busy.
    pub(crate) fn draw(seed: u64, n: usize, log: &'a LogOutput) -> Workload<'a> {
        let mut chance = Chance::of(seed, 9302);
        let one = vec![chance.below(n as u64) as usize];
        let (busy, all_write) = match chance.below(4) {
            0 => (vec![], true),
            1 => (one, false),
            2 => (one, true),
            _ => ((0..n).collect(), true),
        };
        let other_victim = (chance.below(2) == 0).then(|| chance.below(1 << 16) as usize);

        let client = |member| Client {
            log,
            member,
            n,
            is_busy: Cell::new(busy.contains(&member)),
            wanted: Cell::new(all_write.into()),
            committed: Cell::new(0),
            pending: RefCell::new(None),
            length: Cell::new(0),
            entries: RefCell::default(),
            revoked: Cell::new(None),
            delivered: RefCell::default(),
            submitted: RefCell::default(),
        };
        Workload { clients: (0..n).map(client).collect(), log, busy, all_write, other_victim }
    }

    /// How many requests have committed.
    pub(crate) fn committed(&self) -> u64 {
        self.clients.iter().map(|client| client.committed.get()).sum()
    }

    /// The length of the longest log.
    pub(crate) fn longest(&self) -> usize {
        self.clients.iter().map(|client| client.entries.borrow().len()).max().unwrap_or(0)
    }

    /// An index of a `ReplicatedLog` at which clients have seen different entries. A replay would
    /// miss an entry that was reported from a round which a crash has undone.
    pub(crate) fn conflict(&self) -> Option<usize> {
        let logs = self.clients.iter().map(|client| client.entries.borrow());
        let longest = logs.max_by_key(|entries| entries.len()).filter(|_| self.log.is_declared)?;
        self.clients.iter().find_map(|client| {
            client.revoked.get().or_else(|| first_difference(&client.entries.borrow(), &longest))
        })
    }

    /// A member and a command in its log that no client submitted. The property `validity` relies
    /// on the algorithm's own record of its requests, and this check does not.
    pub(crate) fn unrequested(&self) -> Option<(Pid, Datum)> {
        let is_unknown = |command: &&Datum| {
            !self.clients.iter().any(|client| client.submitted.borrow().contains(command))
        };
        self.clients.iter().filter(|_| self.log.holds_only_requests()).find_map(|client| {
            let command = client.delivered.borrow().iter().find(is_unknown)?.clone();
            Some((Pid::new(client.member), command))
        })
    }

    /// Who submits without a pause at the moment, in words.
    pub(crate) fn load(&self) -> String {
        let busy: Vec<_> = self.clients.iter().filter(|client| client.is_busy.get()).collect();
        match busy[..] {
            [] => "no load".into(),
            [client] => format!("load at p{}", client.member),
            _ => "load at all members".into(),
        }
    }

    /// Expects progress of every member that is connected to `quorum` of those `alive`.
    pub(crate) fn run(
        &self,
        cluster: &mut dyn Cluster,
        lasting: &Lasting,
        alive: &[bool],
        quorum: usize,
    ) -> Result<(), Stall> {
        let mut connected = lasting.connected(alive, quorum);
        self.under_load(cluster, &connected)?;

        if lasting.condition == Some(Condition::Failover) && connected.len() > quorum {
            // The crash follows a commit at once, before the others have learned of it.
            self.commit(cluster, &connected[..1])?;
            connected.sort_by_key(|p| self.clients[*p].length.get());
            let last = connected.len() - 1;
            let victim = self.other_victim.and_then(|number| number.checked_rem(last));
            cluster.kill(connected.remove(victim.unwrap_or(last)));

            self.at_rest(cluster, &connected)?;
            self.under_load(cluster, &connected)?;
        }
        self.at_rest(cluster, &connected)
    }

    fn under_load(&self, cluster: &mut dyn Cluster, connected: &[usize]) -> Result<(), Stall> {
        self.busy.iter().for_each(|p| self.clients[*p].is_busy.set(true));
        let has_sole_writer = !self.all_write && connected.contains(&self.busy[0]);
        let writers = if has_sole_writer { &self.busy } else { connected };

        for _ in 0..REQUESTS_PER_WRITER {
            self.commit(cluster, writers)?;
        }
        self.catch_up(cluster, connected)
    }

    fn at_rest(&self, cluster: &mut dyn Cluster, connected: &[usize]) -> Result<(), Stall> {
        self.clients.iter().for_each(|client| client.is_busy.set(false));
        let mut waiting = connected.to_vec();
        waiting.retain(|p| self.clients[*p].pending.borrow().is_some());

        self.commit(cluster, &waiting)?;
        self.catch_up(cluster, connected)
    }

    /// Waits until one more request of each writer is in that writer's log.
    fn commit(&self, cluster: &mut dyn Cluster, writers: &[usize]) -> Result<(), Stall> {
        for client in writers.iter().map(|p| &self.clients[*p]) {
            client.wanted.set(client.committed.get() + 1);
        }

        self.expect(cluster, &|| {
            let waiting = writers.iter().find(|p| self.clients[**p].is_behind_schedule())?;
            let length = self.clients[*waiting].length.get();
            Some(Stall::Uncommitted { member: Pid::new(*waiting), length, longest: self.longest() })
        })
    }

    /// Waits until the members have the entries that are committed now. Only `ReplicatedLog`
    /// promises those that no connected member has reported.
    fn catch_up(&self, cluster: &mut dyn Cluster, members: &[usize]) -> Result<(), Stall> {
        let length = |p: &usize| self.clients[*p].length.get();
        let known = members.iter().map(length).max().unwrap_or(0);
        let expected = if self.log.is_declared { self.longest() } else { known };

        self.expect(cluster, &|| {
            let behind = members.iter().find(|p| length(p) < expected)?;
            Some(Stall::Behind { member: Pid::new(*behind), length: length(behind), expected })
        })
    }

    fn expect(
        &self,
        cluster: &mut dyn Cluster,
        missing: &dyn Fn() -> Option<Stall>,
    ) -> Result<(), Stall> {
        cluster.wait(self, &|| missing().is_none());
        missing().map_or(Ok(()), Err)
    }
}
