//! VACUUM of a Delta Lake table: readers scan a snapshot without registering, and the table deletes
//! superseded snapshots after a retention period. It is safe because a query starts on the current
//! snapshot, and even on the slowest clock it times out before the retention ends on the fastest
//! clock.
use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Table,
    Reader,
}

/// Seconds. A clock advances by SLOW or FAST in each round.
const SLOW: u32 = 30;
const FAST: u32 = 100;
const QUERY_TIMEOUT: u32 = 240;
const RETENTION: u32 = 1000;

#[derive(Data, Copy)]
pub struct Query {
    pub snapshot: u64,
    pub elapsed: u32,
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
pub struct Node {
    /// Table: the snapshots oldest..=current exist.
    pub current: u64,
    pub oldest: u64,
    /// Table: snapshots below `marked` are deleted when `waited` reaches the retention.
    pub marked: u64,
    pub waited: u32,
    /// Reader.
    pub query: Option<Query>,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Tick,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.waited = 0;
        p.query = None;
    }
}

pub struct Tick;

#[round]
impl Round<Node> for Tick {
    type Message = u64;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<u64> {
        let roles = ctx.parameters();
        match roles.of(ctx.id()) {
            Role::Table => to_all(&roles.members(Role::Reader), p.current),
            Role::Reader => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        let table = ctx.parameters().only(Role::Table);
        let passed = if ctx.coin() { FAST } else { SLOW };
        if ctx.id() == table {
            p.current += ctx.choose_from(&Set::from([0, 1])).unwrap_or(0);
            if p.marked == p.oldest {
                p.marked = p.current;
                p.waited = 0;
            } else {
                p.waited += passed;
                if p.waited >= RETENTION {
                    p.oldest = p.marked;
                }
            }
        } else if let Some(query) = p.query {
            let elapsed = query.elapsed + passed;
            p.query =
                (elapsed < QUERY_TIMEOUT).then_some(Query { snapshot: query.snapshot, elapsed });
        } else if let Some(&snapshot) = mailbox.get(table) {
            p.query = Some(Query { snapshot, elapsed: 0 });
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn sizes(_n: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Table) == 1
    }
    #[property]
    pub fn snapshot_exists(s: &System<Self>) -> bool {
        let table = s.parameters().only(Role::Table);
        s.forall(|i| {
            s[i].query
                .is_none_or(|q| s[table].oldest <= q.snapshot && q.snapshot <= s[table].current)
        })
    }
    #[sometimes]
    pub fn vacuums_during_query(s: &System<Self>) -> bool {
        s.exists(|i| s[i].oldest > 0) && s.exists(|i| s[i].query.is_some())
    }
}
