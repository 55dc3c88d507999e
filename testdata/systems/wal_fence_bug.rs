//! Expected: `durable` is violated with n = 3 (slatedb/slatedb 352).
//! The collector deletes a fence, so the put of a stalled writer succeeds and is never replayed.
use heardof::prelude::*;
use heardof::roles::Roles;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Data, Copy)]
pub enum Role {
    Store,
    Writer,
}

type Ctx = Context<Roles<Role>>;

#[derive(Data, Copy)]
pub struct Object {
    pub epoch: u64,
    pub fence: bool,
}

#[derive(Data, Copy)]
pub enum Call {
    Open,
    Put { id: u64, object: Object },
    Flush { epoch: u64, below: u64 },
}

/// The epoch, and the next id.
type Reply = Option<(u64, u64)>;

#[derive(Data, Default)]
pub struct Store {
    pub epoch: u64,
    pub replay_from: u64,
    pub wal: BTreeMap<u64, Object>,
    pub tables: BTreeSet<(u64, u64)>,
}

impl Store {
    fn handle(&mut self, call: Call) -> Reply {
        match call {
            Call::Open => {
                self.epoch += 1;
                let end = self.wal.keys().next_back().map_or(0, |id| id + 1);
                Some((self.epoch, end.max(self.replay_from)))
            }
            Call::Put { id, .. } if self.wal.contains_key(&id) => None,
            Call::Put { id, object } => {
                self.wal.insert(id, object);
                Some((object.epoch, id + 1))
            }
            Call::Flush { epoch, .. } if epoch != self.epoch => None,
            Call::Flush { epoch, below } => {
                let from = self.replay_from;
                for (&id, object) in self.wal.iter().filter(|(k, _)| from <= **k && **k < below) {
                    self.tables.insert((id, object.epoch));
                }
                self.replay_from = below;
                Some((epoch, below))
            }
        }
    }

    fn collect_garbage(&mut self) {
        self.wal.retain(|&id, _| id >= self.replay_from);
    }

    fn recovers(&self, id: u64, epoch: u64) -> bool {
        self.tables.contains(&(id, epoch))
            || id >= self.replay_from && self.wal.get(&id).is_some_and(|o| o.epoch == epoch)
    }
}

#[derive(State)]
#[parameters(Roles<Role>)]
pub struct Node {
    pub store: Store,
    pub replies: BTreeMap<Pid, Reply>,
    pub call: Call,
    #[ghost]
    pub acked: BTreeSet<(u64, u64)>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ask, Answer);
    fn init(_: (), _: &Ctx) -> Self {
        Self {
            store: Store::default(),
            replies: BTreeMap::new(),
            call: Call::Open,
            acked: BTreeSet::new(),
        }
    }
}

pub struct Ask;

#[round]
impl Round<Node> for Ask {
    type Message = Call;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Call> {
        let roles = ctx.parameters();
        match roles.of(ctx.id()) {
            Role::Store => silent(),
            Role::Writer => to(roles.only(Role::Store), p.call),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Call>, ctx: &Ctx) {
        // The store serves one call at a time, in any order. The other writers repeat theirs.
        if let Some(writer) = ctx.choose_from(&mailbox.senders())
            && let Some(&call) = mailbox.get(writer)
        {
            p.replies.insert(writer, p.store.handle(call));
        }
        if ctx.coin() {
            p.store.collect_garbage();
        }
    }
}

pub struct Answer;

#[round]
impl Round<Node> for Answer {
    type Message = Reply;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Reply> {
        each(&ctx.parameters().members(Role::Writer), |q| p.replies.get(&q).copied())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Reply>, ctx: &Ctx) {
        p.replies.clear();
        let Some(&reply) = mailbox.get(ctx.parameters().only(Role::Store)) else { return };
        let Some((epoch, next)) = reply else {
            p.call = Call::Open;
            return;
        };
        let put = |fence| Call::Put { id: next, object: Object { epoch, fence } };
        p.call = match p.call {
            Call::Open => put(true),
            Call::Put { object, .. } if object.fence => Call::Flush { epoch, below: next },
            Call::Put { id, .. } => {
                p.acked.insert((id, epoch));
                put(false)
            }
            Call::Flush { .. } => put(false),
        };
    }
}

/// The state of the store.
fn at_store(s: &System<Node>) -> &Node {
    &s[s.parameters().only(Role::Store)]
}

#[spec]
impl Node {
    #[resilience]
    pub fn one_store(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Store) == 1
    }

    #[property]
    pub fn durable(s: &System<Self>) -> bool {
        s.forall(|w| s[w].acked.iter().all(|&(id, epoch)| at_store(s).store.recovers(id, epoch)))
    }
}
