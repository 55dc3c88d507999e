// expect: check -n 2 --phases 3 => exit 2: a whole state must not be sent, stored or compared
// A restart forgets a decision that is not synced yet. It takes its state from the parameters.
// The restart must count as changing every field, and a state among the parameters is then refused.
use heardof::prelude::*;

#[derive(Data)]
pub struct Setup {
    pub blank: Node,
}

#[derive(State, Default)]
#[parameters(Setup)]
pub struct Node {
    pub decision: Option<bool>,
    pub synced: Option<bool>,
}
type Ctx = Context<Setup>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, ctx: &Ctx) {
        if p.synced.is_none() {
            *p = ctx.parameters().blank.clone();
        }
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
    #[resilience]
    pub fn is_blank(_: usize, setup: &Setup) -> bool {
        setup.blank.decision.is_none() && setup.blank.synced.is_none()
    }
    #[property]
    pub fn stays_decided(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old[i].decision.is_none() || new[i].decision == old[i].decision)
    }
}
