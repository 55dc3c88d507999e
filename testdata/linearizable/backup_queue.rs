//! A queue on an owner and a backup, with repeated calls and a failover (Hazelcast PR 6909).
//! It is linearizable because the owner answers only what the backup has.

use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Owner,
    Backup,
    Client,
}

#[derive(Data, Copy)]
pub enum Op {
    Offer(u8),
    Poll,
}

#[derive(Data, Default)]
pub struct Partition {
    pub version: u64,
    pub items: Vec<u8>,
    pub sessions: Map<Pid, (u64, Option<u8>)>,
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
#[requests(Op)]
pub struct Node {
    pub data: Partition,
    pub confirmed: u64,
    pub promoted: bool,
    pub id: u64,
    pub op: Option<Op>,
    pub result: Option<u8>,
}

type Ctx = Context<Roles<Role>, Op>;

#[pure]
fn apply(items: &[u8], op: Op) -> (Vec<u8>, Option<u8>) {
    let mut items = items.to_vec();
    let mut taken = None;
    match op {
        Op::Offer(item) => items.push(item),
        Op::Poll if !items.is_empty() => taken = Some(items.remove(0)),
        Op::Poll => {}
    }
    (items, taken)
}

#[pure]
fn is(role: Role, ctx: &Ctx) -> bool {
    ctx.parameters().is(ctx.id(), role)
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Call, Replicate, Ack, Reply);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Call;
#[round]
impl Round<Node> for Call {
    type Message = (u64, Op);
    fn send(p: &Node, _: &Ctx) -> Outbox<(u64, Op)> {
        p.op.map_or_else(silent, |op| broadcast((p.id, op)))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<(u64, Op)>, ctx: &Ctx) {
        if (is(Role::Owner, ctx) || p.promoted)
            && let Some(client) = ctx.choose_from(&mailbox.senders())
            && let Some(&(id, op)) = mailbox.get(client)
            && p.data.sessions.get(&client).is_none_or(|&(last, _)| last < id)
        {
            let (items, result) = apply(&p.data.items, op);
            p.data.items = items;
            p.data.sessions.insert(client, (id, result));
            p.data.version += 1;
        }
    }
}

pub struct Replicate;
#[round]
impl Round<Node> for Replicate {
    type Message = Partition;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Partition> {
        if is(Role::Owner, ctx) {
            to(ctx.parameters().only(Role::Backup), p.data.clone())
        } else {
            silent()
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Partition>, ctx: &Ctx) {
        if is(Role::Backup, ctx) && !p.promoted {
            match mailbox.get(ctx.parameters().only(Role::Owner)) {
                Some(data) if data.version > p.data.version => p.data = data.clone(),
                Some(_) => {}
                None => p.promoted = ctx.coin(),
            }
        }
    }
}

pub struct Ack;
#[round]
impl Round<Node> for Ack {
    type Message = u64;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<u64> {
        if is(Role::Backup, ctx) && !p.promoted {
            to(ctx.parameters().only(Role::Owner), p.data.version)
        } else {
            silent()
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        if is(Role::Owner, ctx) && mailbox.any(|&version| version == p.data.version) {
            p.confirmed = p.data.version;
        }
    }
}

pub struct Reply;
#[round]
impl Round<Node> for Reply {
    type Message = (u64, Option<u8>);
    fn send(p: &Node, ctx: &Ctx) -> Outbox<(u64, Option<u8>)> {
        if p.promoted || is(Role::Owner, ctx) && p.confirmed == p.data.version {
            each(&ctx.processes(), |client| p.data.sessions.get(&client).copied())
        } else {
            silent()
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<(u64, Option<u8>)>, ctx: &Ctx) {
        if let Some(&(id, result)) = mailbox.max()
            && id == p.id
        {
            p.op = None;
            p.id += 1;
            p.result = result;
        }
        if is(Role::Client, ctx) && p.op.is_none() {
            p.op = ctx.request().copied();
        }
    }
}

#[pure]
impl Linearizable for Node {
    type Object = Vec<u8>;
    type Answer = Option<u8>;
    fn initial_object() -> Vec<u8> {
        Vec::new()
    }
    fn execute(items: &Vec<u8>, op: &Op) -> (Vec<u8>, Option<u8>) {
        apply(items, *op)
    }
    fn pending(&self) -> Option<Op> {
        self.op
    }
    fn answer(&self, next: &Self) -> Option<Option<u8>> {
        (next.id > self.id).then_some(next.result)
    }
}

#[spec(Linearizable)]
impl Node {
    #[resilience]
    pub fn one_pair(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Owner) == 1 && roles.count(Role::Backup) == 1
    }
}
