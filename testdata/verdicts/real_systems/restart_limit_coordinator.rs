// expect: prove --no-infer => exit 1 3
// The limit reads the next coordinator, so the last one may restart.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub down: bool,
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
        p.down = true;
        p.bad |= ctx.is_coordinator();
    }
}

pub struct First;

#[round]
impl Round<Node> for First {
    type Message = ();
    fn send(_: &Node, _: &Context) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut Node, _: &Mailbox<()>, _: &Context) {
        p.down = false;
    }
}

#[spec]
impl Node {
    #[restart_limit]
    pub fn restart_limit_0(s: &System<Self>) -> bool {
        !s[s.coordinator()].down
    }
    #[invariant(always)]
    pub fn invariant_1(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
