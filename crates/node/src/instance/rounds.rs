//! The loop of the rounds.
//!
//! ```text
//!     ┌──► enter: send ──► why_leave: wait ──► leave: update ──► next: persist ──► resume: report a decision ──┐
//!     └────────────────────────────────────────────────────────────────────────────────────────────────────────┘
//! ```
//!
//! A round ends when `ready` says so, when all processes were heard, at its deadline, or when
//! another process is ahead. It does not end while `ready` returns `Block`. Then the instance asks
//! for the missing messages, first at the deadline and then at growing intervals. If processes may
//! lie, the [pacemaker](crate::pacemaker) sets these times.
//! Peers keep the messages of their last [`HISTORY_ROUNDS`](crate::limits::HISTORY_ROUNDS) rounds
//! that may block.

use super::calls::{self, Asked, Asks, Enter, Leave, Why};
use super::life::{Awaits, Life};
use super::retry::may_drop_messages;
use super::{Extra, Instance, Turn};
use crate::clock::patience;
use crate::injected_bug::{Bug, injected};
use crate::limits::{ROUNDS_OF_ITS_OWN, ROUNDS_PER_EVENT};
use crate::output::{Alarm, Output};
use crate::pacing::Wait;
use crate::send_queues::TooLarge;
use crate::shared::Doing;
use heardof_core::Phase;
use heardof_core::process::{Process, Rounds};
use heardof_core::trace::End;

impl<P: Process> Instance<P> {
    /// Executes rounds as long as they may be left, at most [`ROUNDS_PER_EVENT`]. `asked` is the
    /// result of `ready` for the current round.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn run(&mut self, turn: &mut Turn<'_, P>, mut asked: Option<Asked>) {
        for k in 0..ROUNDS_PER_EVENT {
            let Some(says) = asked else { return };
            let Some(why) = self.why_leave(turn, says) else {
                return self.life.wait_for(Awaits::Messages);
            };
            if k >= ROUNDS_OF_ITS_OWN && !turn.shared.shares_round() {
                break;
            }
            if why != Why::Enough {
                self.clock.cut_short();
                let counters = &mut turn.shared.counters;
                counters.rounds_by_deadline += u64::from(why == Why::Deadline);
                counters.rounds_by_catching_up += u64::from(why == Why::CatchUp);
            }
            if why != Why::Enough || self.clock.has_fallen_behind() {
                self.clock.note_lag(self.lead > self.round + 1, why == Why::Deadline);
            }
            asked = self.leave(turn, why);
        }
        if asked.is_some() {
            self.life.wait_for(Awaits::Turn);
        }
    }

    pub(super) fn ask(&mut self, turn: &mut Turn<'_, P>) -> Asked {
        P::Rounds::visit_pooled(
            self.k.into(),
            &mut self.boxes,
            turn.pools,
            calls::Ask(&self.state, &self.ctx, turn.shared),
        )
    }

    /// Why the round may be left now.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn why_leave(&mut self, turn: &mut Turn<'_, P>, asked: Asked) -> Option<Why> {
        if self.has_none_to_help() {
            return None;
        }
        if self.has_pacemaker() {
            return self.why_leave_among_liars(turn, asked);
        }
        if asked == Asked::Go {
            return Some(Why::Enough);
        }
        if asked == Asked::Block && !(injected(Bug::BlockExpires) && self.clock.expired(turn.now)) {
            return None;
        }
        if let Asked::Sync(k) = asked
            && self.here(turn) < k as usize
        {
            return None;
        }
        if turn.shared.is_extended() {
            return self.why_leave_extended(turn);
        }
        let expired = self.clock.expired(turn.now)
            && self
                .clock
                .expired_for(turn.shared.allowance(turn.now, self.clock.timeout()), turn.now);
        self.why_stop_waiting(turn, expired)
    }

    /// The same for a node with shortcuts or large messages.
    #[inline(never)]
    fn why_leave_extended(&mut self, turn: &mut Turn<'_, P>) -> Option<Why> {
        let (now, incoming) = (turn.now, turn.shared.incoming.as_ref()?);
        if incoming.is_moving(self.id, self.round, || turn.shared.transfer_time(now)) {
            return None;
        }

        let expired = self.clock.expired(now) && {
            let allowance = turn.shared.allowance(now, self.clock.timeout());
            self.clock.expired_for(allowance.max(incoming.allowance(now)), now)
                && !turn.shared.send_queues.is_transferring(self.id, turn.shared.transfer_time(now))
        };
        match self.wait(turn) {
            Wait::Over => Some(Why::Enough),
            Wait::Abandoned => Some(Why::CatchUp),
            Wait::Usual => self.why_stop_waiting(turn, expired),
            Wait::UnderWay => expired.then_some(Why::Deadline),
            Wait::Stragglers => {
                let extension = turn.shared.extension(now, self.clock.timeout());
                self.clock.expired_for(extension, now).then_some(Why::Deadline)
            }
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn why_stop_waiting(&self, turn: &Turn<'_, P>, expired: bool) -> Option<Why> {
        if expired && !injected(Bug::DeadlineIgnored) {
            return Some(Why::Deadline);
        }
        (self.lead > self.round && self.may_follow(turn)).then_some(Why::CatchUp)
    }

    /// Whether the round ends before its deadline because a peer is ahead.
    fn may_follow(&self, turn: &Turn<'_, P>) -> bool {
        let is_far_behind = self.lead > self.round + 1;
        if turn.shared.assumes_synchrony() {
            // The frames of later rounds may have overtaken a timely message. A single decision
            // misses deadlines whenever a peer is silent, so for it they are no sign of a lag.
            let is_endless = !turn.shared.config.retire_when_decided;
            return is_far_behind && is_endless && self.clock.has_fallen_behind();
        }
        is_far_behind || self.clock.may_follow(turn.now)
    }

    /// Ends the round. Returns the result of `ready` for the next one, if that was entered. Not
    /// inlined: most events take one step, and inside the loop the compiler would optimise for
    /// many.
    #[inline(never)]
    fn leave(&mut self, turn: &mut Turn<'_, P>, why: Why) -> Option<Asked> {
        if turn.shared.pacing.is_some() {
            return self.leave_paced(turn, why);
        }
        self.update(turn, why)?;
        self.round += 1;
        // There are at most eight rounds in a phase.
        self.k =
            if usize::from(self.k) == P::Rounds::len() - 1 { 0 } else { self.k.wrapping_add(1) };
        self.next(turn, why == Why::Deadline)
    }

    /// Calls `update`. `None`: the instance has stopped.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn update(&mut self, turn: &mut Turn<'_, P>, why: Why) -> Option<()> {
        let has_left = if self.distrusts() && may_drop_messages(turn.shared) {
            self.leave_distrusting(turn, why)
        } else {
            let leave = Leave { state: &mut self.state, ctx: &self.ctx, shared: turn.shared, why };
            P::Rounds::visit_pooled(self.k.into(), &mut self.boxes, turn.pools, leave)
        };
        if !has_left {
            turn.shared.counters.left_below_ready += 1;
            self.stop(turn, Alarm::LeftBelowReady { round: self.round });
            return None;
        }
        turn.shared.counters.rounds += 1;
        if turn.shared.config.record {
            self.record(turn.shared);
        }
        if turn.shared.config.tell {
            self.changes(turn.shared);
        }
        Some(())
    }

    /// Ends a round of a long-lived instance.
    #[inline(never)]
    fn leave_paced(&mut self, turn: &mut Turn<'_, P>, why: Why) -> Option<Asked> {
        if self.distrusts() {
            self.rehearse(turn);
        }
        self.journal_round(turn);
        self.note_senders(turn, why);
        self.update(turn, why)?;
        if turn.shared.values.operations.is_some() {
            self.leave_served(turn)?;
        }
        self.journal_update(turn.shared);
        self.account(turn.now, turn.shared, why);
        self.skip_to(self.round + 1);
        self.checkpoint(turn.shared);
        self.resume_paced(turn, why == Why::Deadline)
    }

    /// [`resume`](Self::resume) for a long-lived instance. `PACED` is a constant so that other
    /// instances do not pay for the difference.
    #[inline(never)]
    pub(super) fn resume_paced(
        &mut self,
        turn: &mut Turn<'_, P>,
        by_deadline: bool,
    ) -> Option<Asked> {
        self.resume::<true>(turn, by_deadline)
    }

    /// Between two rounds: the state is made durable before anything is sent that depends on it.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn next(&mut self, turn: &mut Turn<'_, P>, by_deadline: bool) -> Option<Asked> {
        if !turn.shared.config.park {
            if turn.shared.config.votes != 0 && self.votes(turn.shared.config.votes) {
                self.life.wait_for(Awaits::Disk);
                turn.app.keep(self.id, self.round, &self.state);
                return None;
            }
            return self.resume::<false>(turn, by_deadline);
        }
        self.life.wait_for(Awaits::Disk);
        if by_deadline {
            self.extra.get_or_insert_default().unheard.clone_from(&turn.shared.unheard);
        }
        self.advance_context(turn);
        let bytes = self.remember(turn.shared);
        turn.shared.emit(self.id, Output::Persist { round: self.round, bytes });
        if injected(Bug::SyncExpires) {
            self.clock.enter(&turn.shared.config.timing, turn.now, false, 1);
        }
        if injected(Bug::SentBeforeSync) { self.resume::<false>(turn, by_deadline) } else { None }
    }

    /// Whether the application has to persist the state now: after one of `rounds`, or before a new
    /// phase.
    fn votes(&self, rounds: u8) -> bool {
        let last = if self.k == 0 { P::Rounds::len() - 1 } else { usize::from(self.k) - 1 };
        // The state of a decided instance is not persisted: it casts no more votes.
        self.round > 0 && !self.state.settled() && (self.k == 0 || rounds >> last & 1 == 1)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn resume<const PACED: bool>(
        &mut self,
        turn: &mut Turn<'_, P>,
        by_deadline: bool,
    ) -> Option<Asked> {
        self.life.wait_for(Awaits::Messages);
        if turn.shared.config.park
            && let Some(extra) = &mut self.extra
        {
            extra.changed.drain(..).for_each(|changed| turn.shared.emit(self.id, changed));
        }
        if self.is_undecided() && self.state.settled() {
            self.life = Life::Decided(Awaits::Messages);
            turn.shared.counters.decided += 1;
            turn.app.decided(self.id, &self.state, None);
        }
        // Finish only at the end of a phase: the others may still need this process's messages in
        // it.
        if !self.is_undecided()
            && self.k == 0
            && self.round > 0
            && turn.shared.config.retire_when_decided
        {
            // Undecided processes need its messages if outputs are not forwarded, or if processes
            // may lie and one alone is not believed.
            if !turn.shared.passes_on::<P>() || self.distrusts() {
                self.stay_to_help(turn);
                return self.enter::<PACED>(turn, by_deadline);
            }
            let end = End::Retired(self.round as usize);
            // At the end of a phase the mailboxes are empty, because early messages of the next
            // phase are stored elsewhere. But a parked instance may have received some while it
            // waited. With `votes`, a decided instance is never parked.
            if turn.shared.config.park {
                self.retire(turn, end)
            } else {
                self.retire_empty(turn, end)
            }
            return None;
        }
        self.enter::<PACED>(turn, by_deadline)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn enter<const PACED: bool>(
        &mut self,
        turn: &mut Turn<'_, P>,
        by_deadline: bool,
    ) -> Option<Asked> {
        // Persist before send: a parked instance must not send.
        assert!(self.life.is_in_round(), "an instance enters a round when its state is durable");
        if turn.shared.run(Doing::Halted, || self.state.halted()) {
            if PACED {
                // Stragglers are told that it has halted.
                turn.shared.require_sync();
            }
            if turn.shared.config.tell {
                turn.shared.emit(self.id, Output::Halted { round: self.round });
            }
            if self.is_undecided() {
                turn.app.halted(self.id);
            }
            self.retire(turn, End::Halted(self.round as usize));
            return None;
        }
        let mut paced = None;
        if PACED {
            paced = Some(self.prepare(turn, by_deadline)?);
        } else if !turn.shared.config.park {
            self.advance_context(turn);
        }
        // An instance that does not retire when decided may run for ever, so its round number must
        // not raise the time-out. Neither do the rounds that a rotation has skipped.
        let patience = match patience(self.round) {
            2.. if turn.shared.config.retire_when_decided => {
                patience(self.round.saturating_sub(self.first_round(turn.shared)))
            }
            _ => 1,
        };
        if PACED && !injected(Bug::RoundTripIgnored) {
            self.adapt_clock(turn, by_deadline, patience, paced == Some(Asks::Muted));
        } else {
            let earlier_deadline = self.clock.deadline();
            self.clock.enter(&turn.shared.config.timing, turn.now, by_deadline, patience);
            if turn.shared.assumes_synchrony() && turn.shared.config.retire_when_decided {
                self.clock.carry_over(turn.now, earlier_deadline);
            }
        }
        self.time_round(turn);
        let has_early = |extra: &Extra<P>| !extra.early.is_empty() || extra.evidence.is_some();
        if self.extra.as_deref().is_some_and(has_early) && self.k == 0 {
            self.take_early(turn);
        }
        let asks = match (paced, by_deadline) {
            (Some(asks), _) => asks,
            // Rounds that wait for no message end at once and may send nothing. Without this
            // request, two processes could begin every phase one time-out apart for ever.
            _ if self.k == 0 && self.clock.take_cut_short() => Asks::Everybody,
            (None, true) => Asks::Unheard,
            // Those that it sends nothing may not know of the instance, and its announcement would
            // come only after a pause.
            (None, false)
                if self.has_pacemaker()
                    && (self.round == 0 || self.round == self.first_round(turn.shared))
                    && self.ctx.is_coordinator() =>
            {
                Asks::Everybody
            }
            (None, false) => Asks::Nobody,
        };
        let has_liars = self.has_liars();
        let Instance { id, round, state, ctx, extra, .. } = self;
        let enter = Enter {
            id: *id,
            round: *round,
            state,
            ctx,
            extra,
            shared: turn.shared,
            asks,
            has_liars,
        };
        let asked = P::Rounds::visit_pooled(self.k.into(), &mut self.boxes, turn.pools, enter);
        if PACED {
            self.journal_entry(turn.shared);
            self.send_receipt(turn.shared);
            turn.shared.announce_huge_message(turn.now);
            // Only among liars may a round outlast a `ready` that lets it end.
            if !(self.is_benign() && matches!(asked, Ok(Asked::Go))) {
                self.start_clock(turn);
            }
        }
        if turn.shared.config.tell {
            turn.shared.emit(self.id, Output::Entered { round: self.round });
        }
        if turn.shared.config.record {
            self.record_entry(turn.shared);
        }
        if self.lead > self.round {
            self.clock.ahead(&turn.shared.config.timing, turn.now);
        }
        match asked {
            Ok(asked) => Some(asked),
            Err(TooLarge(bytes)) => {
                self.stop(
                    turn,
                    Alarm::MessageTooLarge {
                        round: self.round,
                        bytes,
                        limit: turn.shared.send_queues.limit(),
                    },
                );
                None
            }
        }
    }

    /// Updates the context (phase, coordinator, coin, request) for each round after the first.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn advance_context(&mut self, turn: &mut Turn<'_, P>) {
        if self.round == 0 {
            return;
        }
        let (mut phase, mut coordinator) = (self.ctx.phase(), self.ctx.coordinator());
        if self.k == 0 {
            phase = Phase::new(self.round as usize / P::Rounds::len());
            let of_phase = if injected(Bug::CoordinatorStays) { Phase::new(0) } else { phase };
            coordinator = turn.shared.run(Doing::Coordinator, || {
                P::coordinator(of_phase, self.ctx.n(), self.ctx.parameters())
            });
        }
        let coin = turn.shared.coin(self.id, self.round);
        self.ctx.enter(self.round as usize, phase, coordinator, coin);
        if let Some(extra) = &mut self.extra {
            self.ctx.ask(extra.requests.pop_front());
        }
    }
}
