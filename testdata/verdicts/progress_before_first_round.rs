// expect: prove => exit 2: `never` is a waypoint before `A`, the first round of the phase
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,B,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = true; }
}

pub struct B;

#[round]
impl Round<P> for B {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {}
}

#[spec]
impl P {
    #[progress(stage = 1)]
    pub fn reached(s: &System<Self>) -> bool {
        s.forall(|i| s[i].bad)
    }
    #[termination]
    pub fn done(s: &System<Self>) -> bool {
        s.forall(|i| s[i].bad)
    }
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[progress(stage = 1, before(A))]
    pub fn never(s: &System<Self>) -> bool {
        s.n() == 0
    }
}
