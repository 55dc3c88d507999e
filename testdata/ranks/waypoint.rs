//! Each process counts down in the phases in which it has heard all processes.

use heardof::prelude::*;

#[derive(State)]
pub struct Node {
    pub x: u64,
    pub hears_all: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Listen, Count);
    fn init(_: (), _: &Context) -> Self {
        Self { x: 2, hears_all: false }
    }
}

pub struct Listen;
pub struct Count;

#[round]
impl Round<Node> for Listen {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {
        p.hears_all = mailbox.len() == ctx.n();
    }
}

#[round]
impl Round<Node> for Count {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, _: &Context) {
        if p.x > 0 && p.hears_all {
            p.x -= 1;
        }
    }
}

#[spec]
impl Node {
    #[liveness]
    pub fn connected(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[progress(stage = 1, before(Count))]
    pub fn has_heard(s: &System<Self>) -> bool {
        s.forall(|p| s[p].hears_all)
    }
    #[termination]
    pub fn done(s: &System<Self>, p: Pid) -> bool {
        s[p].x == 0
    }
    #[rank(done)]
    pub fn left(s: &System<Self>, p: Pid) -> u64 {
        s[p].x
    }
}
