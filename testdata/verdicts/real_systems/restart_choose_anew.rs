// expect: prove --no-infer => exit 1 3
// The choices of update and restart are independent.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub a: Option<usize>,
    pub bad: bool,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, ctx: &Context) {
        p.bad |= ctx.choose_from(&Set::from([0, 1])) != p.a;
    }
}

pub struct First;

#[round]
impl Round<Node> for First {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, ctx: &Context) {
        p.a = ctx.choose_from(&Set::from([0, 1]));
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
