//! The one cause of the violation sets two fields, and either suffices.

use heardof::prelude::*;

#[derive(State, Default)]
#[requests(bool)]
pub struct Node {
    pub leads: bool,
    pub has_lease: bool,
    pub has_written: bool,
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
        p.has_written |= p.leads || p.has_lease;
        if ctx.request().is_some() {
            (p.leads, p.has_lease) = (true, true);
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].has_written)
    }
}
