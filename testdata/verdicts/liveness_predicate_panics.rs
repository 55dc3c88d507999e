// expect: check -n 2 => exit 2: has no result: a subtraction went below zero
// The predicate panics exactly in the states that never terminate.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub done: bool, pub x: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { done: false, x: input } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(p.x) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { if mailbox.any(|m| *m) { p.done = true; } }
}

#[spec]
impl P {
    #[liveness]
    pub fn good(s: &System<Self>, ho: &HeardOf<Self>) -> bool { s.count(|i| s[i].x) - 1 < ho.n() && ho.min_len() == ho.n() }
    #[termination]
    pub fn ends(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
}
