//! `single_copy.rs` with the order of its writes, and the invariants of its proof. The server takes
//! one call in a round.
use heardof::prelude::*;
use heardof::roles::Roles;
use std::collections::BTreeMap;

#[derive(Data, Copy)]
pub enum Role {
    Server,
    Client,
}

#[derive(Data, Copy)]
pub enum Op {
    Put(u8),
    Get,
}

/// A call that the server has executed.
#[derive(Data, Copy)]
pub struct Served {
    pub version: (u64, Pid, u64),
    pub value: u8,
}

#[derive(State)]
#[parameters(Roles<Role>)]
#[requests(Op)]
pub struct Node {
    pub value: u8,
    pub answered: BTreeMap<Pid, (u64, u8)>,
    pub id: u64,
    pub pending: Option<Op>,
    /// What the last round has answered.
    pub result: Option<u8>,
    /// `pending`, which outlives a restart by one round.
    pub open: Option<Op>,
    #[ghost]
    pub puts: Map<u64, u8>,
    /// The id of the last answered call.
    #[ghost]
    pub done: u64,
    #[ghost]
    pub version: (u64, Pid, u64),
    #[ghost]
    pub served: Map<(Pid, u64), Served>,
    #[sent(Ask)]
    pub calls: Set<(Pid, (u64, Op))>,
    #[sent(Answer)]
    pub replies: Set<(Pid, (u64, u8))>,
}

type Ctx = Context<Roles<Role>, Op>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ask, Answer);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), ctx: &Ctx) -> Self {
        Self {
            value: 0,
            answered: BTreeMap::new(),
            id: 0,
            pending: None,
            result: None,
            open: None,
            puts: Map::new(),
            done: 0,
            version: (0, ctx.id(), 0),
            served: Map::new(),
            calls: Set::new(),
            replies: Set::new(),
        }
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.pending = None;
    }
}

pub struct Ask;
#[round]
impl Round<Node> for Ask {
    type Message = (u64, Op);
    fn send(p: &Node, ctx: &Ctx) -> Outbox<(u64, Op)> {
        p.pending.map_or_else(silent, |op| to(ctx.parameters().only(Role::Server), (p.id, op)))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<(u64, Op)>, _: &Ctx) {
        p.result = None;
        p.open = p.pending;
        if let Some((client, &(id, op))) = mailbox.iter().next()
            && p.answered.get(&client).is_none_or(|&(last, _)| last < id)
        {
            if let Op::Put(value) = op {
                p.value = value;
                p.version = (p.version.0 + 1, client, id);
            }
            p.answered.insert(client, (id, p.value));
            p.served.insert((client, id), Served { version: p.version, value: p.value });
        }
    }
}

pub struct Answer;
#[round]
impl Round<Node> for Answer {
    type Message = (u64, u8);
    fn send(p: &Node, ctx: &Ctx) -> Outbox<(u64, u8)> {
        each(&ctx.processes(), |q| p.answered.get(&q).copied())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<(u64, u8)>, ctx: &Ctx) {
        let server = ctx.parameters().only(Role::Server);
        if let Some(&(id, value)) = mailbox.get(server)
            && id == p.id
            && p.pending.take().is_some()
        {
            p.result = Some(value);
            p.done = id;
        }
        if ctx.id() != server
            && (p.open.is_none() || p.result.is_some())
            && let Some(&op) = ctx.request()
        {
            p.id += 1;
            p.pending = Some(op);
            if let Op::Put(value) = op {
                p.puts.insert(p.id, value);
            }
        }
        p.open = p.pending;
    }
}

#[pure]
impl Linearizable for Node {
    type Object = u8;
    type Answer = u8;
    fn initial_object() -> u8 {
        0
    }
    fn execute(register: &u8, op: &Op) -> (u8, u8) {
        match *op {
            Op::Put(value) => (value, value),
            Op::Get => (*register, *register),
        }
    }
    fn pending(&self) -> Option<Op> {
        self.open
    }
    fn answer(&self, next: &Self) -> Option<u8> {
        next.result
    }
}

#[pure]
fn served(s: &System<Node>, client: Pid, id: u64) -> Option<Served> {
    s[s.parameters().only(Role::Server)].served.get(&(client, id)).copied()
}

#[pure]
impl AtomicRegister for Node {
    fn write_of(value: &u8) -> Op {
        Op::Put(*value)
    }
    fn writes(&self) -> &Map<u64, u8> {
        &self.puts
    }
    fn writing(&self) -> Option<u64> {
        self.open.filter(|op| *op != Op::Get).map(|_| self.id)
    }
    fn position_of(s: &System<Self>, writer: Pid, id: u64) -> Option<u64> {
        served(s, writer, id).map(|call| call.version.0)
    }
    fn version_of(s: &System<Self>, client: Pid) -> Option<(u64, Pid, u64)> {
        served(s, client, s[client].id).map(|call| call.version)
    }
    fn returned_to(s: &System<Self>, client: Pid) -> Option<(u64, Pid, u64)> {
        served(s, client, s[client].done).map(|call| call.version)
    }
}

#[spec(Linearizable, AtomicRegister)]
impl Node {
    #[resilience]
    pub fn one_server(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Server) == 1
    }

    pub fn is_call(s: &System<Self>, i: Pid, id: u64, op: Op) -> bool {
        0 < id && id <= s[i].id && op == s[i].puts.get(&id).map_or(Op::Get, |value| Op::Put(*value))
    }
    pub fn is_written(s: &System<Self>, version: (u64, Pid, u64), value: u8) -> bool {
        if version.0 == 0 {
            value == 0
        } else {
            s[version.1].puts.get(&version.2) == Some(&value)
                && served(s, version.1, version.2).is_some_and(|call| call.version == version)
        }
    }
    #[invariant(before(Answer))]
    pub fn no_result(s: &System<Self>) -> bool {
        s.forall(|i| s[i].result.is_none())
    }
    #[invariant(always)]
    pub fn clients(s: &System<Self>) -> bool {
        s.forall(|i| {
            (s[i].pending.is_none() || s[i].pending == s[i].open)
                && s[i].open.is_none_or(|op| Self::is_call(s, i, s[i].id, op))
                && s[i].puts.iter().all(|(id, _)| *id <= s[i].id)
                && (s[i].done == 0 || served(s, i, s[i].done).is_some())
        })
    }
    #[invariant(always)]
    pub fn calls_were_made(s: &System<Self>) -> bool {
        s.forall(|i| s[i].calls.all(|&(_, (id, op))| Self::is_call(s, i, id, op)))
    }
    #[invariant(always)]
    pub fn replies_were_served(s: &System<Self>) -> bool {
        let server = &s[s.parameters().only(Role::Server)];
        server
            .replies
            .all(|&(i, (id, value))| served(s, i, id).is_some_and(|call| call.value == value))
            && s.forall(|i| {
                server.answered.get(&i).is_none_or(|&(id, value)| {
                    served(s, i, id).is_some_and(|call| call.value == value)
                })
            })
    }
    #[invariant(always)]
    pub fn served_once(s: &System<Self>) -> bool {
        let server = &s[s.parameters().only(Role::Server)];
        server.served.iter().all(|(&(i, id), call)| {
            0 < id
                && id <= s[i].id
                && server.answered.get(&i).is_some_and(|&(last, _)| id <= last)
                && call.version <= server.version
                && (s[i].puts.get(&id).is_none()
                    || call.version.0 > 0 && call.version.1 == i && call.version.2 == id)
        })
    }
    #[invariant(always)]
    pub fn served_in_order(s: &System<Self>) -> bool {
        s.forall(|i| {
            served(s, i, s[i].id).is_none_or(|call| {
                served(s, i, s[i].done).is_none_or(|last| last.version <= call.version)
            })
        })
    }
    #[invariant(always)]
    pub fn from_writes(s: &System<Self>) -> bool {
        let server = &s[s.parameters().only(Role::Server)];
        Self::is_written(s, server.version, server.value)
            && server.served.iter().all(|(_, call)| Self::is_written(s, call.version, call.value))
    }
}
