//! One instance of an algorithm at one process: its round clock.
//!
//! ```text
//!          ┌────────────────────────────── next round ◄──────────────────────────────┐
//!          ▼                                                                          │
//!   enter: send, hear oneself   ──►  wait for messages of  ──►  leave: update, record ┤
//!   (first parked, if states         this round                                       │
//!    are made durable)                                          decided or halted ────┴──►  retired: answers stragglers
//! ```
//!
//! While it waits, [`Instance::why_leave`] decides: the round's own `ready`, everybody heard, the deadline, or somebody ahead. A round
//! that says `Block` is left in none of these ways; at its deadline, and ever less often afterwards, the missing messages are asked
//! for. Peers answer from the messages of their last [`HISTORY_ROUNDS`] rounds that may block.
//!
//! There may be tens of thousands. What most of them need is in [`Instance`]; what few do, or only large or faulty systems, is in
//! [`Extra`], which is there from its first use. Messages of this phase are decoded once, into the mailbox of their round, and wait
//! there for their round; the memory of mailboxes comes from the pools of the node and goes back after `update`.
//!
//! [`HISTORY_ROUNDS`]: crate::limits::HISTORY_ROUNDS

pub(crate) mod calls;
mod receive;
mod recorded;
mod recovered;
mod retired;

pub(crate) use recovered::{Ended, Remembered};
pub(crate) use retired::{straggles, tell_decision};

use crate::InstanceId;
use crate::clock::{RoundClock, patience};
use crate::early::Early;
use crate::limits::{MAX_MESSAGE, MAX_REQUESTS, ROUNDS_OF_ITS_OWN, ROUNDS_PER_EVENT};
use crate::output::{Alarm, Output};
use crate::planted::{Bug, planted};
use crate::send_queues::TooLarge;
use crate::shared::{Doing, Shared};
use crate::wire::Kind;
use crate::{App, Config};
use calls::{Asked, Asks, Boxes, ContextOf, Encoded, Enter, GiveBack, Leave, Pools};
use heardof_core::process::{Faults, Process, Rounds};
use heardof_core::trace::{End, Record};
use heardof_core::{Context, Datum, Phase, Pid};
use std::collections::VecDeque;

/// What an instance is doing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Status {
    /// It takes part in rounds, or is about to.
    Running,
    /// It has decided, was told the decision, or halted. It answers stragglers, or takes part for them where no decision will do for all
    /// ([`Process::TRANSFERABLE`]).
    Retired,
    /// It cannot go on: see the alarm. It answers nobody, like a crashed process.
    Stopped,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Stage {
    /// The node gathers peers.
    Waiting,
    /// It waits until its state is durable.
    Parked,
    Running,
    Retired,
    Stopped,
}

/// The time and what is shared, for the length of one event.
pub(crate) struct Turn<'a, P: Process> {
    pub(crate) now: u64,
    pub(crate) shared: &'a mut Shared,
    pub(crate) pools: &'a mut Pools<P>,
    pub(crate) app: &'a mut dyn App<P>,
}

/// Why a round is left.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Why {
    Enough,
    Deadline,
    CatchUp,
}

/// What few instances need.
pub(crate) struct Extra<P: Process> {
    early: Early,
    /// For each process one more than the highest round it was seen in; 0: not seen. Empty: nobody asked.
    reached: Vec<u64>,
    /// What was sent in the last rounds that may block.
    pub(crate) history: VecDeque<(u64, Encoded)>,
    requests: VecDeque<P::Request>,
    /// What is told when the round that follows is entered: nobody is told what may yet be forgotten.
    changed: Vec<Output>,
    /// A state that another process had decided in.
    told: Option<P>,
    /// What others say that they have decided, where some may lie.
    claims: Vec<(Pid, Vec<(&'static str, Datum)>)>,
    /// Who was not heard in the round that was left at its deadline before the instance was parked.
    unheard: Vec<Pid>,
    /// The processes known to have retired; empty: none, or nobody wants to know.
    finished: Vec<bool>,
    remind_at: u64,
    remind_every: u64,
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
        }
    }
}

pub(crate) struct Instance<P: Process> {
    id: InstanceId,
    round: u64,
    /// A round that somebody trustworthy has reached.
    lead: u64,
    state: P,
    /// What `init` and `send` saw, `ready` and `update` will: one coin and one request a round.
    ctx: ContextOf<P>,
    boxes: Boxes<P>,
    clock: RoundClock,
    extra: Option<Box<Extra<P>>>,
    /// How many processes may lie: a claim to be ahead needs one witness more.
    faulty: u16,
    /// The round within its phase.
    k: u8,
    stage: Stage,
    /// Its outputs are there and the application knows.
    decided: bool,
    /// It has decided, and takes part only where somebody else goes on: its decision alone is of no use to others.
    rests: bool,
    /// More rounds could be executed than one event may.
    more: bool,
    /// A round of this phase was left without having heard enough.
    strained: bool,
    /// The node counts it among the finished.
    pub(crate) buried: bool,
}

/// What an instance begins with.
pub(crate) struct Birth<P: Process> {
    state: P,
    ctx: ContextOf<P>,
    faulty: u16,
}

/// How many of n processes may lie.
fn witnesses<P: Process>(parameters: &P::Parameters, n: usize) -> u16 {
    match P::faults(parameters) {
        Faults::Benign => 0,
        // More than all is all.
        Faults::Value { at_most } | Faults::Byzantine { at_most } => at_most.min(n) as u16,
    }
}

impl<P: Process> Birth<P> {
    /// What the algorithm makes of parameters and input.
    #[inline]
    pub(crate) fn of(id: InstanceId, shared: &mut Shared, parameters: P::Parameters, input: P::Input) -> Self {
        let Config { me, n, .. } = shared.config;
        let (phase, coin) = (Phase::new(0), shared.coin(id, 0));
        shared.run(Doing::Init, || {
            let coordinator = P::coordinator(phase, n, &parameters);
            let faulty = witnesses::<P>(&parameters, n);
            let mut ctx = Context::new(me, n, 0, phase, coordinator, parameters);
            ctx.enter(0, phase, coordinator, coin);
            Birth { state: P::init(input, &ctx), ctx, faulty }
        })
    }
}

impl<P: Process> Instance<P> {
    /// An instance that has not entered its first round.
    pub(crate) fn new(id: InstanceId, shared: &Shared, Birth { state, ctx, faulty }: Birth<P>) -> Self {
        Instance {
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
            stage: Stage::Waiting,
            decided: false,
            rests: false,
            more: false,
            strained: false,
            buried: false,
        }
    }

    /// The same in the place of one that is over.
    #[inline]
    pub(crate) fn renew(&mut self, id: InstanceId, shared: &Shared, Birth { state, ctx, faulty }: Birth<P>) {
        (self.id, self.round, self.lead) = (id, 0, 0);
        (self.state, self.ctx, self.faulty) = (state, ctx, faulty);
        self.clock = RoundClock::new(shared.pace.timeout());
        (self.k, self.stage) = (0, Stage::Waiting);
        (self.decided, self.rests, self.more, self.strained, self.buried) = (false, false, false, false, false);
    }

    /// Its place is free: nobody looks at it any more.
    pub(crate) fn free(&mut self, shared: &mut Shared, pools: &mut Pools<P>) {
        if self.rests() {
            self.give_back(pools);
            self.extra.take().into_iter().for_each(|extra| extra.early.drop_all(&mut shared.early));
        }
        self.stage = Stage::Stopped;
        if self.extra.is_some() {
            self.extra = None;
        }
    }

    /// Whether it has decided and stays for others.
    #[inline(always)]
    fn rests(&self) -> bool {
        self.rests
    }

    /// Whether it has decided and nobody needs it: no one has gone beyond the first round of this phase. Once somebody has, it takes part until the phase ends, for it may be
    /// the one who leads it.
    #[inline(always)]
    fn sleeps(&self) -> bool {
        self.rests && self.lead <= self.round - u64::from(self.k)
    }

    /// Others are believed to be in this round.
    pub(crate) fn follow(&mut self, round: u64) {
        self.lead = self.lead.max(round);
    }

    pub(crate) fn id(&self) -> InstanceId {
        self.id
    }
    pub(crate) fn status(&self) -> Status {
        match self.stage {
            Stage::Waiting | Stage::Parked | Stage::Running if self.rests() => Status::Retired,
            Stage::Waiting | Stage::Parked | Stage::Running => Status::Running,
            Stage::Retired => Status::Retired,
            Stage::Stopped => Status::Stopped,
        }
    }
    /// Whether its outputs are there, or it is over.
    pub(crate) fn has_decided(&self) -> bool {
        self.decided || self.status() != Status::Running
    }
    pub(crate) fn round(&self) -> u64 {
        self.round
    }
    pub(crate) fn state(&self) -> &P {
        &self.state
    }
    pub(crate) fn timeout(&self) -> u64 {
        self.clock.timeout()
    }

    /// Queues what the application asks for; false if too much waits.
    pub(crate) fn request(&mut self, request: P::Request) -> bool {
        let requests = &mut self.extra.get_or_insert_default().requests;
        let room = requests.len() < MAX_REQUESTS;
        if room {
            requests.push_back(request);
        }
        room
    }

    pub(crate) fn start(&mut self, turn: &mut Turn<'_, P>) {
        // One that has come back is durable already.
        let asked = if self.stage == Stage::Parked { self.resume(turn, false) } else { self.next(turn, false) };
        self.run(turn, asked);
    }

    /// The state with which it enters `round` is durable; false if it does not wait for that.
    pub(crate) fn durable(&mut self, turn: &mut Turn<'_, P>, round: u64) -> bool {
        let waited = self.stage == Stage::Parked && self.round == round;
        if waited {
            let by_deadline = self.extra.as_ref().is_some_and(|extra| !extra.unheard.is_empty());
            if let Some(extra) = &mut self.extra {
                std::mem::swap(&mut extra.unheard, &mut turn.shared.unheard);
                extra.unheard.clear();
            }
            let asked = self.resume(turn, by_deadline);
            self.run(turn, asked);
        }
        waited
    }

    /// When its timer is due, if all it does is to wait in a round: the same as [`due`](Self::due), for most of the time.
    #[inline(always)]
    pub(crate) fn waits(&self, now: u64) -> Option<u64> {
        (self.stage == Stage::Running && !self.more && !self.rests).then(|| self.clock.next(now))
    }

    /// The next time at which something may happen.
    pub(crate) fn due(&self, now: u64) -> u64 {
        match self.stage {
            Stage::Running if self.more => now,
            Stage::Running if self.sleeps() => self.reminds_at(),
            Stage::Running => self.clock.next(now),
            Stage::Retired => self.reminds_at(),
            Stage::Parked if planted(Bug::SyncExpires) => self.clock.next(now),
            Stage::Waiting | Stage::Parked | Stage::Stopped => u64::MAX,
        }
    }

    pub(crate) fn timer(&mut self, turn: &mut Turn<'_, P>) {
        match self.stage {
            Stage::Running => {
                let asked = self.ask(turn);
                self.run(turn, Some(asked));
                if self.rests() {
                    self.remind(turn);
                } else if self.stage == Stage::Running
                    && !self.more
                    && self.clock.asks(&turn.shared.config.timing, turn.now)
                    && !planted(Bug::NeverAsks)
                {
                    self.pull(turn);
                }
            }
            Stage::Retired => self.remind(turn),
            Stage::Parked if planted(Bug::SyncExpires) && self.clock.expired(turn.now) => self.start(turn),
            Stage::Waiting | Stage::Parked | Stage::Stopped => {}
        }
    }

    /// Asks for the messages that this round misses.
    fn pull(&mut self, turn: &mut Turn<'_, P>) {
        P::Rounds::visit_pooled(self.k.into(), &mut self.boxes, turn.pools, calls::Miss(turn.shared));
        for k in 0..turn.shared.unheard.len() {
            turn.shared.counters.pulls_out += 1;
            turn.shared.send(turn.shared.unheard[k], Kind::Pull, self.id, self.round, &[]);
        }
        if self.faulty > 0 {
            // Whoever is missing may have finished, and what it says of the decision takes more than one to be believed.
            for q in turn.shared.others() {
                if !turn.shared.unheard.contains(&q) {
                    turn.shared.send(q, Kind::Ask, self.id, self.round, &[]);
                }
            }
        }
    }

    /// Executes the rounds that may be left, at most [`ROUNDS_PER_EVENT`] of them; `asked` is what the current one says.
    #[inline]
    fn run(&mut self, turn: &mut Turn<'_, P>, mut asked: Option<Asked>) {
        self.more = false;
        for k in 0..ROUNDS_PER_EVENT {
            let Some(says) = asked else { return };
            let Some(why) = self.why_leave(turn, says) else { return };
            if k >= ROUNDS_OF_ITS_OWN && !turn.shared.shares_round() {
                break;
            }
            if why != Why::Enough {
                self.strained = true;
                let counters = &mut turn.shared.counters;
                counters.rounds_by_deadline += u64::from(why == Why::Deadline);
                counters.rounds_by_catching_up += u64::from(why == Why::CatchUp);
            }
            asked = self.leave(turn, why);
        }
        self.more = self.stage == Stage::Running;
    }

    fn ask(&mut self, turn: &mut Turn<'_, P>) -> Asked {
        P::Rounds::visit_pooled(self.k.into(), &mut self.boxes, turn.pools, calls::Ask(&self.state, &self.ctx, turn.shared))
    }

    /// Why the round may be left now.
    #[inline]
    fn why_leave(&mut self, turn: &mut Turn<'_, P>, asked: Asked) -> Option<Why> {
        if self.sleeps() {
            return None;
        }
        if asked == Asked::Go {
            return Some(Why::Enough);
        }
        if asked == Asked::Block && !(planted(Bug::BlockExpires) && self.clock.expired(turn.now)) {
            return None;
        }
        if let Asked::Sync(k) = asked
            && self.here(turn) < k as usize
        {
            return None;
        }
        if self.clock.expired(turn.now) && !planted(Bug::DeadlineIgnored) {
            return Some(Why::Deadline);
        }
        // Two rounds ahead is too late for grace.
        let follows = self.lead > self.round + 1 || self.lead > self.round && self.clock.may_follow(turn.now);
        follows.then_some(Why::CatchUp)
    }

    /// The round ends; what the next one says, if it was entered. Not inlined: most events take one step, and in a loop the compiler
    /// would prepare for many.
    #[inline(never)]
    fn leave(&mut self, turn: &mut Turn<'_, P>, why: Why) -> Option<Asked> {
        let leave = Leave { state: &mut self.state, ctx: &self.ctx, shared: turn.shared, why };
        if !P::Rounds::visit_pooled(self.k.into(), &mut self.boxes, turn.pools, leave) {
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
        self.round += 1;
        // There are at most eight rounds in a phase.
        self.k = if usize::from(self.k) == P::Rounds::len() - 1 { 0 } else { self.k.wrapping_add(1) };
        self.next(turn, why == Why::Deadline)
    }

    /// Between two rounds: the state is made durable before anything is sent that depends on it.
    #[inline(always)]
    fn next(&mut self, turn: &mut Turn<'_, P>, by_deadline: bool) -> Option<Asked> {
        if !turn.shared.config.park {
            if turn.shared.config.votes != 0 && self.votes(turn.shared.config.votes) {
                self.stage = Stage::Parked;
                turn.app.keep(self.id, self.round, &self.state);
                return None;
            }
            return self.resume(turn, by_deadline);
        }
        self.stage = Stage::Parked;
        if by_deadline {
            self.extra.get_or_insert_default().unheard.clone_from(&turn.shared.unheard);
        }
        self.look_around(turn);
        turn.shared.tell(self.id, Output::Persist { round: self.round, bytes: self.remember() });
        if planted(Bug::SyncExpires) {
            self.clock.enter(&turn.shared.config.timing, turn.now, false, 1);
        }
        if planted(Bug::SentBeforeSync) { self.resume(turn, by_deadline) } else { None }
    }

    /// Whether the round that has ended, or the phase that begins, is one that the application keeps.
    fn votes(&self, rounds: u8) -> bool {
        let last = if self.k == 0 { P::Rounds::len() - 1 } else { usize::from(self.k) - 1 };
        // Whoever has decided speaks no more.
        self.round > 0 && !self.state.settled() && (self.k == 0 || rounds >> last & 1 == 1)
    }

    #[inline(always)]
    fn resume(&mut self, turn: &mut Turn<'_, P>, by_deadline: bool) -> Option<Asked> {
        self.stage = Stage::Running;
        if turn.shared.config.park
            && let Some(extra) = &mut self.extra
        {
            extra.changed.drain(..).for_each(|changed| turn.shared.tell(self.id, changed));
        }
        if !self.decided && self.state.settled() {
            self.decided = true;
            turn.shared.counters.decided += 1;
            turn.app.decided(self.id, &self.state, None);
        }
        // Not in the middle of a phase: the others may yet need what this process says in it.
        if self.decided && self.k == 0 && self.round > 0 && turn.shared.config.retire_when_decided {
            // Nobody believes one process alone where some may lie; so those who have not decided need its messages.
            if !turn.shared.passes_on::<P>() || self.faulty > 0 {
                self.rest(turn);
                return self.enter(turn, by_deadline);
            }
            let end = End::Retired(self.round as usize);
            // At the end of a phase mailboxes are empty: what is early for the next phase waits elsewhere. A parked instance has let
            // some in since; with `votes` none is parked that has decided.
            if turn.shared.config.park {
                self.retire(turn, end)
            } else {
                self.retire_empty(turn, end)
            }
            return None;
        }
        self.enter(turn, by_deadline)
    }

    #[inline(always)]
    fn enter(&mut self, turn: &mut Turn<'_, P>, by_deadline: bool) -> Option<Asked> {
        // Persist before send, seen from here: a parked instance has no business with the network.
        assert!(self.stage == Stage::Running, "an instance enters a round when its state is durable");
        if turn.shared.run(Doing::Halted, || self.state.halted()) {
            if turn.shared.config.tell {
                turn.shared.tell(self.id, Output::Halted { round: self.round });
            }
            if !self.decided {
                turn.app.halted(self.id);
            }
            self.retire(turn, End::Halted(self.round as usize));
            return None;
        }
        if !turn.shared.config.park {
            self.look_around(turn);
        }
        // Who goes on for ever has all the time there is.
        let patience = if turn.shared.config.retire_when_decided { patience(self.round) } else { 1 };
        self.clock.enter(&turn.shared.config.timing, turn.now, by_deadline, patience);
        if self.extra.is_some() && self.k == 0 {
            self.take_early(turn);
        }
        let asks = match by_deadline {
            // Rounds in which one waits for nobody are soon over, and may say nothing: without this, two processes could begin each phase a
            // time-out apart for ever.
            _ if self.k == 0 && std::mem::take(&mut self.strained) => Asks::Everybody,
            true => Asks::Unheard,
            false => Asks::Nobody,
        };
        let Instance { id, round, state, ctx, extra, .. } = self;
        let enter = Enter { id: *id, round: *round, state, ctx, extra, shared: turn.shared, asks };
        let asked = P::Rounds::visit_pooled(self.k.into(), &mut self.boxes, turn.pools, enter);
        if turn.shared.config.tell {
            turn.shared.tell(self.id, Output::Entered { round: self.round });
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
                self.stop(turn, Alarm::MessageTooLarge { round: self.round, bytes, limit: MAX_MESSAGE });
                None
            }
        }
    }

    /// What the process sees in a round after the first.
    #[inline(always)]
    fn look_around(&mut self, turn: &mut Turn<'_, P>) {
        if self.round == 0 {
            return;
        }
        let (mut phase, mut coordinator) = (self.ctx.phase(), self.ctx.coordinator());
        if self.k == 0 {
            phase = Phase::new(self.round as usize / P::Rounds::len());
            let of_phase = if planted(Bug::CoordinatorStays) { Phase::new(0) } else { phase };
            coordinator = turn.shared.run(Doing::Coordinator, || P::coordinator(of_phase, self.ctx.n(), self.ctx.parameters()));
        }
        let coin = turn.shared.coin(self.id, self.round);
        self.ctx.enter(self.round as usize, phase, coordinator, coin);
        if let Some(extra) = &mut self.extra {
            self.ctx.ask(extra.requests.pop_front());
        }
    }

    /// Mailboxes of rounds to come have content if the instance ends in the middle of a phase.
    #[cold]
    #[inline(never)]
    fn give_back(&mut self, pools: &mut Pools<P>) {
        (0..P::Rounds::len()).for_each(|k| P::Rounds::visit_pooled(k, &mut self.boxes, pools, GiveBack));
    }

    /// A function of the algorithm panicked.
    pub(crate) fn panicked(&mut self, turn: &mut Turn<'_, P>, function: &'static str, what: String) {
        turn.shared.counters.panics += 1;
        self.stop(turn, Alarm::Panic { round: self.round, function, what });
    }

    #[cold]
    #[inline(never)]
    fn stop(&mut self, turn: &mut Turn<'_, P>, alarm: Alarm) {
        self.abandon(turn);
        turn.shared.counters.stopped += 1;
        turn.shared.tell(self.id, Output::Alarm(alarm));
    }

    /// It takes no further part, and says nothing more.
    #[cold]
    #[inline(never)]
    pub(crate) fn abandon(&mut self, turn: &mut Turn<'_, P>) {
        self.stage = Stage::Stopped;
        self.give_back(turn.pools);
        if let Some(extra) = self.extra.take() {
            extra.early.drop_all(&mut turn.shared.early);
        }
        if turn.shared.config.record {
            turn.shared.tell(self.id, Output::Record(Record::End(End::Stopped(self.round as usize))));
        }
    }
}
