//! An exclusive session kept alive by heartbeats; clocks advance together.
//! The client counts the timeout from sending a heartbeat, and the server from
//! receiving it, so the client always gives up first.
use heardof::prelude::*;

const SERVER: Pid = Pid::new(0);
const TIMEOUT_MS: u64 = 10_000;
const TICK_MS: u64 = 5_000;

#[derive(Data, Copy)]
pub struct Session {
    pub owner: Pid,
    pub expires_at: u64,
    pub echo: u64,
}

#[derive(State, Default)]
pub struct Node {
    pub now: u64,
    pub session: Option<Session>,
    pub valid_until: u64,
}

impl Node {
    fn active(&self) -> bool {
        self.now < self.valid_until
    }
    fn on_heartbeat(&mut self, from: Pid, sent_at: u64) {
        if self.session.is_none_or(|s| s.owner == from || s.expires_at <= self.now) {
            self.session =
                Some(Session { owner: from, expires_at: self.now + TIMEOUT_MS, echo: sent_at });
        }
    }
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Heartbeat, Renew);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Heartbeat;
#[round]
impl Round<Node> for Heartbeat {
    type Message = u64;
    fn send(p: &Node, ctx: &Context) -> Outbox<u64> {
        if ctx.id() != SERVER { to(SERVER, p.now) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Context) {
        if let Some(from) = ctx.choose_from(&mailbox.senders()) {
            p.on_heartbeat(from, *mailbox.get(from).unwrap());
        }
    }
}

pub struct Renew;
#[round]
impl Round<Node> for Renew {
    type Message = u64;
    fn send(p: &Node, _: &Context) -> Outbox<u64> {
        if let Some(s) = p.session { to(s.owner, s.echo) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, _: &Context) {
        if let Some(&sent_at) = mailbox.get(SERVER) {
            p.valid_until = p.valid_until.max(sent_at + TIMEOUT_MS);
        }
        p.now += TICK_MS;
    }
}

#[spec]
impl Node {
    #[property]
    pub fn exclusive(s: &System<Self>) -> bool {
        s.count(|i| s[i].active()) <= 1
    }
    #[sometimes]
    pub fn failover(s: &System<Self>) -> bool {
        s.exists(|i| s[i].active()) && s.exists(|i| s[i].valid_until > 0 && !s[i].active())
    }
}
