//! A state as the log replicates it: each command is executed once, one that panics changes
//! nothing, and one that cannot be decoded stops the replica.

mod deployment;
mod exceptions;
mod lender;
mod restart;
mod verdicts;

pub(crate) use lender::Lender;

use super::aborted::Aborted;
use super::command::{Record, RecordKind};
use super::completed::{Found, Horizon};
use super::digest::{answer_digest, had_positional, pair, words};
use super::entries::{Entries, Label, first_index};
use super::error::{Error, RequestError};
use super::executor::{Execution, Executor, Failure, Replicated, check_version};
use super::fault::{StateFault, StorageStep};
use super::founding::Founding;
use super::group;
use super::head::{DROPPED_PARTS, Head};
use super::lineage::{Lineage, Program, Standing};
use super::panics::{CommandId, Previewed};
use super::questions::View;
use super::request_id::Tag;
use super::requests::{CatchUp, Requests};
use super::state::Entry;
use super::vetting::Vetting;
use super::warnings::Warnings;
use crate::activity::{Activity, PanicHook, Position, Restart};
use crate::cluster::SKIPPED_SLOTS;
use crate::config::settings::Settings;
use crate::encoding::{DecodeError, Format, command_format, decode_command, encode_cbor_command};
use crate::injected_bug::{Bug, injected};
use crate::machine::digests::{Digest, DigestJob, StorageDigests};
use crate::machine::founding::FoundingReport;
use crate::machine::programs::{Deployment, ProgramReport, TERM_PROTOCOL};
use crate::machine::waivers::WaiverReport;
use crate::machine::{Committed, FaultCell, InnerMachine, Milestone, Standstill};
use crate::note::Notes;
use crate::platform::environment::Environment;
use crate::program_id::ProgramId;
use crate::{Fault, SnapshotReader, SnapshotWriter};
use deployment::Dealings;
use heardof_lean::{SortedMap, SortedSet};
use restart::Records;
use std::any::type_name;
use std::borrow::Cow;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use verdicts::Cause;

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
    skips: SortedMap<u64, bool>,
    /// Both are `None` without a data directory.
    aborted: Option<Aborted>,
    records: Option<Records>,
    lineage: Lineage,
    /// False while those five need no attention.
    has_exceptions: bool,
    dealings: Dealings,
    /// It executes the commands in its journals.
    is_replaying: bool,
    /// The indices of the commands that no run has answered, by the word of the operator.
    unanswered: SortedSet<u64>,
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
        let executor = S::Executor::new(state, env, &activity);
        let events = settings.events.clone();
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
        let program = Program {
            id,
            hashes_answers: S::Executor::ANSWERS.1.is_some(),
            accepts_changes: remedies.accepts_changed_results,
        };

        let words = |bytes: &[u8]| decode::<S>(bytes).map(|it| words(&it)).unwrap_or_default();
        requests.borrow_mut().vetting = Vetting::new(words, env.system.monotonic_time());
        let notes = Notes::of(env, settings);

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
            skips: SortedMap::new(),
            aborted,
            records: notes.as_ref().map(|notes| Records::open(notes, id)),
            lineage: Lineage::new(program),
            has_exceptions: true,
            dealings: Dealings::default(),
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
                machine.take_head(head);
                machine.founding.open(&mut machine.executor);
            }
            Err(fault) => machine.fault.set(fault),
        }
        machine
    }

    /// No replica of an earlier release will read the imported state.
    pub(crate) fn begin_import(&mut self) {
        self.requests.borrow_mut().format = Format::Cbor;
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
        if let [.., Some(stamp)] = S::Executor::stamps(self.executor.state()) {
            super::stamp::write(stamp, &mut bytes);
        }
        encode_cbor_command(command, &mut bytes).map_err(|error| error.to_string())?;

        let id = CommandId { incarnation: 0, number };
        let entry = Entry { time: Duration::from_millis(time), version: S::Executor::VERSION };
        match self.executor.apply(&bytes, Execution { id, entry, answers: 0 }, &mut |_| ()) {
            Ok(_) => Ok(()),
            Err(Failure::Panicked(message)) => Err(format!("it has panicked: {message}")),
            Err(Failure::Fault(fault)) => Err(fault.to_string()),
        }
    }

    /// The executor has a state that precedes the current slot, and this is its head.
    fn take_head(&mut self, mut head: Head) {
        let skipped = head.time.saturating_sub(self.head.time);
        self.renew_inquiries(&head);

        // After a recovery or a restore, subscribers may have seen commands that are gone, so none
        // may resume.
        let is_same_history =
            |last: &u64| self.index.saturating_sub(*last) < first_index(SKIPPED_SLOTS - 1);
        self.last_command = head.last_index.filter(is_same_history).unwrap_or(self.index);
        self.entries.skip_to(self.last_command);

        self.lineage.install(head.term.take(), self.last_command);
        if !self.is_replaying {
            self.lineage.note_fetched();
        }
        self.dealings.forget_state();
        self.head = head;
        self.follow_lineage();

        let passed = self.records.as_mut().and_then(|records| records.skip_to(self.index));
        if let Some(Err(fault)) =
            passed.filter(|_| self.is_replaying).map(|it| self.check_answers(it))
        {
            self.fault.set(fault);
        }

        let mut requests = self.requests.borrow_mut();
        let last =
            self.head.proposers.get(&requests.incarnation).map_or(0, |proposer| proposer.last);
        requests.took_over(last);
        if last == 0 {
            requests.took_over_as_stranger(skipped);
        }
        requests.clock.set_log_time(self.head.time);
        requests.has_tag_2 = self.head.horizon.is_some();
        requests.counters.ids = self.head.completed.len() as u64;
    }

    /// Executes a record, or those for which a group stands.
    #[inline]
    fn execute_all(&mut self, mut record: Record<'_>) -> Result<(), StateFault> {
        check_version::<S::Executor>(record.version)?;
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
            requests.doubts.inquiries.note_command(record.incarnation, record.number);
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

        match self.head.completed.look_up(&tag, self.head.horizon) {
            Found::New => {}
            Found::Executed(first) => {
                let answer =
                    first.answer_for(&tag, &|stored| self.had_digest(record, command, stored));
                self.requests.borrow_mut().counters.repeated += u64::from(answer.is_ok());
                return Ok(answer
                    .and_then(|answer| (keeping.decode)(answer).ok_or(RequestError::AnswerLost)));
            }
            Found::Late => {
                return Ok(Err(self.requests.borrow().late(record.number, tag.lifetime)));
            }
            Found::Refused(error) => return Ok(Err(error)),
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

        let mut requests = self.requests.borrow_mut();
        requests.has_tag_2 = true;
        requests.format = Format::Cbor;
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
        let id = CommandId { incarnation: record.incarnation, number: record.number };
        let entry = Entry { time: Duration::from_millis(self.head.time), version: record.version };
        let encoded = S::Executor::without_stamp(command);
        // Such a command proves that all members know format 2, and verdicts.
        let is_upgraded = || matches!(command_format(encoded), Ok(Format::Cbor));
        let answers = {
            let mut requests = self.requests.borrow_mut();
            if requests.format != Format::Cbor && is_upgraded() {
                requests.format = Format::Cbor;
            }
            requests.counters.commands += 1;
            requests.answers
        };
        if self.has_exceptions {
            if let Some(error) = self.leave_out(id, is_upgraded()) {
                return Ok(then(self, Err(error.into())));
            }
            self.begin_carefully()?;
        }

        self.activity.enter_command(self.index);
        let mut report = |field: &str| self.warnings.unknown_field(field);
        match self.executor.apply(command, Execution { id, entry, answers }, &mut report) {
            Ok(answer) => {
                self.note_finished()?;
                self.last_command = self.index;
                if let Some(hash) = S::Executor::ANSWERS.1
                    && self.lineage.hashes_answers()
                {
                    self.lineage.add_answer(answer_digest(id, || hash(&answer, None)));
                }
                if self.has_exceptions {
                    self.end_exception(id);
                }
                if self.entries.are_kept() {
                    self.publish(Label { index: self.index, entry, id }, encoded);
                }
                Ok(then(self, Ok(answer)))
            }
            Err(Failure::Fault(fault)) if injected(Bug::UndecodableSkipped) => {
                Ok(then(self, Err(Error::Refused(fault.to_string()).into())))
            }
            Err(Failure::Fault(fault)) => {
                self.note_failure(&fault);
                Err(fault)
            }
            Err(Failure::Panicked(message)) => {
                self.note_finished()?;
                self.end_carefully();
                self.note_panic(id, &message, is_upgraded(), Cause::Panic);
                Ok(then(self, Err(Error::Panicked(message).into())))
            }
        }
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
    fn publish(&mut self, label: Label, command: &[u8]) {
        self.entries.push(label, command);
        self.release_entries();
    }

    fn release_entries(&self) {
        if !self.entries.are_kept() {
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
            has_open_batch: self.executor.committed().is_some_and(|it| it.open_bytes > 0),
            activity: &self.activity,
        };

        let outer = self.activity.enter_read();
        reads(&mut self.requests.borrow_mut(), view);
        self.activity.resume(outer);
    }

    /// What a snapshot or a commit stores as the index of the last command.
    fn stored_index(&self) -> Option<u64> {
        let is_readable = self.lineage.term().is_some()
            || self.requests.borrow().protocol >= TERM_PROTOCOL
            || self.entries.are_kept();
        is_readable.then_some(self.last_command)
    }
}

impl<S: Replicated> InnerMachine for Machine<S> {
    fn apply(&mut self, command: &[u8], _answer: &mut Vec<u8>) {
        let result = match Record::read(command) {
            Some(record) if record.kind == RecordKind::Read => {
                if record.incarnation == self.requests.borrow().incarnation {
                    self.serve(|requests, view| requests.answer(record.number, view));
                }
                Ok(())
            }
            Some(record) => self.execute_all(record),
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
        self.has_exceptions |= self.previewed.note(command);
    }

    fn activity(&self) -> Arc<Activity> {
        self.activity.clone()
    }

    fn skip_commands(&mut self, indices: &SortedSet<u64>) -> bool {
        self.skips = indices.iter().map(|index| (*index, false)).collect();
        self.has_exceptions = true;
        true
    }

    fn unmet_skip(&self) -> Option<u64> {
        self.skips.iter().find_map(|(index, is_met)| (!is_met).then_some(*index))
    }

    fn is_read(&self, command: &[u8]) -> bool {
        Record::is_read(command)
    }

    fn time(&mut self, now: u64) {
        self.previous_time = std::mem::replace(&mut self.head.time, now);
        self.has_clock_moved = self.previous_time < now;
        let has_ids = S::Executor::ANSWERS.0.is_some() || !self.head.completed.is_empty();
        if self.has_clock_moved && has_ids {
            self.head.completed.expire(now, &mut self.head.horizon);
            let mut requests = self.requests.borrow_mut();
            requests.clock.set_log_time(now);
            requests.counters.ids = self.head.completed.len() as u64;
        }
    }

    fn clock_offset(&mut self, offset: i64) {
        self.executor.set_clock_offset(offset);
    }

    /// A state sees the time only in its commands. But a replica that has been away needs it to date
    /// its attempts, and takes any read as the sign that it has it.
    fn reads_need_time(&self) -> bool {
        !matches!(self.requests.borrow().catch_up, CatchUp::Level | CatchUp::Passed | CatchUp::Done)
    }

    fn used_version(&self) -> u16 {
        self.executor.used_version()
    }

    fn program_version(&self) -> u32 {
        S::Executor::VERSION.into()
    }

    fn has_voided(&self) -> bool {
        self.has_voided
    }

    fn storage_digests(&self) -> Option<StorageDigests> {
        self.executor.storage_digests()
    }

    fn digest_job(&mut self) -> Option<DigestJob> {
        // Until the verdict, a repaired program has another state.
        let is_exact = self.standstill().is_none() && self.lineage.standing() == Standing::Exact;
        let job = is_exact.then(|| self.executor.digest())??;
        if S::Executor::IS_ON_DISK {
            return Some(job);
        }

        // Only equal programs have equal digests for equal states.
        let layout = Some(pair(self.lineage.program().id.0, self.lineage.term_number()));
        Some(Box::new(move || job().map(|digest| Digest { layout, ..digest })))
    }

    #[inline]
    fn standstill(&self) -> Option<Standstill> {
        self.requests.borrow().doubts.standstill()
    }

    fn waivers(&self) -> WaiverReport {
        let requests = self.requests.borrow();
        requests.doubts.waivers(|| requests.clock.monotonic_time())
    }

    fn hear_waivers(&self, report: &WaiverReport) {
        report.own.inspect(|waiver| self.requests.borrow_mut().doubts.note_waiver(*waiver));

        let run = self.requests.borrow().incarnation;
        report.suspects.get(&run).inspect(|number| self.waive(**number));
    }

    fn founding(&self) -> Option<FoundingReport> {
        Some(self.founding.report())
    }

    fn program(&self) -> Option<ProgramReport> {
        Some(self.report())
    }

    fn deployment(&mut self) -> Option<&mut dyn Deployment> {
        Some(self)
    }

    fn note_milestone(&mut self, milestone: Milestone) {
        match milestone {
            Milestone::Opened => {
                self.founding.end_replay();
                self.end_replay();
            }
            Milestone::Founded => {
                let confirmed = self.founding.confirm(&mut self.executor);
                let checked = confirmed.and_then(|()| self.founding.check());
                checked.unwrap_or_else(|fault| self.fault.set(fault));
            }
            Milestone::Failed => {
                let fault = self.fault.get().and_then(|fault| fault.downcast_ref());
                if let Some(StateFault::MayBeAnswered { .. }) = fault {
                    self.retry_aborted();
                }
                self.end_run();
            }
            Milestone::Closed => {
                self.end_run();
                self.store_state();
            }
        }
    }

    fn begin_history(&mut self, _now: u64) {
        self.end_inquiries().unwrap_or_else(|fault| self.fault.set(fault));

        // The program of the operator is the only one, so its state becomes the reference.
        match (self.lineage.standing(), self.lineage.term()) {
            (Standing::Spoiled(id), _) => self.fault.set(StateFault::ExecutedHere(id)),
            (_, Some(term)) if self.lineage.unchecked() > 0 => {
                self.warnings.results_unchecked(term.program, self.lineage.unchecked())
            }
            _ => {}
        }
        self.lineage.install(None, self.last_command);
    }

    fn snapshot(&self, out: &mut Vec<u8>) {
        self.freeze()(out);
    }

    fn freeze(&self) -> crate::Frozen {
        let write = self.reporting_writer(FaultCell::default());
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

    fn reporting_writer(&self, fault: FaultCell) -> SnapshotWriter {
        if self.standstill().is_some() && !injected(Bug::DoubtfulStateCopied) {
            fault.set(StateFault::AwaitsVerdict);
            return Arc::new(|_| false);
        }
        if self.lineage.is_wrong() {
            fault.set(StateFault::WrongState);
            return Arc::new(|_| false);
        }

        let term = self.lineage.stored();
        let head = Head { term, last_index: self.stored_index(), ..self.head.clone() };
        let fault = if injected(Bug::FailedCopyStops) { self.fault.clone() } else { fault };
        self.executor.writer(head, self.requests.borrow().format, fault)
    }

    fn snapshot_reader(&self) -> Box<dyn SnapshotReader> {
        self.executor.reader()
    }

    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        match self.executor.install(reader, self.slot) {
            Ok((head, format)) => {
                self.take_head(head);
                self.serve(Requests::answer_awaiting);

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
        self.entries.enter_slot(slot);
        self.is_slot_timed = std::mem::take(&mut self.has_clock_moved);
    }

    #[inline]
    fn own_storage(&self) -> Option<&Committed> {
        self.executor.committed()
    }

    fn commit_own_storage(&mut self, committed: Committed) {
        self.head.last_index = self.stored_index();
        match self.executor.commit(&mut self.head, committed) {
            Ok(()) => self.serve(Requests::answer_awaiting),
            Err(fault) => self.fault.set(fault),
        }
    }

    fn sync_own_storage(&mut self) {
        self.executor.sync().unwrap_or_else(|fault| self.fault.set(fault));
    }
}
