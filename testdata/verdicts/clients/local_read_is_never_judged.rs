// expect: check -n 2 --phases 6 => exit 1 3
// A follower serves a stale Get in the round that reads it, so no history has a Get.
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
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = bool;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<bool> {
        if ctx.id().index() == 0 { broadcast(p.value) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<bool>, ctx: &Ctx) {
        if let Some(value) = mailbox.values().next().filter(|_| ctx.id().index() != 0) {
            p.value = *value;
        }
        p.result = None;
        if let Some(Op::Put(value)) = p.op.take() {
            p.value = value;
            p.result = Some(value);
        } else {
            match ctx.request().copied() {
                Some(Op::Get) => p.result = Some(p.value),
                put if ctx.id().index() == 0 => p.op = put,
                _ => {}
            }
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
        self.op.and(next.result)
    }
}

#[spec(Linearizable)]
impl Node {
}
