// expect: check -n 2 --induction => exit 3
// No input satisfies the constraint, and the invariant is false initially.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub done: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { done: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.done = true; }
}

#[spec]
impl P {
    #[initial]
    pub fn none(s: &System<Self>) -> bool { s.n() == 0 }
    #[invariant]
    pub fn all(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
}
