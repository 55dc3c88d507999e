// expect: check -n 1 => exit 3
// `ready` blocks for one value of a coin that `send` reads too.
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
    type Rounds = (A, B);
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
        p.b = mailbox.is_empty();
    }
}
pub struct B;
#[round]
impl Round<P> for B {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> {
        broadcast(ctx.coin())
    }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {
        p.a = true;
    }
    fn ready(p: &P, mailbox: &Mailbox<bool>, ctx: &Context) -> Progress {
        if p.b && ctx.coin() { Progress::Block } else { Progress::Deadline }
    }
}
#[spec]
impl P {
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[termination]
    pub fn ends(s: &System<Self>) -> bool {
        s.forall(|i| s[i].a)
    }
}
