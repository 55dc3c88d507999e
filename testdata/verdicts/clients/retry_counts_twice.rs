// expect: check -n 2 --phases 6 => exit 1
// The only call returns 2. Its retry is no call of a client.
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
    pub parked: Option<Op>,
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
            p.count += 1;
            if 2 * mailbox.len() > ctx.n() {
                p.result = Some(p.count);
            } else {
                p.parked = Some(op);
            }
        } else if p.parked.is_some() {
            p.op = p.parked.take();
        } else if ctx.id().index() == 0 {
            p.op = ctx.request().copied();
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
