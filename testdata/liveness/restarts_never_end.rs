//! One request, which a server keeps in memory for a round and then answers. The client repeats it
//! after each time-out. No predicate says that restarts end, so the server restarts for ever between
//! good phases.

use heardof::prelude::*;

const SERVER: Pid = Pid::new(0);
const CLIENT: Pid = Pid::new(1);

#[derive(State, Default)]
pub struct Node {
    pub due: bool,
    pub received: bool,
    pub answered: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Handle,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Context) {
        p.received = false;
    }
}

pub struct Handle;

#[round]
impl Round<Node> for Handle {
    type Message = ();
    fn send(p: &Node, _: &Context) -> Outbox<()> {
        match (p.due, p.received) {
            (true, _) => to(SERVER, ()),
            (_, true) => to(CLIENT, ()),
            _ => silent(),
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {
        if ctx.id() == SERVER {
            p.received = !mailbox.is_empty();
        } else {
            p.answered |= !mailbox.is_empty();
            p.due = !p.answered && ctx.coin();
        }
    }
}

#[spec]
impl Node {
    #[resilience]
    pub fn two(n: usize, _: &()) -> bool {
        n == 2
    }
    #[liveness(eventually_always)]
    pub fn connected(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[liveness]
    pub fn times_out(ho: &HeardOf<Self>) -> bool {
        ho.coin(CLIENT)
    }
    #[termination]
    pub fn answered(s: &System<Self>) -> bool {
        s[CLIENT].answered
    }
}
