// expect: check -n 1..3 => exit 1
use heardof::prelude::*;

#[derive(State)]
pub struct P { pub bad: bool, pub x: bool }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false, x: input } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = usize;
    fn send(p: &P, ctx: &Context) -> Outbox<usize> { broadcast(if p.x { usize::MAX } else { 0 }) }
    fn update(p: &mut P, mailbox: &Mailbox<usize>, ctx: &Context) {
        if mailbox.any(|m| *m == 0) { p.bad = !mailbox.any(|m| *m + 1 == 1); }
    }
}

#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool { s.forall(|i| !s[i].bad) }
}
