//! Each client of a queue is served. The rank is its place in the queue.

use heardof::prelude::*;

#[pure]
const SERVER: Pid = Pid::new(0);

#[derive(State, Default)]
pub struct Node {
    pub waiting: bool,
    pub queue: Vec<Pid>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ask, Serve);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Ask;

#[round]
impl Round<Node> for Ask {
    type Message = ();
    fn send(p: &Node, _: &Context) -> Outbox<()> {
        if p.waiting { to(SERVER, ()) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {
        for (client, _) in mailbox.iter() {
            if !p.queue.contains(&client) {
                p.queue.push(client);
            }
        }

        // A client may ask again, but only in the phase after it was served.
        p.waiting |= ctx.id() != SERVER && ctx.coin();
    }
}

pub struct Serve;

#[round]
impl Round<Node> for Serve {
    type Message = ();
    fn send(p: &Node, _: &Context) -> Outbox<()> {
        p.queue.first().map_or_else(silent, |client| to(*client, ()))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, _: &Context) {
        if !p.queue.is_empty() {
            p.queue.remove(0);
        }
        if mailbox.contains_key(&SERVER) {
            p.waiting = false;
        }
    }
}

#[spec]
impl Node {
    #[liveness(eventually_always)]
    pub fn connected(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[termination]
    pub fn served(s: &System<Self>, p: Pid) -> bool {
        !s[p].waiting
    }
    /// Tuples are compared from the left. The number of phases depends on n, so no stages can do this.
    #[rank(served)]
    pub fn place(s: &System<Self>, p: Pid) -> (bool, usize) {
        s[SERVER].queue.iter().position(|q| *q == p).map_or((true, 0), |k| (false, k))
    }
}
