//! The copy is stale only because an earlier request has paused the process.

use heardof::prelude::*;

#[derive(State, Default)]
#[requests(bool)]
pub struct Node {
    pub paused: bool,
    pub written: u8,
    pub copied: u8,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Context<(), bool>) -> Self {
        Self::default()
    }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(p: &Node, ctx: &Context<(), bool>) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context<(), bool>) {
        match ctx.request() {
            Some(true) => p.paused = true,
            Some(false) => {
                p.written = 1;
                if !p.paused {
                    p.copied = 1;
                }
            }
            None => {}
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| s[i].written == s[i].copied)
    }
}
