// expect: prove --no-infer => exit 1
// Without late messages a process hears its current value.
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub bit: bool,
    pub is_stale: bool,
}

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_: (), _: &Context) -> Self {
        Self { bit: false, is_stale: false }
    }
    const LATE_MESSAGES: bool = true;
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, _ctx: &Context) -> Outbox<bool> {
        broadcast(p.bit)
    }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {
        p.is_stale = mailbox.get(ctx.id()).is_some_and(|m| *m != p.bit);
        p.bit = !p.bit;
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn fresh(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].is_stale)
    }
}
