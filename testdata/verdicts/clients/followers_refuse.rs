// expect: check -n 2 --phases 4 => exit 0
// Only p0 serves, so no served call can follow the answer of another process.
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
    pub result: Option<Option<u64>>,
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
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Ctx) {
        let serves = p.op.is_some() && ctx.id().index() == 0;
        p.count += u64::from(serves);
        p.result = p.op.map(|_| if serves { Some(p.count) } else { None });
        p.op = ctx.request().copied();
    }
}

#[pure]
impl Linearizable for Node {
    type Object = u64;
    type Answer = Option<u64>;
    fn initial_object() -> u64 {
        0
    }
    fn execute(count: &u64, _: &Op) -> (u64, Option<u64>) {
        (*count + 1, Some(*count + 1))
    }
    fn pending(&self) -> Option<Op> {
        self.op
    }
    fn answer(&self, next: &Self) -> Option<Option<u64>> {
        next.result
    }
    fn is_refusal(answer: &Option<u64>) -> bool {
        answer.is_none()
    }
}

#[spec(Linearizable)]
impl Node {}
