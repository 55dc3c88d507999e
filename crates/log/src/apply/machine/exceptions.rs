//! The steps of the machine that most commands do not need, such as those in a cache. One flag keeps
//! them out of the usual path.

use super::Machine;
use super::restart::Records;
use super::verdicts::Cause;
use crate::Error;
use crate::apply::executor::{Execution, Executor, Failure, Replicated};
use crate::deployment::lineage::{Fidelity, Occasion};
use crate::injected_bug::{Bug, injected};
use crate::state::command::CommandId;
use crate::state::digest::answer_digest;
use crate::state::fault::StateFault;

impl<S: Replicated> Machine<S> {
    pub(super) fn occasion(&self) -> Occasion {
        match self.stored_ahead() {
            Some(_) => Occasion::Stored,
            None if self.is_replaying => Occasion::Journal,
            None => Occasion::Log,
        }
    }

    /// The error of a command that is not to be executed.
    #[cold]
    pub(super) fn begin_exception(
        &mut self,
        execution: Execution,
        command: &[u8],
    ) -> Result<Option<Error>, StateFault> {
        let id = execution.id;
        let is_skipped = self.skips.contains_key(&self.index);
        // A command that all leave out keeps an exact state exact.
        let is_void = self.previewed.is_void(id);
        if self.lineage.is_dependent() && !is_skipped && !is_void {
            let occasion = self.occasion();
            // The state of the orderly stop is lost, and it had this command.
            if occasion != Occasion::Stored && self.is_recorded() {
                self.lineage.was_closed = false;
            }
            self.lineage.meet_command(occasion, self.last_command);
        }

        if !self.lineage.is_cache() || is_skipped {
            if let Some(error) = self.leave_out(id, command) {
                self.follow_lineage();
                return Ok(Some(error));
            }
        } else if is_void {
            self.lineage.add_answer(self.index, id, 0);
            self.discard(None);
            return Ok(Some(Error::Panicked("the log records that it has panicked".into())));
        } else if self.lineage.fidelity() == Fidelity::Discarded {
            return Ok(Some(self.pass_over(execution, command, None)));
        } else if self.has_aborted(id) {
            return Ok(Some(self.pass_over(execution, command, Some("it has aborted a run"))));
        }
        self.begin_carefully().map(|()| None)
    }

    /// A cache does not execute the command. Subscribers still get it with the next copy.
    fn pass_over(&mut self, execution: Execution, command: &[u8], why: Option<&str>) -> Error {
        self.last_command = self.index;
        self.lineage.add_answer(self.index, execution.id, 0);
        self.discard(why);
        if self.entries.are_kept() {
            self.entries.push(execution, command);
        }
        Error::Unknown
    }

    /// The current command has not returned an answer.
    #[cold]
    pub(super) fn fail_command(
        &mut self,
        failure: Failure,
        execution: Execution,
        command: &[u8],
    ) -> Result<Error, StateFault> {
        let is_cache = self.lineage.is_cache();
        let message = match failure {
            Failure::Panicked(message) => message,
            Failure::Fault(fault) if injected(Bug::UndecodableSkipped) => {
                return Ok(Error::Refused(fault.to_string().into()));
            }
            // The earlier program has proposed it just before the takeover, and nobody answers it.
            Failure::Fault(fault @ StateFault::Command { .. })
                if is_cache
                    || self.is_reference_panic(Cause::Panic)
                        && !injected(Bug::CommandsUnpassed) =>
            {
                fault.to_string()
            }
            Failure::Fault(fault) => {
                self.note_failure(&fault);
                return Err(fault);
            }
        };

        self.note_finished()?;
        self.end_carefully();
        if self.lineage.is_tentative() {
            // This state counts only if nobody has answered the command.
            self.lineage.add_answer(self.index, execution.id, 0);
            self.dealings.has_doubtful_entries = true;
            self.warnings.panicked(execution.id, &message);
            return Ok(Error::Panicked(message));
        }
        if is_cache {
            let why = format!("it fails here: {message}");
            return Ok(self.pass_over(execution, command, Some(&why)));
        }

        self.note_panic(execution.id, &message, command, Cause::Panic);
        if self.lineage.is_dependent() {
            self.follow_lineage();
        }
        Ok(Error::Panicked(message))
    }

    /// The current command has returned.
    #[cold]
    pub(super) fn end_exception(&mut self, id: CommandId, hash: impl FnOnce() -> u64) {
        self.end_carefully();
        self.end_retry();
        if S::Executor::CODEC.1.is_some() && self.lineage.is_watchful() {
            self.lineage.add_answer(self.index, id, answer_digest(id, hash));
        }
        if self.lineage.is_dependent() {
            self.follow_lineage();
        }
    }

    /// Follows each record while there are exceptions.
    #[cold]
    pub(super) fn review_exceptions(&mut self) -> Result<(), StateFault> {
        self.consult_records()?;
        self.compare_answers();
        self.requests.borrow_mut().deliver_arrived(self.index);

        self.has_exceptions = !self.previewed.is_empty()
            || !self.skips.is_empty()
            || !self.unanswered.is_empty()
            || self.aborted.as_ref().is_some_and(|aborted| !aborted.is_empty())
            || self.records.as_ref().is_some_and(Records::are_pending)
            || self.lineage.is_watchful();
        Ok(())
    }
}
