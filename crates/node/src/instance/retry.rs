//! What an instance does if `update` panics and messages may be forged. For example, `*m + 1`
//! overflows on a liar's `u64::MAX`.
//!
//! The model lets any message be lost. So the instance restores its state, and treats the messages
//! of the fewest senders as lost with which `update` succeeds. If no f senders explain the panic,
//! it stops the instance like any other.
//!
//! A long-lived instance cannot afford a copy of its state in each round. It keeps a second state
//! instead, and updates that one first.

use super::calls::{ContextOf, Leave, Why};
use super::{Instance, Turn};
use crate::injected_bug::{Bug, injected};
use crate::shared::{Doing, Shared};
use heardof_core::process::{PooledVisitor, Process, Progress, Round, Rounds};
use heardof_core::{Mailbox, Pid, Pool};
use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

/// How many sets of senders are tried after a panic.
const MAX_TRIALS: usize = 256;

/// Removes the messages that make `update` panic. Yields how many, or `None` if no set of at most
/// `faulty` senders was found.
struct Excuse<'a, P: Process> {
    state: &'a P,
    ctx: &'a ContextOf<P>,
    faulty: usize,
}

impl<P: Process> PooledVisitor<P> for Excuse<'_, P> {
    type Output = Option<usize>;

    fn visit<R: Round<P>>(
        self,
        mailbox: &mut Mailbox<R::Message>,
        _: &mut Pool<R::Message>,
    ) -> Option<usize> {
        let senders: Vec<Pid> =
            mailbox.iter().map(|(q, _)| q).filter(|q| *q != self.ctx.id()).collect();
        let mut suspects: VecDeque<Vec<Pid>> = senders.iter().map(|q| vec![*q]).collect();
        for _ in 0..MAX_TRIALS {
            let lost = suspects.pop_front().filter(|lost| lost.len() <= self.faulty)?;
            let mut rest = Mailbox::default();
            mailbox
                .iter()
                .filter(|(q, _)| !lost.contains(q))
                .for_each(|(q, message)| _ = rest.deliver(q, message.clone()));
            let trial = || {
                let (mut state, ctx) = (self.state.clone(), self.ctx.clone());
                let may_end = R::ready(&state, &rest, &ctx) != Progress::Block;
                may_end.then(|| R::update(&mut state, &rest, &ctx)).is_some()
            };
            if catch_unwind(AssertUnwindSafe(trial)).unwrap_or(false) {
                *mailbox = rest;
                return Some(lost.len());
            }
            suspects.extend(
                senders
                    .iter()
                    .filter(|q| Some(*q) > lost.last())
                    .map(|q| [&lost[..], &[*q]].concat()),
            );
        }
        None
    }
}

/// Calls `update` on a copy of the state. Yields whether it has returned.
struct Rehearse<'a, P: Process> {
    shadow: &'a mut P,
    ctx: &'a ContextOf<P>,
}

impl<P: Process> PooledVisitor<P> for Rehearse<'_, P> {
    type Output = bool;

    fn visit<R: Round<P>>(
        self,
        mailbox: &mut Mailbox<R::Message>,
        _: &mut Pool<R::Message>,
    ) -> bool {
        // The context notes what `update` reads.
        let ctx = self.ctx.clone();
        catch_unwind(AssertUnwindSafe(|| R::update(self.shadow, mailbox, &ctx))).is_ok()
    }
}

/// Whether messages may be dropped after their round has ended. A journal has them already, and
/// assumed synchrony allows no loss.
pub(super) fn may_drop_messages(shared: &Shared) -> bool {
    shared.pacing.is_none() && !shared.assumes_synchrony() && !injected(Bug::ForgedValueStops)
}

impl<P: Process> Instance<P> {
    /// Before a long-lived instance journals a round: drops the messages that make `update` panic.
    #[inline(never)]
    pub(super) fn rehearse(&mut self, turn: &mut Turn<'_, P>) {
        if turn.shared.assumes_synchrony() {
            return;
        }

        // Cloning a context marks its request as read, so the instance continues with the clone.
        let unmarked = self.ctx.clone();
        let ctx = &std::mem::replace(&mut self.ctx, unmarked);

        let kept = self.extra.get_or_insert_default().shadow.take();
        let mut shadow = kept
            .filter(|kept| kept.0 == self.round)
            .unwrap_or_else(|| Box::new((self.round, self.state.clone())));
        let rehearse = Rehearse { shadow: &mut shadow.1, ctx };
        if P::Rounds::visit_pooled(self.k.into(), &mut self.boxes, turn.pools, rehearse) {
            shadow.0 += 1;
            self.extra.get_or_insert_default().shadow = Some(shadow);
            return;
        }

        // Without an excuse, the update of the real state panics too, and stops the instance.
        let excuse = Excuse { state: &self.state, ctx, faulty: self.faulty.into() };
        if let Some(lost) =
            P::Rounds::visit_pooled(self.k.into(), &mut self.boxes, turn.pools, excuse)
        {
            turn.shared.counters.panics += 1;
            turn.shared.counters.messages_malformed += lost as u64;
        }
    }

    /// Visits [`Leave`], and once more if `update` panics because of the messages of at most f
    /// senders.
    #[inline(never)]
    pub(super) fn leave_distrusting(&mut self, turn: &mut Turn<'_, P>, why: Why) -> bool {
        let (state, ctx, recorded) = (
            self.state.clone(),
            self.ctx.clone(),
            turn.shared.received.as_ref().map_or(0, Vec::len),
        );
        let leave = |instance: &mut Self, turn: &mut Turn<'_, P>| {
            let leave =
                Leave { state: &mut instance.state, ctx: &instance.ctx, shared: turn.shared, why };
            P::Rounds::visit_pooled(instance.k.into(), &mut instance.boxes, turn.pools, leave)
        };
        let panic = match catch_unwind(AssertUnwindSafe(|| leave(self, turn))) {
            Ok(has_left) => return has_left,
            Err(panic) if turn.shared.doing == Doing::Update => panic,
            Err(panic) => resume_unwind(panic),
        };
        (self.state, self.ctx) = (state, ctx);
        turn.shared.received.iter_mut().for_each(|received| received.truncate(recorded));
        let excuse = Excuse { state: &self.state, ctx: &self.ctx, faulty: self.faulty.into() };
        let Some(lost) =
            P::Rounds::visit_pooled(self.k.into(), &mut self.boxes, turn.pools, excuse)
        else {
            resume_unwind(panic)
        };
        turn.shared.doing = Doing::Node;
        turn.shared.counters.panics += 1;
        turn.shared.counters.messages_malformed += lost as u64;
        leave(self, turn)
    }
}
