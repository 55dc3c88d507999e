// expect: prove --timeout 5s => exit 1 3
// After a bad first round the second never ends, so no good phase begins.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub done: bool, pub x: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,B,);
    fn init(input: bool, ctx: &Context) -> Self { Self { done: false, x: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.x = mailbox.len() == ctx.n(); }
}

pub struct B;

#[round]
impl Round<P> for B {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.done = true; }
    fn ready(p: &P, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress { if p.x { Progress::GoAhead } else { Progress::Block } }
}

#[spec]
impl P {
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
    #[progress(stage = 1, before(B))]
    pub fn set(s: &System<Self>) -> bool { s.forall(|i| s[i].x) }
    #[progress(stage = 1)]
    pub fn reached(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
    #[termination]
    pub fn ends(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
}
