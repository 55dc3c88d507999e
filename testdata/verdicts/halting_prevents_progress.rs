// expect: prove --timeout 5s => exit 1
// Once one process has halted, no phase is good.
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub done: bool,
}
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context<(), ()>) -> Self {
        Self { done: false }
    }
    fn halted(&self) -> bool {
        self.done
    }
}
pub struct A;
#[round]
impl Round<P> for A {
    type Message = u64;
    fn send(p: &P, ctx: &Context<(), ()>) -> Outbox<u64> {
        broadcast(0)
    }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context<(), ()>) {
        if mailbox.len() == ctx.n() {
            p.done = true;
        }
    }
}
#[spec]
impl P {
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool {
        ho.min_len() == ho.n()
    }
    #[progress(stage = 1)]
    pub fn reached(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
}
