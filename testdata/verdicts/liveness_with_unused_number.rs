// expect: check -n 2 => exit 1
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool, pub x: bool, pub unused: usize }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, x: false, unused: 0 } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { if mailbox.len() == ctx.n() { if p.x { p.bad = true; } p.x = true; } else if !mailbox.is_empty() { p.x = false; } }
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
