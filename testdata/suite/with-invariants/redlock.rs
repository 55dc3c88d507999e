//! Redlock on servers without persistence (Redis manual, "Distributed Locks", on crash recovery). A phase is a tick.
//! Expected: proved. A restarted server grants nothing for the lifetime of a key.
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
    #[sent(Acquire)]
    pub asked: Set<(Pid, u64)>,
    #[sent(Grant)]
    pub granted: Set<(Pid, u64)>,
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
        Self { machine, asked: Set::new(), granted: Set::new() }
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
    fn attempt(&self) -> Option<u64> {
        if let Machine::Client { attempt, .. } = self.machine { Some(attempt) } else { None }
    }
    fn timer(&self) -> u8 {
        match self.machine {
            Machine::Server { busy_for, .. } => busy_for,
            Machine::Client { valid_for, .. } => valid_for,
        }
    }
    fn gave(&self, c: Pid, attempt: u64) -> bool {
        self.granted.contains(&(c, attempt))
            || matches!(self.machine, Machine::Server { key, .. } if key == Some((c, attempt)))
    }
    fn backs(s: &System<Self>, q: Pid, c: Pid) -> bool {
        s[c].attempt().is_some_and(|a| s[q].gave(c, a))
    }
    #[invariant(always)]
    pub fn typed(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].attempt().is_some() == s.parameters().is(i, Role::Client)
                && s[i].timer() <= TTL
                && implies(s[i].attempt().is_some(), s[i].timer() > 0 && s[i].granted.is_empty())
        })
    }
    #[invariant(always)]
    pub fn no_future(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].asked.iter().all(|&(_, a)| Some(a) <= s[i].attempt())
                && s[i].granted.iter().all(|&(c, a)| Some(a) <= s[c].attempt())
                && !matches!(s[i].machine, Machine::Server { key: Some((c, a)), .. } if Some(a) > s[c].attempt())
        })
    }
    #[invariant(always)]
    pub fn outlasts(s: &System<Self>) -> bool {
        s.forall_pairs(|q, c| implies(Self::backs(s, q, c), s[q].timer() >= s[c].timer()))
    }
    #[invariant(always)]
    pub fn backs_one(s: &System<Self>) -> bool {
        s.forall(|q| {
            s.forall_pairs(|c, d| implies(Self::backs(s, q, c) && Self::backs(s, q, d), c == d))
        })
    }
    #[invariant(always)]
    pub fn grants_were_sent(s: &System<Self>) -> bool {
        s.forall(|c| match &s[c].machine {
            Machine::Client { attempt, grants, .. } => {
                grants.all(|&q| s[q].granted.contains(&(c, *attempt)))
            }
            _ => true,
        })
    }
    #[property]
    pub fn one_holder(s: &System<Self>) -> bool {
        let servers = s.parameters().count(Role::Server);
        s.count(|i| matches!(&s[i].machine, Machine::Client { grants, .. } if 2 * grants.len() > servers)) <= 1
    }
}
