//! The run of an algorithm in one segment: it gets the replica's requests, and its committed
//! entries fill the slots up to the first seal.
//!
//! ```text
//!   `Replica::request` ──► node ──► committed ──► durable ──► `Replica::commit`
//!                           └─────► the journal of the log ──► frames
//! ```

use super::neglect::Neglect;
use crate::batch::Batch;
use crate::disk::Disk;
use crate::injected_bug::{Bug, injected};
use crate::journal::{RoundEntry, Seat};
use crate::machine::InnerMachine;
use crate::ordering::segment::Cause;
use crate::ordering::{Batches, SegmentNode};
use crate::replica::{Intake, Replica, RunEnd};
use heardof_core::Pid;
use heardof_core::trace::Record;
use heardof_node::meter::{Meter, NeededTurn};
use heardof_node::proposer::{Progress, Proposal, Proposer, Retries, Shrunk};
use heardof_node::{Alarm, Attempt, Output};

/// An entry counts with so many bytes besides its batches: the algorithm and the journal keep it in
/// memory, too.
const ENTRY_BYTES: u64 = 256;
/// A segment is not full before it has so many entries for each member. An algorithm whose
/// coordinators take turns would otherwise never reach the last of them.
const MIN_ENTRIES_PER_MEMBER: usize = 2;
/// A member that returns has to pass through all rounds of the segment. So a segment also ends
/// after one round for each so many bytes of its size, but not before [`MIN_ROUNDS`].
const BYTES_PER_ROUND: u64 = 64;
const MIN_ROUNDS: u64 = 256;
/// A segment is also full when its journal has this multiple of its size. An algorithm may repeat
/// its entries in every message, or keep requests that it does not commit.
const JOURNAL_FACTOR: u64 = 4;
/// A run that is behind the log and commits nothing for so many nanoseconds asks for a new segment.
/// Not every algorithm lets a process catch up.
const MAX_LAG: u64 = 5_000_000_000;

/// Why a run cannot go on.
#[derive(Debug, thiserror::Error)]
pub(super) enum RunError {
    #[error("{0}")]
    Alarm(Alarm),
    #[error("the algorithm has halted")]
    Halted,
    #[error("its committed entries have shrunk from {from} to {to}")]
    Shrunk { from: usize, to: usize },
}

impl RunError {
    /// `None` if the committed entries cannot be trusted, so that the replica has to stop.
    pub(super) fn cause(&self) -> Option<Cause> {
        match self {
            RunError::Alarm(Alarm::Panic { .. }) => Some(Cause::Panic),
            RunError::Alarm(Alarm::MessageTooLarge { .. }) => Some(Cause::Oversize),
            RunError::Halted => Some(Cause::Halt),
            RunError::Alarm(Alarm::LeftBelowReady { .. }) | RunError::Shrunk { .. } => None,
        }
    }
}

/// The ids of the batches in a request.
type BatchIds = Vec<(u64, u64)>;

/// Most turns find no batch at all, which is quicker to see.
#[inline]
fn has_uncommitted<S: InnerMachine>(replica: &Replica<S>) -> bool {
    replica.has_offers() && replica.uncommitted().next().is_some()
}

pub(super) struct SegmentRun {
    seat: Seat,
    node: Box<dyn SegmentNode>,
    max_bytes: u64,
    journal_bytes: u64,
    /// The time since which the run is behind the log without progress.
    lags_since: Option<u64>,
    neglect: Neglect,
    /// The open request, and the committed batches from `next_slot` on.
    proposer: Proposer<Batches, BatchIds, Batch>,
    next_slot: u64,
    scanned_round: Option<u64>,
    /// The size of the scanned entries.
    bytes: u64,
    /// They include the first seal.
    is_sealed: bool,
    /// The keys and rounds of the entries that the disk has not confirmed.
    unconfirmed: Vec<(u64, u64)>,
    pub(super) records: Vec<Record>,
}

impl SegmentRun {
    pub(super) fn new(seat: Seat, node: Box<dyn SegmentNode>, max_bytes: u64) -> Self {
        SegmentRun {
            next_slot: seat.segment.first,
            neglect: Neglect::new(node.rounds_per_phase()),
            seat,
            node,
            max_bytes,
            journal_bytes: 0,
            lags_since: None,
            proposer: Proposer::default(),
            scanned_round: None,
            bytes: 0,
            is_sealed: false,
            unconfirmed: vec![],
            records: vec![],
        }
    }

    /// The first slot of its segment.
    pub(super) fn first(&self) -> u64 {
        self.seat.segment.first
    }

    /// The replica has got its committed batches before this slot.
    pub(super) fn next_slot(&self) -> u64 {
        self.next_slot
    }

    /// The slot from which on it has committed nothing. `None` unless the last round was scanned.
    pub(super) fn committed_end(&self) -> Option<u64> {
        let is_scanned = self.node.round().is_some_and(|round| self.scanned_round == Some(round));
        is_scanned.then(|| self.scanned_end())
    }

    fn scanned_end(&self) -> u64 {
        self.next_slot + self.proposer.unreported().len() as u64
    }

    /// What it reports to the polls of reads, directly after a [scan](SegmentRun::scan).
    #[inline]
    pub(super) fn end(&self) -> Option<RunEnd> {
        self.scanned_round.map(|_| RunEnd { segment: self.first(), slot: self.scanned_end() })
    }

    /// Enters the first round. That round has the request already.
    pub(super) fn start<S: InnerMachine>(&mut self, replica: &mut Replica<S>, now: u64) {
        let (me, n) = replica.place();
        if !replica.membership.voters().is_empty() {
            // Otherwise each segment would wait for a silent member anew.
            let absent =
                Pid::all(n).filter(|q| *q != me && !replica.membership.voters().contains(q));
            absent.for_each(|peer| self.node.suspect(peer));
        }
        if let Some(proposal) = self.next_proposal(replica, now) {
            // An announcement would keep a large request out of the first round.
            self.proposer.propose(&mut *self.node, now, Proposal { bytes: 0, ..proposal });
        }
        self.node.handle_start(now);
    }

    #[inline]
    pub(super) fn meter(&mut self) -> Meter<'_> {
        self.node.meter()
    }

    /// No round waits long for a slow member: it gets a delegate for its commands, and can fetch the
    /// log.
    pub(super) fn update_needed_turn<S: InnerMachine>(&mut self, replica: &Replica<S>) {
        let has_delegate = replica.forwards_to() != self.seat.me;
        self.meter().set_needed_turn(if has_delegate {
            NeededTurn::None
        } else {
            NeededTurn::Short
        });
    }

    #[inline]
    pub(super) fn handle_frame(&mut self, now: u64, from: Pid, bytes: &[u8]) -> bool {
        self.node.accept_frame(now, from, bytes)
    }

    #[inline]
    pub(super) fn handle_timer(&mut self, now: u64) {
        if self.timer() <= now {
            self.node.handle_timer(now);
        }
    }

    #[inline]
    fn timer(&self) -> u64 {
        self.node.poll_timer().unwrap_or(u64::MAX)
    }

    #[inline]
    pub(super) fn note_idle_peers(&mut self, are_idle: bool) {
        self.node.note_idle_peers(are_idle);
    }

    /// Whether it leads, and its rounds end without this member.
    #[inline]
    pub(super) fn is_spare(&self, member: Pid) -> bool {
        !self.is_sealed && self.node.is_spare(member)
    }

    /// When it needs its next turn.
    #[inline]
    pub(super) fn due_at(&self) -> u64 {
        if self.proposer.has_durable() { 0 } else { self.timer() }
    }

    /// Reads the new committed entries. All members see the same first seal, by prefix agreement.
    pub(super) fn scan<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
    ) -> Result<(), RunError> {
        // After a panic the state may be half updated. `store` reports the cause.
        let Some(round) = self.node.round() else {
            self.scanned_round = None;
            return Ok(());
        };
        // Only the end of a round changes the state, but a receipt may come at any time.
        if self.scanned_round.replace(round) == Some(round) {
            self.proposer.update_durable(&*self.node);
            return Ok(());
        }

        let intake =
            if self.node.reads_in_any_phase() { Intake::AnyPhase } else { Intake::InTurns };
        let scanned = self.proposer.scan(&*self.node, |from, committed| {
            self.node.visit_committed(from, &mut |request| {
                self.bytes += ENTRY_BYTES;
                self.lags_since = None;
                replica.note_request(&request.0, intake);
                for batch in request.0.iter() {
                    if self.is_sealed && !injected(Bug::AppliedAfterSeal) {
                        return;
                    }
                    self.is_sealed |= batch.ends_segment();
                    self.bytes += batch.bytes().len() as u64;
                    replica.note_committed(batch);
                    committed.push(batch.clone());
                }
            })
        });
        scanned.map_err(|Shrunk { from, to }| RunError::Shrunk { from, to })?;

        self.node.note_state_size(self.bytes as usize);
        Ok(())
    }

    /// Applies the durable batches. The error is the slot before which they differ from the log.
    pub(super) fn apply<S: InnerMachine>(&mut self, replica: &mut Replica<S>) -> Result<(), u64> {
        while let Some(batch) = self.proposer.pop_durable() {
            let agrees = replica.commit(self.next_slot, batch);
            self.next_slot += 1;
            if !agrees {
                return Err(self.next_slot);
            }
        }
        Ok(())
    }

    /// Gives the node the replica's request, if it is new or has had its chance.
    pub(super) fn offer<S: InnerMachine>(&mut self, replica: &mut Replica<S>, now: u64) {
        if let Some(proposal) = self.next_proposal(replica, now) {
            self.proposer.propose(&mut *self.node, now, proposal);
        }

        let is_level = replica.applied() <= self.scanned_end();
        let is_idle = self.proposer.open().is_none() && !has_uncommitted(replica);
        self.node.allow_sleep(is_level && is_idle);
    }

    /// The frames have left. Returns whether the node has got a request that they announced.
    #[inline]
    pub(super) fn handle_sent(&mut self, now: u64) -> bool {
        self.proposer.handle_sent(&mut *self.node, now)
    }

    /// The request that is to replace the open one, if any.
    #[inline]
    fn next_proposal<S: InnerMachine>(
        &mut self,
        replica: &mut Replica<S>,
        now: u64,
    ) -> Option<Proposal<Batches, BatchIds>> {
        let is_committed =
            |ids: &BatchIds| !replica.uncommitted().any(|batch| ids.contains(&batch.id()));
        if self.proposer.open().is_some_and(is_committed) {
            self.proposer.close();
        }

        self.proposer.set_majority(!replica.membership.voters().is_empty());
        let progress = self.proposer.progress(&*self.node, now);
        // An algorithm that reads requests in any phase is only busy with an earlier one.
        if !matches!(progress, Progress::Unread(_)) || self.node.reads_in_any_phase() {
            self.neglect.reset();
        } else if self.neglect.note_unread(self.node.round().unwrap_or(0)) {
            replica.note_passed_over();
        }

        let attempt = match progress {
            _ if self.is_sealed => return None,
            Progress::Idle => Attempt::First,
            Progress::Unread(attempt) => attempt,
            Progress::RetryDue => Attempt::Retry,
            Progress::Announced | Progress::Read | Progress::Delivered { .. } => return None,
        };

        if !replica.membership.formats().allows_writes() {
            return None;
        }

        let lags = replica.applied() > self.scanned_end();
        let is_stranded = lags && now > *self.lags_since.get_or_insert(now) + MAX_LAG;
        replica.extend_request(false);
        if is_stranded || self.is_full(replica) {
            replica.extend_request(true);
        }

        if !has_uncommitted(replica) {
            self.proposer.withdraw(&mut *self.node, now);
            return None;
        }
        let ids = || replica.uncommitted().map(Batch::id);
        let is_unchanged = |open: &BatchIds| ids().eq(open.iter().copied());
        if progress != Progress::RetryDue && self.proposer.open().is_some_and(is_unchanged) {
            return None;
        }

        let batches = replica.whole_request();
        Some(Proposal {
            bytes: batches.iter().map(|batch| batch.bytes().len()).sum(),
            request: Batches(batches.into()),
            tag: ids().collect(),
            attempt,
            // Without a majority, no seal would free the copies that the algorithm has queued.
            retries: Retries::WithMajority,
        })
    }

    /// A member with a request seals, so that it has the first request of the next segment, too.
    fn is_full<S: InnerMachine>(&self, replica: &Replica<S>) -> bool {
        let (me, n) = replica.place();
        let max_rounds = MIN_ROUNDS.max(self.max_bytes / BYTES_PER_ROUND);
        let rounds = self.node.round().unwrap_or(0);

        if replica.request().next().is_none() {
            return rounds >= 2 * max_rounds && replica.leader() == me;
        }
        let bytes = self.bytes.max(self.journal_bytes / JOURNAL_FACTOR);
        rounds >= max_rounds
            || bytes >= self.max_bytes && self.proposer.scanned() >= MIN_ENTRIES_PER_MEMBER * n
    }

    /// Passes the node's entries to the next write of the disk.
    pub(super) fn store(&mut self, mut disk: Option<&mut Disk>) -> Result<(), RunError> {
        self.proposer.request_sync(&mut *self.node);
        while let Some((key, output)) = self.node.poll_output() {
            match output {
                Output::Persist { round, bytes } => {
                    let disk = disk.as_mut().expect("only a node with a disk keeps a journal");
                    self.journal_bytes += bytes.len() as u64;
                    disk.store_round(&self.seat, RoundEntry { key, round, bytes });
                    self.unconfirmed.push((key, round));
                }
                Output::Record(record) => self.records.push(record),
                Output::Alarm(alarm) => return Err(RunError::Alarm(alarm)),
                _ => {}
            }
        }
        self.node.round().map(drop).ok_or(RunError::Halted)
    }

    pub(super) fn awaits_disk(&self) -> bool {
        !self.unconfirmed.is_empty()
    }

    /// All entries that were [stored](SegmentRun::store) are durable.
    pub(super) fn confirm(&mut self, now: u64) {
        for (key, round) in self.unconfirmed.drain(..) {
            self.node.handle_durable(now, key, round);
        }
        self.proposer.update_durable(&*self.node);
    }

    /// The next frame. [`store`](SegmentRun::store) must have been called since the last event.
    #[inline]
    pub(super) fn poll_transmit(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        if self.is_sealed {
            // No later message will take the lingering ones along.
            self.node.hurry();
        }
        self.node.poll_transmit(frame)
    }
}
