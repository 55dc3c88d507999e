//! How the machine applies a [timer step](crate::request::timer). It is a command without a client:
//! it has an index, a cache compares its result, and the members agree on its panic.

use super::Machine;
use crate::apply::executor::{Executor, Replicated};
use crate::request::timer::Step;
use crate::state::command::{Record, TIMER_STEP};
use crate::state::digest::pair;
use crate::state::fault::StateFault;

impl<S: Replicated> Machine<S> {
    /// Tells the requests of this program when the state is due.
    #[inline]
    pub(super) fn publish_due(&self) {
        if !self.is_replaying {
            self.requests.borrow_mut().timer.set(self.executor.due(), self.head.time);
        }
    }

    #[cold]
    pub(super) fn run_timer(&mut self, record: &Record<'_>) -> Result<(), StateFault> {
        let step = self.step(record)?;

        // The journals may be those of a defective program, whose pauses this one does not inherit.
        if !self.is_replaying {
            let now = self.env.system.monotonic_time();
            self.requests.borrow_mut().timer.note_step(step, self.head.time, now);
        }
        Ok(())
    }

    fn step(&mut self, record: &Record<'_>) -> Result<Step, StateFault> {
        let execution = self.execution(record);
        if self.has_exceptions && self.begin_exception(execution, TIMER_STEP)?.is_some() {
            return Ok(Step::Failed);
        }

        self.activity.enter_command(self.index);
        let step = match self.executor.step(execution) {
            Ok(step) => step,
            Err(failure) => {
                return self.fail_command(failure, execution, TIMER_STEP).map(|_| Step::Failed);
            }
        };

        self.note_finished()?;
        self.last_command = self.index;
        if self.has_exceptions {
            self.end_exception(execution.id, || digest(step));
        }
        if self.entries.are_kept() {
            self.publish(execution, TIMER_STEP);
        }
        Ok(step)
    }
}

/// What stands for the answer of a step when programs are compared.
fn digest(step: Step) -> u64 {
    match step {
        Step::Ran { after, .. } => pair(1, after.unwrap_or(u64::MAX)),
        Step::Needless | Step::Failed => 0,
    }
}
