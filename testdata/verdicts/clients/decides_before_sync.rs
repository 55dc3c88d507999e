// expect: prove --threads 1 => exit 1
// p0 decides, restarts before the sync, and may decide another value.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub x: bool,
    pub disk: Option<bool>,
    #[output]
    pub decided: Option<bool>,
}

type Ctx = Context;

#[process]
impl Process for Node {
    type Input = bool;
    type Rounds = (Step,);
    fn init(input: bool, _: &Ctx) -> Self {
        Self { x: input, ..Self::default() }
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.decided = p.disk;
    }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = (bool, Option<bool>);
    fn send(p: &Node, _: &Ctx) -> Outbox<(bool, Option<bool>)> {
        broadcast((p.x, p.disk))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<(bool, Option<bool>)>, ctx: &Ctx) {
        p.disk = p.decided;
        if p.decided.is_none() {
            if ctx.id() == Pid::new(0) {
                p.decided = mailbox.values().map(|(x, _)| *x).min();
            } else if let Some((_, synced)) = mailbox.get(Pid::new(0)) {
                p.decided = *synced;
            }
        }
    }
}

#[pure]
impl Consensus for Node {
    type Value = bool;
    fn proposal(&self) -> &bool {
        &self.x
    }
    fn decision(&self) -> Option<&bool> {
        self.decided.as_ref()
    }
}

#[spec(Consensus)]
impl Node {
}
