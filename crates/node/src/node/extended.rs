//! What a node does only on demand: one long-lived instance, large messages, and the check for lost
//! state. Each needs [signals](crate::signal), so the frames of such a node take the path here.

use super::Node;
use crate::admission::Admission;
use crate::app::{App, NoApp};
use crate::barrier::Barrier;
use crate::ghosts::Ghosts;
use crate::journal::Journal;
use crate::large::{Incoming, Received, WINDOW};
use crate::limits::MAX_LARGE_MESSAGE;
use crate::long_lived::{Attempt, LongLived, Offer};
use crate::operations::{CallEvent, CallId, Operations, Unserved};
use crate::output::Output;
use crate::pacing::{Pacing, Stream};
use crate::premature::Obstacle;
use crate::quorums::Quorums;
use crate::signal::{FlowSignal, Fragment, Signal};
use crate::storage::NODE_KEY;
use crate::wire::{Section, SectionKind, Sections};
use crate::{Config, InstanceId, StartError};
use heardof_core::Pid;
use heardof_core::context::Coin;
use heardof_core::history::Object;
use heardof_core::process::Process;
use std::sync::Arc;

/// The instance of a long-lived node.
pub(super) const LONG_LIVED: InstanceId = 0;

impl<P: Process> Node<P> {
    /// A node for one instance, number 0, that never retires. Start it with
    /// [`handle_propose`](Node::handle_propose), or [`recover`](Node::recover) every stored entry
    /// in the order of keys.
    ///
    /// - Between phases it rests, unless it has a [request](Node::handle_offer), a peer has begun
    ///   the phase, or its pause ends.
    /// - It does not wait for processes that are silent, and skips their phases, where the
    ///   algorithm allows that. While requests wait, a slow process gets a small share of the time.
    /// - Its time-outs follow the round trips, and it relays frames around a link that is down.
    /// - It sends no faster than a link delivers, and its rounds wait for long messages.
    /// - With [`Config::park`] it keeps a journal. [`Output::Persist`] then has a key in the place
    ///   of the instance, and no frame leaves until [`handle_durable`](Node::handle_durable) has
    ///   confirmed the keys before it.
    /// - Its messages may be [large](Node::allow_large_messages).
    pub fn long_lived(config: Config, settings: LongLived) -> Result<Self, StartError> {
        let (me, n, round_timeout, is_durable) =
            (config.me, config.n, config.timing.round_timeout, config.park);
        let config = Config {
            retire_when_decided: false,
            passes_on: false,
            farewell: false,
            park: false,
            votes: 0,
            ..config
        };
        let mut node = Node::new(config)?;
        let settings =
            if node.shared.assumes_synchrony() { settings.with_all_notices() } else { settings };
        node.shared.pacing =
            Some(Box::new(Pacing::new(settings, me, n, round_timeout, Stream::of::<P>())));
        node.shared.journal = is_durable.then(|| Box::new(Journal::new(settings.defers_syncs)));
        node.shared.early.allow_backlog();
        node.allow_large_messages();
        node.adapt_to_resources();
        Ok(node)
    }

    /// Sends messages of up to [`MAX_LARGE_MESSAGE`] bytes in fragments, and accepts such messages.
    /// A round does not end at its deadline while one of them is under way. They need a transport
    /// that keeps the order and loses little.
    pub fn allow_large_messages(&mut self) {
        self.shared.incoming.get_or_insert_with(|| Box::new(Incoming::new(self.shared.config.n)));
        self.shared.send_queues.allow_large_messages();
        self.shared.early.allow(MAX_LARGE_MESSAGE);
    }

    /// Treats a large message of more than `limit` bytes as lost, so that it does not stop its
    /// instance. The limit is at most [`MAX_LARGE_MESSAGE`]. The driver has to report [such
    /// messages](Node::poll_dropped_message). Implies large messages.
    pub fn drop_messages_above(&mut self, limit: usize) {
        self.allow_large_messages();
        self.shared.send_queues.drop_above(limit.min(MAX_LARGE_MESSAGE));
    }

    /// The length of the last message that was [too long](Node::drop_messages_above) since the last
    /// call.
    pub fn poll_dropped_message(&mut self) -> Option<usize> {
        self.shared.send_queues.take_dropped()
    }

    /// Unless this process recovers a record, it starts only when every peer has confirmed that it
    /// never heard the process. Otherwise a process that restarts without its state could
    /// contradict its earlier messages. All processes must call this, before
    /// [`recover`](Node::recover), and their [seeds](Config::seed) must differ between starts.
    /// Implies large messages, and reserves the instance `u64::MAX`.
    pub fn check_amnesia(&mut self) {
        let Config { me, n, seed, .. } = self.shared.config;
        self.admission =
            Some(Box::new(Admission::new(me, n, self.gathering.faulty, Coin::scramble(!seed))));
        self.allow_large_messages();
    }

    /// Tells the node that this many peers may lie, for what it does before its instances start.
    /// With assumed synchrony, its wait for peers then ends early only if more than `faulty` have
    /// started. The [check for lost state](Node::check_amnesia) needs the confirmation of all but
    /// `faulty`, and fails only if more have heard an earlier incarnation. Call it before
    /// [`handle_start`](Node::handle_start).
    pub fn expect_liars(&mut self, faulty: usize) {
        self.gathering.faulty = faulty;
        self.shared.resources.take_if(|_| faulty > 0);
        self.admission.iter_mut().for_each(|admission| admission.faulty = faulty);
        self.guard.iter_mut().for_each(|guard| guard.faulty = faulty);
    }

    /// The peers whose confirmation this process [waits for](Node::check_amnesia).
    pub fn unconfirmed_peers(&self) -> &[Pid] {
        self.admission.as_ref().map_or(&[], |admission| &admission.missing)
    }

    /// A peer that has heard an earlier incarnation of this process, whose state is lost. The
    /// process then never takes part.
    pub fn amnesia_witness(&self) -> Option<Pid> {
        self.admission.as_ref()?.witness()
    }

    /// Replaces or withdraws the request of a long-lived instance. The algorithm is offered it in
    /// every round until it reads it. A replaced request may still be read in the current round.
    /// Does nothing if the instance is not live.
    pub fn handle_offer(
        &mut self,
        now: u64,
        request: Option<P::Request>,
        attempt: Attempt,
        app: &mut dyn App<P>,
    ) {
        self.begin(now);
        let mut todo = self.long_lived_place().map(|place| (place, request));
        self.guarded(now, app, |node, app| {
            let Some((place, request)) = todo.take() else { return false };
            node.event(now, place, app, |instance, turn| instance.offer(turn, request, attempt));
            false
        });
    }

    /// Makes a long-lived instance take [calls](Node::operations) instead of offers. Call it once the
    /// instance is proposed or recovered. `life` must differ between starts. The `members` of the
    /// barrier are sorted, and the same at every process and every start.
    pub fn serve_object(
        &mut self,
        object: Arc<Object>,
        members: &[Pid],
        life: u64,
    ) -> Result<(), Unserved> {
        let view = object.view(&|field| self.state(LONG_LIVED)?.heardof_output(field, 0));
        let Config { me, n, .. } = self.shared.config;
        let quorums = Quorums::of(members);
        let barrier = Barrier::new(me, n, quorums.clone(), life);
        let operations = Operations::new(object, view.map_err(Unserved::Stuck)?, barrier);
        self.shared.values.operations = Some(Box::new(operations));

        self.gathering.quorums = Some(quorums.clone());
        self.guard.iter_mut().for_each(|guard| guard.quorums = quorums.clone());
        self.shared
            .pacing
            .iter_mut()
            .for_each(|pacing| pacing.serve_behind_barrier(quorums.clone()));
        Ok(())
    }

    /// Bounds the [ghost fields](Ghosts) of a long-lived instance, after each phase and while its
    /// journal is replayed. Call it before the recovery, unless the instance is recorded.
    pub fn bound_ghosts(&mut self, ghosts: Ghosts) {
        self.shared.values.ghosts = ghosts;
    }

    /// The calls, if the node serves an object.
    pub fn operations(&mut self) -> Option<&mut Operations> {
        self.shared.values.operations.as_deref_mut()
    }

    /// The next event of a call.
    pub fn poll_call(&mut self) -> Option<(CallId, CallEvent)> {
        if self.is_durable() { self.operations()?.pop_event() } else { None }
    }

    /// Ends each turn of a node that serves an object. Returns whether it has more to write or to
    /// send.
    pub fn advance_calls(&mut self, now: u64) -> bool {
        self.begin(now);
        let mut has_acted = false;
        let mut todo = self.long_lived_place().filter(|_| !self.gathering.lasts());
        self.guarded(now, &mut NoApp, |node, app| {
            let Some(place) = todo.take() else { return false };
            node.event(now, place, app, |instance, turn| has_acted = instance.advance_served(turn));
            let asks_at = node.operations().and_then(|operations| operations.asks_at());
            if let Some((place, at)) = node.long_lived_place().zip(asks_at) {
                node.wheel.arm(place, at);
            }
            false
        });

        // Between phases, all sync while the caller does, and the next question finds them ready.
        let rests = self.rests();
        let is_due = self.operations().is_some_and(|operations| rests || operations.has_events());
        (is_due && self.request_sync()) || has_acted
    }

    /// Tells the peers of an instance that this process has proposed. Its first round may send them
    /// nothing.
    pub fn invite(&mut self, instance: InstanceId) {
        self.shared.others().for_each(|q| self.shared.send(q, SectionKind::Ask, instance, 0, &[]));
    }

    /// Asks the peers for patience, because a request of this size is coming. Let the frames leave
    /// before the offer: persisting the request may take longer than the peers would wait.
    pub fn announce_request(&mut self, now: u64, bytes: usize) {
        self.shared.announce_busy(now, bytes);
    }

    /// What became of the last request of [`handle_offer`](Node::handle_offer).
    pub fn offer(&self) -> Offer {
        self.shared.pacing.as_ref().map_or(Offer::Empty, |pacing| pacing.offer)
    }

    /// Whether a long-lived instance would have the same [state](Node::state) after a crash. Always
    /// true without a journal.
    pub fn is_durable(&self) -> bool {
        self.shared.journal.as_ref().is_none_or(|journal| journal.is_durable())
    }

    /// Whether no crash can revoke an element of the instance's stream: its state is
    /// [durable](Node::is_durable), or it is a `ReplicatedLog` and a peer has a durable stream of
    /// that length. In the second case, a restarted process may have to learn the last elements again.
    pub fn is_stream_durable(&self) -> bool {
        let paced = self.shared.pacing.as_ref().zip(self.state(LONG_LIVED));
        self.is_durable() || paced.is_some_and(|(pacing, state)| pacing.has_receipt_for(state))
    }

    /// Tells a long-lived node that its encoded state has at least this length, so that it does not
    /// try a checkpoint that would save nothing.
    pub fn note_state_size(&mut self, bytes: usize) {
        if let Some(journal) = &mut self.shared.journal {
            journal.state_size = journal.state_size.max(bytes);
        }
    }

    /// Lets [`poll_output`](Node::poll_output) emit the [deferred](LongLived::with_deferred_syncs)
    /// rounds, so that the state becomes [durable](Node::is_durable). Returns whether there were any.
    pub fn request_sync(&mut self) -> bool {
        let has_deferred =
            self.shared.journal.as_ref().is_some_and(|journal| journal.has_deferred_steps());
        if has_deferred {
            self.shared.require_sync();
        }
        has_deferred
    }

    /// Whether a request that was [read](Offer::Read) has had its chance, so that it is worth
    /// offering again. That takes the rest of its phase, and longer while a leader stays in office.
    pub fn is_retry_due(&self, now: u64) -> bool {
        self.shared.pacing.as_ref().is_some_and(|pacing| pacing.is_retry_due(now))
    }

    /// Whether a long-lived instance is between two phases, with nothing to do.
    pub fn rests(&self) -> bool {
        self.long_lived_place().is_some_and(|place| self.instances.get(place).rests())
    }

    /// Tells a long-lived node whether only this process has requests. If so, a busy leader hears
    /// the peers that a majority does not need less often.
    pub fn note_idle_peers(&mut self, are_idle: bool) {
        if let Some(pacing) = &mut self.shared.pacing {
            pacing.stragglers.note_idle_peers(are_idle);
        }
    }

    /// The round of a long-lived instance, while it runs.
    pub fn live_round(&self) -> Option<u64> {
        self.long_lived_place().map(|place| self.instances.get(place).round())
    }

    /// Whether a long-lived instance has read a request in a phase that it did not coordinate.
    pub fn reads_in_any_phase(&self) -> bool {
        self.shared.pacing.as_ref().is_some_and(|pacing| pacing.reads_in_any_phase())
    }

    /// Whether a long-lived instance leads, and its rounds do not wait for this peer at present. A
    /// driver may then delay the frames for it.
    pub fn is_spare(&self, peer: Pid) -> bool {
        self.shared.pacing.as_ref().is_some_and(|pacing| pacing.stragglers.is_spare(peer))
    }

    /// By how many rounds a peer is known to be ahead of the long-lived instance.
    pub fn rounds_behind(&self) -> u64 {
        self.long_lived_place().map_or(0, |place| self.instances.get(place).rounds_behind())
    }

    #[inline(never)]
    pub(super) fn confirm_journal(
        &mut self,
        now: u64,
        key: InstanceId,
        round: u64,
        app: &mut dyn App<P>,
    ) -> bool {
        let Some(bytes) =
            self.shared.journal.as_mut().and_then(|journal| journal.confirm(key, round))
        else {
            return false;
        };
        self.shared.incoming.iter_mut().for_each(|incoming| incoming.allow_for(now, bytes));
        if let Some(place) = self.long_lived_place() {
            self.event(now, place, app, |instance, turn| instance.start_clock(turn));
        }
        true
    }

    #[inline]
    pub(super) fn long_lived_place(&self) -> Option<u32> {
        self.shared.pacing.as_ref()?;
        self.place_of(LONG_LIVED).filter(|place| self.instances.get(*place).is_live())
    }

    pub(super) fn is_admitted(&self) -> bool {
        self.admission.as_ref().is_none_or(|admission| admission.is_granted())
    }

    /// Asks the peers that have not confirmed yet.
    pub(super) fn introduce(&mut self) {
        if let Some(admission) = &self.admission {
            admission
                .missing
                .iter()
                .for_each(|q| self.shared.signal(*q, 0, admission.nonce, Signal::Introduce));
        }
    }

    /// Frees the transfers that have stalled.
    #[inline(never)]
    pub(super) fn expire_transfers(&mut self) {
        let by = self.shared.transfer_time(self.now);
        self.shared.incoming.iter_mut().for_each(|incoming| incoming.expire(by));
        self.shared.send_queues.expire_transfers(self.now, by);
    }

    #[inline(never)]
    pub(super) fn extended_frame(
        &mut self,
        now: u64,
        from: Pid,
        sections: Sections<'_>,
        app: &mut dyn App<P>,
    ) {
        self.screened_frame(now, from, sections, app);

        // A frame that is held again gets the present obstacle, so this ends.
        while let Some(position) = self.premature.find(|q| self.obstacle(q)) {
            let held = self.premature.take(position);
            self.screened_frame(now, held.from, held.sections(), app);
        }
    }

    fn screened_frame(
        &mut self,
        now: u64,
        from: Pid,
        sections: Sections<'_>,
        app: &mut dyn App<P>,
    ) {
        let accepted = self.screen(from, sections.clone());
        if self.shared.assumes_synchrony()
            && let Some(obstacle) = self.obstacle(from)
        {
            self.premature.hold(from, sections, obstacle);
        }
        if let Some(sections) = accepted {
            self.accepted_frame(now, from, sections, app);
        }
    }

    /// What keeps the messages of `q` from the rounds.
    fn obstacle(&self, q: Pid) -> Option<Obstacle> {
        if self.guard.as_ref().is_some_and(|guard| !guard.accepts(q)) {
            Some(Obstacle::Guard)
        } else {
            (!self.is_admitted()).then_some(Obstacle::Admission)
        }
    }

    /// Handles a frame that the guard has let pass.
    fn accepted_frame(
        &mut self,
        now: u64,
        from: Pid,
        sections: Sections<'_>,
        app: &mut dyn App<P>,
    ) {
        self.shared.pacing.iter_mut().for_each(|pacing| pacing.heard(from));
        if sections.is_empty() {
            self.handle_hello(now, from);
        }
        let singles = |all: Section<'_>| (0..u64::from(all.count)).map(move |k| all.instance + k);
        for section in sections {
            let signal = if section.kind == SectionKind::Here {
                Signal::decode(section.payload)
            } else {
                None
            };
            if let Some(signal @ (Signal::Introduce | Signal::NeverHeard | Signal::HeardBefore)) =
                signal
            {
                self.admission_signal(from, section.round, signal);
            } else if let Some(Signal::Flow(signal)) = signal {
                self.flow_signal(now, from, signal);
                if matches!(signal, FlowSignal::Delay { length: 1.., .. })
                    && self.shared.pacing.is_some()
                {
                    self.extend_round(now, LONG_LIVED, app);
                    self.shared.pacing.iter_mut().for_each(|pacing| pacing.postpone_retry(now));
                }
            } else if self.is_admitted() {
                if self.gathering.lasts() {
                    self.gather(now, Some(from), app);
                }
                let mut instances = singles(section);
                self.guarded(now, app, |node, app| {
                    let Some(instance) = instances.next() else { return false };
                    let section = &Section { instance, count: 1, ..section };
                    let mut handle =
                        |node: &mut Self| node.extended_section(now, from, section, signal, app);
                    if node.gathering.faulty > 0 {
                        node.ration(from, section, signal, handle);
                    } else {
                        handle(node);
                    }
                    true
                });
            }
        }
        if self.gathering.lasts() {
            self.gather(now, None, app);
        }
        let mut todo = self.long_lived_place();
        self.guarded(now, app, |node, app| {
            let Some(place) = todo.take() else { return false };
            node.event(now, place, app, |instance, turn| instance.review(turn));
            false
        });
    }

    /// A transfer has made progress. However long it has taken so far, the round has a whole
    /// time-out for what follows it.
    fn extend_round(&mut self, now: u64, instance: InstanceId, app: &mut dyn App<P>) {
        let timeout = self.shared.config.timing.round_timeout;
        if let Some(place) = self.place_of(instance).filter(|_| self.shared.resources.is_some()) {
            self.event(now, place, app, |instance, _| instance.extend_round(now, timeout));
        }
    }

    fn admission_signal(&mut self, from: Pid, nonce: u64, signal: Signal<'_>) {
        let Some(admission) = &mut self.admission else { return };
        if signal == Signal::Introduce {
            let has_heard = match &self.guard {
                Some(guard) => guard.may_have_heard(from),
                None => admission.heard[from.index()],
            };
            let answer = if has_heard { Signal::HeardBefore } else { Signal::NeverHeard };
            self.shared.signal(from, 0, nonce, answer);

            // The peer may begin its rounds now. The next interval would be too late for the first.
            if self.shared.assumes_synchrony() && admission.missing.contains(&from) {
                self.shared.signal(from, 0, admission.nonce, Signal::Introduce);
            }
            return;
        }
        if nonce != admission.nonce || !admission.missing.contains(&from) {
            return;
        }
        admission.answer(from, signal == Signal::HeardBefore);
        if admission.is_granted() && self.guard.is_some() {
            self.store_roster();
        } else if admission.is_granted() && self.shared.config.park {
            // A journal begins with a checkpoint. Other logs stay empty until the first instance.
            self.shared.emit(NODE_KEY, Output::Over { bytes: vec![] });
        }
    }

    fn extended_section(
        &mut self,
        now: u64,
        from: Pid,
        section: &Section<'_>,
        signal: Option<Signal<'_>>,
        app: &mut dyn App<P>,
    ) {
        let Section { instance, round, .. } = *section;
        match signal {
            None if section.kind == SectionKind::Here => {
                self.shared.counters.messages_malformed += u64::from(!section.payload.is_empty())
            }
            None => {
                if section.kind == SectionKind::Ask
                    && let Some(pacing) = &mut self.shared.pacing
                {
                    pacing.notices.insert(from, round);
                }
                self.whole_section(now, from, section, app)
            }
            Some(Signal::Body(signal)) => self.body_signal(now, from, section, signal, app),
            Some(Signal::Fragment(fragment)) => self.fragment(now, from, section, fragment, app),
            Some(Signal::More { offset }) => {
                self.shared.links().into_iter().for_each(|links| links.note_transfer(from));
                // The receiver may need long for the message after its last window.
                self.shared
                    .incoming
                    .iter_mut()
                    .filter(|_| offset != u32::MAX)
                    .for_each(|incoming| incoming.allow_for(now, offset as usize + WINDOW));
                let is_sent = self.shared.send_queues.next_window(
                    now,
                    from,
                    instance,
                    round,
                    offset as usize,
                );
                self.shared.counters.lane_full += u64::from(!is_sent);
                self.shared.announce_huge_message(now);
                if offset != u32::MAX {
                    self.extend_round(now, instance, app);
                }
            }
            Some(Signal::Busy { bytes }) => self
                .shared
                .incoming
                .iter_mut()
                .for_each(|incoming| incoming.allow_for(now, bytes as usize)),
            Some(Signal::Receipt { length }) => {
                self.shared.pacing.iter_mut().for_each(|pacing| pacing.handle_receipt(length))
            }
            Some(Signal::Keeper(bytes)) => {
                app.keeper().into_iter().for_each(|keeper| keeper.handle_message(now, from, bytes))
            }
            Some(Signal::Frontier(signal)) => {
                if let Some(place) = self.long_lived_place() {
                    // The sender has taken part, so it must not return without its state.
                    self.note_participant(from);
                    self.event(now, place, app, |instance, turn| {
                        instance.hear_frontier(turn, from, round, signal)
                    });
                }
            }
            Some(Signal::Claim) => {
                self.shared.pacing.iter_mut().for_each(|pacing| pacing.claim(from, round));
                // The peer may wait for a lingering message before it begins its phase.
                self.hurry();
            }
            Some(signal @ (Signal::Probe | Signal::Position)) => {
                if let Some(place) = self.long_lived_place() {
                    self.event(now, place, app, |instance, turn| {
                        instance.positioned(turn, from, round, signal)
                    });
                }
            }
            Some(
                signal @ (Signal::Ping(_)
                | Signal::Pong(_)
                | Signal::Relay { .. }
                | Signal::Relayed { .. }),
            ) => self.link_signal(now, from, signal, app),
            Some(
                Signal::Introduce | Signal::NeverHeard | Signal::HeardBefore | Signal::Flow(_),
            ) => {}
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn note_participant(&mut self, from: Pid) {
        self.admission.iter_mut().for_each(|admission| admission.heard[from.index()] = true);
        self.guard.iter_mut().for_each(|guard| guard.heard_in_round(from));
        self.store_roster();
    }

    /// Passes a whole section to its instance.
    pub(super) fn round_section(
        &mut self,
        now: u64,
        from: Pid,
        section: &Section<'_>,
        app: &mut dyn App<P>,
    ) {
        self.note_participant(from);
        if self.is_intercepted(from, section, app) {
            return;
        }
        if let Some(place) = self.long_lived_place().filter(|_| section.instance == LONG_LIVED) {
            let instance = self.instances.get(place);
            if instance.ignores(&mut self.shared, from, section.round) {
                return;
            }
            instance.observe(&mut self.shared, from, section);
        }
        self.section(now, from, section.instance, section, app);
    }

    fn fragment(
        &mut self,
        now: u64,
        from: Pid,
        section: &Section<'_>,
        fragment: Fragment<'_>,
        app: &mut dyn App<P>,
    ) {
        let Section { instance, round, .. } = *section;
        let is_long_message =
            fragment.kind == SectionKind::Message && fragment.total as usize > WINDOW;
        self.shared
            .incoming
            .iter_mut()
            .for_each(|incoming| incoming.allow_for(now, fragment.total as usize));
        if is_long_message && self.round(instance).is_some_and(|current| round < current) {
            self.shared
                .incoming
                .iter_mut()
                .for_each(|incoming| incoming.discard(from, instance, round));
            self.shared.counters.messages_late += 1;
            return self.shared.signal(from, instance, round, Signal::More { offset: u32::MAX });
        }
        self.receive_fragment(now, from, section, fragment, app);
        if is_long_message && fragment.offset == 0 {
            // The instance catches up, and then waits in the round of the message.
            self.round_section(
                now,
                from,
                &Section { kind: SectionKind::Ask, payload: &[], ..*section },
                app,
            );
        }
    }

    fn receive_fragment(
        &mut self,
        now: u64,
        from: Pid,
        section: &Section<'_>,
        fragment: Fragment<'_>,
        app: &mut dyn App<P>,
    ) {
        let Some(incoming) = &mut self.shared.incoming else { return };
        match incoming.receive(now, from, section.instance, section.round, fragment) {
            Received::Complete(payload) => {
                self.whole_section(
                    now,
                    from,
                    &Section { kind: fragment.kind, payload: &payload, ..*section },
                    app,
                );
            }
            Received::Window(offset) => {
                self.shared.signal(from, section.instance, section.round, Signal::More { offset })
            }
            Received::Partial => {}
            Received::Dropped => self.shared.counters.early_dropped += 1,
        }
    }
}
