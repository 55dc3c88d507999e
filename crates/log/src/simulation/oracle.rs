//! What must hold in every run. Slots are checked when a replica applies them, answers when a
//! client gets them, and the rest at the end.

use super::PEER_PORT;
use super::digest::{self, Effect};
use super::ledger::{Answer, Command, ID_LIFETIME, extend_hash};
use super::lockstep::Recordings;
use super::true_time::Leases;
use crate::batch::{Batch, Record};
use crate::cluster::ClusterId;
use crate::machine::InnerMachine;
use crate::ordering::segment::{Cause, Marker, OrderingId, Segment};
use crate::replica::{Replica, WINDOW};
use crate::{Applied, Entry, Member, Members, RequestId};
use heardof_linear::{Object, Operation, broken};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::num::NonZeroU64;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// How often each kind of event has happened in some runs.
pub(crate) type Coverage = BTreeMap<&'static str, u64>;

/// The state of a replica after its last turn.
#[derive(Clone, Debug, Default)]
pub(super) struct View {
    pub(super) incarnation: u64,
    pub(super) applied: u64,
    /// The hash of the applied slots.
    pub(super) history: Option<NonZeroU64>,
    pub(super) epoch: u64,
    pub(super) votes: bool,
    /// The first slot in which it may vote, if it knows that.
    pub(super) votes_from: Option<u64>,
    pub(super) is_ready: bool,
    pub(super) is_disputed: bool,
    pub(super) leader: usize,
    #[cfg(any(test, feature = "canaries"))]
    pub(super) term_start: u64,
    #[cfg(test)]
    pub(super) log_time: Option<u64>,
    /// How often its answers have differed from those of the reference program.
    pub(super) differences: u64,
    #[cfg(test)]
    pub(super) reference: Option<crate::program_id::ProgramId>,
    /// The time and the offset in its applied slots.
    pub(super) applied_clock: (u64, i64),
    pub(super) cluster: Option<ClusterId>,
    pub(super) live_instances: usize,
    pub(super) has_identity: bool,
    pub(super) segment: Segment,
    /// It cannot report for a forced seal, because it has lost its votes.
    pub(super) has_forgotten: bool,
    /// The members have abandoned the ordering that it prefers.
    pub(super) has_abandoned: bool,
    #[cfg(test)]
    pub(super) route: super::traffic::Route,
}

impl View {
    pub(super) fn of<S: InnerMachine>(
        replica: &Replica<S>,
        live_instances: usize,
        is_ready: bool,
    ) -> View {
        View {
            incarnation: replica.incarnation(),
            applied: replica.applied(),
            history: replica.history_before(replica.applied()),
            epoch: replica.epoch(),
            votes: replica.is_member() && !replica.has_left_epoch(),
            votes_from: replica.votes_from(),
            is_ready,
            is_disputed: replica.dispute().is_some(),
            leader: replica
                .members()
                .list
                .get(replica.leader().index())
                .map_or(usize::MAX, host_of),
            #[cfg(any(test, feature = "canaries"))]
            term_start: replica.term_start(),
            #[cfg(test)]
            log_time: replica.log_time(),
            differences: replica.machine().program().map_or(0, |report| report.status.differences),
            #[cfg(test)]
            reference: replica.machine().program().and_then(|report| report.status.reference),
            applied_clock: replica.applied_clock(),
            cluster: replica.charter().map(|charter| charter.id),
            live_instances,
            has_identity: replica.charter().is_some(),
            segment: replica.segment().clone(),
            has_forgotten: replica.votes_from().is_none_or(|from| from > replica.segment().first),
            has_abandoned: replica.choice.abandonment(&replica.chain).is_some(),
            #[cfg(test)]
            route: super::traffic::Route::of(replica),
        }
    }
}

pub(super) fn host_of(member: &Member) -> usize {
    (member.peer.port() - PEER_PORT).into()
}

#[derive(Clone)]
pub(super) struct Counter;

impl Object for Counter {
    type Input = u8;
    type Output = u32;
    type State = u32;
    fn step(sum: &u32, amount: &u8) -> (u32, u32) {
        (sum + u32::from(*amount), sum + u32::from(*amount))
    }
}

/// A request with an id that a client may send again.
pub(super) struct Retry {
    pub(super) operation: usize,
    pub(super) command: Command,
    pub(super) id: RequestId,
    /// An earlier attempt was answered, or its outcome is unknown.
    pub(super) may_be_executed: bool,
    pub(super) answer: Option<Answer>,
}

/// The position of a subscriber, and the commands before it: their number and their hash.
#[derive(Clone, Copy, Default)]
pub(super) struct Cursor {
    pub(super) index: u64,
    pub(super) count: u32,
    pub(super) hash: u64,
}

/// Two histories that meet. One host has the slots that the oracle knows.
#[derive(Clone, Copy)]
pub(super) struct Fork {
    pub(super) keeper: usize,
    /// The other hosts have another history before this slot.
    pub(super) from: u64,
}

/// The time between two answers.
#[derive(Default)]
pub(super) struct Silence {
    since: u64,
    pub(super) longest: u64,
}

impl Silence {
    fn end(&mut self, now: u64) {
        self.longest = self.longest.max(now - self.since);
        self.since = now;
    }
}

/// The seals in the log, and which ones may follow.
#[derive(Default)]
pub(super) struct Seals {
    /// Their slots, and what orders the log after each.
    next: BTreeMap<u64, OrderingId>,
    /// The simulation has made an algorithm fail.
    pub(super) allows_failures: bool,
    /// The algorithms that forced seals have left since the operator has last asked for a return.
    pub(super) abandoned: Vec<OrderingId>,
}

#[derive(Default)]
pub(super) struct Oracle {
    /// An operator has done what no log survives, so histories may differ.
    pub(super) is_suspended: bool,
    /// Two programs encode some commands differently, so a retry may count as another command.
    pub(super) has_wide_commands: bool,
    pub(super) fork: Option<Fork>,
    pub(super) recordings: Option<Recordings>,
    /// What each slot has decided.
    slots: BTreeMap<u64, Vec<u8>>,
    /// The newest members that any replica has applied, and the slot before which each earlier
    /// epoch has ended.
    pub(super) members: Members,
    epoch_ends: BTreeMap<u64, u64>,
    pub(super) seals: Seals,
    /// The hosts that were removed, and have not been given a new data directory since.
    pub(super) removed: BTreeSet<usize>,
    /// For each joiner, the slots that it has to apply before it is added; `None` once it has.
    pub(super) joiners: BTreeMap<usize, Option<u64>>,
    /// For each host that has lost its votes, its last view with them.
    forgotten: BTreeMap<usize, View>,
    /// The operations of the clients. The command of operation k has the id `first_id + k`.
    history: Vec<Operation<Counter>>,
    pub(super) first_id: u32,
    /// The operations that were reported as not executed.
    refused: BTreeSet<usize>,
    /// The hash of the first so many commands, from answers; and the position of each acknowledged
    /// command.
    pub(super) hashes: BTreeMap<u32, u64>,
    acknowledged: BTreeMap<u32, u32>,
    /// The index and the entry with which subscribers got the command at each position.
    delivered: BTreeMap<u32, (u64, Entry)>,
    /// The requests and the subscribers that wait for a client of any replica to take them up.
    pub(super) retries: VecDeque<Retry>,
    pub(super) cursors: VecDeque<Cursor>,
    pub(super) silence: Silence,
    pub(super) leases: Leases,
    /// Set by a read that runs although its client has given up.
    pub(super) expired_reads_run: Arc<AtomicBool>,
    pub(super) coverage: Coverage,
}

/// Whether it has a typed record of kind 5.
fn has_group(batch: &Batch) -> bool {
    let is_group = |bytes: &[u8]| bytes.len() > 19 && bytes[0] == 5;
    batch.records().any(|record| matches!(record, Record::Command { bytes, .. } if is_group(bytes)))
}

impl Oracle {
    pub(super) fn count(&mut self, event: &'static str) {
        *self.coverage.entry(event).or_default() += 1;
    }

    /// A host with this view loses its votes.
    pub(super) fn note_loss(&mut self, host: usize, view: View) {
        if view.votes_from.is_some() && !view.segment.ordering.is_algorithm() {
            self.forgotten.insert(host, view);
        }
    }

    /// The lost directory may vote within a window of what it has applied. Two votes of a member in
    /// one slot rarely lead to two decisions, so the overlap itself is checked.
    fn check_new_place<S: InnerMachine>(&mut self, host: usize, replica: &Replica<S>, first: u64) {
        let Some(lost) = self.forgotten.remove(&host) else { return };

        // From slot 0, it founds another log or joins in a later epoch.
        let is_same_run = lost.epoch == replica.epoch() && lost.segment == *replica.segment();
        if is_same_run && first > 0 && !self.is_suspended {
            self.count("places beyond forgotten votes");
            assert!(first >= lost.applied + WINDOW, "host {host} has two votes in slot {first}");
        }
    }

    /// Checks what a replica has applied since the view `before`.
    pub(super) fn observe<S: InnerMachine>(
        &mut self,
        host: usize,
        replica: &Replica<S>,
        before: &View,
    ) {
        for (joiner, needed) in &mut self.joiners {
            if *joiner == host {
                needed.take_if(|needed| replica.applied() >= *needed);
            } else if !replica.is_learner() {
                // The joiner may hear only of the member that is furthest behind.
                *needed = needed.map(|needed| needed.min(replica.applied()));
            }
        }

        let is_same_process = before.incarnation == replica.incarnation();
        if let (true, None, Some(first)) =
            (is_same_process, before.votes_from, replica.votes_from())
        {
            self.check_new_place(host, replica, first);
        }

        let from = if is_same_process { before.applied } else { 0 };
        if let Some(fork) = self.fork.filter(|_| from > 0) {
            for slot in from.max(if host == fork.keeper { 0 } else { fork.from })..replica.applied()
            {
                let batch = replica.log_from(slot).and_then(|mut later| later.next());
                let is_first = batch.is_some() && batch == self.slots.get(&slot).map(Vec::as_slice);
                assert!(
                    is_first == (host == fork.keeper),
                    "host {host} appends slot {slot} of another history"
                );
            }
        }
        if self.is_suspended || from == replica.applied() {
            return;
        }

        // A restored history begins at a huge slot, and a defective log may claim all before it.
        const MAX_SLOTS_OF_RUN: usize = 1 << 20;
        let first = (from..replica.applied())
            .rev()
            .take(MAX_SLOTS_OF_RUN)
            .find(|slot| replica.log_from(*slot).is_none())
            .map_or(from, |missing| missing + 1);
        if first > from && from > 0 {
            self.count("slots skipped");
        }
        for (slot, batch) in (first..).zip(replica.log_from(first).into_iter().flatten()) {
            assert!(
                self.slots.entry(slot).or_insert_with(|| batch.to_vec()) == batch,
                "host {host} applies another value in slot {slot}"
            );
            let batch = Batch::from_bytes(batch).expect("it was applied");
            if has_group(&batch) {
                self.count("slots with groups of commands");
            }
            if let Some(marker) = batch.marker().filter(|_| !self.seals.next.contains_key(&slot)) {
                self.note_marker(slot, marker);
            }
            batch
                .changes()
                .filter(|next| next.epoch == self.members.epoch + 1)
                .into_iter()
                .for_each(|next| self.change_members(slot, next));
        }
    }

    fn note_marker(&mut self, slot: u64, marker: Marker) {
        match marker {
            Marker::Barrier { .. } | Marker::Clock { .. } => {}
            Marker::Claim(_) => self.count("applied claims of new directories"),
            Marker::Seal { next, admits } => {
                assert!(
                    !self.seals.abandoned.contains(&next),
                    "the log returns to {next} by itself"
                );
                self.count(match admits {
                    Some(_) => "seals for a member without votes",
                    None if next.is_algorithm() => "seals",
                    None => "returns to the slots",
                });
                self.seals.next.insert(slot, next);
            }
            Marker::Abandon { cause } => {
                assert!(self.seals.allows_failures, "the members abandon their algorithm: {cause}");
                self.count(match cause {
                    Cause::Stall => "forced seals after a stall",
                    _ => "forced seals after a panic or a halt",
                });
                let ordering =
                    self.seals.next.range(..slot).next_back().map(|(_, left)| left.clone());
                self.seals.abandoned.extend(ordering);
                self.seals.next.insert(slot, OrderingId::Slots);
            }
        }
    }

    fn change_members(&mut self, slot: u64, next: Members) {
        for host in
            next.list.iter().filter(|member| !self.members.list.contains(member)).map(host_of)
        {
            assert!(!self.removed.contains(&host), "host {host} was removed, and is added again");
            assert!(
                self.joiners.get(&host) == Some(&None),
                "host {host} is added before it has caught up"
            );
        }
        self.removed.extend(
            self.members.list.iter().filter(|member| !next.list.contains(member)).map(host_of),
        );
        self.count(if next.list.len() > self.members.list.len() { "joins" } else { "removals" });
        self.epoch_ends.insert(self.members.epoch, slot + 1);
        self.members = next;
    }

    /// Whether an operation has begun so long ago that its client must not retry.
    pub(super) fn is_stale(&self, operation: usize, now: u64) -> bool {
        now - self.history[operation].called > ID_LIFETIME.as_nanos() as u64 / 2
    }

    /// When a client has first sent the command with this id.
    pub(super) fn sent_at(&self, id: u32) -> Option<u64> {
        Some(self.history.get(id.checked_sub(self.first_id)? as usize)?.called)
    }

    pub(super) fn operations(&self) -> usize {
        self.history.len()
    }

    /// Begins an operation. Returns its index and its command.
    pub(super) fn call(
        &mut self,
        now: u64,
        key: u8,
        amount: u8,
        is_read: bool,
    ) -> (usize, Command) {
        let index = self.history.len();
        let (id, amount) = if is_read { (0, 0) } else { (self.first_id + index as u32, amount) };
        self.history.push(Operation {
            key: key.into(),
            input: amount,
            called: now,
            returned: None,
        });
        (index, Command { id, key, amount, ..Command::default() })
    }

    pub(super) fn answer(&mut self, now: u64, operation: usize, is_read: bool, answer: Answer) {
        digest::note(Effect::Answer, &[now, operation as u64, answer.sum.into(), answer.hash], &[]);
        self.history[operation].returned = Some((now, answer.sum));
        self.silence.end(now);
        self.count(if is_read { "reads" } else { "writes" });
        self.acknowledge(
            (!is_read).then_some(self.first_id + operation as u32),
            answer.count,
            answer.hash,
        );
    }

    /// A client has seen so many commands with this hash, and perhaps the id of the last one.
    fn acknowledge(&mut self, id: Option<u32>, count: u32, hash: u64) {
        let known = *self.hashes.entry(count).or_insert(hash);
        assert!(
            known == hash || self.is_suspended,
            "two clients differ in the first {count} commands"
        );
        let position = id.map_or(count, |id| *self.acknowledged.entry(id).or_insert(count));
        assert!(
            position == count || self.is_suspended,
            "a command is seen at the positions {position} and {count}"
        );
    }

    /// A subscriber has got a command, and is at this cursor after it. That is as final as an
    /// answer.
    pub(super) fn deliver(&mut self, cursor: Cursor, applied: &Applied<Command>) {
        self.count("entries for subscribers");
        self.acknowledge(Some(applied.command.id), cursor.count, cursor.hash);
        let label = (applied.index, applied.entry);
        assert!(
            *self.delivered.entry(cursor.count).or_insert(label) == label || self.is_suspended,
            "a command has one index and one time"
        );
    }

    /// A stale read has seen this at this index. That is as final as an answer.
    pub(super) fn show(&mut self, index: u64, answer: Answer) {
        self.acknowledge(None, answer.count, answer.hash);

        let index_of = |position| self.delivered.get(&position).map(|(index, _)| *index);
        let is_exact = index_of(answer.count).is_none_or(|last| last <= index)
            && index_of(answer.count + 1).is_none_or(|next| index < next);
        assert!(is_exact || self.is_suspended, "a stale read has the commands up to its index");
    }

    /// A request that was not executed is sent again.
    pub(super) fn reopen(&mut self, operation: usize) {
        self.refused.remove(&operation);
    }

    /// The replica has said that the command was not executed, and will not be.
    pub(super) fn refuse(&mut self, operation: usize) {
        digest::note(Effect::Refusal, &[operation as u64], &[]);
        self.refused.insert(operation);
    }

    /// Checks the list of commands that a replica has in the end.
    pub(super) fn check_commands(&self, host: usize, executed: &[u32]) {
        for (id, position) in &self.acknowledged {
            assert_eq!(
                executed.get(*position as usize - 1),
                Some(id),
                "host {host} has lost an acknowledged write"
            );
        }
        let (mut seen, mut hash) = (BTreeSet::new(), 0);
        for (id, count) in executed.iter().zip(1..) {
            let operation = id
                .checked_sub(self.first_id)
                .map(|index| index as usize)
                .filter(|index| *index < self.history.len());
            let operation = operation
                .unwrap_or_else(|| panic!("host {host} has executed a command of another cluster"));
            assert!(seen.insert(id), "host {host} has executed a command twice");
            assert!(
                !self.refused.contains(&operation),
                "host {host} has executed a command that was reported as not executed"
            );
            hash = extend_hash(hash, *id);
            assert!(
                self.hashes.get(&count).is_none_or(|answered| *answered == hash),
                "host {host} contradicts an answer"
            );
        }
    }

    /// Checks that the answers are linearizable, and that every recorded slot is an execution of
    /// the model whose decision is in the log.
    pub(super) fn check_history(&mut self, executed: &[u32]) {
        assert!(!self.expired_reads_run.load(Ordering::Relaxed), "an expired read has run");

        // An operation without an answer has had no effect unless its command is in the final
        // state.
        let executed: BTreeSet<usize> =
            executed.iter().map(|id| (id - self.first_id) as usize).collect();
        let counts = |(index, operation): &(usize, Operation<Counter>)| {
            operation.returned.is_some() || executed.contains(index)
        };
        let history: Vec<_> = self
            .history
            .iter()
            .cloned()
            .enumerate()
            .filter(counts)
            .map(|(_, operation)| operation)
            .collect();
        assert_eq!(broken(&history), None, "a key whose history is not linearizable");
        let is_after_seal = |slot| {
            self.seals.next.range(..slot).next_back().is_some_and(|(_, next)| next.is_algorithm())
        };
        let is_in_log = |epoch: u64, slot: u64, batch: &Batch| match self.slots.get(&slot) {
            Some(found)
                if self.epoch_ends.get(&epoch).is_none_or(|end| slot < *end)
                    && !is_after_seal(slot)
                    && found != batch.bytes() =>
            {
                Err(format!("it decides {batch:?}, but the log has another value"))
            }
            _ => Ok(()),
        };
        let rounds = self
            .recordings
            .iter()
            .map(|all| all.replay(is_in_log).unwrap_or_else(|what| panic!("{what}")))
            .sum::<usize>();
        *self.coverage.entry("rounds replayed").or_default() += rounds as u64;

        let rounds = self.recordings.as_ref().map_or(0, |all| all.segments.replay());
        *self.coverage.entry("rounds of segments replayed").or_default() += rounds as u64;
    }
}
