//! Requests of this program that have no answer yet. The replica's thread owns them: the state
//! machine answers, the queue submits.

use super::answering::Answering;
use super::command::{Record, RecordKind, parts};
use super::panics::{CommandId, Doubts, Verdict};
use super::questions::{Questions, View};
use super::request::{Claimant, Reply};
use super::strings::Strings;
use crate::encoding::Format;
use crate::injected_bug::{Bug, injected};
use crate::{Error, RequestError};
use std::collections::BTreeSet;

/// The memory that a request takes besides its command, roughly.
pub(crate) const REQUEST_BYTES: usize = 128;

/// A record that is not executed yet.
struct Part<A> {
    number: u64,
    /// The last part of a command has it.
    answer: Option<Reply<A>>,
}

/// What goes with an encoded command until it has its numbers.
pub(crate) struct Proposal<A> {
    /// That of its last part.
    pub(crate) kind: RecordKind,
    pub(crate) reply: Reply<A>,
}

/// What the machine has done since the start, for the metrics.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counters {
    pub(crate) commands: u64,
    pub(crate) panicked: u64,
    pub(crate) repeated: u64,
    pub(crate) reads: u64,
    pub(crate) snapshots: u64,
    /// How many request ids are kept now.
    pub(crate) ids: u64,
}

/// What this program has asked for.
pub(crate) struct Requests<A> {
    /// Which run of which program this is.
    pub(crate) incarnation: u64,
    /// The version as which commands are proposed.
    version: u16,
    /// Commands that can still be cancelled, and those that came after them.
    held: Strings<Proposal<A>>,
    parts: Strings<Part<A>>,
    /// How many of `parts`, from the front, the replica has.
    submitted: usize,
    /// The last part that any replica was given. It may be executed even if this one has forgotten
    /// it.
    last_submitted: u64,
    next_part: u64,
    pub(crate) questions: Questions,
    /// How many commands and reads were answered.
    pub(crate) answers: u64,
    pub(crate) doubts: Doubts,
    /// The format that all members can read.
    pub(crate) format: Format,
    pub(crate) counters: Counters,
}

impl<A: 'static> Requests<A> {
    pub(crate) fn new(incarnation: u64, version: u16) -> Requests<A> {
        Requests {
            incarnation,
            version,
            held: Strings::default(),
            parts: Strings::default(),
            submitted: 0,
            last_submitted: 0,
            next_part: 1,
            questions: Questions::new(incarnation),
            answers: 0,
            doubts: Doubts::default(),
            format: Format::MessagePack,
            counters: Counters::default(),
        }
    }

    /// The memory that the open requests take.
    #[inline]
    pub(crate) fn size(&self) -> usize {
        self.held.total_length()
            + self.parts.total_length()
            + REQUEST_BYTES * (self.held.len() + self.parts.len() + self.questions.len())
    }

    #[inline]
    fn put_record(
        &mut self,
        kind: RecordKind,
        version: u16,
        bytes: &[u8],
        answer: Option<Reply<A>>,
    ) {
        let record =
            Record { kind, version, incarnation: self.incarnation, number: self.next_part, bytes };
        self.parts.push(Part { number: self.next_part, answer }, |out| record.write(out));
        self.next_part += 1;
    }

    pub(crate) fn put_verdict(&mut self, verdict: Verdict, command: CommandId) {
        self.put_record(RecordKind::Verdict, 0, &verdict.to_bytes(command), None);
    }

    /// Counts an answer. It depends on the outcome of all commands before it.
    #[inline]
    fn answering(&mut self) -> Answering {
        self.answers += 1;
        if self.doubts.is_empty() { Answering::Now } else { Answering::Later }
    }

    #[inline]
    pub(crate) fn put_command(&mut self, command: &[u8], proposal: Proposal<A>) {
        if proposal.reply.claim().is_some() || self.held.len() > 0 {
            self.held.push(proposal, |out| out.extend_from_slice(command));
        } else {
            self.put_parts(command, proposal);
        }
    }

    #[inline]
    fn put_parts(&mut self, command: &[u8], Proposal { kind: last, reply }: Proposal<A>) {
        let mut reply = Some(reply);
        for (kind, bytes) in parts(command, last) {
            self.put_record(kind, self.version, bytes, reply.take_if(|_| kind == last));
        }
    }

    /// Drops the cancelled commands at the front. If the replica has all earlier commands, it
    /// numbers the next one; a cancellable one only if the replica `is_ready`.
    #[inline]
    pub(crate) fn release(&mut self, is_ready: bool) {
        while let Some((command, Proposal { reply, .. })) = self.held.get(0) {
            let claim = reply.claim();
            let is_withdrawn = claim.is_some_and(|claim| claim.is_withdrawn());
            if !is_withdrawn && (self.submitted < self.parts.len() || claim.is_some() && !is_ready)
            {
                return;
            }
            let command = claim
                .is_none_or(|claim| claim.take(Claimant::Log) || injected(Bug::CancelIgnored))
                .then(|| command.to_vec());
            if let (Some(proposal), Some(command)) = (self.held.pop_front_if(|_| true), command) {
                self.put_parts(&command, proposal);
            }
        }
    }

    /// The next record of a command for the replica.
    pub(crate) fn submit(&mut self) -> Option<&[u8]> {
        let (record, part) = self.parts.get(self.submitted)?;
        self.submitted += 1;
        self.last_submitted = self.last_submitted.max(part.number);
        Some(record)
    }

    pub(crate) fn has_commands(&self) -> bool {
        self.submitted < self.parts.len()
    }

    /// The replica has forgotten what is not executed: it gets everything again. The state ignores
    /// what it has executed already.
    pub(crate) fn submit_again(&mut self) {
        self.submitted = 0;
        self.questions.ask_again();
    }

    /// A part was executed; with the last one of a command comes its answer.
    pub(crate) fn executed(&mut self, number: u64, answer: Option<Result<A, RequestError>>) {
        self.forget_before(number);
        if let Some(part) = self.parts.pop_front_if(|part| part.number == number) {
            self.submitted = self.submitted.saturating_sub(1);
            if let (Some(sender), Some(answer)) = (part.answer, answer)
                && let Some(delivery) = self.answering().send(sender, answer)
            {
                self.doubts.hold(delivery);
            }
        }
    }

    /// The state of another replica was taken over, in which commands up to `last` are executed:
    /// their answers are lost. So are those that wait for a verdict. `panicked` are the commands
    /// without one in that state.
    pub(crate) fn took_over(&mut self, last: u64, panicked: &BTreeSet<CommandId>) {
        self.doubts = Doubts::default();
        panicked.iter().for_each(|command| self.doubts.add(*command));
        self.forget_before(last + 1);
        self.questions.ask_again();
    }

    fn forget_before(&mut self, number: u64) {
        while let Some(part) = self.parts.pop_front_if(|part| part.number < number) {
            self.submitted = self.submitted.saturating_sub(1);
            if let Some(sender) = part.answer {
                sender.fail(Error::Unknown);
            }
        }
    }

    /// Answers a question from the state.
    pub(crate) fn answer(&mut self, number: u64, view: View<'_>) {
        let Some(question) = self.questions.take(number) else { return };
        self.counters.reads += 1;
        if let Some(delivery) = question(Ok(view), self.answering()) {
            self.doubts.hold(delivery);
        }
    }

    /// The replica has ended: what it had may be executed by the others.
    pub(crate) fn end(&mut self, why: &Error) {
        while let Some(part) = self.parts.pop_front_if(|_| true) {
            if let Some(sender) = part.answer {
                sender.fail(if part.number <= self.last_submitted {
                    Error::Unknown
                } else {
                    why.clone()
                });
            }
        }
        self.held.drain(|_, proposal| proposal.reply.fail(why.clone()));
        self.questions.fail(why);
        self.doubts = Doubts::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Pending, Request};

    #[test]
    fn a_command_that_was_submitted_in_any_epoch_may_be_executed() {
        let mut requests = Requests::<()>::new(1, 1);
        let answers = [(); 2].map(|()| {
            let (sender, pending) = Pending::new();
            requests
                .put_command(&[], Proposal { kind: RecordKind::Last, reply: Reply::Plain(sender) });
            pending
        });
        requests.submit();
        requests.submit_again();
        requests.end(&Error::Closed);
        assert_eq!(answers.map(Pending::wait), [Err(Error::Unknown), Err(Error::Closed)]);
    }

    #[test]
    fn a_cancelled_command_is_not_submitted() {
        let mut requests = Requests::<()>::new(1, 1);
        let [first, second, third] = [1, 2, 3].map(|command| {
            let (reply, request) = Request::new();
            requests.put_command(&[command], Proposal { kind: RecordKind::Last, reply });
            request
        });
        let mut submit = |is_ready| {
            requests.release(is_ready);
            requests.submit().and_then(|record| record.last().copied())
        };
        assert_eq!(submit(false), None);
        assert_eq!(first.cancel(), Err(RequestError::Cancelled));
        assert_eq!(submit(true), Some(2));
        assert_eq!(
            [second.cancel(), third.cancel()],
            [Err(RequestError::Unknown), Err(RequestError::Cancelled)]
        );
        assert_eq!(submit(true), None);
    }
}
