//! Calls into the algorithm, as visitors that know the message type of the round.

use super::Extra;
use crate::InstanceId;
use crate::bodies::{KeptMessage, Role};
use crate::injected_bug::{Bug, credited, injected};
use crate::limits::HISTORY_ROUNDS;
use crate::send_queues::TooLarge;
use crate::shared::{Doing, Shared};
use crate::wire::{Section, SectionKind};
use heardof_core::process::{PooledVisitor, Process, Progress, Round, Rounds, State};
use heardof_core::trace::Received;
use heardof_core::value::{Value, decode_all, digest_bytes, encoded};
use heardof_core::{Context, Datum, Mailbox, Map, Outbox, Pid, Pool};
use std::cell::{Cell, RefCell};
use std::sync::Arc;

/// The context of a process of `P`.
pub(crate) type ContextOf<P> = Context<<P as State>::Parameters, <P as State>::Request>;
/// The mailboxes of a phase of `P`.
pub(crate) type Boxes<P> = <<P as Process>::Rounds as Rounds<P>>::Boxes;
/// Their spare memory.
pub(crate) type Pools<P> = <<P as Process>::Rounds as Rounds<P>>::Pools;
/// An outbox with encoded messages.
pub(crate) type Encoded = Outbox<KeptMessage>;

/// The message of a panic.
pub(crate) fn message(payload: &(dyn std::any::Any + Send)) -> String {
    let text = payload
        .downcast_ref::<String>()
        .cloned()
        .or_else(|| payload.downcast_ref::<&str>().map(|s| s.to_string()));
    text.unwrap_or_else(|| "no message".to_string())
}

/// The result of `ready`, combined with whether all processes were heard.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Asked {
    /// Leave now: `ready` returned `GoAhead`, or it waits for the deadline and all processes were
    /// heard.
    Go,
    /// Leave at the deadline or to catch up.
    Wait,
    /// Like `Wait`, but only once this many processes are known to have reached the round.
    Sync(u32),
    /// Do not leave.
    Block,
}

impl Asked {
    #[inline]
    fn of<P: Process, R: Round<P>>(
        state: &P,
        mailbox: &Mailbox<R::Message>,
        ctx: &ContextOf<P>,
        shared: &mut Shared,
    ) -> Asked {
        match shared.run(Doing::Ready, || R::ready(state, mailbox, ctx)) {
            Progress::GoAhead => Asked::Go,
            Progress::Block if !injected(Bug::BlockIgnored) => Asked::Block,
            Progress::Deadline | Progress::Sync(_) if mailbox.len() == ctx.n() => Asked::Go,
            Progress::Deadline | Progress::Block => Asked::Wait,
            // Saturating changes nothing: no cluster has that many processes.
            Progress::Sync(k) => Asked::Sync(u32::try_from(k).unwrap_or(u32::MAX)),
        }
    }
}

/// Enters a round: calls `send`, delivers the process's message to itself, and calls `ready`.
pub(crate) struct Enter<'a, P: Process> {
    pub(crate) id: InstanceId,
    pub(crate) round: u64,
    pub(crate) state: &'a P,
    pub(crate) ctx: &'a ContextOf<P>,
    pub(crate) extra: &'a mut Option<Box<Extra<P>>>,
    pub(crate) shared: &'a mut Shared,
    /// The processes to ask for the decision if this round sends them no message.
    pub(crate) asks: Asks,
    /// Whether processes may lie. Otherwise nothing is signed.
    pub(crate) has_liars: bool,
}

/// The processes to ask for the decision on entering a round. They also learn the sender's round,
/// and catch up.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Asks {
    /// None: the normal case.
    Nobody,
    /// The processes not heard in the previous round, which ended at its deadline. A long-lived
    /// instance also puts others into that list.
    Unheard,
    /// All: a round of the previous phase ended before enough processes were heard, a coordinator
    /// begins an instance, or a long-lived one announces its silence.
    Everybody,
    /// None, and the messages of the round are lost on purpose, because it is skipped or executed
    /// again.
    Muted,
}

impl<P: Process> Enter<'_, P> {
    /// Sends to another process or to this one. A message to an id outside the cluster is dropped.
    #[inline]
    fn direct<M: Value>(
        &mut self,
        to: Pid,
        message: M,
        mailbox: &mut Mailbox<M>,
        pool: &mut Pool<M>,
    ) -> Result<(), TooLarge> {
        if to == self.ctx.id() {
            self.hear_oneself(message, mailbox, pool);
            return Ok(());
        }
        self.send_to(to, &message)
    }

    #[inline]
    fn send_to<M: Value>(&mut self, to: Pid, message: &M) -> Result<(), TooLarge> {
        if to.index() < self.ctx.n() {
            let Shared { send_queues, doing, counters, .. } = &mut *self.shared;
            *doing = Doing::Send;
            let sent = send_queues
                .send(to, SectionKind::Message, self.id, self.round, |out| message.encode(out))?;
            *doing = Doing::Node;
            counters.lane_full += u64::from(!sent);
        }
        Ok(())
    }

    #[inline(never)]
    fn each<M: Value>(
        &mut self,
        messages: &Map<Pid, M>,
        mailbox: &mut Mailbox<M>,
        pool: &mut Pool<M>,
    ) -> Result<(), TooLarge> {
        for (to, message) in messages.iter() {
            if *to == self.ctx.id() {
                self.hear_oneself(message.clone(), mailbox, pool);
            } else if !self.shared.is_congested(*to) {
                self.send_to(*to, message)?;
            }
        }
        Ok(())
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn hear_oneself<M>(&mut self, message: M, mailbox: &mut Mailbox<M>, pool: &mut Pool<M>) {
        pool.lend(mailbox);
        mailbox.deliver(self.ctx.id(), message);
    }

    /// Sends the messages of an instance with signatures or [bodies](crate::bodies), each with its
    /// evidence. They are kept if the round may block.
    #[cold]
    #[inline(never)]
    fn send_signed<M: Value>(
        &mut self,
        outbox: &Outbox<M>,
        keeps: bool,
        mailbox: &mut Mailbox<M>,
        pool: &mut Pool<M>,
    ) -> Result<(), TooLarge> {
        let Extra { evidence, history, .. } = &mut **self.extra.get_or_insert_default();
        let (evidence, round) = (RefCell::new(evidence), self.round);
        let sealed: Outbox<Arc<[u8]>> = self.shared.run(Doing::Send, || {
            outbox.map(|message| {
                let mut bytes = encoded(message);
                if let Some(evidence) = evidence.borrow_mut().as_mut() {
                    evidence.attach(round, &message.to_datum(), &mut bytes);
                }
                bytes.into()
            })
        });
        if keeps {
            let keep = |payload: &Arc<[u8]>| match &self.shared.values.bodies {
                Some(bodies) => bodies.keep(round, payload),
                None => KeptMessage::Whole(payload.clone()),
            };
            history.push_back((round, sealed.map(keep)));
            history.drain(..history.len().saturating_sub(HISTORY_ROUNDS));
        }
        outbox
            .message_to(self.ctx.id())
            .into_iter()
            .for_each(|message| self.hear_oneself(message.clone(), mailbox, pool));
        match self.asks {
            Asks::Muted => return Ok(()),
            Asks::Nobody => {}
            _ => self.ask(outbox),
        }
        let role = if self.ctx.is_coordinator() { Role::Leads } else { Role::Follows };
        for (to, payload) in
            self.shared.others().filter_map(|to| Some((to, sealed.message_to(to)?)))
        {
            let kind = SectionKind::Message;
            let section = Section { kind, instance: self.id, count: 1, round, payload };
            let sent = self.shared.send_packed(to, &section, role)?;
            self.shared.counters.lane_full += u64::from(!sent);
        }
        Ok(())
    }

    /// Notes how many peers get a message, and asks those that get none.
    #[inline(never)]
    fn ask<M: Clone>(&mut self, outbox: &Outbox<M>) {
        let (me, n) = (self.ctx.id(), self.ctx.n());
        let is_peer = |q: &Pid| *q != me && q.index() < n;
        let receivers = match outbox {
            Outbox::Silent => 0,
            Outbox::Broadcast(_) => n - 1,
            Outbox::To(q, _) => usize::from(is_peer(q)),
            Outbox::Each(messages) => messages.iter().filter(|(q, _)| is_peer(q)).count(),
        };
        if self.shared.pacing.is_some() {
            self.shared.note_receivers(receivers);
        }

        if self.asks == Asks::Everybody || !self.shared.unheard.is_empty() {
            let gets_message = |q| outbox.message_to(q).is_some();
            ask_others(self.shared, self.asks, (self.id, self.round), &gets_message);
        }
    }
}

/// A message of a later round also acts as a request. A process that gets none is asked explicitly,
/// because it may have retired.
fn ask_others(
    shared: &mut Shared,
    asks: Asks,
    (id, round): (InstanceId, u64),
    gets_message: &dyn Fn(Pid) -> bool,
) {
    let mut unheard = std::mem::take(&mut shared.unheard);
    if asks == Asks::Everybody {
        unheard.clear();
        unheard.extend(shared.others());
    }

    for q in unheard.iter().filter(|q| !gets_message(**q)) {
        shared.send(*q, SectionKind::Ask, id, round, &[]);
    }
    shared.unheard = unheard;
}

impl<P: Process> PooledVisitor<P> for Enter<'_, P> {
    type Output = Result<Asked, TooLarge>;

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn visit<R: Round<P>>(
        mut self,
        mailbox: &mut Mailbox<R::Message>,
        pool: &mut Pool<R::Message>,
    ) -> Self::Output {
        let outbox = self.shared.run(Doing::Send, || R::send(self.state, self.ctx));
        if self.has_liars
            && (self.shared.values.bodies.is_some()
                || self.extra.as_ref().is_some_and(|extra| extra.evidence.is_some()))
        {
            self.send_signed(&outbox, R::may_block(), mailbox, pool)?;
            return Ok(Asked::of::<P, R>(self.state, mailbox, self.ctx, self.shared));
        }
        if R::may_block() {
            let history = &mut self.extra.get_or_insert_default().history;
            let memory = Cell::new(std::mem::take(&mut self.shared.scratch));
            let kept = |message: &R::Message| {
                let mut bytes = memory.take();
                bytes.clear();
                message.encode(&mut bytes);
                let kept = KeptMessage::Whole(Arc::from(&*bytes));
                memory.set(bytes);
                kept
            };
            history.push_back((self.round, outbox.map(kept)));
            self.shared.scratch = memory.take();
            if history.len() > HISTORY_ROUNDS {
                history.pop_front();
            }
        }
        if self.asks == Asks::Muted {
            outbox
                .message_to(self.ctx.id())
                .into_iter()
                .for_each(|message| self.hear_oneself(message.clone(), mailbox, pool));
            return Ok(Asked::of::<P, R>(self.state, mailbox, self.ctx, self.shared));
        }
        // A silent round that wakes no peer is a local step.
        let is_local = matches!(outbox, Outbox::Silent)
            && self.asks == Asks::Unheard
            && self.shared.unheard.is_empty();
        if self.asks != Asks::Nobody && !is_local {
            self.ask(&outbox);
        }
        match outbox {
            Outbox::Silent => {}
            Outbox::Broadcast(message) => {
                let Shared { send_queues, doing, counters, config, .. } = &mut *self.shared;
                *doing = Doing::Send;
                let write = |out: &mut Vec<u8>| message.encode(out);
                let sent = if config.linger > 0
                    && (self.round + 1).is_multiple_of(P::Rounds::len() as u64)
                {
                    send_queues.broadcast_with_the_next(self.id, self.round, write)?
                } else {
                    send_queues.broadcast(self.id, self.round, write)?
                };
                *doing = Doing::Node;
                counters.lane_full += u64::from(!sent);
                self.hear_oneself(message, mailbox, pool);
            }
            Outbox::To(to, message) => self.direct(to, message, mailbox, pool)?,
            Outbox::Each(messages) => self.each(&messages, mailbox, pool)?,
        }
        Ok(Asked::of::<P, R>(self.state, mailbox, self.ctx, self.shared))
    }
}

/// The result of delivering a message.
pub(crate) enum Heard {
    /// It is in its mailbox.
    Yes,
    /// It is in its mailbox, and `ready` was called.
    Asked(Asked),
    /// Its sender was heard already.
    Duplicate,
    /// It cannot be decoded as the round's message type, or is not valid.
    Malformed,
}

/// Decodes a message and puts it into its mailbox.
pub(crate) struct Hear<'a, P: Process> {
    pub(crate) from: Pid,
    pub(crate) payload: &'a [u8],
    pub(crate) state: &'a P,
    pub(crate) ctx: &'a ContextOf<P>,
    pub(crate) shared: &'a mut Shared,
    /// Whether to call `ready`, because the message belongs to the current round.
    pub(crate) asks: bool,
    /// Whether the message may be forged.
    pub(crate) validates: bool,
}

impl<P: Process> PooledVisitor<P> for Hear<'_, P> {
    type Output = Heard;

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn visit<R: Round<P>>(
        self,
        mailbox: &mut Mailbox<R::Message>,
        pool: &mut Pool<R::Message>,
    ) -> Heard {
        let Ok(message) = self.shared.run(Doing::Decode, || decode_all(self.payload)) else {
            return Heard::Malformed;
        };
        if self.validates && !self.shared.is_valid::<P, R::Message>(&message, self.payload.len()) {
            return Heard::Malformed;
        }
        pool.lend(mailbox);
        match mailbox.deliver(credited(self.from, mailbox, self.ctx.n()), message) {
            false => Heard::Duplicate,
            true if self.asks => {
                Heard::Asked(Asked::of::<P, R>(self.state, mailbox, self.ctx, self.shared))
            }
            true => Heard::Yes,
        }
    }
}

/// Calls `ready` again.
pub(crate) struct Ask<'a, P: Process>(
    pub(crate) &'a P,
    pub(crate) &'a ContextOf<P>,
    pub(crate) &'a mut Shared,
);

impl<P: Process> PooledVisitor<P> for Ask<'_, P> {
    type Output = Asked;
    fn visit<R: Round<P>>(
        self,
        mailbox: &mut Mailbox<R::Message>,
        _: &mut Pool<R::Message>,
    ) -> Asked {
        Asked::of::<P, R>(self.0, mailbox, self.1, self.2)
    }
}

/// Why a round is left.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Why {
    Enough,
    Deadline,
    CatchUp,
}

/// Calls `update` and returns the mailbox to its pool. If `ready` returns `Block`, does nothing and
/// yields false.
pub(crate) struct Leave<'a, P: Process> {
    pub(crate) state: &'a mut P,
    pub(crate) ctx: &'a ContextOf<P>,
    pub(crate) shared: &'a mut Shared,
    pub(crate) why: Why,
}

impl<P: Process> PooledVisitor<P> for Leave<'_, P> {
    type Output = bool;

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn visit<R: Round<P>>(
        self,
        mailbox: &mut Mailbox<R::Message>,
        pool: &mut Pool<R::Message>,
    ) -> bool {
        let Leave { state, ctx, shared, why } = self;
        let by_deadline = why == Why::Deadline;
        // A run-time check, independent of the decision to leave: a blocked round must never end.
        if R::may_block() && Asked::of::<P, R>(state, mailbox, ctx, shared) == Asked::Block {
            return false;
        }
        if by_deadline || shared.config.record || shared.config.tell {
            write_down(state, mailbox, ctx.round(), shared, by_deadline);
        }
        if why != Why::CatchUp || !injected(Bug::UpdateSkipped) {
            shared.run(Doing::Update, || R::update(state, mailbox, ctx));
        }
        if !injected(Bug::MailboxStays) {
            pool.take_back(mailbox);
        }
        true
    }
}

/// The digest of a value, using `memory` as a scratch buffer.
pub(crate) fn digest_in<T: Value>(memory: &mut Vec<u8>, value: &T) -> u64 {
    memory.clear();
    value.encode(memory);
    digest_bytes(memory)
}

/// Saves the data that is needed after `update`: the processes missing at a deadline, the old
/// outputs, and the heard-of set.
#[cold]
#[inline(never)]
fn write_down<P: Process, M: Value>(
    state: &P,
    mailbox: &Mailbox<M>,
    round: usize,
    shared: &mut Shared,
    by_deadline: bool,
) {
    if by_deadline {
        miss(mailbox, shared);
    }
    if shared.config.tell {
        shared.ending.before = outputs(state);
    }
    if shared.config.record {
        shared.ending.heard = mailbox
            .iter()
            .map(|(q, message)| (q, digest_in(&mut shared.scratch, message)))
            .collect();
    }
    if let Some(received) = &mut shared.received {
        let of_others = mailbox.iter().filter(|(q, _)| *q != shared.config.me);
        received.extend(
            of_others.map(|(q, message)| Received::new(round, q, message.to_datum().to_string())),
        );
    }
}

/// Stores the processes not heard in `shared.unheard`.
fn miss<M>(mailbox: &Mailbox<M>, shared: &mut Shared) {
    shared.unheard.clear();
    for q in shared.others() {
        if !mailbox.has_heard(q) {
            shared.unheard.push(q);
        }
    }
}

/// Calls `miss` for a round that has not ended.
pub(crate) struct Miss<'a>(pub(crate) &'a mut Shared);

impl<P: Process> PooledVisitor<P> for Miss<'_> {
    type Output = ();
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>, _: &mut Pool<R::Message>) {
        miss(mailbox, self.0);
    }
}

/// Calls a function with each sender of a mailbox.
pub(crate) struct Senders<F>(pub(crate) F);

impl<P: Process, F: FnMut(Pid)> PooledVisitor<P> for Senders<F> {
    type Output = ();
    fn visit<R: Round<P>>(mut self, mailbox: &mut Mailbox<R::Message>, _: &mut Pool<R::Message>) {
        mailbox.iter().for_each(|(q, _)| (self.0)(q));
    }
}

/// Returns a mailbox to its pool.
pub(crate) struct GiveBack;

impl<P: Process> PooledVisitor<P> for GiveBack {
    type Output = ();
    #[inline]
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>, pool: &mut Pool<R::Message>) {
        pool.take_back(mailbox);
    }
}

/// The output fields of a state, as untyped values.
pub(crate) fn outputs<P: Process>(state: &P) -> Vec<(&'static str, Datum)> {
    let datum = state.to_datum();
    P::fields()
        .into_iter()
        .filter(|f| f.output)
        .filter_map(|f| Some((f.name, datum.field(f.name)?.clone())))
        .collect()
}
