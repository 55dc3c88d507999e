//! Buffers the answers to commands and reads of this replica's clients until the server takes them.

use super::Replica;
use crate::machine::StateMachine;

/// A command of this replica that was executed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Answered {
    /// Its session.
    pub session: u32,
    /// Its number there.
    pub number: u32,
    /// Where its answer begins, among the bytes of all answers.
    pub from: usize,
    /// Where it ends.
    pub to: usize,
}

#[derive(Default)]
pub(super) struct Answers {
    list: Vec<Answered>,
    /// The answers one after the other. A state machine appends to them.
    pub(super) bytes: Vec<u8>,
}

impl Answers {
    /// The bytes since `from` are the answer to this command.
    #[inline]
    pub(super) fn push(&mut self, session: u32, number: u32, from: usize) {
        self.list.push(Answered { session, number, from, to: self.bytes.len() });
    }
}

impl<S: StateMachine> Replica<S> {
    /// Hands out the answers since the last call, in order. Neighbours of one session come together, with the bytes of all answers.
    pub fn answers(&mut self, mut take: impl FnMut(&[Answered], &[u8])) {
        let Answers { list, bytes } = &mut self.answers;
        list.chunk_by(|a, b| a.session == b.session).for_each(|answered| take(answered, bytes));
        list.clear();
        bytes.clear();
    }
}
