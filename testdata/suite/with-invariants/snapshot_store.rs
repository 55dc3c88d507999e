//! Optimistic transactions that each take one of two people off duty, after `KeyValueStore` of tlaplus/Examples.
//! Expected: proved. A commit validates every key that the transaction has read.
use heardof::prelude::*;
use heardof::roles::Roles;
use std::collections::BTreeMap;

#[derive(Data, Copy)]
pub enum Role {
    Store,
    Client,
}

#[derive(Data, Copy)]
pub struct Cell {
    pub on_duty: bool,
    pub version: u64,
}

#[derive(Data)]
pub struct Txn {
    pub snapshot: BTreeMap<u8, Cell>,
    pub key: u8,
    pub on_duty: bool,
}

#[derive(State)]
#[parameters(Roles<Role>)]
pub struct Node {
    pub data: BTreeMap<u8, Cell>,
    pub txn: Option<Txn>,
}

type Ctx = Context<Roles<Role>>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Open, Close);
    fn init(_: (), _: &Ctx) -> Self {
        let data = (0..2).map(|key| (key, Cell { on_duty: true, version: 0 })).collect();
        Self { data, txn: None }
    }
}

pub struct Open;
#[round]
impl Round<Node> for Open {
    type Message = BTreeMap<u8, Cell>;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Self::Message> {
        match ctx.parameters().of(ctx.id()) {
            Role::Store => to_all(&ctx.parameters().members(Role::Client), p.data.clone()),
            Role::Client => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Self::Message>, ctx: &Ctx) {
        if let Some(snapshot) = mailbox.get(ctx.parameters().only(Role::Store))
            && let Some(key) = ctx.choose_from(&snapshot.keys().cloned().collect())
        {
            let on_duty = !snapshot.values().all(|cell| cell.on_duty);
            p.txn = Some(Txn { snapshot: snapshot.clone(), key, on_duty });
        }
    }
}

pub struct Close;
#[round]
impl Round<Node> for Close {
    type Message = Txn;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<Txn> {
        p.txn.clone().map_or_else(silent, |txn| to(ctx.parameters().only(Role::Store), txn))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<Txn>, _: &Ctx) {
        for txn in mailbox.values() {
            let unchanged = |key: &u8| txn.snapshot[key].version == p.data[key].version;
            if txn.snapshot.keys().all(unchanged) {
                let cell = p.data.get_mut(&txn.key).unwrap();
                *cell = Cell { on_duty: txn.on_duty, version: cell.version + 1 };
            }
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn one_store(_: usize, roles: &Roles<Role>) -> bool {
        roles.count(Role::Store) == 1
    }
    #[invariant(always)]
    pub fn two_keys(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].data.contains_key(&0)
                && s[i].data.contains_key(&1)
                && (s[i].data[&0].on_duty || s[i].data[&1].on_duty)
        })
    }
    #[invariant(always)]
    pub fn txns_fit(s: &System<Self>) -> bool {
        let data = &s[s.parameters().only(Role::Store)].data;
        s.forall(|i| {
            s[i].txn.as_ref().is_none_or(|t| {
                data.contains_key(&t.key)
                    && data.keys().all(|k| t.snapshot.contains_key(k))
                    && t.snapshot.iter().all(|(k, old)| {
                        (t.on_duty || old.on_duty)
                            && data
                                .get(k)
                                .is_some_and(|new| old.version < new.version || old == new)
                    })
            })
        })
    }
    #[property]
    pub fn one_on_duty(s: &System<Self>) -> bool {
        s.forall(|i| s[i].data.values().any(|cell| cell.on_duty))
    }
}
