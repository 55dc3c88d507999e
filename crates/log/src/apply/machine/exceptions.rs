//! The steps of the machine that most commands do not need, such as the comparison of a new program's
//! answers. One flag keeps them out of the usual path.

use super::Machine;
use super::restart::Records;
use crate::apply::executor::Replicated;
use crate::state::command::CommandId;
use crate::state::fault::StateFault;

impl<S: Replicated> Machine<S> {
    /// The current command has returned.
    #[cold]
    pub(super) fn end_exception(&mut self, id: CommandId) {
        self.end_carefully();
        self.end_retry();
        if self.lineage.is_dependent() {
            self.lineage.note_command(self.index, id);
            self.follow_lineage();
        }
    }

    /// Follows each record while there are exceptions.
    #[cold]
    pub(super) fn review_exceptions(&mut self) -> Result<(), StateFault> {
        self.consult_records()?;
        self.compare_answers();

        self.has_exceptions = !self.previewed.is_empty()
            || !self.skips.is_empty()
            || !self.unanswered.is_empty()
            || self.aborted.as_ref().is_some_and(|aborted| !aborted.is_empty())
            || self.records.as_ref().is_some_and(Records::are_pending)
            || self.lineage.is_dependent();
        Ok(())
    }
}
