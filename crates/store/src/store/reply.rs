//! Answers, as either version of the protocol has them.

use super::numbers::put_score;
use crate::encoding::{WAIT, put_bulk};
use std::io::Write;

/// What a client is told, and what its request depends on besides the state.
pub(super) struct Reply<'a> {
    pub(super) out: &'a mut Vec<u8>,
    /// The client speaks version 3: it tells maps and sets from lists, and nothing from a text.
    pub(super) three: bool,
    /// The request means what it means now, and not what it did in logs of commit 4b19c3d.
    pub(super) new: bool,
    /// Part of a transaction: it cannot wait for anything.
    pub(super) together: bool,
    /// It has waited: a key that holds something else by now is passed over.
    pub(super) again: bool,
    /// From which random numbers are made, so that all replicas have the same. 0: there are none, everything is the first.
    pub(super) seed: u64,
}

impl<'a> Reply<'a> {
    pub(super) fn new(out: &'a mut Vec<u8>) -> Reply<'a> {
        Reply { out, three: false, new: true, together: false, again: false, seed: 0 }
    }
    /// A random number (Steele, Lea, Flood: Fast splittable pseudorandom number generators, OOPSLA 2014).
    pub(super) fn random(&mut self) -> u64 {
        if self.seed == 0 {
            return 0;
        }
        self.seed = self.seed.wrapping_add(0x9e37_79b9_7f4a_7c15).max(1);
        let mixed = (self.seed ^ self.seed >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ mixed >> 31
    }
    /// What a client waits for is not there.
    pub(super) fn waits(&mut self) {
        if self.together { self.no_list() } else { self.out.push(WAIT) }
    }
    /// A line as it is.
    pub(super) fn line(&mut self, text: &str) {
        self.out.extend_from_slice(text.as_bytes());
        self.out.extend_from_slice(b"\r\n");
    }
    pub(super) fn ok(&mut self) {
        self.out.extend_from_slice(b"+OK\r\n");
    }
    fn head(&mut self, kind: char, number: impl std::fmt::Display) {
        write!(self.out, "{kind}{number}\r\n").expect("a vector takes everything");
    }
    pub(super) fn number(&mut self, number: i64) {
        self.head(':', number);
    }
    pub(super) fn count(&mut self, count: usize) {
        self.head(':', count);
    }
    pub(super) fn flag(&mut self, flag: bool) {
        self.out.extend_from_slice(if flag { b":1\r\n" } else { b":0\r\n" });
    }
    #[inline]
    pub(super) fn bulk(&mut self, bytes: &[u8]) {
        put_bulk(self.out, bytes);
    }
    pub(super) fn score(&mut self, score: f64) {
        let mut text = vec![];
        put_score(&mut text, score);
        if self.three {
            self.out.push(b',');
            self.out.extend_from_slice(&text);
            self.out.extend_from_slice(b"\r\n");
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
        self.out.extend_from_slice(if self.three { b"_\r\n" } else { b"$-1\r\n" });
    }
    /// Where a list could be, and there is none.
    pub(super) fn no_list(&mut self) {
        self.out.extend_from_slice(if self.three { b"_\r\n" } else { b"*-1\r\n" });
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
    /// So many pairs follow, each begun by [`pair`](Reply::pair): version 3 has them in lists of their own.
    pub(super) fn pairs(&mut self, length: usize) {
        self.list(if self.three { length } else { 2 * length });
    }
    pub(super) fn pair(&mut self) {
        if self.three {
            self.list(2);
        }
    }
}
