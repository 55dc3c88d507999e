// expect: prove --no-infer => exit 1 3
// With both kinds of predicates, restarts go on between good phases.
use heardof::prelude::*;

#[derive(State, Default)]
pub struct Node {
    pub k: usize,
}

#[process]
impl Process for Node {
    type Input = ();
    type Rounds = (First,);
    fn init(_: (), _: &Context) -> Self {
        Self::default()
    }
    fn restart(p: &mut Self, _: &Context) {
        if p.k < 2 {
            p.k = 0;
        }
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
        if ctx.coin() {
            p.k = (p.k + 1).min(2);
        }
    }
}

#[spec]
impl Node {
    #[liveness(eventually_always)]
    pub fn liveness_0(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[liveness]
    pub fn liveness_1(ho: &HeardOf<Self>) -> bool {
        ho.forall(|i| ho.coin(i))
    }
    #[progress(stage = 1)]
    pub fn progress_2(s: &System<Self>) -> bool {
        s.forall(|i| s[i].k >= 1)
    }
    #[progress(stage = 2)]
    pub fn progress_3(s: &System<Self>) -> bool {
        s.forall(|i| s[i].k >= 2)
    }
    #[termination]
    pub fn termination_4(s: &System<Self>) -> bool {
        s.forall(|i| s[i].k >= 2)
    }
}
