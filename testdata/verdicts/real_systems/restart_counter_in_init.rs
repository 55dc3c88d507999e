// expect: prove --no-infer => exit 1 3
// A node keeps what `init` writes to the counter, so the proof has to keep it too.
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
        Self { x: false, r: 7 }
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
    fn update(p: &mut Node, _: &Mailbox<()>, _: &Context) {
        *p = Node::default();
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
