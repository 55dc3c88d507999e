// expect: simulate -n 3 --seeds 4 --instances 1 --faults none --threads 1 => exit 0
// Nobody crashes, although the recordings end in different rounds. The nodes of a log are guarded,
// and the first message of a peer may overtake its first heartbeat.
use heardof::prelude::*;

#[derive(State, Default)]
#[requests(u8)]
pub struct Node {
    #[output]
    pub log: Vec<u8>,
}
type Ctx = Context<(), u8>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Share,);
    const TRANSFERABLE: bool = false;
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Share;
#[round]
impl Round<Node> for Share {
    type Message = u8;
    fn send(_: &Node, ctx: &Ctx) -> Outbox<u8> {
        broadcast_some(&ctx.request().copied())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u8>, _: &Ctx) {
        p.log.extend(mailbox.values().copied());
    }
}

#[spec]
impl Node {
    #[safety]
    pub fn synchronous(ho: &HeardOf<Self>) -> bool {
        ho.crashes(0)
    }
    #[property]
    pub fn prefix_agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].log.starts_with(&s[j].log) || s[j].log.starts_with(&s[i].log))
    }
    #[property]
    pub fn append_only(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].log.starts_with(&old[i].log))
    }
}
