//! The ABD register: atomic reads and writes without consensus.
//!
//! Differences from the papers:
//!
//! - Every process is a replica and a client. An operation takes one phase, and the operations of
//!   one phase are concurrent.
//! - Replicas broadcast their versions and tags instead of answering each client.
//! - An operation that misses a majority is abandoned, not resumed. Its version may still spread. A
//!   writer therefore stores its version at once, which keeps it from using the tag again for
//!   another value.

use heardof::prelude::*;

/// The rank of a write: by counter, then by writer.
#[derive(Data, Copy)]
pub struct Tag {
    /// Greater than every counter that the writer has seen. The initial value has 0.
    pub counter: u64,
    /// Separates concurrent writes.
    pub writer: Pid,
}

/// A value of the register.
#[derive(Data, Copy)]
pub struct Version {
    /// Identifies the write.
    pub tag: Tag,
    /// What was written; initially 0.
    pub value: u64,
}

/// What a client asks for at the start of a phase.
#[derive(Data, Copy)]
pub enum Operation {
    /// Return the value.
    Read,
    /// Replace the value.
    Write(u64),
}

/// The register of [Attiya, Bar-Noy, Dolev, Sharing memory robustly in message-passing systems,
/// JACM 42(1), 1995] with the tags for several writers of [Lynch, Shvartsman, FTCS 1997]. It
/// tolerates fewer than n/2 benign faults.
#[derive(State)]
#[requests(Operation)]
pub struct Abd {
    /// The latest version that this replica knows.
    pub stored: Version,
    /// The running operation, and the version that it reads or writes.
    pub pending: Option<(Operation, Version)>,
    /// The version of the last completed operation.
    #[output]
    pub returned: Option<Version>,
    /// The values that this process has begun to write, by counter.
    #[ghost]
    pub written: Map<u64, u64>,
}

#[process]
impl Process for Abd {
    type Input = ();
    type Rounds = (Query, Store, Acknowledge);
    /// Each client has results of its own.
    const TRANSFERABLE: bool = false;
    fn init(_input: (), ctx: &Context<(), Operation>) -> Self {
        let stored = Version { tag: Tag { counter: 0, writer: ctx.coordinator() }, value: 0 };
        Self { stored, pending: None, returned: None, written: Map::new() }
    }
}

/// A client learns the latest version of a majority. A read takes it, and a write takes a greater
/// tag.
pub struct Query;
/// Clients send their versions to the replicas: also readers, so that no later read returns an
/// older one.
pub struct Store;
/// An operation completes when a majority has its version or a later one.
pub struct Acknowledge;

#[round]
impl Round<Abd> for Query {
    type Message = Version;
    fn send(p: &Abd, _ctx: &Context<(), Operation>) -> Outbox<Version> {
        broadcast(p.stored)
    }
    fn update(p: &mut Abd, mailbox: &Mailbox<Version>, ctx: &Context<(), Operation>) {
        let Some(&operation) = ctx.request() else { return };
        if 2 * mailbox.len() <= ctx.n() {
            return;
        }
        let mut version =
            *mailbox.max_by_key(|version| version.tag).expect("a majority is not empty");
        if let Operation::Write(value) = operation {
            let counter = version.tag.counter.max(p.stored.tag.counter) + 1;
            version = Version { tag: Tag { counter, writer: ctx.id() }, value };
            p.stored = version;
            p.written.insert(counter, value);
        }
        p.pending = Some((operation, version));
    }
}

#[round]
impl Round<Abd> for Store {
    type Message = Version;
    fn send(p: &Abd, _ctx: &Context<(), Operation>) -> Outbox<Version> {
        match p.pending {
            Some((_, version)) => broadcast(version),
            None => silent(),
        }
    }
    fn update(p: &mut Abd, mailbox: &Mailbox<Version>, _ctx: &Context<(), Operation>) {
        if let Some(latest) = mailbox.max_by_key(|version| version.tag)
            && latest.tag > p.stored.tag
        {
            p.stored = *latest;
        }
    }
}

#[round]
impl Round<Abd> for Acknowledge {
    type Message = Tag;
    fn send(p: &Abd, _ctx: &Context<(), Operation>) -> Outbox<Tag> {
        broadcast(p.stored.tag)
    }
    fn update(p: &mut Abd, mailbox: &Mailbox<Tag>, ctx: &Context<(), Operation>) {
        let Some((_, version)) = p.pending.take() else { return };
        if 2 * mailbox.count(|tag| *tag >= version.tag) > ctx.n() {
            p.returned = Some(version);
        }
    }
}

/// Together the properties make the register linearisable: order the operations by tag, and each
/// write before its reads.
#[spec]
impl Abd {
    /// An operation that begins after another has completed has no smaller tag, and a greater one
    /// if it writes.
    #[property]
    pub fn real_time_order(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall_pairs(|i, j| match (old[i].pending, new[i].pending, old[j].returned) {
            (None, Some((Operation::Read, version)), Some(earlier)) => version.tag >= earlier.tag,
            (None, Some((Operation::Write(_), version)), Some(earlier)) => {
                version.tag > earlier.tag
            }
            _ => true,
        })
    }
    /// An operation returns the value that was written with its tag.
    #[property]
    pub fn integrity(s: &System<Self>) -> bool {
        s.forall(|i| s[i].returned.is_none_or(|version| Self::is_written(s, version)))
    }
    /// No tag is used for a second value.
    #[property]
    pub fn unique_tags(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            old[i].written.iter().all(|(counter, value)| new[i].written.get(counter) == Some(value))
        })
    }

    /// Whether this is the initial value, or its writer has written it.
    pub fn is_written(s: &System<Self>, version: Version) -> bool {
        let Tag { counter, writer } = version.tag;
        if counter == 0 {
            version.value == 0
        } else {
            s[writer].written.get(&counter) == Some(&version.value)
        }
    }
    /// A majority has the version of a completed operation, or a later one.
    #[invariant(always)]
    pub fn at_a_majority(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].returned
                .is_none_or(|version| 2 * s.count(|j| s[j].stored.tag >= version.tag) > s.n())
        })
    }
    /// A replica never goes back to a smaller tag.
    #[lemma(rounds(Query, Store))]
    pub fn tags_grow(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].stored.tag <= new[i].stored.tag)
    }
    /// A writer remembers its greatest counter.
    #[invariant(always)]
    pub fn counters_grow(s: &System<Self>) -> bool {
        s.forall(|i| s[i].written.keys().all(|counter| *counter <= s[i].stored.tag.counter))
    }
    /// `unique_tags`, as a step of the induction.
    #[lemma(rounds(Query))]
    pub fn writes_stay(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            old[i].written.iter().all(|(counter, value)| new[i].written.get(counter) == Some(value))
        })
    }
    /// A stored version changes only by a write.
    #[lemma(rounds(Query))]
    pub fn stored_by_writer(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].stored == old[i].stored || Self::is_written(new, new[i].stored))
    }
    /// All versions come from writes.
    #[invariant(always)]
    pub fn from_writes(s: &System<Self>) -> bool {
        s.forall(|i| {
            Self::is_written(s, s[i].stored)
                && s[i].pending.is_none_or(|(_, version)| Self::is_written(s, version))
                && s[i].returned.is_none_or(|version| Self::is_written(s, version))
        })
    }
}
