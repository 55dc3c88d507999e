// expect: prove --no-infer => exit 1 3
// A request arrives in a round without one.
use heardof::prelude::*;

#[derive(State, Default)]
#[requests(u64)]
pub struct Node {
    pub bad: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Context<(), u64>) -> Self {
        Self::default()
    }
}

pub struct First;

#[round]
impl Round<Node> for First {
    type Message = u64;
    fn send(_: &Node, ctx: &Context<(), u64>) -> Outbox<u64> {
        match ctx.request() {
            Some(r) => to(ctx.id(), *r),
            None => silent(),
        }
    }
    fn update(p: &mut Node, m: &Mailbox<u64>, ctx: &Context<(), u64>) {
        p.bad |= ctx.request().is_none() && !m.is_empty();
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
