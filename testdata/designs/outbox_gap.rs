//! A transactional outbox. A row gets its number when it is inserted, and becomes visible when its
//! transaction commits. A relay polls for the rows after its cursor, and saves the cursor now and
//! then. The bug: the cursor passes a row whose transaction is still open.

use heardof::prelude::*;
use heardof::roles::Roles;

#[derive(Data, Copy)]
pub enum Role {
    Database,
    Writer,
    Relay,
}

#[derive(Data, Copy)]
pub enum Sql {
    Insert,
    Commit,
    Rollback,
    After(u64),
}

#[derive(State, Default)]
#[parameters(Roles<Role>)]
pub struct Node {
    // Database.
    pub sequence: u64,
    pub open: Map<Pid, u64>,
    pub rows: Set<u64>,
    pub result: Option<(Pid, u64)>,
    // Writer.
    pub next: Option<Sql>,
    // Relay.
    pub cursor: u64,
    pub saved: u64,
    #[ghost]
    pub published: Set<u64>,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Query, Rows);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.open.clear();
        p.result = None;
        p.next = None;
        p.cursor = p.saved;
    }
}

pub struct Query;

#[round]
impl Round<Node> for Query {
    type Message = Sql;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Sql> {
        let roles = ctx.parameters();
        let database = roles.only(Role::Database);
        match (roles.of(ctx.id()), p.next) {
            (Role::Writer, Some(sql)) => to(database, sql),
            (Role::Relay, _) => to(database, Sql::After(p.cursor)),
            _ => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Sql>, ctx: &Ctx) {
        if let Some(client) = ctx.choose_from(&mailbox.senders())
            && let Some(&sql) = mailbox.get(client)
        {
            match sql {
                Sql::Insert => {
                    if !p.open.contains_key(&client) {
                        p.sequence += 1;
                        p.open.insert(client, p.sequence);
                    }
                }
                Sql::Commit => {
                    if let Some(&id) = p.open.get(&client) {
                        p.rows.insert(id);
                    }
                    p.open.remove(&client);
                }
                Sql::Rollback => p.open.remove(&client),
                Sql::After(cursor) => {
                    let first = p.rows.iter().copied().filter(|&id| id > cursor).min();
                    p.result = first.map(|id| (client, id));
                }
            }
        }
    }
}

pub struct Rows;

#[round]
impl Round<Node> for Rows {
    type Message = u64;
    fn send(p: &Node, _: &Ctx) -> Outbox<u64> {
        match p.result {
            Some((relay, id)) => to(relay, id),
            None => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        let roles = ctx.parameters();
        match roles.of(ctx.id()) {
            Role::Database => p.result = None,
            Role::Writer => p.next = ctx.choose_from(&Set::from([Sql::Insert, Sql::Commit, Sql::Rollback])),
            Role::Relay => {
                if let Some(&id) = mailbox.get(roles.only(Role::Database)) {
                    p.published.insert(id);
                    p.cursor = id;
                }
                if ctx.coin() {
                    p.saved = p.cursor;
                }
            }
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn sizes(_n: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Database) == 1 && roles.count(Role::Relay) == 1
    }
    #[property]
    pub fn no_row_is_skipped(s: &System<Self>) -> bool {
        let database = &s[s.parameters().only(Role::Database)];
        let relay = &s[s.parameters().only(Role::Relay)];
        database.rows.iter().all(|id| *id > relay.cursor || relay.published.contains(id))
    }
    #[sometimes]
    pub fn publishes_two(s: &System<Self>) -> bool {
        s.exists(|i| s[i].published.len() >= 2)
    }
}
