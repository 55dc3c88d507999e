// expect: prove --no-infer => exit 0
// The tools fill the history, and a node does not.
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub bit: bool,
    #[sent(A)]
    pub sent: Set<(Pid, bool)>,
}

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(_: (), _: &Context) -> Self {
        Self { bit: true, sent: Set::new() }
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
        p.bit |= mailbox.get(ctx.id()).is_some();
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn set(s: &System<Self>) -> bool {
        s.forall(|i| s[i].bit)
    }
    #[invariant(always)]
    pub fn recorded(s: &System<Self>) -> bool {
        s.round() == 0 || s.forall(|i| s[i].sent.contains(&(i, true)))
    }
}
