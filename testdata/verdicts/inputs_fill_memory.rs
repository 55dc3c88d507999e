// expect: check => exit 0
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool, pub peers: Set<Pid> }

#[process]
impl Process for P {
    type Input = Set<Pid>;
    type Rounds = (A,);
    fn init(input: Set<Pid>, ctx: &Context) -> Self { Self { bad: false, peers: input } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {}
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
}
