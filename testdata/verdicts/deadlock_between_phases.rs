// expect: check -n 2 => exit 3
// `ready` blocks at the start of a phase that cannot be good.
use heardof::prelude::*;
#[derive(State)]
pub struct P {
    pub x: bool,
    pub a: bool,
    pub b: bool,
}
#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self {
        Self { x: input, a: false, b: false }
    }
}
pub struct A;
#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> {
        broadcast(true)
    }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {
        p.a = true;
    }
    fn ready(p: &P, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress {
        if ctx.round() % 2 == 0 { Progress::Block } else { Progress::Deadline }
    }
}
#[spec]
impl P {
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool {
        ho.round() % 2 == 1 && ho.min_len() == ho.n()
    }
    #[termination]
    pub fn ends(s: &System<Self>) -> bool {
        s.forall(|i| s[i].a)
    }
}
