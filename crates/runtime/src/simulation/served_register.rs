//! The register of `abd`, stored only by the processes with the role `Server`. For example, a client
//! reads while one of three servers and all other clients are down.

use heardof::prelude::*;
use heardof::roles::Roles;
use heardof_algorithms::abd::{Operation, Tag, Version};

#[derive(Data, Copy)]
pub enum Role {
    Server,
    Client,
}

#[derive(State)]
#[parameters(Roles<Role>)]
#[requests(Operation)]
pub struct ServedRegister {
    /// At a client: its last write, so that it uses no tag twice.
    pub stored: Version,
    pub pending: Option<(Operation, Version)>,
    /// The answer of the last round, if it has one.
    pub answer: Option<u64>,
}

type Ctx = Context<Roles<Role>, Operation>;

#[pure]
fn is_server(ctx: &Ctx) -> bool {
    ctx.parameters().is(ctx.id(), Role::Server)
}

#[pure]
fn is_majority(servers: usize, ctx: &Ctx) -> bool {
    2 * servers > ctx.parameters().count(Role::Server)
}

#[process]
impl Process for ServedRegister {
    type Input = ();
    type Rounds = (Query, Store, Acknowledge);
    const TRANSFERABLE: bool = false;

    fn init(_input: (), ctx: &Ctx) -> Self {
        let stored = Version { tag: Tag { counter: 0, writer: ctx.coordinator() }, value: 0 };
        Self { stored, pending: None, answer: None }
    }
}

pub struct Query;
pub struct Store;
pub struct Acknowledge;

#[round]
impl Round<ServedRegister> for Query {
    type Message = Version;

    fn send(p: &ServedRegister, ctx: &Ctx) -> Outbox<Version> {
        if is_server(ctx) { broadcast(p.stored) } else { silent() }
    }

    fn update(p: &mut ServedRegister, mailbox: &Mailbox<Version>, ctx: &Ctx) {
        p.answer = None;
        if is_majority(mailbox.len(), ctx)
            && let Some(&latest) = mailbox.max()
            && let Some(&operation) = ctx.request()
        {
            let mut version = latest;
            if let Operation::Write(value) = operation {
                let counter = latest.tag.counter.max(p.stored.tag.counter) + 1;
                version = Version { tag: Tag { counter, writer: ctx.id() }, value };
                p.stored = version;
            }
            p.pending = Some((operation, version));
        }
    }
}

#[round]
impl Round<ServedRegister> for Store {
    type Message = Version;

    fn send(p: &ServedRegister, _ctx: &Ctx) -> Outbox<Version> {
        p.pending.map_or_else(silent, |(_, version)| broadcast(version))
    }

    fn update(p: &mut ServedRegister, mailbox: &Mailbox<Version>, ctx: &Ctx) {
        if is_server(ctx)
            && let Some(&latest) = mailbox.max()
        {
            p.stored = p.stored.max(latest);
        }
    }
}

#[round]
impl Round<ServedRegister> for Acknowledge {
    type Message = Tag;

    fn send(p: &ServedRegister, ctx: &Ctx) -> Outbox<Tag> {
        if is_server(ctx) { broadcast(p.stored.tag) } else { silent() }
    }

    fn update(p: &mut ServedRegister, mailbox: &Mailbox<Tag>, ctx: &Ctx) {
        if let Some((_, version)) = p.pending.take()
            && is_majority(mailbox.count(|tag| *tag >= version.tag), ctx)
        {
            p.answer = Some(version.value);
        }
    }
}

#[pure]
impl Linearizable for ServedRegister {
    type Object = u64;
    type Answer = u64;

    fn initial_object() -> u64 {
        0
    }

    fn execute(register: &u64, operation: &Operation) -> (u64, u64) {
        match *operation {
            Operation::Read => (*register, *register),
            Operation::Write(value) => (value, value),
        }
    }

    fn pending(&self) -> Option<Operation> {
        self.pending.map(|(operation, _)| operation)
    }

    fn answer(&self, next: &Self) -> Option<u64> {
        self.pending.and(next.answer)
    }
}

#[spec(Linearizable)]
impl ServedRegister {}
