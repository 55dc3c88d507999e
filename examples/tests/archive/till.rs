//! A sum at p0. A request adds to it, and is answered with the new sum. A sample contains the
//! fingerprint of this algorithm.

use heardof::prelude::*;

#[derive(State, Default)]
#[requests(u64)]
pub struct Till {
    pub sum: u64,
    /// The number of each client's last call, and its answer.
    pub served: Map<Pid, (u64, u64)>,
    pub number: u64,
    pub open: Option<u64>,
    pub result: Option<u64>,
}

#[process]
impl Process for Till {
    type Input = ();
    type Rounds = (Ask, Tell);
    fn init(_: (), _: &Context<(), u64>) -> Self {
        Self::default()
    }
}

pub struct Ask;
pub struct Tell;

#[round]
impl Round<Till> for Ask {
    type Message = Option<(u64, u64)>;
    fn send(p: &Till, _: &Context<(), u64>) -> Outbox<Self::Message> {
        broadcast(p.open.map(|amount| (p.number, amount)))
    }
    fn update(p: &mut Till, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), u64>) {
        p.result = None;
        for (client, call) in mailbox.iter() {
            if let Some((number, amount)) = *call
                && ctx.id() == Pid::new(0)
                && p.served.get(&client).is_none_or(|last| last.0 < number)
            {
                p.sum += amount;
                p.served.insert(client, (number, p.sum));
            }
        }
    }
}

#[round]
impl Round<Till> for Tell {
    type Message = Map<Pid, (u64, u64)>;
    fn send(p: &Till, _: &Context<(), u64>) -> Outbox<Self::Message> {
        broadcast(p.served.clone())
    }
    fn update(p: &mut Till, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), u64>) {
        if let Some(served) = mailbox.from(Pid::new(0))
            && let Some(&(number, sum)) = served.get(&ctx.id())
            && number == p.number
            && p.open.is_some()
        {
            p.open = None;
            p.result = Some(sum);
        }
        if p.open.is_none()
            && let Some(&amount) = ctx.request()
        {
            p.number += 1;
            p.open = Some(amount);
        }
    }
}

#[pure]
impl Linearizable for Till {
    type Object = u64;
    type Answer = u64;
    fn initial_object() -> u64 {
        0
    }
    fn execute(sum: &u64, amount: &u64) -> (u64, u64) {
        (*sum + *amount, *sum + *amount)
    }
    fn pending(&self) -> Option<u64> {
        self.open
    }
    fn answer(&self, next: &Self) -> Option<u64> {
        next.result
    }
}

#[spec(Linearizable)]
impl Till {}
