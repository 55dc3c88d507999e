// expect: prove --no-infer => exit 1 3
// An old coin differs from the current one.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub bad: bool,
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
    type Message = bool;
    fn send(_: &Node, ctx: &Context) -> Outbox<bool> {
        to(ctx.id(), ctx.coin())
    }
    fn update(p: &mut Node, m: &Mailbox<bool>, ctx: &Context) {
        p.bad |= m.any(|v| *v != ctx.coin());
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
