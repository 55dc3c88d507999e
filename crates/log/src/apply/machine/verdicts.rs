//! How the machine leaves a command out, and carries out the [verdicts](crate::deployment::panics)
//! in the log. For example, a cache that has executed a void command is discarded.

use super::Machine;
use crate::apply::executor::{Executor, Replicated};
use crate::apply::head::Head;
use crate::deployment::panics::{Doubts, Finding, Verdict};
use crate::encoding::{Format, command_format};
use crate::injected_bug::{Bug, injected};
use crate::request::error::Error;
use crate::state::command::CommandId;
use crate::state::fault::StateFault;
use std::collections::BTreeSet;

/// How this run knows that a command cannot be executed.
#[derive(Clone, Copy)]
pub(super) enum Cause {
    Panic,
    /// Its panic has aborted an earlier run.
    Abort,
    /// The log or the operator says so.
    Recorded,
}

impl<S: Replicated> Machine<S> {
    /// The error of a command that is not to be executed.
    #[cold]
    pub(super) fn leave_out(&mut self, id: CommandId, command: &[u8]) -> Option<Error> {
        if let Some(is_met) = self.skips.get_mut(&self.index) {
            *is_met = true;
            self.warnings.skipped(self.index);
            return Some(Error::Refused("a recovery has skipped the command".into()));
        }

        let (message, cause) = if self.previewed.is_void(id) {
            ("the log records that it has panicked", Cause::Recorded)
        } else if self.has_aborted(id) {
            ("its panic has aborted an earlier run; build with `panic = \"unwind\"`", Cause::Abort)
        } else if self.is_given_up() {
            ("an earlier run could not finish it, and the operator leaves it out", Cause::Recorded)
        } else {
            return None;
        };
        self.note_panic(id, message, command, cause);
        Some(Error::Panicked(message.into()))
    }

    /// Whether the operator names the current command, and an earlier run has hung or died in it.
    fn is_given_up(&self) -> bool {
        let has_died = self.records.as_ref().is_some_and(|it| it.progress.has_died_in(self.index));
        let is_unfinished = has_died || self.activity.unfinished.names(self.index);
        !S::Executor::IS_ON_DISK
            && is_unfinished
            && self.unanswered.contains(&self.index)
            && self.activity.leave_command(self.index).is_ok()
    }

    /// Whether the current command has panicked at an authority, and no run has recorded the opposite.
    pub(super) fn is_reference_panic(&self, cause: Cause) -> bool {
        let progress = self.records.as_ref().map(|records| &records.progress);
        let victim = self.aborted.as_ref().and_then(|aborted| aborted.victim(self.index));
        let was_authority = match cause {
            Cause::Panic => true,
            Cause::Abort => progress.zip(victim).is_some_and(|(it, run)| it.was_authority(run)),
            Cause::Recorded => false,
        };
        was_authority && self.lineage.is_authority() && !self.is_recorded()
    }

    /// Whether an earlier run knew that the reference program has executed the current command.
    pub(super) fn is_recorded(&self) -> bool {
        self.records.as_ref().is_some_and(|records| self.index <= records.progress.recorded())
    }

    /// Whether the current command has aborted an earlier run. If the directory cannot record that
    /// it is finished, it is executed again.
    pub(super) fn has_aborted(&mut self, id: CommandId) -> bool {
        let Some(aborted) = &mut self.aborted else { return false };
        let finished = match aborted.meet(self.index, id) {
            Ok(false) => return false,
            met => met.and_then(|_| self.activity.leave_command(self.index)),
        };
        finished.map_err(|error| self.warnings.not_stored(&error)).is_ok()
    }

    /// The replica stops, so that another program can execute the commands without a verdict.
    pub(super) fn retry_aborted(&mut self) {
        let open = &self.head.panics.open;
        if let Some(Err(error)) = self.aborted.as_mut().map(|aborted| aborted.retry(open)) {
            self.warnings.not_stored(&error);
        }
    }

    /// The current command has not aborted this run.
    #[cold]
    pub(super) fn end_retry(&mut self) {
        let index = self.index;
        if let Some(Err(error)) = self.aborted.as_mut().map(|aborted| aborted.end_retry(index)) {
            self.warnings.not_stored(&error);
        }
    }

    #[cold]
    pub(super) fn note_panic(
        &mut self,
        id: CommandId,
        message: &str,
        command: &[u8],
        cause: Cause,
    ) {
        self.head.panicked += 1;
        self.requests.borrow_mut().counters.panicked += 1;
        self.warnings.panicked(id, message);
        // The log has no verdicts on commands in format 1: a member may not have known verdicts.
        if !matches!(command_format(command), Ok(Format::Cbor)) || injected(Bug::PanicUnrecorded) {
            return;
        }

        let is_unanswered = self.unanswered.contains(&self.index) || injected(Bug::SuspectsIgnored);
        let finding = match &self.aborted {
            _ if is_unanswered => Finding::Unanswered,
            Some(aborted) => aborted.finding(self.index),
            None => Finding::Panicked { innocent: BTreeSet::new() },
        };
        self.head.panics.add(id);
        let doubts = &mut self.requests.borrow_mut().doubts;
        if self.is_reference_panic(cause) {
            doubts.add_reference_panic(id, self.index, finding);
        } else {
            doubts.add_panic(id, self.index, finding);
        }
    }

    /// The log has a statement of the run `speaker`.
    #[cold]
    pub(super) fn judge(&mut self, speaker: u64, verdict: &[u8]) -> Result<(), StateFault> {
        let (verdict, id) = Verdict::from_bytes(verdict).ok_or(StateFault::UnknownRecord)?;
        if self.head.panics.settled.contains_key(&id) {
            return Ok(());
        }

        let has_panicked = self.head.panics.open.contains(&id);
        match verdict {
            Verdict::Doubt => {
                self.hear_doubt(speaker, id);
                return Ok(());
            }
            Verdict::Vouch(run) => {
                self.requests.borrow_mut().doubts.inquiries.note_vouch(id, run);
                return Ok(());
            }
            Verdict::Executed if has_panicked && !self.lineage.is_exact() => {
                self.dealings.has_doubtful_entries = true;
                self.discard(None);
            }
            Verdict::Executed if has_panicked => {
                self.retry_aborted();
                return Err(StateFault::PanicsHere(id));
            }
            Verdict::Void if !has_panicked && self.lineage.is_dependent() => self.discard(None),
            Verdict::Void if !has_panicked => return Err(StateFault::ExecutedHere(id)),
            Verdict::Executed | Verdict::Void => {}
        }

        self.head.panics.settle(id, self.head.time);
        self.has_voided |= verdict == Verdict::Void;
        self.previewed.remove(id);
        self.lineage.note_verdict(self.index);

        self.requests.borrow_mut().doubts.settle(id);
        Ok(())
    }

    fn hear_doubt(&mut self, speaker: u64, id: CommandId) {
        let is_new = !self.requests.borrow().doubts.inquiries.contains(id);
        if is_new && !self.lineage.is_exact() {
            // A cache has no say. It only helps the authorities to a majority.
            self.dealings.has_doubtful_entries = true;
            self.discard(Some("a command has panicked in another program"));
            if self.lineage.has_withheld(id) && !self.previewed.is_void(id) {
                self.requests.borrow_mut().put_doubt(id);
            }
            return;
        }

        let doubts = &mut self.requests.borrow_mut().doubts;
        if is_new {
            doubts.inquiries.open(id, Finding::Final);
        }
        doubts.note_doubt(id, speaker);
    }

    /// The machine is about to take another state, with this head. The answers that wait are lost.
    pub(super) fn renew_inquiries(&mut self, head: &Head) {
        self.requests.borrow_mut().drop_answers();
        let doubts = &mut self.requests.borrow_mut().doubts;
        let earlier = std::mem::take(doubts);

        // That state has executed the command. The `Doubt` of this run may still be under way, so it
        // has to go on holding its answers back.
        let unsettled = earlier.inquiries.commands().filter(|id| !head.panics.open.contains(id));
        for id in unsettled.filter(|id| !head.panics.settled.contains_key(id)) {
            doubts.inquiries.open(id, Finding::Final);
        }

        // The state at a takeover, or of an earlier release, has left these out without a verdict.
        for id in &head.panics.open {
            let proposer = self.head.proposers.get(&id.incarnation);
            let was_executed = self.lineage.is_exact()
                && proposer.is_some_and(|proposer| proposer.last >= id.number)
                && !self.head.panics.open.contains(id);
            let finding = if was_executed { Finding::Final } else { Finding::Unanswered };
            doubts.inquiries.open(*id, finding);
        }
    }

    /// A restore or a recovery begins a new history, in which no earlier run can speak any more.
    pub(super) fn end_inquiries(&mut self) -> Result<(), StateFault> {
        let doubts = &mut self.requests.borrow_mut().doubts;
        let is_left_out = |id: &CommandId| self.head.panics.open.contains(id);
        let mut unknown = doubts.inquiries.with_suspects().filter(is_left_out);
        if let Some(id) = unknown.find(|id| !self.previewed.is_void(*id)) {
            return Err(StateFault::MayBeAnswered { index: doubts.index_of(id) });
        }
        drop(unknown);

        for id in doubts.inquiries.commands() {
            self.head.panics.settle(id, self.head.time);
        }
        *doubts = Doubts::default();
        Ok(())
    }
}
