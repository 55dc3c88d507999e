//! Multi-Paxos. A leader proposes again all slots that it recovers, and a request in any free slot.

use heardof::prelude::*;

#[derive(Data)]
pub struct Vote<V> {
    pub ballot: Phase,
    pub value: V,
}

#[derive(State)]
#[requests((u64, V))]
pub struct MultiPaxos<V> {
    pub accepted: Map<u64, Vote<V>>,
    pub proposals: Map<u64, V>,
    #[output]
    pub chosen: Map<u64, V>,
}

#[process]
impl<V: Value> Process for MultiPaxos<V> {
    type Input = ();
    type Rounds = (Promise, Accept, Learn);
    fn init(_input: (), _ctx: &Context<(), (u64, V)>) -> Self {
        Self { accepted: Map::new(), proposals: Map::new(), chosen: Map::new() }
    }
}

pub struct Promise;

#[round]
impl<V: Value> Round<MultiPaxos<V>> for Promise {
    type Message = Map<u64, Vote<V>>;
    fn send(p: &MultiPaxos<V>, ctx: &Context<(), (u64, V)>) -> Outbox<Self::Message> {
        to(ctx.coordinator(), p.accepted.clone())
    }
    fn update(
        p: &mut MultiPaxos<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<(), (u64, V)>,
    ) {
        if 2 * mailbox.len() > ctx.n() {
            if let Some((slot, value)) = ctx.request() {
                p.proposals.insert(*slot, value.clone());
            }
            for slot in mailbox.join(|votes| votes.keys()).unwrap_or_default().iter() {
                let latest = mailbox.max_by_key(|votes| votes.get(slot).map(|vote| vote.ballot));
                if let Some(vote) = latest.and_then(|votes| votes.get(slot)) {
                    p.proposals.insert(*slot, vote.value.clone());
                }
            }
        }
    }
}

pub struct Accept;

#[round]
impl<V: Value> Round<MultiPaxos<V>> for Accept {
    type Message = Map<u64, V>;
    fn send(p: &MultiPaxos<V>, ctx: &Context<(), (u64, V)>) -> Outbox<Self::Message> {
        if ctx.is_coordinator() { broadcast(p.proposals.clone()) } else { silent() }
    }
    fn update(
        p: &mut MultiPaxos<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<(), (u64, V)>,
    ) {
        p.proposals = mailbox.from(ctx.coordinator()).cloned().unwrap_or_default();
        for (slot, value) in p.proposals.iter() {
            p.accepted.insert(*slot, Vote { ballot: ctx.phase(), value: value.clone() });
        }
    }
}

pub struct Learn;

#[round]
impl<V: Value> Round<MultiPaxos<V>> for Learn {
    type Message = Set<u64>;
    fn send(p: &MultiPaxos<V>, _ctx: &Context<(), (u64, V)>) -> Outbox<Self::Message> {
        broadcast(p.proposals.keys())
    }
    fn update(
        p: &mut MultiPaxos<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<(), (u64, V)>,
    ) {
        for (slot, value) in p.proposals.iter() {
            if 2 * mailbox.count(|slots| slots.contains(slot)) > ctx.n() {
                p.chosen.insert(*slot, value.clone());
            }
        }
        p.proposals.clear();
    }
}

#[spec]
impl<V: Value> MultiPaxos<V> {
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].chosen.iter().all(|(slot, v)| s[j].chosen.get(slot).is_none_or(|w| v == w))
        })
    }
    #[sometimes]
    pub fn two_slots(s: &System<Self>) -> bool {
        s.n() > 1 && s.exists(|i| s[i].chosen.len() > 1)
    }
}
