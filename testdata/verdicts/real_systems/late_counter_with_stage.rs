// expect: check -n 2 --phases 3 => exit 1
// One late message prevents termination for ever.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub c: usize,
    pub bad: bool,
    pub done: bool,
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
    fn send(p: &Node, _: &Context) -> Outbox<usize> {
        broadcast(p.c)
    }
    fn update(p: &mut Node, m: &Mailbox<usize>, ctx: &Context) {
        p.bad |= m.any(|v| *v != p.c);
        p.c += 1;
        p.done |= !p.bad && m.len() == ctx.n();
    }
}

#[spec]
impl Node {
    #[invariant(always)]
    pub fn invariant_0(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].c == s[j].c)
    }
    #[liveness]
    pub fn liveness_1(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[progress(stage = 1)]
    pub fn progress_2(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
    #[termination]
    pub fn termination_3(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
}
