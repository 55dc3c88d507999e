//! One instance of an algorithm at one process: its data, and the events that the node passes to
//! it.
//!
//! | module | has |
//! |---|---|
//! | [`life`] | the states of an instance |
//! | [`receive`] | what it does with a message |
//! | [`rounds`] | when it leaves a round, and how it enters the next |
//! | [`calls`] | the calls of the algorithm's `send`, `ready` and `update` |
//! | [`byzantine`], [`retry`] | what it does if processes may lie, and if a forged value makes `update` panic |
//! | [`finish`] | how it retires, and how it adopts the decision of another process |
//! | [`recorded`], [`recovered`] | what it writes for a replay, and for a restart |
//! | [`rotation`] | in which phase it begins |
//! | [`phase_time`] | how long it waits if the coordinator is down or late |
//! | [`screened`] | how it keeps out the proposals that the application rejects |
//! | [`signed`] | what only an instance with signatures does |
//! | [`paced`], [`journalled`], [`lag`] | what only a long-lived instance does |
//!
//! A node may have tens of thousands of instances. [`Instance`] has the data that most of them
//! need; [`Extra`] is allocated on first use. A message of the current phase is decoded once, into
//! the mailbox of its round. Mailboxes borrow their memory from the pools of the node, and return
//! it after `update`.

mod byzantine;
pub(crate) mod calls;
mod finish;
mod journalled;
mod lag;
mod life;
mod paced;
mod phase_time;
mod receive;
mod recorded;
mod recovered;
mod retry;
mod rotation;
mod rounds;
mod screened;
mod served;
mod signed;

pub(crate) use journalled::INCONSISTENT;
pub use life::Status;
pub(crate) use recovered::{Ended, Remembered};
pub(crate) use rotation::allows_rotation;

use crate::InstanceId;
use crate::clock::RoundClock;
use crate::detector::review_interval;
use crate::early::Early;
use crate::evidence::Evidence;
use crate::injected_bug::{Bug, injected};
use crate::limits::MAX_REQUESTS;
use crate::output::{Alarm, Output};
use crate::pacemaker::Pacemaker;
use crate::shared::{Doing, Shared};
use crate::wire::SectionKind;
use crate::{App, Config};
use calls::{Boxes, ContextOf, Encoded, GiveBack, Pools};
use heardof_core::process::{Faults, Process, Rounds};
use heardof_core::trace::{End, Record};
use heardof_core::{Context, Datum, Phase, Pid, Set};
use life::{Awaits, Life};
use std::collections::VecDeque;

/// The current time and the node's shared data, borrowed for one event.
pub(crate) struct Turn<'a, P: Process> {
    pub(crate) now: u64,
    pub(crate) shared: &'a mut Shared,
    pub(crate) pools: &'a mut Pools<P>,
    pub(crate) app: &'a mut dyn App<P>,
}

/// Rarely used data of an instance.
pub(crate) struct Extra<P: Process> {
    early: Early,
    /// For each process, one more than the highest round it was seen in; 0: not seen. Empty until
    /// this is needed.
    reached: Vec<u64>,
    /// The messages sent in the most recent rounds that may block.
    pub(crate) history: VecDeque<(u64, Encoded)>,
    requests: VecDeque<P::Request>,
    /// Output changes held back until the next round is entered, so that nothing is reported before
    /// it is durable.
    changed: Vec<Output>,
    /// The state of another process whose decision this instance has adopted.
    told: Option<P>,
    /// The decisions that other processes claim, if some may lie.
    claims: Vec<(Pid, Vec<(&'static str, Datum)>)>,
    /// The processes not heard in the last round before the instance was parked, if that round
    /// ended at its deadline.
    unheard: Vec<Pid>,
    /// The processes known to have finished. Empty if there are none, or if `Config::farewell` is
    /// off.
    finished: Vec<bool>,
    remind_at: u64,
    remind_every: u64,
    offered: paced::Requests<P>,
    /// When the rest of a long-lived instance ends.
    wake_at: u64,
    /// The next round after which the recording of a long-lived instance digests the state.
    digest_at: u64,
    pub(crate) evidence: Option<Box<Evidence>>,
    /// Ends the rounds if processes may lie.
    pacemaker: Pacemaker,
    /// The highest round in which a single process needs the help of this one.
    called_to: u64,
    /// If processes may lie: those that claim to run no more rounds. No deadline waits for them.
    departed: Set<Pid>,
    /// If a long-lived instance distrusts its messages: a copy of its state before this round.
    shadow: Option<Box<(u64, P)>>,
}

impl<P: Process> Default for Extra<P> {
    fn default() -> Self {
        Extra {
            early: Early::default(),
            reached: vec![],
            history: VecDeque::new(),
            requests: VecDeque::new(),
            changed: vec![],
            told: None,
            claims: vec![],
            unheard: vec![],
            finished: vec![],
            remind_at: u64::MAX,
            remind_every: 0,
            offered: paced::Requests::default(),
            wake_at: u64::MAX,
            digest_at: 0,
            evidence: None,
            pacemaker: Pacemaker::default(),
            called_to: 0,
            departed: Set::new(),
            shadow: None,
        }
    }
}

pub(crate) struct Instance<P: Process> {
    id: InstanceId,
    round: u64,
    /// A round that at least one honest process has reached.
    lead: u64,
    state: P,
    /// `init`, `send`, `ready` and `update` see the same context in a round: one coin and one
    /// request.
    ctx: ContextOf<P>,
    boxes: Boxes<P>,
    clock: RoundClock,
    extra: Option<Box<Extra<P>>>,
    /// How many processes may lie. The instance catches up only if more than this many claim to be
    /// ahead.
    faulty: u16,
    /// The round within its phase.
    k: u8,
    life: Life,
}

/// What an instance begins with.
pub(crate) struct Initial<P: Process> {
    state: P,
    ctx: ContextOf<P>,
    faulty: u16,
}

/// How many of n processes may lie.
fn witnesses<P: Process>(parameters: &P::Parameters, n: usize) -> u16 {
    match P::faults(parameters) {
        Faults::Benign => 0,
        // At most all n processes can lie.
        Faults::Value { at_most } | Faults::Byzantine { at_most } => at_most.min(n) as u16,
    }
}

impl<P: Process> Initial<P> {
    /// Calls the algorithm's `coordinator`, `faults` and `init`.
    #[inline]
    pub(crate) fn of(
        id: InstanceId,
        shared: &mut Shared,
        parameters: P::Parameters,
        input: P::Input,
    ) -> Self {
        let Config { me, n, .. } = shared.config;
        let (phase, coin) = (Phase::new(0), shared.coin(id, 0));
        shared.run(Doing::Init, || {
            let coordinator = P::coordinator(phase, n, &parameters);
            let faulty = witnesses::<P>(&parameters, n);
            let faults = P::faults(&parameters);
            let mut ctx =
                Context::new(me, n, 0, phase, coordinator, parameters).with_faults(faults);
            ctx.enter(0, phase, coordinator, coin);
            Initial { state: P::init(input, &ctx), ctx, faulty }
        })
    }
}

impl<P: Process> Instance<P> {
    /// An instance that has not entered its first round.
    pub(crate) fn new(
        id: InstanceId,
        shared: &Shared,
        Initial { state, ctx, faulty }: Initial<P>,
    ) -> Self {
        let mut instance = Instance {
            id,
            round: 0,
            lead: 0,
            state,
            ctx,
            boxes: Default::default(),
            clock: RoundClock::new(shared.pace.timeout()),
            extra: None,
            faulty,
            k: 0,
            life: Life::Running(Awaits::Peers),
        };
        if instance.has_liars() {
            instance.prepare_signatures(shared);
        }
        instance
    }

    /// Like `new`, but reuses the memory of a finished instance.
    #[inline]
    pub(crate) fn renew(
        &mut self,
        id: InstanceId,
        shared: &Shared,
        Initial { state, ctx, faulty }: Initial<P>,
    ) {
        (self.id, self.round, self.lead) = (id, 0, 0);
        (self.state, self.ctx, self.faulty) = (state, ctx, faulty);
        self.clock = RoundClock::new(shared.pace.timeout());
        (self.k, self.life) = (0, Life::Running(Awaits::Peers));
        if self.has_liars() {
            self.prepare_signatures(shared);
        }
    }

    /// Releases the instance's buffers when its place is freed.
    pub(crate) fn free(&mut self, shared: &mut Shared, pools: &mut Pools<P>) {
        if let Life::Helping(_) = self.life {
            // Its record may lack adopted outputs, and after a restart no peer may remember them.
            if self.distrusts() && shared.config.park {
                self.persist_end(shared, self.state());
            }
            self.give_back(pools);
            self.extra.take().into_iter().for_each(|extra| extra.early.drop_all(&mut shared.early));
        }
        self.life = Life::Stopped;
        if self.extra.is_some() {
            self.extra = None;
        }
    }

    /// Whether it is helping, and no process is known to be beyond the first round of this phase.
    /// Once one is, the instance takes part until the phase ends, because it may be the
    /// coordinator.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn has_none_to_help(&self) -> bool {
        let called_to =
            || self.extra.as_ref().filter(|_| self.has_liars()).map_or(0, |extra| extra.called_to);
        matches!(self.life, Life::Helping(_))
            && self.lead.max(called_to()) <= self.round - u64::from(self.k)
    }

    /// Assumes that other processes have reached `round`, so that the instance catches up.
    pub(crate) fn follow(&mut self, round: u64) {
        self.lead = self.lead.max(round);
    }

    pub(crate) fn id(&self) -> InstanceId {
        self.id
    }
    pub(crate) fn status(&self) -> Status {
        self.life.status()
    }
    pub(crate) fn is_live(&self) -> bool {
        self.status() == Status::Running
    }
    pub(crate) fn is_undecided(&self) -> bool {
        matches!(self.life, Life::Running(_))
    }
    pub(crate) fn round(&self) -> u64 {
        self.round
    }
    /// Its state. If it helps after adopting a decision, the state that has those outputs.
    pub(crate) fn state(&self) -> &P {
        let is_helping = matches!(self.life, Life::Helping(_));
        self.extra
            .as_ref()
            .filter(|_| is_helping)
            .and_then(|extra| extra.told.as_ref())
            .unwrap_or(&self.state)
    }
    pub(crate) fn timeout(&self) -> u64 {
        self.clock.timeout()
    }

    /// Its current round waits at least `timeout` from now on.
    pub(crate) fn extend_round(&mut self, now: u64, timeout: u64) {
        self.clock.postpone(now, timeout);
    }

    /// From now on its rounds wait no longer than `timeout`, unless messages come late again.
    pub(crate) fn shorten_round(&mut self, now: u64, timeout: u64) {
        self.clock.lower_to(timeout);
        self.clock.advance_deadline(now.saturating_add(timeout));
    }

    /// Queues a request of the application. Returns false if the queue is full.
    pub(crate) fn request(&mut self, request: P::Request) -> bool {
        let requests = &mut self.extra.get_or_insert_default().requests;
        let room = requests.len() < MAX_REQUESTS;
        if room {
            requests.push_back(request);
        }
        room
    }

    /// Enters the first round, once the node has found its peers.
    pub(crate) fn start(&mut self, turn: &mut Turn<'_, P>) {
        let asked = match self.life.awaits() {
            Some(Awaits::Peers) if self.has_pacemaker() && turn.shared.assumes_synchrony() => {
                return self.await_quorum(turn);
            }
            Some(Awaits::Peers | Awaits::Disk) if turn.shared.pacing.is_some() => {
                self.resume_paced(turn, false)
            }
            Some(Awaits::Peers) => {
                if turn.shared.coordinators.rotates {
                    self.rotate(turn);
                }
                self.next(turn, false)
            }
            // A recovered instance has read its state from the disk.
            Some(Awaits::Disk) => self.resume::<false>(turn, false),
            Some(Awaits::Messages | Awaits::Turn | Awaits::Work | Awaits::Quorum) | None => return,
        };
        self.run(turn, asked);
    }

    /// Enters `round`, whose state is now durable. Returns false if the instance was not waiting
    /// for that.
    pub(crate) fn durable(&mut self, turn: &mut Turn<'_, P>, round: u64) -> bool {
        let waited = self.life.awaits() == Some(Awaits::Disk) && self.round == round;
        if waited {
            let by_deadline = self.extra.as_ref().is_some_and(|extra| !extra.unheard.is_empty());
            if let Some(extra) = &mut self.extra {
                std::mem::swap(&mut extra.unheard, &mut turn.shared.unheard);
                extra.unheard.clear();
            }
            let asked = self.resume::<false>(turn, by_deadline);
            self.run(turn, asked);
        }
        waited
    }

    /// The common case of [`due`](Self::due): a live instance waits for messages.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn waits(&self, now: u64) -> Option<u64> {
        matches!(self.life, Life::Running(Awaits::Messages) | Life::Decided(Awaits::Messages))
            .then(|| self.round_due(now))
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn round_due(&self, now: u64) -> u64 {
        if self.has_pacemaker() { self.pacemaker_due(now) } else { self.clock.next(now) }
    }

    /// When its timer is due.
    pub(crate) fn due(&self, now: u64) -> u64 {
        match self.life.awaits() {
            Some(Awaits::Turn) => now,
            Some(Awaits::Messages) if self.has_none_to_help() => self.reminds_at(),
            Some(Awaits::Messages | Awaits::Quorum) => self.round_due(now),
            Some(Awaits::Disk) if injected(Bug::SyncExpires) => self.clock.next(now),
            Some(Awaits::Peers | Awaits::Disk) => u64::MAX,
            Some(Awaits::Work) => self.extra.as_ref().map_or(u64::MAX, |extra| extra.wake_at),
            None => self.reminds_at(),
        }
    }

    pub(crate) fn timer(&mut self, turn: &mut Turn<'_, P>) {
        match self.life.awaits() {
            Some(Awaits::Messages | Awaits::Turn) => {
                if self.is_benign() && self.clock.expired(turn.now) {
                    self.renew_evidence(turn);
                }

                let asked = self.ask(turn);
                self.run(turn, Some(asked));
                if let Life::Helping(_) = self.life {
                    self.remind(turn);
                }
                if self.life.awaits() != Some(Awaits::Messages) || self.has_none_to_help() {
                    return;
                }
                if self.has_pacemaker() {
                    self.announce(turn);
                    return;
                }

                let allowance = turn.shared.allowance(turn.now, self.clock.timeout());
                let interval = review_interval(turn.shared.config.timing.round_timeout);
                self.clock.allow(allowance, turn.now, interval);
                if self.clock.asks(&turn.shared.config.timing, turn.now) && self.may_pull() {
                    self.pull(turn);
                }
            }
            Some(Awaits::Quorum) => self.announce(turn),
            Some(Awaits::Disk) if injected(Bug::SyncExpires) && self.clock.expired(turn.now) => {
                self.start(turn)
            }
            Some(Awaits::Peers | Awaits::Disk) => {}
            Some(Awaits::Work) => self.wake(turn),
            None => self.remind(turn),
        }
    }

    fn may_pull(&self) -> bool {
        !(injected(Bug::NeverAsks)
            || injected(Bug::HelperNeverPulls) && matches!(self.life, Life::Helping(_)))
    }

    /// Requests the missing messages of this round.
    fn pull(&mut self, turn: &mut Turn<'_, P>) {
        P::Rounds::visit_pooled(
            self.k.into(),
            &mut self.boxes,
            turn.pools,
            calls::Miss(turn.shared),
        );
        for k in 0..turn.shared.unheard.len() {
            turn.shared.counters.pulls_out += 1;
            turn.shared.send(turn.shared.unheard[k], SectionKind::Pull, self.id, self.round, &[]);
        }
        if self.distrusts() {
            // The missing processes may have finished. One process's word for the decision is not
            // enough, so ask the others too.
            for q in turn.shared.others() {
                if !turn.shared.unheard.contains(&q) {
                    turn.shared.send(q, SectionKind::Ask, self.id, self.round, &[]);
                }
            }
        }
    }

    /// Returns all mailboxes to the pools. Those of later rounds may hold messages if the instance
    /// finishes in the middle of a phase.
    #[cold]
    #[inline(never)]
    fn give_back(&mut self, pools: &mut Pools<P>) {
        (0..P::Rounds::len())
            .for_each(|k| P::Rounds::visit_pooled(k, &mut self.boxes, pools, GiveBack));
    }

    /// A function of the algorithm panicked.
    pub(crate) fn panicked(
        &mut self,
        turn: &mut Turn<'_, P>,
        function: &'static str,
        what: String,
    ) {
        turn.shared.counters.panics += 1;
        self.stop(turn, Alarm::Panic { round: self.round, function, what });
    }

    #[cold]
    #[inline(never)]
    fn stop(&mut self, turn: &mut Turn<'_, P>, alarm: Alarm) {
        self.abandon(turn);
        turn.shared.counters.stopped += 1;
        turn.shared.emit(self.id, Output::Alarm(alarm));
    }

    /// Stops the instance: it runs no more rounds and sends nothing.
    #[cold]
    #[inline(never)]
    pub(crate) fn abandon(&mut self, turn: &mut Turn<'_, P>) {
        self.life = Life::Stopped;
        self.give_back(turn.pools);
        if let Some(extra) = self.extra.take() {
            extra.early.drop_all(&mut turn.shared.early);
        }
        if turn.shared.config.record {
            turn.shared
                .emit(self.id, Output::Record(Record::End(End::Stopped(self.round as usize))));
        }
    }
}
