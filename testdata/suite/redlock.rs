//! Redlock on servers without persistence (Redis manual, "Distributed Locks", on crash recovery). A phase is a tick.
//! Expected: holds. A restarted server grants nothing for the lifetime of a key.
use heardof::prelude::*;
use heardof::roles::Roles;

const TTL: u8 = 3;

#[derive(Data, Copy)]
pub enum Role {
    Server,
    Client,
}

#[derive(Data)]
pub enum Machine {
    Server { key: Option<(Pid, u64)>, busy_for: u8 },
    Client { attempt: u64, valid_for: u8, grants: Set<Pid> },
}

#[derive(State)]
#[parameters(Roles<Role>)]
pub struct Node {
    pub machine: Machine,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Acquire, Grant);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), ctx: &Ctx) -> Self {
        let machine = match ctx.parameters().of(ctx.id()) {
            Role::Server => Machine::Server { key: None, busy_for: 0 },
            Role::Client => Machine::Client { attempt: 0, valid_for: TTL, grants: Set::new() },
        };
        Self { machine }
    }
    fn restart(p: &mut Self, _: &Ctx) {
        if let Machine::Server { .. } = p.machine {
            p.machine = Machine::Server { key: None, busy_for: TTL };
        }
    }
}

pub struct Acquire;
#[round]
impl Round<Node> for Acquire {
    type Message = u64;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<u64> {
        match p.machine {
            Machine::Client { attempt, .. } => {
                to_all(&ctx.parameters().members(Role::Server), attempt)
            }
            _ => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        if let Machine::Server { key, busy_for: busy_for @ 0 } = &mut p.machine
            && let Some(first) = ctx.choose_from(&mailbox.senders())
        {
            *key = mailbox.get(first).map(|&attempt| (first, attempt));
            *busy_for = TTL;
        }
    }
}

pub struct Grant;
#[round]
impl Round<Node> for Grant {
    type Message = u64;
    fn send(p: &Node, _: &Ctx) -> Outbox<u64> {
        match p.machine {
            Machine::Server { key: Some((client, attempt)), .. } => to(client, attempt),
            _ => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, _: &Ctx) {
        match &mut p.machine {
            Machine::Server { key, busy_for } => {
                *busy_for = busy_for.saturating_sub(1);
                if *busy_for == 0 {
                    *key = None;
                }
            }
            Machine::Client { attempt, valid_for, grants } => {
                grants.extend(mailbox.filter(|a| a == attempt).senders());
                *valid_for -= 1;
                if *valid_for == 0 {
                    *attempt += 1;
                    *valid_for = TTL;
                    grants.clear();
                }
            }
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn deployment(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Server) >= 3
    }
    #[property]
    pub fn one_holder(s: &System<Self>) -> bool {
        let servers = s.parameters().count(Role::Server);
        s.count(|i| matches!(&s[i].machine, Machine::Client { grants, .. } if 2 * grants.len() > servers)) <= 1
    }
}
