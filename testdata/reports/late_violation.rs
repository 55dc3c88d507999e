//! Violates its claim only after more phases than a check within default bounds explores.

use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub is_late: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Context) {
        p.is_late = ctx.round() == 14;
    }
}

#[spec]
impl Node {
    #[property]
    pub fn early(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].is_late)
    }
}
