// expect: prove => exit 2: two different rounds are called `A`
use heardof::prelude::*;

pub mod late { pub struct A; }

#[derive(State)]
pub struct P { pub bad: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,late::A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {}
}

#[round]
impl Round<P> for late::A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { if !mailbox.is_empty() { p.bad = true; } }
}

#[spec]
impl P {
    #[progress(stage = 1)]
    pub fn reached(s: &System<Self>) -> bool {
        s.forall(|i| s[i].bad)
    }
    #[termination]
    pub fn done(s: &System<Self>) -> bool {
        s.forall(|i| s[i].bad)
    }
    #[liveness(rounds(A))]
    pub fn good(ho: &HeardOf<Self>) -> bool {
        ho.min_len() > 0
    }
}
