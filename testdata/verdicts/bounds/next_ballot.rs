// expect: prove => exit 0
// The next ballot of a process is slow.
use heardof::prelude::*;

#[derive(State)]

pub struct P {
    pub x: u64,
    pub y: u64,
    pub bad: bool,
}

#[process]
impl Process for P {
    type Input = ();
    type Rounds = (A,);
    fn init(input: (), ctx: &Context) -> Self {
        Self { x: 1, y: 0, bad: false }
    }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = u64;
    fn send(p: &P, ctx: &Context) -> Outbox<u64> {
        broadcast(p.x)
    }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context) {
        let n = ctx.n() as u64;
        p.x = (p.x / n + 1) * n + ctx.id().index() as u64;
    }
}

#[spec]
impl P {
    #[invariant]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
