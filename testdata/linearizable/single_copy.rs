//! A register on one server whose clients retry, after Stateright's example `single-copy-register`.
//! Expected: holds. The table of answered calls survives a restart.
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

#[derive(State, Default)]
#[parameters(Roles<Role>)]
#[requests(Op)]
pub struct Node {
    pub value: u8,
    pub answered: BTreeMap<Pid, (u64, u8)>,
    pub id: u64,
    pub pending: Option<Op>,
    /// What the last round has answered.
    pub result: Option<u8>,
}

type Ctx = Context<Roles<Role>, Op>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ask, Answer);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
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
        for (client, &(id, op)) in mailbox.iter() {
            if p.answered.get(&client).is_some_and(|&(last, _)| id <= last) {
                continue;
            }
            if let Op::Put(value) = op {
                p.value = value;
            }
            p.answered.insert(client, (id, p.value));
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
        }
        if ctx.id() != server
            && p.pending.is_none()
            && let Some(&op) = ctx.request()
        {
            p.id += 1;
            p.pending = Some(op);
        }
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
        self.pending
    }
    fn answer(&self, next: &Self) -> Option<u8> {
        next.result
    }
}

#[spec(Linearizable)]
impl Node {
    #[resilience]
    pub fn one_server(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Server) == 1
    }
}
