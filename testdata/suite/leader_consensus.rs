//! Each process votes for one candidate. Who has collected a majority leads, and decides its input.

use heardof::prelude::*;

#[derive(State)]
pub struct LeaderConsensus<V> {
    pub input: V,
    pub voted_for: Option<Pid>,
    pub votes: Set<Pid>,
    pub leader: bool,
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value> Process for LeaderConsensus<V> {
    type Input = V;
    type Rounds = (Canvass, Vote);
    fn init(input: V, _ctx: &Context) -> Self {
        Self { input, voted_for: None, votes: Set::new(), leader: false, decision: None }
    }
}

pub struct Canvass;

#[round]
impl<V: Value> Round<LeaderConsensus<V>> for Canvass {
    type Message = ();
    fn send(_p: &LeaderConsensus<V>, _ctx: &Context) -> Outbox<Self::Message> {
        broadcast(())
    }
    fn update(p: &mut LeaderConsensus<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if p.voted_for.is_none() {
            p.voted_for = ctx.choose_from(&mailbox.senders());
        }
        if p.leader {
            p.decision = Some(p.input.clone());
        }
    }
}

pub struct Vote;

#[round]
impl<V: Value> Round<LeaderConsensus<V>> for Vote {
    type Message = ();
    fn send(p: &LeaderConsensus<V>, _ctx: &Context) -> Outbox<Self::Message> {
        match p.voted_for {
            Some(candidate) => to(candidate, ()),
            None => silent(),
        }
    }
    fn update(p: &mut LeaderConsensus<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        p.votes.extend(mailbox.senders());
        if 2 * p.votes.len() > ctx.n() {
            p.leader = true;
        }
    }
}

#[spec]
impl<V: Value> LeaderConsensus<V> {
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
