//! The time-out of a round whose [coordinator is down](crate::coordinators). For example, a replica
//! of HotStuff waits a sixteenth of the time-out for each message of a dead leader.

use super::{Instance, Turn};
use crate::coordinators::short_timeout;
use crate::shared::{Doing, Shared};
use heardof_core::Phase;
use heardof_core::process::{Process, Rounds};

impl<P: Process> Instance<P> {
    /// The time-out of the current round.
    pub(super) fn round_timeout(&self, shared: &mut Shared) -> u64 {
        if shared.assumes_synchrony() {
            // A shorter round would lose the messages of correct processes.
            shared.config.timing.round_timeout
        } else if self.is_phase_short(shared) {
            short_timeout(self.clock.timeout(), P::Rounds::len())
        } else {
            self.clock.timeout()
        }
    }

    fn is_phase_short(&self, shared: &mut Shared) -> bool {
        let n = self.ctx.n();
        let next = self.ctx.phase().number() + 1;
        let later = (next..next + n)
            .map(|phase| P::coordinator(Phase::new(phase), n, self.ctx.parameters()));

        shared.doing = Doing::Coordinator;
        let is_short = shared.coordinators.is_short(self.ctx.coordinator(), later);
        shared.doing = Doing::Node;
        is_short
    }

    /// Sets the timers of a round that the clock has just entered. A long-lived instance without
    /// liars [suspects](crate::pacing) its coordinators itself.
    #[inline(always)]
    pub(super) fn time_round<const PACED: bool>(&mut self, turn: &mut Turn<'_, P>) {
        if self.has_pacemaker() {
            self.start_pacemaker(turn);
        } else if !PACED && turn.shared.coordinators.is_any_down() {
            self.advance_deadline(turn);
        }
    }

    #[cold]
    #[inline(never)]
    fn advance_deadline(&mut self, turn: &mut Turn<'_, P>) {
        if !turn.shared.assumes_synchrony() {
            let timeout = self.round_timeout(turn.shared);
            self.clock.advance_deadline(turn.now.saturating_add(timeout));
        }
    }
}
