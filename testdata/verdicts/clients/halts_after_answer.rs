// expect: check -n 2 --phases 6 => exit 0
// A halted process takes no round, so its last answer counts once.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Op {
    Put(bool),
    Get,
}

#[derive(State, Default)]
#[requests(Op)]
pub struct Node {
    pub value: bool,
    pub op: Option<Op>,
    pub result: Option<bool>,
}

type Ctx = Context<(), Op>;

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Step,);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
    fn halted(&self) -> bool {
        self.result.is_some()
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
        if let Some(Op::Put(value)) = p.op {
            p.value = value;
        }
        p.result = p.op.map(|_| p.value);
        p.op = None;
        if p.result.is_none() && ctx.id().index() == 0 {
            p.op = ctx.request().copied();
        }
    }
}

#[pure]
impl Linearizable for Node {
    type Object = bool;
    type Answer = bool;
    fn initial_object() -> bool {
        false
    }
    fn execute(register: &bool, op: &Op) -> (bool, bool) {
        match *op {
            Op::Put(value) => (value, value),
            Op::Get => (*register, *register),
        }
    }
    fn pending(&self) -> Option<Op> {
        self.op
    }
    fn answer(&self, next: &Self) -> Option<bool> {
        next.result
    }
}

#[spec(Linearizable)]
impl Node {
}
