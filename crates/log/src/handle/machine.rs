//! A state as the log replicates it: each command is executed once, one that panics changes nothing, and one that cannot be decoded stops
//! the replica.

use super::command::{Record, RecordKind};
use super::fault::StateFault;
use super::panics::{CommandId, Verdict};
use super::requests::Requests;
use super::snapshot::{Decoded, Head, Proposer, Reading, Snapshot};
use super::state::{Entry, State};
use super::undo::{Execution, Failure, Undo};
use crate::encoding::{Format, command_format};
use crate::environment::Environment;
use crate::injected_bug::{Bug, injected};
use crate::{Config, Error, Event, Fault, SnapshotReader, SnapshotWriter, StateMachine};
use std::any::Any;
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// After so long a run of a program without commands is forgotten, and so is a verdict; in milliseconds.
const FORGOTTEN: u64 = 24 * 60 * 60 * 1000;
/// How many names of dropped fields are reported.
const MAX_DROPPED: usize = 256;

/// The state machine that the replica executes.
pub(crate) struct Machine<S: State> {
    head: Head,
    undo: Undo<S>,
    requests: Rc<RefCell<Requests<S>>>,
    /// The first verdict on commands that the journals hold and that are still to be replayed.
    previewed: BTreeMap<CommandId, Verdict>,
    /// The unknown empty fields that were reported.
    dropped: BTreeSet<String>,
    /// The jobs that write snapshots can set it, too.
    fault: Arc<OnceLock<Fault>>,
    env: Environment,
    on_event: fn(&Event),
}

fn check_version<S: State>(found: u16) -> Result<(), StateFault> {
    if found > S::VERSION { Err(StateFault::Version { found, known: S::VERSION }) } else { Ok(()) }
}

#[cold]
fn set_fault(cell: &OnceLock<Fault>, fault: StateFault) {
    cell.get_or_init(|| Arc::new(fault));
}

impl<S: State> Machine<S> {
    pub(crate) fn new(env: &Environment, state: S, requests: Rc<RefCell<Requests<S>>>, config: &Config) -> Machine<S> {
        Machine {
            head: Head::default(),
            undo: Undo::new(state, env.system.clone()),
            requests,
            previewed: BTreeMap::new(),
            dropped: BTreeSet::new(),
            fault: Arc::default(),
            env: env.clone(),
            on_event: config.on_event,
        }
    }

    fn install(&mut self, decoded: Decoded<S>) -> bool {
        let checked = decoded.and_then(|decoded| check_version::<S>(decoded.0.version).map(|()| decoded));
        let (Snapshot { head, state, .. }, format) = match checked {
            Ok(decoded) => decoded,
            Err(_) if injected(Bug::RestoreUnchecked) => return false,
            Err(fault) => {
                set_fault(&self.fault, fault);
                return false;
            }
        };
        self.head = head;
        let old = std::mem::replace(&mut self.undo, Undo::new(state, self.env.system.clone()));
        self.env.free(Some(old));
        let mut requests = self.requests.borrow_mut();
        let last = self.head.proposers.get(&requests.incarnation).map_or(0, |proposer| proposer.last);
        requests.took_over(last, &self.head.panics.open);
        if format == Format::Cbor {
            requests.format = format;
        }
        true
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
        check_version::<S>(record.version)?;
        let answer = match self.collect(record) {
            Some(verdict) if record.kind == RecordKind::Verdict => self.judge(&verdict).map(|()| None)?,
            Some(command) => Some(self.run(record, &command)?),
            None => None,
        };
        let mut requests = self.requests.borrow_mut();
        if record.incarnation == requests.incarnation {
            requests.executed(record.number, answer);
        }
        Ok(())
    }

    #[inline]
    fn run(&mut self, record: &Record<'_>, command: &[u8]) -> Result<Result<S::Answer, Error>, StateFault> {
        let id = CommandId { incarnation: record.incarnation, number: record.number };
        let entry = Entry { time: Duration::from_millis(self.head.time), version: record.version };
        // Such a command proves that all members know format 2, and verdicts.
        let is_upgraded = command_format(command) == Ok(Format::Cbor);
        if is_upgraded {
            self.requests.borrow_mut().format = Format::Cbor;
        }
        let answers = self.requests.borrow().answers;
        let Machine { dropped, on_event, .. } = self;
        let mut report = |field: &str| {
            if dropped.len() < MAX_DROPPED && dropped.insert(field.into()) {
                on_event(&Event::warn("unknown_field").with("field", field));
            }
        };
        let outcome = match self.previewed.get(&id) {
            Some(Verdict::Void) => Err(Failure::Panicked("the log records that it has panicked".into())),
            _ => self.undo.apply(command, Execution { id, entry, answers }, &mut report),
        };
        match outcome {
            Ok(answer) => Ok(Ok(answer)),
            Err(Failure::Fault(fault)) if injected(Bug::UndecodableSkipped) => Ok(Err(Error::Refused(fault.to_string()))),
            Err(Failure::Fault(fault)) => Err(fault),
            Err(Failure::Panicked(message)) => {
                self.note_panic(id, &message, is_upgraded);
                Ok(Err(Error::Panicked(message)))
            }
        }
    }

    #[cold]
    fn note_panic(&mut self, id: CommandId, message: &str, needs_verdict: bool) {
        self.head.panicked += 1;
        let event = Event::warn("panicked").with("proposer", format_args!("{:016x}", id.incarnation));
        (self.on_event)(&event.with("number", id.number).with("message", message));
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
        let (has_panicked, is_final) = (panics.open.contains(&id), !self.undo.can_revoke(id, requests.answers));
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
            Verdict::Void if is_final || panics.open.iter().any(|open| self.previewed.get(open) != Some(&Verdict::Void)) => {
                return Err(StateFault::ExecutedHere(id));
            }
            Verdict::Void => {
                self.undo.revoke(id)?;
                (self.on_event)(&Event::warn("undone").with("proposer", format_args!("{:016x}", id.incarnation)).with("number", id.number));
            }
        }
        panics.open.remove(&id);
        panics.settled.insert(id, self.head.time);
        self.previewed.remove(&id);
        Ok(())
    }
}

impl<S: State> StateMachine for Machine<S> {
    fn apply(&mut self, command: &[u8], _answer: &mut Vec<u8>) {
        let result = match Record::read(command) {
            Some(record) if record.kind == RecordKind::Read => {
                let mut requests = self.requests.borrow_mut();
                if record.incarnation == requests.incarnation {
                    requests.answer(record.number, self.undo.state());
                }
                Ok(())
            }
            Some(record) => self.execute(&record),
            None => Err(StateFault::UnknownRecord),
        };
        result.unwrap_or_else(|fault| set_fault(&self.fault, fault));
    }

    #[inline]
    fn fault(&self) -> Option<&Fault> {
        self.fault.get()
    }

    fn needs_preview(&self) -> bool {
        true
    }

    fn preview(&mut self, command: &[u8]) {
        let verdict = Record::read(command).filter(|record| record.kind == RecordKind::Verdict);
        if let Some((verdict @ (Verdict::Void | Verdict::Executed), id)) = verdict.and_then(|record| Verdict::from_bytes(record.bytes)) {
            self.previewed.entry(id).or_insert(verdict);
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
        // Until the verdict, a repaired program has another state.
        let state = self.head.panics.open.is_empty().then(|| self.undo.state().clone())?;
        Some(Box::new(move || super::digest::digest(&state)))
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
        self.install(Snapshot::read(snapshot))
    }

    fn snapshot_writer(&self) -> SnapshotWriter {
        let snapshot = Snapshot { version: S::VERSION, head: self.head.clone(), state: self.undo.state().clone() };
        let (format, fault) = (self.requests.borrow().format, self.fault.clone());
        Arc::new(move |take| snapshot.write(format, take).map_err(|error| set_fault(&fault, error)) == Ok(true))
    }

    fn snapshot_reader(&self) -> Box<dyn SnapshotReader> {
        Box::new(Reading::<S>::default())
    }

    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        let reader: Box<dyn Any> = reader;
        reader.downcast::<Reading<S>>().is_ok_and(|reader| self.install(reader.end()))
    }
}
