//! What a long-lived instance writes to its [journal](crate::journal), and how it executes those
//! rounds again after a crash. For example, a Raft follower journals the suffix that it heard, and
//! not its log.

use super::calls::{Asks, Enter, Hear, Heard, Leave, Why};
use super::{Instance, Turn};
use crate::evidence::Evidence;
use crate::journal::{ENTERED, Journal, NO_MORE_SENDERS, QUIET, ROUND};
use crate::shared::{Doing, Shared};
use heardof_core::process::{PooledVisitor, Process, Round, Rounds};
use heardof_core::value::{DecodeError, Value, take};
use heardof_core::{Mailbox, Pid, Pool};

/// A journal that no run of this algorithm has written.
pub(crate) const INCONSISTENT: DecodeError = DecodeError::NotCanonical { of: "journal" };

/// Begins the step of a round with its messages, if it has heard a peer.
struct Write<'a> {
    journal: &'a mut Journal,
    round: u64,
    me: Pid,
    evidence: Option<&'a mut Evidence>,
}

impl<P: Process> PooledVisitor<P> for Write<'_> {
    type Output = ();
    fn visit<R: Round<P>>(mut self, mailbox: &mut Mailbox<R::Message>, _: &mut Pool<R::Message>) {
        // The message of the process to itself follows from its state.
        let mut messages = mailbox.iter().filter(|(q, _)| *q != self.me).peekable();
        if messages.peek().is_none() {
            return;
        }
        let out = self.journal.step(self.round, ROUND);
        for (q, message) in messages {
            (q, 0_u32).encode(out);
            let start = out.len();
            message.encode(out);
            self.evidence
                .iter_mut()
                .for_each(|evidence| evidence.attach(self.round, &message.to_datum(), out));
            let length = u32::try_from(out.len() - start)
                .expect("a message that was received has less than 4 GiB");
            out[start - size_of::<u32>()..start].copy_from_slice(&length.to_le_bytes());
        }
    }
}

impl<P: Process> Instance<P> {
    /// After `send`: the messages may depend on the request.
    pub(super) fn journal_entry(&mut self, shared: &mut Shared) {
        if let (Some(journal), Some(request)) = (&mut shared.journal, self.ctx.consumed_request())
            && journal.generation > 0
        {
            request.encode(journal.step(self.round, ENTERED));
            journal.complete(self.round);
        }
    }

    /// Before `update`, which empties the mailbox.
    #[inline]
    pub(super) fn journal_round(&mut self, turn: &mut Turn<'_, P>) {
        if let Some(journal) = &mut turn.shared.journal {
            let evidence = self.extra.as_mut().and_then(|extra| extra.evidence.as_deref_mut());
            let write = Write { journal, round: self.round, me: self.ctx.id(), evidence };
            P::Rounds::visit_pooled(self.k.into(), &mut self.boxes, turn.pools, write);
        }
    }

    /// After `update`, which may have read the request.
    pub(super) fn journal_update(&mut self, shared: &mut Shared) {
        let Some(journal) = &mut shared.journal else { return };
        let request = self.ctx.consumed_request();
        if request.is_some() && journal.open_step().is_none() {
            journal.step(self.round, ROUND);
        }
        if let Some(out) = journal.open_step() {
            (NO_MORE_SENDERS, request.is_some()).encode(out);
            request.inspect(|request| request.encode(out));
        }
        journal.complete(self.round);
    }

    /// Between two rounds: writes a checkpoint if one is due.
    #[inline]
    pub(super) fn checkpoint(&mut self, shared: &mut Shared) {
        if shared.journal.as_ref().is_some_and(|journal| journal.is_long()) {
            self.write_checkpoint(shared);
        }
    }

    #[cold]
    fn write_checkpoint(&mut self, shared: &mut Shared) {
        let mut evidence = vec![];
        self.remember_signatures(shared, &mut evidence);
        if let Some(journal) = &mut shared.journal {
            self.ctx.ask(None);
            journal.checkpoint(self.round, |out| {
                (shared.config.seed, self.round == 0 && self.ctx.drew_coin()).encode(out);
                self.remember_in(out);
                out.extend_from_slice(&evidence);
            });
        }
    }

    /// Makes the context that of a round that may have been entered before the crash.
    pub(crate) fn resume_checkpoint(&mut self, turn: &mut Turn<'_, P>, init_drew_coin: bool) {
        self.shorten_ghosts(&turn.shared.values.ghosts);
        self.ctx.enter(
            self.round as usize,
            self.ctx.phase(),
            self.ctx.coordinator(),
            turn.shared.coin(self.id, self.round),
        );
        if init_drew_coin {
            self.ctx.coin();
        }
        self.resume_record();
    }

    /// Keeps the coin and the request of the context for the current round.
    pub(crate) fn resume_record(&mut self) {
        self.requests().resumed = Some(self.ctx.peek_request().cloned());
    }

    /// Executes the steps of an entry.
    pub(crate) fn redo(
        &mut self,
        turn: &mut Turn<'_, P>,
        mut steps: &[u8],
    ) -> Result<(), DecodeError> {
        let steps = &mut steps;
        while !steps.is_empty() {
            match u8::decode(steps)? {
                QUIET => {
                    (0..u32::decode(steps)?).try_for_each(|_| self.redo_round(turn, &[], None))?
                }
                ROUND => {
                    self.redo_round(turn, &messages(steps, self.ctx.n())?, Value::decode(steps)?)?
                }
                ENTERED => self.ctx.ask(Some(Value::decode(steps)?)),
                found => return Err(DecodeError::BadTag { of: "a step of a journal", found }),
            }
        }
        self.resume_record();
        Ok(())
    }

    fn redo_round(
        &mut self,
        turn: &mut Turn<'_, P>,
        messages: &[(Pid, &[u8])],
        request: Option<P::Request>,
    ) -> Result<(), DecodeError> {
        self.ctx.ask(request);
        let verified = messages
            .iter()
            .map(|(from, payload)| Some((*from, self.verified(turn, *from, self.round, payload)?)));
        let messages = &verified.collect::<Option<Vec<_>>>().ok_or(INCONSISTENT)?;
        let has_liars = self.has_liars();
        let Instance { id, round, state, ctx, extra, boxes, k, .. } = self;
        let k = usize::from(*k);
        let enter = Enter {
            id: *id,
            round: *round,
            state,
            ctx,
            extra,
            shared: turn.shared,
            asks: Asks::Muted,
            has_liars,
        };
        P::Rounds::visit_pooled(k, boxes, turn.pools, enter).map_err(|_| INCONSISTENT)?;
        for (from, payload) in messages {
            let hear = Hear {
                from: *from,
                payload,
                state,
                ctx,
                shared: turn.shared,
                asks: false,
                validates: false,
            };
            let Heard::Yes = P::Rounds::visit_pooled(k, boxes, turn.pools, hear) else {
                return Err(INCONSISTENT);
            };
        }
        if turn.shared.run(Doing::Halted, || state.halted())
            || !P::Rounds::visit_pooled(
                k,
                boxes,
                turn.pools,
                Leave { state, ctx, shared: turn.shared, why: Why::Enough },
            )
        {
            return Err(INCONSISTENT);
        }
        self.shorten_ghosts(&turn.shared.values.ghosts);
        self.skip_to(self.round + 1);
        self.advance_context(turn);
        Ok(())
    }
}

/// Takes the messages of a round.
fn messages<'a>(steps: &mut &'a [u8], n: usize) -> Result<Vec<(Pid, &'a [u8])>, DecodeError> {
    let mut messages = vec![];
    loop {
        let sender = match u16::decode(steps)? {
            NO_MORE_SENDERS => return Ok(messages),
            sender if usize::from(sender) < n => Pid::new(sender.into()),
            _ => return Err(INCONSISTENT),
        };
        let length = u32::decode(steps)? as usize;
        messages.push((sender, take(steps, length)?));
    }
}
