//! An Elasticsearch replica applies the operations on one document in any order (elasticsearch pull request 28790).
//! Expected: proved. A tombstone is pruned only at or below the local checkpoint.
use heardof::prelude::*;
use heardof::roles::Roles;
use std::collections::BTreeSet;

#[derive(Data, Copy)]
pub enum Role {
    Primary,
    Replica,
}

#[derive(Data, Copy)]
pub enum Op {
    Index(u8),
    Delete,
}

#[derive(Data, Default)]
pub struct Engine {
    pub doc: Option<u8>,
    /// The sequence number of the document, or of its tombstone.
    pub version: Option<u64>,
    pub checkpoint: u64,
    pub above: BTreeSet<u64>,
}

impl Engine {
    fn apply(&mut self, seq: u64, op: Op) {
        if seq <= self.checkpoint {
            return;
        }
        if self.version.is_none_or(|v| v < seq) {
            self.version = Some(seq);
            self.doc = match op {
                Op::Index(body) => Some(body),
                Op::Delete => None,
            };
        }
        self.above.insert(seq);
        for _ in 0..self.above.len() {
            if self.above.remove(&(self.checkpoint + 1)) {
                self.checkpoint += 1;
            }
        }
    }
    fn prune(&mut self) {
        if self.doc.is_none() && self.version <= Some(self.checkpoint) {
            self.version = None;
        }
    }
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
#[requests(Op)]
pub struct Shard {
    pub engine: Engine,
    pub flushed: Engine,
    pub outgoing: Option<(u64, Op)>,
    #[sent(Replicate)]
    pub sent: Set<(Pid, (u64, Op))>,
}

type Ctx = Context<Roles<Role>, Op>;

#[process]
impl Process for Shard {
    type Input = ();
    type Rounds = (Replicate,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.engine = p.flushed.clone();
        p.outgoing = None;
    }
}

pub struct Replicate;
#[round]
impl Round<Shard> for Replicate {
    type Message = (u64, Op);
    fn send(p: &Shard, ctx: &Ctx) -> Outbox<(u64, Op)> {
        match p.outgoing {
            Some(m) => to_all(&ctx.parameters().members(Role::Replica), m),
            None => silent(),
        }
    }
    fn update(p: &mut Shard, mailbox: &Mailbox<(u64, Op)>, ctx: &Ctx) {
        let primary = ctx.parameters().only(Role::Primary);
        if ctx.id() == primary {
            p.outgoing = ctx.request().map(|&op| (p.engine.checkpoint + 1, op));
            if let Some((seq, op)) = p.outgoing {
                p.engine.apply(seq, op);
                p.flushed = p.engine.clone();
            }
            return;
        }
        if let Some(&(seq, op)) = mailbox.get(primary) {
            p.engine.apply(seq, op);
        }
        if ctx.coin() {
            p.engine.prune();
        }
        if ctx.coin() {
            p.flushed = p.engine.clone();
        }
    }
}

#[spec]
impl Shard {
    #[resilience]
    pub fn one_primary(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Primary) == 1
    }
    #[property]
    pub fn caught_up_is_equal(s: &System<Self>) -> bool {
        let primary = &s[s.parameters().only(Role::Primary)].engine;
        s.forall(|i| s[i].engine.checkpoint != primary.checkpoint || s[i].engine.doc == primary.doc)
    }

    fn primary(s: &System<Self>) -> Engine {
        s[s.parameters().only(Role::Primary)].engine.clone()
    }
    fn was_issued(s: &System<Self>, seq: u64, op: Op) -> bool {
        let primary = Self::primary(s);
        let doc = match op {
            Op::Index(body) => Some(body),
            Op::Delete => None,
        };
        seq < primary.checkpoint || seq == primary.checkpoint && doc == primary.doc
    }
    fn follows(s: &System<Self>, own: &Engine) -> bool {
        let primary = Self::primary(s);
        let last = primary.checkpoint;
        own.checkpoint <= last
            && own.version <= Some(last)
            && own.above.iter().all(|&seq| seq <= last)
            && implies(
                own.above.contains(&last),
                own.version == Some(last) || own.checkpoint == last,
            )
            && implies(own.version == Some(last) || own.checkpoint == last, own.doc == primary.doc)
    }
    #[invariant]
    pub fn primary_is_durable(s: &System<Self>) -> bool {
        let p = &s[s.parameters().only(Role::Primary)];
        p.engine.checkpoint == p.flushed.checkpoint
    }
    #[invariant]
    pub fn operations_were_issued(s: &System<Self>) -> bool {
        let p = &s[s.parameters().only(Role::Primary)];
        p.outgoing.is_none_or(|(seq, op)| Self::was_issued(s, seq, op))
            && p.sent.iter().all(|&(_, (seq, op))| Self::was_issued(s, seq, op))
    }
    #[invariant]
    pub fn engines_follow(s: &System<Self>) -> bool {
        s.forall(|i| Self::follows(s, &s[i].engine) && Self::follows(s, &s[i].flushed))
    }
}
