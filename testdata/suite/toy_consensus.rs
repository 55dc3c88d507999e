//! Each process votes once, and a majority of equal votes decides.

use heardof::prelude::*;

#[derive(State)]
#[requests(V)]
pub struct ToyConsensus<V> {
    pub vote: Option<V>,
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value> Process for ToyConsensus<V> {
    type Input = ();
    type Rounds = (Vote,);
    fn init(_input: (), _ctx: &Context<(), V>) -> Self {
        Self { vote: None, decision: None }
    }
}

pub struct Vote;

#[round]
impl<V: Value> Round<ToyConsensus<V>> for Vote {
    type Message = V;
    fn send(p: &ToyConsensus<V>, _ctx: &Context<(), V>) -> Outbox<Self::Message> {
        broadcast_some(&p.vote)
    }
    fn update(p: &mut ToyConsensus<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), V>) {
        if let Some(v) = mailbox.pick(|_| true)
            && 2 * mailbox.count(|m| m == v) > ctx.n()
        {
            p.decision = Some(v.clone());
        }
        if p.vote.is_none() {
            p.vote = ctx.request().cloned();
        }
    }
}

#[spec]
impl<V: Value> ToyConsensus<V> {
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].decision.is_none() || s[j].decision.is_none() || s[i].decision == s[j].decision
        })
    }
    #[sometimes]
    pub fn decided(s: &System<Self>) -> bool {
        s.n() > 2 && s.exists(|i| s[i].decision.is_some())
    }
}
