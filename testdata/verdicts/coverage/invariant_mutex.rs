// expect: prove --threads 1 => exit 0
// The only claim holds only in lock-step. The report must say so.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub holds: bool,
}

type Ctx = Context;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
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
        p.holds = ctx.id() == ctx.coordinator();
    }
}

#[spec]
impl Node {
    #[invariant]
    pub fn mutual_exclusion(s: &System<Self>) -> bool {
        s.count(|i| s[i].holds) <= 1
    }
}
