// expect: prove => exit 3
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub bad: bool,
    pub done: bool,
}
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context) -> Self {
        Self { bad: false, done: false }
    }
    fn coordinator(phase: Phase, n: usize, _: &()) -> Pid {
        phase.rotate(1)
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
        p.done |= ctx.coordinator().index() == 1;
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
        s.forall(|i| s[i].done)
    }
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[safety]
    pub fn g(ho: &HeardOf<Self>) -> bool {
        ho.coordinator().index() == 1
    }
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
