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
    type Message = usize;
    fn send(p: &P, ctx: &Context) -> Outbox<usize> {
        silent()
    }
    fn update(p: &mut P, mailbox: &Mailbox<usize>, ctx: &Context) {
        if let Some(m) = mailbox.from(ctx.coordinator()) {
            let m = m.clone();
            p.done = (0..=m).enumerate().nth(m).is_some();
        }
    }
}
#[spec]
impl P {
    #[invariant(always)]
    pub fn never_bad(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].bad)
    }
}
