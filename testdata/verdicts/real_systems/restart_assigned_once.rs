// expect: prove --threads 1 => exit 1 2: with restarts, a property of steps may pass a system only in a variable that never changes
// A restart forgets a decision that is not synced yet. After `s = new`, the variable must not show
// the states that `old` would.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub decision: Option<bool>,
    pub synced: Option<bool>,
}
type Ctx = Context;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.decision = p.synced;
    }
}

pub struct Step;
#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(_: &Node, _: &Ctx) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, _: &Ctx) {
        p.synced = p.decision;
        if p.decision.is_none() && !mailbox.is_empty() {
            p.decision = Some(mailbox.len() > 1);
        }
    }
}

#[spec]
impl Node {
    #[property]
    pub fn stays_decided(old: &System<Self>, new: &System<Self>) -> bool {
        let mut s = old;
        let before = s.count(|i| s[i].decision.is_some());
        s = new;
        before <= s.count(|i| s[i].decision.is_some())
    }
}
