// expect: prove --no-infer => exit 1
// A limit excludes restarts, and no other step.
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub has_copy: bool,
}

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_: (), _: &Context) -> Self {
        Self { has_copy: true }
    }
    fn restart(p: &mut Self, _: &Context) {
        p.has_copy = false;
    }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, _ctx: &Context) -> Outbox<bool> {
        broadcast(p.has_copy)
    }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {
        p.has_copy |= mailbox.get(ctx.coordinator()) == Some(&true);
    }
}

#[spec]
impl P {
    #[restart_limit]
    pub fn never(s: &System<Self>) -> bool {
        s.n() == 0
    }
    #[invariant(always)]
    pub fn first_round(s: &System<Self>) -> bool {
        s.round() == 0
    }
}
