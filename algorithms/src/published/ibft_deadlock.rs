//! The locking rule of the first Istanbul BFT (EIP-650).

use heardof::prelude::*;

/// What is wrong.
pub const WHY: &str = "a lock is never released: correct validators lock on different blocks, and \
                       no quorum of them can prepare one again";

/// How many validators may be faulty.
#[derive(Data)]
pub struct Faulty {
    /// At most so many validators are Byzantine: f.
    pub f: usize,
}

/// Two quorums have a correct validator in common.
#[pure]
pub fn quorum(count: usize, n: usize, f: usize) -> bool {
    2 * count > n + f
}

/// A validator that keeps its lock for ever [Saltini, Hyland-Wood, Correctness analysis of IBFT,
/// arXiv:1901.07160]. IBFT 2.0 lets a prepared certificate of a later round replace it.
#[derive(State)]
#[parameters(Faulty)]
pub struct IbftDeadlock<V> {
    /// The block that it proposes while it has no lock.
    pub input: V,
    /// The block that a quorum has prepared. It prepares no other.
    pub lock: Option<V>,
    /// The block that it prepares, and then commits, in this phase.
    pub vote: Option<V>,
    /// The final block.
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for IbftDeadlock<V> {
    type Input = V;
    type Rounds = (PrePrepare, Prepare, Commit);
    fn init(input: V, _ctx: &Context<Faulty>) -> Self {
        Self { input, lock: None, vote: None, decision: None }
    }
    fn faults(faulty: &Faulty) -> Faults {
        Faults::Byzantine { at_most: faulty.f }
    }
}

/// The proposer sends a block, which a validator accepts unless it is locked on another.
pub struct PrePrepare;

#[round]
impl<V: Value + Ord> Round<IbftDeadlock<V>> for PrePrepare {
    type Message = V;
    fn send(p: &IbftDeadlock<V>, ctx: &Context<Faulty>) -> Outbox<V> {
        if ctx.is_coordinator() {
            broadcast(p.lock.clone().unwrap_or(p.input.clone()))
        } else {
            silent()
        }
    }
    fn update(p: &mut IbftDeadlock<V>, mailbox: &Mailbox<V>, ctx: &Context<Faulty>) {
        p.vote =
            mailbox.from(ctx.coordinator()).cloned().filter(|v| p.lock.is_none() || p.lock.is(v));
    }
}

/// A validator locks on the block that a quorum prepares.
pub struct Prepare;

#[round]
impl<V: Value + Ord> Round<IbftDeadlock<V>> for Prepare {
    type Message = V;
    fn send(p: &IbftDeadlock<V>, _ctx: &Context<Faulty>) -> Outbox<V> {
        broadcast_some(&p.vote)
    }
    fn update(p: &mut IbftDeadlock<V>, mailbox: &Mailbox<V>, ctx: &Context<Faulty>) {
        p.vote = p
            .vote
            .clone()
            .filter(|v| quorum(mailbox.count(|m| m == v), ctx.n(), ctx.parameters().f));
        p.lock = p.vote.clone().or(p.lock.clone());
    }
}

/// A block is final once a quorum commits it.
pub struct Commit;

#[round]
impl<V: Value + Ord> Round<IbftDeadlock<V>> for Commit {
    type Message = V;
    fn send(p: &IbftDeadlock<V>, _ctx: &Context<Faulty>) -> Outbox<V> {
        broadcast_some(&p.vote)
    }
    fn update(p: &mut IbftDeadlock<V>, mailbox: &Mailbox<V>, ctx: &Context<Faulty>) {
        if let Some(v) = mailbox.most_often()
            && quorum(mailbox.count(|m| m == v), ctx.n(), ctx.parameters().f)
        {
            p.decision = Some(v.clone());
        }
        p.vote = None;
    }
}

#[spec]
impl<V: Value + Ord> IbftDeadlock<V> {
    /// Fewer than a third of the validators are faulty.
    #[resilience]
    pub fn enough(n: usize, faulty: &Faulty) -> bool {
        n > 3 * faulty.f
    }
    /// No two validators finalise different blocks.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision.is_none() || s[j].decision.is_none() || s[i].decision == s[j].decision
        })
    }
    /// Faulty validators may fall silent, so a quorum of correct ones must remain able to prepare
    /// one block.
    #[property]
    pub fn can_proceed(s: &System<Self>) -> bool {
        s.exists_value(|v| {
            quorum(s.count(|i| s[i].lock.is_none() || s[i].lock.is(v)), s.n(), s.parameters().f)
        })
    }
}
