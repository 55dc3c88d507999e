//! How an instance handles messages of its current, later and earlier rounds, and requests from
//! blocked peers.

use super::calls::{Asked, Hear, Heard, Senders};
use super::life::Life;
use super::{Instance, Turn};
use crate::decision::is_of_helper;
use crate::injected_bug::{Bug, injected};
use crate::limits::{MAX_ROUNDS_AHEAD, MAX_ROUNDS_BEHIND};
use crate::shared::Shared;
use crate::wire::{Section, SectionKind};
use heardof_core::Pid;
use heardof_core::process::{Process, Rounds};

impl<P: Process> Instance<P> {
    /// Handles a section for this instance. Returns false if at most a mailbox changed, so that the
    /// timer and the status are as before.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn section(
        &mut self,
        turn: &mut Turn<'_, P>,
        from: Pid,
        section: &Section<'_>,
    ) -> bool {
        if turn.shared.values.screen.is_some() && !self.passes_screen(turn, from, section) {
            return true;
        }
        if self.life.is_in_round()
            && section.kind == SectionKind::Message
            && section.round == self.round
        {
            return self.message(turn, from, section.payload);
        }
        match (self.life, section.kind) {
            (Life::Stopped, _) | (_, SectionKind::Here) => {}
            (Life::Retired, _) => self.answer(turn.shared, from, section),
            (_, SectionKind::Decision) => self.decision(turn, from, section),
            (_, SectionKind::Message) if self.is_now(section.round) => {
                let has_changed = self.message(turn, from, section.payload);
                if self.has_pacemaker() {
                    self.start_with_quorum(turn);
                }
                return has_changed;
            }
            (_, kind) => {
                if !self.is_within_reach(turn.shared, section.round) {
                    turn.shared.counters.messages_too_far_ahead += 1;
                } else {
                    self.other(turn, from, kind, section);
                }
            }
        }
        true
    }

    /// Handles the decision of a peer. If processes may lie, it also shows the round of its sender.
    fn decision(&mut self, turn: &mut Turn<'_, P>, from: Pid, section: &Section<'_>) {
        match self.life {
            // A helping instance does not retire on a decision: where two processes may lie, two
            // decisions convince no other process.
            Life::Helping(_) => self.answer(turn.shared, from, section),
            _ => self.receive_decision(turn, from, section.payload),
        }
        if !self.has_pacemaker() || self.life.awaits().is_none() {
            return;
        }
        if !is_of_helper(section.payload) {
            self.extra.get_or_insert_default().departed.insert(from);
        } else if self.is_within_reach(turn.shared, section.round) {
            self.note(turn, from, section.round);
        }
        self.reconsider(turn);
    }

    /// Another process is known to be further than before.
    fn reconsider(&mut self, turn: &mut Turn<'_, P>) {
        if self.life.is_in_round() {
            let asked = self.ask(turn);
            self.run(turn, Some(asked));
        } else if self.has_pacemaker() {
            self.start_with_quorum(turn);
        }
    }

    /// Whether the instance would catch up to `round`.
    pub(super) fn is_within_reach(&self, shared: &Shared, round: u64) -> bool {
        let limit = if injected(Bug::ReachLimited) && self.has_liars() {
            128
        } else if shared.pacing.is_some() || self.has_pacemaker() {
            MAX_ROUNDS_BEHIND
        } else {
            MAX_ROUNDS_AHEAD
        };
        round.saturating_sub(self.round) <= limit
    }

    /// Communication closure: a message counts in its round alone.
    fn is_now(&self, round: u64) -> bool {
        round == self.round
            || injected(Bug::LateCounts) && round < self.round
            || injected(Bug::EarlyCounts) && round > self.round
    }

    /// Handles a message of the current round. Returns false if at most the mailbox changed.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn message(&mut self, turn: &mut Turn<'_, P>, from: Pid, mut payload: &[u8]) -> bool {
        let noted = self.extra.is_some() || self.distrusts();
        if noted {
            self.note(turn, from, self.round);
        }
        if self.has_liars() {
            let Some(message) = self.verified(turn, from, self.round, payload) else { return true };
            payload = message;
        }
        let (running, k, validates) =
            (self.life.is_in_round(), usize::from(self.k), self.distrusts());
        let hear = Hear {
            from,
            payload,
            state: &self.state,
            ctx: &self.ctx,
            shared: turn.shared,
            asks: running,
            validates,
        };
        match P::Rounds::visit_pooled(k, &mut self.boxes, turn.pools, hear) {
            Heard::Yes => {}
            // Wait for the timer, unless the deadline has passed while the round was blocked.
            Heard::Asked(Asked::Wait)
                if !self.clock.expired(turn.now)
                    && self.lead <= self.round
                    && !self.has_pacemaker() => {}
            Heard::Asked(asked) => {
                self.run(turn, Some(asked));
                return true;
            }
            Heard::Duplicate => turn.shared.counters.messages_duplicate += 1,
            Heard::Malformed => {
                turn.shared.counters.messages_malformed += 1;
                if self.has_pacemaker() {
                    self.reconsider(turn);
                }
            }
        }
        noted
    }

    /// Handles a message of another round, or a request.
    fn other(
        &mut self,
        turn: &mut Turn<'_, P>,
        from: Pid,
        kind: SectionKind,
        section: &Section<'_>,
    ) {
        let round = section.round;
        let tells = turn.shared.passes_on::<P>() || self.has_pacemaker();
        if tells
            && matches!(self.life, Life::Helping(_))
            && (kind != SectionKind::Message || round > self.round)
        {
            // If enough processes send the same decision, the straggler adopts it. Otherwise this
            // instance helps in its rounds.
            self.decision_for(turn.shared, from).send(turn.shared, from);
        }
        match kind {
            SectionKind::Message if round < self.round => {
                turn.shared.counters.messages_late += 1;
                let is_slow = turn.shared.links().is_some_and(|links| links.is_passed_over(from));
                if is_slow || self.is_short(turn.shared, round) {
                    // It is no sign that the usual time-out is too short.
                } else if self.has_pacemaker() {
                    self.late_among_liars(turn, from, self.round - round);
                } else {
                    self.clock.late(self.round - round);
                    turn.shared
                        .links()
                        .into_iter()
                        .for_each(|links| links.note_late(turn.now, from));
                }
            }
            SectionKind::Message => self.keep(turn, from, round, section.payload),
            SectionKind::Pull => self.pulled(turn, from, round),
            SectionKind::Here => return,
            SectionKind::Ask | SectionKind::Decision => {}
        }
        if self.note(turn, from, round) {
            self.reconsider(turn);
        }
    }

    /// Stores a message of a later round: in its mailbox if the round is in this phase, otherwise
    /// with the early messages.
    fn keep(&mut self, turn: &mut Turn<'_, P>, from: Pid, round: u64, payload: &[u8]) {
        let k = u64::from(self.k) + (round - self.round);
        let k = if injected(Bug::PhasesMixed) { k % P::Rounds::len() as u64 } else { k };
        if k >= P::Rounds::len() as u64 {
            let early = &mut self.extra.get_or_insert_default().early;
            turn.shared.counters.early_dropped +=
                early.insert(from, round, payload, &mut turn.shared.early);
            return;
        }
        let Some(payload) = (if self.has_liars() {
            self.verified(turn, from, round, payload)
        } else {
            Some(payload)
        }) else {
            return;
        };
        let hear = Hear {
            from,
            payload,
            state: &self.state,
            ctx: &self.ctx,
            shared: turn.shared,
            asks: false,
            validates: self.distrusts(),
        };
        match P::Rounds::visit_pooled(k as usize, &mut self.boxes, turn.pools, hear) {
            Heard::Asked(_) | Heard::Yes => {}
            Heard::Duplicate => turn.shared.counters.messages_duplicate += 1,
            Heard::Malformed => turn.shared.counters.messages_malformed += 1,
        }
    }

    /// At the start of a phase, moves the early messages for its rounds into their mailboxes.
    #[cold]
    #[inline(never)]
    pub(super) fn take_early(&mut self, turn: &mut Turn<'_, P>) {
        self.collect_signatures();
        let Some(extra) = &mut self.extra else { return };
        for (from, round, payload) in
            extra.early.take(self.round + P::Rounds::len() as u64, &mut turn.shared.early)
        {
            if round >= self.round {
                self.keep(turn, from, round, &payload);
            }
        }
    }

    /// Notes that `from` has reached `round`. Returns whether that may let this process leave its
    /// round.
    #[inline]
    pub(super) fn note(&mut self, turn: &mut Turn<'_, P>, from: Pid, round: u64) -> bool {
        let tracked = self.extra.as_ref().is_some_and(|extra| !extra.reached.is_empty());
        if !self.distrusts() && !tracked {
            // One witness is enough, and the rounds of individual processes are not tracked.
            if round <= self.lead || round <= self.round {
                return round > self.round;
            }
            self.lead = round;
        } else if !self.track(turn, from, round) {
            return false;
        }
        if self.lead > self.round {
            self.clock.ahead(&turn.shared.config.timing, turn.now);
        }
        true
    }

    fn track(&mut self, turn: &mut Turn<'_, P>, from: Pid, round: u64) -> bool {
        if self.has_liars() {
            self.note_call(turn.shared, round);
        }
        let reached = &mut self.extra.get_or_insert_default().reached;
        reached.resize(turn.shared.config.n, 0);
        if round < reached[from.index()] {
            // The same claim may be a call now that this instance has come closer.
            return matches!(self.life, Life::Helping(_)) && self.has_liars();
        }
        reached[from.index()] = round + 1;
        if round > self.round {
            let mut claims = reached.clone();
            let witnesses = usize::from(self.faulty);
            // The (f+1)-th highest claim: at least one honest process has claimed this round or a
            // later one.
            if witnesses < claims.len() {
                let (_, claim, _) = claims.select_nth_unstable_by(witnesses, |a, b| b.cmp(a));
                self.lead = claim.saturating_sub(1);
            }
        }
        true
    }

    /// How many processes, including this one, are known to have reached this round. The first call
    /// reads that from the mailboxes and starts tracking every sender's round.
    #[cold]
    #[inline(never)]
    pub(super) fn here(&mut self, turn: &mut Turn<'_, P>) -> usize {
        let round = self.round;
        if self.extra.as_ref().is_none_or(|extra| extra.reached.is_empty()) {
            let mut reached = vec![0; turn.shared.config.n];
            for k in usize::from(self.k)..P::Rounds::len() {
                let at = round + (k - usize::from(self.k)) as u64;
                P::Rounds::visit_pooled(
                    k,
                    &mut self.boxes,
                    turn.pools,
                    Senders(|q: Pid| reached[q.index()] = at + 1),
                );
            }
            let extra = self.extra.get_or_insert_default();
            extra.early.senders().for_each(|(q, at)| reached[q.index()] = at + 1);
            extra.reached = reached;
        }
        let me = turn.shared.config.me.index();
        let reached = self.extra.iter().flat_map(|extra| extra.reached.iter().enumerate());
        let has_departed = |q: usize| {
            self.extra.as_ref().is_some_and(|extra| extra.departed.contains(&Pid::new(q)))
        };
        1 + reached
            .filter(|(q, reached)| *q != me && (**reached > round || has_departed(*q)))
            .count()
    }

    /// A blocked peer asks for the message of a round.
    fn pulled(&mut self, turn: &mut Turn<'_, P>, from: Pid, round: u64) {
        let kept = self.extra.as_ref().and_then(|extra| {
            extra.history.iter().find(|(r, _)| *r == round || injected(Bug::WrongAnswer))
        });
        match kept {
            Some((_, outbox)) => {
                if let Some(message) = outbox.message_to(from) {
                    turn.shared.counters.pulls_answered += 1;
                    turn.shared.send(
                        from,
                        SectionKind::Message,
                        self.id,
                        round,
                        &message.payload(),
                    );
                }
            }
            None if round < self.round => turn.shared.counters.pulls_too_old += 1,
            // The peer is ahead, and gets the message when this process reaches that round.
            None => {}
        }
    }
}
