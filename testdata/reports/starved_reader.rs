//! The reader p0 is served in every other round, and p1 never. A counter grows meanwhile.

use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub served: bool,
    pub rounds: u64,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Context) {
        p.served = ctx.id() == Pid::new(0) && !p.served;
        p.rounds += 1;
    }
}

#[spec]
impl Node {
    /// No process reads its coin, but a fair run needs it.
    #[fair]
    pub fn ticks(ho: &HeardOf<Self>, p: Pid) -> bool {
        ho.coin(p)
    }
    #[termination]
    pub fn served(s: &System<Self>, reader: Pid) -> bool {
        s[reader].served
    }
}
