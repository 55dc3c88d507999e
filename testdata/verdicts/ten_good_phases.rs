// expect: check -n 1 => exit 0
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool, pub k: usize }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, k: 0 } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { if mailbox.len() == ctx.n() && p.k < 10 { p.k += 1; } p.bad = p.k == 10; }
}

#[spec]
impl P {
    #[termination]
    pub fn done(s: &System<Self>) -> bool {
        s.forall(|i| s[i].bad)
    }
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
}
