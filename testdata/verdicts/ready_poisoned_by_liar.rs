// expect: prove => exit 1
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub bad: bool,
    pub done: bool,
}
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context) -> Self {
        Self { bad: false, done: false }
    }
    fn faults(_: &()) -> Faults {
        Faults::Byzantine { at_most: 1 }
    }
}
pub struct A;
#[round]
impl Round<P> for A {
    type Message = u64;
    fn send(p: &P, ctx: &Context) -> Outbox<u64> {
        broadcast(0)
    }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context) {
        p.done = true;
    }
    fn ready(p: &P, mailbox: &Mailbox<u64>, ctx: &Context) -> Progress {
        if mailbox.is_empty() || mailbox.any(|m| *m != 0) {
            Progress::Block
        } else {
            Progress::GoAhead
        }
    }
}
#[spec]
impl P {
    #[termination]
    pub fn end(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
    #[progress(stage = 1)]
    pub fn one(s: &System<Self>) -> bool {
        s.forall(|i| s[i].done)
    }
    #[resilience]
    pub fn size(n: usize, _: &()) -> bool {
        n > 1
    }
    #[liveness]
    pub fn good(ho: &HeardOf<Self>) -> bool {
        ho.forall(|p| !ho.of(p).is_empty() && ho.of(p).all(|q| ho.exists(|r| r == *q)))
    }
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
