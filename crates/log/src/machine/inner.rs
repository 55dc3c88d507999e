//! A state machine as the replica drives it. For example, the replica tells a typed state where
//! each slot begins, which a user's [`StateMachine`] never learns.

use super::digests::{Digest, DigestJob, StorageDigests};
use super::founding::FoundingReport;
use super::programs::{Deployment, ProgramReport};
use super::{Fault, FaultCell, Frozen, SnapshotReader, SnapshotWriter, StateMachine};
use crate::activity::Activity;
use std::any::Any;
use std::collections::BTreeSet;
use std::sync::Arc;

/// How far the own storage of a state machine is committed.
#[derive(Debug, Default)]
pub struct Committed {
    /// All slots before this one are applied in it.
    pub(crate) slot: u64,
    /// The head of the replica's snapshot at that slot; empty before the first commit.
    pub(crate) head: Vec<u8>,
    /// The life of the replica that has committed it, which is another one after a snapshot was
    /// installed.
    pub(crate) life: u64,
    /// The length of the commands since.
    pub(crate) open_bytes: usize,
    /// The storage asks for a commit before the next slot.
    pub(crate) is_batch_full: bool,
}

/// A point in the life of a replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Milestone {
    /// It has replayed its data directory, and may write to it.
    Opened,
    /// It begins the log from its initial state: it is about to vote in a new log or to apply slot
    /// 0.
    Founded,
    /// It stops in an orderly way, and still has its data directory.
    Closed,
    /// The same after an error.
    Failed,
}

/// Where the replica is in its turn.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TurnStep {
    /// The program is about to submit its requests.
    Intake,
    End,
}

/// For how long a machine has waited for the verdict on a command that has panicked.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Standstill {
    Brief,
    Long,
}

/// The methods up to `begin_history` are those of [`StateMachine`]. The others serve typed states,
/// and their defaults describe a bare machine.
///
/// It is a bound of `Replica` and `Server`, but other crates cannot name or implement it.
pub trait InnerMachine {
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>);
    fn fault(&self) -> Option<&Fault>;
    fn needs_preview(&self) -> bool;
    fn preview(&mut self, command: &[u8]);
    fn is_read(&self, command: &[u8]) -> bool;
    fn read(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        self.apply(command, answer);
    }
    #[inline]
    fn apply_unanswered(&mut self, command: &[u8], scratch: &mut Vec<u8>) {
        self.apply(command, scratch);
    }
    fn reclaim(&mut self) -> bool {
        false
    }
    fn view(&self) -> Option<&dyn Any> {
        None
    }
    fn time(&mut self, now: u64);
    fn clock_offset(&mut self, _offset: i64) {}
    fn reads_need_time(&self) -> bool;
    fn appeared(&mut self, _listens: bool) -> Vec<Vec<u8>> {
        vec![]
    }
    fn program_version(&self) -> u32;
    fn snapshot(&self, out: &mut Vec<u8>);
    fn freeze(&self) -> Frozen;
    fn restore(&mut self, snapshot: &[u8]) -> bool {
        let mut reader = self.snapshot_reader();
        let is_readable = reader.put(snapshot);
        self.adopt(reader) && is_readable
    }
    fn snapshot_reader(&self) -> Box<dyn SnapshotReader>;
    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool;
    fn begin_history(&mut self, now: u64);

    /// The newest [version](crate::State::VERSION) of its executed commands; 0 before the first.
    fn used_version(&self) -> u16 {
        0
    }
    /// The following commands are of this slot, or the following snapshot precedes it.
    fn enter_slot(&mut self, _slot: u64) {}
    /// The commands of that slot are complete. Returns whether it may have had a takeover.
    fn leave_slot(&mut self) -> bool {
        false
    }
    /// Works off the calls that it has deferred. `Some`: it has met a fault in this slot.
    fn run_deferred(&mut self, _step: TurnStep) -> Option<u64> {
        None
    }
    /// `Some` while it has deferred calls: it has executed at least the slots before this one.
    fn deferred_from(&self) -> Option<u64> {
        None
    }
    /// `Some` for a [`DiskState`](crate::DiskState). Its snapshots are as of its last commit.
    fn own_storage(&self) -> Option<&Committed> {
        None
    }
    fn commit_own_storage(&mut self, _committed: Committed) {}
    fn sync_own_storage(&mut self) {}
    /// A [`snapshot_writer`](StateMachine::snapshot_writer) that reports why it has failed.
    fn reporting_writer(&self, fault: FaultCell) -> SnapshotWriter;
    /// A [`digest`](StateMachine::digest) that has a layout and may fail. Own storage is frozen as
    /// of its last commit.
    fn digest_job(&mut self) -> Option<DigestJob>;
    /// Whether it has applied an entry that voids an earlier command.
    fn has_voided(&self) -> bool {
        false
    }
    /// `Some` while its state may not count. It gives no answers, and its state cannot be copied.
    fn standstill(&self) -> Option<Standstill> {
        None
    }
    /// `Some` for a typed state, which a program passes to the log.
    fn founding(&self) -> Option<FoundingReport> {
        None
    }
    /// `Some` for a typed state.
    fn program(&self) -> Option<ProgramReport> {
        None
    }
    fn deployment(&mut self) -> Option<&mut dyn Deployment> {
        None
    }
    fn note_milestone(&mut self, _milestone: Milestone) {}
    /// `Some` for a [`DiskState`](crate::DiskState).
    fn storage_digests(&self) -> Option<StorageDigests> {
        None
    }
    /// A typed state reports each command in it.
    fn activity(&self) -> Arc<Activity> {
        Arc::default()
    }
    /// Makes it leave out the commands with these indices. False if its commands have none.
    fn skip_commands(&mut self, _indices: &BTreeSet<u64>) -> bool {
        false
    }
    /// The first of those indices at which it has met no command.
    fn unmet_skip(&self) -> Option<u64> {
        None
    }
}

/// The adapter for bare machines.
impl<S: StateMachine> InnerMachine for S {
    #[inline]
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        StateMachine::apply(self, command, answer);
    }

    #[inline]
    fn fault(&self) -> Option<&Fault> {
        StateMachine::fault(self)
    }

    #[inline]
    fn needs_preview(&self) -> bool {
        StateMachine::needs_preview(self)
    }

    #[inline]
    fn preview(&mut self, command: &[u8]) {
        StateMachine::preview(self, command);
    }

    #[inline]
    fn is_read(&self, command: &[u8]) -> bool {
        StateMachine::is_read(self, command)
    }

    #[inline]
    fn read(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        StateMachine::read(self, command, answer);
    }

    #[inline]
    fn apply_unanswered(&mut self, command: &[u8], scratch: &mut Vec<u8>) {
        StateMachine::apply_unanswered(self, command, scratch);
    }

    #[inline]
    fn reclaim(&mut self) -> bool {
        StateMachine::reclaim(self)
    }

    #[inline]
    fn view(&self) -> Option<&dyn Any> {
        StateMachine::view(self)
    }

    #[inline]
    fn time(&mut self, now: u64) {
        StateMachine::time(self, now);
    }

    #[inline]
    fn clock_offset(&mut self, offset: i64) {
        StateMachine::clock_offset(self, offset);
    }

    #[inline]
    fn reads_need_time(&self) -> bool {
        StateMachine::reads_need_time(self)
    }

    #[inline]
    fn appeared(&mut self, listens: bool) -> Vec<Vec<u8>> {
        StateMachine::appeared(self, listens)
    }

    #[inline]
    fn program_version(&self) -> u32 {
        StateMachine::program_version(self)
    }

    #[inline]
    fn snapshot(&self, out: &mut Vec<u8>) {
        StateMachine::snapshot(self, out);
    }

    #[inline]
    fn freeze(&self) -> Frozen {
        StateMachine::freeze(self)
    }

    #[inline]
    fn restore(&mut self, snapshot: &[u8]) -> bool {
        StateMachine::restore(self, snapshot)
    }

    #[inline]
    fn snapshot_reader(&self) -> Box<dyn SnapshotReader> {
        StateMachine::snapshot_reader(self)
    }

    #[inline]
    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        StateMachine::adopt(self, reader)
    }

    #[inline]
    fn begin_history(&mut self, now: u64) {
        StateMachine::begin_history(self, now);
    }

    fn reporting_writer(&self, _fault: FaultCell) -> SnapshotWriter {
        self.snapshot_writer()
    }

    fn digest_job(&mut self) -> Option<DigestJob> {
        let digest = self.digest()?;
        Some(Box::new(move || Ok(Digest::new(None, digest()))))
    }
}
