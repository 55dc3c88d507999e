//! An observed-remove set without tombstones (one element), first draft.
use heardof::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
#[derive(Data)]
pub struct Dot(pub Pid, pub u64);
#[derive(Data, Default)]
pub struct Orswot {
    pub clock: BTreeMap<Pid, u64>,
    pub dots: BTreeSet<Dot>,
}
#[pure]
impl Orswot {
    fn seen(&self, d: &Dot) -> bool {
        self.clock.get(&d.0).copied().unwrap_or(0) >= d.1
    }
    fn absorb(&mut self, other: &Self) {
        self.dots.retain(|d| other.dots.contains(d) || !other.seen(d));
        for d in &other.dots {
            if !self.seen(d) {
                self.dots.insert(d.clone());
            }
        }
        for (q, c) in &other.clock {
            let e = self.clock.entry(*q).or_insert(0);
            *e = (*e).max(*c);
        }
    }
}
#[derive(State)]
#[requests(bool)]
pub struct Replica {
    pub set: Orswot,
}
#[process]
impl Process for Replica {
    type Input = ();
    type Rounds = (Gossip,);
    fn init(_: (), _ctx: &Context<(), bool>) -> Self {
        Self { set: Orswot::default() }
    }
}
pub struct Gossip;
#[round]
impl Round<Replica> for Gossip {
    type Message = Orswot;
    fn send(p: &Replica, _ctx: &Context<(), bool>) -> Outbox<Orswot> {
        broadcast(p.set.clone())
    }
    fn update(p: &mut Replica, mailbox: &Mailbox<Orswot>, ctx: &Context<(), bool>) {
        for (_, m) in mailbox.iter() {
            p.set.absorb(m);
        }
        if let Some(&add) = ctx.request() {
            p.set.dots.clear();
            if add {
                let c = p.set.clock.entry(ctx.id()).or_default();
                *c += 1;
                p.set.dots.insert(Dot(ctx.id(), *c));
            }
        }
    }
}
#[spec]
impl Replica {
    #[property]
    pub fn no_return(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| {
            new[i].set.dots.iter().all(|d| old[i].set.dots.contains(d) || !old[i].set.seen(d))
        })
    }
}
