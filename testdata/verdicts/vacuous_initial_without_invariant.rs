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
    #[initial]
    pub fn a(s: &System<Self>) -> bool {
        false
    }
    #[property]
    pub fn b(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| new[i].done == old[i].done)
    }
}
