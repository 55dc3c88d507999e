//! Runs a user's bare [`StateMachine`] together with the ledger.

use super::failure::Cause;
use super::recorder::{self, Origin};
use super::run::{Replay, Subject};
use crate::simulation::application::{Launch, Started};
use crate::simulation::ledger::Ledger;
use crate::{Entry, FrozenDigest, SnapshotWriter, StateMachine};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

pub(super) struct Machines<M>(pub(super) Box<dyn Fn() -> M>);

/// Prints as a byte string.
#[derive(PartialEq)]
pub(super) struct Bytes(pub(super) Vec<u8>);

impl fmt::Debug for Bytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "b\"{}\"", self.0.escape_ascii())
    }
}

/// A user's machine. It is told the time only before a command, so that its state depends on its
/// position alone.
struct Instance<M> {
    machine: M,
    position: usize,
    /// The time of its last command.
    time: u64,
    origin: Origin,
}

impl<M: StateMachine + 'static> Instance<M> {
    fn execute(&mut self, now: u64) {
        let is_later = std::mem::replace(&mut self.time, now) < now;
        self.position += 1;
        let (position, entry) = (self.position, Entry::new(Duration::from_millis(now), 0));
        recorder::execute(
            &mut self.machine,
            (position, self.origin),
            &entry,
            |machine, command| {
                let mut answer = vec![];
                if is_later {
                    machine.time(now);
                }
                if machine.is_read(command) {
                    machine.read(command, &mut answer)
                } else {
                    machine.apply(command, &mut answer)
                }
                machine.fault().inspect(|fault| {
                    recorder::report(
                        Cause::Cluster,
                        Some(position),
                        format!("the machine has stopped: {fault}"),
                    )
                });
                Some(Bytes(answer))
            },
        );
    }

    /// `position 8 │ time 8 │ the snapshot of the machine`
    fn writer(&self) -> SnapshotWriter {
        let head = [self.position as u64, self.time].map(u64::to_le_bytes);
        let state =
            recorder::guard("the snapshot", self.position, || self.machine.snapshot_writer());
        Arc::new(move |take| {
            take(head.as_flattened()) && state.as_ref().is_some_and(|state| state(take))
        })
    }

    fn restore(&mut self, snapshot: &[u8]) -> bool {
        let Some((head, state)) = snapshot.split_first_chunk::<16>() else { return false };
        let head = u128::from_le_bytes(*head);
        (self.position, self.time, self.origin) =
            (head as u64 as usize, (head >> 64) as u64, Origin::Snapshot);
        let restore = || {
            let mut reader = self.machine.snapshot_reader();
            let is_readable = reader.put(state);
            let is_restored = self.machine.adopt(reader) && is_readable;
            if is_restored && self.position > 0 {
                self.machine.time(self.time);
            }
            is_restored
        };
        let is_restored = recorder::guard("`restore`", head as u64 as usize, restore) == Some(true);
        if is_restored {
            recorder::compare_state(&self.machine, self.position, self.origin);
        } else {
            recorder::report(
                Cause::Snapshot,
                Some(self.position),
                "the machine refuses its own snapshot".into(),
            );
        }
        is_restored
    }
}

fn append(writer: &SnapshotWriter, out: &mut Vec<u8>) {
    writer(&mut |bytes| {
        out.extend_from_slice(bytes);
        true
    });
}

struct Hosted<M> {
    ledger: Ledger,
    now: u64,
    copy: Instance<M>,
}

impl<M: StateMachine + 'static> StateMachine for Hosted<M> {
    fn apply(&mut self, request: &[u8], reply: &mut Vec<u8>) {
        StateMachine::apply(&mut self.ledger, request, reply);
        if self.ledger.executed.len() > self.copy.position {
            self.copy.execute(self.now);
        }
    }

    fn is_read(&self, request: &[u8]) -> bool {
        self.ledger.is_read(request)
    }

    fn time(&mut self, now: u64) {
        self.now = now;
    }

    fn digest(&self) -> Option<FrozenDigest> {
        self.copy.machine.digest()
    }

    fn snapshot(&self, out: &mut Vec<u8>) {
        append(&self.snapshot_writer(), out);
    }

    fn snapshot_writer(&self) -> SnapshotWriter {
        let (mut ledger, copy) = (vec![], self.copy.writer());
        self.ledger.snapshot(&mut ledger);
        Arc::new(move |take| take(&ledger) && copy(take))
    }

    fn restore(&mut self, mut snapshot: &[u8]) -> bool {
        rmp_serde::from_read(&mut snapshot).map(|ledger| self.ledger = ledger).is_ok()
            && self.copy.restore(snapshot)
    }
}

impl<M: 'static> Machines<M> {
    fn initial(&self) -> Instance<M> {
        let machine = recorder::require("the function that makes the initial state", 0, &self.0);
        recorder::compare_state(&machine, 0, Origin::Initial);
        Instance { machine, position: 0, time: 0, origin: Origin::Initial }
    }
}

impl<M: StateMachine + 'static> Subject for Machines<M> {
    fn is_typed(&self) -> bool {
        false
    }

    fn launch(&self, launch: Launch) -> Started {
        launch.bare(Hosted { ledger: Ledger::default(), now: 0, copy: self.initial() })
    }

    fn replay(&self, entries: &[Entry], replay: Replay) {
        let (mut copy, mut behind) = (self.initial(), self.initial());
        for now in entries.iter().map(|entry| entry.time.as_millis() as u64) {
            copy.execute(now);
            if replay == Replay::Restoring {
                let mut snapshot = vec![];
                recorder::require("the snapshot", copy.position, || {
                    append(&copy.writer(), &mut snapshot)
                });
                // A snapshot replaces an earlier state, or the initial one after a restart.
                behind.restore(&snapshot);
                std::mem::swap(&mut copy, &mut behind);
                if copy.position % 3 == 0 {
                    behind = self.initial();
                }
            }
            recorder::check();
        }
    }
}
