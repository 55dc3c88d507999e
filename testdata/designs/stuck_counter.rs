//! A process that misses one message gives up for good, so the goal is never reached. The counter
//! stands still from then on: the state after the first phase repeats in every good phase.

use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub attempts: u64,
    pub gave_up: bool,
    pub done: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Ping,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Ping;

#[round]
impl Round<Node> for Ping {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {
        if p.done || p.gave_up {
            return;
        }
        p.attempts += 1;
        p.done = mailbox.len() == ctx.n();
        p.gave_up = mailbox.is_empty();
    }
}

#[spec]
impl Node {
    #[liveness(eventually_always)]
    pub fn connected(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[termination]
    pub fn all_done(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
}
