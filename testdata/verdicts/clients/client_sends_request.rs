// expect: check -n 2 --phases 6 => exit 0 3
// The client calls twice, and `send` passes both requests to the server. The second is a call,
// although it changes no field of the client.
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
    pub has_served: bool,
}
type Ctx = Context<(), Op>;

const SERVER: Pid = Pid::new(0);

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
    type Message = u64;
    fn send(p: &Node, ctx: &Ctx) -> Outbox<u64> {
        if ctx.id() == SERVER {
            if p.has_served { broadcast(p.count) } else { silent() }
        } else {
            ctx.request().map_or_else(silent, |_| to(SERVER, 0))
        }
    }
    fn update(p: &mut Node, mailbox: &Mailbox<u64>, ctx: &Ctx) {
        p.result = None;
        if ctx.id() == SERVER {
            p.has_served = mailbox.senders().any(|q| *q != SERVER);
            p.count += u64::from(p.has_served);
        } else {
            p.result = mailbox.get(SERVER).copied();
            p.op = ctx.request().copied().or(p.op.filter(|_| p.result.is_none()));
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
        next.result
    }
}

#[spec(Linearizable)]
impl Node {}
