//! The time-out of a round whose [coordinator is down or late](crate::coordinators). For example, a
//! replica of HotStuff waits at most a sixteenth of it for each message of a dead leader.

use super::{Instance, Turn};
use crate::coordinators::{SHORT_ROTATIONS, long_timeout, short_timeout};
use crate::shared::{Doing, Shared};
use heardof_core::process::{Process, Rounds};
use heardof_core::{Phase, Pid};

impl<P: Process> Instance<P> {
    /// The time-out of the current round among liars.
    pub(super) fn round_timeout(&self, now: u64, shared: &mut Shared) -> u64 {
        let coordinator = self.ctx.coordinator();
        if shared.assumes_synchrony() {
            shared.config.timing.round_timeout
        } else if self.is_short(shared, self.round) {
            short_timeout(self.clock.timeout(), P::Rounds::len())
        } else if shared.coordinators.is_long(now, coordinator, self.id, self.ctx.phase()) {
            long_timeout(self.clock.timeout())
        } else {
            self.clock.timeout()
        }
    }

    fn coordinator_of(&self, shared: &mut Shared, phase: usize) -> Pid {
        let coordinator = || P::coordinator(Phase::new(phase), self.ctx.n(), self.ctx.parameters());
        shared.run(Doing::Coordinator, coordinator)
    }

    /// Notes that a message of `from` has missed the end of `round`, which has expired.
    pub(super) fn note_missed_expiry(&self, turn: &mut Turn<'_, P>, from: Pid, round: u64) {
        let shared = &mut *turn.shared;
        let phase = round as usize / P::Rounds::len();
        if shared.coordinators.adapts && self.coordinator_of(shared, phase) == from {
            shared.coordinators.note_late(from, turn.now, shared.config.timing.round_timeout);
        }
    }

    /// Whether `round` is in a short phase: its coordinator is down, and a later one is not.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn is_short(&self, shared: &mut Shared, round: u64) -> bool {
        shared.coordinators.is_any_down()
            && self.gives_way(shared, round as usize / P::Rounds::len())
    }

    #[cold]
    #[inline(never)]
    fn gives_way(&self, shared: &mut Shared, phase: usize) -> bool {
        let n = self.ctx.n();
        // A long-lived instance without liars suspects its coordinators itself.
        let may_be_short = if shared.pacing.is_some() {
            self.has_pacemaker()
        } else {
            phase < SHORT_ROTATIONS * n
        };
        // With assumed synchrony, a shorter round would lose the messages of correct processes.
        if !may_be_short || shared.assumes_synchrony() {
            return false;
        }

        let mut is_down = |phase| {
            let coordinator = self.coordinator_of(shared, phase);
            shared.coordinators.is_down(coordinator)
        };
        is_down(phase) && !(phase + 1..=phase + n).all(is_down)
    }

    /// Sets the timers of a round that the clock has just entered.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn time_round(&mut self, turn: &mut Turn<'_, P>) {
        if self.has_pacemaker() {
            self.start_pacemaker(turn);
        } else if self.is_short(turn.shared, self.round) {
            let timeout = short_timeout(self.clock.timeout(), P::Rounds::len());
            self.clock.advance_deadline(turn.now.saturating_add(timeout));
        }
    }
}
