// expect: check -n 2 --phases 6 => exit 0
// `is_idle_step` compares `next` with a state that it builds. The hidden field of a restart must not
// make them differ.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Op {
    Next,
}

#[derive(State, Default)]
#[requests(Op)]
pub struct Node {
    pub count: u64,
    pub op: Option<Op>,
}
type Ctx = Context<(), Op>;

fn is_idle_step(old: &Node, new: &Node) -> bool {
    *new == Node { count: old.count, op: old.op }
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.op = None;
    }
}

pub struct Step;
#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(p: &Node, ctx: &Ctx) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Ctx) {
        if p.op.is_some() && !mailbox.is_empty() {
            p.op = None;
            p.count += 1;
        } else if p.op.is_none() && ctx.id().index() == 0 {
            p.op = ctx.request().copied();
        }
    }
}

impl Linearizable for Node {
    type Object = u64;
    type Answer = u64;
    fn initial_object() -> u64 {
        0
    }
    fn execute(count: &u64, _: &Op) -> (u64, u64) {
        (*count + 1, *count + 1)
    }
    fn pending(&self) -> Option<Op> {
        self.op
    }
    fn answer(&self, next: &Self) -> Option<u64> {
        (!is_idle_step(self, next) && self.op.is_some()).then_some(next.count)
    }
}

#[spec(Linearizable)]
impl Node {}
