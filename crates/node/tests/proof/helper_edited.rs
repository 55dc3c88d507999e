//! The same as `helper`, with an unmarked function that shadows it.

use heardof::prelude::*;
pub mod quorum {
    use heardof::prelude::*;
    #[pure]
    pub fn enough(count: usize, n: usize) -> bool {
        2 * count > n
    }
}
use quorum::*;
fn enough(count: usize, _: usize) -> bool {
    count > 0
}

#[derive(State)]
pub struct Node {
    pub heard: usize,
    pub leads: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(input: (), ctx: &Context) -> Self {
        Self { heard: 0, leads: false }
    }
}

pub struct First;
#[round]
impl Round<Node> for First {
    type Message = ();
    fn send(p: &Node, ctx: &Context) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Context) {
        p.heard = mailbox.len();
        p.leads = enough(mailbox.len(), ctx.n());
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].leads || 2 * s[i].heard > s.n())
    }
    #[property]
    pub fn wanted(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].leads || 2 * s[i].heard > s.n())
    }
}
