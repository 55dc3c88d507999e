//! The invariant is about old messages, and the state cannot have a set of them: it is `Copy`.

use heardof::prelude::*;

#[derive(State, Default, Copy)]
pub struct Node {
    pub epoch: u64,
    pub seen: u64,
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
    type Message = u64;
    fn send(p: &Node, _: &Ctx) -> Outbox<u64> {
        broadcast(p.epoch)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        if let Some(epoch) = mailbox.get(Pid::new(0)) {
            p.seen = *epoch;
        }
        if ctx.coin() {
            p.epoch += 1;
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn not_ahead(s: &System<Self>) -> bool {
        s.forall(|i| s[i].seen <= s[Pid::new(0)].epoch)
    }
}
