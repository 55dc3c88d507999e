//! Answers, as either version of the protocol has them.
//!
//! A reply has a limit. The writer ignores what would exceed it, so a command runs to its end and
//! has its usual effect on the state. [`Reply::finish`] then replaces the reply by an error.

use super::numbers::put_score;
use crate::encoding::{WAIT, put_bulk};
use std::io::Write;

/// The longest reply to one request or transaction, in bytes. No client can receive a longer one:
/// it would be disconnected.
pub(super) const MAX_REPLY_BYTES: usize = heardof_net::clients::TOO_MUCH_TO_READ;

/// What the random generator adds to its state for each number.
pub(super) const SEED_INCREMENT: u64 = 0x9e37_79b9_7f4a_7c15;
/// The multiplicative inverse of [`SEED_INCREMENT`] modulo 2^64.
const SEED_INCREMENT_INVERSE: u64 = 0xf1de_83e1_9937_733d;

/// What a reply belongs to. The error for a reply above the limit tells the client whether the
/// state may have changed.
#[derive(Clone, Copy)]
pub(super) enum Executed {
    Read,
    Write,
    Transaction,
}

/// A position in a reply, to which the writer can return.
#[derive(Clone, Copy)]
pub(super) struct Position {
    length: usize,
    has_dropped: bool,
}

/// What a client is told, and what its request depends on besides the state.
pub(super) struct Reply<'a> {
    /// The buffer, which may begin with the replies to other commands.
    out: &'a mut Vec<u8>,
    /// The length of the buffer before this reply.
    start: usize,
    /// The capacity of the buffer before this reply.
    initial_capacity: usize,
    /// The limit for this reply, in bytes.
    limit: usize,
    /// Some bytes were not appended, because they would have exceeded the limit.
    has_dropped: bool,
    /// The client speaks version 3: it tells maps and sets from lists, and nothing from a text.
    pub(super) three: bool,
    /// The request means what it means now, and not what it did in logs of release 0.1.0.
    pub(super) new: bool,
    /// Part of a transaction: it cannot wait for anything.
    pub(super) together: bool,
    /// It has waited: a key that holds something else by now is passed over.
    pub(super) again: bool,
    /// From which random numbers are made, so that all replicas have the same. 0: there are none,
    /// everything is the first.
    pub(super) seed: u64,
}

impl<'a> Reply<'a> {
    pub(super) fn new(out: &'a mut Vec<u8>) -> Reply<'a> {
        Reply::with_limit(out, MAX_REPLY_BYTES)
    }
    pub(super) fn with_limit(out: &'a mut Vec<u8>, limit: usize) -> Reply<'a> {
        let (start, initial_capacity) = (out.len(), out.capacity());
        Reply {
            out,
            start,
            initial_capacity,
            limit,
            has_dropped: false,
            three: false,
            new: true,
            together: false,
            again: false,
            seed: 0,
        }
    }
    /// For a command whose client is at another replica. It is too long from the start.
    pub(super) fn discarded(out: &'a mut Vec<u8>) -> Reply<'a> {
        Reply { has_dropped: true, ..Reply::new(out) }
    }
    /// The reply so far.
    pub(super) fn written(&self) -> &[u8] {
        &self.out[self.start..]
    }
    /// Whether the reply exceeds the limit. Work that only produces more of the reply can stop
    /// then.
    #[inline]
    pub(super) fn is_too_long(&self) -> bool {
        self.has_dropped || self.out.len() - self.start > self.limit
    }
    /// Announces that at least `length` more bytes follow. Returns false, and marks the reply as
    /// too long, if they do not fit.
    #[inline]
    pub(super) fn admit(&mut self, length: usize) -> bool {
        self.has_dropped |= self.out.len() - self.start + length > self.limit;
        !self.has_dropped
    }
    pub(super) fn position(&self) -> Position {
        Position { length: self.out.len(), has_dropped: self.has_dropped }
    }
    /// Removes what was written after `position`.
    pub(super) fn rewind(&mut self, position: Position) {
        self.out.truncate(position.length);
        self.has_dropped = position.has_dropped;
    }
    /// Replaces the reply by an error if it exceeds the limit. Only then is `executed` called.
    #[inline]
    pub(super) fn finish(self, executed: impl FnOnce() -> Executed) {
        if self.is_too_long() {
            self.replace_by_error(executed());
        }
    }
    #[cold]
    fn replace_by_error(self, executed: Executed) {
        self.out.truncate(self.start);
        // The caller reuses the buffer, which would otherwise keep the memory of the discarded
        // reply.
        self.out.shrink_to(self.initial_capacity);
        let limit = format!("the limit of {} MB", MAX_REPLY_BYTES >> 20);
        let error = match executed {
            Executed::Read => format!("the reply would exceed {limit}; request less data at once"),
            Executed::Write => {
                format!("the command was executed, but its reply exceeds {limit} and was discarded")
            }
            Executed::Transaction => {
                format!(
                    "the transaction was executed, including its writes, but its reply exceeds \
                     {limit} and was discarded"
                )
            }
        };
        write!(self.out, "-ERR {error}\r\n").expect("a vector takes everything");
    }
    /// A random number (Steele, Lea, Flood: Fast splittable pseudorandom number generators, OOPSLA
    /// 2014).
    pub(super) fn random(&mut self) -> u64 {
        if self.seed == 0 {
            return 0;
        }
        self.seed = self.seed.wrapping_add(SEED_INCREMENT).max(1);
        let mixed = (self.seed ^ self.seed >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ mixed >> 31
    }
    /// Has the effect of `count` calls of [`random`](Reply::random), in constant time.
    pub(super) fn skip_random(&mut self, count: u64) {
        if self.seed == 0 {
            return;
        }
        // `random` replaces a state of 0 by 1. From 1, the next 0 is about 10^18 steps away, which
        // no count reaches.
        let steps_to_zero = self.seed.wrapping_neg().wrapping_mul(SEED_INCREMENT_INVERSE);
        let passes_zero = steps_to_zero <= count;
        self.seed = self
            .seed
            .wrapping_add(SEED_INCREMENT.wrapping_mul(count))
            .wrapping_add(passes_zero.into());
    }
    /// Appends bytes that are already encoded.
    #[inline]
    pub(super) fn raw(&mut self, bytes: &[u8]) {
        if self.admit(bytes.len()) {
            self.out.extend_from_slice(bytes);
        }
    }
    /// What a client waits for is not there.
    pub(super) fn waits(&mut self) {
        if self.together { self.no_list() } else { self.raw(&[WAIT]) }
    }
    /// A line as it is.
    pub(super) fn line(&mut self, text: &str) {
        self.raw(text.as_bytes());
        self.raw(b"\r\n");
    }
    pub(super) fn ok(&mut self) {
        self.raw(b"+OK\r\n");
    }
    fn head(&mut self, kind: char, number: impl std::fmt::Display) {
        if !self.is_too_long() {
            write!(self.out, "{kind}{number}\r\n").expect("a vector takes everything");
        }
    }
    /// Makes a list of the `length` elements that the reply consists of so far.
    pub(super) fn wrap_in_list(&mut self, length: usize) {
        let head = format!("*{length}\r\n");
        if self.admit(head.len()) {
            self.out.splice(self.start..self.start, head.bytes());
        }
    }
    pub(super) fn number(&mut self, number: i64) {
        self.head(':', number);
    }
    pub(super) fn count(&mut self, count: usize) {
        self.head(':', count);
    }
    pub(super) fn flag(&mut self, flag: bool) {
        self.raw(if flag { b":1\r\n" } else { b":0\r\n" });
    }
    #[inline]
    pub(super) fn bulk(&mut self, bytes: &[u8]) {
        if self.admit(bytes.len()) {
            put_bulk(self.out, bytes);
        }
    }
    pub(super) fn score(&mut self, score: f64) {
        let mut text = vec![];
        put_score(&mut text, score);
        if self.three {
            self.raw(b",");
            self.raw(&text);
            self.raw(b"\r\n");
        } else {
            self.bulk(&text);
        }
    }
    pub(super) fn maybe_score(&mut self, score: Option<f64>) {
        match score {
            Some(score) => self.score(score),
            None => self.nothing(),
        }
    }
    pub(super) fn nothing(&mut self) {
        self.raw(if self.three { b"_\r\n" } else { b"$-1\r\n" });
    }
    /// Where a list could be, and there is none.
    pub(super) fn no_list(&mut self) {
        self.raw(if self.three { b"_\r\n" } else { b"*-1\r\n" });
    }
    #[inline]
    pub(super) fn maybe(&mut self, bytes: Option<&Vec<u8>>) {
        match bytes {
            Some(bytes) => self.bulk(bytes),
            None => self.nothing(),
        }
    }
    /// So many elements follow.
    pub(super) fn list(&mut self, length: usize) {
        self.head('*', length);
    }
    pub(super) fn all<B: AsRef<[u8]>>(&mut self, all: impl ExactSizeIterator<Item = B>) {
        self.list(all.len());
        all.for_each(|bytes| self.bulk(bytes.as_ref()));
    }
    /// So many members follow.
    pub(super) fn set(&mut self, length: usize) {
        self.head(if self.three { '~' } else { '*' }, length);
    }
    /// So many pairs follow.
    pub(super) fn map(&mut self, length: usize) {
        if self.three { self.head('%', length) } else { self.list(2 * length) }
    }
    /// So many pairs follow, each begun by [`pair`](Reply::pair): version 3 has them in lists of
    /// their own.
    pub(super) fn pairs(&mut self, length: usize) {
        self.list(if self.three { length } else { 2 * length });
    }
    pub(super) fn pair(&mut self) {
        if self.three {
            self.list(2);
        }
    }
}
