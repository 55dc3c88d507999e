//! A lock in a store with watches (python-etcd3 issue 1107). A client that finds the lock taken
//! subscribes to its deletion and sleeps.
//! The subscription names the revision that the client saw, so an earlier deletion wakes it too.

use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Store,
    Client,
}

#[derive(Data, Copy, Default)]
pub enum Step {
    #[default]
    Idle,
    Trying,
    Subscribing(u64),
    Sleeping,
    Holding,
    Releasing,
}

#[derive(Data, Copy)]
pub enum Call {
    Lock,
    Watch(u64),
    Unlock,
}

#[derive(Data, Copy)]
pub enum Reply {
    Granted,
    Busy(u64),
    Watching,
    Deleted,
    Released,
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
pub struct Node {
    pub step: Step,
    pub holder: Option<Pid>,
    pub revision: u64,
    pub watchers: Set<Pid>,
    pub woken: Set<Pid>,
    pub reply: Option<(Pid, Reply)>,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ask, Answer);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Ask;

#[round]
impl Round<Node> for Ask {
    type Message = Call;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Call> {
        let store = ctx.parameters().only(Role::Store);
        match p.step {
            Step::Trying => to(store, Call::Lock),
            Step::Subscribing(seen) => to(store, Call::Watch(seen)),
            Step::Releasing => to(store, Call::Unlock),
            _ => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Call>, ctx: &Ctx) {
        let Some(client) = ctx.choose_from(&mailbox.senders()) else { return };
        let Some(&call) = mailbox.get(client) else { return };
        let reply = match call {
            Call::Lock => {
                p.woken.remove(&client);
                if p.holder.is_none() {
                    p.holder = Some(client);
                    p.revision += 1;
                }
                if p.holder == Some(client) { Reply::Granted } else { Reply::Busy(p.revision) }
            }
            Call::Watch(seen) if seen < p.revision => Reply::Deleted,
            Call::Watch(_) => {
                p.watchers.insert(client);
                Reply::Watching
            }
            Call::Unlock => {
                if p.holder == Some(client) {
                    p.holder = None;
                    p.revision += 1;
                    p.woken = p.woken.union(&p.watchers);
                    p.watchers.clear();
                }
                Reply::Released
            }
        };
        p.reply = Some((client, reply));
    }
}

pub struct Answer;

#[round]
impl Round<Node> for Answer {
    type Message = Reply;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Reply> {
        each(&ctx.processes(), |client| match p.reply {
            _ if p.woken.contains(&client) => Some(Reply::Deleted),
            Some((asker, reply)) if asker == client => Some(reply),
            _ => None,
        })
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Reply>, ctx: &Ctx) {
        p.reply = None;
        let roles = ctx.parameters();
        p.step = match (p.step, mailbox.get(roles.only(Role::Store)).copied()) {
            (Step::Idle, _) if roles.is(ctx.id(), Role::Client) && ctx.coin() => Step::Trying,
            (Step::Trying, Some(Reply::Granted)) => Step::Holding,
            (Step::Trying, Some(Reply::Busy(revision))) => Step::Subscribing(revision),
            (Step::Subscribing(_), Some(Reply::Watching)) => Step::Sleeping,
            (Step::Subscribing(_) | Step::Sleeping, Some(Reply::Deleted)) => Step::Trying,
            (Step::Holding, _) if ctx.coin() => Step::Releasing,
            (Step::Releasing, Some(Reply::Released)) => Step::Idle,
            (step, _) => step,
        };
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn one_store(_n: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Store) == 1
    }
    #[property]
    pub fn exclusive(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || s[i].step != Step::Holding || s[j].step != Step::Holding)
    }
    #[liveness(eventually_always)]
    pub fn connected(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    /// If a client wants the lock, some client eventually holds it.
    #[termination]
    pub fn somebody_gets_it(s: &System<Self>) -> bool {
        s.exists(|i| s[i].step == Step::Holding)
            || s.forall(|i| matches!(s[i].step, Step::Idle | Step::Releasing))
    }
}
