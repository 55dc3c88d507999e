// expect: prove --no-infer => exit 1 3
// A false limit does not restrict steps without a restart.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub c: usize,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Context) {
        p.c = 0;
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
        p.c += 1;
    }
}

#[spec]
impl Node {
    #[restart_limit]
    pub fn restart_limit_0(s: &System<Self>) -> bool {
        s.n() == 0
    }
    #[invariant(always)]
    pub fn invariant_1(s: &System<Self>) -> bool {
        s.forall(|i| s[i].c <= 1)
    }
}
