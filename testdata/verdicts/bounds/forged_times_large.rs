// expect: prove => exit 1 3
// For an input of 2^27 and the message 255, the last product overflows.
use heardof::prelude::*;

#[derive(State)]

pub struct P {
    pub x: u64,
    pub y: u64,
    pub bad: bool,
}

#[process]
impl Process for P {
    type Input = u64;
    type Rounds = (A,);
    fn faults(_q: &()) -> Faults {
        Faults::Byzantine { at_most: 1 }
    }
    fn init(input: u64, ctx: &Context) -> Self {
        Self { x: input, y: 0, bad: false }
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
        if ctx.n() >= 9 {
            if let Some(m) = mailbox.max() {
                p.y = (*m % 256) * (p.x * 4_000_000_000);
            }
        }
    }
}

#[spec]
impl P {
    #[invariant]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
