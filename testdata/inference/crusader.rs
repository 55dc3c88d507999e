//! Crusader agreement with fewer than n/3 Byzantine processes: a process outputs a value that a quorum has confirmed, or nothing.

use heardof::prelude::*;

#[derive(Data)]
pub struct Faulty {
    pub f: usize,
}

#[derive(State)]
#[parameters(Faulty)]
pub struct Crusader<V> {
    pub input: V,
    pub confirmed: Option<V>,
    #[output]
    pub output: Option<V>,
}

#[process]
impl<V: Value + Ord> Process for Crusader<V> {
    type Input = V;
    type Rounds = (Echo, Confirm);
    fn init(input: V, _ctx: &Context<Faulty>) -> Self {
        Self { input, confirmed: None, output: None }
    }
    fn faults(q: &Faulty) -> Faults {
        Faults::Byzantine { at_most: q.f }
    }
}

pub struct Echo;
pub struct Confirm;

#[round]
impl<V: Value + Ord> Round<Crusader<V>> for Echo {
    type Message = V;
    fn send(p: &Crusader<V>, _ctx: &Context<Faulty>) -> Outbox<V> {
        broadcast(p.input.clone())
    }
    fn update(p: &mut Crusader<V>, mailbox: &Mailbox<V>, ctx: &Context<Faulty>) {
        if let Some(v) = mailbox.pick(|v| mailbox.count(|m| m == v) + ctx.parameters().f >= ctx.n()) {
            p.confirmed = Some(v.clone());
        }
    }
}

#[round]
impl<V: Value + Ord> Round<Crusader<V>> for Confirm {
    type Message = V;
    fn send(p: &Crusader<V>, _ctx: &Context<Faulty>) -> Outbox<V> {
        broadcast_some(&p.confirmed)
    }
    fn update(p: &mut Crusader<V>, mailbox: &Mailbox<V>, ctx: &Context<Faulty>) {
        if let Some(v) = mailbox.pick(|v| mailbox.count(|m| m == v) > ctx.parameters().f) {
            p.output = Some(v.clone());
        }
    }
}

#[spec]
impl<V: Value + Ord> Crusader<V> {
    #[resilience]
    pub fn enough(n: usize, q: &Faulty) -> bool {
        n > 3 * q.f
    }
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].output.is_none() || s[j].output.is_none() || s[i].output == s[j].output)
    }
}
