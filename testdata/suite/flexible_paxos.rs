//! Flexible Paxos: only quorums of different kinds intersect.

use heardof::prelude::*;

#[derive(Data)]
pub struct Vote<V> {
    pub ballot: Phase,
    pub value: V,
}

#[derive(Data)]
pub struct Quorums {
    pub promises: usize,
    pub votes: usize,
}

#[derive(State)]
#[parameters(Quorums)]
pub struct Paxos<V> {
    pub input: V,
    pub accepted: Option<Vote<V>>,
    pub proposal: Option<V>,
    #[output]
    pub decision: Option<V>,
}

#[process]
impl<V: Value> Process for Paxos<V> {
    type Input = V;
    type Rounds = (Promise, Accept, Learn);
    fn init(input: V, _ctx: &Context<Quorums>) -> Self {
        Self { input, accepted: None, proposal: None, decision: None }
    }
}

pub struct Promise;

#[round]
impl<V: Value> Round<Paxos<V>> for Promise {
    type Message = Option<Vote<V>>;
    fn send(p: &Paxos<V>, ctx: &Context<Quorums>) -> Outbox<Self::Message> {
        to(ctx.coordinator(), p.accepted.clone())
    }
    fn update(p: &mut Paxos<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Quorums>) {
        if mailbox.len() >= ctx.parameters().promises {
            p.proposal = match mailbox.max_by_key(|m| m.as_ref().map(|vote| vote.ballot)) {
                Some(Some(vote)) => Some(vote.value.clone()),
                _ => Some(p.input.clone()),
            };
        }
    }
}

pub struct Accept;

#[round]
impl<V: Value> Round<Paxos<V>> for Accept {
    type Message = V;
    fn send(p: &Paxos<V>, _ctx: &Context<Quorums>) -> Outbox<Self::Message> {
        broadcast_some(&p.proposal)
    }
    fn update(p: &mut Paxos<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Quorums>) {
        p.proposal = None;
        if let Some(value) = mailbox.from(ctx.coordinator()) {
            p.accepted = Some(Vote { ballot: ctx.phase(), value: value.clone() });
        }
    }
}

pub struct Learn;

#[round]
impl<V: Value> Round<Paxos<V>> for Learn {
    type Message = V;
    fn send(p: &Paxos<V>, ctx: &Context<Quorums>) -> Outbox<Self::Message> {
        match &p.accepted {
            Some(vote) if vote.ballot == ctx.phase() => broadcast(vote.value.clone()),
            _ => silent(),
        }
    }
    fn update(p: &mut Paxos<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context<Quorums>) {
        if mailbox.len() >= ctx.parameters().votes {
            p.decision = mailbox.pick(|_| true).cloned();
        }
    }
}

#[spec]
impl<V: Value> Paxos<V> {
    #[resilience]
    pub fn intersect(n: usize, q: &Quorums) -> bool {
        q.promises <= n && q.votes <= n && q.promises + q.votes > n
    }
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
