//! A state as the log replicates it: each command is executed once, one that panics changes
//! nothing, and one that cannot be decoded stops the replica.

mod deployment;
mod exceptions;
mod guests;
mod inner;
mod lender;
mod restart;
mod timers;
mod verdicts;

pub(crate) use lender::Lender;

use super::completed::Horizon;
use super::entries::{Entries, first_index};
use super::executor::{Execution, Executor, Failure, Replicated, check_version};
use super::founding::Founding;
use super::head::{DROPPED_PARTS, Head};
use super::warnings::Warnings;
use crate::activity::{Activity, PanicHook, Position, Restart};
use crate::cluster::SKIPPED_SLOTS;
use crate::config::settings::Settings;
use crate::deployment::aborted::Aborted;
use crate::deployment::lineage::Lineage;
use crate::deployment::lineage::succession::Succession;
use crate::deployment::panics::Previewed;
use crate::encoding::{DecodeError, decode_command, encode_command};
use crate::machine::{FaultCell, InnerMachine};
use crate::note::Notes;
use crate::platform::environment::Environment;
use crate::program_id::ProgramId;
use crate::request::error::{Error, RequestError};
use crate::request::outcome::Found;
use crate::request::questions::View;
use crate::request::request_id::Tag;
use crate::request::requests::{Requests, Route};
use crate::request::retained::Retained;
use crate::state::command::{CommandId, Record, RecordKind};
use crate::state::digest::{had_positional, pair};
use crate::state::fault::{StateFault, StorageStep};
use crate::state::group;
use crate::state::stamp;
use deployment::Dealings;
use restart::Records;
use std::any::type_name;
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

type Outcome<S> = Result<<S as Replicated>::Answer, RequestError>;

type SharedRequests<S> = Rc<RefCell<Requests<<S as Replicated>::Answer>>>;

/// The state machine that the replica executes. It has another `R` only between two threads.
pub(crate) struct Machine<S: Replicated, R = SharedRequests<S>> {
    head: Head,
    executor: S::Executor,
    requests: R,
    entries: Arc<Entries>,
    /// The slot that is being applied, and the index of its last record so far.
    slot: u64,
    index: u64,
    /// No executed command has a greater index.
    last_command: u64,
    /// Whether that slot has moved the clock of the log, and whether the next one does.
    is_slot_timed: bool,
    has_clock_moved: bool,
    /// The time from which that clock has moved last.
    previous_time: u64,
    previewed: Previewed,
    /// The indices that a recovery leaves out, and whether a command had each.
    skips: BTreeMap<u64, bool>,
    /// Both are `None` without a data directory.
    aborted: Option<Aborted>,
    records: Option<Records>,
    lineage: Lineage,
    /// False while those five need no attention.
    has_exceptions: bool,
    dealings: Dealings<S>,
    /// It executes the commands in its journals.
    is_replaying: bool,
    /// The indices of the commands that no run has answered, by the word of the operator.
    unanswered: BTreeSet<u64>,
    founding: Founding,
    activity: Arc<Activity>,
    has_voided: bool,
    fault: FaultCell,
    warnings: Warnings,
    env: Environment,
}

fn decode<S: Replicated>(command: &[u8]) -> Result<S::Command, DecodeError> {
    decode_command(S::Executor::without_stamp(command), S::Executor::RETIRED_FIELDS, &mut |_| ())
}

impl<S: Replicated> Machine<S> {
    pub(crate) fn new(
        env: &Environment,
        state: S,
        requests: Rc<RefCell<Requests<S::Answer>>>,
        entries: Arc<Entries>,
        settings: &Settings,
    ) -> Machine<S> {
        let activity = Arc::<Activity>::default();
        let mut executor = S::Executor::new(state, env, &activity);
        let events = settings.events.clone();
        executor.set_events(events.clone());
        let warnings = Warnings::new(events.clone());

        let restart = if S::Executor::IS_ON_DISK { Restart::Retries } else { Restart::LeavesOut };
        let run = requests.borrow().incarnation;
        let fault = requests.borrow().fault.clone();
        let directory = settings.storage.as_ref().filter(|_| env.system.may_abort());
        let aborted = directory.map(|directory| {
            let hook = PanicHook::install(activity.clone(), events.clone(), restart, run);
            Aborted::open(env.files.clone(), directory, run, hook)
        });

        let id = settings.program.unwrap_or_else(|| {
            ProgramId(pair(env.system.executable(), ProgramId::named(type_name::<S>()).0))
        });
        let remedies = settings.remedies.clone().with_environment(id, &events);
        requests.borrow_mut().set_route(Route::Hold);
        let lifetime = S::Executor::ANSWERS.0.map_or(0, |keeping| keeping.lifetime_millis());
        requests.borrow_mut().retained = Retained::new(lifetime, settings.max_request_keys);
        let notes = Notes::of(env, settings);
        let records = notes.as_ref().map(|notes| Records::open(notes, id));
        let was_closed = records.as_ref().is_some_and(|records| records.progress.is_closed());
        let replaced = records.as_ref().and_then(|records| records.progress.replaced_program());

        let mut machine = Self {
            head: Head::default(),
            executor,
            requests,
            entries,
            slot: 0,
            index: 0,
            last_command: 0,
            is_slot_timed: false,
            has_clock_moved: false,
            previous_time: 0,
            previewed: Previewed::default(),
            skips: BTreeMap::new(),
            aborted,
            records,
            lineage: Lineage::new(id, remedies.accepts_changed_results, was_closed),
            has_exceptions: true,
            dealings: Dealings::new(Succession::new(replaced), env.system.monotonic_time()),
            is_replaying: true,
            unanswered: remedies.unanswered,
            founding: Founding::new(notes.as_ref(), events),
            activity,
            has_voided: false,
            fault,
            warnings,
            env: env.clone(),
        };
        match machine.executor.load() {
            Ok(head) => {
                machine
                    .enter_slot(machine.executor.committed().map_or(0, |committed| committed.slot));
                machine.take_head(head, false);
                machine.founding.open(&mut machine.executor);
            }
            Err(fault) => machine.fault.set(fault),
        }
        machine
    }

    /// The imported state will be the first snapshot of the log.
    pub(crate) fn begin_import(&mut self) {
        self.founding.forget_directory();
    }

    /// Executes a command that precedes the log.
    pub(crate) fn import(
        &mut self,
        command: &S::Command,
        number: u64,
        time: u64,
    ) -> Result<(), String> {
        let mut bytes = vec![];
        if let Some(stamp) = S::Executor::stamp(self.executor.state()) {
            stamp::write(stamp, &mut bytes);
        }
        encode_command(command, &mut bytes).map_err(|error| error.to_string())?;

        let id = CommandId { incarnation: 0, number };
        let execution = Execution { id, index: 0, time, version: S::Executor::VERSION };
        match self.executor.apply(&bytes, execution, &mut |_| ()) {
            Ok(_) => Ok(()),
            Err(Failure::Panicked(message)) => Err(format!("it has panicked: {message}")),
            Err(Failure::Fault(fault)) => Err(fault.to_string()),
        }
    }

    /// The executor has a state that precedes the current slot, and this is its head.
    /// `is_known`: this machine has met all of its commands.
    fn take_head(&mut self, head: Head, is_known: bool) {
        let skipped = head.time.saturating_sub(self.head.time);
        self.renew_inquiries(&head);

        // After a recovery or a restore, subscribers may have seen commands that are gone, so none
        // may resume.
        let is_same_history =
            |last: &u64| self.index.saturating_sub(*last) < first_index(SKIPPED_SLOTS - 1);
        self.last_command = head.last_index.filter(is_same_history).unwrap_or(self.index);
        if let Some(records) = &mut self.records {
            records.skip_to(self.index, self.is_replaying);
        }

        let term = head.term.as_ref().map_or(0, |term| term.number);
        if !self.is_replaying && term > self.lineage.term_number() && self.last_command < term {
            self.dealings.unstored = Some(term);
        }
        self.lineage.has_joined |= !self.is_replaying;
        self.set_head(head, is_known);

        let mut requests = self.requests.borrow_mut();
        let last =
            self.head.proposers.get(&requests.incarnation).map_or(0, |proposer| proposer.last);
        requests.took_over(last);
        if last == 0 {
            requests.took_over_as_stranger(skipped);
        }
    }

    /// Takes a head as it was stored.
    fn set_head(&mut self, mut head: Head, is_known: bool) {
        let is_doubtful = std::mem::take(&mut self.dealings.has_doubtful_entries);
        if is_known && !is_doubtful && head.panics.open.is_empty() {
            self.entries.return_to(self.last_command);
        } else {
            self.entries.skip_to(self.last_command);
        }

        self.lineage.install(head.term.take(), self.last_command);
        self.lineage.keep_tally(!self.is_replaying && !S::Executor::IS_ON_DISK, self.last_command);
        self.dealings.forget_state();
        head.completed.hand_over(&mut self.requests.borrow_mut().retained, head.time);
        self.head = head;
        self.publish_ids();
        self.publish_due();
        self.follow_lineage();
        self.release_entries();
    }

    /// Tells the requests of this program the time of the log, and when the next id expires.
    #[inline]
    fn publish_ids(&self) {
        let mut requests = self.requests.borrow_mut();
        let next_expiry = self.head.completed.next_expiry().min(requests.retained.next_expiry());
        requests.clock.set_log_time(self.head.time, next_expiry);
        requests.counters.ids = self.head.completed.len() as u64;
    }

    /// Executes a record, or those for which a group stands.
    #[inline]
    fn execute_all(&mut self, mut record: Record<'_>) -> Result<(), StateFault> {
        if record.version > S::Executor::VERSION && record.kind != RecordKind::Takeover {
            check_version::<S::Executor>(record.version)?;
        }
        let is_group = record.kind == RecordKind::Group;
        loop {
            let next = if is_group { group::take(&mut record)? } else { record };
            self.index += 1;
            match self.head.collect(&next) {
                Some(Cow::Borrowed(command)) if next.kind == RecordKind::Last => {
                    let answer = |this: &Self, outcome| this.note_executed(&next, Some(outcome));
                    self.run_then(&next, command, answer)?;
                }
                collected => self.execute_rare(next, collected)?,
            }
            if !is_group || record.bytes.is_empty() {
                return if self.has_exceptions { self.review_exceptions() } else { Ok(()) };
            }
        }
    }

    /// Executes a record that is not simply a whole new command.
    #[inline(never)]
    fn execute_rare(
        &mut self,
        record: Record<'_>,
        collected: Option<Cow<'_, [u8]>>,
    ) -> Result<(), StateFault> {
        let record = &record;
        let answer = match (collected, record.kind) {
            (Some(Cow::Owned(rest)), _) if rest.starts_with(&DROPPED_PARTS) => {
                let why = "the parts of the command have reached the log more than a day apart";
                Some(Err(Error::refused_for_now(why).into()))
            }
            (Some(verdict), RecordKind::Verdict) => {
                self.judge(record.incarnation, &verdict).map(|()| None)?
            }
            (Some(takeover), RecordKind::Takeover) => {
                self.take_over(record, &takeover).map(|()| None)?
            }
            (Some(_), RecordKind::Timer) => self.run_timer(record).map(|()| None)?,
            (Some(tagged), RecordKind::Tagged) => Some(self.run_once(record, &tagged)?),
            (Some(command), _) => Some(self.run(record, &command)?),
            (None, _) => None,
        };
        self.note_executed(record, answer);
        Ok(())
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn note_executed(&self, record: &Record<'_>, answer: Option<Outcome<S>>) {
        let mut requests = self.requests.borrow_mut();
        if !requests.doubts.is_empty() && answer.is_some() {
            requests.doubts.inquiries.note_command(record.incarnation);
        }
        if record.incarnation == requests.incarnation {
            requests.executed(record.number, answer);
        }
    }

    /// Runs a command unless one with its request id has run. One that panics leaves no trace, so a
    /// retry runs again.
    #[inline(never)]
    fn run_once(&mut self, record: &Record<'_>, tagged: &[u8]) -> Result<Outcome<S>, StateFault> {
        let (tag, command) = Tag::read(tagged).ok_or(StateFault::UnknownRecord)?;
        let keeping = S::Executor::ANSWERS.0.ok_or(StateFault::AnswersNotKept)?;
        if tag.attempt.is_some() && self.head.horizon.is_none() {
            self.begin_horizon(&tag);
        }

        let requests = self.requests.borrow();
        let found = match self.head.completed.look_up(&tag, self.head.horizon) {
            // No replica executes it, so the retained requests decide only on the answer.
            Found::Late => requests.retained.find(&tag).unwrap_or(Found::Late),
            found => found,
        };
        let known = match found {
            Found::New => None,
            Found::Executed(first) => Some(
                first
                    .answer_for(&tag, &|stored| self.had_digest(record, command, stored))
                    .and_then(|answer| (keeping.decode)(answer).ok_or(RequestError::AnswerLost)),
            ),
            Found::Late => Some(Err(requests.late(record.number, tag.lifetime))),
            Found::Refused(error) => Some(Err(error)),
        };
        drop(requests);
        if let Some(outcome) = known {
            if self.lineage.is_cache() {
                // The first attempt may have panicked at the authorities, which then try this one.
                let id = CommandId { incarnation: record.incarnation, number: record.number };
                self.lineage.add_answer(self.index, id, 0);
            }
            self.requests.borrow_mut().counters.repeated += u64::from(outcome.is_ok());
            return Ok(outcome);
        }

        let outcome = self.run(record, command)?;
        if let Ok(answer) = &outcome {
            self.head.completed.insert(&tag, (keeping.encode)(answer), self.head.time);
            if !self.is_slot_timed {
                self.head.completed.renew_later(&tag);
            }
            self.requests.borrow_mut().counters.ids = self.head.completed.len() as u64;
        } else if outcome.as_ref().is_err_and(|error| *error == RequestError::Unknown) {
            // A cache has passed over it. Subscribers must not get its retry.
            self.head.completed.insert(&tag, None, self.head.time);
        } else if self.skips.contains_key(&self.index) {
            // A retry would stop the cluster again.
            self.head.completed.insert(&tag.of_another_command(), None, self.head.time);
            self.head.completed.renew_later(&tag);
        }
        Ok(outcome)
    }

    #[cold]
    fn begin_horizon(&mut self, tag: &Tag<'_>) {
        let before = if self.is_slot_timed { self.previous_time } else { self.head.time };
        self.head.horizon = Some(Horizon::first(tag, before, self.head.time));
    }

    /// Whether an earlier version of the program has stored this digest for the command. Only the
    /// replica that answers needs to know.
    #[cold]
    fn had_digest(&self, record: &Record<'_>, command: &[u8], stored: u64) -> bool {
        let length = S::Executor::without_stamp(command).len();
        S::Executor::VERSION > 1
            && record.incarnation == self.requests.borrow().incarnation
            && decode::<S>(command).is_ok_and(|decoded| had_positional(&decoded, length, stored))
    }

    #[inline(never)]
    fn run(&mut self, record: &Record<'_>, command: &[u8]) -> Result<Outcome<S>, StateFault> {
        self.run_then(record, command, |_, outcome| outcome)
    }

    /// Each branch calls `then` by itself, so that a plain answer is not moved like an error.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn run_then<T>(
        &mut self,
        record: &Record<'_>,
        command: &[u8],
        then: impl FnOnce(&Self, Outcome<S>) -> T,
    ) -> Result<T, StateFault> {
        let encoded = S::Executor::without_stamp(command);
        self.requests.borrow_mut().counters.commands += 1;
        let execution = self.execution(record);
        if self.has_exceptions
            && let Some(error) = self.begin_exception(execution, encoded)?
        {
            return Ok(then(self, Err(error.into())));
        }

        self.activity.enter_command(self.index);
        let mut report = |field: &str| self.warnings.unknown_field(field);
        match self.executor.apply(command, execution, &mut report) {
            Ok(answer) => {
                self.note_finished()?;
                self.last_command = self.index;
                if self.has_exceptions {
                    let hash = || S::Executor::CODEC.1.map_or(0, |hash| hash(&answer, None));
                    self.end_exception(execution.id, hash);
                }
                if self.entries.are_kept() {
                    self.publish(execution, encoded);
                }
                Ok(then(self, Ok(answer)))
            }
            Err(failure) => {
                let error = self.fail_command(failure, execution, encoded)?;
                Ok(then(self, Err(error.into())))
            }
        }
    }

    #[inline]
    fn execution(&self, record: &Record<'_>) -> Execution {
        let id = CommandId { incarnation: record.incarnation, number: record.number };
        Execution { id, index: self.index, time: self.head.time, version: record.version }
    }

    /// It precedes everything that shows the command to a client, so that no recovery skips a
    /// command that was seen.
    #[inline]
    fn note_finished(&self) -> Result<(), StateFault> {
        self.activity.leave_command(self.index).map_err(StateFault::StaleUnfinished)
    }

    /// A command that cannot be decoded needs another program, and is not recorded.
    #[cold]
    fn note_failure(&self, fault: &StateFault) {
        if let StateFault::Storage(StorageStep::Apply, _) | StateFault::Fatal { .. } = fault {
            let position = Position { slot: self.slot, index: self.index };
            let stored = self.activity.unfinished.record(position, &|| true);
            self.activity.unfinished.preserve();
            self.warnings.failed(self.index, fault, stored);
        }
    }

    /// Gives an executed command to subscribers. Like an answer, it waits for the verdicts on
    /// earlier commands.
    #[inline(never)]
    fn publish(&mut self, execution: Execution, command: &[u8]) {
        self.entries.push(execution, command);
        self.release_entries();
    }

    fn release_entries(&self) {
        if !self.entries.are_kept() || self.requests.borrow().holds_reads() {
            return;
        }

        let index = self.last_command;
        let mut requests = self.requests.borrow_mut();
        if requests.may_answer() {
            self.entries.release(index);
        } else {
            let entries = self.entries.clone();
            requests.hold(Box::new(move || entries.release(index)));
        }
    }

    /// Lets reads see the state.
    #[inline]
    fn serve(&self, reads: impl FnOnce(&mut Requests<S::Answer>, View<'_>)) {
        let view = View {
            state: self.executor.state(),
            last_index: self.last_command,
            time: self.head.time,
            has_open_batch: self.executor.committed().is_some_and(|it| it.open_bytes > 0),
            activity: &self.activity,
        };

        let outer = self.activity.enter_read();
        reads(&mut self.requests.borrow_mut(), view);
        self.activity.resume(outer);
    }
}
