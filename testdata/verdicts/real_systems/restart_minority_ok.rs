// expect: prove => exit 0
// A majority never restarts.
use heardof::prelude::*;

#[derive(State)]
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
        Self { x: true, r: 0 }
    }
    fn restart(p: &mut Self, _: &Context) {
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
    fn update(_: &mut Node, _: &Mailbox<()>, _: &Context) {}
}

#[spec]
impl Node {
    #[restart_limit]
    pub fn restart_limit_0(s: &System<Self>) -> bool {
        2 * s.count(|i| s[i].r > 0) < s.n()
    }
    #[invariant(always)]
    pub fn invariant_1(s: &System<Self>) -> bool {
        2 * s.count(|i| s[i].r > 0) < s.n()
    }
    #[invariant(always)]
    pub fn invariant_2(s: &System<Self>) -> bool {
        s.forall(|i| s[i].x || s[i].r > 0)
    }
    #[property]
    pub fn property_3(s: &System<Self>) -> bool {
        2 * s.count(|i| s[i].x) > s.n()
    }
}
