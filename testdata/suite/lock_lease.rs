//! A server leases a lock. A client counts from its request, and stops a margin before the server.
use heardof::prelude::*;
use heardof::roles::Roles;

const TTL: u64 = 50;
const DRIFT: u64 = 10;
const USE: u64 = TTL - 2 * DRIFT;

#[derive(Data, Copy)]
pub enum Role {
    Server,
    Client,
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
pub struct Node {
    /// Client: attempt number, and time left since the attempt began.
    pub seq: u64,
    pub left: u64,
    pub active: bool,
    /// Server.
    pub owner: Option<Pid>,
    pub granted: u64,
    pub ttl: u64,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ask, Grant);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Ask;
#[round]
impl Round<Node> for Ask {
    type Message = u64;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<u64> {
        if p.left > 0 { to(ctx.parameters().only(Role::Server), p.seq) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        if let Some(c) = ctx.choose_from(&mailbox.senders())
            && let Some(&seq) = mailbox.get(c)
            && (p.owner.is_none() || p.owner == Some(c))
        {
            p.owner = Some(c);
            p.granted = seq;
            p.ttl = TTL;
        }
    }
}

pub struct Grant;
#[round]
impl Round<Node> for Grant {
    type Message = u64;
    fn send(p: &Node, _: &Ctx) -> Outbox<u64> {
        match p.owner {
            Some(c) => to(c, p.granted),
            None => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        if ctx.parameters().is(ctx.id(), Role::Server) {
            if p.ttl > 0 {
                p.ttl -= 1;
            }
            if p.ttl == 0 {
                p.owner = None;
            }
        } else if p.left > 0 {
            if mailbox.any(|&seq| seq == p.seq) {
                p.active = true;
            }
            p.left -= 1;
            if p.left == 0 {
                p.active = false;
            }
        } else if ctx.coin() {
            p.seq += 1;
            p.left = USE;
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn one_server(_n: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Server) == 1
    }
    #[property]
    pub fn exclusive(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || !(s[i].active && s[j].active))
    }
    #[sometimes]
    pub fn second(s: &System<Self>) -> bool {
        s.exists(|i| s[i].active && s[i].seq == 2)
    }
}
