//! A lock service reassigns its lock at any time, with a larger fencing token.
//! Storage durably keeps the largest token seen and rejects smaller ones, so a
//! paused writer cannot append after its successor.
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Lock,
    Storage,
    Writer,
}
type Ctx = Context<Roles<Role>>;

#[derive(Data, Copy)]
pub struct Record {
    pub writer: Pid,
    pub token: u64,
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
pub struct Node {
    pub issued: u64,
    pub holder: Option<Pid>,
    pub token: Option<u64>,
    pub fence: u64,
    pub journal: Vec<Record>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Grant, Append);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.token = None;
    }
}

pub struct Grant;
#[round]
impl Round<Node> for Grant {
    type Message = u64;
    fn send(p: &Node, _: &Ctx) -> Outbox<u64> {
        match p.holder {
            Some(writer) => to(writer, p.issued),
            None => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        let roles = ctx.parameters();
        if roles.is(ctx.id(), Role::Lock) && ctx.coin() {
            p.holder = ctx.choose_from(&roles.members(Role::Writer));
            p.issued += 1;
        } else if let Some(&token) = mailbox.get(roles.only(Role::Lock)) {
            p.token = Some(token);
        }
    }
}

pub struct Append;
#[round]
impl Round<Node> for Append {
    type Message = u64;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<u64> {
        let Some(token) = p.token else { return silent() };
        to(ctx.parameters().only(Role::Storage), token)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, _: &Ctx) {
        for (writer, &token) in mailbox.iter() {
            if token < p.fence {
                continue;
            }
            p.fence = token;
            p.journal.push(Record { writer, token });
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn deployment(_n: usize, r: &Roles<Role>) -> bool {
        r.count(Role::Lock) == 1 && r.count(Role::Storage) == 1
    }
    #[property]
    pub fn tokens_ascend(s: &System<Self>) -> bool {
        s.forall(|i| s[i].journal.windows(2).all(|w| w[0].token <= w[1].token))
    }
    #[property]
    pub fn unique_tokens(s: &System<Self>) -> bool {
        s.forall_pairs(|a, b| a == b || s[a].token.is_none() || s[a].token != s[b].token)
    }
    #[sometimes]
    pub fn takeover(s: &System<Self>) -> bool {
        s.exists(|i| s[i].journal.windows(2).any(|w| w[0].writer != w[1].writer))
    }
}
