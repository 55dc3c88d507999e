//! The timestamp oracle of Percolator and TiDB: it serves timestamps from memory, and stores only
//! an upper limit, once per 1000. It is safe because no timestamp exceeds the stored limit, a
//! restart resumes at that limit, and a client accepts only an answer to its current request.
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Oracle,
    Client,
}

const WINDOW: u64 = 1000;

#[derive(State, Default)]
#[parameters(Roles<Role>)]
pub struct Node {
    /// Oracle: the limit on disk; the last timestamp and the answers in memory.
    pub limit: u64,
    pub last: u64,
    pub answers: Map<Pid, (u64, u64)>,
    /// Client: its current request, and its two latest timestamps.
    pub request: u64,
    pub ts: Option<u64>,
    pub previous: Option<u64>,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ask, Answer);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.last = p.limit;
        p.answers.clear();
    }
}

pub struct Ask;

#[round]
impl Round<Node> for Ask {
    type Message = u64;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<u64> {
        let roles = ctx.parameters();
        match roles.of(ctx.id()) {
            Role::Client => to(roles.only(Role::Oracle), p.request),
            Role::Oracle => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, _: &Ctx) {
        for (client, &request) in mailbox.iter() {
            if p.last == p.limit {
                p.limit += WINDOW;
            }
            p.last += 1;
            p.answers.insert(client, (request, p.last));
        }
    }
}

pub struct Answer;

#[round]
impl Round<Node> for Answer {
    type Message = (u64, u64);
    fn send(p: &Node, ctx: &Ctx) -> Outbox<(u64, u64)> {
        each(&ctx.processes(), |client| p.answers.get(&client).copied())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<(u64, u64)>, ctx: &Ctx) {
        p.answers.clear();
        if let Some(&(request, ts)) = mailbox.get(ctx.parameters().only(Role::Oracle))
            && request == p.request
        {
            p.previous = p.ts;
            p.ts = Some(ts);
            p.request += 1;
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn sizes(_n: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Oracle) == 1
    }
    #[property]
    pub fn unique(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || s[i].ts.is_none() || s[i].ts != s[j].ts)
    }
    #[property]
    pub fn increasing(s: &System<Self>) -> bool {
        s.forall(|i| s[i].previous.is_none() || s[i].previous < s[i].ts)
    }
    #[sometimes]
    pub fn skips_a_window(s: &System<Self>) -> bool {
        s.exists(|i| s[i].previous.is_some() && s[i].ts > Some(WINDOW))
    }
}
