// expect: prove --no-infer => exit 1 3
// The field has lost messages, too.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub got: bool,
    #[sent(First)]
    pub sent: Set<(Pid, usize)>,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
}

pub struct First;

#[round]
impl Round<Node> for First {
    type Message = usize;
    fn send(_: &Node, ctx: &Context) -> Outbox<usize> {
        to(ctx.id(), 1)
    }
    fn update(p: &mut Node, m: &Mailbox<usize>, _: &Context) {
        p.got |= !m.is_empty();
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| s[i].got || s[i].sent.is_empty())
    }
}
