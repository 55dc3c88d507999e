// expect: prove --no-infer => exit 1
// The limit lets a single process lose the only copy.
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
    pub fn one(s: &System<Self>) -> bool {
        s.count(|i| !s[i].has_copy) <= 1
    }
    #[invariant(always)]
    pub fn survives(s: &System<Self>) -> bool {
        s.exists(|i| s[i].has_copy)
    }
}
