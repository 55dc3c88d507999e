//! The rounds of an instance whose peers may lie: it tells its [`Pacemaker`] where they are, and
//! announces its own round. For example, a coordinator that waits for votes sends `Ask` to all, and
//! so becomes one of the n − f that their deadlines need.

use super::calls::{Asked, Why};
use super::life::{Awaits, Life};
use super::{Instance, Turn};
use crate::injected_bug::{Bug, injected};
use crate::pacemaker::{Announcement, Expiry, Pacemaker, Position};
use crate::shared::Shared;
use crate::wire::SectionKind;
use heardof_core::Pid;
use heardof_core::process::{Faults, Process, Rounds};

impl<P: Process> Instance<P> {
    /// Whether a received message may be forged or altered. For a compiled benign algorithm this is
    /// a constant.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn distrusts(&self) -> bool {
        self.faulty > 0 && !matches!(P::faults(self.ctx.parameters()), Faults::Benign)
    }

    /// Whether processes may lie. With value faults all are correct, and `faulty` does not bound
    /// how many are silent.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn has_liars(&self) -> bool {
        self.faulty > 0 && matches!(P::faults(self.ctx.parameters()), Faults::Byzantine { .. })
    }

    /// Whether the pacemaker ends its rounds, and not its clock.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn has_pacemaker(&self) -> bool {
        self.has_liars() && !injected(Bug::LiarSetsPace)
    }

    fn pacemaker(&mut self) -> &mut Pacemaker {
        &mut self.extra.get_or_insert_default().pacemaker
    }

    /// When the pacemaker's next timer is due.
    pub(super) fn pacemaker_due(&self, now: u64) -> u64 {
        self.extra.as_ref().map_or(u64::MAX, |extra| extra.pacemaker.next(now))
    }

    /// Starts the pacemaker for a new round.
    #[inline(never)]
    pub(super) fn start_pacemaker(&mut self, turn: &mut Turn<'_, P>) {
        let (timeout, begins_phase) = (self.round_timeout(turn.now, turn.shared), self.k == 0);
        self.pacemaker().enter(turn.now, timeout, begins_phase);
    }

    /// Whether n − f processes, including this one, have reached its round.
    fn has_quorum(&mut self, turn: &mut Turn<'_, P>) -> bool {
        self.here(turn) + usize::from(self.faulty) >= self.ctx.n()
    }

    /// Why the round may be left now. Transfers of large messages do not extend it, because a
    /// faulty process could trickle one for ever.
    #[inline(never)]
    pub(super) fn why_leave_among_liars(
        &mut self,
        turn: &mut Turn<'_, P>,
        asked: Asked,
    ) -> Option<Why> {
        let is_synchronous = turn.shared.assumes_synchrony();
        if asked == Asked::Go && !is_synchronous {
            return Some(Why::Enough);
        }
        if asked == Asked::Go && injected(Bug::RoundEndsEarly) {
            *self.pacemaker() = Pacemaker::default();
            return Some(Why::Enough);
        }
        let (now, timeout, has_quorum) =
            (turn.now, self.round_timeout(turn.now, turn.shared), self.has_quorum(turn));
        let position = Position {
            round: self.round,
            phase_length: P::Rounds::len() as u64,
            lead: self.lead,
            has_quorum,
        };
        let pacemaker = self.pacemaker();
        let expiry = if is_synchronous {
            pacemaker.synchronous_expiry(now, timeout, position)
        } else {
            pacemaker.expiry(now, timeout, position)
        }?;
        match asked {
            Asked::Block => None,
            Asked::Sync(count) if self.here(turn) < count as usize => None,
            _ if expiry == Expiry::Deadline => Some(Why::Deadline),
            _ => Some(Why::CatchUp),
        }
    }

    /// Announces the round, if that is due. A repetition also requests the missing messages.
    pub(super) fn announce(&mut self, turn: &mut Turn<'_, P>) {
        let is_helping = matches!(self.life, Life::Helping(_));
        match self.pacemaker().announcement(&turn.shared.config.timing, turn.now, !is_helping) {
            None => {}
            Some(Announcement::Repeated) if self.life.is_in_round() && self.may_pull() => {
                self.pull(turn)
            }
            Some(_) => turn
                .shared
                .others()
                .for_each(|q| turn.shared.send(q, SectionKind::Ask, self.id, self.round, &[])),
        }
    }

    /// With assumed synchrony: announces the instance, and waits for n − f announcements before the
    /// first round.
    #[inline(never)]
    pub(super) fn await_quorum(&mut self, turn: &mut Turn<'_, P>) {
        self.life.wait_for(Awaits::Quorum);
        self.pacemaker().enter(turn.now, 0, true);
        self.announce(turn);
        self.start_with_quorum(turn);
    }

    /// Enters the first round, if the instance waits for n − f announcements and has them.
    pub(super) fn start_with_quorum(&mut self, turn: &mut Turn<'_, P>) {
        if self.life.awaits() == Some(Awaits::Quorum) && self.has_quorum(turn) {
            let asked = if turn.shared.pacing.is_some() {
                self.resume_paced(turn, false)
            } else {
                self.next(turn, false)
            };
            self.run(turn, asked);
        }
    }

    /// Notes a message of an earlier round.
    pub(super) fn late_among_liars(&mut self, turn: &mut Turn<'_, P>, from: Pid, behind: u64) {
        if self.pacemaker().has_expired(behind) {
            self.note_missed_expiry(turn, from, self.round - behind);
        }

        let faulty = usize::from(self.faulty);
        if self.pacemaker().late(from, behind, faulty) {
            self.clock.lengthen();
        }
    }

    /// Whether a single straggler can count on f + 1 equal decisions.
    pub(super) fn can_adopt(&self, shared: &Shared) -> bool {
        shared.passes_on::<P>() && self.ctx.n() > 3 * usize::from(self.faulty)
    }

    /// Notes that one process is in `round`. A helping instance joins that phase if the process
    /// cannot count on f + 1 equal decisions. Only the next rounds count, so that a liar has to
    /// send a message for each phase that it causes.
    pub(super) fn note_call(&mut self, shared: &Shared, round: u64) {
        let is_needed = !self.can_adopt(shared);
        if is_needed && round <= self.round - u64::from(self.k) + P::Rounds::len() as u64 {
            let called_to = &mut self.extra.get_or_insert_default().called_to;
            *called_to = round.max(*called_to);
        }
    }
}
