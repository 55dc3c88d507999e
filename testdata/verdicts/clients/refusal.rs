// expect: check -n 2 --phases 2 => exit 0
// A counter that answers `None` to a call that it has not proposed.
use heardof::prelude::*;

#[derive(Data, Copy)]
pub enum Op {
    Increment,
    Read,
}

#[derive(State, Default)]
#[requests(Op)]
pub struct Node {
    pub ballot: Option<Phase>,
    pub count: u64,
    pub op: Option<Op>,
    pub proposal: Option<u64>,
    pub result: Option<Option<u64>>,
}

type Ctx = Context<(), Op>;

fn apply(count: u64, op: Op) -> u64 {
    count + u64::from(op == Op::Increment)
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (Promise, Accept, Ack);
    fn init(_: (), _: &Ctx) -> Self {
        Self::default()
    }
}

pub struct Promise;
#[round]
impl Round<Node> for Promise {
    type Message = (Option<Phase>, u64);
    fn send(p: &Node, ctx: &Ctx) -> Outbox<(Option<Phase>, u64)> {
        to(ctx.coordinator(), (p.ballot, p.count))
    }
    fn update(p: &mut Node, mailbox: &Mailbox<(Option<Phase>, u64)>, ctx: &Ctx) {
        p.result = None;
        if p.op.is_none() {
            p.op = ctx.request().copied();
        }
        if 2 * mailbox.len() > ctx.n()
            && let Some(op) = p.op
            && let Some(&(_, count)) = mailbox.max()
        {
            p.proposal = Some(apply(count, op));
        }
    }
}

pub struct Accept;
#[round]
impl Round<Node> for Accept {
    type Message = u64;
    fn send(p: &Node, _: &Ctx) -> Outbox<u64> {
        broadcast_some(&p.proposal)
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        if let Some(&count) = mailbox.get(ctx.coordinator()) {
            p.ballot = Some(ctx.phase());
            p.count = count;
        }
    }
}

pub struct Ack;
#[round]
impl Round<Node> for Ack {
    type Message = ();
    fn send(p: &Node, ctx: &Ctx) -> Outbox<()> {
        if p.ballot == Some(ctx.phase()) { to(ctx.coordinator(), ()) } else { silent() }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<()>, ctx: &Ctx) {
        if let Some(count) = p.proposal.take() {
            p.result = (2 * mailbox.len() > ctx.n()).then_some(Some(count));
            p.op = None;
        } else if p.op.take().is_some() {
            // Nothing was proposed: the call is refused, and has no effect.
            p.result = Some(None);
        }
    }
}

impl Linearizable for Node {
    type Object = u64;
    type Answer = Option<u64>;
    fn initial_object() -> u64 {
        0
    }
    fn execute(count: &u64, op: &Op) -> (u64, Option<u64>) {
        (apply(*count, *op), Some(apply(*count, *op)))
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
