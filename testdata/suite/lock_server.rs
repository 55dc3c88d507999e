//! A server grants one lock to its clients. Lost messages are not repeated.

use heardof::prelude::*;

#[derive(Data)]
pub struct Setup {
    pub server: Pid,
}

#[derive(State)]
#[parameters(Setup)]
pub struct LockServer {
    /// At the server: no client has the lock.
    pub free: bool,
    /// At the server: the client that is about to be told.
    pub grant: Option<Pid>,
    pub holds: bool,
    pub releasing: bool,
}

#[process]
impl Process for LockServer {
    type Input = ();
    type Rounds = (Lock, Grant, Unlock);
    fn init(_input: (), ctx: &Context<Setup>) -> Self {
        Self {
            free: ctx.id() == ctx.parameters().server,
            grant: None,
            holds: false,
            releasing: false,
        }
    }
}

pub struct Lock;

#[round]
impl Round<LockServer> for Lock {
    type Message = ();
    fn send(p: &LockServer, ctx: &Context<Setup>) -> Outbox<Self::Message> {
        if p.holds { silent() } else { to(ctx.parameters().server, ()) }
    }
    fn update(p: &mut LockServer, mailbox: &Mailbox<Self::Message>, ctx: &Context<Setup>) {
        if p.free
            && let Some(client) = ctx.choose_from(&mailbox.senders())
        {
            p.free = false;
            p.grant = Some(client);
        }
    }
}

pub struct Grant;

#[round]
impl Round<LockServer> for Grant {
    type Message = ();
    fn send(p: &LockServer, _ctx: &Context<Setup>) -> Outbox<Self::Message> {
        match p.grant {
            Some(client) => to(client, ()),
            None => silent(),
        }
    }
    fn update(p: &mut LockServer, mailbox: &Mailbox<Self::Message>, ctx: &Context<Setup>) {
        p.grant = None;
        if !mailbox.is_empty() {
            p.holds = true;
        } else if p.holds && ctx.coin() {
            p.holds = false;
            p.releasing = true;
        }
    }
}

pub struct Unlock;

#[round]
impl Round<LockServer> for Unlock {
    type Message = ();
    fn send(p: &LockServer, ctx: &Context<Setup>) -> Outbox<Self::Message> {
        if p.releasing { to(ctx.parameters().server, ()) } else { silent() }
    }
    fn update(p: &mut LockServer, mailbox: &Mailbox<Self::Message>, _ctx: &Context<Setup>) {
        p.releasing = false;
        if !mailbox.is_empty() {
            p.free = true;
        }
    }
}

#[spec]
impl LockServer {
    #[property]
    pub fn mutual_exclusion(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || !s[i].holds || !s[j].holds)
    }
    #[sometimes]
    pub fn released(s: &System<Self>) -> bool {
        s.exists(|i| s[i].releasing && i != s.parameters().server)
    }
}
