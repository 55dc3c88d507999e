// expect: prove --timeout 5s => exit 3
// No run has a second round. The predicate also reads heard-of sets.
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub done: bool, pub x: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { done: false, x: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.done = p.x; p.x = true; }
}

#[spec]
impl P {
    #[safety]
    pub fn net(s: &System<Self>, ho: &HeardOf<Self>) -> bool { s.forall(|i| !s[i].x) && ho.min_len() >= 1 }
    #[invariant]
    pub fn never(s: &System<Self>) -> bool { s.forall(|i| !s[i].done) }
    #[property]
    pub fn claim(s: &System<Self>) -> bool { s.forall(|i| !s[i].done) }
}
