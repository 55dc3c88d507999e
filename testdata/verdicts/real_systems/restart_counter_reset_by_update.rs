// expect: prove --no-infer => exit 1 3
// An update that replaces the state must not reset the count: restarts are counted all the same.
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
    fn update(p: &mut Node, _: &Mailbox<()>, _: &Context) {
        *p = Node::default();
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| s[i].r <= 1)
    }
}
