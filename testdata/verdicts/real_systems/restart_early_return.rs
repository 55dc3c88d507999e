// expect: prove --no-infer => exit 1 3
// The ghost field survives a restart that returns early.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub x: bool,
    #[ghost]
    pub g: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Context) {
        if p.x {
            *p = Self::default();
            return;
        }
        p.x = false;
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
        p.x = true;
        p.g = true;
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| s[i].x == s[i].g)
    }
}
