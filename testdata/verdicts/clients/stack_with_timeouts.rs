// expect: check => exit 0
// The abandoned calls of a larger system have too many outcomes. The finished sizes hold.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Op {
    Push(bool),
    Pop,
}

#[derive(State, Default)]
#[requests(Op)]
pub struct Node {
    pub stack: Vec<bool>,
    pub op: Option<Op>,
    pub result: Option<Option<bool>>,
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
            if 2 * mailbox.len() > ctx.n() {
                let mut answer = None;
                match op {
                    Op::Push(value) => p.stack.push(value),
                    Op::Pop => answer = p.stack.pop(),
                }
                p.result = Some(answer);
            }
        } else if ctx.id().index() == 0 {
            p.op = ctx.request().copied();
        }
    }
}

#[pure]
impl Linearizable for Node {
    type Object = Vec<bool>;
    type Answer = Option<bool>;
    fn initial_object() -> Vec<bool> {
        Vec::new()
    }
    fn execute(stack: &Vec<bool>, op: &Op) -> (Vec<bool>, Option<bool>) {
        let mut stack = stack.clone();
        let answer = match *op {
            Op::Push(value) => {
                stack.push(value);
                None
            }
            Op::Pop => stack.pop(),
        };
        (stack, answer)
    }
    fn pending(&self) -> Option<Op> {
        self.op
    }
    fn answer(&self, next: &Self) -> Option<Option<bool>> {
        next.result
    }
}

#[spec(Linearizable)]
impl Node {
}
