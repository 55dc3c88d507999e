// expect: check -n 1 => exit 2: a stage is at most 100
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
    #[progress(stage = 4000000000)]
    pub fn r(s: &System<Self>) -> bool {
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
}
