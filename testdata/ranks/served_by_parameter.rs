//! A server serves one waiting client in each phase. A parameter says which client the goal is about.

use heardof::prelude::*;

#[pure]
const SERVER: Pid = Pid::new(0);

/// The parameter is the client that the claim is about. The algorithm never reads it.
#[derive(State, Default)]
#[parameters(Pid)]
pub struct Node {
    pub waiting: bool,
    pub queue: Vec<Pid>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ask, Serve);
    fn init(_: (), _: &Context<Pid>) -> Self {
        Self::default()
    }
}

pub struct Ask;

#[round]
impl Round<Node> for Ask {
    type Message = ();
    fn send(p: &Node, _: &Context<Pid>) -> Outbox<()> {
        if p.waiting { to(SERVER, ()) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context<Pid>) {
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
    fn send(p: &Node, _: &Context<Pid>) -> Outbox<()> {
        p.queue.first().map_or_else(silent, |client| to(*client, ()))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, _: &Context<Pid>) {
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
    pub fn served(s: &System<Self>) -> bool {
        !s[*s.parameters()].waiting
    }
}
