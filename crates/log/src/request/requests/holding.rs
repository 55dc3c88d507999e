//! What waits for other replicas. An answer passes the [gate](crate::deployment::gate) first, and
//! then waits for the verdicts on commands that have panicked.

use super::Requests;
use crate::deployment::gate::Intake;
use crate::deployment::lineage::{Access, Takeover};
use crate::deployment::panics::Delivery;
use crate::state::command::RecordKind;

impl<A: Send + 'static> Requests<A> {
    #[inline]
    pub(crate) fn may_answer(&self) -> bool {
        self.doubts.is_empty() && self.gate.is_open()
    }

    #[inline]
    pub(crate) fn holds_commands(&self) -> bool {
        self.gate.holds_commands() || self.vetting.is_needed()
    }

    pub(crate) fn waits_for_peers(&self) -> bool {
        self.gate.has_answers() || self.held.len() > 0 && self.holds_commands()
    }

    /// Takes an answer from the present state.
    pub(crate) fn hold(&mut self, delivery: Delivery) {
        if let Some(delivery) = self.gate.hold(delivery) {
            self.pass(delivery);
        }
    }

    fn pass(&mut self, delivery: Delivery) {
        if self.doubts.is_empty() {
            self.answers += 1;
            delivery();
        } else {
            self.doubts.hold(delivery);
        }
    }

    /// An authority has confirmed the state up to this position.
    pub(crate) fn release_answers(&mut self, position: u64) {
        while let Some(delivery) = self.gate.release(position) {
            self.pass(delivery);
        }
    }

    /// The answers that wait are from a state that does not count.
    pub(crate) fn drop_answers(&mut self) {
        self.gate.drop_answers();
        self.doubts.drop_answers();
    }

    /// Returns whether reads were held, and are not any more.
    pub(crate) fn set_access(&mut self, access: Access, intake: Intake) -> bool {
        let is_reopened = self.gate.holds_reads() && intake != Intake::Nothing;
        self.gate.set(access, intake);
        if is_reopened {
            self.questions.ask_again();
        }
        if access == Access::Open {
            self.release_answers(u64::MAX);
        }
        is_reopened
    }

    pub(crate) fn put_takeover(&mut self, takeover: Takeover) {
        self.put_record(RecordKind::Takeover, 0, &takeover.to_bytes(), None, true);
    }
}
