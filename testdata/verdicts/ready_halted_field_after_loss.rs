// expect: prove => exit 1
use heardof::prelude::*;

#[derive(State)]
pub struct P {
    pub bad: bool,
    pub done: bool,
    pub x: usize,
}
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context) -> Self {
        Self { bad: false, done: false, x: 0 }
    }
    fn halted(&self) -> bool {
        self.x == 1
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
        if mailbox.is_empty() {
            p.x = 3;
        } else {
            p.done = true;
        }
    }
    fn ready(p: &P, mailbox: &Mailbox<u64>, ctx: &Context) -> Progress {
        if p.x == 3 { Progress::Block } else { Progress::GoAhead }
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
    #[liveness]
    pub fn good(s: &System<Self>, ho: &HeardOf<Self>) -> bool {
        ho.min_len() > 0 && ho.forall(|p| s[p].x != 3)
    }
    #[invariant(always)]
    pub fn known(s: &System<Self>) -> bool {
        s.forall(|i| s[i].x != 1)
    }
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
