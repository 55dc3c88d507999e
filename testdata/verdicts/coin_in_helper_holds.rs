// expect: check -n 1 => exit 1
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
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { p.bad = mailbox.is_empty(); }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[property]
    pub fn claim(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
    #[safety]
    pub fn net(ho: &HeardOf<Self>) -> bool {
        Self::either(ho)
    }
    
    pub fn either(ho: &HeardOf<Self>) -> bool {
        ho.forall(|q| ho.coin(q) || !ho.of(q).is_empty())
    }
}
