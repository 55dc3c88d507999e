// expect: check -n 2 => exit 3
// No round ends, so the stage is never reached.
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
    fn ready(p: &P, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress { Progress::Block }
}

#[spec]
impl P {
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
    #[progress(stage = 1)]
    pub fn reached(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
}
