// expect: prove => exit 3
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub bad: bool,
    pub done: bool,
    pub x: usize,
}
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context) -> Self {
        Self { bad: false, done: false, x: 0 }
    }
}
pub struct A;
#[round]
impl Round<P> for A {
    type Message = u64;
    fn send(p: &P, ctx: &Context) -> Outbox<u64> {
        broadcast(0)
    }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context) {
        p.done |= p.x == 1 && ctx.phase().is_first();
        if true {
            p.x = 1;
        }
    }
}
#[spec]
impl P {
    #[termination]
    pub fn end(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
    #[progress(stage = 1)]
    pub fn one(s: &System<Self>) -> bool {
        s.forall(|i| s[i].x == 1)
    }
    #[progress(stage = 2)]
    pub fn two(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
    #[liveness(stage = 1)]
    pub fn good(ho: &HeardOf<Self>) -> bool {
        ho.phase().is_first()
    }
    #[liveness(stage = 2)]
    pub fn later(ho: &HeardOf<Self>) -> bool {
        ho.phase().is_first()
    }
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
