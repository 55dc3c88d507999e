// expect: check -n 2 --phases 6 => exit 0
// Open, then Close explains the run. `execute` underflows in another order that is only tried.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Op {
    Open,
    Close,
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
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = ();
    fn send(_: &Node, _: &Ctx) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Ctx) {
        p.result = None;
        if let Some(op) = p.op.take() {
            p.count = if op == Op::Open { p.count + 1 } else { p.count - 1 };
            p.result = Some(p.count).filter(|_| 2 * mailbox.len() > ctx.n());
        } else if ctx.id().index() == 0 {
            p.op = ctx.request().copied().filter(|op| *op == Op::Open || p.count > 0);
        }
    }
}

#[pure]
impl Linearizable for Node {
    type Object = u64;
    type Answer = u64;
    fn initial_object() -> u64 {
        0
    }
    fn execute(open: &u64, op: &Op) -> (u64, u64) {
        let open = if *op == Op::Open { *open + 1 } else { *open - 1 };
        (open, open)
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
