//! A sharded key-value store. The owner of a key overwrites it, or hands it to any process.

use heardof::prelude::*;

#[derive(Data)]
pub struct Transfer {
    pub receiver: Pid,
    pub key: u64,
    pub value: u64,
}

#[derive(State)]
#[requests(u64)]
pub struct ShardedKv {
    pub table: Map<u64, u64>,
    pub outgoing: Option<Transfer>,
}

#[process]
impl Process for ShardedKv {
    type Input = Set<u64>;
    type Rounds = (Reshard,);
    fn init(keys: Set<u64>, _ctx: &Context<(), u64>) -> Self {
        Self { table: Map::on(&keys, |_| 0), outgoing: None }
    }
}

pub struct Reshard;

#[round]
impl Round<ShardedKv> for Reshard {
    type Message = (u64, u64);
    fn send(p: &ShardedKv, _ctx: &Context<(), u64>) -> Outbox<Self::Message> {
        match &p.outgoing {
            Some(t) => to(t.receiver, (t.key, t.value)),
            None => silent(),
        }
    }
    fn update(p: &mut ShardedKv, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), u64>) {
        p.outgoing = None;
        if let Some(key) = ctx.choose_from(&p.table.keys()) {
            if let Some(value) = ctx.request() {
                p.table.insert(key, *value);
            } else if let Some(receiver) = ctx.choose_from(&ctx.processes())
                && let Some(value) = p.table.get(&key).copied()
            {
                p.table.remove(&key);
                p.outgoing = Some(Transfer { receiver, key, value });
            }
        }
        for (key, value) in mailbox.values() {
            p.table.insert(*key, *value);
        }
    }
}

#[spec]
impl ShardedKv {
    #[initial]
    pub fn partitioned(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || s[i].table.keys().is_disjoint(&s[j].table.keys()))
    }
    #[property]
    pub fn one_owner(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || s[i].table.keys().is_disjoint(&s[j].table.keys()))
    }
    #[sometimes]
    pub fn moved(s: &System<Self>) -> bool {
        s.exists(|i| !s[i].table.keys().is_subset(&s.initially(i).table.keys()))
    }
}
