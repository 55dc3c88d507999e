// expect: check -n 2 => exit 1
// The first conjunct panics where the second is false.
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
    #[safety]
    pub fn net(ho: &HeardOf<Self>) -> bool { ho.kernel().len() - 1 < ho.n() && ho.min_len() == ho.n() }
    #[property]
    pub fn keeps(old: &System<Self>, new: &System<Self>) -> bool { new.forall(|i| !old[i].done || new[i].done) }
}
