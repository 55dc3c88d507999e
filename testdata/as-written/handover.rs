//! The owner of a key overwrites it, or hands it to any process and keeps a copy until it returns.
//! Expected: `check` holds. Messages name the entries that a loop inserts and removes.
use heardof::prelude::*;

#[derive(Data)]
pub struct Transfer {
    pub receiver: Pid,
    pub key: u64,
    pub value: u64,
}

#[derive(State)]
#[requests(u64)]
pub struct Handover {
    pub table: Map<u64, u64>,
    pub outgoing: Option<Transfer>,
    pub given_away: Map<u64, u64>,
}

#[process]
impl Process for Handover {
    type Input = Set<u64>;
    type Rounds = (Reshard,);
    fn init(keys: Set<u64>, _ctx: &Context<(), u64>) -> Self {
        Self { table: Map::on(&keys, |_| 0), outgoing: None, given_away: Map::new() }
    }
}

pub struct Reshard;

#[round]
impl Round<Handover> for Reshard {
    type Message = (u64, u64);
    fn send(p: &Handover, _ctx: &Context<(), u64>) -> Outbox<Self::Message> {
        match &p.outgoing {
            Some(t) => to(t.receiver, (t.key, t.value)),
            None => silent(),
        }
    }
    fn update(p: &mut Handover, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), u64>) {
        p.outgoing = None;
        if let Some(key) = ctx.choose_from(&p.table.keys()) {
            if let Some(value) = ctx.request() {
                p.table.insert(key, *value);
            } else if let Some(receiver) = ctx.choose_from(&ctx.processes())
                && let Some(value) = p.table.get(&key).copied()
            {
                p.table.remove(&key);
                p.given_away.insert(key, value);
                p.outgoing = Some(Transfer { receiver, key, value });
            }
        }
        for (key, value) in mailbox.values() {
            p.table.entry(*key).or_insert(*value);
            p.given_away.remove(key);
        }
    }
}

#[spec]
impl Handover {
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
    // The proof.
    #[invariant(always)]
    pub fn owners(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| i == j || s[i].table.keys().is_disjoint(&s[j].table.keys()))
    }
    #[invariant(always)]
    pub fn in_flight(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].outgoing.as_ref().is_none_or(|t| {
                !s[j].table.contains_key(&t.key)
                    && (i == j || s[j].outgoing.as_ref().is_none_or(|u| u.key != t.key))
            })
        })
    }
    #[invariant(always)]
    pub fn apart(s: &System<Self>) -> bool {
        s.forall(|i| s[i].table.keys().is_disjoint(&s[i].given_away.keys()))
    }
}
