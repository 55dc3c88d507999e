// expect: prove --no-infer --timeout 10s => exit 0
//! A lease in one object of a store with conditional writes. The generation in the object is the
//! fencing token. Any worker may take the lease over at any time, since clocks cannot be trusted.
//! A release keeps the object, so that the generation never starts again.

use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Store,
    Worker,
}

#[derive(Data, Copy)]
pub struct Object {
    pub etag: u64,
    pub generation: u64,
    pub held: bool,
}

#[derive(Data, Copy)]
pub enum Request {
    Get,
    /// `expect: None` writes only if there is no object.
    Acquire { expect: Option<u64>, generation: u64 },
    Release { expect: u64 },
}

#[derive(Data, Copy)]
pub enum Reply {
    Found(Option<Object>),
    Acquired(Object),
    Done,
}

#[derive(Data, Copy, Default)]
pub enum Step {
    #[default]
    Idle,
    Calling(Request),
    Holding(Object),
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
pub struct Node {
    // Store.
    pub object: Option<Object>,
    pub writes: u64,
    pub reply: Option<(Pid, Reply)>,
    // Worker.
    pub step: Step,
    #[ghost]
    pub tokens: Set<u64>,
    #[sent(Call)]
    pub calls: Set<(Pid, Request)>,
    #[sent(Answer)]
    pub answers: Set<(Pid, Reply)>,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Call, Answer);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.step = Step::Idle;
        p.reply = None;
    }
}

pub struct Call;

#[round]
impl Round<Node> for Call {
    type Message = Request;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Request> {
        match p.step {
            Step::Calling(request) => to(ctx.parameters().only(Role::Store), request),
            _ => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Request>, ctx: &Ctx) {
        let Some(worker) = ctx.choose_from(&mailbox.senders()) else { return };
        let etag = p.object.map(|o| o.etag);
        let reply = match *mailbox.get(worker).unwrap() {
            Request::Get => Reply::Found(p.object),
            Request::Acquire { expect, generation } if expect == etag => {
                p.writes += 1;
                let object = Object { etag: p.writes, generation, held: true };
                p.object = Some(object);
                Reply::Acquired(object)
            }
            Request::Release { expect } if Some(expect) == etag => {
                p.writes += 1;
                p.object = p.object.map(|o| Object { etag: p.writes, held: false, ..o });
                Reply::Done
            }
            _ => Reply::Done,
        };
        p.reply = Some((worker, reply));
    }
}

pub struct Answer;

#[round]
impl Round<Node> for Answer {
    type Message = Reply;
    fn send(p: &Node, _: &Ctx) -> Outbox<Reply> {
        match p.reply {
            Some((worker, reply)) => to(worker, reply),
            None => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Reply>, ctx: &Ctx) {
        p.reply = None;
        let roles = ctx.parameters();
        if roles.is(ctx.id(), Role::Store) {
            return;
        }
        p.step = match (p.step, mailbox.get(roles.only(Role::Store)).copied()) {
            (Step::Idle, _) if ctx.coin() => Step::Calling(Request::Get),
            (Step::Calling(Request::Get), Some(Reply::Found(found))) => Step::Calling(Request::Acquire {
                expect: found.map(|o| o.etag),
                generation: found.map_or(1, |o| o.generation + 1),
            }),
            (Step::Calling(Request::Acquire { .. }), Some(Reply::Acquired(object))) => {
                p.tokens.insert(object.generation);
                Step::Holding(object)
            }
            (Step::Calling(_), Some(Reply::Done)) => Step::Idle,
            (Step::Holding(object), _) if ctx.coin() => Step::Calling(Request::Release { expect: object.etag }),
            (step, _) => step,
        };
    }
}

fn sound_request(store: &Node, request: Request) -> bool {
    match request {
        Request::Acquire { expect: Some(etag), generation } => {
            store.object.is_some_and(|o| etag < o.etag || (etag == o.etag && generation > o.generation))
        }
        _ => true,
    }
}

fn sound_reply(store: &Node, reply: Reply) -> bool {
    match reply {
        Reply::Found(Some(seen)) | Reply::Acquired(seen) => {
            store.object.is_some_and(|o| seen.generation <= o.generation && (seen.etag < o.etag || seen == o))
        }
        _ => true,
    }
}

fn granted(reply: Reply) -> Option<u64> {
    match reply {
        Reply::Acquired(object) => Some(object.generation),
        _ => None,
    }
}

fn compatible(a: (Pid, Reply), b: (Pid, Reply)) -> bool {
    a.0 == b.0 || granted(a.1).is_none() || granted(a.1) != granted(b.1)
}

#[spec]
impl Node {
    #[resilience]
    pub fn one_store(_n: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Store) == 1
    }
    #[invariant(always)]
    pub fn etag_counts_writes(s: &System<Self>) -> bool {
        let store = &s[s.parameters().only(Role::Store)];
        store.object.map_or(store.writes == 0, |o| o.etag == store.writes && o.etag > 0)
    }
    #[invariant(always)]
    pub fn requests_are_sound(s: &System<Self>) -> bool {
        let store = &s[s.parameters().only(Role::Store)];
        s.forall(|i| {
            s[i].calls.iter().all(|(_, request)| sound_request(store, *request))
                && match s[i].step {
                    Step::Calling(request) => sound_request(store, request),
                    _ => true,
                }
        })
    }
    #[invariant(always)]
    pub fn replies_are_sound(s: &System<Self>) -> bool {
        let store = &s[s.parameters().only(Role::Store)];
        store.answers.iter().all(|(_, reply)| sound_reply(store, *reply))
            && store.reply.is_none_or(|(_, reply)| sound_reply(store, reply))
    }
    #[invariant(always)]
    pub fn a_grant_has_one_receiver(s: &System<Self>) -> bool {
        let store = &s[s.parameters().only(Role::Store)];
        store.answers.iter().all(|a| store.answers.iter().all(|b| compatible(*a, *b)) && store.reply.is_none_or(|b| compatible(*a, b)))
    }
    #[invariant(always)]
    pub fn tokens_were_granted(s: &System<Self>) -> bool {
        let store = &s[s.parameters().only(Role::Store)];
        s.forall(|i| s[i].tokens.iter().all(|&token| store.answers.iter().any(|&(q, reply)| q == i && granted(reply) == Some(token))))
    }
    #[property]
    pub fn a_token_has_one_owner(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || s[i].tokens.is_disjoint(&s[j].tokens))
    }
    #[sometimes]
    pub fn two_owners_in_turn(s: &System<Self>) -> bool {
        s.count(|i| !s[i].tokens.is_empty()) >= 2
    }
}
