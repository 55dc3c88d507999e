//! The ticket lock. A server keeps the two shared counters.

use heardof::prelude::*;

#[derive(Data)]
pub struct Setup {
    pub server: Pid,
}

#[derive(Data)]
pub enum Stage {
    Idle,
    Waiting,
    Critical,
    Leaving,
}

#[derive(State)]
#[parameters(Setup)]
pub struct TicketLock {
    pub next: u64,
    pub serving: u64,
    /// At the server: the client that gets the ticket `next`.
    pub customer: Option<Pid>,
    pub stage: Stage,
    pub ticket: u64,
}

#[process]
impl Process for TicketLock {
    type Input = ();
    type Rounds = (Ask, Issue, Call, Leave);
    fn init(_input: (), _ctx: &Context<Setup>) -> Self {
        Self { next: 0, serving: 0, customer: None, stage: Stage::Idle, ticket: 0 }
    }
}

pub struct Ask;

#[round]
impl Round<TicketLock> for Ask {
    type Message = ();
    fn send(p: &TicketLock, ctx: &Context<Setup>) -> Outbox<Self::Message> {
        if p.stage == Stage::Idle { to(ctx.parameters().server, ()) } else { silent() }
    }
    fn update(p: &mut TicketLock, mailbox: &Mailbox<Self::Message>, ctx: &Context<Setup>) {
        p.customer = ctx.choose_from(&mailbox.senders());
    }
}

pub struct Issue;

#[round]
impl Round<TicketLock> for Issue {
    type Message = u64;
    fn send(p: &TicketLock, _ctx: &Context<Setup>) -> Outbox<Self::Message> {
        match p.customer {
            Some(client) => to(client, p.next),
            None => silent(),
        }
    }
    fn update(p: &mut TicketLock, mailbox: &Mailbox<Self::Message>, ctx: &Context<Setup>) {
        if p.customer.take().is_some() {
            p.next += 1;
        }
        if let Some(ticket) = mailbox.from(ctx.parameters().server) {
            p.ticket = *ticket;
            p.stage = Stage::Waiting;
        }
    }
}

pub struct Call;

#[round]
impl Round<TicketLock> for Call {
    type Message = u64;
    fn send(p: &TicketLock, ctx: &Context<Setup>) -> Outbox<Self::Message> {
        if ctx.id() == ctx.parameters().server { broadcast(p.serving) } else { silent() }
    }
    fn update(p: &mut TicketLock, mailbox: &Mailbox<Self::Message>, ctx: &Context<Setup>) {
        if p.stage == Stage::Waiting && mailbox.any(|serving| p.ticket <= *serving) {
            p.stage = Stage::Critical;
        } else if p.stage == Stage::Critical && ctx.coin() {
            p.stage = Stage::Leaving;
        }
    }
}

pub struct Leave;

#[round]
impl Round<TicketLock> for Leave {
    type Message = ();
    fn send(p: &TicketLock, ctx: &Context<Setup>) -> Outbox<Self::Message> {
        if p.stage == Stage::Leaving { to(ctx.parameters().server, ()) } else { silent() }
    }
    fn update(p: &mut TicketLock, mailbox: &Mailbox<Self::Message>, _ctx: &Context<Setup>) {
        if p.stage == Stage::Leaving {
            p.stage = Stage::Idle;
        }
        if !mailbox.is_empty() {
            p.serving += 1;
        }
    }
}

#[spec]
impl TicketLock {
    #[property]
    pub fn mutual_exclusion(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            i == j || s[i].stage != Stage::Critical || s[j].stage != Stage::Critical
        })
    }
    #[sometimes]
    pub fn second_turn(s: &System<Self>) -> bool {
        s.exists(|i| s[i].stage == Stage::Critical && s[i].ticket > 0)
    }
}
