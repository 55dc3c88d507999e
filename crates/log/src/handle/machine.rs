//! A state as the log replicates it: each command is executed once, and one that panics changes nothing.

use super::command::{Record, RecordKind};
use super::requests::Requests;
use super::snapshot::{Head, Proposer, Reading, Snapshot};
use super::state::{Entry, State};
use super::undo::Undo;
use crate::{Config, Error};
use crate::{Event, SnapshotReader, SnapshotWriter, StateMachine};
use std::any::Any;
use std::borrow::Cow;
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

/// After so long without a command a run of a program is forgotten, in milliseconds.
const FORGOTTEN: u64 = 24 * 60 * 60 * 1000;

/// The state machine that the replica executes.
pub(crate) struct Machine<S: State> {
    head: Head,
    undo: Undo<S>,
    requests: Rc<RefCell<Requests<S>>>,
    on_event: fn(&Event),
}

impl<S: State> Machine<S> {
    pub(crate) fn new(state: S, requests: Rc<RefCell<Requests<S>>>, config: &Config) -> Machine<S> {
        Machine { head: Head::default(), undo: Undo::new(state), requests, on_event: config.on_event }
    }

    fn current(&self) -> Snapshot<S> {
        Snapshot { version: S::VERSION, head: self.head.clone(), state: self.undo.state().clone() }
    }

    fn become_snapshot(&mut self, snapshot: Option<Snapshot<S>>) -> bool {
        let Some(Snapshot { version, head, state }) = snapshot else { return false };
        understand::<S>(version);
        self.head = head;
        let old = std::mem::replace(&mut self.undo, Undo::new(state));
        // To free a large state takes long, and clients wait.
        std::thread::spawn(move || drop(old));
        let mut requests = self.requests.borrow_mut();
        let last = self.head.proposers.get(&requests.incarnation).map_or(0, |proposer| proposer.last);
        requests.took_over(last);
        true
    }

    /// The whole command, if this is its last part and it was not executed before.
    fn collect<'a>(&mut self, record: &Record<'a>) -> Option<Cow<'a, [u8]>> {
        let time = self.head.time;
        if time > self.head.looked + FORGOTTEN {
            self.head.proposers.retain(|_, proposer| proposer.time + FORGOTTEN >= time);
            self.head.looked = time;
        }
        let fresh = || Proposer { last: record.number.wrapping_sub(1), ..Proposer::default() };
        let proposer = self.head.proposers.entry(record.incarnation).or_insert_with(fresh);
        if record.number != proposer.last.wrapping_add(1) {
            return None;
        }
        (proposer.last, proposer.time) = (record.number, time);
        if record.kind == RecordKind::Last && proposer.parts.is_empty() {
            return Some(record.bytes.into());
        }
        proposer.parts.extend_from_slice(record.bytes);
        (record.kind == RecordKind::Last).then(|| std::mem::take(&mut proposer.parts).into())
    }

    fn execute(&mut self, record: &Record<'_>) {
        understand::<S>(record.version);
        let command = self.collect(record);
        let is_own = record.incarnation == self.requests.borrow().incarnation;
        let answer = command.map(|command| {
            let entry = Entry { time: Duration::from_millis(self.head.time), version: record.version };
            let answer = self.undo.apply(&command, entry);
            if let Err(Error::Panicked(message)) = &answer {
                self.head.panicked += 1;
                let event = Event::warn("panicked").with("proposer", format_args!("{:016x}", record.incarnation));
                (self.on_event)(&event.with("number", record.number).with("message", message));
            }
            answer
        });
        if is_own {
            self.requests.borrow_mut().executed(record.number, answer);
        }
    }
}

/// Ends the replica if the log has something that this program does not understand. It goes on from there when a newer program is started.
fn understand<S: State>(version: u16) {
    if version > S::VERSION {
        std::panic::resume_unwind(Box::new(format!(
            "the log has commands of version {version}, but this program supports only versions up to {}: upgrade it",
            S::VERSION
        )));
    }
}

impl<S: State> StateMachine for Machine<S> {
    fn apply(&mut self, command: &[u8], _answer: &mut Vec<u8>) {
        match Record::read(command) {
            Some(record) if record.kind == RecordKind::Read => {
                let mut requests = self.requests.borrow_mut();
                if record.incarnation == requests.incarnation {
                    requests.answer(record.number, self.undo.state());
                }
            }
            Some(record) => self.execute(&record),
            // A client has found a way to submit bytes of its own. All replicas ignore them.
            None => {}
        }
    }

    fn is_read(&self, command: &[u8]) -> bool {
        Record::read(command).is_some_and(|record| record.kind == RecordKind::Read)
    }

    fn time(&mut self, now: u64) {
        self.head.time = now;
    }

    fn program_version(&self) -> u32 {
        S::VERSION.into()
    }

    fn digest(&self) -> Option<crate::FrozenDigest> {
        let state = self.undo.state().clone();
        Some(Box::new(move || super::digest::digest(&state)))
    }

    fn snapshot(&self, out: &mut Vec<u8>) {
        self.current().write(&mut |bytes| {
            out.extend_from_slice(bytes);
            true
        });
    }

    fn freeze(&self) -> crate::Frozen {
        let snapshot = self.current();
        Box::new(move |out| {
            snapshot.write(&mut |bytes| {
                out.extend_from_slice(bytes);
                true
            });
        })
    }

    fn restore(&mut self, snapshot: &[u8]) -> bool {
        self.become_snapshot(Snapshot::read(snapshot))
    }

    fn snapshot_writer(&self) -> SnapshotWriter {
        let snapshot = self.current();
        std::sync::Arc::new(move |take| snapshot.write(take))
    }

    fn snapshot_reader(&self) -> Box<dyn SnapshotReader> {
        Box::new(Reading::<S>::begin())
    }

    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        let reader: Box<dyn Any> = reader;
        reader.downcast::<Reading<S>>().is_ok_and(|reader| self.become_snapshot(reader.end()))
    }
}
