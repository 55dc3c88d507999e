// expect: prove --timeout 5s => exit 1
// A faulty process that stays silent keeps all others in a bad phase for ever.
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
    fn faults(_: &()) -> Faults {
        Faults::Byzantine { at_most: 1 }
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
        p.done = true;
    }
    fn ready(p: &P, mailbox: &Mailbox<u64>, ctx: &Context<(), ()>) -> Progress {
        if !ctx.processes().is_subset(&mailbox.senders()) {
            Progress::Block
        } else {
            Progress::GoAhead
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
    #[termination]
    pub fn ends(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
    #[resilience]
    pub fn assumed(n: usize, q: &()) -> bool {
        n > 3
    }
}
