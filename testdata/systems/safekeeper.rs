//! Expected: holds.
//! Two stateless proposers compete for a write-ahead log on safekeepers, as in Neon.
//! A record is represented by its term.
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Proposer,
    Keeper,
}

type Ctx = Context<Roles<Role>>;

#[derive(Data)]
pub enum Proposer {
    Connecting,
    Campaigning { term: u64, wal: Vec<u64> },
    Elected { term: u64, wal: Vec<u64> },
}

#[derive(Data, Default)]
pub struct Keeper {
    pub term: u64,
    pub voted_for: Option<Pid>,
    pub wal: Vec<u64>,
}

impl Keeper {
    fn position(&self) -> (u64, usize) {
        (self.wal.last().copied().unwrap_or(0), self.wal.len())
    }
}

/// The state that belongs to the role of a process.
#[derive(Data)]
pub enum Part {
    Proposer(Proposer),
    Keeper(Keeper),
}

#[derive(State)]
#[parameters(Roles<Role>)]
pub struct Node {
    pub part: Part,
    #[ghost]
    pub committed: Vec<u64>,
}

fn quorum(count: usize, ctx: &Ctx) -> bool {
    2 * count > ctx.parameters().count(Role::Keeper)
}

fn report(p: &Node) -> Outbox<Keeper> {
    match &p.part {
        Part::Keeper(k) => broadcast(k.clone()),
        Part::Proposer(_) => silent(),
    }
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Greeting, VoteRequest, Vote, Append, Ack);
    fn init(_: (), ctx: &Ctx) -> Self {
        let part = match ctx.parameters().of(ctx.id()) {
            Role::Proposer => Part::Proposer(Proposer::Connecting),
            Role::Keeper => Part::Keeper(Keeper::default()),
        };
        Self { part, committed: vec![] }
    }
}

pub struct Greeting;

#[round]
impl Round<Node> for Greeting {
    type Message = Keeper;
    fn send(p: &Node, _: &Ctx) -> Outbox<Keeper> {
        report(p)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Keeper>, ctx: &Ctx) {
        if let Part::Proposer(state @ Proposer::Connecting) = &mut p.part
            && quorum(mailbox.len(), ctx)
        {
            let term = mailbox.values().map(|k| k.term).max().unwrap_or(0) + 1;
            *state = Proposer::Campaigning { term, wal: vec![] };
        }
    }
}

pub struct VoteRequest;

#[round]
impl Round<Node> for VoteRequest {
    type Message = u64;
    fn send(p: &Node, _: &Ctx) -> Outbox<u64> {
        match p.part {
            Part::Proposer(Proposer::Campaigning { term, .. }) => broadcast(term),
            _ => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        let Part::Keeper(k) = &mut p.part else { return };
        // Of several requests with the highest term, any may arrive first.
        let Some(&term) = mailbox.max() else { return };
        let candidate = ctx.choose_from(&mailbox.filter(|t| *t == term).senders());
        if term > k.term {
            k.term = term;
            k.voted_for = candidate;
        }
    }
}

pub struct Vote;

#[round]
impl Round<Node> for Vote {
    type Message = Keeper;
    fn send(p: &Node, _: &Ctx) -> Outbox<Keeper> {
        report(p)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Keeper>, ctx: &Ctx) {
        let Part::Proposer(Proposer::Campaigning { term, mut wal }) = p.part.clone() else {
            return;
        };
        let votes = mailbox.filter(|k| k.term == term && k.voted_for == Some(ctx.id()));
        if quorum(votes.len(), ctx) {
            wal.clone_from(&votes.max_by_key(Keeper::position).unwrap().wal);
            wal.push(term);
            p.part = Part::Proposer(Proposer::Elected { term, wal });
        } else if mailbox.any(|k| k.term >= term && k.voted_for != Some(ctx.id())) {
            p.part = Part::Proposer(Proposer::Connecting);
        }
    }
}

pub struct Append;

#[round]
impl Round<Node> for Append {
    type Message = (u64, Vec<u64>);
    fn send(p: &Node, _: &Ctx) -> Outbox<Self::Message> {
        match &p.part {
            Part::Proposer(Proposer::Elected { term, wal }) => broadcast((*term, wal.clone())),
            _ => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Self::Message>, _: &Ctx) {
        let Part::Keeper(k) = &mut p.part else { return };
        if let Some((_, wal)) = mailbox.pick(|(term, _)| *term == k.term) {
            k.wal = wal.clone();
        }
    }
}

pub struct Ack;

#[round]
impl Round<Node> for Ack {
    type Message = Keeper;
    fn send(p: &Node, _: &Ctx) -> Outbox<Keeper> {
        report(p)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Keeper>, ctx: &Ctx) {
        let Part::Proposer(Proposer::Elected { term, wal }) = &mut p.part else { return };
        if quorum(mailbox.count(|k| k.position() == (*term, wal.len())), ctx) {
            p.committed = wal.clone();
            wal.push(*term);
        } else if mailbox.any(|k| k.term > *term) {
            p.part = Part::Proposer(Proposer::Connecting);
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn three_keepers(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Proposer) == 2 && roles.count(Role::Keeper) >= 3
    }
    #[property]
    pub fn one_history(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            let (a, b) = (&s[i].committed, &s[j].committed);
            a.starts_with(b) || b.starts_with(a)
        })
    }
}
