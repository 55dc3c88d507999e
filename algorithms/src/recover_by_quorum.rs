//! How a process that has lost its memory comes back.

use heardof::prelude::*;

/// What a process had written, and whether it still has it.
#[derive(Data)]
pub struct Disk<V> {
    /// The last record. Later records are greater.
    pub written: V,
    /// The disk is gone.
    pub lost: bool,
}

/// Recovery by a quorum [after Liskov, Cowling, Viewstamped Replication Revisited, MIT 2012,
/// Section 4.3]: who has lost its disk takes the latest record that more than n/2 processes tell.
/// So it knows what a majority had written, its own records included: all that counts of what it
/// said.
#[derive(State)]
pub struct RecoverByQuorum<V> {
    /// What was on the disk before anything was lost. Nobody reads it.
    #[ghost]
    pub written: V,
    /// The latest record this process knows; it may take part in other algorithms as soon as it has
    /// one.
    #[output]
    pub record: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for RecoverByQuorum<V> {
    type Input = Disk<V>;
    type Rounds = (Tell,);
    fn init(input: Disk<V>, _ctx: &Context) -> Self {
        Self {
            record: if input.lost { None } else { Some(input.written.clone()) },
            written: input.written,
        }
    }
}

/// Who remembers tells all.
pub struct Tell;

#[round]
impl<V: Value + Ord> Round<RecoverByQuorum<V>> for Tell {
    type Message = V;
    fn send(p: &RecoverByQuorum<V>, _ctx: &Context) -> Outbox<V> {
        broadcast_some(&p.record)
    }
    fn update(p: &mut RecoverByQuorum<V>, mailbox: &Mailbox<V>, ctx: &Context) {
        if p.record.is_none() && 2 * mailbox.len() > ctx.n() {
            p.record = mailbox.max().cloned();
        }
    }
    fn ready(p: &RecoverByQuorum<V>, mailbox: &Mailbox<V>, ctx: &Context) -> Progress {
        if p.record.is_some() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[spec]
impl<V: Value + Ord> RecoverByQuorum<V> {
    /// What a majority had written is not forgotten: who comes back knows it, or something later.
    #[invariant]
    pub fn remembered(s: &System<Self>) -> bool {
        s.forall_value(|v: &V| {
            2 * s.count(|j| s[j].written >= *v) <= s.n()
                || s.forall(|i| s[i].record.clone().is_none_or(|r| r >= *v || r == s[i].written))
        })
    }
    /// Nothing is made up.
    #[invariant]
    pub fn from_disks(s: &System<Self>) -> bool {
        s.forall(|i| s[i].record.is_none() || s.exists(|j| s[i].record.is(&s[j].written)))
    }
    /// Everybody hears a majority that remembers.
    #[liveness]
    pub fn a_quorum(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        ho.forall(|p| 2 * ho.count(|q| ho.of(p).contains(&q) && s[q].record.is_some()) > ho.n())
    }
    /// Everybody is back.
    #[progress(stage = 1)]
    pub fn all_back(s: &System<Self>) -> bool {
        s.forall(|i| s[i].record.is_some())
    }
    /// Everybody comes back.
    #[termination]
    pub fn recovery(s: &System<Self>) -> bool {
        s.forall(|i| s[i].record.is_some())
    }
}
