// expect: prove --threads 1 => exit 0
// No run reads a request, so the report must not say that the runs include one.
use heardof::prelude::*;

#[derive(State, Default)]
#[requests(bool)]
pub struct Node {
    pub bad: bool,
}

type Ctx = Context<(), bool>;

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
        broadcast(())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Ctx) {
        if mailbox.len() > ctx.n() && ctx.request().is_some() {
            p.bad = true;
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn wanted(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
