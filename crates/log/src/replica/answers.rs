//! Buffers the answers to commands and reads of this replica's clients until the server takes them.

use super::Replica;
use crate::machine::InnerMachine;
use std::collections::BTreeMap;

/// Answers are counted by session only when there are more bytes than this.
const UNCOUNTED_BYTES: usize = 16 << 20;
/// A session with at most this many bytes of answers is served even if the others have too many.
const SMALL_BYTES: usize = 64 << 10;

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
    /// How many bytes the sessions may have here, besides the answer that exceeds it.
    limit: Option<usize>,
    /// The bytes by session, beyond the first [`UNCOUNTED_BYTES`]; `None` for a session whose
    /// answers are dropped.
    counted: BTreeMap<u32, Option<usize>>,
}

impl Answers {
    /// The bytes since `from` are the answer to this command.
    #[inline]
    pub(super) fn push(&mut self, session: u32, number: u32, from: usize) {
        if (self.bytes.len() > UNCOUNTED_BYTES || !self.counted.is_empty())
            && !self.count(session, from)
        {
            return self.bytes.truncate(from);
        }
        self.list.push(Answered { session, number, from, to: self.bytes.len() });
    }

    /// Counts the answer that begins at `from`. Returns whether it is within the limits.
    #[cold]
    fn count(&mut self, session: u32, from: usize) -> bool {
        let Some(limit) = self.limit else { return true };
        let counted = self.counted.entry(session).or_insert(Some(0));
        let length = self.bytes.len() - from;
        let fits = |before: usize| {
            before + length <= SMALL_BYTES
                || from <= limit && (before == 0 || before + length <= limit)
        };
        *counted = counted.filter(|before| fits(*before)).map(|before| before + length);
        counted.is_some()
    }

    #[inline]
    pub(super) fn is_dropped(&self, session: u32) -> bool {
        self.counted.get(&session) == Some(&None)
    }
}

impl<S: InnerMachine> Replica<S> {
    /// Hands out the answers since the last call, in order. Neighbours of one session come
    /// together, with the bytes of all answers.
    pub fn answers(&mut self, mut take: impl FnMut(&[Answered], &[u8])) {
        let Answers { list, bytes, counted, .. } = &mut self.answers;
        list.chunk_by(|a, b| a.session == b.session).for_each(|answered| take(answered, bytes));
        list.clear();
        bytes.clear();
        if !counted.is_empty() {
            counted.clear();
            bytes.shrink_to(UNCOUNTED_BYTES);
        }
    }

    /// Drops the answers of a session as soon as they exceed this many bytes between two calls of
    /// [`answers`](Replica::answers).
    pub(crate) fn limit_answers(&mut self, bytes: usize) {
        self.answers.limit = Some(bytes);
    }

    /// The sessions that have lost answers in this way. Their clients have to be disconnected.
    #[inline]
    pub(crate) fn overflowed_sessions(&self) -> impl Iterator<Item = u32> {
        self.answers
            .counted
            .iter()
            .filter(|(_, bytes)| bytes.is_none())
            .map(|(session, _)| *session)
    }
}
