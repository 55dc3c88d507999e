// expect: prove --no-infer => exit 1
// Only good phases are calm. A later restart loses the stage.
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub is_done: bool,
}

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_: (), _: &Context) -> Self {
        Self { is_done: false }
    }
    fn restart(p: &mut Self, _: &Context) {
        p.is_done = false;
    }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, _ctx: &Context) -> Outbox<bool> {
        broadcast(p.is_done)
    }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {
        p.is_done |= mailbox.len() == ctx.n();
    }
}

#[spec]
impl P {
    #[liveness]
    pub fn all(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[progress(stage = 1)]
    pub fn done(s: &System<Self>) -> bool {
        s.forall(|i| s[i].is_done)
    }
}
