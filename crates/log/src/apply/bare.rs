//! Gives the commands of a bare [`StateMachine`] the indices that those of a typed state have, if it
//! [allows skips](StateMachine::allows_skips). For example, the third command of slot 2 hangs: the
//! replica records the index 8195, and a recovery can skip that command.

use super::entries::first_index;
use crate::StateMachine;
use crate::activity::{Activity, PanicHook, Position, Restart};
use crate::events::{Event, EventSink};
use crate::machine::digests::DigestJob;
use crate::machine::{Fault, FaultCell, Frozen, InnerMachine, SnapshotReader, SnapshotWriter};
use crate::state::fault::StateFault;
use std::any::Any;
use std::collections::BTreeSet;
use std::sync::Arc;

pub(crate) struct Bare<S> {
    machine: S,
    activity: Arc<Activity>,
    events: EventSink,
    /// That of the current or the last command.
    position: Position,
    /// The indices that a recovery skips, and that it has not met yet.
    skips: BTreeSet<u64>,
    fault: Option<Fault>,
    _hook: Option<Arc<PanicHook>>,
}

impl<S: StateMachine> Bare<S> {
    /// The calling thread is to execute the commands.
    pub(crate) fn new(machine: S, events: EventSink) -> Bare<S> {
        let activity = Arc::<Activity>::default();
        let install = || PanicHook::install(activity.clone(), events.clone(), Restart::Retries, 0);
        let _hook = machine.allows_skips().then(install);
        let position = Position { slot: 0, index: 0 };
        Bare { machine, activity, events, position, skips: BTreeSet::new(), fault: None, _hook }
    }

    #[inline]
    fn execute(&mut self, command: &[u8], run: impl FnOnce(&mut S)) {
        if !self.machine.allows_skips() {
            return run(&mut self.machine);
        }

        self.position.index += 1;
        let index = self.position.index;
        if !self.skips.is_empty() && self.skips.remove(&index) {
            return self.events.emit(&self.about(command, Event::warn("command_skipped")));
        }

        self.activity.enter_command(index);
        if self.machine.is_hazardous(command) {
            self.announce(command);
        }
        run(&mut self.machine);
        if let Err(error) = self.activity.leave_command(index) {
            self.fault = Some(Arc::new(StateFault::StaleUnfinished(error)));
        }
    }

    /// A process that is killed for its memory can record nothing afterwards.
    #[cold]
    fn announce(&self, command: &[u8]) {
        let stored = self.activity.unfinished.record(self.position, &|| true);
        let why = "it may exhaust the memory; if no replica can finish it, see `heardof manual \
                   log-failures#skip-the-command-in-a-recovery`";
        self.events.emit(&self.about(command, Event::warn("command_hazardous")).with("why", why));
        if let Err(error) = stored {
            self.events.emit(&Event::warn("unfinished_not_stored").with("why", error));
        }
    }

    #[cold]
    fn about(&self, command: &[u8], event: Event) -> Event {
        event.with("index", self.position.index).with("command", self.machine.describe(command))
    }
}

/// Implements methods as calls of the machine.
macro_rules! delegate {
    (&self; $(fn $name:ident($($argument:ident: $type:ty),*) $(-> $result:ty)?;)*) => {$(
        #[inline]
        fn $name(&self, $($argument: $type),*) $(-> $result)? {
            InnerMachine::$name(&self.machine, $($argument),*)
        }
    )*};
    (&mut self; $(fn $name:ident($($argument:ident: $type:ty),*) $(-> $result:ty)?;)*) => {$(
        #[inline]
        fn $name(&mut self, $($argument: $type),*) $(-> $result)? {
            InnerMachine::$name(&mut self.machine, $($argument),*)
        }
    )*};
}

impl<S: StateMachine> InnerMachine for Bare<S> {
    delegate! {
        &self;
        fn needs_preview() -> bool;
        fn is_read(command: &[u8]) -> bool;
        fn reads_need_time() -> bool;
        fn program_version() -> u32;
        fn snapshot(out: &mut Vec<u8>);
        fn freeze() -> Frozen;
        fn snapshot_reader() -> Box<dyn SnapshotReader>;
        fn reporting_writer(fault: FaultCell) -> SnapshotWriter;
        fn view() -> Option<&dyn Any>;
    }

    delegate! {
        &mut self;
        fn preview(command: &[u8]);
        fn read(command: &[u8], answer: &mut Vec<u8>);
        fn time(now: u64);
        fn clock_offset(offset: i64);
        fn appeared(listens: bool) -> Vec<Vec<u8>>;
        fn reclaim() -> bool;
        fn restore(snapshot: &[u8]) -> bool;
        fn adopt(reader: Box<dyn SnapshotReader>) -> bool;
        fn begin_history(now: u64);
        fn digest_job() -> Option<DigestJob>;
    }

    #[inline]
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        self.execute(command, |machine| StateMachine::apply(machine, command, answer));
    }

    #[inline]
    fn apply_unanswered(&mut self, command: &[u8], scratch: &mut Vec<u8>) {
        self.execute(command, |machine| StateMachine::apply_unanswered(machine, command, scratch));
    }

    #[inline]
    fn fault(&self) -> Option<&Fault> {
        let own = self.fault.as_ref().filter(|_| self.machine.allows_skips());
        StateMachine::fault(&self.machine).or(own)
    }

    #[inline]
    fn enter_slot(&mut self, slot: u64) {
        if self.machine.allows_skips() {
            self.position = Position { slot, index: first_index(slot) };
        }
    }

    fn activity(&self) -> Arc<Activity> {
        self.activity.clone()
    }

    fn skip_commands(&mut self, indices: &BTreeSet<u64>) -> bool {
        self.skips = indices.clone();
        self.machine.allows_skips()
    }

    fn unmet_skip(&self) -> Option<u64> {
        self.skips.first().copied()
    }
}
