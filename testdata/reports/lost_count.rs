//! The claim does not read the counter, but the message that is lost has its value.

use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub count: u8,
    pub is_alone: bool,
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
    type Message = u8;
    fn send(p: &Node, _: &Context) -> Outbox<u8> {
        broadcast(p.count)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u8>, ctx: &Context) {
        p.count += 1;
        p.is_alone = ctx.round() == 2 && mailbox.len() == 0;
    }
}

#[spec]
impl Node {
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].is_alone)
    }
}
