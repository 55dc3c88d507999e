//! The rounds of a long-lived instance: it rests and skips phases as [`Pacing`] decides, and offers
//! the application's request until the algorithm reads it. For example, Raft's p1 keeps a request
//! through the terms of p2 and p0.

use super::calls::{Asks, Miss, Pools, Why};
use super::life::Awaits;
use super::{Instance, Turn};
use crate::flow::Flow;
use crate::ghosts::Ghosts;
use crate::long_lived::{Attempt, Offer, Shortcuts};
use crate::pacing::{NextPhase, OpenRound, Pacing, Pass, Wait};
use crate::shared::{Doing, Shared};
use crate::signal::Signal;
use crate::wire::{Section, SectionKind};
use heardof_core::process::{Process, Rounds};
use heardof_core::{Phase, Pid};

/// A grown time-out does not shrink until every process has coordinated this many phases.
const HELD_ROTATIONS: usize = 2;

/// The requests of a long-lived instance.
pub(super) struct Requests<P: Process> {
    offer: Option<P::Request>,
    /// The context has a copy of `offer`, and not of an earlier one.
    is_in_context: bool,
    /// The request with which the current round was entered before a crash. Its messages must be
    /// the same again.
    pub(super) resumed: Option<Option<P::Request>>,
    /// The recording has the request of the current round.
    pub(super) is_recorded: bool,
}

impl<P: Process> Default for Requests<P> {
    fn default() -> Self {
        Requests { offer: None, is_in_context: false, resumed: None, is_recorded: false }
    }
}

#[inline]
fn pacing(shared: &mut Shared) -> &mut Pacing {
    shared.pacing.as_mut().expect("only a long-lived instance is paced")
}

/// Asks at most one peer. [`Asks::Nobody`] would not tell the journal that the round sends.
#[inline]
fn only(shared: &mut Shared, peer: Option<Pid>) -> Asks {
    shared.unheard.clear();
    shared.unheard.extend(peer);
    Asks::Unheard
}

impl<P: Process> Instance<P> {
    pub(super) fn requests(&mut self) -> &mut Requests<P> {
        &mut self.extra.get_or_insert_default().offered
    }

    pub(crate) fn rests(&self) -> bool {
        self.life.awaits() == Some(Awaits::Work)
    }

    pub(crate) fn is_benign(&self) -> bool {
        self.faulty == 0
    }

    /// Whether a peer is in a later phase.
    fn is_behind(&self) -> bool {
        self.lead >= self.round - u64::from(self.k) + P::Rounds::len() as u64
    }

    /// Prepares the next round, and returns whom it tells about it. `None`: the instance rests.
    #[inline(never)]
    pub(super) fn prepare(&mut self, turn: &mut Turn<'_, P>, by_deadline: bool) -> Option<Asks> {
        if self.faulty > 0 {
            // A faulty process could claim every phase, or answer probes and nothing else.
            pacing(turn.shared).settings.shortcuts = Shortcuts::None;
            pacing(turn.shared).entries.faulty = self.faulty.into();
            // It could also announce any delay.
            turn.shared.resources = None;
            // Synchronous rounds follow a fixed schedule, so a pause would use up their time.
            if turn.shared.assumes_synchrony() {
                pacing(turn.shared).settings.rests = false;
            }
        }
        if let Some(request) = self.requests().resumed.take() {
            self.ctx.ask(request);
            return Some(Asks::Everybody);
        }
        if self.round == 0 {
            self.checkpoint(turn.shared);
        }
        self.advance_context(turn);
        if self.k == 0 {
            let next = NextPhase {
                first_round: self.round,
                coordinator: self.ctx.coordinator(),
                is_over: self.is_behind(),
                is_long_over: self.faulty > 0 && self.is_far_behind(),
                allowance: self.rest_allowance(turn),
            };
            pacing(turn.shared).begin(turn.now, &next);
        }
        let closes_term =
            usize::from(self.k) + 1 == P::Rounds::len() && pacing(turn.shared).has_opened_term();
        let announces_silence = pacing(turn.shared).announces_silence(self.k);
        let asks = match pacing(turn.shared).pass {
            Pass::Rest => {
                if pacing(turn.shared).is_asleep() {
                    // The time-outs of the next request depend on the round trips.
                    self.ping(turn);
                } else if pacing(turn.shared).is_rest_extended(turn.now) {
                    self.renew_evidence(turn);
                }
                let allowance = self.rest_allowance(turn);
                self.life.wait_for(Awaits::Work);
                self.extra.get_or_insert_default().wake_at =
                    pacing(turn.shared).reviews_rest_at(turn.now, allowance);
                return None;
            }
            Pass::Skip => return Some(Asks::Muted),
            Pass::Lead | Pass::Join if announces_silence => Asks::Everybody,
            Pass::Lead | Pass::Join if self.k == 0 => self.wakes(turn.shared, by_deadline),
            // The peers of a coordinator that has failed would wait for it until their deadline.
            Pass::Lead | Pass::Join if closes_term => Asks::Everybody,
            Pass::Lead | Pass::Join if by_deadline => Asks::Unheard,
            Pass::Lead | Pass::Join => only(turn.shared, None),
        };
        if turn.shared.values.operations.is_some() {
            self.enter_served(turn.shared);
        } else {
            let requests = self.requests();
            requests.is_in_context = true;
            let offer = requests.offer.clone();
            self.ctx.ask(offer);
        }
        self.claim(turn);
        turn.shared.config.linger =
            if self.ctx.is_coordinator() { pacing(turn.shared).linger(self.round) } else { 0 };
        self.ping(turn);
        Some(asks)
    }

    /// How much longer than its pause an idle instance rests.
    #[inline]
    fn rest_allowance(&self, turn: &Turn<'_, P>) -> u64 {
        if turn.shared.journal.as_ref().is_some_and(|journal| journal.is_syncing()) {
            // `start_clock` begins the pause after the sync.
            u64::MAX
        } else if self.has_liars() {
            // A liar could claim to be busy for ever.
            0
        } else {
            turn.shared.incoming.as_ref().map_or(0, |incoming| incoming.allowance(turn.now))
        }
    }

    /// Whom the first round of a phase wakes. A follower wakes only its leader: its frame could
    /// overtake those of the leader, and make another follower skip their rounds.
    fn wakes(&self, shared: &mut Shared, by_deadline: bool) -> Asks {
        let paced = pacing(shared);
        match paced.leader() {
            Some(leader) if leader == self.ctx.id() => Asks::Everybody,
            Some(leader) if !by_deadline => {
                let may_rest = !paced.has_entered(leader, self.round);
                only(shared, may_rest.then_some(leader))
            }
            _ if paced.pass == Pass::Lead => Asks::Everybody,
            _ if by_deadline => Asks::Unheard,
            _ => only(shared, None),
        }
    }

    /// The instance waits for longer than the configured time-out, so it checks that the reasons
    /// still hold.
    #[cold]
    pub(super) fn renew_evidence(&mut self, turn: &mut Turn<'_, P>) {
        turn.shared.note_wait();
        let Some(links) = turn.shared.links() else { return };

        links.set_waiting(true);
        self.ping_in_wait(turn);
        self.relieve_clock(turn.shared);
    }

    /// Pings because some process waits. With a short time-out, that is rarer than in each round.
    pub(crate) fn ping_in_wait(&self, turn: &mut Turn<'_, P>) {
        if !pacing(turn.shared).links.has_fresh_evidence(turn.now) {
            self.send_pings(turn);
        }
    }

    #[inline]
    fn relieve_clock(&mut self, shared: &mut Shared) {
        let links = &mut pacing(shared).links;
        if links.take_relief() {
            self.clock.lower_to(links.timeout());
        }
    }

    /// Measures the links and probes the silent and the suspected peers, if that is due.
    #[inline]
    fn ping(&self, turn: &mut Turn<'_, P>) {
        if pacing(turn.shared).links.are_pings_due(turn.now) {
            self.send_pings(turn);
        }
    }

    #[cold]
    fn send_pings(&self, turn: &mut Turn<'_, P>) {
        // A liar could claim any round trip, and assumed synchrony needs equal time-outs.
        let is_synchronous =
            turn.shared.assumes_synchrony() && !pacing(turn.shared).has_shortcuts();
        if !self.is_benign() || is_synchronous {
            return;
        }

        let allowance = turn.shared.transfer_allowance(turn.now);
        pacing(turn.shared).links.begin_pings(turn.now, allowance);
        for q in turn.shared.others() {
            turn.shared.report_links(q, turn.now, Signal::ping);
            if pacing(turn.shared).begin_probe(turn.now, q) {
                turn.shared.signal(q, self.id, self.round, Signal::Probe);
            }
        }
        pacing(turn.shared).links.set_waiting(false);
    }

    /// After `send`: tells the leader how much of the stream is durable when the message leaves.
    pub(super) fn send_receipt(&self, shared: &mut Shared) {
        if shared.journal.is_some()
            && let Some((leader, length)) = pacing(shared).receipt(&self.state)
        {
            shared.signal(leader, self.id, self.round, Signal::Receipt { length });
        }
    }

    /// Adapts the time-out for a new round. A race may recur only once in a rotation of the
    /// coordinators, and the rounds in between must not undo the growth that it has caused.
    #[inline]
    pub(super) fn adapt_clock(
        &mut self,
        turn: &mut Turn<'_, P>,
        by_deadline: bool,
        patience: u64,
        is_skipped: bool,
    ) {
        self.relieve_clock(turn.shared);

        let paced = pacing(turn.shared);
        let grows = self.clock.is_too_short();
        if is_skipped || !grows && self.round < paced.links.shrinks_from {
            return self.clock.start(turn.now, by_deadline);
        }

        if grows && self.is_benign() {
            // The wait that was too short was at least this long: see `Pacing::extension`.
            self.clock.raise_to(paced.links.timeout());
            let held_rounds = HELD_ROTATIONS * self.ctx.n() * P::Rounds::len();
            paced.links.shrinks_from = self.round + held_rounds as u64;
        }
        self.clock.enter(&turn.shared.config.timing, turn.now, by_deadline, patience);
    }

    /// Starts the time-out of the round, now that its messages can leave. The deadline covers only
    /// the configured time-out. Beyond it, the round waits as long as the evidence lasts.
    pub(crate) fn start_clock(&mut self, turn: &mut Turn<'_, P>) {
        let paced = pacing(turn.shared);
        paced.restart_pause(turn.now);
        self.extra.get_or_insert_default().wake_at = paced.reviews_rest_at(turn.now, 0);

        // Processes that may lie give no evidence.
        let timeout =
            if self.is_benign() { paced.links.round_timeout } else { self.clock.timeout() };
        let wait = paced.start_deadline(timeout, self.ctx.coordinator());
        self.clock.postpone(turn.now, wait);
        if self.is_benign() {
            self.clock.advance_deadline(turn.now.saturating_add(wait));
        }
    }

    /// Tells the others not to skip the next phase of this process, if its request has to wait for
    /// that.
    #[inline]
    fn claim(&mut self, turn: &mut Turn<'_, P>) {
        if !self.ctx.is_coordinator() && pacing(turn.shared).needs_claim(self.round) {
            self.send_claim(turn);
        }
    }

    fn send_claim(&mut self, turn: &mut Turn<'_, P>) {
        let (me, n, now) = (self.ctx.id(), self.ctx.n(), self.ctx.phase().number());
        let is_own =
            |phase: &usize| P::coordinator(Phase::new(*phase), n, self.ctx.parameters()) == me;
        if let Some(phase) =
            turn.shared.run(Doing::Coordinator, || (now + 1..=now + n).find(is_own))
        {
            let first_round = (phase * P::Rounds::len()) as u64;
            pacing(turn.shared).claim(me, first_round);
            turn.shared
                .others()
                .for_each(|q| turn.shared.signal(q, self.id, first_round, Signal::Claim));
        }
    }

    /// How long the round waits while `ready` does.
    pub(super) fn wait(&mut self, turn: &mut Turn<'_, P>) -> Wait {
        let Some(paced) = turn.shared.pacing.as_mut() else { return Wait::Usual };
        if !paced.has_shortcuts() {
            let (k, round) = (self.k, self.round);
            let (paced, unheard) = self.unheard(turn.shared, turn.pools);
            let is_complete = paced.announces_silence(k)
                && unheard.iter().all(|q| paced.notices.is_silent(*q, round));
            return if is_complete { Wait::Over } else { Wait::Usual };
        }

        let flow = turn.shared.resources.as_ref().map(|resources| &resources.flow);
        let congested = flow.into_iter().flat_map(Flow::congested_peers);
        let fetching = turn.shared.send_queues.fetching_peers().chain(congested);
        fetching.for_each(|q| paced.links.note_upload(q));

        let (paced, _) = self.unheard(turn.shared, turn.pools);
        if paced.pass == Pass::Skip || paced.gives_up_on(self.ctx.coordinator()) {
            return Wait::Abandoned;
        }

        let times = turn.shared.times(turn.now);
        let Shared { pacing, resources, unheard, .. } = turn.shared;
        let is_uploading = |q: &Pid| resources.iter().any(|all| all.flow.is_delayed(times, *q));
        let open = OpenRound {
            round: self.round,
            k: self.k,
            phase: self.ctx.phase().number(),
            unheard,
            behind: self.rounds_behind(),
            awaits_upload: unheard.iter().any(is_uploading),
        };
        pacing.as_mut().map_or(Wait::Usual, |paced| paced.wait(turn.now, &open))
    }

    /// Before `update`, which empties the mailbox: notes who has spoken.
    pub(super) fn note_senders(&mut self, turn: &mut Turn<'_, P>, why: Why) {
        let (paced, unheard) = self.unheard(turn.shared, turn.pools);
        paced.end_round(turn.now, unheard, why == Why::Enough);
    }

    /// The pacing, and the peers that the round has not heard, in ascending order.
    fn unheard<'a>(
        &mut self,
        shared: &'a mut Shared,
        pools: &mut Pools<P>,
    ) -> (&'a mut Pacing, &'a [Pid]) {
        P::Rounds::visit_pooled(self.k.into(), &mut self.boxes, pools, Miss(shared));
        (shared.pacing.as_mut().expect("only a long-lived instance is paced"), &shared.unheard)
    }

    /// After `update`: settles the request, and probes the processes that were missing at the
    /// deadline.
    #[inline(never)]
    pub(super) fn account(&mut self, now: u64, shared: &mut Shared, why: Why) {
        let is_current = std::mem::take(&mut self.requests().is_in_context);
        if self.ctx.consumed_request().is_some() {
            pacing(shared).request_read(self.ctx.coordinator());
            if is_current {
                self.requests().offer = None;
                pacing(shared).offer = Offer::Read { round: self.round };
            }
        }
        // A process that follows its peers after each grace period reaches no deadline. By then
        // every live peer has announced the round.
        let had_grace = why == Why::CatchUp && self.rounds_behind() == 1;
        let is_overdue =
            why == Why::Deadline || had_grace && pacing(shared).announces_silence(self.k);
        if is_overdue && pacing(shared).has_shortcuts() {
            for q in shared.unheard.clone() {
                if !had_grace || !pacing(shared).notices.has_passed(q, self.round) {
                    pacing(shared).missed(q);
                    shared.signal(q, self.id, self.round, Signal::Probe);
                }
            }
        }

        if usize::from(self.k) + 1 == P::Rounds::len() {
            let paced = pacing(shared);
            let growth = paced.stream.as_mut().map_or(0, |stream| stream.growth(&self.state));
            paced.end_phase(now, self.ctx.coordinator(), growth);
            self.shorten_ghosts(&shared.values.ghosts);
        }
    }

    #[inline]
    pub(crate) fn shorten_ghosts(&mut self, ghosts: &Ghosts) {
        ghosts.shorten(&mut self.state, &mut self.ctx);
    }

    /// Replaces the request.
    pub(crate) fn offer(
        &mut self,
        turn: &mut Turn<'_, P>,
        request: Option<P::Request>,
        attempt: Attempt,
    ) {
        pacing(turn.shared).set_offer(
            turn.now,
            if request.is_some() { Offer::Waiting } else { Offer::Empty },
            attempt,
        );
        let requests = self.requests();
        (requests.offer, requests.is_in_context) = (request, false);
        self.review_offer(turn);
    }

    /// Acts on a new offer.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn review_offer(&mut self, turn: &mut Turn<'_, P>) {
        if self.rests() {
            self.wake(turn);
        } else if self.life.is_in_round() && pacing(turn.shared).pass != Pass::Skip {
            self.claim(turn);
            self.review(turn);
        }
    }

    /// Lets a resting instance decide again.
    pub(super) fn wake(&mut self, turn: &mut Turn<'_, P>) {
        let asked = self.resume_paced(turn, false);
        self.run(turn, asked);
    }

    /// After a frame: the instance may have a reason to wake, or may have heard all processes that
    /// it waits for.
    pub(crate) fn review(&mut self, turn: &mut Turn<'_, P>) {
        if self.rests() {
            self.wake(turn);
        } else if self.life.is_in_round()
            && (pacing(turn.shared).may_end_early(self.k) || self.lead > self.round)
        {
            let asked = self.ask(turn);
            self.run(turn, Some(asked));
        }
    }

    /// Whether `from` is ahead only because it hears nothing. Following it would cut every round
    /// short.
    pub(crate) fn ignores(&self, shared: &mut Shared, from: Pid, round: u64) -> bool {
        round > self.round && pacing(shared).has_shortcuts() && pacing(shared).links.is_deaf(from)
    }

    /// Notes a section of the rounds, before it is handled.
    pub(crate) fn observe(&self, shared: &mut Shared, from: Pid, section: &Section<'_>) {
        if section.kind == SectionKind::Pull {
            // The answer may be a message that a skipped round has not sent.
            shared.require_sync();
        }
        if section.kind == SectionKind::Decision || !self.is_within_reach(shared, section.round) {
            return;
        }
        pacing(shared).peer_entered(from, section.round);
        if section.kind == SectionKind::Ask && section.round < self.round {
            pacing(shared).note_late_call(from);
        }
        if self.faulty > 0 {
            // One claim of a far round would otherwise keep this process from resting for ever.
            pacing(shared).entries.call(section.round.min(self.round + P::Rounds::len() as u64));
        }
        if let (Some(resources), Some(finished)) =
            (&mut shared.resources, section.round.checked_sub(1))
        {
            resources.flow.discard_finished(from, self.id, finished);
        }
        // A resting instance sends nothing else from which the peer could learn that it is behind.
        // Late messages of the last phase are normal, but a `Pull` shows that its sender still
        // waits.
        let lag = if section.kind == SectionKind::Pull { 1 } else { P::Rounds::len() as u64 };
        if self.rests() && section.round + lag <= self.round {
            shared.signal(from, self.id, self.round, Signal::Position);
        }
    }

    /// Handles a `Probe` or a `Position`.
    pub(crate) fn positioned(
        &mut self,
        turn: &mut Turn<'_, P>,
        from: Pid,
        round: u64,
        signal: Signal<'_>,
    ) {
        // A process that kept up with a near follower would miss every message of a distant leader.
        let paced = pacing(turn.shared);
        let overtakes = paced.has_shortcuts() && paced.links.may_overtake(turn.now, from);
        if !overtakes
            && self.is_within_reach(turn.shared, round)
            && !self.ignores(turn.shared, from, round)
        {
            self.note(turn, from, round);
        }
        // While it catches up, the others need not wait for it.
        if signal == Signal::Probe && !self.is_behind() {
            turn.shared.signal(from, self.id, self.round, Signal::Position);
        }
    }
}
