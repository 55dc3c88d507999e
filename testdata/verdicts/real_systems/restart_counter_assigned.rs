// expect: prove --no-infer => exit 1 3
// A node keeps what `update` writes to the counter, so the proof has to keep it too.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub x: bool,
    #[restarts]
    pub r: usize,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Context) {
        p.x = true;
    }
}

pub struct First;

#[round]
impl Round<Node> for First {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Context) {
        if ctx.phase().number() > 100_000 {
            p.r = 7;
        }
    }
}

#[spec]
impl Node {
    #[restart_limit]
    pub fn once(s: &System<Self>) -> bool {
        s.forall(|i| s[i].r <= 1)
    }
    #[invariant(always)]
    pub fn is_small(s: &System<Self>) -> bool {
        s.forall(|i| s[i].r <= 1)
    }
}
