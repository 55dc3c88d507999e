//! Each process counts down from its input whenever its coin is true.

use heardof::prelude::*;

#[derive(State)]
pub struct Node {
    pub x: u64,
    pub is_armed: bool,
}

#[process]
impl Process for Node {
    type Input = u64;
    type Rounds = (Count,);
    fn init(x: u64, _: &Context) -> Self {
        Self { x: x.min(9) + 1, is_armed: false }
    }
}

pub struct Count;

#[round]
impl Round<Node> for Count {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {
        let hears_all = mailbox.len() == ctx.n();
        if p.x > 0 && ctx.coin() {
            p.x -= 1;
        }
        p.is_armed |= hears_all;
    }
}

#[spec]
impl Node {
    #[fair]
    pub fn tosses(ho: &HeardOf<Self>, q: Pid) -> bool {
        ho.coin(q)
    }
    #[termination]
    pub fn done(s: &System<Self>, p: Pid) -> bool {
        s[p].x == 0
    }
    #[rank(done)]
    pub fn left(s: &System<Self>, p: Pid) -> u64 { s[p].x }
}
