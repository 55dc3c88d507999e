//! Every process tosses a coin, broadcasts it, and waits for all; after three rounds all have
//! counted the same heads.
//!
//! The messages are random, so no other process can reconstruct them: a process must remember its
//! own after a crash.

use heardof::prelude::*;

/// A process that counts heads.
#[derive(State)]
pub struct Tosses {
    /// So far.
    pub heads: usize,
    /// In all three rounds.
    #[output]
    pub decision: Option<usize>,
}

#[process]
impl Process for Tosses {
    type Input = ();
    type Rounds = (Toss,);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { heads: 0, decision: None }
    }
}

/// Every process broadcasts its toss.
pub struct Toss;

#[round]
impl Round<Tosses> for Toss {
    type Message = bool;
    fn send(_p: &Tosses, ctx: &Context) -> Outbox<bool> {
        broadcast(ctx.coin())
    }
    fn update(p: &mut Tosses, mailbox: &Mailbox<bool>, ctx: &Context) {
        p.heads = p.heads + mailbox.count(|side| *side);
        if ctx.round() == 2 {
            p.decision = Some(p.heads);
        }
    }
    fn ready(_p: &Tosses, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress {
        if mailbox.len() == ctx.n() { Progress::GoAhead } else { Progress::Block }
    }
}

#[spec]
impl Tosses {
    /// All count the same.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            implies(
                s[i].decision.is_some() && s[j].decision.is_some(),
                s[i].decision == s[j].decision,
            )
        })
    }
    /// A count stays.
    #[property]
    pub fn irrevocability(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| implies(old[i].decision.is_some(), new[i].decision == old[i].decision))
    }
    /// Every process decides.
    #[termination]
    pub fn termination(s: &System<Self>) -> bool {
        s.forall(|i| s[i].decision.is_some())
    }
    /// Every process hears all processes.
    #[safety]
    pub fn complete(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
}
