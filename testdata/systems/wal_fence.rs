//! Expected: proved, for any number of writers.
//! Writers fence each other through put-if-absent on an object store, as in SlateDB.
//! The collector keeps fences, and a writer reads the manifest again after it has put its fence.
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
        self.wal.retain(|&id, object| id >= self.replay_from || object.fence);
    }

    fn recovers(&self, id: u64, epoch: u64) -> bool {
        self.tables.contains(&(id, epoch))
            || id >= self.replay_from && self.wal.get(&id).is_some_and(|o| o.epoch == epoch)
    }
}

/// What the store has done, for the proof. The collector does not touch it.
#[derive(Data, Default)]
pub struct History {
    /// The first object that was put under each id.
    pub objects: BTreeMap<u64, Object>,
    /// The first id that was never used.
    pub end: u64,
    /// The id that the latest `Open` returned, where the newest writer puts its fence.
    pub fence_id: u64,
}

impl History {
    fn record(&mut self, call: Call, reply: Reply) {
        match (call, reply) {
            (Call::Open, Some((_, next))) => self.fence_id = next,
            (Call::Put { id, object }, Some(_)) if id == self.end => {
                self.objects.insert(id, object);
                self.end += 1;
            }
            _ => {}
        }
    }

    fn has(&self, id: u64, epoch: u64) -> bool {
        self.objects.get(&id).is_some_and(|o| o.epoch == epoch)
    }

    fn has_fence(&self, id: u64) -> bool {
        self.objects.get(&id).is_some_and(|o| o.fence)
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
    #[ghost]
    pub history: History,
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
            history: History::default(),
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
            let reply = p.store.handle(call);
            p.replies.insert(writer, reply);
            p.history.record(call, reply);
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

/// Whether a writer can have this call pending. No call of another writer makes that false.
fn is_justified(call: Call, store: &Store, history: &History) -> bool {
    match call {
        Call::Open => true,
        // A fence leaves no gap, and the newest writer puts it where `Open` said.
        Call::Put { id, object } if object.fence => {
            id <= history.end
                && object.epoch <= store.epoch
                && implies(object.epoch == store.epoch, id == history.fence_id)
        }
        // Data directly follows an object of the same writer.
        Call::Put { id, object } => id > 0 && history.has(id - 1, object.epoch),
        // The newest writer flushes exactly up to its own fence.
        Call::Flush { epoch, below } => {
            let fence_id = history.fence_id;
            let is_fenced = history.has(fence_id, epoch) && history.has_fence(fence_id);
            epoch <= store.epoch
                && implies(epoch == store.epoch, is_fenced && below == fence_id + 1)
        }
    }
}

/// Whether the call that follows a reply is justified, and the write that it acknowledges is recorded.
fn is_correct_reply(call: Call, reply: Reply, store: &Store, history: &History) -> bool {
    let Some((epoch, next)) = reply else { return true };
    let put = |fence| Call::Put { id: next, object: Object { epoch, fence } };
    match call {
        Call::Open => is_justified(put(true), store, history),
        Call::Put { object, .. } if object.fence => {
            is_justified(Call::Flush { epoch, below: next }, store, history)
        }
        Call::Put { id, .. } => next == id + 1 && history.has(id, epoch),
        Call::Flush { .. } => is_justified(put(false), store, history),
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

    /// The history has exactly the ids below its end, and the WAL has no others.
    #[invariant(always)]
    pub fn no_gaps(s: &System<Self>) -> bool {
        let Node { store, history, .. } = at_store(s);
        (0..history.end).all(|id| history.objects.contains_key(&id))
            && history.objects.keys().all(|&id| id < history.end)
            && store.wal.keys().all(|&id| id < history.end)
    }

    /// Each object of the history was flushed to the tables, or is in the replayed part of the WAL.
    #[invariant(always)]
    pub fn history_is_stored(s: &System<Self>) -> bool {
        let Node { store, history, .. } = at_store(s);
        history.objects.iter().all(|(&id, object)| {
            if id < store.replay_from {
                store.tables.contains(&(id, object.epoch))
            } else {
                store.wal.get(&id) == Some(object)
            }
        })
    }

    /// The collector keeps fences, so a put succeeds a second time only where data was.
    #[invariant(always)]
    pub fn fences_remain(s: &System<Self>) -> bool {
        let Node { store, history, .. } = at_store(s);
        history
            .objects
            .iter()
            .all(|(id, object)| implies(object.fence, store.wal.get(id).is_some_and(|o| o.fence)))
    }

    /// The epoch changes only at a fence. So a put of data that succeeds a second time has the
    /// epoch of the first.
    #[invariant(always)]
    pub fn epochs_begin_with_fences(s: &System<Self>) -> bool {
        let Node { history, .. } = at_store(s);
        history.objects.iter().all(|(&id, o)| o.fence || id > 0 && history.has(id - 1, o.epoch))
    }

    /// Replay starts at the latest just after the newest writer's fence, so no flush moves it back.
    #[invariant(always)]
    pub fn replay_stops_at_fence(s: &System<Self>) -> bool {
        let Node { store, history, .. } = at_store(s);
        let fence_id = history.fence_id;
        let is_flushed = store.replay_from == fence_id + 1 && history.has_fence(fence_id);
        fence_id <= history.end && (store.replay_from <= fence_id || is_flushed)
    }

    /// Every pending call is justified, however long its writer has stalled.
    #[invariant(always)]
    pub fn calls_are_justified(s: &System<Self>) -> bool {
        s.forall(|w| is_justified(s[w].call, &at_store(s).store, &at_store(s).history))
    }

    /// Every reply on its way is correct for the call of its writer.
    #[invariant(before(Answer))]
    pub fn replies_are_correct(s: &System<Self>) -> bool {
        let Node { store, history, replies, .. } = at_store(s);
        replies.iter().all(|(&w, &reply)| is_correct_reply(s[w].call, reply, store, history))
    }

    /// No reply outlives its phase.
    #[invariant]
    pub fn answered(s: &System<Self>) -> bool {
        at_store(s).replies.is_empty()
    }

    /// Acknowledged writes are in the history. With `history_is_stored`, this gives `durable`.
    #[invariant(always)]
    pub fn acked_in_history(s: &System<Self>) -> bool {
        s.forall(|w| s[w].acked.iter().all(|&(id, epoch)| at_store(s).history.has(id, epoch)))
    }
}
