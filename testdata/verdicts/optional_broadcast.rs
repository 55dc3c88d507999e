// expect: simulate -n 3 --seeds 10 --instances 1 --faults none --threads 1 => exit 0
// A process that has nothing to send counts as heard, so no run violates `synchronous`.
use heardof::prelude::*;

/// Synchronous replication: in each phase everybody shares its request, and all append the largest.
#[derive(State, Default)]
#[requests(u8)]
pub struct Node {
    pub offer: Option<u8>,
    #[output]
    pub log: Vec<u8>,
}
type Ctx = Context<(), u8>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Share,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Share;
#[round]
impl Round<Node> for Share {
    type Message = u8;
    fn send(p: &Node, _: &Ctx) -> Outbox<u8> {
        broadcast_some(&p.offer)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u8>, ctx: &Ctx) {
        if let Some(v) = mailbox.max() {
            p.log.push(*v);
        }
        p.offer = if p.offer.is_some() { None } else { ctx.request().copied() };
    }
}

#[spec]
impl Node {
    #[safety]
    pub fn synchronous(ho: &HeardOf<Self>) -> bool {
        ho.forall(|i| ho.of(i).len() == ho.n())
    }
    #[property]
    pub fn same(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].log == s[j].log)
    }
}
