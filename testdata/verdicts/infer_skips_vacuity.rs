// expect: prove --infer => exit 1 3
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = true; }
}

#[spec]
impl P {
    #[property]
    pub fn claim(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| !new[i].bad)
    }
    #[safety]
    pub fn net(ho: &HeardOf<Self>) -> bool {
        ho.min_len() > ho.n()
    }
}
