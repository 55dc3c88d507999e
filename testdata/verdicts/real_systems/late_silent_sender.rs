// expect: prove --no-infer => exit 1 3
// A sender that is now silent is heard.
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
    type Message = ();
    fn send(_: &Node, ctx: &Context) -> Outbox<()> {
        if ctx.phase().is_first() { broadcast(()) } else { silent() }
    }
    fn update(p: &mut Node, m: &Mailbox<()>, ctx: &Context) {
        p.bad |= !ctx.phase().is_first() && !m.is_empty();
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
