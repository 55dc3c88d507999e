//! A timestamp oracle: the coordinator reads a majority's counters, stores a larger one at a majority, and takes it as its ticket.

use heardof::prelude::*;

#[derive(State)]
pub struct Tickets {
    pub counter: u64,
    pub wanted: Option<u64>,
    pub ticket: Option<u64>,
}

#[process]
impl Process for Tickets {
    type Input = ();
    type Rounds = (Read, Store, Confirm);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { counter: 0, wanted: None, ticket: None }
    }
}

pub struct Read;
pub struct Store;
pub struct Confirm;

#[round]
impl Round<Tickets> for Read {
    type Message = u64;
    fn send(p: &Tickets, ctx: &Context) -> Outbox<u64> {
        to(ctx.coordinator(), p.counter)
    }
    fn update(p: &mut Tickets, mailbox: &Mailbox<u64>, ctx: &Context) {
        p.wanted = if mailbox.len() > ctx.n() / 2 { mailbox.max().map(|largest| largest + 1) } else { None };
    }
}

#[round]
impl Round<Tickets> for Store {
    type Message = u64;
    fn send(p: &Tickets, _ctx: &Context) -> Outbox<u64> {
        broadcast_some(&p.wanted)
    }
    fn update(p: &mut Tickets, mailbox: &Mailbox<u64>, ctx: &Context) {
        if let Some(wanted) = mailbox.from(ctx.coordinator()) {
            p.counter = p.counter.max(*wanted);
        }
    }
}

#[round]
impl Round<Tickets> for Confirm {
    type Message = u64;
    fn send(p: &Tickets, ctx: &Context) -> Outbox<u64> {
        to(ctx.coordinator(), p.counter)
    }
    fn update(p: &mut Tickets, mailbox: &Mailbox<u64>, ctx: &Context) {
        if let Some(wanted) = p.wanted
            && mailbox.count(|counter| *counter >= wanted) > ctx.n() / 2
        {
            p.ticket = Some(wanted);
        }
    }
}

#[spec]
impl Tickets {
    #[property]
    pub fn unique(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || s[i].ticket.is_none() || s[i].ticket != s[j].ticket)
    }
}
