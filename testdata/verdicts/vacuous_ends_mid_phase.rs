// expect: prove => exit 3
use heardof::prelude::*;
pub struct B;
#[round]
impl Round<P> for B {
    type Message = u64;
    fn send(p: &P, ctx: &Context) -> Outbox<u64> {
        broadcast(0)
    }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context) {
        p.bad = p.done;
    }
}
#[derive(State)]
pub struct P {
    pub bad: bool,
    pub done: bool,
}
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A, B);
    fn init(input: (), ctx: &Context) -> Self {
        Self { bad: false, done: false }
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
        p.done = true;
    }
}
#[spec]
impl P {
    #[safety]
    pub fn assumed(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        s.forall(|i| !s[i].done)
    }
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
