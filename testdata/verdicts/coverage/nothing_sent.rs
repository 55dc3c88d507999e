// expect: prove --threads 1 => exit 0
// No run has a message, so the report must not say that the runs include a late one.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub bad: bool,
}

type Ctx = Context;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    const LATE_MESSAGES: bool = true;
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(p: &Node, _: &Ctx) -> Outbox<()> {
        if p.bad { broadcast(()) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, _: &Ctx) {
        p.bad |= mailbox.len() > 0;
    }
}

#[spec]
impl Node {
    #[property]
    pub fn wanted(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
