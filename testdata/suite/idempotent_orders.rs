//! An order API with idempotency keys. The server stores the order id under the
//! key in the transaction that creates the order, so a retry gets the same id.
use heardof::prelude::*;
use std::collections::BTreeMap;

const SERVER: Pid = Pid::new(0);
const FIRST_ORDER_ID: u64 = 10_000;

#[derive(State, Default)]
pub struct Node {
    pub key: u64,
    pub receipts: BTreeMap<u64, u64>,
    pub created: u64,
    pub orders: BTreeMap<(Pid, u64), u64>,
    pub replies: BTreeMap<Pid, (u64, u64)>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Post, Respond);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Context) {
        p.replies.clear();
    }
}

pub struct Post;
#[round]
impl Round<Node> for Post {
    type Message = u64;
    fn send(p: &Node, ctx: &Context) -> Outbox<u64> {
        if ctx.id() == SERVER { silent() } else { to(SERVER, p.key) }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, _: &Context) {
        for (client, &key) in mailbox.iter() {
            let id = match p.orders.get(&(client, key)) {
                Some(&id) => id,
                None => {
                    let id = FIRST_ORDER_ID + p.created;
                    p.created += 1;
                    p.orders.insert((client, key), id);
                    id
                }
            };
            p.replies.insert(client, (key, id));
        }
    }
}

pub struct Respond;
#[round]
impl Round<Node> for Respond {
    type Message = (u64, u64);
    fn send(p: &Node, ctx: &Context) -> Outbox<(u64, u64)> {
        each(&ctx.processes(), |c| p.replies.get(&c).copied())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<(u64, u64)>, _: &Context) {
        p.replies.clear();
        if let Some(&(key, id)) = mailbox.get(SERVER)
            && key == p.key
        {
            p.receipts.insert(p.key, id);
            p.key += 1;
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn receipts_match(s: &System<Self>) -> bool {
        s.forall(|c| s[c].receipts.iter().all(|(k, id)| s[SERVER].orders.get(&(c, *k)) == Some(id)))
    }
    #[sometimes]
    pub fn two_orders(s: &System<Self>) -> bool {
        s.exists(|c| s[c].receipts.len() == 2)
    }
}
