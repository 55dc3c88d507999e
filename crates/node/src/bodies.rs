//! Long texts and byte strings in messages and records, called *bodies*. For example, a block of
//! 100 KB travels once to each peer, and the votes for it carry its digest.
//!
//! Algorithms and signatures see whole values: a message is packed after it was encoded,
//! and expanded to the same bytes before it is decoded.
//!
//! | event | consequence |
//! |---|---|
//! | a whole message with bodies arrives | the receiver hashes and caches them, and says that it reads packed messages |
//! | a message is sent to such a peer | it is packed if the peer has its bodies, or if a third process has sent them here and this one does not lead |
//! | a packed message names a body that the receiver lacks | it counts as not received. If the body does not arrive soon, the receiver asks for the whole message |
//!
//! A receiver computes every digest itself, so a wrong body has no effect. A correct process names
//! only bodies that it has, so withholding one delays its message but does not lose it.

mod cache;
mod interned;
mod kept;
mod layout;
pub(crate) mod packed;
#[cfg(test)]
mod tests;

pub use interned::intern;
pub(crate) use interned::with_digest;
pub(crate) use kept::KeptMessage;
pub(crate) use layout::{find, find_in_record};

use crate::InstanceId;
use crate::held::{Held, OwnedSection};
use crate::large::handling;
use crate::limits::{MAX_LANE_BYTES, MAX_LARGE_MESSAGE, MAX_MESSAGE};
use crate::wire::{Section, SectionKind};
use cache::Cache;
use heardof_core::process::{Process, Rounds};
use heardof_core::{Pid, Sort};
use packed::Packed;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

/// The SHA-256 of a body.
pub type Digest = [u8; 32];

/// Computes SHA-256. The driver supplies it, as it does the keys.
pub type Hash = fn(&[u8]) -> Digest;

/// The length of the shortest body, in bytes.
pub const MIN_BODY: usize = 1024;

/// The length of the longest body, in bytes. A longer value is always sent whole.
pub const MAX_BODY: usize = 64 << 20;

/// How many bodies of one message or record are replaced by digests.
pub const MAX_REFERENCES: usize = 64;

/// An unused body stays in the cache for four round time-outs, and at least for so many nanoseconds.
const MIN_LIFETIME: u64 = 2_000_000_000;

/// The position of a body in an encoded value, and its digest.
pub(crate) type Reference = (Range<usize>, Digest);

/// What a sender is to the bodies in its message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Role {
    /// The coordinator: the receiver may have no other source.
    Leads,
    Follows,
    /// It answers a straggler with a decision.
    Answers,
}

/// The instance and round of a section, and whether it is a decision.
type Key = (InstanceId, u64, bool);

fn key_of(section: &Section<'_>) -> Key {
    (section.instance, section.round, section.kind == SectionKind::Decision)
}

#[derive(Debug, Default)]
struct Peer {
    /// That of its last frame. After a restart it has no bodies, and says again whether it packs.
    incarnation: Option<u64>,
    reads_packed: bool,
    /// The packed sections that it may ask for, each with the time when it was sent.
    sent: BTreeMap<Key, (u64, Vec<u8>)>,
    /// The sum of their lengths.
    sent_bytes: usize,
}

impl Peer {
    /// Beyond [`MAX_LANE_BYTES`], the lowest instances are forgotten.
    fn remember(&mut self, now: u64, key: Key, packed: Vec<u8>) {
        self.take(key);
        self.sent_bytes += packed.len();
        self.sent.insert(key, (now, packed));
        while self.sent_bytes > MAX_LANE_BYTES
            && let Some((_, (_, lowest))) = self.sent.pop_first()
        {
            self.sent_bytes -= lowest.len();
        }
    }

    fn take(&mut self, key: Key) -> Option<Vec<u8>> {
        let (_, packed) = self.sent.remove(&key)?;
        self.sent_bytes -= packed.len();
        Some(packed)
    }

    fn forget_before(&mut self, time: u64) {
        self.sent.retain(|_, (sent_at, _)| *sent_at >= time);
        self.sent_bytes = self.sent.values().map(|(_, packed)| packed.len()).sum();
    }
}

/// Why a packed section waits.
#[derive(Clone, Copy, Debug)]
struct Lack {
    digest: Digest,
    /// How long the body may take to arrive, in nanoseconds.
    patience: u64,
    /// It has waited once more, because another sender was asked.
    is_postponed: bool,
}

/// What becomes of a packed section.
#[derive(PartialEq, Eq, Debug)]
pub(crate) enum Unpacked {
    Whole(Vec<u8>),
    /// It waits for a body.
    Held,
    /// It cannot wait, so its sender is to be asked for the whole section.
    Wanted,
    Malformed,
}

/// What a node knows about bodies, and about the peers that have them.
#[derive(Debug)]
pub(crate) struct Bodies {
    me: Pid,
    pub(crate) hash: Hash,
    /// By round of the phase.
    messages: Vec<Sort>,
    /// That of the payload of a decision.
    decision: Sort,
    round_timeout: u64,
    /// The time of the last frame or timer.
    now: u64,
    cache: Cache,
    /// By process.
    peers: Vec<Peer>,
    held: Held<Lack>,
}

impl Bodies {
    pub(crate) fn new<P: Process>(me: Pid, n: usize, round_timeout: u64, hash: Hash) -> Bodies {
        Bodies {
            me,
            hash,
            messages: P::Rounds::messages(),
            decision: Sort::Tuple(vec![Sort::Word("u8"), P::sort()]),
            round_timeout,
            now: 0,
            cache: Cache::default(),
            peers: Pid::all(n).map(|_| Peer::default()).collect(),
            held: Held::new(n),
        }
    }

    /// Notes that a section of this incarnation of `from` is being handled.
    pub(crate) fn meet(&mut self, now: u64, from: Pid, incarnation: Option<u64>) {
        self.now = now;
        if self.peers[from.index()].incarnation != incarnation {
            self.peers[from.index()] = Peer { incarnation, ..Peer::default() };
            self.cache.forget_holder(from);
        }
    }

    pub(crate) fn note_reader(&mut self, peer: Pid) {
        self.peers[peer.index()].reads_packed = true;
    }

    fn sort_in(&self, round: u64) -> &Sort {
        &self.messages[(round % self.messages.len() as u64) as usize]
    }

    /// A message of this round in the form in which an instance keeps it.
    pub(crate) fn keep(&self, round: u64, payload: &Arc<[u8]>) -> KeptMessage {
        KeptMessage::split(self.sort_in(round), payload, self.hash)
    }

    /// Caches the bodies of a whole section at the expense of `payer`, and returns their places.
    fn index(&mut self, section: &Section<'_>, payer: Pid, is_foreign: bool) -> Vec<Reference> {
        let sort = match section.kind {
            SectionKind::Message => self.sort_in(section.round),
            SectionKind::Decision => &self.decision,
            SectionKind::Pull | SectionKind::Ask | SectionKind::Here => return vec![],
        };

        let mut references = vec![];
        for range in find(sort, section.payload) {
            let (body, digest) = with_digest(&section.payload[range.clone()], self.hash);
            self.cache.insert(self.now, digest, body, payer, is_foreign);
            references.push((range, digest));
        }
        references
    }

    /// Takes the bodies of a whole section that has arrived. Returns whether it has any.
    pub(crate) fn learn(&mut self, from: Pid, section: &Section<'_>) -> bool {
        let references = self.index(section, from, true);
        references.iter().for_each(|(_, digest)| self.cache.note_sent_by(from, digest));
        !references.is_empty()
    }

    /// The packed form of a section for `to`. `None`: it has to be sent whole.
    pub(crate) fn pack(&mut self, to: Pid, section: &Section<'_>, role: Role) -> Option<Vec<u8>> {
        // A peer can cause any number of answers, which must not evict the bodies of the rounds.
        let payer = if role == Role::Answers { to } else { self.me };
        let references = self.index(section, payer, false);
        if payer == self.me {
            references.iter().for_each(|(_, digest)| self.cache.charge(digest, payer));
        }

        let is_likely_there = |(_, digest): &Reference| {
            self.cache.is_held_by(to, digest)
                || role == Role::Follows && self.cache.is_foreign(digest)
        };
        let may_pack = self.peers[to.index()].reads_packed
            && !references.is_empty()
            && references.iter().all(is_likely_there);
        let packed = may_pack
            .then(|| packed::pack(section.payload, &references))
            .filter(|packed| packed.len() + 2 <= MAX_MESSAGE);

        match &packed {
            Some(packed) => {
                self.peers[to.index()].remember(self.now, key_of(section), packed.clone())
            }
            None => references.iter().for_each(|(_, digest)| self.cache.note_holder(to, digest)),
        }
        packed
    }

    /// The whole payload of a section that `to` got packed. Each is given out once.
    pub(crate) fn take_sent(&mut self, to: Pid, section: &Section<'_>) -> Option<Vec<u8>> {
        let bytes = self.peers[to.index()].take(key_of(section))?;
        let packed = Packed::read(&bytes)?;
        packed.digests().for_each(|digest| self.cache.note_holder(to, digest));
        packed.expand(MAX_LARGE_MESSAGE, |digest| self.cache.get(digest))
    }

    /// Expands a packed section, or keeps it until [`take_ready`](Bodies::take_ready) or
    /// [`take_overdue`](Bodies::take_overdue) returns it.
    pub(crate) fn unpack(&mut self, from: Pid, section: &Section<'_>) -> Unpacked {
        let Some(packed) = Packed::read(section.payload) else { return Unpacked::Malformed };

        if let Some((digest, length)) = packed.first_missing(|digest| self.cache.has(digest)) {
            let patience = self.round_timeout / 8 + handling(length);
            let lack = Lack { digest, patience, is_postponed: false };
            let is_held = self.held.insert(from, section, self.now.saturating_add(patience), lack);
            return if is_held { Unpacked::Held } else { Unpacked::Wanted };
        }
        if !packed.digests().all(|digest| self.cache.spend(self.now, from, digest)) {
            return Unpacked::Wanted;
        }
        let whole = packed.expand(MAX_LARGE_MESSAGE, |digest| self.cache.get(digest));
        whole.map_or(Unpacked::Malformed, Unpacked::Whole)
    }

    /// The packed sections whose missing body has arrived.
    pub(crate) fn take_ready(&mut self) -> Vec<OwnedSection> {
        self.held.take(|_, lack| self.cache.has(&lack.digest))
    }

    /// The packed sections whose senders are to be asked. For each body that is at first one
    /// sender, and after another wait all.
    pub(crate) fn take_overdue(&mut self, now: u64) -> Vec<OwnedSection> {
        self.now = now;
        let mut asked = BTreeSet::new();
        let overdue = self
            .held
            .take(|due_at, lack| due_at <= now && (lack.is_postponed || asked.insert(lack.digest)));

        self.held.reschedule(|due_at, lack| {
            if asked.contains(&lack.digest) && !std::mem::replace(&mut lack.is_postponed, true) {
                *due_at = now.saturating_add(lack.patience);
            }
        });
        overdue
    }

    /// Drops the bodies and sections that were not used for a while.
    pub(crate) fn expire(&mut self, now: u64) {
        let lifetime = MIN_LIFETIME.max(self.round_timeout.saturating_mul(4));
        self.cache.retain(|used_at, length| {
            now.saturating_sub(used_at) <= lifetime.saturating_add(2 * handling(length))
        });

        let longest = lifetime.saturating_add(2 * handling(MAX_BODY));
        self.peers.iter_mut().for_each(|peer| peer.forget_before(now.saturating_sub(longest)));
    }

    pub(crate) fn due_at(&self) -> u64 {
        self.held.due_at()
    }
}
