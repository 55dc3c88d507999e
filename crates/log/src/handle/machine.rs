//! A state as the log replicates it: each command is executed once, one that panics changes
//! nothing, and one that cannot be decoded stops the replica.

use super::command::{Record, RecordKind};
use super::entries::{Entries, Label, first_index};
use super::error::{Error, RequestError};
use super::executor::{Execution, Executor, Failure, Replicated, check_version};
use super::fault::{FaultCell, StateFault};
use super::head::{Head, Proposer};
use super::panics::{CommandId, Verdict};
use super::request_id::Tag;
use super::requests::{Requests, View};
use super::state::Entry;
use crate::encoding::{Format, command_format};
use crate::environment::Environment;
use crate::events::EventSink;
use crate::injected_bug::{Bug, injected};
use crate::machine::Committed;
use crate::replica::SKIPPED_SLOTS;
use crate::{Event, Fault, SnapshotReader, SnapshotWriter, StateMachine};
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

/// After so long a run of a program without commands is forgotten, and so is a verdict; in
/// milliseconds.
const FORGOTTEN: u64 = 24 * 60 * 60 * 1000;
/// How many names of dropped fields are reported.
const MAX_DROPPED: usize = 256;

type Outcome<S> = Result<<S as Replicated>::Answer, RequestError>;

/// The state machine that the replica executes.
pub(crate) struct Machine<S: Replicated> {
    head: Head,
    executor: S::Executor,
    requests: Rc<RefCell<Requests<S>>>,
    entries: Arc<Entries>,
    /// The slot that is being applied, and the index of its last record so far.
    slot: u64,
    index: u64,
    /// Whether that slot has moved the clock of the log, and whether the next one does.
    is_slot_timed: bool,
    has_clock_moved: bool,
    /// The first verdict on commands that the journals hold and that are still to be replayed.
    previewed: BTreeMap<CommandId, Verdict>,
    /// The unknown empty fields that were reported.
    dropped: BTreeSet<String>,
    fault: FaultCell,
    events: EventSink,
}

impl<S: Replicated> Machine<S> {
    pub(crate) fn new(
        env: &Environment,
        state: S,
        requests: Rc<RefCell<Requests<S>>>,
        entries: Arc<Entries>,
        events: EventSink,
    ) -> Machine<S> {
        let (head, executor, fault) =
            (Head::default(), S::Executor::new(state, env), FaultCell::default());
        let (previewed, dropped) = Default::default();
        let mut machine = Machine {
            head,
            executor,
            requests,
            entries,
            slot: 0,
            index: 0,
            is_slot_timed: false,
            has_clock_moved: false,
            previewed,
            dropped,
            fault,
            events,
        };
        match machine.executor.load() {
            Ok(head) => {
                machine
                    .enter_slot(machine.executor.committed().map_or(0, |committed| committed.slot));
                machine.take_head(head);
            }
            Err(fault) => machine.fault.set(fault),
        }
        machine
    }

    /// The executor has a state that precedes the current slot, and this is its head.
    fn take_head(&mut self, head: Head) {
        self.head = head;
        // After a recovery or a restore, subscribers may have seen commands that are gone, so none
        // may resume.
        let is_same_history =
            |last: &u64| self.index.saturating_sub(*last) < first_index(SKIPPED_SLOTS - 1);
        let last_index = self.head.last_index.filter(is_same_history).unwrap_or(self.index);
        self.head.last_index = self.entries.are_kept().then_some(last_index);
        self.entries.skip_to(last_index);
        let mut requests = self.requests.borrow_mut();
        let last =
            self.head.proposers.get(&requests.incarnation).map_or(0, |proposer| proposer.last);
        requests.took_over(last, &self.head.panics.open);
        requests.counters.ids = self.head.completed.len() as u64;
    }

    /// The whole command, if this is its last part and it was not executed before.
    fn collect<'a>(&mut self, record: &Record<'a>) -> Option<Cow<'a, [u8]>> {
        let time = self.head.time;
        if time > self.head.looked + FORGOTTEN {
            self.head.proposers.retain(|_, proposer| proposer.time + FORGOTTEN >= time);
            self.head.panics.settled.retain(|_, settled| *settled + FORGOTTEN >= time);
            self.head.looked = time;
        }
        let fresh = || Proposer { last: record.number.wrapping_sub(1), ..Proposer::default() };
        let proposer = self.head.proposers.entry(record.incarnation).or_insert_with(fresh);
        if record.number != proposer.last.wrapping_add(1) {
            return None;
        }
        (proposer.last, proposer.time) = (record.number, time);
        let is_last = record.kind != RecordKind::Part;
        if is_last && proposer.parts.is_empty() {
            return Some(record.bytes.into());
        }
        proposer.parts.extend_from_slice(record.bytes);
        is_last.then(|| std::mem::take(&mut proposer.parts).into())
    }

    #[inline]
    fn execute(&mut self, record: &Record<'_>) -> Result<(), StateFault> {
        check_version::<S::Executor>(record.version)?;
        self.index += 1;
        let answer = match (self.collect(record), record.kind) {
            (Some(verdict), RecordKind::Verdict) => self.judge(&verdict).map(|()| None)?,
            (Some(tagged), RecordKind::Tagged) => Some(self.run_once(record, &tagged)?),
            (Some(command), _) => Some(self.run(record, &command)?),
            (None, _) => None,
        };
        let mut requests = self.requests.borrow_mut();
        if record.incarnation == requests.incarnation {
            requests.executed(record.number, answer);
        }
        Ok(())
    }

    /// Runs a command unless one with its request id has run. One that panics leaves no trace, so a
    /// retry runs again.
    fn run_once(&mut self, record: &Record<'_>, tagged: &[u8]) -> Result<Outcome<S>, StateFault> {
        let (tag, command) = Tag::read(tagged).ok_or(StateFault::UnknownRecord)?;
        let keeping = S::Executor::ANSWERS.0.ok_or(StateFault::AnswersNotKept)?;
        match self.head.completed.look_up(&tag) {
            Ok(None) => {}
            Ok(Some(answer)) => {
                self.requests.borrow_mut().counters.repeated += 1;
                return Ok((keeping.decode)(answer).ok_or(RequestError::AnswerLost));
            }
            Err(error) => return Ok(Err(error)),
        }
        let outcome = self.run(record, command)?;
        if let Ok(answer) = &outcome {
            self.head.completed.insert(&tag, (keeping.encode)(answer), self.head.time);
            if !self.is_slot_timed {
                self.head.completed.renew_later(&tag);
            }
            let mut requests = self.requests.borrow_mut();
            // A kept answer is as final as one that was sent.
            requests.answers += 1;
            requests.counters.ids = self.head.completed.len() as u64;
        }
        Ok(outcome)
    }

    #[inline]
    fn run(&mut self, record: &Record<'_>, command: &[u8]) -> Result<Outcome<S>, StateFault> {
        let id = CommandId { incarnation: record.incarnation, number: record.number };
        let entry = Entry { time: Duration::from_millis(self.head.time), version: record.version };
        // Such a command proves that all members know format 2, and verdicts.
        let is_upgraded = command_format(command) == Ok(Format::Cbor);
        let answers = {
            let mut requests = self.requests.borrow_mut();
            if is_upgraded {
                requests.format = Format::Cbor;
            }
            requests.counters.commands += 1;
            requests.answers
        };
        let Machine { dropped, events, .. } = self;
        let mut report = |field: &str| {
            if dropped.len() < MAX_DROPPED && dropped.insert(field.into()) {
                events.emit(&Event::warn("unknown_field").with("field", field));
            }
        };
        let outcome = match self.previewed.get(&id) {
            Some(Verdict::Void) => {
                Err(Failure::Panicked("the log records that it has panicked".into()))
            }
            _ => self.executor.apply(command, Execution { id, entry, answers }, &mut report),
        };
        match outcome {
            Ok(answer) => {
                if self.entries.are_kept() {
                    self.publish(Label { index: self.index, entry, id }, command);
                }
                Ok(Ok(answer))
            }
            Err(Failure::Fault(fault)) if injected(Bug::UndecodableSkipped) => {
                Ok(Err(Error::Refused(fault.to_string()).into()))
            }
            Err(Failure::Fault(fault)) => Err(fault),
            Err(Failure::Panicked(message)) => {
                self.note_panic(id, &message, is_upgraded);
                Ok(Err(Error::Panicked(message).into()))
            }
        }
    }

    /// Gives an executed command to subscribers. Like an answer, it waits for the verdicts on
    /// earlier commands.
    fn publish(&mut self, label: Label, command: &[u8]) {
        self.head.last_index = Some(label.index);
        self.entries.push(label, command);
        let doubts = &mut self.requests.borrow_mut().doubts;
        if doubts.is_empty() {
            self.entries.release(label.index);
        } else {
            let entries = self.entries.clone();
            doubts.hold(Box::new(move || entries.release(label.index)));
        }
    }

    #[cold]
    fn note_panic(&mut self, id: CommandId, message: &str, needs_verdict: bool) {
        self.head.panicked += 1;
        self.requests.borrow_mut().counters.panicked += 1;
        let event =
            Event::warn("panicked").with("proposer", format_args!("{:016x}", id.incarnation));
        self.events.emit(&event.with("number", id.number).with("message", message));
        if needs_verdict && !injected(Bug::PanicUnrecorded) {
            self.head.panics.open.insert(id);
            self.requests.borrow_mut().doubts.add(id);
        }
    }

    #[cold]
    fn judge(&mut self, verdict: &[u8]) -> Result<(), StateFault> {
        let (verdict, id) = Verdict::from_bytes(verdict).ok_or(StateFault::UnknownRecord)?;
        let (panics, mut requests) = (&mut self.head.panics, self.requests.borrow_mut());
        if panics.settled.contains_key(&id) {
            return Ok(());
        }
        let (has_panicked, is_final) = (
            panics.open.contains(&id),
            !self.executor.can_revoke(id, requests.answers) || self.entries.is_delivered(id),
        );
        match verdict {
            Verdict::Doubt => {
                if is_final && !has_panicked {
                    requests.put_verdict(Verdict::Executed, id);
                }
                return Ok(());
            }
            Verdict::Executed if has_panicked => return Err(StateFault::PanicsHere(id)),
            Verdict::Executed => {}
            Verdict::Void if has_panicked => requests.doubts.settle(id),
            // A later command may have panicked only because this one was executed.
            Verdict::Void
                if is_final
                    || panics
                        .open
                        .iter()
                        .any(|open| self.previewed.get(open) != Some(&Verdict::Void)) =>
            {
                return Err(StateFault::ExecutedHere(id));
            }
            Verdict::Void if !self.entries.withdraw(id) => {
                return Err(StateFault::ExecutedHere(id));
            }
            Verdict::Void => {
                self.executor.revoke(id)?;
                self.events.emit(
                    &Event::warn("undone")
                        .with("proposer", format_args!("{:016x}", id.incarnation))
                        .with("number", id.number),
                );
            }
        }
        panics.open.remove(&id);
        panics.settled.insert(id, self.head.time);
        self.previewed.remove(&id);
        Ok(())
    }
}

impl<S: Replicated> StateMachine for Machine<S> {
    fn apply(&mut self, command: &[u8], _answer: &mut Vec<u8>) {
        let result = match Record::read(command) {
            Some(record) if record.kind == RecordKind::Read => {
                let mut requests = self.requests.borrow_mut();
                if record.incarnation == requests.incarnation {
                    requests.answer(
                        record.number,
                        View {
                            state: self.executor.state(),
                            last_index: self.head.last_index.unwrap_or(self.index),
                        },
                    );
                }
                Ok(())
            }
            Some(record) => self.execute(&record),
            None => Err(StateFault::UnknownRecord),
        };
        result.unwrap_or_else(|fault| self.fault.set(fault));
    }

    #[inline]
    fn fault(&self) -> Option<&Fault> {
        self.fault.get()
    }

    fn needs_preview(&self) -> bool {
        // A state on disk stops at a panic, so its log has no verdicts.
        self.own_storage().is_none()
    }

    fn preview(&mut self, command: &[u8]) {
        let verdict = Record::read(command).filter(|record| record.kind == RecordKind::Verdict);
        if let Some((verdict @ (Verdict::Void | Verdict::Executed), id)) =
            verdict.and_then(|record| Verdict::from_bytes(record.bytes))
        {
            self.previewed.entry(id).or_insert(verdict);
        }
    }

    fn is_read(&self, command: &[u8]) -> bool {
        Record::read(command).is_some_and(|record| record.kind == RecordKind::Read)
    }

    fn time(&mut self, now: u64) {
        self.has_clock_moved = std::mem::replace(&mut self.head.time, now) < now;
        if self.has_clock_moved && !self.head.completed.is_empty() {
            self.head.completed.expire(now);
            self.requests.borrow_mut().counters.ids = self.head.completed.len() as u64;
        }
    }

    fn program_version(&self) -> u32 {
        S::Executor::VERSION.into()
    }

    fn digest(&self) -> Option<crate::FrozenDigest> {
        // Until the verdict, a repaired program has another state.
        self.head.panics.open.is_empty().then(|| self.executor.digest())?
    }

    fn snapshot(&self, out: &mut Vec<u8>) {
        self.freeze()(out);
    }

    fn freeze(&self) -> crate::Frozen {
        let write = self.snapshot_writer();
        Box::new(move |out| {
            let before = out.len();
            let is_whole = write(&mut |bytes| {
                out.extend_from_slice(bytes);
                true
            });
            // Without its state a snapshot is refused by every reader.
            out.truncate(if is_whole { out.len() } else { before });
        })
    }

    fn restore(&mut self, snapshot: &[u8]) -> bool {
        let mut reader = self.snapshot_reader();
        let is_readable = reader.put(snapshot);
        self.adopt(reader) && is_readable
    }

    fn snapshot_writer(&self) -> SnapshotWriter {
        self.executor.writer(&self.head, self.requests.borrow().format, self.fault.clone())
    }

    fn snapshot_reader(&self) -> Box<dyn SnapshotReader> {
        self.executor.reader()
    }

    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        match self.executor.install(reader, self.slot) {
            Ok((head, format)) => {
                self.take_head(head);
                let mut requests = self.requests.borrow_mut();
                requests.counters.snapshots += 1;
                if format == Format::Cbor {
                    requests.format = format;
                }
                true
            }
            Err(_) if injected(Bug::RestoreUnchecked) => false,
            Err(fault) => {
                self.fault.set(fault);
                false
            }
        }
    }

    #[inline]
    fn enter_slot(&mut self, slot: u64) {
        (self.slot, self.index) = (slot, first_index(slot));
        self.is_slot_timed = std::mem::take(&mut self.has_clock_moved);
    }

    #[inline]
    fn own_storage(&self) -> Option<&Committed> {
        self.executor.committed()
    }

    fn commit_own_storage(&mut self, committed: Committed) {
        self.executor
            .commit(&mut self.head, committed)
            .unwrap_or_else(|fault| self.fault.set(fault));
    }

    fn sync_own_storage(&mut self) {
        self.executor.sync().unwrap_or_else(|fault| self.fault.set(fault));
    }
}
