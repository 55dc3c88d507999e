// expect: prove --no-infer => exit 1 3
// A message from before the restart is ahead of the counter.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub c: usize,
    pub bad: bool,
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
    fn restart(p: &mut Self, _: &Context) {
        *p = Self { bad: p.bad, ..Self::default() };
    }
}

pub struct First;

#[round]
impl Round<Node> for First {
    type Message = usize;
    fn send(p: &Node, ctx: &Context) -> Outbox<usize> {
        to(ctx.id(), p.c)
    }
    fn update(p: &mut Node, m: &Mailbox<usize>, _: &Context) {
        p.bad |= m.any(|v| *v > p.c);
        p.c += 1;
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[invariant(always)]
    pub fn invariant_1(s: &System<Self>) -> bool {
        s.forall(|i| s[i].sent.all(|e| e.0 == i && e.1 < s[i].c))
    }
}
