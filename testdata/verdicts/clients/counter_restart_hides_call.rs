// expect: check -n 2 --phases 6 => exit 0
// A call starts, and the restart after that round abandons it. It may still take effect.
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
    pub result: Option<u64>,
}

type Ctx = Context<(), Op>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Ctx) {
        p.op = None;
        p.result = None;
    }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(_: &Node, _: &Ctx) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Ctx) {
        p.result = p.op.map(|_| p.count);
        if ctx.id().index() == 0 {
            p.op = ctx.request().copied();
        }
        p.count += u64::from(p.op.is_some());
    }
}

#[pure]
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
        next.result
    }
}

#[spec(Linearizable)]
impl Node {
}
