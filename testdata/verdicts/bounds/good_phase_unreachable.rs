// expect: prove => exit 1 3
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool, pub done: bool, pub x: bool }

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context) -> Self { Self { bad: false, done: false, x: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {
        p.done |= p.x;
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
    #[liveness]
    pub fn good(s: &System<Self>, ho: &HeardOf<Self>) -> bool { s.forall(|i| s[i].x) }
    #[progress(stage = 1)]
    pub fn stage(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
    #[termination]
    pub fn all_done(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
}
