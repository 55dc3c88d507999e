//! A cast loses bits. A reason without the cast would compare a field with itself.

use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub term: u32,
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
    fn send(p: &Node, ctx: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {
        p.term += 128;
    }
}

#[spec]
impl Node {
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| s[i].term as u8 as u32 == s[i].term)
    }
}
