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
use crate::machine::{Committed, FaultCell, InnerMachine, Milestone, Standstill, TurnStep};
use crate::{Denial, Embedded, Protocol, ReplicaHandle, Wait, Wake};
use crate::{Fault, Frozen, SnapshotReader, SnapshotWriter};
use std::any::Any;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Any state machine.
pub(crate) struct BoxedMachine<'a>(Box<dyn InnerMachine + 'a>);

impl<'a> BoxedMachine<'a> {
    pub(crate) fn new(machine: impl InnerMachine + 'a) -> Self {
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

/// Implements methods with this type of `self` as calls of the boxed object.
macro_rules! delegate {
    ($this:ty; $(fn $name:ident($($argument:ident: $type:ty),*) $(-> $result:ty)?;)*) => {$(
        #[inline]
        fn $name(self: $this, $($argument: $type),*) $(-> $result)? {
            self.0.$name($($argument),*)
        }
    )*};
}

#[deny(clippy::missing_trait_methods, reason = "a default would hide the boxed method")]
impl InnerMachine for BoxedMachine<'_> {
    delegate! {
        &Self;
        fn fault() -> Option<&Fault>;
        fn needs_preview() -> bool;
        fn is_read(command: &[u8]) -> bool;
        fn reads_need_time() -> bool;
        fn program_version() -> u32;
        fn snapshot(out: &mut Vec<u8>);
        fn freeze() -> Frozen;
        fn snapshot_reader() -> Box<dyn SnapshotReader>;
        fn used_version() -> u16;
        fn deferred_from() -> Option<u64>;
        fn own_storage() -> Option<&Committed>;
        fn reporting_writer(fault: FaultCell) -> SnapshotWriter;
        fn has_voided() -> bool;
        fn standstill() -> Option<Standstill>;
        fn founding() -> Option<FoundingReport>;
        fn program() -> Option<ProgramReport>;
        fn storage_digests() -> Option<StorageDigests>;
        fn activity() -> Arc<Activity>;
        fn unmet_skip() -> Option<u64>;
        fn view() -> Option<&dyn Any>;
    }

    delegate! {
        &mut Self;
        fn apply(command: &[u8], answer: &mut Vec<u8>);
        fn apply_unanswered(command: &[u8], scratch: &mut Vec<u8>);
        fn reclaim() -> bool;
        fn preview(command: &[u8]);
        fn read(command: &[u8], answer: &mut Vec<u8>);
        fn time(now: u64);
        fn clock_offset(offset: i64);
        fn appeared(listens: bool) -> Vec<Vec<u8>>;
        fn restore(snapshot: &[u8]) -> bool;
        fn adopt(reader: Box<dyn SnapshotReader>) -> bool;
        fn begin_history(now: u64);
        fn enter_slot(slot: u64);
        fn leave_slot() -> bool;
        fn run_deferred(step: TurnStep) -> Option<u64>;
        fn commit_own_storage(committed: Committed);
        fn sync_own_storage();
        fn digest_job() -> Option<DigestJob>;
        fn deployment() -> Option<&mut dyn Deployment>;
        fn note_milestone(milestone: Milestone);
        fn skip_commands(indices: &BTreeSet<u64>) -> bool;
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

    fn authenticates_clients(&self) -> bool {
        self.0.authenticates_clients()
    }

    #[inline]
    fn buffered_bytes(&self, connection: &()) -> usize {
        self.0.buffered_bytes(connection)
    }

    fn refusal(&self, why: Denial<'_>) -> Vec<u8> {
        self.0.refusal(why)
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
