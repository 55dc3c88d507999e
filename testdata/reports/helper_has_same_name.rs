//! A helper has a variable with the name of its caller's argument.

use heardof::prelude::*;

#[pure]
fn is_within(commit: u8, length: u8) -> bool {
    let last = length + 1;
    commit <= last
}

#[derive(State, Default)]
pub struct Node {
    pub applied: u8,
    pub length: u8,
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
        (p.applied, p.length) = (3, 1);
    }
}

#[spec]
impl Node {
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| {
            let last = s[i].applied + 1;
            is_within(last, s[i].length)
        })
    }
}
