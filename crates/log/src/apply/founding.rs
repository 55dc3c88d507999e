//! The state with which the log has begun. It is data, like the commands: a replay starts from it,
//! whatever a later program passes to `open`. A [file](crate::note::founding) has it.
//!
//! A state on disk is synced instead of copied. A replica does this before it votes in a new log or
//! applies slot 0. A directory without the file gets it at its first replay.

use super::executor::Executor;
use super::head::Head;
use crate::events::EventSink;
use crate::injected_bug::{Bug, injected};
use crate::machine::founding::{FoundingReport, ignored_initial_state};
use crate::machine::{Committed, FaultCell};
use crate::note::founding::{FORMAT, NAME, split};
use crate::note::{Damaged, LogNote, Notes};
use crate::state::fault::StateFault;

pub(super) struct Founding {
    /// `None` without a data directory.
    note: Option<LogNote>,
    report: FoundingReport,
    /// Why slot 0 cannot be applied. A replica with a snapshot never comes there.
    obstacle: Option<StateFault>,
    stage: Stage,
    events: EventSink,
}

enum Stage {
    /// A start that is refused writes nothing, so the content of the file waits here.
    Replaying(Option<Vec<u8>>),
    Running,
}

impl Founding {
    pub(super) fn new(notes: Option<&Notes>, events: EventSink) -> Founding {
        Founding {
            note: notes.map(|notes| notes.named(NAME)),
            report: FoundingReport::proposed(None),
            obstacle: None,
            stage: Stage::Replaying(None),
            events,
        }
    }

    /// The log begins with a snapshot, so nothing has to be stored.
    pub(super) fn forget_directory(&mut self) {
        self.note = None;
    }

    pub(super) fn report(&self) -> FoundingReport {
        self.report
    }

    /// Gives the executor the stored state, if the program has passed another one.
    pub(super) fn open(&mut self, executor: &mut impl Executor) {
        let mut passed = FoundingReport::proposed(executor.initial_digest());
        self.report = passed;

        let note = self.note.as_ref().filter(|_| !injected(Bug::FoundingUnstored));
        let body = note.map_or(Ok(None), |note| note.read(FORMAT));
        match body.as_ref().map(|body| body.as_deref().map(split)) {
            Ok(None) => {}
            Err(Damaged) | Ok(Some(Err(Damaged))) => {
                self.obstacle = Some(StateFault::FoundingDamaged)
            }
            // If its contents differ by now, the regular comparison finds that.
            Ok(Some(Ok((stored, _)))) if executor.has_commit() => {
                self.report = stored;
                passed = stored;
            }
            Ok(Some(Ok((stored, snapshot)))) if !snapshot.is_empty() && !stored.matches(passed) => {
                // A type that has changed has another digest for the same state.
                let adopted = executor.adopt_initial(snapshot);
                let current = FoundingReport::proposed(executor.initial_digest()).confirmed();
                self.report = if adopted.is_ok() { current } else { stored };
                self.obstacle = adopted.err().map(|why| StateFault::FoundingUnreadable(why.into()));
            }
            Ok(Some(Ok((stored, _)))) => {
                self.report = stored;
                self.obstacle = stored.contradicts(passed).then_some(StateFault::OtherFounding);
            }
        }

        if self.report.contradicts(passed) || executor.ignores_initial_state() {
            self.events.emit(&ignored_initial_state());
        }
    }

    /// The cluster has begun with the state that the executor has. No slot is applied yet.
    pub(super) fn confirm(&mut self, executor: &mut impl Executor) -> Result<(), StateFault> {
        if self.report.is_confirmed() || self.obstacle.is_some() {
            return Ok(());
        }
        self.report = self.report.confirmed();
        let Some(note) = &self.note else { return Ok(()) };

        let mut body = format!("{}\n", self.report).into_bytes();
        if executor.committed().is_none() {
            let length = body.len();
            let fault = FaultCell::default();
            let write = executor.writer(Head::default(), fault.clone());
            let is_whole = write(&mut |bytes| {
                body.extend_from_slice(bytes);
                true
            });

            // The digest alone still shows another initial state.
            if !is_whole {
                body.truncate(length);
                note.report(Err(fault.reason()));
            }
        } else if let Stage::Running = self.stage {
            // Otherwise a power failure could leave the storage to the next program, as a new one.
            executor.commit(&mut Head::default(), Committed::default())?;
            executor.sync()?;
        }

        match &mut self.stage {
            Stage::Replaying(unwritten) => *unwritten = Some(body),
            Stage::Running => note.write(FORMAT, &body),
        }
        Ok(())
    }

    /// Whether the executor has the state from which slot 0 is to be applied.
    pub(super) fn check(&mut self) -> Result<(), StateFault> {
        self.obstacle.take().map_or(Ok(()), Err)
    }

    pub(super) fn end_replay(&mut self) {
        let stage = std::mem::replace(&mut self.stage, Stage::Running);
        let Some(note) = &mut self.note else { return };

        note.remove_if_stale();
        if let Stage::Replaying(Some(body)) = stage {
            note.write(FORMAT, &body);
        }
    }
}
