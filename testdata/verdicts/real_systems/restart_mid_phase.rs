// expect: prove --no-infer => exit 1 3
// A restart lies between the rounds of a phase.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub x: bool,
    pub bad: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First, Second);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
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
    fn update(p: &mut Node, _: &Mailbox<()>, _: &Context) {
        p.x = true;
    }
}

pub struct Second;

#[round]
impl Round<Node> for Second {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, _: &Context) {
        p.bad |= !p.x;
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[invariant(before(Second))]
    pub fn invariant_1(s: &System<Self>) -> bool {
        s.forall(|i| s[i].x)
    }
}
