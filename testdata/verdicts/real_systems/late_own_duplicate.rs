// expect: prove --no-infer => exit 1 3
// A message to oneself is delivered twice.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub done: bool,
    pub got: usize,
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
    type Message = ();
    fn send(p: &Node, ctx: &Context) -> Outbox<()> {
        if p.done { silent() } else { to(ctx.id(), ()) }
    }
    fn update(p: &mut Node, m: &Mailbox<()>, ctx: &Context) {
        p.done = true;
        if m.get(ctx.id()).is_some() {
            p.got += 1;
        }
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| s[i].got <= 1 && (s[i].done || s[i].got == 0))
    }
}
