// expect: prove => exit 1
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
    fn halted(&self) -> bool {
        self.done
    }
}
pub struct A;
#[round]
impl Round<P> for A {
    type Message = u64;
    fn send(p: &P, ctx: &Context) -> Outbox<u64> {
        broadcast(0)
    }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context) {}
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
    pub fn g(ho: &HeardOf<Self>) -> bool {
        ho.forall(|p| false)
    }
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
