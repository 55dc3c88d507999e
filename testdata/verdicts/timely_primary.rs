// expect: simulate -n 3 --seeds 30 --instances 1 --faults none --threads 1 => exit 0
// The notice of `Ack` may overtake the message of `Push`, and must not end that round.
use heardof::prelude::*;

/// A primary that relies on timely messages: everybody hears its `Push`. Backups then acknowledge.
#[derive(State, Default)]
#[requests(u8)]
pub struct Node {
    pub next: u8,
    #[output]
    pub log: Vec<u8>,
}
type Ctx = Context<(), u8>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Push, Ack);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Push;
#[round]
impl Round<Node> for Push {
    type Message = u8;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<u8> {
        if ctx.is_coordinator() { broadcast(p.next) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u8>, ctx: &Ctx) {
        if let Some(value) = mailbox.get(ctx.coordinator()) {
            p.log.push(*value);
        }
    }
}

pub struct Ack;
#[round]
impl Round<Node> for Ack {
    type Message = ();
    fn send(_: &Node, ctx: &Ctx) -> Outbox<()> {
        to(ctx.coordinator(), ())
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Ctx) {
        p.next = ctx.request().copied().unwrap_or(0);
    }
}

#[spec]
impl Node {
    #[safety]
    pub fn timely(ho: &HeardOf<Self>) -> bool {
        ho.round() % 2 == 1 || ho.forall(|i| ho.of(i).contains(&ho.coordinator()))
    }
    #[property]
    pub fn same(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].log == s[j].log)
    }
}
