//! The time-out of a round whose [coordinator is down or late](crate::coordinators). For example, a
//! replica of HotStuff waits a sixteenth of the time-out for each message of a dead leader.

use super::{Instance, Turn};
use crate::coordinators::{long_timeout, short_timeout};
use crate::shared::{Doing, Shared};
use heardof_core::process::{Process, Rounds};
use heardof_core::{Phase, Pid};

impl<P: Process> Instance<P> {
    /// The time-out of the current round.
    pub(super) fn round_timeout(&self, now: u64, shared: &mut Shared) -> u64 {
        let coordinator = self.ctx.coordinator();
        if shared.assumes_synchrony() {
            // A shorter round would lose the messages of correct processes.
            shared.config.timing.round_timeout
        } else if self.is_phase_short(shared) {
            short_timeout(self.clock.timeout(), P::Rounds::len())
        } else if shared.coordinators.is_long(now, coordinator, self.id, self.ctx.phase()) {
            long_timeout(self.clock.timeout())
        } else {
            self.clock.timeout()
        }
    }

    /// Notes that a message of `from` has missed the end of `round`, which has expired.
    pub(super) fn note_missed_expiry(&self, turn: &mut Turn<'_, P>, from: Pid, round: u64) {
        let shared = &mut *turn.shared;
        let phase = Phase::new(round as usize / P::Rounds::len());
        let coordinator = || P::coordinator(phase, self.ctx.n(), self.ctx.parameters());
        if shared.coordinators.adapts && shared.run(Doing::Coordinator, coordinator) == from {
            shared.coordinators.note_late(from, turn.now, shared.config.timing.round_timeout);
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
            let timeout = self.round_timeout(turn.now, turn.shared);
            self.clock.advance_deadline(turn.now.saturating_add(timeout));
        }
    }
}
