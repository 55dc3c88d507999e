// expect: prove --threads 1 => exit 0
// A request changes nothing until a long timer has expired.
use heardof::prelude::*;

#[derive(State, Default)]
#[requests(bool)]
pub struct Node {
    pub grace: u64,
    pub held: bool,
}

type Ctx = Context<(), bool>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self { grace: 30_000, held: false }
    }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(_: &Node, _: &Ctx) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Ctx) {
        p.grace = p.grace.saturating_sub(1);
        if p.grace == 0 && ctx.request().is_some() {
            p.held = true;
        }
    }
}

#[spec]
impl Node {
    #[invariant]
    pub fn waits(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].held || s[i].grace == 0)
    }
    #[initial]
    pub fn fresh(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].held)
    }
}
