// expect: prove --no-infer => exit 1 3
// A late message undoes the first stage between good phases.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub k: usize,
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
    fn send(p: &Node, ctx: &Context) -> Outbox<usize> {
        to(ctx.id(), p.k)
    }
    fn update(p: &mut Node, m: &Mailbox<usize>, ctx: &Context) {
        if let Some(v) = m.get(ctx.id()) {
            p.k = if *v < p.k && p.k < 2 { 0 } else { (p.k + 1).min(2) };
        }
    }
}

#[spec]
impl Node {
    #[liveness]
    pub fn liveness_0(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[progress(stage = 1)]
    pub fn progress_1(s: &System<Self>) -> bool {
        s.forall(|i| s[i].k >= 1)
    }
    #[progress(stage = 2)]
    pub fn progress_2(s: &System<Self>) -> bool {
        s.forall(|i| s[i].k >= 2)
    }
    #[termination]
    pub fn termination_3(s: &System<Self>) -> bool {
        s.forall(|i| s[i].k >= 2)
    }
}
