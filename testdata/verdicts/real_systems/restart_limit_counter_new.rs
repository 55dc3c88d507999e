// expect: prove --no-infer => exit 1 3
// The limit sees the counter after the restart.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub bad: bool,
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
        p.bad = true;
    }
}

pub struct First;

#[round]
impl Round<Node> for First {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(_: &mut Node, _: &Mailbox<()>, _: &Context) {}
}

#[spec]
impl Node {
    #[restart_limit]
    pub fn restart_limit_0(s: &System<Self>) -> bool {
        s.exists(|i| s[i].r == 1)
    }
    #[invariant(always)]
    pub fn invariant_1(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
