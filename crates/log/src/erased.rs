//! State machines and protocols as trait objects. The server for them is compiled once, in this
//! crate, and serves every typed state.
//!
//! Generic code, which includes the body of every `async fn`, is compiled in the crate that uses
//! it. So the way from a generic function to the server must lead through a plain function, such as
//! [`Launcher::spawn`](crate::handle::Launcher::spawn).
//!
//! [`run`](crate::run()) keeps a server of its own for a bare state machine: its commands can be so
//! cheap that indirect calls would count.

use crate::activity::Activity;
use crate::machine::digests::{DigestJob, StorageDigests};
use crate::machine::founding::FoundingReport;
use crate::machine::programs::{Deployment, ProgramReport};
use crate::machine::waivers::WaiverReport;
use crate::machine::{Committed, FaultCell, Milestone, Standstill, TurnStep};
use crate::{Embedded, Protocol, ReplicaHandle, StateMachine, Wait, Wake};
use crate::{Fault, Frozen, FrozenDigest, SnapshotReader, SnapshotWriter};
use heardof_lean::SortedSet;
use std::sync::Arc;

/// Any state machine.
pub(crate) struct BoxedMachine<'a>(Box<dyn StateMachine + 'a>);

impl<'a> BoxedMachine<'a> {
    pub(crate) fn new(machine: impl StateMachine + 'a) -> Self {
        BoxedMachine(Box::new(machine))
    }
}

/// Any protocol that keeps no state for a connection.
pub(crate) struct BoxedProtocol(Box<dyn Protocol<Connection = ()>>);

impl BoxedProtocol {
    pub(crate) fn new(protocol: impl Protocol<Connection = ()> + 'static) -> Self {
        BoxedProtocol(Box::new(protocol))
    }
}

#[deny(clippy::missing_trait_methods, reason = "a default would hide the boxed method")]
impl StateMachine for BoxedMachine<'_> {
    #[inline]
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        self.0.apply(command, answer);
    }

    #[inline]
    fn fault(&self) -> Option<&Fault> {
        self.0.fault()
    }

    #[inline]
    fn needs_preview(&self) -> bool {
        self.0.needs_preview()
    }

    #[inline]
    fn preview(&mut self, command: &[u8]) {
        self.0.preview(command);
    }

    #[inline]
    fn is_read(&self, command: &[u8]) -> bool {
        self.0.is_read(command)
    }

    #[inline]
    fn read(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        self.0.read(command, answer);
    }

    #[inline]
    fn time(&mut self, now: u64) {
        self.0.time(now);
    }

    fn clock_offset(&mut self, offset: i64) {
        self.0.clock_offset(offset);
    }

    #[inline]
    fn reads_need_time(&self) -> bool {
        self.0.reads_need_time()
    }

    #[inline]
    fn version(&self) -> u32 {
        self.0.version()
    }

    #[inline]
    fn appeared(&mut self, listens: bool) -> Vec<Vec<u8>> {
        self.0.appeared(listens)
    }

    #[inline]
    fn used_version(&self) -> u16 {
        self.0.used_version()
    }

    #[inline]
    fn program_version(&self) -> u32 {
        self.0.program_version()
    }

    #[inline]
    fn digest(&self) -> Option<FrozenDigest> {
        self.0.digest()
    }

    #[inline]
    fn snapshot(&self, out: &mut Vec<u8>) {
        self.0.snapshot(out);
    }

    #[inline]
    fn freeze(&self) -> Frozen {
        self.0.freeze()
    }

    #[inline]
    fn restore(&mut self, snapshot: &[u8]) -> bool {
        self.0.restore(snapshot)
    }

    #[inline]
    fn snapshot_writer(&self) -> SnapshotWriter {
        self.0.snapshot_writer()
    }

    #[inline]
    fn snapshot_reader(&self) -> Box<dyn SnapshotReader> {
        self.0.snapshot_reader()
    }

    #[inline]
    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        self.0.adopt(reader)
    }

    #[inline]
    fn enter_slot(&mut self, slot: u64) {
        self.0.enter_slot(slot);
    }

    #[inline]
    fn leave_slot(&mut self) {
        self.0.leave_slot();
    }

    #[inline]
    fn run_deferred(&mut self, step: TurnStep) -> Option<u64> {
        self.0.run_deferred(step)
    }

    #[inline]
    fn deferred_from(&self) -> Option<u64> {
        self.0.deferred_from()
    }

    #[inline]
    fn own_storage(&self) -> Option<&Committed> {
        self.0.own_storage()
    }

    #[inline]
    fn commit_own_storage(&mut self, committed: Committed) {
        self.0.commit_own_storage(committed);
    }

    #[inline]
    fn sync_own_storage(&mut self) {
        self.0.sync_own_storage();
    }

    #[inline]
    fn reporting_writer(&self, fault: FaultCell) -> SnapshotWriter {
        self.0.reporting_writer(fault)
    }

    #[inline]
    fn digest_job(&mut self) -> Option<DigestJob> {
        self.0.digest_job()
    }

    #[inline]
    fn has_voided(&self) -> bool {
        self.0.has_voided()
    }

    #[inline]
    fn storage_digests(&self) -> Option<StorageDigests> {
        self.0.storage_digests()
    }

    #[inline]
    fn standstill(&self) -> Option<Standstill> {
        self.0.standstill()
    }

    fn waivers(&self) -> WaiverReport {
        self.0.waivers()
    }

    fn hear_waivers(&self, report: &WaiverReport) {
        self.0.hear_waivers(report);
    }

    fn founding(&self) -> Option<FoundingReport> {
        self.0.founding()
    }

    fn program(&self) -> Option<ProgramReport> {
        self.0.program()
    }

    fn deployment(&mut self) -> Option<&mut dyn Deployment> {
        self.0.deployment()
    }

    fn note_milestone(&mut self, milestone: Milestone) {
        self.0.note_milestone(milestone);
    }

    fn activity(&self) -> Arc<Activity> {
        self.0.activity()
    }

    fn skip_commands(&mut self, indices: &SortedSet<u64>) -> bool {
        self.0.skip_commands(indices)
    }

    fn begin_history(&mut self, now: u64) {
        self.0.begin_history(now);
    }

    fn unmet_skip(&self) -> Option<u64> {
        self.0.unmet_skip()
    }
}

#[deny(clippy::missing_trait_methods, reason = "a default would hide the boxed method")]
impl Protocol for BoxedProtocol {
    type Connection = ();

    #[inline]
    fn hear(
        &mut self,
        connection: &mut (),
        bytes: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) -> Option<usize> {
        self.0.hear(connection, bytes, replica)
    }

    #[inline]
    fn answer(&mut self, connection: &mut (), answer: &[u8], out: &mut Vec<u8>) {
        self.0.answer(connection, answer, out);
    }

    #[inline]
    fn is_error(&self, answer: &[u8]) -> bool {
        self.0.is_error(answer)
    }

    #[inline]
    fn waits<'a>(&self, connection: &'a ()) -> Option<Wait<'a>> {
        self.0.waits(connection)
    }

    #[inline]
    fn wake(&mut self, connection: &mut (), why: Wake, replica: &mut dyn ReplicaHandle) {
        self.0.wake(connection, why, replica);
    }

    #[inline]
    fn is_health_check(&self, bytes: &[u8]) -> bool {
        self.0.is_health_check(bytes)
    }

    #[inline]
    fn embedded(&mut self) -> Option<&mut dyn Embedded> {
        self.0.embedded()
    }
}
